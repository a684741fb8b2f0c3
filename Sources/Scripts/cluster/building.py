"""Builds the executables and the image that a verb needs."""

import os
import shutil
import sys

import images
from console import quietly, say
from running_cluster import Cluster
from settings import settings
from topology import ROOT

PROGRAMS: tuple[str, ...] = ("etcd", "etcdctl", "etcdutl", "etcd-discovery", "etcd-proxy", "etcd-suite")


def given_programs() -> str | None:
    """The folder with executables that the user has built."""
    values = settings(os.environ)
    return values.get("ETCD_DIST") or values.get("ETCD_PROGRAMS")


def build(cluster: Cluster) -> None:
    """Builds the executables if one is missing or older than the sources, and the image. Given ones are taken as they are."""
    if not given_programs():
        built = [cluster.programs / name for name in PROGRAMS]
        sources = [ROOT / "Package.swift", *(file for file in (ROOT / "Sources").rglob("*") if file.is_file() and file.suffix != ".pyc")]
        missing = not all(program.exists() for program in built)
        if missing and not shutil.which("swift") and cluster.engine.has_image():
            say("nothing was built here, and there is no Swift toolchain: the existing image is used")
            return cluster.engine.prepare()
        old = not missing and max(file.stat().st_mtime for file in sources) > min(program.stat().st_mtime for program in built)
        if old:
            say("the sources are newer than the executables")
        if missing or old:
            quietly(["Sources/Scripts/setup.sh", "packages"], check=True)
            quietly(["Sources/Scripts/release.sh", *PROGRAMS], check=True)
    cluster.engine.prepare()


def image(cluster: Cluster) -> None:
    if cluster.is_local:
        sys.exit("no Docker engine answers: start one (Sources/Scripts/setup.sh docker installs it), or use local processes (make up)")
    images.build_all(cluster.topology.image)
