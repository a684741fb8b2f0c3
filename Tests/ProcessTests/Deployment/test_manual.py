"""The procedures of the manual work as they are written: each is typed on machines of its own, after the failure that it is for."""

import re
import signal

import pytest

import machines_guide
import manual
import test_compose_machines
from etcdtest import paths, planted

SETTINGS = "cluster.md#settings-of-a-member"
CLUSTER = [SETTINGS, "cluster.md#bootstrap-with-a-static-list"]
ALL_HAVE_THE_KEY = "m1,m2,m3$ ETCDCTL_ENDPOINTS=127.0.0.1:2379 etcdctl get hello\nhello\nworld"
WITH_ETCDUTL = "backups-details.md#restoring-with-etcdutl"
CHANGE = "ops$ etcdctl put hello later"
# Disks are compared by their last syncs. In an idle cluster, one slow sync would keep the preferred member from leading.
KEEP_WRITING = "ops$ while true; do etcdctl put tick now; sleep 1; done >/dev/null 2>&1 &"
PUBLISH_RECORDS = "ops$ dnsmasq --no-daemon --user=root --no-resolv --local=/example.com/ {} 2>dns.log &".format(" ".join(
    f"--host-record={name}.example.com,{manual.ADDRESSES[name]} --srv-host=_etcd-server._tcp.example.com,{name}.example.com,2380"
    for name in ("m1", "m2", "m3")))


def crash(machines):
    return f"{machines}$ kill -9 $(cat /run/etcd.pid) && flock /run/etcd.lock true"


def voters(count, machine="ops"):
    return f"{machine}$ etcdctl member list | grep -c 'started.*false'\n{count}"


SCENARIOS = {
    "first steps": [f"first-steps.md#{part}" for part in ("start-a-member", "put-and-get", "watch", "lease", "transaction", "lock")],
    "daily work": [
        *CLUSTER, "clients.md#json-over-http", "clients.md#the-v2-api", "monitoring.md#health", "monitoring.md#metrics",
        "monitoring.md#find-a-heavy-client", "proxy.md#start-it", "configuration.md#change-a-setting", "sizing.md#compact-and-defragment",
        "cluster.md#add-a-member", voters(4), "cluster.md#remove-a-member", voters(3), "cluster.md#move-the-leadership", ALL_HAVE_THE_KEY,
    ],
    "backups": [
        *CLUSTER, "backups.md#save-a-snapshot", "ops$ mv backup.db first.db", "backups.md#scheduled-backups", CHANGE,
        WITH_ETCDUTL, ALL_HAVE_THE_KEY,
        # One member gets another snapshot than the others.
        CHANGE, "ops$ ETCDCTL_ENDPOINTS=10.0.0.1:2379 etcdctl snapshot save other.db", crash("m1,m2,m3"),
        "m1,m2$ SNAPSHOT=first.db\nm3$ SNAPSHOT=other.db",
        "m1,m2,m3$ rm -r /var/lib/etcd/* && etcdutl snapshot restore $SNAPSHOT --data-dir $ETCD_DATA_DIR --name $ETCD_NAME "
        "--initial-cluster $ETCD_INITIAL_CLUSTER --initial-advertise-peer-urls $ETCD_INITIAL_ADVERTISE_PEER_URLS && chown -R etcd: /var/lib/etcd",
        "m1,m2,m3$ systemctl start --no-block etcd", "recovery-details.md#members-were-restored-differently",
        "ops$ mv first.db backup.db", WITH_ETCDUTL, ALL_HAVE_THE_KEY,
    ],
    "continuous backups": [*CLUSTER, "backups.md#record-every-change"],
    "one member fails": [
        *CLUSTER, "recovery.md#a-disk-stalls-or-is-slow", "recovery.md#members-hold-different-data",
        "m1,m2,m3$ echo ETCD_QUOTA_BACKEND_BYTES=200000 >> /etc/default/etcd && systemctl reload etcd",
        "ops$ printf %60000s | etcdctl put full; etcdctl alarm list\n…NOSPACE…", "recovery.md#no-space",
        "ops$ etcdctl put full no\nops$ etcdctl endpoint health",
        crash("m2"), "diagnosis.md#find-problems-with-doctor", "diagnosis.md#collect-a-bundle-for-a-bug-report",
        "recovery.md#a-member-is-down", "diagnosis.md#see-what-has-happened",
        crash("m2"), "m2$ truncate --size 10000 /var/lib/etcd/m2/member/snap/lmdb", "recovery.md#the-database-file-is-damaged", ALL_HAVE_THE_KEY,
        crash("m2"), "m2$ rm -r /var/lib/etcd/m2/member/wal", "recovery-details.md#replace-a-member-with-etcdctl", voters(3), ALL_HAVE_THE_KEY,
    ],
    "two sites": [
        *CLUSTER, "sites.md#name-the-sites", "sites.md#add-the-standby", "sites.md#switchover", crash("m1,m2,m3"), "sites.md#forced-failover",
        "sites.md#the-old-site-is-fenced", "sites.md#failback", "ops$ etcdctl get hello\nhello\nwest",
    ],
    "looking inside": [
        *CLUSTER, ALL_HAVE_THE_KEY, "backups.md#save-a-snapshot", "inspect.md#summary", "inspect.md#keys-and-values", "inspect.md#space",
        "inspect.md#leases-users-and-members", "inspect.md#compare-two-copies", "inspect.md#read-the-log", "inspect.md#find-the-newest-member",
    ],
    "failover": [
        *CLUSTER, "failover.md#how-many-members-may-fail", "failover.md#ask-before-stopping-a-member", KEEP_WRITING, "failover.md#choose-the-leader",
        "failover.md#serving-learners-and-spares", voters(3), "failover.md#choose-the-election-timeout",
    ],
    "the majority is lost": [
        *CLUSTER, ALL_HAVE_THE_KEY, crash("m2,m3"), "recovery.md#no-leader", "recovery.md#rebuild-with-etcdutl", voters(1, "m1"),
        "m1$ etcdctl put rebuilt yes -w fields | grep -c '\"Revision\" : 1000000'\n1",
        "recovery-details.md#salvage-a-single-member", "m1$ etcdutl snapshot status salvaged.db",
    ],
    "security": [
        *CLUSTER, "security.md#make-certificates", "security.md#tls-for-clients", "security.md#tls-between-members",
        "ops$ etcdctl member list | grep -c 'https://.*:2380, https://'\n3", "security.md#renew-certificates", "security.md#users-and-roles",
        "ops$ ! ETCDCTL_USER=alice:$(cat alice.password) etcdctl get hello\n…permission denied…",
        "security-details.md#rights-for-non-root-users",
        "security.md#audit-log", "security.md#the-root-password-is-lost", "ops$ ETCDCTL_USER=root:NEW-PASSWORD etcdctl user list\nalice\nroot",
    ],
    "usage": [
        *CLUSTER, "diagnosis.md#find-out-what-uses-the-space", "usage.md#search-keys-and-values", "diagnosis.md#find-the-busiest-clients",
        "usage.md#api",
    ],
    "discovery": [
        # Without the token, the command that starts a member stops before it changes a setting.
        SETTINGS,
        "m1$ ! { " + manual.procedures()["cluster.md#bootstrap-with-a-discovery-token"][2].text + "; } && ! grep DISCOVERY /etc/default/etcd",
        "cluster.md#bootstrap-with-a-discovery-token", voters(3),
    ],
    "dns": [
        SETTINGS, PUBLISH_RECORDS, "m1,m2,m3$ echo nameserver 10.0.0.9 > /etc/resolv.conf", "cluster.md#bootstrap-with-dns", voters(3),
    ],
    "undo and export": [
        *CLUSTER, "recovery.md#undo-a-deletion", "recovery.md#undo-from-a-snapshot", "export.md#export-a-prefix", "export.md#import-it",
    ],
    "configuration files": [*CLUSTER, "confd.md#a-first-file"],
    "metadata": [*CLUSTER, "metad.md#start-it", "metad.md#wait-for-a-change", "metad.md#access-rules"],
    "an entry crashes all members": [
        "m1,m2,m3,ops$ ulimit -c 0 && ln -sf /srv/faulty /usr/local/bin/etcd && ln -sf /srv/faulty /usr/local/bin/etcdutl",
        *CLUSTER, ALL_HAVE_THE_KEY,
        "ops$ ! ETCDCTL_COMMAND_TIMEOUT=3s etcdctl del hello", "m1,m2,m3$ grep 'applying entry' /var/log/journal >> reports || true",
        "ops$ INDEX=$(grep -m1 -o '[0-9]*' reports)", "report-a-bug.md#all-members-crash-on-the-same-entry",
        "ops$ etcdutl log crashed-m1 --from $INDEX --limit 1\n…delete_range key=hello", "ops$ ln -s crashed-m1 backup.db",
        'm1,m2,m3$ etcdutl() { command etcdutl "$@" $([ "$2" = restore ] && echo --with-uncommitted=false); }',
        WITH_ETCDUTL, ALL_HAVE_THE_KEY,
    ],
    "quotas": [*CLUSTER, "quotas.md#set-a-quota"],
    "from etcd and back": [
        "m1,m2,m3$ ln -sf /srv/go/etcd /usr/local/bin/etcd", *CLUSTER, "upgrades.md#from-etcd", ALL_HAVE_THE_KEY,
        "upgrades.md#roll-back-a-trial", ALL_HAVE_THE_KEY, "upgrades.md#from-etcd", "upgrades.md#finish-the-migration",
        "upgrades.md#to-a-newer-release", "upgrades-details.md#scripts-that-read-etcdctls-output",
        "ops$ etcdctl put since takeover", "upgrades.md#back-to-etcd", "m1,m2,m3$ etcd --version | grep '^Go Version'", ALL_HAVE_THE_KEY,
        "ops$ etcdctl get since\nsince\ntakeover",
    ],
}


@pytest.mark.bounded(600)
@pytest.mark.parametrize("scenario", SCENARIOS)
def test_the_procedures_work(scenario):
    with manual.Site() as site:
        site.boot()
        if "/srv/faulty" in SCENARIOS[scenario][0]:
            planted.with_trap(paths.PROGRAMS / "etcd-suite", site.folder / "shared/faulty")
        site.follow(*SCENARIOS[scenario])


def test_every_procedure_is_in_a_scenario():
    with_docker = set(test_compose_machines.SECTIONS.values()) | machines_guide.SECTIONS | {machines_guide.BACKUP_UNIT}
    assert set(manual.procedures()) == with_docker | {step for steps in SCENARIOS.values() for step in steps if "$ " not in step}


def test_the_index_links_to_every_page():
    index = manual.PAGES["README.md"]
    linked = {index.parent / path for path in re.findall(r"\]\(([^)#]+)", index.read_text())}
    assert not set(manual.PAGES.values()) - linked - {index}


def test_no_two_pages_have_the_same_file_name():
    assert list(manual.PAGES.values()) == sorted(manual.DOCS.rglob("*.md"))


def test_lines_outside_tables_have_at_most_160_columns():
    pages = [paths.ROOT / "README.md", *manual.PAGES.values()]
    lines = [(page.name, line) for page in pages for line in page.read_text().splitlines()]
    assert not [(name, line) for name, line in lines if len(line) > 160 and not line.startswith("|")]


def test_every_alert_and_metric_that_the_manual_names_exists():
    text = "".join(page.read_text() for page in manual.PAGES.values())
    known = (paths.ROOT / "Configs/prometheus-rules.yaml").read_text() + manual.PAGES["metrics.md"].read_text()
    assert not {name for name in re.findall(r"`(etcd[A-Z]\w+|etcd_\w+)`", text) if name not in known}


def test_every_alert_has_an_entry_that_says_what_to_do():
    alerts = set(re.findall(r"- alert: (\w+)", (paths.ROOT / "Configs/prometheus-rules.yaml").read_text()))
    entries = re.findall(r"(?m)^\| `(\w+)` \| [^|]+ \|$", manual.PAGES["alerts.md"].read_text())
    assert alerts and sorted(entries) == sorted(alerts)


# Examples for the rows of docs/reference/exit-statuses.md, by status and program. One member runs, and nothing listens at port 1.
NOBODY = "ETCDCTL_ENDPOINTS=http://127.0.0.1:1 ETCDCTL_COMMAND_TIMEOUT=200ms ETCDCTL_DIAL_TIMEOUT=200ms"
EXITS = {
    "1 | all programs": ["etcdctl nonsense", "etcdutl --nonsense", "etcd-metad --nonsense", "etcd --data-dir first.etcd", f"{NOBODY} etcdctl get a"],
    "1 | `etcdctl doctor`": ["etcdctl doctor --observe 1s --max-watchers 1"],
    "1 | `etcdctl cluster status`": [f"{NOBODY} etcdctl cluster status"],
    "1 | `etcdctl member can-stop`": ["etcdctl member can-stop default"],
    "1 | `etcdctl undo`, `import`": ["etcdctl undo /nothing/ --to 3 --yes"],
    "1 | `etcdctl lock`, `elect`, `lease keep-alive`": ["etcdctl lock job -- etcdctl del --prefix job/"],
    "1 | `etcdutl snapshot status`": ["head --bytes 5000 backup.db > cut.db; etcdutl snapshot status cut.db"],
    "1 | `etcdutl diff`": ["etcdutl diff backup.db backup.db --first-rev 2 --second-rev 3"],
    "2 | `etcd`": ["etcd --nonsense", "etcd --snapshot-count many"],
    "2 | `etcd-backup`, `etcd-discovery`, `etcd-confd`, `etcd-metad`": [
        "etcd-backup --once", "etcd-discovery --cert-file a", "etcd-confd --backend redis", "etcd-metad --config missing",
    ],
    "2 | `etcdctl doctor`": [f"{NOBODY} etcdctl doctor"],
    "2 | `etcdctl lease keep-alive --once`": ["etcdctl lease keep-alive --once 1234"],
    "2 | `etcdutl diff`": ["etcdutl diff missing backup.db", "etcdutl diff backup.db"],
    "2 | `ETCDCTL_API=2 etcdctl`": [f"{NOBODY} ETCDCTL_API=2 etcdctl get /a"],
    "3 | `etcdctl txn`, `import`, `undo --from`": ["etcdctl txn <<< nonsense", "etcdctl import missing", "etcdctl undo /app/ --from missing --yes"],
    "4 | `etcdctl`, `etcdutl`": ["etcdctl get a -w nonsense", "etcdutl snapshot status backup.db -w nonsense"],
    "4 | `ETCDCTL_API=2 etcdctl`": ["ETCDCTL_API=2 etcdctl get /missing"],
    "5 | `etcdctl snapshot save`": [f"{NOBODY} etcdctl snapshot save other.db"],
    "5 | `etcdctl watch`": ["etcdctl watch a --rev 1"],
    "7 | `etcdctl find`": ["etcdctl find nothing"],
    "128 | `etcdctl`, `etcdutl`, `etcd-admin`": ["etcdctl put a b c", "etcdutl snapshot status", "etcd-admin promote", "etcdctl undo /app/ --to 2"],
    "128 + N | `etcdctl`": ["kill $WATCH; wait $WATCH"],
    "any | `etcdctl lock NAME COMMAND`, `etcd-confd -- COMMAND`": ["etcdctl lock job -- sh -c 'exit 42'"],
    # The last one, because it needs authentication.
    "2 | `etcdctl`": ["etcdctl user add root:right; etcdctl auth enable; etcdctl --user root:wrong get a"],
}


def test_every_exit_status_has_an_example():
    rows = re.findall(r"(?m)^\| ((?:\d|any)[^|]* \| [^|]+) \|", manual.PAGES["exit-statuses.md"].read_text())
    assert sorted(rows) == sorted(EXITS)


@pytest.mark.bounded(600)
def test_the_programs_exit_as_the_table_says():
    with manual.Site() as site:
        site.boot()
        site.follow(
            "first-steps.md#start-a-member", "first-steps.md#put-and-get", "ops$ etcdctl snapshot save backup.db", "ops$ etcdctl compaction 2",
            "ops$ etcdctl watch /app/color --rev 3 > events & WATCH=$!", "ops$ tail events\n…blue")
        for row, commands in EXITS.items():
            status = row.split(" | ")[0]
            expected = {"128 + N": 128 + signal.SIGTERM, "any": 42}.get(status) or int(status)
            for command in commands:
                found, printed = site.machines["ops"].run(command)
                assert found == expected, f"{command}\n{printed}"
