"""A program that runs as the user of the unprivileged image meets files of root: it names the file, what it needs, the user and the ways out."""

import os
import pathlib
import shutil
import subprocess
import tempfile

import pytest

from etcdtest import paths
from etcdtest.rpc import Client
from etcdtest.server import Server, free_port
from etcdtest.waiting import PATIENCE

USER = 65532
pytestmark = pytest.mark.skipif(os.geteuid() != 0, reason="only root can run a program as another user")


@pytest.fixture(scope="module")
def place():
    """A folder of root with the programs, and a member that runs. `open` in it belongs to the user, and `closed` cannot be entered."""
    with tempfile.TemporaryDirectory(prefix="etcd-denied-") as name, Server(paths.OURS) as member:
        folder = pathlib.Path(name)
        folder.chmod(0o755)
        for program in (paths.OURS, paths.ETCDCTL, paths.OUR_UTL, paths.BACKUP, paths.PROXY, paths.CONFD, paths.METAD):
            shutil.copy(program, folder)
        subprocess.run(
            ["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj", "/CN=m", "-keyout", "secret",
             "-out", "cert.pem"], cwd=folder, check=True, capture_output=True)
        client = Client(member.start().address)
        (folder / "snapshot.db").write_bytes(b"".join(part.blob for part in client.snapshot()))
        client.close()
        shutil.copy(folder / "snapshot.db", folder / "secret.db")
        for directory in ("open", "closed", "data"):
            (folder / directory).mkdir()
        with Server(paths.OURS) as earlier:
            earlier.start().stop()
            shutil.copytree(earlier.data, folder / "of-root")
            shutil.copytree(earlier.data, folder / "database-of-root")
        subprocess.run(["chown", "-R", str(USER), "open", "database-of-root"], cwd=folder, check=True)
        os.chown(folder / "database-of-root/member/snap/lmdb", 0, 0)
        for file, mode in {"secret": 0o600, "secret.db": 0o600, "cert.pem": 0o644, "snapshot.db": 0o644, "closed": 0o700, "data": 0o755}.items():
            (folder / file).chmod(mode)
        yield folder, member


MEMBER = "etcd --listen-client-urls {client} --advertise-client-urls {client} --listen-peer-urls {peer} --data-dir "
CASES = [
    (MEMBER + "data", "read, write and enter data"),
    (MEMBER + "data/new", "write and enter data"),
    (MEMBER + "closed/new", "write and enter closed"),
    (MEMBER + "of-root", "read, write and enter of-root"),
    (MEMBER + "database-of-root", "read and write database-of-root/member/snap/lmdb"),
    (MEMBER + "open/wal --wal-dir data/wal", "write and enter data"),
    (MEMBER + "open/key --cert-file cert.pem --key-file secret", "read secret"),
    (MEMBER + "open/key --cert-file closed/cert.pem --key-file secret", "read and enter closed"),
    (MEMBER + "open/jwt --auth-token jwt,sign-method=ES256,priv-key=secret", "read secret"),
    (MEMBER + "open/log --log-outputs data/log", "write and enter data"),
    (MEMBER + "open/log --log-outputs cert.pem", "read and write cert.pem"),
    (MEMBER + "open/audit --audit-log data/audit", "write and enter data"),
    ("etcd --config-file secret", "read secret"),
    ("etcd --environment-file secret", "read secret"),
    ("etcdctl --endpoints {running} snapshot save data/new.db", "write and enter data"),
    ("etcdctl --endpoints {client} --cacert cert.pem --cert cert.pem --key secret get k", "read secret"),
    ("etcdutl snapshot status secret.db", "read secret.db"),
    ("etcdutl snapshot restore secret.db --data-dir open/restored", "read secret.db"),
    ("etcdutl snapshot restore snapshot.db --data-dir data/restored", "write and enter data"),
    ("etcdutl defrag --data-dir of-root", "enter of-root"),
    ("etcdutl defrag --data-dir database-of-root", "database-of-root/member/snap/lmdb"),
    ("etcd-backup --once --endpoints {running} --to data", "write and enter data"),
    ("etcd-proxy grpc --endpoints {running} --listen-addr 127.0.0.1:{port} --cert-file cert.pem --key-file secret", "read secret"),
    ("etcd-confd --onetime --node {running} --config-file secret", "read secret"),
    ("etcd-metad --listen 127.0.0.1:{port} --config secret", "read secret"),
]


@pytest.mark.parametrize(("command", "need"), CASES)
def test_the_message_says_what_to_do(place, command, need):
    folder, member = place
    words = command.format(
        client=f"https://127.0.0.1:{free_port()}" if "--cert" in command else f"http://127.0.0.1:{free_port()}",
        peer=f"http://127.0.0.1:{free_port()}", port=free_port(), running=member.endpoint).split()
    done = subprocess.run(
        [folder / words[0], *words[1:]], cwd=folder, user=USER, group=USER, extra_groups=[], env={}, capture_output=True, text=True,
        check=False, timeout=PATIENCE)
    said = done.stdout + done.stderr
    assert done.returncode != 0, said
    for text in (f"{need} (owner 0", f"user {USER}", "chown or chmod", "--user", "etcd-swift:compat"):
        assert text in said, said
