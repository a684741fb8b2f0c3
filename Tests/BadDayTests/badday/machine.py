"""A member with the machine that it runs on: its network namespace, its firewall and its disk."""

import contextlib
import enum
import pathlib
import shutil
import subprocess
import time

from etcdtest.server import Server
from etcdtest.topology import static_bootstrap

CLIENT_PORT, PEER_PORT = 2379, 2380


class Trouble(enum.Enum):
    DOWN = "is kept down"
    FROZEN = "is frozen"
    CUT = "has a firewall towards its peers"
    HIDDEN = "has a firewall towards its clients"
    FULL = "has a full disk"


class Machine(Server):
    """It also knows what the day has done to it, from which the rules tell what to expect of it."""

    def __init__(self, program: pathlib.Path, name: str, disk: pathlib.Path, is_official: bool) -> None:
        super().__init__(program, label=name, name=name, directory=disk.parent, ports=(CLIENT_PORT, PEER_PORT), security=False)
        self.is_official = is_official
        self.disk, self.data, self.log_path = disk, disk / "data", disk.parent / f"{name}.log"
        # In memory, so that it can be filled at once, and a build beside the test cannot stall it.
        disk.mkdir()
        subprocess.run(["mount", "-t", "tmpfs", "-o", "size=1g", "tmpfs", disk], check=True)
        self.data.mkdir(mode=0o700)
        self.initial_cluster, self.state = "", "new"
        # By the operation that causes each.
        self.troubles: dict[object, Trouble] = {}
        self.was_troubled = False
        # Its data is damaged, or is not that of a present member. It may end, and then an operator replaces it.
        self.is_spoiled = False
        # It belongs to an earlier cluster, so that no client of this one is sent to it.
        self.is_stray = False
        self.site = ""
        # Its site is lost, and the other one takes over.
        self.is_left_behind = False
        # How many kept folders it had when it last said that it is shut out.
        self.shut_out_with: int | None = None
        # It has been started, and the test has not ended it.
        self.should_run = False
        # When it was last started, afflicted or relieved, by the monotonic clock.
        self.changed_at = 0.0

    def __repr__(self) -> str:
        return f"{self.name} (official)" if self.is_official else self.name

    def founding_flags(self) -> list[str]:
        return static_bootstrap(self.initial_cluster, self.state, "bad-day")

    def has(self, *troubles: Trouble) -> bool:
        return any(trouble in troubles for trouble in list(self.troubles.values()))

    @property
    def is_healthy(self) -> bool:
        return self.running() and not (self.troubles or self.is_spoiled or self.is_apart or self.is_shut_out)

    @property
    def kept_folders(self) -> list[pathlib.Path]:
        """It makes one each time that it rejoins."""
        return sorted(self.data.glob("shut-out-*"))

    @property
    def is_shut_out(self) -> bool:
        return self.shut_out_with is not None and self.shut_out_with == len(self.kept_folders)

    @property
    def is_apart(self) -> bool:
        """It has shown no sign that it knows of the takeover, so it may still serve its own clients."""
        return self.is_left_behind and self.shut_out_with is None and not self.kept_folders

    def last_complaint(self, levels: tuple[str, ...] = ("warn", "error", "fatal")) -> str:
        complaints = [entry for entry in self.log_entries() if entry.get("level") in levels]
        return str(complaints[-1]) if complaints else self.log_tail(1)

    def afflict(self, cause: object, trouble: Trouble) -> None:
        self.troubles[cause] = trouble
        self.was_troubled, self.changed_at = True, time.monotonic()

    def relieve(self, cause: object) -> None:
        self.troubles.pop(cause, None)
        self.changed_at = time.monotonic()

    def boot(self) -> None:
        """Starts the member, unless it runs or an operation keeps it down."""
        if not self.running() and not self.has(Trouble.DOWN):
            # A new process is not frozen.
            self.troubles = {cause: trouble for cause, trouble in self.troubles.items() if trouble is not Trouble.FROZEN}
            self.spawn()
            self.should_run, self.changed_at = True, time.monotonic()

    def kill(self) -> None:
        self.should_run = False
        super().kill()

    def wipe(self) -> None:
        self.kill()
        shutil.rmtree(self.data)
        self.data.mkdir(mode=0o700)

    def firewall(self, action: str, rules: list[str]) -> None:
        """Appends (-A) or deletes (-D) rules of iptables, all in one step."""
        text = "".join(f"{line}\n" for line in ("*filter", *(f"{action} {rule}" for rule in rules), "COMMIT"))
        subprocess.run([*self.prefix, "iptables-restore", "--noflush"], input=text, text=True, check=True)

    def fill_disk(self, bytes_left: int) -> None:
        """Shrinks the disk first, so that little memory is needed to fill it."""
        self._resize(str(shutil.disk_usage(self.disk).used + (8 << 20)))
        with open(self.disk / "ballast", "ab", buffering=0) as file, contextlib.suppress(OSError):
            file.write(bytes(max(0, shutil.disk_usage(self.disk).free - bytes_left)))

    def free_disk(self) -> None:
        self._resize("1g")

    def _resize(self, size: str) -> None:
        subprocess.run(["mount", "-o", f"remount,size={size}", self.disk], check=True)
