"""The Debian package, installed on minimal machines by the manual's commands. `make test-dist` adds Tests/DistTests, which take longer."""

import os

import pytest

import debian
import installation
import machines_guide
from etcdtest import paths

pytestmark = pytest.mark.skipif(os.geteuid() != 0 and "PACKAGES" not in os.environ, reason="only root can start containers")


def test_the_package_runs_a_cluster_by_the_manual(tmp_path):
    with debian.machines(4, installation.packages(tmp_path / "release", "--only=deb")) as machines:
        installation.install(machines.values(), "Debian package")
        first = machines["m1"]
        assert first.attempt("command -v swift").returncode != 0
        assert first.run("systemctl show etcd --property ActiveState; test ! -e /var/lib/etcd") == "ActiveState=inactive\n"
        installation.run_a_cluster(machines)


def test_no_source_makes_the_compiler_store_the_length_of_its_path():
    """`withoutActuallyEscaping` does, unless the line before it names another place."""
    for path in (paths.ROOT / "Sources").rglob("*.swift"):
        lines = path.read_text().splitlines()
        for before, line in zip(lines, lines[1:], strict=False):
            assert "withoutActuallyEscaping(" not in line or "#sourceLocation(file:" in before, path


@pytest.mark.bounded(1200)
def test_a_cluster_that_init_founds_lives_through_the_guide(tmp_path):
    with debian.machines(4, installation.packages(tmp_path / "release", "--only=deb")) as machines:
        installation.install(machines.values(), "Debian package")
        machines_guide.live_through({name: installation.Terminal(name, machine) for name, machine in machines.items()})
