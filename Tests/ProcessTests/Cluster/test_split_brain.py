"""Two histories are in service. Nobody is stopped, both sides report it, and the doctor's commands end it."""

import os
import subprocess

import pytest

from etcdtest import ctl, paths, utl
from etcdtest.browser import browser, chromium, expect  # noqa: F401
from etcdtest.server import free_port
from etcdtest.waiting import PATIENCE, until
from test_histories import grow, restore, wait_split_brain
from test_recoveries import LENIENT, findings, kill, spawn


@pytest.fixture
def split(clusters, tmp_path):
    """The first member was restored and took a write while the others could not dial it."""
    cluster = clusters("ours", flags=[*LENIENT, "--enable-ui"])
    first, others = cluster.members[0], grow(cluster)
    first.put(b"k", b"shared")
    snapshot = utl.save(first, tmp_path / "snapshot")
    first.kill()
    until(lambda: others[0].put(b"k", b"majority"), cluster.tails)
    restore(first, snapshot)
    first.flags.append(f"--listen-peer-urls=http://127.0.0.1:{free_port()}")
    first.start().put(b"k", b"restored")
    first.kill()
    first.flags.pop()
    first.start()
    wait_split_brain(*cluster.members)
    return cluster


def test_a_power_cut_does_not_decide_between_the_sides(split):
    first, *others = split.members
    kill(split.members)
    first.start()
    spawn(others)
    wait_split_brain(*split.members)
    assert [member.get(b"k") for member in split.members] == [b"restored", b"majority", b"majority"]


def test_the_console_of_each_side_shows_split_brain(split, browser):  # noqa: F811
    for member in split.members[:2]:
        page = browser.open(member.endpoint + "/ui/#/cluster")
        expect(page.get_by_role("heading", name="Split brain", exact=True)).to_be_visible()


@pytest.mark.parametrize("kept", ["m1", "m2, m3"])
def test_the_commands_of_doctor_keep_either_side(split, tmp_path, kept):
    [finding] = until(lambda: [one for one in findings(split.members) if "diff" in str(one.get("commands"))], "both sides")
    assert (finding["name"], finding["severity"]) == ("split-cluster", "critical")
    assert finding["evidence"].count("is at revision") == 2 and "same data up to revision 2" in finding["evidence"]
    preparation, *choices = "\n".join(finding["commands"]).split("# To keep the side of ")
    [choice] = [text for text in choices if text.startswith(f"{kept}:")]
    environment = ctl.environment() | {"PATH": f"{paths.PROGRAMS}:{os.environ['PATH']}"}
    for command in preparation.splitlines() + choice.splitlines()[1:]:
        if "stop " in command:
            kill(member for member in split.members if member.name in command)
            continue
        done = subprocess.run(command, shell=True, cwd=tmp_path, env=environment, capture_output=True, text=True, timeout=PATIENCE)
        assert "k" in done.stdout if " diff " in command else done.returncode == 0, done
    assert ", ".join(member.name for member in split.running()) == kept
    for member in split.running():
        until(lambda member=member: member.metric("etcd_swift_split_brain") == 0, member.log)
        assert len(member.call("MemberList").members) == len(split.running())
