"""What a verb has to know of earlier ones. It is kept in .build/run/cluster, beside the data of local processes."""

import os
import pathlib
import shutil
import time

from console import say

# The folder of a data directory into which etcd-admin moves what it replaces.
KEPT = ".before-restore"


class Past:
    def __init__(self, directory: pathlib.Path):
        self.directory = directory
        self._founding = directory / "founding"
        # Exists if the cluster may be another clone's too. Its volumes do not say whose they are.
        self._shared: pathlib.Path = directory / "shared"
        # compose/common.yml reads it too.
        self._restored = directory / "restored.env"
        # What members had before a verb replaced it. Nothing here removes that: it may be the only copy.
        self.before = directory / "before"
        # Names the folder there with what all members had, while some of them may have other data already.
        self._replacing = directory / "replacing"

    def found(self, engine: str, way: str) -> None:
        """`engine` runs the members: "docker" or "local". `way` is the name of the compose file, without its ending."""
        self.directory.mkdir(parents=True, exist_ok=True)
        self._founding.write_text(f"{engine} {way}\n")

    @property
    def founding(self) -> tuple[str, str]:
        """Empty texts if these verbs have started no cluster."""
        if not self._founding.exists():
            return "", ""
        engine, way = self._founding.read_text().split()
        return engine, way

    def note_shared(self) -> None:
        self._shared.touch()

    @property
    def may_be_shared(self) -> bool:
        return self._shared.exists()

    def new_folder(self) -> pathlib.Path:
        """For data that a verb replaces."""
        while True:
            folder = self.before / time.strftime("%Y-%m-%dT%H-%M-%S")
            try:
                folder.mkdir(parents=True)
                return folder
            except FileExistsError:
                time.sleep(0.1)

    def adopt_kept(self, folder: pathlib.Path, member: str) -> None:
        """Takes what etcd-admin has kept of a member whose data directory is about to be removed. `folder` has it by the restores' names."""
        for kept in folder.glob("*/member"):
            target = self.before / f"admin-{kept.parent.name}" / member
            if not target.exists():
                target.parent.mkdir(parents=True, exist_ok=True)
                shutil.move(kept.parent, target)
                os.sync()
                say(f"what a restore had kept of {member} is in {target} now")

    def forget(self) -> None:
        """Removes what is here of the cluster, the data of local processes too."""
        for path in self.directory.glob("*"):
            if path == self.before:
                continue
            if path.is_dir():
                shutil.rmtree(path, ignore_errors=True)
            else:
                path.unlink()

    # Restores

    def token(self, otherwise: str) -> str:
        """Of the cluster. The other members recognize by it a founder that has lost its data."""
        return self._restored.read_text().strip().partition("=")[2] if self._restored.exists() else otherwise

    def copy_token(self, source: pathlib.Path, target: pathlib.Path) -> None:
        """From one folder with the data of a cluster to another. Without one, the cluster has that of its compose file."""
        (target / self._restored.name).unlink(missing_ok=True)
        if (source / self._restored.name).exists():
            shutil.copy(source / self._restored.name, target)

    @property
    def interrupted(self) -> pathlib.Path | None:
        """What the members had before a restore that was interrupted while it replaced their data."""
        return self.before / self._replacing.read_text() if self._replacing.exists() else None

    def replacing_begins(self, before: pathlib.Path) -> None:
        self._replacing.write_text(before.name)
        # It has to be known after a power loss too, and so before any data is replaced.
        os.sync()

    def replacing_ends(self) -> None:
        self._replacing.unlink()
