kind: mesh
name: hub
about: Six edge sites send all requests to one hub; a site and then the hub are cut off.
policy: [world-sites.yaml, hub-policy.yaml]
duration: 8m
warmUp: 2m
tiers:
  hub: {nodes: 2, workers: 8, pricePerHour: 1.6, bandwidth: 1Gbit, pricePerGb: 0.09}
  region: {workers: 8, pricePerHour: 1.6, bandwidth: 1Gbit, pricePerGb: 0.09}
  edge: {workers: 2, pricePerHour: 0.4, bandwidth: 50Mbit, pricePerGb: 0.09}
sites:
  - {name: virginia, tier: hub, at: [38.9, -77.5], users: 0}
  - {name: frankfurt, tier: region, at: [50.1, 8.7], users: 0}
  - {name: singapore, tier: region, at: [1.3, 103.8], users: 0}
  - {name: chicago, at: [41.9, -87.6]}
  - {name: dallas, at: [32.8, -96.8]}
  - {name: madrid, at: [40.4, -3.7]}
  - {name: warsaw, at: [52.2, 21.0]}
  - {name: jakarta, at: [-6.2, 106.8]}
  - {name: manila, at: [14.6, 121.0]}
models:
  - {name: detector, size: 100MB, service: 40ms, request: 50KB, answer: 2KB}
workload: {rate: 60, bursts: {every: 1m, lasts: 5s, times: 3}, deadline: 2s}
timeline:
  - {at: 2m, isolate: madrid, lasts: 1m}
  - {at: 5m, isolate: virginia, lasts: 1m}
