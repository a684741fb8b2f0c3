"""Whose the containers of a Compose project are. Its name does not tell: folders of the same name have the same project."""

import dataclasses
import json
import pathlib
import re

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
    # How the commands begin that its programs suggest. A member's command names the cluster file, unless that is static.yml.
    command: str

    @property
    def way(self) -> str:
        """The name of a member's cluster file, without its ending. compose.yaml only includes that file."""
        if self.file.stem != "compose":
            return self.file.stem
        included = re.search(r" -f compose/(\S+)\.yml", self.command)
        return included[1] if included else "static"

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


def member_volumes() -> dict[str, str]:
    """The name of one member's volume, for each project that has any."""
    names = (output(["docker", "volume", "ls", "--quiet"]) or "").split()
    return {name.rpartition("_")[0]: name for name in sorted(names, reverse=True) if re.search(r"_etcd\d$", name)}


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
            has_our_settings=any(line.startswith("NO_PROXY=") and DOMAIN in line for line in one["Config"]["Env"] or []),
            command=dict(line.partition("=")[::2] for line in one["Config"]["Env"] or []).get("ETCDCOMPOSE_COMMAND", ""))
        for one in json.loads(done.stdout or "[]")]
