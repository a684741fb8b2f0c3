# A cluster of three members that do not know each other's addresses, behind one port. They find each other through the service "discovery":
#
#   docker compose -f compose/discovery.yml up --detach
#
# Its token "etcd-swift" is for a cluster of three. A member that has data does not need the service any more, so this file can also start it
# elsewhere. docs/start/compose.md describes the ports, the fourth member and restores. A member without data that is to join by
# ETCD_INITIAL_CLUSTER needs ETCD_DISCOVERY= (empty).
name: ${ETCD_PROJECT:-etcd}
include: [monitoring.yml, backup.yml, confd.yml, metad.yml]

# Only a member without data reads these.
x-founding: &founding
  ETCD_DISCOVERY: ${ETCD_DISCOVERY-http://discovery:8087/etcd-swift}
  ETCD_INITIAL_CLUSTER: ${ETCD_INITIAL_CLUSTER:-}
  ETCD_INITIAL_CLUSTER_STATE: ${ETCD_INITIAL_CLUSTER_STATE:-new}

services:
  discovery: {extends: {file: common.yml, service: discovery}}
  # .env explains the variable.
  proxy: {extends: {file: common.yml, service: "${PROXY_STARTS_MEMBERS:+discovery-}proxy"}}
  etcd0: {extends: {file: common.yml, service: etcd0}, environment: *founding}
  etcd1: {extends: {file: common.yml, service: etcd1}, environment: *founding}
  etcd2: {extends: {file: common.yml, service: etcd2}, environment: *founding}
  etcd3: {extends: {file: common.yml, service: "${ETCD_MEMBER_IMAGE:+optional-}etcd3"}}
  cluster-ready: {extends: {file: common.yml, service: cluster-ready}}
  admin:
    extends: {file: common.yml, service: admin}
    profiles: [admin]
    # backup.yml explains this form.
    environment: ["${ETCDCTL_USER:+ETCDCTL}_USER=${ETCDCTL_USER:-}", "ETCD_DISCOVERY=${ETCD_DISCOVERY-http://discovery:8087/etcd-swift}"]

volumes: {etcd0: , etcd1: , etcd2: , etcd3: , discovery: }
