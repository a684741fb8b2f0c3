"""Starts three members of etcd, of ZooKeeper or of the floor, with the same disks and links."""

import contextlib
import dataclasses
import pathlib
import socket
import subprocess
import tempfile
from collections.abc import Iterator

import tools

from etcdtest import cluster
from etcdtest.certificates import Authority, Security
from etcdtest.server import free_port
from etcdtest.waiting import until

MEMBERS = 3
ZOOKEEPER_JAR = pathlib.Path("/usr/share/java/zookeeper.jar")
# The jar's manifest names no logger, and not all that TLS needs.
JARS = [ZOOKEEPER_JAR, *(ZOOKEEPER_JAR.with_name(f"{name}.jar") for name in ("slf4j-simple", "netty-codec", "netty-resolver"))]
ZOOKEEPER = [
    "java", "-Xmx1g", "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn", "-cp", ":".join(map(str, JARS)),
    "org.apache.zookeeper.server.quorum.QuorumPeerMain"]


@dataclasses.dataclass(frozen=True)
class Setting:
    # Mutual TLS, for clients and between members.
    tls: bool = False
    # Added to each sync, and to each round trip between members.
    sync_ms: float = 0
    round_trip_ms: float = 0


@dataclasses.dataclass(frozen=True)
class System:
    # As the load generator names it.
    protocol: str
    program: pathlib.Path | None = None
    flags: tuple[str, ...] = ()


@dataclasses.dataclass
class Running:
    protocol: str
    pids: list[int]
    # For clients. The leader's comes first.
    ports: list[int]
    peer_ports: list[int]
    # The authority's certificate, and a client's certificate and key. Empty without TLS.
    tls_files: list[pathlib.Path]
    leader: cluster.Member | None = None
    # Goes before the load generator's command, for example to run it in the members' network namespace.
    prefix: list[str] = dataclasses.field(default_factory=list)


class Site:
    """The folder, certificates and links of one cluster. Member n listens on `peer_ports[n]`, and is reached at `link_ports[n]`."""

    def __init__(self, setting: Setting, stack: contextlib.ExitStack):
        self.stack = stack
        self.folder = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="etcd-bench-")))
        self.prefix = tools.slow_sync(setting.sync_ms)
        self.client_ports, self.peer_ports = ports(), ports()
        self.link_ports = ports() if setting.round_trip_ms else self.peer_ports
        if setting.round_trip_ms:
            stack.enter_context(tools.relay(dict(zip(self.link_ports, self.peer_ports, strict=True)), setting.round_trip_ms))
        self.security, self.tls_files = None, []
        if setting.tls:
            authority = Authority(self.folder)
            identity = authority.issue("bench")
            self.security, self.tls_files = Security(authority, identity, identity), [authority.certificate, identity.certificate, identity.key]

    def running(self, protocol: str, processes: list, leader: int, member: cluster.Member | None = None) -> Running:
        client_ports = self.client_ports[leader:] + self.client_ports[:leader]
        return Running(protocol, [process.pid for process in processes], client_ports, self.peer_ports, self.tls_files, member)


def ports() -> list[int]:
    return [free_port() for _ in range(MEMBERS)]


@contextlib.contextmanager
def start(system: System, setting: Setting) -> Iterator[Running]:
    with contextlib.ExitStack() as stack:
        site = Site(setting, stack)
        if system.protocol == "etcd":
            yield start_etcd(site, system)
        elif system.protocol == "floor":
            yield start_floor(site, has_thread=bool(setting.sync_ms or setting.round_trip_ms))
        else:
            yield start_zookeeper(site)


def start_etcd(site: Site, system: System) -> Running:
    cluster.PROGRAMS["measured"] = system.program
    running = site.stack.enter_context(cluster.Cluster(["measured"] * MEMBERS, flags=system.flags, secure=lambda name: site.security))
    for number, member in enumerate(running.members):
        member.prefix = site.prefix
        member.client_port, member.peer_port, member.peer_listen_port = site.client_ports[number], site.link_ports[number], site.peer_ports[number]
    running.spawn()
    for member in running.members:
        member.wait_ready()
    leader = running.leader()
    for member in running.members:
        member.drop_client()
    return site.running("etcd", [member.process for member in running.members], running.members.index(leader), leader)


def start_floor(site: Site, has_thread: bool) -> Running:
    processes = []
    for number in reversed(range(MEMBERS)):
        peer_ports = (site.peer_ports if number else site.link_ports)[1:]
        processes.append(site.stack.enter_context(tools.ready([
            *site.prefix, tools.program("floor"), number, site.folder / f"log-{number}", "thread" if has_thread else "inline",
            site.client_ports[number], *peer_ports, *site.tls_files])))
    return site.running("floor", processes, 0)


def start_zookeeper(site: Site) -> Running:
    if not ZOOKEEPER_JAR.exists():
        raise tools.Failed(f"there is no {ZOOKEEPER_JAR}; `Sources/Scripts/setup.sh zookeeper` installs it")
    election_ports, status_ports, processes = ports(), ports() if site.security else site.client_ports, []
    for number in range(MEMBERS):
        folder = site.folder / f"zookeeper-{number}"
        folder.mkdir()
        (folder / "myid").write_text(str(number + 1))
        settings = {
            "tickTime": 2000, "initLimit": 10, "syncLimit": 5, "dataDir": folder, "admin.enableServer": "false",
            "clientPort": status_ports[number], "clientPortAddress": "127.0.0.1"}
        for other in range(MEMBERS):
            settings[f"server.{other + 1}"] = f"127.0.0.1:{(site.peer_ports if other == number else site.link_ports)[other]}:{election_ports[other]}"
        if site.security:
            settings |= zookeeper_tls(site, site.client_ports[number])
        (folder / "zoo.cfg").write_text("".join(f"{name}={value}\n" for name, value in settings.items()))
        command = [*site.prefix, *ZOOKEEPER, folder / "zoo.cfg"]
        log = site.stack.enter_context(open(folder / "log", "w"))
        processes.append(site.stack.enter_context(tools.started(command, stdout=log, stderr=subprocess.STDOUT)))

    def modes_with_leader():
        modes = [zookeeper_mode(port) for port in status_ports]
        return sorted(modes) == ["follower", "follower", "leader"] and modes

    modes = until(modes_with_leader, lambda: f"a leader of ZooKeeper:\n{(folder / 'log').read_text()[:3000]}", pause=0.2)
    return site.running("zookeeper", processes, modes.index("leader"))


def zookeeper_tls(site: Site, port: int) -> dict:
    authority, certificate, key = site.tls_files
    both = site.folder / "key-and-certificate.pem"
    both.write_text(key.read_text() + certificate.read_text())
    stores = {"keyStore.location": both, "trustStore.location": authority, "protocol": "TLSv1.3", "ciphersuites": "TLS_AES_128_GCM_SHA256"}
    return {f"{use}.{name}": value for use in ("ssl", "ssl.quorum") for name, value in stores.items()} | {
        "secureClientPort": port, "secureClientPortAddress": "127.0.0.1", "sslQuorum": "true",
        "serverCnxnFactory": "org.apache.zookeeper.server.NettyServerCnxnFactory"}


def zookeeper_mode(port: int) -> str:
    with socket.create_connection(("127.0.0.1", port), timeout=5) as connection, connection.makefile() as answer:
        connection.sendall(b"srvr")
        return next((line.split()[1] for line in answer if line.startswith("Mode:")), "")
