"""A member without data bootstraps only after every initial member has answered."""

import re

import pytest

from etcdtest.pair import http
from etcdtest.waiting import until

WAITS = "only after every initial member has answered"


def listed(cluster):
    for member in cluster.members:
        member.initial_cluster = ",".join(f"{other.name}={other.peer_url}" for other in cluster.members)
    return cluster


def wait_for_report(member, *silent):
    def has_report():
        reports = [entry for entry in member.log_entries() if WAITS in entry["msg"]]
        return reports and sorted(text.split()[0] for text in reports[-1]["waiting-for"]) == sorted(other.name for other in silent)

    until(has_report, member.log)


def test_two_emptied_members_serve_no_empty_cluster(three):
    """etcd 12227."""
    *emptied, keeper = three.members
    keeper.put(b"k", b"precious")
    three.same_hash()
    for member in three.members:
        member.kill()
    for member in emptied:
        member.data.rename(member.directory / "unmounted")
        member.spawn()
    for member in emptied:
        wait_for_report(member, keeper)
        assert "waits for the other initial members" in member.answer("Range", key=b"k").details
        assert [http(member.endpoint + page)[0] for page in ("/livez", "/health", "/readyz")] == [200, 503, 503]
        assert member.metric("etcd_server_has_leader") == 0
        assert not list(member.data.glob("member/wal/*.wal"))
    keeper.spawn()
    for member in emptied:
        assert member.wait_exit() == 1
        assert "has already been bootstrapped" in member.log()
        member.forget()
        (member.directory / "unmounted").rename(member.data)
        member.spawn()
    assert until(lambda: emptied[0].get(b"k"), three.tails) == b"precious"


@pytest.mark.parametrize("kind", ["ours", "3.5.16"])
def test_the_cluster_forms_when_the_last_member_starts(clusters, kind):
    cluster = listed(clusters("ours", "ours", kind, start=False))
    *early, late = cluster.members
    for member in early:
        member.spawn()
    for member in early:
        wait_for_report(member, late)
    late.spawn()
    cluster.check_serving()


def test_a_member_does_not_wait_for_a_silent_one_if_the_cluster_runs(clusters):
    cluster = listed(clusters("3.5.16", "3.5.16", "3.5.16", "ours", "ours", start=False))
    for member in cluster.members[:3]:
        member.spawn()
    until(lambda: cluster.members[0].put(b"k", b"v"), cluster.tails)
    cluster.members[3].start()
    assert until(lambda: cluster.members[3].get(b"k"), cluster.tails) == b"v"


def test_the_members_that_run_start_without_the_missing_one_by_the_advice(clusters):
    cluster = listed(clusters("ours", "ours", "ours", start=False))
    *present, missing = cluster.members
    for member in present:
        member.spawn()
    for member in present:
        wait_for_report(member, missing)
    for member in present:
        assert member.stop() == 0
        member.initial_cluster = re.findall(r"and with --initial-cluster=(\S+), and add", member.log())[-1]
    for member in present:
        member.spawn()
    until(lambda: present[0].put(b"k", b"v"), cluster.tails)
