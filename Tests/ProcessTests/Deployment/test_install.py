"""`make install` after the compiler, and the manual pages and completions that it shares with the packages."""

import os
import re
import subprocess

import pytest

from etcdtest import paths

PROGRAMS = ["etcd", "etcdctl", "etcdutl", "etcd-admin", "etcd-backup", "etcd-discovery", "etcd-proxy", "etcd-confd", "etcd-metad"]


def install(**variables):
    command = ["python3", paths.ROOT / "Sources/Scripts/dist/install.py"]
    return subprocess.run(command, env=os.environ | variables, capture_output=True, text=True, umask=0o077)


def printed(*command):
    done = subprocess.run(command, capture_output=True, text=True)
    assert done.returncode == 0 and not done.stderr, done
    return done.stdout


@pytest.fixture(scope="module")
def prefix(tmp_path_factory):
    staging = tmp_path_factory.mktemp("with space")
    # The second one replaces the first.
    for _ in range(2):
        done = install(DESTDIR=str(staging), PREFIX="/opt/etcd/")
        assert done.returncode == 0, done.stderr
    return staging / "opt/etcd"


def test_the_programs_are_one_file_that_the_unit_starts(prefix):
    assert sorted(path.name for path in (prefix / "bin").iterdir()) == sorted(PROGRAMS)
    assert {path.resolve() for path in (prefix / "bin").iterdir()} == {prefix.resolve() / "bin/etcd"}
    assert "\nExecStart=/opt/etcd/bin/etcd " in (prefix / "lib/systemd/system/etcd.service").read_text()
    assert "\nExecStart=/opt/etcd/bin/etcd-backup\n" in (prefix / "lib/systemd/system/etcd-backup.service").read_text()
    assert [path for path in prefix.rglob("*") if path.stat().st_mode & 0o777 not in (0o644, 0o755)] == []


@pytest.mark.parametrize("name", ["confd", "metad"])
def test_a_link_gives_a_program_its_short_name(prefix, tmp_path, name):
    (tmp_path / name).symlink_to(prefix / f"bin/etcd-{name}")
    assert printed(tmp_path / name, "--version").startswith(f"etcd-{name} version: ")


def test_a_users_own_confd_and_metad_stay(tmp_path):
    own = [tmp_path / "bin/confd", tmp_path / "bin/metad"]
    (tmp_path / "bin").mkdir()
    for path in own:
        path.write_text("the original")
    assert install(DESTDIR=str(tmp_path), PREFIX="/").returncode == 0
    assert [path.read_text() for path in own] == ["the original"] * 2


@pytest.mark.parametrize(
    "words", [*PROGRAMS, "etcdctl member add", "etcdutl snapshot restore", "etcd-admin restore-member", "etcd-backup fetch", "etcd-proxy grpc"])
def test_a_manual_page_has_all_flags_of_the_help(prefix, words):
    program, *command = words.split()
    page = printed("groff", "-man", "-ww", "-Tutf8", "-P-cbou", prefix / f"share/man/man1/{program}.1")
    flags = set(re.findall(r"--[a-z][\w-]*", printed(prefix / "bin" / program, *command, "--help")))
    assert flags and flags <= set(re.findall(r"--[a-z][\w-]*", page))
    assert re.search(f"^{words}$" if command else f"^NAME\n +{program} . [A-Z]", page, re.M)


@pytest.mark.parametrize("program", PROGRAMS)
def test_each_shell_has_a_completion(prefix, program):
    script = prefix / "share/bash-completion/completions" / program
    assert printed("bash", "-c", f'. "$0"; complete -p {program}', script).endswith(f" {program}\n")
    printed("zsh", "--no-exec", prefix / f"share/zsh/site-functions/_{program}")
    script = prefix / f"share/fish/vendor_completions.d/{program}.fish"
    assert printed("fish", "--no-config", "-c", f"source '{script}'; complete --command {program}")


@pytest.mark.parametrize("value", ["usr/local", "/opt/my etcd", "/opt/%n"])
def test_a_prefix_that_the_unit_cannot_name_is_refused(tmp_path, value):
    done = install(DESTDIR=str(tmp_path), PREFIX=value)
    assert done.returncode == 1 and f'PREFIX is "{value}"' in done.stderr
    assert not any(tmp_path.iterdir())


def test_a_folder_that_cannot_be_made_is_named(tmp_path):
    (tmp_path / "file").touch()
    done = install(DESTDIR=str(tmp_path / "file"), PREFIX="/usr")
    assert done.returncode == 1 and done.stderr.startswith(f"can't install into {tmp_path}/file/usr: ")
