"""A folder in which the programs of one build run, and which can be moved to another machine with everything that they have stored."""

import contextlib
import os
import pathlib
import subprocess

from .cluster import RECONNECT, patiently
from .pair import answer
from .rpc import Client
from .server import Server
from .stored import Administrator, content
from .waiting import PATIENCE, until

QUICK = ["--strict-reconfig-check=false", "--bcrypt-cost=4"]


class Process(Server):
    """A program that serves. `words` are its arguments, in which `{endpoint}` and `{address}` stand for a free port."""

    def __init__(self, folder: "StoredFolder", program: str, name: str, *words: str, ready_text: str = ""):
        super().__init__(folder.programs / program, label=name, name=name, flags=words, directory=folder.path, security=False)
        self.data, self.log_path, self.ready_text = folder.path / name, folder.path / f"{name}.log", ready_text
        folder.enter_context(self)

    def arguments(self) -> list[str]:
        return [*self.prefix, str(self.binary), *(word.format(endpoint=self.endpoint, address=self.address) for word in self.flags)]


class Member(Process):
    """It advertises only sockets in the folder. Members therefore find each other wherever a fixture is unpacked, and dial no other test."""

    def __init__(self, folder: "StoredFolder", name: str, *flags: str):
        super().__init__(folder, "etcd", name, *QUICK, *flags, ready_text=Server.ready_text)
        self.client_url = f"unix://{name}:2379"
        self.initial_cluster, self.state = f"{name}={self.peer_url}", "new"
        self.client = folder.enter_context(contextlib.closing(Client(self.address, options=RECONNECT)))

    @property
    def peer_url(self) -> str:
        return f"unix://{self.name}:2380"

    def arguments(self) -> list[str]:
        return [
            *self.prefix, str(self.binary), f"--name={self.name}", f"--data-dir={self.name}",
            f"--listen-client-urls={self.endpoint},{self.client_url}", f"--advertise-client-urls={self.client_url}",
            f"--listen-peer-urls={self.peer_url}", f"--initial-advertise-peer-urls={self.peer_url}",
            f"--initial-cluster={self.initial_cluster}", f"--initial-cluster-state={self.state}", *self.flags,
        ]

    def put(self, key: bytes, value: bytes = b"1") -> int:
        return until(lambda: self.client.call("Put", key=key, value=value), self.log_tail).header.revision

    def wait_refusal(self, text: str) -> None:
        until(lambda: text in str(answer(lambda: self.client.call("Range", key=b"k", serializable=True, timeout=2))), self.log_tail)

    def content(self, kinds=("keys", "leases", "users", "members")) -> dict:
        def read() -> dict:
            with contextlib.closing(Administrator(self)) as root:
                return content(root, kinds)
        return until(read, self.log_tail)

    def add(self, other: "Member", learner: bool = False) -> "Member":
        """Adds the other member to this one's cluster, and starts it."""
        added = patiently(lambda: self.client.call("MemberAdd", peerURLs=[other.peer_url], isLearner=learner))
        other.initial_cluster, other.state = ",".join(f"{one.name or other.name}={one.peerURLs[0]}" for one in added.members), "existing"
        other.start()
        until(lambda: all(one.name for one in self.client.call("MemberList", linearizable=True).members), other.log_tail)
        return other


class StoredFolder(contextlib.ExitStack):
    """Ends its processes when it is closed."""

    def __init__(self, programs: pathlib.Path, path: pathlib.Path):
        super().__init__()
        self.programs, self.path = programs, path

    def run(self, program: str, *arguments, code: int | None = 0, **variables: str) -> subprocess.CompletedProcess:
        environment = {name: value for name, value in os.environ.items() if not name.startswith("ETCD")} | variables
        done = subprocess.run(
            [self.programs / program, *arguments], stdin=subprocess.DEVNULL, capture_output=True, text=True, cwd=self.path, env=environment,
            timeout=PATIENCE)
        assert code in (None, done.returncode), done
        return done

    def ctl(self, members: list[Member], *arguments, code: int | None = 0) -> str:
        done = self.run("etcdctl", "--endpoints", ",".join(one.address for one in members), "--command-timeout=60s", *arguments, code=code)
        return done.stdout + done.stderr

    def restore(self, snapshot: pathlib.Path | str, member: Member, *flags: str) -> Member:
        place = [f"--name={member.name}", f"--initial-cluster={member.initial_cluster}", f"--initial-advertise-peer-urls={member.peer_url}"]
        self.run("etcdutl", "snapshot", "restore", snapshot, f"--data-dir={member.data}", *place, *flags)
        return member

    def admin(self, members: list[Member], *arguments, code: int = 0) -> str:
        """etcd-admin, as with all members on one machine."""
        founders, endpoints = ",".join(f"{one.name}={one.peer_url}" for one in members), ",".join(one.endpoint for one in members)
        return self.run("etcd-admin", f"--endpoints={endpoints}", f"--founders={founders}", f"--data-dirs={self.path}", *arguments, code=code).stdout

    def admin_of_machine(self, member: Member, *arguments) -> str:
        """etcd-admin, as with one member on each machine."""
        return self.run(
            "etcd-admin", *arguments, ETCD_NAME=member.name, ETCD_DATA_DIR=str(member.data), ETCD_INITIAL_CLUSTER=member.initial_cluster,
            ETCD_INITIAL_ADVERTISE_PEER_URLS=member.peer_url, ETCD_ADVERTISE_CLIENT_URLS=member.client_url, ETCD_LISTEN_CLIENT_URLS=member.endpoint,
        ).stdout

    def discovery(self) -> Process:
        return Process(self, "etcd-discovery", "discovery", "--listen-urls={endpoint}", "--data-dir=discovery").start()

    def proxy(self, *flags: str) -> Process:
        return Process(self, "etcd", "proxy", "--proxy=on", "--listen-client-urls={endpoint}", "--data-dir=proxy", *flags).start()

    def confd(self, member: Member, code: int = 0) -> None:
        self.run("etcd-confd", "--onetime", "--backend=etcdv3", f"--node={member.endpoint}", "--confdir=confd", code=code)


def start(*members: Member) -> None:
    for member in members:
        member.spawn()
    for member in members:
        member.wait_ready()


def stop(*members: Process) -> None:
    for member in members:
        assert member.stop() == 0, member.log_tail()


def kill(*members: Process) -> None:
    for member in members:
        member.kill()
