"""The Debian package. Its control file and scripts are in the folder `debian`."""

import email.utils
import gzip
import hashlib
import os
import pathlib
import re
import sys

import prefix
from checkout import NAME, Release, output

SOURCES = pathlib.Path(__file__).resolve().parent / "debian"
# dpkg needs an address. Nobody can own one in this domain.
NO_MAINTAINER = f"{NAME} <nobody@{NAME}.invalid>"


def maintainer() -> str:
    named = os.environ.get("MAINTAINER") or NO_MAINTAINER
    if not re.fullmatch(r"[^<>\n]+ <[^\s<>@]+@[^\s<>@]+>", named):
        sys.exit(f'MAINTAINER is "{named}": write a name and an address, as in "Platform Team <platform@example.com>"')
    return named


def file_name(release: Release) -> str:
    """Unlike the package's version, it has no ~. GitHub would rename such a file, and SHA256SUMS would not list the new name."""
    return f"{NAME}_{release.version}_{release.architecture}.deb"


def build(release: Release, legal: pathlib.Path, work: pathlib.Path, target: pathlib.Path) -> None:
    """`legal` is the folder with the notices and the SPDX list."""
    # For dpkg, 1.0.0~rc.1 is older than 1.0.0.
    version = release.version.replace("-", "~")
    _add_files(release, version, legal, work / "usr")
    _add_control(release, version, work)
    for path in [work, *work.rglob("*")]:
        os.utime(path, (release.epoch, release.epoch), follow_symlinks=False)
    package = target / file_name(release)
    output("env", f"SOURCE_DATE_EPOCH={release.epoch}", "dpkg-deb", "--root-owner-group", "-Zgzip", "-z6", "--build", work, package)


def _add_files(release: Release, version: str, legal: pathlib.Path, usr: pathlib.Path) -> None:
    documents = usr / "share/doc" / NAME
    prefix.add_programs(usr / "bin", symbolic=True)
    prefix.add_service(usr, pathlib.PurePath("/usr"))
    prefix.add_help(usr, release.version, zsh_folder="vendor-completions")
    prefix.add_documents(documents)
    prefix.copy(legal, documents)
    prefix.copy(SOURCES / "copyright", documents / "copyright")
    prefix.copy(SOURCES / "etcd-server.conf", usr / "share" / NAME / "etcd-server.conf")
    prefix.copy(SOURCES / "lintian-overrides", usr / "share/lintian/overrides" / NAME)
    prefix.write(documents / "changelog", (
        f"{NAME} ({version}) unstable; urgency=medium\n\n  * Built from commit {release.commit}.\n    CHANGELOG.md lists the changes.\n\n"
        f" -- {maintainer()}  {email.utils.formatdate(release.epoch).replace('-0000', '+0000')}\n"))
    for path in [documents / "changelog", *usr.glob("share/man/man1/*.1")]:
        prefix.write(path.with_name(f"{path.name}.gz"), gzip.compress(path.read_bytes(), compresslevel=9, mtime=0))
        path.unlink()


def _add_control(release: Release, version: str, work: pathlib.Path) -> None:
    files = sorted(path for path in work.rglob("*") if path.is_file() and not path.is_symlink())
    control = (SOURCES / "control").read_text().format(
        version=version, etcd_version=release.etcd_version, architecture=release.architecture, maintainer=maintainer(),
        size_kib=sum(path.stat().st_size // 1024 + 1 for path in files))
    prefix.write(work / "DEBIAN/control", control)
    prefix.write(work / "DEBIAN/md5sums", "".join(f"{hashlib.md5(path.read_bytes()).hexdigest()}  {path.relative_to(work)}\n" for path in files))
    for script in ("preinst", "postinst", "prerm", "postrm"):
        prefix.write(work / "DEBIAN" / script, (SOURCES / script).read_bytes(), 0o755)
