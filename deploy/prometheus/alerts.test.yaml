# Run this with: promtool test rules alerts.test.yaml
rule_files:
  - alerts.yaml

evaluation_interval: 1m

tests:
  - name: just within every limit, no alert fires
    interval: 1m
    input_series:
      - series: up{job="throttle", instance="a"}
        values: 1x60
      - series: throttle_decisions_total{job="throttle", instance="a", rule="per-user", outcome="allowed"}
        values: 0+5040x60
      - series: throttle_decisions_total{job="throttle", instance="a", rule="per-user", outcome="refused"}
        values: 0+4900x60
      - series: throttle_decisions_total{job="throttle", instance="a", rule="per-user", outcome="error"}
        values: 0+60x60
      # A rule that refuses everything, but is hardly asked.
      - series: throttle_decisions_total{job="throttle", instance="a", rule="quiet", outcome="refused"}
        values: 0+50x60
      - series: throttle_http_refused_total{job="throttle", instance="a", limit="requests"}
        values: 0+100x60
      - series: throttle_requests_total{job="throttle", instance="a"}
        values: 0+10100x60
      # Two restarts, two crashes, and a short outage of the store.
      - series: throttle_start_time_seconds{job="throttle", instance="a"}
        values: 1x25 2 3x33
      - series: throttle_loss_time_seconds{job="throttle", instance="a"}
        values: 0x25 2 3x33
      - series: throttle_presumed_refusals_total{job="throttle", instance="a", rule="login"}
        values: 0+5x60
      - series: throttle_store_failing{job="throttle", instance="a"}
        values: 0x30 1 0x28
      - series: throttle_decision_duration_seconds_bucket{job="throttle", instance="a", outcome="allowed", le="0.05"}
        values: 0+995x60
      - series: throttle_decision_duration_seconds_bucket{job="throttle", instance="a", outcome="allowed", le="0.1"}
        values: 0+1000x60
      - series: throttle_decision_duration_seconds_bucket{job="throttle", instance="a", outcome="allowed", le="+Inf"}
        values: 0+1000x60
      - series: throttle_buckets_refused_total{job="throttle", instance="a", rule="per-user"}
        values: 3x60
      - series: throttle_rules_version{job="throttle", instance="a"}
        values: 4x30 5x30
      # One server learns of the new version a minute later.
      - series: throttle_rules_version{job="throttle", instance="b"}
        values: 4x31 5x29
      - series: throttle_silos_unreachable{job="throttle", instance="a"}
        values: 0x60
      - series: throttle_clock_difference_seconds{job="throttle", instance="a"}
        values: -0.9x60
      - series: throttle_rules_file_stale{job="throttle", instance="a"}
        values: 0x22 1x8 0x29
      - series: throttle_certificate_remaining_seconds{job="throttle", instance="a", file="tls.crt"}
        values: 604800x60
      - series: throttle_regions_behind{job="throttle", instance="a", peer="us"}
        values: 0 5 0x58
      - series: throttle_work_total{job="throttle", instance="a", rule="mail", outcome="retried"}
        values: 0+10x60
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 31m
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 33m
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 60m

  - name: just beyond every limit, every alert of a known server fires
    interval: 1m
    input_series:
      - series: up{job="throttle", instance="a"}
        values: 0x60
      - series: throttle_decisions_total{job="throttle", instance="a", rule="per-user", outcome="allowed"}
        values: 0+4800x60
      - series: throttle_decisions_total{job="throttle", instance="a", rule="per-user", outcome="refused"}
        values: 0+5080x60
      - series: throttle_decisions_total{job="throttle", instance="a", rule="per-user", outcome="error"}
        values: 0+120x60
      - series: throttle_http_refused_total{job="throttle", instance="a", limit="requests"}
        values: 0+102x60
      - series: throttle_requests_total{job="throttle", instance="a"}
        values: 0+10000x60
      - series: throttle_start_time_seconds{job="throttle", instance="a"}
        values: 1x35 2 3 4x22
      - series: throttle_presumed_refusals_total{job="throttle", instance="a", rule="login"}
        values: 0+7x60
      - series: throttle_store_failing{job="throttle", instance="a"}
        values: 1x60
      - series: throttle_decision_duration_seconds_bucket{job="throttle", instance="a", outcome="allowed", le="0.1"}
        values: 0+980x60
      - series: throttle_decision_duration_seconds_bucket{job="throttle", instance="a", outcome="allowed", le="0.25"}
        values: 0+1000x60
      - series: throttle_decision_duration_seconds_bucket{job="throttle", instance="a", outcome="allowed", le="+Inf"}
        values: 0+1000x60
      - series: throttle_buckets_refused_total{job="throttle", instance="a", rule="per-user"}
        values: 0+1x60
      - series: throttle_rules_version{job="throttle", instance="a"}
        values: 5x60
      - series: throttle_rules_version{job="throttle", instance="b"}
        values: 4x60
      - series: throttle_silos_unreachable{job="throttle", instance="a"}
        values: 1x60
      - series: throttle_clock_difference_seconds{job="throttle", instance="a"}
        values: -1.1x60
      - series: throttle_rules_file_stale{job="throttle", instance="a"}
        values: 1x60
      - series: throttle_certificate_remaining_seconds{job="throttle", instance="a", file="tls.crt"}
        values: 604799x60
      - series: throttle_regions_behind{job="throttle", instance="a", peer="us"}
        values: 1x60
      - series: throttle_regions_failures_total{job="throttle", instance="a", peer="us"}
        values: 0+1x60
      - series: throttle_work_total{job="throttle", instance="a", rule="mail", outcome="expired"}
        values: 0+1x60
      - series: throttle_records_unreadable{job="throttle", instance="a"}
        values: 2+0x60
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 40m
        exp_samples:
          - labels: '{alertname="ThrottleDown"}'
            value: 1
          - labels: '{alertname="ThrottleCrashLoop"}'
            value: 1
          - labels: '{alertname="ThrottlePresumedUse"}'
            value: 1
          - labels: '{alertname="ThrottleStoreFails"}'
            value: 1
          - labels: '{alertname="ThrottleErrors"}'
            value: 1
          - labels: '{alertname="ThrottleOverloaded"}'
            value: 1
          - labels: '{alertname="ThrottleSlow"}'
            value: 1
          - labels: '{alertname="ThrottleRefusesMost"}'
            value: 1
          - labels: '{alertname="ThrottleNoRoom"}'
            value: 1
          - labels: '{alertname="ThrottleRulesDiffer"}'
            value: 1
          - labels: '{alertname="ThrottleRuleFileStale"}'
            value: 1
          - labels: '{alertname="ThrottleCertificateExpires"}'
            value: 1
          - labels: '{alertname="ThrottleSiloUnreachable"}'
            value: 1
          - labels: '{alertname="ThrottleClockWrong"}'
            value: 1
          - labels: '{alertname="ThrottleRegionBehind"}'
            value: 1
          - labels: '{alertname="ThrottleWorkLost"}'
            value: 1
          - labels: '{alertname="ThrottleRecordsUnreadable"}'
            value: 1
    alert_rule_test:
      - eval_time: 40m
        alertname: ThrottleErrors
        exp_alerts:
          - exp_labels:
              rule: per-user
              severity: critical
            exp_annotations:
              summary: The rule per-user cannot be asked, so its on-error decides more than 1 % of its requests.
              runbook: docs/operations.md#throttleerrors

  - name: a rule that counts locally is reported, unless that is rare
    interval: 1m
    input_series:
      - series: throttle_decisions_total{job="throttle", instance="a", rule="login", outcome="allowed"}
        values: 0+1000x15
      - series: throttle_decisions_local_total{job="throttle", instance="a", rule="login", outcome="allowed"}
        values: 0+20x15
      - series: throttle_decisions_total{job="throttle", instance="a", rule="search", outcome="allowed"}
        values: 0+1000x15
      - series: throttle_decisions_local_total{job="throttle", instance="a", rule="search", outcome="allowed"}
        values: 0+5x15
    alert_rule_test:
      - eval_time: 12m
        alertname: ThrottleErrors
        exp_alerts:
          - exp_labels:
              rule: login
              severity: critical
            exp_annotations:
              summary: The rule login cannot be asked, so its on-error decides more than 1 % of its requests.
              runbook: docs/operations.md#throttleerrors

  - name: one shed request on a quiet server wakes nobody, but a server that sheds everything does
    interval: 1m
    input_series:
      - series: throttle_http_refused_total{job="throttle", instance="quiet", limit="delay"}
        values: 0x5 1x10
      - series: throttle_requests_total{job="throttle", instance="quiet"}
        values: 0+1x15
      - series: throttle_http_refused_total{job="throttle", instance="full", limit="connections"}
        values: 0+60x15
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="ThrottleOverloaded", alertstate="firing"})
        eval_time: 9m
        exp_samples:
          - labels: '{instance="full"}'
            value: 1

  - name: a survivor reports the crash loop of servers that never live for a scrape
    interval: 15s
    input_series:
      - series: throttle_start_time_seconds{job="throttle", instance="survivor"}
        values: 1x20
      - series: throttle_loss_time_seconds{job="throttle", instance="survivor"}
        values: 0 40 40 80 80 80 120 120 160x12
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="ThrottleCrashLoop", alertstate="firing"})
        eval_time: 2m
        exp_samples:
          - labels: '{instance="survivor"}'
            value: 1

  - name: a missing target draws an alert, and releases in two namespaces are not compared
    interval: 1m
    input_series:
      - series: throttle_rules_version{job="throttle", namespace="one", instance="a"}
        values: 1x10
      - series: throttle_rules_version{job="throttle", namespace="two", instance="b"}
        values: 2x10
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples:
          - labels: '{alertname="ThrottleAbsent"}'
            value: 1
