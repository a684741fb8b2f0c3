"""Whose the containers of a Compose project are. Its name does not tell: every clone has the same, and so has any folder that is called etcd."""

import dataclasses
import json
import pathlib

from console import output, quietly
from topology import DOMAIN, ROOT

LABEL: str = "com.docker.compose"


@dataclasses.dataclass(frozen=True)
class Container:
    name: str
    service: str
    # The first Compose file of the command that made it.
    file: pathlib.Path
    # Such as "running", or "created" if it has never started.
    status: str
    volumes: tuple[str, ...]
    # By its settings, it is a service of compose/common.yml.
    has_our_settings: bool

    @property
    def clone(self) -> pathlib.Path | None:
        """The copy of this repository that has its file; None if there is no such copy, or none any more."""
        folder = self.file.parent.parent if self.file.parent.name == "compose" else self.file.parent
        return folder.resolve() if (folder / "compose/common.yml").is_file() else None


class Project:
    def __init__(self, name: str) -> None:
        ids = (output(["docker", "ps", "--all", "--quiet", "--filter", f"label={LABEL}.project={name}"]) or "").split()
        found = _inspect(ids) if ids else []
        our_files = {one.file for one in found if one.has_our_settings or one.clone}
        # From the files of any clone.
        self.ours: list[Container] = [one for one in found if one.file in our_files]
        self.foreign: list[Container] = [one for one in found if one.file not in our_files]

    @property
    def other_clone(self) -> pathlib.Path | None:
        """The one that has started the cluster, if it is not this one."""
        return next((one.clone for one in self.ours if one.service == "etcd0" and one.clone != ROOT), None)


def _inspect(ids: list[str]) -> list[Container]:
    # It fails if one of them has gone meanwhile, and describes the others.
    done = quietly(["docker", "container", "inspect", *ids], capture_output=True)
    return [
        Container(
            name=one["Name"].lstrip("/"),
            service=one["Config"]["Labels"].get(f"{LABEL}.service", ""),
            file=pathlib.Path(one["Config"]["Labels"].get(f"{LABEL}.project.config_files", "/").split(",")[0]),
            status=one["State"]["Status"],
            volumes=tuple(mount.get("Name", "") for mount in one["Mounts"]),
            has_our_settings=any(line.startswith("NO_PROXY=") and DOMAIN in line for line in one["Config"]["Env"] or []))
        for one in json.loads(done.stdout or "[]")]
