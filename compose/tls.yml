# A cluster of three members that speak TLS with clients and with each other, and demand certificates of both, behind one port:
#
#   docker compose -f compose/tls.yml up --detach
#   docker compose -f compose/tls.yml exec etcd0 etcdctl put hello world
#
# The service "certificates" makes them, for 365 days. The same `up` renews those that expire within 30 days; a restart of the machine does not.
# Clients elsewhere need three files; with authentication on, they are the user "root":
#
#   for file in ca root root-key; do docker compose -f compose/tls.yml cp etcd0:/etc/etcd/$file.pem .; done
#   etcdctl --cacert=ca.pem --cert=root.pem --key=root-key.pem --endpoints=https://127.0.0.1:2379 get hello
#
# Clients on other machines reach the proxy by a name or an address that the certificates have to hold: ETCD_HOSTS=etcd.example.com,10.0.0.1
# They also need the port to be published there: ETCD_BIND_ADDRESS=0.0.0.0
#
# The proxy passes connections on without looking into them. So a member sees the certificate of each client, and knows its user by the name in it.
# With its own certificate, which needs no user, the proxy only asks which members should get clients.
# docs/start/compose.md describes the ports, the fourth member and restores.
#
# The members know each other's addresses, as in static.yml. In tls-discovery.yml and tls-dns.yml they find each other. All three have the same
# project, so each of them can start a cluster that has data. The clusters without TLS keep theirs apart, since their members have other addresses.
#
# These files are not for `docker stack deploy`, which can't wait for the service "certificates". In a swarm, give the members their files as secrets.
name: ${ETCD_PROJECT:-etcd}-tls
include: [monitoring.yml]

x-secure: &secure
  ETCD_LISTEN_CLIENT_URLS: https://0.0.0.0:2379
  ETCD_LISTEN_PEER_URLS: https://0.0.0.0:2380
  ETCD_TRUSTED_CA_FILE: /etc/etcd/ca.pem
  ETCD_CLIENT_CERT_AUTH: "true"
  ETCD_PEER_TRUSTED_CA_FILE: /etc/etcd/ca.pem
  ETCD_PEER_CLIENT_CERT_AUTH: "true"
  # For `docker compose -f compose/tls.yml exec etcd0 etcdctl …`
  ETCDCTL_CACERT: /etc/etcd/ca.pem
  ETCDCTL_CERT: /etc/etcd/root.pem
  ETCDCTL_KEY: /etc/etcd/root-key.pem

# Only a member without data reads these.
x-founding: &founding
  ETCD_INITIAL_CLUSTER: ${ETCD_INITIAL_CLUSTER:-etcd0=https://etcd0:2380,etcd1=https://etcd1:2380,etcd2=https://etcd2:2380}
  ETCD_INITIAL_CLUSTER_STATE: ${ETCD_INITIAL_CLUSTER_STATE:-new}

x-certificates: &certificates
  depends_on: {certificates: {condition: service_completed_successfully}}
  volumes: ["certificates:/etc/etcd:ro"]

services:
  # When it runs again, it keeps the certificates that are still valid. Members read new files without a restart.
  certificates:
    extends: {file: common.yml, service: program}
    command:
      - /usr/local/bin/etcdutl
      - certificates
      - --dir=/etc/etcd
      - --ca-key=/etcd-data/ca-key.pem
      # With --insecure-discovery=false, the official etcdctl checks the certificates for the domain in which it has found the members.
      - --hosts=localhost,127.0.0.1,proxy,etcd.test,${ETCD_HOSTS:-}
      - etcd0
      - etcd1
      - etcd2
      - etcd3
      - proxy
      # The service of tls-discovery.yml.
      - discovery
    restart: "no"
    healthcheck: {disable: true}
    # The members do not see the authority's key.
    volumes: ["certificates:/etc/etcd", "authority:/etcd-data"]

  proxy:
    extends: {file: common.yml, service: proxy}
    <<: *certificates
    environment:
      ETCD_PROXY_CACERT: /etc/etcd/ca.pem
      ETCD_PROXY_CERT: /etc/etcd/proxy.pem
      ETCD_PROXY_KEY: /etc/etcd/proxy-key.pem
    command: ["/usr/local/bin/etcd-proxy", "gateway", "--listen-addr=0.0.0.0:2379", "--endpoints=etcd0:2379,etcd1:2379,etcd2:2379", "--retry-delay=1s"]
    healthcheck: {test: ["CMD", "/usr/local/bin/etcd", "healthcheck", "--endpoint=https://127.0.0.1:2379"]}

  etcd0:
    extends: {file: common.yml, service: etcd0}
    <<: *certificates
    environment:
      <<: [*secure, *founding]
      ETCD_ADVERTISE_CLIENT_URLS: https://etcd0:2379
      ETCD_INITIAL_ADVERTISE_PEER_URLS: https://etcd0:2380
      ETCD_CERT_FILE: /etc/etcd/etcd0.pem
      ETCD_KEY_FILE: /etc/etcd/etcd0-key.pem
      ETCD_PEER_CERT_FILE: /etc/etcd/etcd0.pem
      ETCD_PEER_KEY_FILE: /etc/etcd/etcd0-key.pem

  etcd1:
    extends: {file: common.yml, service: etcd1}
    <<: *certificates
    environment:
      <<: [*secure, *founding]
      ETCD_ADVERTISE_CLIENT_URLS: https://etcd1:2379
      ETCD_INITIAL_ADVERTISE_PEER_URLS: https://etcd1:2380
      ETCD_CERT_FILE: /etc/etcd/etcd1.pem
      ETCD_KEY_FILE: /etc/etcd/etcd1-key.pem
      ETCD_PEER_CERT_FILE: /etc/etcd/etcd1.pem
      ETCD_PEER_KEY_FILE: /etc/etcd/etcd1-key.pem

  etcd2:
    extends: {file: common.yml, service: etcd2}
    <<: *certificates
    environment:
      <<: [*secure, *founding]
      ETCD_ADVERTISE_CLIENT_URLS: https://etcd2:2379
      ETCD_INITIAL_ADVERTISE_PEER_URLS: https://etcd2:2380
      ETCD_CERT_FILE: /etc/etcd/etcd2.pem
      ETCD_KEY_FILE: /etc/etcd/etcd2-key.pem
      ETCD_PEER_CERT_FILE: /etc/etcd/etcd2.pem
      ETCD_PEER_KEY_FILE: /etc/etcd/etcd2-key.pem

  etcd3:
    extends: {file: common.yml, service: etcd3}
    <<: *certificates
    environment:
      <<: *secure
      ETCD_ADVERTISE_CLIENT_URLS: https://etcd3:2379
      ETCD_INITIAL_ADVERTISE_PEER_URLS: https://etcd3:2380
      ETCD_CERT_FILE: /etc/etcd/etcd3.pem
      ETCD_KEY_FILE: /etc/etcd/etcd3-key.pem
      ETCD_PEER_CERT_FILE: /etc/etcd/etcd3.pem
      ETCD_PEER_KEY_FILE: /etc/etcd/etcd3-key.pem
      ETCD_INITIAL_CLUSTER: ${ETCD_INITIAL_CLUSTER:-etcd0=https://etcd0:2380,etcd1=https://etcd1:2380,etcd2=https://etcd2:2380,etcd3=https://etcd3:2380}

  admin:
    extends: {file: common.yml, service: admin}
    entrypoint:
      - /usr/local/bin/etcd-admin
      - --founders=etcd0=https://etcd0:2380,etcd1=https://etcd1:2380,etcd2=https://etcd2:2380
      - --joiners=etcd3=https://etcd3:2380
      - --data-dirs=/members
      - --no-wal-dir
      - --owner=${ETCD_OWNER:-65532:65532}
    environment:
      ETCDCTL_ENDPOINTS: https://etcd0:2379,https://etcd1:2379,https://etcd2:2379
      ETCDCTL_CACERT: /etc/etcd/ca.pem
      ETCDCTL_CERT: /etc/etcd/root.pem
      ETCDCTL_KEY: /etc/etcd/root-key.pem
    volumes: ["certificates:/etc/etcd:ro"]

  backup:
    extends: {file: backup.yml, service: backup}
    <<: *certificates
    environment:
      ETCD_BACKUP_ENDPOINTS: https://etcd0:2379,https://etcd1:2379,https://etcd2:2379
      ETCD_BACKUP_CACERT: /etc/etcd/ca.pem
      ETCD_BACKUP_CERT: /etc/etcd/root.pem
      ETCD_BACKUP_KEY: /etc/etcd/root-key.pem

  confd:
    extends: {file: confd.yml, service: confd}
    <<: *certificates
    environment:
      CONFD_NODE: https://etcd0:2379,https://etcd1:2379,https://etcd2:2379
      CONFD_CLIENT_CAKEYS: /etc/etcd/ca.pem
      CONFD_CLIENT_CERT: /etc/etcd/root.pem
      CONFD_CLIENT_KEY: /etc/etcd/root-key.pem

  # Its own two ports have no TLS.
  metad:
    extends: {file: metad.yml, service: metad}
    <<: *certificates
    command:
      - /usr/local/bin/etcd-metad
      - --backend=etcdv3
      - --nodes=https://etcd0:2379,https://etcd1:2379,https://etcd2:2379
      - --client_ca_keys=/etc/etcd/ca.pem
      - --client_cert=/etc/etcd/root.pem
      - --client_key=/etc/etcd/root-key.pem
      - --prefix=${ETCD_METAD_PREFIX:-/metad}
      - --listen=0.0.0.0:8080
      - --listen_manage=0.0.0.0:9611

volumes: {etcd0: , etcd1: , etcd2: , etcd3: , certificates: , authority: , backup: , confd: }
