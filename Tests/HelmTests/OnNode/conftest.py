"""These tests run inside the node that run.sh starts."""

import os

import pytest

from installation import Installation


def pytest_configure():
    if not os.environ.get("ON_ONE_NODE"):
        raise pytest.UsageError("these tests change the cluster that kubectl reaches: run them with Tests/HelmTests/OnNode/run.sh")


@pytest.fixture
def etcd():
    installation = Installation()
    yield installation
    print(installation.diagnosis())
    installation.close()


@pytest.fixture(params=["helm3", "helm"])
def each_helm(request, etcd):
    etcd.helm_folder = request.param
