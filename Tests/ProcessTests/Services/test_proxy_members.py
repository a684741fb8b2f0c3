"""Which member the proxy uses, also when members are hard to reach: behind addresses that lead nowhere, or while the proxy itself stops."""

import contextlib
import json
import signal
import socket
import threading

import pytest

from etcdtest import paths
from etcdtest.dns import Names
from etcdtest.metrics import scrape, values
from etcdtest.proxy import Proxy
from etcdtest.server import Server, free_port
from etcdtest.v2 import KEYS, Connection
from etcdtest.waiting import PATIENCE, until


@pytest.mark.timed
@pytest.mark.parametrize("mode", ["grpc", "http"])
def test_a_v2_client_reads_its_own_writes_because_the_proxy_keeps_to_one_member(clusters, mode):
    """A member answers v2 reads from what it has applied, and another may be behind the one that took the write."""
    cluster = clusters("ours", "ours", "ours")
    with Proxy(mode, cluster).start() as proxy:
        def ask(method, target, form=""):
            with contextlib.closing(Connection(proxy.address)) as connection:
                status, _, text = connection.ask(method, target, form)
            assert status in (200, 201), text
            return json.loads(text)

        def member_in_use():
            for number in range(30):
                written = ask("PUT", f"{KEYS}/k", f"value={number}")["node"]
                assert ask("GET", f"{KEYS}/k")["node"] == written
            names = {ask("GET", "/v2/stats/self")["name"] for _ in range(6)}
            assert len(names) == 1, names
            return next(member for member in cluster.members if member.name in names)

        def serving():
            return sum(values(proxy.get("/proxy/metrics")[2], "etcd_swift_proxy_members_serving").values())

        first = member_in_use()
        assert first.stop() == 0
        cluster.leader()
        until(lambda: serving() == 2, proxy.log_tail)
        second = member_in_use()
        # A member that has returned may still be catching up.
        first.start()
        until(lambda: serving() == 3, proxy.log_tail)
        assert member_in_use() is second


@pytest.mark.timed
def test_a_member_stays_in_use_when_the_address_that_it_advertises_leads_nowhere():
    with Server(paths.OURS, flags=["--advertise-client-urls", f"http://127.0.0.1:{free_port()}"]).start() as member:
        def refreshes():
            counts = values(scrape(member), "grpc_server_started_total")
            return sum(count for labels, count in counts.items() if ("grpc_method", "MemberList") in labels)
        with Proxy("http", [member.address], "--endpoints-auto-sync-interval", "100ms").start() as proxy:
            with contextlib.closing(proxy.connect()) as client:
                until(lambda: "the members have changed" in proxy.log(), proxy.log_tail)
                goal = refreshes() + 10
                while refreshes() < goal:
                    client.call("Put", key=b"a", timeout=1.5)


def test_a_gateway_that_stops_lets_a_member_finish_what_it_has_only_confirmed():
    """With HTTP/2 a member sends some bytes when a request has come, and the answer when its disk has the entry."""
    with socket.create_server(("127.0.0.1", 0)) as listener:
        with Proxy("gateway", [f"127.0.0.1:{listener.getsockname()[1]}"]).start() as proxy:
            client = socket.create_connection((proxy.host, proxy.client_port), timeout=PATIENCE)
            client.sendall(b"request")
            # The gateway's own questions come first, and the connections by which the test looks whether it is ready.
            while True:
                member, _ = listener.accept()
                member.settimeout(PATIENCE)
                if member.recv(100) == b"request":
                    break
            member.sendall(b"confirmed")
            assert client.recv(100) == b"confirmed"
            proxy.signal(signal.SIGTERM)
            # This is how slow the disk is.
            threading.Timer(0.5, lambda: member.sendall(b"answer")).start()
            assert client.recv(100) == b"answer"
            client.close()
            member.close()
            assert proxy.wait_exit() == 0


def test_the_gateway_finds_a_member_again_at_each_of_its_addresses():
    names = Names()
    port = free_port()
    try:
        names.serve(hosts=[("pair.test", "127.0.0.2"), ("pair.test", "127.0.0.3")])
        with socket.create_server(("127.0.0.1", 0)) as other:
            proxy = Proxy("gateway", [f"pair.test:{port}", f"127.0.0.1:{other.getsockname()[1]}"], "--retry-delay", "100ms")
            proxy.prefix = names.prefix
            with proxy.start():
                def connect():
                    socket.create_connection((proxy.host, proxy.client_port), timeout=PATIENCE).close()
                until(lambda: [connect(), '"deactivated endpoint"' in proxy.log()][1], proxy.log_tail)
                # Nothing listens at the first one.
                with socket.create_server(("127.0.0.3", port)):
                    until(lambda: '"activated"' in proxy.log(), proxy.log_tail)
    finally:
        names.close()
