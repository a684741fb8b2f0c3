"""Members that work in part: behind a firewall rule, as a learner, after a kill, or unable to join."""

import os
import subprocess

import pytest

from etcdtest import paths
from etcdtest.pair import http
from etcdtest.rpc import Client
from etcdtest.server import free_port
from etcdtest.waiting import until


def block(member, *rule: str) -> None:
    subprocess.run([*member.prefix, "iptables", "-A", *rule], check=True)


@pytest.mark.parametrize("chain", ["INPUT", "OUTPUT"])
def test_a_follower_whose_connections_in_one_direction_are_blocked_uses_the_others(parted, chain):
    cluster, _ = parted
    leader, member = cluster.leader(), cluster.followers()[0]
    for port in [member.peer_port] if chain == "INPUT" else [other.peer_port for other in cluster.others(member)]:
        block(member, chain, "-p", "tcp", "--dport", str(port), "-j", "DROP")
    until(lambda: member.put(b"k", b"through the other way", timeout=3), cluster.tails)
    for number in range(20):
        leader.put(b"k", b"%d" % number)
        assert member.get(b"k") == b"%d" % number


def test_a_follower_that_hears_the_leader_and_cannot_reach_it_says_so(parted):
    cluster, _ = parted
    leader, member = cluster.leader(), cluster.followers()[0]
    block(member, "INPUT", "-p", "tcp", "--dport", str(member.peer_port), "-j", "DROP")
    # The streams that it has opened stay. A POST takes a new connection, or one that is idle.
    block(member, "OUTPUT", "-p", "tcp", "--dport", str(leader.peer_port), "-m", "length", "--length", "100:65535", "-j", "DROP")
    until(lambda: member.answer("Put", key=b"k", timeout=3).details == "etcdserver: no leader", cluster.tails)
    assert member.call("Status").leader == 0 and member.metric("etcd_server_has_leader") == 0
    assert http(member.endpoint + "/readyz")[0] == 503
    until(lambda: member.metric("etcd_server_proposals_failed_total") > 0, "the count of refused writes")
    before = member.metric("etcd_server_proposals_failed_total")
    for _ in range(20):
        assert member.answer("Put", key=b"k", metadata=[("hasleader", "true")]).details == "etcdserver: no leader"
    until(lambda: member.metric("etcd_server_proposals_failed_total") >= before + 20, "the count of writes that demand a leader")
    leader.put(b"k", b"v")


def test_a_learner_refuses_each_go_client_with_the_code_that_it_retries(clusters):
    cluster = clusters("ours")
    voter, learner = cluster.members[0], cluster.join("ours", learner=True)
    for version, code in [("3.4.37", "UNAVAILABLE"), ("3.5", "UNAVAILABLE"), ("3.6", "FAILED_PRECONDITION")]:
        for method, fields in [("Put", {"key": b"k"}), ("Lock", {"name": b"n"})]:
            assert learner.answer(method, metadata=[("client-api-version", version)], **fields).code == code
    for ctl in paths.ETCDCTLS["3.5.16"], paths.ETCDCTL:
        for _ in range(8):
            subprocess.run([ctl, f"--endpoints={learner.address},{voter.address}", "put", "k", "v"], check=True, capture_output=True)


@pytest.mark.parametrize("damage", ["cut", "zeroed"])
def test_a_log_that_lost_its_last_write_after_a_kill_is_refused_until_that_is_accepted(member, client, damage):
    client.call("Put", key=b"k", value=b"kept")
    client.call("HashKV")
    member.stop()
    # The database commits nothing more, and so cannot be what shows the loss.
    member.flags = ["--backend-batch-interval=1h"]
    member.start()
    until(lambda: client.call("Put", key=b"k", value=b"the last acknowledged value" * 100), "a write")
    member.kill()
    [segment] = member.data.glob("member/wal/*.wal")
    with segment.open("r+b") as file:
        offset = file.read(1 << 20).index(b"the last acknowledged value")
        file.truncate(offset + 600)
    if damage == "zeroed":
        os.truncate(segment, 64_000_000)
    member.spawn()
    assert member.wait_exit() == 1 and "acknowledged entries are missing from the log" in member.log()
    member.flags = ["--force-new-cluster"]
    member.start()
    again = Client(member.address)
    assert again.call("Range", key=b"k").kvs[0].value == b"kept"
    again.close()


def test_a_member_that_cannot_join_ends_with_the_words_of_the_layer_that_failed(stopped, clusters):
    plain = clusters("ours").members[0]
    closed = f"http://127.0.0.1:{free_port()}"
    others = f"a={closed},b={plain.peer_url.replace('http:', 'https:')}"
    stopped.flags = ["--initial-cluster", f"{stopped.name}={stopped.peer_url},{others}", "--initial-cluster-state=existing"]
    stopped.spawn()
    assert stopped.wait_exit() == 1
    last = stopped.log_tail(1).lower()
    assert closed in last and "connection refused" in last and "tls" in last, last
