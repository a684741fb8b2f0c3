"""Decoded objects are what kubectl prints: for all that a real API server stores, and for Kubernetes' own samples, in which every field is set."""

import contextlib
import json
import re
from collections.abc import Iterator

import pytest
from kinds import samples
from kubeapi import APIServer, Object

from etcdtest import paths
from etcdtest.rpc import Client
from etcdtest.server import Server
from etcdtest.utl import save, utl

SOURCES = paths.BUILD / "kubernetes-api/usr/share/gocode/src/k8s.io/api"
TABLE = paths.ROOT / "Sources/Formats/Kubernetes/Generated/FieldTable.swift"
# The API server answers these from its memory, or from the objects of another resource.
UNSTORED = {"componentstatuses", "events.events.k8s.io"}
# It stores some kinds in an earlier version that has the same fields.
SERVED_AS = {"resource.k8s.io/v1beta2": "resource.k8s.io/v1", "storage.k8s.io/v1beta1": "storage.k8s.io/v1"}


@pytest.fixture
def member() -> Iterator[Server]:
    with Server(paths.OURS, security=False).start() as started:
        yield started


def decoded(snapshot, revision: int = 0) -> dict[str, tuple[Object, str]]:
    """By key: the JSON, and the YAML without the comment that has the data of a Secret."""
    command = ["inspect", "get", snapshot, "/registry/", "--prefix", "--show-secrets", "--rev", revision]
    rows = json.loads(utl(*command, "-w", "json").stdout)["keys"]
    texts = re.split(r"^/registry/.*\n", utl(*command).stdout, flags=re.M)[1:]
    return {row["key"]: (row["object"], text.partition("# The data as text:\n")[0]) for row, text in zip(rows, texts, strict=True)}


def test_every_stored_object_is_what_kubectl_gets(member, tmp_path):
    things = samples()
    with contextlib.closing(APIServer(member, tmp_path, is_hardened=False)) as server:
        server.fill()
        server.add(things)
        resources = sorted(set(server.kubectl("api-resources", "--verbs=list", "-o", "name").split()) - UNSTORED)
        served = json.loads(server.kubectl("get", ",".join(resources), "-A", "-o", "json", "--show-managed-fields"))["items"]
        printed = {thing["kind"]: server.yaml(thing["kind"], "sample") for thing in things}
        snapshot = save(member, tmp_path / "snapshot.db")
    # The API server keeps renewing its own lease, which is the last thing to have changed.
    stored = decoded(snapshot, max(int(thing["metadata"]["resourceVersion"]) for thing in served)).values()
    assert len({thing["kind"] for thing in served}) == len(resources), "a kind has no object"
    by_uid = {thing["metadata"].get("uid"): (thing, text) for thing, text in stored}
    for thing in served:
        ours, text = by_uid[thing["metadata"]["uid"]]
        del thing["metadata"]["resourceVersion"]
        if thing["kind"] == "CustomResourceDefinition":
            # It is stored in JSON, in an older version than the one that is served.
            assert (ours["apiVersion"], ours["metadata"]) == ("apiextensions.k8s.io/v1beta1", thing["metadata"])
            continue
        if version := SERVED_AS.get(ours["apiVersion"]):
            text, ours["apiVersion"] = text.replace(ours["apiVersion"], version, 1), version
        if thing["kind"] == "StatefulSet":
            # Protobuf has no place for the version and the kind of an inner object.
            ours["spec"]["volumeClaimTemplates"][0] |= {"apiVersion": "v1", "kind": "PersistentVolumeClaim"}
            text = text.replace("Templates:\n  - ", "Templates:\n  - apiVersion: v1\n    kind: PersistentVolumeClaim\n    ")
        assert ours == thing
        if thing["metadata"]["name"] == "sample":
            assert text == printed.pop(thing["kind"])
    assert not printed


def test_every_field_of_every_kind_is_named_and_printed_as_in_the_samples_of_kubernetes(member, tmp_path):
    """Each sample is there in protobuf, JSON and YAML. If Debian has a newer release than the table, run `make kubernetes-fields`."""
    known = set(re.findall(r"^    (\S+) 1:metadata:", TABLE.read_text(), re.M))
    expected = {path: json.loads(path.read_text()) for path in (SOURCES / "testdata/HEAD").glob("*.json") if "after_roundtrip" not in path.name}
    expected = {path: thing for path, thing in expected.items() if f"{thing.get('apiVersion')}.{thing.get('kind')}" in known}
    with contextlib.closing(Client(member.address)) as client:
        for path in expected:
            client.call("Put", key=f"/registry/{path.name}".encode(), value=path.with_suffix(".pb").read_bytes())
    stored = decoded(save(member, tmp_path / "snapshot.db"))
    assert len(stored) > 100
    for path, thing in expected.items():
        without_managers = re.sub(r"^  managedFields:\n(?:  [- ] .*\n)+", "", path.with_suffix(".yaml").read_text(), count=1, flags=re.M)
        assert stored[f"/registry/{path.name}"] == (thing, without_managers), path.name
