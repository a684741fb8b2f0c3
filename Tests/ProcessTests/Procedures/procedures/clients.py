"""A client at every member that writes as soon as the member lets it, once after each start."""

import contextlib
import threading

from . import calls
from .machine import Machine

KEY = "eager"


class Clients:
    def __init__(self, machines):
        self.threads = [threading.Thread(target=self._write, args=(machine,), daemon=True) for machine in machines]
        self.is_closed = threading.Event()
        self.are_running = False
        # For each machine, the last process that has acknowledged a write.
        self.served_by = {}

    def start(self) -> None:
        if not self.are_running:
            self.are_running = True
            for thread in self.threads:
                thread.start()

    def close(self) -> None:
        self.is_closed.set()

    def has_written(self, machine: Machine) -> bool:
        return machine.name in self.served_by and self.served_by[machine.name] is machine.process

    def _write(self, machine: Machine) -> None:
        while not self.is_closed.wait(calls.PAUSE_SECONDS):
            process = machine.process
            if machine.is_on and not self.has_written(machine):
                with contextlib.suppress(calls.Refused):
                    calls.put(machine.name, KEY)
                    self.served_by[machine.name] = process
