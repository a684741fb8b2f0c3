"""Runs programs as a user would at a terminal: each command is printed on standard error before it runs.

What the user has to know ends the program as a sentence, by `sys.exit(text)`. A command that fails has said why itself, and ends the
program with its status.
"""

import contextlib
import signal
import subprocess
import sys
import time
from collections.abc import Callable

import interruption


def say(text: str) -> None:
    print(text, flush=True)


def show(command) -> None:
    print("+", *command, file=sys.stderr, flush=True)


def run(command, *, shown=None, check=True, **options) -> subprocess.CompletedProcess:
    """`shown` is what is printed if the user would write the command in another way."""
    show(shown or command)
    return quietly(command, check=check, **options)


def quietly(command, *, check=False, **options) -> subprocess.CompletedProcess:
    sys.stdout.flush()
    done = subprocess.run(list(map(str, command)), text=True, start_new_session=interruption.is_held(), **options)
    # Ctrl-C has reached the child before it had a session of its own, and so before the program began.
    if interruption.is_held() and done.returncode == -signal.SIGINT:
        return quietly(command, check=check, **options)
    if check and done.returncode != 0:
        sys.exit(done.returncode)
    return done


def output(command, **options) -> str | None:
    """What the command prints; None if it fails."""
    done = quietly(command, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, **options)
    return done.stdout if done.returncode == 0 else None


def wait(seconds: float, condition, otherwise: str | Callable[[], str]):
    """Repeats the condition until it is true; ends the program with the text `otherwise` if that takes too long."""
    end = time.monotonic() + seconds
    while True:
        # A file or an answer may not be complete yet.
        with contextlib.suppress(OSError, ValueError, KeyError):
            if found := condition():
                return found
        if time.monotonic() > end:
            sys.exit(otherwise() if callable(otherwise) else otherwise)
        time.sleep(0.1)
