"""What the kernel knows and does for a measurement: counters of CPU and disk, the page cache, free space and memory limits."""

import contextlib
import mmap
import os
import pathlib
import shutil
import tempfile
import time
from collections.abc import Iterator

import generator
import tools

SECTOR_BYTES = 512
CGROUPS = pathlib.Path("/sys/fs/cgroup")


def counters(pids: list[int], folder: pathlib.Path) -> dict[str, float]:
    """Sums over the processes. The device's counters include all other programs, and are missing if `folder` is not on a block device."""
    found = {f"cpu_s {number}": generator.cpu_ns(pid) / 1e9 for number, pid in enumerate(pids)}
    found["cpu_s"] = sum(found.values())
    accounts = [dict(line.split(": ") for line in pathlib.Path(f"/proc/{pid}/io").read_text().splitlines()) for pid in pids]
    found |= {f"process_{name}": sum(int(account[name]) for account in accounts) for name in ("read_bytes", "write_bytes")}
    device = folder.stat().st_dev
    with contextlib.suppress(FileNotFoundError):
        fields = pathlib.Path(f"/sys/dev/block/{os.major(device)}:{os.minor(device)}/stat").read_text().split()
        found["device_write_bytes"] = int(fields[6]) * SECTOR_BYTES
    return found


def files(folder: pathlib.Path) -> list[pathlib.Path]:
    return [path for path in folder.rglob("*") if path.is_file()]


def database_bytes(data: pathlib.Path) -> int:
    """All files of a data directory but its log."""
    total = 0
    for path in files(data):
        with contextlib.suppress(FileNotFoundError):
            total += 0 if "wal" in path.relative_to(data).parts else path.stat().st_size
    return total


def drop_from_cache(folder: pathlib.Path) -> None:
    for path in files(folder):
        with path.open("rb") as file:
            # Dirty pages would stay.
            os.fsync(file.fileno())
            os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)


def need_space(wanted: float, purpose: str) -> None:
    folder = tempfile.gettempdir()
    if (free := shutil.disk_usage(folder).free) < wanted:
        raise tools.Failed(f"{purpose} needs {wanted / 1e9:.1f} GB, and {folder} has {free / 1e9:.1f} GB free; TMPDIR selects another folder")


def disk_speeds(folder: pathlib.Path, size: float) -> dict[str, float]:
    """Sequential writes and reads of about `size` bytes past the page cache, in MB/s."""
    need_space(size, "measuring the disk")
    with mmap.mmap(-1, 8 << 20) as block, tempfile.NamedTemporaryFile(dir=folder) as named:
        block.write(os.urandom(len(block)))
        offsets = range(0, int(size), len(block))
        with open(os.open(named.name, os.O_RDWR | os.O_DIRECT), "r+b", buffering=0) as file:
            began = time.monotonic()
            megabytes = sum(os.pwrite(file.fileno(), block, offset) for offset in offsets) / 1e6
            os.fdatasync(file.fileno())
            written = time.monotonic()
            for offset in offsets:
                os.preadv(file.fileno(), [block], offset)
            return {"disk write": megabytes / (written - began), "disk read": megabytes / (time.monotonic() - written)}


def _memory_hierarchy() -> tuple[pathlib.Path, str]:
    """The nearest cgroup whose children can have a memory limit, and the file of that limit."""
    own = dict(line.split(":", 2)[1:] for line in pathlib.Path("/proc/self/cgroup").read_text().splitlines())
    if "memory" in own:
        # A container sees its own cgroup as the root.
        folder = CGROUPS / "memory" / own["memory"].lstrip("/")
        return folder if folder.is_dir() else CGROUPS / "memory", "memory.limit_in_bytes"
    folder = CGROUPS / own.get("", "").lstrip("/")
    for parent in (folder, *folder.parents):
        controllers = parent / "cgroup.subtree_control"
        if controllers.exists() and "memory" in controllers.read_text().split():
            return parent, "memory.max"
    raise tools.Failed(f"--memory-gigabytes needs the memory controller, which no cgroup in {CGROUPS} gives to its children")


@contextlib.contextmanager
def memory_limit(limit_bytes: int) -> Iterator[list[str]]:
    """Makes a cgroup, and yields what goes before a command so that it runs there. The limit includes the page cache."""
    parent, limit = _memory_hierarchy()
    group = pathlib.Path(tempfile.mkdtemp(prefix="etcd-bench-", dir=parent))
    try:
        (group / limit).write_text(str(limit_bytes))
        yield ["sh", "-c", 'echo $$ >"$0" && exec "$@"', str(group / "cgroup.procs")]
    finally:
        group.rmdir()
