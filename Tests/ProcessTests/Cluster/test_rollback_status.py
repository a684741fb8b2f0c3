"""Whenever the status says that a rollback is possible, upstream etcd starts on a copy, has the same hash, and takes a write."""

import contextlib
import random
import shutil
import subprocess

import grpc
import pytest

from etcdtest import ops, paths, utl
from etcdtest.cluster import PROGRAMS
from etcdtest.pair import SEED
from etcdtest.users import READWRITE, permission
from etcdtest.waiting import until
from test_rollback import AGE, OFFICIAL, SWAPS, etcdctl

QUOTA = 32 << 20
FLAGS = [f"--quota-backend-bytes={QUOTA}", "--bcrypt-cost=4"]
RISK = "etcd_swift_rollback_risk"


def become(member, kind):
    member.kill()
    member.drop_client()
    member.binary, member.kind = PROGRAMS[kind], kind
    member.start()


def checkpoint(member):
    return member.data / "member/snap/db"


def write(call, numbers, size):
    """Compacts afterwards."""
    numbers = list(numbers)
    step = min(100, 500_000 // size)
    for first in range(0, len(numbers), step):
        answer = call("Txn", success=[ops.put(b"object/%06d" % number, b"v" * size) for number in numbers[first:first + step]])
    call("Compact", revision=answer.header.revision, physical=True)


def as_user(member, name):
    token = until(lambda: member.call("Authenticate", name=name, password=name), member.log).token
    return lambda method, **fields: member.client.call(method, metadata=[("token", token)], **fields)


def enable_users(member):
    for name in ("root", "app"):
        member.call("RoleAdd", name=name)
        member.call("UserAdd", name=name, password=name)
        member.call("UserGrantRole", user=name, role=name)
    for prefix in (b"a", b"b", b"c"):
        member.call("RoleGrantPermission", name="app", perm=permission(READWRITE, prefix + b"/", prefix + b"0"))
    member.call("AuthEnable")


def odd_transactions():
    others = [
        ops.get(b"forbidden"), ops.delete(b"c/1", b"a/1"), ops.delete(b"b/2", b"b/1"), ops.get(b"c/1", b"a/1"), ops.get(b"a/1", revision=1),
        ops.get(b"a/1", revision=1 << 40), ops.put(b"b/missing", ignore_value=True), ops.put(b"b/leased", lease=99),
        ops.txn(success=[ops.put(b"forbidden")]), ops.get(b"a/1")]
    return [[ops.put(b"a/%d" % number), other] for number, other in enumerate(others)]


def state(call):
    answer = call("HashKV")
    return answer.header.revision, answer.hash


@pytest.mark.bounded(300 + 20 * SWAPS)
def test_a_store_at_80_percent_of_its_quota_is_rolled_back_after_odd_transactions(clusters, tmp_path):
    dice = random.Random(SEED)
    [member] = clusters(OFFICIAL, flags=FLAGS).members
    keys = range(QUOTA * 8 // 10 // 10_240)
    write(member.call, keys, 10_000)
    enable_users(member)
    for _ in range(SWAPS):
        become(member, "ours")
        root, app = as_user(member, "root"), as_user(member, "app")
        for _ in range(dice.randint(1, 4)):
            write(root, dice.sample(keys, 40), 10_000)
        for operations in dice.sample(odd_transactions(), 6):
            with contextlib.suppress(grpc.RpcError):
                app("Txn", success=operations)
        root("Put", key=b"last")
        until(lambda root=root: root("Status").rollback.startswith("possible"), member.log)
        before = state(root)
        member.kill() if dice.random() < 0.8 else member.stop()
        original = shutil.move(member.data, tmp_path / "original")
        shutil.copytree(original, member.data)
        member.flags = FLAGS + dice.choice([[], ["--force-new-cluster"]])
        become(member, OFFICIAL)
        root = as_user(member, "root")
        until(lambda root=root, before=before: state(root) == before, member.log)
        root("Put", key=b"after")
        member.kill()
        member.flags = FLAGS
        if dice.random() < 0.7:
            member.forget()
            shutil.move(original, member.data)
        else:
            shutil.rmtree(original)


def test_members_of_both_kinds_agree_on_odd_transactions(clusters):
    cluster = clusters("ours", OFFICIAL, flags=FLAGS)
    ours, official = cluster.members
    until(lambda: ours.metric('etcd_cluster_version{cluster_version="3.5"}'), ours.log)
    write(ours.call, range(3), 10)
    enable_users(ours)
    # Upstream members disagree among themselves about the ranges that one of them proposes.
    for member, transactions in ((ours, odd_transactions()), (official, odd_transactions()[1:3])):
        app = as_user(member, "app")
        for operations in transactions:
            with contextlib.suppress(grpc.RpcError):
                app("Txn", success=operations)
    assert len({state(as_user(member, "root")) for member in cluster.members}) == 1


def test_a_forced_start_of_upstream_etcd_keeps_the_last_write(clusters):
    [member] = clusters("ours", flags=["--keep-bbolt"]).members
    member.put(b"last", b"kept")
    member.flags = ["--force-new-cluster"]
    become(member, OFFICIAL)
    assert member.get(b"last") == b"kept"


@pytest.mark.parametrize(("size", "keys"), [(300, 20_000), (4200, 2500), (30_000, 500)])
def test_the_checkpoint_stays_within_a_quarter_above_the_file_of_upstream_etcd(clusters, size, keys):
    [ours], [official] = clusters("ours", flags=["--keep-bbolt"]).members, clusters(OFFICIAL).members
    for member in (ours, official):
        dice = random.Random(SEED)
        write(member.call, range(keys), size)
        for _ in range(12):
            write(member.call, dice.sample(range(keys), keys // 10), size)

    def fits():
        return checkpoint(ours).stat().st_size <= 1.25 * official.call("Status").dbSize

    until(fits, ours.log)
    for member in (ours, official):
        member.call("DeleteRange", key=b"object/", range_end=b"object/%06d" % (keys // 4))
        write(member.call, [0], size)
        member.call("Defragment")
    until(fits, ours.log)


def test_the_status_the_doctor_and_the_metric_warn_before_the_quota_is_reached(clusters):
    [member] = clusters("ours", flags=["--keep-bbolt", *FLAGS]).members
    assert member.metric(RISK) == 0
    write(member.call, range(300), 100_000)
    until(lambda: member.metric(AGE) == 0 and member.metric(RISK) == 1, member.log)
    until(lambda: "is possible, to etcd 3.5, but etcd's database would take 9" in etcdctl(member, "cluster", "status"), member.log)
    doctor = subprocess.run([paths.ETCDCTL, "--endpoints", member.address, "doctor"], capture_output=True, text=True, check=False)
    assert "rollback-at-risk" in doctor.stdout
    member.call("Alarm", action="ACTIVATE", memberID=member.id, alarm="NOSPACE")
    assert member.call("Status").rollback == "not possible, because etcd takes no writes under the alarm NOSPACE"
    until(lambda: member.metric(RISK) == 2, member.log)


def test_leases_count_before_the_checkpoint_has_them(clusters):
    [member] = clusters("ours", flags=["--keep-bbolt", f"--quota-backend-bytes={1 << 20}", "--unsafe-no-fsync"]).members
    while member.call("Status").rollback.startswith("possible"):
        for _ in range(50):
            member.call("LeaseGrant", TTL=600)
    member.flags = [f"--quota-backend-bytes={1 << 20}"]
    become(member, OFFICIAL)
    assert member.put(b"after").header.revision == 2


def test_a_page_that_another_program_overwrites_ends_the_rollback(clusters):
    [member] = clusters("ours", flags=["--keep-bbolt"]).members
    write(member.call, range(600), 10_000)

    def is_noticed():
        with contextlib.suppress(FileNotFoundError), checkpoint(member).open("r+b") as file:
            file.seek(5_000_000)
            file.write(bytes(50_000))
        return "not possible, because another program" in member.call("Status").rollback

    until(is_noticed, member.log, pause=0.5)


@pytest.mark.parametrize("stays_open", [True, False])
def test_a_slow_copy_is_whole_or_refused(clusters, tmp_path, stays_open):
    [member] = clusters("ours", flags=["--keep-bbolt"]).members
    write(member.call, range(300), 10_000)
    with contextlib.ExitStack() as stack:
        source = stack.enter_context(checkpoint(member).open("rb", buffering=0))
        head = source.read(8192)
        if not stays_open:
            stack.close()
        for _ in range(5):
            write(member.call, range(300), 9000)
        (tmp_path / "copy").write_bytes(head + checkpoint(member).read_bytes()[8192:])
    done = utl.utl("snapshot", "restore", tmp_path / "copy", "--skip-hash-check", "--data-dir", tmp_path / "new", code=0 if stays_open else 1)
    assert ("does not match its checksum" in done.stderr) != stays_open
