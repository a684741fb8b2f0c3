# The cluster of tls.yml, with members that find each other by the DNS records of the domain etcd.test:
#
#   docker compose -f compose/tls-dns.yml up --detach
#
# dns.yml describes the service "dns", and tls.yml the rest.
name: ${ETCD_PROJECT:-etcd}-tls
include: [monitoring.yml]

# Only a member without data reads these.
x-founding: &founding
  ETCD_DISCOVERY_SRV: ${ETCD_DISCOVERY_SRV-etcd.test}
  ETCD_INITIAL_CLUSTER: ${ETCD_INITIAL_CLUSTER:-}
  ETCD_INITIAL_CLUSTER_STATE: ${ETCD_INITIAL_CLUSTER_STATE:-new}

x-records: &records
  # A founder needs a link-local address of its own to reach that of the server.
  dns: [169.254.83.53]
  # A lookup before the server is there takes five seconds.
  depends_on: [dns]

services:
  dns:
    extends: {file: common.yml, service: dns}
    # Members with TLS have records of another name.
    command:
      - --local=/etcd.test/
      - --srv-host=_etcd-server-ssl._tcp.etcd.test,etcd0,2380
      - --srv-host=_etcd-server-ssl._tcp.etcd.test,etcd1,2380
      - --srv-host=_etcd-server-ssl._tcp.etcd.test,etcd2,2380
      - --srv-host=_etcd-client-ssl._tcp.etcd.test,etcd0,2379
      - --srv-host=_etcd-client-ssl._tcp.etcd.test,etcd1,2379
      - --srv-host=_etcd-client-ssl._tcp.etcd.test,etcd2,2379

  certificates: {extends: {file: common.yml, service: certificates}}
  proxy: {extends: {file: common.yml, service: tls-proxy}}
  backup: {extends: {file: tls.yml, service: backup}, profiles: [backup]}
  confd: {extends: {file: tls.yml, service: confd}, profiles: [confd]}
  metad: {extends: {file: tls.yml, service: metad}, profiles: [metad]}
  etcd0:
    <<: *records
    extends: {file: common.yml, service: tls-etcd0}
    environment: *founding
    networks: {default: {link_local_ips: [169.254.83.10]}}
  etcd1:
    <<: *records
    extends: {file: common.yml, service: tls-etcd1}
    environment: *founding
    networks: {default: {link_local_ips: [169.254.83.11]}}
  etcd2:
    <<: *records
    extends: {file: common.yml, service: tls-etcd2}
    environment: *founding
    networks: {default: {link_local_ips: [169.254.83.12]}}
  etcd3: {extends: {file: common.yml, service: "${ETCD_MEMBER_IMAGE:+optional-}tls-etcd3"}}
  cluster-ready: {extends: {file: common.yml, service: tls-cluster-ready}}
  admin:
    extends: {file: common.yml, service: tls-admin}
    profiles: [admin]
    # backup.yml explains this form.
    environment: ["${ETCDCTL_USER:+ETCDCTL}_USER=${ETCDCTL_USER:-}"]

volumes: {etcd0: , etcd1: , etcd2: , etcd3: , certificates: , authority: , backup: , confd: }

networks:
  default:
    ipam: {config: [{subnet: "${ETCD_SUBNET:-172.30.83}.0/24"}]}
