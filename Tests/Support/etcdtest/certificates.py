"""Certificates made by the `openssl` program when they are needed."""

import dataclasses
import functools
import itertools
import pathlib
import shutil
import ssl
import subprocess
import tempfile

from .topology import tls_flags


def _openssl(*arguments) -> None:
    done = subprocess.run(["openssl", *map(str, arguments)], capture_output=True, text=True, stdin=subprocess.DEVNULL)
    assert done.returncode == 0, (arguments, done.stderr)


@dataclasses.dataclass(frozen=True)
class Identity:
    """A certificate and its key."""

    name: str
    certificate: pathlib.Path
    key: pathlib.Path
    serial: int

    def replace(self, other: "Identity") -> None:
        """Puts another certificate into this one's files, each in one step as Kubernetes does it."""
        for old, new in ((self.key, other.key), (self.certificate, other.certificate)):
            copy = old.with_suffix(".new")
            shutil.copy(new, copy)
            copy.rename(old)


class Authority:
    """Signs certificates. Its own is in `certificate`."""

    def __init__(self, directory=None, name="authority", days=30):
        self.directory = pathlib.Path(directory or tempfile.mkdtemp(prefix="etcd-certificates-"))
        self.owns_directory = directory is None
        self.name = name
        self.serials = itertools.count(0x1000)
        self.revoked: list[Identity] = []
        self.certificate, self.key = self.directory / f"{name}.pem", self.directory / f"{name}-key.pem"
        _openssl("req", "-x509", *_KEY, "-keyout", self.key, "-out", self.certificate, "-subj", f"/CN={name}", "-days", days,
                 "-addext", "keyUsage=critical,keyCertSign,cRLSign")

    def issue(self, name: str, hosts=("127.0.0.1", "localhost"), usages="serverAuth,clientAuth", days=30, file="") -> Identity:
        """`file` is how the names of the files begin; the default is unique."""
        serial = next(self.serials)
        files = [self.directory / f"{file or f'{self.name}-{name}-{serial}'}{part}.pem" for part in ("", "-key")]
        names = ",".join(("IP:" if host.replace(".", "").isdigit() or ":" in host else "DNS:") + host for host in hosts)
        extensions = ["-addext", f"extendedKeyUsage={usages}", "-addext", "basicConstraints=critical,CA:FALSE"]
        if names:
            extensions += ["-addext", f"subjectAltName={names}"]
        _openssl("req", "-x509", *_KEY, "-keyout", files[1], "-out", files[0], "-subj", f"/CN={name}", "-days", days,
                 "-CA", self.certificate, "-CAkey", self.key, "-set_serial", serial, *extensions)
        return Identity(name, *files, serial)

    def revoke(self, identity: Identity) -> None:
        self.revoked.append(identity)

    def revocation_list(self, path: pathlib.Path, form="PEM") -> pathlib.Path:
        """Writes the list of what is revoked so far to `path`, in one step."""
        work = self.directory / "revocation"
        work.mkdir(exist_ok=True)
        (work / "index").write_text("".join(
            f"R\t491231235959Z\t240101000000Z\t{one.serial:X}\tunknown\t/CN={one.name}\n" for one in self.revoked))
        (work / "settings").write_text(
            f"[ca]\ndefault_ca=it\n[it]\ndatabase={work}/index\ndefault_md=sha256\ndefault_crl_days=30\n")
        _openssl("ca", "-config", work / "settings", "-gencrl", "-cert", self.certificate, "-keyfile", self.key, "-out", work / "list")
        _openssl("crl", "-in", work / "list", "-outform", form, "-out", work / "new")
        shutil.move(work / "new", path)
        return path

    def close(self) -> None:
        if self.owns_directory:
            shutil.rmtree(self.directory, ignore_errors=True)


_KEY = ("-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes")


@dataclasses.dataclass(frozen=True)
class Security:
    """How one member is protected, and how tests reach it."""

    # That of the authority itself is enough.
    authority: Authority | Identity
    # Of the member, for clients and for other members.
    identity: Identity
    # That of the tests; None: clients need none.
    client: Identity | None = None

    @functools.cached_property
    def flags(self) -> list[str]:
        return tls_flags(self.identity.certificate, self.identity.key, self.authority.certificate, checks_clients=bool(self.client))

    @property
    def variables(self) -> dict[str, str]:
        """For etcdctl."""
        named = {"ETCDCTL_CACERT": str(self.authority.certificate)}
        return named | ({"ETCDCTL_CERT": str(self.client.certificate), "ETCDCTL_KEY": str(self.client.key)} if self.client else {})

    @functools.cached_property
    def credentials(self):
        """For gRPC."""
        return credentials(self.authority, self.client)

    @functools.cached_property
    def context(self) -> ssl.SSLContext:
        """For HTTP."""
        return context(self.authority, self.client)


def context(authority: Authority, client: Identity | None = None, **attributes) -> ssl.SSLContext:
    """Trusts `authority` and shows the certificate of `client`."""
    made = ssl.create_default_context(cafile=authority.certificate)
    if client:
        made.load_cert_chain(client.certificate, client.key)
    for name, value in attributes.items():
        setattr(made, name, value)
    return made


def credentials(authority: Authority, client: Identity | None = None):
    """For a channel that trusts `authority` and shows the certificate of `client`."""
    import grpc
    return grpc.ssl_channel_credentials(
        authority.certificate.read_bytes(), client.key.read_bytes() if client else None,
        client.certificate.read_bytes() if client else None)
