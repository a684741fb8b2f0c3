"""Writes tar files whose bytes depend only on the names, contents and permissions of the files."""

import gzip
import io
import pathlib
import tarfile


def pack(folder: pathlib.Path, epoch: int, first: pathlib.Path | None = None) -> bytes:
    """All that `folder` holds. Of the names of one file, only one has the content: `first`, if it is among them."""
    packed = io.BytesIO()

    def normal(entry: tarfile.TarInfo) -> tarfile.TarInfo:
        # Not `entry.replace`, which copies the whole archive with the entry.
        entry.mtime, entry.uid, entry.gid, entry.uname, entry.gname = epoch, 0, 0, "root", "root"
        return entry

    ahead = [first, *first.parents] if first else []
    with tarfile.open(fileobj=packed, mode="w", format=tarfile.GNU_FORMAT) as tar:
        for path in sorted(folder.rglob("*"), key=lambda path: (path not in ahead, path.parts)):
            tar.add(path, str(path.relative_to(folder)), recursive=False, filter=normal)
    return packed.getvalue()


def compress(content: bytes) -> bytes:
    return gzip.compress(content, compresslevel=6, mtime=0)
