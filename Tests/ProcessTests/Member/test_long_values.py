"""Values that have pages of their own: their damage is found although no compaction reads them, and a new member writes them once."""

import pathlib
import random
import re

from etcdtest.cluster import Cluster
from etcdtest.waiting import until

MARK = b"the value that the disk will change"
QUOTA = ["--quota-backend-bytes", str(4 << 30)]


def damage(member) -> None:
    """The mark is in one of the first rows."""
    def place() -> int:
        with open(member.data / "member/snap/lmdb", "rb") as file:
            return file.read(16 << 20).find(MARK) + 1

    found = until(place, "the row in the database")
    with open(member.data / "member/snap/lmdb", "r+b") as file:
        file.seek(found)
        file.write(b"?")


def test_a_compaction_is_followed_by_a_scrub_that_finds_a_damaged_value():
    with Cluster(["ours"]) as running:
        member = running.start().leader()
        member.put(b"damaged", bytes(5000) + MARK)
        damage(member)
        member.answer("Compact", revision=member.put(b"other").header.revision, physical=True)
        assert member.wait_exit() == 1
        assert "the checksum of revision 2.0 in bucket key is wrong" in member.log()


def test_a_large_database_starts_unread_and_is_replaced_after_the_scrub_has_found_its_damage():
    with Cluster(["ours"], flags=[*QUOTA, "--snapshot-count", "100000"]) as running:
        member = running.start().leader()
        member.put(b"damaged", bytes(5000) + MARK)
        # The log is bounded in bytes, so it cannot bring that value back.
        member.put(b"damaged", b"newer")
        for number in range(1100):
            member.put(b"large/%d" % number, bytes(1_000_000))
        assert member.stop() == 0
        damage(member)
        member.spawn()
        assert member.wait_exit() == 1
        assert "the checksum of revision 2.0 in bucket key is wrong" in member.log() and "the database is lost" not in member.log()
        member.drop_client()
        member.start()
        assert "is made again from its intact rows" in member.log()
        assert until(lambda: member.get(b"damaged"), "the value") == b"newer"
        assert member.call("Range", key=b"large/", range_end=b"large0", count_only=True).count == 1100


def test_a_new_member_writes_the_database_of_one_of_ours_once():
    values = random.Random(1)
    with Cluster(["ours"], flags=["--snapshot-count", "50", "--snapshot-catchup-entries", "10"]) as running:
        leader = running.start().leader()
        for number in range(300):
            leader.put(b"pod/%d" % (number % 200), values.randbytes(values.randrange(2000, 700_000)))
        for number in range(100):
            leader.put(b"node/%d" % number, b"heartbeat")
        learner = running.join("ours", learner=True)
        until(lambda: learner.revision == leader.revision, "the learner to catch up")
        assert learner.snapshots_received == 1
        counts = dict(re.findall(r"(\w+): (\d+)", pathlib.Path(f"/proc/{learner.process.pid}/io").read_text()))
        assert int(counts["write_bytes"]) - int(counts["cancelled_write_bytes"]) < 1.5 * leader.call("Status").dbSizeInUse
        assert learner.stop() == 0
        assert not [path.name for path in (learner.data / "member/snap").iterdir() if "tmp" in path.name or ".snap.db" in path.name]
        learner.drop_client()
        learner.start()
        running.same_hash()
