# Only the hub holds models and runs requests.
kind: Placement
name: hub
spec:
  model: "*"
  nodes: tier = "hub"
  replicas: {min: 2}
---
kind: Route
name: hub
spec:
  models: "*"
  tiers: [hub]
