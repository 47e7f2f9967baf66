# Checks that each alert fires when it should, and not earlier: `promtool test rules deploy/prometheus-alerts.test.yml`.
rule_files: [prometheus-alerts.yml]
evaluation_interval: 10s
tests:
  - name: ReplicatedLogNodeDown
    interval: 10s
    input_series:
      - { series: 'up{job="replicated-log",instance="m:8080"}', values: "1x3 0x20" }
    alert_rule_test:
      - { alertname: ReplicatedLogNodeDown, eval_time: 30s, exp_alerts: [] }
      - alertname: ReplicatedLogNodeDown
        eval_time: 1m40s
        exp_alerts:
          - exp_labels: {"severity": "critical", "job": "replicated-log", "instance": "m:8080"}
            exp_annotations:
              summary: "m:8080 is down"
              description: "Prometheus cannot scrape m:8080."
              runbook: docs/operate/runbooks.md#node-down
  # The defaults of the Prometheus Helm chart: all pods in one job, scraped once a minute.
  - name: ReplicatedLogNodeDown among other pods
    interval: 1m
    input_series:
      - { series: 'replicated_log_info{job="kubernetes-pods",instance="10.0.0.1:8080"}', values: "1x4 _x120" }
      - { series: 'up{job="kubernetes-pods",instance="10.0.0.1:8080"}', values: "1x4 0x120" }
      # One scrape fails.
      - { series: 'replicated_log_info{job="kubernetes-pods",instance="10.0.0.2:8080"}', values: "1x4 _ 1x120" }
      - { series: 'up{job="kubernetes-pods",instance="10.0.0.2:8080"}', values: "1x4 0 1x120" }
      # The pod is deleted, and an unrelated pod reuses its address.
      - { series: 'replicated_log_info{job="kubernetes-pods",instance="10.0.0.3:8080"}', values: "1x4 stale" }
      - { series: 'up{job="kubernetes-pods",instance="10.0.0.3:8080"}', values: "1x4 0 stale _x10 0x100" }
      # A node that was never scraped successfully.
      - { series: 'up{job="kubernetes-pods",instance="10.0.0.4:8080",app_kubernetes_io_name="replicated-log"}', values: "_x50 0x80" }
      # Unrelated targets.
      - { series: 'up{job="kubernetes-pods",instance="10.0.0.5:8080"}', values: "1x4 0x120" }
      - { series: 'up{job="node-exporter",instance="10.0.0.6:9100"}', values: "0x130" }
      - { series: 'up{job="shop",instance="10.0.0.7:8080"}', values: "0x130" }
    alert_rule_test:
      - { alertname: ReplicatedLogNodeDown, eval_time: 5m, exp_alerts: [] }
      - alertname: ReplicatedLogNodeDown
        eval_time: 7m
        exp_alerts:
          - exp_labels: {"severity": "critical", "job": "kubernetes-pods", "instance": "10.0.0.1:8080"}
            exp_annotations:
              summary: "10.0.0.1:8080 is down"
              description: "Prometheus cannot scrape 10.0.0.1:8080."
              runbook: docs/operate/runbooks.md#node-down
      - alertname: ReplicatedLogNodeDown
        eval_time: 2h
        exp_alerts:
          - exp_labels: {"severity": "critical", "job": "kubernetes-pods", "instance": "10.0.0.1:8080"}
            exp_annotations:
              summary: "10.0.0.1:8080 is down"
              description: "Prometheus cannot scrape 10.0.0.1:8080."
              runbook: docs/operate/runbooks.md#node-down
          - exp_labels: {"severity": "critical", "job": "kubernetes-pods", "instance": "10.0.0.4:8080", "app_kubernetes_io_name": "replicated-log"}
            exp_annotations:
              summary: "10.0.0.4:8080 is down"
              description: "Prometheus cannot scrape 10.0.0.4:8080."
              runbook: docs/operate/runbooks.md#node-down
  - name: ReplicatedLogReadOnly
    interval: 10s
    input_series:
      - { series: 'replicated_log_read_only{instance="m:8080"}', values: "0x3 1x20" }
    alert_rule_test:
      - { alertname: ReplicatedLogReadOnly, eval_time: 30s, exp_alerts: [] }
      - alertname: ReplicatedLogReadOnly
        eval_time: 1m40s
        exp_alerts:
          - exp_labels: {"severity": "critical", "instance": "m:8080"}
            exp_annotations:
              summary: "The master is rejecting appends"
              description: "m:8080 is read-only: it has lost its quorum, or a newer master has fenced it."
              runbook: docs/operate/runbooks.md#read-only
  - name: ReplicatedLogRecovering
    interval: 10s
    input_series:
      - { series: 'replicated_log_status{instance="m:8080",status="recovering"}', values: "1x20" }
    alert_rule_test:
      - { alertname: ReplicatedLogRecovering, eval_time: 30s, exp_alerts: [] }
      - alertname: ReplicatedLogRecovering
        eval_time: 1m30s
        exp_alerts:
          - exp_labels: {"severity": "critical", "status": "recovering", "instance": "m:8080"}
            exp_annotations:
              summary: "The master is stuck in recovery"
              description: "m:8080 has been recovering for a minute: too few secondaries have reported the state of their logs."
              runbook: docs/operate/runbooks.md#recovering
  - name: ReplicatedLogTwoMasters
    interval: 10s
    input_series:
      - { series: 'replicated_log_info{instance="a",role="master"}', values: "1x20" }
      - { series: 'replicated_log_info{instance="b",role="master"}', values: "1x20" }
    alert_rule_test:
      - { alertname: ReplicatedLogTwoMasters, eval_time: 30s, exp_alerts: [] }
      - alertname: ReplicatedLogTwoMasters
        eval_time: 1m30s
        exp_alerts:
          - exp_labels: {"severity": "critical"}
            exp_annotations:
              summary: "More than one master is running"
              description: "2 nodes report the master role. The older master is fenced and permanently read-only."
              runbook: docs/operate/runbooks.md#two-masters
  - name: ReplicatedLogNoMaster
    interval: 10s
    input_series:
      - { series: 'replicated_log_master_known{instance="a"}', values: "1x3 0x20" }
      - { series: 'replicated_log_master_known{instance="b"}', values: "1x5 0x20" }
    alert_rule_test:
      - { alertname: ReplicatedLogNoMaster, eval_time: 50s, exp_alerts: [] }
      - alertname: ReplicatedLogNoMaster
        eval_time: 1m40s
        exp_alerts:
          - exp_labels: {"severity": "critical"}
            exp_annotations:
              summary: "The cluster has no master"
              description: "No master is elected: too few members with a complete log can reach each other. Appends fail with 503."
              runbook: docs/operate/runbooks.md#no-master
      - { alertname: ReplicatedLogMasterUnknown, eval_time: 3m, exp_alerts: [] }
  - name: ReplicatedLogMasterUnknown
    interval: 10s
    input_series:
      - { series: 'replicated_log_master_known{instance="a"}', values: "1x30" }
      - { series: 'replicated_log_master_known{instance="b"}', values: "1x3 0x27" }
    alert_rule_test:
      - { alertname: ReplicatedLogMasterUnknown, eval_time: 1m20s, exp_alerts: [] }
      - alertname: ReplicatedLogMasterUnknown
        eval_time: 2m
        exp_alerts:
          - exp_labels: {"severity": "warning", "instance": "b"}
            exp_annotations:
              summary: "b has no contact with the master"
              description: "Other members have a master, but b is not receiving its heartbeats."
              runbook: docs/operate/runbooks.md#master-unknown
      - { alertname: ReplicatedLogNoMaster, eval_time: 2m, exp_alerts: [] }
  - name: ReplicatedLogStaleReads
    interval: 10s
    input_series:
      - { series: 'replicated_log_stale{instance="s1"}', values: "0x3 1x27" }
      - { series: 'replicated_log_stale{instance="s2"}', values: "0x30" }
      - { series: 'replicated_log_stale{instance="b"}', values: "1x30" }
      - { series: 'replicated_log_master_known{instance="b"}', values: "0x30" }
    alert_rule_test:
      - { alertname: ReplicatedLogStaleReads, eval_time: 1m20s, exp_alerts: [] }
      - alertname: ReplicatedLogStaleReads
        eval_time: 2m
        exp_alerts:
          - exp_labels: {"severity": "warning", "instance": "s1"}
            exp_annotations:
              summary: "s1 serves stale reads"
              description: "s1 has lost its master, or the master rejects it."
              runbook: docs/operate/runbooks.md#stale-reads
  - name: ReplicatedLogMasterFlapping
    interval: 60s
    input_series:
      - { series: 'replicated_log_elections_total{instance="a",result="won"}', values: "0x15 0+1x15" }
      - { series: 'replicated_log_elections_total{instance="b",result="won"}', values: "0x15 0x15" }
      - { series: 'replicated_log_handovers_total{instance="a",result="done"}', values: "0x30" }
    alert_rule_test:
      - { alertname: ReplicatedLogMasterFlapping, eval_time: 18m, exp_alerts: [] }
      - alertname: ReplicatedLogMasterFlapping
        eval_time: 31m
        exp_alerts:
          - exp_labels: {"severity": "warning"}
            exp_annotations:
              summary: "The master is changing frequently"
              description: "About 15 masters were elected in 15 minutes, excluding leadership transfers. Appends stall during each failover."
              runbook: docs/operate/runbooks.md#master-flapping
  - name: ReplicatedLogHandoverFailed
    interval: 60s
    input_series:
      - { series: 'replicated_log_handovers_total{instance="a",result="failed"}', values: "0x15 1x15" }
      - { series: 'replicated_log_handovers_total{instance="b",result="failed"}', values: "0x30" }
    alert_rule_test:
      - { alertname: ReplicatedLogHandoverFailed, eval_time: 10m, exp_alerts: [] }
      - alertname: ReplicatedLogHandoverFailed
        eval_time: 25m
        exp_alerts:
          - exp_labels: {"severity": "warning", "result": "failed", "instance": "a"}
            exp_annotations:
              summary: "a failed to transfer leadership"
              description: "a started a leadership transfer, but no other member became master in time."
              runbook: docs/operate/runbooks.md#handover-failed
  - name: ReplicatedLogNoQuorumMargin
    interval: 10s
    input_series:
      - { series: 'replicated_log_quorum_available{instance="m:8080"}', values: "3x5 2x60" }
      - { series: 'replicated_log_quorum_required{instance="m:8080"}', values: "2x70" }
    alert_rule_test:
      - { alertname: ReplicatedLogNoQuorumMargin, eval_time: 1m, exp_alerts: [] }
      - alertname: ReplicatedLogNoQuorumMargin
        eval_time: 7m
        exp_alerts:
          - exp_labels: {"severity": "warning", "instance": "m:8080"}
            exp_annotations:
              summary: "One more node failure will make the log read-only"
              description: "m:8080 sees 2 available nodes, the minimum for a quorum."
              runbook: docs/operate/runbooks.md#no-quorum-margin
  - name: ReplicatedLogSecondaryUnhealthy
    interval: 10s
    input_series:
      - { series: 'replicated_log_secondary_status{instance="m:8080",secondary="s1",status="Unhealthy"}', values: "0x5 1x60" }
      - { series: 'replicated_log_secondary_status{instance="m:8080",secondary="s2",status="Unhealthy"}', values: "0x70" }
    alert_rule_test:
      - { alertname: ReplicatedLogSecondaryUnhealthy, eval_time: 2m, exp_alerts: [] }
      - alertname: ReplicatedLogSecondaryUnhealthy
        eval_time: 5m
        exp_alerts:
          - exp_labels: {"severity": "warning", "secondary": "s1", "status": "Unhealthy", "instance": "m:8080"}
            exp_annotations:
              summary: "Secondary s1 is Unhealthy"
              description: "s1 has been missing heartbeats for three minutes. Appends whose write concern needs it are blocked."
              runbook: docs/operate/runbooks.md#secondary-unhealthy
  - name: ReplicatedLogLagGrowing
    interval: 10s
    input_series:
      - { series: 'replicated_log_secondary_lag_entries{instance="m:8080",secondary="s1"}', values: "0+100x80" }
      - { series: 'replicated_log_secondary_lag_seconds{instance="m:8080",secondary="s1"}', values: "0+10x80" }
    alert_rule_test:
      - { alertname: ReplicatedLogLagGrowing, eval_time: 2m, exp_alerts: [] }
      - alertname: ReplicatedLogLagGrowing
        eval_time: 8m
        exp_alerts:
          - exp_labels: {"severity": "warning", "secondary": "s1", "instance": "m:8080"}
            exp_annotations:
              summary: "Secondary s1 is falling behind"
              description: "The lag of s1 exceeds 10 s and has been growing for five minutes, at 10 entries per second."
              runbook: docs/operate/runbooks.md#lag-growing
  - name: ReplicatedLogWaitTooLong
    interval: 10s
    input_series:
      - { series: 'replicated_log_oldest_wait_seconds{instance="m:8080"}', values: "0+10x40" }
    alert_rule_test:
      - { alertname: ReplicatedLogWaitTooLong, eval_time: 1m30s, exp_alerts: [] }
      - alertname: ReplicatedLogWaitTooLong
        eval_time: 3m
        exp_alerts:
          - exp_labels: {"severity": "warning", "instance": "m:8080"}
            exp_annotations:
              summary: "An append is blocked on its write concern"
              description: "The oldest pending append on m:8080 has been waiting for 3m 0s."
              runbook: docs/operate/runbooks.md#wait-too-long
  - name: ReplicatedLogSettingsDiffer
    interval: 1m
    input_series:
      # The master changes after 20 minutes.
      - { series: 'replicated_log_secondary_different_settings{instance="a:8080",secondary="b"}', values: "1x19 stale" }
      - { series: 'replicated_log_secondary_different_settings{instance="c:8080",secondary="b"}', values: "_x21 1x20 0x20" }
      # A rolling change that takes 25 minutes.
      - { series: 'replicated_log_secondary_different_settings{instance="a:8080",secondary="d"}', values: "2x25 0x30" }
    alert_rule_test:
      - { alertname: ReplicatedLogSettingsDiffer, eval_time: 29m, exp_alerts: [] }
      - alertname: ReplicatedLogSettingsDiffer
        eval_time: 35m
        exp_alerts:
          - exp_labels: {"severity": "warning", "secondary": "b"}
            exp_annotations:
              summary: "Member b has other settings than the master"
              description: "Its retention, size limits or DEFAULT_W differ. A master applies its own values, but suspends a retention that no majority has. replicated-log health names them."
              runbook: docs/operate/runbooks.md#settings-differ
      - { alertname: ReplicatedLogSettingsDiffer, eval_time: 50m, exp_alerts: [] }
  - name: ReplicatedLogTimeAhead
    interval: 1m
    input_series:
      - { series: 'replicated_log_time_ahead_seconds{instance="m:8080"}', values: "50x4 600-60x10" }
    alert_rule_test:
      - { alertname: ReplicatedLogTimeAhead, eval_time: 4m, exp_alerts: [] }
      - alertname: ReplicatedLogTimeAhead
        eval_time: 7m
        exp_alerts:
          - exp_labels: {"severity": "warning"}
            exp_annotations:
              summary: "The time of the log is ahead of the master's clock"
              description: "Consumers with a delayMs deliver no new message until 1970-01-01 00:15:00 +0000 UTC plus their delay."
              runbook: docs/operate/runbooks.md#time-ahead
      - { alertname: ReplicatedLogTimeAhead, eval_time: 15m, exp_alerts: [] }
  - name: ReplicatedLogEntriesDiscarded
    interval: 10s
    input_series:
      - { series: 'replicated_log_discarded_entries_total{instance="m:8080"}', values: "0x30 3x60" }
      # Truncated before the first scrape; the alert fires for 15 minutes.
      - { series: 'replicated_log_discarded_entries_total{instance="s:8081"}', values: "_x90 7x200" }
    alert_rule_test:
      - alertname: ReplicatedLogEntriesDiscarded
        eval_time: 25m
        exp_alerts:
          - exp_labels: {"severity": "warning", "instance": "s:8081"}
            exp_annotations:
              summary: "s:8081 has truncated its log"
              description: "About 7 entries were truncated because other nodes did not have them. Either no other node had acknowledged them, or two masters were running."
              runbook: docs/operate/runbooks.md#entries-discarded
      - { alertname: ReplicatedLogEntriesDiscarded, eval_time: 45m, exp_alerts: [] }
      - { alertname: ReplicatedLogEntriesDiscarded, eval_time: 4m, exp_alerts: [] }
      - alertname: ReplicatedLogEntriesDiscarded
        eval_time: 10m
        exp_alerts:
          - exp_labels: {"severity": "warning", "instance": "m:8080"}
            exp_annotations:
              summary: "m:8080 has truncated its log"
              description: "About 3 entries were truncated because other nodes did not have them. Either no other node had acknowledged them, or two masters were running."
              runbook: docs/operate/runbooks.md#entries-discarded
  - name: ReplicatedLogDamaged
    interval: 10s
    input_series:
      - { series: 'replicated_log_damaged_entries{instance="m:8080"}', values: "0x3 400x20 0x10" }
      # Repaired within a minute.
      - { series: 'replicated_log_damaged_entries{instance="s:8081"}', values: "0x12 400x5 0x20" }
    alert_rule_test:
      - { alertname: ReplicatedLogDamaged, eval_time: 2m, exp_alerts: [] }
      - alertname: ReplicatedLogDamaged
        eval_time: 3m
        exp_alerts:
          - exp_labels: {"severity": "critical", "instance": "m:8080"}
            exp_annotations:
              summary: "m:8080 cannot repair its log"
              description: "400 entries are damaged on the disk of m:8080, and no other node has supplied them for two minutes."
              runbook: docs/operate/runbooks.md#log-damaged
      - { alertname: ReplicatedLogDamaged, eval_time: 5m, exp_alerts: [] }
  - name: ReplicatedLogSegmentRepaired
    interval: 10s
    input_series:
      - { series: 'replicated_log_repaired_segments_total{instance="m:8080"}', values: "0x30 1x260" }
      # Repaired before the first scrape.
      - { series: 'replicated_log_repaired_segments_total{instance="s:8081"}', values: "_x90 1x200" }
    alert_rule_test:
      - { alertname: ReplicatedLogSegmentRepaired, eval_time: 4m, exp_alerts: [] }
      - alertname: ReplicatedLogSegmentRepaired
        eval_time: 10m
        exp_alerts:
          - exp_labels: {"severity": "warning", "instance": "m:8080"}
            exp_annotations:
              summary: "m:8080 has repaired a damaged segment"
              description: "No entry is lost, but the disk of m:8080 may be failing."
              runbook: docs/operate/runbooks.md#segment-repaired
      - alertname: ReplicatedLogSegmentRepaired
        eval_time: 25m
        exp_alerts:
          - exp_labels: {"severity": "warning", "instance": "s:8081"}
            exp_annotations:
              summary: "s:8081 has repaired a damaged segment"
              description: "No entry is lost, but the disk of s:8081 may be failing."
              runbook: docs/operate/runbooks.md#segment-repaired
      - { alertname: ReplicatedLogSegmentRepaired, eval_time: 45m, exp_alerts: [] }
  - name: ReplicatedLogConsumerNoWorkers
    interval: 1m
    input_series:
      # The workers crash at minute 0, and their deliveries time out at minute 3. They return at minute 10.
      - { series: 'replicated_log_consumer_ready_lag_seconds{instance="a:8080",consumer="mailer"}', values: "0+60x9 600x5" }
      - { series: 'replicated_log_consumer_last_pull_age_seconds{instance="a:8080",consumer="mailer"}', values: "0+60x9 0x5" }
      - { series: 'replicated_log_consumer_in_flight_messages{instance="a:8080",consumer="mailer"}', values: "4x2 0x6 4x5" }
    alert_rule_test:
      - { alertname: ReplicatedLogConsumerNoWorkers, eval_time: 5m, exp_alerts: [] }
      - alertname: ReplicatedLogConsumerNoWorkers
        eval_time: 6m
        exp_alerts:
          - exp_labels: {"severity": "warning", "consumer": "mailer"}
            exp_annotations:
              summary: "Consumer mailer has no workers"
              description: "A message of mailer has been ready for 6m 0s, and no worker is pulling."
              runbook: docs/operate/runbooks.md#consumer-without-workers
      - { alertname: ReplicatedLogConsumerNoWorkers, eval_time: 10m, exp_alerts: [] }
  - name: a consumer without workers stays reported across a failover
    interval: 1m
    input_series:
      - { series: 'replicated_log_consumer_ready_lag_seconds{instance="a:8080",consumer="mailer"}', values: "0+60x9 stale" }
      - { series: 'replicated_log_consumer_last_pull_age_seconds{instance="a:8080",consumer="mailer"}', values: "0+60x9 stale" }
      - { series: 'replicated_log_consumer_ready_lag_seconds{instance="b:8080",consumer="mailer"}', values: "_x10 600+60x10" }
      - { series: 'replicated_log_consumer_last_pull_age_seconds{instance="b:8080",consumer="mailer"}', values: "_x10 5+60x10" }
    alert_rule_test:
      - alertname: ReplicatedLogConsumerNoWorkers
        eval_time: 11m50s
        exp_alerts:
          - exp_labels: {"severity": "warning", "consumer": "mailer"}
            exp_annotations:
              summary: "Consumer mailer has no workers"
              description: "A message of mailer has been ready for 11m 0s, and no worker is pulling."
              runbook: docs/operate/runbooks.md#consumer-without-workers
      - alertname: ReplicatedLogConsumerNoWorkers
        eval_time: 15m
        exp_alerts:
          - exp_labels: {"severity": "warning", "consumer": "mailer"}
            exp_annotations:
              summary: "Consumer mailer has no workers"
              description: "A message of mailer has been ready for 15m 0s, and no worker is pulling."
              runbook: docs/operate/runbooks.md#consumer-without-workers
  - name: busy, paused, idle and rate-limited consumers do not lack workers
    interval: 1m
    input_series:
      # Every worker is in a long handler.
      - { series: 'replicated_log_consumer_ready_lag_seconds{instance="a:8080",consumer="busy"}', values: "0+60x20" }
      - { series: 'replicated_log_consumer_last_pull_age_seconds{instance="a:8080",consumer="busy"}', values: "0+60x20" }
      - { series: 'replicated_log_consumer_in_flight_messages{instance="a:8080",consumer="busy"}', values: "4x20" }
      - { series: 'replicated_log_consumer_ready_lag_seconds{instance="a:8080",consumer="paused"}', values: "0x20" }
      - { series: 'replicated_log_consumer_last_pull_age_seconds{instance="a:8080",consumer="paused"}', values: "0+60x20" }
      - { series: 'replicated_log_consumer_in_flight_messages{instance="a:8080",consumer="paused"}', values: "0x20" }
      - { series: 'replicated_log_consumer_paused{instance="a:8080",consumer="paused"}', values: "1x20" }
      - { series: 'replicated_log_consumer_ready_lag_seconds{instance="a:8080",consumer="idle"}', values: "0x20" }
      - { series: 'replicated_log_consumer_last_pull_age_seconds{instance="a:8080",consumer="idle"}', values: "0+60x20" }
      - { series: 'replicated_log_consumer_in_flight_messages{instance="a:8080",consumer="idle"}', values: "0x20" }
      # A long poll waits for `maxPerMinute`.
      - { series: 'replicated_log_consumer_ready_lag_seconds{instance="a:8080",consumer="limited"}', values: "0+60x20" }
      - { series: 'replicated_log_consumer_last_pull_age_seconds{instance="a:8080",consumer="limited"}', values: "0x20" }
      - { series: 'replicated_log_consumer_in_flight_messages{instance="a:8080",consumer="limited"}', values: "0x20" }
      # The same, but a deploy stops its workers for three minutes.
      - { series: 'replicated_log_consumer_ready_lag_seconds{instance="a:8080",consumer="deployed"}', values: "0+60x20" }
      - { series: 'replicated_log_consumer_last_pull_age_seconds{instance="a:8080",consumer="deployed"}', values: "0x13 30+60x2 0x3" }
      - { series: 'replicated_log_consumer_in_flight_messages{instance="a:8080",consumer="deployed"}', values: "0x20" }
    alert_rule_test:
      - { alertname: ReplicatedLogConsumerNoWorkers, eval_time: 18m30s, exp_alerts: [] }
  - name: ReplicatedLogConsumerIdle
    interval: 1m
    input_series:
      # The workers stop at minute 0, and return at minute 21.
      - { series: 'replicated_log_consumer_last_pull_age_seconds{instance="a:8080",consumer="mailer"}', values: "0+60x20 0x3" }
    alert_rule_test:
      - { alertname: ReplicatedLogConsumerIdle, eval_time: 14m50s, exp_alerts: [] }
      - alertname: ReplicatedLogConsumerIdle
        eval_time: 15m
        exp_alerts:
          - exp_labels: {"severity": "warning", "consumer": "mailer"}
            exp_annotations:
              summary: "No worker is pulling from consumer mailer"
              description: "mailer has had no pull for 15 minutes. If its application is down, jobs may be waiting in an outbox."
              runbook: docs/operate/runbooks.md#consumer-idle
      - { alertname: ReplicatedLogConsumerIdle, eval_time: 21m, exp_alerts: [] }
  - name: an idle consumer is reported on time across a failover and a restart
    interval: 1m
    input_series:
      # There is no master from minute 8 to 10. Then b takes over, and restarts between two scrapes before minute 18.
      - { series: 'replicated_log_consumer_last_pull_age_seconds{instance="a:8080",consumer="mailer"}', values: "0+60x7 stale" }
      - { series: 'replicated_log_consumer_last_pull_age_seconds{instance="b:8080",consumer="mailer"}', values: "_x10 5+60x7 5+60x5 0.3 0.2" }
      - { series: 'process_start_time_seconds{instance="b:8080"}', values: "0x17 1070x7" }
    alert_rule_test:
      - alertname: ReplicatedLogConsumerIdle
        eval_time: 15m
        exp_alerts:
          - exp_labels: {"severity": "warning", "consumer": "mailer"}
            exp_annotations:
              summary: "No worker is pulling from consumer mailer"
              description: "mailer has had no pull for 15 minutes. If its application is down, jobs may be waiting in an outbox."
              runbook: docs/operate/runbooks.md#consumer-idle
      - alertname: ReplicatedLogConsumerIdle
        eval_time: 22m
        exp_alerts:
          - exp_labels: {"severity": "warning", "consumer": "mailer"}
            exp_annotations:
              summary: "No worker is pulling from consumer mailer"
              description: "mailer has had no pull for 15 minutes. If its application is down, jobs may be waiting in an outbox."
              runbook: docs/operate/runbooks.md#consumer-idle
      - { alertname: ReplicatedLogConsumerIdle, eval_time: 24m, exp_alerts: [] }
  - name: a consumer is idle once the deliveries of its dead worker have timed out
    interval: 1m
    input_series:
      - { series: 'replicated_log_consumer_last_pull_age_seconds{instance="a:8080",consumer="mailer"}', values: "0+60x20" }
      - { series: 'replicated_log_consumer_in_flight_messages{instance="a:8080",consumer="mailer"}', values: "4x4 0x15" }
    alert_rule_test:
      - { alertname: ReplicatedLogConsumerIdle, eval_time: 17m, exp_alerts: [] }
      - alertname: ReplicatedLogConsumerIdle
        eval_time: 18m
        exp_alerts:
          - exp_labels: {"severity": "warning", "consumer": "mailer"}
            exp_annotations:
              summary: "No worker is pulling from consumer mailer"
              description: "mailer has had no pull for 15 minutes. If its application is down, jobs may be waiting in an outbox."
              runbook: docs/operate/runbooks.md#consumer-idle
  - name: busy, paused, polled and deleted consumers are not idle, nor is one with ready messages
    interval: 1m
    input_series:
      - { series: 'replicated_log_consumer_last_pull_age_seconds{instance="a:8080",consumer="busy"}', values: "0+60x20" }
      - { series: 'replicated_log_consumer_in_flight_messages{instance="a:8080",consumer="busy"}', values: "4x20" }
      - { series: 'replicated_log_consumer_last_pull_age_seconds{instance="a:8080",consumer="paused"}', values: "0+60x20" }
      - { series: 'replicated_log_consumer_paused{instance="a:8080",consumer="paused"}', values: "1x20" }
      # A worker pulls every 14 minutes, without a long poll.
      - { series: 'replicated_log_consumer_last_pull_age_seconds{instance="a:8080",consumer="polled"}', values: "30+60x13 30+60x6" }
      - { series: 'replicated_log_consumer_last_pull_age_seconds{instance="a:8080",consumer="deleted"}', values: "0+60x5 stale" }
      - { series: 'replicated_log_consumer_last_pull_age_seconds{instance="a:8080",consumer="ready"}', values: "0+60x20" }
      - { series: 'replicated_log_consumer_ready_lag_seconds{instance="a:8080",consumer="ready"}', values: "0+60x20" }
    alert_rule_test:
      - { alertname: ReplicatedLogConsumerIdle, eval_time: 15m30s, exp_alerts: [] }
      - { alertname: ReplicatedLogConsumerIdle, eval_time: 20m, exp_alerts: [] }
  - name: ReplicatedLogConsumerLagging
    interval: 1m
    input_series:
      # The workers are too slow until minute 15.
      - { series: 'replicated_log_consumer_ready_lag_seconds{instance="a:8080",consumer="mailer"}', values: "0+60x14 2x5" }
      - { series: 'replicated_log_consumer_lag_seconds{instance="a:8080",consumer="mailer"}', values: "0+60x20" }
      - { series: 'replicated_log_consumer_backlog_messages{instance="a:8080",consumer="mailer"}', values: "50x20" }
      - { series: 'replicated_log_consumer_in_flight_messages{instance="a:8080",consumer="mailer"}', values: "4x20" }
      # One customer's endpoint is down, and blocks that customer's key.
      - { series: 'replicated_log_consumer_ready_lag_seconds{instance="a:8080",consumer="hooks"}', values: "0x20" }
      - { series: 'replicated_log_consumer_lag_seconds{instance="a:8080",consumer="hooks"}', values: "3600+60x20" }
      - { series: 'replicated_log_consumer_backlog_messages{instance="a:8080",consumer="hooks"}', values: "50x20" }
      - { series: 'replicated_log_consumer_in_flight_messages{instance="a:8080",consumer="hooks"}', values: "1x20" }
    alert_rule_test:
      - { alertname: ReplicatedLogConsumerLagging, eval_time: 10m, exp_alerts: [] }
      - alertname: ReplicatedLogConsumerLagging
        eval_time: 11m
        exp_alerts:
          - exp_labels: {"severity": "warning", "consumer": "mailer"}
            exp_annotations:
              summary: "Consumer mailer is lagging"
              description: "A message of mailer has been waiting for 11m 0s."
              runbook: docs/operate/runbooks.md#consumer-lagging
      - { alertname: ReplicatedLogConsumerLagging, eval_time: 15m, exp_alerts: [] }
  - name: a stopped consumer is lagging, although none of its messages is ready
    interval: 1m
    input_series:
      - { series: 'replicated_log_consumer_ready_lag_seconds{instance="a:8080",consumer="mailer"}', values: "0x6" }
      - { series: 'replicated_log_consumer_lag_seconds{instance="a:8080",consumer="mailer"}', values: "600x6" }
      - { series: 'replicated_log_consumer_backlog_messages{instance="a:8080",consumer="mailer"}', values: "50000x6" }
      - { series: 'replicated_log_consumer_in_flight_messages{instance="a:8080",consumer="mailer"}', values: "0x6" }
      - { series: 'replicated_log_consumer_stopped{instance="a:8080",consumer="mailer"}', values: "1x6" }
      - { series: 'replicated_log_consumer_ready_lag_seconds{instance="a:8080",consumer="hooks"}', values: "0x6" }
      - { series: 'replicated_log_consumer_lag_seconds{instance="a:8080",consumer="hooks"}', values: "600x6" }
      - { series: 'replicated_log_consumer_backlog_messages{instance="a:8080",consumer="hooks"}', values: "50000x6" }
      - { series: 'replicated_log_consumer_in_flight_messages{instance="a:8080",consumer="hooks"}', values: "0x6" }
      - { series: 'replicated_log_consumer_stopped{instance="a:8080",consumer="hooks"}', values: "0x6" }
    alert_rule_test:
      - alertname: ReplicatedLogConsumerLagging
        eval_time: 6m
        exp_alerts:
          - exp_labels: {"severity": "warning", "consumer": "mailer"}
            exp_annotations:
              summary: "Consumer mailer is lagging"
              description: "A message of mailer has been waiting for 10m 0s."
              runbook: docs/operate/runbooks.md#consumer-lagging
  - name: the lag alert stays active across a failover
    interval: 10s
    input_series:
      # The master changes from a to b after three minutes.
      - { series: 'replicated_log_consumer_ready_lag_seconds{instance="a:8080",consumer="mailer"}', values: "600x17 stale" }
      - { series: 'replicated_log_consumer_ready_lag_seconds{instance="b:8080",consumer="mailer"}', values: "_x18 600x29 2x30" }
      # Only dead letters are unfinished.
      - { series: 'replicated_log_consumer_stopped{instance="b:8080",consumer="idle"}', values: "1x80" }
      - { series: 'replicated_log_consumer_lag_seconds{instance="b:8080",consumer="idle"}', values: "900x80" }
      - { series: 'replicated_log_consumer_backlog_messages{instance="b:8080",consumer="idle"}', values: "0x80" }
      - { series: 'replicated_log_consumer_in_flight_messages{instance="b:8080",consumer="idle"}', values: "0x80" }
    alert_rule_test:
      - { alertname: ReplicatedLogConsumerLagging, eval_time: 4m, exp_alerts: [] }
      - alertname: ReplicatedLogConsumerLagging
        eval_time: 6m
        exp_alerts:
          - exp_labels: {"severity": "warning", "consumer": "mailer"}
            exp_annotations:
              summary: "Consumer mailer is lagging"
              description: "A message of mailer has been waiting for 10m 0s."
              runbook: docs/operate/runbooks.md#consumer-lagging
      - { alertname: ReplicatedLogConsumerLagging, eval_time: 10m, exp_alerts: [] }
  - name: in a stopped consumer, messages that are not due raise no alert, and hide no lag
    interval: 1m
    input_series:
      # A million messages wait for `delayMs`. Both counts stop at 100,000.
      - { series: 'replicated_log_consumer_lag_seconds{instance="a:8080",consumer="waiting"}', values: "0x30" }
      - { series: 'replicated_log_consumer_backlog_messages{instance="a:8080",consumer="waiting"}', values: "100000x30" }
      - { series: 'replicated_log_consumer_in_flight_messages{instance="a:8080",consumer="waiting"}', values: "2x30" }
      - { series: 'replicated_log_consumer_delayed_messages{instance="a:8080",consumer="waiting"}', values: "100000x30" }
      - { series: 'replicated_log_consumer_dead_letters{instance="a:8080",consumer="waiting"}', values: "0x30" }
      - { series: 'replicated_log_consumer_paused{instance="a:8080",consumer="waiting"}', values: "0x30" }
      - { series: 'replicated_log_consumer_stopped{instance="a:8080",consumer="waiting"}', values: "1x30" }
      # The lag is that of a dead letter.
      - { series: 'replicated_log_consumer_lag_seconds{instance="a:8080",consumer="dead"}', values: "600x30" }
      - { series: 'replicated_log_consumer_backlog_messages{instance="a:8080",consumer="dead"}', values: "100000x30" }
      - { series: 'replicated_log_consumer_in_flight_messages{instance="a:8080",consumer="dead"}', values: "0x30" }
      - { series: 'replicated_log_consumer_delayed_messages{instance="a:8080",consumer="dead"}', values: "100000x30" }
      - { series: 'replicated_log_consumer_dead_letters{instance="a:8080",consumer="dead"}', values: "1x30" }
      - { series: 'replicated_log_consumer_paused{instance="a:8080",consumer="dead"}', values: "0x30" }
      - { series: 'replicated_log_consumer_stopped{instance="a:8080",consumer="dead"}', values: "1x30" }
      # The workers are down, so due messages are overdue, although the counts are equal.
      - { series: 'replicated_log_consumer_lag_seconds{instance="a:8080",consumer="overdue"}', values: "600x30" }
      - { series: 'replicated_log_consumer_backlog_messages{instance="a:8080",consumer="overdue"}', values: "100000x30" }
      - { series: 'replicated_log_consumer_in_flight_messages{instance="a:8080",consumer="overdue"}', values: "0x30" }
      - { series: 'replicated_log_consumer_delayed_messages{instance="a:8080",consumer="overdue"}', values: "100000x30" }
      - { series: 'replicated_log_consumer_dead_letters{instance="a:8080",consumer="overdue"}', values: "0x30" }
      - { series: 'replicated_log_consumer_paused{instance="a:8080",consumer="overdue"}', values: "0x30" }
      - { series: 'replicated_log_consumer_stopped{instance="a:8080",consumer="overdue"}', values: "1x30" }
      # Due messages wait beside a dead letter.
      - { series: 'replicated_log_consumer_lag_seconds{instance="a:8080",consumer="mixed"}', values: "600x30" }
      - { series: 'replicated_log_consumer_backlog_messages{instance="a:8080",consumer="mixed"}', values: "50x30" }
      - { series: 'replicated_log_consumer_in_flight_messages{instance="a:8080",consumer="mixed"}', values: "0x30" }
      - { series: 'replicated_log_consumer_delayed_messages{instance="a:8080",consumer="mixed"}', values: "40x30" }
      - { series: 'replicated_log_consumer_dead_letters{instance="a:8080",consumer="mixed"}', values: "1x30" }
      - { series: 'replicated_log_consumer_paused{instance="a:8080",consumer="mixed"}', values: "0x30" }
      - { series: 'replicated_log_consumer_stopped{instance="a:8080",consumer="mixed"}', values: "1x30" }
    alert_rule_test:
      - alertname: ReplicatedLogConsumerLagging
        eval_time: 20m
        exp_alerts:
          - exp_labels: {"severity": "warning", "consumer": "overdue"}
            exp_annotations:
              summary: "Consumer overdue is lagging"
              description: "A message of overdue has been waiting for 10m 0s."
              runbook: docs/operate/runbooks.md#consumer-lagging
          - exp_labels: {"severity": "warning", "consumer": "mixed"}
            exp_annotations:
              summary: "Consumer mixed is lagging"
              description: "A message of mixed has been waiting for 10m 0s."
              runbook: docs/operate/runbooks.md#consumer-lagging
  - name: a stopped and paused consumer is lagging only five minutes after its resume
    interval: 1m
    input_series:
      - { series: 'replicated_log_consumer_lag_seconds{instance="a:8080",consumer="mailer"}', values: "600x30" }
      - { series: 'replicated_log_consumer_backlog_messages{instance="a:8080",consumer="mailer"}', values: "50x30" }
      - { series: 'replicated_log_consumer_in_flight_messages{instance="a:8080",consumer="mailer"}', values: "0x30" }
      - { series: 'replicated_log_consumer_delayed_messages{instance="a:8080",consumer="mailer"}', values: "0x30" }
      - { series: 'replicated_log_consumer_dead_letters{instance="a:8080",consumer="mailer"}', values: "0x30" }
      - { series: 'replicated_log_consumer_paused{instance="a:8080",consumer="mailer"}', values: "1x19 0x10" }
      - { series: 'replicated_log_consumer_stopped{instance="a:8080",consumer="mailer"}', values: "1x30" }
    alert_rule_test:
      - { alertname: ReplicatedLogConsumerLagging, eval_time: 19m, exp_alerts: [] }
      - { alertname: ReplicatedLogConsumerLagging, eval_time: 24m, exp_alerts: [] }
      - alertname: ReplicatedLogConsumerLagging
        eval_time: 26m
        exp_alerts:
          - exp_labels: {"severity": "warning", "consumer": "mailer"}
            exp_annotations:
              summary: "Consumer mailer is lagging"
              description: "A message of mailer has been waiting for 10m 0s."
              runbook: docs/operate/runbooks.md#consumer-lagging
  - name: ReplicatedLogConsumerPaused
    interval: 1m
    input_series:
      # Paused from minute 10 to minute 80. There is no master for three minutes, and then b takes over.
      - { series: 'replicated_log_consumer_paused{instance="a:8080",consumer="mailer"}', values: "0x9 1x29 stale" }
      - { series: 'replicated_log_consumer_paused{instance="b:8080",consumer="mailer"}', values: "_x43 1x36 0x10" }
      # Two pauses of 40 minutes each.
      - { series: 'replicated_log_consumer_paused{instance="b:8080",consumer="twice"}', values: "1x39 0 1x39 0x10" }
    alert_rule_test:
      - { alertname: ReplicatedLogConsumerPaused, eval_time: 68m, exp_alerts: [] }
      - alertname: ReplicatedLogConsumerPaused
        eval_time: 71m
        exp_alerts:
          - exp_labels: {"severity": "warning", "consumer": "mailer"}
            exp_annotations:
              summary: "Consumer mailer is still paused"
              description: "mailer has been paused for an hour, and delivers nothing until it is resumed."
              runbook: docs/operate/runbooks.md#consumer-paused
      - { alertname: ReplicatedLogConsumerPaused, eval_time: 80m, exp_alerts: [] }
  - name: ReplicatedLogDeadLetters
    interval: 10s
    input_series:
      - { series: 'replicated_log_consumer_dead_letters{instance="a:8080",consumer="mailer"}', values: "0x11 2x29 0x30" }
      - { series: 'replicated_log_consumer_dead_letters{instance="a:8080",consumer="idle"}', values: "0x70" }
    alert_rule_test:
      - { alertname: ReplicatedLogDeadLetters, eval_time: 1m, exp_alerts: [] }
      - alertname: ReplicatedLogDeadLetters
        eval_time: 4m
        exp_alerts:
          - exp_labels: {"severity": "warning", "consumer": "mailer"}
            exp_annotations:
              summary: "Consumer mailer has dead letters"
              description: "2 of its messages failed in every attempt, and are not delivered until they are retried."
              runbook: docs/operate/runbooks.md#dead-letters
      - { alertname: ReplicatedLogDeadLetters, eval_time: 9m, exp_alerts: [] }
  - name: ReplicatedLogConsumerSkipped
    interval: 10s
    input_series:
      # The count rises during a failover from a to b.
      - { series: 'replicated_log_consumer_skipped_messages_total{instance="a:8080",consumer="mailer"}', values: "3x107 stale" }
      - { series: 'replicated_log_consumer_skipped_messages_total{instance="b:8080",consumer="mailer"}', values: "_x108 10x150" }
    alert_rule_test:
      - { alertname: ReplicatedLogConsumerSkipped, eval_time: 17m, exp_alerts: [] }
      - alertname: ReplicatedLogConsumerSkipped
        eval_time: 20m
        exp_alerts:
          - exp_labels: {"severity": "warning", "consumer": "mailer"}
            exp_annotations:
              summary: "Consumer mailer has missed messages"
              description: "Retention removed 7 of its messages in 15 minutes before they were finished."
              runbook: docs/operate/runbooks.md#consumer-skipped
      - { alertname: ReplicatedLogConsumerSkipped, eval_time: 35m, exp_alerts: [] }
  - name: ReplicatedLogReadModelLagging
    interval: 1m
    input_series:
      - { series: 'replicated_log_read_model_lag_seconds{instance="a:3000",read_model="balances"}', values: "0+60x7 0" }
      - { series: 'replicated_log_read_model_lag_seconds{instance="b:3000",read_model="balances"}', values: "0+60x7 stale" }
      - { series: 'replicated_log_read_model_lag_seconds{instance="a:3000",read_model="orders"}', values: "60x8" }
    alert_rule_test:
      - { alertname: ReplicatedLogReadModelLagging, eval_time: 6m30s, exp_alerts: [] }
      - alertname: ReplicatedLogReadModelLagging
        eval_time: 7m
        exp_alerts:
          - exp_labels: {"severity": "warning", "read_model": "balances"}
            exp_annotations:
              summary: "Read model balances is lagging"
              description: "Its lag is 7m 0s. +Inf means that status() fails in a copy of the application."
              runbook: docs/operate/runbooks.md#read-model-lagging
      - { alertname: ReplicatedLogReadModelLagging, eval_time: 8m, exp_alerts: [] }
  - name: ReplicatedLogReadModelLagging fires if status() keeps failing in one copy
    interval: 1m
    input_series:
      - { series: 'replicated_log_read_model_lag_seconds{instance="a:3000",read_model="balances"}', values: "0x6" }
      - { series: 'replicated_log_read_model_lag_seconds{instance="b:3000",read_model="balances"}', values: "0 +Inf +Inf +Inf +Inf +Inf +Inf" }
    alert_rule_test:
      - { alertname: ReplicatedLogReadModelLagging, eval_time: 5m30s, exp_alerts: [] }
      - alertname: ReplicatedLogReadModelLagging
        eval_time: 6m
        exp_alerts:
          - exp_labels: {"severity": "warning", "read_model": "balances"}
            exp_annotations:
              summary: "Read model balances is lagging"
              description: "Its lag is +Inf. +Inf means that status() fails in a copy of the application."
              runbook: docs/operate/runbooks.md#read-model-lagging
  - name: ReplicatedLogReadModelLagging continues through a restart of all copies
    interval: 1m
    input_series:
      - { series: 'replicated_log_read_model_lag_seconds{instance="a:3000",read_model="balances"}', values: "0+60x3 stale" }
      - { series: 'replicated_log_read_model_lag_seconds{instance="b:3000",read_model="balances"}', values: "_x6 +Inf 420" }
    alert_rule_test:
      - alertname: ReplicatedLogReadModelLagging
        eval_time: 7m
        exp_alerts:
          - exp_labels: {"severity": "warning", "read_model": "balances"}
            exp_annotations:
              summary: "Read model balances is lagging"
              description: "Its lag is 7m 0s. +Inf means that status() fails in a copy of the application."
              runbook: docs/operate/runbooks.md#read-model-lagging
  - name: ReplicatedLogReadModelLagging ignores the last sample of a removed read model
    interval: 1m
    input_series:
      - { series: 'replicated_log_read_model_lag_seconds{instance="a:3000",read_model="balances"}', values: "0 +Inf stale" }
    alert_rule_test:
      - { alertname: ReplicatedLogReadModelLagging, eval_time: 6m, exp_alerts: [] }
  - name: ReplicatedLogReadModelLagging fires for a rebuild only once it is stuck
    interval: 1m
    input_series:
      - { series: 'replicated_log_read_model_lag_seconds{instance="a:3000",read_model="balances"}', values: "9000-600x4 stale" }
      - { series: 'replicated_log_read_model_lag_seconds{instance="b:3000",read_model="balances"}', values: "_x5 6000-600x4 3660+60x6" }
    alert_rule_test:
      - { alertname: ReplicatedLogReadModelLagging, eval_time: 5m, exp_alerts: [] }
      - { alertname: ReplicatedLogReadModelLagging, eval_time: 9m, exp_alerts: [] }
      - { alertname: ReplicatedLogReadModelLagging, eval_time: 15m, exp_alerts: [] }
      - alertname: ReplicatedLogReadModelLagging
        eval_time: 16m
        exp_alerts:
          - exp_labels: {"severity": "warning", "read_model": "balances"}
            exp_annotations:
              summary: "Read model balances is lagging"
              description: "Its lag is 1h 7m 0s. +Inf means that status() fails in a copy of the application."
              runbook: docs/operate/runbooks.md#read-model-lagging
  - name: ReplicatedLogReadModelLagging fires for a lag that grows in bursts
    interval: 1m
    input_series:
      - { series: 'replicated_log_read_model_lag_seconds{instance="a:3000",read_model="balances"}', values: "0+60x5 120+60x4 180" }
    alert_rule_test:
      - alertname: ReplicatedLogReadModelLagging
        eval_time: 7m
        exp_alerts:
          - exp_labels: {"severity": "warning", "read_model": "balances"}
            exp_annotations:
              summary: "Read model balances is lagging"
              description: "Its lag is 3m 0s. +Inf means that status() fails in a copy of the application."
              runbook: docs/operate/runbooks.md#read-model-lagging
      - alertname: ReplicatedLogReadModelLagging
        eval_time: 11m
        exp_alerts:
          - exp_labels: {"severity": "warning", "read_model": "balances"}
            exp_annotations:
              summary: "Read model balances is lagging"
              description: "Its lag is 3m 0s. +Inf means that status() fails in a copy of the application."
              runbook: docs/operate/runbooks.md#read-model-lagging
  - name: ReplicatedLogNodeDown ignores an application that exports a read model's lag
    interval: 1m
    input_series:
      - { series: 'up{job="log",instance="m:8080"}', values: "1x5" }
      - { series: 'replicated_log_info{job="log",instance="m:8080",role="master"}', values: "1x5" }
      - { series: 'up{job="wallets",instance="a:8080"}', values: "1 0x4" }
      - { series: 'replicated_log_read_model_lag_seconds{job="wallets",instance="a:8080",read_model="balances"}', values: "0 stale" }
    alert_rule_test:
      - { alertname: ReplicatedLogNodeDown, eval_time: 5m, exp_alerts: [] }
  - name: ReplicatedLogEventLoopDelayed
    interval: 10s
    input_series:
      - { series: 'nodejs_eventloop_delay_seconds{instance="m:8080",quantile="0.99"}', values: "0.01x5 0.5x40" }
    alert_rule_test:
      - { alertname: ReplicatedLogEventLoopDelayed, eval_time: 1m, exp_alerts: [] }
      - alertname: ReplicatedLogEventLoopDelayed
        eval_time: 4m
        exp_alerts:
          - exp_labels: {"severity": "warning", "quantile": "0.99", "instance": "m:8080"}
            exp_annotations:
              summary: "m:8080 is overloaded"
              description: "The p99 event loop delay of m:8080 is 500ms: heartbeats may be missed."
              runbook: docs/operate/runbooks.md#event-loop-delayed
  - name: ReplicatedLogAlmostFull
    interval: 1m
    input_series:
      - { series: 'replicated_log_size_bytes{instance="m:8080"}', values: "790 790 800 800 750" }
      - { series: 'replicated_log_size_limit_bytes{instance="m:8080"}', values: "1000x4" }
      # A node without a limit.
      - { series: 'replicated_log_size_bytes{instance="s1:8081"}', values: "5000x4" }
    alert_rule_test:
      - { alertname: ReplicatedLogAlmostFull, eval_time: 2m30s, exp_alerts: [] }
      - alertname: ReplicatedLogAlmostFull
        eval_time: 3m
        exp_alerts:
          - exp_labels: {"severity": "warning", "instance": "m:8080"}
            exp_annotations:
              summary: "The log is nearing its size limit"
              description: "The log of m:8080 has used 80% of its size limit. At the limit, appends get 507."
              runbook: docs/operate/runbooks.md#log-almost-full
      - { alertname: ReplicatedLogAlmostFull, eval_time: 4m, exp_alerts: [] }
  - name: ReplicatedLogFull
    interval: 1m
    input_series:
      # A trim makes room for a moment.
      - { series: 'replicated_log_full{instance="m:8080"}', values: "0 1 0 1 0 0 0" }
    alert_rule_test:
      - { alertname: ReplicatedLogFull, eval_time: 30s, exp_alerts: [] }
      - alertname: ReplicatedLogFull
        eval_time: 1m
        exp_alerts:
          - exp_labels: {"severity": "critical", "instance": "m:8080"}
            exp_annotations:
              summary: "The log is full"
              description: "m:8080 is rejecting appends with 507. logFull in its /health has the cause."
              runbook: docs/operate/runbooks.md#log-full
      - alertname: ReplicatedLogFull
        eval_time: 2m30s
        exp_alerts:
          - exp_labels: {"severity": "critical", "instance": "m:8080"}
            exp_annotations:
              summary: "The log is full"
              description: "m:8080 is rejecting appends with 507. logFull in its /health has the cause."
              runbook: docs/operate/runbooks.md#log-full
      - { alertname: ReplicatedLogFull, eval_time: 5m30s, exp_alerts: [] }
  - name: ReplicatedLogDiskFull
    interval: 1m
    input_series:
      # A trim makes room for a moment.
      - { series: 'replicated_log_disk_full{instance="m:8080"}', values: "0 1 0 1 0 0 0" }
    alert_rule_test:
      - { alertname: ReplicatedLogDiskFull, eval_time: 30s, exp_alerts: [] }
      - alertname: ReplicatedLogDiskFull
        eval_time: 1m
        exp_alerts:
          - exp_labels: {"severity": "critical", "instance": "m:8080"}
            exp_annotations:
              summary: "The disk of m:8080 is full"
              description: "m:8080 cannot store messages. A master rejects appends with 507, and a secondary acknowledges none."
              runbook: docs/operate/runbooks.md#disk-full
      - alertname: ReplicatedLogDiskFull
        eval_time: 2m30s
        exp_alerts:
          - exp_labels: {"severity": "critical", "instance": "m:8080"}
            exp_annotations:
              summary: "The disk of m:8080 is full"
              description: "m:8080 cannot store messages. A master rejects appends with 507, and a secondary acknowledges none."
              runbook: docs/operate/runbooks.md#disk-full
      - { alertname: ReplicatedLogDiskFull, eval_time: 5m30s, exp_alerts: [] }
  - name: ReplicatedLogDiskAlmostFull
    interval: 1m
    input_series:
      - { series: 'replicated_log_disk_free_bytes{instance="m:8080"}', values: "210 210 200 200 250" }
      - { series: 'replicated_log_disk_size_bytes{instance="m:8080"}', values: "1000x4" }
    alert_rule_test:
      - { alertname: ReplicatedLogDiskAlmostFull, eval_time: 2m30s, exp_alerts: [] }
      - alertname: ReplicatedLogDiskAlmostFull
        eval_time: 3m
        exp_alerts:
          - exp_labels: {"severity": "warning", "instance": "m:8080"}
            exp_annotations:
              summary: "The disk of m:8080 is filling up"
              description: "The file system of its DATA_DIR is 80% full."
              runbook: docs/operate/runbooks.md#disk-almost-full
      - { alertname: ReplicatedLogDiskAlmostFull, eval_time: 4m, exp_alerts: [] }
  - name: ReplicatedLogTokensNotApplied
    interval: 1m
    input_series:
      # The secondary gets the new file seven minutes after the master.
      - { series: 'replicated_log_tokens_file_refused{job="log",instance="m:8080",version="11111111"}', values: "0 stale" }
      - { series: 'replicated_log_tokens_file_refused{job="log",instance="m:8080",version="22222222"}', values: "_ 0x9" }
      - { series: 'replicated_log_tokens_file_refused{job="log",instance="s1:8081",version="11111111"}', values: "0x7 stale" }
      - { series: 'replicated_log_tokens_file_refused{job="log",instance="s1:8081",version="22222222"}', values: "_x8 0x2" }
    alert_rule_test:
      - { alertname: ReplicatedLogTokensNotApplied, eval_time: 5m, exp_alerts: [] }
      - alertname: ReplicatedLogTokensNotApplied
        eval_time: 7m
        exp_alerts:
          - exp_labels: {"severity": "warning", "job": "log"}
            exp_annotations:
              summary: "A change of TOKENS_FILE has not taken effect on every node"
              description: "A node has an invalid or an outdated file, so it may still accept a revoked token."
              runbook: docs/operate/runbooks.md#tokens-not-applied
      - { alertname: ReplicatedLogTokensNotApplied, eval_time: 9m, exp_alerts: [] }
  - name: ReplicatedLogTokensNotApplied with an invalid file on all nodes
    interval: 1m
    input_series:
      - { series: 'replicated_log_tokens_file_refused{job="log",instance="m:8080",version="11111111"}', values: "0 1x6" }
      - { series: 'replicated_log_tokens_file_refused{job="log",instance="s1:8081",version="11111111"}', values: "0 1x6" }
    alert_rule_test:
      - alertname: ReplicatedLogTokensNotApplied
        eval_time: 7m
        exp_alerts:
          - exp_labels: {"severity": "warning", "job": "log"}
            exp_annotations:
              summary: "A change of TOKENS_FILE has not taken effect on every node"
              description: "A node has an invalid or an outdated file, so it may still accept a revoked token."
              runbook: docs/operate/runbooks.md#tokens-not-applied
  - name: ReplicatedLogCertificateExpiring
    interval: 1m
    input_series:
      # Valid for 90 days, with 9 days left after a minute. It is renewed late.
      - { series: 'replicated_log_certificate_start_timestamp_seconds{instance="m:8080"}', values: "-6998340x3 240" }
      - { series: 'replicated_log_certificate_expiry_timestamp_seconds{instance="m:8080"}', values: "777660x3 7776240" }
      # Renewed in time, with a sixth left.
      - { series: 'replicated_log_certificate_start_timestamp_seconds{instance="s1:8081"}', values: "-6480000x3 240" }
      - { series: 'replicated_log_certificate_expiry_timestamp_seconds{instance="s1:8081"}', values: "1296000x3 7776240" }
    alert_rule_test:
      - { alertname: ReplicatedLogCertificateExpiring, eval_time: 2m, exp_alerts: [] }
      - alertname: ReplicatedLogCertificateExpiring
        eval_time: 3m
        exp_alerts:
          - exp_labels: {"severity": "warning", "instance": "m:8080"}
            exp_annotations:
              summary: "The certificate of m:8080 has not been renewed"
              description: "It is valid until 1970-01-10 00:01:00 +0000 UTC. After that, clients and other nodes cannot connect."
              runbook: docs/operate/runbooks.md#certificate-expiring
      - { alertname: ReplicatedLogCertificateExpiring, eval_time: 4m, exp_alerts: [] }
  - name: ReplicatedLogCertificateExpiring with a 1-day certificate
    interval: 1m
    input_series:
      # Valid for 1 day, with 2.4 hours left after a minute. It is renewed late.
      - { series: 'replicated_log_certificate_start_timestamp_seconds{instance="m:8080"}', values: "-77700x3 240" }
      - { series: 'replicated_log_certificate_expiry_timestamp_seconds{instance="m:8080"}', values: "8700x3 86640" }
      # Renewed in time, with a sixth left.
      - { series: 'replicated_log_certificate_start_timestamp_seconds{instance="s1:8081"}', values: "-72000x3 240" }
      - { series: 'replicated_log_certificate_expiry_timestamp_seconds{instance="s1:8081"}', values: "14400x3 86640" }
    alert_rule_test:
      - { alertname: ReplicatedLogCertificateExpiring, eval_time: 2m, exp_alerts: [] }
      - alertname: ReplicatedLogCertificateExpiring
        eval_time: 3m
        exp_alerts:
          - exp_labels: {"severity": "warning", "instance": "m:8080"}
            exp_annotations:
              summary: "The certificate of m:8080 has not been renewed"
              description: "It is valid until 1970-01-01 02:25:00 +0000 UTC. After that, clients and other nodes cannot connect."
              runbook: docs/operate/runbooks.md#certificate-expiring
      - { alertname: ReplicatedLogCertificateExpiring, eval_time: 4m, exp_alerts: [] }
  - name: ReplicatedLogCertificateExpiring with a 6-day certificate
    interval: 1m
    input_series:
      # Valid for 6 days, with 14.4 hours left after a minute. It is renewed late.
      - { series: 'replicated_log_certificate_start_timestamp_seconds{instance="m:8080"}', values: "-466500x3 240" }
      - { series: 'replicated_log_certificate_expiry_timestamp_seconds{instance="m:8080"}', values: "51900x3 518640" }
      # Renewed in time, with a sixth left.
      - { series: 'replicated_log_certificate_start_timestamp_seconds{instance="s1:8081"}', values: "-432000x3 240" }
      - { series: 'replicated_log_certificate_expiry_timestamp_seconds{instance="s1:8081"}', values: "86400x3 518640" }
    alert_rule_test:
      - { alertname: ReplicatedLogCertificateExpiring, eval_time: 2m, exp_alerts: [] }
      - alertname: ReplicatedLogCertificateExpiring
        eval_time: 3m
        exp_alerts:
          - exp_labels: {"severity": "warning", "instance": "m:8080"}
            exp_annotations:
              summary: "The certificate of m:8080 has not been renewed"
              description: "It is valid until 1970-01-01 14:25:00 +0000 UTC. After that, clients and other nodes cannot connect."
              runbook: docs/operate/runbooks.md#certificate-expiring
      - { alertname: ReplicatedLogCertificateExpiring, eval_time: 4m, exp_alerts: [] }
  - name: ReplicatedLogCertificateExpiring with a 365-day certificate
    interval: 1m
    input_series:
      # Valid for 365 days, with 14 days left after a minute. It is renewed late.
      - { series: 'replicated_log_certificate_start_timestamp_seconds{instance="m:8080"}', values: "-30326340x3 240" }
      - { series: 'replicated_log_certificate_expiry_timestamp_seconds{instance="m:8080"}', values: "1209660x3 31536240" }
      # Renewed in time, with 20 days left.
      - { series: 'replicated_log_certificate_start_timestamp_seconds{instance="s1:8081"}', values: "-29808000x3 240" }
      - { series: 'replicated_log_certificate_expiry_timestamp_seconds{instance="s1:8081"}', values: "1728000x3 31536240" }
    alert_rule_test:
      - { alertname: ReplicatedLogCertificateExpiring, eval_time: 2m, exp_alerts: [] }
      - alertname: ReplicatedLogCertificateExpiring
        eval_time: 3m
        exp_alerts:
          - exp_labels: {"severity": "warning", "instance": "m:8080"}
            exp_annotations:
              summary: "The certificate of m:8080 has not been renewed"
              description: "It is valid until 1970-01-15 00:01:00 +0000 UTC. After that, clients and other nodes cannot connect."
              runbook: docs/operate/runbooks.md#certificate-expiring
      - { alertname: ReplicatedLogCertificateExpiring, eval_time: 4m, exp_alerts: [] }
  - name: ReplicatedLogCertificateExpiring after the expiry
    interval: 1m
    input_series:
      - { series: 'replicated_log_certificate_start_timestamp_seconds{instance="m:8080"}', values: "-86400x3" }
      - { series: 'replicated_log_certificate_expiry_timestamp_seconds{instance="m:8080"}', values: "0x3" }
    alert_rule_test:
      - alertname: ReplicatedLogCertificateExpiring
        eval_time: 3m
        exp_alerts:
          - exp_labels: {"severity": "warning", "instance": "m:8080"}
            exp_annotations:
              summary: "The certificate of m:8080 has not been renewed"
              description: "It is valid until 1970-01-01 00:00:00 +0000 UTC. After that, clients and other nodes cannot connect."
              runbook: docs/operate/runbooks.md#certificate-expiring
  - name: ReplicatedLogConsumerWillSkip
    interval: 1m
    input_series:
      - { series: 'replicated_log_consumer_retention_used_ratio{instance="a:8080",consumer="mailer"}', values: "0.49 0.49 0.5 0.5 stale" }
      - { series: 'replicated_log_consumer_holds_retention{instance="a:8080",consumer="mailer"}', values: "0x3 stale" }
      # The alert continues after a failover.
      - { series: 'replicated_log_consumer_retention_used_ratio{instance="b:8080",consumer="mailer"}', values: "_x4 0.9 0" }
      - { series: 'replicated_log_consumer_holds_retention{instance="b:8080",consumer="mailer"}', values: "_x4 0 0" }
      # This consumer has ReplicatedLogConsumerHoldsLog instead.
      - { series: 'replicated_log_consumer_retention_used_ratio{instance="a:8080",consumer="billing"}', values: "0.9x3 stale" }
      - { series: 'replicated_log_consumer_holds_retention{instance="a:8080",consumer="billing"}', values: "1x3 stale" }
    alert_rule_test:
      - { alertname: ReplicatedLogConsumerWillSkip, eval_time: 2m30s, exp_alerts: [] }
      - alertname: ReplicatedLogConsumerWillSkip
        eval_time: 3m
        exp_alerts:
          - exp_labels: {"severity": "warning", "consumer": "mailer"}
            exp_annotations:
              summary: "Consumer mailer is going to lose a message"
              description: "Its oldest unfinished message has used 50% of the retention. At 100% it will be dropped."
              runbook: docs/operate/runbooks.md#consumer-will-skip
      - alertname: ReplicatedLogConsumerWillSkip
        eval_time: 4m
        exp_alerts:
          - exp_labels: {"severity": "warning", "consumer": "mailer"}
            exp_annotations:
              summary: "Consumer mailer is going to lose a message"
              description: "Its oldest unfinished message has used 90% of the retention. At 100% it will be dropped."
              runbook: docs/operate/runbooks.md#consumer-will-skip
      - { alertname: ReplicatedLogConsumerWillSkip, eval_time: 5m, exp_alerts: [] }
  - name: ReplicatedLogConsumerHoldsLog
    interval: 1m
    input_series:
      - { series: 'replicated_log_consumer_retention_used_ratio{instance="a:8080",consumer="mailer"}', values: "0.49 0.49 0.5 0.5 stale" }
      - { series: 'replicated_log_consumer_holds_retention{instance="a:8080",consumer="mailer"}', values: "1x3 stale" }
      # The alert continues after a failover.
      - { series: 'replicated_log_consumer_retention_used_ratio{instance="b:8080",consumer="mailer"}', values: "_x4 2.5 0" }
      - { series: 'replicated_log_consumer_holds_retention{instance="b:8080",consumer="mailer"}', values: "_x4 1 1" }
      # This consumer has ReplicatedLogConsumerWillSkip instead.
      - { series: 'replicated_log_consumer_retention_used_ratio{instance="a:8080",consumer="billing"}', values: "0.9x3 stale" }
      - { series: 'replicated_log_consumer_holds_retention{instance="a:8080",consumer="billing"}', values: "0x3 stale" }
    alert_rule_test:
      - { alertname: ReplicatedLogConsumerHoldsLog, eval_time: 2m30s, exp_alerts: [] }
      - alertname: ReplicatedLogConsumerHoldsLog
        eval_time: 3m
        exp_alerts:
          - exp_labels: {"severity": "warning", "consumer": "mailer"}
            exp_annotations:
              summary: "Consumer mailer may fill the log"
              description: "Its oldest unfinished message has used 50% of the retention. From 100% on it holds the log, which grows until appends get 507."
              runbook: docs/operate/runbooks.md#consumer-holds-the-log
      - alertname: ReplicatedLogConsumerHoldsLog
        eval_time: 4m
        exp_alerts:
          - exp_labels: {"severity": "warning", "consumer": "mailer"}
            exp_annotations:
              summary: "Consumer mailer may fill the log"
              description: "Its oldest unfinished message has used 250% of the retention. From 100% on it holds the log, which grows until appends get 507."
              runbook: docs/operate/runbooks.md#consumer-holds-the-log
      - { alertname: ReplicatedLogConsumerHoldsLog, eval_time: 5m, exp_alerts: [] }
  # e2e/monitoring/backup-alert.slow.ts has the cases that take days.
  - name: ReplicatedLogBackupOverdue
    interval: 1m
    input_series:
      # The backup is two days old at minute 2, and the node restarts at minute 3. Another node sends one at minute 12.
      - { series: 'replicated_log_last_backup_timestamp_seconds{job="shop",instance="a:8080"}', values: "-172680x2 stale" }
      - { series: 'replicated_log_last_backup_timestamp_seconds{job="shop",instance="b:8080"}', values: "_x12 720x2" }
    alert_rule_test:
      - { alertname: ReplicatedLogBackupOverdue, eval_time: 7m, exp_alerts: [] }
      - alertname: ReplicatedLogBackupOverdue
        eval_time: 10m
        exp_alerts:
          - exp_labels: {"severity": "warning", "job": "shop"}
            exp_annotations:
              summary: "The cluster has had no backup for two days"
              description: "The last backup of shop was completed 2d 0h 8m 0s ago."
              runbook: docs/operate/runbooks.md#backup-overdue
      - { alertname: ReplicatedLogBackupOverdue, eval_time: 12m, exp_alerts: [] }
