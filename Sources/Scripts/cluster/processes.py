"""The members as local processes with their data under .build/run/cluster, for machines without a Docker engine.

`containers.Containers` has the same methods for containers.
"""

import os
import pathlib
import shutil
import signal
import sys

from certificates import Certificates
from console import quietly, run, say, show
from etcdtest.certificates import Security
from etcdtest.server import Server
from etcdtest.topology import Place, Topology, console_variables, failover_variables, initial_cluster, settings, static_bootstrap
from etcdtest.waiting import until
from past import Past
from records import Records

# Of the discovery service, and of the cluster until it is restored from a backup.
TOKEN = "etcd-swift"
# Among the last lines of a member that ends because it no longer belongs to the cluster.
REMOVED = "permanently removed from the cluster"


class Process(Server):
    """A member that outlives the program that started it. A file in its directory holds its process id."""

    def __init__(self, binary: pathlib.Path, place: Place, directory: pathlib.Path, security: Security | None):
        super().__init__(
            binary, label=place.name, name=place.name, directory=directory, ports=(place.client_port, place.peer_port), security=security)
        self.ours = self.binary
        self.pid_path = directory / "pid"
        self.bootstrap: list[str] = []

    def founding_flags(self) -> list[str]:
        return self.bootstrap

    def start_with(self, bootstrap: list[str], program="") -> None:
        self.bootstrap = bootstrap
        self.binary = pathlib.Path(program).resolve() if program else self.ours
        self.directory.mkdir(parents=True, exist_ok=True)
        variables = (f"{name}={value}" for name, value in self.environment.items())
        show([*variables, self.binary.name, *self.arguments()[len(self.prefix) + 1:]])
        self.spawn(detached=True)
        self.pid_path.write_text(f"{self.process.pid}\n")

    def pid(self) -> int | None:
        """None if the member does not run. Its id may belong to another process by now: ours is the one that runs in its directory."""
        try:
            pid = int(self.pid_path.read_text())
            return pid if os.readlink(f"/proc/{pid}/cwd") == str(self.directory) else None
        except (OSError, ValueError):
            return None

    def running(self) -> bool:
        return self.pid() is not None

    def end(self, number: signal.Signals) -> None:
        pid = self.pid()
        if pid is None:
            return
        show([f"kill -{number.name.removeprefix('SIG')} {pid}    # {self.name}"])
        os.kill(pid, number)

        try:
            until(lambda: not self.running(), "the end of the member", deadline=30)
        except AssertionError:
            say(f"{self.name} (process {pid}) did not stop within 30 s; ending it")
            os.kill(pid, signal.SIGKILL)
        self.pid_path.unlink(missing_ok=True)


class Discovery(Process):
    """The service through which the founders find each other."""

    def __init__(self, binary: pathlib.Path, port: int, directory: pathlib.Path, size: int, security: Security | None):
        super().__init__(binary, Place("discovery", port, port, False), directory, security)
        self.size = size

    def arguments(self) -> list[str]:
        words = [str(self.binary), "--listen-urls", self.endpoint, "--data-dir", str(self.data), "--tokens", f"{TOKEN}={self.size}"]
        if self.security:
            words += ["--cert-file", str(self.security.identity.certificate), "--key-file", str(self.security.identity.key)]
        return words


class Proxy(Process):
    """The one address for clients."""

    def __init__(self, binary: pathlib.Path, topology: Topology, directory: pathlib.Path, security: Security | None):
        super().__init__(binary, Place("proxy", topology.port, topology.port, False, topology.scheme), directory, None)
        self.topology = topology
        self.environment |= console_variables(settings(os.environ), "ETCD_PROXY")
        # With this, the gateway asks the members how they are.
        if security and security.client:
            files = {"CACERT": security.authority.certificate, "CERT": security.client.certificate, "KEY": security.client.key}
            self.environment |= {f"ETCD_PROXY_{name}": str(file) for name, file in files.items()}

    def arguments(self) -> list[str]:
        # As in compose/tls.yml, TLS passes through.
        mode = "gateway" if self.topology.scheme == "https" else "grpc"
        members = ",".join(f"127.0.0.1:{place.client_port}" for place in self.topology.founders)
        # Clients that ask for the members get the real ones.
        listing = ["--advertise-client-url="] if mode == "grpc" else []
        return [str(self.binary), mode, "--listen-addr", self.address, "--endpoints", members, *listing]


class Processes:
    def __init__(self, topology: Topology, programs: pathlib.Path, directory: pathlib.Path):
        self.topology = topology
        self.directory = directory
        self.certificates = Certificates(directory)
        self.etcdutl = programs / "etcdutl"
        self.members = {
            place: Process(programs / "etcd", place, directory / place.name, self._security(place.name)) for place in topology.places}
        self.records = Records(topology, directory)
        for place, member in self.members.items():
            member.prefix = self.records.prefix
            member.environment |= failover_variables(settings(os.environ), place) | console_variables(settings(os.environ), "ETCD")
        self.discovery = None
        if topology.bootstrap == "discovery":
            security = self._security("discovery")
            self.discovery = Discovery(
                programs / "etcd-discovery", topology.discovery_port, directory / "discovery", len(topology.founders), security)
            if security:
                for place in topology.founders:
                    # The authority of the service's certificate, as in compose/tls-discovery.yml.
                    self.members[place].environment["SSL_CERT_FILE"] = str(security.authority.certificate)
        self.proxy = Proxy(programs / "etcd-proxy", topology, directory / "proxy", self._security("root"))
        self._etcdctl, self._suite = programs / "etcdctl", programs / "etcd-suite"

    def _security(self, name: str) -> Security | None:
        return self.certificates.security(name) if self.topology.scheme == "https" else None

    def introduce(self) -> None:
        say(f"without Docker: the members are local processes, data under {relative(self.directory)}")

    def prepare(self) -> None:
        """The executables are all that is needed."""

    def has_image(self) -> bool:
        return False

    def program(self, name: str) -> pathlib.Path:
        sys.exit(f"there is no program {name} in .build/dist; `make release` builds it")

    def etcdctl(self) -> list[str]:
        """What asks single members."""
        return [self._etcdctl]

    def client_url(self, place: Place) -> str:
        return place.local_client_url

    def peer_url(self, place: Place) -> str:
        return place.local_peer_url

    def running(self) -> list[Place]:
        return [place for place, member in self.members.items() if member.running()]

    def has_data(self, place: Place) -> bool:
        return self.members[place].data.is_dir()

    def collect_certificates(self) -> None:
        """They are made where the clients look for them."""

    def runs(self, place: Place, program: str) -> bool:
        pid = self.members[place].pid()
        return pid is not None and os.readlink(f"/proc/{pid}/exe") == str(pathlib.Path(program).resolve())

    def check_alive(self) -> None:
        """A founder that has ended while the others wait for it ends the program: nothing starts it again. They wait for none that is removed."""
        for member in filter(None, (self.discovery, self.proxy, *(self.members[place] for place in self.topology.founders))):
            if not member.running() and REMOVED not in member.log_tail(10):
                print(member.log_tail(3), file=sys.stderr)
                sys.exit(f"{member.name} has ended; its log is {member.log_path}")

    def fetch_backup(self, moment: str, file: str) -> None:
        """From where ETCD_BACKUP_TO says."""
        run([self._suite, "etcd-backup", "fetch", "--at", moment, file])

    def admin(self, *arguments: str, snapshot: str = "") -> None:
        """Runs a command of etcd-admin. `snapshot` is a file, and becomes its last argument."""
        links = self.directory / "data-dirs"
        links.mkdir(exist_ok=True)
        for place, member in self.members.items():
            if place.founder:
                member.data.mkdir(mode=0o700, parents=True, exist_ok=True)
            if not (links / place.name).is_symlink():
                (links / place.name).symlink_to(member.data)
        joiners = initial_cluster((place.name, self.peer_url(place)) for place in self.topology.joiners)
        endpoints = ",".join(map(self.client_url, self.topology.founders))
        flags = [f"--endpoints={endpoints}", f"--founders={self._initial_cluster()}", f"--joiners={joiners}", f"--data-dirs={links}", "--no-wal-dir"]
        words = ["etcd-admin", *flags, *arguments, *([snapshot] if snapshot else [])]
        run([self._suite, *words], shown=words)

    def save_snapshot(self, place: Place, file: str) -> None:
        words = [f"--endpoints={self.client_url(place)}", "snapshot", "save", file]
        run([self._etcdctl, *words], shown=["etcdctl", *words])

    # Starting

    def _initial_cluster(self, *more: Place) -> str:
        return initial_cluster((place.name, self.peer_url(place)) for place in (*self.topology.founders, *more))

    def start_founders(self, program="") -> None:
        """`program` is the members', if it is another than ours."""
        if program and not os.path.isfile(program):
            sys.exit(f"there is no file {program}. Without Docker, FROM is an etcd program of this machine: make upgrade FROM=/usr/bin/etcd")
        if self.topology.scheme == "https":
            self.certificates.make(self.etcdutl, self.topology)
        self.records.serve()
        if self.discovery and not self.discovery.running():
            self.discovery.start_with([])
        flags = self.topology.founding_flags(self._initial_cluster(), Past(self.directory).token(TOKEN))
        for place in self.topology.founders:
            if not self.members[place].running():
                self.members[place].start_with(flags, program)
        if not self.proxy.running():
            self.proxy.start_with([])

    def start(self, place: Place) -> None:
        """A member that has data, or one that `member add` has announced beside the founders."""
        more = [] if place.founder else [place]
        self.start_joining(place, self._initial_cluster(*more))

    start_again = start

    def upgrade(self, place: Place) -> None:
        self.stop(place)
        self.start(place)

    def start_joining(self, place: Place, cluster: str) -> None:
        self.records.serve()
        self.members[place].start_with(static_bootstrap(cluster, "existing", TOKEN))

    # Ending

    def stop(self, place: Place) -> None:
        self.members[place].end(signal.SIGTERM)

    def kill(self, place: Place) -> None:
        self.members[place].end(signal.SIGKILL)

    def remove_data(self, place: Place) -> None:
        self.stop(place)
        Past(self.directory).adopt_kept(self.members[place].data / ".before-restore", place.name)
        show(["rm -r", self.members[place].data])
        shutil.rmtree(self.members[place].data, ignore_errors=True)

    def forget_founders(self) -> None:
        """The discovery service forgets the cluster. Otherwise, members without data could found the same one again."""
        if self.discovery:
            self.discovery.end(signal.SIGTERM)
            shutil.rmtree(self.discovery.data, ignore_errors=True)

    def copy_data(self, place: Place, target: pathlib.Path) -> None:
        """Of a stopped member, which keeps it."""
        run(["cp", "--archive", self.members[place].data, target])

    def replace_data(self, place: Place, data: pathlib.Path) -> None:
        """Gives the stopped member this data instead of its own, or none if there is no such folder."""
        if self.has_data(place):
            self.remove_data(place)
        if data.exists():
            self.members[place].directory.mkdir(parents=True, exist_ok=True)
            data.rename(self.members[place].data)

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
            Past(self.directory).forget()
            say("all members are stopped and their data is removed")
        else:
            say(f"all members are stopped; their data stays under {relative(self.directory)} (make down VOLUMES=1 removes it)")


def relative(path: pathlib.Path) -> str:
    """As seen from the repository, where the make targets run."""
    here = pathlib.Path.cwd()
    return str(path.relative_to(here) if path.is_relative_to(here) else path)
