name: slow-nodes
about: Starved, slow and low-bandwidth members cause no false deaths among healthy nodes.
nodes: 20
network:
  topology: lan
  slowLinks: {hosts: n15, kilobits: 256}
timeline:
  - {at: 20s, every: 5s, until: 2m, starve: {hosts: n01..n03, lasts: 4s}}
  - {at: 20s, service: {hosts: n04, by: 20ms}}
  - {at: 30s, slow: {hosts: n05, by: 400ms}}
  - {at: 110s, expect: {by: [n06..n14, n16..n19], of: [n06..n14, n16..n19], as: alive}}
duration: 2m
convergeWithin: 2m
