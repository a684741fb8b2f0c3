"""Rule 1: an answer that succeeds, and a command that exits 0, lacks no acknowledged write that it should have.

The clients judge single answers all day. Here the whole content is compared: that of members, of their snapshots, and of backups.
"""

import contextlib
import dataclasses
import functools
import itertools
import json
import pathlib
import shutil
import time

from etcdtest import paths
from etcdtest.server import Server

from ..clients import OwnWrites
from ..machine import Machine
from ..record import PREFIX, PREFIX_END, lacking, value_of
from ..session import Failed, failure
from ..verdict import Rule
from ..world import GO_ETCDCTL, World

_numbers = itertools.count(1)


def check(world: World) -> None:
    # A proxy may lead to either of two sites that are parted.
    for server in (*world.serving, *([] if world.is_parted else world.proxies)):
        world.verdict.eventually(Rule.SERVING, f"all keys can be read at {server.label}", functools.partial(_read_all, world, server))


def _read_all(world: World, server: Server, timeout: float) -> str | None:
    if not world.has_majority or server not in (*world.serving, *world.proxies):
        return None
    writes = world.record.writes()
    with world.session(server) as session:
        try:
            rows = {row.key: (row.mod_revision, row.value) for row in session.call("Range", timeout, key=PREFIX, range_end=PREFIX_END).kvs}
        except Failed as error:
            world.look()
            return str(error)
    if evidence := lacking(writes, {write.key for write in writes if rows.get(write.key) == (write.revision, value_of(write.key))}):
        world.verdict.violate(Rule.COMPLETE, "acknowledged writes are lost", f"{server.label} {evidence}")
    return None


def check_commands(world: World) -> None:
    for program in (paths.ETCDCTL, GO_ETCDCTL):
        def complaint(timeout: float, program: pathlib.Path = program) -> str | None:
            writes = world.record.writes()
            outcome = world.etcdctl(world.healthy_voters, "get", "--prefix", "--keys-only", PREFIX.decode(), timeout=timeout, program=program)
            if outcome.status == 0 and (evidence := lacking(writes, set(outcome.output.encode().split()))):
                world.verdict.violate(Rule.COMPLETE, "etcdctl get is incomplete", f"{program} {evidence}")
            return None if outcome.status == 0 else str(outcome)

        world.verdict.eventually(Rule.SERVING, f"{program} reads all keys", complaint)


def check_snapshot_of_several(world: World) -> None:
    """`snapshot save` with all voters as endpoints may fail, but must not choose one that is cut off from a healthy majority."""
    writes, path = world.record.writes(), world.directory / f"snapshot-{next(_numbers)}.db"
    if world.has_majority and not world.shape.official and world.etcdctl(world.voters, "snapshot", "save", path).status == 0:
        if evidence := lacking(writes, keys_in(world, path)):
            world.verdict.violate(Rule.COMPLETE, "snapshot save has chosen a member that is behind", evidence)


def check_hashes(world: World) -> None:
    """Of a cluster that is whole."""
    def complaint(timeout: float) -> str | None:
        revision, hashes = world.record.last().revision, {}
        for machine in world.machines if world.shape.sites else world.voters:
            with world.session(machine) as session:
                try:
                    answer = session.call("HashKV", timeout, revision=revision)
                except Failed as error:
                    return f"{machine}: {error}"
            hashes[machine] = answer.hash, answer.compact_revision
        return f"at revision {revision}: {hashes}" if len(set(hashes.values())) > 1 else None

    world.verdict.eventually(Rule.COMPLETE, "all voters have the same history", complaint)


def check_restarted(world: World, machine: Machine) -> None:
    """Whatever a member gives out after its start has all that it acknowledged before. It may refuse, make its clients wait, or end."""
    def listens() -> bool:
        return not machine.running() or "Refused" not in (failure(session.http, "/version", 1) or "")

    def judge(what: str, evidence: object) -> None:
        if evidence:
            world.verdict.violate(Rule.COMPLETE, f"{what} of a restarted member is from the past", f"{machine}: {evidence}")

    if machine not in world.reachable() or machine not in world.listed or machine.is_official:
        return
    own, writes = OwnWrites(world.record, machine), world.record.writes(world.listed[machine].ID)
    with world.session(machine) as session:
        began = time.monotonic()
        while not listens() and time.monotonic() - began < 10:
            time.sleep(0.02)
    with world.session(machine) as session:
        with contextlib.suppress(Failed):
            rows = session.call("Range", 1, key=PREFIX, range_end=PREFIX_END, keys_only=True, serializable=True).kvs
            judge("a serializable read", lacking(writes, {row.key for row in rows}))
        with contextlib.suppress(Failed), contextlib.closing(session.watch(1)) as responses:
            for response in itertools.islice(responses, 1):
                judge("a watch", (write := own.beyond(response.header)) and f"it begins after {response.header.revision}, before {write}")
        with contextlib.suppress(Failed):
            header = session.call("HashKV", 1).header
            judge("a hash", (write := own.beyond(header)) and f"it is of revision {header.revision}, without {write}")
        with contextlib.suppress(Failed):
            (path := world.directory / f"snapshot-{next(_numbers)}.db").write_bytes(session.snapshot(1))
            judge("a snapshot", lacking(writes, keys_in(world, path)))


def keys_in(world: World, path: pathlib.Path) -> set[bytes]:
    """Of a snapshot or a data directory. A killed member may have acknowledged a write that its log does not show to be committed."""
    outcome = world.run(paths.OUR_UTL, "inspect", "keys", path, PREFIX.decode(), "--with-uncommitted")
    if outcome.status != 0:
        world.verdict.violate(Rule.COMPLETE, "a copy of the data cannot be read", f"{path}: {outcome}")
    return set(outcome.output.encode().split())


@dataclasses.dataclass(frozen=True)
class Fetched:
    path: pathlib.Path
    cluster: int
    revision: int
    keys: set[bytes]


def fetch(world: World, cluster: int, *flags: str) -> Fetched | str:
    """Fetches a backup and restores it, or says why that failed."""
    path = world.directory / f"fetched-{next(_numbers)}.db"
    restored = path.with_suffix(".etcd")
    for command in ((paths.BACKUP, "fetch", path, f"--to={world.backups}", f"--cluster={cluster:x}", *flags),
                    (paths.OUR_UTL, "snapshot", "restore", path, f"--data-dir={restored}"),
                    (paths.OUR_UTL, "snapshot", "status", path, "--write-out=json")):
        if (outcome := world.run(*command)).status != 0:
            return f"{command[0].name} {command[1]}: {outcome}"
    keys = keys_in(world, restored)
    shutil.rmtree(restored)
    # As in etcd, the status is that of the newest key, and 0 for a store that nobody has written to.
    return Fetched(path, cluster, max(json.loads(outcome.output)["revision"], 1), keys)


def check_backup(world: World, is_current: bool) -> Fetched | None:
    """The newest backup has every write through its revision. If it `is_current`, it comes to have all that are acknowledged by now."""
    needed, found = world.record.last().revision if is_current else 0, []

    def complaint(_: float) -> str | None:
        if isinstance(fetched := fetch(world, world.cluster_id), str):
            return fetched
        found.append(fetched)
        if evidence := lacking(world.record.writes(through=fetched.revision), fetched.keys):
            world.verdict.violate(Rule.COMPLETE, "a backup is incomplete", f"that of revision {fetched.revision} {evidence}")
        return f"it has revision {fetched.revision}, and not {needed}: {world.recorder.log_tail(2)}" if fetched.revision < needed else None

    world.verdict.eventually(Rule.SERVING, "the backup follows the cluster", complaint)
    return found[-1] if found else None
