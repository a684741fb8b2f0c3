"""`make dist`: packs the built suite into the files of a release. The same inputs give the same bytes."""

import argparse
import hashlib
import os
import pathlib
import sys
import tempfile

import archive
import deb
import imagefiles
import libraries
import prefix
import signature
import spdx
from checkout import ROOT, Release, output

PACKERS = {"archive": archive.build, "deb": deb.build, "images": imagefiles.build}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("folder", type=pathlib.Path, help="where the files go; it is made, and must be empty if it exists")
    parser.add_argument("--only", choices=PACKERS, action="append", help="leave out the other packages; may be repeated")
    arguments = parser.parse_args()
    target = arguments.folder.absolute()
    if target.exists() and (not target.is_dir() or any(target.iterdir())):
        sys.exit(f"{target} is not an empty folder: remove it, or name another")
    # A bad one is reported before anything is written.
    deb.maintainer()
    signer = signature.key()
    release, linked = Release.of_checkout(), libraries.linked()
    if output("git", "--no-optional-locks", "status", "--porcelain"):
        print(f"dist: the checkout has changes, so these files can't be made again from commit {release.commit[:12]}", file=sys.stderr)
    os.umask(0o022)
    with tempfile.TemporaryDirectory(dir=ROOT / ".build") as temporary:
        work = pathlib.Path(temporary)
        # New folders would inherit a set-group-ID bit of the checkout.
        work.chmod(0o755)
        legal = work / "legal"
        prefix.write(legal / "THIRD-PARTY-NOTICES", libraries.notices(linked))
        prefix.write(legal / "sbom.spdx.json", spdx.document(release, linked))
        prefix.copy(legal, target)
        for name in dict.fromkeys(arguments.only or PACKERS):
            PACKERS[name](release, legal, work / name, target)
    files = sorted(target.iterdir())
    prefix.write(target / "SHA256SUMS", "".join(f"{hashlib.sha256(path.read_bytes()).hexdigest()}  {path.name}\n" for path in files))
    if signer:
        signature.sign(target / "SHA256SUMS", signer)
    for path in sorted(target.iterdir()):
        print(f"dist: {arguments.folder / path.name}, {path.stat().st_size // 1024 + 1} KiB")


if __name__ == "__main__":
    main()
