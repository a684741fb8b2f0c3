"""`etcd-admin kept`, `discard` and `put-back`, and `doctor`, with each kind of earlier data."""

import json

import pytest

from etcdtest.machines import Machines
from etcdtest.waiting import until

OTHER_KINDS = [
    "removed-2027-01-02T03-04-05/member/snap/lmdb", "shut-out-2027-01-02T03-04-05/member/snap/lmdb", "member/snap/lmdb.damaged",
    "member/snap/lmdb.damaged.1", "member/snap/db.damaged", "member/snap/lmdb.before-wipe", "member/snap/bbolt.before-takeover",
    "member/wal/0000000000000000-0000000000000000.wal.broken", "member/snap/0000000000000002-0000000000000009.snap.broken",
    "../m1.until-2027-01-02T03-04-05/member/snap/lmdb"]
OF_THE_USER = ["removed-keys.txt", "damaged", "notes.broken"]


def names(machine) -> list[str]:
    return [line.split(":")[0] for line in machine.admin("kept").stdout.splitlines()]


def place(machine, files: list[str]) -> None:
    for file in files:
        (machine.data / file).parent.mkdir(parents=True, exist_ok=True)
        (machine.data / file).write_bytes(bytes(100_000))


@pytest.fixture
def machine(tmp_path):
    with Machines(tmp_path) as site:
        yield site.found(1)[0]


def test_all_kinds_are_listed_measured_and_discarded(machine):
    assert "Kept data" not in machine.run("etcdctl", "doctor", "--observe=1s", code=None).stdout
    place(machine, OTHER_KINDS + OF_THE_USER)
    until(lambda: "m1 keeps 1.0 MB of earlier data" in machine.run("etcdctl", "doctor", "--observe=2s", code=None).stdout, "the size")
    report = json.loads(machine.run("etcdctl", "doctor", "--observe=1s", "-w", "json", code=None).stdout)
    assert report["kept_data"] == [{"name": "m1", "bytes": 1_000_000}]
    kept = names(machine)
    assert len(kept) == len(OTHER_KINDS)
    for name in kept:
        assert "put-back takes only what a restore has kept" in machine.admin("put-back", name, code=1).stderr
        machine.admin("discard", name)
    assert names(machine) == []
    assert [file for file in OTHER_KINDS + OF_THE_USER if (machine.data / file).exists()] == OF_THE_USER
    assert machine.value("key") == "first" and "a restore needs the data directory" not in machine.log()


def test_the_last_line_is_the_copy_of_the_last_restore(machine):
    machine.admin("save", "backup.db")
    machine.ctl("put", "key", "second")
    machine.admin("restore", "--yes", "backup.db")
    place(machine, [*OTHER_KINDS[:3], "member.before-upgrade/snap/lmdb"])
    assert machine.value("key") == "first"
    machine.admin("put-back", names(machine)[-1])
    assert machine.value("key") == "second"


def test_a_damaged_database_stays_while_it_is_the_only_one(machine):
    machine.stop()
    (machine.data / "member/snap/lmdb").rename(machine.data / "member/snap/lmdb.damaged")
    assert "may be the only copy" in machine.admin("discard", "lmdb.damaged", code=1).stderr
    assert names(machine) == ["lmdb.damaged"]
