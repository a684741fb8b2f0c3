"""Waiting for events. No test depends on sleeping for a fixed time, and none fails because a machine is slow."""

import select
import time
from collections.abc import Callable

# The limit for anything that should happen at once. Only a failing run waits so long.
PATIENCE = 90.0


def until(condition, what: str | Callable[[], str], deadline=PATIENCE, pause=0.05):
    """Repeats `condition` until it returns something true, and returns that. The error of the last attempt is reported."""
    end = time.monotonic() + deadline
    last = None
    while True:
        try:
            if found := condition():
                return found
            last = None
        except Exception as error:
            last = error
        if time.monotonic() > end:
            raise AssertionError(f"not within {deadline:.0f} s: {what() if callable(what) else what}") from last
        time.sleep(pause)


def throughout(seconds: float, condition, what: str | Callable[[], str], pause=0.05) -> None:
    """For what must not happen, so that there is no event to wait for. A slow machine can only hide a fault, and not make one up."""
    end = time.monotonic() + seconds
    while time.monotonic() < end:
        assert condition(), f"not throughout {seconds:g} s: {what() if callable(what) else what}"
        time.sleep(pause)


def is_readable(file, within: float) -> bool:
    """Unlike `select`, it takes descriptors above 1023."""
    waiter = select.poll()
    waiter.register(file, select.POLLIN)
    return bool(waiter.poll(within * 1000))
