"""Ours accepts the certificates that the official etcd and etcdctl accept, and no others. `SEED=n` repeats the random chains."""

import contextlib
import dataclasses
import json
import os
import random
import socket
import ssl
import subprocess

import pytest

from etcdtest import chains, paths
from etcdtest.certificates import Authority, Identity, Security
from etcdtest.chains import Chain, Workshop, run
from etcdtest.pair import SEED
from etcdtest.server import Server
from etcdtest.waiting import PATIENCE

ETCDCTLS = (paths.ETCDCTLS["3.5.16"], paths.ETCDCTL)
RANDOM_CHAINS = int(os.environ.get("CHAINS", "3"))


@pytest.fixture(scope="module")
def workshop(tmp_path_factory):
    return Workshop(tmp_path_factory.mktemp("chains"))


@pytest.fixture(scope="module")
def all_chains(workshop):
    """One for each trait, some with several traits, and some by cfssl."""
    choices = random.Random(f"{SEED}/chains")
    made = [workshop.by_openssl(trait) for trait in chains.TRAITS]
    for _ in range(RANDOM_CHAINS):
        traits = choices.sample(list(chains.ACCEPTED), 2) + choices.sample(list(chains.TRAITS), choices.randint(0, 1))
        choices.shuffle(traits)
        made.append(workshop.by_openssl(*traits))
    return made + [workshop.by_cfssl(choices) for _ in range(RANDOM_CHAINS // 2)]


def showing(chain: Chain, protocol, version=ssl.TLSVersion.TLSv1_3) -> ssl.SSLContext:
    """Sends the chain, however weak it is, and accepts every certificate."""
    context = ssl.SSLContext(protocol)
    context.check_hostname = False
    context.verify_mode = ssl.CERT_NONE
    context.maximum_version = version
    context.set_ciphers("DEFAULT:@SECLEVEL=0")
    context.load_cert_chain(chain.certificate, chain.key)
    return context


def member_accepts(member: Server, port: int, context: ssl.SSLContext) -> bool:
    with socket.create_connection((member.host, port), PATIENCE) as plain:
        try:
            with context.wrap_socket(plain) as secure:
                secure.sendall(b"GET /version HTTP/1.0\r\n\r\n")
                return secure.recv(5) == b"HTTP/"
        except (ssl.SSLError, ConnectionError):
            return False


def etcdctl_accepts(program, context: ssl.SSLContext, *flags, host="127.0.0.1", variables=None) -> bool:
    """Whether it completes a handshake with a server that has this context."""
    environment = {name: value for name, value in os.environ.items() if not name.startswith(("ETCD", "SSL_CERT")) and "proxy" not in name.lower()}
    with socket.create_server(("127.0.0.1", 0)) as listener:
        listener.settimeout(0.05)
        command = [program, "--endpoints", f"https://{host}:{listener.getsockname()[1]}", "--dial-timeout=90s", "--command-timeout=90s"]
        with subprocess.Popen([*command, *flags, "get", "a"], env=environment | (variables or {}), stderr=subprocess.DEVNULL) as process:
            try:
                while process.poll() is None:
                    with contextlib.suppress(TimeoutError), listener.accept()[0] as plain:
                        plain.settimeout(PATIENCE)
                        context.wrap_socket(plain, server_side=True).close()
                        return True
                return False
            except (ssl.SSLError, ConnectionError):
                return False
            finally:
                process.kill()


def compare(verdicts: dict[str, list[bool]], also_accepted: dict) -> None:
    """`verdicts` has the official one first."""
    assert {label: both for label, both in verdicts.items() if both[0] != both[1]} == {}, f"official, ours; SEED={SEED}"
    assert {trait for trait in chains.TRAITS if verdicts[trait][0]} == {*chains.ACCEPTED, *also_accepted}


@contextlib.contextmanager
def both_members(directory, trusted, flags=()):
    """The official one and ours, which demand certificates on both ports."""
    authority = Authority(directory)
    security = Security(Identity("trusted", trusted, trusted, 0), authority.issue("member"), client=authority.issue("user"))
    flags = ["--heartbeat-interval=10", "--election-timeout=100", *flags]
    with Server(paths.REFERENCE, security=security, flags=flags) as official, Server(paths.OURS, security=security, flags=flags) as ours:
        yield official.start(), ours.start()


def is_readable(chain: Chain) -> bool:
    """No member starts with a trusted file that Go cannot parse."""
    return "trusted" not in chain.label or not any(trait in chain.label for trait in chains.UNREADABLE)


def test_a_member_accepts_the_clients_and_peers_that_etcd_accepts(all_chains, workshop, tmp_path):
    choices = random.Random(f"{SEED}/versions")
    usable = [chain for chain in all_chains if is_readable(chain)]
    with both_members(tmp_path, workshop.file("".join(chain.trusted.read_text() for chain in usable))) as members:
        clients, peers = {}, {}
        for chain in usable:
            context = showing(chain, ssl.PROTOCOL_TLS_CLIENT, choices.choice([ssl.TLSVersion.TLSv1_2, ssl.TLSVersion.TLSv1_3]))
            clients[chain.label] = [member_accepts(member, member.client_port, context) for member in members]
            # For other names a member would ask the name service.
            if "a.test" not in chain.label and not any(trait in chain.label for trait in chains.ONLY_FOR_CLIENTS):
                peers[chain.label] = [member_accepts(member, member.peer_port, context) for member in members]
        compare(clients, chains.ONLY_FOR_CLIENTS)
        assert {label: both for label, both in peers.items() if both[0] != both[1]} == {}, f"official, ours; SEED={SEED}"


def test_etcdctl_accepts_the_servers_that_the_official_one_accepts(all_chains):
    verdicts = {}
    for chain in all_chains:
        context = showing(chain, ssl.PROTOCOL_TLS_SERVER)
        verdicts[chain.label] = [etcdctl_accepts(program, context, "--cacert", chain.trusted, host=chain.host) for program in ETCDCTLS]
    compare(verdicts, chains.ONLY_FOR_SERVERS)


def test_only_a_hundred_issuers_are_tried(workshop):
    chain = workshop.by_openssl(changes=(chains.DIRECT, chains.leaf(**chains.NO_IDS)))
    # They have the name of the root and other keys. Only their last bytes differ.
    other = run("openssl", "x509", "-in", chain.trusted, "-key", workshop.key("P-256", "other"))
    encoded = ssl.PEM_cert_to_DER_cert(other)
    strangers = [ssl.DER_cert_to_PEM_cert(encoded[:-1] + bytes([number])) for number in range(100)]
    for count, expected in ((99, True), (100, False)):
        trusted = workshop.file("".join(strangers[:count]) + chain.trusted.read_text())
        assert [etcdctl_accepts(program, showing(chain, ssl.PROTOCOL_TLS_SERVER), "--cacert", trusted) for program in ETCDCTLS] == [expected] * 2


def test_a_revoked_intermediate_is_refused(workshop, tmp_path):
    good, bad = workshop.by_openssl(), workshop.by_openssl()
    intermediate = "-----BEGIN" + bad.certificate.read_text().split("-----BEGIN")[2]
    serial = int(run("openssl", "x509", "-noout", "-serial", stdin=intermediate).partition("=")[2], 16)
    lister = Authority(tmp_path, "lister")
    lister.revoke(Identity("middle", bad.certificate, bad.key, serial))
    flags = ["--client-crl-file", str(lister.revocation_list(tmp_path / "list", "DER"))]
    with both_members(tmp_path, workshop.file(good.trusted.read_text() + bad.trusted.read_text()), flags) as members:
        for member in members:
            assert [member_accepts(member, member.client_port, showing(one, ssl.PROTOCOL_TLS_CLIENT)) for one in (good, bad)] == [True, False]


def unwrapped(text: str) -> str:
    return "".join(f"\n{line}\n" if line.startswith("-") else line for line in text.splitlines())


FORMS = {
    "CRLF": lambda text: text.replace("\n", "\r\n"),
    "text around the blocks": lambda text: "Bag Attributes\n  name: x\n" + text.replace("-----\n-----", "-----\nsubject=x\n\n-----") + "end",
    "no last line break": str.rstrip,
    "one long line": unwrapped,
    "blanks around the data": lambda text: "".join(f"{line} \t\n" if line.startswith("-") else f"  {line} \n" for line in text.splitlines()),
    "a block that is cut off comes first": lambda text: "-----BEGIN CERTIFICATE-----\nMIIB\n" + text,
}


@pytest.mark.parametrize("kind", ["P-256", "RSA", "Ed25519"])
def test_files_are_read_as_people_save_them(workshop, kind):
    chain = workshop.by_openssl(changes=(chains.leaf(kind=kind),))
    context = showing(chain, ssl.PROTOCOL_TLS_SERVER)
    context.verify_mode = ssl.CERT_REQUIRED
    context.load_verify_locations(chain.trusted)
    trusted, certificate, key = (path.read_text() for path in (chain.trusted, chain.certificate, chain.key))
    cases = {name: [form(trusted), form(certificate), form(key)] for name, form in FORMS.items() if kind == "P-256"}
    cases["key and certificate in one file"] = [trusted, key + certificate, certificate + key]
    if kind != "Ed25519":
        traditional = run("openssl", "pkey", "-traditional", stdin=key)
        cases["parameters before the key"] = [trusted, certificate, run("openssl", "ecparam", "-name", "prime256v1") + traditional]
        cases["a label that does not fit"] = [trusted, certificate, traditional.replace("EC PRIV", "PRIV").replace("RSA PRIV", "PRIV")]
    for name, texts in cases.items():
        flags = [f"--{flag}={workshop.file(text)}" for flag, text in zip(("cacert", "cert", "key"), texts, strict=True)]
        assert [etcdctl_accepts(program, context, *flags) for program in ETCDCTLS] == [True, True], name


def test_authorities_are_found_where_go_finds_them(workshop, tmp_path):
    chain, stranger = workshop.by_openssl(), workshop.by_openssl()
    for name in ("empty", "plain", "linked", "deep/below"):
        (tmp_path / name).mkdir(parents=True)
    (tmp_path / "plain/any name").write_text("-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n" + chain.trusted.read_text())
    (tmp_path / "plain/a broken link").symlink_to("nowhere")
    (tmp_path / "linked/ca.crt").symlink_to(chain.trusted)
    (tmp_path / "deep/below/ca.crt").symlink_to(chain.trusted)
    for file, directories, flags, expected in [
        (chain.trusted, ["empty"], [], True),
        (stranger.trusted, ["missing", "empty", "plain"], [], True),
        (tmp_path / "missing", ["linked"], [], True),
        (stranger.trusted, ["deep"], [], False),
        (chain.trusted, ["plain"], ["--cacert", stranger.trusted], False),
    ]:
        variables = {"SSL_CERT_FILE": str(file), "SSL_CERT_DIR": ":".join(str(tmp_path / name) for name in directories)}
        verdicts = [etcdctl_accepts(program, showing(chain, ssl.PROTOCOL_TLS_SERVER), *flags, variables=variables) for program in ETCDCTLS]
        assert verdicts == [expected] * 2, (variables, flags)


# The three ways of "Generate Certificates Manually" in the manual of Kubernetes. Each returns the files of the member and of a client.

HOSTS = "IP:127.0.0.1,DNS:kubernetes,DNS:kubernetes.default.svc"


def by_easyrsa(directory):
    def easyrsa(*arguments):
        run("/usr/share/easy-rsa/easyrsa", "--batch", *arguments, cwd=directory)
    easyrsa("init-pki")
    easyrsa("--req-cn=127.0.0.1@1700000000", "build-ca", "nopass")
    easyrsa(f"--subject-alt-name={HOSTS}", "--days=10000", "build-server-full", "server", "nopass")
    # That certificate is for servers alone, also in etcd.
    easyrsa("build-client-full", "client", "nopass")
    pki = directory / "pki"
    return [Chain(name, pki / "ca.crt", pki / f"issued/{name}.crt", pki / f"private/{name}.key") for name in ("server", "client")]


def by_openssl(directory):
    (directory / "extensions").write_text(
        "authorityKeyIdentifier=keyid,issuer:always\nbasicConstraints=CA:FALSE\nkeyUsage=keyEncipherment,dataEncipherment\n"
        f"extendedKeyUsage=serverAuth,clientAuth\nsubjectAltName={HOSTS}\n")
    for command in (
        "req -x509 -newkey rsa:2048 -nodes -keyout ca.key -subj /CN=127.0.0.1 -days 10000 -out ca.crt",
        "req -newkey rsa:2048 -nodes -keyout server.key -subj /C=DE/O=etcd/CN=127.0.0.1 -out server.csr",
        "x509 -req -in server.csr -CA ca.crt -CAkey ca.key -CAcreateserial -days 10000 -extfile extensions -out server.crt",
    ):
        run("openssl", *command.split(), cwd=directory)
    return [Chain("server", directory / "ca.crt", directory / "server.crt", directory / "server.key")] * 2


def by_cfssl(directory):
    workshop = Workshop(directory)
    request = {"CN": "kubernetes", "key": {"algo": "rsa", "size": 2048}, "names": [{"C": "DE", "O": "etcd"}]}
    authority = json.loads(run("cfssl", "gencert", "-initca", "-", stdin=json.dumps(request)))
    profile = {"usages": ["signing", "key encipherment", "server auth", "client auth"], "expiry": "8760h"}
    settings = workshop.file(json.dumps({"signing": {"default": {"expiry": "8760h"}, "profiles": {"kubernetes": profile}}}))
    trusted = workshop.file(authority["cert"])
    made = json.loads(run(
        "cfssl", "gencert", "-ca", trusted, "-ca-key", workshop.file(authority["key"]), "-config", settings, "-profile=kubernetes", "-",
        stdin=json.dumps(request | {"hosts": ["127.0.0.1", "kubernetes"]})))
    return [Chain("server", trusted, workshop.file(made["cert"]), workshop.file(made["key"]))] * 2


def for_key_agreement(directory):
    """With TLS 1.2, OpenSSL itself looks at the key usage of an ECDSA certificate, on both sides. It also dislikes the root that is sent."""
    changes = (chains.leaf(keyUsage="critical,keyAgreement"), chains.root(signing="-sha1"), chains.setting(send=lambda middle, root: [*middle, root]))
    return [dataclasses.replace(Workshop(directory).by_openssl(changes=changes), label="TLS1.2")] * 2


@pytest.mark.parametrize("recipe", [by_easyrsa, by_openssl, by_cfssl, for_key_agreement])
def test_members_with_these_certificates_have_a_quorum(clusters, tmp_path, recipe):
    own, client = recipe(tmp_path)
    identity = Identity("member", own.certificate, own.key, 0)
    security = Security(Identity("trusted", own.trusted, own.trusted, 0), identity, client=identity)
    flags = ["--peer-client-cert-file", str(client.certificate), "--peer-client-key-file", str(client.key)]
    flags += ["--peer-cert-allowed-cn=server,client"] if recipe is by_easyrsa else []
    flags += ["--tls-max-version=TLS1.2"] if own.label == "TLS1.2" else []
    # A quorum of two needs both: each has to accept the other.
    cluster = clusters("ours", "3.5.16", secure=lambda _: security, flags=flags, start=False)
    cluster.spawn()
    for member in cluster.members:
        member.wait_ready()
    files = ["--cacert", own.trusted, "--cert", client.certificate, "--key", client.key, "--dial-timeout=90s", "--command-timeout=90s"]
    for member in cluster.members:
        for program in ETCDCTLS:
            assert run(program, "--endpoints", member.endpoint, *files, "put", "a", "b") == "OK\n"
