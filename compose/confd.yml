# Configuration files that follow the keys of the cluster that another file of this folder starts. That file includes this one:
#
#   docker compose --profile confd up --detach
#   docker compose exec etcd0 etcdctl put /services/web/1 10.0.0.7:8080
#   docker compose cp confd:/var/lib/confd/web.conf .
#
# That is the example in Configs/confd, which writes to a volume. For your own files, give absolute paths:
#
#   ETCD_CONFD_FOLDER   the folder with conf.d and templates
#   ETCD_CONFD_OUTPUT   the folder that gets the files, which user 65532 must be able to write
#   ETCD_CONFD_DEST     that folder as the `dest` of the resources names it, such as /etc/nginx
services:
  confd:
    extends: {file: common.yml, service: program}
    profiles: [confd]
    command: [/usr/local/bin/etcd-confd, --backend=etcdv3, --watch, "--metrics-addr=0.0.0.0:2381"]
    environment:
      CONFD_NODE: http://etcd0:2379,http://etcd1:2379,http://etcd2:2379
      CONFD_USERNAME: ${CONFD_USERNAME:-${ETCD_ROOT_PASSWORD:+root}}
      CONFD_PASSWORD: ${CONFD_PASSWORD:-${ETCD_ROOT_PASSWORD:-}}
      CONFD_PREFIX: ${CONFD_PREFIX:-}
    volumes:
      - {type: bind, source: "${ETCD_CONFD_FOLDER:-../Configs/confd}", target: /etc/confd, read_only: true}
      - "${ETCD_CONFD_OUTPUT:-confd}:${ETCD_CONFD_DEST:-/var/lib/confd}"
    # It keeps nothing there. Otherwise the image would give it a volume.
    tmpfs: ["/etcd-data"]
    deploy: {resources: {limits: {memory: 1G, pids: 200}}}
    # Unhealthy if its login fails, or if it cannot read a template or write a file. /ready at the same port says whether all files are up to date.
    healthcheck:
      test: [CMD, /usr/local/bin/etcd, healthcheck, "--endpoint=http://127.0.0.1:2381", --path=/faults]
      retries: 3

volumes:
  confd:
