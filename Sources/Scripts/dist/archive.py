"""The archive, with the layout and the names of etcd's: the programs lie at the top of one folder, which has the archive's name."""

import pathlib

import helptext
import manuals
import prefix
import tarball
from checkout import Release


def build(release: Release, legal: pathlib.Path, work: pathlib.Path, target: pathlib.Path) -> None:
    """`legal` is the folder with the notices and the SPDX list."""
    top = work / f"etcd-v{release.etcd_version}-swift.{release.version}-linux-{release.architecture}"
    # Hard links: a script can copy or move any program without the others.
    prefix.add_programs(top, symbolic=False)
    prefix.add_service(top, pathlib.PurePath("/usr/local"))
    prefix.add_help(top, release.version)
    prefix.add_documents(top)
    prefix.copy(legal, top)
    (top / "docs").rename(top / "Documentation")
    (top / "docs").symlink_to("Documentation")
    prefix.write(top / "README-etcdctl.md", manuals.markdown(helptext.read("etcdctl")))
    prefix.write(top / "READMEv2-etcdctl.md", manuals.markdown(helptext.read("etcdctl", ETCDCTL_API="2")))
    prefix.write(top / "README-etcdutl.md", manuals.markdown(helptext.read("etcdutl")))
    # tar can extract only this name by itself, and machines without a member need no other.
    prefix.write(target / f"{top.name}.tar.gz", tarball.compress(tarball.pack(work, release.epoch, first=top / "etcdctl")))
