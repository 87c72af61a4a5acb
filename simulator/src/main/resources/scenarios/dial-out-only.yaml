name: dial-out-only
about: Nodes behind a NAT or with blocked UDP take part over streams.
nodes: 12
network: {topology: wide, dialOutOnly: n08..n09, udpBlocked: n10}
timeline:
  - at: 60s
    publish: [n03, n09, n10]
duration: 2m
convergeWithin: 1m
expect: {falseDeaths: 0}
