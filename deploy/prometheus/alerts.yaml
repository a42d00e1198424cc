# Alerts for a cluster of Assent and the services that take part in its transactions.
# The scrape job of the coordinators is named "assent"; services with the SDK may have any job.
# "runbook" is a section of this repository's docs.
groups:
  - name: assent-coordinators
    rules:
      - alert: AssentNodeDown
        expr: up{job="assent"} == 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "Coordinator {{ $labels.instance }} does not answer. A cluster of three goes on with two, and stops with one."
          runbook: docs/operating/runbook.md#a-coordinator-does-not-start-or-ends-by-itself

      # When no node reports metrics, AssentNoLeader has no series to evaluate. Neither has AssentNodeDown once service
      # discovery has dropped the targets.
      - alert: AssentClusterDown
        expr: absent(assent_leader{job="assent"})
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "No coordinator reports metrics. Either all coordinators are down, or Prometheus cannot scrape them."
          runbook: docs/operating/runbook.md#all-coordinators-are-down

      - alert: AssentNoLeader
        expr: sum by (job, group) (assent_leader) == 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "Group {{ $labels.group }} has no leader: nothing commits, and prepared branches keep their locks."
          runbook: docs/operating/runbook.md#the-cluster-has-no-leader

      - alert: AssentLeaderChangesOften
        expr: sum by (job, group) (changes(assent_leader[15m])) > 8
        labels: {severity: warning}
        annotations:
          summary: "Group {{ $labels.group }} has changed its leader more than four times in 15 minutes: long pauses, a slow disk or a bad network."
          runbook: docs/operating/runbook.md#the-cluster-has-no-leader

      - alert: AssentTransactionStuck
        expr: max by (job, group) (assent_indoubt_age_seconds{group!=""}) > 120
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "A transaction of group {{ $labels.group }} is unfinished for {{ $value | humanizeDuration }}."
          runbook: docs/operating/runbook.md#a-commit-does-not-finish

      # A leader refuses to begin at 20,000 open transactions (assent.log.open-transactions).
      - alert: AssentBranchesPile
        expr: max by (job, group) (assent_branches_pending) > 5000
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} branches of group {{ $labels.group }} have not acknowledged their commit."
          runbook: docs/operating/runbook.md#a-commit-does-not-finish

      # A breaker tries again each second, and is half open meanwhile.
      - alert: AssentParticipantUnreachable
        expr: max by (job, name) (resilience4j_circuitbreaker_state{job="assent", state=~"open|half_open"}) == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "The participant at {{ $labels.name }} does not answer as it should; its circuit breaker is open."
          runbook: docs/operating/runbook.md#a-commit-does-not-finish

      - alert: AssentRefusesRequests
        expr: sum by (job, status) (rate(http_server_requests_seconds_count{job="assent", status=~"429|503", uri!~"/actuator.*"}[5m])) > 0.1
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "Coordinators answer {{ $value | humanize }} requests a second with {{ $labels.status }}: too much work (429) or no leader (503)."
          runbook: docs/operating/runbook.md#a-client-gets-no-outcome

      - alert: AssentTransactionsAbort
        expr: |
          sum by (job, reason) (rate(assent_transactions_total{outcome="aborted", reason=~"timeout|unreachable|coordinator_lost|branch_mismatch"}[5m]))
            / on (job) group_left () sum by (job) (rate(assent_transactions_total[5m])) > 0.05
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value | humanizePercentage }} of all transactions abort for the reason {{ $labels.reason }}."
          runbook: docs/operating/runbook.md#transactions-abort

      - alert: AssentLogLags
        expr: assent_log_lag > 1000
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has not applied {{ $value }} committed entries of group {{ $labels.group }}."
          runbook: docs/operating/runbook.md#the-cluster-has-no-leader

      # Below 256 MB (assent.raft.space.low) a node leads nothing and takes no records.
      - alert: AssentDiskFills
        expr: disk_free_bytes{job="assent"} < 1e9
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has {{ $value | humanize1024 }}B left for its log."
          runbook: docs/operating/runbook.md#a-coordinator-does-not-start-or-ends-by-itself

  - name: assent-participants
    rules:
      - alert: AssentBranchInDoubt
        expr: max by (job, participant) (assent_indoubt_age_seconds{participant!=""}) > 60
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "A branch of {{ $labels.participant }} waits for its outcome for {{ $value | humanizeDuration }}, and holds its locks."
          runbook: docs/operating/runbook.md#a-participants-branches-stay-in-doubt

      - alert: AssentOperatorMustLook
        expr: sum by (job, participant, kind) (increase(assent_participant_notices_total{alert="true"}[1h])) > 0
        labels: {severity: critical}
        annotations:
          summary: "A branch of {{ $labels.participant }} ended, or may end, otherwise than its transaction: {{ $labels.kind }}."
          runbook: docs/operating/runbook.md#an-operator-must-look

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
          runbook: docs/operating/runbook.md#a-certificate-is-about-to-expire

      - alert: AssentCertificateExpiryImminent
        expr: |
          min by (job, instance, bundle, source) (ssl_chain_expiry_seconds) < 3 * 86400
            and on (job, instance) (up{job="assent"} or assent_participant_branches)
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "A certificate in the {{ $labels.source }} of SSL bundle {{ $labels.bundle }} on {{ $labels.instance }} has expired or expires within 3 days."
          runbook: docs/operating/runbook.md#a-certificate-is-about-to-expire
