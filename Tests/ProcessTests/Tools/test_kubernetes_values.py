"""Kubernetes' objects in `etcdutl inspect` and `diff`, and its Secrets in all that the tools print."""

import json

import yaml

from etcdtest import paths
from etcdtest.ctl import environment
from etcdtest.utl import run, save, utl

FIXTURES = paths.ROOT / "Tests/Fixtures/kubernetes"
PIN = "c3dvcmRmaXNo"
MANIFEST = f"apiVersion: v1\nkind: Secret\nmetadata:\n  name: a-name-that-is-longer-than-an-excerpt-of-a-search\ndata:\n  pin: {PIN}\n"
SECRETS = {
    b"/a/b/secrets/shop/login": (FIXTURES / "secret.protobuf").read_bytes().replace(b"correct-hors", PIN.encode()),
    b"/copy/json": json.dumps(yaml.safe_load(MANIFEST)).encode(),
    b"/copy/yaml": MANIFEST.encode(),
    b"/copy/inside": json.dumps({"apiVersion": "v1", "kind": "ConfigMap", "data": {"secret.yaml": MANIFEST}}).encode(),
}


def test_inspect_and_diff_name_the_fields_and_scripts_keep_the_numbers(member, client, tmp_path):
    key, value = "/registry/deployments/shop/web", (FIXTURES / "deployment.protobuf").read_bytes()
    assert value.count(b"\x08\x03\x12") == 1
    first, second = (client.call("Put", key=key.encode(), value=value.replace(b"\x08\x03\x12", b"\x08%c\x12" % count)).header.revision
                     for count in (3, 5))
    snapshot = save(member, tmp_path / "snapshot.db")
    [row] = json.loads(utl("inspect", "get", snapshot, key, "-w", "json").stdout)["keys"]
    assert row["object"]["spec"]["replicas"] == row["kubernetes"]["2"]["1"] == 5
    assert row["object"]["metadata"].pop("managedFields")
    assert yaml.safe_load(utl("inspect", "get", snapshot, key).stdout.removeprefix(key)) == row["object"]

    diff = ["diff", snapshot, snapshot, "--first-rev", first, "--second-rev", second]
    table = utl(*diff, code=1).stdout
    assert "value, in 1 field " in table and "| spec.replicas=3 " in table and "| spec.replicas=5 " in table
    [row] = json.loads(utl(*diff, "-w", "json", code=1).stdout)["differences"]
    assert (row["difference"], row["fields"]) == ("value", [{"path": "spec.replicas", "first": 3, "second": 5}])


def test_no_tool_prints_a_secret_unasked_whatever_its_key_and_form(member, client, tmp_path):
    for key, value in SECRETS.items():
        earlier = client.call("Put", key=key, value=value + b"\n" * (key == b"/copy/json")).header.revision
    for key, value in SECRETS.items():
        client.call("Put", key=key, value=value.replace(b"XNo", b"XNp"))
    client.call("Put", key=b"/plain", value=b"c3dv is no secret here, " * 10)
    snapshot = save(member, tmp_path / "snapshot.db")
    find = [paths.ETCDCTL, "--endpoints", member.endpoint, "find", "c3dv"]
    commands = [
        (0, [paths.OUR_UTL, "inspect", "get", snapshot, "/", "--prefix"]), (0, [paths.OUR_UTL, "inspect", "history", snapshot, "/", "--prefix"]),
        (1, [paths.OUR_UTL, "diff", snapshot, snapshot, "--first-rev", earlier]), (0, [paths.OUR_UTL, "log", member.data]), (0, find),
    ]
    for code, command in commands:
        for form in ("table", "json"):
            assert PIN[:8] not in run(*command, "-w", form, code=code, env=environment()).stdout, command
            assert PIN[:8] in run(*command, "-w", form, "--show-secrets", code=code, env=environment()).stdout, command
    matches = json.loads(run(*find, "-w", "json", env=environment()).stdout)["matches"]
    assert [match["key_text"].encode() for match in matches if match.get("hidden")] == sorted(SECRETS)
    assert matches[-1]["excerpt_text"].startswith("c3dv is no secret")
    assert PIN[:8] not in utl("inspect", "get", snapshot, "/", "--prefix").stdout
    assert MANIFEST in utl("inspect", "get", snapshot, "/copy/yaml", "--rev", earlier, "--show-secrets").stdout
