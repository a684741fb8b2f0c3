"""Machines that `etcd-admin init` and `join` set up. Each is a loopback address of its own, a data directory and a working folder."""

import contextlib
import json
import os
import pathlib
import shutil
import signal
import subprocess

from . import paths
from .server import free_port
from .waiting import PATIENCE, until


class Machine:
    def __init__(self, site: "Machines", name: str, address: str):
        self.name, self.address, self.programs, self.folder = name, address, site.programs, site.folder
        self.data, self.log_path = site.folder / name, site.folder / f"{name}.log"
        self.process: subprocess.Popen | None = None
        # Goes before each command, to run it in a network namespace.
        self.prefix: list[str] = []
        self.variables = {"PATH": os.environ["PATH"], "ETCD_DATA_DIR": str(self.data), "ETCD_JOIN_WHEN_ADDED": "true", "ETCD_BCRYPT_COST": "4"}

    def begin(self, program: str, *arguments, **variables: str) -> subprocess.Popen:
        return subprocess.Popen(
            [*self.prefix, self.programs / program, *map(str, arguments)], cwd=self.folder, env=self.variables | variables, text=True,
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.PIPE)

    def run(self, program: str, *arguments, code: int | None = 0, text: str = "", **variables: str) -> subprocess.CompletedProcess:
        return finish(self.begin(program, *arguments, **variables), code, text)

    def admin(self, *arguments, **options) -> subprocess.CompletedProcess:
        return self.run("etcd-admin", *arguments, **options)

    def ctl(self, *arguments) -> str:
        """Repeats the command until the cluster is ready for it."""
        return until(lambda: self.run("etcdctl", *arguments), self.log).stdout.strip()

    def accepts(self, *arguments) -> bool:
        return self.run("etcdctl", "--command-timeout=1s", "--dial-timeout=1s", *arguments, code=None).returncode == 0

    def as_client(self, *arguments, at: str = "", cacert="ca.pem", code: int | None = 0, program="etcdctl") -> subprocess.CompletedProcess:
        """Calls this member without the machine's credentials. `at` is another host or port."""
        where = [f"--endpoints=https://{at or self.address + ':2379'}", f"--cacert={cacert}", f"--dial-timeout={20 if code == 0 else 2}s"]
        limit = [] if code == 0 else ["--command-timeout=2s"]
        return self.run(program, *where, *limit, *arguments, code=code, ETCD_DATA_DIR="/nonexistent")

    @property
    def root_login(self) -> str:
        return "--user=root:" + (self.folder / "root.password").read_text().strip()

    def value(self, key: str) -> str:
        return self.ctl("get", key, "--print-value-only")

    def members(self) -> list[dict]:
        return json.loads(self.ctl("member", "list", "-w", "json"))["members"]

    def voters(self) -> list[str]:
        return sorted(one["name"] for one in self.members() if one.get("clientURLs") and not one.get("isLearner"))

    def cluster(self) -> str:
        return f"{json.loads(self.ctl('endpoint', 'status', '-w', 'json'))[0]['Status']['header']['cluster_id']:x}"

    def invite(self, other: "Machine", *flags: str) -> str:
        printing = [] if self.programs == paths.EARLIER.parent else ["--print"]
        return self.admin("invite", other.name, other.address, *printing, *flags).stdout

    def join(self, invitation: str, *flags: str, code: int | None = 0) -> subprocess.CompletedProcess:
        return self.admin("join", "-", *flags, text=invitation, code=code)

    @property
    def is_running(self) -> bool:
        return self.process is not None and self.process.poll() is None

    def start(self) -> "Machine":
        """Does nothing if the member runs."""
        if not self.is_running:
            with self.log_path.open("a") as log:
                command = [*self.prefix, self.programs / "etcd"]
                self.process = subprocess.Popen(command, env=self.variables, stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        return self

    def send(self, number: int) -> None:
        if self.process:
            self.process.send_signal(number)

    def stop(self, number: int = signal.SIGKILL) -> None:
        self.send(number)
        if self.process:
            self.process.wait(PATIENCE)

    def lose(self, part: str = "") -> None:
        """Stops the member, and deletes this part of its data directory."""
        self.stop()
        shutil.rmtree(self.data / part, ignore_errors=True)

    def log(self) -> str:
        return self.log_path.read_text() if self.log_path.exists() else ""

    def await_line(self, text: str) -> None:
        until(lambda: text in self.log(), self.log)


def finish(process: subprocess.Popen, code: int | None = 0, text: str = "") -> subprocess.CompletedProcess:
    try:
        output, errors = process.communicate(text, timeout=PATIENCE)
    finally:
        process.kill()
    done = subprocess.CompletedProcess(process.args, process.returncode, output, errors)
    assert code in (None, done.returncode), done
    return done


class Machines(contextlib.ExitStack):
    """The members' ports are fixed, so a reserved port number makes the addresses unique among the tests."""

    def __init__(self, folder: pathlib.Path, programs: pathlib.Path = paths.OURS.parent, network: str = ""):
        super().__init__()
        self.folder, self.programs = folder, programs
        self.network = network or "127.{}.{}".format(*divmod(free_port(), 256))

    def machine(self, number: int) -> Machine:
        made = Machine(self, f"m{number}", f"{self.network}.{number}")
        self.callback(made.stop)
        return made

    def found(self, count: int, *flags: str) -> list[Machine]:
        """Returns when all are voters. The key `key` has the value `first`."""
        first, *others = machines = [self.machine(number + 1) for number in range(count)]
        first.admin("init", first.name, first.address, *flags)
        first.start().ctl("put", "key", "first")
        for other in others:
            other.join(first.invite(other))
            other.start()
        await_voters(*machines)
        # A stopped machine knows the others' names from this file, which its member updates a moment later.
        files = [machine.data / "credentials/members" for machine in machines]
        until(lambda: all(f"{machine.name}: " in file.read_text() for file in files for machine in machines), first.log)
        return machines


def await_voters(*machines: Machine) -> None:
    names = sorted(machine.name for machine in machines)
    for machine in machines:
        until(lambda machine=machine: machine.voters() == names, machine.log)
