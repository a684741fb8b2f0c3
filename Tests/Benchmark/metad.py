"""How fast etcd-metad answers /self beside a member's serializable range, and what waiting polls cost it.

    .build/venv/bin/python Tests/Benchmark/metad.py [REQUESTS] [POLLS]

Each rate is the median of three rounds, in which the two servers take turns. Each poll has a connection, an address, a mapping and data of its own,
so that there must be more descriptors than polls: `ulimit -Hn`.
"""

import contextlib
import pathlib
import re
import resource
import socket
import statistics
import subprocess
import sys
import tempfile
import time

sys.path.insert(0, str(pathlib.Path(__file__).parents[1] / "Support"))

from load import grpc_frame

from etcdtest import paths
from etcdtest.metad import Metad
from etcdtest.rpc import kv
from etcdtest.server import Server
from etcdtest.waiting import PATIENCE, until

NODE = {"name": "node-1", "ip": "10.0.0.1", "zone": "eu-1a", "labels": {"role": "db", "tier": "gold"}}
POLL = b"GET /self?wait=true HTTP/1.1\r\nHost: metad\r\nAccept: application/json\r\n\r\n"


def rate(url: str, requests: int, streams: int, *options) -> float:
    command = ["h2load", "-n", str(requests), "-c", "10", "-m", str(streams), *options, url]
    done = subprocess.run(command, capture_output=True, text=True, timeout=600)
    assert f"status codes: {requests} 2xx" in done.stdout, done.stdout + done.stderr
    return float(re.search(r"([\d.]+) req/s", done.stdout)[1])


def compare(member: Server, metad: Metad, requests: int) -> None:
    metad.write("PUT", "/v1/data/nodes/own", NODE)
    metad.write("PUT", "/v1/mapping/127.0.0.1/node", "/nodes/own")
    with tempfile.NamedTemporaryFile() as body:
        body.write(grpc_frame(kv.RangeRequest(key=b"/app/nodes/own/name", serializable=True)))
        body.flush()
        for streams, protocol, options in ((1, "HTTP/1.1", ["--h1"]), (1, "HTTP/2", []), (100, "HTTP/2", [])):
            count = requests if streams == 1 else 5 * requests
            rounds = [(
                rate(f"{member.endpoint}/etcdserverpb.KV/Range", count, streams, "-d", body.name, "-H", "content-type: application/grpc"),
                rate(f"{metad.endpoint}/self", count, streams, "-H", "accept: application/json", *options),
            ) for _ in range(3)]
            ranges, answers = map(statistics.median, zip(*rounds, strict=True))
            print(f"10 connections, {streams} at a time: {ranges:,.0f} ranges/s, {answers:,.0f} /self/s by {protocol}: {answers / ranges:.2f} times")


def wait(metad: Metad, count: int) -> None:
    hosts = [f"127.1.{number // 250}.{number % 250 + 1}" for number in range(count)]
    for start in range(0, count, 1000):
        metad.write("PUT", "/v1/data/nodes", {host: NODE for host in hosts[start:start + 1000]})
        metad.write("PUT", "/v1/mapping", {host: {"node": f"/nodes/{host}", "all": "/all"} for host in hosts[start:start + 1000]})
    before = metad.rss_kib()
    with contextlib.ExitStack() as stack:
        clients = [stack.enter_context(socket.create_connection((metad.host, metad.client_port), PATIENCE, (host, 0))) for host in hosts]
        for client in clients:
            client.sendall(POLL)
        until(lambda: metad.metric("etcd_metad_waiting_polls") == count, "all polls to wait")
        print(f"{count:,} waiting polls: {metad.rss_kib() * 1024 / 1e6:.0f} MB resident, {before * 1024 / 1e6:.0f} MB of it before they came")
        for path, concerned in ((f"/nodes/{hosts[0]}/name", clients[:1]), ("/all", clients[1:])):
            woken, began = metad.metric("etcd_metad_woken_polls_total"), time.monotonic()
            metad.write("PUT", f"/v1/data{path}", "changed")
            assert all(client.recv(1 << 16).startswith(b"HTTP/1.1 200") for client in concerned)
            elapsed, woken = time.monotonic() - began, metad.metric("etcd_metad_woken_polls_total") - woken
            print(f"a change for {len(concerned):,} wakes {woken:,.0f}; the last is answered after {elapsed * 1000:.0f} ms (100 are gathering)")


def main(requests=200_000, polls=10_000) -> None:
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    with Server(paths.OURS) as member, Metad(member.endpoint, flags=["--prefix", "/app"]) as metad:
        compare(member.start(), metad.loaded(), requests)
        wait(metad, polls)


if __name__ == "__main__":
    main(*map(int, sys.argv[1:]))
