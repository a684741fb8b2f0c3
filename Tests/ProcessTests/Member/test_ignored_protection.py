"""A program does not start if a setting asks for protection that it would not give."""

import contextlib
import subprocess

import pytest

from etcdtest import paths
from etcdtest.certificates import Authority
from etcdtest.server import Server, free_port
from etcdtest.waiting import PATIENCE

CERTIFICATE = "--cert-file {cert} --key-file {key}"
SECURE = "--listen-client-urls https://{address} --advertise-client-urls https://{address}"
PEER_CERTIFICATE = "--peer-cert-file {cert} --peer-key-file {key}"
SECURE_PEERS = "--listen-peer-urls https://{peer} --initial-advertise-peer-urls https://{peer} --initial-cluster default=https://{peer}"
FILE = """listen-client-urls: https://{address}
advertise-client-urls: https://{address}
listen-peer-urls: http://{peer}
client-transport-security:
  cert-file: {cert}
  key-file: {key}
"""


@pytest.fixture(scope="module")
def files():
    with contextlib.closing(Authority()) as authority:
        identity = authority.issue("m")
        yield {"ca": authority.certificate, "cert": identity.certificate, "key": identity.key}


def prepare(member: Server, files: dict, words: str, text: str | None) -> None:
    """`words` has flags and variables. `text` is added to the configuration file, or is the environment file."""
    values = files | {"address": member.address, "peer": f"{member.host}:{member.peer_port}", "other": f"127.0.0.1:{free_port()}"}
    given = words.format(**values).split()
    member.environment = dict(word.split("=", 1) for word in given if word.startswith("ETCD"))
    member.flags = [word for word in given if not word.startswith("ETCD")]
    if text is None:
        return
    (member.directory / "settings").write_text((text if "--environment-file" in words else FILE + text).format(**values))
    if "--environment-file" not in words:
        member.arguments = lambda: [str(paths.OURS), "--config-file", "settings", *member.flags]


@pytest.mark.parametrize(("words", "text", "named"), [
    ("--client-cert-auth --trusted-ca-file {ca}", "", "--trusted-ca-file"), ("ETCD_CLIENT_CERT_AUTH=1", "", "ETCD_CLIENT_CERT_AUTH"),
    ("--peer-client-cert-auth", "", "--peer-client-cert-auth"), ("--tls-min-version TLS1.3", "", "--tls-min-version"),
    ("--client-crl-file list", "  trusted-ca-file: {ca}", "--client-crl-file"), ("--audit-log audit", "", "--audit-log"),
    ("--data-dir elsewhere", "", "--data-dir"), ("ETCD_DATA_DIR=elsewhere", "", "ETCD_DATA_DIR"),
    ("", "  client-cert-atuh: true", "client-cert-atuh (settings, line 7)"), ("", "  client_cert_auth: yes", "client_cert_auth"),
    ("", "  ca-file: {ca}", "ca-file"), ("", "clientCertAuth: true", "clientCertAuth"), ("", "tls:\n  client-cert-auth: true", "line 8"),
    ("", "peer-transport-securty:\n  client-cert-auth: true", "peer-transport-security.client-cert-auth"),
    ("", "  cacert: {ca}", "client-transport-security.trusted-ca-file"), ("", "ETCD_CLIENT_CERT_AUTH: true", "line 7"),
    (f"{SECURE} {CERTIFICATE} ETCD_CLIENT_TRUSTED_CA_FILE={{ca}}", None, "Write ETCD_TRUSTED_CA_FILE"),
    ("--environment-file settings", 'DAEMON_ARGS="--name a --client-cert-auth"', "--client-cert-auth"),
    ("--environment-file settings", "Environment=ETCD_TRUSTED_CA_FILE=ca", "line 1"), ("--environment-file settings", "CLIENT_CERT_AUTH=1", "line 1"),
    ("", "  trusted-ca-file: {ca}\n  allowed-cns: [alice]", "allowed-cns"),
    ("", "  client-cert-auth: true\n  client-cert-auth: false", "line 8 replaces it"),
    ("", "  client-cert-auth: false\nclient-cert-auth: true", "line 7 sets the same"),
    ("", "  trusted-ca-file: {ca}\nclient-transport-security:\n  cert-file: {cert}\n  key-file: {key}", "line 8 replaces it"),
    ("", "---\nclient-cert-auth: true", "first document"), ("ETCD_CLIENT_CERT_AUHT=true", "", "ETCD_CLIENT_CERT_AUHT"),
    ("ETCD_CLIENT_CERT_AUHT=true", None, "ETCD_CLIENT_CERT_AUTH"), ("ETCD_ROOT_PASWORD=swordfish", None, "ETCD_ROOT_PASSWORD"),
    ("--environment-file settings", "ETCD_CLIENT_CERT_AUTH: true", "line 1"), ("--environment-file settings", "\n--client-cert-auth", "line 2"),
    ("--client-cert-auth --trusted-ca-file {ca} " + CERTIFICATE, None, "--client-cert-auth"), ("--trusted-ca-file {ca}", None, "--trusted-ca-file"),
    (CERTIFICATE, None, "--cert-file"), ("--auto-tls", None, "--auto-tls"),
    (f"{SECURE} {CERTIFICATE} --client-cert-auth", None, "any public CA"), ("", "  client-cert-auth: true", "any public CA"),
    (f"{SECURE} {CERTIFICATE} --client-cert-allowed-cn alice", None, "--client-cert-allowed-cn"),
    (f"{SECURE} --auto-tls --trusted-ca-file {{ca}}", None, "--auto-tls"),
    (f"{SECURE_PEERS} {PEER_CERTIFICATE} --peer-client-cert-auth", None, "--peer-trusted-ca-file"),
    (f"{SECURE_PEERS} --peer-auto-tls --peer-client-cert-auth", None, "--peer-auto-tls"),
])
def test_a_member_refuses_to_start_and_names_the_setting(stopped, files, words, text, named):
    prepare(stopped, files, words, text)
    stopped.spawn()
    assert stopped.wait_exit() == 1
    assert named in stopped.log() and "swordfish" not in stopped.log()
    assert not stopped.data.exists() and not (stopped.directory / "default.etcd").exists()


@pytest.mark.parametrize(("words", "text"), [
    ("--client-cert-auth=false --trusted-ca-file= --tls-min-version TLS1.2 --log-level debug --name other ETCD_AUTO_TLS=false", ""),
    ("--client-cert-auth --trusted-ca-file other --cert-file other --data-dir other", "  trusted-ca-file: {ca}\ndata-dir: data"),
    ("--data-dir default.etcd", ""), ("ETCD_CLIENT_CRT_FILE=a ETCD_CACERT=a ETCD_CA_CERT_FILE=a", None),
    ("--environment-file settings", "ETCDCTL_CA_FILE=a\nETCDCTL_CERT_FILE=a\nETCDCTL_CACERT=a\nGOMAXPROCS=2\nDAEMON_ARGS=--debug"),
    ("", "  client-cert-atuh: false\n  trusted-ca-fiel: ''\n  ca-file:\n  colour: blue\nsnapshot-cuont: 5\ndata_dir: other"),
    ("", "  trusted-ca-file: {ca}\n  ca-file: {ca}"),
    ("ETCD_CERT_DIR=/ssl ETCD_PEER_CERT_DIR=/ssl ETCD_CLIENT_CERT_PATH=/a.pem ETCD_CONF_FILE=/a ETCD_PID_FILE=/a ETCD_CA_FILE=", None),
    (f"--listen-client-urls http://{{address}},https://{{other}} {CERTIFICATE} --client-cert-auth --trusted-ca-file {{ca}}", None),
    (f"{PEER_CERTIFICATE} --peer-client-cert-auth --peer-cert-allowed-cn m", None), ("--cert-file= --client-cert-auth=false", None),
])
def test_a_setting_that_asks_for_nothing_more_is_no_reason(stopped, files, words, text):
    prepare(stopped, files, words, text)
    assert stopped.start().running()


@pytest.mark.parametrize(("program", "words", "variable", "named"), [
    (paths.PROXY, f"grpc --listen-addr http://{{address}} {CERTIFICATE} --trusted-ca-file {{ca}}", {}, "--cert-file"),
    (paths.PROXY, f"grpc --listen-addr {{address}} {CERTIFICATE}", {"ETCD_PROXY_TRUSTED_CA_FILE": "ca.pem"}, "ETCD_PROXY_TRUSTED_CA_FILE"),
    (paths.PROXY, "grpc --listen-addr {address}", {"ETCD_PROXY_NAMESPACE": "app/"}, "--namespace"),
    (paths.OURS, f"grpc-proxy start --listen-addr {{address}} {CERTIFICATE} --client-crl-file list", {}, "--client-crl-file"),
    (paths.OURS, "--proxy on --listen-client-urls http://{address} --client-cert-auth", {}, "--client-cert-auth"),
    (paths.DISCOVERY, f"--listen-urls http://{{address}} {CERTIFICATE}", {}, "--cert-file"),
    (paths.BACKUP, "--once --to backups --endpoints {address}", {"ETCD_BACKUP_ENCRYPTTO": "age1"}, "ETCD_BACKUP_ENCRYPT_TO"),
])
def test_so_do_the_other_programs(files, tmp_path, program, words, variable, named):
    given = words.format(address=f"127.0.0.1:{free_port()}", **files).split()
    done = subprocess.run([program, *given], env=variable, cwd=tmp_path, capture_output=True, text=True, timeout=PATIENCE)
    assert done.returncode != 0 and named in done.stderr
