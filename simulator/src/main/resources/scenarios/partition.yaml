name: partition
about: The mesh splits into three partitions, changes state, and converges after healing.
nodes: 18
network: {topology: lan, loss: 1%}
timeline:
  - at: 20s
    partition: [n00..n05, n06..n11, n12..n17]
  - at: 60s
    expect: {by: n00..n05, of: n06..n17, as: dead}
  - at: 70s
    publish: any 5
  - at: 80s
    crash: n16
  - at: 3m
    heal: true
duration: 3m
convergeWithin: 1m
