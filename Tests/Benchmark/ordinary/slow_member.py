"""The time of a compaction, a hash and a snapshot, before and while the database is on its way to a member behind a slow link."""

import contextlib
import itertools
import os
import pathlib
import random
import time
from collections.abc import Iterator

import grpc
import tools

from etcdtest import cluster, ops
from etcdtest.server import free_port
from etcdtest.waiting import until

VALUE_BYTES, KEYS_PER_TXN = 4000, 100
# Before each job, so that a compaction has something to remove.
OVERWRITTEN_KEYS = 200
# Slow enough for the transfer to outlast a job.
LINK_BYTES_PER_SECOND = 1_000_000
# A job that takes longer has failed, and counts with this time.
DEADLINE_SECONDS = 15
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


def time_job(leader: cluster.Member, job: str, revision: int, figures: dict, name: str) -> None:
    began = time.monotonic()
    try:
        JOBS[job](leader, revision)
    except grpc.RpcError as error:
        figures |= {"failed": figures["failed"] + 1, "error": f"{name}: {error.details()}"}
    figures |= {name: (time.monotonic() - began) * 1000, "requests": figures["requests"] + 1}


def is_sending(leader: cluster.Member) -> bool:
    return leader.metric("etcd_network_snapshot_send_inflights_total") > 0


@contextlib.contextmanager
def transfer(leader: cluster.Member, learner: cluster.Member) -> Iterator[None]:
    """A transfer that has just begun, which is when the leader has the most work with it."""
    learner.spawn()
    until(lambda: is_sending(leader), lambda: f"the database to be on its way:\n{learner.log_tail()}", pause=0.005)
    yield
    if not is_sending(leader):
        raise tools.Failed(f"the transfer ended before the job did:\n{leader.log_tail()}")
    learner.kill()
    until(lambda: not is_sending(leader), "the leader to give the transfer up")
    # It returns once the leader has no job left.
    leader.call("HashKV")


def measure(program: pathlib.Path, megabytes: int, rounds: int) -> list[dict]:
    cluster.PROGRAMS["measured"] = program
    results = [{"requests": 0, "failed": 0, "lost": 0, "error": ""} for _ in range(rounds)]
    with cluster.Cluster(["measured"], flags=cluster.SHORT_LOG) as running:
        leader = running.start().leader()
        write(leader, megabytes * 1_000_000 // VALUE_BYTES)
        # The log has to be cut, so that the new member needs the database.
        for _ in range(150):
            leader.put(b"filler")
        os.sync()
        for figures, job in itertools.product(results, JOBS):
            time_job(leader, job, write(leader, OVERWRITTEN_KEYS), figures, f"{job} alone")
        learner = running.announce("measured", learner=True)
        learner.peer_listen_port = free_port()
        with tools.relay({learner.peer_port: learner.peer_listen_port}, bytes_per_second=LINK_BYTES_PER_SECOND):
            for figures, job in itertools.product(results, JOBS):
                revision = write(leader, OVERWRITTEN_KEYS)
                with transfer(leader, learner):
                    time_job(leader, job, revision, figures, job)
    return results
