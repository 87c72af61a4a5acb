# Rules for those who alert from Prometheus. Nodes can also send alerts themselves: see docs/reference/alerts.md.
# Several nodes may report the same figure, so the rules take the maximum over instances first.
groups:
  - name: rhizome-mesh
    rules:
      - alert: RhizomeProblem
        expr: max by (kind, subject, site, region, severity) (rhizome_problem{severity!="info"})
        for: 1m
        annotations:
          summary: "{{ $labels.kind }}: {{ $labels.subject }}"
          remedy: "`rhizome status` describes the problem and its remedy"
      - record: mesh:rhizome_requests:per_second
        expr: sum by (model, outcome) (max without (instance, job) (rhizome_site_requests_per_second))

  - name: rhizome-region
    rules:
      - record: region:rhizome_requests:per_second
        expr: sum by (region, model, outcome) (max without (instance, job) (rhizome_site_requests_per_second))
      - record: site:rhizome_failures:per_second
        expr: >
          sum by (region, site, model) (max without (instance, job) (rhizome_site_requests_per_second{
            outcome=~"overloaded|no_room|model_failed|unavailable|may_have_run|deadline_exceeded|internal"}))
      # At least 20 requests in five minutes, as in the nodes' own rule.
      - alert: RhizomeErrors
        expr: >
          site:rhizome_failures:per_second
            / (sum by (region, site, model) (max without (instance, job) (rhizome_site_requests_per_second)) >= 20 / 300)
            > 0.05
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "model {{ $labels.model }} fails {{ $value | humanizePercentage }} of its requests"
          remedy: "run `rhizome model explain {{ $labels.model }}` at the site"
      - alert: RhizomeReportsMissing
        expr: max by (region, site) (rhizome_site_reported_ratio) < 0.5
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "the figures of site {{ $labels.site }} lack most of its nodes"
          remedy: "check the site's nodes and its link"

  - name: rhizome-node
    rules:
      - alert: RhizomeNodeUnreachable
        expr: up{job=~"rhizome.*"} == 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "Prometheus cannot scrape {{ $labels.instance }}"
          remedy: "check the node, and the key and certificate in prometheus.yml"
      - alert: RhizomeNodeQueueing
        expr: avg_over_time(rhizome_queue_delay_seconds[5m]) > 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "requests wait more than a second at {{ $labels.instance }}"
          remedy: "add copies of its models at the site"
      - alert: RhizomeSpansLost
        expr: increase(rhizome_spans_total{outcome!="exported"}[10m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} loses spans"
          remedy: "check the collector that telemetry.otlp names"
      - alert: RhizomeAlertsLost
        expr: increase(rhizome_alert_notices_total{outcome="lost"}[10m]) > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} could not deliver alerts"
          remedy: "try the receivers with `rhizome alert test`"
