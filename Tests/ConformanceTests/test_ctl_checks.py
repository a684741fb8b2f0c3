"""`check perf` and `check datascale` in full, ours and the official 3.5.1 against both servers: progress bars, criteria, results
and exit status. The figures differ between runs."""

import os
import re
import subprocess

import pytest

from etcdtest import ctl
from etcdtest.ctl import clean, on_terminal
from etcdtest.waiting import PATIENCE

pytestmark = pytest.mark.system

# These commands write under full load or for a minute, so all four run at the same time.

def checked(both, arguments, alone=()):
    """The output and exit status of all four. `alone`: flags that only one client at a time may use with a server."""
    both.own_ids = True
    running = {}
    for side in both.sides:
        clean(side)
        for client in ("official", "ours"):
            where = ["--endpoints", side.server.address, "--prefix", f"/{client}/", *arguments[2:]]
            more = alone if is_at_home(side.label, client) else ()
            running[side.label, client] = subprocess.Popen(
                [ctl.CLIENTS[client], *arguments[:2], *where, *more], stdout=subprocess.PIPE, stderr=subprocess.PIPE,
                env=ctl.environment({"ETCDCTL_COMMAND_TIMEOUT": "60s"}, side))
    results = {}
    for pair, process in running.items():
        out, err = (text.decode() for text in process.communicate(timeout=60 + PATIENCE))
        # The official client draws its bar in another thread, at any place among the lines.
        bars = re.findall(r"\r( \d+ / \d+ +\d+\.\d\d%(?: [\dhms]+)?)", out)
        lines = re.sub(r"\r \d+ / \d+ +\d+\.\d\d%( [\dhms]+)?", "", out).splitlines()
        results[pair] = {"exit": process.returncode, "bars": bars, "out": [line for line in lines if line], "err": err}
    for side in both.sides:
        assert side.client.call("Range", key=b"\0", range_end=b"\0", count_only=True).count == 0, "keys are left"
    return results


IN_THE_CLEAR = pytest.mark.skipif("SECURE" in os.environ, reason="the official check datascale reads the server's memory without TLS alone")
MEASURE = r"^(PASS: |FAIL: |)(Throughput|Slowest request|Stddev)"


def is_at_home(label, client):
    """True for our client with our server, and the official client with the official one."""
    return (label == "ours") == (client == "ours")


def plain_check(pair, line):
    """A line without its figures. The result of a criterion depends on the machine."""
    line = line.replace(f"/{pair[1]}/", "<prefix>")
    line = re.sub(MEASURE + r"[^\d]*[\d.]+", r"<verdict>: \2", line)
    if pair[1] == "official":
        # It prints a negative figure if the member returns more memory during the check than the check takes.
        line = line.replace("used : -", "used : ")
    return re.sub(r"(revision|used :) [\d.]+", r"\1 <n>", line)


def test_check_perf_to_its_end(both):
    """Bar, criteria, result and exit status; afterwards the store must be clean."""
    results = checked(both, ["check", "perf"], alone=["--auto-compact", "--auto-defrag"])
    lines = {pair: [plain_check(pair, line) for line in got["out"]] for pair, got in results.items()}
    for pair, got in results.items():
        verdicts = [match[1] for match in (re.match(MEASURE, line) for line in got["out"]) if match]
        assert len(verdicts) == 3, (pair, got)
        # etcd reports values that are too slow without the word FAIL.
        good = verdicts == ["PASS: "] * 3 and "FAIL: too many errors" not in got["out"]
        assert (got["exit"], got["out"][-1]) == ((0, "PASS") if good else (1, "FAIL")), (pair, got)
        address = both.sides[pair[0] == "ours"].server.address
        want = ["Compacting with revision <n>", "Compacted with revision <n>", f'Defragmenting "{address}"', f'Defragmented "{address}"']
        want = want if is_at_home(*pair) else []
        assert [line for line in lines[pair] if "revision" in line or "Defrag" in line] == want, (pair, got)
        assert "<verdict>: Throughput writes/s" in lines[pair] and "<verdict>: Stddevs" in lines[pair] and "<verdict>: Slowest requests" in lines[pair]
    for pair, got in results.items():
        assert got["bars"][0] == " 0 / 60    0.00%", (pair, got["bars"])
        # The official client may end before its bar is complete.
        assert pair[1] == "official" or re.fullmatch(r" 60 / 60  100.00% 1m\d+s", got["bars"][-1]), (pair, got["bars"])
        for bar in got["bars"][1:-1]:
            assert re.fullmatch(r" \d+ / 60 [ \d]{3}\d\.\d\d%( \d\dm\d\ds)?", bar), (pair, bar)
    # Five times a second on a machine that is not busy.
    assert 10 <= len(results["ours", "ours"]["bars"]) <= 400


@IN_THE_CLEAR
def test_check_datascale(both):
    results = checked(both, ["check", "datascale", "--load=s"])
    for pair, got in results.items():
        assert (got["exit"], got["err"]) == (0, ""), (pair, got)
        assert [plain_check(pair, line) for line in got["out"]] == [
            "Start data scale check for work load [10000 key-value pairs, 1024 bytes per key-value, 50 concurrent clients].",
            "PASS: Approximate system memory used : <n> MB."], (pair, got)
        assert got["bars"][0] == " 0 / 10000    0.00%", (pair, got["bars"])
        assert pair[1] == "official" or re.fullmatch(r" 10000 / 10000  100.00% [\dms]+", got["bars"][-1]), (pair, got["bars"])


@IN_THE_CLEAR
@pytest.mark.parametrize("columns", [80, 40, 20])
def test_the_bar_on_a_terminal_is_as_wide_as_it(both, columns):
    """The bar must be exactly that of the official client wherever both show the same count; the time left depends on the
    machine."""
    both.own_ids = True
    bars = {}
    for client in ("official", "ours"):
        clean(both.ours)
        text = on_terminal([str(ctl.CLIENTS[client]), "check", "datascale", "--endpoints", both.ours.server.address], columns, both.ours)
        lines = [re.sub(r" \d\dm\d\ds", "", line) for line in text.split("\r") if re.match(r" \d+ / 10000 ", line)]
        assert len(lines) >= 2, text
        assert all(len(line) <= columns + 1 or columns < 40 for line in lines), lines
        bars[client] = lines
    assert bars["ours"][0] == bars["official"][0]
    # The last line has the elapsed time; the official client may end before it draws that.
    shape = {client: re.sub(r"o+|\d+s", "", lines[-1].strip()) for client, lines in bars.items()}
    assert shape["ours"].startswith("10000 / 10000 ") and "100.00%" in shape["ours"], bars["ours"][-1]
    if "100.00%" in shape["official"]:
        assert shape["ours"] == shape["official"]
