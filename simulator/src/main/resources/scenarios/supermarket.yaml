kind: routing
name: supermarket
about: Mitzenmacher's model of 100 equal servers with plain queues at 90% load, all of them entries.
servers: 100
workers: 1
service: 100ms
load: 90%
admission: false
processing: 0ms
rtt: 0ms
deadline: 1h
warmUp: 1m
requests: 20000
