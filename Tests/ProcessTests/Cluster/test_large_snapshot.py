"""Snapshots that are so large that their clients get the beginning before the end is written."""

import contextlib
import hashlib
import json
import os

import pytest

from etcdtest.rpc import Client
from etcdtest.utl import utl

MEGABYTES = 150


@pytest.fixture
def client(stopped):
    stopped.start()
    with contextlib.closing(Client(stopped.address)) as client:
        for number in range(MEGABYTES):
            client.call("Put", key=b"%03d" % number, value=os.urandom(1_000_000))
        yield client


def complete(parts) -> bytes:
    """The file, after a check of its digest."""
    data = b"".join(part.blob for part in parts)
    assert hashlib.sha256(data[:-32]).digest() == data[-32:]
    return data


def test_a_large_snapshot_shows_one_revision_though_writes_go_on(client, tmp_path):
    reader = client.snapshot()
    parts = [next(reader)]
    for number in range(20):
        client.call("Put", key=b"later", value=b"%d" % number)
        parts += [next(reader) for _ in range(50)]
    file = tmp_path / "snapshot"
    file.write_bytes(complete(parts + list(reader)))
    assert file.stat().st_size < 1.1e6 * MEGABYTES
    status = json.loads(utl("snapshot", "status", file, "-w", "json").stdout)
    assert status["totalKey"] >= MEGABYTES and status["revision"] == 1 + MEGABYTES


def test_a_slow_reader_of_a_large_snapshot_does_not_hold_up_a_compaction(client):
    reader = client.snapshot(timeout=600)
    first = next(reader)
    client.call("Put", key=b"000", value=b"x")
    revision = client.call("Range", key=b"000").header.revision
    client.call("Compact", revision=revision, physical=True, timeout=60)
    assert len(complete([first, *reader])) > 1e6 * MEGABYTES


def test_a_client_that_leaves_a_large_snapshot_costs_nothing_more(client):
    reader = client.snapshot()
    next(reader)
    reader.cancel()
    # The next job of the database's thread comes soon.
    client.call("HashKV", timeout=60)
    complete(client.snapshot())
