# What a bare `docker compose up` starts in this folder: the static cluster. The other ways to start one are in the folder compose.
name: ${ETCD_PROJECT:-etcd}
include: [compose/static.yml]
