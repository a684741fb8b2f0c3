"""Readers make the long lists of a lease's keys, at the leader and at a follower."""

import concurrent.futures
import random

import grpc
import pytest

from etcdtest import ops
from test_rollback_status import as_user, enable_users


def test_long_lists_are_whole_and_sorted_and_need_permission_for_each_key(clusters):
    cluster = clusters("ours", "ours", flags=["--bcrypt-cost=4", "--max-txn-ops=5000"])
    leader = cluster.leader()
    keys = [b"a/%06d" % number for number in random.Random(1).sample(range(4000), 4000)]
    leader.call("LeaseGrant", ID=7, TTL=600)
    leader.call("Txn", success=[ops.put(key, lease=7) for key in keys])
    enable_users(leader)
    callers = [as_user(member, "app") for member in cluster.members]
    with concurrent.futures.ThreadPoolExecutor() as pool:
        lists = list(pool.map(lambda call: list(call("LeaseTimeToLive", ID=7, keys=True).keys), callers * 2))
    assert lists == [sorted(keys)] * 4
    as_user(leader, "root")("Put", key=b"forbidden", lease=7)
    for call in callers:
        with pytest.raises(grpc.RpcError, match="permission denied"):
            call("LeaseTimeToLive", ID=7, keys=True)
