"""Runs etcdctl, ours and the official one, and masks the parts of its output that differ between runs."""

import json
import os
import re
import signal
import subprocess
import sys

from . import paths
from .server import Server
from .waiting import PATIENCE, until

CLIENTS = {"official": paths.ETCDCTLS["3.5.1"], "ours": paths.ETCDCTL}

REVISION = re.compile(r'(compacted revision |"?(?:Revision|revision|CreateRevision|create_revision|ModRevision|mod_revision|compact_revision|'
                      r'PrevCreateRevision|PrevModRevision|CompactRevision)"? ?: ?)(-?\d+)')


def connecting(side=None) -> dict[str, str]:
    """The variables with which etcdctl reaches `side`; without it, a server with the default security."""
    security = side.server.security if side else Server.default_security
    return (security.variables if security else {}) | (getattr(side, "variables", None) or {})


def environment(extra=None, side=None, arguments=()):
    """`side` is the one whose server will be asked. None in `extra` removes a variable: an empty one would count as given."""
    kept = {k: v for k, v in os.environ.items() if not k.startswith("ETCD")}
    chosen = {"ETCDCTL_API": "3"} | ({} if _is_deaf(arguments) else connecting(side)) | (extra or {})
    return kept | {name: value for name, value in chosen.items() if value is not None}


def flags(side, arguments) -> list[str]:
    """What `environment` leaves out."""
    if not _is_deaf(arguments):
        return []
    return [f"--{name.removeprefix('ETCDCTL_').lower().replace('_', '-')}={value}" for name, value in connecting(side).items()]


def _is_deaf(arguments) -> bool:
    """3.5.1's move-leader accepts no setting from the environment."""
    return "move-leader" in arguments


def without_second_term(text: str) -> str:
    """`endpoint status -w fields` had the line of the term twice, which etcd has since corrected."""
    return re.sub(r'("RaftIndex" : \S+\n)"RaftTerm" : \S+\n', r"\1", text)


class Masks:
    """Replaces values that differ between runs. Revisions are counted from `base`, the store's revision when the test began."""

    def __init__(self, side, base=0):
        self.side, self.base = side, base
        header = side.client.call("Status").header
        self.words = [(str(header.member_id), "<member>"), (f"{header.member_id:x}", "<member>"),
                      (str(header.cluster_id), "<cluster>"), (f"{header.cluster_id:x}", "<cluster>"),
                      (side.server.endpoint, "<client url>"), (side.server.peer_url, "<peer url>"), (side.server.address, "<client>")]

    def text(self, text):
        text = "".join(self.line(line) for line in text.splitlines(keepends=True))
        for old, new in self.words:
            text = text.replace(old, new)
        text = REVISION.sub(self._revision, without_second_term(text))
        text = re.sub(r'("?(?:raft_?[tT]erm|RaftTerm|raftIndex|RaftIndex|raftAppliedIndex|RaftAppliedIndex|dbSize|dbSizeInUse|DBSize)"? ?: ?)\d+',
                      r"\1<n>", text)
        text = re.sub(r'"version":"[^"]+"|"Version" : "[^"]+"', '"version":"<version>"', text)
        text = re.sub(r'("took":"|"Took" : |took = )[\d.]+(ns|µs|ms|s)', r"\1<time>", text)
        text = re.sub(r"remaining\(\d+s\)|\"(ttl|TTL)\" ?: ?\d+", "<ttl>", text)
        return text

    def _revision(self, match):
        number = int(match[2])
        return match[1] + (f"<base+{number - self.base}>" if number >= self.base > 0 else match[2])

    def line(self, line):
        """The content of a log line, without its time, place and program."""
        if not line.startswith('{"level"'):
            return line
        fields = json.loads(line)
        for name in ("ts", "caller", "logger", "stacktrace", "took", "size", "version"):
            fields.pop(name, None)
        # Whether a connection was attempted before the deadline depends on the machine.
        if "DeadlineExceeded" in fields.get("error", ""):
            fields["error"] = "DeadlineExceeded"
        if "target" in fields:
            fields["target"] = re.sub(r"^etcd-endpoints://(0x[0-9a-f]+/)?", "", fields["target"])
        return json.dumps(fields, sort_keys=True) + "\n"


def contract_of_help(text):
    """Names of commands and flags, and the defaults. Descriptions are each one's own; ours has no list of all commands yet, and
    some flags that 3.5.1 has not, and `member can-stop` (differences.tsv)."""
    if "NAME:\n\t" not in text:
        return text
    text = re.sub(r"(?m)^(?:DESCRIPTION|EXAMPLES):\n(?:(?:\t.*)?\n)+", "", text)
    text = re.sub(r"(?m)^(\t[a-z -]+) - .*", r"\1", text)
    text = re.sub(r"(?m)^(\tetcdctl(?: [a-z-]+)*).* \[flags\]$", r"\1", text)
    text = re.sub(r"VERSION:\n\t[\d.]+\n", "VERSION:\n\t<version>\n", text)
    text = re.sub(r"(NAME:\n\tetcdctl\n[^\0]*?COMMANDS:\n)[^\0]*?\n\n", r"\1<commands>\n\n", text)
    text = re.sub(r"(?m)^((?:\t[a-z -]+| +(?:-\w, +)?--[^\t]+))\t.*", r"\1", text)
    text = text.replace("\tcan-stop\n", "")
    return re.sub(r" +--(?:(?:min|max)-(?:create|mod)-rev=0|(?:range|stream|skip-unstarted)\[=false\]|consistency=\"l\")\n", "", text)


def run(client, side, arguments, *, stdin="", env=None, endpoints=None, cwd=None):
    """Runs one command. `endpoints` None: the side's server; empty: no flag."""
    env = dict(env or {})
    if endpoints is not None:
        # The official client signs in first, and has another status if there is nobody to sign in with.
        env.setdefault("ETCDCTL_USER", None)
    # Unless the timeout is tested, slow machines get more time.
    if not any(word.startswith("--command-timeout") for word in arguments) and not _is_deaf(arguments):
        env.setdefault("ETCDCTL_COMMAND_TIMEOUT", "60s")
    where = ["--endpoints", side.server.address if endpoints is None else endpoints] if endpoints != "" else []
    where += flags(side, arguments)
    return subprocess.run(
        [CLIENTS[client], *arguments[:1], *where, *arguments[1:]] if arguments else [CLIENTS[client], *where], input=stdin.encode(),
        capture_output=True, timeout=PATIENCE, env=environment(env, side, arguments), cwd=cwd)


class Running:
    """A command that runs until it is interrupted."""

    def __init__(self, client, side, arguments, *, env=None):
        self.process = subprocess.Popen(
            [CLIENTS[client], *arguments[:1], "--endpoints", side.server.address, *arguments[1:]],
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.PIPE, env=environment(env, side))
        self.output = b""
        os.set_blocking(self.process.stdout.fileno(), False)

    def type(self, text):
        self.process.stdin.write(text.encode())
        self.process.stdin.flush()

    def wait_for(self, done, what):
        """Reads until `done(output)` is true."""
        def look():
            ended = self.process.poll() is not None
            try:
                self.output += self.process.stdout.read() or b""
            except BlockingIOError:
                pass
            return done(self.output) or ended
        until(look, what)
        if not done(self.output):
            raise AssertionError(f"{' '.join(map(str, self.process.args))} ended with {self.process.returncode} before {what}: "
                                 f"{self.output!r} {self.process.stderr.read()!r}")

    def interrupt(self):
        if self.process.poll() is None:
            self.process.send_signal(signal.SIGINT)
        # Its standard input stays open until then, because its end would be another reason to exit.
        self.process.wait(timeout=PATIENCE)
        return self.finish()

    def finish(self):
        os.set_blocking(self.process.stdout.fileno(), True)
        out, err = self.process.communicate(timeout=PATIENCE)
        return self.output + out, err


def clean(side):
    """Deletes all keys, leases and alarms. Returns the revision."""
    side.client.call("DeleteRange", key=b"\0", range_end=b"\0")
    for held in side.client.call("LeaseLeases").leases:
        side.client.call("LeaseRevoke", ID=held.ID)
    for alarm in side.client.call("Alarm").alarms:
        side.client.call("Alarm", action="DEACTIVATE", memberID=alarm.memberID, alarm=alarm.alarm)
    return side.client.call("Range", key=b"\0", count_only=True).header.revision


def four_alike(both, play_one):
    """Each etcdctl must have the same result with each server."""
    both.own_ids = True
    got = {(side.label, client): play_one(client, side) for side in both.sides for client in ("official", "ours")}
    wanted = got["reference", "official"]
    for client, result in got.items():
        assert result == wanted, f"{client}: {result}, and not {wanted}"


# A separate process with one thread, because it forks.
TERMINAL = """
import fcntl, os, pty, struct, sys, termios
process, terminal = pty.fork()
if process == 0:
    # The size is set first, because the command reads it when it starts.
    fcntl.ioctl(0, termios.TIOCSWINSZ, struct.pack("HHHH", 24, int(sys.argv[1]), 0, 0))
    os.execv(sys.argv[2], sys.argv[2:])
while True:
    try:
        piece = os.read(terminal, 65536)
    except OSError:
        break
    if not piece:
        break
    sys.stdout.buffer.write(piece)
sys.exit(os.waitstatus_to_exitcode(os.waitpid(process, 0)[1]))
"""


def on_terminal(command, columns, side=None) -> str:
    """The output of a command on a new terminal."""
    done = subprocess.run(
        [sys.executable, "-c", TERMINAL, str(columns), *command], stdin=subprocess.DEVNULL, capture_output=True, timeout=PATIENCE,
        env=environment(side=side))
    assert done.returncode == 0, done
    return done.stdout.decode()
