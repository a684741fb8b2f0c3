"""The members as local processes with their data under .build/run/cluster, for machines without a Docker engine.

`containers.Containers` has the same methods for containers.
"""

import hashlib
import os
import pathlib
import signal
import subprocess
import sys
from typing import Any

import interruption
import ports
from certificates import Certificates
from console import quietly, run, say, show, wait
from past import KEPT, Past
from records import Records
from settings import settings
from topology import DOMAIN, Place, Topology, initial_cluster, static_bootstrap, tls_flags
from variables import console_variables, failover_variables, file_variables

# Of the discovery service, and of the cluster unless restored.env has another.
TOKEN = "etcd-swift"
# Among the last lines of a member that ends because it no longer belongs to the cluster.
REMOVED = "permanently removed from the cluster"
# A copy of a link would keep no data.
COPY = ("cp", "--archive", "--dereference")


class Process:
    """A server that outlives the program that started it. A file in its directory holds its process id."""

    def __init__(self, directory: pathlib.Path, own_ports: dict[str, int]):
        """`own_ports` are by the variables that set them."""
        self.ports: dict[str, int] = own_ports
        self.name = directory.name
        self.directory = directory
        self.data, self.log_path, self.pid_path = directory / "data", directory / "log", directory / "pid"
        self.log_offset = 0

    @interruption.held()
    def start(
            self, program: pathlib.Path, flags: list, variables: dict[str, str], prefix: tuple[str, ...] = (),
            unshown: dict[str, str] | None = None) -> None:
        """Does nothing if it runs with these variables and ports. `prefix` goes before the command, and is not shown."""
        given = (unshown or {}) | variables
        digest = hashlib.sha256(repr((sorted(given.items()), self.ports)).encode()).hexdigest()
        digest_path = self.directory / "settings.sha256"
        if self.running() and digest_path.exists() and digest_path.read_text() == digest:
            return
        self.end(signal.SIGTERM)
        self.directory.mkdir(parents=True, exist_ok=True)
        digest_path.touch(mode=0o600)
        digest_path.write_text(digest)
        show([*(f"{name}={value}" for name, value in variables.items()), program.name, *flags])
        environment = {name: value for name, value in os.environ.items() if not name.startswith(("ETCD", "DISCOVERY_"))} | given
        environment["NO_PROXY"] = f".{DOMAIN},{os.environ.get('NO_PROXY') or os.environ.get('no_proxy', '')}"
        with open(self.log_path, "ab") as log:
            self.log_offset = log.tell()
            process = subprocess.Popen(
                [*prefix, program, *flags], stdin=subprocess.DEVNULL, stdout=log, stderr=log, env=environment, cwd=self.directory,
                start_new_session=True)
        self.pid_path.write_text(f"{process.pid}\n")

    def log_tail(self, lines: int) -> str:
        return "\n".join(self.log_path.read_bytes()[self.log_offset:].decode(errors="replace").splitlines()[-lines:])

    def pid(self) -> int | None:
        """None if the member does not run. Its id may belong to another process by now: ours is the one that runs in its directory."""
        try:
            pid = int(self.pid_path.read_text())
            return pid if os.readlink(f"/proc/{pid}/cwd") == str(self.directory) else None
        except (OSError, ValueError):
            return None

    def running(self) -> bool:
        return self.pid() is not None

    def missing_ports(self) -> dict[str, int]:
        """Those of its ports at which it does not listen."""
        pid = self.pid()
        held = ports.of_process(pid) if pid else set()
        return {variable: port for variable, port in self.ports.items() if port not in held}

    @interruption.held()
    def end(self, number: signal.Signals) -> None:
        pid = self.pid()
        if pid is None:
            return
        show([f"kill -{number.name.removeprefix('SIG')} {pid}    # {self.name}"])
        os.kill(pid, number)

        try:
            wait(30, lambda: not self.running(), f"{self.name} (process {pid}) did not stop within 30 s; killing it")
        except SystemExit as late:
            say(str(late))
            os.kill(pid, signal.SIGKILL)
        self.pid_path.unlink(missing_ok=True)


class Processes:
    def __init__(self, topology: Topology, programs: pathlib.Path, directory: pathlib.Path):
        self.topology = topology
        self.directory = directory
        self.certificates = Certificates(directory)
        self.programs = programs
        self.members = {
            place: Process(
                directory / place.name, {f"{place.name.upper()}_PORT": place.client_port, f"{place.name.upper()}_PEER_PORT": place.peer_port})
            for place in topology.places}
        self.records = Records(topology, directory)
        self.discovery = Process(directory / "discovery", {"DISCOVERY_PORT": topology.discovery_port}) if topology.bootstrap == "discovery" else None
        self.proxy = Process(directory / "proxy", {"ETCD_PORT": topology.port})
        self.has_tls = topology.scheme == "https"
        self._etcdctl = programs / "etcdctl"

    def _tool(self, name: str) -> list:
        """`make up` builds it only as a part of etcd-suite."""
        suite = self.programs / "etcd-suite"
        return [suite, name] if suite.exists() else [self.programs / name]

    def introduce(self) -> None:
        say(f"without Docker: the members are local processes, data under {relative(self.directory)}")

    def prepare(self) -> None:
        """The executables are all that is needed."""

    def has_image(self) -> bool:
        return False

    def program(self, name: str) -> pathlib.Path:
        sys.exit(f"there is no program {name} in {relative(self.programs)}; `make release` builds it")

    def etcdctl(self) -> list[str]:
        """What asks single members."""
        return [self._etcdctl]

    def client_url(self, place: Place) -> str:
        return place.local_client_url

    def peer_url(self, place: Place) -> str:
        return place.local_peer_url

    def running(self) -> list[Place]:
        return [place for place, member in self.members.items() if member.running()]

    started = running

    def has_data(self, place: Place) -> bool:
        return self.members[place].data.is_dir()

    def is_blank(self, place: Place) -> bool:
        return not (self.members[place].data / "member").exists()

    def hand_over_data(self, place: Place) -> None:
        """All programs run as the same user."""

    def collect_certificates(self) -> None:
        """They are made where the clients look for them."""

    def runs(self, place: Place, program: str) -> bool:
        pid = self.members[place].pid()
        return pid is not None and os.readlink(f"/proc/{pid}/exe") == str(pathlib.Path(program).resolve())

    def check_owner(self) -> None:
        """Each clone has a folder of its own."""

    def _servers(self, *more: Place) -> list[Process]:
        return list(filter(None, (self.discovery, self.proxy, *(self.members[place] for place in (*self.topology.founders, *more)))))

    def check_ports(self, *more: Place) -> None:
        """Ends the program if somebody else has a port of the founders, of these members or of the services."""
        for server in self._servers(*more):
            for variable, port in server.missing_ports().items():
                # A server that is starting may have opened it in between.
                if ports.is_taken(port) and variable in server.missing_ports():
                    sys.exit(f"another program listens at port {port}, which {server.name} needs: stop it, or set {variable} in compose/.env")

    def holds_its_ports(self) -> bool:
        return not any(server.missing_ports() for server in self._servers(*self.topology.joiners) if server.running())

    def check_alive(self, *needed: Place) -> None:
        """A founder that has ended while the others wait for it ends the program: nothing starts it again. They wait for none that is removed."""
        for member in self._servers(*needed):
            if not member.running() and REMOVED not in member.log_tail(10):
                print(member.log_tail(3), file=sys.stderr)
                sys.exit(f"{member.name} has ended; its log is {member.log_path}")

    def fetch_backup(self, moment: str, file: str) -> None:
        """From where ETCD_BACKUP_TO says."""
        run([*self._tool("etcd-backup"), "fetch", "--at", moment, file])

    def admin(self, *arguments: str, snapshot: str = "", **options: Any) -> subprocess.CompletedProcess:
        """Runs a command of etcd-admin. `snapshot` is a file, and becomes its last argument."""
        links = self.directory / "data-dirs"
        links.mkdir(exist_ok=True)
        for place, member in self.members.items():
            if place.founder:
                member.data.mkdir(mode=0o700, parents=True, exist_ok=True)
            # A link that is there leads to another cluster if this folder is a copy.
            (links / place.name).unlink(missing_ok=True)
            (links / place.name).symlink_to(member.data)
        joiners = initial_cluster((place.name, self.peer_url(place)) for place in self.topology.joiners)
        endpoints = ",".join(map(self.client_url, self.topology.founders))
        flags = [f"--endpoints={endpoints}", f"--founders={self._initial_cluster()}", f"--joiners={joiners}", f"--data-dirs={links}", "--no-wal-dir"]
        words = [*flags, *arguments, *([snapshot] if snapshot else [])]
        # Restored founders keep their ids, which follow from the token, or from the URL at which they have met.
        token = Past(self.directory).token(TOKEN)
        variables = {"ETCD_INITIAL_CLUSTER_TOKEN": f"{self.topology.discovery_url}/{token}" if self.discovery else token}
        return run([*self._tool("etcd-admin"), *words], shown=["etcd-admin", *words], env=os.environ | variables, **options)

    def put_back(self, name: str, sources: dict[Place, pathlib.Path], **options: Any) -> subprocess.CompletedProcess:
        """Offers etcd-admin these data directories as what is kept under `name`, and has it put them back."""
        for place, source in sources.items():
            target = self.members[place].data / KEPT / name
            self.members[place].data.mkdir(mode=0o700, parents=True, exist_ok=True)
            target.mkdir(parents=True)
            if (copied := run([*COPY, f"{source}/.", target], check=False)).returncode != 0:
                return copied
        return self.admin("put-back", name, **options)

    def save_snapshot(self, place: Place, file: str) -> None:
        words = [f"--endpoints={self.client_url(place)}", "snapshot", "save", file]
        run([self._etcdctl, *words], shown=["etcdctl", *words])

    # Starting

    def _initial_cluster(self, *more: Place) -> str:
        return initial_cluster((place.name, self.peer_url(place)) for place in (*self.topology.founders, *more))

    @interruption.held()
    def start_founders(self, program="") -> None:
        """`program` is the members', if it is another than ours."""
        if program and not os.path.isfile(program):
            sys.exit(f"there is no file {program}. Without Docker, FROM is an etcd program of this machine: make upgrade FROM=/usr/bin/etcd")
        if self.has_tls:
            self.certificates.make(self.programs / "etcdutl", self.topology)
        self.records.serve()
        if self.discovery:
            self._start_discovery(self.discovery)
        flags = self.topology.founding_flags(self._initial_cluster(), Past(self.directory).token(TOKEN))
        for place in self.topology.founders:
            self._start_member(place, flags, program)
        self._start_proxy()

    def _start_member(self, place: Place, bootstrap: list[str], program: str = "") -> None:
        member, client, peer, values = self.members[place], self.client_url(place), self.peer_url(place), settings(os.environ)
        flags = ["--name", place.name, "--data-dir", member.data, "--listen-client-urls", client, "--advertise-client-urls", client,
                 "--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer, *bootstrap]
        variables = failover_variables(values, place) | console_variables(values, "ETCD")
        if self.has_tls:
            flags += tls_flags(*self.certificates.files(place.name), self.certificates.authority)
            if self.discovery and place.founder:
                # The authority of the service's certificate, as in compose/tls-discovery.yml.
                variables["SSL_CERT_FILE"] = str(self.certificates.authority)
        # They hold the password. Upstream etcd would log it, and refuses a variable beside its flag.
        unshown = {} if program else file_variables(place)
        member.start(pathlib.Path(program).resolve() if program else self.programs / "etcd", flags, variables, tuple(self.records.prefix), unshown)

    def _start_discovery(self, service: Process) -> None:
        flags = ["--listen-urls", self.topology.discovery_url, "--data-dir", service.data, "--tokens", f"{TOKEN}={len(self.topology.founders)}"]
        if self.has_tls:
            certificate, key = self.certificates.files(service.name)
            flags += ["--cert-file", certificate, "--key-file", key]
        service.start(self.programs / "etcd-discovery", flags, {})

    def _start_proxy(self) -> None:
        members = ",".join(f"127.0.0.1:{place.client_port}" for place in self.topology.founders)
        # With the interval, a promoted member gets calls too, and is not only a reserve.
        flags = ["--listen-addr", f"127.0.0.1:{self.topology.port}", "--endpoints", members, "--endpoints-auto-sync-interval=5s"]
        variables = console_variables(settings(os.environ), "ETCD_PROXY")
        if self.has_tls:
            # As in compose/tls.yml, TLS passes through. With the certificate, the gateway asks the members how they are.
            self.proxy.start(self.programs / "etcd-proxy", ["gateway", *flags], variables | self.certificates.variables("ETCD_PROXY"))
        else:
            # Clients that ask for the members get the real ones.
            self.proxy.start(self.programs / "etcd-proxy", ["grpc", *flags, "--advertise-client-url="], variables)

    @interruption.held()
    def start(self, place: Place) -> None:
        """A member that has data, or one that `member add` has announced beside the founders."""
        more = [] if place.founder else [place]
        self.records.serve()
        self._start_member(place, static_bootstrap(self._initial_cluster(*more), "existing", TOKEN))

    start_again = start

    def upgrade(self, place: Place) -> None:
        self.stop(place)
        self.start(place)

    # Ending

    def stop(self, place: Place) -> None:
        self.members[place].end(signal.SIGTERM)

    def kill(self, place: Place) -> None:
        self.members[place].end(signal.SIGKILL)

    def copy_data(self, place: Place, target: pathlib.Path) -> None:
        """Of a stopped member, which keeps it."""
        run([*COPY, f"{self.members[place].data}/.", target])

    def logs(self, lines: str) -> None:
        for member in filter(None, (self.discovery, self.proxy, *self.members.values())):
            if member.log_path.exists():
                say(f"== {member.name}: {member.log_path}")
                quietly(["tail", "-n", lines, member.log_path])

    def down(self, volumes: bool) -> None:
        self.proxy.end(signal.SIGTERM)
        for place in reversed(self.topology.places):
            self.stop(place)
        self.records.stop()
        if self.discovery:
            self.discovery.end(signal.SIGTERM)
        if volumes:
            for member in self.members.values():
                Past(self.directory).adopt_kept(member.data / KEPT, member.name)
            Past(self.directory).forget()
            say("all members are stopped and their data is removed")
        else:
            say(f"all members are stopped; their data stays under {relative(self.directory)} (make down VOLUMES=1 removes it)")


def relative(path: pathlib.Path) -> str:
    """As seen from the repository, where the make targets run."""
    here = pathlib.Path.cwd()
    return str(path.relative_to(here) if path.is_relative_to(here) else path)
