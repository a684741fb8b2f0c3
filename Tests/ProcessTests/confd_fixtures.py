"""What the tests of `etcd-confd` share: a member for each module, and for each test a directory and keys of its own."""

import contextlib
import itertools
import os
import threading
import urllib.parse

import pytest

from etcdtest import paths
from etcdtest.confd import Confd
from etcdtest.pair import http
from etcdtest.rpc import Client, kv
from etcdtest.server import Server

needs_root = pytest.mark.skipif(os.geteuid() != 0, reason="only root can mount, and give files to other users")
# For what does not depend on the server.
ours_only = pytest.mark.parametrize("etcd", ["ours"], indirect=True)
_numbers = itertools.count()


class Keys:
    """The keys below a root that no other test uses."""

    def __init__(self, server: Server, root: str | None = None):
        self.server, self.client = server, Client(server.address)
        self.root = f"/t{next(_numbers)}" if root is None else root

    def put(self, key: str, value) -> None:
        self.client.call("Put", key=(self.root + key).encode(), value=str(value).encode())

    def put_all(self, values: dict) -> None:
        """In one transaction."""
        puts = [kv.PutRequest(key=(self.root + key).encode(), value=str(value).encode()) for key, value in values.items()]
        self.client.call("Txn", success=[kv.RequestOp(request_put=put) for put in puts])

    def delete(self, key: str) -> None:
        self.client.call("DeleteRange", key=(self.root + key).encode())

    def put_v2(self, key: str, value) -> None:
        form = urllib.parse.urlencode({"value": value}).encode()
        assert http(f"{self.server.endpoint}/v2/keys{self.root}{key}", "PUT", form)[0] in (200, 201)


@contextlib.contextmanager
def repeating(step):
    """Calls `step` with 1, 2, 3 and so on, without a pause."""
    stopping = threading.Event()

    def run():
        number = 0
        while not stopping.is_set():
            step(number := number + 1)
    thread = threading.Thread(target=run)
    thread.start()
    try:
        yield
    finally:
        stopping.set()
        thread.join()


def new_server(kind: str, *flags, **options) -> Server:
    return Server(paths.OURS if kind == "ours" else paths.REFERENCE, label=kind, flags=["--enable-v2", *flags], **options)


@pytest.fixture(scope="module", params=["ours", "official"])
def etcd(request):
    with new_server(request.param) as server:
        yield server.start()


@pytest.fixture
def keys(etcd):
    made = Keys(etcd)
    yield made
    made.client.close()


@pytest.fixture
def confd(tmp_path, keys):
    with Confd(tmp_path, "-backend", "etcdv3", "-node", keys.server.address, "-prefix", keys.root) as made:
        yield made
