"""Commands that are given a whole cluster work although it has a learner, or a member that is down."""

import json
import subprocess

import pytest

from etcdtest import paths
from etcdtest.waiting import PATIENCE, until
from test_histories import FORCE, wait_fenced
from test_recoveries import kill, spawn

SETTINGS = {"heartbeat": 50, "election": 500, "flags": ["--strict-reconfig-check=false", "--bcrypt-cost=4"]}
OFFICIAL = paths.ETCDCTLS["3.5.16"]


def etcdctl(at, *arguments, program=paths.ETCDCTL, timeout="60s") -> subprocess.CompletedProcess:
    words = [program, "--endpoints", ",".join(one.address for one in at), f"--command-timeout={timeout}", "--dial-timeout=60s", *arguments]
    return subprocess.run(words, capture_output=True, text=True, timeout=PATIENCE, env={})


def succeeds(at, *arguments, **options) -> str:
    """On a busy machine an election may come in between."""
    def attempt():
        done = etcdctl(at, *arguments, **options)
        assert done.returncode == 0, done
        return done.stdout + done.stderr
    return until(attempt, " ".join(arguments))


@pytest.mark.parametrize("kind", ["ours", "3.5.16"])
def test_every_command_for_the_whole_cluster_includes_the_learner(clusters, kind, tmp_path):
    """etcd #21740."""
    cluster = clusters(kind, **SETTINGS)
    voter, learner = cluster.any(), cluster.join("ours", learner=True)
    for login in ([], ["--user=root:pw"]):
        if login:
            voter.call("UserAdd", name="root", password="pw")
            voter.call("UserGrantRole", user="root", role="root")
            voter.call("AuthEnable")
        for program in (paths.ETCDCTL, OFFICIAL):
            # This release of the official tool lists the members without its login (etcd #21516).
            at, flags = ([learner, voter], []) if login and program == OFFICIAL else ([learner], ["--cluster"])
            for command in ("defrag", "endpoint status", "endpoint health", "endpoint hashkv"):
                if program == OFFICIAL and command == "endpoint health":
                    # Talos sends the same read, and takes an answer to mean that the member serves clients.
                    assert f"{learner.address} is unhealthy" in etcdctl([learner], *login, *command.split(), program=program).stderr
                    continue
                printed = succeeds(at, *login, *command.split(), *flags, program=program)
                assert voter.address in printed and learner.address in printed, printed
    assert "check --user" in etcdctl([voter, learner], "snapshot", "save", str(tmp_path / "saved.db")).stderr


def test_a_snapshot_and_a_move_of_the_leader_pass_over_endpoints_that_are_of_no_use(clusters, tmp_path):
    cluster = clusters("ours", "ours", "ours", **SETTINGS)
    down, second, third = cluster.members
    heir = third.id
    down.stop()
    revision = until(lambda: second.put(b"k", b"v"), "a write").header.revision
    file = tmp_path / "saved.db"
    succeeds(cluster.members, "snapshot", "save", str(file))
    assert json.loads(etcdctl([], "snapshot", "status", str(file), "-w", "json").stdout)["revision"] >= revision
    succeeds(cluster.members, "move-leader", f"{heir:x}")

    third.stop()
    advice = f"{second.address}, anyway, add --consistency=s"
    until(lambda: advice in etcdctl(cluster.members, "snapshot", "save", str(tmp_path / "other.db"), timeout="1s").stderr, "the advice")
    assert [one.name for one in tmp_path.glob("*.db*")] == ["saved.db"]
    succeeds(cluster.members, "snapshot", "save", "--consistency=s", str(tmp_path / "other.db"), timeout="3s")


def test_a_snapshot_of_fenced_members_fails_with_their_reason(three, tmp_path):
    first, *old = three.members
    # Members without any data would wait instead.
    first.put(b"k", b"v")
    three.same_hash()
    kill(three.members)
    first.flags.append(FORCE)
    first.start().put(b"k", b"forced")
    spawn(old)
    wait_fenced(*old)
    for members in (old[:1], old):
        refused = etcdctl(members, "snapshot", "save", str(tmp_path / "refused.db"), timeout="1h")
        assert refused.returncode == 5 and "this member is fenced" in refused.stderr.splitlines()[-1] and "--consistency" not in refused.stderr


def test_a_learner_gives_a_snapshot(clusters, tmp_path):
    cluster = clusters("ours", **SETTINGS)
    learner = cluster.join("ours", learner=True)
    revision = cluster.leader().put(b"k", b"v").header.revision
    succeeds([learner], "snapshot", "save", str(tmp_path / "saved.db"))
    assert json.loads(etcdctl([], "snapshot", "status", str(tmp_path / "saved.db"), "-w", "json").stdout)["revision"] == revision


@pytest.mark.parametrize("words", [["etcdctl", "snapshot", "save"], ["etcd-admin", "save"]])
def test_a_member_without_a_quorum_gives_a_snapshot_only_on_request(clusters, tmp_path, words):
    survivor, other = clusters("ours", "ours", **SETTINGS).members
    other.kill()

    def save(name, *flags, **variables):
        command = [paths.ETCDCTL.with_name(words[0]), *words[1:], f"--endpoints={survivor.address}", "--command-timeout=3s", *flags, tmp_path / name]
        founders = [f"--founders={survivor.name}={survivor.peer_url}"] if words[0] == "etcd-admin" else []
        return subprocess.run(command + founders, capture_output=True, text=True, timeout=PATIENCE, env=variables)
    refused = save("refused.db")
    assert refused.returncode == 5 and "add --consistency=s or set ETCDCTL_CONSISTENCY=s" in refused.stderr
    until(lambda: save("flag.db", "--consistency=s").returncode == 0, "a snapshot with the flag")
    until(lambda: save("variable.db", ETCDCTL_CONSISTENCY="s").returncode == 0, "a snapshot with the variable")
    assert sorted(one.name for one in tmp_path.glob("*.db*")) == ["flag.db", "variable.db"]
