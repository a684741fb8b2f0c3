"""The Debian package, installed on minimal machines by the manual's commands. `make test-dist` adds Tests/DistTests, which take longer."""

import os

import pytest

import debian
import installation

pytestmark = pytest.mark.skipif(os.geteuid() != 0 and "PACKAGES" not in os.environ, reason="only root can start containers")


def test_the_package_runs_a_cluster_by_the_manual(tmp_path):
    with debian.machines(4, installation.packages(tmp_path / "release", "--only=deb")) as machines:
        installation.install(machines.values(), "Debian package")
        first = machines["m1"]
        assert first.attempt("command -v swift").returncode != 0
        assert first.run("systemctl show etcd --property ActiveState; test ! -e /var/lib/etcd") == "ActiveState=inactive\n"
        installation.run_a_cluster(machines)
