"""The certificates with which the verbs talk to a cluster with TLS."""

import pathlib

from console import run
from etcdtest.certificates import Identity, Security
from etcdtest.topology import DOMAIN, Topology


class Certificates:
    def __init__(self, directory: pathlib.Path):
        self.directory = directory / "certificates"

    def make(self, etcdutl: pathlib.Path, topology: Topology) -> None:
        """For local processes. Containers have those of compose/tls.yml."""
        names = [place.name for place in topology.places]
        words = ["certificates", "--dir", self.directory]
        match topology.bootstrap:
            case "dns":
                words += ["--hosts", ",".join(["localhost", "127.0.0.1", DOMAIN, *(f"{name}.{DOMAIN}" for name in names)])]
            case "discovery":
                names.append("discovery")
        words += names
        run([etcdutl, *words], shown=["etcdutl", *words])

    def collect(self, copy) -> None:
        """Takes what clients need from elsewhere, by `copy(name, target)`."""
        self.directory.mkdir(parents=True, exist_ok=True)
        for name in ("ca.pem", "root.pem", "root-key.pem"):
            copy(name, self.directory / name)

    def _identity(self, name: str) -> Identity:
        return Identity(name, self.directory / f"{name}.pem", self.directory / f"{name}-key.pem", 0)

    def security(self, name: str) -> Security:
        """Of a member, or of the discovery service."""
        return Security(self._identity("ca"), self._identity(name), client=self._identity("root"))

    def variables(self) -> dict[str, str]:
        """For etcdctl."""
        client = self._identity("root")
        return Security(self._identity("ca"), client, client).variables
