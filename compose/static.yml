# A cluster of three members that know each other's addresses, behind one port. A fourth member waits until it is added.
#
#   docker compose up --detach --wait
#   etcdctl --endpoints=http://127.0.0.1:2379 put hello world
#
# The console is at http://127.0.0.1:2379/ui. The variables come from compose/.env or the shell, and common.yml has the settings that all members
# share. For a short file that you can copy into your own project, see the folder examples. The manual is docs/guide/compose.md.

# With -f, Compose would name the project "compose" in every clone, so the name is required. Compose reads it before it applies the tag. The tag then
# drops it, so that -p and `include` work without ETCD_PROJECT.
name: !reset >-
  ${ETCD_PROJECT:?with -f, add ETCD_PROJECT=NAME to both .env and compose/.env.
  NAME is the clone's folder for a new cluster, or etcd if your data is in the volume etcd_etcd0}
include: [monitoring.yml, backup.yml, confd.yml, metad.yml]

# Only a member without data reads the bootstrap settings.
x-bootstrap: &bootstrap
  ETCD_INITIAL_CLUSTER: ${ETCD_INITIAL_CLUSTER:-etcd0=http://etcd0:2380,etcd1=http://etcd1:2380,etcd2=http://etcd2:2380}
  ETCD_INITIAL_CLUSTER_STATE: ${ETCD_INITIAL_CLUSTER_STATE:-new}

services:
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

  # Runs only on request, with the volumes of all members: `docker compose run --rm etcd-admin --help`.
  etcd-admin:
    extends: {file: common.yml, service: etcd-admin}
    profiles: [admin]

volumes:
  etcd0:
  etcd1:
  etcd2:
  etcd3:
