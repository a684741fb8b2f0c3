"""The common parts of all tests: the programs under test, and the pair of servers to which requests are sent.

With `SECURE=1` all servers speak TLS and demand certificates of their clients, and that pair has authentication on."""

import dataclasses
import os
import pathlib
import re
import signal

import pytest

from etcdtest import paths
from etcdtest.certificates import Authority, Security
from etcdtest.cluster import Cluster
from etcdtest.logs import unexpected_warnings
from etcdtest.pair import SEED, Pair
from etcdtest.server import Server
from etcdtest.through import reason_to_skip


def pytest_report_header():
    return [f"ours: {paths.OURS}", f"reference: {paths.REFERENCE}", f"random cases: SEED={SEED}"]


def pytest_configure(config):
    # With -n, files run in processes of their own, which have to draw the same cases.
    os.environ["SEED"] = str(SEED)
    # A shell that runs the suite in the background makes it ignore interrupts, and the programs that tests interrupt would
    # inherit that.
    if signal.getsignal(signal.SIGINT) == signal.SIG_IGN:
        signal.signal(signal.SIGINT, signal.default_int_handler)
    for program in (paths.OURS, paths.REFERENCE):
        if not pathlib.Path(program).exists():
            raise pytest.UsageError(f"{program} does not exist; run `make release setup`, or after `make test` set ETCD_PROGRAMS=.build/debug")


def pytest_collection_modifyitems(items):
    for item in items:
        if reason := reason_to_skip(item.nodeid):
            item.add_marker(pytest.mark.skip(reason=reason))


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_makereport(item, call):
    outcome = yield
    report = outcome.get_result()
    setattr(item, "report_" + report.when, report)
    if report.failed:
        report.sections.append(("repeat with", f"SEED={SEED}"))


def pytest_terminal_summary(terminalreporter):
    terminalreporter.write_line(f"random cases: SEED={SEED}")


@pytest.fixture(scope="session", autouse=True)
def _security():
    """That of all servers which are made without one of their own."""
    if not os.environ.get("SECURE"):
        yield None
        return
    authority = Authority()
    Server.default_security = Security(authority, authority.issue("member"), client=authority.issue("user"))
    yield Server.default_security
    Server.default_security = None
    authority.close()


@pytest.fixture(scope="session")
def nameless(_security):
    """`_security` for clients without a certificate. The name in one would be taken for a user."""
    return _security and dataclasses.replace(_security, client=None)


@pytest.fixture(scope="session")
def as_root(_security):
    """`_security` for clients that are administrators: the name in their certificate is `root`."""
    return _security and dataclasses.replace(_security, client=_security.authority.issue("root"))


@pytest.fixture(scope="session")
def _shared_pair(as_root):
    pair = Pair(security=as_root, as_root=as_root is not None)
    yield pair
    pair.close()


@pytest.fixture
def both(_shared_pair, request):
    """The two servers, empty. A failed test may leave them different, so the next test gets new ones. No fault is injected into them, so
    a test fails if ours logs an unexpected warning."""
    _shared_pair.clean()
    server = _shared_pair.ours.server
    earlier = len(server.log_entries())
    yield _shared_pair
    warnings = unexpected_warnings(server.log_entries()[earlier:]) if server.log_path.exists() else []
    report = getattr(request.node, "report_call", None)
    if report is not None and report.failed or _shared_pair.own_ids:
        _shared_pair.close()
    elif _shared_pair.sides:
        try:
            _shared_pair.same_hash()
        except BaseException:
            _shared_pair.close()
            raise
    assert not warnings, "a healthy member has logged warnings"


@pytest.fixture
def clusters(request):
    """Founds clusters that end with the test. If a test fails, the members' logs are kept under .build/failed."""
    made = []

    def found(*kinds, start=True, **options):
        cluster = Cluster(kinds, **options)
        made.append(cluster)
        return cluster.start() if start else cluster
    yield found
    reports = [getattr(request.node, "report_" + when, None) for when in ("setup", "call")]
    failed = any(report is not None and report.failed for report in reports)
    for number, cluster in enumerate(made):
        if failed:
            print(f"cluster {number}:\n{cluster.tails()}")
        kept = paths.BUILD / "failed" / re.sub(r"[^\w.-]+", "-", request.node.name) / str(number)
        cluster.close(keep_logs=kept if failed else None)
