"""A client's connection to a member or a proxy, with its login, over gRPC and over HTTP."""

import base64
import contextlib
import http.client
import json
import traceback
from collections.abc import Callable, Iterator
from typing import TYPE_CHECKING, Any

import grpc

from etcdtest.cluster import RECONNECT
from etcdtest.rpc import Client, lease, maintenance, watch
from etcdtest.server import Server
from etcdtest.sites import SHUT_OUT

from .machine import Machine
from .record import Record, Write, new_key, value_of
from .verdict import Rule

if TYPE_CHECKING:
    from .world import World

STALE_TOKEN = ("invalid auth token", "revision of auth store is old", "user name is empty")


class Failed(Exception):
    """A call has failed. Its text has the status and the reason."""


def b64(data: bytes) -> str:
    return base64.b64encode(data).decode()


class Session:
    """It is the user root, and logs in again when its token is refused. Every write that it makes goes into the world's record."""

    def __init__(self, world: "World", server: Server) -> None:
        self.world, self.server = world, server
        self.client = Client(server.address, options=RECONNECT, credentials=world.client_security and world.client_security.credentials)
        self.token = world.token

    def __enter__(self) -> "Session":
        return self

    def __exit__(self, *_: object) -> None:
        self.client.close()

    def _logged_in(self, call: Callable[[list], Any], timeout: float) -> Any:
        try:
            return call([("token", self.token)] if self.token else [])
        except (grpc.RpcError, Failed) as error:
            if not any(text in str(error) for text in STALE_TOKEN):
                raise
        self.world.token = self.token = self._new_token(timeout)
        return call([("token", self.token)])

    def _new_token(self, timeout: float) -> str:
        """A learner gives out no tokens, and does not know those from before its start. A standby serves all calls."""
        is_spare = not self.world.shape.sites and self.server in self.world.listed and self.server not in self.world.voters
        if is_spare and self.world.healthy_voters:
            with Session(self.world, self.world.healthy_voters[0]) as voter:
                return voter._new_token(timeout)
        return self.client.call("Authenticate", name="root", password="root", timeout=timeout).token

    @contextlib.contextmanager
    def _failures(self) -> Iterator[None]:
        try:
            yield
        except grpc.RpcError as error:
            raise Failed(f"{error.code().name}: {error.details()}") from None

    @contextlib.contextmanager
    def _shut_out_rule(self) -> Iterator[None]:
        """Rule 8. The member's kept folders show whether it has rejoined since it said that it is shut out."""
        if not (isinstance(machine := self.server, Machine) and machine.site):
            yield
            return
        said, folders = machine.shut_out_with, len(machine.kept_folders)
        try:
            yield
        except Failed as error:
            if SHUT_OUT in str(error) and (machine.shut_out_with is None or machine.shut_out_with < folders):
                machine.shut_out_with = folders
                self.world.verdict.note(f"{machine} says that it is shut out")
            raise
        if said == len(machine.kept_folders):
            self.world.verdict.violate(Rule.SHUT_OUT, f"{machine} answers before it has rejoined", "".join(traceback.format_stack(limit=6)))

    def _run(self, call: Callable[[list], Any], timeout: float, is_client_call: bool = True) -> Any:
        with self._shut_out_rule() if is_client_call else contextlib.nullcontext(), self._failures():
            return self._logged_in(call, timeout)

    def call(self, method: str, timeout: float, **fields: Any) -> Any:
        return self._run(lambda login: self.client.call(method, timeout=timeout, metadata=login, **fields), timeout)

    def call_as(self, token: str, method: str, timeout: float, **fields: Any) -> Any:
        with self._failures():
            return self.client.call(method, timeout=timeout, metadata=[("token", token)] if token else [], **fields)

    def put(self, timeout: float) -> Write:
        record, key = self.world.record, new_key()
        header = self.call("Put", timeout, key=key, value=value_of(key)).header
        return self._acknowledged(record, key, header.revision, header.member_id)

    def put_json(self, timeout: float) -> Write:
        record, key = self.world.record, new_key()
        header = self.json("/v3/kv/put", timeout, {"key": b64(key), "value": b64(value_of(key))})["header"]
        return self._acknowledged(record, key, int(header["revision"]), int(header["member_id"]))

    def _acknowledged(self, record: Record, key: bytes, revision: int, member: int) -> Write:
        write = Write(key, revision, member if isinstance(self.server, Machine) else 0)
        if not record.is_closed and (earlier := record.add(write)) != write:
            self.world.verdict.violate(Rule.COMPLETE, "a revision is given out twice", f"{self.server.label} acknowledged {write} after {earlier}")
        return write

    def renew(self, lease_id: int, timeout: float) -> int:
        """Returns the time to live that the holder is told."""
        request = lease.LeaseKeepAliveRequest(ID=lease_id)
        answers = self._stream("/etcdserverpb.Lease/LeaseKeepAlive", request, lease.LeaseKeepAliveResponse, timeout)
        with contextlib.closing(answers):
            return next((answer.TTL for answer in answers), 0)

    def watch(self, timeout: float, start_revision: int = 0) -> Iterator[Any]:
        """The responses of a watch on all keys, which fails when the time is over."""
        request = watch.WatchRequest(create_request={"key": b"\0", "range_end": b"\0", "start_revision": start_revision})
        return self._stream("/etcdserverpb.Watch/Watch", request, watch.WatchResponse, timeout)

    def watch_as(self, token: str, key: bytes, timeout: float) -> Iterator[Any]:
        """Returns when the watch is created, with the responses after that."""
        def responses() -> Iterator[Any]:
            with self._failures():
                yield from call

        method = self.client.channel.unary_stream("/etcdserverpb.Watch/Watch", watch.WatchRequest.SerializeToString, watch.WatchResponse.FromString)
        call = method(watch.WatchRequest(create_request={"key": key}), timeout=timeout, metadata=[("token", token)])
        if (first := next(found := responses())).canceled:
            raise Failed(first.cancel_reason)
        return found

    def snapshot(self, timeout: float) -> bytes:
        parts = self._stream("/etcdserverpb.Maintenance/Snapshot", maintenance.SnapshotRequest(), maintenance.SnapshotResponse, timeout)
        return b"".join(part.blob for part in parts)

    def _stream(self, path: str, request: Any, response: Any, timeout: float) -> Iterator[Any]:
        def begin(login: list) -> tuple[Any, Any]:
            method = self.client.channel.unary_stream(path, type(request).SerializeToString, response.FromString)
            call = method(request, timeout=timeout, metadata=login)
            first = next(call, None)
            if getattr(first, "cancel_reason", ""):
                call.cancel()
                raise Failed(first.cancel_reason)
            return first, call

        first, call = self._run(begin, timeout)
        try:
            with self._failures():
                if first is not None:
                    yield first
                    yield from call
        finally:
            call.cancel()

    def http(self, path: str, timeout: float, body: dict | None = None, headers: dict[str, str] | None = None) -> tuple[int, str]:
        """Each request has a connection of its own."""
        if security := self.world.client_security:
            connection = http.client.HTTPSConnection(self.server.address, timeout=timeout, context=security.context)
        else:
            connection = http.client.HTTPConnection(self.server.address, timeout=timeout)
        try:
            connection.request("GET" if body is None else "POST", path, None if body is None else json.dumps(body), headers or {})
            response = connection.getresponse()
            return response.status, response.read().decode()
        except (OSError, http.client.HTTPException) as error:
            raise Failed(repr(error)) from None
        finally:
            connection.close()

    def json(self, path: str, timeout: float, body: dict | None = None, headers: dict[str, str] | None = None) -> dict:
        def ask(login: list) -> dict:
            status, text = self.http(path, timeout, body, (headers or {}) | ({"Authorization": self.token} if login else {}))
            if status != 200:
                raise Failed(f"{status}: {text.strip()[:300]}")
            return json.loads(text)

        return self._run(ask, timeout, is_client_call=path.startswith("/v3/"))

    def metric(self, name: str, timeout: float) -> float:
        lines = self.http("/metrics", timeout)[1].splitlines()
        return next(float(line.split()[1]) for line in lines if line.startswith(f"{name} "))


def failure(call: Callable[..., object], *arguments: object, **fields: object) -> str | None:
    """Why the call fails, if it does."""
    try:
        call(*arguments, **fields)
    except Failed as error:
        return str(error)
    return None
