"""With ETCDCTL_OUTPUT_VERSION, our tools print what those of etcd 3.6 and 3.7 have printed (recorded in Tests/Contract)."""

import re
import shlex
import subprocess

import pytest

from etcdtest import paths
from etcdtest.ctl import environment, without_second_term
from etcdtest.pair import http
from etcdtest.rpc import Client
from etcdtest.server import Server, free_port
from etcdtest.waiting import PATIENCE, until

TOOLS = {"etcdctl": paths.ETCDCTL, "etcdutl": paths.OUR_UTL}
LEASE = 0xFF
# What differs between runs and between servers.
MASKS = [
    (r"\b(3\.\d)\.\d+\b", r"\1.<patch>"),
    (r"\b[\d.]+(ns|µs|ms|s)\b", "<time>"),
    (r"\b[\d.]+ [kMG]?B\b", "<size>"),
    (r"\b\d+%", "<n>%"),
    (r"(?i)(\"(raft_?(term|index|appliedindex)|dbsize\w*|totalsize|size|ttl)\" ?: ?)\d+", r"\1<n>"),
    (r"(false[ ,|│]+)\d+([ ,|│]+)\d+([ ,|│]+)\d+", r"\1<n>\2<n>\3<n>"),
    (r"(ETCD_INITIAL_CLUSTER=).*", r"\1<members>"),
    (r" +(<hex id>)", r" \1"),
]


class Session:
    """Runs commands against a new server. The command `alarm` is the session's own, and raises one."""

    def __init__(self, server, tools, variables):
        self.server, self.tools, self.variables = server, tools, variables
        self.client = Client(server.address)
        until(lambda: '"storage":"3.7.0"' in http(server.endpoint + "/version")[2], "the storage version")
        self.client.call("LeaseGrant", TTL=3000, ID=LEASE)
        self.header = self.client.call("Status").header
        self.unused_url = f"http://127.0.0.1:{free_port()}"
        self.ids = {self.header.cluster_id}

    def answer(self, command: str) -> str:
        if command == "alarm":
            self.client.call("Alarm", action="ACTIVATE", memberID=self.header.member_id, alarm="NOSPACE")
            return ""
        words, _, typed = command.partition(" <<< ")
        tool, *arguments = shlex.split(words.replace("<unused url>", self.unused_url))
        variables = environment(self.variables | {"ETCDCTL_ENDPOINTS": self.server.address, "ETCDCTL_COMMAND_TIMEOUT": "60s"})
        done = subprocess.run(
            [self.tools[tool], *arguments], input=typed.replace("\\n", "\n"), capture_output=True, text=True, timeout=PATIENCE, env=variables,
            cwd=self.server.directory, check=False)
        # A watch ends when its program fails.
        assert done.returncode == ("watch" in arguments), done
        return self.masked(command, done.stdout)

    def masked(self, command: str, text: str) -> str:
        self.ids |= {member.ID for member in self.client.call("MemberList").members}
        self.ids |= {lease.ID for lease in self.client.call("LeaseLeases").leases} - {LEASE}
        for number in self.ids:
            text = re.sub(f"0*{number:x}", "<hex id>", text.replace(str(number), "<decimal id>"))
        text = text.replace(self.server.address, "<client address>").replace(self.server.peer_url, "<peer url>")
        text = text.replace(self.unused_url, "<unused url>")
        if "snapshot status" in command:
            text = re.sub(r'^[0-9a-f]+(?=,)|(?<=ash" : )\d+|(?<=ash":)\d+|(?<=\n[|│] ) *[0-9a-f]+', "<hash>", text)
        for pattern, mask in MASKS:
            text = re.sub(pattern, mask, text)
        # The widths of the other tables depend on what is masked.
        if "-w table" in command and "hashkv" not in command:
            text = re.sub(r"([ ─-])\1+", r"\1", text)
        return text.replace(" \n", " <end of line>\n")


@pytest.mark.parametrize("release", ["3.6", "3.7"])
def test_the_output_is_that_of_the_selected_release(release):
    recorded = (paths.ROOT / f"Tests/Contract/ctl-output-{release}.txt").read_text(encoding="utf-8")
    steps = re.findall(r"(?m)^\$ (.*)\n((?:(?!\$ ).*\n)*)", recorded)
    assert len(steps) > 50
    with Server(paths.OURS, flags=["--max-cluster-version=3.7"], security=False) as server:
        session = Session(server.start(), TOOLS, {"ETCDCTL_OUTPUT_VERSION": release})
        answers = [(command, session.answer(command)) for command, _ in steps]
        session.client.close()
    assert answers == [(command, without_second_term(text)) for command, text in steps]


def version(tool, setting):
    return subprocess.run(
        [TOOLS[tool], "version"], capture_output=True, text=True, timeout=PATIENCE, env=environment({"ETCDCTL_OUTPUT_VERSION": setting}), check=False)


@pytest.mark.parametrize("tool", TOOLS)
def test_version_names_the_release_whose_output_is_in_force(tool):
    for setting, release in ((None, "3.5"), ("", "3.5"), ("3.5", "3.5"), ("3.6\r", "3.6"), ("v3.7.1", "3.7")):
        assert version(tool, setting).stdout == f"{tool} version: {release}.0\nAPI version: {release}\n"


@pytest.mark.parametrize("tool", TOOLS)
def test_an_unknown_release_is_rejected(tool):
    for setting in ("3.8", "3", "3.6.x", "latest"):
        done = version(tool, setting)
        assert (done.returncode, done.stdout) == (1, "")
        assert f'"{setting}" for ETCDCTL_OUTPUT_VERSION: expected one of 3.5, 3.6, 3.7' in done.stderr
