"""The backends of `etcd-confd` that need no cluster, and the functions that templates have with the backend metad."""

import json
import os
import pathlib
import shutil
import signal
from collections.abc import Iterator

import pytest

from etcdtest.confd import Confd

DATA = "db:\n  host: h\n  ports: [1, 2]\ndbus: b\nother: o\n"
DEEP = '{{range gets "/*"}}{{.Key}}={{.Value}} {{end}}{{range gets "/*/*"}}{{.Key}}={{.Value}} {{end}}{{getvs "/*/*/*"}}'


@pytest.fixture
def confd(tmp_path: pathlib.Path) -> Iterator[Confd]:
    with Confd(tmp_path, "-backend", "file") as made:
        yield made


def test_variables_are_keys_in_lower_case_and_a_path_selects_by_the_beginning_of_the_name(confd: Confd) -> None:
    file = confd.resource("a", DEEP, prefix="/shop", keys=["/db", "/max_size"], require_keys=["/max_size"])
    variables = {"SHOP_DB_HOST": "a=b\n\udcff", "SHOP_DBUS": "", "SHOP_MAX_SIZE": "1", "SHOP_OTHER": "o", "shop_db_lower": "l"}
    for backend in (["-backend", "env", "-srv-domain", "unused.test"], ["env"]):
        confd.backend = backend
        confd.once(**variables)
        assert file.read_bytes() == b"/dbus= /db/host=a=b\n\xff /max/size=1 []"
        file.unlink()
    assert "has no keys" in confd.once(status=1)
    confd.start("-watch", **variables)
    confd.wait(file.exists, "the file is written")
    assert confd.stop() == 0


@pytest.mark.parametrize("data", [
    DATA.encode(), b"\xef\xbb\xbf" + DATA.replace("\n", "\r\n").encode(), DATA.encode("utf-16"),
    json.dumps({"db": {"host": "h", "ports": [1, 2], "none": None}, "dbus": "b", "other": "\U0001F600"}, indent="\t").encode()])
def test_a_file_gives_the_same_keys_however_it_is_saved(confd: Confd, data: bytes) -> None:
    file = confd.resource("a", DEEP, keys=["/db"])
    (confd.directory / "a,b").write_bytes(data)
    confd.once("-file", "a,b")
    assert file.read_text() == "/dbus=b /db/host=h [1 2]"


def test_values_without_quotes_are_printed_as_confd_prints_them(confd: Confd) -> None:
    table = {"yes": "true", "Off": "false", "'yes'": "yes", "0x10": "16", "0644": "420", "089": "89", "1_000": "1000", "1.10": "1.1", "1.0": "1",
             "'1.10'": "1.10", "1e3": "1e3", "1e+21": "1" + "0" * 21, ".5": "0.5", "1.": "1.", "1.2.3": "1.2.3", "-.inf": "-Inf", "~": "none",
             "": "none", "2001-02-03": "2001-02-03", "9" * 30: "9" * 30, "12:30": "12:30", "0o7": "0o7"}
    file = confd.resource("a", "".join(f'{{{{getv "/{number}" "none"}}}}\n' for number in range(len(table))), keys=["/"])
    (confd.directory / "data").write_text("".join(f"{number}: {text}\n" for number, text in enumerate(table)))
    confd.once("-file", "data")
    assert dict(zip(table, file.read_text().splitlines(), strict=True)) == table


def test_later_files_override_earlier_ones_and_the_filter_applies_to_directories(confd: Confd) -> None:
    file = confd.resource("a", DEEP, keys=["/"])
    (confd.directory / "data/deep").mkdir(parents=True)
    texts = {"data/a.yaml": "a: 1\nb: 1\nc: 1", "data/deep/b.yaml": "b: 2\nc: 2", "data/empty.yaml": "", "data/README": "text", "last": "/c: 3"}
    for name, text in texts.items():
        (confd.directory / name).write_text(text)
    confd.settings.write_text('file = ["data", "last"]\nfilter = "*.yaml"\n')
    confd.once()
    assert file.read_text() == "/a=1 /b=2 /c=3 []"
    assert "data/README is not a map" in confd.once("-filter", "*", status=1)


def test_a_pipe_serves_all_resources(confd: Confd) -> None:
    files = [confd.resource(name, '{{getv "/a"}}', keys=["/a"]) for name in "ab"]
    confd.prefix = ["sh", "-c", 'echo "a: 1" | "$@"', "sh"]
    confd.once("-file", "/dev/stdin")
    assert [file.read_text() for file in files] == ["1", "1"]


def test_a_missing_or_broken_file_is_named_and_changes_nothing(confd: Confd) -> None:
    file = confd.resource("a", keys=["/"])
    file.write_text("old")
    assert "needs --file" in confd.once(status=2)
    assert "absent.yaml" in confd.once("-file", "absent.yaml", status=1)
    for text in ("a: 1\nb: *hunter2\n", "a: 1\nb: hunter2: x\n"):
        (confd.directory / "data").write_text(text)
        log = confd.once("-file", "data", status=1)
        assert "data:2: " in log and "hunter2" not in log
    assert file.read_text() == "old"


def test_a_watch_sees_files_that_are_changed_added_removed_and_switched_by_a_link(confd: Confd) -> None:
    file, data = confd.resource("a", '{{getv "/a" "none"}}', keys=["/a"]), confd.directory / "data"
    for number in "12":
        (data / f"..{number}").mkdir(parents=True)
        (data / f"..{number}/a").write_text(f"a: volume {number}")
    (data / "..data").symlink_to("..1")
    (data / "a").symlink_to("..data/a")
    confd.start("-watch", "-file", "data")
    confd.wait_text(file, "volume 1")
    (data / "..next").symlink_to("..2")
    (data / "..next").rename(data / "..data")
    confd.wait_text(file, "volume 2")
    for text in ("added", "changed"):
        (data / "b").write_text(f"a: {text}")
        confd.wait_text(file, text)
    (data / "b").unlink()
    confd.wait_text(file, "volume 2")


def mount(volume: pathlib.Path, version: str, files: dict[str, str]) -> None:
    """As the kubelet does."""
    for name, text in files.items():
        (volume / f"..{version}" / name).parent.mkdir(parents=True, exist_ok=True)
        (volume / f"..{version}" / name).write_text(text)
    (volume / "..data_tmp").symlink_to(f"..{version}")
    (volume / "..data_tmp").rename(volume / "..data")
    for top in {name.split("/")[0] for name in files}:
        if not (volume / top).is_symlink():
            (volume / top).symlink_to(f"..data/{top}")


@pytest.mark.parametrize("name", ["confd", "etcd-confd"])
def test_kubernetes_volumes_with_subdirectories_give_keys_resources_and_templates(confd: Confd, name: str) -> None:
    file = confd.out / "a"
    mount(confd.directory / "conf.d", "1", {"sub/a.toml": f'[template]\nsrc = "sub/a"\ndest = "{file}"\nkeys = ["/a"]\n'})
    mount(confd.directory / "templates", "1", {"sub/a": '{{include "sub/b"}}', "sub/b": '{{getv "/a" "none"}}'})
    mount(confd.directory / "data", "1", {"prod/v.yaml": "a: 1"})
    with confd.called(name) as program:
        program.start("-watch", "-file", "data")
        program.wait_text(file, "1")
        mount(confd.directory / "data", "2", {"prod/v.yaml": "a: 2"})
        program.wait_text(file, "2")
        assert "both write" not in program.log()


def test_other_links_to_directories_are_followed_except_under_the_name_confd(confd: Confd) -> None:
    file = confd.resource("a", '{{getv "/a"}}', keys=["/a"])
    for name in ("data", "other"):
        (confd.directory / name).mkdir()
        (confd.directory / name / "a.yaml").write_text(f"a: {name}")
    (confd.directory / "data/link").symlink_to("../other")
    (confd.directory / "other/loop").symlink_to("../data")
    for program, text in ((confd, "other"), (confd.called("confd"), "data")):
        program.once("-file", "data")
        assert file.read_text() == text


@pytest.mark.parametrize("name, mode", [("confd", "-watch"), ("etcd-confd", "-watch"), ("confd", "-interval=0")])
def test_a_file_or_directory_that_is_being_rewritten_keeps_the_output(confd: Confd, name: str, mode: str) -> None:
    file, data = confd.resource("a", '{{getv "/a" "none"}} ', keys=["/a"], reload_cmd="cat out/a >> loaded"), confd.directory / "data"
    data.mkdir()
    (data / "v.yaml").write_text("a: 1")
    (confd.directory / "base").write_text("b: 1")
    with confd.called(name) as program:
        program.start(mode, "-file", "base", "-file", "data")
        program.wait_text(confd.directory / "loaded", "1 ")
        (data / "v.yaml").write_text("# Generated.\n")
        program.wait_log("data/v.yaml has become empty")
        (data / "v.yaml").write_text("a: 2")
        program.wait_text(confd.directory / "loaded", "1 2 ")
        shutil.rmtree(data)
        data.mkdir()
        program.wait_log("data has become empty")
        assert file.read_text() == "2 "
        (data / "w.yaml").write_text("{}")
        program.wait_text(confd.directory / "loaded", "1 2 none ")


def test_a_filter_or_directory_that_gives_no_file_is_reported(confd: Confd) -> None:
    file, original = confd.resource("a", '{{getv "/a" "none"}}', keys=["/a"]), confd.called("confd")
    for name in ("data", "empty"):
        (confd.directory / name).mkdir()
    for name in ("data/v.yaml", "base"):
        (confd.directory / name).write_text("a: 1")
    for words in (["-file", "data"], ["-file", "base", "-file", "data"], ["-file", "empty"]):
        assert "matches --filter '*.yml'" in confd.once(*words, "-filter", "*.yml", status=1) and not file.exists()
        assert "matches --filter '*.yml'" in original.once(*words, "-filter", "*.yml")
        file.unlink()
    confd.once("-file", "base", "-file", "empty", "-filter", "*.yml")


def test_what_editors_leave_in_a_directory_is_not_read(confd: Confd) -> None:
    file, data = confd.resource("a", '{{getv "/a"}}', keys=["/a"]), confd.directory / "data"
    data.mkdir()
    for name, text in {"v.yaml": "a: new", "v.yaml~": "a: old", "v.yaml.bak": "a: saved", ".v.yaml.swp": "\0", "#v.yaml#": "["}.items():
        (data / name).write_text(text)
    for pattern, text in (("*", "new"), ("v*", "new"), ("*.bak", "saved")):
        confd.once("-file", "data", "-filter", pattern)
        assert file.read_text() == text
    (data / "picture").write_bytes(b"\x89PNG\0")
    assert "leave it out with --filter" in confd.once("-file", "data", status=1)


def test_a_comment_in_json_is_reported(confd: Confd) -> None:
    file, original = confd.resource("a", '{{getv "/b" "none"}}', keys=["/"]), confd.called("confd")
    for name, text in (("v.json", '{"a":1, // c\n"b":2}'), ("v", '{"b":1 /* c */}'), ("v", '{ // c\n"b":2}')):
        (confd.directory / name).write_text(text)
        assert f"{name}:1: JSON has no comments" in confd.once("-file", name, status=1) and not file.exists()
    assert "JSON has no comments" in original.once("-file", "v.json")
    (confd.directory / "v.json").write_text('{"b": "\\" // /*", "c": http://host/, } # a // b')
    confd.once("-file", "v.json")
    assert file.read_text() == '" // /*'


@pytest.mark.parametrize("flag, status", [("-file", 128 + signal.SIGTERM), ("-config-file", -signal.SIGTERM)])
def test_a_signal_ends_the_wait_for_a_pipe(confd: Confd, flag: str, status: int) -> None:
    confd.resource("a", keys=["/"])
    os.mkfifo(confd.directory / "pipe")
    confd.start("-onetime", flag, "pipe")
    # This succeeds once the program has opened its end.
    silent = confd.wait(lambda: os.open(confd.directory / "pipe", os.O_WRONLY | os.O_NONBLOCK), "the pipe is opened")
    assert confd.stop() == status
    os.close(silent)


def test_with_metad_numbers_in_text_are_numbers(confd: Confd) -> None:
    table = {
        'div "4096" 2': "2048", 'div "5" 2': "2", 'div "5.0" 2': "2.5", 'mul "4096" 0.75': "3072", 'sub 1 "-3"': "4",
        'add "0.0" 0 | printf "%T"': "int", 'eq "a" "b" "a"': "true",
        'mod "7" "4"': "3", 'seq 1 (add "1" 1)': "[1 2]", 'eq "16" 16': "true", 'eq "1.0" "01"': "true", 'eq "a" 1': "false",
        'ne (ls "/none") ""': "true", 'eq (split "a" ",") (split "a" ",")': "true", 'eq true "true"': "false", 'lt "9" "10"': "true",
        'gt "b" "a"': "true", 'ge "a" "a"': "true", 'gt (split "a,b" ",") 1': "true", 'lt "" 1': "true", 'le "1e3" 999.5': "false",
        'gt "inf" 1': "true", 'lt "-Infinity" -1': "true", 'ge "NaN" 0': "false", 'mul "0" 0.5 | printf "%T"': "float64"}
    # A resource without keys asks no node.
    confd.backend = ["-backend", "metad", "-node", "127.0.0.1:1"]
    file = confd.resource("a", "".join("{{" + action + "}}\n" for action in table))
    confd.once()
    assert dict(zip(table, file.read_text().splitlines(), strict=True)) == table
    for action, complaint in (('add "1G" 1', "not a number"), ('div 1 "0"', "by zero"), ("div 1.5 0", "by zero"), ('mod "1.5" 1', "no remainder")):
        confd.resource("a", "{{" + action + "}}")
        assert complaint in confd.once(status=1)
    confd.resource("a", '{{div "4" 2}}')
    assert "wrong type" in confd.once("-backend", "env", status=1)
