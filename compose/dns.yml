# A cluster of three members that find each other by the DNS records of the domain etcd.test, behind one port:
#
#   docker compose -f compose/dns.yml up --detach
#
# The service "dns" has the records. Docker resolves the members' names by itself, and passes on to that server what it does not know.
# docs/start/compose.md describes the ports, the fourth member and restores. A member without data that is to join by ETCD_INITIAL_CLUSTER needs
# ETCD_DISCOVERY_SRV= (empty).
#
# `docker stack deploy` gives no container a fixed address, which the DNS server needs: use static.yml or discovery.yml there.
name: ${ETCD_PROJECT:-etcd}
include: [monitoring.yml, backup.yml, confd.yml, metad.yml]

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
    command:
      # It answers for the domain alone, and at once.
      - --local=/etcd.test/
      - --srv-host=_etcd-server._tcp.etcd.test,etcd0,2380
      - --srv-host=_etcd-server._tcp.etcd.test,etcd1,2380
      - --srv-host=_etcd-server._tcp.etcd.test,etcd2,2380
      - --srv-host=_etcd-client._tcp.etcd.test,etcd0,2379
      - --srv-host=_etcd-client._tcp.etcd.test,etcd1,2379
      - --srv-host=_etcd-client._tcp.etcd.test,etcd2,2379

  proxy: {extends: {file: common.yml, service: cluster-proxy}}
  etcd0:
    <<: *records
    extends: {file: common.yml, service: etcd0}
    environment: *founding
    networks: {default: {link_local_ips: [169.254.83.10]}}
  etcd1:
    <<: *records
    extends: {file: common.yml, service: etcd1}
    environment: *founding
    networks: {default: {link_local_ips: [169.254.83.11]}}
  etcd2:
    <<: *records
    extends: {file: common.yml, service: etcd2}
    environment: *founding
    networks: {default: {link_local_ips: [169.254.83.12]}}
  etcd3: {extends: {file: common.yml, service: "${ETCD_MEMBER_IMAGE:+optional-}etcd3"}}
  cluster-ready: {extends: {file: common.yml, service: cluster-ready}}
  admin:
    extends: {file: common.yml, service: admin}
    profiles: [admin]
    # backup.yml explains this form.
    environment: ["${ETCDCTL_USER:+ETCDCTL}_USER=${ETCDCTL_USER:-}"]

volumes: {etcd0: , etcd1: , etcd2: , etcd3: }

networks:
  default:
    ipam: {config: [{subnet: "${ETCD_SUBNET:-172.30.83}.0/24"}]}
