"""`etcdctl timeline`: what the members remember, merged."""

import json
import subprocess

from etcdtest import paths
from etcdtest.cluster import patiently
from etcdtest.pair import http
from etcdtest.proxy import Proxy
from etcdtest.users import READ, permission
from etcdtest.waiting import PATIENCE, until

QUICK = ["--strict-reconfig-check=false", "--bcrypt-cost=4"]


def etcdctl(member, *arguments: str) -> subprocess.CompletedProcess:
    return subprocess.run([paths.ETCDCTL, f"--endpoints={member.endpoint}", *arguments], capture_output=True, text=True, timeout=PATIENCE)


def tells(member, *texts: str, flags=()) -> dict:
    """Waits for a timeline in which each of the texts is part of an event."""
    runs = []

    def fits():
        runs.append(etcdctl(member, "timeline", "-w", "json", *flags))
        timeline = json.loads(runs[-1].stdout or '{"events": []}')
        return all(any(text in event["text"] for event in timeline["events"]) for text in texts) and timeline

    return until(fits, lambda: f"{texts} in {runs[-1:]}", pause=0.2)


def test_elections_members_alarms_and_compactions_are_told_once_also_without_a_quorum(clusters):
    cluster = clusters("ours", "ours", "ours", flags=QUICK)
    m1, m2, m3 = cluster.members
    cluster.move_leader(m1)
    cluster.move_leader(m2)
    m2.call("Compact", revision=m2.put(b"key").header.revision, physical=True)
    m2.call("Defragment")
    for action in ("ACTIVATE", "DEACTIVATE"):
        m2.call("Alarm", action=action, memberID=m2.id, alarm="NOSPACE")
    learner = cluster.announce("ours", learner=True)
    cluster.remove(learner)
    told = tells(
        m1, "m1 started", "m1 handed over at an operator's request", "the history before revision 2 was compacted", "m2 was defragmented",
        "the alarm NOSPACE of m2 was raised", "the alarm NOSPACE of m2 ended", "was added as a learner", "was removed")
    assert [event["kind"] for event in told["events"]].count("compaction") == 1 and told["missing"] == []

    cluster.move_leader(m2)
    m2.kill()
    tells(m1, ": the process of m2 ended", "the connection from m1 and m3 to m2 was lost")
    m3.kill()
    assert [one["name"] for one in tells(m1, "m1 has no leader")["missing"]] == ["m2", "m3"]
    printed = etcdctl(m1, "timeline", "--kind=quorum", "--since=1h")
    assert printed.returncode == 0 and "no events of m2" in printed.stderr
    assert {line.split()[2] for line in printed.stdout.splitlines()} == {"quorum"}


def test_a_go_member_is_named_and_its_election_is_seen_by_ours(clusters):
    cluster = clusters("ours", "3.5.16", flags=QUICK)
    ours, official = cluster.members
    cluster.move_leader(ours)
    cluster.move_leader(official)
    (missing,) = tells(official, "m2 became the leader")["missing"]
    assert missing["name"] == "m2" and "keeps no timeline" in missing["reason"]


def test_only_root_sees_the_keys_of_slow_requests(clusters):
    (member,) = clusters("ours", flags=[*QUICK, "--warning-unary-request-duration=1ns"]).members
    member.put(b"/payroll/alice")
    member.call("RoleAdd", name="monitor")
    member.call("RoleGrantPermission", name="monitor", perm=permission(READ, b"__etcd/right/monitor"))
    for name in ("root", "monitor"):
        member.call("UserAdd", name=name, password=name)
        member.call("UserGrantRole", user=name, role=name)
    patiently(lambda: member.call("AuthEnable"))

    def details(*flags: str) -> list[str]:
        return [event["detail"] for event in tells(member, "slow to answer", flags=flags)["events"] if event["detail"]]

    assert details("--user=root:root") and details("--user=monitor:monitor") == details() == []
    stranger = etcdctl(member, "timeline").stderr
    assert "log in with --user, or give all members in --endpoints" in stranger and f"member {member.id:x} is at " in stranger
    with Proxy("grpc", [member.address], "--namespace=/other/") as proxy:
        headers = {"Authorization": member.call("Authenticate", name="root", password="root").token}
        assert json.loads(http(proxy.start().endpoint + "/debug/timeline", headers=headers)[2])["partial"]
    assert "authentication failed" in etcdctl(member, "timeline", "--user=root:wrong").stderr


def test_a_proxy_that_lists_only_itself_gives_the_timeline_of_one_member(clusters):
    (member,) = clusters("ours").members
    with Proxy("grpc", [member.address]) as proxy:
        tells(proxy.start(), f"member {member.id:x} started")
        assert "(a proxy lists only itself): give all members in --endpoints" in etcdctl(proxy, "timeline").stderr


def test_bad_flags_and_a_cluster_without_a_timeline_are_errors(clusters):
    (official,) = clusters("3.5.16").members
    for flags, reason in [([], "keeps no timeline"), (["--kind=elections"], '"elections"'), (["--since=-1h"], "-1h")]:
        done = etcdctl(official, "timeline", *flags)
        assert done.returncode != 0 and reason in done.stderr, done
