# Run with: promtool test rules rules-test.yml
rule_files:
  - rules.yml
tests:
  - name: a problem that two nodes report is one alert, and a pause is none
    interval: 1m
    input_series:
      - series: rhizome_problem{instance="1",kind="site-absent",subject="c",site="c",region="us",severity="critical"}
        values: 1 1 1 stale
      - series: rhizome_problem{instance="2",kind="site-absent",subject="c",site="c",region="us",severity="critical"}
        values: 1 1 1 stale
      - series: rhizome_problem{instance="2",kind="node-paused",subject="node-2",severity="info"}
        values: 1 1 1 1
    alert_rule_test:
      - eval_time: 2m
        alertname: RhizomeProblem
        exp_alerts:
          - exp_labels: {kind: site-absent, subject: c, site: c, region: us, severity: critical}
            exp_annotations:
              summary: "site-absent: c"
              remedy: "`rhizome status` describes the problem and its remedy"
      - eval_time: 4m
        alertname: RhizomeProblem
  - name: errors count failures of the mesh, and need enough requests
    interval: 1m
    input_series:
      - series: rhizome_site_requests_per_second{site="a",model="bad",outcome="ok"}
        values: 9 9 9
      - series: rhizome_site_requests_per_second{site="a",model="bad",outcome="unavailable"}
        values: 1 1 1
      - series: rhizome_site_requests_per_second{site="a",model="misused",outcome="invalid"}
        values: 5 5 5
      - series: rhizome_site_requests_per_second{site="a",model="rare",outcome="unavailable"}
        values: 0.01 0.01 0.01
    alert_rule_test:
      - eval_time: 2m
        alertname: RhizomeErrors
        exp_alerts:
          - exp_labels: {site: a, model: bad, severity: warning}
            exp_annotations:
              summary: model bad fails 10% of its requests
              remedy: run `rhizome model explain bad` at the site
