# The hub and each regional site hold a copy. A request goes to the nearest with a free worker.
kind: Placement
name: hierarchy
spec:
  model: "*"
  nodes: tier in (hub, region)
  replicas: {min: 3}
  overrides:
    - {region: america, parameters: {minReplicas: 1}}
    - {region: europe, parameters: {minReplicas: 1}}
    - {region: asia, parameters: {minReplicas: 1}}
---
kind: Route
name: hierarchy
spec:
  models: "*"
  tiers: [hub, region]
  router: {name: nearest_site}
