"""The proxy distinguishes a member behind a slow link from a frozen member."""

import concurrent.futures
import pathlib
import re
import signal
import subprocess
from collections.abc import Callable

import pytest

from etcdtest import slownetwork
from etcdtest.server import Server
from etcdtest.slownetwork import Link, SlowNetwork
from slowmatrix.client_operations import connect_slowly
from slowmatrix.deployment import Condition, Deployment

pytestmark = pytest.mark.skipif(not slownetwork.is_available(), reason="needs root and TUN devices")


def run(directory: pathlib.Path, condition: Condition, operation: Callable[[Deployment], None]) -> None:
    with SlowNetwork(directory) as network:
        deployment = Deployment(network, condition, is_upstream=False)
        deployment.observer.inside(deployment.start)
        deployment.observer.inside(lambda: operation(deployment))


def transferring_member(deployment: Deployment) -> Server:
    """Waits until a member has transferred a fifth of a large value."""
    network, proxy = deployment.network, [deployment.client]

    def busy_members() -> list[int]:
        totals = [network.carried(proxy, [host]) + network.carried([host], proxy) for host in deployment.hosts]
        return [index for index, total in enumerate(totals) if total > deployment.condition.value_bytes / 5]

    return deployment.members[deployment.wait(busy_members, "the transfer has begun")[0]]


def freeze_during_transfer(deployment: Deployment) -> str:
    """Returns the frozen member's URL."""
    member = transferring_member(deployment)
    member.process.send_signal(signal.SIGSTOP)
    return member.endpoint


@pytest.mark.parametrize("command", ["put", "get"])
def test_a_large_transfer_moves_away_from_a_frozen_member(tmp_path: pathlib.Path, command: str) -> None:
    def operation(deployment: Deployment) -> None:
        value = deployment.large_value()
        deployment.put("large", value)
        etcdctl = connect_slowly(deployment, "grpc-proxy")
        etcdctl.run("get", "key")
        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            output = pool.submit(etcdctl.run, command, "large", stdin=value)
            frozen = freeze_during_transfer(deployment)
            assert output.result() == {"put": "OK\n", "get": f"large\n{value}\n"}[command]
        assert any(frozen in line and "does not answer" in line for line in deployment.client.log("grpc-proxy").splitlines())
        assert "Error:" not in etcdctl.host.log("etcdctl")

    run(tmp_path, Condition(clients=Link(0.04, 2e6)), operation)


def drop_status_checks_during_transfer(deployment: Deployment) -> str:
    """Only the busiest connection still reaches its member, as on a link that it fills. Returns that member's URL."""
    member = transferring_member(deployment)
    sockets = subprocess.check_output([*deployment.client.prefix, "ss", "-HtinO", "dst", member.host], text=True).splitlines()
    busiest = max(sockets, key=lambda line: sum(map(int, re.findall(r"bytes_(?:acked|received):(\d+)", line))))
    port = busiest.split()[3].rpartition(":")[2]
    rule = ["OUTPUT", "-p", "tcp", "-d", member.host, "!", "--sport", port, "-j", "DROP"]
    subprocess.run([*deployment.client.prefix, "iptables", "-A", *rule], check=True)
    return member.endpoint


@pytest.mark.parametrize("command", ["put", "get"])
@pytest.mark.parametrize(("fault", "is_reset"), [(drop_status_checks_during_transfer, False), (freeze_during_transfer, True)])
def test_the_gateway_resets_a_transfer_only_if_it_stops(tmp_path: pathlib.Path, command: str, fault: Callable, is_reset: bool) -> None:
    def operation(deployment: Deployment) -> None:
        value = deployment.large_value()
        deployment.put("large", value)
        etcdctl = connect_slowly(deployment, "gateway")
        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            # Without the client's keepalive pings, only the gateway can end a connection.
            output = pool.submit(etcdctl.run, command, "large", "--keepalive-time=1h", stdin=value)
            silent = fault(deployment)
            assert output.result() == {"put": "OK\n", "get": f"large\n{value}\n"}[command]
        assert any(silent in line and "does not answer" in line for line in deployment.client.log("gateway").splitlines())
        assert ("connection reset" in etcdctl.host.log("etcdctl")) == is_reset

    run(tmp_path, Condition(clients=Link(0.04, 1e6)), operation)


def test_small_events_do_not_keep_a_connection_at_a_silent_member(tmp_path: pathlib.Path) -> None:
    def operation(deployment: Deployment) -> None:
        value = deployment.large_value()
        etcdctl = connect_slowly(deployment, "gateway")
        etcdctl.spawn("watch", "watch", "watched", f"--rev={deployment.put('watched', value)}")
        etcdctl.wait_output("watch", value)
        drop_status_checks_during_transfer(deployment)

        def is_reset_after_event() -> bool:
            deployment.put("watched", "small")
            return "closing connections" in deployment.client.log("gateway")

        deployment.wait(is_reset_after_event, "the gateway resets the connection")

    run(tmp_path, Condition(clients=Link(0.01)), operation)


def test_a_member_is_reached_whose_round_trip_exceeds_the_dial_timeout(tmp_path: pathlib.Path) -> None:
    def operation(deployment: Deployment) -> None:
        assert connect_slowly(deployment, "grpc-proxy").run("get", "key") == "key\nvalue\n"
        assert "no member can be reached" not in deployment.observer.log("etcdctl")

    run(tmp_path, Condition(clients=Link(3.3), size=1), operation)


def test_a_watch_moves_away_from_the_only_member_with_a_thin_link(tmp_path: pathlib.Path) -> None:
    def operation(deployment: Deployment) -> None:
        network, proxy = deployment.network, [deployment.client]
        etcdctl = connect_slowly(deployment, "grpc-proxy")
        etcdctl.spawn("watch", "watch", "watched", f"--rev={deployment.put('watched', 'first')}")
        etcdctl.wait_output("watch", "first")

        def sender_of_event(name: str) -> slownetwork.LinkedHost:
            before = {host: network.carried([host], proxy) for host in deployment.hosts}
            deployment.put("watched", "x" * 100_000 + name)
            etcdctl.wait_output("watch", name)
            return max(before, key=lambda host: network.carried([host], proxy) - before[host])

        thin = sender_of_event("second")
        network.link(proxy, [thin], Link(0.04, 2e5))
        assert any(sender_of_event(f"event-{number}") is not thin for number in range(20))

    run(tmp_path, Condition(clients=Link(0.01)), operation)
