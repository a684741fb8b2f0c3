"""Writes the values of Tests/Fixtures/kubernetes anew: `PYTHONPATH=Tests/Support .build/venv/bin/python Tests/KubernetesTests/make_fixtures.py`."""

import contextlib
import pathlib
import tempfile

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


def main() -> None:
    for is_hardened, files in FILES.items():
        with (
            tempfile.TemporaryDirectory() as directory, Server(paths.OURS).start() as member, contextlib.closing(Client(member.address)) as client,
            contextlib.closing(APIServer(member, pathlib.Path(directory), is_hardened)) as server,
        ):
            server.fill()
            for name, folder in files.items():
                (paths.ROOT / "Tests/Fixtures/kubernetes" / name).write_bytes(client.call("Range", key=key_of(folder).encode()).kvs[0].value)


if __name__ == "__main__":
    main()
