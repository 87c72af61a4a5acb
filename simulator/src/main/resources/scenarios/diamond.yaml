kind: mesh
name: diamond
about: Two thin paths, of which neither carries the load alone. Compare routers with --next-hop.
duration: 2m
warmUp: 10s
# A request has 10,850 bytes with its headers, so the paths carry 23.0 and 11.5 requests a second.
graph:
  links:
    - {between: [a, b], bandwidth: 10Mbit}
    - {between: [b, d], bandwidth: 2Mbit}
    - {between: [a, c], bandwidth: 1Mbit}
    - {between: [c, d], bandwidth: 1Mbit}
latencies: {rtt: 10ms}
sites: [a, {name: b, users: 0}, {name: c, users: 0}, {name: d, users: 0}]
models: [{name: m, holders: d, service: 1ms, request: 10KB, answer: 100B}]
# This is 93% of the sum of both paths.
workload: {rate: 32, warmUp: 10s}
# Each request is sent once, and causes no probes of load.
policy: |
  {kind: Route, name: plain, spec: {models: "*", router: {name: random}, repeatable: false, retries: {attempts: 0}}}
