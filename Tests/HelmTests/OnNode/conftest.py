"""These tests run on the control plane of the cluster that run.sh starts."""

import os

import pytest
from nodes import Nodes

from installation import Installation


def pytest_configure(config):
    config.addinivalue_line("markers", "alone: is timed or uses `nodes`, so no other test may run at the same time")
    if not os.environ.get("ON_ONE_NODE"):
        raise pytest.UsageError("these tests change the cluster that kubectl reaches: run them with Tests/HelmTests/OnNode/run.sh")


@pytest.hookimpl(tryfirst=True)
def pytest_collection_modifyitems(items):
    for item in items:
        causes_faults = "nodes" in item.fixturenames
        if causes_faults or item.get_closest_marker("timed"):
            item.add_marker("alone")
    # After a long outage, Kubernetes' components can take a minute to reconnect, which would distort a timed test.
    items.sort(key=lambda item: item.get_closest_marker("timed") is None)


@pytest.fixture
def nodes():
    assert "PYTEST_XDIST_WORKER" not in os.environ, "node faults would affect the tests that run in parallel"
    cluster = Nodes()
    cluster.await_no_pods()
    yield cluster
    cluster.repair()


@pytest.fixture
def etcd():
    installation = Installation()
    yield installation
    print(installation.diagnosis())
    installation.close()


@pytest.fixture(params=["helm3", "helm"])
def each_helm(request, etcd):
    etcd.helm_folder = request.param
