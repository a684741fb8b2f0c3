"""`/faults` of etcd-backup, etcd-confd and etcd-metad fails only for a problem that needs an operator. Compose's health checks request it."""

import contextlib
import subprocess

import pytest

from etcdtest import paths
from etcdtest.backup import Recorder
from etcdtest.metad import Metad
from etcdtest.names import ConfdWithPages
from etcdtest.waiting import PATIENCE, until


def check(address, *flags):
    command = [paths.OURS, "healthcheck", f"--endpoint=http://{address}", *(flags or ["--path=/faults"])]
    return subprocess.run(command, capture_output=True, text=True, timeout=PATIENCE)


def await_status(address, status):
    until(lambda: check(address).returncode == status, lambda: str(check(address)), pause=0.2)


def etcdctl(member, *arguments):
    subprocess.run([paths.ETCDCTL, "--endpoints", member.endpoint, *arguments], check=True, capture_output=True, timeout=PATIENCE)


@pytest.fixture(params=["backup", "confd", "metad"])
def service(request, member, tmp_path):
    """The running service, and the address of its page."""
    with contextlib.ExitStack() as stack:
        if request.param == "backup":
            running = stack.enter_context(Recorder(member.address, tmp_path)).start()
            until(lambda: running.number("etcd_backup_verified_total") > 0, running.log_tail)
        elif request.param == "confd":
            running = stack.enter_context(ConfdWithPages(member.address)).rendered()
        else:
            running = stack.enter_context(Metad(member.address)).loaded()
        yield running, f"127.0.0.1:{running.peer_port}" if request.param == "metad" else running.address


def test_a_rejected_login_is_a_fault_until_it_works_again(member, service):
    _, address = service
    await_status(address, 0)
    etcdctl(member, "user", "add", "root:secret")
    etcdctl(member, "auth", "enable")
    member.stop()
    member.start()
    until(lambda: (done := check(address)).returncode == 1 and "user name is empty" in done.stderr, lambda: str(check(address)), pause=0.2)
    etcdctl(member, "--user", "root:secret", "auth", "disable")
    await_status(address, 0)


def test_an_outage_is_no_fault(member, service):
    running, address = service
    await_status(address, 0)
    seen = len(running.log())
    member.kill()
    until(lambda: any(level in running.log()[seen:] for level in ("warn", "error")), running.log_tail)
    assert check(address).returncode == 0


@pytest.mark.parametrize(("template", "status"), [('{{getv "/confd/missing"}}', 0), ("{{if}}", 1)])
def test_a_broken_template_is_a_fault_and_a_missing_key_is_not(member, template, status):
    with ConfdWithPages(member.address) as confd:
        (confd.directory / "templates/a.tmpl").write_text(template)
        confd.start()
        until(lambda: "a.tmpl" in check(confd.address, "--path=/ready").stderr, confd.log_tail)
        assert check(confd.address).returncode == status


@pytest.mark.parametrize("flags", [["--path=faults"], ["--path=/a b"], ["--path=/faults", "--quorum"]])
def test_an_invalid_path_is_reported(member, flags):
    done = check(member.address, *flags)
    assert done.returncode != 0 and "--path" in done.stderr


def test_an_alarm_ends_a_long_wait_for_a_quorum(member, client):
    client.call("Alarm", action="ACTIVATE", memberID=client.call("Status").header.member_id, alarm="NOSPACE")
    done = check(member.address, "--quorum", "--wait=1h", "--alarm-wait=100ms")
    assert done.returncode == 1 and "NOSPACE" in done.stderr
