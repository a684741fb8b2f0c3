"""Builds the container images from the files of this machine. No registry is needed."""

import pathlib
import subprocess
import sys

from console import output, quietly, run, say
from topology import ROOT

REPOSITORY, TREE = "etcd-swift", ROOT / ".build/image"
# An image with this tag runs as root and has a shell (docs/reference/images.md).
COMPAT_TAG, COMPAT_TREE = "compat", ROOT / ".build/image-compat"
# Of the server with the members' records, with BOOTSTRAP=dns.
DNS_IMAGE, DNS_TREE = "etcd-dns:latest", ROOT / ".build/image-dns"


def exists(image: str) -> bool:
    return output(["docker", "image", "inspect", image]) is not None


def build_all(image: str) -> None:
    """What `make image` builds: both kinds. `image` is the name that the compose files use."""
    repository, tag = _split(image)
    build(f"{repository}:latest" if tag == COMPAT_TAG else image)
    build(f"{repository}:{COMPAT_TAG}")


def build(image: str) -> None:
    """Builds the suite's image from .build/dist, with the name `image`. Its tag decides the kind."""
    if _split(image)[1] == COMPAT_TAG:
        _build("docker/compat.sh", COMPAT_TREE, "docker/Dockerfile.compat.local", image, _version_label())
    else:
        _build("docker/tree.sh", TREE, "docker/Dockerfile.local", image, _version_label())
    size = int(output(["docker", "image", "inspect", "--format", "{{.Size}}", image]) or 0)
    say(f"{image}: {size / 1e6:.1f} MB")


def refresh(image: str, programs: pathlib.Path) -> None:
    """Builds the image if there is none, or if it is ours and older than the executables in the folder `programs`."""
    repository, tag = _split(image)
    built, inside = programs / "etcd-suite", (COMPAT_TREE if tag == COMPAT_TAG else TREE) / "usr/local/bin/etcd"
    is_ours = repository == REPOSITORY and tag in ("latest", COMPAT_TAG)
    if not exists(image):
        build(image)
    elif is_ours and inside.exists() and built.exists() and built.stat().st_mtime > inside.stat().st_mtime:
        say("the executables are newer than the image")
        build(image)


def ensure_dns_server() -> None:
    """Builds the image of the DNS server if there is none."""
    if not exists(DNS_IMAGE):
        _build("docker/dns.sh", DNS_TREE, "docker/Dockerfile.dns.local", DNS_IMAGE)


def _version_label() -> str:
    version = quietly([ROOT / "Sources/Scripts/version.sh"], check=True, stdout=subprocess.PIPE).stdout.strip()
    return f"--label=org.opencontainers.image.version={version}"


def _split(image: str) -> tuple[str, str]:
    """The repository and the tag. A colon may also be that of a registry's port."""
    repository, colon, tag = image.rpartition(":")
    return (repository, tag) if colon and "/" not in tag else (image, "latest")


def _build(script: str, tree: pathlib.Path, recipe: str, image: str, *options: str) -> None:
    quietly([script, tree], check=True)
    done = run(["docker", "build", "--file", recipe, "--tag", image, *options, str(tree.relative_to(ROOT))], check=False, capture_output=True)
    if done.returncode != 0:
        sys.exit(f"{done.stdout}{done.stderr}".strip())
