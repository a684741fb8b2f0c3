"""`ETCDCTL_API=2 etcdctl`, ours and the official one. Each has an official server of its own with the same history, so that indices are equal."""

import math
import os
import re
import signal
import subprocess
import sys

import pytest

from differences import DIFFERENCES
from etcdtest import paths
from etcdtest.pair import http
from etcdtest.server import Server
from etcdtest.waiting import until

pytestmark = pytest.mark.system

V2_NAMES = {"ETCDCTL_CACERT": "ETCDCTL_CA_FILE", "ETCDCTL_CERT": "ETCDCTL_CERT_FILE", "ETCDCTL_KEY": "ETCDCTL_KEY_FILE"}
TOOLS = {"official": paths.ETCDCTLS["3.5.16"], "ours": paths.ETCDCTL}
# The server hashes the password of each request, which on a busy machine can take longer than the default timeout.
PATIENT = ["--timeout=50s", "--total-timeout=50s"]


class Side:
    def __init__(self, tool):
        self.tool = TOOLS[tool]
        self.server = Server(paths.REFERENCE, label=f"server of {tool}", flags=["--enable-v2"]).start()
        # The cluster's version is a change of the same tree.
        until(lambda: '"etcdcluster":"3.5' in http(self.server.endpoint + "/version")[2], "the cluster's version")
        security = self.server.security.variables if self.server.security else {}
        self.environment = {k: v for k, v in os.environ.items() if not k.startswith("ETCD")} | {
            "ETCDCTL_API": "2", "ETCDCTL_ENDPOINTS": self.server.endpoint, **{V2_NAMES[name]: value for name, value in security.items()}}

    def run(self, words, text):
        done = subprocess.run([str(self.tool), *words], input=text, capture_output=True, text=True, env=self.environment, timeout=60)
        return done.returncode, self.plain(done.stdout), self.plain(done.stderr)

    def plain(self, text):
        text = text.replace(self.server.address, "<address>").replace(f"127.0.0.1:{self.server.peer_port}", "<peer>")
        # A link to a page that is gone.
        text = re.sub(r"For more details, read the documentation at \S+\n\n", "", text)
        text = re.sub(r"(etcdctl version: )\S+", r"\1<version>", text)
        text = re.sub(r'"expiration":"[^"]*"', '"expiration":"…"', text)
        # The time that is left, rounded up to a multiple of 50 s, as all that the tests set are.
        text = re.sub(r'("ttl":|TTL: )(\d+)', lambda match: f"{match[1]}{math.ceil(int(match[2]) / 50) * 50}", text)
        return re.sub(r"\b[0-9a-f]{12,16}\b", "<id>", text)


@pytest.fixture(scope="module")
def sides():
    sides = [Side("official"), Side("ours")]
    yield sides
    for side in sides:
        side.server.close()


def same(sides, steps, flags=()):
    """`steps` are command lines, with the text for standard input behind a `<`."""
    different = []
    for step in steps:
        line, _, text = step.partition(" <")
        official, ours = (side.run([*flags, *line.split(" ")] if line else [], text) for side in sides)
        if official != ours:
            different.append(f"{step}\n  official: {official}\n  ours:     {ours}")
    assert not different, "\n".join(different)


def test_keys(sides):
    same(sides, [
        "set /color red", "get /color", "get color", "-o extended get /color", "-o json get /color", "--output json get -q /color",
        "get /none", "-o json get /none", "get", "set /color blue --ttl 100", "-o extended set /color --ttl=100 green", "-o json set -ttl 100 /color red",
        "set /color x --swap-with-value wrong", "set /color x --swap-with-value red", "set /color x --swap-with-index 1", "set /number -5", "set -- -key v",
        "set /in <from the input\n", "get /in", "set /in", "set", "--no-sync set /color <1>&\"2\"", "-o json get /color",
        "mk /color red", "mk /new red", "mk --in-order /queue a", "mk /queue b --in-order --ttl 50", "mk", "update /color pink", "update /none x", "update /color",
    ])


def test_directories(sides):
    same(sides, [
        "mkdir /d", "mkdir /d", "mkdir", "-o json mkdir /d/e", "set /d/k v", "set /d/e/deep v", "set /d/_hidden v", "get /d", "set /d v", "ls --sort /d",
        "ls --sort -r /d", "ls -p --sort --recursive /d", "ls /d/k", "ls /none", "-o json ls --sort -r /d", "-o extended ls /d", "setdir /d2", "setdir /d2 --ttl 50",
        "updatedir /none", "rm /d", "rm --dir /d", "rmdir /d", "rmdir /d2", "rm /none", "rm", "rm /d/k --with-value wrong", "rm /d/k --with-value v",
        "-o extended rm /d/_hidden", "-o json rm -r /d", "rmdir /d", "rmdir",
    ])


def test_words_that_make_no_sense(sides):
    for words in (["nonsense"], ["get", "--nonsense"], ["--nonsense", "get"], ["get", "-x", "/k"], ["set", "/k", "v", "--ttl", "x"], ["set", "/k", "v", "--ttl"]):
        official, ours = (side.run(words, "") for side in sides)
        # Help texts are our own.
        assert (official[0], official[2].splitlines()[:1]) == (ours[0], ours[2].splitlines()[:1]), (words, official, ours)


def test_an_unknown_format_is_a_failure(sides):
    same(sides, ["set /format v"])
    expected = DIFFERENCES["an unknown format of the v2 commands"]
    official, ours = (side.run(["-o", "nonsense", "get", "/format"], "") for side in sides)
    assert (official[:2], ours[:2]) == ((expected.reference, ""), (expected.ours, "")), expected.reason
    assert ours[2].startswith(official[2].strip())


def test_version_and_help(sides):
    same(sides, ["--version", "-v", "--version get /color", "version", "help nonsense", "h nonsense", "member help nonsense"])
    for line in ("h", "help", "--debug h get", "member h", "member help list", "-v -h", "--version=false"):
        # Help texts are our own.
        official, ours = (side.run(line.split(), "") for side in sides)
        assert (official[0], official[2]) == (ours[0], ours[2]) == (0, "") and "USAGE" in official[1] and "USAGE" in ours[1], line
    for command in ("role grant", "auth enable"):
        official, ours = (side.run([*command.split(), "--help"], "") for side in sides)
        assert f"etcdctl {command}" in official[1] and f"etcdctl {command}" in ours[1], command


def test_programs_that_a_watch_starts(sides):
    """They have nothing to read, and learn how their own children end. Python's subprocess reports 0 where SIGCHLD is ignored."""
    outputs = []
    for side in sides:
        side.run(["set", "/program", "1"], "")
        index = int(re.search(r"Modified-Index: (\d+)", side.run(["-o", "extended", "get", "/program"], "")[1]).group(1))
        command = [sys.executable, "-c", "import subprocess, sys; print(subprocess.call(['false']), repr(sys.stdin.read()))"]
        words = [*command, "/program"] if side is sides[0] else ["/program", "--", *command]
        process = subprocess.Popen(
            [str(side.tool), "exec-watch", f"--after-index={index - 1}", *words], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True,
            env=side.environment)
        process.stdin.write("text for etcdctl")
        process.stdin.close()
        outputs.append(process.stdout.readline())
        process.send_signal(signal.SIGINT)
        process.wait(timeout=60)
    assert outputs == ["1 ''\n"] * 2


def test_watches(sides):
    for side in sides:
        side.run(["set", "/w/a", "1"], "")
        side.run(["set", "/w/b", "2"], "")
    index = int(re.search(r"Modified-Index: (\d+)", sides[0].run(["-o", "extended", "get", "/w/a"], "")[1]).group(1))
    same(sides, [
        f"watch --after-index {index - 1} /w/a", f"watch -r --after-index {index} /w", f"-o json watch --recursive --after-index {index - 1} /w", "watch",
        "exec-watch /w"])
    outputs = []
    for side, order in zip(sides, (lambda key, command: [*command, key], lambda key, command: [key, "--", *command])):
        # The official one takes the key last, whatever its help says.
        script = "echo $ETCD_WATCH_ACTION $ETCD_WATCH_KEY $ETCD_WATCH_VALUE $ETCD_WATCH_MODIFIED_INDEX"
        process = subprocess.Popen(
            [str(side.tool), "exec-watch", "-r", f"--after-index={index - 1}", *order("/w", ["sh", "-c", script])], stdout=subprocess.PIPE, text=True,
            env=side.environment)
        # The programs run at the same time, so that their order is open.
        lines = sorted(process.stdout.readline() for _ in range(2))
        process.send_signal(signal.SIGINT)
        outputs.append((lines, process.wait(timeout=60)))
    assert outputs[0] == outputs[1]


def test_members_and_health(sides):
    same(sides, ["member list", "member list x", "cluster-health", "member add", "member remove 1234", "member remove default", "member update"])


def test_users_and_roles(sides):
    same(sides, [
        "user add root:secret", "user add ann:pw", "user add ann:pw", "user add", "user list", "user list x", "user get ann", "user get nobody",
        "role add web", "role add web", "role add", "role list", "role grant web --path /web/* --read", "role grant web --path /web/* --read",
        "role grant web --path web --write", "role grant web --path /a", "role grant web", "role grant web --path /w --readwrite", "role grant web --rw --path /x",
        "role get web", "role get none", "role revoke web --path /w --write", "role revoke --path /nothing web --read", "role get web",
        "role add ops", "user grant ann --roles web --roles ops", "user get ann", "user revoke ann --roles ops", "user grant ann --roles web", "user grant ann", "user get ann", "user revoke ann --roles web", "user get ann",
        "auth enable", "auth enable", "-u root:secret user list", "user list", "-u root:wrong get /k", "-u root:secret set /k v", "-u ann:pw get /k",
        "-u root:secret role remove web", "-u root:secret user remove ann", "-u root:secret auth disable", "auth disable", "auth disable x",
    ], flags=PATIENT)


def test_nobody_answers(sides):
    for words in (["get", "/k"], ["cluster-health"], ["member", "list"], ["--no-sync", "set", "/k", "v"]):
        results = []
        for side in sides:
            done = subprocess.run(
                [str(side.tool), *words], capture_output=True, text=True, env=side.environment | {"ETCDCTL_ENDPOINTS": "http://127.0.0.1:1"}, timeout=60)
            results.append((done.returncode, done.stdout, done.stderr[:60]))
        assert results[0] == results[1], words


def test_a_member_is_announced_and_removed():
    """On servers of its own: one official member of two is no quorum."""
    sides = [Side("official"), Side("ours")]
    try:
        for step in ("member add m2 http://127.0.0.1:1", "member list"):
            # Members are listed in the order of their ids, which are different.
            answers = [(status, sorted(re.split(r'[\n,"]', out)), error) for status, out, error in (side.run(step.split(), "") for side in sides)]
            assert answers[0] == answers[1] and answers[0][0] == 0
    finally:
        for side in sides:
            side.server.close()
