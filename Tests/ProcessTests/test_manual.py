"""The procedures of the manual work as they are written: each is typed on machines of its own, after the failure that it is for."""

import re

import pytest

import manual
from etcdtest import paths

SETTINGS = "cluster.md#settings-of-a-member"
CLUSTER = [SETTINGS, "cluster.md#start-a-new-cluster"]
ALL_HAVE_THE_KEY = "m1,m2,m3$ ETCDCTL_ENDPOINTS=127.0.0.1:2379 etcdctl get hello\nhello\nworld"
CHANGE = "ops$ etcdctl put hello later"


def crash(machines):
    return f"{machines}$ kill -9 $(cat /run/etcd.pid) && flock /run/etcd.lock true"


def voters(count, machine="ops"):
    return f"{machine}$ etcdctl member list | grep -c 'started.*false'\n{count}"


SCENARIOS = {
    "daily work": [
        *CLUSTER, "clients.md#etcdctl", "clients.md#json-over-http", "clients.md#the-v2-api", "monitoring.md#health", "monitoring.md#metrics",
        "monitoring.md#find-a-heavy-client", "proxy.md#start-it", "configuration.md#change-a-setting", "cluster.md#compact-and-defragment",
        "cluster.md#add-a-member", voters(4), "cluster.md#remove-a-member", voters(3), "cluster.md#move-the-leadership", ALL_HAVE_THE_KEY,
    ],
    "backups": [
        *CLUSTER, "backups.md#save-a-snapshot", "ops$ mv backup.db first.db", "backups.md#scheduled-backups", CHANGE,
        "backups.md#restore-the-cluster", ALL_HAVE_THE_KEY,
        # One member gets another snapshot than the others.
        CHANGE, "ops$ ETCDCTL_ENDPOINTS=10.0.0.1:2379 etcdctl snapshot save other.db", crash("m1,m2,m3"),
        "m1,m2$ SNAPSHOT=first.db\nm3$ SNAPSHOT=other.db",
        "m1,m2,m3$ rm -r /var/lib/etcd/* && etcdutl snapshot restore $SNAPSHOT --data-dir $ETCD_DATA_DIR --name $ETCD_NAME "
        "--initial-cluster $ETCD_INITIAL_CLUSTER --initial-advertise-peer-urls $ETCD_INITIAL_ADVERTISE_PEER_URLS && chown -R etcd: /var/lib/etcd",
        "m1,m2,m3$ systemctl start --no-block etcd", "recovery.md#members-were-restored-differently",
        "ops$ mv first.db backup.db", "backups.md#restore-the-cluster", ALL_HAVE_THE_KEY,
    ],
    "continuous backups": [*CLUSTER, "continuous-backups.md#record-and-fetch"],
    "one member fails": [
        *CLUSTER, "recovery.md#a-disk-stalls-or-is-slow", "recovery.md#members-hold-different-data",
        "m1,m2,m3$ echo ETCD_QUOTA_BACKEND_BYTES=200000 >> /etc/default/etcd && systemctl reload etcd",
        "ops$ printf %60000s | etcdctl put full; etcdctl alarm list\n…NOSPACE…", "recovery.md#no-space",
        "ops$ etcdctl put full no\nops$ etcdctl endpoint health",
        crash("m2"), "doctor.md#run-it", "recovery.md#a-member-is-down",
        crash("m2"), "m2$ truncate --size 10000 /var/lib/etcd/m2/member/snap/lmdb", "recovery.md#the-database-file-is-damaged", ALL_HAVE_THE_KEY,
        crash("m2"), "m2$ rm -r /var/lib/etcd/m2/member/wal", "recovery.md#replace-a-member", voters(3), ALL_HAVE_THE_KEY,
    ],
    "looking inside": [
        *CLUSTER, ALL_HAVE_THE_KEY, "backups.md#save-a-snapshot", "inspect.md#summary", "inspect.md#keys-and-values", "inspect.md#space",
        "inspect.md#leases-users-and-members", "inspect.md#compare-two-copies", "inspect.md#read-the-log", "inspect.md#find-the-newest-member",
    ],
    "failover": [
        *CLUSTER, "failover.md#how-many-members-may-fail", "failover.md#ask-before-stopping-a-member", "failover.md#choose-the-leader",
        "failover.md#a-learner-that-serves-and-a-spare", voters(3),
    ],
    "the majority is lost": [
        *CLUSTER, ALL_HAVE_THE_KEY, crash("m2,m3"), "recovery.md#no-leader", "recovery.md#force-a-new-cluster", voters(1, "m1"),
        "m1$ etcdctl put forced yes", "recovery.md#salvage-a-single-member", "m1$ etcdutl snapshot status salvaged.db",
    ],
    "security": [
        *CLUSTER, "security.md#make-certificates", "security.md#tls-for-clients", "security.md#tls-between-members",
        "ops$ etcdctl member list | grep -c 'https://.*:2380, https://'\n3", "security.md#renew-certificates", "security.md#users-and-roles",
        "ops$ ! ETCDCTL_USER=alice:$(cat alice.password) etcdctl get hello\n…permission denied…", "security.md#audit-log",
    ],
    "usage": [*CLUSTER, "usage.md#which-prefix-takes-the-space", "usage.md#find-a-text", "usage.md#who-is-busiest", "usage.md#the-calls"],
    "discovery": [SETTINGS, "discovery.md#with-a-token", voters(3)],
    "undo and export": [
        *CLUSTER, "undo.md#undo-a-deletion", "undo.md#undo-from-a-snapshot-or-backup", "export.md#export-a-prefix", "export.md#import-it",
    ],
    "configuration files": [*CLUSTER, "confd.md#a-first-file"],
    "metadata": [*CLUSTER, "metad.md#start-it", "metad.md#wait-for-a-change", "metad.md#access-rules"],
    "quotas": [*CLUSTER, "quotas.md#set-a-quota"],
    "from etcd and back": [
        "m1,m2,m3$ ln -sf /srv/go/etcd /usr/local/bin/etcd", *CLUSTER, "upgrades.md#from-etcd", ALL_HAVE_THE_KEY,
        "m1$ ls /var/lib/etcd/m1/member/snap\nbbolt.before-takeover\nlmdb…", "upgrades.md#finish-the-move", "upgrades.md#to-a-newer-release",
        "ops$ etcdctl put since takeover", "upgrades.md#back-to-etcd", "m1,m2,m3$ etcd --version | grep '^Go Version'", ALL_HAVE_THE_KEY,
        "ops$ etcdctl get since\nsince\ntakeover",
    ],
}


@pytest.mark.bounded(600)
@pytest.mark.parametrize("scenario", SCENARIOS)
def test_the_procedures_work(scenario):
    with manual.Site() as site:
        site.boot()
        site.follow(*SCENARIOS[scenario])


def test_every_procedure_is_in_a_scenario():
    assert set(manual.procedures()) == {step for steps in SCENARIOS.values() for step in steps if "$ " not in step}


def test_lines_outside_tables_have_at_most_160_columns():
    pages = [paths.ROOT / "README.md", *manual.DOCS.glob("*.md")]
    lines = [(page.name, line) for page in pages for line in page.read_text().splitlines()]
    assert not [(name, line) for name, line in lines if len(line) > 160 and not line.startswith("|")]


def test_every_alert_and_metric_that_the_manual_names_exists():
    text = "".join(page.read_text() for page in manual.DOCS.glob("*.md"))
    known = (paths.ROOT / "Configs/prometheus-rules.yaml").read_text() + (manual.DOCS / "metrics.md").read_text()
    assert not {name for name in re.findall(r"`(etcd[A-Z]\w+|etcd_\w+)`", text) if name not in known}
