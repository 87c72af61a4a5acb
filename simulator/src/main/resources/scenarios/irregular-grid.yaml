kind: mesh
name: irregular-grid
about: Boyan and Littman's grid, on which shortest paths overload one link. Compare routers with --next-hop.
duration: 30s
graph: {shape: irregular_grid}
# A site sends one request or answer in 10 ms, which is a time step of the paper.
# So 50 requests a second are its load of one packet a step.
tiers:
  edge: {bandwidth: 84.64Mbit}
latencies: {rtt: 1ms, jitter: 0}
workload: {rate: 125, warmUp: 2m}
# Each request is sent once, and causes no probes of load.
policy: |
  {kind: Route, name: plain, spec: {models: "*", router: {name: random}, repeatable: false, retries: {attempts: 0}}}
# Each site has one model, so a request goes from a random site to a random site.
models:
  - {name: m1, holders: s1, service: 1us, request: 100KB, answer: 100KB}
  - {name: m2, holders: s2, service: 1us, request: 100KB, answer: 100KB}
  - {name: m3, holders: s3, service: 1us, request: 100KB, answer: 100KB}
  - {name: m4, holders: s4, service: 1us, request: 100KB, answer: 100KB}
  - {name: m5, holders: s5, service: 1us, request: 100KB, answer: 100KB}
  - {name: m6, holders: s6, service: 1us, request: 100KB, answer: 100KB}
  - {name: m7, holders: s7, service: 1us, request: 100KB, answer: 100KB}
  - {name: m8, holders: s8, service: 1us, request: 100KB, answer: 100KB}
  - {name: m9, holders: s9, service: 1us, request: 100KB, answer: 100KB}
  - {name: m10, holders: s10, service: 1us, request: 100KB, answer: 100KB}
  - {name: m11, holders: s11, service: 1us, request: 100KB, answer: 100KB}
  - {name: m12, holders: s12, service: 1us, request: 100KB, answer: 100KB}
  - {name: m13, holders: s13, service: 1us, request: 100KB, answer: 100KB}
  - {name: m14, holders: s14, service: 1us, request: 100KB, answer: 100KB}
  - {name: m15, holders: s15, service: 1us, request: 100KB, answer: 100KB}
  - {name: m16, holders: s16, service: 1us, request: 100KB, answer: 100KB}
  - {name: m17, holders: s17, service: 1us, request: 100KB, answer: 100KB}
  - {name: m18, holders: s18, service: 1us, request: 100KB, answer: 100KB}
  - {name: m19, holders: s19, service: 1us, request: 100KB, answer: 100KB}
  - {name: m20, holders: s20, service: 1us, request: 100KB, answer: 100KB}
  - {name: m21, holders: s21, service: 1us, request: 100KB, answer: 100KB}
  - {name: m22, holders: s22, service: 1us, request: 100KB, answer: 100KB}
  - {name: m23, holders: s23, service: 1us, request: 100KB, answer: 100KB}
  - {name: m24, holders: s24, service: 1us, request: 100KB, answer: 100KB}
  - {name: m25, holders: s25, service: 1us, request: 100KB, answer: 100KB}
  - {name: m26, holders: s26, service: 1us, request: 100KB, answer: 100KB}
  - {name: m27, holders: s27, service: 1us, request: 100KB, answer: 100KB}
  - {name: m28, holders: s28, service: 1us, request: 100KB, answer: 100KB}
  - {name: m29, holders: s29, service: 1us, request: 100KB, answer: 100KB}
  - {name: m30, holders: s30, service: 1us, request: 100KB, answer: 100KB}
  - {name: m31, holders: s31, service: 1us, request: 100KB, answer: 100KB}
  - {name: m32, holders: s32, service: 1us, request: 100KB, answer: 100KB}
  - {name: m33, holders: s33, service: 1us, request: 100KB, answer: 100KB}
  - {name: m34, holders: s34, service: 1us, request: 100KB, answer: 100KB}
  - {name: m35, holders: s35, service: 1us, request: 100KB, answer: 100KB}
  - {name: m36, holders: s36, service: 1us, request: 100KB, answer: 100KB}
