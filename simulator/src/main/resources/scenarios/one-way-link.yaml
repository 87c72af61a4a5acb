name: one-way-link
about: Links that fail in one direction cause no false deaths.
nodes: 20
network: {topology: lan}
timeline:
  - at: 20s
    cut: {from: n04, to: n05}
  - at: 40s
    cut: {from: n07, to: [n08, n09]}
  - at: 150s
    expect: {of: all, as: [alive, suspect]}
duration: 3m
expect: {falseDeaths: 0}
