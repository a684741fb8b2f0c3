"""The certificates with which the verbs talk to a cluster with TLS."""

import pathlib

from console import run
from topology import DOMAIN, Topology


class Certificates:
    def __init__(self, directory: pathlib.Path):
        self.directory = directory / "certificates"
        self.authority = self.directory / "ca.pem"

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

    def files(self, name: str) -> tuple[pathlib.Path, pathlib.Path]:
        """The certificate and its key."""
        return self.directory / f"{name}.pem", self.directory / f"{name}-key.pem"

    def variables(self, prefix: str = "ETCDCTL") -> dict[str, str]:
        """For a client."""
        certificate, key = self.files("root")
        return {f"{prefix}_CACERT": str(self.authority), f"{prefix}_CERT": str(certificate), f"{prefix}_KEY": str(key)}
