"""Holds Ctrl-C back during steps that must not be left half done."""

import contextlib
import signal
from collections.abc import Iterator

SIGNALS: tuple[signal.Signals, ...] = (signal.SIGINT, signal.SIGTERM, signal.SIGHUP)
_received: list[int] = []


def _note(number: int, _: object) -> None:
    _received.append(number)


def is_held() -> bool:
    """Programs that are started meanwhile must not get the terminal's signals either."""
    return any(signal.getsignal(number) is _note for number in SIGNALS)


def is_pending() -> bool:
    return bool(_received)


@contextlib.contextmanager
def held() -> Iterator[None]:
    """An interruption takes effect at the end of the outermost `with`."""
    earlier = {number: signal.signal(number, _note) for number in SIGNALS if signal.getsignal(number) != signal.SIG_IGN}
    try:
        yield
    finally:
        for number, handler in earlier.items():
            signal.signal(number, handler)
    if is_pending() and not is_held():
        raise KeyboardInterrupt
