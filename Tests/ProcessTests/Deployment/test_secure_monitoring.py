"""The guide's Prometheus job and the shipped load balancers, with a cluster that `etcd-admin init` has founded."""

import json
import re
import shutil
import signal
import subprocess

import pytest

from etcdtest import paths
from etcdtest.balancer import HAPROXY_TLS, Balancer
from etcdtest.certificates import Authority, Security
from etcdtest.machines import Machines
from etcdtest.prometheus import RULES, Prometheus
from etcdtest.waiting import PATIENCE, until

JOBS = re.findall(r"(?s)```yaml\n(.*?)```", (paths.ROOT / "docs/guide/monitoring.md").read_text())[0]


@pytest.fixture(scope="module")
def founded(tmp_path_factory):
    with Machines(tmp_path_factory.mktemp("machines")) as site:
        machines = site.found(3)
        machines[0].admin("add-application", "app", "/app/")
        yield machines


def addresses(machines) -> list[str]:
    return [f"{machine.address}:2379" for machine in machines]


def assert_scraped(text: str, members: list[str], *files) -> None:
    targets = {f'"10.0.0.{number}:2379"': f'"{address}"' for number, address in enumerate(members, 1)}
    # No backup service runs.
    targets['["10.0.0.1:8089"]'] = "[]"
    with Prometheus(targets, "global: {scrape_interval: 1s}\n" + text) as prometheus:
        for file in (RULES, *files):
            shutil.copy(file, prometheus.directory)
        prometheus.start()
        until(lambda: [row["value"][1] for row in prometheus.query('etcd_server_has_leader{job="etcd"}')] == ["1"] * 3,
              lambda: str([target["lastError"] for target in prometheus.ask("targets")["activeTargets"]]))


def test_the_guides_job_scrapes_a_founded_cluster(founded):
    assert_scraped(JOBS, addresses(founded), founded[0].folder / "ca.pem")


def test_the_guides_job_scrapes_members_without_tls(clusters):
    text, count = re.subn(r" *# Delete these two lines.*\n.*\n.*\n", "", JOBS)
    assert count == 1
    assert_scraped(text, [member.address for member in clusters("ours", "ours", "ours").members])


def put_as_application(machine, balancer: Balancer, authority) -> None:
    login = "app:" + (machine.folder / "app/password").read_text().strip()
    flags = [f"--endpoints=https://{balancer.address}", f"--cacert={authority}", f"--user={login}"]
    until(lambda: machine.run("etcdctl", *flags, "put", "/app/key", "value"), balancer.log_tail)


def haproxy(members: list[str], edits: dict[str, str]) -> Balancer:
    """It logs the result of each first check, because a server counts as up until then."""
    return Balancer("haproxy", members, edits | {"    mode tcp\n": "    mode tcp\n    option log-health-checks\n"})


def await_check(balancer: Balancer, number: int, result: str) -> None:
    until(lambda: re.search(rf"server etcd/etcd{number} {result}", balancer.log()), balancer.log_tail)


def test_haproxy_checks_and_serves_a_founded_cluster(founded):
    first, _, last = founded
    with haproxy(addresses(founded), {}).start() as balancer:
        for number in range(3):
            await_check(balancer, number, "succeeded, reason: Layer7 check passed, code: 200")
        put_as_application(first, balancer, "app/ca.pem")
        assert "rejected connection on client endpoint" not in first.log()
        last.send(signal.SIGSTOP)
        try:
            until(lambda: "Server etcd/etcd2 is DOWN" in balancer.log(), balancer.log_tail)
            put_as_application(first, balancer, "app/ca.pem")
        finally:
            last.send(signal.SIGCONT)


def test_haproxy_checks_members_without_tls(clusters):
    with haproxy([clusters("ours").any().address] * 3, {HAPROXY_TLS: ""}).start() as balancer:
        await_check(balancer, 0, "succeeded, reason: Layer7 check passed, code: 200")


def test_haproxy_checks_members_that_require_a_certificate(clusters, tmp_path):
    authority = Authority(tmp_path)
    client = authority.issue("haproxy")
    (tmp_path / "both.pem").write_text(client.certificate.read_text() + client.key.read_text())
    member = clusters("ours", secure=lambda name: Security(authority, authority.issue(name), client)).any()
    with haproxy([member.address] * 3, {HAPROXY_TLS: f"{HAPROXY_TLS} crt {tmp_path}/both.pem"}).start() as balancer:
        await_check(balancer, 0, "succeeded, reason: Layer7 check passed, code: 200")


def test_nginx_serves_a_founded_cluster_after_the_steps_in_its_comment(founded, tmp_path):
    first, authority = founded[0], Authority(tmp_path)
    authority.issue("nginx", file="nginx")
    shutil.copy(first.folder / "ca.pem", tmp_path)
    edits = {f"#{start}": start for start in ("ssl_", "grpc_ssl_", "proxy_ssl_")} | {"/etc/nginx/etcd": str(tmp_path)}
    edits |= {" so_keepalive": " ssl so_keepalive", "grpc://": "grpcs://", "http://": "https://"}
    with Balancer("nginx", addresses(founded), edits).start() as balancer:
        put_as_application(first, balancer, authority.certificate)
        command = ["curl", "-fsS", "--noproxy", "*", "--cacert", authority.certificate, f"https://{balancer.json_address}/health"]
        until(lambda: json.loads(subprocess.check_output(command, timeout=PATIENCE))["health"] == "true", balancer.log_tail)
