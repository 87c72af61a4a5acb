kind: mesh
name: moving
about: 200 moving nodes with about eight neighbours each, whose links last two minutes on average.
duration: 1m # A virtual second takes more than a real one.
warmUp: 40s
graph: {shape: geometric, sites: 200, neighbours: 8, linksLast: 2m}
latencies: {rtt: 40ms}
workload: {rate: 20, warmUp: 0s}
models:
  - {name: m1, holders: s1, constant: true}
  - {name: m2, holders: s2, constant: true}
  - {name: m3, holders: s3, constant: true}
  - {name: m4, holders: s4, constant: true}
  - {name: m5, holders: s5, constant: true}
  - {name: m6, holders: s6, constant: true}
  - {name: m7, holders: s7, constant: true}
  - {name: m8, holders: s8, constant: true}
