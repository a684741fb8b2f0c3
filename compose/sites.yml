# A cluster at two sites, behind one port. etcd0 to etcd2 vote at the site east. etcd3 to etcd5 add themselves as the standby at the site west:
#
#   docker compose -f compose/sites.yml up --detach
#   docker compose -f compose/sites.yml run --rm etcdctl cluster status
#   docker compose -f compose/sites.yml run --rm etcdctl site move west
#
# docs/reference/sites.md tells how a site is lost, the other takes over, and the first rejoins. The members' data says who votes, so
# this file stays as it is.
# The cluster has its own project, since its members are not those of static.yml.

# static.yml explains this.
name: !reset >-
  ${ETCD_PROJECT:?with -f, add ETCD_PROJECT=NAME to both .env and compose/.env.
  NAME is the clone's folder for a new cluster, or etcd if your data is in the volume etcd-sites_etcd0}-sites
include: [monitoring.yml]

# Either site may be the one that is left, so every client gets all members.
x-members: &members http://etcd0:2379,http://etcd1:2379,http://etcd2:2379,http://etcd3:2379,http://etcd4:2379,http://etcd5:2379

x-serving: &serving
  # The programs print this at the start of the commands that they suggest.
  ETCDCOMPOSE_COMMAND: &compose docker compose -p ${COMPOSE_PROJECT_NAME} -f compose/sites.yml
  ETCD_LEARNER_SERVES_CLIENTS: ${ETCD_LEARNER_SERVES_CLIENTS:-true}

x-east: &east
  <<: *serving
  ETCD_SITE: east
  # Only a member without data reads these.
  ETCD_INITIAL_CLUSTER: ${ETCD_INITIAL_CLUSTER:-etcd0=http://etcd0:2380,etcd1=http://etcd1:2380,etcd2=http://etcd2:2380}
  ETCD_INITIAL_CLUSTER_STATE: ${ETCD_INITIAL_CLUSTER_STATE:-new}

x-west: &west
  <<: *serving
  ETCD_SITE: west
  # Only a member without data reads these.
  ETCD_JOIN_USER: ${ETCD_JOIN_USER:-${ETCD_ROOT_PASSWORD:+root:${ETCD_ROOT_PASSWORD:-}}}
  ETCD_JOIN: http://etcd0:2380,http://etcd1:2380,http://etcd2:2380,http://etcd3:2380,http://etcd4:2380,http://etcd5:2380

# No member and no proxy depends on another service, so that each site starts and stops alone.
services:
  etcd0:
    extends: {file: common.yml, service: member}
    hostname: etcd0
    ports: ["${ETCD_BIND_ADDRESS:-127.0.0.1}:${ETCD0_PORT:-12379}:2379"]
    volumes: ["etcd0:/etcd-data"]
    environment:
      <<: *east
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
      <<: *east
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
      <<: *east
      ETCD_NAME: etcd2
      ETCD_ADVERTISE_CLIENT_URLS: http://etcd2:2379
      ETCD_INITIAL_ADVERTISE_PEER_URLS: http://etcd2:2380
      ETCD_LEADER_PRIORITY: ${ETCD2_LEADER_PRIORITY:-0}

  etcd3:
    extends: {file: common.yml, service: member}
    hostname: etcd3
    ports: ["${ETCD_BIND_ADDRESS:-127.0.0.1}:${ETCD3_PORT:-42379}:2379"]
    volumes: ["etcd3:/etcd-data"]
    environment:
      <<: *west
      ETCD_NAME: etcd3
      ETCD_ADVERTISE_CLIENT_URLS: http://etcd3:2379
      ETCD_INITIAL_ADVERTISE_PEER_URLS: http://etcd3:2380
      ETCD_LEADER_PRIORITY: ${ETCD3_LEADER_PRIORITY:-0}

  etcd4:
    extends: {file: common.yml, service: member}
    hostname: etcd4
    ports: ["${ETCD_BIND_ADDRESS:-127.0.0.1}:${ETCD4_PORT:-52379}:2379"]
    volumes: ["etcd4:/etcd-data"]
    environment:
      <<: *west
      ETCD_NAME: etcd4
      ETCD_ADVERTISE_CLIENT_URLS: http://etcd4:2379
      ETCD_INITIAL_ADVERTISE_PEER_URLS: http://etcd4:2380
      ETCD_LEADER_PRIORITY: ${ETCD4_LEADER_PRIORITY:-0}

  etcd5:
    extends: {file: common.yml, service: member}
    hostname: etcd5
    ports: ["${ETCD_BIND_ADDRESS:-127.0.0.1}:${ETCD5_PORT:-62379}:2379"]
    volumes: ["etcd5:/etcd-data"]
    environment:
      <<: *west
      ETCD_NAME: etcd5
      ETCD_ADVERTISE_CLIENT_URLS: http://etcd5:2379
      ETCD_INITIAL_ADVERTISE_PEER_URLS: http://etcd5:2380
      ETCD_LEADER_PRIORITY: ${ETCD5_LEADER_PRIORITY:-0}

  proxy:
    extends: {file: common.yml, service: proxy}
    ports: ["${ETCD_BIND_ADDRESS:-127.0.0.1}:${ETCD_PORT:-2379}:2379"]
    command:
      - /usr/local/bin/etcd-proxy
      - grpc
      - --listen-addr=0.0.0.0:2379
      - --endpoints
      - *members
      - --metrics-addr=http://0.0.0.0:2381
      - --advertise-client-url=

  # These two only report the state of the cluster: `up` fails if the members cannot start, and `up --wait` waits until a write works.
  startup-check:
    extends: {file: common.yml, service: startup-check}
    environment: {ETCDCTL_ENDPOINTS: *members}
    # The check runs again whenever Compose recreates a member.
    depends_on:
      etcd0: &restart {condition: service_started, required: false, restart: true}
      etcd1: *restart
      etcd2: *restart
  cluster-ready:
    extends: {file: common.yml, service: cluster-ready}
    command: [/usr/local/bin/etcd-proxy, gateway, "--listen-addr=127.0.0.1:2379", --retry-delay=1s, --endpoints, *members]
    depends_on: {startup-check: {condition: service_healthy}}

  # `site takeover` and `site rejoin` need the members' own addresses, which resolve only in the project's network.
  etcdctl:
    extends: {file: common.yml, service: program}
    profiles: [admin]
    restart: "no"
    healthcheck: {disable: true}
    entrypoint: [/usr/local/bin/etcdctl]
    command: [--help]
    environment:
      ETCDCOMPOSE_COMMAND: *compose
      ETCDCOMPOSE_IGNORED: ""
      ETCDCOMPOSE_ROOT_PASSWORD: ${ETCD_ROOT_PASSWORD:-}
      ETCDCTL_ENDPOINTS: *members
      ETCDCTL_USER: ${ETCDCTL_USER:-}
    # Its files outlive the container, in the folder that `etcd-admin` reads. They belong to root, unless `run` gets --user.
    user: "0:0"
    cap_add: [DAC_OVERRIDE]
    security_opt: ["label:disable"]
    working_dir: /files
    volumes: [{type: bind, source: "${ETCD_SNAPSHOT_FOLDER:-${PWD:-..}}", target: /files}]
    tmpfs: ["/etcd-data"]

  etcd-admin:
    extends: {file: common.yml, service: etcd-admin}
    profiles: [admin]
    entrypoint:
      - /usr/local/bin/etcd-admin
      - --founders=etcd0=http://etcd0:2380,etcd1=http://etcd1:2380,etcd2=http://etcd2:2380
      - --joiners=etcd3=http://etcd3:2380,etcd4=http://etcd4:2380,etcd5=http://etcd5:2380
      - --data-dirs=/members
      - --no-wal-dir
      - --owner=${ETCD_OWNER:-65532:65532}
    environment: {ETCDCTL_ENDPOINTS: *members}
    volumes: ["etcd4:/members/etcd4", "etcd5:/members/etcd5"]

  backup: {extends: {file: backup.yml, service: backup}, profiles: [backup], environment: {ETCD_BACKUP_ENDPOINTS: *members}}
  confd: {extends: {file: confd.yml, service: confd}, profiles: [confd], environment: {CONFD_NODE: *members}}

  metad:
    extends: {file: metad.yml, service: metad}
    profiles: [metad]
    command:
      - /usr/local/bin/etcd-metad
      - --backend=etcdv3
      - --nodes
      - *members
      - --prefix=${ETCD_METAD_PREFIX:-/metad}
      - --listen=0.0.0.0:8080
      - --listen_manage=0.0.0.0:9611

volumes:
  etcd0:
  etcd1:
  etcd2:
  etcd3:
  etcd4:
  etcd5:
  backup:
  confd:
