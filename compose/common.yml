# What the clusters of this folder have in common. Nothing here starts by itself: static.yml, discovery.yml, dns.yml, tls.yml and sites.yml
# extend these services and say how the members find each other. They need Docker Compose 2.24 or later.
#
# podman-compose follows only one `extends` into another file, and does not see the `profiles` there. So the services here are built from anchors,
# and the other files repeat the profiles.
#
# No service needs rights on the machine, so a rootless engine can run them (not tested here). It enforces the limits below only with cgroup v2.

# Docker passes the proxies of ~/.docker/config.json into all containers. The services reach each other without them.
x-direct: &direct
  NO_PROXY: etcd0,etcd1,etcd2,etcd3,etcd4,etcd5,proxy,discovery,metad,.etcd.test,${NO_PROXY:-}

# A browser on this machine reaches the ports too. So no web page and no public host name gets an answer unless these two variables name it.
# Addresses, localhost, the names of services and containers, and gRPC always work. The star is for images that know only etcd's meaning of the list.
x-sites: &sites
  ETCD_REFUSE_FOREIGN_SITES: &refuses ${ETCD_REFUSE_FOREIGN_SITES:-true}
  ETCD_HOST_WHITELIST: &hosts "${ETCD_HOST_WHITELIST:-*},proxy,${ETCD_HOSTS:-}"
  ETCD_CORS: ${ETCD_CORS:-}

# What the programs need to make sense of .env (ComposeEnvironment.swift). With a password, the tools in these containers sign in as root.
x-given: &given
  ETCDCOMPOSE_ROOT_PASSWORD: ${ETCD_ROOT_PASSWORD:-}
  # Each member has its own value of these, and warns that it ignores the user's.
  ETCDCOMPOSE_IGNORED: >-
    ${ETCD_FORCE_NEW_CLUSTER:+FORCE_NEW_CLUSTER} ${ETCD_WAL_DIR:+WAL_DIR}
    ${ETCD_NAME:+NAME} ${ETCD_DATA_DIR:+DATA_DIR} ${ETCD_LEADER_PRIORITY:+LEADER_PRIORITY} ${ETCD_LISTEN_CLIENT_URLS:+LISTEN_CLIENT_URLS}
    ${ETCD_LISTEN_PEER_URLS:+LISTEN_PEER_URLS} ${ETCD_ADVERTISE_CLIENT_URLS:+ADVERTISE_CLIENT_URLS}
    ${ETCD_INITIAL_ADVERTISE_PEER_URLS:+INITIAL_ADVERTISE_PEER_URLS}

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
  # Any setting of a member. A later file wins, and `environment` wins over all.
  env_file: &files
    # A bare `docker compose` in the repository's root reads this one too, so people put settings there.
    - {path: ../.env, required: false}
    - {path: .env, required: false}
    # Upstream etcd refuses even an empty variable beside its flag. So another image gets this file only if one of its variables is set.
    - {path: "overruled.env${ETCD_MEMBER_IMAGE:+.none}", required: false}
    - {path: "overruled${ETCD_FORCE_NEW_CLUSTER:+.env}", required: false}
    - {path: "overruled.${ETCD_WAL_DIR:+env}", required: false}
    # `make restore` writes the token of the restored cluster there. By that token, the others recognize a member that has lost its data.
    - {path: "${ETCD_RUN:-../.build/run}/cluster/restored.env", required: false}
  # There is no limit on processor time: a member that is held up misses its heartbeats, and the cluster elects another leader.
  deploy: {resources: {limits: {memory: "${ETCD_MEMORY:-4G}", pids: 200}}}

x-settings: &settings
  <<: [*direct, *sites, *given]
  ETCD_DATA_DIR: /etcd-data
  ETCD_LISTEN_CLIENT_URLS: http://0.0.0.0:2379
  ETCD_LISTEN_PEER_URLS: http://0.0.0.0:2380
  ETCD_LISTEN_METRICS_URLS: ${ETCD_LISTEN_METRICS_URLS:-http://0.0.0.0:2381}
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
  # These two count only for the founders of the files that bootstrap by them.
  ETCD_DISCOVERY: ""
  ETCD_DISCOVERY_SRV: ""
  # The secrets of other services in .env are not for members.
  AWS_SECRET_ACCESS_KEY: ""
  AWS_SESSION_TOKEN: ""
  CONFD_PASSWORD: ""
  GRAFANA_PASSWORD: ""

x-secure: &secure
  ETCD_LISTEN_CLIENT_URLS: https://0.0.0.0:2379
  ETCD_LISTEN_PEER_URLS: https://0.0.0.0:2380
  ETCD_TRUSTED_CA_FILE: /etc/etcd/ca.pem
  ETCD_CLIENT_CERT_AUTH: "true"
  ETCD_PEER_TRUSTED_CA_FILE: /etc/etcd/ca.pem
  ETCD_PEER_CLIENT_CERT_AUTH: "true"
  # For `docker compose -f compose/tls.yml exec etcd0 etcdctl …`
  ETCDCTL_CACERT: /etc/etcd/ca.pem
  ETCDCTL_CERT: /etc/etcd/root.pem
  ETCDCTL_KEY: /etc/etcd/root-key.pem
  ETCDCOMPOSE_IGNORED: >-
    ${ETCD_FORCE_NEW_CLUSTER:+FORCE_NEW_CLUSTER} ${ETCD_WAL_DIR:+WAL_DIR}
    ${ETCD_NAME:+NAME} ${ETCD_DATA_DIR:+DATA_DIR} ${ETCD_LEADER_PRIORITY:+LEADER_PRIORITY} ${ETCD_LISTEN_CLIENT_URLS:+LISTEN_CLIENT_URLS}
    ${ETCD_LISTEN_PEER_URLS:+LISTEN_PEER_URLS} ${ETCD_ADVERTISE_CLIENT_URLS:+ADVERTISE_CLIENT_URLS}
    ${ETCD_INITIAL_ADVERTISE_PEER_URLS:+INITIAL_ADVERTISE_PEER_URLS} ${ETCD_CERT_FILE:+CERT_FILE} ${ETCD_KEY_FILE:+KEY_FILE}
    ${ETCD_TRUSTED_CA_FILE:+TRUSTED_CA_FILE} ${ETCD_CLIENT_CERT_AUTH:+CLIENT_CERT_AUTH} ${ETCD_PEER_CERT_FILE:+PEER_CERT_FILE}
    ${ETCD_PEER_KEY_FILE:+PEER_KEY_FILE} ${ETCD_PEER_TRUSTED_CA_FILE:+PEER_TRUSTED_CA_FILE} ${ETCD_PEER_CLIENT_CERT_AUTH:+PEER_CLIENT_CERT_AUTH}

x-certified: &certified
  certificates: {condition: service_completed_successfully}

# The proxy starts after the members, so that who depends on it gets a cluster. It also starts if one of them fails.
x-members: &members
  etcd0: &running {condition: service_healthy, required: false}
  etcd1: *running
  etcd2: *running
  etcd3: *running

services:
  # Any other program of the suite.
  program: *program

  # Any other member.
  member: {<<: *member, environment: *settings}

  etcd0: &etcd0
    <<: *member
    hostname: etcd0
    volumes: ["etcd0:/etcd-data"]
    ports: ["${ETCD_BIND_ADDRESS:-127.0.0.1}:${ETCD0_PORT:-12379}:2379"]
    environment: &of-etcd0
      <<: *settings
      ETCD_NAME: etcd0
      ETCD_LEADER_PRIORITY: ${ETCD0_LEADER_PRIORITY:-0}
      ETCD_ADVERTISE_CLIENT_URLS: http://etcd0:2379
      ETCD_INITIAL_ADVERTISE_PEER_URLS: http://etcd0:2380

  etcd1: &etcd1
    <<: *member
    hostname: etcd1
    volumes: ["etcd1:/etcd-data"]
    ports: ["${ETCD_BIND_ADDRESS:-127.0.0.1}:${ETCD1_PORT:-22379}:2379"]
    environment: &of-etcd1
      <<: *settings
      ETCD_NAME: etcd1
      ETCD_LEADER_PRIORITY: ${ETCD1_LEADER_PRIORITY:-0}
      ETCD_ADVERTISE_CLIENT_URLS: http://etcd1:2379
      ETCD_INITIAL_ADVERTISE_PEER_URLS: http://etcd1:2380

  etcd2: &etcd2
    <<: *member
    hostname: etcd2
    volumes: ["etcd2:/etcd-data"]
    ports: ["${ETCD_BIND_ADDRESS:-127.0.0.1}:${ETCD2_PORT:-32379}:2379"]
    environment: &of-etcd2
      <<: *settings
      ETCD_NAME: etcd2
      ETCD_LEADER_PRIORITY: ${ETCD2_LEADER_PRIORITY:-0}
      ETCD_ADVERTISE_CLIENT_URLS: http://etcd2:2379
      ETCD_INITIAL_ADVERTISE_PEER_URLS: http://etcd2:2380

  # Waits until it is added to the cluster, and then joins:
  #   docker compose run --rm admin add-learner etcd3
  etcd3: &etcd3
    <<: *member
    hostname: etcd3
    volumes: ["etcd3:/etcd-data"]
    ports: ["${ETCD_BIND_ADDRESS:-127.0.0.1}:${ETCD3_PORT:-42379}:2379"]
    environment: &of-etcd3
      <<: *settings
      ETCD_NAME: etcd3
      ETCD_LEADER_PRIORITY: ${ETCD3_LEADER_PRIORITY:-0}
      ETCD_ADVERTISE_CLIENT_URLS: http://etcd3:2379
      ETCD_INITIAL_ADVERTISE_PEER_URLS: http://etcd3:2380
      ETCD_INITIAL_CLUSTER: ${ETCD_INITIAL_CLUSTER:-etcd0=http://etcd0:2380,etcd1=http://etcd1:2380,etcd2=http://etcd2:2380,etcd3=http://etcd3:2380}
      ETCD_INITIAL_CLUSTER_STATE: existing
      ETCD_JOIN_WHEN_ADDED: "true"

  # With ETCD_MEMBER_IMAGE it starts only when asked for, because upstream etcd cannot wait.
  optional-etcd3: {<<: *etcd3, profiles: [learner]}

  # The one address for clients. It follows the members, and leaves out learners and those that are down.
  proxy: &proxy
    <<: *program
    # If there is no such image, it is pulled, or else built, for all services. `make image` builds it without a registry.
    build: {context: .., dockerfile: docker/Dockerfile}
    command:
      - /usr/local/bin/etcd-proxy
      - grpc
      - --listen-addr=0.0.0.0:2379
      - --endpoints=etcd0:2379,etcd1:2379,etcd2:2379,etcd3:2379
      - --metrics-addr=http://0.0.0.0:2381
      # Clients that ask for the members get the real ones, and not the proxy.
      - --advertise-client-url=
    environment: &of-proxy
      <<: *direct
      ETCD_PROXY_ENABLE_UI: ${ETCD_ENABLE_UI:-true}
      ETCD_PROXY_UI_READ_ONLY: ${ETCD_UI_READ_ONLY:-false}
      ETCD_PROXY_REFUSE_FOREIGN_SITES: *refuses
      ETCD_PROXY_HOST_WHITELIST: *hosts
      ETCD_PROXY_CORS: ${ETCD_CORS:-}
      ETCD_PROXY_READY_NOTICE: |-
        etcd is ready.
          Address:  http://${ETCD_BIND_ADDRESS:-127.0.0.1}:${ETCD_PORT:-2379}, and http://proxy:2379 in containers
          Console:  http://${ETCD_BIND_ADDRESS:-127.0.0.1}:${ETCD_PORT:-2379}/ui
          Try:      docker compose -p ${COMPOSE_PROJECT_NAME:-etcd} exec etcd0 etcdctl put hello world
      # A check waits, so that Docker knows it at once when members come back.
      ETCD_HEALTHCHECK_WAIT: 20s
    ports: ["${ETCD_BIND_ADDRESS:-127.0.0.1}:${ETCD_PORT:-2379}:2379"]
    # It keeps nothing. Otherwise the image would give it a volume.
    tmpfs: ["/etcd-data"]
    deploy: {resources: {limits: {memory: 1G, pids: 200}}}
    # It is healthy when it reaches a member that is alive. A swarm would end it otherwise, although clients can read and delete under an alarm.
    healthcheck: &alive
      test: ["CMD", "/usr/local/bin/etcd", "healthcheck", "--endpoint=http://127.0.0.1:2379"]
      interval: 2s
      timeout: 30s
      retries: 2
      start_period: 30s

  # That of the clusters of 3+1.
  cluster-proxy: {<<: *proxy, depends_on: *members}
  discovery-proxy: {<<: *proxy, depends_on: {<<: *members, discovery: {condition: service_started}}}

  # Healthy once the cluster has a quorum and no alarm, so `up --wait` waits for that. Its gateway only leads the check to a member that serves.
  cluster-ready: &ready
    <<: *program
    command:
      - /usr/local/bin/etcd-proxy
      - gateway
      - --listen-addr=127.0.0.1:2379
      - --endpoints=etcd0:2379,etcd1:2379,etcd2:2379,etcd3:2379
      - --retry-delay=1s
    environment: {<<: *direct, ETCD_HEALTHCHECK_WAIT: 20s}
    tmpfs: ["/etcd-data"]
    deploy: {resources: {limits: {memory: 1G, pids: 200}}}
    healthcheck: &serving
      test: ["CMD", "/usr/local/bin/etcd", "healthcheck", "--quorum", "--endpoint=http://127.0.0.1:2379"]
      interval: 2s
      timeout: 30s
      # It never turns unhealthy. Otherwise the `up --wait` that ends an outage would fail, before Docker has noticed the end.
      retries: 1000000

  # Adds and promotes the learner, and restores members: `docker compose run --rm admin --help`.
  admin: &admin
    <<: *program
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
    env_file: *files
    environment: &of-admin
      <<: [*direct, *given]
      ETCD_DISCOVERY: ""
      ETCDCTL_ENDPOINTS: http://etcd0:2379,http://etcd1:2379,http://etcd2:2379
    # It reads a snapshot that only its owner may read, whatever its SELinux label, and gives the restored files to the members' user.
    user: "0:0"
    cap_add: [CHOWN, DAC_OVERRIDE, FOWNER]
    security_opt: ["no-new-privileges:true", "label:disable"]
    working_dir: /snapshots
    volumes:
      # The folder in which the command is typed. Without a PWD, as with sudo or on Windows, it is the root of the repository.
      - &snapshots {type: bind, source: "${ETCD_SNAPSHOT_FOLDER:-${PWD:-..}}", target: /snapshots, read_only: true}
      - etcd0:/members/etcd0
      - etcd1:/members/etcd1
      - etcd2:/members/etcd2
      - etcd3:/members/etcd3
    tmpfs: ["/etcd-data"]

  # What the founders find each other by

  discovery:
    <<: *program
    command: ["/usr/local/bin/etcd-discovery"]
    environment:
      <<: [*direct, *sites]
      DISCOVERY_LISTEN_URLS: http://0.0.0.0:8087
      DISCOVERY_DATA_DIR: /etcd-data
      DISCOVERY_TOKENS: etcd-swift=3
    healthcheck: {test: ["CMD", "/usr/local/bin/etcd", "healthcheck", "--endpoint=http://127.0.0.1:8087"]}
    volumes: ["discovery:/etcd-data"]

  dns:
    <<: *program
    image: etcd-dns:latest
    build: {context: .., dockerfile: docker/Dockerfile.dns}
    user: 65532:65532
    # It needs a fixed address. A link-local one also works in a network that another file of this folder has made, with any subnet.
    networks: {default: {link_local_ips: [169.254.83.53]}}

  # The same with TLS, which tls.yml describes

  # When it runs again, it keeps the certificates that are still valid. Members read new files without a restart.
  certificates:
    <<: *program
    command:
      - /usr/local/bin/etcdutl
      - certificates
      - --dir=/etc/etcd
      - --ca-key=/etcd-data/ca-key.pem
      # With --insecure-discovery=false, the official etcdctl checks the certificates for the domain in which it has found the members.
      - --hosts=localhost,127.0.0.1,proxy,etcd.test,${ETCD_HOSTS:-}
      - etcd0
      - etcd1
      - etcd2
      - etcd3
      - proxy
      # The service of tls-discovery.yml.
      - discovery
    restart: "no"
    healthcheck: {disable: true}
    # The members do not see the authority's key.
    volumes: ["certificates:/etc/etcd", "authority:/etcd-data"]

  tls-proxy:
    <<: *proxy
    # The certificates delay the start already, so it does not wait for the members' first health check too.
    depends_on: {<<: *certified, etcd0: &started {condition: service_started, required: false}, etcd1: *started, etcd2: *started, etcd3: *started}
    volumes: ["certificates:/etc/etcd:ro"]
    environment:
      <<: *of-proxy
      ETCD_PROXY_CACERT: /etc/etcd/ca.pem
      ETCD_PROXY_CERT: /etc/etcd/proxy.pem
      ETCD_PROXY_KEY: /etc/etcd/proxy-key.pem
      ETCD_PROXY_READY_NOTICE: |-
        etcd is ready.
          Address:  https://${ETCD_BIND_ADDRESS:-127.0.0.1}:${ETCD_PORT:-2379}, and https://proxy:2379 in containers
          Console:  etcdctl ui, with the client certificate that compose/tls.yml describes
          Try:      docker compose -p ${COMPOSE_PROJECT_NAME:-etcd-tls} exec etcd0 etcdctl put hello world
    command:
      - /usr/local/bin/etcd-proxy
      - gateway
      - --listen-addr=0.0.0.0:2379
      - --endpoints=etcd0:2379,etcd1:2379,etcd2:2379,etcd3:2379
      - --retry-delay=1s
    healthcheck: {<<: *alive, test: ["CMD", "/usr/local/bin/etcd", "healthcheck", "--endpoint=https://127.0.0.1:2379"]}

  tls-cluster-ready:
    <<: *ready
    depends_on: *certified
    volumes: ["certificates:/etc/etcd:ro"]
    environment:
      <<: *direct
      ETCD_PROXY_CACERT: /etc/etcd/ca.pem
      ETCD_PROXY_CERT: /etc/etcd/proxy.pem
      ETCD_PROXY_KEY: /etc/etcd/proxy-key.pem
    healthcheck:
      <<: *serving
      test:
        - CMD
        - /usr/local/bin/etcdctl
        - --endpoints=https://127.0.0.1:2379
        - --cacert=/etc/etcd/ca.pem
        - --cert=/etc/etcd/root.pem
        - --key=/etc/etcd/root-key.pem
        - --command-timeout=20s
        - endpoint
        - health

  tls-etcd0:
    <<: *etcd0
    depends_on: *certified
    volumes: ["etcd0:/etcd-data", "certificates:/etc/etcd:ro"]
    environment:
      <<: [*secure, *of-etcd0]
      ETCD_ADVERTISE_CLIENT_URLS: https://etcd0:2379
      ETCD_INITIAL_ADVERTISE_PEER_URLS: https://etcd0:2380
      ETCD_CERT_FILE: /etc/etcd/etcd0.pem
      ETCD_KEY_FILE: /etc/etcd/etcd0-key.pem
      ETCD_PEER_CERT_FILE: /etc/etcd/etcd0.pem
      ETCD_PEER_KEY_FILE: /etc/etcd/etcd0-key.pem

  tls-etcd1:
    <<: *etcd1
    depends_on: *certified
    volumes: ["etcd1:/etcd-data", "certificates:/etc/etcd:ro"]
    environment:
      <<: [*secure, *of-etcd1]
      ETCD_ADVERTISE_CLIENT_URLS: https://etcd1:2379
      ETCD_INITIAL_ADVERTISE_PEER_URLS: https://etcd1:2380
      ETCD_CERT_FILE: /etc/etcd/etcd1.pem
      ETCD_KEY_FILE: /etc/etcd/etcd1-key.pem
      ETCD_PEER_CERT_FILE: /etc/etcd/etcd1.pem
      ETCD_PEER_KEY_FILE: /etc/etcd/etcd1-key.pem

  tls-etcd2:
    <<: *etcd2
    depends_on: *certified
    volumes: ["etcd2:/etcd-data", "certificates:/etc/etcd:ro"]
    environment:
      <<: [*secure, *of-etcd2]
      ETCD_ADVERTISE_CLIENT_URLS: https://etcd2:2379
      ETCD_INITIAL_ADVERTISE_PEER_URLS: https://etcd2:2380
      ETCD_CERT_FILE: /etc/etcd/etcd2.pem
      ETCD_KEY_FILE: /etc/etcd/etcd2-key.pem
      ETCD_PEER_CERT_FILE: /etc/etcd/etcd2.pem
      ETCD_PEER_KEY_FILE: /etc/etcd/etcd2-key.pem

  tls-etcd3: &tls-etcd3
    <<: *etcd3
    depends_on: *certified
    volumes: ["etcd3:/etcd-data", "certificates:/etc/etcd:ro"]
    environment:
      <<: [*secure, *of-etcd3]
      ETCD_ADVERTISE_CLIENT_URLS: https://etcd3:2379
      ETCD_INITIAL_ADVERTISE_PEER_URLS: https://etcd3:2380
      ETCD_CERT_FILE: /etc/etcd/etcd3.pem
      ETCD_KEY_FILE: /etc/etcd/etcd3-key.pem
      ETCD_PEER_CERT_FILE: /etc/etcd/etcd3.pem
      ETCD_PEER_KEY_FILE: /etc/etcd/etcd3-key.pem
      ETCD_INITIAL_CLUSTER: ${ETCD_INITIAL_CLUSTER:-etcd0=https://etcd0:2380,etcd1=https://etcd1:2380,etcd2=https://etcd2:2380,etcd3=https://etcd3:2380}

  optional-tls-etcd3: {<<: *tls-etcd3, profiles: [learner]}

  tls-admin:
    <<: *admin
    entrypoint:
      - /usr/local/bin/etcd-admin
      - --founders=etcd0=https://etcd0:2380,etcd1=https://etcd1:2380,etcd2=https://etcd2:2380
      - --joiners=etcd3=https://etcd3:2380
      - --data-dirs=/members
      - --no-wal-dir
      - --owner=${ETCD_OWNER:-65532:65532}
    environment:
      <<: *of-admin
      ETCDCTL_ENDPOINTS: https://etcd0:2379,https://etcd1:2379,https://etcd2:2379
      ETCDCTL_CACERT: /etc/etcd/ca.pem
      ETCDCTL_CERT: /etc/etcd/root.pem
      ETCDCTL_KEY: /etc/etcd/root-key.pem
    volumes:
      - *snapshots
      - etcd0:/members/etcd0
      - etcd1:/members/etcd1
      - etcd2:/members/etcd2
      - etcd3:/members/etcd3
      - certificates:/etc/etcd:ro
