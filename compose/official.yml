# Goes with tls.yml, tls-discovery.yml or tls-dns.yml when the members' image runs as root, as the official etcd does. The certificates' keys belong to user 65532, and this lets root
# read them:
#
#   ETCD_MEMBER_IMAGE=quay.io/coreos/etcd:v3.5.16 docker compose -f compose/tls.yml -f compose/official.yml up --detach
services:
  etcd0: &member {cap_add: [DAC_READ_SEARCH]}
  etcd1: *member
  etcd2: *member
  etcd3: *member
