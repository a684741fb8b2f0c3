# Prometheus of compose/monitoring.yml. All programs serve their metrics at port 2381 too, without TLS and inside the project's
# network only, so that this file fits clusters with and without certificates.
global: {scrape_interval: 10s, evaluation_interval: 10s}
rule_files: [/etc/prometheus/rules.yaml]

scrape_configs:
  # The rules expect "etcd" in the job's name.
  - job_name: etcd
    static_configs: [{targets: ["etcd0:2381", "etcd1:2381", "etcd2:2381"]}]
    # The learner may be left out, and the last two are only in sites.yml: a fixed target would be reported as a member that is down.
    dns_sd_configs: [{names: [etcd3, etcd4, etcd5], type: A, port: 2381, refresh_interval: 10s}]
    relabel_configs:
      - {source_labels: [__meta_dns_name], regex: (.+), target_label: instance, replacement: "$1:2381"}

  # These three are there only with their profiles.
  - job_name: backup
    dns_sd_configs: [{names: [backup], type: A, port: 2381, refresh_interval: 10s}]
    relabel_configs:
      - {source_labels: [__meta_dns_name], regex: (.+), target_label: instance, replacement: "$1:2381"}

  - job_name: confd
    dns_sd_configs: [{names: [confd], type: A, port: 2381, refresh_interval: 10s}]
    relabel_configs:
      - {source_labels: [__meta_dns_name], regex: (.+), target_label: instance, replacement: "$1:2381"}

  # Its metrics are at the port of its manage API.
  - job_name: metad
    dns_sd_configs: [{names: [metad], type: A, port: 9611, refresh_interval: 10s}]
    relabel_configs:
      - {source_labels: [__meta_dns_name], regex: (.+), target_label: instance, replacement: "$1:9611"}

  - job_name: proxy
    metrics_path: /proxy/metrics
    static_configs: [{targets: ["proxy:2381"]}]
