"""etcd-confd -secret-keyring: values that the real gpg has encrypted reach the file, and no failure changes the file or shows a secret."""

import base64
import gzip
import random
import subprocess
import tempfile

import pytest

from etcdtest import paths
from etcdtest.pair import SEED
from etcdtest.waiting import PATIENCE

CURVE = "Key-Type: EDDSA\nKey-Curve: ed25519\nSubkey-Type: ECDH\nSubkey-Curve: cv25519"
KEYS = {
    "rsa": "%no-protection\nKey-Type: RSA\nKey-Length: 2048\nSubkey-Type: RSA\nSubkey-Length: 2048",
    "curve": f"%no-protection\n{CURVE}",
    "protected": f"{CURVE}\nPassphrase: words",
}


class GnuPG:
    def __init__(self, home: str):
        self.home = home

    def run(self, *arguments: str, given: bytes = b"") -> bytes:
        command = ["gpg", "--homedir", self.home, "--batch", "--pinentry-mode", "loopback", "--passphrase", "words", *arguments]
        done = subprocess.run(command, input=given, capture_output=True, timeout=PATIENCE)
        assert done.returncode == 0, done.stderr
        return done.stdout

    def keyring(self, name: str, *options: str) -> bytes:
        return self.run(*options, "--export-secret-keys", f"<{name}@example.com>")

    def encrypt(self, name: str, secret: bytes, *options: str) -> bytes:
        return base64.b64encode(self.run(*options, "--encrypt", "--recipient", f"<{name}@example.com>", given=gzip.compress(secret)))


@pytest.fixture(scope="module")
def gpg():
    # Not pytest's folder, whose path can be too long for the agent's socket.
    with tempfile.TemporaryDirectory(prefix="gpg") as home:
        try:
            gpg = GnuPG(home)
            for name, parameters in KEYS.items():
                gpg.run("--generate-key", given=f"{parameters}\nName-Email: {name}@example.com\n".encode())
            yield gpg
        finally:
            subprocess.run(["gpgconf", "--homedir", home, "--kill", "all"], check=True, timeout=PATIENCE)


@pytest.fixture
def render(member, client, tmp_path):
    """Stores the values below /secrets and renders the template once, over a file that has "old". Returns the run and the file."""

    def render(template: str, keyring: bytes, **values: bytes):
        for name, value in values.items():
            client.call("Put", key=f"/secrets/{name}".encode(), value=value)
        files = {
            "conf.d/app.toml": f'[template]\nsrc = "app.tmpl"\ndest = "{tmp_path}/app.conf"\nkeys = ["/secrets"]\n'.encode(),
            "templates/app.tmpl": template.encode(),
            "keyring": keyring,
            "app.conf": b"old",
        }
        for name, content in files.items():
            (tmp_path / name).parent.mkdir(exist_ok=True)
            (tmp_path / name).write_bytes(content)
        command = [paths.CONFD, "-onetime", "-backend", "etcdv3", "-node", member.address, "-confdir", tmp_path, "-log-level", "debug"]
        done = subprocess.run([*command, "-secret-keyring", tmp_path / "keyring"], capture_output=True, text=True, timeout=PATIENCE)
        assert "hunter" not in done.stdout + done.stderr
        return done, (tmp_path / "app.conf").read_bytes()

    return render


@pytest.mark.parametrize(("key", "options"), [("rsa", ["--armor"]), ("curve", [])])
def test_the_four_functions_decrypt(gpg, render, key, options):
    template = """{{cgetv "/secrets/a"}}
{{with cget "/secrets/b"}}{{.Key}}={{.Value}}{{end}}
{{range cgets "/secrets/*"}}{{.Key}}={{.Value}};{{end}}
{{range cgetvs "/secrets/a*"}}{{.}};{{end}}"""
    done, text = render(template, gpg.keyring(key, *options), a=gpg.encrypt(key, b"hunter1"), b=gpg.encrypt(key, b"hunter2"))
    assert done.returncode == 0, done.stderr
    assert text == b"hunter1\n/secrets/b=hunter2\n/secrets/a=hunter1;/secrets/b=hunter2;\nhunter1;"


def test_long_binary_values_are_decrypted_with_each_cipher(gpg, render):
    """gpg writes them in parts with partial lengths. A static executable has fewer of OpenSSL's ciphers than the unit tests have."""
    compressions = {"AES": "none", "AES192": "zip", "AES256": "zlib", "3DES": "none", "CAST5": "zip"}
    secret = random.Random(SEED).randbytes(50_000)
    values = {cipher: gpg.encrypt("rsa", secret, "--cipher-algo", cipher, "--compress-algo", how) for cipher, how in compressions.items()}
    done, text = render('{{range cgetvs "/secrets/*"}}{{.}}{{end}}', gpg.keyring("rsa"), **values)
    assert done.returncode == 0, done.stderr
    assert text == secret * len(values)


def test_a_failure_says_why_and_leaves_the_file(gpg, render):
    value = gpg.encrypt("curve", b"hunter2")
    message = base64.b64decode(value)
    for keyring, stored, reason in [
        (gpg.keyring("rsa"), value, "which the keyring lacks"),
        (gpg.keyring("protected"), value, "protected by a passphrase"),
        (gpg.run("--armor", "--export"), value, "no secret key"),
        (gpg.keyring("curve"), base64.b64encode(message[:-1] + bytes([message[-1] ^ 1])), "damaged"),
        (gpg.keyring("curve"), b"hunter2!", "not an OpenPGP message"),
    ]:
        done, text = render('{{cgetv "/secrets/a"}}', keyring, a=stored)
        assert done.returncode != 0 and reason in done.stderr, done
        assert text == b"old"
