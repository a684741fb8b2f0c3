"""`make dist` signs the checksums, and the manual's commands verify them."""

import os
import shutil
import subprocess
import tempfile

import pytest

import installation

KEYS = ("maintainer@example.invalid", "stranger@example.invalid")


@pytest.fixture(scope="module")
def home():
    """That of gpg, with a key for each of KEYS. Its path is short, since a socket lies in it."""
    with tempfile.TemporaryDirectory() as folder:
        for name in KEYS:
            subprocess.run(["gpg", "--homedir", folder, "--batch", "--passphrase", "", "--quick-generate-key", name, "ed25519"], check=True)
        yield folder
        subprocess.run(["gpgconf", "--homedir", folder, "--kill", "gpg-agent"], check=True)


def test_the_manual_accepts_the_signed_release_and_no_other(home, tmp_path):
    release = tmp_path / "release"
    done = installation.pack(release, "--only=archive", GNUPGHOME=home, SIGNING_KEY=KEYS[0])
    assert done.returncode == 0, done.stderr

    def succeeds(page, heading, key=KEYS[0]):
        script = "".join(installation.blocks(page, heading))
        return subprocess.run(["sh", "-ec", script], cwd=release, env=os.environ | {"GNUPGHOME": home, "SIGNING_KEY": key}).returncode == 0

    for key in reversed(KEYS):
        assert succeeds("releasing.md", "The signature", key)
        assert succeeds("install-details.md", "Check the signature") == (key == KEYS[0])
    assert succeeds("install.md", "Check the files")
    shutil.copy(release / "THIRD-PARTY-NOTICES", release / "SHA256SUMS")
    assert not succeeds("install-details.md", "Check the signature")


@pytest.mark.parametrize(("name", "count"), [("nobody@example.invalid", 0), ("example.invalid", 2)])
def test_a_name_that_is_not_of_one_key_is_refused_before_anything_is_written(home, tmp_path, name, count):
    done = installation.pack(tmp_path / "release", GNUPGHOME=home, SIGNING_KEY=name)
    assert done.returncode == 1 and f'SIGNING_KEY is "{name}", and gpg has {count} such keys' in done.stderr, done.stderr
    assert not (tmp_path / "release").exists()
