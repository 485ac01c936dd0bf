# SPDX-License-Identifier: MIT
# Alerts for Prometheus; docs/operate/MONITORING.md says how to use them. Each rule compares an expression
# with a threshold, so that the expression can be graphed by itself.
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
          description: Read the server's last log messages, and start it again.
      - alert: AryavarthNotReady
        expr: aryavarth_ready < 1
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} refuses requests"
          description: >-
            GET /readyz has the reason: a full disk, a failed write or fsync, or a long start.
      - alert: AryavarthMemoryFillsUp
        expr: >-
          (aryavarth_memory_keys_bytes unless aryavarth_cache_bytes > 0)
          / (aryavarth_memory_keys_bytes_max > 0) >= 0.8
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: The keys of {{ $labels.instance }} take {{ $value | humanizePercentage }} of their memory
          description: >-
            At 100 %, new keys get 507. Delete keys, move some, or raise the memory limit.
      - alert: AryavarthMemoryRefusals
        expr: increase(aryavarth_memory_refusals_total[10m]) > 0
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} lacks memory: {{ $labels.kind }}"
          description: >-
            The server has refused or disconnected clients, or refused new keys. Its log has
            memory_short or memory_full. Raise the memory limit, or send less at once.
      - alert: AryavarthDiskFillsUp
        # A short window and a long "for" keep a single import from firing the alert.
        # History yields to writes, so it counts as free.
        expr: >-
          predict_linear(aryavarth_disk_free_bytes[30m], 24 * 3600)
          + predict_linear(aryavarth_history_bytes[30m], 24 * 3600) < 0
        for: 3h
        labels:
          severity: warning
        annotations:
          summary: The disk of {{ $labels.instance }} will be full within a day
          description: >-
            Free some space, or delete keys. aryavarth_log_stale_bytes says what a compaction frees.
      - alert: AryavarthHistoryDroppedEarly
        expr: increase(aryavarth_history_early_drops_total[1h]) > 0
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} keeps less history than --history asks for"
          description: >-
            Undo reaches back only to history_since in GET /stats. The log message
            history_dropped_early has the reason, and says what to do.
      - alert: AryavarthHistoryOverdue
        expr: aryavarth_history_overdue > 0
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} may keep deleted values for longer than --history-max"
          description: >-
            A periodic compaction is late, or a file cannot be removed. For the cause, see the log
            message compaction_failed, compaction_postponed, leftover_kept or read_only.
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
          description: The server logs request_failed for each 500. A 503 says what to wait for.
      - alert: AryavarthSlowSyncs
        expr: >-
          histogram_quantile(0.99,
          sum by (instance, le) (rate(aryavarth_sync_duration_seconds_bucket[5m]))) > 0.5
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: An fsync on {{ $labels.instance }} takes {{ $value | humanizeDuration }}
          description: Each durable write waits for an fsync. Look for other users of the disk.
      - alert: AryavarthNoLeader
        expr: aryavarth_cluster_has_leader < 1
        for: 30s
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} has no leader"
          description: >-
            Writes fail until a quorum of nodes runs and is connected. GET /cluster shows which
            nodes are missing.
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
            Look for slow disks and a slow network, or raise --peer-election-ms on all nodes.
      - alert: AryavarthClock
        expr: abs(aryavarth_cluster_clock_ahead_seconds) >= 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: The clocks of {{ $labels.instance }} and {{ $labels.member }} differ
          description: >-
            They are {{ $value | humanizeDuration }} apart. TTLs expire by the leader's clock. The
            node that differs from all others has the wrong clock. Set it, for example with NTP.
      - alert: AryavarthTokenExpires
        # Expired tokens count too, so that the alert does not end when their clients fail.
        expr: aryavarth_tokens_expiring + aryavarth_tokens_expired > 0
        labels:
          severity: warning
        annotations:
          summary: A token on {{ $labels.instance }} expires within 7 days, or has expired
          description: >-
            The log messages token_expiring and token_expired name it. Give its clients a new token,
            and then delete its lines from the token file.
      - alert: AryavarthIssuerWithoutKeys
        expr: aryavarth_jwks_keys < 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} has no keys of the issuer {{ $labels.issuer }}"
          description: >-
            No user of this issuer gets in. The log messages jwks_not_fetched and jwk_skipped say
            why.
      - alert: AryavarthJwksStale
        # A fetched set is renewed at least once an hour.
        expr: aryavarth_jwks_age_seconds > 7200
        labels:
          severity: warning
        annotations:
          summary: >-
            The keys of {{ $labels.issuer }} on {{ $labels.instance }} are
            {{ $value | humanizeDuration }} old
          description: >-
            Users are locked out when the provider rotates its keys, or a fetched set is 7 days old.
            GET /stats has the last failure.
      - alert: AryavarthUsersLockedOut
        # Up to 10 refusals in 5 minutes pass, and one more for every 10 accepted requests. The
        # "for" is longer than the window, so that a single burst fires no alert.
        expr: >-
          sum by (instance, issuer)
          (increase(aryavarth_jwt_refusals_total{issuer!="", reason!~"expired|type"}[5m]))
          / (sum by (instance, issuer) (increase(aryavarth_jwt_accepted_total[5m])) + 100) > 0.1
        for: 10m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} refuses many JWTs of the issuer {{ $labels.issuer }}"
          description: >-
            The log message jwt_refused and the console have the reasons. For unknown_key or
            signature, compare the JWK set with that of the provider.
      - alert: AryavarthJwtsUnmatched
        # Any scanner can send such JWTs, so they must outnumber the accepted ones.
        expr: >-
          sum by (instance)
          (increase(aryavarth_jwt_refusals_total{issuer="", reason=~"issuer|audience|algorithm"}[5m]))
          / (sum by (instance) (increase(aryavarth_jwt_accepted_total[5m])) + 100) > 1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: Most JWTs at {{ $labels.instance }} fit no issuer line
          description: >-
            Has the provider changed its iss, audience or algorithm? Compare a user's JWT with the
            token file.
