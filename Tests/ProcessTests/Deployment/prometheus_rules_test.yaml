# For `promtool test rules`: a cluster that is well, and one with a fault for each rule.
rule_files: [../../../Configs/prometheus-rules.yaml]
evaluation_interval: 1m
group_eval_order: [etcd-quorum, etcd, etcd-swift]
tests:
  - name: a cluster that is well
    interval: 1m
    input_series:
      - {series: 'up{job="etcd", instance="a"}', values: 1x300}
      - {series: 'up{job="etcd", instance="b"}', values: 1x300}
      - {series: 'etcd_server_has_leader{job="etcd", instance="a"}', values: 1x300}
      - {series: 'etcd_server_leader_changes_seen_total{job="etcd", instance="a"}', values: 1x300}
      - {series: 'grpc_server_handled_total{job="etcd", instance="a", grpc_service="KV", grpc_method="Put", grpc_code="OK"}', values: 0+1000x300}
      - {series: 'grpc_server_handled_total{job="etcd", instance="a", grpc_service="KV", grpc_method="Put", grpc_code="Unavailable"}', values: 0+1x300}
      - {series: 'etcd_mvcc_db_total_size_in_bytes{job="etcd", instance="a"}', values: 1000000x300}
      - {series: 'etcd_mvcc_db_total_size_in_use_in_bytes{job="etcd", instance="a"}', values: 400000x300}
      - {series: 'etcd_server_quota_backend_bytes{job="etcd", instance="a"}', values: 2000000x300}
      - {series: 'etcd_swift_client_watches{job="etcd", instance="a", client="10.0.0.1"}', values: 300x300}
      - {series: 'etcd_backup_interval_seconds{job="backup", instance="a"}', values: 3600x300}
      - {series: 'etcd_backup_age_seconds{job="backup", instance="a"}', values: 7000x300}
    alert_rule_test:
      - {eval_time: 5h, alertname: etcdNextFailureStopsWrites}
      - {eval_time: 5h, alertname: etcdMembersDown}
      - {eval_time: 5h, alertname: etcdInsufficientMembers}
      - {eval_time: 5h, alertname: etcdNoLeader}
      - {eval_time: 5h, alertname: etcdHighNumberOfLeaderChanges}
      - {eval_time: 5h, alertname: etcdHighNumberOfFailedGRPCRequests}
      - {eval_time: 5h, alertname: etcdDatabaseQuotaLowSpace}
      - {eval_time: 5h, alertname: etcdExcessiveDatabaseGrowth}
      - {eval_time: 5h, alertname: etcdDatabaseHighFragmentationRatio}
      - {eval_time: 5h, alertname: etcdClientWithManyWatches}
      - {eval_time: 5h, alertname: etcdBackupTooOld}

  - name: members that are down
    interval: 1m
    input_series:
      - {series: 'up{job="etcd", instance="a"}', values: 1x60}
      - {series: 'up{job="etcd", instance="b"}', values: 0x60}
      - {series: 'up{job="etcd", instance="c"}', values: 0x60}
      - {series: 'etcd_server_has_leader{job="etcd", instance="a"}', values: 0x60}
      - {series: 'etcd_swift_proxy_members_serving{job="proxy", instance="p"}', values: 0x60}
    promql_expr_test:
      - expr: count by (alertname, severity) (ALERTS{alertstate="firing"})
        eval_time: 30m
        exp_samples:
          - {labels: '{alertname="etcdMembersDown", severity="warning"}', value: 1}
          - {labels: '{alertname="etcdInsufficientMembers", severity="critical"}', value: 1}
          - {labels: '{alertname="etcdNoLeader", severity="critical"}', value: 1}
          - {labels: '{alertname="etcdProxyWithoutMembers", severity="critical"}', value: 1}

  # Member c is down; d is a learner, which has no vote. The cluster "single" has one member, which knows no others.
  - name: how many members may fail
    interval: 1m
    input_series:
      - {series: 'etcd_network_known_peers{job="etcd", instance="a", Remote="b"}', values: 1x60}
      - {series: 'etcd_network_known_peers{job="etcd", instance="a", Remote="c"}', values: 1x60}
      - {series: 'etcd_network_known_peers{job="etcd", instance="a", Remote="d"}', values: 1x60}
      - {series: 'etcd_server_has_leader{job="etcd", instance="a"}', values: 1x60}
      - {series: 'etcd_server_has_leader{job="etcd", instance="b"}', values: 1x60}
      - {series: 'etcd_server_has_leader{job="etcd", instance="c"}', values: 1x20 stale}
      - {series: 'etcd_server_has_leader{job="etcd", instance="d"}', values: 1x60}
      - {series: 'etcd_server_is_learner{job="etcd", instance="a"}', values: 0x60}
      - {series: 'etcd_server_is_learner{job="etcd", instance="b"}', values: 0x60}
      - {series: 'etcd_server_is_learner{job="etcd", instance="c"}', values: 0x20 stale}
      - {series: 'etcd_server_is_learner{job="etcd", instance="d"}', values: 1x60}
      - {series: 'etcd_server_has_leader{job="single etcd", instance="s"}', values: 1x60}
      - {series: 'etcd_server_is_learner{job="single etcd", instance="s"}', values: 0x60}
    promql_expr_test:
      - expr: job:etcd_voters:count
        eval_time: 10m
        exp_samples:
          - {labels: 'job:etcd_voters:count{job="etcd"}', value: 3}
          - {labels: 'job:etcd_voters:count{job="single etcd"}', value: 1}
      - expr: job:etcd_tolerated_failures:count
        eval_time: 10m
        exp_samples:
          - {labels: 'job:etcd_tolerated_failures:count{job="etcd"}', value: 1}
          - {labels: 'job:etcd_tolerated_failures:count{job="single etcd"}', value: 0}
      - expr: job:etcd_tolerated_failures:count{job="etcd"}
        eval_time: 40m
        exp_samples:
          - {labels: 'job:etcd_tolerated_failures:count{job="etcd"}', value: 0}
      - expr: count by (alertname, job) (ALERTS{alertstate="firing"})
        eval_time: 40m
        exp_samples:
          - {labels: '{alertname="etcdNextFailureStopsWrites", job="etcd"}', value: 1}

  # The learner d goes down in minute 2, the voter c in minute 9, and the voter b in minute 15.
  - name: a dead learner is not a voter
    interval: 1m
    input_series:
      - {series: 'etcd_network_known_peers{job="etcd", instance="a", Remote="b"}', values: 1x18}
      - {series: 'etcd_network_known_peers{job="etcd", instance="a", Remote="c"}', values: 1x18}
      - {series: 'etcd_network_known_peers{job="etcd", instance="a", Remote="d"}', values: 1x18}
      - {series: 'up{job="etcd", instance="a"}', values: 1x18}
      - {series: 'etcd_server_has_leader{job="etcd", instance="a"}', values: 1x18}
      - {series: 'etcd_server_is_learner{job="etcd", instance="a"}', values: 0x18}
      - {series: 'up{job="etcd", instance="b"}', values: 1x14 0x3}
      - {series: 'etcd_server_has_leader{job="etcd", instance="b"}', values: 1x14 stale}
      - {series: 'etcd_server_is_learner{job="etcd", instance="b"}', values: 0x14 stale}
      - {series: 'up{job="etcd", instance="c"}', values: 1x8 0x9}
      - {series: 'etcd_server_has_leader{job="etcd", instance="c"}', values: 1x8 stale}
      - {series: 'etcd_server_is_learner{job="etcd", instance="c"}', values: 0x8 stale}
      - {series: 'up{job="etcd", instance="d"}', values: 1x1 0x16}
      - {series: 'etcd_server_has_leader{job="etcd", instance="d"}', values: 1x1 stale}
      - {series: 'etcd_server_is_learner{job="etcd", instance="d"}', values: 1x1 stale}
      - {series: 'etcd_server_id{job="etcd", instance="d", server_id="d"}', values: 1x1 stale}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 8m
        exp_samples: []
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 14m
        exp_samples: [{labels: '{alertname="etcdNextFailureStopsWrites"}', value: 1}]
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 18m
        exp_samples: [{labels: '{alertname="etcdInsufficientMembers"}', value: 1}]

  # The learner d and the voter c go down in minute 2, and the voter b in minute 6.
  - name: a dead learner is not a voter where members do not list their peers
    interval: 1m
    input_series:
      - {series: 'up{job="etcd", instance="a"}', values: 1x9}
      - {series: 'etcd_server_has_leader{job="etcd", instance="a"}', values: 1x9}
      - {series: 'etcd_server_is_learner{job="etcd", instance="a"}', values: 0x9}
      - {series: 'up{job="etcd", instance="b"}', values: 1x5 0x3}
      - {series: 'etcd_server_has_leader{job="etcd", instance="b"}', values: 1x5 stale}
      - {series: 'etcd_server_is_learner{job="etcd", instance="b"}', values: 0x5 stale}
      - {series: 'up{job="etcd", instance="c"}', values: 1x1 0x7}
      - {series: 'etcd_server_has_leader{job="etcd", instance="c"}', values: 1x1 stale}
      - {series: 'etcd_server_is_learner{job="etcd", instance="c"}', values: 0x1 stale}
      - {series: 'up{job="etcd", instance="d"}', values: 1x1 0x7}
      - {series: 'etcd_server_has_leader{job="etcd", instance="d"}', values: 1x1 stale}
      - {series: 'etcd_server_is_learner{job="etcd", instance="d"}', values: 1x1 stale}
      - {series: 'etcd_server_id{job="etcd", instance="d", server_id="d"}', values: 1x1 stale}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples: []
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 9m
        exp_samples: [{labels: '{alertname="etcdInsufficientMembers"}', value: 1}]

  # The learner d and the voter c go down in minute 2, and d is removed in minute 3.
  - name: a removed learner is forgotten
    interval: 1m
    input_series:
      - {series: 'etcd_network_known_peers{job="etcd", instance="a", Remote="b"}', values: 1x8}
      - {series: 'etcd_network_known_peers{job="etcd", instance="a", Remote="c"}', values: 1x8}
      - {series: 'etcd_network_known_peers{job="etcd", instance="a", Remote="d"}', values: 1x2 stale}
      - {series: 'up{job="etcd", instance="a"}', values: 1x8}
      - {series: 'etcd_server_has_leader{job="etcd", instance="a"}', values: 1x8}
      - {series: 'etcd_server_is_learner{job="etcd", instance="a"}', values: 0x8}
      - {series: 'up{job="etcd", instance="b"}', values: 1x8}
      - {series: 'etcd_server_has_leader{job="etcd", instance="b"}', values: 1x8}
      - {series: 'etcd_server_is_learner{job="etcd", instance="b"}', values: 0x8}
      - {series: 'up{job="etcd", instance="c"}', values: 1x1 0x6}
      - {series: 'etcd_server_has_leader{job="etcd", instance="c"}', values: 1x1 stale}
      - {series: 'etcd_server_is_learner{job="etcd", instance="c"}', values: 0x1 stale}
      - {series: 'up{job="etcd", instance="d"}', values: 1x1 0x6}
      - {series: 'etcd_server_has_leader{job="etcd", instance="d"}', values: 1x1 stale}
      - {series: 'etcd_server_is_learner{job="etcd", instance="d"}', values: 1x1 stale}
      - {series: 'etcd_server_id{job="etcd", instance="d", server_id="d"}', values: 1x1 stale}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 8m
        exp_samples: [{labels: '{alertname="etcdNextFailureStopsWrites"}', value: 1}]

  # d is promoted in minute 1, and goes down in minute 2.
  - name: a promoted learner is a voter, also when it is down
    interval: 1m
    input_series:
      - {series: 'etcd_network_known_peers{job="etcd", instance="a", Remote="b"}', values: 1x7}
      - {series: 'etcd_network_known_peers{job="etcd", instance="a", Remote="d"}', values: 1x7}
      - {series: 'up{job="etcd", instance="a"}', values: 1x7}
      - {series: 'etcd_server_has_leader{job="etcd", instance="a"}', values: 1x7}
      - {series: 'etcd_server_is_learner{job="etcd", instance="a"}', values: 0x7}
      - {series: 'up{job="etcd", instance="b"}', values: 1x7}
      - {series: 'etcd_server_has_leader{job="etcd", instance="b"}', values: 1x7}
      - {series: 'etcd_server_is_learner{job="etcd", instance="b"}', values: 0x7}
      - {series: 'up{job="etcd", instance="d"}', values: 1x1 0x5}
      - {series: 'etcd_server_has_leader{job="etcd", instance="d"}', values: 1x1 stale}
      - {series: 'etcd_server_is_learner{job="etcd", instance="d"}', values: 1 0 stale}
      - {series: 'etcd_server_id{job="etcd", instance="d", server_id="d"}', values: 1x1 stale}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 7m
        exp_samples: [{labels: '{alertname="etcdNextFailureStopsWrites"}', value: 1}]

  # d goes down in minute 2, and is no standby any more from minute 3.
  - name: a forced failover makes a dead standby a voter
    interval: 1m
    input_series:
      - {series: 'etcd_network_known_peers{job="etcd", instance="a", Remote="b"}', values: 1x8}
      - {series: 'etcd_network_known_peers{job="etcd", instance="a", Remote="d"}', values: 1x8}
      - {series: 'up{job="etcd", instance="a"}', values: 1x8}
      - {series: 'etcd_server_has_leader{job="etcd", instance="a"}', values: 1x8}
      - {series: 'etcd_server_is_learner{job="etcd", instance="a"}', values: 0x8}
      - {series: 'up{job="etcd", instance="b"}', values: 1x8}
      - {series: 'etcd_server_has_leader{job="etcd", instance="b"}', values: 1x8}
      - {series: 'etcd_server_is_learner{job="etcd", instance="b"}', values: 0x8}
      - {series: 'up{job="etcd", instance="d"}', values: 1x1 0x6}
      - {series: 'etcd_server_has_leader{job="etcd", instance="d"}', values: 1x1 stale}
      - {series: 'etcd_server_is_learner{job="etcd", instance="d"}', values: 1x1 stale}
      - {series: 'etcd_server_id{job="etcd", instance="d", server_id="d"}', values: 1x1 stale}
      - {series: 'etcd_swift_standby_connected{job="etcd", instance="old", To="d"}', values: 1 1 0 stale}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 8m
        exp_samples: [{labels: '{alertname="etcdNextFailureStopsWrites"}', value: 1}]

  # Queries of the dashboard that find nothing while all is well.
  - name: the dashboard when something is wrong
    interval: 1m
    input_series:
      - {series: 'grpc_server_handled_total{job="etcd", instance="a", grpc_method="Put", grpc_code="OK"}', values: 0+600x30}
      - {series: 'grpc_server_handled_total{job="etcd", instance="a", grpc_method="Put", grpc_code="Unavailable"}', values: 0+60x30}
      - {series: 'etcd_swift_proxy_members_serving{job="proxy", instance="p"}', values: 0x30}
    promql_expr_test:
      - expr: sum by (grpc_method, grpc_code) (rate(grpc_server_handled_total{job="etcd", grpc_code!~"OK|Canceled"}[5m])) > 0
        eval_time: 10m
        exp_samples:
          - {labels: '{grpc_method="Put", grpc_code="Unavailable"}', value: 1}
      - expr: ALERTS{alertstate="firing"} unless on (job) last_over_time(etcd_server_id{job!="etcd"}[1d]) unless on (job, instance) (last_over_time(etcd_swift_cluster_member[1d]) unless on (job, instance) (last_over_time(etcd_swift_cluster_member[1d]) and on (server_id) last_over_time(etcd_server_id{job="etcd"}[1d])))
        eval_time: 4m
        exp_samples:
          - {labels: 'ALERTS{alertname="etcdProxyWithoutMembers", alertstate="firing", instance="p", job="proxy", severity="critical"}', value: 1}

  - name: everything is slow
    interval: 1m
    input_series:
      - {series: 'grpc_server_handling_seconds_bucket{job="etcd", instance="a", grpc_service="KV", grpc_method="Put", grpc_type="unary", le="0.1"}', values: 0x60}
      - {series: 'grpc_server_handling_seconds_bucket{job="etcd", instance="a", grpc_service="KV", grpc_method="Put", grpc_type="unary", le="0.25"}', values: 0+9x60}
      - {series: 'grpc_server_handling_seconds_bucket{job="etcd", instance="a", grpc_service="KV", grpc_method="Put", grpc_type="unary", le="+Inf"}', values: 0+9x60}
      - {series: 'grpc_server_handling_seconds_bucket{job="etcd", instance="a", grpc_service="Lock", grpc_method="Lock", grpc_type="unary", le="0.1"}', values: 0x60}
      - {series: 'grpc_server_handling_seconds_bucket{job="etcd", instance="a", grpc_service="Lock", grpc_method="Lock", grpc_type="unary", le="0.25"}', values: 0+9x60}
      - {series: 'grpc_server_handling_seconds_bucket{job="etcd", instance="a", grpc_service="Lock", grpc_method="Lock", grpc_type="unary", le="+Inf"}', values: 0+9x60}
      - {series: 'etcd_network_peer_round_trip_time_seconds_bucket{job="etcd", instance="a", To="b", le="0.1"}', values: 0x60}
      - {series: 'etcd_network_peer_round_trip_time_seconds_bucket{job="etcd", instance="a", To="b", le="0.2"}', values: 0+9x60}
      - {series: 'etcd_network_peer_round_trip_time_seconds_bucket{job="etcd", instance="a", To="b", le="+Inf"}', values: 0+9x60}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{job="etcd", instance="a", le="1.024"}', values: 0x60}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{job="etcd", instance="a", le="2.048"}', values: 0+9x60}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{job="etcd", instance="a", le="+Inf"}', values: 0+9x60}
      - {series: 'etcd_disk_backend_commit_duration_seconds_bucket{job="etcd", instance="a", le="0.256"}', values: 0x60}
      - {series: 'etcd_disk_backend_commit_duration_seconds_bucket{job="etcd", instance="a", le="0.512"}', values: 0+9x60}
      - {series: 'etcd_disk_backend_commit_duration_seconds_bucket{job="etcd", instance="a", le="+Inf"}', values: 0+9x60}
    promql_expr_test:
      - expr: count by (alertname, severity) (ALERTS{alertstate="firing"})
        eval_time: 30m
        exp_samples:
          - {labels: '{alertname="etcdGRPCRequestsSlow", severity="critical"}', value: 1}
          - {labels: '{alertname="etcdMemberCommunicationSlow", severity="warning"}', value: 1}
          - {labels: '{alertname="etcdHighFsyncDurations", severity="warning"}', value: 1}
          - {labels: '{alertname="etcdHighFsyncDurations", severity="critical"}', value: 1}
          - {labels: '{alertname="etcdHighCommitDurations", severity="warning"}', value: 1}

  - name: failures, little space, and what only this suite measures
    interval: 1m
    input_series:
      - {series: 'etcd_server_leader_changes_seen_total{job="etcd", instance="a"}', values: 0+1x60}
      - {series: 'etcd_server_proposals_failed_total{job="etcd", instance="a"}', values: 0+600x60}
      - {series: 'grpc_server_handled_total{job="etcd", instance="a", grpc_service="KV", grpc_method="Put", grpc_code="OK"}', values: 0+90x60}
      - {series: 'grpc_server_handled_total{job="etcd", instance="a", grpc_service="KV", grpc_method="Put", grpc_code="Unavailable"}', values: 0+10x60}
      - {series: 'etcd_mvcc_db_total_size_in_bytes{job="etcd", instance="a"}', values: 900000000+10000000x60}
      - {series: 'etcd_mvcc_db_total_size_in_use_in_bytes{job="etcd", instance="a"}', values: 100000000x60}
      - {series: 'etcd_server_quota_backend_bytes{job="etcd", instance="a"}', values: 1200000000x60}
      - {series: 'etcd_mvcc_db_total_size_in_bytes{job="etcd", instance="without a quota"}', values: 900000000+10000000x60}
      - {series: 'etcd_server_quota_backend_bytes{job="etcd", instance="without a quota"}', values: -1x60}
      - {series: 'etcd_swift_tls_certificate_expiry_seconds{job="etcd", instance="a", certificate="client"}', values: 259200x60}
      - {series: 'etcd_swift_database_lost{job="etcd", instance="a"}', values: 1x60}
      - {series: 'etcd_swift_rollback_risk{job="etcd", instance="a"}', values: 1x60}
      - {series: 'etcd_swift_tls_files_rejected{job="etcd", instance="a", certificate="client"}', values: 1x60}
      - {series: 'etcd_swift_client_watches{job="etcd", instance="a", client="10.0.0.1"}', values: 60000x60}
      - {series: 'etcd_backup_interval_seconds{job="backup", instance="a"}', values: 3600x60}
      - {series: 'etcd_backup_age_seconds{job="backup", instance="a"}', values: 8000x60}
    promql_expr_test:
      - expr: count by (alertname, severity) (ALERTS{alertstate="firing"})
        eval_time: 55m
        exp_samples:
          - {labels: '{alertname="etcdHighNumberOfLeaderChanges", severity="warning"}', value: 1}
          - {labels: '{alertname="etcdHighNumberOfFailedProposals", severity="warning"}', value: 1}
          - {labels: '{alertname="etcdHighNumberOfFailedGRPCRequests", severity="warning"}', value: 1}
          - {labels: '{alertname="etcdHighNumberOfFailedGRPCRequests", severity="critical"}', value: 1}
          - {labels: '{alertname="etcdDatabaseQuotaLowSpace", severity="critical"}', value: 1}
          - {labels: '{alertname="etcdExcessiveDatabaseGrowth", severity="warning"}', value: 1}
          - {labels: '{alertname="etcdDatabaseHighFragmentationRatio", severity="warning"}', value: 1}
          - {labels: '{alertname="etcdDatabaseLost", severity="critical"}', value: 1}
          - {labels: '{alertname="etcdCertificateExpires", severity="warning"}', value: 1}
          - {labels: '{alertname="etcdCertificateFilesRejected", severity="warning"}', value: 1}
          - {labels: '{alertname="etcdRollbackAtRisk", severity="warning"}', value: 1}
          - {labels: '{alertname="etcdClientWithManyWatches", severity="warning"}', value: 1}
          - {labels: '{alertname="etcdBackupTooOld", severity="critical"}', value: 1}

  - name: after a compaction the file counts towards the quota only in a Go member
    interval: 1m
    input_series:
      - {series: 'etcd_swift_backend_quota_used_bytes{job="etcd", instance="ours"}', values: 600x30}
      - {series: 'etcd_swift_backend_quota_used_bytes{job="etcd", instance="full"}', values: 990x30}
      - {series: 'etcd_mvcc_db_total_size_in_bytes{job="etcd", instance="ours"}', values: 1010x30}
      - {series: 'etcd_mvcc_db_total_size_in_bytes{job="etcd", instance="full"}', values: 1010x30}
      - {series: 'etcd_mvcc_db_total_size_in_bytes{job="etcd", instance="go"}', values: 1010x30}
      - {series: 'etcd_mvcc_db_total_size_in_use_in_bytes{job="etcd", instance="ours"}', values: 600x30}
      - {series: 'etcd_mvcc_db_total_size_in_use_in_bytes{job="etcd", instance="full"}', values: 990x30}
      - {series: 'etcd_mvcc_db_total_size_in_use_in_bytes{job="etcd", instance="go"}', values: 600x30}
      - {series: 'etcd_server_quota_backend_bytes{job="etcd", instance="ours"}', values: 1000x30}
      - {series: 'etcd_server_quota_backend_bytes{job="etcd", instance="full"}', values: 1000x30}
      - {series: 'etcd_server_quota_backend_bytes{job="etcd", instance="go"}', values: 1000x30}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="etcdDatabaseQuotaLowSpace", instance="full"}', value: 1}
          - {labels: '{alertname="etcdDatabaseQuotaLowSpace", instance="go"}', value: 1}
          - {labels: '{alertname="etcdExcessiveDatabaseGrowth", instance="go"}', value: 1}

  - name: one member stalls, began with other data and drops log lines, and another has dropped some long ago
    interval: 1m
    input_series:
      - {series: 'etcd_swift_disk_stalled{job="etcd", instance="a"}', values: 1x30}
      - {series: 'etcd_swift_disk_stalled{job="etcd", instance="b"}', values: 0x30}
      - {series: 'etcd_swift_disk_nearly_full{job="etcd", instance="a"}', values: 1x30}
      - {series: 'etcd_swift_disk_nearly_full{job="etcd", instance="b"}', values: 0x30}
      - {series: 'etcd_swift_members_of_other_origin{job="etcd", instance="a"}', values: 2x30}
      - {series: 'etcd_swift_members_of_other_origin{job="etcd", instance="b"}', values: 0x30}
      - {series: 'etcd_swift_log_lines_dropped_total{job="etcd", instance="a"}', values: 0+5x30}
      - {series: 'etcd_swift_log_lines_dropped_total{job="etcd", instance="b"}', values: 0 7x29}
    promql_expr_test:
      - expr: count by (alertname, instance, severity) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="etcdDiskStalled", instance="a", severity="critical"}', value: 1}
          - {labels: '{alertname="etcdDiskNearlyFull", instance="a", severity="critical"}', value: 1}
          - {labels: '{alertname="etcdMembersOfOtherOrigin", instance="a", severity="critical"}', value: 1}
          - {labels: '{alertname="etcdLogLinesDropped", instance="a", severity="warning"}', value: 1}

  - name: a service for backups has ended, and another has moved
    interval: 1m
    input_series:
      - {series: 'etcd_backup_interval_seconds{job="ended", instance="a"}', values: 3600x10}
      - {series: 'etcd_backup_interval_seconds{job="moved", instance="a"}', values: 3600x10}
      - {series: 'etcd_backup_interval_seconds{job="moved", instance="b"}', values: _x10 3600x60}
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"} unless on (job) last_over_time(etcd_server_id{job!="etcd"}[1d]) unless on (job, instance) (last_over_time(etcd_swift_cluster_member[1d]) unless on (job, instance) (last_over_time(etcd_swift_cluster_member[1d]) and on (server_id) last_over_time(etcd_server_id{job="etcd"}[1d])))
        eval_time: 40m
        exp_samples:
          - {labels: 'ALERTS{alertname="etcdBackupServiceMissing", alertstate="firing", job="ended", severity="critical"}', value: 1}

  - name: one member reports split brain
    interval: 1m
    input_series:
      - {series: 'etcd_swift_split_brain{job="etcd", instance="a"}', values: 1x5}
      - {series: 'etcd_swift_split_brain{job="etcd", instance="b"}', values: 0x5}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 1m
        exp_samples:
          - {labels: '{alertname="etcdSplitBrain", instance="a"}', value: 1}

  - name: one member is fenced, and one serves
    interval: 1m
    input_series:
      - {series: 'etcd_swift_status{job="etcd", instance="a", status="fenced"}', values: 1x5}
      - {series: 'etcd_swift_status{job="etcd", instance="b", status="fenced"}', values: 0x5}
      - {series: 'etcd_swift_status{job="etcd", instance="b", status="serving"}', values: 1x5}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 3m
        exp_samples:
          - {labels: '{alertname="etcdMemberFenced", instance="a"}', value: 1}

  - name: one recorder is behind, two have a new gap, and one has caught up and had a gap long ago
    interval: 1m
    input_series:
      - {series: 'etcd_backup_changes_lag_seconds{instance="behind"}', values: 0x80 0+60x20}
      - {series: 'etcd_backup_changes_lag_seconds{instance="well"}', values: 0+60x20 3x80}
      - {series: 'etcd_backup_changes_gaps_total{instance="behind"}', values: 0x100}
      - {series: 'etcd_backup_changes_gaps_total{instance="well"}', values: 0x10 1x90}
      - {series: 'etcd_backup_changes_gaps_total{instance="running"}', values: 0x80 1x20}
      - {series: 'etcd_backup_changes_gaps_total{instance="started"}', values: _x80 1x20}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 95m
        exp_samples:
          - {labels: '{alertname="etcdBackupChangesBehind", instance="behind"}', value: 1}
          - {labels: '{alertname="etcdBackupChangesGap", instance="running"}', value: 1}
          - {labels: '{alertname="etcdBackupChangesGap", instance="started"}', value: 1}

  - name: one resource of confd keeps failing, one fails now and then, and one has recovered
    interval: 1m
    input_series:
      - {series: 'confd_template_process_total{instance="a", dest="/failing", status="error"}', values: 0+6x30}
      - {series: 'confd_template_process_total{instance="a", dest="/failing", status="success"}', values: 3x30}
      - {series: 'confd_template_process_total{instance="a", dest="/busy", status="error"}', values: 0+1x30}
      - {series: 'confd_template_process_total{instance="a", dest="/busy", status="success"}', values: 0+9x30}
      - {series: 'confd_template_process_total{instance="a", dest="/recovered", status="error"}', values: 0+6x12 72x17}
    promql_expr_test:
      - expr: count by (alertname, dest) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="etcdConfdResourceFailing", dest="/failing"}', value: 1}

  - name: one metad has lost the cluster, one has never reached it, and one is up to date
    interval: 1m
    input_series:
      - {series: 'etcd_metad_age_seconds{instance="lost"}', values: 0+60x30}
      - {series: 'etcd_metad_loaded{instance="lost"}', values: 1x30}
      - {series: 'etcd_metad_loaded{instance="never"}', values: 0x30}
      - {series: 'etcd_metad_age_seconds{instance="well"}', values: 2x30}
      - {series: 'etcd_metad_loaded{instance="well"}', values: 1x30}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="etcdMetadDataOld", instance="lost"}', value: 1}
          - {labels: '{alertname="etcdMetadDataOld", instance="never"}', value: 1}

  - name: three voters and three standbys are well
    interval: 1m
    input_series:
      - {series: 'etcd_network_known_peers{job="etcd", instance="a", Remote="b"}', values: 1x30}
      - {series: 'etcd_network_known_peers{job="etcd", instance="a", Remote="c"}', values: 1x30}
      - {series: 'etcd_network_known_peers{job="etcd", instance="a", Remote="d"}', values: 1x30}
      - {series: 'etcd_network_known_peers{job="etcd", instance="a", Remote="e"}', values: 1x30}
      - {series: 'etcd_network_known_peers{job="etcd", instance="a", Remote="f"}', values: 1x30}
      - {series: 'up{job="etcd", instance="a"}', values: 1x30}
      - {series: 'up{job="etcd", instance="b"}', values: 1x30}
      - {series: 'up{job="etcd", instance="c"}', values: 1x30}
      - {series: 'up{job="etcd", instance="d"}', values: 1x30}
      - {series: 'up{job="etcd", instance="e"}', values: 1x30}
      - {series: 'up{job="etcd", instance="f"}', values: 1x30}
      - {series: 'etcd_server_has_leader{job="etcd", instance="a"}', values: 1x30}
      - {series: 'etcd_server_is_learner{job="etcd", instance="a"}', values: 0x30}
      - {series: 'etcd_server_has_leader{job="etcd", instance="b"}', values: 1x30}
      - {series: 'etcd_server_is_learner{job="etcd", instance="b"}', values: 0x30}
      - {series: 'etcd_server_has_leader{job="etcd", instance="c"}', values: 1x30}
      - {series: 'etcd_server_is_learner{job="etcd", instance="c"}', values: 0x30}
      - {series: 'etcd_server_has_leader{job="etcd", instance="d"}', values: 1x30}
      - {series: 'etcd_server_is_learner{job="etcd", instance="d"}', values: 1x30}
      - {series: 'etcd_server_id{job="etcd", instance="d", server_id="d"}', values: 1x30}
      - {series: 'etcd_server_has_leader{job="etcd", instance="e"}', values: 1x30}
      - {series: 'etcd_server_is_learner{job="etcd", instance="e"}', values: 1x30}
      - {series: 'etcd_server_id{job="etcd", instance="e", server_id="e"}', values: 1x30}
      - {series: 'etcd_server_has_leader{job="etcd", instance="f"}', values: 1x30}
      - {series: 'etcd_server_is_learner{job="etcd", instance="f"}', values: 1x30}
      - {series: 'etcd_server_id{job="etcd", instance="f", server_id="f"}', values: 1x30}
      - {series: 'etcd_swift_standby_connected{job="etcd", instance="a", To="d"}', values: 1x30}
      - {series: 'etcd_swift_standby_connected{job="etcd", instance="a", To="e"}', values: 1x30}
      - {series: 'etcd_swift_standby_connected{job="etcd", instance="a", To="f"}', values: 1x30}
    promql_expr_test:
      - expr: job:etcd_tolerated_failures:count
        eval_time: 10m
        exp_samples: [{labels: 'job:etcd_tolerated_failures:count{job="etcd"}', value: 1}]
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples: []

  - name: the site of the standby is lost, which costs no quorum
    interval: 1m
    input_series:
      - {series: 'etcd_network_known_peers{job="etcd", instance="a", Remote="b"}', values: 1x30}
      - {series: 'etcd_network_known_peers{job="etcd", instance="a", Remote="c"}', values: 1x30}
      - {series: 'etcd_network_known_peers{job="etcd", instance="a", Remote="d"}', values: 1x30}
      - {series: 'etcd_network_known_peers{job="etcd", instance="a", Remote="e"}', values: 1x30}
      - {series: 'etcd_network_known_peers{job="etcd", instance="a", Remote="f"}', values: 1x30}
      - {series: 'up{job="etcd", instance="a"}', values: 1x30}
      - {series: 'up{job="etcd", instance="b"}', values: 1x30}
      - {series: 'up{job="etcd", instance="c"}', values: 1x30}
      - {series: 'up{job="etcd", instance="d"}', values: 0x30}
      - {series: 'up{job="etcd", instance="e"}', values: 0x30}
      - {series: 'up{job="etcd", instance="f"}', values: 0x30}
      - {series: 'etcd_server_has_leader{job="etcd", instance="a"}', values: 1x30}
      - {series: 'etcd_server_is_learner{job="etcd", instance="a"}', values: 0x30}
      - {series: 'etcd_server_has_leader{job="etcd", instance="b"}', values: 1x30}
      - {series: 'etcd_server_is_learner{job="etcd", instance="b"}', values: 0x30}
      - {series: 'etcd_server_has_leader{job="etcd", instance="c"}', values: 1x30}
      - {series: 'etcd_server_is_learner{job="etcd", instance="c"}', values: 0x30}
      - {series: 'etcd_swift_standby_connected{job="etcd", instance="a", To="d"}', values: 0x30}
      - {series: 'etcd_swift_standby_connected{job="etcd", instance="a", To="e"}', values: 0x30}
      - {series: 'etcd_swift_standby_connected{job="etcd", instance="a", To="f"}', values: 0x30}
    promql_expr_test:
      - expr: job:etcd_tolerated_failures:count
        eval_time: 10m
        exp_samples: [{labels: 'job:etcd_tolerated_failures:count{job="etcd"}', value: 1}]
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples:
          - {labels: '{alertname="etcdStandbyBehind"}', value: 3}

  - name: two voters are down, and the standbys do not make up for them
    interval: 1m
    input_series:
      - {series: 'etcd_network_known_peers{job="etcd", instance="a", Remote="b"}', values: 1x30}
      - {series: 'etcd_network_known_peers{job="etcd", instance="a", Remote="c"}', values: 1x30}
      - {series: 'etcd_network_known_peers{job="etcd", instance="a", Remote="d"}', values: 1x30}
      - {series: 'etcd_network_known_peers{job="etcd", instance="a", Remote="e"}', values: 1x30}
      - {series: 'etcd_network_known_peers{job="etcd", instance="a", Remote="f"}', values: 1x30}
      - {series: 'up{job="etcd", instance="a"}', values: 1x30}
      - {series: 'up{job="etcd", instance="b"}', values: 0x30}
      - {series: 'up{job="etcd", instance="c"}', values: 0x30}
      - {series: 'up{job="etcd", instance="d"}', values: 1x30}
      - {series: 'up{job="etcd", instance="e"}', values: 1x30}
      - {series: 'up{job="etcd", instance="f"}', values: 1x30}
      - {series: 'etcd_server_has_leader{job="etcd", instance="a"}', values: 0x30}
      - {series: 'etcd_server_is_learner{job="etcd", instance="a"}', values: 0x30}
      - {series: 'etcd_server_has_leader{job="etcd", instance="d"}', values: 0x30}
      - {series: 'etcd_server_is_learner{job="etcd", instance="d"}', values: 1x30}
      - {series: 'etcd_server_id{job="etcd", instance="d", server_id="d"}', values: 1x30}
      - {series: 'etcd_server_has_leader{job="etcd", instance="e"}', values: 0x30}
      - {series: 'etcd_server_is_learner{job="etcd", instance="e"}', values: 1x30}
      - {series: 'etcd_server_id{job="etcd", instance="e", server_id="e"}', values: 1x30}
      - {series: 'etcd_server_has_leader{job="etcd", instance="f"}', values: 0x30}
      - {series: 'etcd_server_is_learner{job="etcd", instance="f"}', values: 1x30}
      - {series: 'etcd_server_id{job="etcd", instance="f", server_id="f"}', values: 1x30}
    promql_expr_test:
      - expr: job:etcd_tolerated_failures:count
        eval_time: 10m
        exp_samples: [{labels: 'job:etcd_tolerated_failures:count{job="etcd"}', value: -2}]
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples:
          - {labels: '{alertname="etcdInsufficientMembers"}', value: 1}
          - {labels: '{alertname="etcdNoLeader"}', value: 4}

  # The leadership goes from a to b in the eighth minute.
  - name: one standby lags, one is silent, one has caught up, and one member is shut out
    interval: 1m
    input_series:
      - {series: 'etcd_swift_standby_connected{job="etcd", instance="a", To="silent"}', values: 0x7 stale}
      - {series: 'etcd_swift_standby_connected{job="etcd", instance="b", To="silent"}', values: _x8 0x20}
      - {series: 'etcd_swift_standby_connected{job="etcd", instance="b", To="slow"}', values: 1x30}
      - {series: 'etcd_swift_standby_connected{job="etcd", instance="b", To="well"}', values: 1x30}
      - {series: 'etcd_swift_standby_lag_seconds{job="etcd", instance="b", To="slow"}', values: 45x30}
      - {series: 'etcd_swift_standby_lag_seconds{job="etcd", instance="b", To="well"}', values: 45x7 0.01x20}
      - {series: 'etcd_swift_standby_lag_revisions{job="etcd", instance="b", To="slow"}', values: 1200000x30}
      - {series: 'etcd_swift_standby_lag_revisions{job="etcd", instance="b", To="well"}', values: 500x30}
      - {series: 'etcd_swift_shut_out{job="etcd", instance="b"}', values: 0x30}
      - {series: 'etcd_swift_shut_out{job="etcd", instance="old"}', values: 1x30}
    alert_rule_test:
      - {eval_time: 4m, alertname: etcdStandbyBehind}
      - eval_time: 10m
        alertname: etcdStandbyBehind
        exp_alerts:
          - exp_labels: {job: etcd, To: silent, severity: warning}
            exp_annotations:
              summary: the standby silent of etcd does not follow the leader
              action: &behind >-
                A forced failover may lose the writes that the standby has not received. `etcdctl cluster status` shows whether the standby is down,
                slow or fenced. Check its network link and its disk.
          - exp_labels: {job: etcd, To: slow, severity: warning}
            exp_annotations: {summary: the standby slow of etcd is 45s and 1200000 revisions behind, action: *behind}
    promql_expr_test:
      - expr: count by (instance, severity) (ALERTS{alertname="etcdMemberShutOut", alertstate="firing"})
        eval_time: 10m
        exp_samples:
          - {labels: '{instance="old", severity="warning"}', value: 1}

  - name: failing backups and alarms are reported soon, with the member's name, and only for the selected cluster
    interval: 1m
    input_series:
      - {series: 'etcd_server_id{job="etcd", instance="a", server_id="1"}', values: 1x30}
      - {series: 'etcd_server_id{job="etcd-other", instance="o", server_id="2"}', values: 1x30}
      - {series: 'etcd_debugging_server_alarms{job="etcd", instance="a", server_id="1", alarm_type="CORRUPT"}', values: 1x30}
      - {series: 'etcd_debugging_server_alarms{job="etcd-other", instance="o", server_id="2", alarm_type="NOSPACE"}', values: 1x30}
      - {series: 'etcd_backup_failing{job="backup", instance="ours"}', values: 1x30}
      - {series: 'etcd_swift_cluster_member{job="backup", instance="ours", server_id="1"}', values: 1x30}
      - {series: 'etcd_backup_failing{job="backup", instance="theirs"}', values: 1x30}
      - {series: 'etcd_swift_cluster_member{job="backup", instance="theirs", server_id="2"}', values: 1x30}
      - {series: 'etcd_backup_failures_total{job="backup", instance="once", reason="storage"}', values: 0 1x30}
      - {series: 'etcd_backup_interval_seconds{job="backup", instance="ours"}', values: 3600x30}
      - {series: 'etcd_backup_interval_seconds{job="backup", instance="dead"}', values: 3600 stale}
      - {series: 'up{job="backup", instance="dead"}', values: 1 0x30}
    promql_expr_test:
      - expr: count by (alertname, job, instance) (ALERTS{alertstate="firing"} unless on (job) last_over_time(etcd_server_id{job!="etcd"}[1d]) unless on (job, instance) (last_over_time(etcd_swift_cluster_member[1d]) unless on (job, instance) (last_over_time(etcd_swift_cluster_member[1d]) and on (server_id) last_over_time(etcd_server_id{job="etcd"}[1d]))))
        eval_time: 14m
        exp_samples:
          - {labels: '{alertname="etcdCorruptAlarm", job="etcd"}', value: 1}
          - {labels: '{alertname="etcdBackupFailing", job="backup", instance="ours"}', value: 1}
          - {labels: '{alertname="etcdBackupServiceDown", job="backup", instance="dead"}', value: 1}
    alert_rule_test:
      - eval_time: 5m
        alertname: etcdNoSpaceAlarm
        exp_alerts:
          - exp_labels: {job: etcd-other, server_id: "2", severity: critical}
            exp_annotations:
              summary: etcd-other rejects writes because of the alarm NOSPACE for member 2 at o
              action: Run `etcdctl doctor`, which shows what uses the space. See docs/guide/recovery.md#no-space.

  - name: a member that waits to be added is no voter
    interval: 1m
    input_series:
      - {series: 'up{job="etcd", instance="a"}', values: 1x30}
      - {series: 'up{job="etcd", instance="b"}', values: 0x30}
      - {series: 'up{job="etcd", instance="c"}', values: 0x30}
      - {series: 'up{job="etcd", instance="waiting"}', values: 1x30}
      - {series: 'etcd_server_has_leader{job="etcd", instance="a"}', values: 0x30}
    alert_rule_test:
      - eval_time: 10m
        alertname: etcdInsufficientMembers
        exp_alerts:
          - exp_labels: {job: etcd, severity: critical}
            exp_annotations:
              summary: "only 1 voter(s) of etcd are up: the cluster cannot accept writes; b is down; c is down"
              action: Start the missing members. Restore a snapshot only if a majority of the members is permanently lost. See docs/guide/recovery.md#no-leader.
