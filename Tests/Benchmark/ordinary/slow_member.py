"""The time of a compaction, a hash and a snapshot, before and while the database is on its way to a member behind a slow link."""

import pathlib
import random
import time

import grpc

import tools
from etcdtest import cluster, ops
from etcdtest.server import free_port
from etcdtest.waiting import until

VALUE_BYTES, KEYS_PER_TXN = 4000, 100
# Slow enough for the transfer to outlast all rounds.
LINK_BYTES_PER_SECOND = 250_000
# A job that takes longer has failed, and counts with this time.
DEADLINE_SECONDS = 5
JOBS = {
    "compaction": lambda leader, revision: leader.call("Compact", revision=revision, physical=True, timeout=DEADLINE_SECONDS),
    "hash": lambda leader, revision: leader.call("HashKV", timeout=DEADLINE_SECONDS),
    "snapshot": lambda leader, revision: sum(len(part.blob) for part in leader.client.snapshot(timeout=DEADLINE_SECONDS)),
}


def write(leader: cluster.Member, keys: int) -> int:
    """The values are random, so that they can't be compressed. Returns the last revision."""
    for first in range(0, keys, KEYS_PER_TXN):
        puts = [ops.put(b"key/%07d" % number, random.randbytes(VALUE_BYTES)) for number in range(first, first + KEYS_PER_TXN)]
        revision = leader.call("Txn", success=puts).header.revision
    return revision


def time_jobs(leader: cluster.Member, suffix: str) -> dict:
    revision = write(leader, 5 * KEYS_PER_TXN)
    figures = {"failed": 0, "lost": 0, "requests": len(JOBS), "error": ""}
    for name, job in JOBS.items():
        began = time.monotonic()
        try:
            job(leader, revision)
        except grpc.RpcError as error:
            figures |= {"failed": figures["failed"] + 1, "error": f"{name}: {error.details()}"}
        figures[name + suffix] = (time.monotonic() - began) * 1000
    return figures


def measure(program: pathlib.Path, megabytes: int, rounds: int) -> list[dict]:
    cluster.PROGRAMS["measured"] = program
    with cluster.Cluster(["measured"], flags=cluster.SHORT_LOG) as running:
        leader = running.start().leader()
        write(leader, megabytes * 1_000_000 // VALUE_BYTES)
        # The log has to be cut, so that the new member needs the database.
        for _ in range(150):
            leader.put(b"filler")
        usual = [time_jobs(leader, " alone") for _ in range(rounds)]
        if errors := [one["error"] for one in usual if one["failed"]]:
            raise tools.Failed(f"before the transfer: {errors[0]}")
        member = running.announce("measured", learner=True)
        member.peer_listen_port = free_port()
        with tools.relay({member.peer_port: member.peer_listen_port}, bytes_per_second=LINK_BYTES_PER_SECOND):
            member.spawn()
            until(lambda: is_sending(leader), "the database to be on its way")
            return [before | time_during_transfer(leader) for before in usual]


def is_sending(leader: cluster.Member) -> bool:
    return leader.metric("etcd_network_snapshot_send_inflights_total") > 0


def time_during_transfer(leader: cluster.Member) -> dict:
    figures = time_jobs(leader, "")
    if not is_sending(leader):
        raise tools.Failed(f"the transfer ended before the jobs did:\n{leader.log_tail()}")
    return figures
