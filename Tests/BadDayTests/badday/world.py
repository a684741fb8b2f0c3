"""Everything that runs during a day: three or five voters, a spare or a standby of three, a proxy in each mode, and continuous backups."""

import contextlib
import dataclasses
import pathlib
import random
import subprocess
from collections.abc import Callable
from typing import Any

from etcdtest import paths
from etcdtest.backup import Recorder
from etcdtest.certificates import Authority, Security
from etcdtest.cluster import wait_joinable
from etcdtest.partition import Network
from etcdtest.proxy import Proxy
from etcdtest.server import Server
from etcdtest.topology import initial_cluster
from etcdtest.waiting import until

from .machine import Machine, Trouble
from .record import Record
from .session import Failed, Session
from .shape import Shape
from .verdict import Verdict

ADMIN = paths.OURS.parent / "etcd-admin"
GO_ETCDCTL = paths.ETCDCTLS["3.5.16"]
SPARE_AFTER_SECONDS = 6
SMALL_QUOTA_BYTES = 4 << 20


@dataclasses.dataclass(frozen=True)
class Outcome:
    """Of a command. The status is None if it did not end in time."""

    status: int | None
    output: str
    errors: str

    def __str__(self) -> str:
        return f"exit {self.status}: {' | '.join((self.output + self.errors).strip().splitlines()[-3:])[-500:]}"


class World:
    """Starts the programs and finds out who is a member. What goes wrong is up to the operations, and what must hold to the rules.

    It needs namespaces of its own for the network, mounts and processes, whose end removes all that it has made."""

    def __init__(self, shape: Shape, directory: pathlib.Path, verdict: Verdict) -> None:
        self.shape, self.directory, self.verdict = shape, directory, verdict
        self.record = Record()
        # The latest one of the user root, and whether one is needed yet.
        self.token, self.has_logins = "", False
        self.network = Network(6 if shape.sites else shape.voters + 1)
        self.machines = [self._machine(number) for number in range(len(self.network.addresses))]
        # The operation that has lost a site. A day has at most one.
        self.takeover: Any = None
        # Those that vote when the day begins, and the first learner.
        self.founders, self.joiner = self.machines[:shape.voters], self.machines[shape.voters]
        self.network.inhabit(self.machines)
        self.client_security: Security | None = None
        if shape.tls:
            self._secure()
        # The member list as it was last seen: the entry of each machine that has one.
        self.listed: dict[Machine, Any] = {}
        self.cluster_id = self.restores = 0
        self.proxies: list[Proxy] = []
        self.backups = directory / "backups"
        self.settings = directory / "settings"
        self.set_quota(SMALL_QUOTA_BYTES if shape.small_quota else 0)
        if shape.signed_tokens:
            subprocess.run(["openssl", "ecparam", "-genkey", "-name", "prime256v1", "-noout", "-out", directory / "tokens.pem"], check=True)

    def _machine(self, number: int) -> Machine:
        shape, is_official = self.shape, self.shape.official and number == 0
        machine = Machine(paths.REFERENCE if is_official else paths.OURS, f"m{number}", self.directory / f"m{number}", is_official)
        machine.flags = ["--bcrypt-cost=4", f"--pre-vote={str(shape.pre_vote).lower()}"]
        if shape.signed_tokens:
            machine.flags += [f"--auth-token=jwt,sign-method=ES256,priv-key={self.directory}/tokens.pem,ttl=1h"]
        if not is_official:
            # Each of them may become the spare.
            machine.flags += [f"--spare-after={SPARE_AFTER_SECONDS if shape.eager_spare else 36000}s"]
            machine.flags += ["--enable-ui", f"--environment-file={self.directory}/settings"]
            machine.flags += ["--learner-serves-clients"] * shape.spare_serves + ["--max-cluster-version=3.5"] * shape.official
            # A member may join after `ChangeUser` has added a user without the role root.
            machine.flags += ["--unsafe-allow-older-peers"] * (shape.official and shape.logins)
        if shape.sites:
            machine.site = "east" if number < 3 else "west"
            # Otherwise each member of the standby waits five seconds to be added.
            machine.flags += [f"--site={machine.site}", "--strict-reconfig-check=false"]
        (self.directory / "members").mkdir(exist_ok=True)
        (self.directory / "members" / machine.name).symlink_to(machine.data)
        return machine

    def _secure(self) -> None:
        self.authority = Authority(self.directory)
        # Without a name, so that it stands for no user.
        client = self.authority.issue("")
        self.client_security = Security(self.authority, self.authority.issue("proxy"), client)
        for machine in self.machines:
            machine.security = Security(self.authority, self.authority.issue(machine.name, hosts=(machine.host, "127.0.0.1")), client)
            machine.scheme = machine.peer_scheme = "https"

    def set_quota(self, size: int) -> None:
        self.settings.write_text(f"ETCD_QUOTA_BACKEND_BYTES={size}\n")

    # Starting

    def found(self, dice: random.Random) -> None:
        first = self.founders[:1 if self.shape.grown else 3]
        for machine in dice.sample(first, len(first)):
            machine.initial_cluster = initial_cluster((one.name, one.peer_url) for one in first)
            machine.boot()
        for machine in first:
            machine.wait_ready()
        for machine in self.founders[len(first):]:
            wait_joinable(first[0])
            self.join(machine)
            machine.wait_ready()
            self.promote(machine)

    def enable_logins(self) -> None:
        self.insist("UserAdd", name="root", password="root", done="already exists")
        self.insist("UserGrantRole", user="root", role="root")
        self.insist("AuthEnable")
        self.has_logins = True

    def start_services(self) -> None:
        """They know the founders alone, as they do in the compose files, or else both sites."""
        known = self.machines if self.shape.sites else self.founders
        endpoints = [machine.endpoint for machine in known]
        serving, asking = [], {}
        if security := self.client_security:
            # For the gateway's questions to the members.
            files = {"CACERT": security.authority.certificate, "CERT": security.client.certificate, "KEY": security.client.key}
            asking = {f"ETCD_PROXY_{name}": str(file) for name, file in files.items()}
            serving = [f"--cert-file={security.identity.certificate}", f"--key-file={security.identity.key}", *self.tls_flags]
        for mode in ("grpc", "http"):
            self.proxies.append(Proxy(mode, endpoints, *serving))
        self.proxies.append(Proxy("gateway", [machine.address for machine in known], "--retry-delay=1s"))
        self.proxies[-1].environment = asking
        login = ["--user=root", "--password=root"] * self.has_logins
        self.recorder = Recorder(",".join(machine.endpoint for machine in self.machines), self.backups, *self.tls_flags, *login)
        for name, service in (*((f"proxy-{proxy.mode}", proxy) for proxy in self.proxies), ("backup", self.recorder)):
            service.log_path = self.directory / f"{name}.log"
            service.start()

    def join(self, machine: Machine) -> None:
        """Adds the machine as a learner, and starts it without data."""
        machine.wipe()
        self.insist("MemberAdd", peerURLs=[machine.peer_url], isLearner=True, done="already exists")
        self.wait(lambda: machine in self.look(), f"{machine} is listed")
        self.prepare_to_join(machine)
        machine.is_spoiled = machine.is_stray = False
        machine.boot()

    def prepare_to_join(self, machine: Machine) -> None:
        machine.initial_cluster = initial_cluster((one.name, one.peer_url) for one in self.machines if one in self.listed or one is machine)
        machine.state = "existing"

    def promote(self, machine: Machine) -> None:
        def votes() -> bool:
            if machine in self.look() and machine not in self.voters:
                with self.session(self.leader()) as session:
                    session.call("MemberPromote", 10, ID=self.listed[machine].ID)
            return machine in self.voters

        self.wait(votes, f"{machine} is promoted")

    def make_leader(self, machine: Machine) -> None:
        def leads() -> bool:
            if (leader := self.leader()) not in (None, machine):
                with self.session(leader) as session:
                    session.call("MoveLeader", 10, targetID=self.look()[machine].ID)
            return leader is machine

        self.wait(leads, f"{machine} leads")

    # Looking

    def session(self, server: Server) -> Session:
        return Session(self, server)

    def reachable(self) -> list[Machine]:
        """Those that may answer a client, the healthy ones first."""
        found = [one for one in self.machines if one.running() and not one.has(Trouble.FROZEN, Trouble.HIDDEN)]
        return sorted(found, key=lambda one: not one.is_healthy)

    def statuses(self, timeout: float = 2) -> dict[Machine, Any]:
        found = {}
        for machine in self.reachable():
            with self.session(machine) as session, contextlib.suppress(Failed):
                found[machine] = session.call("Status", timeout)
        return found

    def leader(self) -> Machine | None:
        leading = {one: status.raftTerm for one, status in self.statuses().items() if status.leader == status.header.member_id != 0}
        return max((one for one in leading if not one.is_spoiled), key=leading.__getitem__, default=None)

    def look(self, timeout: float = 2) -> dict[Machine, Any]:
        """Renews `listed`, if a member answers. A healthy member's list is linearizable, unless there is no majority."""
        asked = [one for one in self.reachable() if not (one.is_spoiled or one.is_apart)]
        for machine in sorted(asked, key=lambda one: one not in self.healthy_voters):
            with self.session(machine) as session, contextlib.suppress(Failed):
                answer = session.call("MemberList", timeout, linearizable=machine.is_healthy and self.has_majority)
                self.listed = {one: entry for one in self.machines for entry in answer.members if one.peer_url in entry.peerURLs}
                self.cluster_id = answer.header.cluster_id
                break
        return self.listed

    @property
    def voters(self) -> list[Machine]:
        return [machine for machine, entry in self.listed.items() if not entry.isLearner]

    @property
    def healthy_voters(self) -> list[Machine]:
        return [machine for machine in self.voters if machine.is_healthy]

    @property
    def has_majority(self) -> bool:
        return 2 * len(self.healthy_voters) > len(self.voters)

    @property
    def spare(self) -> Machine:
        """The machine that has no vote, or else the joiner."""
        return next((machine for machine in self.machines if machine not in self.voters), self.joiner)

    @property
    def serving(self) -> list[Machine]:
        """Those that have to serve all calls while there is a majority."""
        return [machine for machine in self.listed if machine.is_healthy] if self.shape.sites else self.healthy_voters

    def at(self, site: str) -> list[Machine]:
        return [machine for machine in self.machines if machine.site == site]

    def sites(self) -> list[str]:
        """The one with the most voters is first."""
        self.look()
        return sorted(("east", "west"), key=lambda site: -sum(voter.site == site for voter in self.voters))

    @property
    def is_parted(self) -> bool:
        """Both sites may be serving, each with its own writes and leases."""
        return bool(self.takeover) and self.takeover.old_site_runs and any(machine.is_apart for machine in self.machines)

    # Acting

    def wait(self, condition: Callable[[], Any], what: str) -> Any:
        return until(condition, what, deadline=self.verdict.patience, pause=0.2)

    def insist(self, method: str, done: str | None = None, **fields: Any) -> Any:
        """Calls a healthy voter until it succeeds, as an operator would. The error `done` means that an earlier attempt took effect."""
        def attempt() -> Any:
            self.look()
            with self.session(self.healthy_voters[0]) as session:
                try:
                    return session.call(method, 10, **fields)
                except Failed as error:
                    if done and done in str(error):
                        return True
                    raise

        return self.wait(attempt, f"{method} succeeds")

    @property
    def tls_flags(self) -> list[str]:
        if not (security := self.client_security):
            return []
        return [f"--cacert={security.authority.certificate}", f"--cert={security.client.certificate}", f"--key={security.client.key}"]

    def run(self, *words: object) -> Outcome:
        try:
            done = subprocess.run(
                list(map(str, words)), stdin=subprocess.DEVNULL, capture_output=True, text=True, errors="replace", cwd=self.directory,
                timeout=self.verdict.patience + 60)
        except subprocess.TimeoutExpired:
            return Outcome(None, "", "")
        return Outcome(done.returncode, done.stdout, done.stderr)

    def etcdctl(self, at: list, *words: object, timeout: float = 5, program: pathlib.Path = paths.ETCDCTL) -> Outcome:
        return self.run(*self.etcdctl_line(at, *words, timeout=timeout, program=program))

    def etcdctl_line(self, at: list, *words: object, timeout: float, program: pathlib.Path = paths.ETCDCTL) -> list:
        endpoints = ",".join(f"{self.joiner.scheme}://{server.address}" for server in at)
        limits = [f"--command-timeout={timeout:.1f}s", f"--dial-timeout={timeout:.1f}s"]
        return [program, f"--endpoints={endpoints}", *self.tls_flags, *["--user=root:root"] * self.has_logins, *limits, *words]

    def command(self, *words: object, program: pathlib.Path = paths.ETCDCTL) -> Outcome:
        """An operator's command, which may fail on such a day."""
        self.look()
        outcome = self.etcdctl(self.healthy_voters or self.founders, *words, timeout=3, program=program)
        self.verdict.note(f"{program.name} {' '.join(map(str, words))}: {outcome}")
        return outcome

    def admin(self, *words: object) -> Outcome:
        founders, joiners = (initial_cluster((one.name, one.peer_url) for one in some) for some in (self.founders, [self.joiner]))
        places = [f"--founders={founders}", f"--joiners={joiners}", "--data-dirs=members", "--no-wal-dir", "--wait=8s"]
        return self.command(*words, *places, program=ADMIN)
