# Alerts for an Assent cluster and the services that take part in its transactions.
# The coordinators' scrape job must be named "assent". Services can use any other job name.
# The "runbook" annotation is a path in the Assent repository.
groups:
  - name: assent-coordinators
    rules:
      - alert: AssentNodeDown
        expr: up{job="assent"} == 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "Coordinator {{ $labels.instance }} is not responding. A three-node cluster stops if a second node fails."
          description: "A coordinator is not responding. Another failure may stop the cluster."
          runbook: docs/operating/runbook.md#a-coordinator-fails-to-start-or-exits

      # When no node reports metrics, AssentNoLeader has no series to evaluate. Neither has AssentNodeDown once service
      # discovery has dropped the targets.
      - alert: AssentClusterDown
        expr: absent(assent_leader{job="assent"})
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "No coordinator reports metrics. Either all coordinators are down, or Prometheus cannot scrape them."
          description: "No coordinator reports metrics. Either all are down, or Prometheus cannot scrape them."
          runbook: docs/operating/runbook.md#all-coordinators-are-down

      # A node reports only the groups that it hosts. Groups are never removed, so one that has vanished has no running replica.
      - alert: AssentNoLeader
        expr: |
          sum by (job, group) (assent_leader) == 0
            or (0 * group by (job, group) (last_over_time(assent_leader[1d])) unless on (job, group) assent_leader)
              and on (job) assent_leader
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "Group {{ $labels.group }} has no leader. Its transactions cannot commit, and prepared branches keep their locks."
          description: "A group has no leader, or no node reports a group that was reported within the last day. Its transactions cannot commit, and prepared branches keep their locks."
          runbook: docs/operating/runbook.md#the-cluster-has-no-leader

      # A follower also stalls if it is cut off. The ranges bridge a change of leader, and "for" ignores a single one.
      - alert: AssentGroupCannotCommit
        expr: max by (job, group) (max_over_time(assent_log_stalled[30s]) and max_over_time(assent_leader[30s]) > 0) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Group {{ $labels.group }} has work, but commits nothing. Prepared branches keep their locks."
          description: "A group has work, but commits nothing, or does so only with long interruptions."
          runbook: docs/operating/runbook.md#a-group-cannot-commit

      # The leader has confirmed the failure, and has ruled out a stopped node. The ranges bridge a round without a result.
      - alert: AssentFailoverBlocked
        expr: |
          max by (job, group, from, to, cause) (max_over_time(assent_raft_connection_failing[30s]))
            and on (job, group) max_over_time(assent_failover{state="blocked"}[30s])
        labels: {severity: critical}
        annotations:
          summary: "Group {{ $labels.group }} could not elect a successor to its leader, because {{ $labels.from }} cannot open Raft connections to {{ $labels.to }} ({{ $labels.cause }})."
          description: "Enough coordinators are running, but they cannot open the connections that an election needs. The group stops if its leader fails."
          runbook: docs/operating/runbook.md#a-group-cannot-fail-over

      - alert: AssentRaftConnectionFails
        expr: |
          max by (job, from, to) (
            max_over_time(assent_raft_connection_failing[1m])
              unless on (job, group) max_over_time(assent_failover{state="blocked"}[1m])
          )
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.from }} cannot open Raft connections to {{ $labels.to }}. A restart or a change of leader may leave a group unable to fail over."
          description: "A coordinator cannot open new Raft connections to another running one, although the next election may not need them."
          runbook: docs/operating/runbook.md#a-group-cannot-fail-over

      - alert: AssentLeaderChangesOften
        expr: sum by (job, group) (changes(assent_leader[15m])) > 8
        labels: {severity: warning}
        annotations:
          summary: "Group {{ $labels.group }} has changed its leader more than four times in 15 minutes. Check for long pauses, a slow disk or network problems."
          description: "A group has changed its leader more than four times in 15 minutes."
          runbook: docs/operating/runbook.md#the-cluster-has-no-leader

      - alert: AssentTransactionStuck
        expr: max by (job, group) (assent_indoubt_age_seconds{group!=""}) > 120
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "A transaction in group {{ $labels.group }} is still in doubt after {{ $value | humanizeDuration }}."
          description: "A transaction has been in doubt for more than two minutes, counted from its start."
          runbook: docs/operating/runbook.md#a-commit-does-not-complete

      # Resolving a committed transaction's branch as ABORTED raises the gauge for a moment, which "for" ignores.
      - alert: AssentHeuristicOutcome
        expr: max by (job, group) (assent_attention{code="heuristic"}) > 0
        for: 15s
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} transactions in group {{ $labels.group }} have a branch that contradicts their outcome, or may do so."
          description: "A participant has met two outcomes of a transaction, or cannot complete its branch as decided, and no operator has resolved that."
          runbook: docs/operating/runbook.md#a-branch-needs-manual-intervention

      # A node keeps its contradictions for a day, but only in memory. The range bridges its restart.
      - alert: AssentContradiction
        expr: max by (job) (max_over_time(assent_contradictions[1h])) > 0
        labels: {severity: critical}
        annotations:
          summary: "A coordinator has met a contradiction, so a decision may have been lost. \"assent status\" names the node."
          description: "A coordinator has met two outcomes of a transaction, or a leader that lacks committed entries."
          runbook: docs/operating/runbook.md#a-coordinator-has-met-a-contradiction

      - alert: AssentRollbackUnconfirmed
        expr: max by (job, group) (assent_attention{code="waits_for_rollback"}) > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} aborted transactions in group {{ $labels.group }} have a branch that may still hold locks."
          description: "A participant has not confirmed a rollback. If its branch is prepared, it still holds its locks."
          runbook: docs/operating/runbook.md#a-rollback-is-not-confirmed

      # A leader rejects new transactions at 20,000 open transactions (assent.log.open-transactions).
      - alert: AssentBranchesPile
        expr: max by (job, group) (assent_branches_pending) > 5000
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} branches in group {{ $labels.group }} have not acknowledged their commit."
          description: "More than 5,000 branches have not acknowledged their commit. At 20,000 open transactions, a group rejects new ones."
          runbook: docs/operating/runbook.md#a-commit-does-not-complete

      # An open circuit breaker permits a trial request every second, and is half open during that request.
      - alert: AssentParticipantUnreachable
        expr: max by (job, name) (resilience4j_circuitbreaker_state{job="assent", state=~"open|half_open"}) == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "Requests to the participant at {{ $labels.name }} are failing, and its circuit breaker is open."
          description: "Requests to a participant's endpoint are failing, and its circuit breaker is open."
          runbook: docs/operating/runbook.md#a-commit-does-not-complete

      # A batch has status 200 even if the requests in it are rejected.
      - alert: AssentRefusesRequests
        expr: |
          sum by (job, status) (
            rate(http_server_requests_seconds_count{job="assent", status=~"429|503", uri!~"/actuator.*"}[5m])
            or rate(assent_batch_rejections_total{job="assent"}[5m])
          ) > 0.1
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "Coordinators reject {{ $value | printf \"%.1f\" }} requests per second with status {{ $labels.status }} (429: overloaded, 503: no leader)."
          description: "Coordinators reject requests with 429 (overloaded) or 503 (no leader), including requests inside a batch."
          runbook: docs/operating/runbook.md#a-client-receives-no-outcome

      - alert: AssentTransactionsAbort
        expr: |
          sum by (job, reason) (rate(assent_transactions_total{outcome="aborted", reason=~"timeout|unreachable|coordinator_lost|branch_mismatch"}[5m]))
            / on (job) group_left () sum by (job) (rate(assent_transactions_total[5m])) > 0.05
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value | humanizePercentage }} of all transactions abort with the reason {{ $labels.reason }}."
          description: "More than 5% of transactions abort for one of the reasons `TIMEOUT`, `UNREACHABLE`, `COORDINATOR_LOST` and `BRANCH_MISMATCH`."
          runbook: docs/operating/runbook.md#transactions-abort

      - alert: AssentGroupStuck
        expr: assent_groups_stuck > 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} groups are stuck on {{ $labels.instance }}."
          description: "A group makes no progress on a coordinator, whose liveness probe fails."
          runbook: docs/operating/runbook.md#a-group-is-stuck

      - alert: AssentLogLags
        expr: assent_log_lag > 1000
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has not applied {{ $value }} committed entries of group {{ $labels.group }}."
          description: "A coordinator has more than 1,000 committed log entries that it has not applied."
          runbook: docs/operating/runbook.md#the-cluster-has-no-leader

      - alert: AssentSnapshotsFail
        expr: assent_snapshot_failing == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot write a snapshot of group {{ $labels.group }}, so its log keeps growing."
          description: "A coordinator has been unable to write a snapshot for five minutes."
          runbook: docs/operating/runbook.md#snapshots-fail

      - alert: AssentClockSkew
        expr: abs(assent_clock_skew_seconds) > 10
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The clock of {{ $labels.instance }} differs from the cluster's by {{ $value | humanizeDuration }}."
          description: "A coordinator's clock is more than ten seconds from the median of the hosts' clocks."
          runbook: docs/operating/runbook.md#a-clock-was-wrong

      - alert: AssentRejectsRaftRequests
        expr: rate(assent_raft_rejections_total[2m]) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} receives Raft requests from another cluster, or with another secret."
          description: "A coordinator keeps receiving Raft requests from another cluster, or with another secret."
          runbook: docs/operating/runbook.md#a-node-rejects-raft-requests

      # The counts differ while a node is down, which may run another release.
      - alert: AssentVersionNotRaised
        expr: |
          min by (job) (assent_cluster_version) < min by (job) (assent_cluster_version_supported)
            and count by (job) (assent_cluster_version_supported) == count by (job) (up{job="assent"})
        for: 3d
        labels: {severity: warning}
        annotations:
          summary: "Every coordinator has supported a newer cluster version for three days. Raise the version to complete the upgrade."
          description: "Every coordinator has supported a newer cluster version for three days, and it has not been raised."
          runbook: docs/operating/runbook.md#an-upgrade-is-incomplete

      # Fires 30 minutes after the last step. A node that has not learned of the change reports zero.
      - alert: AssentChangeStalled
        expr: |
          max by (job) (assent_cluster_replica_changes + assent_cluster_slots_moving) > 0
            unless sum by (job) (changes(assent_cluster_replica_changes[15m]) + changes(assent_cluster_slots_moving[15m])) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "A change of the cluster's nodes, replicas or groups makes no progress. GET /v1/cluster/layout shows what it is waiting for."
          description: "A change of nodes, replicas or groups has completed no step for 30 minutes."
          runbook: docs/operating/runbook.md#a-cluster-change-does-not-complete

  - name: assent-capacity
    rules:
      - alert: AssentResourceShort
        expr: sum by (job, instance, resource) (increase(assent_shortage_rejections_total[2m])) > 0
        for: 0s
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} rejects new transactions for lack of {{ $labels.resource }}."
          description: "A coordinator rejects new transactions because of a shortage. The label `resource` is `heap` or `disk`."
          runbook: docs/operating/runbook.md#a-coordinator-is-short-of-heap-or-disk-space

      - alert: AssentHeapFills
        expr: assent_heap_used_bytes / assent_heap_limit_bytes > 0.8
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The heap of {{ $labels.instance }} is at {{ $value | humanizePercentage }} of the limit at which it rejects new transactions."
          description: "The heap after collection exceeds 80% of the limit at which the coordinator rejects new transactions."
          runbook: docs/operating/runbook.md#a-coordinator-is-short-of-heap-or-disk-space

      # A node rejects new transactions below its reserve. The fixed threshold does not apply to small volumes.
      - alert: AssentDiskFills
        expr: |
          disk_free_bytes{job="assent"} < on (job, instance) group_left () 2 * assent_disk_reserve_bytes
            or disk_free_bytes{job="assent"} < 1e9 and on (job, instance) disk_total_bytes > 4e9
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has {{ $value | humanize1024 }}B of free disk space in its data directory."
          description: "The free disk space of a coordinator is less than twice its reserve, or less than 1 GB on a volume of more than 4 GB."
          runbook: docs/operating/runbook.md#a-coordinator-is-short-of-heap-or-disk-space

      - alert: AssentDiskFillsSoon
        expr: predict_linear(disk_free_bytes{job="assent"}[1h], 6 * 3600) < on (job, instance) group_left () assent_disk_reserve_bytes
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "At the rate of the last hour, the disk of {{ $labels.instance }} reaches its reserve within six hours."
          description: "At the rate of the last hour, the free disk space reaches the reserve within six hours."
          runbook: docs/operating/runbook.md#a-coordinator-is-short-of-heap-or-disk-space

      - alert: AssentNoRoomForSnapshot
        expr: |
          disk_free_bytes{job="assent"}
            < on (job, instance) group_left () max by (job, instance) (assent_store_size_bytes) + on (job, instance) assent_disk_reserve_bytes
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} lacks the disk space to receive a snapshot, which it needs after a long outage."
          description: "A coordinator lacks the disk space to receive a snapshot of its largest group."
          runbook: docs/operating/runbook.md#a-coordinator-is-short-of-heap-or-disk-space

      - alert: AssentHorizonStalled
        expr: min by (job, group) (assent_horizon_lag_seconds) > 3600
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Group {{ $labels.group }} has not discarded expired outcomes for {{ $value | humanizeDuration }}, so its store keeps growing."
          description: "A group has not discarded expired outcomes for an hour, so its store keeps growing."
          runbook: docs/operating/runbook.md#a-coordinator-is-short-of-heap-or-disk-space

      - alert: AssentAcceptorFloorStalled
        expr: max by (job, group) (assent_acceptor_floor_lag_seconds) > 1800
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The acceptors of group {{ $labels.group }} have not discarded records for {{ $value | humanizeDuration }}, so their files keep growing."
          description: "The acceptors of a group have not discarded records for 30 minutes."
          runbook: docs/operating/runbook.md#a-coordinator-is-short-of-heap-or-disk-space

  # Only the leader of a group reports its sagas.
  - name: assent-sagas
    rules:
      - alert: AssentSagaFailed
        expr: max by (job, group) (assent_sagas_failed) > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} sagas in group {{ $labels.group }} have a step that has failed permanently and is no longer retried."
          description: "A step of a saga has failed permanently, so the saga is only partly compensated or completed."
          runbook: docs/operating/runbook.md#a-saga-needs-an-operator

      # The metric already allows for assent.lra.stuck-after.
      - alert: AssentSagaStuck
        expr: max by (job, group) (assent_sagas_stuck) > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} sagas in group {{ $labels.group }} cannot finish, because their callbacks do not succeed."
          description: "The callbacks of a saga have not succeeded within `assent.lra.stuck-after` (5 minutes)."
          runbook: docs/operating/runbook.md#a-saga-needs-an-operator

      - alert: AssentSagaHeld
        expr: max by (job, group) (assent_sagas_held) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} sagas in group {{ $labels.group }} were active in a restored backup, and wait for an operator."
          description: "A saga was active in a restored backup, and is held until an operator ends or releases it."
          runbook: docs/operating/runbook.md#a-saga-needs-an-operator

  - name: assent-participants
    rules:
      - alert: AssentBranchInDoubt
        expr: max by (job, participant) (assent_indoubt_age_seconds{participant!=""}) > 60
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "A prepared branch of {{ $labels.participant }} has waited {{ $value | humanizeDuration }} for its outcome and still holds its locks."
          description: "A prepared branch has waited more than a minute for its outcome, and still holds its locks."
          runbook: docs/operating/runbook.md#branches-stay-in-doubt

      - alert: AssentOperatorMustLook
        expr: sum by (job, participant, kind) (increase(assent_participant_notices_total{alert="true"}[1h])) > 0
        labels: {severity: critical}
        annotations:
          summary: "A branch of {{ $labels.participant }} needs manual intervention ({{ $labels.kind }}). Its outcome may differ from that of its transaction."
          description: "The outcome of a branch differs, or may differ, from the outcome of its transaction."
          runbook: docs/operating/runbook.md#a-branch-needs-manual-intervention

      - alert: AssentActionFailed
        expr: max by (job, participant) (assent_participant_actions{state="failed"}) > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} actions of {{ $labels.participant }} have failed permanently and are no longer retried."
          description: "The confirm or cancel step of an action has failed permanently."
          runbook: docs/operating/runbook.md#an-action-does-not-complete

      - alert: AssentActionStuck
        expr: max by (job, participant) (assent_participant_actions_age_seconds) > 600
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "An action of {{ $labels.participant }} has been neither confirmed nor cancelled for {{ $value | humanizeDuration }}."
          description: "An action is still incomplete ten minutes after it began."
          runbook: docs/operating/runbook.md#an-action-does-not-complete

  # Any Spring Boot application with an SSL bundle exports this metric. The rules select coordinators and participants.
  - name: assent-certificates
    rules:
      - alert: AssentCertificateExpiresSoon
        expr: |
          min by (job, instance, bundle, source) (ssl_chain_expiry_seconds) < 14 * 86400
            and on (job, instance) (up{job="assent"} or assent_participant_branches)
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "A certificate in the {{ $labels.source }} of SSL bundle {{ $labels.bundle }} on {{ $labels.instance }} has expired or expires within 14 days."
          description: "A certificate of a coordinator or participant expires within 14 days."
          runbook: docs/operating/runbook.md#a-certificate-is-about-to-expire

      - alert: AssentCertificateExpiryImminent
        expr: |
          min by (job, instance, bundle, source) (ssl_chain_expiry_seconds) < 3 * 86400
            and on (job, instance) (up{job="assent"} or assent_participant_branches)
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "A certificate in the {{ $labels.source }} of SSL bundle {{ $labels.bundle }} on {{ $labels.instance }} has expired or expires within 3 days."
          description: "A certificate of a coordinator or participant has expired or expires within 3 days."
          runbook: docs/operating/runbook.md#a-certificate-is-about-to-expire
