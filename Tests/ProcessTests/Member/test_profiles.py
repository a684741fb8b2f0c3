"""The pages under /debug/pprof, read by Go's own tool."""

import contextlib
import re
import socket
import subprocess

import pytest

from etcdtest.cluster import Writer
from etcdtest.pair import http
from etcdtest.proxy import Proxy
from etcdtest.server import free_port
from etcdtest.waiting import PATIENCE, until
from test_system_calls import filtered


@pytest.fixture
def pprof(tmp_path):
    def run(server, page, *options):
        command = ["env", f"PPROF_TMPDIR={tmp_path}", "go", "tool", "pprof", *options, f"{server.endpoint}/debug/pprof/{page}"]
        return subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=PATIENCE, check=False).stdout

    return run


@pytest.fixture
def profiled(stopped):
    stopped.flags += ["--enable-pprof"]
    stopped.prefix = filtered()
    return stopped.start()


def stacks(server):
    return http(f"{server.endpoint}/debug/pprof/goroutine?debug=2")[2]


@contextlib.contextmanager
def long_profile(server):
    with socket.create_connection((server.host, server.client_port)) as connection:
        connection.sendall(b"GET /debug/pprof/profile?seconds=300 HTTP/1.1\r\nHost: localhost\r\n\r\n")
        until(lambda: "stacks_next_sample" in stacks(server), "the start of the profile")
        yield connection


def test_the_cpu_profile_of_a_busy_member_names_its_functions(clusters, pprof):
    cluster = clusters("ours", flags=["--enable-pprof"])
    writer = Writer(cluster)
    writer.wait_for(1)
    until(lambda: re.search(r"Build ID: \w{40}.*Type: cpu.*EventLoop\.run\(\)", pprof(cluster.any(), "profile?seconds=1", "-top"), re.S), "a sample")
    writer.stop()
    writer.check(cluster.any())


def test_the_stacks_are_served_for_the_tool_and_as_text(profiled, pprof):
    assert "EventLoop.run()" in pprof(profiled, "goroutine", "-traces")
    threads = re.findall(r'thread \d+ "(.*?)"', stacks(profiled))
    assert {"etcd", "replica", "log"} <= set(threads)
    assert "profile" not in threads


def test_one_profile_runs_at_a_time_and_ends_when_its_client_leaves(profiled, pprof):
    with long_profile(profiled):
        assert "already in use" in pprof(profiled, "profile?seconds=1", "-top")
    until(lambda: "Type: cpu" in pprof(profiled, "profile?seconds=1", "-top"), "the next profile")


def test_a_member_that_stops_sends_the_profile_so_far(profiled):
    with long_profile(profiled) as connection:
        assert profiled.stop() == 0
        assert connection.recv(100).startswith(b"HTTP/1.1 200")


def test_bad_durations_and_other_profiles_say_what_to_use(profiled, pprof):
    for seconds in ("301", "-1", "1s", "9" * 30):
        status, _, text = http(f"{profiled.endpoint}/debug/pprof/profile?seconds={seconds}")
        assert status == 400 and seconds in text and "1 to 300" in text
    assert "process_resident_memory_bytes" in pprof(profiled, "heap", "-top")


@pytest.mark.parametrize("kind", ["ours", "3.5.16"])
@pytest.mark.parametrize("flags", [[], ["--enable-pprof"], ["--log-level=debug"]], ids=str)
def test_profiles_are_served_where_etcd_serves_them(clusters, kind, flags):
    metrics = f"http://127.0.0.1:{free_port()}"
    member = clusters(kind, flags=[*flags, "--listen-metrics-urls", metrics]).any()
    statuses = [http(f"{url}/debug/pprof/goroutine?debug=1")[0] for url in (member.endpoint, metrics, member.peer_url)]
    assert statuses == [200 if flags else 404, 404, 404]


@pytest.mark.parametrize("mode", ["grpc", "http"])
def test_a_proxy_serves_its_own_profiles(profiled, pprof, mode):
    with Proxy(mode, [profiled.address], "--enable-pprof").start() as proxy:
        assert "ProxyServer.run" in stacks(proxy)
        assert "Type: cpu" in pprof(proxy, "profile?seconds=1", "-top")


def test_a_grpc_proxy_without_the_flag_does_not_expose_the_members_profiles(profiled):
    with Proxy("grpc", [profiled.address]).start() as proxy:
        assert http(f"{proxy.endpoint}/debug/pprof/goroutine?debug=2")[0] == 404
