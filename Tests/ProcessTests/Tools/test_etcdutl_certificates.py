"""`etcdutl certificates` makes what a cluster with TLS needs, and keeps it up to date."""

import socket
import ssl
import subprocess

import pytest

from etcdtest import paths
from etcdtest.certificates import Identity, Security
from etcdtest.server import Server
from etcdtest.utl import utl


@pytest.fixture
def make(tmp_path):
    """Runs the command in a folder. Returns what it did with each file."""
    def run(*arguments, **options):
        printed = utl("certificates", "--dir", tmp_path, *arguments, **options).stdout
        return {line.split(".pem: ")[0].removeprefix(f"{tmp_path}/"): line.split(".pem: ")[1] for line in printed.splitlines()}
    return run


def identity(folder, name) -> Identity:
    return Identity(name, folder / f"{name}.pem", folder / f"{name}-key.pem", 0)


def test_a_member_and_its_clients_work_with_them(make, tmp_path):
    assert make("m1", "m2") == {"ca": f"made; its key is {tmp_path}/ca-key.pem"} | dict.fromkeys(("m1", "m2", "root"), "made, as there was none")
    security = Security(identity(tmp_path, "ca"), identity(tmp_path, "m1"), identity(tmp_path, "root"))
    with Server(paths.OURS, security=security) as member:
        member.start()
        put = subprocess.run(
            [str(paths.ETCDCTL), "--endpoints", member.endpoint, "put", "foo", "bar"], env=security.variables, capture_output=True, text=True, timeout=60)
        assert put.stdout == "OK\n", put
        # As strict as Python is from 3.13 on.
        security.context.verify_flags |= ssl.VERIFY_X509_STRICT
        with security.context.wrap_socket(socket.create_connection((member.host, member.client_port)), server_hostname="m1") as secured:
            assert secured.getpeercert()["subject"] == ((("commonName", "m1"),),)


def test_only_what_is_missing_wrong_or_old_is_made_again(make, tmp_path):
    make("m1")
    kept = (tmp_path / "m1.pem").read_bytes()
    assert set(make("m1").values()) == {"kept"} and (tmp_path / "m1.pem").read_bytes() == kept
    assert make("m1", "m2", "--hosts", "localhost,127.0.0.1,") == {"ca": "kept", "m1": "kept", "m2": "made, as there was none", "root": "kept"}
    assert make("m1", "--hosts", "etcd.example.com")["m1"] == "made, as the one before lacks a host"
    (tmp_path / "root.pem").unlink()
    assert make("m1", "--days", "29", "--hosts", "etcd.example.com")["root"] == "made, as there was none"
    assert make("m1", "--hosts", "etcd.example.com") == {"ca": "kept", "m1": "kept", "root": "made, as the one before ends soon"}
    # As after a run that was ended between writing the two files.
    (tmp_path / "m1-key.pem").write_bytes((tmp_path / "root-key.pem").read_bytes())
    assert make("m1", "--hosts", "etcd.example.com")["m1"] == "made, as the one before does not fit its key"
    for part in ("ca", "ca-key"):
        (tmp_path / f"{part}.pem").unlink()
    assert make("m1", "--hosts", "etcd.example.com")["m1"] == "made, as the one before is of another authority"


def test_a_lost_key_of_the_authority_and_unusable_names_are_explained(make, tmp_path):
    make("m1")
    (tmp_path / "ca-key.pem").unlink()
    assert "ca.pem is there without its key" in utl("certificates", "--dir", tmp_path, "m1", code=1).stderr
    for name in ("../m1", "ca", ".m1"):
        assert f'"{name}" cannot be the name of a certificate' in utl("certificates", "--dir", tmp_path / "other", name, code=1).stderr
    assert "both would use the file" in utl("certificates", "--dir", tmp_path / "other", "root", code=1).stderr
    assert "--days has to be from 1 to 36500" in utl("certificates", "--dir", tmp_path / "other", "--days", "0", "m1", code=1).stderr
    assert not (tmp_path / "other").exists()
