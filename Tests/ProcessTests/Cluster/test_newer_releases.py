"""Clusters at version 3.7, and the files of 3.8. Our members stand in for the Go members of these releases, which no package has."""

import json

from etcdtest.cluster import SHORT_LOG
from etcdtest.pair import http
from etcdtest.utl import utl
from etcdtest.waiting import until

RISE = "--max-cluster-version=3.7"


def wait_for(cluster, version: str) -> None:
    """Until it is the version of the cluster, and the release that each member names."""
    def named():
        pages = [json.loads(http(member.endpoint + "/version")[2]) for member in cluster.members]
        statuses = [member.call("Status").version for member in cluster.members]
        return {*statuses, *(page[name] for page in pages for name in ("etcdserver", "etcdcluster", "storage"))}
    until(lambda: named() == {version}, lambda: f"{version}, and not {named()}")


def test_a_cluster_at_3_7_takes_a_member_that_is_told_nothing_and_goes_down_only_by_a_downgrade(clusters):
    cluster = clusters("ours", flags=[RISE, "--downgrade-check-time=200ms"])
    (founder,) = cluster.members
    wait_for(cluster, "3.7.0")
    cluster.flags.remove(RISE)
    joined = cluster.join("ours")
    assert RISE not in joined.flags
    cluster.move_leader(joined)
    cluster.remove(founder)
    founder.close()
    wait_for(cluster, "3.7.0")
    joined.call("Downgrade", action="ENABLE", version="3.6")
    wait_for(cluster, "3.6.0")
    until(lambda: not joined.call("Status").downgradeInfo.enabled, "the end of the downgrade")


def test_a_go_members_directory_without_snap_files_is_taken_over_with_the_later_changes_of_its_members(clusters):
    cluster = clusters("ours", "ours", flags=[RISE, *SHORT_LOG])
    wait_for(cluster, "3.7.0")
    member = cluster.leader()
    folder = member.data / "member/snap"
    until(lambda: member.put(b"color", b"blue") and list(folder.glob("*.snap")), "a snapshot")
    (other,) = cluster.others(member)
    cluster.remove(other)
    other.close()
    member.stop()
    utl("migrate", "--data-dir", member.data, "--target-version", "3.8")
    names = sorted(path.name for path in folder.glob("*.snap"))
    for name in names:
        (folder / name).unlink()
    utl("inspect", member.data)
    assert not list(folder.glob("*.snap"))
    member.start()
    # The snapshot has two voters. This needs the removal after it.
    member.put(b"size", b"1")
    assert member.get(b"color") == b"blue"
    assert (folder / names[-1]).exists()
