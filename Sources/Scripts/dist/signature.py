"""Signs the checksums of a release with the maintainer's OpenPGP key, which SIGNING_KEY names. The key stays with gpg."""

import os
import pathlib
import shutil
import subprocess
import sys


def key() -> str | None:
    """The fingerprint of the one secret key that SIGNING_KEY names. None: the release is not signed."""
    name = os.environ.get("SIGNING_KEY", "").strip()
    if not name:
        return None
    if not shutil.which("gpg"):
        sys.exit(f'SIGNING_KEY is "{name}", and there is no gpg: install the package gnupg')
    listed = subprocess.run(["gpg", "--batch", "--with-colons", "--list-secret-keys", "--", name], capture_output=True, text=True)
    rows = [line.split(":") for line in listed.stdout.splitlines()]
    # The capital S says that the key or one of its subkeys can sign today.
    found = [after[9] for row, after in zip(rows, rows[1:], strict=False) if row[0] == "sec" and "S" in row[11] and after[0] == "fpr"]
    if len(found) != 1:
        sys.exit(f'SIGNING_KEY is "{name}", and gpg has {len(found)} such keys that can sign: give a fingerprint from `gpg --list-secret-keys`')
    return found[0]


def sign(checksums: pathlib.Path, fingerprint: str) -> None:
    """Writes the signature beside the file. gpg may ask for the key's passphrase."""
    signature = checksums.with_name(checksums.name + ".asc")
    done = subprocess.run(["gpg", "--local-user", fingerprint, "--armor", "--detach-sign", "--output", "-", "--", checksums], stdout=subprocess.PIPE)
    if done.returncode != 0:
        sys.exit(f"gpg has not signed {checksums} with the key {fingerprint}, so the release is not complete")
    signature.write_bytes(done.stdout)
