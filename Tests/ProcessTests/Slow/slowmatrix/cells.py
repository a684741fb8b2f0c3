"""The matrix. A cell is a condition with an operation, and is named CONDITION/OPERATION."""

import functools
from collections.abc import Callable

from etcdtest.slownetwork import Link

from . import client_operations as client
from . import cluster_operations as cluster
from . import service_operations as service
from .deployment import Condition, Deployment

Operation = Callable[[Deployment], None]


def _named(*operations: Operation) -> dict[str, Operation]:
    return {operation.__name__.replace("_", "-"): operation for operation in operations}


def _through(proxy: str, *operations: Operation) -> dict[str, Operation]:
    return {f"{proxy}-{name}": functools.partial(operation, proxy=proxy) for name, operation in _named(*operations).items()}


_SMALL_REQUESTS = _named(cluster.election, client.put, client.read, client.login, cluster.health, client.renewal, client.lock)
_JOINS = _named(cluster.join, cluster.join_by_snapshot)
_SERVICES = _named(service.backup, service.confd, service.metad)
_MEMBER_BASICS = _named(cluster.bootstrap) | _SMALL_REQUESTS | _through("grpc-proxy", client.put)
_MEMBERS = _MEMBER_BASICS | _JOINS | _named(client.large_put, client.watch)
_TRANSFERS = (
    _named(client.large_put, client.watch, client.snapshot_save, client.make_mirror) | _SERVICES
    | _through("grpc-proxy", client.large_put, client.watch, client.snapshot_save) | _through("gateway", client.large_put, client.watch))
_CLIENTS = (
    _named(client.put, client.login, client.keep_alive, client.lock) | _TRANSFERS
    | _through("grpc-proxy", client.put, client.keep_alive) | _through("gateway", client.put))
_HTTP_PROXY = _named(client.http_proxy_put_and_read)
# Where the round trip is the subject, less data keeps TCP's slow start short.
_LESS_DATA = {"value_bytes": 200_000, "data_bytes": 400_000}

_ROWS: dict[str, tuple[Condition, dict[str, Operation]]] = {
    "sync-1200ms": (Condition(sync_seconds=1.2), _named(cluster.bootstrap, cluster.election, client.put, client.read)),
    "sync-1200ms-tuned": (Condition(sync_seconds=1.2, election_seconds=10), _MEMBER_BASICS),
    "sync-1200ms-follower": (Condition(sync_seconds=1.2, only=2), _SMALL_REQUESTS | _JOINS),
    "sync-300ms": (Condition(sync_seconds=0.3), _MEMBERS | _named(client.snapshot_save, service.backup)),
    "sync-300ms-leader": (Condition(sync_seconds=0.3, only=0), _named(client.put, client.read, client.lock)),
    "peers-1500ms-tuned": (
        Condition(peers=Link(1.5), election_seconds=10, **_LESS_DATA),
        _MEMBERS | _SERVICES | _named(client.keep_alive) | _through("gateway", client.put) | _HTTP_PROXY),
    "peers-1500ms-tuned-tls": (
        Condition(peers=Link(1.5), election_seconds=10, tls=True, **_LESS_DATA), _named(cluster.bootstrap, client.renewal) | _JOINS),
    "peers-300ms": (Condition(peers=Link(0.3), size=5, **_LESS_DATA), _MEMBERS),
    "peers-700ms-follower": (Condition(peers=Link(0.7), only=2, **_LESS_DATA), _MEMBERS),
    "peers-1mbit": (
        Condition(peers=Link(0.04, 1e6, queue=0.5), data_bytes=400_000),
        _named(cluster.election, client.put, cluster.puts_after_large_put, cluster.join_by_snapshot)),
    "peers-10mbit": (Condition(peers=Link(0.04, 10e6)), _named(client.large_put, client.watch, cluster.puts_after_large_put) | _JOINS),
    "peers-loss": (Condition(peers=Link(0.04, loss=0.02)), _MEMBERS),
    "clients-1200ms": (Condition(clients=Link(1.2), **_LESS_DATA), _CLIENTS | _HTTP_PROXY),
    "clients-1200ms-tls": (Condition(clients=Link(1.2), tls=True, **_LESS_DATA), _CLIENTS),
    "clients-256kbit": (Condition(clients=Link(0.04, 256e3), data_bytes=800_000), _TRANSFERS | _HTTP_PROXY),
    "clients-500kbit": (Condition(clients=Link(0.1, 5e5), size=1), _through("grpc-proxy", client.lock_during_large_put)),
    "clients-1mbit": (Condition(clients=Link(0.04, 1e6, queue=0.5)), _TRANSFERS | _HTTP_PROXY),
    "clients-10mbit": (Condition(clients=Link(0.04, 10e6), value_bytes=1_400_000), _through("grpc-proxy", client.large_put, client.watch)),
    "clients-loss": (Condition(clients=Link(0.04, loss=0.02)), _TRANSFERS | _HTTP_PROXY | _named(client.lock)),
    "cpu-5-percent": (Condition(processors=0.05), _MEMBERS | _named(client.snapshot_save)),
}

CELLS: dict[str, tuple[Condition, Operation]] = {
    f"{row}/{name}": (condition, operation) for row, (condition, operations) in _ROWS.items() for name, operation in operations.items()}
