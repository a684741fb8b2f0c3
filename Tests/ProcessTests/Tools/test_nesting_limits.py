"""Input at a nesting limit fits the stack of the shipped programs, whose less optimized modules need more of it. Deeper input is rejected.

The limits of templates and export files, are tested with those programs' other messages.
"""

import json
import pathlib
import subprocess
from collections.abc import Iterator

import pytest

from etcdtest import paths
from etcdtest.confd import Confd
from etcdtest.metad import YAML, Metad
from etcdtest.rpc import Client
from etcdtest.server import Server
from etcdtest.waiting import PATIENCE

FAR_TOO_DEEP = 20_000


def run(*words: object, **variables: str) -> subprocess.CompletedProcess[str]:
    return subprocess.run(list(map(str, words)), env=variables, capture_output=True, text=True, timeout=PATIENCE, check=False)


def lists(depth: int) -> str:
    return "[" * depth + "1" + "]" * depth


@pytest.fixture
def confd(tmp_path: pathlib.Path) -> Iterator[Confd]:
    with Confd(tmp_path, "-backend", "env") as made:
        yield made


@pytest.mark.parametrize(("form", "start", "depth"), [("json", "", 100), ("yaml", "", 31), ("toml", "a = ", 63)])
def test_confd_checks_the_format_of_a_deeply_nested_result(confd: Confd, form: str, start: str, depth: int) -> None:
    result = confd.resource("deep", start + lists(depth), keys=["/"], output_format=form)
    confd.once()
    assert result.read_text() == start + lists(depth)
    confd.resource("deep", start + "[" * FAR_TOO_DEEP, keys=["/"], output_format=form)
    assert f"not valid {form.upper()}" in confd.once(status=1)


def test_confd_reads_keys_from_deeply_nested_json(confd: Confd) -> None:
    keys = confd.directory / "keys.json"
    confd.backend = ["-backend", "file", "-file", keys]
    result = confd.resource("deep", '{{getv "/a' + "/0" * 999 + '"}}', keys=["/"])
    keys.write_text('{"a": ' + lists(999) + "}")
    confd.once()
    assert result.read_text() == "1"
    keys.write_text('{"a": ' + lists(FAR_TOO_DEEP) + "}")
    assert "nested more than" in confd.once(status=1)


def test_confd_rejects_a_resource_that_is_nested_too_deeply(confd: Confd) -> None:
    for value in (lists(FAR_TOO_DEEP), "{a = " * FAR_TOO_DEEP):
        confd.resource("deep", more=f"keys = {value}\n")
        assert "nested more than 64 deep" in confd.once(status=1)


def test_metad_serves_its_deepest_path_in_every_format() -> None:
    client = "127.0.0.11"
    with Metad() as metad:
        metad.loaded().write("PUT", "/v1/data" + "/a" * 128, "last")
        metad.write("PUT", "/v1/rule", {client: [{"path": "/", "mode": 1}]})
        assert metad.get(client, "/").body.count(b"{") == 128
        for form in (YAML, "text/plain"):
            assert metad.get(client, "/", accept=form).body.endswith(b"last\n")
        assert metad.manage("PUT", "/v1/data" + "/b" * 129, "last").status == 400
        metad.write("DELETE", "/v1/data/a")
        assert metad.manage("GET", "/v1/data/a").status == 404


def test_a_member_rejects_a_configuration_file_that_is_nested_too_deeply(tmp_path: pathlib.Path) -> None:
    file = tmp_path / "etcd.yaml"
    file.write_text("name: " + lists(1000))
    done = run(paths.OURS, "--config-file", file)
    assert done.returncode > 0 and "nested more than 32 deep" in done.stderr


def test_etcdctl_prints_the_deepest_key_of_the_v2_api() -> None:
    # The store puts one level above all keys.
    key = "/a" * 999
    with Server(paths.OURS, flags=["--enable-v2"]) as member:
        tool = [paths.ETCDCTL, "--endpoints", member.start().endpoint]
        assert run(*tool, "set", key, "1", ETCDCTL_API="2").returncode == 0
        assert run(*tool, "ls", "--recursive", "/", ETCDCTL_API="2").stdout.splitlines()[-1] == key
        assert run(*tool, "-o", "json", "ls", "--recursive", "/", ETCDCTL_API="2").returncode == 0
        assert "at most 1000" in run(*tool, "set", key + "/a", "1", ETCDCTL_API="2").stderr


def test_etcdutl_decodes_deeply_nested_kubernetes_objects(member: Server, client: Client, tmp_path: pathlib.Path) -> None:
    head = {"apiVersion": "v1", "kind": "Pod"}
    cbor = b"\xd9\xd9\xf7\xa3\x6aapiVersion\x62v1\x64kind\x63Pod\x64spec"
    for depth in (99, FAR_TOO_DEEP):
        text = json.dumps(head)[:-1] + ', "spec": ' + lists(depth) + "}"
        client.call("Put", key=b"/registry/pods/json/%d" % depth, value=text.encode())
        client.call("Put", key=b"/registry/pods/cbor/%d" % depth, value=cbor + b"\x81" * depth + b"\x01")
    snapshot = tmp_path / "snapshot.db"
    assert run(paths.ETCDCTL, "--endpoints", member.address, "snapshot", "save", snapshot).returncode == 0
    done = run(paths.OUR_UTL, "inspect", "get", snapshot, "/registry/", "--prefix")
    assert done.returncode == 0 and done.stdout.count("- " * 99 + "1") == 2
