"""What clients notice while a new member gets the whole database from the leader."""

import contextlib
import os
import pathlib

import grpc

from etcdtest import cluster
from etcdtest.rpc import Client

import load

# With its key, a value takes one page of either database.
VALUE_BYTES = 4000
# Each second, whether answers have come or not.
PUTS = 500


def measure(program: pathlib.Path, gigabytes: float) -> dict:
    """How long a put took at most for 99 of 100, in milliseconds: before, and until the new member had caught up."""
    cluster.PROGRAMS["measured"] = program
    keys = int(gigabytes * 1e9 / VALUE_BYTES)
    # The log has to be cut, so that the new member needs the database.
    flags = ["--quota-backend-bytes", str(max(8 << 30, int(gigabytes * 4e9))), "--snapshot-count", "1000", "--experimental-snapshot-catchup-entries", "100"]
    with cluster.Cluster(["measured"], flags=flags) as running:
        running.start()
        leader = running.leader()
        with contextlib.closing(Client(leader.address)) as client:
            load.load_keys(client, keys, VALUE_BYTES)
        os.sync()
        usual = [took for _ in range(8) for took in load.put_times(leader, PUTS, 2)]
        member = running.join("measured", learner=True, wait=False)
        meanwhile, seconds = [], 0
        while not has_keys(member, keys):
            meanwhile += load.put_times(leader, PUTS, 2)
            seconds += 2
        if member.snapshots_received < 1:
            raise load.LoadFailed("the new member has got the log instead of the database")
        return {"usual_ms": rare_ms(usual), "meanwhile_ms": rare_ms(meanwhile), "ratio": rare_ms(meanwhile) / rare_ms(usual), "caught_up_s": seconds}


def has_keys(member, keys: int) -> bool:
    if not member.running():
        raise load.LoadFailed(f"the new member has ended:\n{member.log_tail()}")
    try:
        answer = member.call("Range", key=load.key_name(0), range_end=load.key_name(keys), count_only=True, serializable=True)
    except grpc.RpcError:
        return False
    return answer.count == keys


def rare_ms(microseconds: list[int]) -> float:
    return sorted(microseconds)[len(microseconds) * 99 // 100] / 1000
