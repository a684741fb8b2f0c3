# A cluster of three members that do not know each other's addresses, behind one port. They find each other through the service "discovery":
#
#   BOOTSTRAP=discovery docker compose up --detach
#
# Its token "etcd-swift" is for a cluster of three. A member that has data does not need the service any more, so this file can also start it
# elsewhere. docs/guide/compose.md describes the fourth member and the other tasks. A member without data that is to join by
# ETCD_INITIAL_CLUSTER needs ETCD_DISCOVERY= (empty).

# static.yml explains this.
name: !reset >-
  ${ETCD_PROJECT:?with -f, add ETCD_PROJECT=NAME to both .env and compose/.env.
  NAME is the clone's folder for a new cluster, or etcd if your data is in the volume etcd_etcd0}
include: [monitoring.yml, backup.yml, confd.yml, metad.yml]

# The programs print this at the start of the commands that they suggest.
x-advice: &advice
  ETCDCOMPOSE_COMMAND: docker compose -p ${COMPOSE_PROJECT_NAME} -f compose/discovery.yml

# Only a member without data reads the bootstrap settings.
x-bootstrap: &bootstrap
  <<: *advice
  ETCD_DISCOVERY: &token ${ETCD_DISCOVERY-http://discovery:8087/etcd-swift}
  ETCD_INITIAL_CLUSTER: ${ETCD_INITIAL_CLUSTER:-}
  ETCD_INITIAL_CLUSTER_STATE: ${ETCD_INITIAL_CLUSTER_STATE:-new}

services:
  discovery:
    extends: {file: common.yml, service: program}
    command: [/usr/local/bin/etcd-discovery]
    volumes: ["discovery:/etcd-data"]
    environment:
      DISCOVERY_LISTEN_URLS: http://0.0.0.0:8087
      DISCOVERY_DATA_DIR: /etcd-data
      DISCOVERY_TOKENS: etcd-swift=3
    healthcheck: {test: [CMD, /usr/local/bin/etcd, healthcheck, "--endpoint=http://127.0.0.1:8087"]}

  etcd0:
    extends: {file: common.yml, service: member}
    hostname: etcd0
    ports: ["${ETCD_BIND_ADDRESS:-127.0.0.1}:${ETCD0_PORT:-12379}:2379"]
    volumes: ["etcd0:/etcd-data"]
    environment:
      <<: *bootstrap
      ETCD_NAME: etcd0
      ETCD_ADVERTISE_CLIENT_URLS: http://etcd0:2379
      ETCD_INITIAL_ADVERTISE_PEER_URLS: http://etcd0:2380
      ETCD_LEADER_PRIORITY: ${ETCD0_LEADER_PRIORITY:-0}

  etcd1:
    extends: {file: common.yml, service: member}
    hostname: etcd1
    ports: ["${ETCD_BIND_ADDRESS:-127.0.0.1}:${ETCD1_PORT:-22379}:2379"]
    volumes: ["etcd1:/etcd-data"]
    environment:
      <<: *bootstrap
      ETCD_NAME: etcd1
      ETCD_ADVERTISE_CLIENT_URLS: http://etcd1:2379
      ETCD_INITIAL_ADVERTISE_PEER_URLS: http://etcd1:2380
      ETCD_LEADER_PRIORITY: ${ETCD1_LEADER_PRIORITY:-0}

  etcd2:
    extends: {file: common.yml, service: member}
    hostname: etcd2
    ports: ["${ETCD_BIND_ADDRESS:-127.0.0.1}:${ETCD2_PORT:-32379}:2379"]
    volumes: ["etcd2:/etcd-data"]
    environment:
      <<: *bootstrap
      ETCD_NAME: etcd2
      ETCD_ADVERTISE_CLIENT_URLS: http://etcd2:2379
      ETCD_INITIAL_ADVERTISE_PEER_URLS: http://etcd2:2380
      ETCD_LEADER_PRIORITY: ${ETCD2_LEADER_PRIORITY:-0}

  # It waits until `etcd-admin add-learner etcd3` adds it to the cluster, and then joins.
  etcd3:
    extends: {file: common.yml, service: waiting-member}
    hostname: etcd3
    ports: ["${ETCD_BIND_ADDRESS:-127.0.0.1}:${ETCD3_PORT:-42379}:2379"]
    volumes: ["etcd3:/etcd-data"]
    environment:
      <<: *advice
      ETCD_NAME: etcd3
      ETCD_ADVERTISE_CLIENT_URLS: http://etcd3:2379
      ETCD_INITIAL_ADVERTISE_PEER_URLS: http://etcd3:2380
      ETCD_LEADER_PRIORITY: ${ETCD3_LEADER_PRIORITY:-0}
      ETCD_INITIAL_CLUSTER: ${ETCD_INITIAL_CLUSTER:-etcd0=http://etcd0:2380,etcd1=http://etcd1:2380,etcd2=http://etcd2:2380,etcd3=http://etcd3:2380}
      ETCD_INITIAL_CLUSTER_STATE: existing
      ETCD_JOIN_WHEN_ADDED: "true"

  # The one address for clients.
  proxy:
    extends: {file: common.yml, service: proxy}
    ports: ["${ETCD_BIND_ADDRESS:-127.0.0.1}:${ETCD_PORT:-2379}:2379"]
    # The proxy also starts if a member fails.
    depends_on:
      discovery: {condition: service_started}
      etcd0: &optional {condition: service_healthy, required: false}
      etcd1: *optional
      etcd2: *optional
      etcd3: *optional

  # These two only report the state of the cluster: `up` fails if the members cannot start, and `up --wait` waits until a write works.
  startup-check:
    extends: {file: common.yml, service: startup-check}
    # The check runs again whenever Compose recreates a member.
    depends_on:
      etcd0: &restart {condition: service_started, required: false, restart: true}
      etcd1: *restart
      etcd2: *restart
  cluster-ready:
    extends: {file: common.yml, service: cluster-ready}
    depends_on: {startup-check: {condition: service_healthy}}

  # Runs only on request, with the volumes of all members: `BOOTSTRAP=discovery docker compose run --rm etcd-admin --help`.
  etcd-admin:
    extends: {file: common.yml, service: etcd-admin}
    profiles: [admin]
    # A restored cluster gets the same token.
    environment: {ETCD_DISCOVERY: *token}

volumes:
  etcd0:
  etcd1:
  etcd2:
  etcd3:
  discovery:
