# Each edge site holds a copy, and demand may add copies anywhere. Any holder may run a request.
kind: Placement
name: mesh
spec:
  model: "*"
  overrides:
    - {tier: edge, parameters: {minReplicas: 6}}
