"""Makes the disk of one running member slow. The programs are linked statically, so strace delays their syncs from outside."""

import contextlib
import pathlib
import shutil
import subprocess
from collections.abc import Iterator

import pytest

from etcdtest.server import Server
from etcdtest.waiting import until


@contextlib.contextmanager
def delayed_syncs(member: Server, seconds: float) -> Iterator[None]:
    """A sync that still waits at the end goes on at once."""
    if not shutil.which("strace"):
        pytest.skip("no strace here")
    injection = ["-e", "trace=fdatasync", "-e", f"inject=fdatasync:delay_enter={int(seconds * 1e6)}"]
    command = ["strace", "-fqq", "-o", "/dev/null", *injection, "-p", str(member.process.pid)]

    def is_traced() -> bool:
        return all("TracerPid:\t0\n" not in status.read_text() for status in pathlib.Path(f"/proc/{member.process.pid}/task").glob("*/status"))

    with subprocess.Popen(command, stderr=subprocess.PIPE, text=True) as tracer:
        try:
            until(lambda: tracer.poll() is not None or is_traced(), f"strace has attached to {member.label}")
            if tracer.poll() is not None:
                pytest.skip(f"strace may not attach here: {tracer.communicate()[1].strip()}")
            yield
        finally:
            tracer.terminate()
