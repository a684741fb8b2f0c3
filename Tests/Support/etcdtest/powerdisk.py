"""An ext4 file system in a file, whose power can be cut. Needs root."""

import fcntl
import os
import pathlib
import struct

from .utl import run

_SHUTDOWN, _NO_LOG_FLUSH = 0x8004587D, 2


class PowerDisk:
    """Is mounted at `folder`. Its image lies beside that."""

    def __init__(self, folder: pathlib.Path):
        self.folder, self.image = folder, folder.with_suffix(".image")

    def __enter__(self) -> "PowerDisk":
        with open(self.image, "wb") as image:
            image.truncate(1 << 30)
        run("mkfs.ext4", "-q", "-b4096", "-N512", "-O^resize_inode", "-Jsize=4", "-Elazy_journal_init=1,nodiscard", self.image)
        self._mount()
        return self

    def __exit__(self, *_) -> None:
        if self.folder.is_mount():
            self._shut_down()
        self.image.unlink()

    def sync(self) -> None:
        run("sync", "--file-system", self.folder)

    def cut(self) -> None:
        """Loses what was not synced, and mounts the rest. The programs that used the disk must have ended."""
        self._shut_down()
        # Another test's mount namespace may keep the old file system alive, and mounting the same file would bring that one back.
        copy = self.image.with_suffix(".copy")
        run("cp", "--sparse=always", self.image, copy)
        copy.replace(self.image)
        self._mount()

    def _mount(self) -> None:
        # With these options ext4 does not make up for a missing sync, neither at a rename nor every five seconds.
        run("mount", "-t", "ext4", "-o", "loop,noauto_da_alloc,commit=600,noinit_itable", self.image, self.folder)

    def _shut_down(self) -> None:
        root = os.open(self.folder, os.O_DIRECTORY)
        try:
            assert os.fstat(root).st_dev != self.folder.parent.stat().st_dev, "the folder is on the machine's own file system"
            fcntl.ioctl(root, _SHUTDOWN, struct.pack("I", _NO_LOG_FLUSH))
        finally:
            os.close(root)
        run("umount", "--lazy", self.folder)
