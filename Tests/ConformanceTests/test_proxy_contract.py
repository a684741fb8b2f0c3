"""Checks every row of proxies.tsv against upstream's proxy commands and against ours."""

import fnmatch
import pathlib
import re
from collections.abc import Iterator

import pytest

from etcdtest import paths
from etcdtest.contract import table
from etcdtest.etcd_proxies import EtcdProxy
from etcdtest.metrics import exposed
from etcdtest.pair import http
from etcdtest.server import Server, free_port
from etcdtest.waiting import until

Row = dict[str, str]
pytestmark = pytest.mark.system
on_both = pytest.mark.parametrize("program", [paths.REFERENCE, paths.OURS], ids=["etcd", "ours"])


def rows(*kinds: str, command: str | None = None) -> list[Row]:
    return [row for row in table("proxies.tsv") if row["kind"] in kinds and command in (None, row["command"])]


def title(row: Row) -> str:
    return f"{row['command']} {row['item']}"


def expected(row: Row, program: pathlib.Path) -> str:
    return row["ours"] if row["ours"] and program == paths.OURS else row["etcd"]


@pytest.fixture(scope="module")
def member() -> Iterator[Server]:
    with Server(paths.OURS, security=False) as server:
        yield server.start()


def configured(program: pathlib.Path, row: Row, member: Server) -> EtcdProxy:
    proxy = EtcdProxy(program, row["command"], [member])
    proxy.flags = row["item"].format(member=member.address, peer=member.peer_url, port=proxy.client_port, unused=f"127.0.0.1:{free_port()}").split()
    for flag in proxy.flags:
        proxy.options.pop(flag.partition("=")[0], None)
    return proxy


@pytest.mark.parametrize(("command", "section"), [("--proxy", "v2 Proxy"), ("grpc-proxy", "etcd grpc-proxy"), ("gateway", "etcd gateway")])
def test_every_flag_has_a_row(command: str, section: str) -> None:
    flags = {row["flag"] for row in table("flags-etcd.tsv") if section in row["section"]}
    tried = {word.partition("=")[0] for row in rows("flag", command=command) for word in row["item"].split()}
    assert flags
    assert flags <= tried


@on_both
@pytest.mark.parametrize("row", rows("flag"), ids=title)
def test_a_flag_has_the_listed_result(member: Server, program: pathlib.Path, row: Row) -> None:
    with configured(program, row, member) as proxy:
        proxy.spawn()
        if expected(row, program) == "exits":
            assert proxy.wait_exit() > 0
            return
        until(lambda: not proxy.running() or proxy.ready_text in proxy.log(), proxy.log_tail)
        if program == paths.REFERENCE and "unknown flag" in proxy.log():
            pytest.skip("the flag is newer than the reference")
        assert proxy.running(), proxy.log_tail()
        until(proxy.writes if expected(row, program) == "serves" else proxy.listens, proxy.log_tail)


@on_both
@pytest.mark.parametrize("command", ["--proxy", "grpc-proxy", "gateway"])
def test_pages_have_the_listed_statuses(member: Server, program: pathlib.Path, command: str) -> None:
    with EtcdProxy(program, command, [member]) as proxy:
        def has_status(row: Row) -> bool:
            method, path = row["item"].split()
            address = proxy.address if row["kind"] == "page" else proxy.metrics_address
            return http(f"http://{address}{path}", method, b"{}" if method == "POST" else None)[0] == int(expected(row, program))

        proxy.serve()
        for row in rows("page", "metrics page", command=command):
            until(lambda row=row: has_status(row), str(row))


@on_both
@pytest.mark.parametrize("row", rows("files"), ids=title)
def test_the_data_directory_has_the_listed_files(member: Server, program: pathlib.Path, row: Row) -> None:
    with configured(program, row, member) as proxy:
        def files() -> str:
            return " ".join(sorted(str(path.relative_to(proxy.data)) for path in proxy.data.rglob("*") if path.is_file())) or "-"

        proxy.start()
        until(lambda: files() == expected(row, program), files)


@pytest.mark.parametrize(("command", "page"), [("--proxy", "/metrics"), ("grpc-proxy", "/proxy/metrics")])
def test_every_metric_family_of_etcd_is_exported_or_listed(member: Server, command: str, page: str) -> None:
    def scrapes(program: pathlib.Path) -> list[str]:
        """The metrics before and after some requests."""
        with EtcdProxy(program, command, [member]) as proxy:
            before = http(proxy.start().endpoint + page)[2]
            until(proxy.writes, proxy.log_tail)
            http(proxy.endpoint + "/health")
            return [before, http(proxy.endpoint + page)[2]]

    def changes(name: str, texts: list[str]) -> bool:
        return len({tuple(re.findall(rf"^{name}.*", text, re.M)) for text in texts}) > 1

    upstream = scrapes(paths.REFERENCE)
    ours = scrapes(paths.OURS)
    our_families = exposed(ours[1])
    for name, family in exposed(upstream[1]).items():
        row = next((row for row in rows("metric", command=command) if fnmatch.fnmatch(name, row["item"])), None)
        assert row, f"proxies.tsv lacks {name}"
        if row["etcd"] == "constant":
            assert not changes(name, upstream), name
        elif row["ours"] == "absent":
            assert name not in our_families
        else:
            assert our_families.get(name) == family, name
    counted = {"--proxy": 'etcd_proxy_handled_total{[^}]*"POST"', "grpc-proxy": 'grpc_server_handled_total{[^}]*"Put"'}[command]
    assert changes(counted, upstream)
    assert changes(counted, ours)
