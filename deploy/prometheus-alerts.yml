# Alert rules. Each alert has a runbook in docs/operations.md and a test in prometheus-alerts.test.yml.
groups:
  - name: replicated-log
    rules:
      # `up` does not identify which targets are nodes, and job names are arbitrary. So a target counts as a node from
      # its first `replicated_log_info` sample until Prometheus drops the target.
      - record: replicated_log:node
        expr: group by (job, instance) (replicated_log_info) or replicated_log:node and on (job, instance) up
      # Also matches pods that were never scraped successfully, by label. Until any node has been scraped, it also
      # matches targets on ports 8080 to 8089 in jobs that are entirely down.
      - alert: ReplicatedLogNodeDown
        expr: |
          up == 0 and on (job, instance) replicated_log:node
          or up{app_kubernetes_io_name="replicated-log"} == 0
          or up{instance=~".+:808[0-9]"} == 0 unless on () replicated_log:node unless on (job) up == 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} does not answer"
          description: "Prometheus gets no metrics from {{ $labels.instance }}."
          runbook: docs/operations.md#node-down
      - alert: ReplicatedLogReadOnly
        expr: replicated_log_read_only == 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "The master refuses appends"
          description: "{{ $labels.instance }} is read-only: a majority of the nodes is not available, or another master has taken over."
          runbook: docs/operations.md#read-only
      - alert: ReplicatedLogRecovering
        expr: replicated_log_status{status="recovering"} == 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "The master does not finish its recovery"
          description: "{{ $labels.instance }} has been recovering for a minute: too few secondaries say what they hold."
          runbook: docs/operations.md#recovering
      - alert: ReplicatedLogTwoMasters
        expr: count(replicated_log_info{role="master"}) > 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "More than one master runs"
          description: "{{ $value }} masters answer. The older one is fenced, and read-only for good."
          runbook: docs/operations.md#two-masters
      - alert: ReplicatedLogNoMaster
        expr: max(replicated_log_master_known) == 0
        for: 15s
        labels: { severity: critical }
        annotations:
          summary: "No member knows of a master"
          description: "The members have elected no master: too few complete members reach each other. Appends get 503."
          runbook: docs/operations.md#no-master
      - alert: ReplicatedLogMasterUnknown
        expr: replicated_log_master_known == 0 unless on () (max(replicated_log_master_known) == 0)
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} knows of no master"
          description: "Other members have a master, and {{ $labels.instance }} does not hear it."
          runbook: docs/operations.md#master-unknown
      - alert: ReplicatedLogMasterFlapping
        expr: sum(increase(replicated_log_elections_total{result="won"}[15m])) - sum(increase(replicated_log_handovers_total{result="done"}[15m])) > 4
        for: 0s
        labels: { severity: warning }
        annotations:
          summary: "The master changes again and again"
          description: "About {{ $value | humanize }} masters were elected in 15 minutes, handovers not counted. Appends wait at each change."
          runbook: docs/operations.md#master-flapping
      - alert: ReplicatedLogHandoverFailed
        expr: increase(replicated_log_handovers_total{result="failed"}[15m]) > 0 or (replicated_log_handovers_total{result="failed"} > 0 unless replicated_log_handovers_total offset 15m)
        for: 0s
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} could not hand over"
          description: "{{ $labels.instance }} was the master and was told to hand over; no other member took over in time."
          runbook: docs/operations.md#handover-failed
      - alert: ReplicatedLogNoQuorumMargin
        expr: replicated_log_quorum_available == replicated_log_quorum_required and replicated_log_quorum_required > 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "One more lost node makes the log read-only"
          description: "{{ $labels.instance }} sees {{ $value }} available nodes, as many as it needs."
          runbook: docs/operations.md#no-quorum-margin
      - alert: ReplicatedLogSecondaryUnhealthy
        expr: replicated_log_secondary_status{status="Unhealthy"} == 1
        for: 3m
        labels: { severity: warning }
        annotations:
          summary: "Secondary {{ $labels.secondary }} is Unhealthy"
          description: "The master has not heard {{ $labels.secondary }} for three minutes. Appends that want it wait."
          runbook: docs/operations.md#secondary-unhealthy
      - alert: ReplicatedLogLagGrowing
        expr: deriv(replicated_log_secondary_lag_entries[5m]) > 0 and replicated_log_secondary_lag_seconds > 10
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Secondary {{ $labels.secondary }} falls behind"
          description: "The lag of {{ $labels.secondary }} is more than 10 s and has grown for minutes, by {{ $value | humanize }} entries a second."
          runbook: docs/operations.md#lag-growing
      - alert: ReplicatedLogWaitTooLong
        expr: replicated_log_oldest_wait_seconds > 60
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "A client waits for its write concern"
          description: "The client that waits longest at {{ $labels.instance }} has waited for {{ $value | humanizeDuration }}."
          runbook: docs/operations.md#wait-too-long
      - alert: ReplicatedLogEntriesDiscarded
        # `increase` ignores the first sample of a new series, which matters when a node truncates right after startup.
        expr: increase(replicated_log_discarded_entries_total[15m]) > 0 or (replicated_log_discarded_entries_total > 0 unless replicated_log_discarded_entries_total offset 15m)
        for: 0s
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has cut off entries"
          description: "About {{ $value | humanize }} entries that others did not have were cut off. They were not acknowledged by others, or two masters have run."
          runbook: docs/operations.md#entries-discarded
      - alert: ReplicatedLogEventLoopDelayed
        expr: nodejs_eventloop_delay_seconds{quantile="0.99"} > 0.25
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} is too busy"
          description: "One in a hundred turns of {{ $labels.instance }} is late by {{ $value | humanizeDuration }}: heartbeats may be missed."
          runbook: docs/operations.md#event-loop-delayed
