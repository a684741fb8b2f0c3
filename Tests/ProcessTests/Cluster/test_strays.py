"""Processes that are left from an earlier cluster, and other services at a member's address, end no member of a majority."""

import http.server
import shutil
import threading

from etcdtest.cluster import patiently
from etcdtest.founders import answering_at
from etcdtest.waiting import until


def found_anew(cluster, members) -> None:
    """The same flags give the same ids."""
    for member in members:
        member.kill()
    for member in members:
        member.forget()
        member.spawn()
    for member in members:
        member.wait_ready()
    members[0].put(b"k", b"new")


def test_a_fourth_member_of_the_earlier_cluster_goes_and_keeps_its_data(three):
    voters = list(three.members)
    stray = three.join("ours", learner=True)
    stray_id = stray.id
    voters[0].put(b"k", b"old")
    patiently(lambda: until(lambda: voters[0].call("MemberPromote", ID=stray_id), "the promotion"))
    until(lambda: not stray.call("Status").isLearner, "the stray to know of its vote")
    stray.freeze()
    found_anew(three, voters)
    patiently(lambda: voters[0].call("MemberAdd", peerURLs=[stray.peer_url], isLearner=True))
    stray.resume()
    assert stray.wait_exit() == 1 and "left from the earlier one" in stray.log()
    assert list(stray.data.glob("member/wal/*.wal"))
    assert [voter.get(b"k") for voter in voters] == [b"new"] * 3


def test_the_leader_of_the_earlier_cluster_comes_back_and_goes(three):
    stray, others = three.leader(), three.followers()
    for number in range(30):
        stray.put(b"k", b"%d" % number)
    stray.kill()
    with answering_at(stray.peer_url, like=others[0]):
        found_anew(three, others)
    stray.spawn()
    assert stray.wait_exit() == 1 and "left from the earlier one" in stray.log()
    assert [member.get(b"k") for member in others] == [b"new"] * 2
    # The majority also starts beside it.
    for member in others:
        member.kill()
    for member in (stray, *others):
        member.spawn()
    assert stray.wait_exit() == 1
    three.wait_health(others)
    assert [member.get(b"k") for member in others] == [b"new"] * 2


def test_a_member_with_an_older_copy_of_its_directory_serves_nothing(three):
    member, older = three.followers()[0], three.directory / "older"
    member.put(b"k", b"old")
    member.stop()
    shutil.copytree(member.data, older)
    member.spawn()
    member.wait_ready()
    member.put(b"k", b"new")
    member.kill()
    shutil.rmtree(member.data)
    older.rename(member.data)
    member.spawn()
    until(lambda: "disputes this member's place" in member.log(), member.log)
    while member.running():
        assert member.answer("Range", key=b"k", serializable=True, timeout=1).code != "OK"
    assert member.wait_exit() == 1


def test_a_web_server_at_the_address_of_a_member_removes_nobody(three):
    gone, others = three.followers()[0], three.others(three.followers()[0])
    asked = []

    class Gone(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            asked.append(self.headers["X-Server-From"])
            self.send_error(410)

        do_POST = do_GET

        def log_message(self, *_):
            pass

    gone.kill()
    with http.server.ThreadingHTTPServer((gone.peer_host, gone.peer_port), Gone) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        until(lambda: all(asked.count(f"{member.id:x}") > 4 for member in others), three.tails)
        until(lambda: all("cannot connect to a member" in member.log() and "status 410" in member.log() for member in others), three.tails)
        server.shutdown()
    for member in others:
        member.put(b"k", b"v")
