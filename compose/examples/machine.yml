# One member of an etcd cluster that has one member on each machine. Copy this file to compose.yaml on every machine, and run:
#
#   on m1:  docker compose run --rm etcd-admin init m1 10.0.0.1
#           docker compose up --detach --wait
#           docker compose run --rm etcd-admin invite m2 10.0.0.2
#   on m2:  docker compose run --rm etcd-admin join m2.invitation
#           docker compose up --detach --wait
#
# The cluster has TLS and logins. docs/guide/machines.md in etcd-swift continues from here.
services:
  etcd: &member
    image: ${ETCD_IMAGE:-etcd-swift:latest}
    restart: unless-stopped
    stop_grace_period: 30s
    # The member listens on the machine's own address, so the machine's firewall applies.
    network_mode: host
    volumes: ["etcd:/etcd-data"]
    # .env can have any other setting of a member, such as ETCD_QUOTA_BACKEND_BYTES.
    env_file: [{path: .env, required: false}]
    environment:
      <<: &settings
        ETCD_DATA_DIR: /etcd-data
        ETCD_JOIN_WHEN_ADDED: "true"
        # These stay empty, unless you manage the settings yourself instead of running init and join (docs/reference/machines-details.md).
        ETCD_NAME: ${ETCD_NAME:-}
        ETCD_INITIAL_CLUSTER: ${ETCD_INITIAL_CLUSTER:-}
        ETCD_LISTEN_CLIENT_URLS: ${MACHINE_IP:+${URL_SCHEME:-http}://${MACHINE_IP:-}:2379,${URL_SCHEME:-http}://127.0.0.1:2379}
        ETCD_ADVERTISE_CLIENT_URLS: ${MACHINE_IP:+${URL_SCHEME:-http}://${MACHINE_IP:-}:2379}
        ETCD_LISTEN_PEER_URLS: ${MACHINE_IP:+${URL_SCHEME:-http}://${MACHINE_IP:-}:2380}
        ETCD_INITIAL_ADVERTISE_PEER_URLS: ${MACHINE_IP:+${URL_SCHEME:-http}://${MACHINE_IP:-}:2380}
        # The members connect directly, even if Docker's settings have a web proxy.
        NO_PROXY: "*"
        # The programs print this at the start of the commands that they suggest.
        ETCDCOMPOSE_COMMAND: docker compose
      # The member does not get the backup service's secrets from .env.
      AWS_ACCESS_KEY_ID: ""
      AWS_SECRET_ACCESS_KEY: ""
      AWS_SESSION_TOKEN: ""
      AWS_SECURITY_TOKEN: ""
      AWS_CONTAINER_AUTHORIZATION_TOKEN: ""
      ETCD_BACKUP_USER: ""
      ETCD_BACKUP_PASSWORD: ""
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
    volumes: ["${PWD:-.}:/snapshots", "etcd:/etcd-data", "./certificates:/etc/etcd:ro"]
    environment:
      <<: *settings
      ETCD_BACKUP_TO: ${ETCD_BACKUP_TO:-backups}

  # With COMPOSE_PROFILES=backup in .env, saves a verified snapshot every hour in the folder backups, which user 65532 must own.
  # To let Prometheus scrape it from another machine, add ETCD_BACKUP_LISTEN_URLS=http://0.0.0.0:8089 to .env.
  etcd-backup:
    <<: *member
    profiles: [backup]
    command: etcd-backup
    volumes: ["./backups:/etcd-data", "etcd:/member:ro", "./certificates:/etc/etcd:ro"]
    environment:
      ETCD_BACKUP_TO: ${ETCD_BACKUP_TO:-/etcd-data}
      # Without a scheme, it follows your own TLS settings. After init or join, it finds the members and its login in the member's volume.
      ETCD_BACKUP_ENDPOINTS: ${ETCD_BACKUP_ENDPOINTS:-${MACHINE_IP:+127.0.0.1:2379}}
      ETCD_DATA_DIR: /member
      NO_PROXY: "*"
      ETCDCOMPOSE_COMMAND: docker compose
    healthcheck: {test: [CMD, etcd, healthcheck, "--endpoint=http://127.0.0.1:8089", --path=/faults]}

volumes:
  etcd:
