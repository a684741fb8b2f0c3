# Alert rules for Prometheus, for members of this suite and of the official etcd alike. The alerts have the names of etcd's own rules, so that
# routes and silences fit both. They expect that the name of the scrape job contains "etcd".
# `make references` writes docs/reference/alerts.md from the annotations.
#
#     scrape_configs:
#       - job_name: etcd
#         static_configs: [{targets: ["10.0.0.1:2379", "10.0.0.2:2379", "10.0.0.3:2379"]}]
groups:
  # What the dashboard (grafana/etcd.json) begins with.
  - name: etcd-quorum
    rules:
      # A learner that is down cannot report its role, so this rule remembers it by member id (To) for as long as the others list that member.
      # A standby gets 0: the leader names it anyway, and a forced failover can make it a voter while it is down.
      - record: member_job:etcd_is_learner:last
        expr: |
          0 * group by (job, To) (etcd_swift_standby_connected{job=~".*etcd.*"})
          or max by (job, To) (label_replace(etcd_server_id * ignoring (server_id) group_left etcd_server_is_learner{job=~".*etcd.*"}, "To", "$1", "server_id", "(.+)"))
          or max by (job, To) (last_over_time(member_job:etcd_is_learner:last[1d]))
            and on (job, To) label_replace(etcd_network_known_peers, "To", "$1", "Remote", "(.+)")

      # Each running member knows all the others. Subtract the running learners, and the learners and standbys that are down or fenced.
      - record: job:etcd_voters:count
        expr: |
          1 + (max by (job) (count by (job, instance) (etcd_network_known_peers{job=~".*etcd.*"})) or 0 * max by (job) (etcd_server_has_leader{job=~".*etcd.*"}))
          - sum by (job) (
            etcd_server_is_learner{job=~".*etcd.*"}
            or group by (job, To) (etcd_swift_standby_connected{job=~".*etcd.*"} or member_job:etcd_is_learner:last == 1)
              unless on (job, To) label_replace(etcd_server_id and on (job, instance) etcd_server_is_learner == 1, "To", "$1", "server_id", "(.+)")
          )

      - record: job:etcd_tolerated_failures:count
        expr: |
          sum by (job) (etcd_server_has_leader{job=~".*etcd.*"} * (1 - etcd_server_is_learner{job=~".*etcd.*"}))
          - floor(job:etcd_voters:count / 2) - 1

      - alert: etcdNextFailureStopsWrites
        expr: job:etcd_tolerated_failures:count == 0 and job:etcd_voters:count > 2
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: >-
            {{ $labels.job }} will stop accepting writes if one more member fails
            {{- range printf "up{job=%q} == 0" $labels.job | query | sortByLabel "instance" }}; {{ .Labels.instance }} is down{{ end }}
          action: Do not restart or upgrade any running member. Find the missing member with `etcdctl cluster status`, and start or replace it.

  - name: etcd
    rules:
      - alert: etcdMembersDown
        expr: |
          sum by (job) (up{job=~".*etcd.*"} == bool 0) > 0
          or
          count by (job) (sum by (job, To) (rate(etcd_network_peer_sent_failures_total{job=~".*etcd.*"}[2m])) > 0.01) > 0
        for: 20m
        labels: {severity: warning}
        annotations:
          summary: >-
            {{ $value }} member(s) of {{ $labels.job }} are down, or the others cannot reach them
            {{- range printf "up{job=%q} == 0" $labels.job | query | sortByLabel "instance" }}; {{ .Labels.instance }} is down{{ end }}
            {{- range printf "sum by (To) (rate(etcd_network_peer_sent_failures_total{job=%q}[2m])) > 0.01" $labels.job | query }}; member
            {{ .Labels.To }} cannot be reached{{ end }}
          action: Read the log of the member that is down, and start the member. If its disk is lost, see docs/guide/recovery.md#replace-a-member.

      # A target that is down keeps its last role for a day. One that answers without a member's metrics is waiting to be added.
      - record: instance:etcd_voter:up
        expr: |
          up{job=~".*etcd.*"}
          unless on (job, instance) last_over_time(etcd_server_is_learner[1d]) == 1
          unless on (job, instance) (
            max_over_time(up{job=~".*etcd.*"}[1d]) == 1
            and on (job) last_over_time(etcd_server_has_leader[1d])
            unless on (job, instance) last_over_time(etcd_server_has_leader[1d])
          )

      # Where members list their peers, a majority of voters with a leader overrules the targets.
      - alert: etcdInsufficientMembers
        expr: |
          sum by (job) (instance:etcd_voter:up) < (count by (job) (instance:etcd_voter:up) + 1) / 2
          unless on (job) (job:etcd_tolerated_failures:count >= 0 and on (job) etcd_network_known_peers)
        for: 3m
        labels: {severity: critical}
        annotations:
          summary: >-
            only {{ $value }} voter(s) of {{ $labels.job }} are up: the cluster cannot accept writes
            {{- range printf "up{job=%q} == 0" $labels.job | query | sortByLabel "instance" }}; {{ .Labels.instance }} is down{{ end }}
          action: Start the missing members. Restore a snapshot only if a majority of the members is permanently lost. See docs/guide/recovery.md#no-leader.

      - alert: etcdNoLeader
        expr: etcd_server_has_leader{job=~".*etcd.*"} == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} of {{ $labels.job }} has no leader"
          action: >-
            If the other members have a leader, check the peer certificates and this member's connections to them on port 2380. Otherwise see
            docs/guide/recovery.md#no-leader.

      # Every member reports every alarm, with the ID of the member that it is about.
      - alert: etcdCorruptAlarm
        expr: max by (job, server_id) (etcd_debugging_server_alarms{job=~".*etcd.*", alarm_type="CORRUPT"}) == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: >-
            {{ $labels.job }} rejects writes because of the alarm CORRUPT for member {{ $labels.server_id }}
            {{- range printf "etcd_server_id{job=%q, server_id=%q}" $labels.job $labels.server_id | query }} at {{ .Labels.instance }}{{ end }}
          action: Run `etcdctl doctor`, which shows whose data differs. Do not disarm the alarm before you have replaced that member.

      - alert: etcdNoSpaceAlarm
        expr: max by (job, server_id) (etcd_debugging_server_alarms{job=~".*etcd.*", alarm_type="NOSPACE"}) == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: >-
            {{ $labels.job }} rejects writes because of the alarm NOSPACE for member {{ $labels.server_id }}
            {{- range printf "etcd_server_id{job=%q, server_id=%q}" $labels.job $labels.server_id | query }} at {{ .Labels.instance }}{{ end }}
          action: Run `etcdctl doctor`, which shows what uses the space. See docs/guide/recovery.md#no-space.

      - alert: etcdHighNumberOfLeaderChanges
        expr: max by (job) (increase(etcd_server_leader_changes_seen_total{job=~".*etcd.*"}[15m])) >= 4
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }} has changed its leader {{ $value | humanize }} times in 15 minutes"
          action: Look for members that restart, slow disks, packet loss and CPU throttling. Then see docs/guide/failover.md#choose-the-election-timeout.

      - alert: etcdHighNumberOfFailedGRPCRequests
        expr: |
          100 * sum by (job, instance, grpc_service, grpc_method) (rate(grpc_server_handled_total{job=~".*etcd.*", grpc_code=~"Unknown|FailedPrecondition|ResourceExhausted|Internal|Unavailable|DataLoss|DeadlineExceeded"}[5m]))
          / sum by (job, instance, grpc_service, grpc_method) (rate(grpc_server_handled_total{job=~".*etcd.*"}[5m]))
          > 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value | humanize }}% of {{ $labels.grpc_method }} calls fail on {{ $labels.instance }}"
          action: >-
            Look at `grpc_code` in `grpc_server_handled_total`. For `Unavailable`, check the leader. `ResourceExhausted` means that the database is
            full or another limit was reached (docs/reference/resources.md). `FailedPrecondition` often means that a prefix quota was reached.

      - alert: etcdHighNumberOfFailedGRPCRequests
        expr: |
          100 * sum by (job, instance, grpc_service, grpc_method) (rate(grpc_server_handled_total{job=~".*etcd.*", grpc_code=~"Unknown|FailedPrecondition|ResourceExhausted|Internal|Unavailable|DataLoss|DeadlineExceeded"}[5m]))
          / sum by (job, instance, grpc_service, grpc_method) (rate(grpc_server_handled_total{job=~".*etcd.*"}[5m]))
          > 5
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value | humanize }}% of {{ $labels.grpc_method }} calls fail on {{ $labels.instance }}"
          action: >-
            Look at `grpc_code` in `grpc_server_handled_total`. For `Unavailable`, check the leader. `ResourceExhausted` means that the database is
            full or another limit was reached (docs/reference/resources.md). `FailedPrecondition` often means that a prefix quota was reached.

      # Needs --metrics=extensive. Lock and Campaign wait for others by design.
      - alert: etcdGRPCRequestsSlow
        expr: |
          histogram_quantile(0.99, sum by (job, instance, grpc_service, grpc_method, le) (
            rate(grpc_server_handling_seconds_bucket{job=~".*etcd.*", grpc_method!~"Defragment|Lock|Campaign", grpc_type="unary"}[5m])
          )) > 0.15
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: "1% of {{ $labels.grpc_method }} calls take {{ $value | humanizeDuration }} or more on {{ $labels.instance }}"
          action: >-
            Search the log for `apply request took too long` and `request stats`, which show the keys involved. `etcdctl top` identifies the client.
            This rule needs `--metrics=extensive`.

      - alert: etcdMemberCommunicationSlow
        expr: histogram_quantile(0.99, rate(etcd_network_peer_round_trip_time_seconds_bucket{job=~".*etcd.*"}[5m])) > 0.15
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "the round-trip time from {{ $labels.instance }} to member {{ $labels.To }} is {{ $value | humanizeDuration }}"
          action: Check the network and the CPU load of both members. If they are far apart, see docs/guide/failover.md#choose-the-election-timeout.

      - alert: etcdHighNumberOfFailedProposals
        expr: rate(etcd_server_proposals_failed_total{job=~".*etcd.*"}[15m]) > 5
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value | humanize }} writes per second on {{ $labels.instance }} are not committed in time"
          action: Look for elections and slow disks, and see docs/reference/failover-details.md#partial-failures.

      - alert: etcdHighFsyncDurations
        expr: histogram_quantile(0.99, rate(etcd_disk_wal_fsync_duration_seconds_bucket{job=~".*etcd.*"}[5m])) > 0.5
        for: 10m
        labels: {severity: warning}
        annotations: &sync
          summary: "the disk of {{ $labels.instance }} takes {{ $value | humanizeDuration }} for a sync"
          action: Find what else uses the disk, or put the write-ahead log on a dedicated disk with `--wal-dir`.

      - alert: etcdHighFsyncDurations
        expr: histogram_quantile(0.99, rate(etcd_disk_wal_fsync_duration_seconds_bucket{job=~".*etcd.*"}[5m])) > 1
        for: 10m
        labels: {severity: critical}
        annotations: *sync

      - alert: etcdHighCommitDurations
        expr: histogram_quantile(0.99, rate(etcd_disk_backend_commit_duration_seconds_bucket{job=~".*etcd.*"}[5m])) > 0.25
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} takes {{ $value | humanizeDuration }} to commit to its database"
          action: Find what else uses the disk of the data directory, or move the directory to a faster disk.

      # Our members report what counts towards the quota. In upstream members, the whole file does.
      - alert: etcdDatabaseQuotaLowSpace
        expr: |
          100 * (
            last_over_time(etcd_swift_backend_quota_used_bytes{job=~".*etcd.*"}[5m])
            or last_over_time(etcd_mvcc_db_total_size_in_bytes{job=~".*etcd.*"}[5m])
          )
          / (last_over_time(etcd_server_quota_backend_bytes{job=~".*etcd.*"}[5m]) > 0) > 95
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: "the database of {{ $labels.instance }} has reached {{ $value | humanize }}% of its quota; at 100%, writes are rejected"
          action: >-
            `etcdctl doctor` shows what uses the space. On an upstream member, the quota applies to the whole file, including free space. Raise the
            quota or compact, and delete keys only as a last resort. See docs/guide/recovery.md#no-space.

      - alert: etcdExcessiveDatabaseGrowth
        expr: |
          (
            predict_linear(etcd_swift_backend_quota_used_bytes{job=~".*etcd.*"}[4h], 4 * 3600)
            or predict_linear(etcd_mvcc_db_total_size_in_bytes{job=~".*etcd.*"}[4h], 4 * 3600)
          )
          > (etcd_server_quota_backend_bytes{job=~".*etcd.*"} > 0)
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "the database of {{ $labels.instance }} is growing so fast that writes will be rejected within four hours"
          action: Check that compactions run. `etcdctl du` and `etcdctl top` show which client is writing. To limit that client, see docs/reference/quotas.md.

      - alert: etcdDatabaseHighFragmentationRatio
        expr: |
          last_over_time(etcd_mvcc_db_total_size_in_use_in_bytes{job=~".*etcd.*"}[5m])
          / last_over_time(etcd_mvcc_db_total_size_in_bytes{job=~".*etcd.*"}[5m]) < 0.5
          and etcd_mvcc_db_total_size_in_bytes{job=~".*etcd.*"} > 100 * 1024 * 1024
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "only {{ $value | humanizePercentage }} of the database of {{ $labels.instance }} is in use"
          action: >-
            This is not urgent, because the space is reused. etcd-swift shrinks the file automatically, or logs why it cannot. Upstream etcd needs
            `etcdctl defrag`.

  # What only this suite measures.
  - name: etcd-swift
    rules:
      - alert: etcdProxyWithoutMembers
        expr: etcd_swift_proxy_members_serving == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "the proxy {{ $labels.instance }} cannot find a member that accepts requests"
          action: >-
            The proxy's log gives the reason for each member. If the cluster is healthy, check the proxy's endpoints and certificates
            (docs/guide/proxy.md).

      - alert: etcdBackupFailing
        expr: max by (job, instance) (etcd_backup_failing) == 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "every backup attempt of {{ $labels.instance }} has failed for 10 minutes"
          action: Find the cause with `etcdctl doctor`, or in the log of `etcd-backup`. The service retries automatically.

      # Without any backup the age is infinite.
      - alert: etcdBackupTooOld
        expr: etcd_backup_age_seconds > 2 * etcd_backup_interval_seconds + 600
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "the newest verified backup of {{ $labels.instance }} is {{ $value | humanizeDuration }} old"
          action: >-
            Find the cause in the log or the `/health` endpoint of `etcd-backup`. The service retries automatically. Meanwhile, run `etcdctl snapshot save`.

      # A service that has exited has no age. By job: a container that is replaced may have another address.
      - alert: etcdBackupServiceMissing
        expr: max by (job) (last_over_time(etcd_backup_interval_seconds[7d])) unless max by (job) (etcd_backup_interval_seconds)
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: "no backups are being made: the etcd-backup service of job {{ $labels.job }} has exited, or cannot be reached"
          action: Read the last log lines of `etcd-backup`, and restart the service.

      - alert: etcdBackupServiceDown
        expr: up == 0 and on (job, instance) last_over_time(etcd_backup_interval_seconds[7d]) and on (job) etcd_backup_interval_seconds
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "the etcd-backup service at {{ $labels.instance }} has exited, or cannot be reached; another service of its job still runs"
          action: Read the last log lines of `etcd-backup`, and restart the service.

      - alert: etcdBackupHistoryBroken
        expr: etcd_backup_history_break_timestamp_seconds > 0 and time() - etcd_backup_history_break_timestamp_seconds < 86400
        labels: {severity: critical}
        annotations:
          summary: "the cluster that {{ $labels.instance }} backs up has lost data or was restored"
          action: >-
            After a planned restore, no action is needed. Otherwise restore the last state before the loss, which `etcd-backup fetch` reports. See
            docs/reference/backups-details.md#when-the-cluster-has-lost-data.

      - alert: etcdBackupChangesBehind
        expr: etcd_backup_changes_lag_seconds > 30
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "the continuous backup of {{ $labels.instance }} is {{ $value | humanizeDuration }} behind the cluster"
          action: >-
            The `/health` endpoint of `etcd-backup` shows whether the cluster or the storage is failing. Fix the problem before the next compaction,
            or the backup will have a gap.

      # A service that has just started may find a gap before its first scrape.
      - alert: etcdBackupChangesGap
        expr: |
          increase(etcd_backup_changes_gaps_total[1h]) > 0
            or (etcd_backup_changes_gaps_total > 0 unless etcd_backup_changes_gaps_total offset 1h)
        labels: {severity: warning}
        annotations:
          summary: "the continuous backup of {{ $labels.instance }} has a gap; revisions in the gap cannot be restored"
          action: >-
            The log of `etcd-backup` gives the reason. Check with `etcd-backup list --periods` that a new period has begun; see
            docs/reference/continuous-backups.md#gaps.

      # A resource that fails is tried again within seconds, so its failures keep coming.
      - alert: etcdConfdResourceFailing
        expr: |
          increase(confd_template_process_total{status="error"}[5m]) > 0
            unless ignoring (status) increase(confd_template_process_total{status="success"}[5m]) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot update {{ $labels.dest }}"
          action: The log and the `/ready` endpoint of `etcd-confd` show which step fails. If a command fails, use `--show-command-output` to see why.

      - alert: etcdMetadDataOld
        expr: etcd_metad_age_seconds > 60 or etcd_metad_loaded == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is serving stale metadata, or has not loaded any yet"
          action: >-
            The log of `etcd-metad` shows why it cannot read from the cluster. The service catches up automatically. A restart would discard the data
            that it is still serving.

      - alert: etcdDatabaseLost
        expr: etcd_swift_database_lost{job=~".*etcd.*"} == 1
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has lost its database, and has not received a copy from the leader"
          action: Check that the cluster has a leader and that the member has free disk space. See docs/guide/recovery.md#the-database-file-is-damaged.

      - alert: etcdDiskStalled
        expr: etcd_swift_disk_stalled{job=~".*etcd.*"} == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "the write-ahead log disk of {{ $labels.instance }} is not responding"
          action: Check the disk; a restart does not help. See docs/guide/recovery.md#a-disk-stalls-or-is-slow.

      - alert: etcdDiskNearlyFull
        expr: etcd_swift_disk_nearly_full{job=~".*etcd.*"} == 1
        labels: {severity: critical}
        annotations:
          summary: "the write-ahead log disk of {{ $labels.instance }} is nearly full"
          action: Free disk space before the member exits, but do not delete any write-ahead log files. See docs/guide/recovery.md#no-space.

      - alert: etcdSplitBrain
        expr: etcd_swift_split_brain{job=~".*etcd.*"} == 1
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} and one of its peers serve different histories of the cluster"
          action: Both sides accept writes. Run `etcdctl doctor`, and stop one side. See docs/reference/histories.md#split-brain.

      - alert: etcdMembersOfOtherOrigin
        expr: etcd_swift_members_of_other_origin{job=~".*etcd.*"} > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: >-
            {{ $labels.instance }} rejects {{ $value }} member(s) that started from different data, or that report it as removed or as part of another
            cluster
          action: >-
            Do not delete any data. If the log contains `this member began with`, see
            docs/reference/recovery-details.md#members-were-restored-differently. Otherwise see
            docs/reference/recovery-details.md#a-process-is-left-from-an-earlier-cluster.

      # Only the leader has these series. Without its name, the alert outlasts an election.
      - alert: etcdStandbyBehind
        expr: |
          max by (job, To) (etcd_swift_standby_connected{job=~".*etcd.*"}) == 0
          or max by (job, To) (etcd_swift_standby_lag_seconds{job=~".*etcd.*"}) > 30
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: >-
            the standby {{ $labels.To }} of {{ $labels.job }}
            {{ if eq $value 0.0 }}does not follow the leader{{ else }}is {{ $value | humanizeDuration }}
            {{- range printf "max(etcd_swift_standby_lag_revisions{job=%q, To=%q})" $labels.job $labels.To | query }}
            and {{ .Value | printf "%.0f" }} revisions{{ end }} behind{{ end }}
          action: >-
            A forced failover may lose the writes that the standby has not received. `etcdctl cluster status` shows whether the standby is down, slow
            or fenced. Check its network link and its disk.

      - alert: etcdMemberFenced
        expr: etcd_swift_status{job=~".*etcd.*", status="fenced"} == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} of {{ $labels.job }} is fenced and not serving, because another history of its cluster has taken precedence"
          action: Keep the member's data, and see docs/reference/histories.md#a-member-is-fenced.

      - alert: etcdMemberShutOut
        expr: etcd_swift_shut_out{job=~".*etcd.*"} == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} of {{ $labels.job }} is fenced and not serving after a forced failover to another site"
          action: >-
            Keep the member's data, which may contain the last writes before the failover. Start all members of its site, and let them rejoin
            (docs/reference/sites.md#failback).

      # The proxy and the other services count them too, whatever their job is called.
      - alert: etcdLogLinesDropped
        expr: increase(etcd_swift_log_lines_dropped_total[10m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is dropping log lines"
          action: The log output is blocked, but the process is still serving requests. Check the log collector, or the disk of the log file.

      - alert: etcdCertificateExpires
        expr: etcd_swift_tls_certificate_expiry_seconds{job=~".*etcd.*"} < 14 * 86400
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "the {{ $labels.certificate }} certificate of {{ $labels.instance }} expires in {{ $value | humanizeDuration }}"
          action: >-
            Replace the certificate files; no restart is needed. See docs/guide/security.md#renew-certificates. For the certificates ca and ca-link,
            see docs/guide/machines.md#rotate-the-ca.

      - alert: etcdCertificateFilesRejected
        expr: etcd_swift_tls_files_rejected{job=~".*etcd.*"} == 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot load its changed {{ $labels.certificate }} certificate files and is still using the previous files"
          action: The log says what is wrong. Correct the files before the next restart, or the process will fail to start.

      - alert: etcdRollbackAtRisk
        expr: etcd_swift_rollback_risk{job=~".*etcd.*"} > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "a rollback of {{ $labels.instance }} to upstream etcd is at risk, or not possible"
          action: Run `etcdctl cluster status`, which shows the cause. See docs/guide/upgrades.md#roll-back-a-trial.

      - alert: etcdClientWithManyWatches
        expr: etcd_swift_client_watches{job=~".*etcd.*"} > 50000
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.client }} has {{ $value }} watches open on {{ $labels.instance }}"
          action: The client probably never cancels its watches. Restart the client; `/debug/watches` shows its user name.
