"""A restore on several machines shows what it does, and leaves one cluster serving."""

import os
import pty
import shutil
import signal
import subprocess

import pytest

from etcdtest.machines import Machines, await_voters, finish
from etcdtest.s3 import storage
from etcdtest.waiting import PATIENCE, throughout, until


@pytest.fixture
def site(tmp_path):
    with Machines(tmp_path) as made:
        yield made


def doctor(machine):
    return machine.run("etcdctl", "doctor", "--observe=500ms", code=None).stdout


def await_fence(*machines):
    for machine in machines:
        until(lambda machine=machine: "fenced" in machine.run("etcdctl", "get", "key", "--command-timeout=1s", code=None).stderr, machine.log)


def test_without_a_location_the_bucket_of_the_backup_unit_is_read(site, tmp_path):
    m1, = site.found(1)
    (tmp_path / "default").mkdir()

    def beside_the_unit(program, *arguments, code=0):
        command = ["unshare", "--mount", "sh", "-c", 'mount --bind default /etc/default && exec "$@"', "-", m1.programs / program, *arguments]
        variables = m1.variables | {"AWS_EC2_METADATA_DISABLED": "true"}
        done = subprocess.run(command, cwd=tmp_path, env=variables, stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=PATIENCE)
        assert code in (None, done.returncode), done
        return done.stdout + done.stderr

    with storage() as bucket:
        settings = bucket.variables | {"ETCD_BACKUP_TO": "s3://backups/unit", "ETCD_BACKUP_S3_ENDPOINT": bucket.endpoint}
        (tmp_path / "default/etcd-backup").write_text("".join(f"{name}={value}\n" for name, value in settings.items()))
        m1.run("etcd-backup", "--once", **settings)
        m1.ctl("put", "key", "second")
        assert "no backup was fetched from other" in beside_the_unit("etcd-admin", "restore", "--at=now", "other", code=None)
        assert beside_the_unit("etcd-backup", "list", "-w", "simple").split() == [name.removeprefix("unit/") for name in bucket.names()]
        assert "Restored m1 from s3://backups/unit" in beside_the_unit("etcd-admin", "restore", "--at=now")
    m1.stop()
    assert m1.start().value("key") == "first"


def test_the_plan_comes_first_and_a_backup_location_is_read(site):
    m1, m2, m3 = site.found(3)
    m1.run("etcd-backup", "--once", "--to=backups")
    for value in ("second", "third"):
        m1.ctl("put", "key", value)
    m3.stop()
    plan = m1.admin("restore", "--at=now", "backups", "--dry-run").stderr
    assert "Revisions 3 to 4 will be lost" in plan and "m3 does not answer (" in plan and "m2 keeps its data until" in plan

    typed, terminal = pty.openpty()
    os.write(typed, b"n\n")
    command = [m1.programs / "etcd-admin", "restore", "--at=now", "backups"]
    declined = subprocess.run(command, cwd=m1.folder, env=m1.variables, stdin=terminal, timeout=90)
    os.close(typed)
    os.close(terminal)
    assert declined.returncode and m1.value("key") == "third" and not m1.admin("kept").stdout

    m1.admin("restore", "--at=now", "backups")
    for machine in (m1, m2):
        until(lambda machine=machine: "etcd-admin join  # on m2" in doctor(machine), lambda machine=machine: doctor(machine))
    assert "m2 has revision 4 and 1 key" in m2.admin("join").stderr
    m3.admin("join")
    await_voters(m1, m2, m3.start())
    assert m3.value("key") == "first" and "restore-under-way" not in doctor(m3)


def test_old_machines_are_fenced_by_the_first_write_and_serve_again_after_put_back(site):
    m1, m2, m3 = site.found(3)
    old = m1.cluster()
    for machine in (m2, m3):
        machine.stop()
    assert "is fenced when it connects" in m1.admin("restore", "/members/m1", "--without=m2,m3").stderr
    m1.ctl("put", "key", "rebuilt")
    await_fence(m2.start(), m3.start())
    m1.admin("put-back", f"cluster-{old}")
    m2.ctl("put", "other", "1")
    assert [machine.value("key") for machine in (m1, m2, m3)] == ["first"] * 3


def test_a_drill_at_a_voters_address_fences_nobody(site):
    m1, m2, m3 = site.found(3)
    m1.admin("save", "backup.db")
    until(lambda: "m3" in (m1.data / "credentials/members").read_text(), m1.log)
    for machine in (m1, m2, m3):
        machine.stop()
    shutil.move(m1.data / "member", site.folder / "aside")
    assert "Nothing will be fenced" in m1.admin("restore", "backup.db", "--without=m2,m3").stderr
    m1.start().ctl("put", "key", "drill")
    m3.start()
    m2.start().ctl("put", "key", "production")
    throughout(3, lambda: m3.value("key") == "production", m3.log)


def test_join_does_not_leave_a_serving_majority_for_a_stale_member(site):
    m1, m2, m3 = site.found(3)
    m1.stop()
    m2.ctl("put", "key", "newer")
    for machine in (m2, m3):
        machine.send(signal.SIGSTOP)
    m1.admin("restore", "/members/m1")
    m1.start()
    for machine in (m2, m3):
        machine.send(signal.SIGCONT)
    assert m2.value("key") == "newer"
    refusal = m2.admin("join", code=1).stderr
    assert "revision 3 and 1 key" in refusal and "revision 2 and 1 key" in refusal and "put-back" in refusal, refusal
    assert m3.value("key") == "newer"


def test_a_lost_majority_is_reported_and_rebuilt_also_without_credentials(site):
    m1, m2, m3 = site.found(3)
    m2.lose("member")
    m3.lose("member")
    for machine in (m2, m3):
        machine.start().await_line("this member has no data")
    until(lambda: "data-lost" in doctor(m1), lambda: doctor(m1))
    m3.lose()
    m1.admin("restore", "/members/m1")
    m3.join(m1.invite(m3))
    m2.admin("join")
    await_voters(m1, m2, m3.start())
    assert m3.value("key") == "first"


def test_two_commands_that_stop_members_take_turns(site):
    m1, m2, m3 = site.found(3)
    for process in [machine.begin("etcd-admin", "restore-member", machine.name) for machine in (m2, m3)]:
        finish(process)
    await_voters(m1, m2, m3)
    assert m2.value("key") == m3.value("key") == "first"


def test_doctor_reports_unequal_quotas(site):
    m1, m2, m3 = site.found(3)
    m3.stop()
    m3.variables["ETCD_QUOTA_BACKEND_BYTES"] = "100000000"
    await_voters(m1, m2, m3.start())
    assert "unequal-quotas" in doctor(m1)


@pytest.mark.parametrize("lost", ["member", ""], ids=["with credentials", "without"])
def test_an_emptied_machine_does_not_complete_a_stale_rebuild(site, lost):
    m1, m2, m3, m4, m5 = site.found(5)
    m2.lose(lost)
    for machine in (m3, m4, m5):
        machine.stop()
    m1.admin("restore", "/members/m1", "--without=m4,m5")
    invitation = m1.invite(m2)
    for machine in (m3, m4, m5):
        machine.start()
    m3.ctl("put", "key", "newer")
    assert "the majority is not lost" in (m2.admin("join", code=1) if lost else m2.join(invitation, code=1)).stderr
    assert "the majority is not lost" in m1.admin("invite", m2.name, m2.address, code=1).stderr
    assert m5.value("key") == "newer"


def test_a_survivor_with_newer_data_keeps_running_when_join_is_not_confirmed(site):
    m1, m2, m3 = site.found(3)
    m1.stop()
    m2.ctl("put", "key", "newer")
    m3.lose()
    m1.admin("restore", "/members/m1")
    invitation = m1.start().invite(m3)
    for done in (m2.admin("join", code=128), m3.join(invitation, code=128)):
        assert "has revision 2 and 1 key. A surviving member has revision 3 and 1 key" in done.stderr
    assert m2.is_running and m2.log().count("starting etcd") == 1


def test_the_guards_still_hold_after_the_question(site):
    m1, m2, m3 = site.found(3)
    for machine in (m2, m3):
        machine.stop()
    typed, terminal = pty.openpty()
    command = [m1.programs / "etcd-admin", "restore", "/members/m1", "--without=m2,m3"]
    process = subprocess.Popen(command, env=m1.variables, stdin=terminal, stderr=subprocess.PIPE, text=True)
    site.callback(process.kill)
    assert process.stderr.readline() == "Plan:\n"
    m3.start()
    m2.start().ctl("put", "key", "newer")
    os.write(typed, b"y\n")
    assert "would not include the running members" in finish(process, 1).stderr
    os.close(typed)
    os.close(terminal)
    assert m1.value("key") == "newer"


def test_only_one_of_two_simultaneous_restores_is_done(site):
    m1, m2, _ = site.found(3)
    m1.admin("save", "backup.db")
    running = [machine.begin("etcd-admin", "restore", "backup.db") for machine in (m1, m2)]
    assert sorted(finish(process, None).returncode for process in running) == [0, 1]
