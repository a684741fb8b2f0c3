"""Rule 7: after the way back, an acknowledged write is in the cluster or in an export. The folders that the members have kept fall under rule 3."""

import json

from ..record import LEAP, PREFIX, PREFIX_END, lacking, value_of
from ..verdict import Rule
from ..world import World
from .complete import keys_in


def check(world: World) -> None:
    """Of a cluster that is whole."""
    writes, verdict = sorted(world.record.all_writes(), key=lambda write: write.revision), world.verdict
    answer = world.insist("Range", key=PREFIX, range_end=PREFIX_END)
    for row in answer.kvs:
        if (write := world.record.at(row.mod_revision)) and write.key != row.key:
            verdict.violate(Rule.COMPLETE, "a revision stands for two writes", f"the cluster has {row.key.decode()} in place of {write}")
    rows = {(row.key, row.mod_revision, row.value) for row in answer.kvs}
    lost = [write for write in writes if (write.key, write.revision, value_of(write.key)) not in rows]
    exports = sorted(world.directory.glob("lost-*.json"))
    exported = {(row["key"].encode(), row["value"].encode()) for path in exports for row in json.loads(path.read_text())["keys"]}
    verdict.note(f"{len(lost)} of {len(writes)} acknowledged writes are not in the cluster; {len(exports)} exports have {len(exported)} keys")
    saved = {key for key, value in exported if value == value_of(key)}
    # An entry that the new site had, but did not know to be committed, is applied after the leap. Only fenced members have an export.
    fenced = {entry.ID for machine, entry in world.listed.items() if machine.is_left_behind or machine.shut_out_with is not None}
    leaps = {key: revision // LEAP for key, revision, value in rows if value == value_of(key)}
    moved = {write.key for write in lost if write.member not in fenced and leaps.get(write.key, 0) > write.revision // LEAP} - saved
    verdict.note(f"{len(moved)} writes are in no export, and in the cluster after the leap")
    if evidence := lacking(lost, saved | moved):
        verdict.violate(Rule.SAVED, "writes are neither in the cluster nor exported", f"the union of {[path.name for path in exports]} {evidence}")
    for machine, entry in world.listed.items():
        if entry.ID in fenced:
            own = [write for write in writes if write.member == entry.ID and write.revision // LEAP < answer.header.revision // LEAP]
            kept = {key for folder in machine.kept_folders for key in keys_in(world, folder)}
            if evidence := lacking(own, kept) if machine.kept_folders else "is missing":
                verdict.violate(Rule.LAST_COPY, "a member has not kept its data when it rejoined", f"the folder of {machine} {evidence}")
