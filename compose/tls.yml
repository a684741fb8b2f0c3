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
# docs/guide/compose.md describes the fourth member and the other tasks.
#
# The members know each other's addresses, as in static.yml. In tls-discovery.yml and tls-dns.yml they find each other. All three have the same
# project, so each of them can start a cluster that has data. The clusters without TLS keep theirs apart, since their members have other addresses.
#
# These files are not for `docker stack deploy`, which can't wait for the service "certificates". In a swarm, give the members their files as secrets.

# static.yml explains this.
name: !reset >-
  ${ETCD_PROJECT:?with -f, add ETCD_PROJECT=NAME to both .env and compose/.env.
  NAME is the clone's folder for a new cluster, or etcd if your data is in the volume etcd-tls_etcd0}-tls
include: [monitoring.yml]

# The programs print this at the start of the commands that they suggest.
x-advice: &advice
  ETCDCOMPOSE_COMMAND: docker compose -p ${COMPOSE_PROJECT_NAME} -f compose/tls.yml

# Only a member without data reads the bootstrap settings.
x-bootstrap: &bootstrap
  <<: *advice
  ETCD_INITIAL_CLUSTER: ${ETCD_INITIAL_CLUSTER:-etcd0=https://etcd0:2380,etcd1=https://etcd1:2380,etcd2=https://etcd2:2380}
  ETCD_INITIAL_CLUSTER_STATE: ${ETCD_INITIAL_CLUSTER_STATE:-new}

x-member: &member
  extends: {file: common.yml, service: tls-member}
  depends_on: {certificates: {condition: service_completed_successfully}}

x-certificates: &certificates
  depends_on: {certificates: {condition: service_completed_successfully}}
  volumes: ["certificates:/etc/etcd:ro"]

services:
  certificates: {extends: {file: common.yml, service: certificates}}

  etcd0:
    <<: *member
    hostname: etcd0
    ports: ["${ETCD_BIND_ADDRESS:-127.0.0.1}:${ETCD0_PORT:-12379}:2379"]
    volumes: ["etcd0:/etcd-data", "certificates:/etc/etcd:ro"]
    environment:
      <<: *bootstrap
      ETCD_NAME: etcd0
      ETCD_ADVERTISE_CLIENT_URLS: https://etcd0:2379
      ETCD_INITIAL_ADVERTISE_PEER_URLS: https://etcd0:2380
      ETCD_CERT_FILE: /etc/etcd/etcd0.pem
      ETCD_KEY_FILE: /etc/etcd/etcd0-key.pem
      ETCD_PEER_CERT_FILE: /etc/etcd/etcd0.pem
      ETCD_PEER_KEY_FILE: /etc/etcd/etcd0-key.pem
      ETCD_LEADER_PRIORITY: ${ETCD0_LEADER_PRIORITY:-0}

  etcd1:
    <<: *member
    hostname: etcd1
    ports: ["${ETCD_BIND_ADDRESS:-127.0.0.1}:${ETCD1_PORT:-22379}:2379"]
    volumes: ["etcd1:/etcd-data", "certificates:/etc/etcd:ro"]
    environment:
      <<: *bootstrap
      ETCD_NAME: etcd1
      ETCD_ADVERTISE_CLIENT_URLS: https://etcd1:2379
      ETCD_INITIAL_ADVERTISE_PEER_URLS: https://etcd1:2380
      ETCD_CERT_FILE: /etc/etcd/etcd1.pem
      ETCD_KEY_FILE: /etc/etcd/etcd1-key.pem
      ETCD_PEER_CERT_FILE: /etc/etcd/etcd1.pem
      ETCD_PEER_KEY_FILE: /etc/etcd/etcd1-key.pem
      ETCD_LEADER_PRIORITY: ${ETCD1_LEADER_PRIORITY:-0}

  etcd2:
    <<: *member
    hostname: etcd2
    ports: ["${ETCD_BIND_ADDRESS:-127.0.0.1}:${ETCD2_PORT:-32379}:2379"]
    volumes: ["etcd2:/etcd-data", "certificates:/etc/etcd:ro"]
    environment:
      <<: *bootstrap
      ETCD_NAME: etcd2
      ETCD_ADVERTISE_CLIENT_URLS: https://etcd2:2379
      ETCD_INITIAL_ADVERTISE_PEER_URLS: https://etcd2:2380
      ETCD_CERT_FILE: /etc/etcd/etcd2.pem
      ETCD_KEY_FILE: /etc/etcd/etcd2-key.pem
      ETCD_PEER_CERT_FILE: /etc/etcd/etcd2.pem
      ETCD_PEER_KEY_FILE: /etc/etcd/etcd2-key.pem
      ETCD_LEADER_PRIORITY: ${ETCD2_LEADER_PRIORITY:-0}

  # It waits until `etcd-admin add-learner etcd3` adds it to the cluster, and then joins.
  etcd3:
    extends: {file: common.yml, service: tls-waiting-member}
    hostname: etcd3
    ports: ["${ETCD_BIND_ADDRESS:-127.0.0.1}:${ETCD3_PORT:-42379}:2379"]
    volumes: ["etcd3:/etcd-data", "certificates:/etc/etcd:ro"]
    depends_on: {certificates: {condition: service_completed_successfully}}
    environment:
      <<: *advice
      ETCD_NAME: etcd3
      ETCD_ADVERTISE_CLIENT_URLS: https://etcd3:2379
      ETCD_INITIAL_ADVERTISE_PEER_URLS: https://etcd3:2380
      ETCD_CERT_FILE: /etc/etcd/etcd3.pem
      ETCD_KEY_FILE: /etc/etcd/etcd3-key.pem
      ETCD_PEER_CERT_FILE: /etc/etcd/etcd3.pem
      ETCD_PEER_KEY_FILE: /etc/etcd/etcd3-key.pem
      ETCD_LEADER_PRIORITY: ${ETCD3_LEADER_PRIORITY:-0}
      ETCD_INITIAL_CLUSTER: ${ETCD_INITIAL_CLUSTER:-etcd0=https://etcd0:2380,etcd1=https://etcd1:2380,etcd2=https://etcd2:2380,etcd3=https://etcd3:2380}
      ETCD_INITIAL_CLUSTER_STATE: existing
      ETCD_JOIN_WHEN_ADDED: "true"

  # The one address for clients.
  proxy:
    extends: {file: common.yml, service: tls-proxy}
    ports: ["${ETCD_BIND_ADDRESS:-127.0.0.1}:${ETCD_PORT:-2379}:2379"]
    # The proxy also starts if a member fails.
    depends_on:
      certificates: {condition: service_completed_successfully}
      etcd0: &optional {condition: service_started, required: false}
      etcd1: *optional
      etcd2: *optional
      etcd3: *optional

  # These two only report the state of the cluster: `up` fails if the members cannot start, and `up --wait` waits until a write works.
  startup-check:
    extends: {file: common.yml, service: tls-startup-check}
    # The check runs again whenever Compose recreates a member.
    depends_on:
      certificates: {condition: service_completed_successfully}
      etcd0: &restart {condition: service_started, required: false, restart: true}
      etcd1: *restart
      etcd2: *restart
  cluster-ready:
    extends: {file: common.yml, service: tls-cluster-ready}
    depends_on: {startup-check: {condition: service_healthy}}

  # Runs only on request, with the volumes of all members: `docker compose -f compose/tls.yml run --rm etcd-admin --help`.
  etcd-admin:
    extends: {file: common.yml, service: tls-admin}
    profiles: [admin]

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

volumes:
  etcd0:
  etcd1:
  etcd2:
  etcd3:
  certificates:
  authority:
  backup:
  confd:
