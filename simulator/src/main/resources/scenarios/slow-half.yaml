kind: routing
name: slow-half
about: Half of the servers run at half speed, and background load takes up to half of each server.
servers: 40
workers: 4
service: 100ms
slow: {share: 50%, speed: 50%}
antagonists: {most: 50%, lasts: 10s}
load: 90%
rtt: 500us
warmUp: 10s
requests: 10000
