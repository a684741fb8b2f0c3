# compose.yaml includes this file if it has found no ETCD_PROJECT. Included files also see compose/.env. If the variable is only there, commands with
# and without -f would address two clusters, so this stops Compose with a path that does not exist.
include:
  - "project-named.yml${ETCD_PROJECT:+: ETCD_PROJECT is set only in compose/.env. Add the same line to .env in the clone's root}"
