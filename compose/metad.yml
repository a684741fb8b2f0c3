# The metadata service, for the cluster that another file of this folder starts. That file includes this one:
#
#   docker compose --profile metad up --detach
#   docker compose exec etcd0 etcdctl put /metad/nodes/1/zone a
#   curl http://127.0.0.1:9611/v1/data
#
# Containers of the project's network ask http://metad:8080/self, and are known by their address there.
#
# The manage API has no login. So it is published on the loopback interface only, whatever ETCD_BIND_ADDRESS is. The containers of the project's
# network reach it too, also in a cluster with TLS: do not let containers join that may not change the metadata.
services:
  metad:
    extends: {file: common.yml, service: program}
    profiles: [metad]
    command:
      - /usr/local/bin/etcd-metad
      - --backend=etcdv3
      - --nodes=http://etcd0:2379,http://etcd1:2379,http://etcd2:2379
      - --prefix=${ETCD_METAD_PREFIX:-/metad}
      - --listen=0.0.0.0:8080
      - --listen_manage=0.0.0.0:9611
    # If there is a password, it logs in as root.
    environment: {ETCDCOMPOSE_ROOT_PASSWORD: "${ETCD_ROOT_PASSWORD:-}"}
    ports:
      - "${ETCD_BIND_ADDRESS:-127.0.0.1}:${ETCD_METAD_PORT:-9610}:8080"
      - "127.0.0.1:${ETCD_METAD_MANAGE_PORT:-9611}:9611"
    # It keeps nothing. Otherwise the image would give it a volume.
    tmpfs: ["/etcd-data"]
    deploy: {resources: {limits: {memory: 1G, pids: 200}}}
    # Unhealthy if its login fails. During an outage of the cluster it stays healthy, and serves the data that it has.
    healthcheck:
      test: [CMD, /usr/local/bin/etcd, healthcheck, "--endpoint=http://127.0.0.1:9611", --path=/faults]
      retries: 3
