# Selects the router and the placement rule, on real nodes or in a scenario.
kind: Route
name: digits
spec:
  models: digits
  router: {name: nearest_free}
---
kind: Placement
name: digits
spec:
  model: digits
  replicas: {min: 1}
  rule: {name: near_users, parameters: {share: 0.2}}
