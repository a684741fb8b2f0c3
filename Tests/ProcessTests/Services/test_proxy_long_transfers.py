"""The gateway moves long transfers through one pipe for all connections. Each connection must still get exactly its own bytes."""

import concurrent.futures
import contextlib
import random
import socket
import socketserver
import threading

import pytest

from etcdtest.proxy import Proxy
from etcdtest.waiting import PATIENCE

MARK = b"echo"


class Echo(socketserver.BaseRequestHandler):
    def handle(self):
        with contextlib.suppress(OSError):
            # The gateway's own questions get no answer.
            if self.request.recv(len(MARK), socket.MSG_WAITALL) == MARK:
                while piece := self.request.recv(1 << 20):
                    self.request.sendall(piece)


@pytest.fixture
def gateway():
    with socketserver.ThreadingTCPServer(("127.0.0.1", 0), Echo) as server:
        server.daemon_threads = True
        threading.Thread(target=server.serve_forever, daemon=True).start()
        with Proxy("gateway", [f"127.0.0.1:{server.server_address[1]}"]).start() as proxy:
            yield proxy
        server.shutdown()


def echo(gateway, parts, is_broken_off=False):
    """Sends each part with its flags, and returns the response. The receive buffer is small, so the gateway cannot send all that it reads."""
    with socket.socket() as client:
        client.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 64 << 10)
        client.settimeout(PATIENCE)
        client.connect((gateway.host, gateway.client_port))

        def send():
            with contextlib.suppress(OSError):
                for part, flags in [(MARK, 0), *parts]:
                    client.sendall(part, flags)
                client.shutdown(socket.SHUT_WR)

        sender = threading.Thread(target=send, daemon=True)
        sender.start()
        received = bytearray()
        while not (is_broken_off and len(received) > 1 << 20) and (piece := client.recv(1 << 16)):
            received += piece
        with contextlib.suppress(OSError):
            client.shutdown(socket.SHUT_RDWR)
        sender.join(PATIENCE)
        return received


def test_transfers_get_only_their_own_bytes_while_others_break_off(gateway):
    def transfer(number):
        sent, is_broken_off = random.Random(number).randbytes(12 << 20), number % 2 == 0
        received = echo(gateway, [(sent, 0)], is_broken_off)
        return len(received) > 1 << 20 and sent.startswith(received) if is_broken_off else received == sent

    with concurrent.futures.ThreadPoolExecutor(4) as pool:
        assert list(pool.map(transfer, range(12))) == [True] * 12


def test_urgent_data_does_not_stop_a_transfer(gateway):
    half = random.Random(1).randbytes(4 << 20)
    is_whole = echo(gateway, [(half, 0), (b"!", socket.MSG_OOB), (half, 0)]) == half + half
    assert is_whole
