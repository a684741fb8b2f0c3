"""etcd-backup --continuous: every recorded second and revision comes back exactly, and a gap is reported. HISTORIES=300 runs more histories."""

import json
import os
import random
import shutil
import signal
import subprocess
import threading
import time

import grpc
import pytest

from etcdtest import bolt, paths
from etcdtest.backup import Recorder
from etcdtest.certificates import Authority, Security
from etcdtest.pair import SEED, http
from etcdtest.rpc import Client
from etcdtest.s3 import storage
from etcdtest.server import Server
from etcdtest.utl import fill, hash_of, restore, save, utl
from etcdtest.waiting import PATIENCE, until
from test_backup import listed, run

HISTORIES = int(os.environ.get("HISTORIES", "8"))
FIXTURE = paths.ROOT / "Tests/Fixtures/changes-1"


@pytest.fixture
def folder(tmp_path):
    return tmp_path / "backups"


@pytest.fixture
def copy(tmp_path):
    return tmp_path / "copy.db"


@pytest.fixture
def recorder(member, folder):
    """Has made its first snapshot."""
    with Recorder(member.address, folder) as made:
        yield made.start().wait_backups()


def put(client, key, value=b"v", **fields) -> int:
    return client.call("Put", key=key, value=value, **fields).header.revision


def put_stored(client, recorder, key) -> int:
    """The change is the last one of its file."""
    revision = put(client, key)
    recorder.wait_stored(revision)
    return revision


def file_hash(path) -> tuple[int, int]:
    found = json.loads(utl("hashkv", path, "-w", "json").stdout)
    return found["hash"], found["compactRevision"]


def fetched(folder, copy, at, *flags, **variables) -> tuple[int, int]:
    run("fetch", "--to", folder, "--at", f"revision:{at}" if isinstance(at, int) else at, *flags, copy, **variables)
    return file_hash(copy)


def refusal(folder, copy, at, *flags) -> str:
    return run("fetch", "--to", folder, "--at", at, *flags, copy, code=1).stderr


def periods(folder, *flags, code=0) -> list[tuple[int, int]]:
    return [(one["firstRevision"], one["lastRevision"]) for one in listed("--to", folder, "--periods", *flags, code=code)]


def files_with(folder, revision: int) -> list:
    """Of changes. A name has the last revision, the recording, and the revision before the first."""
    def has(path):
        last, _, after = path.name.split("-revision-")[1].split("_")[:3]
        return int(after, 16) < revision <= int(last)
    return [path for path in (folder / "changes").iterdir() if has(path)]


def next_second() -> int:
    """Waits until this second is over, and returns it."""
    second = int(time.time())
    until(lambda: time.time() >= second + 1, "the next second")
    return second


def act(cluster, chance, leases: list[int], compactable) -> None:
    """One random step. With a change of leader it may fail, and its outcome does not matter."""
    def key():
        return b"k%d\xff\0" % chance.randrange(25)

    def new_put(name):
        return {"key": name, "value": chance.randbytes(chance.choice([0, 5, 300, 6000])), "lease": chance.choice([0, 0, *leases[-3:]])}
    member, kind = chance.choice(cluster.members), chance.random()
    try:
        if kind < 0.4:
            member.call("Put", **new_put(key()))
        elif kind < 0.6:
            names = chance.sample([b"k%d\xff\0" % number for number in range(25)], chance.randint(1, 5))
            steps = [{"request_put": new_put(name)} if chance.random() < 0.7 else {"request_delete_range": {"key": name}} for name in names]
            member.call("Txn", compare=[{"key": key(), "result": "GREATER", "target": "VERSION", "version": 1}], success=steps, failure=steps[::-1])
        elif kind < 0.72:
            member.call("DeleteRange", key=key(), range_end=chance.choice([b"", key()]))
        elif kind < 0.84:
            leases.append(member.call("LeaseGrant", TTL=chance.choice([2, 600])).ID)
        elif kind < 0.92 and leases:
            member.call("LeaseRevoke", ID=leases.pop(chance.randrange(len(leases))))
        elif kind > 0.97 and (revision := compactable() - chance.randrange(3)) > 1:
            member.call("Compact", revision=revision)
    except grpc.RpcError as error:
        assert error.code() != grpc.StatusCode.INVALID_ARGUMENT, error


@pytest.mark.bounded(300 + 5 * HISTORIES)
@pytest.mark.parametrize("kind", ["ours", "3.5.16"])
def test_the_state_of_a_random_revision_has_the_hash_of_the_source(kind, clusters, folder, copy):
    chance, cluster, leases, expected = random.Random(f"{SEED} {kind}"), clusters(kind, kind, kind), [], []
    source = cluster.members[0]
    with Recorder(",".join(member.address for member in cluster.members), folder, "--interval", "10s") as recorder:
        recorder.start().wait_backups()
        for _ in range(HISTORIES):
            first = until(lambda: put(source, b"history"), "a put")
            for _ in range(30):
                # A compaction beyond what is stored could rightly cause a gap.
                act(cluster, chance, leases, lambda first=first: min(first - 1, recorder.revision))
            if chance.random() < 0.3:
                cluster.move_leader(chance.choice(cluster.members))
            # Not the last one: a snapshot of that might have a later compaction.
            revision = chance.randrange(first, until(lambda: put(source, b"history"), "a put"))
            expected.append((revision, hash_of(source, revision)))
        recorder.wait_stored(expected[-1][0])
        until(lambda: hash_of(source)[1] == expected[-1][0] or source.call("Compact", revision=expected[-1][0]), "a compaction")
        last = until(lambda: put(source, b"last"), "a put")
        until(lambda: fetched(folder, copy, last) == hash_of(source, last), "the source's compaction")
        assert recorder.number("etcd_backup_changes_gaps_total") == 0, recorder.log()
    for revision, (wanted, compacted) in expected:
        assert fetched(folder, copy, revision, "--compact-to", max(0, compacted)) == (wanted, compacted), f"SEED={SEED}, revision {revision}"
    with Server(paths.REFERENCE, label="restored") as restored:
        restore(paths.ETCDUTL, copy, restored)
        assert hash_of(Client(restored.start().address), revision) == (wanted, compacted)


def test_a_second_gives_its_state_and_leases_stay_attached(member, client, recorder, folder, copy):
    kept = client.call("LeaseGrant", TTL=777).ID
    put(client, b"kept", lease=kept)
    until(lambda: recorder.revision == 2 and run("fetch", "--to", folder, copy).stdout.count("could not be recorded") == 0, "the lease's TTL")
    recorder.freeze()
    ended = client.call("LeaseGrant", TTL=555, ID=-5).ID
    revision = put(client, b"ended", lease=ended)
    client.call("LeaseRevoke", ID=ended)
    recorder.resume()
    before = put_stored(client, recorder, b"before")
    second = next_second()
    after = put_stored(client, recorder, b"after")
    assert fetched(folder, copy, f"@{second}") == hash_of(client, before)
    assert f"revision {after}," in run("fetch", "--to", folder, copy).stdout
    assert "could not be recorded get 60 s: fffffffffffffffb" in run("fetch", "--to", folder, "--at", f"rev {revision}", copy).stdout
    with Server(paths.OURS, label="restored") as restored:
        restore(paths.OUR_UTL, copy, restored)
        other = Client(restored.start().address)
        answers = [other.call("LeaseTimeToLive", ID=lease, keys=True) for lease in (kept, ended)]
        assert [(answer.grantedTTL, answer.keys) for answer in answers] == [(777, [b"kept"]), (60, [b"ended"])]
    assert "Every second and revision" in run("list", "--to", folder).stdout
    assert f"--at revision:{after}" in refusal(folder, copy, f"revision:{after + 1}")
    assert "a revision is written revision:3" in refusal(folder, copy, "3")
    assert "write a revision as" in refusal(folder, copy, "revision:x")


def test_a_killed_recorder_goes_on_and_small_files_are_merged(client, recorder, folder, copy):
    put_stored(client, recorder, b"a")
    recorder.kill()
    for number in range(3):
        put(client, b"large%d" % number, os.urandom(1 << 20))
    client.call("DeleteRange", key=b"large", range_end=b"largf")
    recorder.start()
    revisions = [put_stored(client, recorder, b"b") for _ in range(3)]
    # With these the changes exceed the size of a merged file.
    for number in range(2):
        put(client, b"large%d" % number, os.urandom(1 << 20))
    for _ in range(2):
        put_stored(client, recorder, b"b")
    recorder.stop()
    recorder.start()
    until(lambda: len({path for revision in revisions for path in files_with(folder, revision)}) == 1, "one file for the three")
    last = put_stored(client, recorder, b"c")
    assert periods(folder) == [(1, last)] and len(listed("--to", folder)) == 1
    assert fetched(folder, copy, last) == hash_of(client)


def test_a_recorder_that_is_stopped_stores_what_was_acknowledged(client, recorder, folder):
    def stores_all():
        if not recorder.running():
            recorder.start()
        put_stored(client, recorder, b"a")
        recorder.freeze()
        last = max(put(client, b"large", bytes(1 << 20)) for _ in range(3))
        recorder.signal(signal.SIGTERM)
        recorder.resume()
        return recorder.wait_exit() == 0 and periods(folder) == [(1, last)]
    # It waits for seconds only, and a slow machine may need more.
    until(stores_all, recorder.log_tail)


def test_a_large_deletion_in_a_go_member_is_recorded(folder, copy):
    with Server(paths.REFERENCE, flags=["--max-txn-ops", "2000"]) as member, Recorder(member.address, folder) as recorder:
        client = Client(member.start().address)
        for first in range(0, 150_000, 2000):
            puts = [{"request_put": {"key": b"/a/%d" % number}} for number in range(first, first + 2000)]
            until(lambda puts=puts: client.call("Txn", success=puts), "more keys")
        recorder.start().wait_backups()
        last = until(lambda: client.call("DeleteRange", key=b"/a/", range_end=b"/a0"), "the deletion").header.revision
        recorder.wait_stored(last)
        assert fetched(folder, copy, last) == hash_of(client)


def test_changes_are_recorded_over_tls(folder, copy, tmp_path):
    authority = Authority(tmp_path)
    own = authority.issue("backup")
    security = Security(authority, authority.issue("member"), own)
    flags = ("--cacert", str(authority.certificate), "--cert", str(own.certificate), "--key", str(own.key))
    with Server(paths.OURS, security=security) as member, Recorder(member.endpoint, folder, *flags) as recorder:
        client = Client(member.start().address, credentials=security.credentials)
        recorder.start().wait_backups()
        last = put_stored(client, recorder, b"a")
        assert fetched(folder, copy, last) == hash_of(client)


def test_a_compaction_while_the_recorder_is_down_is_a_gap(client, recorder, folder, copy):
    before = put_stored(client, recorder, b"a")
    wanted = hash_of(client)
    recorder.kill()
    next_second()
    lost = [put(client, b"b") for _ in range(3)]
    client.call("Compact", revision=lost[-1])
    second = next_second()
    recorder.start().wait_backups()
    assert periods(folder) == [(1, before), (lost[-1], lost[-1])]
    assert recorder.number("etcd_backup_changes_gaps_total") == 1 and "was compacted" in recorder.log()
    assert f"--at revision:{before}, --at revision:{lost[-1]}" in refusal(folder, copy, f"revision:{lost[0]}")
    assert f"is in a gap of the changes in {folder}; the nearest that can be restored: --at revision:{before} " in refusal(folder, copy, f"@{second}")
    assert not copy.exists()
    assert fetched(folder, copy, before) == wanted


@pytest.mark.parametrize("fault", ["missing", "flipped"])
def test_a_lost_file_is_a_gap(fault, client, recorder, folder, copy):
    before, lost, after = (put_stored(client, recorder, b"a") for _ in range(3))
    recorder.kill()
    [file] = files_with(folder, lost)
    if fault == "missing":
        file.unlink()
    else:
        file.write_bytes(file.read_bytes()[:-1] + bytes([file.read_bytes()[-1] ^ 1]))
    assert periods(folder, "--verify", code=1) == [(1, before)]
    for at in (f"revision:{lost}", f"revision:{after}", "now"):
        assert f"--at revision:{before}" in refusal(folder, copy, at)
    assert fetched(folder, copy, before) == hash_of(client, before)
    recorder.start().wait_backups()
    last = put_stored(client, recorder, b"b")
    assert periods(folder, "--verify", code=1) == [(1, before), (after, last)]
    assert fetched(folder, copy, last) == hash_of(client)


@pytest.mark.parametrize(("bump", "flags"), [
    (0, ["--bump-revision=0"]), (1000, ["--bump-revision=1000", "--mark-compacted"]), (1_000_000_000, []),
], ids=["kept", "raised", "default"])
def test_a_restore_with_the_same_id_begins_another_recording(bump, flags, member, client, folder, copy, tmp_path):
    for _ in range(20):
        put(client, b"old")
    snapshot = save(member, tmp_path / "snapshot.db")
    with Recorder(member.address, folder) as recorder:
        recorder.start().wait_backups()
        put(client, b"differs", b"first")
        last = put_stored(client, recorder, b"same")
        first_history = hash_of(client)
        recorder.kill()
        member.stop()
        shutil.rmtree(member.data)
        restore(paths.OUR_UTL, snapshot, member, *flags)
        other = Client(member.start().address)
        # The last recorded revision is the same in both histories.
        put(other, b"differs", b"second")
        present = put(other, b"same")
        recorder.start().wait_backups()
        newest = put_stored(other, recorder, b"new")
        assert recorder.number("etcd_backup_changes_gaps_total") == 1
    assert present == last + bump
    assert periods(folder) == [(21, last), (present, newest)]
    assert fetched(folder, copy, newest) == hash_of(other)
    earlier = listed("--to", folder, "--periods")[0]["recording"]
    assert bump or f"--recording {earlier}" in refusal(folder, copy, f"revision:{last}")
    assert fetched(folder, copy, last, "--recording", earlier) == first_history


def test_a_cluster_that_is_founded_anew_after_a_deletion_begins_another_recording(member, client, recorder, folder, copy):
    put(client, b"old")
    recorder.wait_stored(last := client.call("DeleteRange", key=b"old").header.revision)
    recorder.kill()
    member.stop()
    shutil.rmtree(member.data)
    # It has the same id, and neither its revision nor its log tells the difference.
    other = Client(member.start().address)
    for _ in range(5):
        other.call("LeaseGrant", TTL=600)
    put(other, b"new")
    put(other, b"newer")
    present = put(other, b"newest")
    newest = put_stored(other, recorder.start().wait_backups(), b"last")
    assert periods(folder) == [(1, last), (present, newest)]
    assert fetched(folder, copy, newest) == hash_of(other)


def test_changes_wait_for_a_storage_that_fails(client, recorder, folder, copy):
    put_stored(client, recorder, b"a")
    recorder.freeze()
    (folder / "changes").rename(folder / "away")
    (folder / "changes").write_text("in the way")
    recorder.resume()
    last = put(client, b"b")
    until(lambda: "changes cannot be stored" in recorder.log() and recorder.number("etcd_backup_changes_waiting_bytes") > 0, recorder.log_tail)
    assert recorder.revision < last and recorder.number("etcd_backup_changes_lag_seconds") > 0
    recorder.freeze()
    (folder / "changes").unlink()
    (folder / "away").rename(folder / "changes")
    recorder.resume()
    recorder.wait_stored(last)
    assert fetched(folder, copy, last) == hash_of(client)
    until(lambda: http(recorder.endpoint + "/health")[0] == 200, "health")


def test_a_frozen_member_is_left_for_another(three, folder, copy):
    with Recorder(",".join(member.address for member in three.members), folder) as recorder:
        recorder.start().wait_backups()
        three.move_leader(three.members[1])
        three.members[0].freeze()
        last = until(lambda: put(three.members[1], b"a"), "a put")
        recorder.wait_stored(last)
    assert fetched(folder, copy, last) == hash_of(three.members[1], last)


def test_a_change_of_users_calls_for_a_snapshot(member, client, folder, copy):
    client.call("UserAdd", name="root", password="secret")
    client.call("UserGrantRole", user="root", role="root")
    client.call("AuthEnable")
    login = [("token", client.call("Authenticate", name="root", password="secret").token)]
    with Recorder(member.address, folder, "--user", "root", "--password", "secret") as recorder:
        recorder.start().wait_backups()
        recorder.wait_stored(put(client, b"a", metadata=login))
        client.call("UserAdd", name="alice", password="hers", metadata=login)
        recorder.wait_backups(2)
    run("fetch", "--to", folder, copy)
    assert set(bolt.buckets(copy)["authUsers"]) == {b"root", b"alice"}


def test_gardener_1043_overlapping_changes_of_two_recorders_count_once(member, client, recorder, folder, copy, tmp_path):
    with Recorder(member.address, folder, "--work-dir", str(tmp_path / "work"), "--compress") as second:
        second.start()
        until(lambda: "resuming the recording" in second.log(), second.log_tail)
        revisions = [put_stored(client, second, b"a") for _ in range(2)]
        recorder.wait_stored(revisions[-1])
    assert periods(folder) == [(1, revisions[-1])]
    assert [fetched(folder, copy, revision) for revision in revisions] == [hash_of(client, revision) for revision in revisions]


def test_gardener_1044_a_snapshot_under_load_has_the_revision_of_its_name(member, client, folder, copy):
    done = threading.Event()

    def write():
        while not done.wait(0.002):
            put(client, b"a")
    writer = threading.Thread(target=write)
    writer.start()
    with Recorder(member.address, folder) as recorder:
        try:
            recorder.start().wait_backups()
        finally:
            done.set()
            writer.join()
        last = put_stored(client, recorder, b"b")
    [backup] = listed("--to", folder)
    assert json.loads(utl("snapshot", "status", folder / backup["name"], "-w", "json").stdout)["revision"] == backup["revision"]
    for revision in (backup["revision"], backup["revision"] + 1, last):
        assert fetched(folder, copy, revision) == hash_of(client, revision)


def test_gardener_1045_and_1046_a_lease_that_has_expired_costs_no_write_and_no_revision(member, client, folder, copy):
    until(lambda: put(client, b"leased", lease=client.call("LeaseGrant", TTL=2).ID), "a key with a lease")
    with Recorder(member.address, folder) as recorder:
        recorder.start().wait_backups()
        written = put(client, b"written")
        until(lambda: not client.call("Range", key=b"leased").kvs, "the lease's end")
        last = put_stored(client, recorder, b"last")
    assert [fetched(folder, copy, revision) for revision in range(written, last + 1)] == [hash_of(client, one) for one in range(written, last + 1)]
    assert len(bolt.buckets(copy)["key"]) == 4


def test_retention_removes_changes_with_their_snapshot(member, client, recorder, folder, copy):
    first = put_stored(client, recorder, b"a")
    recorder.stop()
    once = ("--once", "--endpoints", member.address, "--to", folder, "--keep-hourly", 1, "--keep-daily", 0, "--keep-weekly", 0)
    put(client, b"b")
    next_second()
    run(*once)
    assert fetched(folder, copy, first) == hash_of(client, first)
    next_second()
    run(*once, "--keep-changes", "1s")
    assert len(listed("--to", folder)) == 1 and not list((folder / "changes").glob("*.changes"))


@pytest.fixture
def identity(tmp_path):
    """The file with the private key. That with the public key is beside it."""
    path = tmp_path / "key.txt"
    subprocess.run(["age-keygen", "-o", path], check=True, capture_output=True)
    subprocess.run(["age-keygen", "-y", "-o", path.with_suffix(".pub"), path], check=True)
    return path


def test_age_and_zstd_open_a_packed_backup(member, client, folder, copy, identity):
    fill(client)
    key = identity.with_suffix(".pub").read_text().strip()
    run("--once", "--endpoints", member.address, "--to", folder, "--compress", "--encrypt-to", key)
    [backup] = listed("--to", folder)
    assert backup["name"].endswith(".db.zst.age")
    subprocess.run(f"age -d -i {identity} {folder / backup['name']} | zstd -d > {copy}", shell=True, check=True, timeout=PATIENCE)
    with Server(paths.REFERENCE, label="restored") as restored:
        restore(paths.ETCDUTL, copy, restored)
    by_hand = copy.read_bytes()
    assert "--identity" in refusal(folder, copy, "now")
    assert fetched(folder, copy, backup["name"], ETCD_BACKUP_IDENTITY=str(identity)) == hash_of(client) and copy.read_bytes() == by_hand
    secret = identity.read_text().split()[-1]
    assert secret not in run("--once", "--to", folder, "--encrypt-to", secret, code=2).stderr
    for nothing in ("", " , "):
        assert "names no key" in run("--once", "--to", folder, "--encrypt-to", nothing, code=2).stderr


def test_a_bucket_keeps_packed_changes(member, client, copy, identity, tmp_path):
    # Its compaction would cause a gap if the recorder lagged.
    fill(client)
    with storage() as bucket:
        place = ("s3://backups/prod", "--s3-endpoint", bucket.endpoint, "--work-dir", str(tmp_path))
        with Recorder(member.address, *place, "--compress", "--encrypt-to", str(identity.with_suffix(".pub"))) as recorder:
            recorder.environment = bucket.variables
            recorder.start().wait_backups()
            recorder.wait_stored(last := put(client, b"last"))
        assert all(name.endswith(".zst.age") for name in bucket.names())
        assert fetched(place[0], copy, last, *place[1:], "--identity", identity, **bucket.variables) == hash_of(client)


def test_the_stored_format_stays_readable(copy):
    assert periods(FIXTURE, "--verify") == [(1, 7)]
    assert list(fetched(FIXTURE, copy, 7)) == json.loads((FIXTURE / "hash.json").read_text())
    assert len(bolt.buckets(copy)["lease"]) == 1
