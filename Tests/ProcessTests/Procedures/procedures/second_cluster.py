"""A restore drill or a staging cluster, which has the cluster ID of the first cluster and takes writes."""

import pathlib

from . import calls
from .machine import Machine, Unit, copy_data
from .network import Firewall, peer_url
from .steps import COPIES, MACHINES

COPY_KEY = "copy"


class SecondCluster:
    def __init__(self, etcd: pathlib.Path, folder: pathlib.Path, firewall: Firewall):
        self.machines = {name: Machine(etcd, name, folder) for name in COPIES}
        self.first = self.machines[COPIES[0]]
        self.firewall = firewall

    def wipe(self) -> None:
        for machine in self.machines.values():
            machine.wipe()

    def restore(self, etcdutl: pathlib.Path, snapshot: pathlib.Path, unit: Unit, seconds: float) -> None:
        self._prepare(aliases=MACHINES)
        for machine in self.machines.values():
            if machine.alias in unit.cluster:
                machine.unit = unit
                machine.restore(etcdutl, snapshot, bumps=False)
                machine.switch_on()
        self._write(self.first, seconds)
        self._grow(seconds)

    def copy(self, source: Machine) -> None:
        self._prepare(aliases=COPIES)
        copy_data(source.data, self.first.data)

    def force(self, seconds: float) -> None:
        name = self.first.name
        self.first.unit = Unit((name,))
        self.first.switch_on({"force"})
        self._write(self.first, seconds)
        calls.call(name, "cluster/member/update", {"ID": calls.members(name)[name]["ID"], "peerURLs": [peer_url(name)]})
        self._grow(seconds)

    def _prepare(self, aliases: tuple[str, ...]) -> None:
        self.wipe()
        for machine, alias in zip(self.machines.values(), aliases, strict=False):
            machine.alias = alias
        self.firewall.set_aliases({(sender, machine.alias): name for sender in COPIES for name, machine in self.machines.items()})

    def _grow(self, seconds: float) -> None:
        for machine in self.machines.values():
            if not machine.is_on:
                calls.call(self.first.name, "cluster/member/add", {"peerURLs": [peer_url(machine.alias)]})
                others = [other.alias for other in self.machines.values() if other.is_on]
                machine.unit = Unit((*others, machine.alias), state="existing")
                machine.switch_on()
                self._write(machine, seconds)

    @staticmethod
    def _write(machine: Machine, seconds: float) -> None:
        def attempt() -> None:
            # A new member exits if it asks a peer that has not applied the change yet.
            if not machine.running():
                machine.spawn()
            calls.put(machine.name, COPY_KEY)

        calls.repeat(attempt, seconds)
