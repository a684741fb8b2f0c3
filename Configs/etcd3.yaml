# Settings of member etcd3, for `etcd --config-file`. The members of compose have the same as variables. Every flag of `etcd --help` is a key here.
# With --config-file, other flags and ETCD_* variables are ignored.

# The name of this member in initial-cluster.
name: etcd3
data-dir: /etcd-data

# The addresses on which it listens, and those that it announces to clients and to the other members.
listen-client-urls: http://0.0.0.0:2379
advertise-client-urls: http://etcd3:2379
listen-peer-urls: http://0.0.0.0:2380
initial-advertise-peer-urls: http://etcd3:2380

# It joins a running cluster, in which it has to be announced first (`make learner` does that):
#   etcdctl member add etcd3 --learner --peer-urls=http://etcd3:2380
# The list holds all members, including this one.
initial-cluster: etcd0=http://etcd0:2380,etcd1=http://etcd1:2380,etcd2=http://etcd2:2380,etcd3=http://etcd3:2380
initial-cluster-state: existing
# With this it may be started first, and waits until it is announced.
#join-when-added: true
initial-cluster-token: etcd-swift

# TLS for clients and metrics, and for other members: the URLs above then begin with https. Changed files are read again.
#client-transport-security:
#  cert-file: /etc/etcd/member.pem
#  key-file: /etc/etcd/member-key.pem
#  trusted-ca-file: /etc/etcd/ca.pem
#  client-cert-auth: true
#peer-transport-security:
#  cert-file: /etc/etcd/member.pem
#  key-file: /etc/etcd/member-key.pem
#  trusted-ca-file: /etc/etcd/ca.pem
#  client-cert-auth: true

# These two lines keep one hour of history; older revisions are compacted.
#auto-compaction-mode: periodic
#auto-compaction-retention: "1h"

# The size of the database, in bytes, at which writes are refused until space is freed.
quota-backend-bytes: 2147483648

log-level: info
