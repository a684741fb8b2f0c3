# A cluster of three members that speak TLS with clients and with each other, and demand certificates of both, behind one port:
#
#   docker compose -f compose/tls.yml up --detach
#   docker compose -f compose/tls.yml exec etcd0 etcdctl put hello world
#
# The service "certificates" makes them, for 365 days. The same `up` renews those that expire within 30 days; a restart of the machine does not.
# Clients elsewhere need three files; with authentication on, they are the user "root":
#
#   for file in ca root root-key; do docker compose -f compose/tls.yml cp etcd0:/etc/etcd/$file.pem .; done
#   etcdctl --cacert=ca.pem --cert=root.pem --key=root-key.pem --endpoints=https://127.0.0.1:2379 get hello
#
# Clients on other machines reach the proxy by a name or an address that the certificates have to hold: ETCD_HOSTS=etcd.example.com,10.0.0.1
# They also need the port to be published there: ETCD_BIND_ADDRESS=0.0.0.0
#
# The proxy passes connections on without looking into them. So a member sees the certificate of each client, and knows its user by the name in it.
# With its own certificate, which needs no user, the proxy only asks which members should get clients.
# docs/start/compose.md describes the ports, the fourth member and restores.
#
# The members know each other's addresses, as in static.yml. In tls-discovery.yml and tls-dns.yml they find each other. All three have the same
# project, so each of them can start a cluster that has data. The clusters without TLS keep theirs apart, since their members have other addresses.
#
# These files are not for `docker stack deploy`, which can't wait for the service "certificates". In a swarm, give the members their files as secrets.
name: ${ETCD_PROJECT:-etcd}-tls
include: [monitoring.yml]

# Only a member without data reads these.
x-founding: &founding
  ETCD_INITIAL_CLUSTER: ${ETCD_INITIAL_CLUSTER:-etcd0=https://etcd0:2380,etcd1=https://etcd1:2380,etcd2=https://etcd2:2380}
  ETCD_INITIAL_CLUSTER_STATE: ${ETCD_INITIAL_CLUSTER_STATE:-new}

x-certificates: &certificates
  depends_on: {certificates: {condition: service_completed_successfully}}
  volumes: ["certificates:/etc/etcd:ro"]

services:
  certificates: {extends: {file: common.yml, service: certificates}}
  proxy: {extends: {file: common.yml, service: tls-proxy}}
  etcd0: {extends: {file: common.yml, service: tls-etcd0}, environment: *founding}
  etcd1: {extends: {file: common.yml, service: tls-etcd1}, environment: *founding}
  etcd2: {extends: {file: common.yml, service: tls-etcd2}, environment: *founding}
  etcd3: {extends: {file: common.yml, service: "${ETCD_MEMBER_IMAGE:+optional-}tls-etcd3"}}
  cluster-ready: {extends: {file: common.yml, service: tls-cluster-ready}}
  admin:
    extends: {file: common.yml, service: tls-admin}
    profiles: [admin]
    # backup.yml explains this form.
    environment: ["${ETCDCTL_USER:+ETCDCTL}_USER=${ETCDCTL_USER:-}"]

  backup:
    extends: {file: backup.yml, service: backup}
    profiles: [backup]
    <<: *certificates
    environment:
      ETCD_BACKUP_ENDPOINTS: https://etcd0:2379,https://etcd1:2379,https://etcd2:2379
      ETCD_BACKUP_CACERT: /etc/etcd/ca.pem
      ETCD_BACKUP_CERT: /etc/etcd/root.pem
      ETCD_BACKUP_KEY: /etc/etcd/root-key.pem

  confd:
    extends: {file: confd.yml, service: confd}
    profiles: [confd]
    <<: *certificates
    environment:
      CONFD_NODE: https://etcd0:2379,https://etcd1:2379,https://etcd2:2379
      CONFD_CLIENT_CAKEYS: /etc/etcd/ca.pem
      CONFD_CLIENT_CERT: /etc/etcd/root.pem
      CONFD_CLIENT_KEY: /etc/etcd/root-key.pem

  # Its own two ports have no TLS.
  metad:
    extends: {file: metad.yml, service: metad}
    profiles: [metad]
    <<: *certificates
    command:
      - /usr/local/bin/etcd-metad
      - --backend=etcdv3
      - --nodes=https://etcd0:2379,https://etcd1:2379,https://etcd2:2379
      - --client_ca_keys=/etc/etcd/ca.pem
      - --client_cert=/etc/etcd/root.pem
      - --client_key=/etc/etcd/root-key.pem
      - --prefix=${ETCD_METAD_PREFIX:-/metad}
      - --listen=0.0.0.0:8080
      - --listen_manage=0.0.0.0:9611

volumes: {etcd0: , etcd1: , etcd2: , etcd3: , certificates: , authority: , backup: , confd: }
