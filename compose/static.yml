# A cluster of three members that know each other's addresses, behind one port. A fourth waits until it is added:
#
#   docker compose -f compose/static.yml up --detach
#   etcdctl --endpoints=http://127.0.0.1:2379 put hello world
#
# The console is at http://127.0.0.1:2379/ui.
#
# The variables in compose/.env or the environment change the ports, the image and the limits. docs/start/compose.md says how the fourth member joins, and
# how members are restored.
#
# In a swarm the volumes stay on the machine where a member first ran, so each service needs a placement constraint there. A swarm publishes
# ports on all addresses. If you export COMPOSE_PROJECT_NAME, export an empty PROXY_STARTS_MEMBERS too:
#
#   docker compose -f compose/static.yml config | sed '/^name:/d; /host_ip:/d; /published:/s/"//g' | docker stack deploy --compose-file - etcd
name: ${ETCD_PROJECT:-etcd}
include: [monitoring.yml, backup.yml, confd.yml, metad.yml]

# Only a member without data reads these.
x-founding: &founding
  ETCD_INITIAL_CLUSTER: ${ETCD_INITIAL_CLUSTER:-etcd0=http://etcd0:2380,etcd1=http://etcd1:2380,etcd2=http://etcd2:2380}
  ETCD_INITIAL_CLUSTER_STATE: ${ETCD_INITIAL_CLUSTER_STATE:-new}

services:
  # .env explains the variable.
  proxy: {extends: {file: common.yml, service: "${PROXY_STARTS_MEMBERS:+cluster-}proxy"}}
  etcd0: {extends: {file: common.yml, service: etcd0}, environment: *founding}
  etcd1: {extends: {file: common.yml, service: etcd1}, environment: *founding}
  etcd2: {extends: {file: common.yml, service: etcd2}, environment: *founding}
  etcd3: {extends: {file: common.yml, service: "${ETCD_MEMBER_IMAGE:+optional-}etcd3"}}
  cluster-ready: {extends: {file: common.yml, service: cluster-ready}}
  admin:
    extends: {file: common.yml, service: admin}
    profiles: [admin]
    # backup.yml explains this form.
    environment: ["${ETCDCTL_USER:+ETCDCTL}_USER=${ETCDCTL_USER:-}"]

volumes: {etcd0: , etcd1: , etcd2: , etcd3: }
