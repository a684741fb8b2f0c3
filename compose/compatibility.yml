# What the members need if ETCD_MEMBER_IMAGE runs them from upstream etcd's image. common.yml extends these services.
#
# Compose has no conditions, so a variable selects a service by its name: "default${NAME:+-other}" is "default-other" if NAME has a value, and
# otherwise the empty service "default".
services:
  default: {}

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
