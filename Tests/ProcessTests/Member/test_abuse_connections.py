"""Strangers who take connections and descriptors, at every listener of every program: whoever has something to ask gets in, and nothing ends."""

import contextlib
import itertools
import os
import resource
import socket
import threading
import time

import pytest

from etcdtest import paths
from etcdtest.backup import Backup
from etcdtest.certificates import Authority, Security
from etcdtest.cluster import KIND
from etcdtest.metad import Metad
from etcdtest.metrics import scrape, values
from etcdtest.pair import context_of, http
from etcdtest.proxy import Proxy
from etcdtest.server import Server
from etcdtest.waiting import PATIENCE, until
from frames import END_HEADERS, HEADERS, call, call_headers, frame, grpc_message, hello, parse, read_until
from test_abuse_clients import MOST_SECONDS, Bystander
from test_discovery_service import Service

# Before the command of a program.
FEW_DESCRIPTORS = ["sh", "-c", 'ulimit -n 400; exec "$@"', "sh"]

# What strangers say before they fall silent.
HALF_SAID = [
    b"", b"GET / HTTP/1.1\r\nHost: a\r\n", b"POST /raft HTTP/1.1\r\nHost: a\r\nContent-Length: 9\r\n\r\n",
    hello() + frame(HEADERS, call_headers(), END_HEADERS, 1)]
HALF_SHAKEN = [b"", b"\x16\x03\x01\x02\x00\x01\x00\x01\xfc\x03\x03"]


def descriptors(server) -> set[int]:
    return {int(name) for name in os.listdir(f"/proc/{server.process.pid}/fd")}


class Crowd(threading.Thread):
    """Keeps `count` connections on which nothing follows. For each that is closed it opens another one."""

    def __init__(self, address: tuple[str, int], count: int, said: list[bytes]):
        super().__init__(daemon=True)
        self.address, self.said, self.closed, self.stopping = address, itertools.cycle(said), 0, threading.Event()
        self.connections = [self.connect() for _ in range(count)]
        self.start()

    def connect(self) -> socket.socket:
        connection = socket.create_connection(self.address, timeout=PATIENCE)
        connection.setblocking(False)
        with contextlib.suppress(ConnectionError):
            connection.send(next(self.said))
        return connection

    def run(self):
        while not self.stopping.wait(0.2):
            for place, connection in enumerate(self.connections):
                try:
                    if connection.recv(1 << 16):
                        continue
                except BlockingIOError:
                    continue
                except ConnectionError:
                    pass
                connection.close()
                self.closed += 1
                self.connections[place] = self.connect()

    def leave(self):
        self.stopping.set()
        self.join(PATIENCE)
        for connection in self.connections:
            connection.close()


@contextlib.contextmanager
def crowds(*descriptions):
    """All of them are there, and each has lost connections to newcomers."""
    present = [Crowd(*description) for description in descriptions]
    try:
        until(lambda: all(crowd.closed > 50 for crowd in present), lambda: f"connections lost: {[crowd.closed for crowd in present]}")
        yield
    finally:
        for crowd in present:
            crowd.leave()


@pytest.mark.timed
def test_strangers_at_the_ports_for_clients_and_peers_leave_a_cluster_alone(clusters):
    """They used up the descriptors, and the member ended."""
    cluster = clusters(KIND, KIND, KIND, start=False)
    for member in cluster.members:
        member.prefix = FEW_DESCRIPTORS
    cluster.start()
    leader, follower = cluster.leader(), cluster.followers()[0]
    term, before = leader.call("Status").raftTerm, len(descriptors(leader))
    bystander = Bystander(leader, value_bytes=1000)
    with crowds(*(
            ((member.host, port), count, HALF_SAID)
            for member in (leader, follower) for port, count in ((member.client_port, 280), (member.peer_port, 100)))):
        bystander.end()
        assert leader.metric("etcd_swift_turned_away_total") > 100
    assert all(member.running() for member in cluster.members)
    assert leader.call("Status").raftTerm == term, "the members lost each other"
    assert "disconnected a client to make room for another" in leader.log()
    until(lambda: len(descriptors(leader)) < before + 10, lambda: f"there were {before} descriptors, and are {len(descriptors(leader))}")


def test_a_member_without_any_descriptor_goes_on(member, client):
    """The log could not begin its next file, and the member ended."""
    def segments():
        return sorted((member.data / "member/wal").glob("*.wal"))

    client.call("Put", key=b"k")
    pid, used = member.process.pid, descriptors(member)
    before = resource.prlimit(pid, resource.RLIMIT_NOFILE)
    resource.prlimit(pid, resource.RLIMIT_NOFILE, (next(number for number in itertools.count() if number not in used), before[1]))
    for _ in range(70):
        client.call("Put", key=b"k", value=bytes(1_000_000))
    with socket.create_connection((member.host, member.client_port), timeout=PATIENCE) as newcomer:
        newcomer.sendall(b"GET /version HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n")
        until(lambda: "no descriptor is left for new connections" in member.log(), "the log to say so")
        cpu, began = member.cpu_seconds(), time.monotonic()
        until(lambda: time.monotonic() - began > 1, "a second")
        assert member.cpu_seconds() - cpu < 0.3, "the member tries again and again"
        assert len(segments()) == 1
        resource.prlimit(pid, resource.RLIMIT_NOFILE, before)
        assert newcomer.recv(1 << 16).startswith(b"HTTP/1.1 200")
    client.call("Put", key=b"k")
    until(lambda: len(segments()) > 1, "the next file of the log")


def ask_for_snapshot(number: int) -> bytes:
    return call(grpc_message(b""), 2 * number + 1, "/etcdserverpb.Maintenance/Snapshot")


def snapshot_files(server) -> set[str]:
    """The random names that the open ones have had. The file system gives an inode number to the next file as soon as it is free."""
    files = set()
    for descriptor in descriptors(server):
        with contextlib.suppress(FileNotFoundError):
            name = os.readlink(f"/proc/{server.process.pid}/fd/{descriptor}")
            if "tmp-snapshot" in name:
                files.add(name.removesuffix(" (deleted)"))
    return files


def test_snapshots_that_are_asked_for_together_share_a_file(member, client):
    for number in range(4):
        client.call("Put", key=b"%d" % number, value=os.urandom(1_000_000))
    with socket.create_connection((member.host, member.client_port), timeout=PATIENCE) as connection:
        connection.sendall(hello() + b"".join(map(ask_for_snapshot, range(20))))
        read_until(connection, lambda data: sum(kind == HEADERS for kind, *_ in parse(data)) == 20)
        # One may have begun before the last puts were in the database.
        assert 1 <= len(snapshot_files(member)) <= 2
        assert len(b"".join(part.blob for part in client.snapshot())) > 4_000_000
    until(lambda: not snapshot_files(member), "the files to go with their last reader")


def test_snapshots_that_nobody_reads_do_not_use_up_the_descriptors(member, client):
    """After a write, each has a file of its own, as large as the database."""
    for number in range(4):
        client.call("Put", key=b"%d" % number, value=os.urandom(1_000_000))
    before = len(descriptors(member))

    def some_ended():
        return any(("grpc_code", "ResourceExhausted") in call for call in values(scrape(member), "grpc_server_handled_total"))

    with socket.create_connection((member.host, member.client_port), timeout=PATIENCE) as connection:
        connection.sendall(hello())
        for number in range(80):
            if some_ended():
                break
            client.call("Put", key=b"k")
            files = snapshot_files(member)
            connection.sendall(ask_for_snapshot(number))
            until(lambda: snapshot_files(member) - files, "a snapshot")
        assert some_ended()
        client.call("Put", key=b"k")
        assert len(b"".join(part.blob for part in client.snapshot())) > 4_000_000
        assert len(descriptors(member)) < before + 40
    until(lambda: len(descriptors(member)) < before + 5, lambda: f"there were {before} descriptors, and are {len(descriptors(member))}")


@pytest.fixture(scope="module")
def authority():
    authority = Authority()
    yield authority
    authority.close()


@pytest.fixture(scope="module")
def behind():
    """A member for those that need one."""
    with Server(paths.OURS, label="behind") as server:
        yield server.start()


class MetadForReaders(Metad):
    """The test's own address may read."""

    def start(self, deadline=PATIENCE):
        super().start(deadline).write("PUT", "/v1/mapping/127.0.0.1/node", "/node")
        return self


class MetadForManagers(Metad):
    """The manage API has the port at which the test knocks."""

    def arguments(self):
        return [*self.prefix, str(self.binary), "--listen", f"127.0.0.1:{self.peer_port}", "--listen_manage", self.address]


# How to start each program, a page of it, and about how many connections it takes.
DOORS = {
    "member": (lambda behind, directory: Server(paths.OURS), "/version", 250),
    "etcd-proxy grpc": (lambda behind, directory: Proxy("grpc", [behind.address]), "/proxy/health", 250),
    "etcd-proxy http": (lambda behind, directory: Proxy("http", [behind.address]), "/version", 125),
    "etcd-proxy gateway": (lambda behind, directory: Proxy("gateway", [behind.address]), "/version", 125),
    "etcd-discovery": (lambda behind, directory: Service(paths.DISCOVERY, flags=["--endpoints", behind.endpoint]), "/health", 250),
    "etcd-backup": (lambda behind, directory: Backup(behind.endpoint, directory), "/livez", 250),
    "etcd-metad": (lambda behind, directory: MetadForReaders(), "/self", 219),
    "etcd-metad manage": (lambda behind, directory: MetadForManagers(), "/health", 31),
}
# The others take TLS too.
PLAIN = ("etcd-proxy gateway", "etcd-backup", "etcd-metad", "etcd-metad manage")


@pytest.mark.timed
@pytest.mark.parametrize("door, is_secure", [*((door, False) for door in DOORS), *((door, True) for door in DOORS if door not in PLAIN)])
def test_connections_that_ask_nothing_keep_nobody_out(behind, authority, tmp_path, door, is_secure):
    make, page, places = DOORS[door]
    server = make(behind, tmp_path)
    server.prefix = FEW_DESCRIPTORS
    if is_secure:
        identity = authority.issue("server")
        server.security = Security(authority, identity)
        server.scheme = server.peer_scheme = "https"
        if door != "member":
            server.flags += ["--cert-file", str(identity.certificate), "--key-file", str(identity.key)]
    times = []
    with server.start():
        before = len(descriptors(server))
        with crowds(((server.host, server.client_port), places + 20, HALF_SHAKEN if is_secure else HALF_SAID)):
            for _ in range(40):
                began = time.monotonic()
                assert http(server.endpoint + page, context=context_of(server))[0] == 200
                times.append(time.monotonic() - began)
        assert sorted(times)[len(times) // 2] < MOST_SECONDS, times
        assert server.running()
        until(lambda: len(descriptors(server)) < before + 10, lambda: f"there were {before} descriptors, and are {len(descriptors(server))}")


@pytest.mark.timed
def test_a_full_gateway_closes_older_incomplete_requests_before_a_new_connection(behind):
    server = Proxy("gateway", [behind.address])
    server.prefix = FEW_DESCRIPTORS
    with server.start(), contextlib.ExitStack() as stack:
        def connect() -> socket.socket:
            return stack.enter_context(socket.create_connection((server.host, server.client_port), timeout=PATIENCE))

        def send_incomplete_requests(count: int) -> None:
            for _ in range(count):
                connect().sendall(HALF_SAID[1])
                # The response shows that the gateway has accepted the earlier connections.
                assert http(server.endpoint + "/version")[0] == 200

        send_incomplete_requests(145)
        client = connect()
        send_incomplete_requests(5)
        client.sendall(b"GET /version HTTP/1.0\r\n\r\n")
        assert b" 200 " in client.recv(100)
