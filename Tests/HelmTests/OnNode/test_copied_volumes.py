"""Volumes that are restored into another namespace, as Velero does, while the original cluster keeps running."""

import json
import subprocess

import pytest
from chart import CHART

from installation import QUICK, SMALL, Installation

PASSWORD = {"auth.rbac.rootPassword": "example"}


@pytest.fixture
def copy():
    installation = Installation()
    yield installation
    print(installation.diagnosis())
    installation.close()


@pytest.mark.parametrize("copied", [(0, 1, 2), (1,)], ids=["all", "one"])
def test_copied_volumes_become_an_independent_cluster(etcd, copy, copied):
    # The pods without an image only bind the claims.
    copy.helm("install", "etcd", CHART, values=SMALL | QUICK | PASSWORD | {"image.tag": "missing", "image.pullPolicy": "Never"})
    etcd.install(PASSWORD)
    copy.until(lambda: all(map(copy.volume, range(3))), "the claims are bound")
    copy.uninstall()
    with etcd.client.paused():
        etcd.check()
        copy.client.acknowledged = list(etcd.client.acknowledged)
        for number in copied:
            subprocess.run(["cp", "--archive", etcd.volume(number) / "data", copy.volume(number)], check=True)
    copy.helm("install", "etcd", CHART, values=SMALL | QUICK | PASSWORD)
    if len(copied) == 1:
        copy.await_event(0, "most are missing")
        copy.upgrade({"recovery.lostCluster": copy.name})
    copy.until(copy.is_rolled_out, "the copy is ready")
    with copy.client.paused():
        copy.connect()
        copy.check()
    copy.settle()
    assert copy.peer_schemes() == ["https"] * 3
    assert copy.name.split("-")[0] != etcd.name.split("-")[0]
    assert etcd.namespace not in json.dumps(copy.client.call("cluster/member/list", {}))
    for number in range(3):
        assert etcd.namespace not in copy.kubectl("logs", f"etcd-{number}")
    etcd.settle()
