"""Both container images as archives for `docker load`. No engine takes part, since it would write the time of the build into them."""

import datetime
import hashlib
import json
import pathlib
import shlex
import sys
from typing import Any

import prefix
import tarball
from checkout import NAME, ROOT, Release, output

NANOSECONDS = 10**9
# kubeadm fixes the last part of the name, reads the tag as etcd's version, and skips one below the running one. kubespray needs the "v".
MANAGED_NAMES = [f"{NAME}/etcd:v{series}.99-swift" for series in ("3.5", "3.6", "3.7")]


def build(release: Release, legal: pathlib.Path, work: pathlib.Path, target: pathlib.Path) -> None:
    """`legal` is the folder with the notices and the SPDX list."""
    managed = [f"{name}.{release.version}" for name in MANAGED_NAMES]
    kinds = [
        ("image", "tree.sh", "Dockerfile.local", [f"{NAME}:latest", f"{NAME}:{release.version}"]),
        ("image-compat", "compat.sh", "Dockerfile.compat.local", [f"{NAME}:compat", f"{NAME}:{release.version}-compat", *managed]),
    ]
    for kind, script, dockerfile, tags in kinds:
        tree, saved = work / kind, work / f"{kind}-saved"
        output("sh", ROOT / "docker" / script, tree)
        prefix.copy(legal, tree / "usr/share/doc" / NAME)
        settings = _settings(ROOT / "docker" / dockerfile)
        settings["Labels"] |= {"org.opencontainers.image.version": release.version, "org.opencontainers.image.revision": release.commit}
        _save(release, tarball.pack(tree, release.epoch), settings, tags, saved)
        name = f"{NAME}-{release.version}-{kind}-linux-{release.architecture}.tar.gz"
        prefix.write(target / name, tarball.compress(tarball.pack(saved, release.epoch)))


def _save(release: Release, layer: bytes, settings: dict[str, Any], tags: list[str], folder: pathlib.Path) -> None:
    """Lays out an image of one layer as `docker save` does."""
    created = f"{datetime.datetime.fromtimestamp(release.epoch, datetime.UTC):%Y-%m-%dT%H:%M:%SZ}"
    layer_digest = hashlib.sha256(layer).hexdigest()
    config = json.dumps({
        "architecture": release.architecture, "os": "linux", "created": created, "config": settings,
        "rootfs": {"type": "layers", "diff_ids": [f"sha256:{layer_digest}"]}, "history": [{"created": created, "created_by": "make dist"}],
    }).encode()
    config_name, layer_name = f"{hashlib.sha256(config).hexdigest()}.json", f"{layer_digest}/layer.tar"
    manifest = [{"Config": config_name, "RepoTags": tags, "Layers": [layer_name]}]
    prefix.write(folder / config_name, config)
    prefix.write(folder / layer_name, layer)
    prefix.write(folder / "manifest.json", json.dumps(manifest))


def _settings(dockerfile: pathlib.Path) -> dict[str, Any]:
    """What `docker build` makes of the instructions."""
    settings: dict[str, Any] = {}
    for line in dockerfile.read_text().replace("\\\n", " ").splitlines():
        if not line or line.startswith("#") or line in ("FROM scratch", "COPY . /"):
            continue
        instruction, _, rest = line.partition(" ")
        match instruction:
            case "ENV":
                settings.setdefault("Env", []).extend(shlex.split(rest))
            case "LABEL":
                settings.setdefault("Labels", {}).update(pair.split("=", 1) for pair in shlex.split(rest))
            case "USER":
                settings["User"] = rest
            case "WORKDIR":
                settings["WorkingDir"] = rest
            case "VOLUME":
                settings["Volumes"] = {path: {} for path in json.loads(rest)}
            case "EXPOSE":
                settings["ExposedPorts"] = {f"{port}/tcp": {} for port in rest.split()}
            case "CMD":
                settings["Cmd"] = json.loads(rest)
            case "HEALTHCHECK":
                settings["Healthcheck"] = _health_check(rest)
            case _:
                sys.exit(f'{dockerfile} has "{line}", which {__file__} does not know: add the instruction there')
    return settings


def _health_check(text: str) -> dict[str, Any]:
    options, _, command = text.partition("CMD ")
    check: dict[str, Any] = {"Test": ["CMD", *json.loads(command)]}
    for name, value in (option.removeprefix("--").split("=") for option in options.split()):
        check[name.title().replace("-", "")] = int(value) if name == "retries" else int(value.removesuffix("s")) * NANOSECONDS
    return check
