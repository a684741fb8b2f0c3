"""The slow network is as slow as it is told to be. Otherwise the tests that use it would pass without proving anything."""

import pathlib
import socket
import threading
import time

import pytest

from etcdtest import slownetwork
from etcdtest.slownetwork import Link, SlowNetwork
from etcdtest.waiting import PATIENCE, is_readable

pytestmark = pytest.mark.skipif(not slownetwork.is_available(), reason="needs root and TUN devices")


def test_a_link_delays_the_handshake_limits_the_rate_and_counts_bytes(tmp_path: pathlib.Path) -> None:
    with SlowNetwork(tmp_path) as network:
        near, far = network.add_host(), network.add_host()
        network.link([near], [far], Link(round_trip=0.1, bits_per_second=400e3, queue=1))
        listener = far.listen(far.address, 80)
        began = time.monotonic()
        sender = near.connect(far.address, 80)
        assert time.monotonic() - began >= 0.1
        threading.Thread(target=sender.sendall, args=(bytes(50_000),)).start()
        with listener.accept()[0] as receiver:
            assert len(receiver.recv(50_000, socket.MSG_WAITALL)) == 50_000
        assert time.monotonic() - began >= 1.1
        assert network.carried([far], [near]) < 50_000 < network.carried([near], [far])


def delivered(directory: pathlib.Path, seed: int) -> list[bytes]:
    """The first 20 of 100 numbered datagrams that cross a link which loses half of them."""
    with SlowNetwork(directory, seed) as network:
        near, far = network.add_host(), network.add_host()
        network.link([near], [far], Link(loss=0.5))
        sender, receiver = (host.stack.enter_context(host.inside(lambda: socket.socket(type=socket.SOCK_DGRAM))) for host in (near, far))
        receiver.bind((far.address, 80))
        for number in range(100):
            sender.sendto(bytes([number]), (far.address, 80))
        return [receiver.recv(1) for _ in range(20) if is_readable(receiver, PATIENCE)]


def test_the_seed_selects_the_lost_packets(tmp_path_factory: pytest.TempPathFactory) -> None:
    first, again, other = (delivered(tmp_path_factory.mktemp("network"), seed) for seed in (1, 1, 2))
    assert first == again != other
