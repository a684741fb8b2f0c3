"""Which pings and streams cost a client its HTTP/2 connection: the same as with the official etcd."""

import contextlib
import socket
import ssl

import pytest

from etcdtest import paths
from etcdtest.certificates import Authority, Security, context
from etcdtest.server import Server, free_port
from etcdtest.waiting import PATIENCE

HEADERS, RESET, SETTINGS, PING, GOAWAY = 1, 3, 4, 6, 7
WATCH = {":method": "POST", ":scheme": "http", ":authority": "x", ":path": "/etcdserverpb.Watch/Watch", "content-type": "application/grpc"}


def frame(kind, payload=b"", flags=0, stream=0) -> bytes:
    return len(payload).to_bytes(3, "big") + bytes([kind, flags]) + stream.to_bytes(4, "big") + payload


def watch(stream) -> bytes:
    block = b"".join(bytes([0, len(name)]) + name.encode() + bytes([len(value)]) + value.encode() for name, value in WATCH.items())
    return frame(HEADERS, block, flags=4, stream=stream)


class Client:
    def __init__(self, connection):
        self.send, self.read = connection.sendall, connection.makefile("rb").read
        self.send(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + frame(SETTINGS))
        assert self.wait_for(SETTINGS)
        self.send(frame(SETTINGS, flags=1))

    def wait_for(self, kind) -> bytes | None:
        """The next frame of this kind; None if the server ends the connection first."""
        while (header := self.read(9)) and header[3] != GOAWAY:
            payload = self.read(int.from_bytes(header[:3], "big"))
            if header[3] == kind:
                return header + payload
        return None

    def survives_pings(self, count, at_once=1) -> bool:
        try:
            for _ in range(count // at_once):
                self.send(frame(PING, bytes(8)) * at_once)
                if not all(self.wait_for(PING) for _ in range(at_once)):
                    return False
        except (ConnectionError, ssl.SSLError):
            return False
        return True


@contextlib.contextmanager
def connected(program, directory, port, flags=()):
    authority = Authority(directory)
    security = Security(authority, authority.issue("member")) if port != "plain" else False
    flags = ["--heartbeat-interval=10", "--election-timeout=100", *flags]
    flags += [f"--listen-client-http-urls=https://127.0.0.1:{free_port()}"] if port == "TLS for gRPC alone" else []
    with Server(program, security=security, flags=flags) as member:
        member.start()
        connection = socket.create_connection((member.host, member.client_port), PATIENCE)
        if security:
            secure = context(authority)
            secure.set_alpn_protocols(["h2"])
            connection = secure.wrap_socket(connection, server_hostname=member.host)
        with connection:
            yield Client(connection)


@pytest.mark.parametrize("program", [paths.REFERENCE, paths.OURS], ids=["official", "ours"])
@pytest.mark.parametrize("port", ["plain", "TLS", "TLS for gRPC alone"])
def test_pings_are_only_free_on_a_port_with_tls_for_all_requests(tmp_path, program, port):
    with connected(program, tmp_path, port) as client:
        assert client.survives_pings(20) == (port == "TLS")
        if port == "TLS":
            client.send(watch(1))
            assert client.survives_pings(20)


def test_a_flood_of_pings_ends_a_connection_with_tls(tmp_path):
    with connected(paths.OURS, tmp_path, "TLS") as client:
        assert not client.survives_pings(1_000_000, at_once=2000)


@pytest.mark.parametrize("program", [paths.REFERENCE, paths.OURS], ids=["official", "ours"])
def test_a_stream_beyond_the_limit_is_refused_alone(tmp_path, program):
    with connected(program, tmp_path, "plain", ["--max-concurrent-streams=2"]) as client:
        client.send(watch(1) + watch(3) + watch(5))
        assert client.wait_for(RESET) == frame(RESET, (7).to_bytes(4, "big"), stream=5)
        assert client.survives_pings(1)
