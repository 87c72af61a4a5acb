kind: routing
name: replica-groups
about: 150 clients choose among 3 replicas on 50 servers whose speeds fluctuate, as in C3's simulation.
servers: 50
clients: 150
workers: 4
service: 4ms
replicas: {count: 3, copied: 10%}
fluctuation: {speed: 300%, every: 500ms}
load: 70%
admission: false
processing: 0ms
rtt: 500us
jitter: 0%
deadline: 1m
warmUp: 0s
requests: 20000
