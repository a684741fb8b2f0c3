# One member of an etcd cluster that has one member on each machine. Copy this file to compose.yaml on every machine, and write the file .env
# next to it. Only the first two lines differ between the machines:
#
#   ETCD_NAME=m1
#   MACHINE_IP=10.0.0.1
#   ETCD_INITIAL_CLUSTER=m1=http://10.0.0.1:2380,m2=http://10.0.0.2:2380,m3=http://10.0.0.3:2380
#   ETCD_AUTO_COMPACTION_RETENTION=1h
#
# Then run `docker compose up --detach --wait` on each machine. A member that is not in ETCD_INITIAL_CLUSTER waits until it is added.
#
# Without TLS, everybody who reaches the ports 2379 and 2380 can change all data. docs/guide/compose-machines.md in etcd-swift covers TLS and the
# image, and links to the procedures for backups and restores.
services:
  etcd: &member
    image: ${ETCD_IMAGE:-etcd-swift:latest}
    restart: unless-stopped
    stop_grace_period: 30s
    # The member listens on the machine's own address, so the machine's firewall applies.
    network_mode: host
    # `etcd-admin --data-dirs /members` looks for the data under the member's name.
    volumes: ["etcd:/etcd-data", "etcd:/members/${ETCD_NAME}"]
    # .env can have any other setting of a member, such as ETCD_ROOT_PASSWORD. Without a retention there, old revisions fill the quota.
    env_file: .env
    environment:
      ETCD_NAME: ${ETCD_NAME:?put this member's name into .env}
      ETCD_INITIAL_CLUSTER: ${ETCD_INITIAL_CLUSTER:?put the list of the initial members into .env}
      ETCD_JOIN_WHEN_ADDED: "true"
      ETCD_DATA_DIR: /etcd-data
      ETCD_LISTEN_CLIENT_URLS: ${URL_SCHEME:-http}://${MACHINE_IP:?put this machine's IP address into .env}:2379,${URL_SCHEME:-http}://127.0.0.1:2379
      ETCD_ADVERTISE_CLIENT_URLS: ${URL_SCHEME:-http}://${MACHINE_IP}:2379
      ETCD_LISTEN_PEER_URLS: ${URL_SCHEME:-http}://${MACHINE_IP}:2380
      ETCD_INITIAL_ADVERTISE_PEER_URLS: ${URL_SCHEME:-http}://${MACHINE_IP}:2380
      # The members connect directly, even if Docker's settings have a web proxy.
      NO_PROXY: "*"
      # `etcdctl doctor` prints this at the start of the commands that it suggests.
      ETCDCOMPOSE_COMMAND: docker compose
    cap_drop: [ALL]
    security_opt: ["no-new-privileges:true"]
    logging: {driver: json-file, options: {max-size: 10m, max-file: "5"}}

  # Runs only on demand, with the member's settings: `docker compose run --rm etcd-admin --help`. If you mount the member's data or certificates
  # from elsewhere, mount them here too.
  etcd-admin:
    <<: *member
    profiles: [etcd-admin]
    restart: "no"
    healthcheck: {disable: true}
    entrypoint: etcd-admin --owner 65532
    # It reads a snapshot that only its owner may read, and gives the restored files to the member's user.
    user: "0:0"
    cap_add: [CHOWN, DAC_OVERRIDE, FOWNER]
    security_opt: ["no-new-privileges:true", "label:disable"]
    working_dir: /snapshots
    volumes: ["${PWD:-.}:/snapshots", "etcd:/etcd-data", "etcd:/members/${ETCD_NAME}", "./certificates:/etc/etcd:ro"]

  # With COMPOSE_PROFILES=backup in .env, saves a verified snapshot every hour in the folder backups, which user 65532 must own.
  # To let Prometheus scrape it from another machine, add ETCD_BACKUP_LISTEN_URLS=http://0.0.0.0:8089 to .env.
  etcd-backup:
    <<: *member
    profiles: [backup]
    command: etcd-backup
    volumes: ["./backups:/etcd-data", "./certificates:/etc/etcd:ro"]
    environment:
      ETCD_BACKUP_TO: ${ETCD_BACKUP_TO:-/etcd-data}
      ETCD_BACKUP_ENDPOINTS: ${ETCD_BACKUP_ENDPOINTS:-127.0.0.1:2379}
      NO_PROXY: "*"
      ETCDCOMPOSE_COMMAND: docker compose
    healthcheck: {test: [CMD, etcd, healthcheck, "--endpoint=http://127.0.0.1:8089", --path=/faults]}

volumes:
  etcd:
