name: lost-disks
about: Disks are restored or lost and clocks drift or jump; a restarted node still supersedes its old state.
nodes: 12
network: {topology: wide}
timeline:
  - {at: 5s, clock: {hosts: n02, driftPpm: 500}}
  - {at: 5s, clock: {hosts: n03, driftPpm: -500}}
  - {at: 20s, restart: {hosts: n04..n05}}
  - {at: 40s, restart: {hosts: n04, disk: lost}}
  - {at: 60s, restart: {hosts: n05, disk: old}}
  - {at: 70s, clock: {hosts: n06, ahead: 30s, driftPpm: 0}}
duration: 2m
