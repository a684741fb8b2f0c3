# Prometheus with our alert rules, and Grafana with our dashboard as its first page, for the cluster that another file of this folder starts.
# That file includes this one:
#
#   docker compose --profile monitoring up --detach
#
# Then open http://localhost:3000. No login is needed to look; the password of "admin" is GRAFANA_PASSWORD, at first "admin". Both images come from
# Docker Hub. The members (ETCD_LISTEN_METRICS_URLS) and the proxy (--metrics-addr) serve their metrics at port 2381 for it, without TLS.
services:
  prometheus:
    image: ${PROMETHEUS_IMAGE:-prom/prometheus:v3.5.0}
    profiles: [monitoring]
    restart: unless-stopped
    command: [--config.file=/etc/prometheus/prometheus.yml, --storage.tsdb.path=/prometheus, --storage.tsdb.retention.time=30d]
    volumes:
      - ../Configs/prometheus.yaml:/etc/prometheus/prometheus.yml:ro
      - ../Configs/prometheus-rules.yaml:/etc/prometheus/rules.yaml:ro
      - prometheus:/prometheus
    ports: ["127.0.0.1:${PROMETHEUS_PORT:-9090}:9090"]
    deploy: {resources: {limits: {memory: 1G}}}
    logging: &logging {driver: json-file, options: {max-size: 10m, max-file: "3"}}

  grafana:
    image: ${GRAFANA_IMAGE:-grafana/grafana:12.0.2}
    profiles: [monitoring]
    restart: unless-stopped
    environment:
      GF_SECURITY_ADMIN_PASSWORD: ${GRAFANA_PASSWORD:-admin}
      GF_AUTH_ANONYMOUS_ENABLED: "true"
      GF_DASHBOARDS_DEFAULT_HOME_DASHBOARD_PATH: /var/lib/grafana/dashboards/etcd.json
      # Nothing is sent to or asked of Grafana's makers.
      GF_ANALYTICS_REPORTING_ENABLED: "false"
      GF_ANALYTICS_CHECK_FOR_UPDATES: "false"
    volumes:
      - ../Configs/grafana/datasources.yaml:/etc/grafana/provisioning/datasources/etcd.yaml:ro
      - ../Configs/grafana/dashboards.yaml:/etc/grafana/provisioning/dashboards/etcd.yaml:ro
      - ../Configs/grafana/etcd.json:/var/lib/grafana/dashboards/etcd.json:ro
      - grafana:/var/lib/grafana
    ports: ["127.0.0.1:${GRAFANA_PORT:-3000}:3000"]
    deploy: {resources: {limits: {memory: 512M}}}
    logging: *logging

volumes:
  prometheus:
  grafana:
