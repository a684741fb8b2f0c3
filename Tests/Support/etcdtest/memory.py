"""What a process takes of the memory while a test does something."""

import contextlib
import threading


@contextlib.contextmanager
def sampled_memory(server):
    """A list of its KiB without pages of files, which grows meanwhile."""
    peak, done = [server.anonymous_kib()], threading.Event()

    def sample():
        while not done.wait(0.002):
            peak.append(server.anonymous_kib())

    sampler = threading.Thread(target=sample)
    sampler.start()
    try:
        yield peak
    finally:
        done.set()
        sampler.join()


@contextlib.contextmanager
def little_memory(server):
    """The server takes less than 64 MiB more meanwhile."""
    with sampled_memory(server) as peak:
        yield
    before = peak[0]
    assert max(peak) - before < 64 << 10, f"{before} KiB before, {max(peak)} KiB at most"
