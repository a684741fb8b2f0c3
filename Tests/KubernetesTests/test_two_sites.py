"""A real kube-apiserver with the addresses of two sites goes on through a planned move, a takeover and the way back. `-s` shows its times."""

import concurrent.futures
import contextlib
import http.client
import itertools
import json
import re
import threading
import time
from collections.abc import Callable, Iterator

import pytest
from kubeapi import NAMESPACE, OBJECTS, APIServer, Object

from etcdtest.cluster import Member
from etcdtest.pair import http as fetch
from etcdtest.partition import Network
from etcdtest.sites import Sites, wait_shut_out
from etcdtest.waiting import PATIENCE, until

# Each has its own cache, and its own connections to the members.
FOLDERS = ("configmaps", "secrets", "example.com/widgets")
BEFORE = {"changed": "before", "deleted": "before"}
LOST = {"changed": "lost", "created": "lost"}
# While some members cannot answer, a request that goes to one of them is given up after this time.
SOON = "timeout=1s"


def collection(folder: str) -> str:
    return OBJECTS[folder][0]


def marked(folder: str, name: str, mark: str) -> Object:
    return OBJECTS[folder][1] | {"metadata": {"name": name, "labels": {"mark": mark}}}


def by_name(things: list[Object]) -> dict[str, Object]:
    return {thing["metadata"]["name"]: thing for thing in things}


def versions(things: dict[str, Object]) -> dict[str, int]:
    return {name: int(thing["metadata"]["resourceVersion"]) for name, thing in things.items()}


def marks(things: dict[str, Object]) -> dict[str, str]:
    return {name: thing["metadata"]["labels"]["mark"] for name, thing in things.items() if name in BEFORE | LOST}


def listed(server: APIServer, folder: str, query: str = "") -> dict[str, Object]:
    status, answer = server.call("GET", f"{collection(folder)}?{SOON}&{query}")
    assert status == 200, answer
    return by_name(answer["items"])


def cached(server: APIServer, folder: str) -> dict[str, Object]:
    return listed(server, folder, "resourceVersion=0")


def stored(member: Member, folder: str) -> dict[str, int]:
    prefix = f"/registry/{folder}/{NAMESPACE}/".encode()
    return {row.key.removeprefix(prefix).decode(): row.mod_revision for row in member.call("Range", key=prefix, range_end=prefix[:-1] + b"0").kvs}


def wait_caches(server: APIServer, member: Member) -> None:
    def is_right(folder: str) -> bool:
        assert versions(cached(server, folder)) == stored(member, folder)
        return True

    for folder in FOLDERS:
        until(lambda folder=folder: is_right(folder), f"the cache of {folder} to have what {member} has")


def check_lists(server: APIServer, member: Member) -> None:
    wait_caches(server, member)
    for folder in FOLDERS:
        consistent = until(lambda folder=folder: listed(server, folder), f"a consistent list of {folder}")
        assert consistent == cached(server, folder) and versions(consistent) == stored(member, folder)
        assert marks(consistent) == BEFORE


class Mirror(threading.Thread):
    """A client that lists once, and then follows one watch."""

    def __init__(self, server: APIServer, folder: str):
        super().__init__(daemon=True)
        status, answer = server.call("GET", collection(folder))
        assert status == 200, answer
        self.folder, self.versions, self.ending = folder, versions(by_name(answer["items"])), ""
        self.events = server.open("GET", f"{collection(folder)}?watch=1&resourceVersion={answer['metadata']['resourceVersion']}", timeout=None)
        self.start()

    def run(self) -> None:
        # The connection breaks when the test kills the server.
        with self.events, contextlib.suppress(OSError, http.client.HTTPException):
            for event in map(json.loads, self.events):
                if event["type"] == "ERROR":
                    self.ending = event["object"]["message"]
                    return
                changed = versions(by_name([event["object"]]))
                kept = {name: version for name, version in self.versions.items() if name not in changed}
                self.versions = kept if event["type"] == "DELETED" else kept | changed
            self.ending = "closed by the server"

    def wait(self, member: Member) -> str:
        """Waits until it has what `member` has, or its watch has ended. Returns how it has ended, if it has."""
        until(lambda: self.ending or self.versions == stored(member, self.folder),
              lambda: f"the watch of {self.folder}, with {self.versions}, to end or to have {stored(member, self.folder)}")
        return self.ending


class Writer(threading.Thread):
    """Creates, changes and deletes objects until its block ends, and repeats no request. All must succeed."""

    names = (f"written-{number}" for number in itertools.count())

    def __init__(self, server: APIServer):
        super().__init__(daemon=True)
        self.server, self.rounds, self.errors, self.stopping = server, 0, [], threading.Event()

    def run(self) -> None:
        while not self.stopping.is_set() and not self.errors:
            name = next(self.names)
            for folder in FOLDERS:
                path = f"{collection(folder)}/{name}"
                created = self.call("POST", collection(folder), marked(folder, name, "first"))
                if "metadata" in created:
                    self.call("PUT", path, created | {"metadata": created["metadata"] | {"labels": {"mark": "second"}}})
                # Some stay, so that a cache that misses events has a wrong list.
                if self.rounds % 5:
                    self.call("DELETE", path)
            self.rounds += 1

    def call(self, method: str, path: str, body: Object | None = None) -> Object:
        status, answer = self.server.call(method, path, body)
        if status not in (200, 201):
            self.errors.append((method, path, status, answer))
        return answer

    def wait(self, condition: Callable[[], object], what: str) -> None:
        until(lambda: self.errors or condition(), what, 2 * PATIENCE)
        assert self.errors == []

    def wait_rounds(self) -> None:
        goal = self.rounds + 6
        self.wait(lambda: self.rounds >= goal, "more writes")

    def __enter__(self) -> "Writer":
        self.start()
        self.wait_rounds()
        return self

    def __exit__(self, failure, *_) -> None:
        try:
            if not failure:
                self.wait_rounds()
        finally:
            self.stopping.set()
            self.join(PATIENCE)
        assert failure or (self.errors, self.is_alive()) == ([], False)


@pytest.fixture
def sites(clusters) -> Iterator[Sites]:
    with contextlib.closing(Network(6)) as network:
        cluster = clusters("ours", "ours", "ours", start=False)
        yield Sites(cluster, network=network).start()
        for member in cluster.members:
            member.close()


@pytest.fixture
def server(sites, tmp_path) -> Iterator[APIServer]:
    with contextlib.closing(APIServer(sites.cluster.members, tmp_path, is_hardened=False)) as server:
        server.fill()
        for folder, (name, mark) in itertools.product(FOLDERS, BEFORE.items()):
            server.create(collection(folder), marked(folder, name, mark))
        yield server


def write_what_will_be_lost(server: APIServer, old: Member, folder: str) -> None:
    """A request fails if it goes to the standby, which has no leader. So it is repeated until the old site has the change."""
    def repeat(method: str, path: str, body: Object | None, is_done: Callable[[dict[str, int]], bool]) -> None:
        until(lambda: server.call(method, f"{collection(folder)}{path}?{SOON}", body) and is_done(stored(old, folder)), f"{method} of {folder}")

    version = stored(old, folder)["changed"]
    changed = marked(folder, "changed", "lost")
    changed["metadata"]["resourceVersion"] = str(version)
    repeat("POST", "", marked(folder, "created", "lost"), lambda keys: "created" in keys)
    repeat("PUT", "/changed", changed, lambda keys: keys["changed"] > version)
    repeat("DELETE", "/deleted", None, lambda keys: "deleted" not in keys)


def wait_first_write(server: APIServer) -> None:
    """Of a kind whose cache is not looked at: those must become right without a write."""
    account = {"apiVersion": "v1", "kind": "ServiceAccount", "metadata": {"generateName": "probe-"}}
    until(lambda: server.call("POST", f"/api/v1/namespaces/{NAMESPACE}/serviceaccounts?{SOON}", account)[0] == 201, "a write")


def wait_dead_connections_are_closed(server: APIServer, members: int) -> None:
    """The server finds that an idle connection is dead only by using it, and cannot repeat a write that went there. It uses all in turn."""
    for folder in FOLDERS:
        path = f"{collection(folder)}/changed?{SOON}"
        until(lambda path=path: all(server.call("GET", path)[0] == 200 for _ in range(3 * members)), f"reads of {folder} without a failure")


def refused_writes(member: Member) -> float:
    counts = re.findall(r'^grpc_server_handled_total{(.*grpc_method="Txn".*)} (\S+)$', fetch(member.endpoint + "/metrics")[2], re.M)
    return sum(float(count) for labels, count in counts if 'grpc_code="OK"' not in labels)


@pytest.mark.parametrize("is_silent", [False, True], ids=["processes-dead", "packets-dropped"])
def test_the_api_server_goes_on_and_its_caches_forget_the_lost_writes(sites, server, tmp_path, is_silent):
    old, new = sites.west, sites.east
    mirrors = [Mirror(server, folder) for folder in FOLDERS]
    with Writer(server):
        sites.ctl(sites.cluster.members, "site", "move", "west", "--command-timeout=60s")
    assert sites.voters(old[0]) == set(old)
    check_lists(server, old[0])
    assert [mirror.wait(old[0]) for mirror in mirrors] == [""] * len(FOLDERS)

    sites.settle()
    before = {folder: stored(new[0], folder) for folder in FOLDERS}
    sites.cut()
    # Until a standby refuses requests, it keeps writes for the next leader, and those would not be lost.
    for member in new:
        until(lambda member=member: "no leader" in str(member.answer("Range", key=b"k", timeout=1)), f"{member} to refuse requests")
    for folder in FOLDERS:
        write_what_will_be_lost(server, old[0], folder)
    wait_caches(server, old[0])
    assert [marks(cached(server, folder)) for folder in FOLDERS] == [LOST] * len(FOLDERS)
    # A cache that has had to list again has ended its watches. So these are the ones that are open during the takeover.
    mirrors += [until(lambda folder=folder: Mirror(server, folder), f"a watch of {folder}") for folder in FOLDERS]
    assert [mirror.wait(old[0]) for mirror in mirrors[len(FOLDERS):]] == [""] * len(FOLDERS)

    for member in old:
        member.freeze()
        if is_silent:
            sites.network.part(sites.network.machine, member)
    for member in old:
        member.kill()
    began = time.monotonic()
    sites.take_over(sites.cluster.members, "east")
    taken_over = time.monotonic() - began

    def seconds_until(wait: Callable[..., None], *arguments) -> float:
        wait(*arguments)
        return time.monotonic() - began

    with concurrent.futures.ThreadPoolExecutor() as pool:
        written, right = pool.submit(seconds_until, wait_first_write, server), pool.submit(seconds_until, wait_caches, server, new[0])
    print(f"\nfrom the start of the takeover: its end {taken_over:.1f} s, first write {written.result():.1f} s, right caches {right.result():.1f} s")
    assert {folder: stored(new[0], folder) for folder in FOLDERS} == before
    check_lists(server, new[0])
    print("watches:", [mirror.wait(new[0]) or "open and right" for mirror in mirrors])
    print(f"no read fails any more: {seconds_until(wait_dead_connections_are_closed, server, len(sites.cluster.members)):.1f} s")

    mirrors = [Mirror(server, folder) for folder in FOLDERS]
    with Writer(server) as writer:
        sites.network.heal()
        for member in old:
            member.spawn()
        wait_shut_out(*old)
        # The server waits longer and longer before it dials a lost member again.
        refused = {member: refused_writes(member) for member in old}
        writer.wait(lambda: all(refused_writes(member) > refused[member] for member in old), "a write at each member that is shut out")
    check_lists(server, new[0])

    output = tmp_path / "lost.json"
    assert "Rejoined: m4, m5, m6" in sites.rejoin(sites.cluster.members, output)
    saved, deleted = {entry["key"] for entry in json.loads(output.read_text())["keys"]}, (tmp_path / "lost.json.deleted").read_text().split()
    for folder in FOLDERS:
        assert {f"/registry/{folder}/{NAMESPACE}/{name}" for name in LOST} <= saved and f"/registry/{folder}/{NAMESPACE}/deleted" in deleted
    with Writer(server):
        sites.settle()
    check_lists(server, old[0])
    assert [mirror.wait(old[0]) for mirror in mirrors] == [""] * len(FOLDERS)
    assert server.process.poll() is None
    until(lambda: server.call("GET", "/readyz")[0] == 200, "the server to be ready")
