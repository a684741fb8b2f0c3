"""A member that has not started says why in its log, on its metrics port and to the tools, and costs clients no write."""

import contextlib
import fcntl
import signal
import socket
import subprocess

import pytest

from etcdtest import ctl, paths, utl
from etcdtest.cluster import patiently
from etcdtest.machines import Machines
from etcdtest.pair import http
from etcdtest.proxy import Proxy
from etcdtest.server import free_port
from etcdtest.waiting import PATIENCE, until

GO_ETCDCTL = paths.REFERENCE.with_name("etcdctl")
# The flags, the label of the metric, words of the reason, and whether the client port is open.
WAITS = {
    "founders": ("--initial-cluster {own},other={nobody}", "initial-members", "no answer from other=", True),
    "addition": ("--initial-cluster other={nobody} --join-when-added", "addition", "until it is added", False),
    "join": ("--join {nobody}", "join", "no member answers", False),
    "token": ("--discovery {nobody}/secret-token", "discovery", "the discovery service does not answer", False),
    "restore": ("--initial-cluster {own}", "restore", "the end of a restore", False),
}


def with_metrics(member) -> str:
    url = f"http://127.0.0.1:{free_port()}"
    member.flags += ["--listen-metrics-urls", url]
    return url


def is_listening(port: int) -> bool:
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0


def check_pages(url: str, label: str, words: str) -> str:
    until(lambda: words in http(url + "/readyz")[2], lambda: http(url + "/readyz"))
    assert [http(url + page)[0] for page in ("/livez", "/health", "/readyz")] == [200, 503, 503]
    metrics = http(url + "/metrics")[2]
    assert f'etcd_swift_start_waits{{reason="{label}"}} 1\n' in metrics
    # The alerts count a target with this metric as a member.
    assert ("\netcd_server_has_leader 0\n" in "\n" + metrics) == (label != "addition")
    return metrics + http(url + "/readyz")[2]


@pytest.mark.parametrize("wait", WAITS)
def test_each_wait_has_its_reason_on_the_metrics_port_and_ends_with_a_signal(stopped, wait):
    flags, label, words, is_open = WAITS[wait]
    stopped.founding_flags = flags.format(own=f"{stopped.name}={stopped.peer_url}", nobody=f"http://127.0.0.1:{free_port()}").split
    metrics = with_metrics(stopped)
    (stopped.data / ".restore").mkdir(parents=True)
    with (stopped.data / ".restore/stop").open("w") as mark:
        if wait == "restore":
            fcntl.lockf(mark, fcntl.LOCK_EX)
        stopped.spawn()
        assert "secret-token" not in check_pages(metrics, label, words)
        assert is_listening(stopped.client_port) == is_open
        stopped.signal(signal.SIGHUP)
        check_pages(metrics, label, words)
        assert stopped.stop() == 0 and "has no data to save" in stopped.log()


def test_a_machine_without_credentials_opens_only_its_metrics_port_without_tls(tmp_path):
    with Machines(tmp_path) as site:
        machine, metrics = site.machine(1), f"http://127.0.0.1:{free_port()}"
        machine.variables["ETCD_LISTEN_METRICS_URLS"] = f"{metrics},https://127.0.0.1:{free_port()}"
        machine.start()
        check_pages(metrics, "setup", "etcd-admin init or join")
        listening = subprocess.check_output(["ss", "--listening", "--tcp", "--numeric", "--processes"], text=True)
        assert listening.count(f"pid={machine.process.pid},") == 1, listening
        machine.admin("init", machine.name, machine.address)
        until(lambda: http(metrics + "/readyz")[0] == 200, machine.log)


def test_a_proxy_still_needs_a_certificate_for_a_metrics_port_with_tls(tmp_path):
    flags = ["--proxy=on", "--join-when-added", f"--data-dir={tmp_path}", f"--listen-metrics-urls=https://127.0.0.1:{free_port()}"]
    assert "TLS key/cert" in utl.run(paths.OURS, *flags, code=1).stderr


def partial(clusters):
    cluster = clusters("ours", "ours", "ours", start=False)
    for member in cluster.members:
        member.initial_cluster = ",".join(f"{other.name}={other.peer_url}" for other in cluster.members)
    return cluster


def test_late_members_found_no_second_cluster_and_can_be_added(clusters):
    first, *late = partial(clusters).members
    first.initial_cluster = f"{first.name}={first.peer_url}"
    first.start().put(b"k", b"v")
    own = f"{first.call('Status').header.cluster_id:x}"
    for member in late:
        member.spawn()
    for member in late:
        until(lambda member=member: f"{first.peer_url} still belongs to cluster {own}" in member.log(), member.log_tail)
        assert not is_listening(member.client_port)
        assert not (member.data / "member/wal").exists()
    joiner = late[0]
    joiner.stop()
    patiently(lambda: first.call("MemberAdd", peerURLs=[joiner.peer_url]))
    joiner.initial_cluster, joiner.state = f"{first.initial_cluster},{joiner.name}={joiner.peer_url}", "existing"
    joiner.drop_client()
    joiner.start()
    assert until(lambda: joiner.get(b"k"), joiner.log_tail) == b"v"


def test_the_client_port_closes_when_another_cluster_appears_and_opens_for_the_own_one(clusters):
    cluster = partial(clusters)
    waiting, other, last = cluster.members
    waiting.spawn()
    until(lambda: "no answer from" in waiting.answer("Status").details, waiting.log_tail)
    other.initial_cluster = f"{other.name}={other.peer_url}"
    other.start()
    until(lambda: "still belongs to cluster" in waiting.log(), waiting.log_tail)
    assert not is_listening(waiting.client_port)
    with pytest.raises(OSError, match="in use"):
        socket.create_server(("127.0.0.1", waiting.client_port))
    other.kill()
    other.forget()
    other.initial_cluster = waiting.initial_cluster
    for member in (other, last):
        member.spawn()
    cluster.check_serving()


def test_a_member_with_data_and_without_a_leader_is_not_taken_for_one_that_waits(clusters):
    empty, holder, _ = partial(clusters).members
    upstream = clusters("3.5.16", start=False).members[0]
    upstream.name, upstream.peer_port, upstream.initial_cluster = holder.name, holder.peer_port, holder.initial_cluster
    upstream.flags += ["--initial-cluster-token", "another"]
    upstream.spawn()
    until(lambda: upstream.peer_url in http(upstream.peer_url + "/members")[2], upstream.log_tail)
    empty.spawn()
    until(lambda: "That member has data" in empty.log(), empty.log_tail)
    assert "settings differ" not in empty.log()


def test_members_with_different_settings_say_so_and_start_when_they_agree(clusters):
    cluster = partial(clusters)
    odd = cluster.members[0]
    odd.flags += ["--initial-cluster-token", "mistyped"]
    for member in cluster.members:
        member.spawn()
    for member in cluster.members:
        until(lambda member=member: "the settings differ" in member.log(), member.log_tail)
    assert odd.stop() == 0
    del odd.flags[-2:]
    odd.spawn()
    cluster.check_serving()


def test_a_member_does_not_found_over_data_that_appears_while_it_waits(clusters):
    member = partial(clusters).members[0]
    member.spawn()
    until(lambda: http(member.peer_url + "/members")[0] == 200, member.log_tail)
    (member.data / "member/snap/lmdb").write_text("copied")
    assert member.wait_exit() == 1 and "data has appeared" in member.log()


@pytest.mark.parametrize("command", ["doctor", "cluster status", "endpoint status"])
@pytest.mark.parametrize("login", [[], ["--user=root:password"]], ids=["anonymous", "login"])
def test_the_tools_print_the_reason(clusters, command, login):
    member, *silent = partial(clusters).members
    member.spawn()
    until(lambda: "no answer from" in member.answer("Status").details, member.log_tail)
    done = utl.run(paths.ETCDCTL, "--endpoints", member.address, *login, *command.split(), code=2 if command == "doctor" else 1)
    assert all(f"{other.name}={other.peer_url}" in done.stderr.splitlines()[-1] for other in silent), done.stderr


@pytest.mark.system
@pytest.mark.parametrize("way", ["direct", "gateway", "official gateway"])
def test_the_go_client_loses_no_put_beside_waiting_members_or_during_a_rolling_restart(clusters, way):
    cluster = clusters("ours", "ours", "ours")
    waiting = clusters("ours", "ours", "ours", start=False).members
    for member, wait in zip(waiting, ("addition", "join", "token"), strict=True):
        flags, label, words, _ = WAITS[wait]
        member.founding_flags = flags.format(nobody=f"http://127.0.0.1:{free_port()}").split
        metrics = with_metrics(member)
        member.spawn()
        check_pages(metrics, label, words)
    late = clusters("ours", start=False).members[0]
    late.initial_cluster = f"{cluster.any().initial_cluster},{late.name}-late={late.peer_url}"
    late.name += "-late"
    late.spawn()
    until(lambda: "still belongs to cluster" in late.log(), late.log_tail)
    endpoints = [member.address for member in [late, *waiting, *cluster.members]]
    with contextlib.ExitStack() as stack:
        if way != "direct":
            # By default, upstream's gateway avoids an endpoint for a minute after one failure, and so has none left after a quick rolling restart.
            endpoints = [stack.enter_context(Proxy(way, endpoints, *["--retry-delay=200ms"] * ("official" in way)).start()).address]

        def put():
            command = [GO_ETCDCTL, "--endpoints", ",".join(endpoints), "--command-timeout=60s", "--dial-timeout=60s", "put", "k", "v"]
            done = subprocess.run(command, capture_output=True, text=True, env=ctl.environment(), timeout=2 * PATIENCE)
            assert done.returncode == 0, done.stderr

        for member in cluster.members:
            assert member.stop() == 0
            cluster.leader(among=cluster.others(member))
            put()
            member.spawn()
            for _ in range(4):
                put()
            member.wait_ready()
    assert cluster.any().call("Range", key=b"k").kvs[0].version == 15


def test_a_member_that_has_restarted_itself_feeds_the_watchdog_while_it_waits(tmp_path):
    with Machines(tmp_path) as site, socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as manager:
        manager.bind(str(tmp_path / "notify"))
        manager.settimeout(PATIENCE)
        first, _, _ = machines = site.found(3)
        first.stop()
        first.variables |= {"NOTIFY_SOCKET": manager.getsockname(), "WATCHDOG_USEC": "400000"}
        first.start()
        messages = iter(lambda: manager.recv(4096), None)
        next(message for message in messages if message.startswith(b"READY=1"))
        for other in machines[1:]:
            other.stop()
        (first.data / ".restore").mkdir(exist_ok=True)
        with (first.data / ".restore/stop").open("w") as mark:
            fcntl.lockf(mark, fcntl.LOCK_EX)
            waiting = (message for message in messages if b"restore" in message)
            assert {next(waiting) for _ in range(5)} == {b"WATCHDOG=1\nSTATUS=this member waits for the end of a restore"}
        # It now runs without a quorum.
        running = (message for message in messages if b"STATUS=this member" not in message)
        assert {next(running) for _ in range(5)} == {b"WATCHDOG=1"}
