"""What the machine itself needs for the parts of a request: the limits beside which `bench.py` shows every figure."""

import contextlib
import hashlib
import os
import pathlib
import socket
import statistics
import subprocess
import sys
import tempfile
import time

# About what a request, its answer and an event have on the wire.
MESSAGE_BYTES = 128
# A busy server reads and writes so many in one piece.
MESSAGES_TOGETHER = 100
ECHO = "import socket, sys\nend = socket.socket(fileno=int(sys.argv[1]))\nwhile data := end.recv(4096): end.sendall(data)"
BARE_MEMBER = pathlib.Path(__file__).with_name("bare_member.py")


def measure() -> dict:
    send_us, receive_us = message_us()
    puts = {f"put_{members}_us": min(bare_put_us(members, manner) for manner in ("polls", "sleeps")) for members in (1, 3)}
    return puts | {"sync_us": sync_us(), "trip_us": round_trip_us(), "send_us": send_us, "receive_us": receive_us}


def sync_us() -> float:
    """The disk's part of a put: `fdatasync` after 4 KiB, on the disk of the data directories."""
    with tempfile.NamedTemporaryFile(prefix="etcd-bench-") as file:
        def write():
            os.pwrite(file.fileno(), b"x" * 4096, 0)
            os.fdatasync(file.fileno())
        return median_us(write, 1000)


def bare_put_us(members: int, manner: str) -> float:
    """What a client waits for members that do nothing but sync. That is more than a sync and a round trip together: processors fall asleep while
    the disk works, and the syncs of several members queue up on one disk."""
    with contextlib.ExitStack() as stack:
        def start(followers: list[socket.socket]) -> socket.socket:
            file = stack.enter_context(tempfile.NamedTemporaryFile(prefix="etcd-bench-"))
            here, there = connected()
            ends = [end.fileno() for end in (there, *followers)]
            stack.enter_context(subprocess.Popen([sys.executable, BARE_MEMBER, file.name, manner, *map(str, ends)], pass_fds=ends))
            for end in (there, *followers):
                end.close()
            return stack.enter_context(here)
        return asking_us(start([start([]) for _ in range(members - 1)]), 2000)


def round_trip_us() -> float:
    """From one process to another and back, over the loopback interface."""
    here, there = connected()
    with here, there, subprocess.Popen([sys.executable, "-c", ECHO, str(there.fileno())], pass_fds=[there.fileno()]) as echo:
        there.close()
        took = asking_us(here, 5000)
        here.close()
        echo.wait()
    return took


def asking_us(end: socket.socket, times: int) -> float:
    def ask():
        end.sendall(b"x" * MESSAGE_BYTES)
        if not end.recv(4096):
            raise ConnectionError("the process that was to answer has ended")
    # The first answer waits for the start of the process.
    ask()
    return median_us(ask, times)


def message_us() -> tuple[float, float]:
    """Processor time for one message that is sent with others, and for one that is received."""
    here, there = connected()
    block, rounds, spent = b"x" * MESSAGE_BYTES * MESSAGES_TOGETHER, 5000, [0.0, 0.0]
    with here, there:
        for _ in range(rounds):
            began = time.thread_time()
            here.sendall(block)
            sent = time.thread_time()
            there.recv(len(block), socket.MSG_WAITALL)
            spent[0] += sent - began
            spent[1] += time.thread_time() - sent
    return spent[0] * 1e6 / rounds / MESSAGES_TOGETHER, spent[1] * 1e6 / rounds / MESSAGES_TOGETHER


def copy_seconds(file: pathlib.Path) -> float:
    """Copies a file and syncs the copy."""
    copy = file.with_suffix(".copy")
    began = time.monotonic()
    subprocess.run(["cp", str(file), str(copy)], check=True)
    subprocess.run(["sync", str(copy)], check=True)
    took = time.monotonic() - began
    copy.unlink()
    return took


def digest_seconds(file: pathlib.Path) -> float:
    """The SHA-256 of a file that is in memory. A snapshot ends with it, and processors cannot share that work."""
    began = time.monotonic()
    with open(file, "rb", buffering=0) as stream:
        hashlib.file_digest(stream, "sha256")
    return time.monotonic() - began


def read_seconds(place: pathlib.Path) -> float:
    """Reads a file, or all files below a folder. After that the kernel has them in memory if there is room."""
    began, buffer = time.monotonic(), bytearray(1 << 20)
    for path in files(place):
        with open(path, "rb", buffering=0) as file:
            while file.readinto(buffer):
                pass
    return time.monotonic() - began


def forget(place: pathlib.Path) -> None:
    """Has the kernel drop these files from its memory."""
    os.sync()
    for path in files(place):
        with open(path, "rb") as file:
            os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)


def files(place: pathlib.Path) -> list[pathlib.Path]:
    return [path for path in [place, *place.rglob("*")] if path.is_file()]


def median_us(action, times: int) -> float:
    took = []
    for _ in range(times):
        began = time.perf_counter()
        action()
        took.append(time.perf_counter() - began)
    return statistics.median(took) * 1e6


def connected() -> tuple[socket.socket, socket.socket]:
    with socket.create_server(("127.0.0.1", 0)) as server:
        ends = socket.create_connection(server.getsockname()), server.accept()[0]
    for end in ends:
        end.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    return ends


if __name__ == "__main__":
    print(", ".join(f"{name} {figure:.3f}" for name, figure in measure().items()))
