# What `docker compose up` starts in this clone: compose/static.yml, or another file with BOOTSTRAP=discovery or BOOTSTRAP=dns.
include:
  # Other values must fail, because TLS clusters and sites have projects of their own.
  - compose/bootstrap/${BOOTSTRAP:-static}.yml
  - compose/project${ETCD_PROJECT:+-named}.yml
---
# The project is named after this folder, unless ETCD_PROJECT has a value. Compose falls back to the folder only if the file's first
# document has no name. compose/static.yml explains the tag.
name: !reset ${ETCD_PROJECT:-}
