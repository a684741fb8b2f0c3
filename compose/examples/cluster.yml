# An etcd cluster on one machine: three members, a fourth that waits until it is added, and a proxy as the one address for clients. Copy this
# file to compose.yaml in any folder, or include it.
#
#   printf '\nETCD_AUTO_COMPACTION_RETENTION=1h\n' >> .env
#   docker compose up --detach --wait
#   docker compose exec etcd0 etcdctl put hello world
#
# Clients connect to etcd:2379 from containers, and to 127.0.0.1:2379 from this machine. `make image` in a clone of etcd-swift builds the image.
#
# To add the fourth member as a learner, and then give it a vote:
#
#   docker compose run --rm etcd-admin add-learner etcd3
#   docker compose run --rm etcd-admin promote etcd3
#
# For a fifth member, copy the service etcd3 and its volume as etcd4, and list etcd4 after etcd3 in the service etcd-admin. Run `up` again, and
# add etcd4 in the same way.
#
# To replace a member that has lost its data, run `docker compose run --rm etcd-admin restore-member etcd1`, and then `up`.

x-member: &member
  image: etcd-swift:latest
  restart: unless-stopped
  logging: &logging {driver: json-file, options: {max-size: 10m, max-file: "5"}}
  environment:
    # The members that bootstrap the cluster. Never add later members here: they wait until `member add`, and then join.
    ETCD_INITIAL_CLUSTER: etcd0=http://etcd0:2380,etcd1=http://etcd1:2380,etcd2=http://etcd2:2380
    ETCD_JOIN_WHEN_ADDED: "true"
    ETCD_DATA_DIR: /etcd-data
    ETCD_LISTEN_CLIENT_URLS: http://0.0.0.0:2379
    ETCD_LISTEN_PEER_URLS: http://0.0.0.0:2380
    # How long old revisions are kept. Without a value in .env, they are kept until they fill the quota.
    ETCD_AUTO_COMPACTION_RETENTION:
    # A web proxy in Docker's settings cannot reach the containers.
    NO_PROXY: "*"
    # If .env or the shell has a password, every client must log in as root with it.
    ETCD_ROOT_PASSWORD:
    # `etcdctl doctor` prints this at the start of the commands that it suggests.
    ETCDCOMPOSE_COMMAND: docker compose

services:
  etcd0:
    <<: *member
    command: etcd --name etcd0 --initial-advertise-peer-urls http://etcd0:2380 --advertise-client-urls http://etcd0:2379
    volumes: ["etcd0:/etcd-data"]

  etcd1:
    <<: *member
    command: etcd --name etcd1 --initial-advertise-peer-urls http://etcd1:2380 --advertise-client-urls http://etcd1:2379
    volumes: ["etcd1:/etcd-data"]

  etcd2:
    <<: *member
    command: etcd --name etcd2 --initial-advertise-peer-urls http://etcd2:2380 --advertise-client-urls http://etcd2:2379
    volumes: ["etcd2:/etcd-data"]

  etcd3:
    <<: *member
    command: etcd --name etcd3 --initial-advertise-peer-urls http://etcd3:2380 --advertise-client-urls http://etcd3:2379
    volumes: ["etcd3:/etcd-data"]

  # The proxy finds further members by itself. It serves the console at http://127.0.0.1:2379/ui.
  etcd:
    image: etcd-swift:latest
    restart: unless-stopped
    command: >-
      etcd-proxy grpc --listen-addr 0.0.0.0:2379 --advertise-client-url= --endpoints etcd0:2379,etcd1:2379,etcd2:2379
      --enable-ui --ready-notice "etcd is ready."
    logging: *logging
    # As for the members, so that etcdctl works in this container too.
    environment: {NO_PROXY: "*", ETCD_ROOT_PASSWORD: null, ETCDCOMPOSE_COMMAND: docker compose}
    ports: ["127.0.0.1:${ETCD_PORT:-2379}:2379"]
    tmpfs: [/etcd-data]
    depends_on: {etcd-check: {condition: service_healthy}}
    # Healthy when the cluster accepts writes.
    healthcheck:
      test: [CMD, etcd, healthcheck, --quorum, "--endpoint=http://127.0.0.1:2379"]
      interval: 2s

  # Not a member. It makes `up` fail if most members cannot start, and `docker compose logs etcd-check` then shows the invalid setting.
  etcd-check:
    <<: *member
    restart: "no"
    command: >-
      etcd-admin startup-check --founders etcd0=http://etcd0:2380,etcd1=http://etcd1:2380,etcd2=http://etcd2:2380
      --endpoints etcd0:2379,etcd1:2379,etcd2:2379 --listen-url http://127.0.0.1:2381
    tmpfs: [/etcd-data]
    depends_on: [etcd0, etcd1, etcd2, etcd3]
    healthcheck: {test: [CMD, etcd, healthcheck, "--endpoint=http://127.0.0.1:2381"], interval: 2s}

  # Runs only on demand. A restore checks the snapshot first, and keeps the old data. See docs/guide/restore.md in etcd-swift.
  #
  #   back up:  docker compose run --rm etcd-admin save backup.db
  #   restore:  docker compose run --rm etcd-admin restore --keep-members backup.db && docker compose up --detach --wait
  #   rebuild one member:  docker compose run --rm etcd-admin restore-member etcd1 backup.db && docker compose up --detach --wait
  etcd-admin:
    <<: *member
    restart: "no"
    profiles: [etcd-admin]
    entrypoint: >-
      etcd-admin --founders etcd0=http://etcd0:2380,etcd1=http://etcd1:2380,etcd2=http://etcd2:2380 --joiners etcd3=http://etcd3:2380
      --endpoints etcd0:2379,etcd1:2379,etcd2:2379 --data-dirs /members --no-wal-dir --owner 65532
    user: root
    working_dir: /snapshots
    volumes: ["${PWD:-.}:/snapshots", "etcd0:/members/etcd0", "etcd1:/members/etcd1", "etcd2:/members/etcd2", "etcd3:/members/etcd3"]

volumes:
  etcd0:
  etcd1:
  etcd2:
  etcd3:
