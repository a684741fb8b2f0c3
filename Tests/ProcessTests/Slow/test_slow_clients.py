"""The built-in timeouts of the tools, the gateway and the HTTP proxy allow for a slow link."""

import concurrent.futures
import os
import pathlib
import urllib.request
from collections.abc import Callable, Iterator

import pytest

from etcdtest import paths, slownetwork
from etcdtest.confd import Confd
from etcdtest.server import Server
from etcdtest.slownetwork import Link, SlowNetwork
from etcdtest.waiting import PATIENCE, until

pytestmark = pytest.mark.skipif(not slownetwork.is_available(), reason="needs root and TUN devices")

VALUE = os.urandom(50_000).hex()
# The value takes eight seconds, which is longer than the default timeouts.
THIN = Link(round_trip=0.04, bits_per_second=100e3, queue=0.5)


class Hosts:
    """A member, and a client host behind a link."""

    def __init__(self, network: SlowNetwork) -> None:
        self.network = network
        self.near, self.far = network.add_host(), network.add_host()
        self.member = self.near.start(Server(paths.OURS, flags=["--enable-v2"], security=False))
        self.endpoints = f"--endpoints={self.member.endpoint}"
        self.proxy = f"{self.far.address}:2379"

    def link(self, link: Link) -> None:
        self.network.link([self.near], [self.far], link)

    def etcdctl(self, *words: str) -> str:
        result = self.far.run(paths.ETCDCTL, self.endpoints, *words)
        assert result.returncode == 0, result.stdout
        return result.stdout

    def request(self, address: str, path: str, form: str | None = None) -> str:
        request = urllib.request.Request(f"http://{address}{path}", form and form.encode(), method="PUT" if form else "GET")
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        return self.far.inside(lambda: opener.open(request, timeout=PATIENCE).read().decode())

    def wait_for_proxy(self) -> None:
        until(lambda: self.request(self.proxy, "/version"), lambda: self.far.log("proxy"))


def gateway_serves_its_first_client_and_checks_a_distant_member(hosts: Hosts) -> None:
    hosts.link(Link(round_trip=2.2))
    hosts.far.spawn("proxy", paths.PROXY, "gateway", f"--listen-addr={hosts.proxy}", hosts.endpoints)
    hosts.far.wait_for("proxy", "ready to proxy client requests")
    assert "etcdserver" in hosts.request(hosts.proxy, "/version")
    hosts.far.wait_for("proxy", "following the cluster's list of members")


def http_proxy_reaches_a_distant_member(hosts: Hosts) -> None:
    hosts.link(Link(round_trip=1.2))
    hosts.far.spawn("proxy", paths.PROXY, "http", f"--listen-addr={hosts.proxy}", hosts.endpoints)
    hosts.wait_for_proxy()


def read_timeout_starts_when_the_upload_has_drained(hosts: Hosts) -> None:
    hosts.far.spawn("proxy", paths.OURS, "--proxy=on", "--proxy-read-timeout=5000", f"--listen-client-urls=http://{hosts.proxy}",
                    *hosts.member.founding_flags())
    hosts.wait_for_proxy()
    hosts.link(THIN)
    assert '"set"' in hosts.request(hosts.proxy, "/v2/keys/large?noValueOnSuccess=true", f"value={VALUE}")


def export_and_import_transfer_a_large_value(hosts: Hosts) -> None:
    hosts.etcdctl("put", "/large", VALUE)
    hosts.link(THIN)
    hosts.etcdctl("export", "--output=keys.json")
    hosts.etcdctl("del", "/large")
    hosts.etcdctl("import", "keys.json")
    hosts.link(Link())
    assert VALUE in hosts.etcdctl("get", "/large")


def mirror_uploads_a_large_value_once(hosts: Hosts) -> None:
    source = f"--endpoints={hosts.far.start(Server(paths.OURS, security=False)).endpoint}"
    hosts.far.run(paths.ETCDCTL, source, "put", "/large", VALUE)
    hosts.link(THIN)
    hosts.far.spawn("mirror", paths.ETCDCTL, source, "make-mirror", hosts.member.endpoint)
    until(lambda: VALUE in hosts.near.run(paths.ETCDCTL, hosts.endpoints, "get", "/large").stdout, "the copy", pause=1)
    assert "does not answer" not in hosts.far.log("mirror")


def cluster_status_reaches_a_distant_member(hosts: Hosts) -> None:
    hosts.link(Link(round_trip=1.2))
    hosts.etcdctl("cluster", "status")


def snapshot_save_and_lock_reach_a_distant_member(hosts: Hosts) -> None:
    hosts.link(Link(round_trip=2.6))
    hosts.far.spawn("lock", paths.ETCDCTL, hosts.endpoints, "lock", "--ttl=60", "mutex")
    hosts.etcdctl("snapshot", "save", "snapshot.db")
    hosts.far.wait_for("lock", "mutex/")


def login_gets_the_dial_timeout(hosts: Hosts) -> None:
    hosts.etcdctl("user", "add", "root:a-long-password")
    hosts.etcdctl("auth", "enable")
    hosts.link(Link(round_trip=1.4))
    hosts.etcdctl("get", "key", "--user=root:a-long-password", "--dial-timeout=60s")


def confd_downloads_a_large_v2_value(hosts: Hosts) -> None:
    hosts.request(hosts.member.address, "/v2/keys/large", f"value={VALUE}")
    hosts.link(THIN)
    # Nothing listens at the second node, so the first must not be abandoned.
    nodes = [f"--node={hosts.member.endpoint}", f"--node=http://{hosts.near.address}:1"]
    with Confd(hosts.far.directory, "--backend=etcdv2", *nodes) as confd:
        output = confd.resource("large", '{{getv "/large"}}', keys=["/large"])
        confd.prefix = hosts.far.prefix
        confd.start("--watch", no_proxy="*", NO_PROXY="*")
        until(lambda: output.read_text() == VALUE, "the file")


def confd_does_not_download_unchanged_values_again(hosts: Hosts) -> None:
    for key, value in {"/app/large": VALUE, "/app/a": "first", "/app/b": "other"}.items():
        hosts.etcdctl("put", key, value)
    hosts.link(Link(round_trip=0.3))
    with Confd(hosts.far.directory, "--backend=etcdv3", f"--node={hosts.member.endpoint}") as confd:
        output = confd.resource("all", '{{range gets "/app/*"}}{{.Value}} {{end}}', keys=["/app"])
        confd.prefix = hosts.far.prefix
        confd.start("--watch", no_proxy="*", NO_PROXY="*")
        until(lambda: output.read_text().split() == ["first", "other", VALUE], "the file")
        hosts.etcdctl("put", "/app/a", "second")
        until(lambda: output.read_text().split() == ["second", "other", VALUE], "the change")
        before = hosts.network.carried([hosts.near], [hosts.far])
        hosts.etcdctl("del", "/app/b")
        until(lambda: output.read_text().split() == ["second", VALUE], "the deletion")
        assert hosts.network.carried([hosts.near], [hosts.far]) - before < len(VALUE)


Scenario = Callable[[Hosts], None]
SCENARIOS: list[Scenario] = [
    export_and_import_transfer_a_large_value,
    confd_downloads_a_large_v2_value,
    confd_does_not_download_unchanged_values_again,
    snapshot_save_and_lock_reach_a_distant_member,
    gateway_serves_its_first_client_and_checks_a_distant_member,
    http_proxy_reaches_a_distant_member,
    read_timeout_starts_when_the_upload_has_drained,
    mirror_uploads_a_large_value_once,
    cluster_status_reaches_a_distant_member,
    login_gets_the_dial_timeout,
]


def play(scenario: Scenario, directory: pathlib.Path) -> None:
    with SlowNetwork(directory) as network:
        scenario(Hosts(network))


@pytest.fixture(scope="module")
def plays(tmp_path_factory: pytest.TempPathFactory) -> Iterator[dict[Scenario, concurrent.futures.Future]]:
    """The scenarios run concurrently, because they mostly wait."""
    with concurrent.futures.ThreadPoolExecutor(len(SCENARIOS)) as pool:
        yield {scenario: pool.submit(play, scenario, tmp_path_factory.mktemp("slow")) for scenario in SCENARIOS}


@pytest.mark.parametrize("scenario", SCENARIOS)
def test_on_a_slow_link(plays: dict[Scenario, concurrent.futures.Future], scenario: Scenario) -> None:
    plays[scenario].result()
