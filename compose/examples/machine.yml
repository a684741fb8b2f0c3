# One member of an etcd cluster that has one member on each machine. Copy this file to compose.yaml on every machine, and write the file .env
# next to it. Only the first two lines differ between the machines:
#
#   ETCD_NAME=m1
#   MACHINE_IP=10.0.0.1
#   ETCD_INITIAL_CLUSTER=m1=http://10.0.0.1:2380,m2=http://10.0.0.2:2380,m3=http://10.0.0.3:2380
#   ETCD_AUTO_COMPACTION_RETENTION=1h
#
# Then run `docker compose up --detach --wait` on each machine. A member that is not in ETCD_INITIAL_CLUSTER waits until `etcdctl member add`.
#
# Without TLS, everybody who reaches the ports 2379 and 2380 can change all data. docs/start/compose-machines.md in etcd-swift covers TLS, the
# image, and how to back up and restore the cluster or one member.
services:
  etcd: &member
    image: ${ETCD_IMAGE:-etcd-swift:latest}
    restart: unless-stopped
    stop_grace_period: 30s
    # The member listens on the machine's own address, so the machine's firewall applies.
    network_mode: host
    # etcd-admin looks for the data under the member's name.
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

  # With COMPOSE_PROFILES=backup in .env, saves a verified snapshot every hour in the folder backups, which user 65532 must own.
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
