"""The disk returns something else than was written, while the member runs."""

import grpc
import pytest

from etcdtest.rpc import Client
from etcdtest.waiting import until


def change(path, written: bytes, changed: bytes) -> int:
    """Replaces the bytes wherever the file has them. Those who have it open see the change at once."""
    content, count, place = path.read_bytes(), 0, -1
    with open(path, "r+b") as file:
        while (place := content.find(written, place + 1)) >= 0:
            file.seek(place)
            file.write(changed)
            count += 1
    return count


def read_key(client) -> bytes:
    return client.call("Range", key=b"key042").kvs[0].value


def hash_all(client) -> int:
    """The thread that writes the database reads it for this."""
    return client.call("HashKV").hash


@pytest.mark.parametrize("ask", [read_key, hash_all])
def test_a_changed_value_ends_the_member_and_nothing_made_of_it_leaves(stopped, ask):
    member = stopped.start()
    database = member.data / "member/snap/lmdb"
    client = Client(member.address)
    for number in range(100):
        client.call("Put", key=b"key%03d" % number, value=b"value %03d as written" % number)
    right, answers = ask(client), set()
    until(lambda: change(database, b"value 042 as written", b"value 142 as written"), "the row in the database")

    def is_gone() -> bool:
        try:
            answers.add(ask(client))
            return False
        except grpc.RpcError:
            return True

    # Until the database's thread has reported the row, the member has it in memory too.
    until(is_gone, "the end of the member")
    assert answers <= {right}
    assert member.wait_exit() == 1
    assert f"{database} is damaged: the checksum of revision 44.0 in bucket key is wrong" in member.log()
    client.close()

    # The database is made again from the log.
    client = Client(member.start().address)
    # HashKV answers from what is applied so far, a linearizable read waits for all of the log.
    read_key(client)
    assert ask(client) == right
    client.close()
