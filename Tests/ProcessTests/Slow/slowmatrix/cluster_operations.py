"""Operations that mainly depend on the members. Each prepares a deployment, calls `slow_down`, and returns when it has finished."""

import contextlib

from etcdtest.metrics import values

from .deployment import Deployment


def bootstrap(deployment: Deployment) -> None:
    deployment.slow_down()
    deployment.spawn(deployment.members)
    deployment.wait_writes(deployment.members)


def election(deployment: Deployment) -> None:
    deployment.start()
    deployment.slow_down()
    deployment.leader.kill()
    deployment.wait_writes(deployment.members[1:])


def health(deployment: Deployment) -> None:
    deployment.start()
    deployment.slow_down()
    for _ in range(3):
        deployment.wait(lambda: '"true"' in deployment.request(deployment.follower.endpoint + "/health"), "the follower is healthy")


def puts_after_large_put(deployment: Deployment) -> None:
    """A large put may time out, but it must not block a member."""
    deployment.start()
    deployment.slow_down()
    with contextlib.suppress(AssertionError):
        deployment.call(deployment.leader, "kv/put", key=b"large", value=deployment.large_value().encode())
    deployment.wait_writes(deployment.members)


def join(deployment: Deployment, *flags: str) -> None:
    """A learner catches up, is promoted, and accepts a write."""
    # Otherwise no member is added in the first five seconds.
    deployment.start("--strict-reconfig-check=false", *flags)
    deployment.fill()
    learner = deployment.add_member()
    added = deployment.call(deployment.leader, "cluster/member/add", peerURLs=[learner.peer_url], isLearner=True)["member"]
    # The learner exits if it asks a member that has not applied the change yet.
    deployment.wait_writes(deployment.members[:-1])
    deployment.slow_down()
    deployment.spawn([learner], "--initial-cluster-state=existing")
    deployment.wait(lambda: not learner.running() or deployment.local_value(learner, "/app/last"), "the learner has the data")
    assert learner.running(), f"the learner has exited: {learner.log_tail(1)}"

    def is_promoted() -> bool:
        # A promotion that times out can still take effect.
        if deployment.call(learner, "maintenance/status").get("isLearner"):
            return bool(deployment.call(deployment.follower, "cluster/member/promote", ID=added["ID"]))
        return True

    deployment.wait(is_promoted, "the promotion at a follower")
    deployment.wait_writes([learner])


def join_by_snapshot(deployment: Deployment) -> None:
    # Upstream etcd 3.5 drops the first log entry with its first snapshot, and so has to send the database.
    join(deployment, "--snapshot-count=5", *([] if deployment.is_upstream else ["--snapshot-catchup-entries=5"]))
    metrics = deployment.request(deployment.members[-1].endpoint + "/metrics")
    assert values(metrics, "etcd_network_snapshot_receive_success"), "the learner has received no snapshot"
