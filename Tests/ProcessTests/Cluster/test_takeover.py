"""A site is lost or cut off: the takeover, the old site that is shut out, and the way back."""

import json
import pathlib
import subprocess
import tempfile

import pytest

from etcdtest import ctl, paths
from etcdtest.backup import Recorder
from etcdtest.cluster import SHORT_LOG, Watching
from etcdtest.pair import http
from etcdtest.partition import Network, Unavailable
from etcdtest.proxy import Proxy
from etcdtest.sites import SHUT_OUT, Sites, wait_shut_out
from etcdtest.waiting import PATIENCE, until

LEAP = 10**12


@pytest.fixture
def sites(clusters):
    return Sites(clusters("ours", "ours", "ours", start=False, flags=["--bcrypt-cost=4"])).start()


@pytest.fixture
def apart(clusters):
    """Sites whose link can be cut."""
    try:
        network = Network(6)
    except Unavailable as reason:
        pytest.skip(f"no network namespaces here: {reason}")
    cluster = clusters("ours", "ours", "ours", start=False, flags=SHORT_LOG)
    yield Sites(cluster, network=network).start()
    for member in cluster.members:
        member.close()
    network.close()


def lose(members) -> None:
    for member in members:
        member.freeze()
    for member in members:
        member.kill()


def exported(path) -> dict[str, str]:
    return {entry["key"]: entry["value"] for entry in json.loads(path.read_text())["keys"]}


def test_a_takeover_is_refused_while_the_old_site_has_a_quorum(sites):
    sites.east[0].kill()
    for flags in ([], ["--force"]):
        assert "a quorum of the voters answers" in sites.ctl(sites.west, "site", "takeover", "west", "--yes", *flags, code=1).stderr
    assert "The cluster runs at site east" in sites.take_over(sites.east[1:], "east")
    assert "none has to rejoin" in sites.ctl(sites.west, "site", "rejoin", "-o", "unused", "--command-timeout=1s", code=1).stderr
    assert sites.voters(sites.west[0]) == set(sites.east)


def test_the_standby_goes_on_with_keys_leases_and_new_revisions(sites, tmp_path):
    old, new = sites.east[0], sites.west[0]
    lease = old.call("LeaseGrant", TTL=600).ID
    last = old.put(b"k", b"v", lease=lease).header.revision
    sites.settle()
    until(lambda: old.call("LeaseTimeToLive", ID=lease).TTL < 597, "the lease to age")
    watching = Watching(new)
    processes = [member.process.pid for member in sites.west]
    with Proxy("grpc", sites.cluster) as proxy, Recorder(",".join(one.address for one in sites.cluster.members), tmp_path / "backups") as backup:
        through = proxy.start().connect()
        backup.start().wait_backups()
        lose(sites.east)
        everybody = sites.cluster.members
        assert "etcdctl site takeover west" in sites.ctl(sites.west, "cluster", "status", code=1).stdout
        assert f"all writes up to revision {last}" in sites.ctl(everybody, "site", "takeover", "west", "--dry-run").stdout
        assert "add --yes" in sites.ctl(everybody, "site", "takeover", "west", code=128).stderr
        assert new.answer("Put", key=b"k", timeout=1).code != "OK"
        assert "The cluster runs at site west, with the voters m4, m5, m6" in sites.take_over(everybody, "west")

        assert new.call("LeaseTimeToLive", ID=lease).TTL >= 598
        [kept] = new.call("Range", key=b"k").kvs
        assert (kept.value, kept.mod_revision, kept.lease) == (b"v", last, lease)
        first = new.put(b"after", b"1").header.revision
        assert first > last + LEAP
        assert sites.voters(new) == set(sites.west) and [member.process.pid for member in sites.west] == processes
        until(lambda: "compacted" in watching.cancellation, "the end of the watch")
        assert until(lambda: through.call("Put", key=b"proxied"), proxy.tails).header.revision > first
        until(lambda: "new history" in backup.log(), backup.log_tail)
        backup.wait_stored(until(lambda: backup.number("etcd_backup_verified_total") > 1 and new.put(b"recorded").header.revision, backup.log_tail))
        through.close()
    watching.close()
    assert "The cluster runs at site west" in sites.take_over(sites.west, "west")
    assert "Standby m1 at site east is shut out" in sites.ctl(sites.west, "cluster", "status").stdout
    revision = sites.settle()
    lose(sites.west)
    for member in sites.west:
        member.spawn()
    sites.cluster.wait_health()
    assert sites.settle() == revision


def test_a_quorum_without_its_leader_is_no_reason_for_a_takeover(apart):
    sites = apart
    leader = sites.cluster.leader(among=sites.east)
    followers = [member for member in sites.east if member is not leader]
    sites.settle()
    sites.cut()
    leader.freeze()
    refused = sites.ctl(followers + sites.west, "site", "takeover", "west", "--yes", "--command-timeout=60s", code=1)
    assert "a quorum of the voters answers" in refused.stderr


def test_the_old_site_is_shut_out_and_comes_back_with_its_writes_saved(apart, tmp_path):
    sites, old, new = apart, apart.east[0], apart.west[0]
    for key in (b"both", b"gone", b"same"):
        old.put(key, b"before")
    sites.settle()
    watching = Watching(old)
    sites.cut()
    assert "a quorum of the voters answers" in sites.ctl(sites.cluster.members, "site", "takeover", "west", "--yes", code=1).stderr
    assert "This command reaches m1, m2, m3" in sites.take_over(sites.west, "west")
    # No program can prevent this.
    old.put(b"only-east", b"1")
    old.put(b"both", b"east")
    old.call("DeleteRange", key=b"gone")
    for number in range(100):
        old.put(b"busy", b"%d" % number)
    assert new.put(b"both", b"west").header.revision > old.revision
    assert "both accept writes" in sites.ctl(sites.cluster.members, "cluster", "status", code=1).stderr
    for members in (sites.east + sites.west, sites.west):
        assert "split-cluster" in sites.ctl(members, "doctor", code=None).stdout
    with Proxy("grpc", sites.cluster) as proxy:
        through = proxy.start().connect()
        until(lambda: proxy.log().count("an endpoint gets no calls") >= 3, proxy.log)
        assert {through.call("Range", key=b"both").kvs[0].value for _ in range(12)} == {b"west"}
    output = tmp_path / "lost.json"
    assert "no news of the takeover has reached m1" in sites.ctl(sites.east, "site", "rejoin", "-o", output, "--command-timeout=1s", code=1).stderr

    sites.network.heal()
    wait_shut_out(*sites.east)
    assert SHUT_OUT in sites.ctl([old], "put", "k", "v", code=1).stderr
    assert [http(old.endpoint + path)[0] for path in ("/health", "/readyz", "/livez")] == [503, 503, 200]
    assert "shut-out" in sites.ctl(sites.west, "doctor", code=None).stdout
    assert "shut-out" in sites.ctl(sites.east, "doctor", code=None).stdout
    assert "shut out" in sites.ctl(sites.west, "site", "move", "east", code=1).stderr
    # A client with all addresses goes on, also the official one.
    for program in (paths.ETCDCTL, paths.ETCDCTLS["3.5.16"]):
        for _ in range(6):
            words = sites.command(sites.cluster.members, "put", "any", "1")[1:]
            subprocess.run([program, *words], check=True, timeout=PATIENCE, env=ctl.environment())
    watching.close()
    sites.cut()
    lose(sites.east)
    for member in sites.east:
        member.spawn()
    wait_shut_out(*sites.east)
    assert "shut out" in sites.ctl(sites.east, "site", "takeover", "east", "--yes", "--force", code=1).stderr
    assert "reaches no member of the new site" in sites.ctl(sites.east, "site", "rejoin", "-o", output, "--command-timeout=2s", code=1).stderr

    sites.network.heal()
    output.write_text("something else")
    assert "has other content" in sites.ctl(sites.east, "site", "rejoin", "-o", output, "--command-timeout=60s", code=1).stderr
    output.unlink()
    processes = [member.process.pid for member in sites.east]
    assert "Rejoined: m1, m2, m3" in sites.rejoin(sites.east, output)
    assert exported(output) == {"both": "east", "busy": "99", "only-east": "1"}
    assert (tmp_path / "lost.json.deleted").read_text() == "gone\n"
    assert [member.process.pid for member in sites.east if member.running()] == processes
    assert (old.get(b"both"), old.get(b"gone"), old.get(b"only-east")) == (b"west", b"before", None)
    [kept] = old.data.glob("shut-out-*")
    assert "only-east" in subprocess.run([paths.OUR_UTL, "inspect", "keys", kept], capture_output=True, text=True, check=True).stdout
    assert "No member that answers is shut out" in sites.rejoin(sites.west, output)
    sites.ctl(sites.west, "import", output)
    assert old.get(b"only-east") == b"1"
    sites.ctl(sites.west, "site", "move", "east", "--command-timeout=60s")
    assert sites.voters(old) == set(sites.east)
    sites.settle()


def test_the_last_writes_before_a_power_cut_are_saved_and_the_sites_can_take_turns(sites, tmp_path):
    sites.settle()
    for round_, (old, new, site) in enumerate([(sites.east, sites.west, "west"), (sites.west, sites.east, "east")]):
        lose(new)
        key = f"last{round_}"
        until(lambda old=old, key=key: old[0].put(key.encode(), b"1"), sites.cluster.tails)
        lose(old)
        for member in new:
            member.spawn()
        until(lambda new=new: all(member.answer("Status", timeout=1).code == "OK" for member in new), sites.cluster.tails)
        assert "has heard no leader since it was started" in sites.take_over(new, site)
        for member in old:
            member.spawn()
        wait_shut_out(*old)
        assert not any("ready to serve" in member.log() for member in old)
        sites.rejoin(new, tmp_path / key)
        assert exported(tmp_path / key) == {key: "1"}
        assert sites.settle() > (round_ + 1) * LEAP


def test_the_most_advanced_member_leads_and_one_that_was_down_follows(sites):
    behind, down, ahead = sites.west
    # Then all know each other.
    for value in (b"1", b"2"):
        sites.east[0].put(b"early", value)
        sites.settle()
    lose([behind, down])
    sites.east[0].put(b"k", b"v")
    sites.settle()
    lose(sites.east)
    assert "give --force" in sites.ctl([ahead], "site", "takeover", "west", "--yes", code=1).stderr
    behind.spawn()
    until(lambda: behind.answer("Status", timeout=1).code == "OK", behind.log_tail)
    text = sites.take_over([behind], "west")
    assert f"{ahead.name} leads first" in text and f"No usable answer comes from {down.name}" in text
    assert behind.get(b"k") == b"v"
    down.start()
    assert down.get(b"k") == b"v" and sites.voters(down) == set(sites.west)


def test_a_member_that_missed_the_takeover_and_has_more_is_shut_out_too(sites, tmp_path):
    *others, ahead = sites.west
    sites.settle()
    lose(others)
    sites.east[0].put(b"k", b"v")
    sites.settle()
    lose([*sites.east, ahead])
    for member in others:
        member.spawn()
    until(lambda: all(member.answer("Status", timeout=1).code == "OK" for member in others), sites.cluster.tails)
    sites.take_over(others, "west")
    ahead.spawn()
    wait_shut_out(ahead)
    done = sites.ctl(others, "site", "rejoin", "-o", tmp_path / "lost.json", "--command-timeout=60s", code=1)
    assert f"Rejoined: {ahead.name}" in done.stdout and "no answer from m1, m2, m3" in done.stderr
    assert exported(tmp_path / "lost.json") == {"k": "v"} and ahead.get(b"k") is None


def test_of_two_sites_that_both_take_over_one_goes_on(apart, tmp_path):
    sites = apart
    sites.settle()
    lose(sites.east[1:])
    sites.cut()
    commands = [sites.command(sites.east[:1], "site", "takeover", "east", "--force"), sites.command(sites.west, "site", "takeover", "west")]
    running = [subprocess.Popen([*command, "--yes", "--command-timeout=60s"], env=ctl.environment()) for command in commands]
    assert [process.wait(PATIENCE * 2) for process in running] == [0, 0]
    revisions = {member: member.put(member.name.encode(), b"1").header.revision for member in (sites.east[0], sites.west[0])}
    loser, winner = sorted(revisions, key=revisions.get)
    assert revisions[winner] - revisions[loser] >= LEAP
    sites.network.heal()
    wait_shut_out(loser)
    sites.ctl([loser], "site", "rejoin", "-o", tmp_path / "lost.json", "--command-timeout=60s", code=None)
    assert exported(tmp_path / "lost.json") == {loser.name: "1"}
    assert loser.get(winner.name.encode()) == b"1"


def test_an_old_site_that_was_removed_is_shut_out_too(apart, tmp_path):
    sites = apart
    sites.settle()
    sites.cut()
    sites.take_over(sites.west, "west")
    sites.east[0].put(b"k", b"v")
    for member in sites.east:
        sites.west[0].call("MemberRemove", ID=member.id)
    sites.network.heal()
    wait_shut_out(*sites.east)
    done = sites.ctl(sites.east, "site", "rejoin", "-o", tmp_path / "lost.json", "--command-timeout=60s", code=1)
    assert "m3: it is no member of the cluster any more" in done.stderr and exported(tmp_path / "lost.json") == {"k": "v"}


def test_members_rejoin_that_have_lost_their_database_or_their_site(clusters, tmp_path):
    sites = Sites(clusters("ours", "ours", "ours", start=False, flags=SHORT_LOG)).start()
    damaged, nameless, _ = sites.east
    for number in range(200):
        sites.east[0].put(b"k", b"%d" % number)
    nameless.stop()
    nameless.flags = [word for word in nameless.flags if word not in ("--site", "east")]
    nameless.start()
    sites.settle()
    lose(sites.east)
    assert f"No site is known for {nameless.name}" in sites.take_over(sites.west, "west")
    (damaged.data / "member/snap/lmdb").unlink()
    for member in sites.east:
        member.spawn()
    until(lambda: all(SHUT_OUT in member.log() for member in sites.east), sites.cluster.tails)
    assert "Rejoined: m1, m2, m3" in sites.rejoin(sites.west, tmp_path / "lost.json")
    sites.settle()


def test_with_users_the_commands_need_root_and_logins_stay_valid(sites, tmp_path):
    for arguments in (["user", "add", "root:secret"], ["user", "add", "app:word"], ["auth", "enable"]):
        sites.ctl(sites.east, *arguments)
    token = [("token", sites.east[0].call("Authenticate", name="root", password="secret").token)]
    for member in sites.west:
        # A standby may not have heard yet that authentication is on.
        until(lambda member=member: member.answer("Put", key=b"k", value=b"v", metadata=token).code == "OK", f"a write at {member}")
    lose(sites.east)
    for flags, text in (([], "give --user root"), (["--user=root:wrong"], "authentication failed"), (["--user=app:word"], "permission denied")):
        assert text in sites.ctl(sites.west, "site", "takeover", "west", "--yes", *flags, code=1).stderr
    sites.flags = ["--user=root:secret"]
    sites.take_over(sites.west, "west")
    assert [member.get(b"k", metadata=token) for member in sites.west] == [b"v"] * 3
    for member in sites.east:
        member.spawn()
    until(lambda: all(SHUT_OUT in member.log() for member in sites.east), sites.cluster.tails)
    assert "Rejoined: m1, m2, m3" in sites.rejoin(sites.east, tmp_path / "lost.json")
    sites.ctl(sites.east, "site", "move", "east", "--command-timeout=60s")


@pytest.fixture
def other_file_system():
    with tempfile.TemporaryDirectory(dir="/dev/shm") as folder:
        yield pathlib.Path(folder)


def test_a_database_on_another_file_system_is_kept_there_and_a_snapshot_keeps_the_revision(clusters, tmp_path, other_file_system):
    cluster = clusters("ours", start=False)
    cluster.members[0].flags += ["--wal-dir", str(tmp_path / "wal")]
    (cluster.members[0].data / "member").mkdir(parents=True)
    (cluster.members[0].data / "member/snap").symlink_to(other_file_system)
    sites = Sites(cluster, standbys=1).start()
    [old], [new] = sites.east, sites.west
    old.put(b"k", b"v")
    sites.settle()
    old.kill()
    sites.take_over([new], "west")
    revision = new.revision
    sites.ctl([new], "snapshot", "save", tmp_path / "snapshot.db")
    old.spawn()
    wait_shut_out(old)
    sites.rejoin([new], tmp_path / "lost.json")
    assert list(old.data.glob("shut-out-*/member/wal/*.wal")) and list(other_file_system.glob("shut-out-*/lmdb"))
    old.stop()
    assert old.start().get(b"k") == b"v" and (other_file_system / "lmdb").exists()
    cluster.stop()
    restored = clusters("ours", start=False)
    [member] = restored.members
    subprocess.run(
        [paths.OUR_UTL, "snapshot", "restore", tmp_path / "snapshot.db", "--data-dir", member.data, "--name", member.name, "--initial-cluster",
         f"{member.name}={member.peer_url}", "--initial-advertise-peer-urls", member.peer_url, "--bump-revision=5", "--mark-compacted"], check=True)
    restored.start()
    assert member.revision == revision + 5
    assert restored.join("ours", learner=True).get(b"k", serializable=True) == b"v"


def test_a_member_that_its_peers_cannot_connect_to_does_not_hold_up_a_takeover(apart):
    apart.east[0].put(b"k", b"v")
    apart.settle()
    lose(apart.east)
    # Of members with equal logs, the command asks this one first.
    hidden, *others = sorted(apart.west, key=lambda member: member.id)
    for other in others:
        apart.network.cut(other, hidden, "ipproto", "tcp", "dport", hidden.peer_url.rpartition(":")[2])
        apart.network.cut(hidden, other, "ipproto", "tcp", "sport", hidden.peer_url.rpartition(":")[2])
    assert "The cluster runs at site west" in apart.take_over(others, "west")
    others[0].put(b"after")
    apart.network.heal()
    until(lambda: hidden.answer("Range", key=b"after", timeout=2).code == "OK", hidden.log_tail)
    assert hidden.call("Range", key=b"k").kvs[0].value == b"v"
    apart.cluster.same_hash()
