"""A cluster that has run out of space takes writes again without an operator, and its members stay alike."""

import datetime
import subprocess

import pytest

from etcdtest import ops, paths, utl
from etcdtest.cluster import Member
from etcdtest.rpc import Client
from etcdtest.server import Server
from etcdtest.waiting import until

QUICK = {"heartbeat": 50, "election": 500}
QUOTA_BYTES = 4_000_000
QUOTA = f"--quota-backend-bytes={QUOTA_BYTES}"
VALUE = bytes(100_000)
NO_SPACE = "etcdserver: mvcc: database space exceeded"


def fill(member: Member) -> None:
    until(lambda: member.answer("Put", key=b"/status/one", value=VALUE).details == NO_SPACE and member.call("Alarm").alarms, "the alarm", pause=0)


def takes_writes(member: Member) -> None:
    until(lambda: member.answer("Put", key=b"a").code == "OK", f"a write at {member}")


def test_kubernetes_compacts_under_the_alarm_and_go_members_stay_alike(clusters):
    cluster = clusters("ours", "ours", "3.5.16", kind_flags={"ours": [QUOTA]}, **QUICK)
    m1, m2, official = cluster.members
    fill(m1)
    until(lambda: 'in the key \\"/status/one\\"' in m1.log(), "the log message about the space")
    for member in (m1, m2):
        claim = {"success": [ops.put(b"compact_rev_key", b"7")], "failure": [ops.get(b"compact_rev_key")]}
        revision = until(lambda member=member, claim=claim: member.answer("Txn", **claim).reply, "the claim").header.revision
        assert official.answer("Put", key=b"a").code != "OK"
    assert cluster.same_hash() == revision
    m2.call("Compact", revision=revision)
    takes_writes(official)
    cluster.same_hash()


def test_given_up_history_is_compacted_before_a_write_is_refused(clusters):
    retention = ["--auto-compaction-mode=revision", "--auto-compaction-retention=10"]
    cluster = clusters("ours", "3.5.16", "3.5.16", kind_flags={"ours": [QUOTA, *retention]}, **QUICK)
    refusals = {cluster.members[0].answer("Put", key=b"key", value=VALUE).details for _ in range(3 * QUOTA_BYTES // len(VALUE))}
    assert NO_SPACE not in refusals and "alarm raised" not in cluster.members[0].log()
    assert cluster.same_hash() > 2 * QUOTA_BYTES // len(VALUE)


def test_files_that_keep_writes_out_shrink_one_after_the_other(clusters):
    cluster = clusters("ours", "ours", "3.5.16", **QUICK)
    ours = cluster.members[:2]
    until(lambda: ours[0].put(b"key", VALUE).header.revision > 3 * QUOTA_BYTES // len(VALUE), "a large file", pause=0)
    for member in ours:
        member.stop()
        member.flags.append(QUOTA)
        member.start()
    cluster.wait_health()
    fill(ours[0])
    ours[0].call("Compact", revision=ours[0].revision)
    for member in ours:
        until(lambda member=member: member.call("Status").dbSize < QUOTA_BYTES / 2 and "finished defragmenting" in member.log(), "a small file")
        takes_writes(member)
    cluster.same_hash()
    first, second = sorted(
        [datetime.datetime.fromisoformat(entry["ts"]) for entry in member.log_entries() if "defragmenting" in entry["msg"]] for member in ours)
    assert first[-1] <= second[0]


def test_a_file_stays_as_it_is_without_auto_defrag(clusters):
    only = clusters("ours", flags=["--auto-defrag=false"], **QUICK).any()
    until(lambda: only.put(b"key", VALUE).header.revision > 3 * QUOTA_BYTES // len(VALUE), "a large file", pause=0)
    only.call("Compact", revision=only.revision, physical=True)
    only.stop()
    only.flags.append(QUOTA)
    fill(only.start())
    assert "defragmenting" not in only.log()
    only.call("Defragment")
    takes_writes(only)


@pytest.mark.parametrize("kind", ["NOSPACE", "CORRUPT"])
@pytest.mark.parametrize("is_own", [True, False])
def test_no_alarm_lasts_into_a_restored_cluster(tmp_path, kind, is_own):
    """A restored member may get the id that the alarm names."""
    with Server(paths.OURS, security=False) as server:
        client = Client(server.start().address)
        client.call("Alarm", action="ACTIVATE", alarm=kind, memberID=client.call("Status").header.member_id if is_own else 7)
        file = utl.save(server, tmp_path / "snapshot", paths.ETCDCTL)
        client.close()
        server.stop()
        server.data.rename(tmp_path / "before")
        utl.restore(paths.OUR_UTL, file, server)
        client = Client(server.start().address)
        until(lambda: not client.call("Alarm").alarms, "the end of the alarm")
        client.call("Put", key=b"a")
        client.close()


def test_a_forced_cluster_ends_the_alarms_of_the_members_that_it_drops(clusters):
    cluster = clusters("ours", "ours", "ours", **QUICK)
    m1, m2, m3 = cluster.members
    m1.call("Alarm", action="ACTIVATE", alarm="NOSPACE", memberID=m2.id)
    m1.call("Alarm", action="ACTIVATE", alarm="CORRUPT", memberID=m3.id)
    for member in cluster.members:
        member.stop()
    m1.flags.append("--force-new-cluster")
    takes_writes(m1.start())


def test_a_write_that_could_not_have_been_made_raises_no_alarm(clusters):
    only = clusters("ours", flags=["--quota-backend-bytes=1000000", "--bcrypt-cost=4"]).any()
    large = bytes(1_200_000)
    subprocess.run([paths.ETCDCTL, f"--endpoints={only.endpoint}", "quota", "set", "/limited/", "--bytes=1000"], check=True, capture_output=True)
    assert only.answer("Put", key=b"/limited/a", value=large).code == "RESOURCE_EXHAUSTED"
    only.call("UserAdd", name="root", password="secret")
    only.call("UserGrantRole", user="root", role="root")
    only.call("AuthEnable")
    assert only.answer("Put", key=b"a", value=large).code == "RESOURCE_EXHAUSTED"
    assert only.answer("Txn", success=[{"request_put": {"key": b"a", "value": large}}]).code == "RESOURCE_EXHAUSTED"
    login = [("token", only.call("Authenticate", name="root", password="secret").token)]
    assert not only.call("Alarm", metadata=login).alarms
