"""Damage costs a row: a single member whose log does not reach back to the beginning goes on from its intact rows."""

import pytest

from etcdtest import utl
from etcdtest.waiting import until
from test_histories import restore

MARK = b"THE-DAMAGED-PLACE"


@pytest.mark.parametrize("size", [10, 6000])
@pytest.mark.parametrize("is_replaced", [True, False])
def test_a_flipped_bit_costs_no_other_write(clusters, tmp_path, size, is_replaced):
    [member] = clusters("ours", flags=["--backend-batch-interval=1h"]).members
    member.put(b"k", b"first")
    snapshot = utl.save(member, tmp_path / "snapshot")
    member.kill()
    restore(member, snapshot)
    member.start()
    member.cluster.wait_health()
    old = member.put(b"k", b"x" * size + MARK).header.revision
    if is_replaced:
        member.put(b"k", b"new")
    member.call("HashKV")
    last = member.put(b"only-in-the-log", b"1").header.revision
    member.kill()
    database = member.data / "member/snap/lmdb"
    database.write_bytes(database.read_bytes().replace(MARK, b"U" + MARK[1:]))
    if not is_replaced:
        member.spawn()
        assert member.wait_exit() == 1
        assert f"revision {old} is damaged" in utl.utl("snapshot", "salvage", tmp_path / "salvaged", "--data-dir", member.data).stderr
        restore(member, tmp_path / "salvaged")
    member.start()
    assert until(lambda: member.get(b"k"), member.log) == (b"new" if is_replaced else b"first")
    assert member.call("Range", key=b"only-in-the-log").kvs[0].mod_revision == last
    assert not is_replaced or "compacted" in member.answer("Range", key=b"k", revision=old).details
