"""A cluster without faults answers every request of ordinary operation, and logs no false warning."""

import contextlib

from etcdtest.cluster import patiently
from etcdtest.founders import answering_at
from etcdtest.logs import unexpected_warnings
from etcdtest.proxy import Proxy
from etcdtest.rpc import watch
from etcdtest.waiting import until
from etcdtest.watching import Stream

WATCH_CALLS = 'grpc_server_started_total{grpc_method="Watch",grpc_service="etcdserverpb.Watch",grpc_type="bidi_stream"}'


def test_ordinary_requests_and_elections_cause_no_warning(three):
    with Proxy("grpc", three).start() as proxy, contextlib.closing(proxy.connect()) as client:
        earlier = {server: len(server.log_entries()) for server in [*three.members, proxy]}
        for member in three.members:
            three.move_leader(member)
            lease = client.call("LeaseGrant", TTL=600).ID
            revision = client.call("Put", key=b"app/a", lease=lease).header.revision
            client.call("Range", key=b"app/", range_end=b"app0", serializable=True)
            client.call("Compact", revision=revision)
            client.call("LeaseRevoke", ID=lease)
            member.call("Defragment")
        assert [warning for server, count in earlier.items() for warning in unexpected_warnings(server.log_entries()[count:])] == []


def test_the_election_after_a_restart_causes_no_warning_of_split_brain(three):
    with Proxy("grpc", three).start() as proxy:
        for _ in range(6):
            leader = three.leader()
            leader.kill()
            leader.drop_client()
            leader.start()
            until(lambda: "etcd_swift_proxy_members_serving 3" in proxy.get("/proxy/metrics")[2], proxy.log)
        assert "another cluster or leader" not in proxy.log()


def test_a_watch_that_requires_a_leader_waits_for_the_first_election(clusters):
    cluster = clusters("ours", "ours", start=False, heartbeat=100, election=5000)
    first, second = cluster.members
    first.initial_cluster = second.initial_cluster = f"{first.name}={first.peer_url},{second.name}={second.peer_url}"
    with answering_at(second.peer_url, like=first):
        first.spawn()
        until(lambda: "starting local member" in first.log() and first.metric("etcd_server_has_leader") == 0, first.log)
    with contextlib.closing(Stream(first, [("hasleader", "true")])) as stream:
        stream.send(watch.WatchRequest(create_request={"key": b"k"}))
        until(lambda: first.metric(WATCH_CALLS) == 1, "the stream has reached the member")
        second.spawn()
        assert [response.created for response in stream.until(1)] == [True], stream.end


def test_a_follower_that_removes_itself_gets_its_answer(clusters):
    cluster = clusters("ours", "ours", "ours", "ours")
    for remaining in (3, 2, 1):
        follower = cluster.followers()[0]
        identity = follower.id
        answer = patiently(lambda follower=follower, identity=identity: follower.call("MemberRemove", ID=identity))
        assert len(answer.members) == remaining
        assert identity not in [member.ID for member in answer.members]
        assert follower.wait_exit() == 0
