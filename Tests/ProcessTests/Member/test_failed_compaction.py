"""A write of a compaction fails. The member exits, and its next start finishes the compaction."""

import pytest

from etcdtest.ops import put
from etcdtest.slowdisk import injected
from etcdtest.waiting import until

KEYS = {"key": b"key/", "range_end": b"key0"}


@pytest.mark.parametrize(("calls", "error"), [("fsync,fdatasync", "EIO"), ("pwrite64,pwritev,writev", "ENOSPC")])
def test_deleted_keys_stay_deleted(clusters, calls, error):
    # This compaction would take ten minutes, so it is under way when the fault comes.
    slowly = ["--compaction-batch-limit=1", "--compaction-sleep-interval=300ms"]
    member = clusters("ours", flags=slowly).any()
    for value in range(20):
        last = member.call("Txn", success=[put(b"key/%d" % key, b"%d" % value) for key in range(100)]).header.revision
    member.call("Compact", revision=last)
    until(lambda: member.metric("etcd_debugging_mvcc_db_compaction_pause_duration_milliseconds_count") > 2, "the compaction's first slices")
    with injected([member], calls, f"error={error}:when=2", f"--trace-path={member.data}/member/snap/lmdb"):
        assert member.wait_exit() == 1
    assert "the database could not be written" in member.log_tail()

    member.flags = []
    member.drop_client()
    member.start()
    assert [row.value for row in member.call("Range", **KEYS).kvs] == [b"19"] * 100
    member.call("DeleteRange", **KEYS)
    member.call("Compact", revision=member.put(b"other").header.revision, physical=True)
    member.stop()
    member.drop_client()
    member.start()
    assert member.call("Range", **KEYS).count == 0
