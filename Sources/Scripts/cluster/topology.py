"""What a cluster consists of: its members and the proxy before them, their ports on this machine, how they find each other, and its compose file.

The verbs take a topology as their argument, and the tests ask it where the members are. So it imports no other file of this folder.
"""

import dataclasses
import os
import pathlib
import re
from collections.abc import Iterable, Mapping

ROOT = pathlib.Path(__file__).resolve().parents[3]


@dataclasses.dataclass(frozen=True)
class Place:
    """A member's place in the topology. One that is no founder joins later, as a learner."""

    name: str
    # Of a local process. Containers have a network of their own, in which every member listens on 2379 and 2380.
    client_port: int
    peer_port: int
    founder: bool
    # http, or https with TLS.
    scheme: str = "http"

    @property
    def local_client_url(self) -> str:
        return f"{self.scheme}://127.0.0.1:{self.client_port}"

    @property
    def local_peer_url(self) -> str:
        return f"{self.scheme}://127.0.0.1:{self.peer_port}"

    @property
    def container_client_url(self) -> str:
        return f"{self.scheme}://{self.name}:2379"

    @property
    def container_peer_url(self) -> str:
        return f"{self.scheme}://{self.name}:2380"


def initial_cluster(peer_urls: Iterable[tuple[str, str]]) -> str:
    """The value of --initial-cluster for members of these names and URLs."""
    return ",".join(f"{name}={url}" for name, url in peer_urls)


def static_bootstrap(cluster: str, state: str, token: str) -> list[str]:
    return ["--initial-cluster", cluster, "--initial-cluster-state", state, "--initial-cluster-token", token]


def tls_flags(certificate: pathlib.Path, key: pathlib.Path, authority: pathlib.Path, checks_clients: bool = True) -> list[str]:
    """Of a member that shows the same certificate to clients and to other members."""
    flags = ["--cert-file", str(certificate), "--key-file", str(key), "--peer-cert-file", str(certificate), "--peer-key-file", str(key)]
    flags += ["--peer-trusted-ca-file", str(authority), "--peer-client-cert-auth"]
    return flags + (["--trusted-ca-file", str(authority), "--client-cert-auth"] if checks_clients else [])


# Whose DNS records list the founders, with the bootstrap "dns".
DOMAIN = "etcd.test"
# Ways to start a cluster, by the names of the compose files. Each stands for what `make up` takes: BOOTSTRAP, and TLS.
WAYS = {
    "static": ("static", ""), "discovery": ("discovery", ""), "dns": ("dns", ""),
    "tls": ("static", "1"), "tls-discovery": ("discovery", "1"), "tls-dns": ("dns", "1"),
}


@dataclasses.dataclass(frozen=True)
class Topology:
    # A key of WAYS.
    way: str
    # The name of the compose project, which its containers and volumes begin with.
    project: str
    image: str
    places: tuple[Place, ...]
    # Of the proxy, where clients connect.
    port: int
    # Of the discovery service, if it is a local process.
    discovery_port: int
    # At which this machine reaches the proxy.
    host: str = "127.0.0.1"

    @property
    def bootstrap(self) -> str:
        """How the founders find each other."""
        return WAYS[self.way][0]

    @property
    def compose(self) -> str:
        """Relative to the repository."""
        return f"compose/{self.way}.yml"

    @property
    def scheme(self) -> str:
        return self.places[0].scheme

    @property
    def url(self) -> str:
        """The one address for clients."""
        return f"{self.scheme}://{self.host}:{self.port}"

    @property
    def discovery_url(self) -> str:
        return f"{self.scheme}://127.0.0.1:{self.discovery_port}"

    @property
    def founders(self) -> tuple[Place, ...]:
        return tuple(place for place in self.places if place.founder)

    @property
    def joiners(self) -> tuple[Place, ...]:
        return tuple(place for place in self.places if not place.founder)

    def founding_flags(self, cluster: str, token: str) -> list[str]:
        """Of a local process."""
        match self.bootstrap:
            case "dns":
                return ["--discovery-srv", DOMAIN, "--initial-cluster-token", token]
            case "discovery":
                return ["--discovery", f"{self.discovery_url}/{token}"]
            case _:
                return static_bootstrap(cluster, "new", token)

    def place(self, name: str) -> Place | None:
        return next((place for place in self.places if place.name == name), None)


def port(settings: Mapping[str, str], variable: str, default: int) -> int:
    value = settings.get(variable) or str(default)
    if not value.isdecimal() or not 0 < int(value) < 65536:
        raise ValueError(f"{variable} has to be a port, a number from 1 to 65535; it is {value}")
    return int(value)


def project_name(settings: Mapping[str, str], has_tls: bool) -> str:
    """The name that Compose gives the project in this clone. Empty if no character of the name is allowed."""
    if given := settings.get("COMPOSE_PROJECT_NAME"):
        return given
    # Compose takes the folder's name as the shell shows it, which may be the name of a link.
    shown = settings.get("PWD", "")
    folder = pathlib.Path(shown) if os.path.isabs(shown) and os.path.realpath(shown) == str(ROOT) else ROOT
    name = re.sub(r"[^a-z0-9_-]", "", (settings.get("ETCD_PROJECT") or folder.name).lower()).lstrip("_-")
    return f"{name}-tls" if name and has_tls else name


def choose(settings: Mapping[str, str]) -> Topology:
    """Three members that find each other as BOOTSTRAP says, with certificates if TLS is 1, and a fourth that joins later."""
    bootstrap, tls = settings.get("BOOTSTRAP") or "static", settings.get("TLS") or ""
    if tls not in ("", "1"):
        raise ValueError(f"TLS is {tls}: write TLS=1 for a cluster with certificates, or leave it out")
    way = {choice: way for way, choice in WAYS.items()}.get((bootstrap, tls))
    if way is None:
        known = ", ".join(dict.fromkeys(known for known, _ in WAYS.values()))
        raise ValueError(f"there is no bootstrap \"{bootstrap}\"; choose one of: {known}")

    def place(number: int) -> Place:
        client_port = port(settings, f"ETCD{number}_PORT", (number + 1) * 10_000 + 2379)
        peer_port = port(settings, f"ETCD{number}_PEER_PORT", client_port + 1)
        return Place(f"etcd{number}", client_port, peer_port, number < 3, "https" if tls else "http")

    return Topology(
        way, project_name(settings, bool(tls)), settings.get("ETCD_IMAGE") or "etcd-swift:latest", tuple(map(place, range(4))),
        port(settings, "ETCD_PORT", 2379), port(settings, "DISCOVERY_PORT", 8087))
