"""A cluster of real processes on the loopback interface, with members of any kind, founded together or added one by one.

Nothing here depends on sleeping for a fixed time: every expected state is waited for, with a deadline that only a failing run
reaches.
"""

import contextlib
import os
import pathlib
import queue
import re
import shutil
import signal
import tempfile
import threading

import grpc

from . import paths
from .pair import answer, http
from .rpc import Client, watch
from .server import NotReady, Server, free_port
from .topology import static_bootstrap
from .waiting import PATIENCE, until

PROGRAMS = {"ours": paths.OURS, "earlier": paths.EARLIER, "3.5.16": paths.REFERENCE, "3.5.1": paths.ETCD_351}
# With `CLUSTER_OF=3.5.16`, the tests of our clusters run on the official etcd.
KIND = os.environ.get("CLUSTER_OF", "ours")
# A snapshot after every 50 entries, and too few entries in the log for a member that missed more.
SHORT_LOG = ["--snapshot-count", "50", "--experimental-snapshot-catchup-entries", "20"]
# A restarted member is reached at once, instead of after the second that a channel waits by default.
# `grpc.min_reconnect_backoff_ms` is left out: despite its name, it is the time after which an attempt to connect is given up.
RECONNECT = [("grpc.initial_reconnect_backoff_ms", 50), ("grpc.max_reconnect_backoff_ms", 200)]


def patiently(change):
    """Changes the member list. The change is refused while a member has been connected for less than five seconds, or while an
    added member is not known to have started."""
    def attempt():
        try:
            return change()
        except grpc.RpcError as error:
            if not any(text in error.details() for text in ("unhealthy cluster", "not enough started members")):
                raise Refused(error) from error
    try:
        return until(attempt, "a cluster that is healthy enough for a change of its members", pause=0.2)
    except Refused as refusal:
        raise refusal.args[0] from None


class Refused(BaseException):
    """Ends the waiting, because the change was refused for another reason."""


def wait_joinable(server: Server) -> None:
    """A new upstream member may serve for seconds before it decides the cluster's version. Until then, a member that joins it exits."""
    context = server.security.context if server.security else None
    until(lambda: "not_decided" not in http(server.endpoint + "/version", context=context)[2], server.log_tail)


class Member(Server):
    """One member. Its name, ports and directory stay the same after a restart."""

    def __init__(self, cluster, kind: str, name: str, host="127.0.0.1", security=None):
        super().__init__(
            PROGRAMS[kind], label=f"{name} ({kind})", name=name, directory=cluster.directory / name, host=host,
            flags=[*cluster.flags, *cluster.kind_flags.get(kind, [])], security=security)
        self.directory.mkdir(exist_ok=True)
        self.cluster, self.kind = cluster, kind
        self.initial_cluster, self.state = "", "new"
        self._client = self._id = None

    def founding_flags(self) -> list[str]:
        return static_bootstrap(self.initial_cluster, self.state, self.cluster.token)

    def __repr__(self):
        return self.label

    @property
    def client(self) -> Client:
        if self._client is None:
            self._client = self.connect()
        return self._client

    def connect(self) -> Client:
        """A further connection."""
        return Client(self.address, options=RECONNECT, credentials=self.security and self.security.credentials)

    def call(self, method: str, request=None, **fields):
        return self.client.call(method, request, **fields)

    def answer(self, method: str, **fields):
        """The reply or the error, as a value."""
        return answer(lambda: self.client.call(method, **fields))

    @property
    def id(self) -> int:
        if self._id is None:
            self._id = self.call("Status").header.member_id
        return self._id

    def put(self, key, value=b"", **fields):
        return self.call("Put", key=key, value=value, **fields)

    def get(self, key, **fields) -> bytes | None:
        found = self.call("Range", key=key, **fields).kvs
        return found[0].value if found else None

    @property
    def revision(self) -> int:
        """The revision that this member has applied."""
        return self.call("Range", key=b"\0", count_only=True, serializable=True).header.revision

    def metric(self, name: str) -> float:
        """The sum of a metric over all labels."""
        text = http(self.endpoint + "/metrics", context=self.security and self.security.context)[2]
        lines = [line for line in text.splitlines() if re.match(re.escape(name) + r"[{ ]", line)]
        return sum(float(line.rsplit(" ", 1)[1]) for line in lines)

    @property
    def snapshots_received(self) -> float:
        """The number of snapshots received by this process."""
        return self.metric("etcd_network_snapshot_receive_success")

    def forget(self) -> None:
        """Deletes the data directory, as if the disk were lost."""
        shutil.rmtree(self.data, ignore_errors=True)
        self._id = None

    def renew(self) -> None:
        """Gives the member new ports and an empty directory, before it was ever part of a cluster."""
        self.kill()
        self.client_port, self.peer_port = free_port(), free_port()
        self.drop_client()
        self.forget()

    def drop_client(self) -> None:
        if self._client is not None:
            self._client.close()
        self._client = None

    def close(self) -> None:
        if self.running():
            with contextlib.suppress(ProcessLookupError):
                self.resume()
        self.drop_client()
        super().close()


class Cluster:
    """`kinds` are the kinds of the founding members. `kind_flags` are flags that only one kind accepts. `secure` makes the TLS settings
    of a member from its name (certificates.Security)."""

    def __init__(self, kinds, *, flags=(), kind_flags=None, heartbeat=100, election=1000, token="cluster-of-a-test", secure=None):
        self.directory = pathlib.Path(tempfile.mkdtemp(prefix="etcd-cluster-"))
        self.token = token
        self.election_seconds = election / 1000
        self.flags = ["--heartbeat-interval", str(heartbeat), "--election-timeout", str(election), *flags]
        self.kind_flags = dict(kind_flags or {})
        self.numbers = 0
        self.secure = secure
        self.members = [self._made(kind) for kind in kinds]

    def _made(self, kind: str, host="127.0.0.1") -> Member:
        self.numbers += 1
        name = f"m{self.numbers}"
        return Member(self, kind, name, host, self.secure(name) if self.secure else None)

    # Starting

    def start(self) -> "Cluster":
        for last in (False, False, True):
            self.spawn()
            try:
                for member in self.members:
                    member.wait_ready()
                self.leader()
                return self
            except NotReady:
                clash = any("address already in use" in member.log().lower() for member in self.members)
                if last or not clash:
                    raise
                for member in self.members:
                    member.renew()
        return self

    def spawn(self) -> None:
        """Starts the founding members without waiting for the cluster."""
        text = ",".join(f"{member.name}={member.peer_url}" for member in self.members)
        for member in self.members:
            member.initial_cluster = text
            member.spawn()

    def join(self, kind: str, learner=False, wait=True, flags=()) -> Member:
        """Adds a member to the list and starts it with an empty directory."""
        member = self.announce(kind, learner)
        member.flags += flags
        member.spawn()
        if wait:
            member.wait_ready()
        return member

    def announce(self, kind: str, learner=False) -> Member:
        """Adds a member to the list, but does not start it."""
        if self.any().kind != "ours":
            wait_joinable(self.any())
        member = self._made(kind)
        added = patiently(lambda: self.any().call("MemberAdd", peerURLs=[member.peer_url], isLearner=learner))
        member.initial_cluster = ",".join(
            f"{one.name or member.name}={url}" for one in added.members for url in one.peerURLs)
        member.state = "existing"
        member._id = added.member.ID
        self.members.append(member)
        return member

    def remove(self, member: Member) -> None:
        through, identity = self.others(member)[0], member.id
        patiently(lambda: through.call("MemberRemove", ID=identity))
        self.members.remove(member)

    # Looking

    def running(self) -> list[Member]:
        return [member for member in self.members if member.running()]

    def any(self) -> Member:
        return self.running()[0]

    def others(self, *without: Member) -> list[Member]:
        return [member for member in self.running() if member not in without]

    def leader(self, among=None, other_than: Member | None = None) -> Member:
        """The member that all members in `among` (default: all that run) consider the leader."""
        def agreed():
            asked = list(among or self.running())
            leaders = {member.call("Status", timeout=5).leader for member in asked}
            if len(leaders) != 1 or 0 in leaders:
                return None
            found = next((member for member in asked if member.id in leaders), None)
            return None if found is other_than else found
        return until(agreed, lambda: f"a leader of {self.members}:\n{self.tails()}")

    def term(self, among=None) -> int:
        """The highest term of the members in `among` (default: all that run)."""
        return max(member.call("Status").raftTerm for member in among or self.running())

    def followers(self) -> list[Member]:
        leader = self.leader()
        return [member for member in self.running() if member is not leader]

    def move_leader(self, to: Member) -> None:
        """Makes `to` the leader, even if another election happens meanwhile."""
        def leads():
            leader = self.leader()
            if leader is to:
                return True
            leader.call("MoveLeader", targetID=to.id, timeout=20)
            return self.leader() is to
        until(leads, lambda: f"{to} leads:\n{self.tails()}")

    def wait_health(self, among=None) -> None:
        """Waits until every running member answers a linearizable read."""
        for member in among or self.running():
            until(lambda: member.call("Range", key=b"\0", timeout=10), lambda: f"health of {member}:\n{member.log_tail()}")

    def check_serving(self) -> None:
        """Every member becomes ready and takes a write, and all hold the same data."""
        for member in self.members:
            member.wait_ready()
        self.leader()
        for member in self.members:
            member.put(member.name.encode(), b"1")
        self.same_hash()

    def same_hash(self, among=None) -> int:
        """Checks that every running member has the same history. Returns the revision at which they were compared."""
        members = list(among or self.running())
        revision = until(lambda: members[0].call("Range", key=b"\0", count_only=True, timeout=10), "a linearizable read").header.revision
        for member in members:
            until(lambda: member.revision >= revision, lambda: f"revision {revision} at {member}, which has {member.revision}:\n{self.tails()}")

        def hashes(at: int) -> dict:
            answers = {str(member): member.call("HashKV", revision=at) for member in members}
            return {name: (one.hash, (one.compact_revision, at or one.hash_revision or one.header.revision)) for name, one in answers.items()}

        # A hash starts at the last compaction, and each member compacts when it applies the request. At the revision of a compaction, a member may
        # answer with the hash that it has remembered, which starts at the compaction before. It never does so for revision 0, the newest.
        def comparable():
            return next((found for found in map(hashes, (revision, 0)) if len({span for _, span in found.values()}) == 1), None)
        found = until(comparable, lambda: f"equal compact revisions: {hashes(revision)}")
        assert len(set(found.values())) == 1, f"hashes at revision {revision} differ: {found}"
        return revision

    def tails(self, lines=5) -> str:
        return "\n".join(f"--- {member}, {'runs' if member.running() else 'ended'}\n{member.log_tail(lines)}"
                         for member in self.members if member.log_path.exists())

    # Ending

    def stop(self) -> None:
        for member in self.running():
            member.resume()
            member.signal(signal.SIGTERM)
        for member in self.members:
            if member.process:
                member.wait_exit()

    def close(self, keep_logs: pathlib.Path | None = None) -> None:
        for member in self.members:
            member.close()
        if keep_logs:
            for log in self.directory.glob("*/log"):
                keep_logs.mkdir(parents=True, exist_ok=True)
                shutil.copy(log, keep_logs / f"{log.parent.name}.log")
        shutil.rmtree(self.directory, ignore_errors=True)

    def __enter__(self) -> "Cluster":
        return self

    def __exit__(self, *_) -> None:
        self.close()


class Watching:
    """A watch on all keys at one member, which is resumed when the member is back.

    A test that compacts must stay below `revision`. Otherwise the member cancels the watch, and `wait` fails with that reason."""

    def __init__(self, member: Member, start=0):
        self.member, self.start = member, start
        # Revision -> its events, and the revisions in the order in which they were received.
        self.events: dict[int, list] = {}
        self.order: list[int] = []
        self.cancellation = ""
        self.closing = threading.Event()
        self.created = threading.Event()
        self.call = None
        self.thread = threading.Thread(target=self._read, daemon=True)
        self.thread.start()
        assert self.created.wait(PATIENCE)

    @property
    def revision(self) -> int:
        """The last revision that was received, or 0."""
        return self.order[-1] if self.order else 0

    def _read(self) -> None:
        client = self.member.connect()
        while not self.closing.is_set() and not self.cancellation:
            requests = queue.Queue()
            first = self.order[-1] + 1 if self.order else self.start
            requests.put(watch.WatchRequest(create_request=watch.WatchCreateRequest(key=b"\0", range_end=b"\0", start_revision=first)))
            self.call = client.stream_stream("/etcdserverpb.Watch/Watch", watch.WatchRequest, watch.WatchResponse)(iter(requests.get, None))
            with contextlib.suppress(grpc.RpcError):
                for response in self.call:
                    if response.created and not response.canceled and not self.order and not self.start:
                        self.start = response.header.revision + 1
                    self.created.set()
                    if self.closing.is_set() or self._goes_back(response):
                        break
                    if response.canceled:
                        self.cancellation = response.cancel_reason or f"compacted at revision {response.compact_revision}"
                        break
                    self._take(response)
            self.call.cancel()
            requests.put(None)
            self.closing.wait(0.05)
        client.close()

    def _goes_back(self, response) -> bool:
        """3.5.1 sends an open watch its past events again when it installs a snapshot, or cancels it if they are compacted (etcd #15271).
        A new watch then goes on from the next revision. No other kind of member may do this."""
        if getattr(self.member, "kind", None) != "3.5.1":
            return False
        back_to = response.events[0].kv.mod_revision if response.events else response.compact_revision
        return 0 < back_to <= self.revision

    def _take(self, response) -> None:
        for event in response.events:
            revision = event.kv.mod_revision
            if not self.order or self.order[-1] != revision:
                self.order.append(revision)
            self.events.setdefault(revision, []).append(
                (event.type, event.kv.key, event.kv.value, event.kv.create_revision, event.kv.version, event.kv.lease))

    def wait(self, revision) -> None:
        until(lambda: self.revision >= revision or self.cancellation,
              lambda: f"events up to {revision} at {self.member}, there are {self.order[-3:]}")
        assert not self.cancellation, f"{self.member} cancelled the watch after revision {self.revision}: {self.cancellation}"

    def close(self) -> None:
        self.closing.set()
        self.call.cancel()
        self.thread.join(PATIENCE)


class Writer(threading.Thread):
    """Puts keys continuously, one at a time, at any running member, and records what was acknowledged."""

    def __init__(self, cluster: Cluster, name="w", pause=0.0):
        super().__init__(daemon=True)
        self.cluster, self.name, self.pause = cluster, name, pause
        self.acknowledged: dict[bytes, int] = {}
        self.stopping = threading.Event()
        self.start()

    def run(self) -> None:
        number = 0
        clients = {}
        while not self.stopping.is_set():
            members = self.cluster.members
            member = members[number % len(members)]
            number += 1
            client = clients.get(member.address) or clients.setdefault(member.address, member.connect())
            key = f"{self.name}/{number:07}".encode()
            with contextlib.suppress(grpc.RpcError):
                self.acknowledged[key] = client.call("Put", key=key, value=b"%d" % number, timeout=3).header.revision
            self.stopping.wait(self.pause)
        for client in clients.values():
            client.close()

    def wait_for(self, more: int) -> None:
        """Waits until this many more puts are acknowledged."""
        goal = len(self.acknowledged) + more
        until(lambda: len(self.acknowledged) >= goal, lambda: f"{more} more puts:\n{self.cluster.tails()}")

    def stop(self) -> None:
        self.stopping.set()
        self.join(PATIENCE)
        assert not self.is_alive()

    def check(self, member: Member) -> None:
        """Checks that every acknowledged put exists at the revision of its answer."""
        there = {
            row.key: row.mod_revision
            for row in member.call("Range", key=self.name.encode() + b"/", range_end=self.name.encode() + b"0", keys_only=True).kvs}
        lost = {key: revision for key, revision in self.acknowledged.items() if there.get(key) != revision}
        assert not lost, f"{len(lost)} acknowledged puts are lost or moved at {member}, such as {dict(list(lost.items())[:5])}"
