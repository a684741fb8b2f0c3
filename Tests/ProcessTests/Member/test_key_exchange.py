"""The key exchange of TLS 1.3, read from the first messages: X25519MLKEM768 with OpenSSL 3.5 or later, X25519 otherwise."""

import socket
import subprocess

import pytest

from etcdtest import paths
from etcdtest.certificates import Authority, Security
from etcdtest.server import Server
from etcdtest.waiting import PATIENCE

X25519, X25519MLKEM768 = 0x001D, 0x11EC
GROUPS, SIGNATURES, VERSIONS, KEY_SHARE = 10, 13, 43, 51
BASE_POINT = b"\x09" + bytes(31)
# Zeros are a valid public key of ML-KEM-768.
SHARES = {X25519MLKEM768: bytes(1184) + BASE_POINT, X25519: BASE_POINT}


def sized(data: bytes, width=2) -> bytes:
    return len(data).to_bytes(width) + data


def client_hello(groups: list[int]) -> bytes:
    """RFC 8446 §4.1.2, with a key share for each group, as Go sends it."""
    extensions = {
        VERSIONS: sized(b"\x03\x04", 1), SIGNATURES: sized(b"\x04\x03"), GROUPS: sized(b"".join(group.to_bytes(2) for group in groups)),
        KEY_SHARE: sized(b"".join(group.to_bytes(2) + sized(SHARES[group]) for group in groups))}
    listed = b"".join(kind.to_bytes(2) + sized(data) for kind, data in extensions.items())
    return b"\x16\x03\x01" + sized(b"\x01" + sized(b"\x03\x03" + bytes(33) + sized(b"\x13\x01") + sized(b"\x00", 1) + sized(listed), 3))


def first_share(connection: socket.socket) -> int:
    """The group of the first key share in the hello that arrives, of a client or a server."""
    connection.settimeout(PATIENCE)
    with connection.makefile("rb") as stream:
        hello = stream.read(int.from_bytes(stream.read(5)[3:]))
    is_client, rest = hello[0] == 1, hello[39 + hello[38]:]
    rest = rest[2 + (int.from_bytes(rest[:2]) + 2 if is_client else 1) + 2:]
    while int.from_bytes(rest[:2]) != KEY_SHARE:
        assert rest, "no key share"
        rest = rest[4 + int.from_bytes(rest[2:4]):]
    return int.from_bytes(rest[6:8] if is_client else rest[4:6])


@pytest.fixture(scope="module")
def secured(tmp_path_factory):
    authority = Authority(tmp_path_factory.mktemp("authority"))
    with Server(paths.OURS, security=Security(authority, authority.issue("member"))) as member:
        yield member.start()


@pytest.fixture(scope="module")
def best(secured) -> int:
    (version,) = (entry["openssl"] for entry in secured.log_entries() if "openssl" in entry)
    return X25519MLKEM768 if [int(part) for part in version.split(".")[:2]] >= [3, 5] else X25519


def test_both_ports_choose_the_best_group_that_the_client_has(secured, best):
    for port in (secured.client_port, secured.peer_port):
        for offered, chosen in (([X25519MLKEM768, X25519], best), ([X25519], X25519)):
            with socket.create_connection((secured.host, port)) as connection:
                connection.sendall(client_hello(offered))
                assert first_share(connection) == chosen


def test_a_client_offers_the_best_group_first(best):
    with socket.create_server(("127.0.0.1", 0)) as listener:
        listener.settimeout(PATIENCE)
        with subprocess.Popen([paths.ETCDCTL, f"--endpoints=https://127.0.0.1:{listener.getsockname()[1]}", "get", "k"]) as client:
            try:
                with listener.accept()[0] as connection:
                    assert first_share(connection) == best
            finally:
                client.kill()
