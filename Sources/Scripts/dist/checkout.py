"""What a release is made from: the built executable, and the version and date of the commit."""

import dataclasses
import os
import pathlib
import re
import subprocess
import sys

ROOT = pathlib.Path(__file__).resolve().parents[3]
NAME = "etcd-swift"
# `make dist` names a processor, and packs what release.sh has built for it. Without one, it is the build of `make release`.
_SUFFIX = f"-{os.environ['RELEASE_FOR']}" if os.environ.get("RELEASE_FOR") else ""
SUITE = ROOT / f".build/dist{_SUFFIX}/etcd-suite"
LINK_MAP = ROOT / f".build/static{_SUFFIX}/etcd-suite.map"
# There is one only for another processor than this machine's.
EMULATOR = ROOT / f".build/cross/qemu{_SUFFIX}"
# The executable also answers to `confd` and `metad`. Those names are not installed, so that they never replace the originals of a user.
PROGRAMS = ("etcd", "etcdctl", "etcdutl", "etcd-admin", "etcd-backup", "etcd-discovery", "etcd-proxy", "etcd-confd", "etcd-metad")


def output(*command: str | pathlib.Path) -> str:
    """What the command prints. If it fails, it has said why, and this program ends."""
    done = subprocess.run(command, cwd=ROOT, stdout=subprocess.PIPE, text=True)
    if done.returncode != 0:
        sys.exit(f"`{' '.join(map(str, command))}` ended with status {done.returncode}")
    return done.stdout


def ask(program: str, *arguments: str, **variables: str) -> str:
    """What a program of the suite prints. The caller's ETCD variables do not reach it."""
    if not SUITE.exists():
        sys.exit(f"there is no {SUITE}: `make release` builds it, with a Swift toolchain in PATH")
    command: list[str | pathlib.Path] = [program, *arguments]
    executable = SUITE
    if EMULATOR.is_file():
        command, executable = [EMULATOR, "-0", program, SUITE, *arguments], EMULATOR
    return subprocess.run(command, executable=executable, env=variables, stdout=subprocess.PIPE, text=True, check=True).stdout


def built_version() -> str:
    version, printed = output("Sources/Scripts/version.sh").strip(), ask("etcd", "--version")
    if not re.search(rf"^Server: {NAME} {re.escape(version)}\s", printed, re.M):
        sys.exit(f"{SUITE} is not version {version}, as the sources are: `make release` builds it again")
    return version


@dataclasses.dataclass(frozen=True)
class Release:
    version: str
    # The release of etcd whose interfaces the suite has.
    etcd_version: str
    # As Go and Debian name it, such as amd64.
    architecture: str
    commit: str
    # The date of all files, in seconds since 1970.
    epoch: int

    @staticmethod
    def of_checkout() -> "Release":
        if not (ROOT / ".git").exists():
            sys.exit(f"{ROOT} is no git checkout: a release takes its date from the commit, so make it in a clone")
        commit, date = output("git", "log", "-1", "--no-show-signature", "--format=%H %ct").split()
        epoch = os.environ.get("SOURCE_DATE_EPOCH") or date
        if not re.fullmatch(r"[0-9]{1,10}", epoch) or int(epoch) >= 2**32:
            sys.exit(f'SOURCE_DATE_EPOCH is "{epoch}": write seconds since 1970, or leave it out to take the date of the commit')
        fields = dict(re.findall(r"^(.+?): (.*)$", ask("etcd", "--version"), re.M))
        return Release(built_version(), fields["etcd Version"], fields["OS/Arch"].split("/")[1], commit, int(epoch))
