# Verified backups of the cluster that another file of this folder starts. That file includes this one:
#
#   docker compose --profile backup up --detach
#   docker compose exec backup etcd-backup list
#   docker compose run --rm -T backup etcd-backup fetch --at 2026-12-21T10:00Z - > restore.db
#
# `make down` stops this service too, and keeps the backups. `docker compose … down` leaves it running without `--profile backup` or
# `--profile "*"`; with either and `--volumes`, it deletes all backups.
#
# They are kept in a volume of this machine, which `make down VOLUMES=1` leaves alone, or in the folder ETCD_BACKUP_FOLDER, which user 65532 must be
# able to write. Better is another machine:
# ETCD_BACKUP_TO=s3://bucket/prefix, with ETCD_BACKUP_S3_ENDPOINT for a storage that is not Amazon's, and the usual AWS_… variables.
#
# ETCD_BACKUP_CONTINUOUS=true records all changes too. ETCD_BACKUP_ENCRYPT_TO=age1… encrypts; the service never gets the private key:
#
#   docker compose run --rm -T backup etcd-backup fetch --identity - - < key.txt > restore.db
services:
  backup:
    extends: {file: common.yml, service: program}
    profiles: [backup]
    command: [/usr/local/bin/etcd-backup]
    environment:
      ETCD_BACKUP_ENDPOINTS: http://etcd0:2379,http://etcd1:2379,http://etcd2:2379
      ETCD_BACKUP_LISTEN_URLS: http://0.0.0.0:2381
      ETCD_BACKUP_TO: ${ETCD_BACKUP_TO:-/etcd-data}
      ETCD_BACKUP_WORK_DIR: /etcd-data
      ETCD_BACKUP_INTERVAL: ${ETCD_BACKUP_INTERVAL:-1h}
      ETCD_BACKUP_KEEP_HOURLY: ${ETCD_BACKUP_KEEP_HOURLY:-24}
      ETCD_BACKUP_KEEP_DAILY: ${ETCD_BACKUP_KEEP_DAILY:-7}
      ETCD_BACKUP_KEEP_WEEKLY: ${ETCD_BACKUP_KEEP_WEEKLY:-4}
      ETCD_BACKUP_CONTINUOUS: ${ETCD_BACKUP_CONTINUOUS:-false}
      ETCD_BACKUP_KEEP_CHANGES: ${ETCD_BACKUP_KEEP_CHANGES:-24h}
      ETCD_BACKUP_COMPRESS: ${ETCD_BACKUP_COMPRESS:-false}
      ETCD_BACKUP_USER: ${ETCD_BACKUP_USER:-${ETCD_ROOT_PASSWORD:+root}}
      ETCD_BACKUP_PASSWORD: ${ETCD_BACKUP_PASSWORD:-${ETCD_ROOT_PASSWORD:-}}
      ETCD_BACKUP_S3_ENDPOINT: ${ETCD_BACKUP_S3_ENDPOINT:-}
      ETCD_BACKUP_CLUSTER: ${ETCD_BACKUP_CLUSTER:-}
      ETCD_BACKUP_ENCRYPT_TO: ${ETCD_BACKUP_ENCRYPT_TO:-}
      AWS_ACCESS_KEY_ID: ${AWS_ACCESS_KEY_ID:-}
      AWS_SECRET_ACCESS_KEY: ${AWS_SECRET_ACCESS_KEY:-}
      AWS_SESSION_TOKEN: ${AWS_SESSION_TOKEN:-}
      AWS_REGION: ${AWS_REGION:-}
      AWS_DEFAULT_REGION: ${AWS_DEFAULT_REGION:-}
      AWS_ENDPOINT_URL: ${AWS_ENDPOINT_URL:-}
      AWS_MAX_ATTEMPTS: ${AWS_MAX_ATTEMPTS:-}
      ETCD_BACKUP_S3_ADDRESSING_STYLE: ${ETCD_BACKUP_S3_ADDRESSING_STYLE:-}
    volumes: ["${ETCD_BACKUP_FOLDER:-backup}:/etcd-data"]
    # A trial restore holds the index of all keys, as a member does.
    deploy: {resources: {limits: {memory: "${ETCD_MEMORY:-4G}", pids: 200}}}
    # Unhealthy if its login or its storage fails, or if it has made no backup for two intervals.
    healthcheck:
      test: [CMD, /usr/local/bin/etcd, healthcheck, "--endpoint=http://127.0.0.1:2381", --path=/faults]
      retries: 3

volumes:
  backup:
