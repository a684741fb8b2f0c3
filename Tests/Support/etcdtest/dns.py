"""Debian's dnsmasq on an address of the loopback network, and programs that have it as their only DNS server."""

import os
import pathlib
import shutil
import subprocess
import tempfile

from . import dnsmasq
from .waiting import until

_made = 0


class Names:
    """Ask root for it: the programs get a resolv.conf of their own through a mount namespace."""

    def __init__(self, address=None, directory=None):
        global _made
        _made += 1
        pid = os.getpid()
        self.address = address or f"127.{30 + _made % 50}.{pid // 250 % 250}.{pid % 250 + 1}"
        self.directory = pathlib.Path(directory or tempfile.mkdtemp(prefix="etcd-dns-"))
        self.settings = dnsmasq.prepare(self.address, self.directory)
        self.process: subprocess.Popen | None = None

    @property
    def prefix(self) -> list[str]:
        """Before a program's words: it then asks this server."""
        return dnsmasq.prefix(self.directory)

    def serve(self, hosts=(), services=()) -> None:
        """`hosts` are (name, address), `services` (name, host, port). Takes the place of what was served before."""
        self.stop()
        self.process = dnsmasq.start(self.address, self.directory / "log", hosts, services)
        until(lambda: "started" in self.log(), lambda: f"dnsmasq on {self.address}: {self.log()}")

    def log(self) -> str:
        path = self.directory / "log"
        return path.read_text() if path.exists() else ""

    def stop(self) -> None:
        if self.process:
            self.process.terminate()
            self.process.wait()
            self.process = None

    def close(self) -> None:
        self.stop()
        shutil.rmtree(self.directory, ignore_errors=True)
