# The services that the clusters of this folder share. Nothing here starts by itself: static.yml and the other cluster files extend these services,
# and add the members' names, ports, volumes and dependencies. They need Docker Compose 2.26 or later.
#
# The services here share their settings through anchors, because podman-compose follows only one `extends` into another file.

x-environment: &environment
  # Docker passes the proxies of ~/.docker/config.json into all containers. The services reach each other without them.
  NO_PROXY: etcd0,etcd1,etcd2,etcd3,etcd4,etcd5,proxy,discovery,metad,.etcd.test,${NO_PROXY:-}
  # The programs print this at the start of the commands that they suggest.
  ETCDCOMPOSE_COMMAND: docker compose -p ${COMPOSE_PROJECT_NAME}

# The web pages that may send requests, and the host names under which browsers are served.
# The star is for upstream etcd's image, which would otherwise accept only the listed names.
x-web: &web
  ETCD_HOST_WHITELIST: ${ETCD_HOST_WHITELIST:-*},proxy,${ETCD_HOSTS:-}
  ETCD_CORS: ${ETCD_CORS:-}

# The client certificates of the clusters with TLS.
x-root-certificate: &root-certificate
  ETCDCTL_CACERT: /etc/etcd/ca.pem
  ETCDCTL_CERT: /etc/etcd/root.pem
  ETCDCTL_KEY: /etc/etcd/root-key.pem

x-proxy-certificate: &proxy-certificate
  ETCD_PROXY_CACERT: /etc/etcd/ca.pem
  ETCD_PROXY_CERT: /etc/etcd/proxy.pem
  ETCD_PROXY_KEY: /etc/etcd/proxy-key.pem

services:
  # The base of all other services. None needs privileges on the machine.
  program: &program
    image: ${ETCD_IMAGE:-etcd-swift:latest}
    restart: unless-stopped
    # Before it exits, a member transfers its leadership and writes its last changes to disk.
    stop_grace_period: 30s
    # The root file system is not read-only, because `docker compose cp` cannot copy from a tmpfs at /tmp. The image's user may write only
    # /tmp, /etcd-data, /etc/etcd and /var/lib/confd.
    cap_drop: [ALL]
    security_opt: ["no-new-privileges:true"]
    logging: {driver: json-file, options: {max-size: 10m, max-file: "5"}}
    environment:
      <<: [*environment, *web]

  member: &member
    <<: *program
    # ETCD_MEMBER_IMAGE runs the members from another image, such as upstream etcd's. compatibility.yml adds settings only in that case.
    extends: {file: compatibility.yml, service: member}
    image: ${ETCD_MEMBER_IMAGE:-${ETCD_IMAGE:-etcd-swift:latest}}
    # There is no CPU limit: a throttled member misses its heartbeats, and the cluster elects another leader.
    deploy: {resources: {limits: {memory: "${ETCD_MEMORY:-4G}", pids: 200}}}
    # Any setting of a member. A later file takes precedence, and `environment` takes precedence over all files.
    env_file: &settings-files
      - {path: ../.env, required: false}
      - {path: .env, required: false}
      - {path: overruled.env, required: false}
      # `make restore` writes the token of the restored cluster there. By that token, the others recognize a member that has lost its data.
      - {path: "${ETCD_RUN:-../.build/run}/cluster/restored.env", required: false}
    environment: &member-environment
      <<: [*environment, *web]
      ETCD_DATA_DIR: /etcd-data
      ETCD_LISTEN_CLIENT_URLS: http://0.0.0.0:2379
      ETCD_LISTEN_PEER_URLS: http://0.0.0.0:2380
      # These settings can also come from the shell.
      ETCD_LISTEN_METRICS_URLS: ${ETCD_LISTEN_METRICS_URLS:-http://0.0.0.0:2381}
      ETCD_QUOTA_BACKEND_BYTES: ${ETCD_QUOTA_BACKEND_BYTES:-2147483648}
      ETCD_AUTO_COMPACTION_RETENTION: ${ETCD_AUTO_COMPACTION_RETENTION:-}
      ETCD_LEARNER_SERVES_CLIENTS: ${ETCD_LEARNER_SERVES_CLIENTS:-false}
      ETCD_SPARE_AFTER: ${ETCD_SPARE_AFTER:-0}
      ETCD_SLOW_LEADER_HANDOVER: ${ETCD_SLOW_LEADER_HANDOVER:-false}
      ETCD_ENABLE_UI: ${ETCD_ENABLE_UI:-true}
      ETCD_UI_READ_ONLY: ${ETCD_UI_READ_ONLY:-false}
      # Under its own name, an empty password from the shell would hide the password in a file. etcdctl logs in with it too.
      ETCDCOMPOSE_ROOT_PASSWORD: ${ETCD_ROOT_PASSWORD:-}
      # Only the files that bootstrap by discovery or DNS pass these on.
      ETCD_DISCOVERY: ""
      ETCD_DISCOVERY_SRV: ""
      # The secrets of other services in .env are not for members.
      AWS_SECRET_ACCESS_KEY: ""
      AWS_SESSION_TOKEN: ""
      CONFD_PASSWORD: ""
      GRAFANA_PASSWORD: ""
      # These settings cannot be the same for all members. A member logs a warning for each one that you have set.
      ETCDCOMPOSE_IGNORED: >-
        ${ETCD_FORCE_NEW_CLUSTER:+FORCE_NEW_CLUSTER} ${ETCD_WAL_DIR:+WAL_DIR} ${ETCD_NAME:+NAME} ${ETCD_DATA_DIR:+DATA_DIR}
        ${ETCD_LEADER_PRIORITY:+LEADER_PRIORITY} ${ETCD_LISTEN_CLIENT_URLS:+LISTEN_CLIENT_URLS} ${ETCD_LISTEN_PEER_URLS:+LISTEN_PEER_URLS}
        ${ETCD_ADVERTISE_CLIENT_URLS:+ADVERTISE_CLIENT_URLS} ${ETCD_INITIAL_ADVERTISE_PEER_URLS:+INITIAL_ADVERTISE_PEER_URLS}

  # A member that waits until it is added to the cluster.
  waiting-member:
    <<: *member
    extends: {file: compatibility.yml, service: waiting-member}

  # The one address for clients. It follows the membership, and skips learners and members that are down.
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
    environment: &proxy-environment
      <<: *environment
      ETCD_PROXY_ENABLE_UI: ${ETCD_ENABLE_UI:-true}
      ETCD_PROXY_UI_READ_ONLY: ${ETCD_UI_READ_ONLY:-false}
      ETCD_PROXY_HOST_WHITELIST: ${ETCD_HOST_WHITELIST:-*},proxy,${ETCD_HOSTS:-}
      ETCD_PROXY_CORS: ${ETCD_CORS:-}
      ETCD_PROXY_READY_NOTICE: |-
        etcd is ready.
          Address:  http://${ETCD_BIND_ADDRESS:-127.0.0.1}:${ETCD_PORT:-2379}, and http://proxy:2379 in containers
          Console:  http://${ETCD_BIND_ADDRESS:-127.0.0.1}:${ETCD_PORT:-2379}/ui
          Try:      docker compose -p ${COMPOSE_PROJECT_NAME} exec etcd0 etcdctl put hello world
      # A check waits, so that Docker notices immediately when members come back.
      ETCD_HEALTHCHECK_WAIT: 20s
    # A service that stores nothing gets a tmpfs, or the image would give it a volume.
    tmpfs: [/etcd-data]
    deploy: {resources: {limits: {memory: 1G, pids: 200}}}
    # Healthy while it reaches a member that is alive, because clients can still read and delete during an alarm.
    healthcheck: &proxy-healthcheck
      test: [CMD, /usr/local/bin/etcd, healthcheck, "--endpoint=http://127.0.0.1:2379"]
      interval: 2s
      timeout: 30s
      retries: 2
      start_period: 30s

  # Exits with the reason if the members cannot start. It gets their settings in order to find an invalid one.
  startup-check: &startup-check
    <<: *program
    restart: "no"
    command:
      - /usr/local/bin/etcd-admin
      - startup-check
      - --founders=etcd0=http://etcd0:2380,etcd1=http://etcd1:2380,etcd2=http://etcd2:2380
      - --listen-url=http://127.0.0.1:2381
    env_file: *settings-files
    environment: &startup-check-environment
      <<: *member-environment
      ETCDCTL_ENDPOINTS: etcd0:2379,etcd1:2379,etcd2:2379,etcd3:2379
    tmpfs: [/etcd-data]
    healthcheck:
      test: [CMD, /usr/local/bin/etcd, healthcheck, "--endpoint=http://127.0.0.1:2381", --wait=1m]
      interval: 2s
      timeout: 70s

  # Healthy once the cluster accepts writes, so `up --wait` waits for that. The gateway routes the health check to a serving member.
  cluster-ready: &cluster-ready
    <<: *program
    command:
      - /usr/local/bin/etcd-proxy
      - gateway
      - --listen-addr=127.0.0.1:2379
      - --endpoints=etcd0:2379,etcd1:2379,etcd2:2379
      - --retry-delay=1s
    environment: &cluster-ready-environment
      <<: *environment
      # A new quota recreates this service, so that the `up --wait` that ends the alarm does not see an outdated failure.
      ETCD_QUOTA_BACKEND_BYTES: ${ETCD_QUOTA_BACKEND_BYTES:-}
    tmpfs: [/etcd-data]
    deploy: {resources: {limits: {memory: 1G, pids: 200}}}
    # An alarm fails the check. An outage only delays it: otherwise the `up --wait` that ends the outage would fail.
    healthcheck: &cluster-ready-healthcheck
      test: [CMD, /usr/local/bin/etcd, healthcheck, "--endpoint=http://127.0.0.1:2379", --quorum, --wait=8000h, --alarm-wait=10s]
      interval: 2s
      timeout: 8001h
      retries: 1
      start_period: 1ms

  # Saves snapshots, changes members, and restores them: `docker compose run --rm etcd-admin --help`.
  etcd-admin: &admin
    <<: *program
    restart: "no"
    healthcheck: {disable: true}
    command: [--help]
    env_file: *settings-files
    environment: &admin-environment
      <<: *environment
      ETCDCOMPOSE_IGNORED: ""
      ETCDCOMPOSE_ROOT_PASSWORD: ${ETCD_ROOT_PASSWORD:-}
      ETCDCTL_USER: ${ETCDCTL_USER:-}
      ETCDCTL_ENDPOINTS: http://etcd0:2379,http://etcd1:2379,http://etcd2:2379
      ETCD_DISCOVERY: ""
    # It reads a snapshot that only its owner may read, whatever its SELinux label, and gives the restored files to the members' user.
    user: "0:0"
    cap_add: [CHOWN, DAC_OVERRIDE, FOWNER]
    security_opt: ["no-new-privileges:true", "label:disable"]
    entrypoint:
      - /usr/local/bin/etcd-admin
      - --founders=etcd0=http://etcd0:2380,etcd1=http://etcd1:2380,etcd2=http://etcd2:2380
      - --joiners=etcd3=http://etcd3:2380
      - --data-dirs=/members
      - --no-wal-dir
      - --owner=${ETCD_OWNER:-65532:65532}
    working_dir: /snapshots
    volumes:
      # The folder in which the command is typed. Without a PWD, as with sudo or on Windows, it is the root of the repository.
      - &snapshots {type: bind, source: "${ETCD_SNAPSHOT_FOLDER:-${PWD:-..}}", target: /snapshots}
      - etcd0:/members/etcd0
      - etcd1:/members/etcd1
      - etcd2:/members/etcd2
      - etcd3:/members/etcd3
    tmpfs: [/etcd-data]

  # The same services with TLS

  # When it runs again, it keeps the certificates that are still valid. Members read new files without a restart.
  certificates:
    <<: *program
    restart: "no"
    healthcheck: {disable: true}
    command:
      - /usr/local/bin/etcdutl
      - certificates
      - --dir=/etc/etcd
      - --ca-key=/etcd-data/ca-key.pem
      # With --insecure-discovery=false, upstream's etcdctl checks the certificates for the domain in which it has found the members.
      - --hosts=localhost,127.0.0.1,proxy,etcd.test,${ETCD_HOSTS:-}
      - etcd0
      - etcd1
      - etcd2
      - etcd3
      - proxy
      - discovery
    # The members do not see the CA's key.
    volumes: ["certificates:/etc/etcd", "authority:/etcd-data"]

  tls-member: &tls-member
    <<: *member
    environment:
      <<: [*root-certificate, *member-environment]
      ETCD_LISTEN_CLIENT_URLS: https://0.0.0.0:2379
      ETCD_LISTEN_PEER_URLS: https://0.0.0.0:2380
      ETCD_TRUSTED_CA_FILE: /etc/etcd/ca.pem
      ETCD_CLIENT_CERT_AUTH: "true"
      ETCD_PEER_TRUSTED_CA_FILE: /etc/etcd/ca.pem
      ETCD_PEER_CLIENT_CERT_AUTH: "true"
      # As ETCDCOMPOSE_IGNORED, for the settings of TLS.
      ETCDCOMPOSE_IGNORED_TLS: >-
        ${ETCD_CERT_FILE:+CERT_FILE} ${ETCD_KEY_FILE:+KEY_FILE} ${ETCD_TRUSTED_CA_FILE:+TRUSTED_CA_FILE}
        ${ETCD_CLIENT_CERT_AUTH:+CLIENT_CERT_AUTH} ${ETCD_PEER_CERT_FILE:+PEER_CERT_FILE} ${ETCD_PEER_KEY_FILE:+PEER_KEY_FILE}
        ${ETCD_PEER_TRUSTED_CA_FILE:+PEER_TRUSTED_CA_FILE} ${ETCD_PEER_CLIENT_CERT_AUTH:+PEER_CLIENT_CERT_AUTH}

  tls-waiting-member:
    <<: *tls-member
    extends: {file: compatibility.yml, service: waiting-member}

  tls-proxy:
    <<: *proxy
    command:
      - /usr/local/bin/etcd-proxy
      - gateway
      - --listen-addr=0.0.0.0:2379
      - --endpoints=etcd0:2379,etcd1:2379,etcd2:2379,etcd3:2379
      - --retry-delay=1s
    environment:
      <<: [*proxy-certificate, *proxy-environment]
      ETCD_PROXY_READY_NOTICE: |-
        etcd is ready.
          Address:  https://${ETCD_BIND_ADDRESS:-127.0.0.1}:${ETCD_PORT:-2379}, and https://proxy:2379 in containers
          Console:  etcdctl ui, with the client certificate that compose/tls.yml describes
          Try:      docker compose -p ${COMPOSE_PROJECT_NAME} exec etcd0 etcdctl put hello world
    volumes: ["certificates:/etc/etcd:ro"]
    healthcheck:
      <<: *proxy-healthcheck
      test: [CMD, /usr/local/bin/etcd, healthcheck, "--endpoint=https://127.0.0.1:2379"]

  tls-startup-check:
    <<: *startup-check
    environment:
      <<: [*root-certificate, *startup-check-environment]
    volumes: ["certificates:/etc/etcd:ro"]

  tls-cluster-ready:
    <<: *cluster-ready
    environment:
      <<: [*proxy-certificate, *cluster-ready-environment]
    volumes: ["certificates:/etc/etcd:ro"]
    healthcheck:
      <<: *cluster-ready-healthcheck
      test: [CMD, /usr/local/bin/etcd, healthcheck, "--endpoint=https://127.0.0.1:2379", --quorum, --wait=8000h, --alarm-wait=10s]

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
      <<: [*root-certificate, *admin-environment]
      ETCDCTL_ENDPOINTS: https://etcd0:2379,https://etcd1:2379,https://etcd2:2379
    volumes:
      - *snapshots
      - etcd0:/members/etcd0
      - etcd1:/members/etcd1
      - etcd2:/members/etcd2
      - etcd3:/members/etcd3
      - certificates:/etc/etcd:ro
