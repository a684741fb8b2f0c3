"""A stranger sends single HTTP requests to the peer port of a cluster without TLS. The ids in them are public: `GET /members` names them.

The cluster goes on with its members, its writes and its leader.
"""

import json
import os
import threading
import urllib.error
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import pytest

from etcdtest.cluster import KIND, Cluster
from etcdtest.pair import http
from etcdtest.waiting import until

PROPOSAL, APPEND, APPEND_RESPONSE, VOTE, SNAPSHOT, HEARTBEAT, HEARTBEAT_RESPONSE, TIMEOUT_NOW = 2, 3, 4, 5, 7, 8, 9, 14
NORMAL, CONFIGURATION_CHANGE, CONFIGURATION_CHANGE_V2 = 0, 1, 2
FAR = 2**63 - 2


def varint(number: int) -> bytes:
    out = bytearray()
    while number > 127:
        out.append(number & 127 | 128)
        number >>= 7
    return bytes(out) + bytes([number])


def fields(*pairs) -> bytes:
    """A protobuf message of (number, value). Values are integers, bytes or text."""
    out = b""
    for number, value in pairs:
        if isinstance(value, int):
            out += varint(number << 3) + varint(value)
        else:
            raw = value.encode() if isinstance(value, str) else value
            out += varint(number << 3 | 2) + varint(len(raw)) + raw
    return out


def message(kind, to, sender, term=0, log_term=0, index=0, entries=(), commit=0, **more) -> bytes:
    """raftpb.Message"""
    return fields(
        (1, kind), (2, to), (3, sender), (4, term), (5, log_term), (6, index), *((7, entry) for entry in entries), (8, commit),
        *((9, snapshot) for snapshot in [more.get("snapshot")] if snapshot))


def entry(data: bytes, kind=NORMAL, term=0, index=0) -> bytes:
    return fields((1, kind), (2, term), (3, index), (4, data))


def change_v1(node: int, change=0, context=b"") -> bytes:
    """raftpb.ConfChange: adds a voter."""
    return fields((1, 77), (2, change), (3, node), (4, context))


def change_v2(*nodes: int) -> bytes:
    """raftpb.ConfChangeV2: adds voters."""
    return fields(*((2, fields((1, 0), (2, node))) for node in nodes))


class Stranger:
    """Knows what anybody can read at the peer port, and is no member."""

    def __init__(self, cluster: Cluster):
        self.cluster = cluster
        status, headers, body = http(cluster.any().peer_url + "/members")
        assert status == 200
        self.cluster_id = {name.lower(): value for name, value in headers.items()}["x-etcd-cluster-id"]
        self.known = [member["id"] for member in json.loads(body)]
        self.url = "http://127.0.0.1:1"

    def headers(self, sender: int) -> dict:
        return {
            "X-Server-From": f"{sender:x}", "X-Server-Version": "3.5.16", "X-Min-Cluster-Version": "3.0.0",
            "X-Etcd-Cluster-ID": self.cluster_id, "X-PeerURLs": self.url, "Content-Type": "application/protobuf"}

    def post(self, member, kind, sender: int, **rest) -> None:
        http(member.peer_url + "/raft", "POST", message(kind, member.id, sender, **rest), self.headers(sender))

    def upload(self, member, sender: int, index: int, database: bytes, term: int) -> bool:
        """Whether the member has taken it."""
        voters = [(1, one) for one in self.known]
        snapshot = fields((2, fields((1, fields(*voters)), (2, index), (3, term))))
        head = message(SNAPSHOT, member.id, sender, term=term, snapshot=snapshot)
        body = len(head).to_bytes(8, "big") + head + database
        try:
            return http(member.peer_url + "/raft/snapshot", "POST", body, self.headers(sender))[0] == 204
        except urllib.error.URLError:
            # The member has answered before it had everything.
            return False


@pytest.fixture
def attacked():
    with Cluster([KIND] * 3).start() as cluster:
        stranger = Stranger(cluster)
        cluster.leader().put(b"before", b"1")
        yield cluster, stranger
        unharmed(cluster)


def unharmed(cluster) -> None:
    """Every member still runs, all have the three members and the cluster's version, and a put passes through each."""
    for member in cluster.members:
        assert member.running(), f"{member} has ended:\n{member.log_tail(20)}"
    for member in cluster.members:
        member.put(member.name.encode(), b"after")
        assert member.get(b"before") == b"1"
        assert {one.ID for one in member.call("MemberList").members} == {one.id for one in cluster.members}
        version = json.loads(http(member.endpoint + "/version")[2])["etcdcluster"]
        assert version.startswith("3."), version
    cluster.same_hash()


def test_terms_and_indexes_that_no_member_has(attacked):
    """A term near the end of its range stopped all elections for good, and a commit index behind the log ended the member."""
    cluster, stranger = attacked
    leader, follower = cluster.leader(), cluster.followers()[0]
    term = leader.call("Status").raftTerm
    for sender in (cluster.followers()[1].id, 0x1234):
        for member in (leader, follower):
            for kind in (VOTE, APPEND, APPEND_RESPONSE, HEARTBEAT, HEARTBEAT_RESPONSE, TIMEOUT_NOW):
                stranger.post(member, kind, sender, term=FAR, log_term=FAR, index=FAR)
    stranger.post(follower, HEARTBEAT, leader.id, term=term, commit=FAR)
    stranger.post(follower, HEARTBEAT, leader.id, term=term, commit=10_000_000)
    stranger.post(leader, APPEND_RESPONSE, follower.id, term=term, index=10_000_000)
    unharmed(cluster)
    assert leader.call("Status").raftTerm < term + 1000


@pytest.mark.parametrize("door", ["leader", "follower"])
def test_proposals_that_no_member_forwards(attacked, door):
    """Invented voters took the majority away, and a version of 99.0.0 ended all members, again at every start."""
    cluster, stranger = attacked
    leader = cluster.leader()
    through = leader if door == "leader" else cluster.followers()[0]
    invented = [0x1000 + number for number in range(5)]
    version = fields((100, fields((1, 99))), (1300, fields((1, "99.0.0"))))
    old_version = fields((1, 98), (2, "PUT"), (3, "/0/version"), (4, "99.0.0"))
    harmful = [
        entry(change_v2(*invented), CONFIGURATION_CHANGE_V2), entry(change_v1(invented[0]), CONFIGURATION_CHANGE), entry(version),
        entry(old_version)]
    for number in invented:
        urls = {"id": number, "peerURLs": [f"http://127.0.0.1:{number}"]}
        harmful.append(entry(change_v1(number, context=json.dumps(urls).encode()), CONFIGURATION_CHANGE))
    for sender in (cluster.followers()[1].id, 0x1234):
        for one in harmful:
            stranger.post(through, PROPOSAL, sender, entries=[one])
    unharmed(cluster)


def test_uploads_of_junk_as_snapshots(attacked):
    """The junk became the member's state, which ended it, again at every start. Its files filled the disk."""
    cluster, stranger = attacked
    leader, follower = cluster.leader(), cluster.followers()[0]
    term = leader.call("Status").raftTerm
    for sender in (leader.id, 0x1234):
        for index in (10_000, 2**50, FAR):
            for junk in (b"", b"junk", os.urandom(1 << 20)):
                assert not stranger.upload(follower, sender, index, junk, term)
    unharmed(cluster)
    no_files(follower)


def test_an_upload_of_the_clusters_own_database(attacked):
    """Anybody can save it. With an index behind the log it would replace the member's state, and the member would then contradict the others."""
    cluster, stranger = attacked
    leader, follower = cluster.leader(), cluster.followers()[0]
    database = b"".join(part.blob for part in leader.client.snapshot())[:-32]
    leader.put(b"later", b"1")
    stranger.upload(follower, leader.id, 10_000, database, leader.call("Status").raftTerm)
    unharmed(cluster)
    assert follower.get(b"later") == b"1"
    assert follower.snapshots_received <= 1
    no_files(follower)


def test_a_stranger_while_no_other_member_answers(attacked):
    """The member asked the stranger's own address, and believed it: the answer that it was removed ended it."""
    cluster, stranger = attacked
    alone, *others = cluster.members
    for member in others:
        member.kill()
    asked = []

    class Answer(BaseHTTPRequestHandler):
        def do_POST(self):
            self.rfile.read(int(self.headers["Content-Length"] or 0))
            asked.append(self.path)
            self.send_response(410)
            self.send_header("X-Etcd-Cluster-ID", stranger.cluster_id)
            self.send_header("X-Etcd-Swift-Refused", "incarnation")
            self.end_headers()

        do_GET = do_POST

    with ThreadingHTTPServer(("127.0.0.1", 0), Answer) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        stranger.url = f"http://127.0.0.1:{server.server_port}"

        def is_asked():
            stranger.post(alone, HEARTBEAT, 0x1234, term=alone.call("Status").raftTerm + 1)
            return asked
        until(is_asked, "the member answers the stranger")
        server.shutdown()
    assert set(asked) == {"/raft"}
    for member in others:
        member.spawn()
    cluster.wait_health()


def no_files(member) -> None:
    def left():
        return [path.name for pattern in ("tmp*", "*.snap.db") for path in member.data.glob("member/snap/" + pattern)]
    until(lambda: not left(), lambda: f"no files of the uploads, there are {left()}")
