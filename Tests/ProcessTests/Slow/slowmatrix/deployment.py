"""A cluster and a client host under one slow condition.

The test prepares and observes from a further host, whose links stay fast. The first member is the leader when the measurement begins.
"""

import base64
import contextlib
import dataclasses
import http.client
import json
import os
import pathlib
import subprocess
import time
from collections.abc import Callable
from typing import TypeVar

from etcdtest import machine, paths
from etcdtest.certificates import Authority, Security
from etcdtest.server import Server
from etcdtest.slowdisk import slow_syncs_prefix
from etcdtest.slownetwork import Link, LinkedHost, SlowNetwork
from etcdtest.waiting import PATIENCE, until

T = TypeVar("T")
UPSTREAM_ETCDCTL = paths.REFERENCE.with_name("etcdctl")


@dataclasses.dataclass(frozen=True)
class Condition:
    peers: Link | None = None
    # One link between the client host and all members.
    clients: Link | None = None
    sync_seconds: float = 0
    processors: float = 0
    # The index of the only member that is slow. None: all members are.
    only: int | None = None
    size: int = 3
    # The heartbeat interval is a tenth of this timeout.
    election_seconds: int = 1
    tls: bool = False
    # The size of a large value, and of the data that a new member or a client loads.
    value_bytes: int = 1_000_000
    data_bytes: int = 2_000_000


class Deployment:
    """Its methods are called on a thread of `observer`."""

    def __init__(self, network: SlowNetwork, condition: Condition, is_upstream: bool) -> None:
        self.network = network
        self.condition = condition
        self.is_upstream = is_upstream
        self.etcd = paths.REFERENCE if is_upstream else paths.OURS
        self.hosts = [network.add_host() for _ in range(condition.size)]
        self.client = network.add_host()
        self.observer = network.add_host()
        self.security = self._security() if condition.tls else None
        self.members = [self._member(index) for index in range(condition.size)]
        self.leader, self.follower = self.members[0], self.members[-1]
        # Slow syncs also delay the preparation.
        self.deadline = time.monotonic() + 2 * PATIENCE
        self.began = 0.0
        self.bytes_before = 0

    # Members

    def _security(self) -> Security:
        authority = Authority(self.network.directory)
        return Security(authority, authority.issue("member", hosts=[f"10.9.0.{number}" for number in range(1, 10)]))

    def _is_slow(self, index: int) -> bool:
        is_added = index >= self.condition.size
        return self.condition.only in (None, index) or is_added

    def _member(self, index: int) -> Server:
        host, condition = self.hosts[index], self.condition
        timing = [f"--election-timeout={condition.election_seconds * 1000}", f"--heartbeat-interval={condition.election_seconds * 100}"]
        member = Server(self.etcd, name=f"m{index}", flags=timing, directory=host.directory, ports=(12379 + index, 2380),
                        security=self.security or False)
        if condition.processors and self._is_slow(index):
            host.stack.enter_context(machine.cpu_quota(member, condition.processors))
        if condition.sync_seconds and self._is_slow(index):
            member.prefix += slow_syncs_prefix(condition.sync_seconds)
        return host.place(member)

    def add_member(self) -> Server:
        """Returns a slow member that has not started, and that the cluster does not know yet."""
        self.hosts.append(self.network.add_host())
        self.members.append(self._member(len(self.members)))
        return self.members[-1]

    @property
    def initial_cluster(self) -> str:
        return "--initial-cluster=" + ",".join(f"{member.name}={member.peer_url}" for member in self.members)

    @property
    def endpoints(self) -> str:
        return ",".join(member.endpoint for member in self.members)

    def spawn(self, members: list[Server], *flags: str) -> None:
        for member in members:
            member.flags += [self.initial_cluster, *flags]
            member.spawn()

    def start(self, *flags: str) -> None:
        self.spawn(self.members, *flags)
        self.wait_writes(self.members)
        self.wait(self._first_member_leads, "the first member leads")
        # On a slow disk, the members are still saving the new term.
        self.wait_writes([self.follower])

    def _first_member_leads(self) -> bool:
        statuses = [self.call(member, "maintenance/status") for member in self.members]
        ids = [status["header"]["member_id"] for status in statuses]
        if statuses[0]["leader"] != ids[0]:
            self.call(self.members[ids.index(statuses[0]["leader"])], "maintenance/transfer-leadership", targetID=ids[0])
        return all(status["leader"] == ids[0] for status in statuses)

    # The measurement

    def slow_down(self) -> None:
        """Makes the links slow, and begins the measurement. The operation has `PATIENCE` seconds from now."""
        if self.condition.clients:
            self.network.link([self.client], self.hosts, self.condition.clients, shared=True)
        if self.condition.peers:
            self.network.link([host for index, host in enumerate(self.hosts) if self._is_slow(index)], self.hosts, self.condition.peers)
            # The condition is to be steady, so TCP gets time to adapt the open connections to it.
            time.sleep(1 + 3 * self.condition.peers.round_trip)
        self.began = time.monotonic()
        self.deadline = self.began + PATIENCE
        self.bytes_before = self.carried()

    def carried(self) -> int:
        """The bytes on the client's link if that is the slow one, and otherwise also those between the members."""
        with_client = self.network.carried([self.client], self.hosts) + self.network.carried(self.hosts, [self.client])
        return with_client if self.condition.clients else with_client + self.network.carried(self.hosts, self.hosts)

    @property
    def seconds_left(self) -> float:
        return max(0.1, self.deadline - time.monotonic())

    def wait(self, attempt: Callable[[], T], what: str) -> T:
        return until(attempt, what, self.seconds_left, pause=0.2)

    # Requests of the observer

    def request(self, url: str, body: dict | None = None) -> str:
        scheme, _, address, path = url.split("/", 3)
        if scheme == "https:":
            connection = http.client.HTTPSConnection(address, timeout=self.seconds_left, context=self.security.context)
        else:
            connection = http.client.HTTPConnection(address, timeout=self.seconds_left)
        text = None if body is None else json.dumps(body, default=lambda raw: base64.b64encode(raw).decode())
        with contextlib.closing(connection):
            connection.request("GET" if body is None else "POST", "/" + path, text)
            response = connection.getresponse()
            answer = response.read().decode()
        assert response.status == 200, answer
        return answer

    def call(self, member: Server, method: str, **fields: object) -> dict:
        return json.loads(self.request(f"{member.endpoint}/v3/{method}", fields))

    def local_value(self, member: Server, key: str) -> str | None:
        found = self.call(member, "kv/range", key=key.encode(), serializable=True).get("kvs")
        return base64.b64decode(found[0].get("value", "")).decode() if found else None

    def put(self, key: str, value: str, member: Server | None = None) -> int:
        """Repeats the put until it succeeds, and returns its revision."""
        member = member or self.leader
        answer = self.wait(lambda: self.call(member, "kv/put", key=key.encode(), value=value.encode()), f"a put at {member.name}")
        return int(answer["header"]["revision"])

    def wait_writes(self, members: list[Server]) -> None:
        for member in members:
            self.put("key", "value", member)

    def large_value(self) -> str:
        return os.urandom(self.condition.value_bytes // 2).hex()

    def fill(self) -> None:
        """Writes twenty values below /app, and then /app/last."""
        for number in range(20):
            self.put(f"/app/{number}", os.urandom(self.condition.data_bytes // 40).hex())
        self.put("/app/last", "first")

    def follow(self, copy: Callable[[], str | None]) -> None:
        """Waits until a client's copy of /app/last is loaded, and then until it follows a change."""
        self.wait(lambda: copy() == "first", "the client has loaded the data")
        self.put("/app/last", "second")
        self.wait(lambda: copy() == "second", "the client has the change")

    # Programs

    def trust(self, flag: str = "--cacert") -> list[str]:
        """The flag with which a client verifies the members, if they use TLS."""
        return [f"{flag}={self.security.authority.certificate}"] if self.security else []

    def etcdctl(self, proxy: str | None = None) -> "Etcdctl":
        """Connects from the client host to a follower. The client of a proxy is always upstream's, so that only the proxies differ."""
        if proxy:
            return Etcdctl(self, self.observer, UPSTREAM_ETCDCTL, proxy)
        return Etcdctl(self, self.client, UPSTREAM_ETCDCTL if self.is_upstream else paths.ETCDCTL, self.follower.endpoint)


class Etcdctl:
    def __init__(self, deployment: Deployment, host: LinkedHost, program: pathlib.Path, endpoint: str) -> None:
        self.deployment = deployment
        self.host = host
        trust = deployment.trust() if endpoint.startswith("https:") else []
        self.command = [str(program), f"--endpoints={endpoint}", f"--command-timeout={PATIENCE:.0f}s", *trust]

    def run(self, *words: str, stdin: str = "") -> str:
        """Repeats the command until it succeeds, and returns its output."""
        def attempt() -> subprocess.CompletedProcess:
            with open(self.host.directory / "etcdctl.log", "a") as log:
                return subprocess.run([*self.host.prefix, *self.command, *words], input=stdin, stdout=subprocess.PIPE, stderr=log, text=True,
                                      env={"PATH": os.environ["PATH"]}, cwd=self.host.directory, timeout=self.deployment.seconds_left, check=True)

        def failure() -> str:
            return f"etcdctl {words[0]}: {self.host.log('etcdctl').splitlines()[-1:]}"

        return until(attempt, failure, self.deployment.seconds_left, pause=0.5).stdout

    def spawn(self, name: str, *words: str) -> None:
        self.host.spawn(name, *self.command, *words)

    def wait_output(self, name: str, text: str, count: int = 1) -> None:
        self.deployment.wait(lambda: self.host.log(name).count(text) >= count, f"{name} prints {text[:20]!r}")
