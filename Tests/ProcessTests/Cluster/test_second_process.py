"""A second process on a copy of a follower's data directory connects from the same address as the follower."""

import shutil

from etcdtest.waiting import until


def test_the_member_keeps_its_streams_and_still_reconnects_after_a_restart(three):
    leader, follower, lost = three.members
    three.move_leader(leader)
    lost.kill()
    lost.forget()
    follower.stop()
    shutil.copytree(follower.data, lost.data)
    follower.start()
    three.move_leader(leader)
    until(lambda: follower.put(b"k"), follower.log)
    displaced = leader.log().count("the remote peer has dialled again")

    lost.spawn()
    until(lambda: "already runs in another process" in lost.log(), lost.log)
    assert leader.log().count("the remote peer has dialled again") == displaced
    for member in (leader, follower) * 4:
        member.put(b"k")

    follower.kill()
    follower.start()
    until(lambda: follower.put(b"k", b"after the restart"), follower.log)
    assert leader.get(b"k") == b"after the restart"
