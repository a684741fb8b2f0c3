"""Members that join with --join-when-added or --initial-cluster-state=existing, and come back without their data."""

import subprocess

import pytest

from etcdtest import paths
from etcdtest.cluster import patiently
from etcdtest.waiting import PATIENCE, until


@pytest.mark.parametrize("flags", [[], ["--join-when-added"]])
def test_a_joined_member_that_has_lost_its_data_exits_at_every_start(clusters, flags):
    cluster = clusters("ours", "ours")
    cluster.any().put(b"key", b"value")
    lost = cluster.join("ours", flags=flags)
    cluster.same_hash()
    lost.kill()
    lost.forget()
    for _ in range(3):
        lost.spawn()
        assert lost.wait_exit() == 1 and "has come back with another data directory" in lost.log(), lost.log_tail()


def test_doctor_reports_the_lost_data_of_a_member_that_cannot_ask_its_peers(clusters):
    cluster = clusters("ours", "ours")
    founder = cluster.any()
    lost = cluster.join("ours")
    cluster.same_hash()
    lost.kill()
    lost.forget()
    lost.spawn()
    assert lost.wait_exit() == 1, lost.log_tail()
    lost.initial_cluster = f"{lost.name}={lost.peer_url}"
    lost.spawn()

    def report():
        command = [paths.ETCDCTL, "--endpoints", founder.endpoint, "doctor", "--observe", "1s", "-w", "json"]
        return subprocess.run(command, capture_output=True, text=True, timeout=PATIENCE).stdout

    until(lambda: "It has lost its data" in report(), report, pause=1)


def test_members_with_the_same_settings_bootstrap_and_are_replaced(clusters):
    cluster = clusters("ours", "ours", "ours", start=False)
    listed = ",".join(f"{member.name}={member.peer_url}" for member in cluster.members)
    for member in cluster.members:
        member.founding_flags = lambda: ["--initial-cluster", listed, "--join-when-added"]
    lost, *others = cluster.members
    cluster.start()
    lost.put(b"key", b"value")
    cluster.same_hash()
    earlier_id = lost.id

    lost.kill()
    lost.forget()
    lost.spawn()
    assert lost.wait_exit() == 1 and "has already been bootstrapped" in lost.log(), lost.log_tail()

    patiently(lambda: others[0].call("MemberRemove", ID=earlier_id))
    until(lambda: len(others[1].call("MemberList").members) == 2, "both members have applied the removal")
    lost.spawn()
    until(lambda: "waits until it is added" in lost.log(), lost.log_tail)
    patiently(lambda: others[0].call("MemberAdd", peerURLs=[lost.peer_url]))
    lost.wait_ready()
    assert lost.get(b"key") == b"value" and lost.id != earlier_id


def test_a_member_at_a_listed_address_with_another_name_does_not_wait(stopped):
    stopped.founding_flags = lambda: ["--initial-cluster", f"other={stopped.peer_url}", "--join-when-added"]
    stopped.spawn()
    assert stopped.wait_exit() == 1 and "couldn't find local name" in stopped.log(), stopped.log_tail()
