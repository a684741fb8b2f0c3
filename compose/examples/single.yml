# One etcd member, for development and for an application's tests. Copy this file to compose.yaml in any folder, or include it.
#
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
    environment:
      ETCD_NAME: etcd
      ETCD_DATA_DIR: /etcd-data
      ETCD_LISTEN_CLIENT_URLS: http://0.0.0.0:2379
      ETCD_ADVERTISE_CLIENT_URLS: http://etcd:2379
      # The console, at http://127.0.0.1:2379/ui.
      ETCD_ENABLE_UI: "true"
      # Web pages in your browser may not send requests to the published port.
      ETCD_REFUSE_FOREIGN_SITES: "true"
      # If .env or the shell has a password, every client must log in as root with it.
      ETCD_ROOT_PASSWORD:
      # `etcdctl doctor` prints this at the start of the commands that it suggests.
      ETCDCOMPOSE_COMMAND: docker compose
    # Healthy when the member accepts writes.
    healthcheck:
      test: [CMD, etcd, healthcheck, --quorum]
      interval: 2s

volumes:
  etcd:
