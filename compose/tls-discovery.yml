# The cluster of tls.yml, with members that find each other through the service "discovery":
#
#   docker compose -f compose/tls-discovery.yml up --detach
#
# The token decides which members found the cluster. So the service has a certificate too: nobody else can take its place, or read the token on the
# way. It asks for none, because founders show theirs to each other. discovery.yml describes the token, and tls.yml the rest.
name: ${ETCD_PROJECT:-etcd}-tls
include: [monitoring.yml]

# Only a member without data reads these.
x-founding: &founding
  ETCD_DISCOVERY: ${ETCD_DISCOVERY-https://discovery:8087/etcd-swift}
  # The authority of the service's certificate. `etcd --discovery` has no flag for it.
  SSL_CERT_FILE: /etc/etcd/ca.pem
  ETCD_INITIAL_CLUSTER: ${ETCD_INITIAL_CLUSTER:-}
  ETCD_INITIAL_CLUSTER_STATE: ${ETCD_INITIAL_CLUSTER_STATE:-new}

services:
  discovery:
    extends: {file: common.yml, service: discovery}
    depends_on: {certificates: {condition: service_completed_successfully}}
    environment:
      DISCOVERY_LISTEN_URLS: https://0.0.0.0:8087
      DISCOVERY_CERT_FILE: /etc/etcd/discovery.pem
      DISCOVERY_KEY_FILE: /etc/etcd/discovery-key.pem
    healthcheck: {test: ["CMD", "/usr/local/bin/etcd", "healthcheck", "--endpoint=https://127.0.0.1:8087"]}
    volumes: ["certificates:/etc/etcd:ro"]

  certificates: {extends: {file: common.yml, service: certificates}}
  proxy: {extends: {file: common.yml, service: tls-proxy}, depends_on: [discovery]}
  backup: {extends: {file: tls.yml, service: backup}, profiles: [backup]}
  confd: {extends: {file: tls.yml, service: confd}, profiles: [confd]}
  metad: {extends: {file: tls.yml, service: metad}, profiles: [metad]}
  etcd0: {extends: {file: common.yml, service: tls-etcd0}, environment: *founding}
  etcd1: {extends: {file: common.yml, service: tls-etcd1}, environment: *founding}
  etcd2: {extends: {file: common.yml, service: tls-etcd2}, environment: *founding}
  etcd3: {extends: {file: common.yml, service: "${ETCD_MEMBER_IMAGE:+optional-}tls-etcd3"}}
  cluster-ready: {extends: {file: common.yml, service: tls-cluster-ready}}
  admin:
    extends: {file: common.yml, service: tls-admin}
    profiles: [admin]
    # backup.yml explains this form.
    environment: ["${ETCDCTL_USER:+ETCDCTL}_USER=${ETCDCTL_USER:-}", "ETCD_DISCOVERY=${ETCD_DISCOVERY-https://discovery:8087/etcd-swift}"]

volumes: {etcd0: , etcd1: , etcd2: , etcd3: , certificates: , authority: , backup: , confd: , discovery: }
