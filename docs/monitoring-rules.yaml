# SPDX-License-Identifier: MIT
# Alerts for Prometheus; docs/MONITORING.md says how to use them. Each condition compares a figure on the
# left with a number, so that the figure can be looked at by itself.
groups:
  - name: aryavarth
    rules:
      - alert: AryavarthDown
        expr: up{job="aryavarth"} < 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} does not answer"
          description: Look at the last lines that the server wrote, and start it again.
      - alert: AryavarthNotReady
        expr: aryavarth_ready < 1
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} refuses requests"
          description: >-
            GET /readyz has the reason: a full disk, a failed write or sync, or a long start.
      - alert: AryavarthDiskFillsUp
        # After a short window and a long time, one import is over.
        expr: predict_linear(aryavarth_disk_free_bytes[30m], 24 * 3600) < 0
        for: 3h
        labels:
          severity: warning
        annotations:
          summary: The disk of {{ $labels.instance }} will be full within a day
          description: >-
            Free some space, or remove keys. aryavarth_log_stale_bytes says what a compaction frees.
      - alert: AryavarthHistoryDroppedEarly
        expr: increase(aryavarth_history_early_drops_total[1h]) > 0
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} keeps less history than --history asks for"
          description: >-
            Undo reaches back only to history_since in GET /stats. The log message
            history_dropped_early has the reason, and says what to do.
      - alert: AryavarthErrors
        expr: >-
          (sum by (instance) (rate(aryavarth_http_requests_total{code=~"5.."}[5m]))
          or 0 * sum by (instance) (rate(aryavarth_http_requests_total[5m])))
          / sum by (instance) (rate(aryavarth_http_requests_total[5m])) > 0.01
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} fails {{ $value | humanizePercentage }} of its requests"
          description: The server writes a line for each internal error. A 503 says what to wait for.
      - alert: AryavarthSlowSyncs
        expr: >-
          histogram_quantile(0.99,
          sum by (instance, le) (rate(aryavarth_sync_duration_seconds_bucket[5m]))) > 0.5
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: Syncs of {{ $labels.instance }} take {{ $value | humanizeDuration }}
          description: Each durable write waits for a sync. Look for other users of the disk.
      - alert: AryavarthNoLeader
        expr: aryavarth_cluster_has_leader < 1
        for: 30s
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} knows no machine that leads"
          description: >-
            Most machines of the cluster must be there and reach each other. Until then nothing can
            be written. GET /cluster shows who is missing.
      - alert: AryavarthMemberFailing
        expr: aryavarth_cluster_members_failing > 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: A node does not replicate, as {{ $labels.instance }} sees it
          description: Another failure may cost the quorum. Run `aryavarth cluster --check`.
      - alert: AryavarthElections
        expr: increase(aryavarth_cluster_leader_changes_total[10m]) > 5
        labels:
          severity: warning
        annotations:
          summary: The leader changes often, as {{ $labels.instance }} sees it
          description: >-
            Look for slow disks and a slow network, or raise --peer-election-ms on all machines.
      - alert: AryavarthClock
        expr: abs(aryavarth_cluster_clock_ahead_seconds) >= 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: The clocks of {{ $labels.instance }} and {{ $labels.member }} differ
          description: >-
            The second one is ahead by {{ $value | humanizeDuration }}. Values expire by the clock of
            the machine that leads. Set the wrong one, for example with NTP. It is that of the
            machine that differs from all others.
