"""The pytest plugin of .ci/run-tests.py. It fails tests that skip without permission, and records failures and the times of each test file."""

import collections
import json
import os
import pathlib

import pytest

from allowed_skips import complaint_about_skip
from cpu_time import tree_seconds

# By test file. A worker of xdist sends its counts to the main process when it exits.
cpu_seconds = collections.Counter()
CPU_BEFORE_FILE = pytest.StashKey[float]()


def pytest_addoption(parser):
    parser.addoption("--strict-skips", action="store_true", help="fail a skipped test unless Tests/allowed-skips.tsv lists its reason")
    parser.addoption("--file-times", type=pathlib.Path, help="write the elapsed time and the CPU time of each test file to this file")
    parser.addoption("--failures", type=pathlib.Path, help="write the IDs of the failed tests to this file")
    parser.addoption("--only-failures", action="store_true", help="run only the tests that the file of --failures lists")


def fail_unlisted_skip(report, config):
    is_skip = report.skipped and not hasattr(report, "wasxfail")
    if is_skip and config.getoption("strict_skips") and (complaint := complaint_about_skip(report.longrepr[2])):
        report.outcome = "failed"
        report.longrepr = complaint
    return report


@pytest.hookimpl(wrapper=True, tryfirst=True)
def pytest_runtest_makereport(item):
    return fail_unlisted_skip((yield), item.config)


@pytest.hookimpl(wrapper=True, tryfirst=True)
def pytest_make_collect_report(collector):
    return fail_unlisted_skip((yield), collector.config)


def pytest_collection_modifyitems(config, items):
    if not config.getoption("only_failures"):
        return
    failed = set(json.loads(config.getoption("failures").read_text(encoding="utf-8")))
    # If a test has been renamed, or its file could not be imported, everything in that file runs.
    whole_files = {name.partition("::")[0] for name in failed - {item.nodeid for item in items}}
    items[:] = [item for item in items if item.nodeid in failed or item.nodeid.partition("::")[0] in whole_files]


@pytest.hookimpl(wrapper=True)
def pytest_runtest_protocol(item, nextitem):
    stash = item.config.stash
    if CPU_BEFORE_FILE not in stash:
        stash[CPU_BEFORE_FILE] = tree_seconds(os.getpid())
    result = yield
    if nextitem is None or nextitem.path != item.path:
        cpu_seconds[item.nodeid.partition("::")[0]] += tree_seconds(os.getpid()) - stash[CPU_BEFORE_FILE]
        del stash[CPU_BEFORE_FILE]
    return result


def pytest_sessionfinish(session):
    if hasattr(session.config, "workeroutput"):
        session.config.workeroutput["cpu_seconds"] = dict(cpu_seconds)


@pytest.hookimpl(optionalhook=True)
def pytest_testnodedown(node):
    # A worker that has crashed has no output.
    cpu_seconds.update(getattr(node, "workeroutput", {}).get("cpu_seconds", {}))


def write(file, text):
    if file:
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(text, encoding="utf-8")


def pytest_terminal_summary(terminalreporter, config):
    is_worker = hasattr(config, "workerinput")
    if is_worker:
        return
    reports = [report for group in terminalreporter.stats.values() for report in group if hasattr(report, "outcome")]
    write(config.getoption("failures"), json.dumps(sorted({report.nodeid for report in reports if report.failed})))
    if config.getoption("only_failures"):
        return
    seconds = collections.Counter()
    for report in reports:
        seconds[report.fspath] += getattr(report, "duration", 0)
    rows = [f"{time:.1f}\t{cpu_seconds[file]:.1f}\t{file}\n" for file, time in seconds.most_common()]
    write(config.getoption("file_times"), "".join(["seconds\tCPU seconds\tfile\n", *rows]))
