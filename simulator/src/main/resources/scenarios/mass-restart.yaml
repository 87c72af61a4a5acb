name: mass-restart
about: All nodes restart at once, then half of them; ten seconds later none is considered dead.
nodes: 20
network: {topology: lan}
timeline:
  - at: 30s
    restart: {hosts: all}
  - at: 40s
    expect: {of: all, as: [alive, suspect]}
  - at: 60s
    restart: {hosts: n00..n09}
  - at: 70s
    expect: {of: all, as: [alive, suspect]}
duration: 90s
