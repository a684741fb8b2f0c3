"""The library behind HAProxy and nginx."""

import pytest

from etcdtest.balancer import BALANCERS, Balancer
from etcdtest.waiting import until


@pytest.mark.parametrize("program", BALANCERS)
def test_mirror_watch_and_registration_survive_the_crash_of_each_member(start, clusters, program):
    cluster = clusters("ours", "ours", "ours")
    steps = [{"request_put": {"key": key, "value": b"1"}} for key in (b"churn/a", b"churn/b", b"churn/only/1")]
    with Balancer(program, cluster).start() as balancer:
        application = start("Scenarios", "churn", balancer.address)
        application.expect("equal")
        for member in cluster.members:
            member.kill()
            until(lambda: cluster.any().call("Txn", success=steps), "a write")
            application.tell("compare")
            application.expect("equal")
            member.drop_client()
            member.start()
        application.tell("end")
        application.passes()
