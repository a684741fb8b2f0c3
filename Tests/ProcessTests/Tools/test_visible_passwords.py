"""No program shows a password in the process list or in its warnings, and each still logs in with it."""

import os
import pathlib
import subprocess

import pytest

from etcdtest import paths
from etcdtest.server import Server, free_port
from etcdtest.waiting import PATIENCE, until

PASSWORD = "swordfish-9"
VARIABLES = {"AWS_SECRET_ACCESS_KEY": PASSWORD, "HTTPS_PROXY": f"http://u:{PASSWORD}@127.0.0.1:1", "CONFD_PASSWORD": PASSWORD, "LAST": "kept"}


@pytest.fixture(scope="module")
def guarded():
    with Server(paths.OURS, environment={"ETCD_ROOT_PASSWORD": PASSWORD}, security=False) as member:
        ctl(member.start(), "--user", f"root:{PASSWORD}", "put", "key", "value")
        yield member


def ctl(member, *words, **variables):
    return subprocess.run([paths.ETCDCTL, "--endpoints", member.address, *words], env=variables, capture_output=True, check=True, timeout=PATIENCE)


def listed(process, what: str) -> list[str]:
    return pathlib.Path(f"/proc/{process.pid}/{what}").read_text().rstrip("\0").split("\0")


@pytest.mark.parametrize(("program", "words", "sign"), [
    (paths.ETCDCTL, "--endpoints {member} --user root:{password} watch key --rev 1", "value"),
    (paths.ETCDCTL, "--endpoints {member} --user=root --password={password} lock job", "job/"),
    (paths.BACKUP, "--endpoints {member} --listen-urls http://{own} --to backups --user root --password {password}", "made a verified backup"),
    (paths.DISCOVERY, "--endpoints {member} --listen-urls http://{own} --user root --password {password}", "serving"),
    (paths.METAD, "-nodes {member} -prefix / -listen {own} -listen_manage {other} -basic_auth -username root -password {password}", "serv"),
    (paths.OURS, "grpc-proxy start --endpoints {member} --listen-addr {own}", "ready to serve"),
])
def test_a_running_program_shows_masks(guarded, tmp_path, program, words, sign):
    given = words.format(member=guarded.address, password=PASSWORD, own=f"127.0.0.1:{free_port()}", other=f"127.0.0.1:{free_port()}").split()
    with open(tmp_path / "output", "w") as log, subprocess.Popen([program, *given], env=VARIABLES, cwd=tmp_path, stdout=log, stderr=log) as process:
        try:
            until(lambda: sign in (tmp_path / "output").read_text(), (tmp_path / "output").read_text)
            assert listed(process, "cmdline")[1:] == [word.replace(PASSWORD, "xxxxx") for word in given]
            assert listed(process, "environ") == [f"{name}={value}".replace(PASSWORD, "xxxxx") for name, value in VARIABLES.items()]
        finally:
            process.kill()


def test_a_command_of_lock_gets_the_real_values(guarded):
    script = 'echo "$CONFD_PASSWORD"; printf %s "$1"'
    done = ctl(guarded, "--user", f"root:{PASSWORD}", "lock", "job", "--", "/bin/sh", "-c", script, "sh", os.fsdecode(b"\xc3\xa9"), **VARIABLES)
    assert done.stdout == f"{PASSWORD}\né".encode()


def test_a_password_that_is_shorter_than_the_mask_moves_no_other_word(guarded):
    ctl(guarded, "--user", f"root:{PASSWORD}", "user", "add", "u:p")
    ctl(guarded, "--user", f"root:{PASSWORD}", "user", "grant-role", "u", "root")
    words = [paths.ETCDCTL, "--endpoints", guarded.address, "--user", "u:p", "watch", "key", "--rev=1"]
    with subprocess.Popen(words, stdout=subprocess.PIPE) as process:
        try:
            assert process.stdout.readline() == b"PUT\n"
            assert listed(process, "cmdline")[3:] == ["--user", "u:x", "watch", "key", "--rev=1"]
        finally:
            process.kill()


@pytest.mark.parametrize("variable", ["ETCDCTL_USERNAME", "ETCDCTL_PASWORD"])
def test_etcdctl_does_not_print_the_value_of_an_unknown_variable(guarded, variable):
    errors = ctl(guarded, "--user", f"root:{PASSWORD}", "--debug", "get", "key", **{variable: f"root:{PASSWORD}"}).stderr.decode()
    assert variable in errors and PASSWORD not in errors


@pytest.mark.parametrize("words", ["--endpoints http://root:{}@127.0.0.1:1 --command-timeout 100ms get a", "-user=root:{} get a"])
def test_nor_a_password_in_an_error(words):
    done = subprocess.run([paths.ETCDCTL, *words.format(PASSWORD).split()], env={}, capture_output=True, text=True, timeout=PATIENCE)
    assert done.returncode != 0 and "root:xxxxx" in done.stderr and PASSWORD not in done.stderr
