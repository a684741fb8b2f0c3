"""Sends every request to two servers, the reference and ours, and requires equal answers."""

import contextlib
import dataclasses
import os
import socket
import ssl
import urllib.request
import urllib.error

import grpc

from . import paths
from .canonical import Renaming, canonical
from .rpc import UNARY, Client
from .server import Server
from .through import THROUGH, Proxied
from .waiting import PATIENCE, until

# For servers that get users. If a periodic commit comes between two changes of users, etcd 3.5 can later read an outdated row from its buffer, and
# refuse root. With a commit for each change, its answers do not depend on time.
WITH_USERS = ["--bcrypt-cost=4", "--backend-batch-limit=1"]


@dataclasses.dataclass
class Answer:
    """The answer of one server: a message, or a status code with its text."""

    reply: object = None
    code: str = "OK"
    details: str = ""

    def plain(self, names: Renaming, ignore=frozenset()):
        if self.code != "OK":
            return {"code": self.code, "details": names.text(self.details)}
        return canonical(self.reply, names, ignore)


def answer(function) -> Answer:
    try:
        return Answer(reply=function())
    except grpc.RpcError as error:
        return Answer(code=error.code().name, details=error.details())


class Lease:
    """A lease whose id each server chose itself."""

    def __init__(self, reference: int, ours: int):
        self.ids = {"reference": reference, "ours": ours}


class Side:
    """`variables` are for every etcdctl that asks this side."""

    def __init__(self, label: str, server: Server, variables=None):
        self.label = label
        self.server = server
        self.variables = dict(variables or {})
        self.client = Client(server.address, credentials=server.security and server.security.credentials)
        self.names = Renaming()
        self.names.texts = [(server.endpoint, "<client url>"), (server.peer_url, "<peer url>")]

    def resolve(self, value):
        return value.ids[self.label] if isinstance(value, Lease) else value

    def close(self) -> None:
        self.client.close()
        self.server.close()


class Difference(AssertionError):
    pass


class Compared:
    """Two sides, first the reference, whose answers must be equal."""

    def __init__(self):
        self.sides: list = []
        # Everything compared so far, for the report of a difference.
        self.trail: list[str] = []

    @property
    def reference(self):
        return self.sides[0]

    @property
    def ours(self):
        return self.sides[1]

    def each(self, function) -> list:
        return [function(side) for side in self.sides]

    def same(self, what: str, reference, ours) -> None:
        self.trail.append(what)
        if reference != ours:
            trail = "\n  ".join(self.trail[-12:])
            raise Difference(f"{what}\n  reference: {reference}\n  ours:      {ours}\nafter\n  {trail}")


class Pair(Compared):
    """`security` is that of both servers, as in `Server`. With `as_root` they have authentication on, and all clients are `root`: by the name in
    the client certificate of `security`, and etcdctl by its password."""

    def __init__(self, flags=(), ours_flags=(), reference=None, ours=None, security=None, as_root=False):
        super().__init__()
        self.security, self.as_root = security, as_root
        self.flags = [*flags, *(WITH_USERS if as_root else [])]
        self.ours_flags = list(ours_flags)
        self.programs = {"reference": reference or paths.REFERENCE, "ours": ours or paths.OURS}
        # True if the servers' histories differ in what each chose (lease ids, the order of simultaneous calls). Then their hashes
        # differ too.
        self.own_ids = False

    def start(self) -> "Pair":
        servers = [
            Server(self.programs["reference"], label="reference", flags=self.flags, security=self.security),
            (Proxied if THROUGH else Server)(self.programs["ours"], label="ours", flags=[*self.flags, *self.ours_flags], security=self.security),
        ]
        try:
            for server in servers:
                server.spawn()
            for server in servers:
                server.wait_ready()
        except BaseException:
            for server in servers:
                server.close()
            raise
        self.own_ids = False
        self.sides = [Side(server.label, server, {"ETCDCTL_USER": "root:pw"} if self.as_root else None) for server in servers]
        if self.as_root:
            for side in self.sides:
                for method, fields in (("UserAdd", {"name": "root", "password": "pw"}), ("UserGrantRole", {"user": "root", "role": "root"}), ("AuthEnable", {})):
                    side.client.call(method, **fields)
        return self

    def close(self) -> None:
        for side in self.sides:
            side.close()
        self.sides = []

    def restart_fresh(self) -> None:
        self.close()
        self.start()

    # Comparing.

    def call(self, method: str, ignore=(), metadata=None, timeout=PATIENCE, **fields):
        """Sends one unary request to both servers. Returns the reference's Answer, after ours was found to be equal."""
        answers = self.answers(method, metadata=metadata, timeout=timeout, **fields)
        self.compare(method, fields, answers, ignore)
        return answers[0]

    def answers(self, method: str, metadata=None, timeout=PATIENCE, **fields) -> list[Answer]:
        """`metadata` may be a function of the side."""
        def ask(side):
            request = UNARY[method][1](**{k: side.resolve(v) for k, v in fields.items()})
            own = metadata(side) if callable(metadata) else metadata
            return answer(lambda: side.client.call(method, request, timeout=timeout, metadata=own))
        return self.each(ask)

    def compare(self, method, fields, answers, ignore=()) -> None:
        ignore = frozenset(ignore)
        described = ", ".join(f"{k}={_short(v)}" for k, v in fields.items())
        plain = [a.plain(s.names, ignore) for s, a in zip(self.sides, answers)]
        self.same(f"{method}({described})", *plain)

    def ok(self, method: str, **fields):
        """Like `call`; the answer must not be an error."""
        got = self.call(method, **fields)
        assert got.code == "OK", f"{method} failed on both: {got.code} {got.details}"
        return got.reply

    def fails(self, code: str, details: str, method: str, **fields) -> None:
        """Like `call`; both must answer with this error."""
        got = self.call(method, **fields)
        assert (got.code, got.details) == (code, details), f"{method}: {got}"

    def raw(self, path: str, body: bytes, metadata=None) -> Answer:
        answers = self.each(lambda side: answer(lambda: side.client.raw(path, body, metadata=metadata)))
        self.same(f"raw {path} {body[:40]!r}", *[
            {"code": a.code, "details": a.details} for a in answers])
        return answers[0]

    # Short names for the tests.

    def put(self, key, value=b"", **options):
        return self.ok("Put", key=key, value=value, **options)

    def range(self, key, range_end=b"", **options):
        return self.ok("Range", key=key, range_end=range_end, **options)

    def delete(self, key, range_end=b"", **options):
        return self.ok("DeleteRange", key=key, range_end=range_end, **options)

    def txn(self, compare=(), success=(), failure=()):
        return self.ok("Txn", compare=list(compare), success=list(success), failure=list(failure))

    def grant(self, ttl: int) -> Lease:
        """A lease whose id each server chooses. The answers are compared without that id."""
        answers = self.answers("LeaseGrant", TTL=ttl)
        self.own_ids = True
        name = f"<lease {len(self.reference.names.leases)}>"
        for side, got in zip(self.sides, answers):
            assert got.code == "OK", f"LeaseGrant: {side.label}: {got}"
            assert got.reply.ID > 0
            side.names.leases[got.reply.ID] = name
        self.compare("LeaseGrant", {"TTL": ttl}, answers)
        return Lease(answers[0].reply.ID, answers[1].reply.ID)

    @property
    def revision(self) -> int:
        replies = self.each(lambda side: side.client.call("Range", key=b"\0", count_only=True).header.revision)
        self.same("revision", *replies)
        return replies[0]

    def in_step(self) -> bool:
        try:
            replies = self.each(lambda side: side.client.call("Range", key=b"\0", count_only=True).header.revision)
        except grpc.RpcError:
            return False
        return replies[0] == replies[1]

    def same_hash(self) -> None:
        """The complete histories must be equal, byte for byte, whatever answers a test has compared.

        A hash at the revision of a compaction contains the earlier compaction only when the later one is done, so it is requested
        until then.
        """
        def alike():
            plain = [a.plain(s.names, frozenset(("hash_revision",)))
                     for s, a in zip(self.sides, self.answers("HashKV", revision=self.revision))]
            return plain[0] == plain[1]
        with contextlib.suppress(AssertionError):
            until(alike, "the same hash", deadline=20)
        self.call("HashKV", revision=self.revision, ignore=("hash_revision",))

    def clean(self) -> None:
        """Deletes all keys, leases and alarms before each test. Restarts both servers if their histories differ."""
        self.trail = []
        if not self.sides:
            self.start()
        if not self.in_step():
            self.restart_fresh()
        self.call("DeleteRange", key=b"\0", range_end=b"\0")
        for side in self.sides:
            for held in side.client.call("LeaseLeases").leases:
                side.client.call("LeaseRevoke", ID=held.ID)
            side.names.leases.clear()
        self.trail = []

    def http(self, path: str, method="GET", body=None, headers=None) -> list[tuple[int, dict, str]]:
        return self.each(lambda side: http(side.server.endpoint + path, method, body, headers, context_of(side.server)))


def context_of(server: Server) -> ssl.SSLContext | None:
    """For HTTP requests to this server."""
    return server.security and server.security.context


def connect(server: Server) -> socket.socket:
    """A connection for HTTP/1."""
    plain = socket.create_connection((server.host, server.client_port), timeout=PATIENCE)
    return server.security.context.wrap_socket(plain, server_hostname=server.host) if server.security else plain


def http(url: str, method="GET", body=None, headers=None, context: ssl.SSLContext | None = None) -> tuple[int, dict, str]:
    """`context` is for https; the default is that of servers without a `security` of their own."""
    if context is None and url.startswith("https:"):
        context = Server.default_security.context
    request = urllib.request.Request(url, data=body, method=method, headers=headers or {})
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}), urllib.request.HTTPSHandler(context=context))
    try:
        with opener.open(request, timeout=PATIENCE) as response:
            return response.status, dict(response.headers), response.read().decode()
    except urllib.error.HTTPError as error:
        return error.code, dict(error.headers), error.read().decode()


def _short(value) -> str:
    text = repr(value) if not hasattr(value, "DESCRIPTOR") else str(value).replace("\n", " ")
    if isinstance(value, (list, tuple)):
        text = "[" + "; ".join(str(v).replace("\n", " ") for v in value) + "]"
    return text if len(text) <= 400 else text[:400] + "…"


SEED = int(os.environ.get("SEED") or int.from_bytes(os.urandom(4), "big"))
