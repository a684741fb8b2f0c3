"""A member whose database is damaged or missing gets another by itself, and loses nothing that it has acknowledged."""

import contextlib
import random
import re
import shutil
import signal

import grpc
import pytest

from etcdtest import paths, utl
from etcdtest.certificates import Authority, Security
from etcdtest.cluster import SHORT_LOG, Writer
from etcdtest.pair import SEED
from etcdtest.rpc import Client
from etcdtest.server import NotReady
from etcdtest.waiting import until

PAGE = 4096


def database(member):
    return member.data / "member/snap/lmdb"


def damage(member, how: str) -> None:
    """So that a start finds it."""
    file = database(member)
    size = file.stat().st_size
    if how == "missing":
        file.unlink()
    elif how == "empty":
        file.write_bytes(b"")
    elif how == "cut short":
        with open(file, "r+b") as content:
            content.truncate(size // 3)
    elif how == "zeroed":
        with open(file, "r+b") as content:
            content.write(bytes(2 * PAGE))
    else:
        raise ValueError(how)


DAMAGES = ["missing", "empty", "cut short", "zeroed"]


def fill(server) -> tuple[int, int]:
    """Returns a hash of the whole history."""
    client = Client(server.address)
    utl.fill(client)
    client.close()
    return history(server)


def history(server) -> tuple[int, int]:
    client = Client(server.address)
    client.call("Range", key=b"\0")
    found = utl.hash_of(client)
    client.close()
    return found


@pytest.mark.parametrize("how", DAMAGES)
def test_a_member_alone_makes_its_database_again_from_the_log(stopped, how):
    # The log is long enough, although there are snapshots of it.
    stopped.flags += SHORT_LOG
    before = fill(stopped.start())
    stopped.kill()
    damage(stopped, how)
    stopped.start()
    assert history(stopped) == before
    assert "is made again from the log" in stopped.log()
    assert database(stopped).with_name("lmdb.damaged").exists() == (how != "missing")
    # The files agree with each other again.
    stopped.kill()
    stopped.start()
    assert history(stopped) == before and "the database is lost" not in stopped.log()


def late_members(clusters, founder="ours", **options):
    """A cluster of three. Two have joined when the founder's log was cut, so that theirs begins with a snapshot."""
    cluster = clusters(founder, flags=SHORT_LOG, **options)
    utl.fill(cluster.members[0].client)
    for _ in range(2):
        cluster.join("ours")
    return cluster


@pytest.mark.parametrize("how", DAMAGES)
def test_a_member_gets_the_leaders_database(clusters, how):
    cluster = late_members(clusters)
    victim = cluster.members[1]
    cluster.move_leader(victim)
    victim.kill()
    damage(victim, how)
    cluster.leader()
    victim.start()
    assert "gets a copy from the cluster's leader" in victim.log()
    cluster.same_hash()
    until(lambda: victim.metric("etcd_swift_database_lost") == 0, "the metric after the installation")
    victim.kill()
    victim.start()
    cluster.same_hash()


def test_nothing_acknowledged_is_lost_while_members_lose_their_databases_in_turn(clusters):
    cluster = late_members(clusters)
    writer = Writer(cluster)
    for turn in range(2):
        for victim in cluster.members[1:]:
            writer.wait_for(30)
            victim.kill()
            damage(victim, DAMAGES[turn])
            writer.wait_for(30)
            victim.start()
    writer.wait_for(30)
    writer.stop()
    cluster.same_hash()
    for member in cluster.members:
        writer.check(member)


def test_a_member_gets_its_database_over_tls(clusters, tmp_path):
    authority = Authority(tmp_path)
    user = authority.issue("user", hosts=())
    cluster = late_members(clusters, secure=lambda name: Security(authority, authority.issue(name), client=user))
    victim = cluster.members[1]
    victim.kill()
    damage(victim, "zeroed")
    victim.start()
    cluster.same_hash()


def test_an_official_leader_sends_its_database_too(clusters):
    cluster = late_members(clusters, "3.5.16")
    official, victim = cluster.members[:2]
    cluster.move_leader(official)
    victim.kill()
    damage(victim, "zeroed")
    victim.spawn()
    until(lambda: "waits for a copy" in victim.log() or "installed the leader's database" in victim.log(), victim.log_tail)
    # Only a write shows an official leader that the member lacks something.
    official.put(b"more", b"1")
    victim.wait_ready()
    cluster.same_hash()


def test_a_member_waits_for_a_majority_and_says_so(clusters):
    cluster = late_members(clusters)
    victim = cluster.members[1]
    identity = victim.id
    for member in cluster.members:
        member.kill()
    damage(victim, "zeroed")
    victim.spawn()
    until(lambda: "waits for a copy from the leader" in victim.log(), victim.log_tail)
    assert f"etcdctl member remove {identity:x}" in victim.log() and f"--peer-urls={victim.peer_url}" in victim.log()
    until(lambda: victim.metric("etcd_swift_database_lost") == 1, "the metric while it waits")
    with pytest.raises(grpc.RpcError) as refused:
        victim.call("Range", key=b"key/001", serializable=True)
    assert refused.value.code() == grpc.StatusCode.UNAVAILABLE, refused.value
    victim.signal(signal.SIGTERM)
    assert victim.wait_exit(20) == 0
    for member in cluster.members:
        member.spawn()
    for member in cluster.members:
        member.wait_ready()
    cluster.same_hash()


def test_a_member_alone_whose_log_lacks_the_beginning_says_which_commands_help(stopped, tmp_path):
    """The log of a restored member begins after its data."""
    fill(stopped.start())
    backup = utl.save(stopped, tmp_path / "backup.db")
    stopped.kill()
    shutil.rmtree(stopped.data)
    utl.restore(paths.OUR_UTL, backup, stopped)
    stopped.start()
    stopped.kill()
    damage(stopped, "zeroed")
    for flags in ([], ["--force-new-cluster"]):
        stopped.flags = flags
        stopped.spawn()
        assert stopped.wait_exit() == 1, stopped.log_tail()
        assert f"etcdutl snapshot restore BACKUP --data-dir {stopped.data}.new --name default" in stopped.log()
        assert f"etcdutl snapshot salvage FILE --data-dir {stopped.data} saves what is intact" in stopped.log()
        assert database(stopped).exists()


def test_what_is_intact_of_a_damaged_database_can_be_saved_and_restored(stopped, tmp_path):
    """The structure is damaged, so that nothing else can read it, and one value."""
    fill(stopped.start())
    client = Client(stopped.address)
    client.call("Put", key=b"doomed", value=b"an older value")
    revision = client.call("Put", key=b"doomed", value=b"a value that will be damaged").header.revision
    everything = client.call("Range", key=b"\0", range_end=b"\0").kvs
    client.close()
    stopped.stop()
    file = database(stopped)
    content = bytearray(file.read_bytes())
    place = -1
    while (place := content.find(b"a value that will be damaged", place + 1)) >= 0:
        content[place] ^= 1
    # The root of a tree, which has the most pages below it.
    branches = [start for start in range(2 * PAGE, len(content), PAGE) if content[start + 10] == 1 and content[start + 8] == 0]
    assert branches, "there is no page of this kind"
    for start in branches:
        content[start:start + PAGE] = bytes(PAGE)
    file.write_bytes(content)
    saved = tmp_path / "salvaged.db"
    done = utl.utl("snapshot", "salvage", saved, "--data-dir", stopped.data)
    assert f'a change of revision {revision} is damaged and left out, probably of key "doomed"' in done.stderr
    assert "changes up to revision" in done.stdout and "missing" not in done.stderr
    shutil.rmtree(stopped.data)
    utl.restore(paths.OUR_UTL, saved, stopped)
    stopped.start()
    client = Client(stopped.address)
    there = {row.key: row.value for row in client.call("Range", key=b"\0", range_end=b"\0").kvs}
    client.close()
    assert there == {row.key: row.value for row in everything} | {b"doomed": b"an older value"}


# Random damage

def damage_at_random(file, choices) -> str:
    """What a failing disk, a failing memory or a wrong write leaves. Returns a description."""
    size = file.stat().st_size
    kind = choices.choice(["a bit", "a bit", "a bit", "a byte", "a sector", "a page", "another page", "the end"])
    # Most of a small file's damage would otherwise be in pages that are not in use.
    place = choices.randrange(size) if choices.random() < 0.8 else choices.randrange(2 * PAGE)
    with open(file, "r+b") as content:
        if kind == "the end":
            content.truncate(place)
        elif kind == "another page":
            content.seek(choices.randrange(size // PAGE) * PAGE)
            page = content.read(PAGE)
            content.seek(place // PAGE * PAGE)
            content.write(page)
        elif kind in ("a sector", "a page"):
            length = 512 if kind == "a sector" else PAGE
            content.seek(place // length * length)
            content.write(bytes(length) if choices.random() < 0.5 else choices.randbytes(length))
        else:
            content.seek(place)
            before = content.read(1)[0]
            content.seek(place)
            content.write(bytes([before ^ 1 << choices.randrange(8) if kind == "a bit" else choices.randrange(256)]))
    return f"{kind} at {place} of {size}"


def everything(server) -> list:
    """All that can be read: each key as of several revisions, leases, and the hash of the history."""
    client = Client(server.address)
    last = client.call("Range", key=b"\0").header.revision
    found = [
        [(row.key, row.value, row.mod_revision, row.lease) for row in client.call("Range", key=b"\0", range_end=b"\0", revision=revision).kvs]
        for revision in (0, last // 2 + 1, 110)]
    found.append(client.call("LeaseTimeToLive", ID=7, keys=True).keys)
    found.append(utl.hash_of(client, last))
    client.close()
    return found


def check_salvaged(server, expected: list, compacted: int) -> None:
    """A lost earlier version ends the history before `compacted`. All later revisions are as they were."""
    with contextlib.closing(Client(server.address)) as client:
        last = client.call("Range", key=b"\0").header.revision
        for revision, rows in zip((last, last // 2 + 1, 110), expected[:3], strict=True):
            if revision < compacted:
                with pytest.raises(grpc.RpcError, match="has been compacted"):
                    client.call("Range", key=b"\0", range_end=b"\0", revision=revision)
            else:
                found = client.call("Range", key=b"\0", range_end=b"\0", revision=revision)
                assert [(row.key, row.value, row.mod_revision, row.lease) for row in found.kvs] == rows
        assert client.call("LeaseTimeToLive", ID=7, keys=True).keys == expected[3]


@pytest.mark.parametrize("log", ["whole", "without its beginning"])
def test_no_random_damage_gives_a_wrong_value(stopped, tmp_path, log):
    fill(stopped.start())
    if log != "whole":
        backup = utl.save(stopped, tmp_path / "backup.db")
        stopped.stop()
        shutil.rmtree(stopped.data)
        utl.restore(paths.OUR_UTL, backup, stopped, "--bump-revision=0")
        stopped.start()
    expected = everything(stopped)
    stopped.stop()
    shutil.copytree(stopped.data, tmp_path / "data")
    refused = 0
    for number in range(40):
        choices = random.Random(f"{SEED}/{log}/{number}")
        shutil.rmtree(stopped.data)
        shutil.copytree(tmp_path / "data", stopped.data)
        done = damage_at_random(database(stopped), choices)
        stopped.spawn()
        try:
            stopped.wait_ready()
        except NotReady:
            refused += 1
            assert log != "whole" and stopped.process.returncode == 1, f"{number}: {done}: {stopped.log_tail()}"
            assert "etcdutl snapshot restore BACKUP" in stopped.log(), f"{number}: {done}: {stopped.log_tail()}"
            continue
        if salvaged := re.search(r'"compacted-to":([1-9]\d*)', stopped.log()):
            assert log != "whole", f"{number}: {done}: {stopped.log_tail()}"
            check_salvaged(stopped, expected, int(salvaged[1]))
        else:
            assert everything(stopped) == expected, f"{number}: {done}: {stopped.log_tail()}"
        stopped.kill()
    assert refused if log != "whole" else True, "no damage was found"
