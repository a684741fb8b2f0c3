"""`etcdctl` starts and answers in under 10 ms (it is a static executable without a runtime to start). It runs many times, because
a busy machine makes single runs slow: the fastest run shows what it needs, and the processor time hardly depends on the load."""

import os
import statistics
import subprocess
import time

import pytest

from etcdtest import ctl
from etcdtest.waiting import PATIENCE

RUNS = 60
MOST_SECONDS = 0.010


def measured(client, side):
    """The shortest time from the start of a `get` to its end, and the median of the processor time, in seconds."""
    command = [str(ctl.CLIENTS[client]), "get", "k", "--endpoints", side.server.address]
    environment = ctl.environment(side=side)
    spans, used = [], []
    with open(os.devnull, "wb") as nowhere:
        for _ in range(RUNS):
            began = time.perf_counter()
            process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=nowhere, env=environment)
            _, status, usage = os.wait4(process.pid, 0)
            spans.append(time.perf_counter() - began)
            process.returncode = os.waitstatus_to_exitcode(status)
            assert process.returncode == 0
            used.append(usage.ru_utime + usage.ru_stime)
    return min(spans), statistics.median(used)


@pytest.mark.system
def test_etcdctl_starts_and_answers_in_under_10_ms(both):
    if both.ours.server.security:
        pytest.skip("the bound is for a connection in the clear, without a login")
    both.put(b"k", b"v")
    measurements = {client: measured(client, both.ours) for client in ("official", "ours")}
    # On a saturated machine, no run of a round may get a processor at once, and page faults cost more processor time.
    end = time.monotonic() + PATIENCE
    while max(measurements["ours"]) >= MOST_SECONDS and time.monotonic() < end:
        measurements["ours"] = measured("ours", both.ours)
    figures = {client: "best {:.1f} ms, processor {:.1f} ms".format(best * 1e3, used * 1e3) for client, (best, used) in measurements.items()}
    print(figures)
    assert max(measurements["ours"]) < MOST_SECONDS, figures
    assert measurements["ours"][0] < measurements["official"][0], figures
