# Scrapes the five nodes of `deploy/demo --stay`. Each node reports only its own metrics, so list all nodes.
scrape_configs:
  - job_name: rhizome
    scrape_interval: 5s
    # Nodes on non-loopback addresses require TLS and an API key (ca.pem is from `rhizome init --hosts`):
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
