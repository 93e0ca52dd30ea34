# Alerts for Throttle. Name this file under rule_files of Prometheus.
# docs/operations.md says for each alert what it means and what to do.
groups:
  - name: throttle
    rules:
      - alert: ThrottleDown
        expr: up{job="throttle"} == 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: Prometheus cannot reach the server {{ $labels.instance }}.
          runbook: docs/operations.md#throttledown

      - alert: ThrottleAbsent
        expr: absent(up{job="throttle"})
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: Prometheus knows no server of {{ $labels.job }}.
          runbook: docs/operations.md#throttleabsent

      - alert: ThrottleCrashLoop
        expr: changes(throttle_start_time_seconds[15m]) > 2 or changes(throttle_loss_time_seconds[15m]) > 2
        labels:
          severity: critical
        annotations:
          summary: The server {{ $labels.instance }} has seen {{ $value }} restarts or crashes in 15 minutes.
          runbook: docs/operations.md#throttlecrashloop

      - alert: ThrottlePresumedUse
        expr: sum by (rule) (rate(throttle_presumed_refusals_total[5m])) > 0.1
        labels:
          severity: warning
        annotations:
          summary: The rule {{ $labels.rule }} refuses clients whose buckets were lost in a crash.
          runbook: docs/operations.md#throttlepresumeduse

      - alert: ThrottleStoreFails
        expr: throttle_store_failing > 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: The server {{ $labels.instance }} cannot use its store.
          runbook: docs/operations.md#throttlestorefails

      - alert: ThrottleErrors
        expr: |
          sum by (rule) (rate(throttle_decisions_total{outcome="error"}[5m]))
            > 0.01 * sum by (rule) (rate(throttle_decisions_total[5m]))
          or sum by (rule) (rate(throttle_decisions_local_total[5m]))
            > 0.01 * sum by (rule) (rate(throttle_decisions_total[5m]))
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: The rule {{ $labels.rule }} cannot be asked, so its on-error decides more than 1 % of its requests.
          runbook: docs/operations.md#throttleerrors

      - alert: ThrottleOverloaded
        expr: |
          sum by (instance, limit) (rate(throttle_http_refused_total[5m])) > 0.1
          unless on (instance) (sum by (instance) (rate(throttle_http_refused_total[5m]))
            <= 0.01 * sum by (instance) (rate(throttle_requests_total[5m])))
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: The server {{ $labels.instance }} turns requests away because it has too many ({{ $labels.limit }}).
          runbook: docs/operations.md#throttleoverloaded

      - alert: ThrottleSlow
        expr: |
          histogram_quantile(0.99, sum by (instance, le) (
            rate(throttle_decision_duration_seconds_bucket[5m]))) > 0.1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: One in a hundred decisions of {{ $labels.instance }} takes longer than 100 ms.
          runbook: docs/operations.md#throttleslow

      - alert: ThrottleRefusesMost
        expr: |
          sum by (rule) (rate(throttle_decisions_total{outcome="refused"}[15m]))
            > 0.5 * sum by (rule) (rate(throttle_decisions_total[15m]))
          and sum by (rule) (rate(throttle_decisions_total[15m])) > 1
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: The rule {{ $labels.rule }} refuses more than half of its requests.
          runbook: docs/operations.md#throttlerefusesmost

      - alert: ThrottleNoRoom
        expr: sum by (instance, rule) (rate(throttle_buckets_refused_total[5m])) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: The server {{ $labels.instance }} has no room for more buckets of the rule {{ $labels.rule }}.
          runbook: docs/operations.md#throttlenoroom

      - alert: ThrottleRulesDiffer
        expr: max by (namespace, job) (throttle_rules_version) != min by (namespace, job) (throttle_rules_version)
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: The servers of {{ $labels.job }} have used different versions of the rules for two minutes.
          runbook: docs/operations.md#throttlerulesdiffer

      - alert: ThrottleRuleFileStale
        expr: throttle_rules_file_stale > 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: The rule file of {{ $labels.instance }} is not in force.
          runbook: docs/operations.md#throttlerulefilestale

      - alert: ThrottleCertificateExpires
        expr: throttle_certificate_remaining_seconds < 7 * 86400
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: The certificate {{ $labels.file }} of {{ $labels.instance }} has less than a week left.
          runbook: docs/operations.md#throttlecertificateexpires

      - alert: ThrottleSiloUnreachable
        expr: max by (instance) (throttle_silos_unreachable) > 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: The server {{ $labels.instance }} gets no answer from {{ $value }} other servers of its cluster.
          runbook: docs/operations.md#throttlesilounreachable

      - alert: ThrottleClockWrong
        expr: abs(throttle_clock_difference_seconds) > 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: The clock of {{ $labels.instance }} differs by {{ $value }} s from those of the other servers.
          runbook: docs/operations.md#throttleclockwrong

      - alert: ThrottleRegionBehind
        expr: min_over_time(throttle_regions_behind[10m]) > 0 and increase(throttle_regions_failures_total[10m]) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: The server {{ $labels.instance }} cannot report to the region {{ $labels.peer }}.
          runbook: docs/operations.md#throttleregionbehind

      - alert: ThrottleWorkLost
        expr: sum by (rule) (rate(throttle_work_total{outcome=~"failed|expired"}[10m])) > 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: Items of the queue {{ $labels.rule }} are given up, because they fail or wait too long.
          runbook: docs/operations.md#throttleworklost

      - alert: ThrottleRecordsUnreadable
        expr: throttle_records_unreadable > 0
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: The server {{ $labels.instance }} cannot read {{ $value }} stored records.
          runbook: docs/operations.md#throttlerecordsunreadable
