"""The network of one run: a namespace with an address for each machine, and a firewall between them. It needs root."""

import concurrent.futures
import ctypes
import itertools
import os
import subprocess
from collections.abc import Callable, Iterator

from etcdtest.partition import Unavailable

from .steps import ALL_MACHINES

CLIENT_PORT = 2379
PEER_PORT = 2380
_CLONE_NEWNET = 0x40000000


def host(machine: str) -> str:
    """An address for examples, RFC 5737. Members treat loopback addresses differently."""
    return f"192.0.2.{10 + ALL_MACHINES.index(machine)}"


def peer_url(machine: str) -> str:
    return f"http://{host(machine)}:{PEER_PORT}"


def group_id(machine: str) -> str:
    """The firewall knows a machine's connections by the group of its process."""
    return str(60_000 + ALL_MACHINES.index(machine))


def in_own_network(work: Callable):
    """Returns the result of `work`, which runs on a new thread. Only that thread and its children enter the namespace."""
    def enter_and_work():
        if ctypes.CDLL(None, use_errno=True).unshare(_CLONE_NEWNET) != 0:
            raise Unavailable(f"unshare: {os.strerror(ctypes.get_errno())}")
        subprocess.run(["ip", "-batch", "-"], input=b"link set lo up\naddress add 192.0.2.1/24 dev lo\n", check=True)
        return work()

    with concurrent.futures.ThreadPoolExecutor(1) as thread:
        return thread.submit(enter_and_work).result()


class Firewall:
    def __init__(self):
        # Pairs of a machine and one that it cannot dial.
        self.cuts: set[tuple[str, str]] = set()
        # For a machine and an address that it dials, the machine that is meant, as in a hosts file.
        self.aliases: dict[tuple[str, str], str] = {}
        # For each machine whose address has moved, the machine that has the address now.
        self.moved: dict[str, str] = {}

    def can_dial(self, sender: str, receiver: str) -> bool:
        return (sender, receiver) not in self.cuts and receiver not in self.moved

    def connects(self, one: str, other: str) -> bool:
        """Raft works as long as one of the two can dial the other."""
        return self.can_dial(one, other) or self.can_dial(other, one)

    def cut(self, senders, receivers) -> None:
        self.cuts |= {(sender, receiver) for sender in senders for receiver in receivers if sender != receiver}
        self._apply()

    def set_aliases(self, aliases: dict[tuple[str, str], str]) -> None:
        self.aliases = aliases
        self._apply()

    def move(self, machine: str, to: str) -> None:
        self.moved[machine] = to
        self._apply()

    def heal(self) -> None:
        self.moved = {}
        self.cuts = set()
        self._apply()

    def _apply(self) -> None:
        reject = f"-p tcp --dport {CLIENT_PORT}:{PEER_PORT} -j REJECT --reject-with tcp-reset"
        rules = [f"-A OUTPUT -m owner --gid-owner {group_id(sender)} -d {host(receiver)} {reject}" for sender, receiver in self.cuts]
        tables = ["*filter", *rules, "COMMIT", "*nat", *self._translations(), "COMMIT\n"]
        subprocess.run(["iptables-restore", "--wait"], input="\n".join(tables), text=True, check=True)

    def _translations(self) -> Iterator[str]:
        for sender, address in itertools.product(ALL_MACHINES, repeat=2):
            meant = self.aliases.get((sender, address), address)
            reached = self.moved.get(meant, meant)
            if reached != address:
                yield f"-A OUTPUT -m owner --gid-owner {group_id(sender)} -d {host(address)} -j DNAT --to-destination {host(reached)}"
