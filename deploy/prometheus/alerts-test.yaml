# Verifies that each alert fires for its condition, and that none fires for a healthy cluster.
# Run with: promtool test rules alerts-test.yaml
rule_files: [alerts.yaml]
evaluation_interval: 30s

tests:
  - name: a healthy cluster under load
    interval: 30s
    input_series:
      - {series: 'up{job="assent", instance="n1"}', values: '1x60'}
      - {series: 'assent_leader{job="assent", instance="n1", group="0"}', values: '1x60'}
      - {series: 'assent_leader{job="assent", instance="n2", group="0"}', values: '0x60'}
      - {series: 'assent_failover{job="assent", instance="n1", group="0", state="possible"}', values: '1x60'}
      - {series: 'assent_log_lag{job="assent", instance="n2", group="0"}', values: '3x60'}
      - {series: 'assent_groups_stuck{job="assent", instance="n2"}', values: '0x60'}
      - {series: 'assent_indoubt_age_seconds{job="assent", instance="n1", group="0"}', values: '2x60'}
      - {series: 'assent_indoubt_age_seconds{job="banks", instance="a", participant="bank-a"}', values: '1x60'}
      - {series: 'assent_participant_actions{job="banks", instance="a", participant="bank-a", state="pending"}', values: '5x60'}
      - {series: 'assent_participant_actions{job="banks", instance="a", participant="bank-a", state="failed"}', values: '0x60'}
      - {series: 'assent_participant_actions_age_seconds{job="banks", instance="a", participant="bank-a"}', values: '20x60'}
      - {series: 'assent_branches_pending{job="assent", instance="n1", group="0"}', values: '40x60'}
      - {series: 'assent_transactions_total{job="assent", instance="n1", protocol="two_phase", outcome="committed", reason="none"}', values: '0+3000x60'}
      - {series: 'assent_transactions_total{job="assent", instance="n1", protocol="two_phase", outcome="aborted", reason="initiator"}', values: '0+900x60'}
      - {series: 'assent_transactions_total{job="assent", instance="n1", protocol="two_phase", outcome="aborted", reason="timeout"}', values: '0+3x60'}
      - {series: 'assent_participant_notices_total{job="banks", instance="a", participant="bank-a", kind="late_prepare", alert="false"}', values: '0+5x60'}
      - {series: 'assent_participant_notices_total{job="banks", instance="a", participant="bank-a", kind="expired_in_doubt", alert="true"}', values: '0x60'}
      - {series: 'resilience4j_circuitbreaker_state{job="assent", instance="n1", name="http://bank-a", state="open"}', values: '0x60'}
      - {series: 'resilience4j_circuitbreaker_state{job="assent", instance="n1", name="http://bank-a", state="closed"}', values: '1x60'}
      - {series: 'http_server_requests_seconds_count{job="assent", instance="n1", status="503", uri="/v1/transactions"}', values: '0+1x60'}
      - {series: 'disk_free_bytes{job="assent", instance="n1", path="/data"}', values: '9e9x60'}
      - {series: 'disk_total_bytes{job="assent", instance="n1", path="/data"}', values: '1e10x60'}
      - {series: 'assent_disk_reserve_bytes{job="assent", instance="n1"}', values: '8e8x60'}
      - {series: 'assent_store_size_bytes{job="assent", instance="n1", group="0"}', values: '7e8x60'}
      - {series: 'assent_heap_used_bytes{job="assent", instance="n1"}', values: '1e8x60'}
      - {series: 'assent_heap_limit_bytes{job="assent", instance="n1"}', values: '4e8x60'}
      - {series: 'assent_shortage_rejections_total{job="assent", instance="n1", resource="heap"}', values: '7x60'}
      - {series: 'assent_horizon_lag_seconds{job="assent", instance="n1", group="0"}', values: '0x60'}
      - {series: 'assent_acceptor_floor_lag_seconds{job="assent", instance="n1", group="0"}', values: '20x60'}
      - {series: 'assent_sagas_open{job="assent", instance="n1", group="0"}', values: '900x60'}
      - {series: 'assent_sagas_failed{job="assent", instance="n1", group="0"}', values: '0x60'}
      - {series: 'assent_sagas_stuck{job="assent", instance="n1", group="0"}', values: '0x60'}
      - {series: 'assent_sagas_held{job="assent", instance="n1", group="0"}', values: '0x60'}
    promql_expr_test:
      - {expr: 'count(ALERTS) or vector(0)', eval_time: 25m, exp_samples: [{value: 0, labels: '{}'}]}

  - name: failing coordinators
    interval: 30s
    input_series:
      - {series: 'up{job="assent", instance="n1"}', values: '0x60'}
      - {series: 'assent_leader{job="assent", instance="n2", group="0"}', values: '0x60'}
      - {series: 'assent_leader{job="assent", instance="n2", group="1"}', values: '0 1 0 1 0 1 0 1 0 1 0 1 0 1 0 1 0 1 0 1 0 1 0 1 0 1 0 1 0 1 0 1 0 1 0 1 0 1 0 1 1'}
      - {series: 'assent_log_lag{job="assent", instance="n2", group="0"}', values: '0+500x60'}
      - {series: 'assent_groups_stuck{job="assent", instance="n2"}', values: '0x10 1x50'}
      - {series: 'assent_indoubt_age_seconds{job="assent", instance="n2", group="1"}', values: '0+30x60'}
      - {series: 'assent_branches_pending{job="assent", instance="n2", group="1"}', values: '0+1000x60'}
      - {series: 'assent_transactions_total{job="assent", instance="n2", protocol="two_phase", outcome="committed", reason="none"}', values: '0+100x60'}
      - {series: 'assent_transactions_total{job="assent", instance="n2", protocol="two_phase", outcome="aborted", reason="unreachable"}', values: '0+100x60'}
      - {series: 'resilience4j_circuitbreaker_state{job="assent", instance="n2", name="http://bank-a", state="open"}', values: '1 0 1 0 1 0 1 0 1 0 1 0 1 0 1 0 1 0 1 0 1 0 1 0 1 0 1 0 1 0 1 0 1 0 1 0 1 0 1 0 1'}
      - {series: 'resilience4j_circuitbreaker_state{job="assent", instance="n2", name="http://bank-a", state="half_open"}', values: '0 1 0 1 0 1 0 1 0 1 0 1 0 1 0 1 0 1 0 1 0 1 0 1 0 1 0 1 0 1 0 1 0 1 0 1 0 1 0 1 0'}
      - {series: 'http_server_requests_seconds_count{job="assent", instance="n2", status="429", uri="/v1/transactions"}', values: '0+300x60'}
      - {series: 'disk_free_bytes{job="assent", instance="n2", path="/data"}', values: '9e8x60'}
      - {series: 'disk_total_bytes{job="assent", instance="n2", path="/data"}', values: '1e10x60'}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - {value: 1, labels: '{alertname="AssentNodeDown"}'}
          - {value: 1, labels: '{alertname="AssentNoLeader"}'}
          - {value: 1, labels: '{alertname="AssentLeaderChangesOften"}'}
          - {value: 1, labels: '{alertname="AssentTransactionStuck"}'}
          - {value: 1, labels: '{alertname="AssentBranchesPile"}'}
          - {value: 1, labels: '{alertname="AssentParticipantUnreachable"}'}
          - {value: 1, labels: '{alertname="AssentRefusesRequests"}'}
          - {value: 1, labels: '{alertname="AssentTransactionsAbort"}'}
          - {value: 1, labels: '{alertname="AssentGroupStuck"}'}
          - {value: 1, labels: '{alertname="AssentLogLags"}'}
          - {value: 1, labels: '{alertname="AssentDiskFills"}'}

  # The followers of group 0 are cut off from each other. Group 1 does not need its failing connection. Group 2 has a stopped node.
  - name: failing Raft connections
    interval: 15s
    input_series:
      - {series: 'assent_leader{job="assent", instance="n1", group="0"}', values: '1x60'}
      - {series: 'assent_failover{job="assent", instance="n1", group="0", state="blocked"}', values: '1x40 stale'}
      - {series: 'assent_raft_connection_failing{job="assent", instance="n1", group="0", from="n2", to="n3", cause="tls"}', values: '1x40 stale'}
      - {series: 'assent_failover{job="assent", instance="n1", group="1", state="possible"}', values: '1x40 stale'}
      - {series: 'assent_raft_connection_failing{job="assent", instance="n1", group="1", from="n1", to="n4", cause="timeout"}', values: '1x40 stale'}
      - {series: 'assent_failover{job="assent", instance="n1", group="2", state="too_few_replicas"}', values: '1x60'}
    alert_rule_test:
      - alertname: AssentFailoverBlocked
        eval_time: 0s
        exp_alerts:
          - exp_labels: {severity: critical, job: assent, group: "0", from: n2, to: n3, cause: tls}
            exp_annotations:
              summary: "Group 0 could not elect a successor to its leader, because n2 cannot open Raft connections to n3 (tls)."
              description: "Enough coordinators are running, but they cannot open the connections that an election needs. The group stops if its leader fails."
              runbook: docs/operating/runbook.md#a-group-cannot-fail-over
    promql_expr_test:
      - expr: count by (alertname, from, to) (ALERTS{alertstate="firing"})
        eval_time: 6m
        exp_samples:
          - {value: 1, labels: '{alertname="AssentFailoverBlocked", from="n2", to="n3"}'}
          - {value: 1, labels: '{alertname="AssentRaftConnectionFails", from="n1", to="n4"}'}
      - {expr: 'count(ALERTS) or vector(0)', eval_time: 12m, exp_samples: [{value: 0, labels: '{}'}]}

  - name: unconfirmed rollbacks
    interval: 1m
    input_series:
      - {series: 'assent_leader{job="assent", instance="n1", group="0"}', values: '1x60'}
      - {series: 'assent_attention{job="assent", instance="n1", group="0", code="waits_for_rollback"}', values: '2x10 0x50'}
      - {series: 'assent_attention{job="assent", instance="n1", group="1", code="waits_for_rollback"}', values: '2x5 0x55'}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - {value: 2, labels: '{alertname="AssentRollbackUnconfirmed"}'}
      - expr: count by (alertname, group) (ALERTS{alertstate="firing"})
        eval_time: 50m
        exp_samples: []

  - name: snapshots, clocks and foreign peers
    interval: 1m
    input_series:
      - {series: 'assent_leader{job="assent", instance="n1", group="0"}', values: '1x20'}
      - {series: 'assent_snapshot_failing{job="assent", instance="n1", group="0"}', values: '1x20'}
      - {series: 'assent_snapshot_failing{job="assent", instance="n2", group="0"}', values: '0x20'}
      - {series: 'assent_clock_skew_seconds{job="assent", instance="n1"}', values: '-60x20'}
      - {series: 'assent_clock_skew_seconds{job="assent", instance="n2"}', values: '2x20'}
      - {series: 'assent_raft_rejections_total{job="assent", instance="n1"}', values: '0+100x20'}
      - {series: 'assent_raft_rejections_total{job="assent", instance="n2"}', values: '3x20'}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples:
          - {value: 1, labels: '{alertname="AssentSnapshotsFail"}'}
          - {value: 1, labels: '{alertname="AssentClockSkew"}'}
          - {value: 1, labels: '{alertname="AssentRejectsRaftRequests"}'}

  # Of the 503 responses, neither the single nor the batched ones reach the threshold alone.
  - name: rejections inside batches
    interval: 1m
    input_series:
      - {series: 'assent_leader{job="assent", instance="n1", group="0"}', values: '1x20'}
      - {series: 'http_server_requests_seconds_count{job="assent", instance="n1", status="200", uri="/v1/batch"}', values: '0+600x20'}
      - {series: 'http_server_requests_seconds_count{job="assent", instance="n1", status="503", uri="/v1/transactions"}', values: '0+4x20'}
      - {series: 'assent_batch_rejections_total{job="assent", instance="n1", status="429"}', values: '0+600x20'}
      - {series: 'assent_batch_rejections_total{job="assent", instance="n1", status="503"}', values: '0+4x20'}
    promql_expr_test:
      - expr: count by (alertname, status) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples:
          - {value: 1, labels: '{alertname="AssentRefusesRequests", status="429"}'}
          - {value: 1, labels: '{alertname="AssentRefusesRequests", status="503"}'}

  - name: a rate of rejections below one per second
    interval: 1m
    input_series:
      - {series: 'assent_batch_rejections_total{job="assent", instance="n1", status="503"}', values: '0+12x20'}
    alert_rule_test:
      - alertname: AssentRefusesRequests
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: warning, job: assent, status: "503"}
            exp_annotations:
              summary: "Coordinators reject 0.2 requests per second with status 503 (429: overloaded, 503: no leader)."
              description: "Coordinators reject requests with 429 (overloaded) or 503 (no leader), including requests inside a batch."
              runbook: docs/operating/runbook.md#a-client-receives-no-outcome

  # n1 loses 1.2 GB per hour and has 7.8 GB above its reserve at the start. n2 loses a tenth of that. n3 has a small, empty volume.
  - name: disks that fill
    interval: 1m
    input_series:
      - {series: 'assent_leader{job="assent", instance="n1", group="0"}', values: '1x400'}
      - {series: 'disk_free_bytes{job="assent", instance="n1", path="/data"}', values: '8600000000-20000000x400'}
      - {series: 'disk_free_bytes{job="assent", instance="n2", path="/data"}', values: '8600000000-2000000x400'}
      - {series: 'disk_free_bytes{job="assent", instance="n3", path="/data"}', values: '9e8x400'}
      - {series: 'disk_total_bytes{job="assent", instance="n3", path="/data"}', values: '1e9x400'}
      - {series: 'assent_disk_reserve_bytes{job="assent", instance="n1"}', values: '8e8x400'}
      - {series: 'assent_disk_reserve_bytes{job="assent", instance="n2"}', values: '8e8x400'}
      - {series: 'assent_disk_reserve_bytes{job="assent", instance="n3"}', values: '3e8x400'}
      - {series: 'assent_store_size_bytes{job="assent", instance="n1", group="0"}', values: '4e9x400'}
    promql_expr_test:
      - {expr: 'count(ALERTS) or vector(0)', eval_time: 25m, exp_samples: [{value: 0, labels: '{}'}]}
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 50m
        exp_samples:
          - {value: 1, labels: '{alertname="AssentDiskFillsSoon", instance="n1"}'}
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 360m
        exp_samples:
          - {value: 1, labels: '{alertname="AssentDiskFillsSoon", instance="n1"}'}
          - {value: 1, labels: '{alertname="AssentNoRoomForSnapshot", instance="n1"}'}
          - {value: 1, labels: '{alertname="AssentDiskFills", instance="n1"}'}

  - name: a heap that fills, and cleanup that has stalled
    interval: 30s
    input_series:
      - {series: 'assent_leader{job="assent", instance="n1", group="0"}', values: '1x60'}
      - {series: 'assent_heap_used_bytes{job="assent", instance="n1"}', values: '33e7x60'}
      - {series: 'assent_heap_limit_bytes{job="assent", instance="n1"}', values: '4e8x60'}
      - {series: 'assent_shortage_rejections_total{job="assent", instance="n1", resource="heap"}', values: '0x30 1+50x30'}
      - {series: 'assent_horizon_lag_seconds{job="assent", instance="n1", group="0"}', values: '3000+30x60'}
      - {series: 'assent_acceptor_floor_lag_seconds{job="assent", instance="n1", group="0"}', values: '1200+30x60'}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples:
          - {value: 1, labels: '{alertname="AssentHeapFills"}'}
      - expr: count by (alertname, resource) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - {value: 1, labels: '{alertname="AssentHeapFills"}'}
          - {value: 1, labels: '{alertname="AssentResourceShort", resource="heap"}'}
          - {value: 1, labels: '{alertname="AssentHorizonStalled"}'}
          - {value: 1, labels: '{alertname="AssentAcceptorFloorStalled"}'}

  - name: failing participants
    interval: 30s
    input_series:
      - {series: 'assent_leader{job="assent", instance="n1", group="0"}', values: '1x60'}
      - {series: 'assent_indoubt_age_seconds{job="banks", instance="a", participant="bank-a"}', values: '0+30x60'}
      - {series: 'assent_participant_notices_total{job="banks", instance="a", participant="bank-a", kind="expired_in_doubt", alert="true"}', values: '0x20 1x40'}
      - {series: 'assent_participant_actions{job="banks", instance="a", participant="bank-a", state="failed"}', values: '0x20 1x40'}
      - {series: 'assent_participant_actions_age_seconds{job="banks", instance="a", participant="bank-a"}', values: '0+30x60'}
    promql_expr_test:
      - expr: count by (alertname, participant) (ALERTS{alertstate="firing"})
        eval_time: 15m
        exp_samples:
          - {value: 1, labels: '{alertname="AssentBranchInDoubt", participant="bank-a"}'}
          - {value: 1, labels: '{alertname="AssentActionFailed", participant="bank-a"}'}
          - {value: 1, labels: '{alertname="AssentActionStuck", participant="bank-a"}'}
          - {value: 1, labels: '{alertname="AssentOperatorMustLook", participant="bank-a"}'}

  - name: a stall fires if it continues under each new leader, but not if it is brief or on a follower
    interval: 10s
    input_series:
      - {series: 'assent_leader{job="assent", instance="n1", group="0"}', values: '1 0 0 1 1 0 0 1 1 0 0 1x19'}
      - {series: 'assent_leader{job="assent", instance="n2", group="0"}', values: '0 1 1 0 0 1 1 0 0 1 1 0x19'}
      - {series: 'assent_leader{job="assent", instance="n1", group="1"}', values: '1x30'}
      - {series: 'assent_leader{job="assent", instance="n2", group="1"}', values: '0x30'}
      - {series: 'assent_log_stalled{job="assent", instance="n2", group="1"}', values: '1x30'}
      - {series: 'assent_log_stalled{job="assent", instance="n1", group="0"}', values: '1 0 0 0 1 0 0 0 1 0 0 0 1 0x17'}
      - {series: 'assent_log_stalled{job="assent", instance="n2", group="0"}', values: '0 0 1 0 0 0 1 0 0 0 1 0x19'}
      - {series: 'assent_log_stalled{job="assent", instance="n1", group="1"}', values: '0 1 1 0x27'}
    promql_expr_test:
      - expr: count by (alertname, group, severity) (max_over_time(ALERTS{alertstate="firing", severity="critical"}[5m]))
        eval_time: 5m
        exp_samples:
          - {value: 1, labels: '{alertname="AssentGroupCannotCommit", group="0", severity="critical"}'}
      - {expr: 'count(ALERTS{severity="critical"}) or vector(0)', eval_time: 5m, exp_samples: [{value: 0, labels: '{}'}]}

  - name: a heuristic outcome fires until it is resolved, unless it lasts for a single scrape
    interval: 10s
    input_series:
      - {series: 'assent_leader{job="assent", instance="n1", group="0"}', values: '1x60'}
      - {series: 'assent_attention{job="assent", instance="n1", group="0", code="heuristic"}', values: '0x5 1x23 0x30'}
      - {series: 'assent_attention{job="assent", instance="n1", group="1", code="heuristic"}', values: '0x11 1 0x47'}
      - {series: 'assent_attention{job="assent", instance="n1", group="2", code="slow"}', values: '1x60'}
    promql_expr_test:
      - {expr: 'count(ALERTS) or vector(0)', eval_time: 50s, exp_samples: [{value: 0, labels: '{}'}]}
      - expr: count by (alertname, group, severity) (max_over_time(ALERTS{alertstate="firing"}[10m]))
        eval_time: 10m
        exp_samples:
          - {value: 1, labels: '{alertname="AssentHeuristicOutcome", group="0", severity="critical"}'}
      - {expr: 'count(ALERTS) or vector(0)', eval_time: 7m, exp_samples: [{value: 0, labels: '{}'}]}

  - name: a contradiction fires at once, and for an hour after the last node that lists it has restarted
    interval: 1m
    input_series:
      - {series: 'assent_leader{job="assent", instance="n1", group="0"}', values: '1x80'}
      - {series: 'assent_contradictions{job="assent", instance="n1"}', values: '0x80'}
      - {series: 'assent_contradictions{job="assent", instance="n2"}', values: '0x4 1x4 0x70'}
    promql_expr_test:
      - {expr: 'count(ALERTS) or vector(0)', eval_time: 4m, exp_samples: [{value: 0, labels: '{}'}]}
      - expr: count by (alertname, severity) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples: &contradiction
          - {value: 1, labels: '{alertname="AssentContradiction", severity="critical"}'}
      - expr: count by (alertname, severity) (ALERTS{alertstate="firing"})
        eval_time: 60m
        exp_samples: *contradiction
      - {expr: 'count(ALERTS) or vector(0)', eval_time: 75m, exp_samples: [{value: 0, labels: '{}'}]}

  - name: every node stops responding, and service discovery later drops the targets
    interval: 30s
    input_series:
      - {series: 'up{job="assent", instance="n1"}', values: '1x9 0x9 stale'}
      - {series: 'up{job="assent", instance="n2"}', values: '1x9 0x9 stale'}
      - {series: 'assent_leader{job="assent", instance="n1", group="0"}', values: '1x9 stale'}
      - {series: 'assent_leader{job="assent", instance="n2", group="0"}', values: '0x9 stale'}
    promql_expr_test:
      - {expr: 'count(ALERTS) or vector(0)', eval_time: 4m, exp_samples: [{value: 0, labels: '{}'}]}
      - expr: count by (alertname, severity) (ALERTS{alertstate="firing"})
        eval_time: 7m
        exp_samples:
          - {value: 1, labels: '{alertname="AssentClusterDown", severity="critical"}'}
          - {value: 2, labels: '{alertname="AssentNodeDown", severity="warning"}'}
      - expr: count by (alertname, severity) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - {value: 1, labels: '{alertname="AssentClusterDown", severity="critical"}'}

  - name: certificates with 30, 10 and 2 days left, an expired one, a renewed one, and one of an unrelated application
    interval: 30s
    input_series:
      - {series: 'up{job="assent", instance="n1"}', values: '1x60'}
      - {series: 'assent_leader{job="assent", instance="n1", group="0"}', values: '1x60'}
      - {series: 'assent_participant_branches{job="banks", instance="a", participant="bank-a", state="prepared"}', values: '0x60'}
      - {series: 'ssl_chain_expiry_seconds{job="assent", instance="n1", bundle="server", source="keystore", chain="ssl", certificate="01"}', values: '2592000-30x60'}
      - {series: 'ssl_chain_expiry_seconds{job="assent", instance="n1", bundle="server", source="truststore", chain="ssl", certificate="02"}', values: '864000-30x60'}
      - {series: 'ssl_chain_expiry_seconds{job="assent", instance="n1", bundle="nodes", source="keystore", chain="ssl", certificate="03"}', values: '172800-30x60'}
      - {series: 'ssl_chain_expiry_seconds{job="banks", instance="a", bundle="expired", source="keystore", chain="ssl", certificate="04"}', values: '0-30x60'}
      - {series: 'ssl_chain_expiry_seconds{job="banks", instance="a", bundle="renewed", source="keystore", chain="ssl", certificate="05"}', values: '3600-30x20 stale'}
      - {series: 'ssl_chain_expiry_seconds{job="banks", instance="a", bundle="renewed", source="keystore", chain="ssl", certificate="06"}', values: '_x21 7776000-30x39'}
      - {series: 'ssl_chain_expiry_seconds{job="wiki", instance="w", bundle="unrelated", source="keystore", chain="ssl", certificate="07"}', values: '0-30x60'}
    promql_expr_test:
      - expr: count by (alertname, severity, bundle, source) (ALERTS{alertstate="firing"})
        eval_time: 15m
        exp_samples:
          - {value: 1, labels: '{alertname="AssentCertificateExpiresSoon", severity="warning", bundle="server", source="truststore"}'}
          - {value: 1, labels: '{alertname="AssentCertificateExpiresSoon", severity="warning", bundle="nodes", source="keystore"}'}
          - {value: 1, labels: '{alertname="AssentCertificateExpiresSoon", severity="warning", bundle="expired", source="keystore"}'}
          - {value: 1, labels: '{alertname="AssentCertificateExpiryImminent", severity="critical", bundle="nodes", source="keystore"}'}
          - {value: 1, labels: '{alertname="AssentCertificateExpiryImminent", severity="critical", bundle="expired", source="keystore"}'}

  # In the job "assent", the change stops after 5 minutes because n2 does not learn of it, and completes after 45.
  - name: changes that stall, make progress, or do not exist
    interval: 1m
    input_series:
      - {series: 'assent_leader{job="assent", instance="n1", group="0"}', values: '1x50'}
      - {series: 'assent_cluster_replica_changes{job="assent", instance="n1"}', values: '0x2 4x1 3x39 0x5'}
      - {series: 'assent_cluster_slots_moving{job="assent", instance="n1"}', values: '0x50'}
      - {series: 'assent_cluster_replica_changes{job="assent", instance="n2"}', values: '0x50'}
      - {series: 'assent_cluster_slots_moving{job="assent", instance="n2"}', values: '0x50'}
      - {series: 'assent_cluster_replica_changes{job="slots-stalled", instance="n1"}', values: '0x50'}
      - {series: 'assent_cluster_slots_moving{job="slots-stalled", instance="n1"}', values: '0x4 8192x39 0x5'}
      - {series: 'assent_cluster_replica_changes{job="slots-moving", instance="n1"}', values: '0x50'}
      - {series: 'assent_cluster_slots_moving{job="slots-moving", instance="n1"}', values: '8192-10x50'}
      - {series: 'assent_cluster_replica_changes{job="large-replicas", instance="n1"}', values: '0 3x18 2x19 1x10'}
      - {series: 'assent_cluster_slots_moving{job="large-replicas", instance="n1"}', values: '8192x50'}
      - {series: 'assent_cluster_replica_changes{job="idle", instance="n1"}', values: '0x50'}
      - {series: 'assent_cluster_slots_moving{job="idle", instance="n1"}', values: '0x50'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertstate="firing"}) or vector(0)', eval_time: 32m, exp_samples: [{value: 0, labels: '{}'}]}
      - expr: count by (alertname, job) (ALERTS{alertstate="firing"})
        eval_time: 38m
        exp_samples:
          - {value: 1, labels: '{alertname="AssentChangeStalled", job="assent"}'}
          - {value: 1, labels: '{alertname="AssentChangeStalled", job="slots-stalled"}'}
      - {expr: 'count(ALERTS) or vector(0)', eval_time: 47m, exp_samples: [{value: 0, labels: '{}'}]}

  - name: group 0 moves from n1 to n2, and the only node with group 1 vanishes
    interval: 30s
    input_series:
      - {series: 'assent_leader{job="assent", instance="n1", group="0"}', values: '1x10 0x2 stale'}
      - {series: 'assent_leader{job="assent", instance="n2", group="0"}', values: '_x8 0x2 1x30'}
      - {series: 'assent_leader{job="assent", instance="n3", group="1"}', values: '1x20 stale'}
    promql_expr_test:
      - {expr: 'count(ALERTS) or vector(0)', eval_time: 9m, exp_samples: [{value: 0, labels: '{}'}]}
      - expr: count by (alertname, group) (ALERTS{alertstate="firing"})
        eval_time: 15m
        exp_samples:
          - {value: 1, labels: '{alertname="AssentNoLeader", group="1"}'}

  # The leader of group 0 moves from n1 to n2 after 5 minutes. In group 3, a saga is stuck for only 30 seconds.
  - name: sagas that fail, are stuck or are held until an operator has dealt with them
    interval: 30s
    input_series:
      - {series: 'assent_leader{job="assent", instance="n1", group="1"}', values: '1x30'}
      - {series: 'assent_sagas_failed{job="assent", instance="n1", group="0"}', values: '0x1 2x7 0x20'}
      - {series: 'assent_sagas_failed{job="assent", instance="n2", group="0"}', values: '0x9 2x9 0x10'}
      - {series: 'assent_sagas_stuck{job="assent", instance="n1", group="1"}', values: '0x1 5x17 0x10'}
      - {series: 'assent_sagas_held{job="assent", instance="n1", group="2"}', values: '0x1 9x17 0x10'}
      - {series: 'assent_sagas_stuck{job="assent", instance="n1", group="3"}', values: '0x11 1 0x17'}
    promql_expr_test:
      - {expr: 'count(ALERTS) or vector(0)', eval_time: 30s, exp_samples: [{value: 0, labels: '{}'}]}
      - expr: count by (alertname, severity, group) (ALERTS{alertstate="firing"})
        eval_time: 6m
        exp_samples:
          - {value: 1, labels: '{alertname="AssentSagaFailed", severity="critical", group="0"}'}
          - {value: 1, labels: '{alertname="AssentSagaStuck", severity="warning", group="1"}'}
          - {value: 1, labels: '{alertname="AssentSagaHeld", severity="warning", group="2"}'}
      - {expr: 'count(ALERTS) or vector(0)', eval_time: 11m, exp_samples: [{value: 0, labels: '{}'}]}
