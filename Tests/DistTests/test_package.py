"""The life of the Debian package: takeover from Debian's etcd, upgrade, removal and purge."""

import shutil
import subprocess

import pytest

import debian
import installation
from etcdtest.waiting import until

INSTALL_DEBIANS = "apt-get install --yes ./debian/*.deb"
NEXT_VERSION = """
dpkg-deb --raw-extract etcd-swift_*.deb next
sed -i 's/^Version: .*/&+1/' next/DEBIAN/control
echo '# A new line in the sample.' >>next/usr/share/etcd-swift/etcd.env
rm etcd-swift_*.deb SHA256SUMS
dpkg-deb -Znone --build next .
sha256sum etcd-swift_*.deb >SHA256SUMS
"""
# What an administrator has changed while Debian's etcd ran, and the flags with which etcdctl then reaches the member.
CHANGES = {
    "nothing": ("true", ""),
    "settings that only root may read": (
        """install -d -o etcd /srv/etcd
        printf '%s\\n' 'ETCD_NAME="mine"' 'ETCD_DATA_DIR="/srv/etcd"' >>/etc/default/etcd
        echo 'DAEMON_ARGS="--listen-client-urls http://127.0.0.1:4001 --advertise-client-urls http://127.0.0.1:4001"' >>/etc/default/etcd
        chmod 600 /etc/default/etcd""", "--endpoints 127.0.0.1:4001"),
    "a whole unit": (
        """systemctl stop etcd; rm -r /var/lib/etcd/default
        sed 's,^ExecStart=.*,& --wal-dir /var/lib/etcd/log,' /lib/systemd/system/etcd.service >/etc/systemd/system/etcd.service""", ""),
}


@pytest.fixture(scope="module")
def files(tmp_path_factory):
    folder = tmp_path_factory.mktemp("files")
    shutil.copytree(installation.packages(folder / "release", "--only=deb"), folder / "home")
    shutil.copytree(debian.DEBIANS_ETCD, folder / "home/debian")
    return folder / "home"


@pytest.fixture
def machine(files):
    with debian.machines(1, files) as machines:
        yield machines["m1"]


def install(machine):
    installation.install([machine], "Debian package")


def unit(machine, name):
    return machine.run(f"systemctl show etcd --value --property {name}").strip()


def assert_ours_serves(machine, flags=""):
    assert unit(machine, "ActiveState") == "active", machine.journal()
    assert "etcd-swift" in machine.run("etcd --version")
    assert machine.run(f"readlink /proc/{unit(machine, 'MainPID')}/exe") == "/usr/bin/etcd\n"
    assert until(lambda: machine.run(f"etcdctl {flags} get key --print-value-only"), machine.journal) == "value\n"


@pytest.mark.parametrize("change", CHANGES)
def test_it_takes_over_from_debians_etcd_whose_purge_then_does_no_harm(machine, change):
    script, flags = CHANGES[change]
    machine.run(f"{INSTALL_DEBIANS}\n{script}\nsystemctl daemon-reload\nsystemctl restart etcd\netcdctl {flags} put key value")
    settings, members = machine.run("cat /etc/default/etcd"), machine.run(f"etcdctl {flags} member list")
    install(machine)
    assert_ours_serves(machine, flags)
    machine.run("apt-get purge --yes etcd-server etcd-client; systemctl restart etcd")
    assert_ours_serves(machine, flags)
    machine.run(NEXT_VERSION)
    install(machine)
    assert_ours_serves(machine, flags)
    assert (machine.run("cat /etc/default/etcd"), machine.run(f"etcdctl {flags} member list")) == (settings, members)
    assert unit(machine, "UnitFileState") == "enabled"


def test_a_cluster_of_debians_etcd_is_taken_over_one_machine_at_a_time(files):
    with debian.machines(3, files) as machines:
        installation.side_by_side(machines.values(), f"{INSTALL_DEBIANS}; systemctl stop etcd; rm -r /var/lib/etcd/*")
        installation.start_three_members(machines)
        installation.ask(machines["m1"], "put key value")
        members = installation.voters(machines["m1"])
        for machine in machines.values():
            install(machine)
            assert_ours_serves(machine)
            installation.ask(machine, f"put {machine.name} ours")
            first, second, third = map(installation.keys, machines.values())
            assert first == second == third and installation.voters(machine) == members


def test_a_takeover_that_purges_debians_etcd_at_once_keeps_the_data(machine):
    machine.run(f"{INSTALL_DEBIANS}\netcdctl put key value\napt-get install --yes --purge ./etcd-swift_*.deb")
    assert_ours_serves(machine)


def test_the_data_outlasts_the_purge_of_both_packages(machine):
    machine.run(f"{INSTALL_DEBIANS}\netcdctl put key value")
    install(machine)
    machine.run("apt-get purge --yes etcd-swift; apt-get purge --yes etcd-server")
    assert machine.run("stat --format %U /var/lib/etcd/default/member/wal") == "etcd\n"
    assert machine.run("dpkg-divert --list '*etcd*'; find /etc -name '*etcd*'") == ""


def test_an_upgrade_restarts_a_member_only_if_it_runs(machine):
    install(machine)
    machine.run("echo ETCD_LOG_LEVEL=warn >>/etc/default/etcd; systemctl enable --now etcd; etcdctl put key value")
    settings, process = machine.run("cat /etc/default/etcd"), unit(machine, "MainPID")
    machine.run(NEXT_VERSION)
    install(machine)
    assert_ours_serves(machine)
    assert unit(machine, "MainPID") != process and machine.run("cat /etc/default/etcd") == settings
    machine.run(f"systemctl stop etcd; rm -r next\n{NEXT_VERSION}")
    install(machine)
    assert unit(machine, "ActiveState") == "inactive"


def test_removal_and_purge_leave_the_data(machine):
    install(machine)
    machine.run("systemctl enable --now etcd; etcdctl put key value; apt-get remove --yes etcd-swift; test -e /etc/default/etcd")
    assert unit(machine, "ActiveState") == "inactive"
    install(machine)
    assert_ours_serves(machine)
    assert machine.run("apt-get purge --yes etcd-swift >&2; find /etc /usr -name '*etcd*'") == ""
    install(machine)
    machine.run("systemctl start etcd")
    assert_ours_serves(machine)


def test_the_backup_unit_follows_the_package_and_its_backups_stay(machine):
    def backups(name):
        return machine.run(f"systemctl show etcd-backup --value --property {name}").strip()

    install(machine)
    assert (backups("UnitFileState"), backups("ActiveState")) == ("disabled", "inactive")
    machine.run("echo ETCD_BACKUP_INTERVAL=2h >/etc/default/etcd-backup; systemctl enable --now etcd; systemctl enable --now etcd-backup")
    until(lambda: machine.run("ls /var/lib/etcd-backup/*.db"), "a backup")
    process = backups("MainPID")
    machine.run(NEXT_VERSION)
    install(machine)
    assert backups("ActiveState") == "active" and backups("MainPID") != process
    machine.run(f"systemctl stop etcd-backup; rm -r next\n{NEXT_VERSION}")
    install(machine)
    assert backups("ActiveState") == "inactive"
    machine.run("systemctl start etcd-backup; apt-get remove --yes etcd-swift; test -e /etc/default/etcd-backup")
    assert backups("ActiveState") == "inactive"
    install(machine)
    assert backups("ActiveState") == "active"
    stored = machine.run("systemctl stop etcd-backup; sha256sum /var/lib/etcd-backup/*.db")
    assert machine.run("apt-get purge --yes etcd-swift >&2; find /etc /usr -name '*etcd*'") == ""
    assert machine.run("sha256sum /var/lib/etcd-backup/*.db") == stored


def test_lintian_finds_no_error(files):
    done = subprocess.run(["lintian", "--fail-on=error", *files.glob("*.deb")], capture_output=True, text=True)
    assert done.returncode == 0, done.stdout + done.stderr
