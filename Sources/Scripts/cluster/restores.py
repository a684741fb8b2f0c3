"""`make snapshot` and `make restore`. These make the copies; what replaces a member's data is etcd-admin."""

import contextlib
import os
import pathlib
import re
import shutil
import subprocess
import sys
from collections.abc import Iterator

import interruption
from building import build
from console import say
from lifecycle import start_founders, start_joined
from membership import named, renew
from processes import relative
from running_cluster import Cluster
from topology import Place

UNDONE: str = "the restore is undone, and nothing was replaced"
FINISHED: str = "the restore is finished, since it was too late to undo it; `make up` waits until the members serve"


@contextlib.contextmanager
def _if_interrupted(outcome: str) -> Iterator[None]:
    try:
        yield
    except KeyboardInterrupt:
        say(f"interrupted: {outcome}")
        raise


def snapshot(cluster: Cluster, file: str) -> None:
    if not file:
        sys.exit("name the file: make snapshot FILE=backup.db")
    cluster.need_members()
    voters = cluster.voters()
    # The leader has all that was acknowledged.
    leader = cluster.leader()
    cluster.engine.save_snapshot(leader if leader in voters else voters[0], file)
    cluster.etcdutl("snapshot", "status", file, "-w", "table")


def restore(cluster: Cluster, file: str, moment: str) -> None:
    """Gives the members the data of a snapshot, of the backup that etcd-backup had made by a moment, or what they had before an earlier restore.

    Nothing is replaced before the new data is complete, and a copy of what the members have.
    """
    if not file and not moment:
        sys.exit("name a file, or a date of the service etcd-backup: make restore FILE=backup.db, make restore AT=2026-12-21T10:00Z")
    if file and not os.path.exists(file):
        sys.exit(f"there is no file {file}; `make snapshot FILE={file}` makes one")
    with _if_interrupted(UNDONE):
        build(cluster)
        cluster.engine.introduce()
        cluster.engine.check_ports()
        if not os.path.isdir(file):
            file = _checked_snapshot(cluster, file, moment)
    with _if_interrupted(FINISHED):
        with interruption.held():
            _replace_data(cluster, file)
            start_founders(cluster)
        start_joined(cluster)
        cluster.print_status()


def restore_member(cluster: Cluster, name: str, file: str, moment: str) -> None:
    """Rebuilds one member from a snapshot, while the others serve."""
    place = named(cluster, name, "make restore MEMBER=etcd1 FILE=backup.db")
    cluster.need_members()
    if not file and not moment:
        sys.exit(f"name a file: make restore MEMBER={place.name} FILE=backup.db. Without one, `make replace MEMBER={place.name}` does it")
    with _if_interrupted(UNDONE):
        file = _checked_snapshot(cluster, file, moment)
    with _if_interrupted(FINISHED):
        with interruption.held():
            renew(cluster, place, file)
            cluster.engine.start(place)
        cluster.wait_started(place, without=place)
        cluster.wait_healthy(place)
        cluster.print_status()


def _checked_snapshot(cluster: Cluster, file: str, moment: str) -> str:
    """The file, or the backup of that moment."""
    if not file:
        file = str(cluster.directory / "backup.db")
        cluster.engine.fetch_backup(moment, file)
    cluster.etcdutl("snapshot", "status", file, stdout=subprocess.DEVNULL)
    return file


def _replace_data(cluster: Cluster, file: str) -> None:
    """With that of a snapshot, or of a folder that a restore has kept. Leaves the members stopped, unless etcd-admin refuses."""
    sources = _kept_in(cluster, pathlib.Path(file)) if os.path.isdir(file) else {}
    running = cluster.engine.started()
    for place in reversed(cluster.topology.places):
        cluster.engine.stop(place)
    kept = _keep_data(cluster)
    if interruption.is_pending():
        _undo(cluster, kept, running)
        say(f"interrupted: {UNDONE}")
        sys.exit(130)
    # What all members had before a restore that was interrupted. They may have taken writes since then, so that is no reason to keep nothing now.
    before = cluster.past.interrupted or kept
    cluster.past.replacing_begins(before)
    if sources:
        offered = f"offered-{kept.name}"
        done = cluster.engine.put_back(offered, sources, check=False, stdout=subprocess.PIPE)
        cluster.engine.admin("discard", offered, check=False, stdout=subprocess.DEVNULL)
    else:
        done = cluster.engine.admin("restore", snapshot=file, check=False, stdout=subprocess.PIPE)
    if done.returncode != 0:
        # Unless a signal has ended it. If it had begun to replace data, its own marks keep the members from starting.
        if before == kept and 0 < done.returncode < 128:
            cluster.past.replacing_ends()
            _undo(cluster, kept, running)
        sys.exit(done.returncode)
    if sources:
        cluster.past.copy_token(pathlib.Path(file), cluster.directory)
    cluster.past.replacing_ends()
    _tell_kept(before, kept)
    # The folder `kept` has the same data, and outlives the volumes.
    if aside := re.search(r"^The earlier data is kept as (\S+):", done.stdout, re.M):
        cluster.engine.admin("discard", aside.group(1), stdout=subprocess.DEVNULL)
    for place in cluster.topology.joiners:
        if (kept / place.name / "member").is_dir() and place not in sources:
            say(f"{place.name} was a member of the old cluster; `make learner` adds it to the new one")


def _undo(cluster: Cluster, copy: pathlib.Path, running: list[Place]) -> None:
    shutil.rmtree(copy)
    for place in running:
        cluster.engine.start_again(place)


def _tell_kept(before: pathlib.Path, kept: pathlib.Path) -> None:
    say(f"what the members had before is kept in {relative(before)}; `make restore FILE={relative(before)}` puts it back. Delete it when you need "
        "it no more")
    if kept != before:
        say(f"that is from before the restore that was interrupted; their data since then is kept in {relative(kept)}")


def _kept_in(cluster: Cluster, folder: pathlib.Path) -> dict[Place, pathlib.Path]:
    """The data directories that the members had before an earlier restore. That of a founder that had lost its own is empty."""
    found = {place: folder.resolve() / place.name for place in cluster.topology.places if (folder / place.name / "member").is_dir()}
    if not found:
        sys.exit(f"{folder} holds no data of these members; each restore prints where it keeps their previous data")
    # Empty founders that are a majority would serve an empty store. So may members that a restore has left with different data.
    is_minority = 2 * sum(place.founder for place in found) <= len(cluster.topology.founders)
    if is_minority or any(folder.glob("*/.restore/replacing")):
        reason = f"has only the data of {', '.join(place.name for place in found)}" if is_minority else "is from the middle of a restore"
        sys.exit(f"{folder} {reason}, so nothing was replaced. Name another folder, or copy one member's keys into the running cluster: "
                 f"etcdctl undo --all-keys --from {next(iter(found.values()))}")
    empty = cluster.directory / "empty"
    empty.mkdir(exist_ok=True)
    return dict.fromkeys(cluster.topology.founders, empty) | found


def _keep_data(cluster: Cluster) -> pathlib.Path:
    """Copies what the stopped members have."""
    before = cluster.past.new_folder()
    try:
        for place in filter(cluster.engine.has_data, cluster.topology.places):
            cluster.engine.copy_data(place, before / place.name)
        cluster.past.copy_token(cluster.directory, before)
        # A power loss must not take the copy after the members' own data has been removed.
        os.sync()
    except BaseException:
        shutil.rmtree(before, ignore_errors=True)
        say("nothing was replaced" + ("" if cluster.past.interrupted else ": `make up` starts the members with the data that they have"))
        raise
    return before
