"""The database fails while it is in use: one line in the log says what happened, the exit status is that of an error and not of a crash, and the
next start makes another database."""

import contextlib

import grpc

from etcdtest.rpc import Client
from etcdtest.server import Server

PAGE = 4096
BRANCH = 1


def fill(server: Server) -> None:
    client = Client(server.address)
    for number in range(600):
        client.call("Put", key=b"key/%05d" % number, value=b"v" * 1500)
    client.close()


def last_line(server: Server) -> str:
    """Uses the database until the member ends, and starts it again."""
    client = Client(server.address)
    with contextlib.suppress(grpc.RpcError):
        while True:
            client.call("Put", key=b"another", value=b"w")
            client.call("Range", key=b"key/", range_end=b"key0")
    client.close()
    assert server.wait_exit() == 1, server.log_tail()
    last = server.log_entries()[-1]
    assert last["level"] == "fatal", server.log_tail()
    assert last["ts"] > server.log_entries()[0]["ts"]
    assert str(server.data / "member/snap/lmdb") in last["msg"]
    assert "the next start checks the file" in last["msg"]
    server.start()
    client = Client(server.address)
    assert client.call("Range", key=b"key/", range_end=b"key0").count == 600
    client.close()
    return last["msg"]


def test_a_database_that_is_cut_off_while_it_is_in_use(stopped):
    """A disk that cannot read a page any more has the same effect."""
    file = stopped.directory / "etcd.log"
    stopped.flags = ["--log-outputs", f"stderr,{file}"]
    fill(stopped.start())
    with open(stopped.data / "member/snap/lmdb", "r+b") as database:
        database.truncate(2 * PAGE)
    said = last_line(stopped)
    assert "cannot read a page" in said
    assert any(said in line for line in file.read_text().splitlines())


def test_a_database_that_is_damaged_while_it_is_in_use(stopped):
    """LMDB finds a branch with one child, which it cannot report."""
    fill(stopped.start())
    with open(stopped.data / "member/snap/lmdb", "r+b") as database:
        pages = len(database.read()) // PAGE
        for page in range(2, pages):
            database.seek(page * PAGE + 10)
            if int.from_bytes(database.read(2), "little") == BRANCH:
                database.seek(page * PAGE + 12)
                database.write((18).to_bytes(2, "little"))
    assert "is damaged: " in last_line(stopped)
