# Verifies the alerts that wait for days, which would be slow at the evaluation interval of alerts-test.yaml.
# Run with: promtool test rules alerts-days-test.yaml
rule_files: [alerts.yaml]
evaluation_interval: 1h

tests:
  # n2 is upgraded after 6 hours, and the version is raised after 80 hours.
  - name: an upgrade
    interval: 1h
    input_series:
      - {series: 'assent_leader{job="assent", instance="n1", group="0"}', values: '1x82'}
      - {series: 'up{job="assent", instance="n1"}', values: '1x82'}
      - {series: 'up{job="assent", instance="n2"}', values: '1x82'}
      - {series: 'assent_cluster_version{job="assent", instance="n1", group="0"}', values: '0x80 1x2'}
      - {series: 'assent_cluster_version_supported{job="assent", instance="n1"}', values: '1x82'}
      - {series: 'assent_cluster_version_supported{job="assent", instance="n2"}', values: '_x6 1x76'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertstate="firing"}) or vector(0)', eval_time: 77h, exp_samples: [{value: 0, labels: '{}'}]}
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 79h
        exp_samples:
          - {value: 1, labels: '{alertname="AssentVersionNotRaised"}'}
      - {expr: 'count(ALERTS) or vector(0)', eval_time: 81h, exp_samples: [{value: 0, labels: '{}'}]}
