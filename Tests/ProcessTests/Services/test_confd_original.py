"""Under the name `confd` the program does what confd 0.16 does. Each test also shows the rule of `etcd-confd`."""
# ruff: noqa: F811

import os
import pathlib
import stat
from collections.abc import Iterator

import pytest

from confd_fixtures import Keys, etcd, keys, ours_only  # noqa: F401
from etcdtest import paths
from etcdtest.confd import Confd
from etcdtest.transfer import Store


@pytest.fixture
def strict(tmp_path: pathlib.Path) -> Iterator[Confd]:
    with Confd(tmp_path, "-backend", "env") as made:
        yield made


@pytest.fixture
def confd(strict: Confd) -> Iterator[Confd]:
    """It has the directory of `strict`."""
    with strict.called("confd") as made:
        yield made


def test_the_name_is_that_of_the_link_and_not_of_its_directory(confd: Confd) -> None:
    confd.resource("a", "text")
    assert "Starting confd" in confd.once()
    (confd.directory / "other/confd").mkdir(parents=True)
    confd.program = confd.directory / "other/confd/etcd-confd"
    confd.program.symlink_to(paths.CONFD)
    assert "Starting confd" not in confd.once()


@pytest.mark.parametrize("values", [
    {"owner": "nobody-at-all"}, {"group": "nobody-at-all"}, {"owner": 1234}, {"debounce": 5}, {"output_format": "nginx"}, {"lang": "de"},
    {"require_keys": ["/other"]}])
def test_keys_that_the_original_lacks_cannot_fail_a_resource(confd: Confd, strict: Confd, values: dict) -> None:
    file = confd.resource("a", "text", **values)
    strict.once(status=1)
    assert "is ignored" in confd.once() and file.stat().st_uid == os.geteuid()


def test_settings_that_the_original_lacks_cannot_stop_it(confd: Confd, strict: Confd) -> None:
    confd.resource("a", "text")
    for name, value in {"CONFD_LOG_FORMAT": "combined", "CONFD_DEBOUNCE": "true", "CONFD_RELOAD_SIGNAL": "HUP"}.items():
        strict.once(status=2, **{name: value})
        assert f"{name} is ignored" in confd.once(**{name: value})
    confd.settings.write_text('debounce = true\nrequire_keys = "all"\n')
    log = confd.once()
    assert "debounce is ignored" in log and "require_keys is ignored" in log


def test_a_password_that_is_no_login_is_not_hidden(confd: Confd, strict: Confd) -> None:
    file = confd.resource("a", '{{getenv "CONFD_PASSWORD"}},{{getv "/confd/password" ""}}', keys=["/confd"])
    for program, text in ((confd, "p,p"), (strict, ",")):
        program.once(CONFD_PASSWORD="p")
        assert file.read_text() == text


def test_the_password_is_hidden_with_the_command_line_of_the_fork(confd: Confd) -> None:
    file = confd.resource("a", '[{{getenv "CONFD_PASSWORD"}}]', keys=["/a"], reload_cmd="env > ran")
    with Store("ours", "--bcrypt-cost=4") as store:
        store.run("user", "add", "root:pass-4711")
        store.run("auth", "enable")
        confd.backend = ["etcdv3", "-node", store.endpoint]
        confd.once(CONFD_USERNAME="root", CONFD_PASSWORD="pass-4711")
    assert file.read_text() == "[]" and "pass-4711" not in (confd.directory / "ran").read_text()


def test_resources_behind_a_link_to_a_directory_are_not_read(confd: Confd, strict: Confd) -> None:
    file, folder = confd.resource("a", "text"), confd.directory / "conf.d"
    folder.rename(confd.directory / "shared")
    folder.mkdir()
    (folder / "link").symlink_to("../shared")
    confd.once()
    assert not file.exists()
    strict.once()
    assert file.read_text() == "text"


def test_nothing_is_replaced_in_a_reload_command(confd: Confd, strict: Confd) -> None:
    file = confd.resource("a", "text", reload_cmd='echo "{{.dest}}" > ran')
    for program, text in ((confd, "{{.dest}}\n"), (strict, f"{file}\n")):
        program.once()
        assert (confd.directory / "ran").read_text() == text
        file.unlink()


def test_a_second_run_succeeds_although_the_reload_has_failed(confd: Confd, strict: Confd) -> None:
    file = confd.resource("a", "text", reload_cmd="echo >> ran; false")
    confd.once(status=1)
    confd.once()
    assert (confd.directory / "ran").read_text() == "\n" and os.listdir(confd.out) == ["a"]
    file.unlink()
    for _ in range(2):
        strict.once(status=1)


def test_a_running_confd_does_not_repeat_a_failed_reload(confd: Confd) -> None:
    confd.resource("a", "text", reload_cmd="echo >> ran; false")
    confd.start("-interval", "0", "-log-level", "debug", "-retry-base-delay", "10ms")
    confd.wait_log(" in sync", 5)
    assert (confd.directory / "ran").read_text() == "\n"


def test_a_time_limit_for_commands_holds_if_it_is_given(confd: Confd) -> None:
    confd.resource("a", "text", reload_cmd="exec sleep 600")
    assert "was killed" in confd.once("-reload-cmd-timeout", "50ms", status=1)


def test_a_command_outlives_confd(confd: Confd) -> None:
    confd.resource("a", "text", reload_cmd="touch began; while kill -0 $PPID; do sleep 0.05; done; touch ended")
    confd.start()
    confd.wait((confd.directory / "began").exists, "the reload begins")
    assert confd.stop() == 0
    confd.wait((confd.directory / "ended").exists, "the reload ends")


def test_each_file_is_reloaded_before_the_next_is_written(confd: Confd, strict: Confd) -> None:
    for program, order in ((confd, "x\ny\nx\n"), (strict, "y\nx\n")):
        for name, word in zip("abc", "xyx", strict=True):
            confd.resource(name, order, reload_cmd=f"echo {word} >> ran")
        program.once()
        assert (confd.directory / "ran").read_text() == order
        (confd.directory / "ran").unlink()


@pytest.mark.parametrize("text, original, own, warns", [
    ("504", 0o770, 0o504, True), ("416", 0o640, 0o640, False), ("493", 0o755, 0o755, False), ("420", 0o644, 0o644, False),
    ("0640", 0o640, 0o640, False), ("04755", 0o4755, 0o4755, False),
    *((text, int(text, 8), int(text, 8), True) for text in ("400", "440", "444", "500", "510", "600", "644", "755", "2755"))])
def test_a_mode_is_decimal_only_where_that_is_sensible(confd: Confd, strict: Confd, text: str, original: int, own: int, warns: bool) -> None:
    file = confd.resource("a", "text", mode=text)
    for program, mode in ((strict, own), (confd, original)):
        assert (f"which is read as 0{mode:o}" in program.once()) == warns
        assert stat.S_IMODE(file.stat().st_mode) == mode


def test_the_log_has_the_lines_that_scripts_search_for(confd: Confd) -> None:
    files = [confd.resource("a", "text"), confd.resource("b", "text", reload_cmd="true")]
    assert f"Noop mode enabled. {files[0]} will not be modified" in confd.once("-noop")
    first, second = confd.once(), confd.once()
    for file in files:
        assert first.count(f"Target config {file} out of sync") == first.count(f"Target config {file} has been updated") == 1
    assert "Target config" not in second


def test_a_link_is_replaced_and_its_target_stays(confd: Confd) -> None:
    link, target = confd.resource("a", "new"), confd.directory / "target"
    target.write_text("old")
    link.symlink_to(target)
    confd.once()
    assert not link.is_symlink() and (link.read_text(), target.read_text()) == ("new", "old")


def test_the_variables_of_a_script_are_not_settings(confd: Confd, strict: Confd) -> None:
    file, variables = confd.resource("a", '{{getv "/shop"}}', keys=["/shop"]), {"SHOP": "1", "CONFD_PREFIX": "/other", "OTHER_SHOP": "2"}
    assert "CONFD_PREFIX is ignored" in confd.once(**variables) and file.read_text() == "1"
    strict.once(**variables)
    assert file.read_text() == "2"
    confd.backend = ["env"]
    assert "is ignored" not in confd.once(**variables) and file.read_text() == "2"


@pytest.mark.parametrize("words, status", [
    (["-confdir", "absent"], 1), (["stray"], 2), (["-backend", "etcdv3", "-username", "u"], 2), (["-backend", "etcdv3", "-client-key", "k"], 2),
    (["-backend", "file"], 2)])
def test_a_command_line_that_the_original_accepts_is_accepted(confd: Confd, strict: Confd, words: list[str], status: int) -> None:
    strict.once(*words, status=status)
    confd.once(*words)


def test_a_flag_that_contradicts_the_file_wins_with_a_warning(confd: Confd) -> None:
    confd.settings.write_text('backend = "consul"\n')
    assert "backend is overridden by --backend" in confd.once()


@ours_only
def test_the_backend_etcd_waits_for_keys_and_prefers_v2(confd: Confd, keys: Keys) -> None:
    confd.backend = ["-node", keys.server.endpoint, "-prefix", keys.root]
    file = confd.resource("a", '{{getv "/a" "none"}}', keys=["/a"])
    assert "the v2 API has no key" in confd.once(status=1) and not file.exists()
    keys.put("/a", "three")
    confd.once()
    assert file.read_text() == "three"
    keys.put_v2("/a", "two")
    confd.once()
    assert file.read_text() == "two"
