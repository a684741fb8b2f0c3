"""Makes the calls of the benchmark through the JSON gateway."""

import concurrent.futures
import http.client
import json
import threading
from collections.abc import Iterable

from google.protobuf import json_format

from etcdtest import paths
from etcdtest.rpc import UNARY, election, maintenance

ROWS = [line.split("\t") for line in (paths.ROOT / "Tests/Contract/gateway.tsv").read_text().splitlines()[1:]]
# The first route of each gRPC method.
ROUTES = {f"/{row[2]}": row[1] for row in reversed(ROWS)}


class Refusal(Exception):
    pass


def encoded(message) -> bytes:
    return json.dumps(json_format.MessageToDict(message, preserving_proto_field_name=True)).encode()


def post(connection: http.client.HTTPConnection, path: str, body: bytes, metadata: list | None) -> http.client.HTTPResponse:
    connection.request("POST", ROUTES[path], body, {"Authorization": metadata[0][1]} if metadata else {})
    response = connection.getresponse()
    if response.status != 200:
        raise Refusal(response.read())
    return response


class Stream:
    """All requests are sent before the first response is read."""

    def __init__(self, address: str, path: str, requests: Iterable, response: type, metadata: list | None = None):
        self.connection, self.kind = http.client.HTTPConnection(address), response
        self.lines = post(self.connection, path, b"".join(map(encoded, requests)), metadata)

    def __iter__(self) -> "Stream":
        return self

    def __next__(self):
        return json_format.ParseDict(json.loads(next(self.lines))["result"], self.kind(), ignore_unknown_fields=True)

    def cancel(self) -> None:
        self.lines.close()
        self.connection.close()


class JSONClient:
    """Its streams are those of `etcdtest.rpc.Client`."""

    def __init__(self, address: str):
        self.address = address

    def send(self, method: str, requests: Iterable[dict], window: int, metadata: list | None) -> list:
        """Uses `window` connections. Long answers are not decoded."""
        (path, request, response), local, connections = UNARY[method], threading.local(), []

        def connect() -> None:
            local.connection = http.client.HTTPConnection(self.address)
            connections.append(local.connection)

        def call(body: bytes):
            text = post(local.connection, path, body, metadata).read()
            return len(text) > 1000 or json_format.Parse(text, response(), ignore_unknown_fields=True)

        try:
            with concurrent.futures.ThreadPoolExecutor(min(window, 16), initializer=connect) as pool:
                return list(pool.map(call, [encoded(request(**fields)) for fields in requests]))
        finally:
            for connection in connections:
                connection.close()

    def stream_stream(self, path: str, _: type, response: type):
        return lambda requests, timeout=None, metadata=None: Stream(self.address, path, requests, response, metadata)

    def observe(self, name: bytes) -> Stream:
        return Stream(self.address, "/v3electionpb.Election/Observe", [election.LeaderRequest(name=name)], election.LeaderResponse)

    def snapshot(self) -> Stream:
        return Stream(self.address, "/etcdserverpb.Maintenance/Snapshot", [maintenance.SnapshotRequest()], maintenance.SnapshotResponse)
