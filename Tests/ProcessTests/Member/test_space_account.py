"""What the data and the log take of the quota and of the disk, and how a full disk gets room again."""

import pytest

from etcdtest.rpc import kv
from etcdtest.waiting import until
from test_full_disk import small_disk


def puts(prefix: int, count: int, size: int) -> list:
    return [kv.RequestOp(request_put=kv.PutRequest(key=b"%d/%d" % (prefix, number), value=b"x" * size)) for number in range(count)]


@pytest.mark.parametrize("size", [1000, 100_000])
def test_a_compaction_cures_a_full_disk_without_a_copy(clusters, size):
    cluster = clusters("ours", start=False, flags=["--auto-defrag=false"])
    [member] = cluster.members
    with small_disk(member.data, 115):
        cluster.start()
        refusal = next(one for number in range(2000) if (one := member.answer("Txn", success=puts(number % 50, 100_000 // size, size))).code != "OK")
        assert "space exceeded" in refusal.details
        member.call("Compact", revision=member.revision, physical=True)
        until(lambda: member.put(b"again"), member.log)
        before = member.call("HashKV").hash
        member.kill()
        member.start()
        assert until(lambda: member.call("HashKV"), member.log).hash == before and "lost" not in member.log()


def test_the_quota_counts_the_bytes_of_long_values_and_not_their_pages(clusters):
    [member] = clusters("ours", flags=["--quota-backend-bytes=8000000"]).members
    for number in range(15):
        member.call("Txn", success=puts(number, 100, 4200))
    member.call("Defragment")
    member.put(b"k")
    member.stop()
    member.start()
    member.cluster.wait_health()
    member.put(b"k")
    assert any("space exceeded" in str(member.answer("Txn", success=puts(number, 100, 4200))) for number in range(15, 20))


def test_the_log_is_bounded_in_bytes_and_a_reader_of_a_purged_segment_gets_all_of_it(clusters):
    [member] = clusters("ours", flags=["--max-wals=1"]).members
    [first] = member.data.glob("member/wal/*.wal")
    with first.open("rb") as reader:
        for _ in range(135):
            assert "lease not found" in member.answer("Put", key=b"k", value=b"x" * 1_000_000, lease=1).details
        until(lambda: not first.exists(), member.log)
        member.stop()
        assert len(reader.read()) >= 64_000_000
