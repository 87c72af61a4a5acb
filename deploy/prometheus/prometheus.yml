# Scrapes the five nodes of `deploy/demo --stay`.
rule_files:
  - rules.yml
# alerting:
#   alertmanagers:
#     - static_configs: [{targets: [127.0.0.1:9093]}]
# If Prometheus runs under a system account on Linux, it needs a key on loopback too. Make one with
# `rhizome key create prometheus --role viewer`, and add to each job: authorization: {credentials_file: viewer.key}
scrape_configs:
  # Any one node answers for all sites and regions. List a second one, so that the figures outlast the first.
  - job_name: rhizome-mesh
    metrics_path: /metrics/mesh
    scrape_interval: 30s
    static_configs:
      - targets:
          - 127.0.0.1:8000
          - 127.0.0.1:8010
  # Each node reports only its own metrics here, so list all nodes.
  - job_name: rhizome
    scrape_interval: 5s
    # Nodes on non-loopback addresses require TLS and an API key (ca.pem is from `rhizome mesh init --hosts`):
    #
    # scheme: https
    # tls_config: {ca_file: ca.pem}
    # authorization: {credentials_file: viewer.key}
    static_configs:
      - targets:
          - 127.0.0.1:8000
          - 127.0.0.1:8010
          - 127.0.0.1:8020
          - 127.0.0.1:8030
          - 127.0.0.1:8040
