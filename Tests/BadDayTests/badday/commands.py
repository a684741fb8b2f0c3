"""Commands of etcdctl that run all day: a watch, a lock and an election. As under a service manager, one that ends is started again."""

import subprocess
import threading

from .clients import Client
from .record import PREFIX, lacking
from .verdict import Rule
from .world import World

COMMANDS = {"watch": ["--prefix", PREFIX.decode()], "lock": ["--ttl=5", "commands/lock"], "elect": ["commands/election", "candidate"]}


class LastingCommands(Client):
    pause_seconds = 2

    def __init__(self, world: World, ending: threading.Event) -> None:
        self.processes: dict[str, subprocess.Popen] = {}
        super().__init__(world, world.founders[0], ending)

    def forget(self) -> None:
        for process in self.processes.values():
            process.kill()
            process.wait()
        self.processes = {}

    def output(self, name: str) -> bytes:
        path = self.world.directory / f"etcdctl-{name}.log"
        return path.read_bytes() if path.exists() else b""

    def step(self) -> None:
        if "watch" in self.processes:
            self.check_events()
        for name, arguments in COMMANDS.items():
            if name in self.processes and self.processes[name].poll() is None:
                continue
            if name in self.processes:
                self.world.verdict.note(f"etcdctl {name} has ended: {self.output(name)[-150:]!r}")
            # The lease of an earlier candidate lasts for a minute.
            words = [word.replace("election", f"election-{self.steps}") for word in arguments]
            line = self.world.etcdctl_line(self.world.founders, name, *words, timeout=10)
            with (self.world.directory / f"etcdctl-{name}.log").open("w") as log:
                self.processes[name] = subprocess.Popen(list(map(str, line)), stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    def watched_keys(self) -> list[bytes]:
        return [line for line in self.output("watch").split(b"\n")[:-1] if line.startswith(PREFIX)]

    def check_events(self) -> None:
        keys = set(self.watched_keys())
        writes = self.record.writes()
        places = [place for place, write in enumerate(writes) if write.key in keys]
        if places and (evidence := lacking(writes[places[0]:places[-1]], keys)):
            self.violate("etcdctl watch skips events", evidence)

    def check_serving(self) -> None:
        earlier = {write.key for write in self.world.record.writes()}

        def complaint(_: float) -> str | None:
            if not self.world.has_majority:
                return None
            if earlier.issuperset(self.watched_keys()):
                return f"watch shows no new key: {self.output('watch')[-200:]!r}"
            return ", ".join(f"{name} has not won: {self.output(name)!r}" for name in ("lock", "elect") if b"commands/" not in self.output(name))

        self.world.verdict.eventually(Rule.SERVING, "etcdctl's lasting commands are served", complaint)
