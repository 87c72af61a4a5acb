kind: mesh
name: example
duration: 2m
latencies: latencies.csv
tiers:
  edge: {workers: 2, pricePerHour: 0.4, bandwidth: 100Mbit, pricePerGb: 0.09}
sites:
  - {name: berlin, users: 1}
  - {name: paris, users: 1}
  - {name: boston, users: 5}
  - {name: tokyo, users: 3}
models:
  - {name: digits, size: 20MB, service: 40ms, request: 20KB, answer: 1KB}
workload: {rate: 20, deadline: 2s}
policy:
  - |
    kind: Placement
    name: digits
    spec: {model: digits, replicas: {min: 1}}
