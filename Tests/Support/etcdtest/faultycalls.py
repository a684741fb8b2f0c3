"""Fails the n-th system call that changes or syncs a file below a folder, counted over all threads of a program.

A failed call is not carried out. Stores to mapped memory are no calls, and so never fail."""

import contextlib
import ctypes
import dataclasses
import errno
import fcntl
import functools
import mmap
import os
import pathlib
import re
import select
import signal
import socket
import struct
import subprocess
import threading
import uuid

WRITES = frozenset({"write", "pwrite64", "writev", "pwritev", "pwritev2"})
SYNCS = frozenset({"fsync", "fdatasync", "syncfs", "msync"})
# The positions of the descriptor and of the path that name the changed file. A path is relative to the descriptor.
_PLACES = {
    **dict.fromkeys([*WRITES, *SYNCS, "sync_file_range", "ftruncate", "fallocate", "fchmod", "fchown", "sendfile"], (0, None)),
    **dict.fromkeys(["copy_file_range", "splice"], (2, None)),
    **dict.fromkeys(["open", "creat", "truncate", "unlink", "mkdir", "rmdir", "chmod", "chown", "lchown"], (None, 0)),
    **dict.fromkeys(["rename", "link", "symlink"], (None, 1)),
    **dict.fromkeys(["openat", "unlinkat", "mkdirat", "fchmodat", "fchownat"], (0, 1)),
    **dict.fromkeys(["renameat", "renameat2", "linkat"], (2, 3)),
    "symlinkat": (1, 2),
}
_OPEN_FLAGS = {"open": 1, "openat": 2}
_NOTIF_RECV, _NOTIF_SEND, _CONTINUE = 0xC0502100, 0xC0182101, 1
_AT_FDCWD, _PIDFD_GETFD = -100, 438


@dataclasses.dataclass(frozen=True)
class Fault:
    """Only `calls` are counted. A short write writes half of its bytes; its `error` is then that of the next write to the file."""

    name: str
    calls: frozenset[str] = frozenset(_PLACES)
    error: int = 0
    is_short: bool = False
    kills: bool = False
    cuts_power: bool = False


FAULTS = [
    Fault("EIO", error=errno.EIO),
    Fault("ENOSPC", error=errno.ENOSPC),
    Fault("short", WRITES, is_short=True),
    Fault("torn", WRITES, is_short=True, error=errno.ENOSPC),
    Fault("kill", kills=True),
    # What a power cut leaves changes with each sync.
    Fault("power", SYNCS, kills=True, cuts_power=True),
    # Only a later power cut shows that a failed sync was forgotten.
    Fault("unsynced", SYNCS, error=errno.EIO, cuts_power=True),
]


def build_launcher(folder: pathlib.Path) -> pathlib.Path:
    subprocess.run(["clang", "-o", folder / "intercept", pathlib.Path(__file__).with_name("intercept.c")], check=True)
    return folder / "intercept"


@functools.cache
def _names() -> dict[int, str]:
    """The calls that this processor has, by their numbers."""
    resolve = ctypes.CDLL("libseccomp.so.2").seccomp_syscall_resolve_name
    return {number: name for name in _PLACES if (number := resolve(name.encode())) >= 0}


def _memory(thread: int, address: int, count: int) -> bytes:
    with open(f"/proc/{thread}/mem", "rb", buffering=0) as memory:
        return os.pread(memory.fileno(), count, address)


def _process(thread: int) -> int:
    return int(re.search(r"Tgid:\s*(\d+)", pathlib.Path(f"/proc/{thread}/status").read_text())[1])


def _path(thread: int, call: str, arguments: list[int]) -> str:
    if call == "msync":
        maps = re.findall(r"^(\w+)-(\w+) [^/\n]*(/.*)$", pathlib.Path(f"/proc/{thread}/maps").read_text(), re.MULTILINE)
        return next((path for start, end, path in maps if int(start, 16) <= arguments[0] < int(end, 16)), "")
    descriptor_at, path_at = _PLACES[call]
    descriptor = _AT_FDCWD if descriptor_at is None else ctypes.c_int(arguments[descriptor_at]).value
    base = os.readlink(f"/proc/{thread}/" + ("cwd" if descriptor == _AT_FDCWD else f"fd/{descriptor}"))
    if path_at is None:
        return base
    return os.path.normpath(os.path.join(base, os.fsdecode(_memory(thread, arguments[path_at], 4096).partition(b"\0")[0])))


def _write_half(thread: int, call: str, arguments: list[int]) -> int:
    """Writes through the program's own open file, so that its offset moves."""
    descriptor, address, count, offset = arguments[:4]
    pieces = struct.iter_unpack("QQ", _memory(thread, address, 16 * count)) if "writev" in call else [(address, count)]
    data = b"".join(_memory(thread, *piece) for piece in pieces)
    with contextlib.ExitStack() as stack:
        stack.callback(os.close, process := os.pidfd_open(_process(thread)))
        file = ctypes.CDLL(None, use_errno=True).syscall(_PIDFD_GETFD, process, descriptor, 0)
        assert file >= 0, f"pidfd_getfd: {os.strerror(ctypes.get_errno())}"
        stack.callback(os.close, file)
        # Direct I/O takes only whole blocks from aligned memory.
        unit = 4096 if fcntl.fcntl(file, fcntl.F_GETFL) & os.O_DIRECT else 1
        if not (data := data[:max(len(data) // 2 // unit, 1) * unit]):
            return 0
        aligned = stack.enter_context(mmap.mmap(-1, len(data)))
        aligned.write(data)
        return os.pwrite(file, aligned, offset) if call.startswith("p") else os.write(file, aligned)


class Injector:
    """Answers, in a thread of its own, the calls of the programs that run behind `prefix`. It counts while `is_armed`. Number 0 fails nothing."""

    def __init__(self, launcher: pathlib.Path, folder: pathlib.Path, fault: Fault, number: int):
        self.folder, self.fault, self.number = folder.resolve(), fault, number
        self.is_armed = False
        self.counted: list[str] = []
        # The failed call with its file, and the process that made it.
        self.failed: str | None = None
        self.victim: int | None = None
        self._torn = self._error = None
        name = f"etcd-test-calls-{uuid.uuid4()}"
        self._socket = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
        self._socket.bind("\0" + name)
        calls = [f"{code}:{_OPEN_FLAGS.get(call, -1)}" for code, call in _names().items() if call in fault.calls]
        self._prefix = [str(launcher), name, *calls, "--"]
        self._thread = threading.Thread(target=self._serve, daemon=True)

    @property
    def prefix(self) -> list[str]:
        return [] if self.failed else self._prefix

    def __enter__(self) -> "Injector":
        self._thread.start()
        return self

    def __exit__(self, *_) -> None:
        self._socket.sendto(b"end", self._socket.getsockname())
        self._thread.join()
        self._socket.close()
        if self._error:
            raise self._error

    def _serve(self) -> None:
        waiter = select.poll()
        waiter.register(self._socket, select.POLLIN)
        with contextlib.ExitStack() as stack:
            while True:
                for ready, events in waiter.poll():
                    if ready == self._socket.fileno():
                        if not (listeners := socket.recv_fds(self._socket, 8, 1)[1]):
                            return
                        stack.callback(os.close, listeners[0])
                        waiter.register(listeners[0], select.POLLIN)
                    elif events & select.POLLIN:
                        # The calling thread may end at any moment.
                        with contextlib.suppress(FileNotFoundError, InterruptedError):
                            self._answer(ready)
                    elif events & select.POLLHUP:
                        waiter.unregister(ready)

    def _answer(self, listener: int) -> None:
        fcntl.ioctl(listener, _NOTIF_RECV, notice := bytearray(80))
        identity, thread, _, code, _, _, *arguments = struct.unpack("QIIiIQ6Q", notice)
        result = None
        try:
            result = self._decide(thread, _names()[code], arguments)
        except (FileNotFoundError, ProcessLookupError):
            pass
        except Exception as error:
            self._error = error
        answer = (0, 0, _CONTINUE) if result is None else (max(result, 0), min(result, 0), 0)
        fcntl.ioctl(listener, _NOTIF_SEND, struct.pack("QqiI", identity, *answer))

    def _decide(self, thread: int, call: str, arguments: list[int]) -> int | None:
        """The call's result, with an error as a negative number. None lets the call run."""
        if not self.is_armed or self.failed and not self._torn:
            return None
        path = _path(thread, call, arguments)
        if path == self._torn:
            self._torn = None
            return -self.fault.error
        if self.failed or not f"{path}/".startswith(f"{self.folder}/"):
            return None
        self.counted.append(call)
        if len(self.counted) != self.number:
            return None
        self.victim = _process(thread)
        self.failed = f"{call} {os.path.relpath(path, self.folder)}"
        if self.fault.kills:
            os.kill(self.victim, signal.SIGKILL)
            return -errno.EIO
        if self.fault.is_short:
            self._torn = path if self.fault.error else None
            return _write_half(thread, call, arguments)
        return -self.fault.error


class WindowsRenames(Injector):
    """As on Windows and SMB shares, a program cannot rename a directory while it has a file open in it."""

    def __init__(self, folder: pathlib.Path):
        super().__init__(build_launcher(folder), folder, Fault("busy", frozenset({"rename", "renameat", "renameat2"})), 0)

    def _decide(self, thread: int, call: str, arguments: list[int]) -> int | None:
        # `_path` looks at the place of the target.
        source = _path(thread, call, arguments[:1] * 2 if call == "rename" else arguments[:2] * 2)
        files = map(os.path.realpath, pathlib.Path(f"/proc/{thread}/fd").iterdir())
        return -errno.EACCES if any(file.startswith(os.path.realpath(source) + "/") for file in files) else None
