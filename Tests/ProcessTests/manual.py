"""Types the commands of the manual on the machines that it describes. Needs root.

In a page, `m1,m2$ COMMAND` runs on m1 and then on m2. The indented lines below it are what it prints, where `…` stands for any text; without such
lines it may print anything. Each machine is a shell in namespaces of its own, so that the page's addresses, ports and paths are used as they
stand. All share one working directory, which spares copying files between them. `systemctl` and `journalctl` are the scripts of the folder `machine`.
"""

import contextlib
import dataclasses
import pathlib
import re
import shlex
import shutil
import subprocess
import tempfile
from collections.abc import Mapping
from typing import Protocol

from etcdtest import paths
from etcdtest.waiting import PATIENCE, is_readable, until

DOCS = paths.ROOT / "docs"
# By file name, which is unique among the folders.
PAGES = {page.name: page for page in sorted(DOCS.rglob("*.md"))}
ADDRESSES = {"m1": "10.0.0.1", "m2": "10.0.0.2", "m3": "10.0.0.3", "m4": "10.0.0.4", "m5": "10.0.0.5", "m6": "10.0.0.6", "ops": "10.0.0.9"}
PROGRAMS = ["etcd", "etcdctl", "etcdutl", "etcd-admin", "etcd-backup", "etcd-discovery", "etcd-proxy", "etcd-confd", "etcd-metad"]
PROMPT = r"(?:m\d|ops)(?:,(?:m\d|ops))*"
# These ask a cluster or a service that may not be ready yet, and an operator would try them again.
REPEATABLE = re.compile(r"\b(etcdctl|curl|journalctl|etcd-backup list|tail)\b")


@dataclasses.dataclass(frozen=True)
class Command:
    machines: list[str]
    text: str
    shown: str

    def accepts(self, printed: str) -> bool:
        return not self.shown or re.fullmatch(re.escape(self.shown).replace("…", ".*"), printed.strip(), re.S) is not None


def commands(text: str) -> list[Command]:
    found = re.findall(rf"^ {{4}}({PROMPT})\$ ((?:.*\\\n)*.*)\n((?: {{4}}(?!{PROMPT}\$ ).*\n)*)", text, re.M)
    return [Command(machines.split(","), command, re.sub(r"(?m)^ {4}", "", shown).strip()) for machines, command, shown in found]


def procedures() -> dict[str, list[Command]]:
    """The sections that have commands for the machines, by file name and anchor."""
    found = {}
    for page in PAGES.values():
        for heading, body in re.findall(r"^#+ (.*)\n((?:(?!#+ ).*\n)*)", page.read_text(), re.M):
            if typed := commands(body):
                found[f"{page.name}#{re.sub(r'[^a-z0-9_ -]', '', heading.lower()).replace(' ', '-')}"] = typed
    return found


class Terminal(Protocol):
    """Where the commands with one prompt are typed. It keeps its variables from one to the next."""

    name: str

    def run(self, command: str) -> tuple[int, str]: ...

    def journal(self) -> str: ...


class Machine:
    """Its shell is the first process of a PID namespace: all that it has started ends with it."""

    def __init__(self, name: str, folder: pathlib.Path) -> None:
        self.name, self.folder, self.typed, self.is_busy = name, folder / name, 0, False
        for path in ("etc/default", "var/lib/etcd", "var/backups", "var/log", "run", "tmp"):
            (self.folder / path).mkdir(parents=True)
        shutil.copytree(pathlib.Path(__file__).with_name("machine"), self.folder / "bin")
        shutil.copytree("/etc/alternatives", self.folder / "etc/alternatives", symlinks=True)
        for program in PROGRAMS:
            (self.folder / "bin" / program).symlink_to(f"/srv/new/{program}")
        for file, text in {
            "passwd": "root:x:0:0::/srv:/bin/sh\netcd:x:990:990::/var/lib/etcd:/bin/false\n", "group": "root:x:0:\netcd:x:990:\n",
            "hosts": "127.0.0.1 localhost\n", "resolv.conf": "", "default/etcd": "",
        }.items():
            (self.folder / "etc" / file).write_text(text)
        # A loaded machine may take longer than the tools' default timeouts.
        variables = {"PATH": "/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", "ETCDCTL_COMMAND_TIMEOUT": "20s", "ETCDCTL_DIAL_TIMEOUT": "20s"}
        self.shell = subprocess.Popen(
            ["unshare", "--net", "--mount", "--uts", "--pid", "--fork", "--kill-child", "bash", "--norc", "-o", "pipefail"],
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, cwd=self.folder, env=variables, umask=0o022)

    def boot(self) -> None:
        # The programs first: the later mounts may hide them, and this folder.
        mounts = [(str(paths.OURS.with_name(program)), f"../shared/new/{program}") for program in PROGRAMS]
        mounts += [(str(paths.REFERENCE), "../shared/go/etcd")]
        mounts += [("../shared", "/srv"), ("bin", "/usr/local/bin"), *((path, f"/{path}") for path in ("etc", "var", "run", "tmp"))]
        steps = ["chmod -R a+rX etc var bin", "(cd .. && chmod -R a+rX shared)", "chown 990:990 var/lib/etcd"]
        steps += [shlex.join(["mount", "-n", "--no-canonicalize", "--rbind", source, target]) for source, target in mounts]
        steps += [f"hostname {self.name}", "ip link set lo up", "cd /srv"]
        assert self._status(" && ".join(steps)) == 0, f"{self.name} could not be set up"

    def _status(self, line: str) -> int:
        assert self.shell.stdin and self.shell.stdout
        self.is_busy = True
        print(f"{line}; echo $?", file=self.shell.stdin, flush=True)
        assert is_readable(self.shell.stdout, PATIENCE), f"on {self.name} this does not end: {line}"
        self.is_busy = False
        return int(self.shell.stdout.readline())

    def run(self, command: str) -> tuple[int, str]:
        """The exit status, and both outputs."""
        self.typed += 1
        status = self._status(f"{{ {command}\n}} </dev/null >/run/output-{self.typed} 2>&1")
        return status, (self.folder / f"run/output-{self.typed}").read_text(errors="replace")

    def journal(self) -> str:
        path = self.folder / "var/log/journal"
        return "\n".join(path.read_text().splitlines()[-12:]) if path.exists() else ""

    def close(self) -> None:
        """The shell ends with its input, and `unshare` when all processes of the machine have."""
        if self.is_busy:
            self.shell.kill()
        self.shell.communicate()


class Site(contextlib.ExitStack):
    """The machines, on a network from which nothing else can be reached. `new` holds our programs, and `go` the official etcd."""

    def __init__(self) -> None:
        super().__init__()
        self.folder = pathlib.Path(self.enter_context(tempfile.TemporaryDirectory(prefix="etcd-manual-", ignore_cleanup_errors=True)))
        self.machines: dict[str, Machine] = {}

    def boot(self) -> None:
        for path in (*(f"new/{program}" for program in PROGRAMS), "go/etcd"):
            (self.folder / "shared" / path).parent.mkdir(parents=True, exist_ok=True)
            (self.folder / "shared" / path).touch()
        for name in ADDRESSES:
            self.machines[name] = Machine(name, self.folder)
            self.callback(self.machines[name].close)
            self.machines[name].boot()
        self.follow("ops$ ip link add switch type bridge && ip link set switch up")
        for name, address in ADDRESSES.items():
            link = ["ip", "link", "add", name, "type", "veth", "peer", "name", "eth0", "netns", str(self.machines[name].shell.pid)]
            subprocess.run(["nsenter", f"--net=/proc/{self.machines['ops'].shell.pid}/ns/net", *link], check=True)
            self.follow(f"ops$ ip link set {name} master switch up", f"{name}$ ip address add {address}/24 dev eth0 && ip link set eth0 up")

    def follow(self, *steps: str) -> None:
        follow(self.machines, *steps)


def follow(machines: Mapping[str, Terminal | None], *steps: str) -> None:
    """A step is a section of a page, or commands as a page has them, without the indentation. A machine that is None is left out."""
    present = [machine for machine in machines.values() if machine]
    for step in steps:
        typed = commands(re.sub(r"(?m)^", "    ", step) + "\n") if "$ " in step else procedures()[step]
        assert typed, step
        for command in typed:
            for name in command.machines:
                if machine := machines[name]:
                    _type(machine, command, present)


def _type(machine: Terminal, command: Command, machines: list[Terminal]) -> None:
    attempts = []

    def works() -> bool:
        status, printed = machine.run(command.text)
        attempts.append(f"status {status}:\n{printed}")
        return status == 0 and command.accepts(printed)

    def report() -> str:
        journals = "".join(f"\n--- {one.name}\n{one.journal()}" for one in machines)
        return f"{machine.name}$ {command.text}\n{command.shown}\n--- first {attempts[0]}\n--- last {attempts[-1]}{journals}"

    if works():
        return
    assert REPEATABLE.search(command.text), report()
    until(works, report, pause=0.2)
