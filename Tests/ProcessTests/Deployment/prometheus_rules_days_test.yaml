# For `promtool test rules`: cases that span days. promtool evaluates all rules at each interval, so this file has a long one.
rule_files: [../../../Configs/prometheus-rules.yaml]
evaluation_interval: 1h
group_eval_order: [etcd-quorum, etcd, etcd-swift]
tests:
  - name: one cluster has lost data today, one two days ago, and one never
    interval: 1m
    input_series:
      - {series: 'etcd_backup_history_break_timestamp_seconds{instance="today"}', values: 0x2800 168000x200}
      - {series: 'etcd_backup_history_break_timestamp_seconds{instance="earlier"}', values: 60x3000}
      - {series: 'etcd_backup_history_break_timestamp_seconds{instance="never"}', values: 0x3000}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 49h
        exp_samples:
          - {labels: '{alertname="etcdBackupHistoryBroken", instance="today"}', value: 1}
