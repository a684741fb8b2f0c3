"""Clients that raise a counter by transactions, and the check that each of their calls took effect once, as its answer says.

A transaction raises the counter if nobody has changed it since the client saw it, and otherwise reads it. A second execution would fail
that comparison and leave no trace in the counter. So both branches also put the call's number into a key of the client.
"""

import dataclasses
import os
import threading
import time

import grpc

from etcdtest import ops
from etcdtest.cluster import Watching
from etcdtest.waiting import PATIENCE, until

# How often the tests with counters kill a member.
KILLS = int(os.environ.get("KILLS", 6))
COUNTER = b"counter"


@dataclasses.dataclass(frozen=True, slots=True)
class Answer:
    revision: int
    has_raised: bool
    # The counter after the transaction.
    count: int
    # The revision of the `prev_kv` of the client's key, or 0.
    previous_revision: int


class Raiser(threading.Thread):
    """One client, with one call under way at a time. It repeats no call. `server` may be changed while it runs."""

    def __init__(self, key: bytes, server, timeout: float):
        super().__init__(daemon=True)
        self.key, self.server, self.timeout = key, server, timeout
        # Both by the number of the call.
        self.answers: dict[int, Answer] = {}
        self.errors: dict[int, str] = {}
        self.count = self.count_revision = 0
        self.stopping = threading.Event()
        self.start()

    def run(self) -> None:
        connections = {}
        while not self.stopping.is_set():
            server, number = self.server, len(self.answers) + len(self.errors)
            if server not in connections:
                connections[server] = server.connect()
            try:
                self.answers[number] = self._raise(connections[server], number)
            except grpc.RpcError as error:
                self.errors[number] = f"{time.strftime('%T')} at {server.label}: {error.code().name}: {error.details()}"
                self.stopping.wait(0.02)
        for connection in connections.values():
            connection.close()

    def _raise(self, connection, number: int) -> Answer:
        mark = ops.put(self.key, b"%d" % number, prev_kv=True)
        reply = connection.call(
            "Txn", compare=[ops.compare("MOD", "EQUAL", COUNTER, self.count_revision)],
            success=[mark, ops.put(COUNTER, b"%d" % (self.count + 1))], failure=[mark, ops.get(COUNTER)], timeout=self.timeout)
        if reply.succeeded:
            self.count, self.count_revision = self.count + 1, reply.header.revision
        else:
            [found] = reply.responses[1].response_range.kvs
            self.count, self.count_revision = int(found.value), found.mod_revision
        return Answer(reply.header.revision, reply.succeeded, self.count, reply.responses[0].response_put.prev_kv.mod_revision)


class Counters:
    """Four clients, spread over `servers`. They write until the end of the `with`."""

    def __init__(self, cluster, servers, timeout=PATIENCE):
        self.cluster = cluster
        self.clients = [Raiser(b"calls/%d" % number, servers[number % len(servers)], timeout) for number in range(4)]

    def __enter__(self) -> "Counters":
        return self

    def __exit__(self, *_) -> None:
        for client in self.clients:
            client.stopping.set()
        for client in self.clients:
            client.join(PATIENCE)

    @property
    def errors(self) -> list[str]:
        return [error for client in self.clients for error in client.errors.copy().values()]

    def go_on(self, calls=5) -> None:
        """Waits until each client has got so many more answers."""
        goals = {client: len(client.answers) + calls for client in self.clients}
        until(lambda: all(len(client.answers) >= goal for client, goal in goals.items()),
              lambda: f"{calls} more answers; the last errors are {self.errors[-4:]}\n{self.cluster.tails()}", pause=0.01)

    def move_to(self, servers) -> None:
        """Returns when no call is under way at another server."""
        for number, client in enumerate(self.clients):
            client.server = servers[number % len(servers)]
        self.go_on()

    def check(self) -> None:
        """Compares the answers with the cluster's history. A call that got an error may have run once or not at all."""
        last = self.cluster.same_hash()
        history = Watching(self.cluster.leader(), start=2)
        history.wait(last)
        history.close()
        executed = executions(history.events)
        for client in self.clients:
            for number, answer in client.answers.items():
                assert (client.key, number) in executed, f"call {number} of {client.key} is lost; its answer was {answer}"
                assert answer == executed[client.key, number], f"call {number} of {client.key} got a wrong answer"
        print(f"{len(executed)} calls have run, {len(self.errors)} got an error")


def executions(events: dict[int, list]) -> dict[tuple[bytes, int], Answer]:
    """The right answer to each call that has run, by the client's key and the call's number."""
    executed, count, previous = {}, 0, {}
    for revision in sorted(events):
        written = {key: int(value) for _, key, value, *_ in events[revision] if key == COUNTER or key.startswith(b"calls/")}
        has_raised = COUNTER in written
        if has_raised:
            count += 1
            assert written.pop(COUNTER) == count, f"the counter does not rise by one at revision {revision}"
        for key, number in written.items():
            assert (key, number) not in executed, f"call {number} of {key} has run at revisions {executed[key, number].revision} and {revision}"
            executed[key, number] = Answer(revision, has_raised, count, previous.get(key, 0))
            previous[key] = revision
    return executed
