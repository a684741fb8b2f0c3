"""The tools of Tests/Benchmark/ordinary, pods and sites.py compile, count what they send, and inject the delays that the table names.

Times are only held against lower bounds, which a slow machine can't break.
"""

import json
import os
import subprocess
import sys
import zlib

import pytest

from etcdtest import paths

sys.path.append(str(paths.ROOT / "Tests/Benchmark/ordinary"))

import generator  # noqa: E402
import systems  # noqa: E402
import tools  # noqa: E402
from systems import Running, Setting, System  # noqa: E402

MIX = (
    "patience=60 keys=600 fill=600 groups=2 connections=2 bytes=100 bytes_max=900 watches=6 previous=1 leases=3 "
    "txn rate=100 get rate=100 renew rate=50 list rate=20 grant rate=20 ttl=3600")
KINDS = ("txn", "get", "renew", "list", "grant")


def alone(member) -> Running:
    return Running("etcd", [member.process.pid], [member.client_port], [member.peer_port], [])


def test_a_member_and_the_floor_get_the_same_requests_and_answer_all(member, client):
    ours = generator.measure(alone(member), MIX, 0.5)
    with systems.start(System("floor"), Setting(tls=True)) as running:
        floor = generator.measure(running, MIX, 0.5)
    for figures in (ours, floor):
        assert (figures["failed"], figures["lost"], figures["error"]) == (0, 0, "")
        assert figures["event count"] == 3 * figures["txn count"]
        assert 0 < figures["txn p50_ms"] <= figures["txn p99_ms"] and figures["cpu_us"] > 0
    assert all(ours[f"{kind} count"] == floor[f"{kind} count"] > 0 for kind in KINDS)
    assert 25 < ours["txn count"] < 75
    assert client.call("Range", key=b"any").header.revision == 1 + 600 + ours["txn count"]
    assert len(client.call("LeaseLeases").leases) == 3 + ours["grant count"]


def test_answers_without_their_values_count_as_failed(member):
    figures = generator.measure(alone(member), "patience=60 get rate=100", 0.2)
    assert figures["failed"] == figures["requests"] > 0
    assert figures["error"] == "get: the answer lacks values"


def test_requests_to_a_frozen_member_are_still_sent_and_count_as_lost(member):
    member.freeze()
    figures = generator.measure(alone(member), "patience=0.1 put rate=200", 0.2)
    assert figures["lost"] == figures["requests"] > 20
    assert figures["put p50_ms"] == pytest.approx(300)


def test_a_put_waits_for_the_injected_sync_and_round_trip():
    with systems.start(System("floor"), Setting(sync_ms=20, round_trip_ms=30)) as running:
        figures = generator.measure(running, "patience=60 put rate=50 member=0 get rate=50 member=1", 0.3)
    assert (figures["failed"], figures["lost"]) == (0, 0)
    assert figures["put p50_ms"] >= 50 and figures["get p50_ms"] >= 30


def test_pods_are_rewritten_despite_conflicts_and_compress_as_real_ones(member, client, tmp_path) -> None:
    shape = f"patience=60 pods=1 keys=10 nodes=5 bytes=20000 bytes_max=25000 revisions={tmp_path / 'revisions'}"
    filled = generator.measure(alone(member), f"{shape} fill=10", 0)
    rows = client.call("Range", key=b"/", range_end=b"0").kvs
    assert len(rows) == 15 and filled["written_bytes"] == sum(len(row.value) for row in rows)
    assert all(3 < len(row.value) / len(zlib.compress(row.value)) < 5 for row in rows[:10])
    aged = generator.measure(alone(member), f"{shape} watches=3 previous=1 megabytes=1 pod concurrent=8 heartbeat follows=2", 0)
    assert (aged["failed"], aged["lost"]) == (0, 0) and aged["measured_bytes"] >= 1e6
    assert aged["heartbeat count"] == 2 * aged["pod count"] and aged["event count"] == 3 * aged["requests"]
    assert client.call("Range", key=b"any").header.revision == 1 + 15 + aged["requests"]


def test_replays_streamed_lists_and_progress_requests_are_answered(member) -> None:
    figures = generator.measure(
        alone(member), "patience=60 keys=50 fill=50 bytes=40000 watches=1 replay every=0.1 from=2 stream every=0.1 progress every=0.1", 0.4)
    assert (figures["failed"], figures["lost"], figures["replay count"], figures["stream count"]) == (0, 0, 4, 4)
    assert figures["progress_answers"] > 0


def test_the_table_of_pods_has_figures_for_a_member_and_the_floor(member) -> None:
    options = "--rounds 1 --gigabytes 0.01 --compactions 2 --seconds 0.3 --rate 50 --members 1 --only pods, --only restart"
    done = subprocess.run(
        [sys.executable, paths.ROOT / "Tests/Benchmark/pods/run.py", *options.split(), member.binary], capture_output=True, text=True)
    assert done.returncode == 0 and "No request failed" in done.stdout, done.stdout + done.stderr
    cells = {title.strip(): rest for _, title, *rest in (line.split("|") for line in done.stdout.splitlines() if line.startswith("|"))}
    assert all(float(cell.replace(",", "")) > 0 for cell in cells["pods, 1 member: compaction 2, CPU for a pod, µs"][:2])
    assert float(cells["recovery, 1 member: restart, cold, s"][0]) > 0


@pytest.mark.skipif(os.geteuid() != 0, reason="only root makes network namespaces")
def test_the_benchmark_of_two_sites_measures_all_parts_over_a_long_link() -> None:
    done = subprocess.run([sys.executable, paths.ROOT / "Tests/Benchmark/sites.py", "--quick", "--seconds=0.2"], capture_output=True, text=True)
    assert done.returncode == 0, done.stdout + done.stderr
    results = json.loads((tools.OUTPUT / "sites.json").read_text())
    assert {part: len(rows) for part, rows in results.items()} == {"standby": 16, "move": 1, "takeover": 4}
    assert all(figures["requests"] > 0 for rows in results.values() for [figures] in rows.values())
    [move] = results["move"]["move"]
    assert min(move["old_wait_ms"], move["new_wait_ms"]) >= 30


def test_the_generator_names_a_setting_that_it_does_not_know():
    done = subprocess.run([tools.program("load"), "etcd", "rat=1"], capture_output=True, text=True)
    assert done.returncode == 1 and '"rat=1" is neither a setting nor a kind of request' in done.stderr
