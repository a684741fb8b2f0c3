"""`etcdctl doctor` finds faults that are planted in real clusters, of our members and of the official ones, and nothing else."""

import contextlib
import datetime
import json
import re
import subprocess

import pytest

import following
from etcdtest import chains, paths
from etcdtest.certificates import Authority, Identity, Security
from etcdtest.cluster import PROGRAMS, Watching, Writer
from etcdtest.machine import mock_groups
from etcdtest.machines import Machines
from etcdtest.metrics import scrape
from etcdtest.proxy import Proxy
from etcdtest.relay import Links, Relay
from etcdtest.rpc import watch
from etcdtest.server import free_port
from etcdtest.sites import Sites, wait_shut_out
from etcdtest.waiting import PATIENCE, until
from syncs import delayed_syncs
from test_changed_values import change

QUICK = {"heartbeat": 50, "election": 500, "flags": ["--strict-reconfig-check=false"]}
SECRET = b"a value that no report may show"
# On a busy machine these are true at times without having been planted.
OF_LOAD = {"slow-disk", "slow-link"}
PASSING = OF_LOAD | {"no-quorum", "no-tolerance", "member-down", "member-cut-off", "member-lagging"}

both_kinds = pytest.mark.parametrize("kind", ["ours", "3.5.16"])


def etcdctl(at, *arguments) -> subprocess.CompletedProcess:
    endpoints = ",".join(one.endpoint for one in at)
    environment = at[0].security.variables if at[0].security else {}
    return subprocess.run(
        [paths.ETCDCTL, f"--endpoints={endpoints}", *arguments], capture_output=True, text=True, timeout=PATIENCE, env=environment)


def omitted(report: dict) -> set[str]:
    return {check for one in report["not_checked"] for check in one["checks"]}


def finds(at, expected: dict[str, str], *flags, seconds=0.5, unchecked=None) -> dict:
    """Waits for a report with just these findings, each with the names of its members. A finding that a busy machine cannot explain fails
    at once. `unchecked` are the checks that it must name as not made. The findings of the result are keyed by their names."""
    runs, wrong = [], []
    ignored = [] if OF_LOAD & expected.keys() else ["--slow-disk=1h", "--slow-link=1h", "--ignore=slow-disk"]

    def fits():
        patience = min(seconds * 2 ** len(runs), 15)
        runs.append(etcdctl(at, "doctor", "-w", "json", "--observe=500ms", f"--command-timeout={patience}s", *ignored, *flags))
        report = json.loads(runs[-1].stdout)
        found = sorted((one["name"], " ".join(member["name"] for member in one["members"])) for one in report["findings"])
        wrong.extend(name for name, _ in found if name not in expected.keys() | PASSING)
        return report if wrong or (found == sorted(expected.items()) and unchecked in (None, omitted(report))) else None

    report = until(fits, lambda: f"{expected}: {runs[-1]}")
    assert not wrong and runs[-1].returncode == (1 if expected else 0) and SECRET.decode() not in runs[-1].stdout, runs[-1]
    assert all(one["cure"] and re.search(r"\d|alarm|has taken over", one["evidence"]) for one in report["findings"]), report
    return report | {"findings": {one["name"]: one for one in report["findings"]}}


def cure(at, finding: dict, typed: str = "") -> str:
    """Runs its commands as they are printed, and returns their output."""
    assert finding["commands"], finding
    return "".join(following.run(command, *at, typed=typed) for command in finding["commands"])


def follow_last_resort(at, finding: dict) -> None:
    """Pasting the commands must not run the last one, which is a comment of the form `# CONDITION: COMMAND`."""
    condition, _, command = finding["commands"][-1].partition(": ")
    assert condition.startswith("# Only ")
    following.run(command, *at)


def serves(member) -> None:
    assert until(lambda: member.get(b"key"), member.log_tail).startswith(SECRET)
    following.write(member, {b"afterwards": b"1"})


# Health


@both_kinds
def test_a_healthy_cluster_has_no_finding_and_keeps_its_data(clusters, kind):
    cluster = clusters(kind, kind, kind, **QUICK)
    m1 = cluster.members[0]
    revision = m1.put(b"key", SECRET).header.revision
    finds([m1], {}, seconds=5, unchecked=set())
    assert cluster.same_hash() == revision

    m1.call("Compact", revision=revision)
    finds([m1], {}, seconds=5, unchecked=set())

    # Compactions fall between the members' hashes.
    writer = Writer(cluster, pause=0.01)
    command = [paths.ETCDCTL, f"--endpoints={m1.address}", "doctor", "--observe=500ms", "--command-timeout=2s"]
    with subprocess.Popen(command, stdout=subprocess.PIPE, env={}) as busy:
        while busy.poll() is None:
            writer.wait_for(1)
            m1.answer("Compact", revision=m1.revision)
        assert set(re.findall(r"^(?:WARNING|CRITICAL) (\S+)", busy.stdout.read().decode(), re.M)) <= PASSING
    writer.stop()


def test_a_long_observation_asks_often_enough_that_no_member_seems_silent(clusters):
    only = clusters("ours", **QUICK).any()
    enough = only.call("Status").raftIndex + 4
    with subprocess.Popen([paths.ETCDCTL, f"--endpoints={only.address}", "doctor", "--observe=1h"], env={}) as doctor:
        try:
            until(lambda: only.call("Status").raftIndex >= enough, "an entry for each round of questions")
        finally:
            doctor.kill()


def test_members_out_of_reach_are_not_dead_and_a_proxy_leads_to_them(clusters):
    """As the compose cluster looks from its host."""
    cluster = clusters("ours", "ours", "ours", start=False, **QUICK)
    for member in cluster.members:
        member.flags += ["--advertise-client-urls", f"http://127.0.0.1:{free_port()}"]
    m1, _, m3 = cluster.start().members
    with Proxy("grpc", cluster, "--advertise-client-url=") as proxy:
        learner = cluster.join("ours", learner=True, flags=["--advertise-client-urls", f"http://127.0.0.1:{free_port()}"])

        def heard() -> set[str]:
            return {member["name"] for one in finds([m1], {})["not_checked"] if "its peers hear it" in one["reason"] for member in one["members"]}

        until(lambda: heard() == {"m2", "m3", "m4"}, "the members out of reach are named")

        proxy.start()
        until(lambda: all(one["members"][0]["name"] == "m4" for one in finds([proxy], {})["not_checked"] if "hashes" in one["checks"]), "hashes")
        finds([learner, m1], {})
        m3.kill()
        finds([proxy], {"no-tolerance": "m3"})


# Members that fail


@both_kinds
def test_members_that_are_lost_one_after_the_other(clusters, kind):
    cluster = clusters(kind, kind, kind, **QUICK)
    m1, m2, m3 = cluster.members
    cluster.move_leader(m1)
    learner = cluster.join(kind, learner=True)
    learner.kill()
    assert finds([m1], {"member-down": "m4"})["findings"]["member-down"]["severity"] == "warning"
    cluster.remove(learner)
    learner.close()

    following.write(m1, {b"key": SECRET})
    cluster.announce(kind, learner=True)
    follow_last_resort([m1], finds([m1], {"member-down": ""})["findings"]["member-down"])
    assert len(m1.call("MemberList").members) == 3

    m3.freeze()
    found = finds([m3, m1], {"no-tolerance": "m3"})["findings"]["no-tolerance"]
    assert found["severity"] == "critical" and "2 of 3 voters" in found["evidence"]

    m2.kill()
    found = finds([m1], {"no-quorum": "m2 m3"})["findings"]["no-quorum"]
    assert "connection refused" in found["evidence"]

    # The commands before the last one are for a process manager, which these members do not have.
    m3.resume()
    m2.start()
    serves(m2)
    until(lambda: "m2" in following.run(found["commands"][-1], m1), found["commands"][-1])


@pytest.mark.parametrize("adviser", ["doctor", pytest.param("member", marks=pytest.mark.all_advice)])
def test_a_member_that_is_shut_out_rejoins_by_the_printed_command(clusters, adviser):
    sites = Sites(clusters("ours", start=False, **QUICK), standbys=1).start()
    old, new = sites.cluster.members
    old.put(b"key", SECRET)
    sites.settle()
    new.kill()
    old.put(b"lost", b"1")
    old.kill()
    new.spawn()
    until(lambda: new.call("Status"), new.log_tail)
    sites.take_over([new], "west")
    old.spawn()
    wait_shut_out(old)
    if adviser == "doctor":
        cure([new], finds([new], {"shut-out": "m1"})["findings"]["shut-out"])
    else:
        following.run(following.part(following.said(old, "is shut out and serves nothing"), r"Run (etcdctl .*?), which"), new)
    serves(old)
    assert any(new.directory.glob("*.json"))


def test_a_forced_cluster_of_one_is_not_called_healthy(clusters):
    cluster = clusters("ours", "ours", "ours", **QUICK)
    m1, m2, m3 = cluster.members
    m1.stop()
    # It would be fenced if the others reached it.
    m1.flags += ["--force-new-cluster", "--listen-peer-urls", f"http://127.0.0.1:{free_port()}"]
    m1.start()
    finds([m1], {"forced-cluster": "m1"})
    cluster.leader(among=[m2, m3])

    for at in ([m2], [m1, m2]):
        until(lambda at=at: "two clusters have the id" in (done := etcdctl(at, "cluster", "status")).stderr and done.returncode == 1, "a split")
        until(lambda at=at: "CRITICAL split-cluster" in etcdctl(at, "doctor", "--observe=500ms", "--command-timeout=2s").stdout, "its finding")


def test_the_hash_of_a_learner_is_compared(clusters):
    cluster = clusters("ours", **QUICK)
    cluster.join("ours", learner=True)
    until(lambda: "hashes" not in omitted(finds(cluster.members[:1], {}, seconds=2)), "both hashes")


@both_kinds
def test_a_member_that_is_cut_off_from_its_peers(clusters, kind):
    cluster = clusters(kind, kind, kind, start=False, **QUICK)
    links = Links(cluster.members)
    try:
        m1, m2, m3 = cluster.start().members
        cluster.move_leader(m1)
        for relay in links.before.values():
            relay.refuse()
        for other in (m1, m2):
            links.break_between(other, m3)
        found = finds([m3], {"member-cut-off": "m3"}, seconds=1)["findings"]["member-cut-off"]
        assert "no tolerance is left" in found["evidence"] and found["severity"] == "critical"
    finally:
        links.close()


@both_kinds
def test_a_member_whose_entries_come_late_lags(clusters, kind):
    cluster = clusters(kind, **QUICK)
    m1 = cluster.any()
    m1.stop()
    links = Links([m1])
    try:
        m1.start()
        cluster.join(kind, learner=True)
        finds([m1], {})
        links.slow_down(4, 0)
        assert "entries" in finds([m1], {"member-lagging": "m2"}, seconds=2.2)["findings"]["member-lagging"]["evidence"]
    finally:
        links.close()


@pytest.mark.timed
@both_kinds
def test_a_slow_disk_and_a_slow_link_in_an_idle_cluster_are_found_while_they_last(clusters, kind):
    cluster = clusters(kind, kind, kind, start=False)
    links = Links(cluster.members)
    try:
        m1, m2, m3 = cluster.start().members
        cluster.move_leader(m1)
        with delayed_syncs(m1, 0.06):
            found = finds([m2], {"slow-disk": "m1"}, seconds=1)["findings"]["slow-disk"]
        moved = subprocess.run(found["commands"][0], shell=True, env={"PATH": str(paths.ETCDCTL.parent)}, capture_output=True, text=True)
        assert moved.returncode == 0, moved
        cluster.leader(other_than=m1)

        cluster.move_leader(m1)
        links.before[m3].delay = 0.15
        finds([m2], {"slow-link": "m3"}, seconds=1)
    finally:
        links.close()


# Data


@both_kinds
def test_history_fills_the_quota_and_the_commands_cure_it(clusters, kind):
    only = clusters(kind, flags=["--quota-backend-bytes=8000000", "--backend-batch-interval=1ms"]).any()

    def counted() -> float:
        return only.metric("etcd_swift_backend_quota_used_bytes") if kind == "ours" else only.call("Status").dbSizeInUse

    def fill(size: int) -> None:
        """A hash makes the member commit, so that its status has the size."""
        until(lambda: only.put(b"key", SECRET * 3000) and only.call("Hash") and counted() > size, "a larger database", pause=0)

    def check_cure(finding: dict) -> None:
        cure([only], finding)
        serves(only)
        only.call("Hash")
        finds([only], {})

    fill(2_500_000)
    found = finds([only], {"no-compaction": ""})["findings"]["no-compaction"]
    assert "never compacted" in found["evidence"]
    check_cure(found)
    fill(6_500_000)
    check_cure(finds([only], {"low-space": "m1"})["findings"]["low-space"])
    fill(6_500_000)
    until(lambda: only.answer("Put", key=b"key", value=SECRET * 2000) and only.call("Alarm").alarms, "the alarm", pause=0)
    found = finds([only], {"no-space": "m1"}, seconds=15)["findings"]["no-space"]
    assert "Old revisions" in found["cure"] and "delete" not in found["cure"]
    assert bool(re.search(r'history takes [\d.]+ MB \([\d.]+ MB of it in the key "key"\)', found["evidence"])) == (kind == "ours")
    cure([only], found)
    only.put(b"key", SECRET)
    finds([only], {})


def test_present_keys_fill_the_quota_and_the_printed_command_names_them(clusters):
    only = clusters("ours", flags=["--quota-backend-bytes=8000000"], **following.ALONE).any()
    only.put(b"key", SECRET)
    until(lambda: only.answer("Put", key=b"ballast/%d" % only.revision, value=SECRET * 6000) and only.call("Alarm").alarms, "the alarm", pause=0)
    found = finds([only], {"no-space": "m1"}, seconds=15)["findings"]["no-space"]
    assert "ballast/" in following.run(following.part(found["cure"], "`(.*?)`"), only)
    only.call("DeleteRange", key=b"ballast/", range_end=b"ballast0")
    cure([only], finds([only], {"no-space": "m1"}, seconds=15)["findings"]["no-space"])
    serves(only)


@pytest.mark.all_advice
@both_kinds
def test_a_file_that_is_mostly_free_shrinks_by_the_printed_command(clusters, kind):
    only = clusters(kind).any()
    for _ in range(120):
        only.put(b"key", SECRET * 32_000)
    only.call("Compact", revision=only.revision, physical=True)
    until(lambda: only.put(b"later") and only.call("Hash") and only.call("Status").dbSizeInUse < 10 << 20, "free pages")
    cure([only], finds([only], {"fragmented": "m1"}, seconds=15)["findings"]["fragmented"])
    serves(only)
    finds([only], {})


@both_kinds
def test_a_member_with_a_changed_value_is_named(clusters, kind):
    """Our database would notice the change by its checksums, so it is made in the official one, which our member then takes over."""
    cluster = clusters("3.5.16", "3.5.16", "3.5.16", **QUICK | {"flags": ["--snapshot-count=5", following.LENIENT]})
    m1, m2, _ = cluster.members
    m1.put(b"key", SECRET)
    # Our member also compares the database with the log since the last snapshot.
    until(lambda: m1.put(b"later") and m2.log().count("saved snapshot") > 2, "snapshots after the put", pause=0)
    cluster.same_hash()
    # Members that stop in order hand the leadership on. If m2 missed that entry, a snapshot of the next leader could mend it.
    for member in cluster.members:
        member.kill()
    assert change(m2.data / "member/snap/db", SECRET, SECRET.upper())
    for member in cluster.members:
        member.binary = PROGRAMS[kind]
        member.spawn()
    cluster.wait_health()
    found = finds([m1], {"hashes-differ": "m2"}, seconds=5)["findings"]["hashes-differ"]
    assert "Replace that member" in found["cure"]
    cluster.move_leader(m1)
    cluster.remove(m2)
    m2.close()
    cluster.wait_health()
    successor = cluster.join(kind)
    follow_last_resort([m1], found)
    serves(successor)
    cluster.same_hash()


@pytest.mark.all_advice
def test_two_members_that_differ_are_compared_by_the_printed_command(clusters):
    cluster = clusters("3.5.16", "3.5.16", **QUICK)
    m1, m2 = cluster.members
    m1.put(b"changed-key", SECRET)
    cluster.same_hash()
    m2.stop()
    assert change(m2.data / "member/snap/db", SECRET, SECRET.upper())
    m2.start()
    found = finds([m1], {"hashes-differ": "m1 m2"}, "--ignore=slow-disk,no-tolerance", seconds=5)["findings"]["hashes-differ"]
    cluster.stop()
    assert "changed-key" in following.run(following.part(found["cure"], "`(.*?)`") + f" {m1.data} {m2.data}; test $? = 1", m1)


def test_mixed_versions_and_an_alarm_without_a_difference(clusters):
    cluster = clusters("ours", "3.5.16", "3.5.16", **QUICK)
    m1, m2, _ = cluster.members
    m1.put(b"key", SECRET)
    found = finds([m2], {"mixed-versions": "m1"}, seconds=5, unchecked=set())["findings"]["mixed-versions"]
    assert "3.5.16 on m2, m3" in found["evidence"]
    question = following.part(found["cure"], "`(.*?)`") + " m2"
    until(lambda: following.run(question, m2), question)
    m1.call("Alarm", action="ACTIVATE", memberID=m2.id, alarm="CORRUPT")
    assert "CORRUPT" in cure([m1], finds([m1], {"corrupt-alarm": ""}, "--ignore=slow-disk,mixed-versions")["findings"]["corrupt-alarm"])
    serves(m2)


def test_a_member_with_less_memory_than_the_others(clusters):
    cluster = clusters("ours", "ours", "ours", start=False, **QUICK)
    for member, mebibytes in zip(cluster.members, [1024, 256, 1000], strict=True):
        member.prefix = mock_groups(member.directory / "groups", {"memory.max": mebibytes << 20})
    m1, m2, _ = cluster.start().members
    found = finds([m1], {"unequal-memory": "m2"}, seconds=5)["findings"]["unequal-memory"]
    assert "m2 has 256 MiB" in found["evidence"] and "m1 has 1024 MiB" in found["evidence"]
    (m2.directory / "groups/memory.max").write_text(f"{1024 << 20}\n")
    until(lambda: m2.metric("etcd_swift_memory_limit_bytes") == 1024 << 20, "the raised limit")
    finds([m1], {}, seconds=5)


@both_kinds
def test_watchers_that_are_never_cancelled(clusters, kind):
    only = clusters(kind, **QUICK).any()
    request = watch.WatchRequest(create_request=watch.WatchCreateRequest(key=b"key"))
    stream = only.client.stream_stream("/etcdserverpb.Watch/Watch", watch.WatchRequest, watch.WatchResponse)(iter([request] * 300))
    assert all(next(stream).created for _ in range(300))
    finds([only], {})
    found = finds([only], {"leaking-watchers": "m1"}, "--max-watchers=300")["findings"]["leaking-watchers"]
    assert "300 watchers" in found["evidence"]
    if kind == "ours":
        assert re.search(r"\b300\b", cure([only], found))
    stream.cancel()


def test_the_command_that_lists_watches_works_in_a_founded_cluster(tmp_path):
    with Machines(tmp_path) as site:
        first, = site.found(1)
        watching = site.enter_context(first.begin("etcdctl", "watch", "key"))
        site.callback(watching.kill)

        def advice():
            report = json.loads(first.run("etcdctl", "doctor", "-w", "json", "--observe=500ms", "--max-watchers=1", code=None).stdout)
            return [command for one in report["findings"] if one["name"] == "leaking-watchers" for command in one["commands"]]

        script = "\n".join(until(advice, first.log))
        done = subprocess.run(["sh", "-ec", script], cwd=tmp_path, env=first.variables, capture_output=True, text=True, timeout=PATIENCE)
        assert done.returncode == 0 and json.loads(done.stdout)["busiest"][0]["user"] == "root", done


@pytest.mark.parametrize("needs_certificate", [False, True])
def test_the_command_that_lists_watches_works_with_tls(clusters, tmp_path, needs_certificate):
    (tmp_path / "the user's files").mkdir()
    authority = Authority(tmp_path / "the user's files")
    client = authority.issue("operator") if needs_certificate else None
    only = clusters("ours", secure=lambda name: Security(authority, authority.issue(name), client), **QUICK).any()
    with contextlib.closing(Watching(only)):
        until(lambda: "etcd_swift_client_watches{" in scrape(only), "the watch among the metrics")
        found = finds([only], {"leaking-watchers": "m1"}, "--max-watchers=1")["findings"]["leaking-watchers"]
        assert json.loads(cure([only], found))["watches"] == 1


# Clocks, certificates and access


def an_hour_later(answer: bytes) -> bytes:
    """What a machine with a wrong clock would answer. A preloaded library cannot deceive static programs."""
    for pattern, form in ((rb'(?<="Now":")[-\dT:]{19}', "%Y-%m-%dT%H:%M:%S"), (rb"(?<=\r\nDate: ).{25}", "%a, %d %b %Y %H:%M:%S")):
        for time in re.findall(pattern, answer):
            later = datetime.datetime.strptime(time.decode(), form) + datetime.timedelta(hours=1)
            answer = answer.replace(time, later.strftime(form).encode())
    return answer


@both_kinds
def test_a_clock_that_is_ahead_shows_at_either_port(clusters, kind):
    cluster = clusters(kind, kind, kind, start=False, **QUICK)
    m1, m2, m3 = cluster.members
    links, for_clients = Links([m2]), Relay(m3.client_port)
    m3.flags += ["--advertise-client-urls", f"http://{for_clients.address}"]
    try:
        cluster.start()
        for name, relay in (("m2", links.before[m2]), ("m3", for_clients)):
            relay.rewrite = an_hour_later
            assert re.search(r"3[56]\d\d s ahead", finds([m1], {"clock-skew": name})["findings"]["clock-skew"]["evidence"])
            relay.rewrite = None
    finally:
        links.close()
        for_clients.close()


def expired(authority: Authority, identity: Identity) -> Identity:
    path = identity.certificate.with_suffix(".expired")
    request = chains.run("openssl", "req", "-new", "-key", identity.key, "-subj", f"/CN={identity.name}")
    chains.run("openssl", "x509", "-req", "-CA", authority.certificate, "-CAkey", authority.key, "-days", -1, "-out", path, stdin=request)
    return Identity(identity.name, path, identity.key, identity.serial)


@both_kinds
def test_certificates_that_expire_or_have_expired(clusters, tmp_path, kind):
    authority = Authority(tmp_path)
    caller, own = authority.issue("caller"), {name: authority.issue(name) for name in ("m1", "m2", "m3")}
    cluster = clusters(kind, kind, kind, secure=lambda name: Security(authority, own[name], caller), **QUICK)
    m1, m2, _ = cluster.members
    finds([m1], {}, seconds=5, unchecked=set())

    def install(identity: Identity) -> None:
        own["m2"].replace(identity)
        # The official etcd shows a new certificate without a restart only to clients that send a server name.
        m2.stop()
        m2.spawn()

    install(authority.issue("m2", days=3))
    m2.wait_ready()
    evidence = finds([m1], {"certificate-expiring": "m2"}, seconds=15)["findings"]["certificate-expiring"]["evidence"]
    assert "3 days" in evidence and m2.endpoint in evidence and m2.peer_url in evidence

    caller.replace(expired(authority, caller))
    done = etcdctl([m1], "doctor", "--command-timeout=60s")
    assert done.returncode == 1 and done.stdout.startswith("CRITICAL certificate-expired") and "--cert" in done.stdout, done


@both_kinds
def test_a_cluster_is_open_if_other_machines_reach_it_without_credentials(clusters, kind):
    cluster = clusters(kind, start=False, **QUICK)
    only = cluster.members[0]
    only.flags += ["--listen-client-urls", f"http://0.0.0.0:{only.client_port}", "--listen-peer-urls", f"http://0.0.0.0:{only.peer_port}"]
    cluster.start()
    only.put(b"key", SECRET)
    found = finds([only], {"open-cluster": ""}, seconds=15)["findings"]["open-cluster"]
    assert only.endpoint in found["evidence"]
    cure([only], found, typed="secret\nsecret\n")
    assert SECRET.decode() in following.run("etcdctl get key --user=root:secret", only)
    finds([only], {"open-peer-port": ""}, "--user=root:secret", seconds=5, unchecked=set())


def test_users_see_what_they_may_also_without_a_quorum(clusters):
    cluster = clusters("ours", "ours", "ours", **QUICK | {"flags": ["--bcrypt-cost=4"]})
    m1, m2, m3 = cluster.members
    lost = sorted([m2.id, m3.id])
    for words in ("user add root:secret", "user grant-role root root", "user add reader:secret", "auth enable"):
        until(lambda words=words: (done := etcdctl([m1], *words.split())).returncode == 0 or "exists" in done.stderr, words)
    assert "role root" in finds([m1], {}, "--user=reader:secret", seconds=5, unchecked={"hashes"})["not_checked"][0]["reason"]
    assert any("give --user" in one["reason"] for one in finds([m1], {})["not_checked"])
    done = etcdctl([m1], "doctor", "--user=reader:wrong", "--observe=1h", "--command-timeout=60s")
    assert done.returncode == 2 and "authentication failed" in done.stderr, done
    m2.kill()
    m3.kill()
    # The names are in the member list, which needs a login.
    assert "give --user" not in str(finds([m1], {"no-quorum": " ".join(f"{one:x}" for one in lost)}, "--user=root:secret"))


def test_formats_and_bad_input(clusters):
    only = clusters("ours", **QUICK).any()

    def printed(*arguments, code, at=(only,)) -> str:
        done = etcdctl(at, "doctor", "--observe=500ms", "--command-timeout=60s", "--slow-disk=1h", "--ignore=slow-disk", *arguments)
        assert done.returncode == code, done
        return done.stdout + done.stderr

    assert printed(code=0) == "No findings; 1 member examined.\n"
    only.call("Alarm", action="ACTIVATE", memberID=only.id, alarm="NOSPACE")
    assert re.match(r"CRITICAL no-space\n  evidence: the alarm.*\n +etcdctl alarm disarm\n\n1 finding; ", printed(code=1), re.S)
    assert "| critical |" in printed("-w", "table", code=1)
    assert json.loads(printed("-w", "json", "--hex", code=1))["members"] == [{"id": f"{only.id:x}", "name": "m1"}]
    cure([only], json.loads(printed("-w", "json", code=1))["findings"][0])
    only.put(b"key", SECRET)
    assert "not supported" in printed("-w", "protobuf", code=4)
    assert "the names are no-quorum" in printed("--ignore=nothing", code=128)
    for wrong in ("--observe=0s", "--max-watchers=0", "--slow-link=-1s", "--certificate-days=-3", "extra"):
        assert wrong.partition("=")[0] in printed(wrong, code=128)
    other = clusters("ours", token="another", **QUICK).any()
    assert "different clusters" in printed("--observe=1h", at=[only, other], code=128)
    other.kill()
    assert "connection refused" in printed(at=[other], code=2)
