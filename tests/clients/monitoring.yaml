# SPDX-License-Identifier: MIT
# For `promtool test rules`: one server with each of the troubles, and one without any.
rule_files: [monitoring-rules.yaml]
evaluation_interval: 1m
tests:
  - interval: 1m
    input_series:
      - {series: 'up{job="aryavarth", instance="down"}', values: '0x60'}
      - {series: 'up{job="aryavarth", instance="well"}', values: '1x60'}
      - {series: 'aryavarth_ready{instance="starting"}', values: '0x60'}
      - {series: 'aryavarth_ready{instance="well"}', values: '1x60'}
      - {series: 'aryavarth_http_requests_total{instance="failing", code="200"}', values: '0+980x60'}
      - {series: 'aryavarth_http_requests_total{instance="failing", code="500"}', values: '0+20x60'}
      - {series: 'aryavarth_http_requests_total{instance="well", code="200"}', values: '0+995x60'}
      - {series: 'aryavarth_http_requests_total{instance="well", code="503"}', values: '0+5x60'}
      - {series: 'aryavarth_sync_duration_seconds_bucket{instance="slow", le="0.5"}', values: '0+90x60'}
      - {series: 'aryavarth_sync_duration_seconds_bucket{instance="slow", le="1"}', values: '0+100x60'}
      - {series: 'aryavarth_sync_duration_seconds_bucket{instance="slow", le="+Inf"}', values: '0+100x60'}
      - {series: 'aryavarth_sync_duration_seconds_bucket{instance="well", le="0.5"}', values: '0+100x60'}
      - {series: 'aryavarth_sync_duration_seconds_bucket{instance="well", le="1"}', values: '0+100x60'}
      - {series: 'aryavarth_sync_duration_seconds_bucket{instance="well", le="+Inf"}', values: '0+100x60'}
      - {series: 'aryavarth_cluster_has_leader{instance="alone"}', values: '0x60'}
      - {series: 'aryavarth_cluster_has_leader{instance="well"}', values: '1x60'}
      - {series: 'aryavarth_cluster_members_failing{instance="degraded"}', values: '1x60'}
      - {series: 'aryavarth_cluster_members_failing{instance="well"}', values: '0x60'}
      - {series: 'aryavarth_cluster_leader_changes_total{instance="shaky"}', values: '0+1x60'}
      - {series: 'aryavarth_cluster_leader_changes_total{instance="well"}', values: '1x60'}
      - {series: 'aryavarth_cluster_clock_ahead_seconds{instance="late", member="a"}', values: '-18000x60'}
      - {series: 'aryavarth_cluster_clock_ahead_seconds{instance="well", member="a"}', values: '0.5x60'}
      - {series: 'aryavarth_history_early_drops_total{instance="cramped"}', values: '0x20 1x40'}
      - {series: 'aryavarth_history_early_drops_total{instance="well"}', values: '3x60'}
      - {series: 'aryavarth_memory_refusals_total{instance="tight", kind="watcher"}', values: '0x45 1x15'}
      - {series: 'aryavarth_memory_refusals_total{instance="well", kind="watcher"}', values: '0x20 9x40'}
      - {series: 'aryavarth_memory_keys_bytes{instance="crowded"}', values: '80x60'}
      - {series: 'aryavarth_memory_keys_bytes_max{instance="crowded"}', values: '100x60'}
      - {series: 'aryavarth_cache_bytes{instance="crowded"}', values: '0x60'}
      - {series: 'aryavarth_memory_keys_bytes{instance="well"}', values: '79x60'}
      - {series: 'aryavarth_memory_keys_bytes_max{instance="well"}', values: '100x60'}
      - {series: 'aryavarth_cache_bytes{instance="well"}', values: '0x60'}
      - {series: 'aryavarth_memory_keys_bytes{instance="unlimited"}', values: '80x60'}
      - {series: 'aryavarth_memory_keys_bytes_max{instance="unlimited"}', values: '0x60'}
      - {series: 'aryavarth_cache_bytes{instance="unlimited"}', values: '0x60'}
      - {series: 'aryavarth_memory_keys_bytes{instance="cache"}', values: '100x60'}
      - {series: 'aryavarth_memory_keys_bytes_max{instance="cache"}', values: '100x60'}
      - {series: 'aryavarth_cache_bytes{instance="cache"}', values: '1x60'}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 50m
        exp_samples:
          - {labels: '{alertname="AryavarthDown", instance="down"}', value: 1}
          - {labels: '{alertname="AryavarthNotReady", instance="starting"}', value: 1}
          - {labels: '{alertname="AryavarthMemoryFillsUp", instance="crowded"}', value: 1}
          - {labels: '{alertname="AryavarthMemoryRefusals", instance="tight"}', value: 1}
          - {labels: '{alertname="AryavarthErrors", instance="failing"}', value: 1}
          - {labels: '{alertname="AryavarthSlowSyncs", instance="slow"}', value: 1}
          - {labels: '{alertname="AryavarthNoLeader", instance="alone"}', value: 1}
          - {labels: '{alertname="AryavarthMemberFailing", instance="degraded"}', value: 1}
          - {labels: '{alertname="AryavarthElections", instance="shaky"}', value: 1}
          - {labels: '{alertname="AryavarthClock", instance="late"}', value: 1}
          - {labels: '{alertname="AryavarthHistoryDroppedEarly", instance="cramped"}', value: 1}

  # A server that was down is overdue only until it has compacted.
  - interval: 1m
    input_series:
      - {series: 'aryavarth_history_overdue{instance="stuck"}', values: '1x90'}
      - {series: 'aryavarth_history_overdue{instance="restarted"}', values: '0x60 1x29'}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 90m
        exp_samples:
          - {labels: '{alertname="AryavarthHistoryOverdue", instance="stuck"}', value: 1}

  # An import takes half of 600 GB in two hours, and the disk is not full.
  - interval: 1m
    input_series:
      - {series: 'aryavarth_disk_free_bytes{instance="filling"}', values: '1000000-1000x360'}
      - {series: 'aryavarth_disk_free_bytes{instance="well"}', values: '1000000-100x360'}
      - series: 'aryavarth_disk_free_bytes{instance="importing"}'
        values: '600000000000-2500000000x120 300000000000x240'
      - {series: 'aryavarth_disk_free_bytes{instance="archiving"}', values: '1000000-1000x360'}
      - {series: 'aryavarth_history_bytes{instance="archiving"}', values: '0+1000x360'}
      - {series: 'aryavarth_history_bytes{instance="filling"}', values: '0x360'}
      - {series: 'aryavarth_history_bytes{instance="well"}', values: '0x360'}
      - {series: 'aryavarth_history_bytes{instance="importing"}', values: '0x360'}
    promql_expr_test:
      - expr: count by (alertname, instance) (max_over_time(ALERTS{alertstate="firing"}[6h]))
        eval_time: 6h
        exp_samples:
          - {labels: '{alertname="AryavarthDiskFillsUp", instance="filling"}', value: 1}

  # A token expires and stays in the file. Another one is replaced in time.
  - interval: 1m
    input_series:
      - {series: 'aryavarth_tokens_expiring{instance="expiring"}', values: '0x30 1x30'}
      - {series: 'aryavarth_tokens_expired{instance="expiring"}', values: '0x60'}
      - {series: 'aryavarth_tokens_expiring{instance="expired"}', values: '1x30 0x30'}
      - {series: 'aryavarth_tokens_expired{instance="expired"}', values: '0x30 1x30'}
      - {series: 'aryavarth_tokens_expiring{instance="replaced"}', values: '1x30 0x30'}
      - {series: 'aryavarth_tokens_expired{instance="replaced"}', values: '0x60'}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 1h
        exp_samples:
          - {labels: '{alertname="AryavarthTokenExpires", instance="expiring"}', value: 1}
          - {labels: '{alertname="AryavarthTokenExpires", instance="expired"}', value: 1}

  # A fetch fails for a while, or for good. A provider is down at the start, briefly or for good.
  - interval: 1m
    input_series:
      - {series: 'aryavarth_jwks_age_seconds{instance="stale", issuer="a"}', values: '3660+60x60'}
      - {series: 'aryavarth_jwks_age_seconds{instance="well", issuer="a"}', values: '3600+60x60'}
      - {series: 'aryavarth_jwks_keys{instance="keyless", issuer="a"}', values: '0x60'}
      - {series: 'aryavarth_jwks_keys{instance="well", issuer="a"}', values: '0 1x59'}
    promql_expr_test:
      - expr: count by (alertname, instance) (max_over_time(ALERTS{alertstate="firing"}[1h]))
        eval_time: 1h
        exp_samples:
          - {labels: '{alertname="AryavarthJwksStale", instance="stale"}', value: 1}
          - {labels: '{alertname="AryavarthIssuerWithoutKeys", instance="keyless"}', value: 1}

  - interval: 1m
    input_series:
      # A small issuer has rotated its keys, beside a busy one.
      - series: 'aryavarth_jwt_refusals_total{instance="rotated", issuer="a", reason="unknown_key"}'
        values: '0+3x60'
      - series: 'aryavarth_jwt_accepted_total{instance="rotated", issuer="a"}'
        values: '500x60'
      - series: 'aryavarth_jwt_accepted_total{instance="rotated", issuer="b"}'
        values: '0+9000x60'
      # Older JWTs still pass.
      - series: 'aryavarth_jwt_refusals_total{instance="rotating", issuer="a", reason="signature"}'
        values: '0+110x60'
      - series: 'aryavarth_jwt_accepted_total{instance="rotating", issuer="a"}'
        values: '0+1000x60'
      # The provider has a new address.
      - series: 'aryavarth_jwt_refusals_total{instance="renamed", reason="issuer"}'
        values: '0+25x60'
      - series: 'aryavarth_jwt_accepted_total{instance="renamed", issuer="a"}'
        values: '500x60'
      # Expired JWTs, scanners, and a few forged JWTs, while no user is there.
      - series: 'aryavarth_jwt_refusals_total{instance="idle", issuer="a", reason="expired"}'
        values: '0+900x60'
      - series: 'aryavarth_jwt_refusals_total{instance="idle", reason="opaque"}'
        values: '0+900x60'
      - series: 'aryavarth_jwt_refusals_total{instance="idle", reason="malformed"}'
        values: '0+900x60'
      - series: 'aryavarth_jwt_refusals_total{instance="idle", reason="algorithm"}'
        values: '0+15x60'
      - series: 'aryavarth_jwt_refusals_total{instance="idle", issuer="a", reason="signature"}'
        values: '0+1x60'
      - series: 'aryavarth_jwt_accepted_total{instance="idle", issuer="a"}'
        values: '500x60'
      # More junk, among many users.
      - series: 'aryavarth_jwt_refusals_total{instance="busy", issuer="a", reason="signature"}'
        values: '0+90x60'
      - series: 'aryavarth_jwt_refusals_total{instance="busy", reason="issuer"}'
        values: '0+900x60'
      - series: 'aryavarth_jwt_accepted_total{instance="busy", issuer="a"}'
        values: '0+1000x60'
      # A flood of three minutes.
      - series: 'aryavarth_jwt_refusals_total{instance="flooded", issuer="a", reason="unknown_key"}'
        values: '0x20 0+9000x3 27000x36'
      - series: 'aryavarth_jwt_accepted_total{instance="flooded", issuer="a"}'
        values: '500x60'
    promql_expr_test:
      - expr: count by (alertname, instance) (max_over_time(ALERTS{alertstate="firing"}[1h]))
        eval_time: 1h
        exp_samples:
          - {labels: '{alertname="AryavarthUsersLockedOut", instance="rotated"}', value: 1}
          - {labels: '{alertname="AryavarthUsersLockedOut", instance="rotating"}', value: 1}
          - {labels: '{alertname="AryavarthJwtsUnmatched", instance="renamed"}', value: 1}
