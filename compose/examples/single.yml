# One etcd member, for development and for an application's tests. Copy this file to compose.yaml in any folder, or include it.
#
#   printf '\nETCD_AUTO_COMPACTION_RETENTION=1h\n' >> .env
#   docker compose up --detach --wait
#   docker compose exec etcd etcdctl put hello world
#
# Clients connect to etcd:2379 from containers, and to 127.0.0.1:2379 from this machine. `make image` in a clone of etcd-swift builds the image.
services:
  etcd:
    image: etcd-swift:latest
    restart: unless-stopped
    ports: ["127.0.0.1:${ETCD_PORT:-2379}:2379"]
    volumes: ["etcd:/etcd-data"]
    logging: {driver: json-file, options: {max-size: 10m, max-file: "5"}}
    environment:
      ETCD_NAME: etcd
      ETCD_DATA_DIR: /etcd-data
      ETCD_LISTEN_CLIENT_URLS: http://0.0.0.0:2379
      ETCD_ADVERTISE_CLIENT_URLS: http://etcd:2379
      # How long old revisions are kept. Without a value in .env, they are kept until they fill the quota.
      ETCD_AUTO_COMPACTION_RETENTION:
      # A web proxy in Docker's settings cannot reach the containers.
      NO_PROXY: "*"
      # The console, at http://127.0.0.1:2379/ui.
      ETCD_ENABLE_UI: "true"
      # If .env or the shell has a password, every client must log in as root with it.
      ETCD_ROOT_PASSWORD:
      # `etcdctl doctor` prints this at the start of the commands that it suggests.
      ETCDCOMPOSE_COMMAND: docker compose
    # Healthy when the member accepts writes.
    healthcheck:
      test: [CMD, etcd, healthcheck, --quorum]
      interval: 2s

  # Runs only on demand. A restore checks the snapshot first, and keeps the old data. See docs/guide/restore.md in etcd-swift.
  #
  #   back up:  docker compose run --rm etcd-admin save backup.db
  #   restore:  docker compose run --rm etcd-admin restore backup.db && docker compose up --detach --wait
  etcd-admin:
    image: etcd-swift:latest
    profiles: [etcd-admin]
    entrypoint: etcd-admin --founders etcd=http://localhost:2380 --endpoints etcd:2379 --data-dirs /members --no-wal-dir --owner 65532
    environment: {NO_PROXY: "*", ETCD_ROOT_PASSWORD: null, ETCDCOMPOSE_COMMAND: docker compose}
    user: root
    working_dir: /snapshots
    volumes: ["${PWD:-.}:/snapshots", "etcd:/members/etcd"]

volumes:
  etcd:
