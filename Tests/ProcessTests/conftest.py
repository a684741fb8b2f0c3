"""Our member alone, as a real process with its own directory, and a time limit for every test of this folder."""

import collections
import os
import pathlib
import signal
import sys
import zlib

import pytest

import dockerengine
from etcdtest import paths
from etcdtest.cluster import KIND
from etcdtest.partition import Network, Unavailable
from etcdtest.rpc import Client
from etcdtest.server import Server

# A test may take a helper from a test in another folder.
sys.path += [str(folder) for folder in sorted(pathlib.Path(__file__).parent.glob("[A-Z]*"))]

BOUND_SECONDS = 300
# Of .build/log/times/process.tsv.
LONGEST = {
    "test_docker.py", "test_docker_stories.py", "test_docker_compat.py", "test_compose_page.py", "test_drawn_commands.py", "test_stories.py",
    "test_manual.py", "test_damaged_database.py", "test_histories.py", "test_takeover.py", "test_mixed_cluster.py",
}


def pytest_configure(config):
    config.addinivalue_line("markers", f"bounded(seconds): the test fails after so many seconds instead of {BOUND_SECONDS}")
    config.addinivalue_line("markers", "all_advice: a slower test of advice, which is selected only with ALL_ADVICE=1")


def position(item):
    """A fixed shuffle mixes the files that compute, such as those with containers or a browser, with the files that wait.

    The longest files begin in the first half, so that none of them is left over at the end."""
    shuffled = zlib.crc32(item.path.name.encode())
    return shuffled // 2 if item.path.name in LONGEST else shuffled


def pytest_collection_modifyitems(config, items):
    """Files run side by side, in this order."""
    items.sort(key=position)
    if os.environ.get("ALL_ADVICE") != "1":
        config.hook.pytest_deselected(items=[item for item in items if item.get_closest_marker("all_advice")])
        items[:] = [item for item in items if not item.get_closest_marker("all_advice")]


def pytest_terminal_summary(terminalreporter):
    """Prints how many calls the tests in Disk have failed."""
    counts = collections.defaultdict(collections.Counter)
    for report in terminalreporter.getreports("passed") + terminalreporter.getreports("failed"):
        if failed := dict(getattr(report, "user_properties", ())).get("failed calls"):
            counts[failed[0]].update(failed[1])
    for scenario, faults in sorted(counts.items()) if os.environ.get("SWEEP") else ():
        terminalreporter.write_line(f"calls made to fail in {scenario}: {faults.total()} {dict(sorted(faults.items()))}")


class TookTooLong(BaseException):
    """Not an `Exception`, so that a test that expects errors does not catch it."""


@pytest.fixture(autouse=True)
def _bounded(request):
    marker = request.node.get_closest_marker("bounded")
    seconds = marker.args[0] if marker else BOUND_SECONDS

    def late(*_):
        raise TookTooLong(f"not done after {seconds} s")

    previous = signal.signal(signal.SIGALRM, late)
    signal.alarm(seconds)
    yield
    signal.alarm(0)
    signal.signal(signal.SIGALRM, previous)


@pytest.fixture
def stopped():
    """A member that the test configures and starts itself."""
    with Server(paths.OURS, label="ours") as server:
        yield server


@pytest.fixture
def member(stopped):
    """A started member, which ends with the test."""
    return stopped.start()


@pytest.fixture
def client(member):
    client = Client(member.address)
    yield client
    client.close()


@pytest.fixture
def three(clusters):
    return clusters(KIND, KIND, KIND)


@pytest.fixture
def parted(clusters):
    """A cluster of three and the network between its members."""
    try:
        network = Network(3)
    except Unavailable as reason:
        pytest.skip(f"no network namespaces here: {reason}")
    cluster = clusters(KIND, KIND, KIND, start=False)
    network.inhabit(cluster.members)
    cluster.start()
    yield cluster, network
    for member in cluster.members:
        member.close()
    network.close()


@pytest.fixture(scope="session")
def _shared_engine():
    """One for each pytest process. Files that run at the same time cannot share an engine, because they publish the same ports."""
    try:
        engine = dockerengine.Engine()
    except dockerengine.Unavailable as reason:
        pytest.skip(f"no Docker engine here: {reason}")
    try:
        engine.build("etcd-swift:latest")
        engine.build_names()
        yield engine
    finally:
        engine.close()


@pytest.fixture(scope="module")
def engine(_shared_engine):
    """An empty Docker engine with the images that the compose files need."""
    images = _shared_engine.images()
    yield _shared_engine
    _shared_engine.reset(images)
