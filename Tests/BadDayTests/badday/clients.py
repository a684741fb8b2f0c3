"""The clients that work all day, at every member and every proxy. They record what is acknowledged, and hold each answer to rule 1."""

import contextlib
import itertools
import threading
import time
import traceback
from typing import Any

from etcdtest.server import Server

from .machine import Machine
from .record import LEAP, Record, Write, value_of
from .session import Failed, Session
from .verdict import Rule
from .world import World

TIMEOUT_SECONDS = 2
LEASE_SECONDS = 3
_lease_numbers = itertools.count(1)


class Client(threading.Thread):
    """Repeats its step until the day ends. A call that fails is no violation here: rule 2 is judged when things have settled."""

    pause_seconds: float

    def __init__(self, world: World, server: Server, ending: threading.Event) -> None:
        super().__init__(daemon=True)
        self.world, self.server, self.ending = world, server, ending
        self.session = Session(world, server)
        self.record = world.record
        self.steps = 0
        # The answers that it has recorded or judged.
        self.answers = 0
        self.forget()

    def forget(self) -> None:
        """Drops what it knows of a history that has ended."""

    def step(self) -> None:
        raise NotImplementedError

    def run(self) -> None:
        while not self.ending.wait(self.pause_seconds):
            if self.record is not self.world.record:
                self.record = self.world.record
                self.forget()
            if self.record.is_closed or getattr(self.server, "is_stray", False):
                continue
            self.steps += 1
            try:
                self.step()
            except Failed:
                pass
            except Exception:
                self.world.verdict.violate(Rule.SCRIPT, f"a {type(self).__name__} has failed", traceback.format_exc())

    def violate(self, subject: str, evidence: str) -> None:
        if not self.record.is_closed:
            self.world.verdict.violate(Rule.COMPLETE, subject, f"at {self.server.label}: {evidence}")

    def own_writes(self) -> "OwnWrites":
        return OwnWrites(self.record, self.server)


class OwnWrites:
    """The last write that each member had acknowledged before a call. The answer's header says which member it is from."""

    def __init__(self, record: Record, server: Server) -> None:
        # A proxy may have a cache, and the official etcd makes no such promise.
        is_bound = isinstance(server, Machine) and not server.is_official
        self.last = {write.member: write for write in record.writes()} if is_bound else {}

    def beyond(self, header: Any) -> Write | None:
        write = self.last.get(header.member_id)
        return write if write and write.revision > header.revision else None


class Writer(Client):
    pause_seconds = 0.3

    def step(self) -> None:
        (self.session.put_json if self.steps % 4 == 0 else self.session.put)(TIMEOUT_SECONDS)
        self.answers += 1


class Reader(Client):
    pause_seconds = 0.4

    def step(self) -> None:
        if not (last := self.record.last()):
            return
        own = self.own_writes()
        answer = self.session.call("Range", TIMEOUT_SECONDS, key=last.key, serializable=True)
        if write := own.beyond(answer.header):
            self.violate("a serializable read is behind its member", f"it has revision {answer.header.revision}, after {write}")
        was_parted = self.world.is_parted
        answer = self.session.call("Range", TIMEOUT_SECONDS, key=last.key)
        # The old site cannot know the writes of the new one, and a takeover may have begun during the call.
        if (was_parted and answer.header.revision // LEAP < last.revision // LEAP) or last.revision in self.record.gap:
            return
        if [(row.mod_revision, row.value) for row in answer.kvs] != [(last.revision, value_of(last.key))]:
            self.violate("a linearizable read is stale", f"it lacks {last}, at revision {answer.header.revision}")
        self.answers += 1


class Watcher(Client):
    """Watches all keys, so that every revision has an event. It resumes after each timeout, and every third time begins from now."""

    pause_seconds = 0.1

    def forget(self) -> None:
        # The revision that has to come next, or 0 for a watch from now.
        self.next = 0

    def step(self) -> None:
        if self.steps % 3 == 0:
            self.forget()
        own = self.own_writes()
        with contextlib.closing(self.session.watch(TIMEOUT_SECONDS, self.next)) as responses:
            for response in responses:
                if response.canceled or response.compact_revision:
                    return self.forget()
                if response.created and not self.next and isinstance(self.server, Machine):
                    if write := own.beyond(response.header):
                        self.violate("a watch from now begins in the past", f"it begins after revision {response.header.revision}, before {write}")
                    self.next = response.header.revision + 1
                for revision, events in itertools.groupby(response.events, lambda event: event.kv.mod_revision):
                    self.take(revision, list(events))

    def take(self, revision: int, events: list) -> None:
        now = time.monotonic()
        if self.next not in (0, revision):
            self.violate("a watch skips or repeats events", f"revision {revision} comes in place of {self.next}")
        if (write := self.record.at(revision)) and write.key != events[0].kv.key:
            self.violate("a watch has another history", f"{events[0].kv.key} comes in place of {write}")
        self.next = revision + 1
        self.answers += 1
        # The event comes after the deletion, so a delay can only hide an early end.
        for key in (event.kv.key for event in events if event.type == event.DELETE and event.kv.key in self.record.promises):
            if key not in self.record.expired and (early := self.record.promises[key] - now) > 0:
                self.violate("a lease ends early", f"{key.decode()} was deleted {early:.2f} s before the time that its holder was told")
            self.record.expired.add(key)


class LeaseHolder(Client):
    """Renews one lease for as long as it lives, and then takes another. Watchers compare each end with what the holder was told."""

    pause_seconds = 0.2

    def forget(self) -> None:
        self.lease, self.key = 0, b""

    def step(self) -> None:
        # The time to live counts from some moment after the request was sent.
        sent = time.monotonic()
        # What one site tells the holder does not bind the other.
        promises = {} if self.world.is_parted else self.record.promises
        if not self.lease:
            granted = self.session.call("LeaseGrant", TIMEOUT_SECONDS, TTL=LEASE_SECONDS)
            key = f"lease/{self.server.label}/{next(_lease_numbers)}".encode()
            promises[key] = sent + granted.TTL
            self.session.call("Put", TIMEOUT_SECONDS, key=key, lease=granted.ID)
            self.lease, self.key = granted.ID, key
        elif (seconds := self.session.renew(self.lease, TIMEOUT_SECONDS)) > 0:
            promises[self.key] = sent + seconds
            self.answers += 1
        else:
            self.forget()


class Clients:
    """One of each kind at each member and proxy."""

    def __init__(self, world: World) -> None:
        self.world, self.ending = world, threading.Event()
        kinds = (Writer, Reader, Watcher, LeaseHolder)
        self.all = [kind(world, server, self.ending) for server in (*world.machines, *world.proxies) for kind in kinds]

    def start(self) -> None:
        """Returns when all have had an answer, so that none of their checks is idle. The spare may refuse its clients."""
        for client in self.all:
            client.start()
        self.world.verdict.eventually(Rule.SERVING, "clients are served before anything goes wrong", lambda _: ", ".join(
            f"{type(one).__name__} at {one.server.label}" for one in self.all if not one.answers and one.server is not self.world.joiner))

    def stop(self) -> None:
        self.ending.set()
