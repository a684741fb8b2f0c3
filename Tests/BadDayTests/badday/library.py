"""An application of the Swift library, which works all day beside the other clients. It writes, mirrors the recorded keys and competes for a lock."""

import threading

from etcdtest import application

from .clients import TIMEOUT_SECONDS, Client
from .record import Record, Write, new_key, value_of
from .verdict import Rule
from .world import World


class Application(Client):
    """It knows the founders, as the services do."""

    pause_seconds = 0.5

    def __init__(self, world: World, ending: threading.Event) -> None:
        self.histories: list[Record] = []
        super().__init__(world, world.founders[0], ending)
        self.turn = threading.Lock()
        variables: dict[str, object] = {"TIMEOUT": TIMEOUT_SECONDS, **({"ETCD_USER": "root"} if world.has_logins else {})}
        if security := world.client_security:
            variables |= {"AUTHORITIES": security.authority.certificate, "CERTIFICATE": security.client.certificate, "KEY": security.client.key}
        with (world.directory / "library.log").open("w") as log:
            endpoints = ",".join(machine.address for machine in world.founders)
            self.program = application.Program(application.kept_scenarios(), "bad-day", endpoints, stderr=log, **variables)
        self.program.expect("ready")

    def forget(self) -> None:
        self.histories.append(self.record)

    def violate(self, subject: str, evidence: str) -> None:
        if not self.record.is_closed:
            self.world.verdict.violate(Rule.COMPLETE, subject, f"in the library: {evidence}")

    def ask(self, command: str) -> str:
        with self.turn:
            self.program.tell(command)
            return self.program.line()

    def mirrored(self) -> tuple[int, dict[bytes, int]]:
        revision, *rows = self.ask("mirror").split()
        return int(revision), {key.encode(): int(changed) for key, _, changed in (row.partition("@") for row in rows)}

    def step(self) -> None:
        key = new_key()
        if (answer := self.ask(f"put {key.decode()} {value_of(key).decode()}")) != "failed" and not self.record.is_closed:
            if (earlier := self.record.add(write := Write(key, int(answer), 0))) != write:
                self.violate("a revision is given out twice", f"{write} after {earlier}")
        revision, keys = self.mirrored()
        # After a restore it may still have a state of the earlier history, but never parts of two.
        histories = [record.writes() for record in self.histories]
        known = {write.key for writes in histories for write in writes}
        shown = {key: changed for key, changed in keys.items() if key in known}
        if all(shown != {write.key: write.revision for write in writes if write.revision <= revision} for writes in histories):
            self.violate("a mirror shows a state that the cluster did not have", f"{len(keys)} keys at revision {revision}")
        # A restore takes a lock away without waiting for its lease.
        if len(self.histories) == 1 and (overlaps := self.ask("overlaps")) != "0":
            self.violate("two clients hold one lock", f"{overlaps} times")

    def check_serving(self) -> None:
        def complaint(_: float) -> str | None:
            if not self.world.has_majority:
                return None
            last = self.world.record.last()
            if self.ask("lock") != "held":
                return "it gets no lock"
            return None if last.key in self.mirrored()[1] else f"its mirror lacks {last}"

        self.world.verdict.eventually(Rule.SERVING, "the library is served", complaint)
