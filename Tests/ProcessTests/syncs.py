"""Slow disks in tests, which are skipped where strace may not attach."""

import contextlib
from collections.abc import Iterator

import pytest

from etcdtest import slowdisk
from etcdtest.server import Server


@contextlib.contextmanager
def delayed_syncs(member: Server, seconds: float) -> Iterator[None]:
    """A sync that still waits at the end goes on at once."""
    try:
        with slowdisk.slow_syncs([member], seconds):
            yield
    except slowdisk.Unavailable as reason:
        pytest.skip(f"strace may not attach here: {reason}")
