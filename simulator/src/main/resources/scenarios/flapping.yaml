name: flapping
about: Members that lose inbound or outbound packets cause no false deaths among healthy nodes.
nodes: 20
network: {topology: lan}
timeline:
  - {at: 20s, every: 40s, deaf: {hosts: n03, lasts: 20s}}
  - {at: 20s, loss: {share: 80%, hosts: n07}}
  - {at: 40s, mute: {hosts: n11, lasts: 2m}}
  - {at: 150s, expect: {by: [n00..n02, n12..n19], of: [n00..n02, n12..n19], as: alive}}
duration: 3m
convergeWithin: 2m
