# The cluster of tls.yml, with members that find each other by the DNS records of the domain etcd.test:
#
#   docker compose -f compose/tls-dns.yml up --detach
#
# dns.yml describes the service "dns", and tls.yml the rest.

# static.yml explains this.
name: !reset >-
  ${ETCD_PROJECT:?with -f, add ETCD_PROJECT=NAME to both .env and compose/.env.
  NAME is the clone's folder for a new cluster, or etcd if your data is in the volume etcd-tls_etcd0}-tls
include: [monitoring.yml]

# The programs print this at the start of the commands that they suggest.
x-advice: &advice
  ETCDCOMPOSE_COMMAND: docker compose -p ${COMPOSE_PROJECT_NAME} -f compose/tls-dns.yml

# Only a member without data reads the bootstrap settings.
x-bootstrap: &bootstrap
  <<: *advice
  ETCD_DISCOVERY_SRV: ${ETCD_DISCOVERY_SRV-etcd.test}
  ETCD_INITIAL_CLUSTER: ${ETCD_INITIAL_CLUSTER:-}
  ETCD_INITIAL_CLUSTER_STATE: ${ETCD_INITIAL_CLUSTER_STATE:-new}

x-member: &member
  extends: {file: common.yml, service: tls-member}
  # A member needs a link-local address of its own to reach this one. A lookup before the server has started takes five seconds.
  dns: [169.254.83.53]
  depends_on:
    dns: {condition: service_started}
    certificates: {condition: service_completed_successfully}

services:
  certificates: {extends: {file: common.yml, service: certificates}}

  dns:
    extends: {file: common.yml, service: program}
    image: etcd-dns:latest
    build: {context: .., dockerfile: docker/Dockerfile.dns}
    user: 65532:65532
    # It needs a fixed address. A link-local one works with any subnet that Docker chooses.
    networks: {default: {link_local_ips: [169.254.83.53]}}
    # Members with TLS have records of another name.
    command:
      # It answers for this domain itself, and immediately.
      - --local=/etcd.test/
      - --srv-host=_etcd-server-ssl._tcp.etcd.test,etcd0,2380
      - --srv-host=_etcd-server-ssl._tcp.etcd.test,etcd1,2380
      - --srv-host=_etcd-server-ssl._tcp.etcd.test,etcd2,2380
      - --srv-host=_etcd-client-ssl._tcp.etcd.test,etcd0,2379
      - --srv-host=_etcd-client-ssl._tcp.etcd.test,etcd1,2379
      - --srv-host=_etcd-client-ssl._tcp.etcd.test,etcd2,2379

  etcd0:
    <<: *member
    hostname: etcd0
    ports: ["${ETCD_BIND_ADDRESS:-127.0.0.1}:${ETCD0_PORT:-12379}:2379"]
    volumes: ["etcd0:/etcd-data", "certificates:/etc/etcd:ro"]
    networks: {default: {link_local_ips: [169.254.83.10]}}
    environment:
      <<: *bootstrap
      ETCD_NAME: etcd0
      ETCD_ADVERTISE_CLIENT_URLS: https://etcd0:2379
      ETCD_INITIAL_ADVERTISE_PEER_URLS: https://etcd0:2380
      ETCD_CERT_FILE: /etc/etcd/etcd0.pem
      ETCD_KEY_FILE: /etc/etcd/etcd0-key.pem
      ETCD_PEER_CERT_FILE: /etc/etcd/etcd0.pem
      ETCD_PEER_KEY_FILE: /etc/etcd/etcd0-key.pem
      ETCD_LEADER_PRIORITY: ${ETCD0_LEADER_PRIORITY:-0}

  etcd1:
    <<: *member
    hostname: etcd1
    ports: ["${ETCD_BIND_ADDRESS:-127.0.0.1}:${ETCD1_PORT:-22379}:2379"]
    volumes: ["etcd1:/etcd-data", "certificates:/etc/etcd:ro"]
    networks: {default: {link_local_ips: [169.254.83.11]}}
    environment:
      <<: *bootstrap
      ETCD_NAME: etcd1
      ETCD_ADVERTISE_CLIENT_URLS: https://etcd1:2379
      ETCD_INITIAL_ADVERTISE_PEER_URLS: https://etcd1:2380
      ETCD_CERT_FILE: /etc/etcd/etcd1.pem
      ETCD_KEY_FILE: /etc/etcd/etcd1-key.pem
      ETCD_PEER_CERT_FILE: /etc/etcd/etcd1.pem
      ETCD_PEER_KEY_FILE: /etc/etcd/etcd1-key.pem
      ETCD_LEADER_PRIORITY: ${ETCD1_LEADER_PRIORITY:-0}

  etcd2:
    <<: *member
    hostname: etcd2
    ports: ["${ETCD_BIND_ADDRESS:-127.0.0.1}:${ETCD2_PORT:-32379}:2379"]
    volumes: ["etcd2:/etcd-data", "certificates:/etc/etcd:ro"]
    networks: {default: {link_local_ips: [169.254.83.12]}}
    environment:
      <<: *bootstrap
      ETCD_NAME: etcd2
      ETCD_ADVERTISE_CLIENT_URLS: https://etcd2:2379
      ETCD_INITIAL_ADVERTISE_PEER_URLS: https://etcd2:2380
      ETCD_CERT_FILE: /etc/etcd/etcd2.pem
      ETCD_KEY_FILE: /etc/etcd/etcd2-key.pem
      ETCD_PEER_CERT_FILE: /etc/etcd/etcd2.pem
      ETCD_PEER_KEY_FILE: /etc/etcd/etcd2-key.pem
      ETCD_LEADER_PRIORITY: ${ETCD2_LEADER_PRIORITY:-0}

  # It waits until `etcd-admin add-learner etcd3` adds it to the cluster, and then joins.
  etcd3:
    extends: {file: common.yml, service: tls-waiting-member}
    hostname: etcd3
    ports: ["${ETCD_BIND_ADDRESS:-127.0.0.1}:${ETCD3_PORT:-42379}:2379"]
    volumes: ["etcd3:/etcd-data", "certificates:/etc/etcd:ro"]
    depends_on: {certificates: {condition: service_completed_successfully}}
    environment:
      <<: *advice
      ETCD_NAME: etcd3
      ETCD_ADVERTISE_CLIENT_URLS: https://etcd3:2379
      ETCD_INITIAL_ADVERTISE_PEER_URLS: https://etcd3:2380
      ETCD_CERT_FILE: /etc/etcd/etcd3.pem
      ETCD_KEY_FILE: /etc/etcd/etcd3-key.pem
      ETCD_PEER_CERT_FILE: /etc/etcd/etcd3.pem
      ETCD_PEER_KEY_FILE: /etc/etcd/etcd3-key.pem
      ETCD_LEADER_PRIORITY: ${ETCD3_LEADER_PRIORITY:-0}
      ETCD_INITIAL_CLUSTER: ${ETCD_INITIAL_CLUSTER:-etcd0=https://etcd0:2380,etcd1=https://etcd1:2380,etcd2=https://etcd2:2380,etcd3=https://etcd3:2380}
      ETCD_INITIAL_CLUSTER_STATE: existing
      ETCD_JOIN_WHEN_ADDED: "true"

  # The one address for clients.
  proxy:
    extends: {file: common.yml, service: tls-proxy}
    ports: ["${ETCD_BIND_ADDRESS:-127.0.0.1}:${ETCD_PORT:-2379}:2379"]
    # The proxy also starts if a member fails.
    depends_on:
      certificates: {condition: service_completed_successfully}
      etcd0: &optional {condition: service_started, required: false}
      etcd1: *optional
      etcd2: *optional
      etcd3: *optional

  # These two only report the state of the cluster: `up` fails if the members cannot start, and `up --wait` waits until a write works.
  startup-check:
    extends: {file: common.yml, service: tls-startup-check}
    # The check runs again whenever Compose recreates a member.
    depends_on:
      certificates: {condition: service_completed_successfully}
      etcd0: &restart {condition: service_started, required: false, restart: true}
      etcd1: *restart
      etcd2: *restart
  cluster-ready:
    extends: {file: common.yml, service: tls-cluster-ready}
    depends_on: {startup-check: {condition: service_healthy}}

  # Runs only on request, with the volumes of all members: `docker compose -f compose/tls-dns.yml run --rm etcd-admin --help`.
  etcd-admin:
    extends: {file: common.yml, service: tls-admin}
    profiles: [admin]

  backup: {extends: {file: tls.yml, service: backup}, profiles: [backup]}
  confd: {extends: {file: tls.yml, service: confd}, profiles: [confd]}
  metad: {extends: {file: tls.yml, service: metad}, profiles: [metad]}

volumes:
  etcd0:
  etcd1:
  etcd2:
  etcd3:
  certificates:
  authority:
  backup:
  confd:
