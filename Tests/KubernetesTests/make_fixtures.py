"""Writes the values of Tests/Fixtures/kubernetes anew: `PYTHONPATH=Tests/Support .build/venv/bin/python Tests/KubernetesTests/make_fixtures.py`."""

import contextlib
import pathlib
import tempfile

from kinds import samples
from kubeapi import APIServer, key_of

from etcdtest import paths
from etcdtest.rpc import Client
from etcdtest.server import Server

# By whether the server is hardened: the files, and the folders of their keys.
FILES = {
    False: {"configmap.protobuf": "configmaps", "secret.protobuf": "secrets", "deployment.protobuf": "deployments",
            "widget.json": "example.com/widgets"},
    True: {"secret.encrypted": "secrets", "widget.cbor": "example.com/widgets"},
}
# By the name of their files in the folder `kubectl`: the kinds of the samples that are kept together with what kubectl prints, and their keys.
PRINTED = {
    "pod": ("Pod", "pods/shop"), "service": ("Service", "services/specs/shop"), "event": ("Event", "events/shop"),
    "controllerrevision": ("ControllerRevision", "controllerrevisions/shop"), "text": ("ConfigMap", "configmaps/shop"),
    "certificatesigningrequest": ("CertificateSigningRequest", "certificatesigningrequests"),
}
FOLDER = paths.ROOT / "Tests/Fixtures/kubernetes"


def write_printed(server: APIServer, client: Client) -> None:
    server.add(samples())
    for name, (kind, folder) in PRINTED.items():
        (FOLDER / f"kubectl/{name}.protobuf").write_bytes(client.call("Range", key=f"/registry/{folder}/sample".encode()).kvs[0].value)
        (FOLDER / f"kubectl/{name}.yaml").write_text(server.yaml(kind, "sample"))


def main() -> None:
    for is_hardened, files in FILES.items():
        with (
            tempfile.TemporaryDirectory() as directory, Server(paths.OURS).start() as member, contextlib.closing(Client(member.address)) as client,
            contextlib.closing(APIServer(member, pathlib.Path(directory), is_hardened)) as server,
        ):
            server.fill()
            for name, folder in files.items():
                (FOLDER / name).write_bytes(client.call("Range", key=key_of(folder).encode()).kvs[0].value)
            if not is_hardened:
                write_printed(server, client)


if __name__ == "__main__":
    main()
