"""Compiles the C programs of this folder into .build/bench, and runs the two that inject delays."""

import argparse
import contextlib
import fcntl
import functools
import pathlib
import socket
import statistics
import subprocess
import sys
import tempfile
import threading
import time
from collections.abc import Iterator

from etcdtest import paths
from etcdtest.server import free_port

FOLDER = pathlib.Path(__file__).resolve().parent
OUTPUT = paths.BUILD / "bench"
FLAGS = ["-std=gnu17", "-D_GNU_SOURCE", "-O2", "-Wall", "-Wextra", "-Wno-unused-parameter", "-Werror", "-pthread"]
PROBES = 31
SYNC_PROBE = f"""
import os, statistics, tempfile, time
with tempfile.TemporaryFile() as file:
    took = []
    for _ in range({PROBES}):
        began = time.perf_counter()
        os.pwrite(file.fileno(), bytes(4096), 0)
        os.fdatasync(file.fileno())
        took.append(time.perf_counter() - began)
print(statistics.median(took) * 1000)
"""


class Failed(Exception):
    """A measurement could not be made."""


def positive(kind: type):
    def number(text: str):
        if not kind(text) > 0:
            raise argparse.ArgumentTypeError(f"{text} must be more than 0")
        return kind(text)
    return number


@functools.cache
def program(name: str) -> str:
    sources = [*sorted(FOLDER.glob(f"{name}*.c")), FOLDER / "net.c"]
    built = OUTPUT / name
    OUTPUT.mkdir(parents=True, exist_ok=True)
    with open(OUTPUT / ".lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not built.exists() or built.stat().st_mtime < max(source.stat().st_mtime for source in [*sources, *FOLDER.glob("*.h")]):
            subprocess.run(["cc", *FLAGS, "-o", built, *sources, "-Wl,--as-needed", "-lnghttp2", "-lssl", "-lcrypto", "-lm"], check=True)
    return str(built)


@contextlib.contextmanager
def started(command: list, **options) -> Iterator[subprocess.Popen]:
    with subprocess.Popen([str(word) for word in command], **options) as process:
        try:
            yield process
        finally:
            process.kill()


@contextlib.contextmanager
def ready(command: list) -> Iterator[subprocess.Popen]:
    """Runs a program that prints "ready" once it listens."""
    with tempfile.TemporaryFile("w+") as errors, started(command, stdout=subprocess.PIPE, stderr=errors, text=True) as process:
        if process.stdout.readline() != "ready\n":
            errors.seek(0)
            raise Failed(errors.read().strip())
        yield process


def slow_sync(delay_ms: float) -> list[str]:
    """What goes before a command so that its syncs take so much longer."""
    return [program("slow_sync"), f"{delay_ms * 1000:.0f}"] if delay_ms else []


def relay(targets: dict[int, int], round_trip_ms: float = 0, bytes_per_second: int = 0) -> contextlib.AbstractContextManager:
    """Passes connections from each port on to its target."""
    return ready([program("relay"), f"{round_trip_ms * 500:.0f}", bytes_per_second, *(port for pair in targets.items() for port in pair)])


def sync_ms(delay_ms: float) -> float:
    """The median time to write and sync one block with this delay."""
    return float(subprocess.run([*slow_sync(delay_ms), sys.executable, "-c", SYNC_PROBE], stdout=subprocess.PIPE, check=True).stdout)


def round_trip_ms(delay_ms: float) -> float:
    """The median time for one byte to come back, through the relay if there is a delay."""
    def echo():
        with listener.accept()[0] as connection:
            while byte := connection.recv(1):
                connection.send(byte)

    target = free_port()
    port = free_port() if delay_ms else target
    with socket.create_server(("127.0.0.1", target)) as listener, relay({port: target}, delay_ms) if delay_ms else contextlib.nullcontext():
        threading.Thread(target=echo, daemon=True).start()
        took = []
        with socket.create_connection(("127.0.0.1", port)) as connection:
            for _ in range(PROBES):
                began = time.perf_counter()
                connection.send(b"?")
                connection.recv(1)
                took.append(time.perf_counter() - began)
    return statistics.median(took) * 1000
