"""Machines for the tests of the release: containers of systemd-nspawn that boot a minimal Debian, without Swift and without the checkout.

Each has its own overlay over .build/debian, which `Sources/Scripts/setup.sh debian` makes. Their network is a bridge in a namespace of its own,
with no way out.
"""

import contextlib
import os
import pathlib
import signal
import subprocess
import tempfile

from etcdtest import paths
from etcdtest.waiting import PATIENCE, until

SYSTEM = paths.BUILD / "debian/system"
DEBIANS_ETCD = paths.BUILD / "debian/etcd"
CGROUP = pathlib.Path("/sys/fs/cgroup")
# systemd tracks processes in the unified hierarchy, and on machines that still have the first version also in one of its own.
HIERARCHIES = [CGROUP] if (CGROUP / "cgroup.controllers").exists() else [path for path in (CGROUP / "unified", CGROUP / "systemd") if path.exists()]
ENVIRONMENT = {"PATH": "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", "HOME": "/root", "LANG": "C.UTF-8"}

BOOT = """
for group in $CGROUPS; do echo $$ >"$group/cgroup.procs"; done
mount -t tmpfs none /run
mount -t tmpfs none "$WORK"
cd "$WORK"
mkdir lower upper work root
mount --bind "$SYSTEM" lower
mount -t overlay overlay -o lowerdir=lower,upperdir=upper,workdir=work root
cp -r "$FILES"/. root/root
echo "$NAME" >root/etc/hostname
echo "127.0.0.1 localhost" >root/etc/hosts
: >root/etc/resolv.conf
ip link set lo up
ip link add eth0 type veth peer name "$NAME" netns "$SWITCH"
nsenter --target "$SWITCH" --net ip link set "$NAME" master switch up
ip address add "$ADDRESS/24" dev eth0
ip link set eth0 up
exec systemd-nspawn --quiet --directory=root --machine="$NAME" --register=no --keep-unit --console=passive --link-journal=no \
    --resolv-conf=off --timezone=off --boot
"""


class Machine:
    def __init__(self, name, address, switch, files):
        self.name = name
        self.work = pathlib.Path(tempfile.mkdtemp(prefix="etcd-machine-"))
        self.groups = [hierarchy / self.work.name for hierarchy in HIERARCHIES]
        for group in self.groups:
            group.mkdir()
        settings = {"NAME": name, "ADDRESS": address, "SWITCH": switch, "SYSTEM": SYSTEM, "FILES": files, "WORK": self.work,
                    "CGROUPS": " ".join(map(str, self.groups))}
        self.log = tempfile.TemporaryFile("w+")
        self.first = None
        self.process = subprocess.Popen(
            ["setpriv", "--pdeathsig=TERM", "unshare", "--mount", "--net", "sh", "-ec", BOOT],
            env=ENVIRONMENT | {key: str(value) for key, value in settings.items()}, stdin=subprocess.DEVNULL, stdout=self.log, stderr=self.log)

    def wait_for_boot(self):
        until(lambda: self.process.poll() is not None or self._find_systemd(), f"{self.name} starts systemd")
        self.log.seek(0)
        assert self.process.poll() is None, f"{self.name} does not boot: {self.log.read()}"
        until(lambda: self.attempt("systemctl is-system-running --wait").stdout.strip() in ("running", "degraded"), f"{self.name} has booted")

    def _find_systemd(self):
        for child in pathlib.Path(f"/proc/{self.process.pid}/task/{self.process.pid}/children").read_text().split():
            if pathlib.Path(f"/proc/{child}/comm").read_text() == "systemd\n":
                self.first = int(child)
        return self.first

    @property
    def home(self):
        """The administrator's home in the container, reached through the file system of its first process."""
        return pathlib.Path(f"/proc/{self.first}/root") / "root"

    def attempt(self, script):
        """Runs commands as root in root's home, up to the first that fails."""
        return subprocess.run(
            ["nsenter", f"--target={self.first}", "--all", "--root", "--wd", "bash", "-e", "-o", "pipefail", "-c", f"cd\n{script}"],
            env=ENVIRONMENT, stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=2 * PATIENCE)

    def run(self, script):
        done = self.attempt(script)
        assert done.returncode == 0, f"on {self.name}:\n{script}\n{done.stdout}{done.stderr}\n{self.journal()}"
        return done.stdout

    def journal(self):
        return self.attempt("journalctl --unit etcd --lines 30 --no-pager").stdout

    def close(self):
        if self.first is not None and self.process.poll() is None:
            # All processes of a container end with its first one.
            os.kill(self.first, signal.SIGKILL)
        else:
            self.process.terminate()
        self.process.wait(PATIENCE)
        self.log.close()
        self.work.rmdir()
        for group in self.groups:
            for folder, _, _ in os.walk(group, topdown=False):
                # An empty group that stays is harmless.
                with contextlib.suppress(OSError):
                    os.rmdir(folder)


@contextlib.contextmanager
def machines(count, files):
    """Boots m1, m2, … at 10.0.0.1, 10.0.0.2, …, each with a copy of the folder `files` in root's home, and gives them by name."""
    assert os.geteuid() == 0, "only root can start containers"
    assert SYSTEM.exists(), f"there is no {SYSTEM}: run `Sources/Scripts/setup.sh debian`"
    with contextlib.ExitStack() as stack:
        # It holds the namespace until its input ends.
        switch = stack.enter_context(subprocess.Popen(
            ["unshare", "--net", "sh", "-ec", "ip link add switch up type bridge; echo ready; exec cat"],
            env=ENVIRONMENT, stdin=subprocess.PIPE, stdout=subprocess.PIPE))
        assert switch.stdout.readline() == b"ready\n", "no network namespace with a bridge can be made here"
        booted = {}
        for number in range(1, count + 1):
            name = f"m{number}"
            booted[name] = stack.enter_context(contextlib.closing(Machine(name, f"10.0.0.{number}", switch.pid, files)))
        for machine in booted.values():
            machine.wait_for_boot()
        yield booted
