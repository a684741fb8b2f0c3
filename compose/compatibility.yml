# What only a swarm or upstream etcd's image needs. common.yml extends these services.
#
# Compose has no conditions, so a variable selects a service by its name: "default${NAME:+-other}" is "default-other" if NAME has a value, and
# otherwise the empty service "default".
services:
  default: {}

  # Promise: this command deploys static.yml or discovery.yml to a swarm.
  #
  #   docker compose -f compose/static.yml config | sed '/^name:/d; /host_ip:/d; /published:/s/"//g' | docker stack deploy --compose-file - etcd
  #
  # A swarm rejects the conditions of `depends_on`. If these two files are given with -f, they therefore have no dependencies, unless
  # PROXY_STARTS_MEMBERS is set.
  after-members: {extends: {service: "default${PROXY_STARTS_MEMBERS:+-after-members}"}}
  after-discovery: {extends: {service: "default${PROXY_STARTS_MEMBERS:+-after-discovery}"}}
  with-members: {extends: {service: "default${PROXY_STARTS_MEMBERS:+-with-members}"}}
  after-startup-check: {extends: {service: "default${PROXY_STARTS_MEMBERS:+-after-startup-check}"}}

  # A service that depends on the proxy gets a cluster. The proxy also starts if a member fails.
  default-after-members:
    depends_on: &members
      etcd0: &optional {condition: service_healthy, required: false}
      etcd1: *optional
      etcd2: *optional
      etcd3: *optional
  default-after-discovery:
    depends_on: {<<: *members, discovery: {condition: service_started}}
  # The startup check runs again whenever Compose recreates a member.
  default-with-members:
    depends_on:
      etcd0: &restart {condition: service_started, required: false, restart: true}
      etcd1: *restart
      etcd2: *restart
  default-after-startup-check:
    depends_on: {startup-check: {condition: service_healthy}}

  # Promise: ETCD_MEMBER_IMAGE runs the members from upstream etcd's image.
  member: {extends: {service: "default${ETCD_MEMBER_IMAGE:+-upstream}"}}
  waiting-member: {extends: {service: "default${ETCD_MEMBER_IMAGE:+-upstream-learner}"}}

  # Upstream etcd rejects even an empty variable alongside its flag. A name without "=" removes the empty variable of overruled.env.
  default-upstream:
    environment:
      - ETCD_FORCE_NEW_CLUSTER${ETCD_FORCE_NEW_CLUSTER:+=}
      - ETCD_WAL_DIR${ETCD_WAL_DIR:+=}
  # Upstream etcd cannot wait until it is added, so the fourth member starts only with `--profile learner`.
  default-upstream-learner:
    extends: {service: default-upstream}
    profiles: [learner]
