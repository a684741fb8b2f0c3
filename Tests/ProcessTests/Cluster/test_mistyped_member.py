"""A voter is added to a single member, and does not start (etcd 3505). Members are given different lists of peers."""

import json

import pytest

from etcdtest.cluster import patiently
from etcdtest.server import free_port
from etcdtest.waiting import until


def test_the_member_serves_on_and_root_takes_the_addition_back_after_a_restart(clusters):
    only = clusters("ours", flags=["--bcrypt-cost=4"]).any()
    only.call("UserAdd", name="root", password="secret")
    only.call("UserGrantRole", user="root", role="root")
    only.call("AuthEnable")

    def as_root(method, **fields):
        return only.call(method, metadata=[("token", only.call("Authenticate", name="root", password="secret").token)], **fields)

    added = as_root("MemberAdd", peerURLs=[f"http://127.0.0.1:{free_port()}"]).member
    as_root("Put", key=b"a", value=b"1")
    only.kill()
    only.start()
    assert until(lambda: as_root("Range", key=b"a").kvs, "it serves")[0].value == b"1"
    assert [member.name for member in as_root("MemberRemove", ID=added.ID).members] == [only.name]


@pytest.mark.parametrize("kind", ["ours", "3.5.16"])
def test_a_voter_that_starts_late_gets_all_writes_and_is_needed_from_then_on(clusters, kind):
    cluster = clusters("ours", kind_flags={"ours": ["--max-cluster-version=3.5"]})
    first = cluster.any()
    second = cluster.announce(kind)
    first.put(b"alone", b"1")
    second.spawn()
    second.wait_ready()
    assert patiently(lambda: second.get(b"alone")) == b"1"
    patiently(lambda: first.put(b"both", b"2"))
    second.kill()
    until(lambda: first.call("Status").leader == 0, "the first has no quorum")


def test_different_lists_of_peers_give_the_log_record_that_hydra_matches(clusters):
    cluster = clusters("ours", "ours", start=False)
    first, second = cluster.members
    third = f"http://127.0.0.1:{free_port()}"
    listed = f"{first.name}={first.peer_url},{second.name}={second.peer_url},third={third}"
    for member, peers in ((first, listed.rpartition(",")[0]), (second, listed)):
        member.initial_cluster = peers
        member.spawn()

    def records():
        lines = [json.loads(line) for member in cluster.members for line in member.log().splitlines() if line.endswith("}")]
        return {(line["level"], line["msg"]) for line in lines}
    until(lambda: ("error", "request sent was ignored due to cluster ID mismatch") in records(), first.log_tail)
