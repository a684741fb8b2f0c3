"""A machine with one member: its unit, its data directory and its process."""

import dataclasses
import os
import pathlib
import shutil
import subprocess

from etcdtest.server import Server
from etcdtest.waiting import until

from .network import CLIENT_PORT, PEER_PORT, group_id, host, peer_url

FLAGS = ["--heartbeat-interval=100", "--election-timeout=500", "--unsafe-no-fsync", "--strict-reconfig-check=false"]
# These save processor time in upstream's programs, which run only for seconds.
GO_SETTINGS = {"GOMAXPROCS": "1", "GOGC": "800"}
_ZEROS = bytes(65_536)


@dataclasses.dataclass(frozen=True)
class Unit:
    """The flags that stay from one start to the next."""

    cluster: tuple[str, ...]
    token: str | None = None
    state: str = "new"
    forces: bool = False


def copy_data(source: pathlib.Path, target: pathlib.Path) -> None:
    shutil.rmtree(target, ignore_errors=True)
    if source.exists():
        shutil.copytree(source, target, copy_function=_copy_file)


def _copy_file(source: str, target: str) -> None:
    """A log segment has 64 MB, nearly all of them zeros at its end. To read those would take a fifth of a run's processor time."""
    if pathlib.Path(source).parent.name != "wal":
        shutil.copy2(source, target)
        return
    with open(source, "rb") as original, open(target, "wb") as copy:
        os.posix_fadvise(original.fileno(), 0, 0, os.POSIX_FADV_RANDOM)
        while (block := original.read(len(_ZEROS))) not in (b"", _ZEROS):
            copy.write(block)
        copy.truncate(os.path.getsize(source))
    shutil.copystat(source, target)


class Machine(Server):
    def __init__(self, program: pathlib.Path, name: str, folder: pathlib.Path):
        super().__init__(
            program, label=name, name=name, directory=folder / name, environment=GO_SETTINGS,
            host=host(name), ports=(CLIENT_PORT, PEER_PORT), security=False)
        self.directory.mkdir()
        self.prefix = ["setpriv", "--regid", group_id(name), "--clear-groups", "--pdeathsig", "KILL"]
        self.unit: Unit | None = None
        self.image_unit: Unit | None = None
        self.original_unit: Unit | None = None
        # The machine whose name and peer address it advertises.
        self.alias = name
        # Whether the operator wants the member to run. It may have exited all the same.
        self.is_on = False
        self.start_options: set[str] = set()

    @property
    def is_forced(self) -> bool:
        return self.unit.forces or "force" in self.start_options

    @property
    def is_on_loopback(self) -> bool:
        return "loopback" in self.start_options

    def has_ignored_force(self) -> bool:
        """Waits until our member has decided about --force-new-cluster."""
        until(lambda: "restarting local member" in self.log() or not self.running(), self.log_tail, pause=0.2)
        return "forcing restart member" not in self.log()

    def founding_flags(self) -> list[str]:
        cluster = ",".join(f"{name}={peer_url(name)}" for name in self.unit.cluster)
        token = [f"--initial-cluster-token={self.unit.token}"] if self.unit.token else []
        return [f"--initial-cluster={cluster}", f"--initial-advertise-peer-urls={peer_url(self.alias)}", *token]

    def arguments(self) -> list[str]:
        listen = f"http://127.0.0.1:{PEER_PORT}" if self.is_on_loopback else self.peer_url
        words = [
            *self.prefix, str(self.binary), f"--name={self.alias}", f"--data-dir={self.data}", f"--listen-peer-urls={listen}",
            f"--listen-client-urls={self.endpoint}", f"--advertise-client-urls={self.endpoint}", *FLAGS,
        ]
        if "bare" not in self.start_options:
            words += [*self.founding_flags(), f"--initial-cluster-state={self.unit.state}"]
        if self.is_forced:
            words.append("--force-new-cluster")
        return words

    def switch_on(self, options=()) -> None:
        self.start_options = set(options)
        self.is_on = True
        self.spawn()

    def switch_off(self) -> None:
        self.is_on = False
        self.kill()

    def wipe(self) -> None:
        self.switch_off()
        shutil.rmtree(self.data, ignore_errors=True)

    def save_image(self) -> None:
        copy_data(self.data, self.directory / "image")
        self.image_unit = self.unit

    def load_image(self) -> None:
        copy_data(self.directory / "image", self.data)
        self.unit = self.image_unit

    def save_original(self) -> None:
        copy_data(self.data, self.directory / "original")
        self.original_unit = self.unit

    def load_original(self) -> None:
        copy_data(self.directory / "original", self.data)
        self.unit = self.original_unit
        self.original_unit = None

    def restore(self, etcdutl: pathlib.Path, snapshot: pathlib.Path, bumps: bool) -> None:
        command = [etcdutl, "snapshot", "restore", snapshot, f"--name={self.alias}", f"--data-dir={self.data}", *self.founding_flags()]
        if bumps:
            command += ["--bump-revision=1000", "--mark-compacted"]
        done = subprocess.run(command, env=GO_SETTINGS, capture_output=True, text=True)
        assert done.returncode == 0, f"{etcdutl} does not restore {self.name}: {done.stderr}"
