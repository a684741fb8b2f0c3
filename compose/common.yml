# What the clusters of this folder have in common. Nothing here starts by itself: static.yml, discovery.yml, dns.yml, tls.yml and sites.yml
# extend these services and say how the members find each other. They need Docker Compose 2.24 or later.
#
# No service needs rights on the machine, so a rootless engine can run them (not tested here). It enforces the limits below only with cgroup v2.

# Docker passes the proxies of ~/.docker/config.json into all containers. The services reach each other without them.
x-direct: &direct
  NO_PROXY: etcd0,etcd1,etcd2,etcd3,etcd4,etcd5,proxy,discovery,metad,.etcd.test,${NO_PROXY:-}

# A browser on this machine reaches the ports too. So no web page and no public host name gets an answer unless these two variables name it.
# Addresses, localhost, the names of services and containers, and gRPC always work. The star is for images that know only etcd's meaning of the list.
x-sites: &sites
  ETCD_REFUSE_FOREIGN_SITES: "true"
  ETCD_HOST_WHITELIST: "*,proxy,${ETCD_HOSTS:-}"
  ETCD_CORS: ${ETCD_CORS:-}

x-program: &program
  image: ${ETCD_IMAGE:-etcd-swift:latest}
  # Also after the machine has started again.
  restart: unless-stopped
  # Before it ends, a member transfers its leadership and writes its last changes to disk.
  stop_grace_period: 30s
  # The root file system is not read-only, so that /tmp is an ordinary folder from which `docker compose cp` can copy; it cannot from a tmpfs.
  # The image's user may write only /tmp, /etcd-data, /etc/etcd and /var/lib/confd.
  cap_drop: [ALL]
  environment: {<<: [*direct, *sites]}
  security_opt: ["no-new-privileges:true"]
  logging: {driver: json-file, options: {max-size: 10m, max-file: "5"}}

x-member: &member
  <<: *program
  # `make upgrade FROM=` first starts the members from another image.
  image: ${ETCD_MEMBER_IMAGE:-${ETCD_IMAGE:-etcd-swift:latest}}
  # `make restore` writes the token of the restored cluster there. By that token, the others recognize a member that has lost its data.
  env_file: &restored [{path: "${ETCD_RUN:-../.build/run}/cluster/restored.env", required: false}]
  # There is no limit on processor time: a member that is held up misses its heartbeats, and the cluster elects another leader.
  deploy: {resources: {limits: {memory: "${ETCD_MEMORY:-4G}", pids: 200}}}

x-settings: &settings
  <<: [*direct, *sites]
  ETCD_DATA_DIR: /etcd-data
  ETCD_LISTEN_CLIENT_URLS: http://0.0.0.0:2379
  ETCD_LISTEN_PEER_URLS: http://0.0.0.0:2380
  ETCD_LISTEN_METRICS_URLS: http://0.0.0.0:2381
  # The size of the database at which writes are refused until space is freed.
  ETCD_QUOTA_BACKEND_BYTES: ${ETCD_QUOTA_BACKEND_BYTES:-2147483648}
  # Clients need the older revisions for this long. Empty: until a client compacts them.
  ETCD_AUTO_COMPACTION_RETENTION: ${ETCD_AUTO_COMPACTION_RETENTION:-}
  # These two count on whichever member is a learner: it serves all calls, and it takes the place of a voter that has been dead for this long,
  # such as 5m. They and the priorities below are explained in docs/operate/failover.md.
  ETCD_LEARNER_SERVES_CLIENTS: ${ETCD_LEARNER_SERVES_CLIENTS:-false}
  ETCD_SPARE_AFTER: ${ETCD_SPARE_AFTER:-0}
  # A leader whose disk is much slower than the others' hands over.
  ETCD_SLOW_LEADER_HANDOVER: ${ETCD_SLOW_LEADER_HANDOVER:-false}
  # The console at /ui. An image without one warns of these two variables, and starts.
  ETCD_ENABLE_UI: ${ETCD_ENABLE_UI:-true}
  ETCD_UI_READ_ONLY: ${ETCD_UI_READ_ONLY:-false}

services:
  # Any other program of the suite.
  program: *program

  # Any other member.
  member: {<<: *member, environment: *settings}

  etcd0:
    <<: *member
    hostname: etcd0
    volumes: ["etcd0:/etcd-data"]
    ports: ["${ETCD_BIND_ADDRESS:-127.0.0.1}:${ETCD0_PORT:-12379}:2379"]
    environment:
      <<: *settings
      ETCD_NAME: etcd0
      ETCD_LEADER_PRIORITY: ${ETCD0_LEADER_PRIORITY:-0}
      ETCD_ADVERTISE_CLIENT_URLS: http://etcd0:2379
      ETCD_INITIAL_ADVERTISE_PEER_URLS: http://etcd0:2380

  etcd1:
    <<: *member
    hostname: etcd1
    volumes: ["etcd1:/etcd-data"]
    ports: ["${ETCD_BIND_ADDRESS:-127.0.0.1}:${ETCD1_PORT:-22379}:2379"]
    environment:
      <<: *settings
      ETCD_NAME: etcd1
      ETCD_LEADER_PRIORITY: ${ETCD1_LEADER_PRIORITY:-0}
      ETCD_ADVERTISE_CLIENT_URLS: http://etcd1:2379
      ETCD_INITIAL_ADVERTISE_PEER_URLS: http://etcd1:2380

  etcd2:
    <<: *member
    hostname: etcd2
    volumes: ["etcd2:/etcd-data"]
    ports: ["${ETCD_BIND_ADDRESS:-127.0.0.1}:${ETCD2_PORT:-32379}:2379"]
    environment:
      <<: *settings
      ETCD_NAME: etcd2
      ETCD_LEADER_PRIORITY: ${ETCD2_LEADER_PRIORITY:-0}
      ETCD_ADVERTISE_CLIENT_URLS: http://etcd2:2379
      ETCD_INITIAL_ADVERTISE_PEER_URLS: http://etcd2:2380

  # Joins a running cluster, in which it has to be announced first:
  #   docker compose run --rm admin add-learner etcd3
  etcd3:
    <<: *member
    hostname: etcd3
    profiles: [learner]
    volumes: ["etcd3:/etcd-data"]
    ports: ["${ETCD_BIND_ADDRESS:-127.0.0.1}:${ETCD3_PORT:-42379}:2379"]
    environment:
      <<: *settings
      ETCD_NAME: etcd3
      ETCD_LEADER_PRIORITY: ${ETCD3_LEADER_PRIORITY:-0}
      ETCD_ADVERTISE_CLIENT_URLS: http://etcd3:2379
      ETCD_INITIAL_ADVERTISE_PEER_URLS: http://etcd3:2380
      ETCD_INITIAL_CLUSTER: ${ETCD_INITIAL_CLUSTER:-etcd0=http://etcd0:2380,etcd1=http://etcd1:2380,etcd2=http://etcd2:2380,etcd3=http://etcd3:2380}
      ETCD_INITIAL_CLUSTER_STATE: existing

  # The one address for clients. It follows the members, and leaves out learners and those that are down.
  proxy:
    <<: *program
    # If there is no such image, it is pulled, or else built, for all services. `make image` builds it without a registry.
    build: {context: .., dockerfile: docker/Dockerfile}
    command:
      - /usr/local/bin/etcd-proxy
      - grpc
      - --listen-addr=0.0.0.0:2379
      - --endpoints=etcd0:2379,etcd1:2379,etcd2:2379
      - --metrics-addr=http://0.0.0.0:2381
      # Clients that ask for the members get the real ones, and not the proxy.
      - --advertise-client-url=
    environment:
      <<: *direct
      ETCD_PROXY_ENABLE_UI: ${ETCD_ENABLE_UI:-true}
      ETCD_PROXY_UI_READ_ONLY: ${ETCD_UI_READ_ONLY:-false}
      ETCD_PROXY_REFUSE_FOREIGN_SITES: "true"
      ETCD_PROXY_HOST_WHITELIST: "*,proxy,${ETCD_HOSTS:-}"
      ETCD_PROXY_CORS: ${ETCD_CORS:-}
    ports: ["${ETCD_BIND_ADDRESS:-127.0.0.1}:${ETCD_PORT:-2379}:2379"]
    # It keeps nothing. Otherwise the image would give it a volume.
    tmpfs: ["/etcd-data"]
    deploy: {resources: {limits: {memory: 1G, pids: 200}}}
    # It is healthy when it reaches a member that is alive.
    healthcheck:
      test: ["CMD", "/usr/local/bin/etcd", "healthcheck", "--endpoint=http://127.0.0.1:2379"]
      interval: 5s
      start_period: 30s

  # Adds and promotes the learner, and restores members: `docker compose run --rm admin --help`.
  admin:
    extends: {service: program}
    profiles: [admin]
    restart: "no"
    healthcheck: {disable: true}
    entrypoint:
      - /usr/local/bin/etcd-admin
      - --founders=etcd0=http://etcd0:2380,etcd1=http://etcd1:2380,etcd2=http://etcd2:2380
      - --joiners=etcd3=http://etcd3:2380
      - --data-dirs=/members
      - --no-wal-dir
      - --owner=${ETCD_OWNER:-65532:65532}
    command: [--help]
    env_file: *restored
    environment:
      - ETCDCTL_ENDPOINTS=http://etcd0:2379,http://etcd1:2379,http://etcd2:2379
      # With authentication on: root:PASSWORD. This form sets a variable only if it has a value. Compose looks up a bare name in another place than
      # ${…}, and would miss compose/.env when compose.yaml includes this file.
      - ETCDCTL_USER${ETCDCTL_USER:+=}${ETCDCTL_USER:-}
    # It reads a snapshot that only its owner may read, whatever its SELinux label, and gives the restored files to the members' user.
    user: "0:0"
    cap_add: [CHOWN, DAC_OVERRIDE, FOWNER]
    security_opt: ["label:disable"]
    working_dir: /snapshots
    volumes:
      # The folder in which the command is typed. Without a PWD, as with sudo or on Windows, it is the root of the repository.
      - {type: bind, source: "${ETCD_SNAPSHOT_FOLDER:-${PWD:-..}}", target: /snapshots, read_only: true}
      - etcd0:/members/etcd0
      - etcd1:/members/etcd1
      - etcd2:/members/etcd2
      - etcd3:/members/etcd3
    tmpfs: ["/etcd-data"]
