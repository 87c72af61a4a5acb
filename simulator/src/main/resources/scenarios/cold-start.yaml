kind: routing
name: cold-start
about: Requests arrive at every server for a model that is only on disk; one server should load it.
servers: 20
workers: 4
service: 100ms
cold: {share: 100%, loading: 3s}
load: 2%
rtt: 500us
warmUp: 0s
requests: 500
