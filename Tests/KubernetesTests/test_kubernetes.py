"""A real kube-apiserver on our member: its snapshot is decoded, and the objects of a deleted namespace come back."""

import contextlib
import dataclasses
import json
import pathlib
from collections.abc import Iterator

import pytest
from kubeapi import NAMESPACE, OBJECTS, PASSWORD, PASSWORD_BASE64, APIServer, Object, key_of, path_of

from etcdtest import paths
from etcdtest.rpc import Client
from etcdtest.server import Server
from etcdtest.utl import run, save, utl
from etcdtest.waiting import until

NAMESPACE_PATH = f"/api/v1/namespaces/{NAMESPACE}"


@dataclasses.dataclass
class Kubernetes:
    member: Server
    client: Client
    server: APIServer
    snapshot: pathlib.Path
    is_hardened: bool

    def stored(self, key: str, *flags: str) -> list[Object]:
        return [row["object"] for row in json.loads(utl("inspect", "get", self.snapshot, key, "-w", "json", *flags).stdout)["keys"]]

    def served(self) -> list[Object]:
        """The namespace and its objects, without the revisions of their keys."""
        answers = [self.server.call("GET", path) for path in [NAMESPACE_PATH, *map(path_of, OBJECTS)]]
        return [thing | {"metadata": thing["metadata"] | {"resourceVersion": ""}} for status, thing in answers if status == 200]

    def delete_namespace(self) -> None:
        """Does the work of the controller of namespaces too."""
        status, namespace = self.server.call("DELETE", NAMESPACE_PATH)
        assert status == 200 and namespace["status"]["phase"] == "Terminating"
        for folder in OBJECTS:
            assert self.server.call("DELETE", path_of(folder))[0] == 200
        assert self.server.call("PUT", f"{NAMESPACE_PATH}/finalize", namespace | {"spec": {"finalizers": []}})[0] == 200
        assert self.served() == []


@pytest.fixture(scope="module", params=[False, True], ids=["plain", "encrypted-and-cbor"])
def kubernetes(request: pytest.FixtureRequest, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Kubernetes]:
    directory = tmp_path_factory.mktemp("kubernetes")
    with (
        Server(paths.OURS, security=False).start() as member, contextlib.closing(Client(member.address)) as client,
        contextlib.closing(APIServer(member, directory, request.param)) as server,
    ):
        server.fill()
        yield Kubernetes(member, client, server, save(member, directory / "snapshot.db"), request.param)


def test_every_value_of_the_snapshot_is_decoded(kubernetes):
    things = kubernetes.stored("/registry/", "--prefix", "--show-secrets")
    assert len(things) > 100 and all(thing and thing["kind"] and "undecoded" not in json.dumps(thing) for thing in things)
    assert {"ClusterRole", "CustomResourceDefinition", "FlowSchema", "Namespace", "Secret", "Widget"} <= {thing["kind"] for thing in things}


@pytest.mark.parametrize("folder", ["configmaps", "deployments", "example.com/widgets"])
def test_an_object_is_what_the_api_server_says(kubernetes, folder):
    [stored], (_, served) = kubernetes.stored(key_of(folder)), kubernetes.server.call("GET", path_of(folder))
    del served["metadata"]["resourceVersion"]
    assert stored == served


def test_a_secret_is_shown_only_on_request(kubernetes):
    for form in ("simple", "json", "table"):
        text = utl("inspect", "get", kubernetes.snapshot, "/registry/", "--prefix", "-w", form).stdout
        assert key_of("secrets") in text and PASSWORD not in text and PASSWORD_BASE64 not in text
    [secret] = kubernetes.stored(key_of("secrets"), "--show-secrets")
    assert (secret["kind"], secret["metadata"]["namespace"], secret["metadata"]["name"]) == ("Secret", NAMESPACE, "login")
    if kubernetes.is_hardened:
        assert (secret["encrypted"]["provider"], secret["encrypted"]["key"]) == ("aescbc", "key1")
    else:
        assert secret["data"] == {"password": PASSWORD_BASE64}


def test_custom_resources_are_stored_as_the_server_was_told(kubernetes):
    value = kubernetes.client.call("Range", key=key_of("example.com/widgets").encode()).kvs[0].value
    assert value.startswith(b"\xd9\xd9\xf7" if kubernetes.is_hardened else b"{")


@pytest.mark.parametrize("source", ["revision", "snapshot"])
def test_the_objects_of_a_deleted_namespace_come_back(kubernetes, source):
    before, revision = kubernetes.served(), kubernetes.client.call("Range", key=b"/").header.revision
    assert len(before) == 1 + len(OBJECTS)
    kubernetes.delete_namespace()
    kubernetes.server.create("/api/v1/namespaces", {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": f"after-{source}"}})
    earlier = ["--to", revision] if source == "revision" else ["--from", kubernetes.snapshot]
    run(paths.ETCDCTL, "--endpoints", kubernetes.member.address, "undo", "--kubernetes-namespace", NAMESPACE, *earlier, "--yes")
    assert kubernetes.served() == before
    assert kubernetes.server.call("GET", f"/api/v1/namespaces/after-{source}")[0] == 200
    # These lists come from the API server's cache, which only watch events fill.
    for collection, _ in OBJECTS.values():
        until(lambda path=collection: len(kubernetes.server.call("GET", f"{path}?resourceVersion=0")[1]["items"]) == 1, f"{collection} is cached")
