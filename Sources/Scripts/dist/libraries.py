"""Finds out from the linker's map which libraries are in the executable, and collects their versions and notices from this machine."""

import dataclasses
import functools
import os
import pathlib
import re
import subprocess
import sys

from checkout import LINK_MAP, NAME, output

# A line of lld's map about a section of an input file: two addresses, size, alignment, and `file:(section)` or `archive(member):(section)`.
INPUT = re.compile(r"^ *\w+ +\w+ +\w+ +\d+ {9}(/.*?)(?:\([^()/]*\))?:\(", re.M)
# SwiftPM keeps the objects of each of our modules in a folder of its own.
OWN_OBJECT = re.compile(r"\.build/[^/]+\.o$")
SWIFT_RUNTIME = "/lib/swift_static/"
KUBERNETES_NOTICE = """\
The programs have a table of the numbers, names and types of the fields of Kubernetes' objects. It was generated from k8s.io/api and
k8s.io/apimachinery, in Debian's packages golang-k8s-api-dev and golang-k8s-apimachinery-dev.

Copyright The Kubernetes Authors, under the Apache License 2.0: /usr/share/common-licenses/Apache-2.0
"""


@dataclasses.dataclass
class Library:
    name: str
    version: str
    supplier: str
    # Its package URL, by which scanners look for known defects.
    purl: str
    notice: pathlib.Path
    files: list[pathlib.Path] = dataclasses.field(default_factory=list)


def linked() -> list[Library]:
    if not LINK_MAP.exists():
        sys.exit(f"there is no {LINK_MAP}, which says what the linker took: remove {LINK_MAP.parent}/release/etcd-suite, and run `make dist`")
    inputs = {os.path.realpath(name) for name in set(INPUT.findall(LINK_MAP.read_text(errors="replace"))) if not OWN_OBJECT.search(name)}
    if not inputs:
        sys.exit(f"{LINK_MAP} names no library: it has to be the map of a static link by lld")
    found: dict[str, Library] = {}
    for path in sorted(inputs):
        library = _of_debian(pathlib.Path(path))
        if not library and SWIFT_RUNTIME in path:
            library = _of_toolchain(pathlib.Path(path.split(SWIFT_RUNTIME)[0]))
        if not library:
            sys.exit(f"the linker took {path}, which is in no Debian package, so its version and notice are unknown: build with Debian's library")
        found.setdefault(library.name, dataclasses.replace(library, files=[])).files.append(pathlib.Path(path))
    return [found[name] for name in sorted(found)]


def notices(libraries: list[Library]) -> str:
    parts = [f"The programs of {NAME} contain the libraries and the data below. These notices are about those only.\n"]
    texts = {f"{library.name} {library.version}": library.notice.read_text() for library in libraries}
    texts["Kubernetes' API"] = KUBERNETES_NOTICE
    # Debian's notices refer to the common licences by their paths.
    for name in sorted(set(re.findall(r"/usr/share/common-licenses/[\w.-]*\w", "".join(texts.values())))):
        if os.path.exists(name):
            texts[name] = pathlib.Path(name).read_text()
    parts += [f"{'=' * 100}\n{title}\n{'=' * 100}\n\n{text}" for title, text in texts.items()]
    return "\n".join(parts)


@functools.cache
def _of_toolchain(toolchain: pathlib.Path) -> Library:
    printed = subprocess.run([toolchain / "bin/swiftc", "--version"], capture_output=True, text=True).stdout
    version = re.search(r"Swift version (\S+)", printed)
    if not version:
        sys.exit(f"{toolchain}/bin/swiftc does not say its version: build with a toolchain of swift.org")
    notice = _existing(toolchain / "share/swift/LICENSE.txt", "Swift's runtime")
    return Library("swift", version[1], "The Swift project", f"pkg:generic/swift@{version[1]}", notice)


def _of_debian(path: pathlib.Path) -> Library | None:
    """The package is installed on this machine, or setup.sh has unpacked it into a folder that has its own list of packages."""
    root = next((folder for folder in path.parents if (folder / "var/lib/dpkg/status").exists()), pathlib.Path("/"))
    query, inside = ["dpkg-query", f"--admindir={root / 'var/lib/dpkg'}"], f"/{path.relative_to(root)}"
    # /lib leads to /usr/lib, and dpkg knows a file by one of its two names.
    owners = subprocess.run([*query, "--search", inside, inside.removeprefix("/usr")], capture_output=True, text=True).stdout
    if not owners:
        return None
    fields = "${Package} ${source:Package} ${source:Version}"
    package, source, version = output(*query, "--show", f"--showformat={fields}", owners.split(": ")[0]).split()
    purl = f"pkg:deb/debian/{source}@{version.replace('+', '%2B')}?arch=source"
    return Library(source, version, "Debian", purl, _existing(root / "usr/share/doc" / package / "copyright", str(path)))


def _existing(notice: pathlib.Path, library: str) -> pathlib.Path:
    if not notice.exists():
        sys.exit(f"there is no {notice}, the notice of {library}: install that library again, with its documents")
    return notice
