"""The members' DNS records, for `make up BOOTSTRAP=dns` with local processes: dnsmasq serves them on an address of the loopback network, and
the members have it as their only server."""

import os
import pathlib
import signal
import sys

import dnsmasq
from console import say, wait
from topology import DOMAIN, Topology


class Records:
    def __init__(self, topology: Topology, directory: pathlib.Path):
        self.topology = topology
        self.directory = directory / "dns"
        port = topology.places[0].client_port
        self.address = f"127.83.{port >> 8}.{port & 255}"
        self.pid_path = self.directory / "pid"

    def in_use(self) -> bool:
        """Members that have found each other by names need them also later."""
        return self.topology.bootstrap == "dns" or self.pid_path.exists()

    @property
    def prefix(self) -> list[str]:
        return dnsmasq.prefix(self.directory) if self.in_use() else []

    def running(self) -> int | None:
        try:
            pid = int(self.pid_path.read_text())
            return pid if str(self.directory) in pathlib.Path(f"/proc/{pid}/cmdline").read_text() else None
        except (OSError, ValueError):
            return None

    def _services(self) -> list[tuple[str, str, int]]:
        """Founders with TLS are listed under other names."""
        security = "-ssl" if self.topology.scheme == "https" else ""
        return [
            (f"_etcd-{service}{security}._tcp.{DOMAIN}", f"{place.name}.{DOMAIN}", port)
            for place in self.topology.founders for service, port in (("server", place.peer_port), ("client", place.client_port))]

    def serve(self) -> None:
        if not self.in_use() or self.running():
            return
        if os.geteuid() != 0:
            sys.exit("BOOTSTRAP=dns needs root: the members get a DNS server of their own")
        if not os.path.exists(dnsmasq.PROGRAM):
            sys.exit("BOOTSTRAP=dns needs dnsmasq, of Debian's package dnsmasq-base")
        dnsmasq.prepare(self.address, self.directory)
        services, log = self._services(), self.directory / "log"
        server = dnsmasq.start(self.address, log, [(f"{place.name}.{DOMAIN}", "127.0.0.1") for place in self.topology.places], services)
        self.pid_path.write_text(f"{server.pid}\n")
        wait(90, lambda: "started" in log.read_text(), f"dnsmasq has not started on {self.address}; its log is {log}")
        say(f"the records of {DOMAIN} are served by {self.address}: dig @{self.address} {services[0][0]} SRV")

    def stop(self) -> None:
        pid = self.running()
        if pid:
            os.kill(pid, signal.SIGTERM)
