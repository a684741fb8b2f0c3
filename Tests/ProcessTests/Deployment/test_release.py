"""The Debian package, installed on minimal machines by the manual's commands. `make test-dist` adds Tests/DistTests, which take longer."""

import os
import shutil

import pytest

import debian
import installation
import machines_guide
import manual
from etcdtest import paths
from etcdtest.waiting import until

pytestmark = pytest.mark.skipif(os.geteuid() != 0 and "PACKAGES" not in os.environ, reason="only root can start containers")


@pytest.fixture(scope="module")
def release(tmp_path_factory):
    return installation.packages(tmp_path_factory.mktemp("packages") / "release", "--only=deb")


def test_the_package_runs_a_cluster_by_the_manual(release):
    with debian.machines(4, release) as machines:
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
def test_a_cluster_that_init_founds_lives_through_the_guide(release):
    with debian.machines(4, release) as machines:
        installation.install(machines.values(), "Debian package")
        machines_guide.live_through({name: installation.Terminal(name, machine) for name, machine in machines.items()})


@pytest.mark.bounded(600)
def test_a_cluster_with_the_manuals_certificates_and_logins_is_adopted(release):
    with debian.machines(3, release) as machines:
        installation.install(machines.values(), "Debian package")
        installation.start_three_members(machines)
        create, *install = manual.procedures()["security.md#make-certificates"]
        machines["m1"].run(create.text)
        for name in ("m2", "m3"):
            shutil.copytree(machines["m1"].home / "certificates", machines[name].home / "certificates")
        installation.follow(
            machines, *(f"m1,m2,m3$ {command.text}" for command in install), "security.md#tls-for-clients", "security.md#tls-between-members",
            "security.md#users-and-roles", "m1,m2,m3$ unset ${!ETCD*} && cp certificates/ca-key.pem .")
        machines_guide.adopt({name: installation.Terminal(name, machine) for name, machine in machines.items()}, "world")


def test_one_command_schedules_backups_that_restore_finds(release):
    with debian.machines(1, release) as machines:
        installation.install(machines.values(), "Debian package")
        first = machines["m1"]
        terminals = {"m1": installation.Terminal("m1", first)}

        def await_backup_of(value):
            first.run(f"etcdctl put hello {value}")
            until(lambda: first.run(f"etcd-backup fetch copy.db; grep -c {value} copy.db"), lambda: first.run("journalctl -u etcd-backup"), pause=0.5)

        def assert_restores(value, place):
            first.run("etcdctl put hello lost")
            assert f"Restored m1 from {place}\n" in first.run("etcd-admin restore --at now 2>&1")
            machines_guide.follow(terminals, f"m1$ systemctl start etcd\nm1$ etcdctl get hello --print-value-only\n{value}")

        machines_guide.follow(terminals, machines_guide.FOUND[0], "m1$ ! etcd-backup list\n…--to is missing…", machines_guide.BACKUP_UNIT)
        assert first.run("stat --format '%U %a' /var/lib/etcd-backup /var/lib/etcd-backup/*.db | uniq") == "etcd 700\netcd 600\n"
        first.run("systemctl stop etcd-backup")
        assert_restores("world", "/var/lib/etcd-backup")

        # The guide's steps for another directory. The service keeps working when root's certificate changes.
        first.run("""
            install -d -o etcd -m 700 /mnt/backups
            printf '%s\\n' ETCD_BACKUP_TO=/mnt/backups ETCD_BACKUP_INTERVAL=10s >>/etc/default/etcd-backup
            mkdir /etc/systemd/system/etcd-backup.service.d
            printf '%s\\n' '[Service]' ReadWritePaths=/mnt/backups >/etc/systemd/system/etcd-backup.service.d/override.conf
            systemctl daemon-reload
            systemctl start etcd-backup""")
        await_backup_of("before-the-rotation")
        machines_guide.follow(terminals, "machines.md#rotate-the-ca")
        await_backup_of("after-the-rotation")
        assert first.run("systemctl show etcd-backup --property NRestarts; systemctl stop etcd-backup") == "NRestarts=0\n"
        assert_restores("after-the-rotation", "/mnt/backups")
