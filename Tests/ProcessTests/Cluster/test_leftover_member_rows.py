"""A restore by etcdctl 3.4 leaves the rows of the earlier members in the database. They are no members after a takeover."""

import shutil

from etcdtest import paths, utl
from etcdtest.rpc import Client
from etcdtest.server import Server
from etcdtest.waiting import until


def test_a_takeover_lists_only_the_members_of_the_log_and_can_add_another(clusters, tmp_path):
    earlier = clusters("3.5.16", "3.5.16", "3.5.16")
    earlier.any().put(b"k", b"v")
    snapshot = utl.save(earlier.any(), tmp_path / "snapshot")
    with Server(paths.REFERENCE) as server:
        utl.restore(paths.ETCDUTL, snapshot, server)
        add_member_rows(server, earlier)
        server.start().stop()
        server.binary = paths.OURS
        for _ in range(2):
            client = Client(server.start().address)
            assert [member.name for member in client.call("MemberList").members] == ["default"]
            assert client.call("Range", key=b"k").kvs[0].value == b"v"
            added = until(lambda client=client: client.call("MemberAdd", peerURLs=[earlier.members[1].peer_url], isLearner=True), server.log)
            client.call("MemberRemove", ID=added.member.ID)
            client.close()
            server.stop()


def add_member_rows(server, earlier) -> None:
    """Gives the restored member the database of an earlier member, with the position that the restore has written."""
    earlier.stop()
    database = shutil.copy(earlier.members[0].data / "member/snap/db", server.data / "member/snap/db")
    content = bytearray(database.read_bytes())
    start = 0
    while (start := content.find(b"consistent_index", start)) >= 0:
        start += len(b"consistent_index")
        content[start:start + 8] = (1).to_bytes(8, "big")
    database.write_bytes(content)
