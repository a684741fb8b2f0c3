"""Starts of cluster members from Go members' directories, and after an interrupted installation of a leader's snapshot; and
streams that require a leader."""

import queue

import grpc
import pytest

from etcdtest import paths
from etcdtest.cluster import SHORT_LOG
from etcdtest.pair import http
from etcdtest.rpc import watch
from etcdtest.waiting import until

pytestmark = pytest.mark.bounded(600)


def test_a_cluster_of_go_members_is_taken_over(clusters):
    """Their logs, `.snap` files and databases, with leases and with entries after the last snapshot."""
    cluster = clusters("3.5.16", "3.5.16", "3.5.16", flags=SHORT_LOG)
    for number in range(170):
        cluster.members[number % 3].put(b"k%d" % (number % 23), b"%d" % number)
    granted = cluster.members[0].call("LeaseGrant", TTL=3600).ID
    cluster.members[1].put(b"leased", b"1", lease=granted)
    revision = cluster.same_hash()
    ids = [member.id for member in cluster.members]
    cluster.stop()
    for member in cluster.members:
        member.binary, member.kind, member.label = paths.OURS, "ours", f"{member.name} (ours)"
        member._id = None
        member.spawn()
    for member in cluster.members:
        member.wait_ready()
    cluster.leader()
    assert [member.id for member in cluster.members] == ids
    assert cluster.same_hash() == revision
    for member in cluster.members:
        assert member.get(b"leased") == b"1"
        assert list(member.call("LeaseTimeToLive", ID=granted, keys=True).keys) == [b"leased"]
    for number in range(70):
        cluster.members[number % 3].put(b"k%d" % (number % 23), b"x")
    assert cluster.same_hash() == revision + 70


@pytest.mark.parametrize("mark", ["receiving database snapshot", "saved the leader's snapshot", "installing the leader's database"])
def test_a_member_killed_while_it_installs_a_snapshot_continues_from_there(clusters, mark):
    """Wherever the kill happens, the old database, the received file and the log must fit together afterwards."""
    cluster = clusters("ours", "ours", "ours", flags=SHORT_LOG)
    behind = cluster.followers()[0]
    behind.kill()
    rest = cluster.others(behind)
    for number in range(300):
        rest[number % 2].put(b"k%d" % (number % 50), b"%d" % number * 5000)
    behind.spawn()
    until(lambda: mark in behind.log(), lambda: f"'{mark}' in the log of {behind}:\n{behind.log_tail()}", pause=0.001)
    behind.kill()
    behind.start()
    cluster.same_hash()
    # Also the writes after that.
    rest[0].put(b"later", b"1")
    behind.kill()
    behind.start()
    assert behind.get(b"later") == b"1"
    cluster.same_hash()


def test_a_stream_that_needs_a_leader_ends_without_one(clusters):
    """`hasleader: true` is the metadata of clients that prefer another member then (clientv3's WithRequireLeader)."""
    cluster = clusters("ours", "ours", "ours")
    kept, *lost = cluster.members
    kept.put(b"k", b"v")

    def opened(metadata):
        requests = queue.Queue()
        requests.put(watch.WatchRequest(create_request=watch.WatchCreateRequest(key=b"k")))
        stream = kept.client.stream_stream("/etcdserverpb.Watch/Watch", watch.WatchRequest, watch.WatchResponse)
        call = stream(iter(requests.get, None), metadata=metadata)
        assert next(call).created
        return call, requests

    needy, needy_requests = opened([("hasleader", "true")])
    patient, patient_requests = opened(None)
    for member in lost:
        member.kill()
    with pytest.raises(grpc.RpcError) as ended:
        next(needy)
    assert (ended.value.code(), ended.value.details()) == (grpc.StatusCode.UNAVAILABLE, "etcdserver: no leader")
    assert patient.is_active()
    with pytest.raises(grpc.RpcError) as refused:
        kept.call("Range", key=b"k", serializable=True, metadata=[("hasleader", "true")])
    assert refused.value.details() == "etcdserver: no leader"
    assert kept.get(b"k", serializable=True) == b"v"
    for member in lost:
        member.spawn()
    for member in lost:
        member.wait_ready()
    cluster.leader()
    cluster.members[1].put(b"k", b"w")
    assert next(patient).events[0].kv.value == b"w"
    for requests in (needy_requests, patient_requests):
        requests.put(None)
    patient.cancel()


@pytest.mark.parametrize("kinds", [("ours", "ours", "ours"), ("ours", "3.5.16", "ours")], ids=["ours", "mixed"])
def test_a_cluster_is_rebuilt_in_place_member_by_member(clusters, kinds):
    """A new token and empty disks, one member after the other. The new members wait until no address answers for the old cluster."""
    cluster = clusters(*kinds)
    cluster.members[0].put(b"old", b"1")
    cluster.same_hash()
    first, second, third = cluster.members
    cluster.token = "the-new-cluster"

    def rebuild(member):
        member.kill()
        member.forget()
        member.spawn()

    rebuild(first)
    until(lambda: "belongs to another cluster" in first.log(), lambda: f"a warning of {first}:\n{first.log_tail()}")
    # The old cluster still has a majority and works on; the new one has none. A put that was forwarded to the ended leader would be lost.
    cluster.leader(among=[second, third])
    second.put(b"old", b"2")
    # The last of the old members learns with the next heartbeat that this is committed.
    until(lambda: third.get(b"old", serializable=True) == b"2", lambda: f"the put at {third}:\n{third.log_tail()}")
    assert first.running()
    rebuild(second)
    until(lambda: f"{third.peer_url} still belongs" in first.log(), first.log_tail)
    assert third.get(b"old", serializable=True) == b"2" and not (first.data / "member/wal").exists()
    rebuild(third)
    for member in cluster.members:
        member.wait_ready()
    cluster.leader()
    first.put(b"new", b"1")
    cluster.same_hash()
    for member in cluster.members:
        assert member.get(b"new") == b"1" and member.get(b"old") is None


def test_a_lone_member_that_refuses_serializable_reads_is_alive_and_not_ready_for_them(clusters):
    cluster = clusters("ours", "ours", "ours")
    lone, others = cluster.leader(), cluster.followers()
    cluster.same_hash()
    for member in others:
        member.freeze()
    # Its log ends with an entry of which it cannot know whether it is committed.
    assert lone.answer("Put", key=b"k", timeout=2).code != "OK"
    for member in cluster.members:
        member.kill()
    lone.spawn()
    until(lambda: lone.answer("Range", key=b"k", serializable=True, timeout=10).details == "etcdserver: no leader", lone.log)
    assert [http(lone.endpoint + path)[0] for path in ("/readyz/serializable_read", "/livez")] == [503, 200]
