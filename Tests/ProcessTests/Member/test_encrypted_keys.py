"""Private keys that are encrypted, with their passphrases in a file."""

import subprocess

import pytest

from etcdtest import paths
from etcdtest.certificates import Authority, Identity, Security
from etcdtest.ctl import environment
from etcdtest.pair import http
from etcdtest.proxy import Proxy
from etcdtest.server import Server
from etcdtest.utl import run, utl
from etcdtest.waiting import PATIENCE, until
from test_reload import read_again

VARIABLE = "ETCD_KEY_PASSPHRASE_FILE"
FORMS = {"PKCS #8": ["pkey", "-aes256"], "scrypt": ["pkcs8", "-topk8", "-scrypt"], "with headers": ["ec", "-des3"]}


@pytest.fixture(scope="module")
def authority(tmp_path_factory):
    return Authority(tmp_path_factory.mktemp("authority"))


def locked(identity: Identity, passphrase: str, form="PKCS #8") -> Identity:
    identity.key.write_text(run("openssl", *FORMS[form], "-in", identity.key, "-passout", f"pass:{passphrase}").stdout)
    return identity


@pytest.fixture(scope="module")
def secured(authority):
    """A member whose keys for TLS and for tokens have different passphrases."""
    file = authority.directory / "passphrases"
    file.write_text("for TLS\nfor tokens\n")
    tokens = locked(authority.issue("tokens"), "for tokens", "with headers")
    tokens.key.write_text(tokens.certificate.read_text() + tokens.key.read_text())
    security = Security(authority, locked(authority.issue("member"), "for TLS"), client=authority.issue("root"))
    flags = [f"--key-passphrase-file={file}", "--bcrypt-cost=4", f"--auth-token=jwt,priv-key={tokens.key},pub-key={tokens.key},sign-method=ES256"]
    with Server(paths.OURS, security=security, flags=flags, environment={"ETCD_ROOT_PASSWORD": "password"}) as member:
        yield member.start()


def put(member, client: Identity, file, *flags, code=0, **options):
    variables = Security(member.security.authority, client, client).variables | {VARIABLE: file and str(file)}
    waits = [f"--{kind}-timeout={PATIENCE:.0f}s" for kind in ("dial", "command")]
    return run(paths.ETCDCTL, "--endpoints", member.endpoint, *waits, *flags, "put", "k", "v", code=code, env=environment(variables), **options)


@pytest.mark.parametrize("form", FORMS)
def test_each_form_of_key_opens_with_a_passphrase_from_a_pipe(secured, authority, form):
    put(secured, locked(authority.issue("root"), "pass wörd", form), "/dev/stdin", "--user=root:password", input="pass wörd")


@pytest.mark.parametrize(("passphrase", "saved"), [
    ("word", "\ufeffword\r\n"), ("word", "\nother\n word \n\n"), ("word ", "word \r\n"), ("word\r", "word\r\n")])
def test_the_file_may_be_as_editors_save_it(secured, authority, tmp_path, passphrase, saved):
    (tmp_path / "file").write_bytes(saved.encode())
    put(secured, locked(authority.issue("root"), passphrase), tmp_path / "file")


@pytest.mark.parametrize(("saved", "said"), [
    (None, "write its passphrase into a file"), (b"not-this-one\n", "no line of"), (b"\n", "has 0 lines"), ("word".encode("utf-16"), "UTF-16")])
def test_a_key_that_stays_closed_is_named_with_the_reason(secured, authority, tmp_path, saved, said):
    client = locked(authority.issue("root"), "word")
    (tmp_path / "file").write_bytes(saved or b"")
    error = put(secured, client, saved and tmp_path / "file", code=128).stderr
    assert all(part in error for part in (str(client.key), VARIABLE, said)) and "not-this-one" not in error, error


def test_a_renewed_key_may_have_a_new_passphrase(authority, tmp_path):
    own, file = locked(authority.issue("member"), "old"), tmp_path / "file"
    file.write_text("old")
    (tmp_path / "variables").write_text(f"{VARIABLE}={file}\n")
    with Server(paths.OURS, security=Security(authority, own), flags=["--environment-file", str(tmp_path / "variables")]).start() as member:
        file.write_text("new")
        own.replace(locked(authority.issue("renewed"), "new"))
        check = [paths.OURS, "healthcheck", "--endpoint", member.endpoint]
        until(lambda: subprocess.run(check).returncode == 0 and "renewed" in member.log(), member.log_tail)


@pytest.mark.parametrize("is_signalled", [True, False])
def test_settings_that_lacked_a_passphrase_come_in_force_with_it(stopped, authority, tmp_path, is_signalled):
    own, file, variables = authority.issue("member"), tmp_path / "file", tmp_path / "variables"
    friend, stranger = Security(authority, own, authority.issue("root")), Security(authority, own)
    variables.write_text(f"ETCD_CERT_FILE={own.certificate}\nETCD_KEY_FILE={own.key}\n")
    stopped.scheme, stopped.flags = "https", ["--environment-file", str(variables)]
    stopped.start()
    locked(own, "word")
    variables.write_text(variables.read_text() + f"ETCD_CLIENT_CERT_AUTH=true\nETCD_TRUSTED_CA_FILE={authority.certificate}\n{VARIABLE}={file}\n")
    names = '["client-cert-auth","key-passphrase-file","trusted-ca-file"]'
    read_again(stopped)
    until(lambda: f'can be used","flags":{names}' in stopped.log(), stopped.log_tail)
    assert '"changed":[]' in stopped.log()
    file.write_text("word\n")
    if is_signalled:
        read_again(stopped)
        assert f'"changed":{names}' in stopped.log()
    else:
        until(lambda: 'rejected{certificate="client"} 0' in http(stopped.endpoint + "/metrics", context=friend.context)[2], stopped.log_tail)
    assert "loaded changed TLS files" in stopped.log()
    with pytest.raises(OSError):
        http(stopped.endpoint + "/health", context=stranger.context)


def test_with_a_configuration_file_the_error_names_the_setting_that_counts(stopped, authority, tmp_path):
    own, file = locked(authority.issue("member"), "word"), tmp_path / "etcd.yaml"
    stopped.scheme = "https"
    settings = {
        "data-dir": stopped.data, "listen-client-urls": stopped.endpoint, "advertise-client-urls": stopped.endpoint,
        "listen-peer-urls": stopped.peer_url, "client-transport-security": f"{{cert-file: {own.certificate}, key-file: {own.key}}}"}
    file.write_text("".join(f"{name}: {value}\n" for name, value in settings.items()))
    assert "key-passphrase-file" in run(paths.OURS, "--config-file", file, code=1).stderr


def test_a_service_takes_the_variable(member, authority, tmp_path):
    own = locked(authority.issue("proxy"), "word")
    (tmp_path / "file").write_text("word\n")
    with Proxy("grpc", [member.address], "--cert-file", str(own.certificate), "--key-file", str(own.key)) as proxy:
        proxy.environment[VARIABLE] = str(tmp_path / "file")
        run(paths.OURS, "healthcheck", "--endpoint", f"https://{proxy.start().address}")


def test_etcdutl_encrypts_the_keys_that_it_makes_and_reads_them_again(tmp_path):
    (tmp_path / "file").write_text("word\n")
    make, variables = ["certificates", "--dir", tmp_path, "m1"], {VARIABLE: str(tmp_path / "file")}
    utl(*make, env=variables)
    for name in ("ca", "m1", "root"):
        assert "BEGIN ENCRYPTED PRIVATE KEY" in (tmp_path / f"{name}-key.pem").read_text()
        run("openssl", "pkey", "-noout", "-in", tmp_path / f"{name}-key.pem", "-passin", "pass:word")
    assert utl(*make, env=variables).stdout.count("kept") == 3
    assert VARIABLE in utl(*make, env={}, code=1).stderr
