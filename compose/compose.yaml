# What a bare `docker compose up` starts in this folder: the static cluster.
name: ${ETCD_PROJECT:-etcd}
include: [static.yml]
