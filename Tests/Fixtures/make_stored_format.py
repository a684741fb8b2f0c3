"""Makes the fixtures of a build, for test_stored_formats.py and test_stored_states.py:

    .build/venv/bin/python Tests/Fixtures/make_stored_format.py .build/dist Tests/Fixtures/written-by-COMMIT [SCENARIO...]

The first folder has the programs. Each archive holds what they stored, and `content.json`: what they answered about it. The scenario `data` writes
every kind of data into one member, and the others are in stored_scenarios.py. The default is all of them. A fixture is never changed.
"""

import argparse
import contextlib
import json
import pathlib
import subprocess
import sys
import tempfile

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "Support"))

from etcdtest.ops import delete, put  # noqa: E402
from etcdtest.pair import answer, http  # noqa: E402
from etcdtest.rpc import maintenance  # noqa: E402
from etcdtest.server import Server  # noqa: E402
from etcdtest.stored import PASSWORDS, READERS, Administrator, content  # noqa: E402
from etcdtest.stored_scenarios import CENTURY_SECONDS, SCENARIOS, copy, store  # noqa: E402
from etcdtest.waiting import PATIENCE, until  # noqa: E402

ONLY_IN_THE_LOG = b"this value is only in the log"
FLAGS = {"users": "--bcrypt-cost=4", "v2": "--enable-v2"}
CUT_LOG = ["--snapshot-count", "50", "--max-wals", "1"]
LATE_COMMITS = ["--backend-batch-interval", "1h", "--backend-batch-limit", "1000000"]


def kinds_of(root: Administrator) -> list[str]:
    """The kinds of data that this release has."""
    lacks = {"users": answer(lambda: root.call("AuthStatus")).code == "UNIMPLEMENTED", "v2": http(root.server.endpoint + "/v2/keys/")[0] == 404}
    return [kind for kind in READERS if not lacks.get(kind)]


def cut_the_log(root: Administrator) -> None:
    """Fills the first segment of the log, with values of which nothing stays, until the member removes it."""
    log = root.server.data / "member/wal"
    [first] = log.glob("*.wal")
    while len(list(log.glob("*.wal"))) == 1 and first.exists():
        root.call("Put", key=b"filler", value=bytes(1_000_000))
    root.call("DeleteRange", key=b"filler")
    for _ in range(120):
        revision = root.call("Put", key=b"counter", value=b"1").header.revision
    root.call("Compact", revision=revision, physical=True)
    root.call("Defragment")
    until(lambda: not first.exists(), "the removal of the first segment")


def write_keys(root: Administrator) -> None:
    for lease in (1, 2, 3, 2**63 - 1):
        root.call("LeaseGrant", ID=lease, TTL=CENTURY_SECONDS + lease % 10)
    for number in range(300):
        revision = root.call("Put", key=b"key/%03d" % (number % 200), value=b"value %d " % number * (number % 9)).header.revision
    root.call("DeleteRange", key=b"key/010", range_end=b"key/020")
    root.call("Compact", revision=revision - 50, physical=True)
    root.call("Put", key=b"key/015", value=b"made again")
    root.call("Put", key=b"\0\xff\x80binary\n", value=bytes(range(256)))
    root.call("Put", key=b"long key " * 200, value=b"")
    root.call("Put", key=b"several pages", value=b"".join(b"%d " % number for number in range(8000)))
    root.call("Txn", success=[put(b"txn/a", b"1"), put(b"txn/b", b"2"), delete(b"key/100")])
    for key, lease in ((b"leased/a", 1), (b"leased/b", 1), (b"leased/revoked", 2), (b"leased/c", 2**63 - 1)):
        root.call("Put", key=key, value=b"v", lease=lease)
    root.call("LeaseRevoke", ID=2)


def write_members(root: Administrator) -> None:
    """Their addresses are files in the member's working directory, so that a member that opens the fixture calls no port."""
    removed = root.call("MemberAdd", peerURLs=["unix://removed:1"], isLearner=True).member.ID
    root.call("MemberRemove", ID=removed)
    root.call("MemberAdd", peerURLs=["unix://learner:1"], isLearner=True)
    root.call("MemberUpdate", ID=root.call("Status").header.member_id, peerURLs=["unix://default:1"])


def write_v2(root: Administrator) -> None:
    for path, form in (
        ("/a", "value=1"), ("/a", "value=2"), ("/dir/deep/b", "value=%3C%C3%BC%3E"), ("/empty", "dir=true"), ("/_hidden/c", "value=3"),
        ("/expiring", f"value=4&ttl={CENTURY_SECONDS}"), ("/deleted", "value=5"),
    ):
        root.v2("PUT", "/keys" + path, form)
    root.v2("DELETE", "/keys/deleted")
    root.v2("POST", "/keys/queue", "value=job")
    root.v2("PUT", "/auth/roles/readers", json.dumps({"role": "readers", "permissions": {"kv": {"read": ["/dir/*"], "write": []}}}), "json")
    root.v2("PUT", "/auth/users/bob", json.dumps({"user": "bob", "password": "password of bob", "roles": ["readers"]}), "json")


def write_users(root: Administrator) -> None:
    for name, password in PASSWORDS.items():
        root.call("UserAdd", name=name, password=password)
    root.call("UserAdd", name="no password", options={"no_password": True})
    for role in ("root", "workers", "long name " * 70):
        root.call("RoleAdd", name=role)
    for kind, key, end in (("READ", b"key/", b"key0"), ("WRITE", b"\xff", b"\0"), ("READWRITE", b"alice", b"")):
        root.call("RoleGrantPermission", name="workers", perm={"permType": kind, "key": key, "range_end": end})
    root.call("UserGrantRole", user="root", role="root")
    root.call("UserGrantRole", user="alice", role="workers")
    root.call("AuthEnable")
    root.sign_in()


def write_to_the_log(root: Administrator, kinds: list[str]) -> int:
    """Returns the last revision."""
    set_alarm(root, "DEACTIVATE")
    root.call("Put", key=b"late/a", value=ONLY_IN_THE_LOG)
    root.call("LeaseGrant", ID=4, TTL=CENTURY_SECONDS)
    root.call("Txn", success=[put(b"late/leased", b"v", lease=4), delete(b"txn/a")])
    root.call("LeaseRevoke", ID=1)
    if "v2" in kinds:
        root.v2("PUT", "/keys/late", "value=6")
    if "users" in kinds:
        root.call("UserAdd", name="late", password="password of late")
    revision = root.call("Put", key=b"late/b", value=b"last").header.revision
    set_alarm(root, "ACTIVATE")
    return revision


def set_alarm(root: Administrator, action: str) -> None:
    root.call("Alarm", action=action, alarm="NOSPACE", memberID=root.call("MemberList").header.member_id)


def save_snapshot(root: Administrator, path: pathlib.Path) -> None:
    """`etcdctl snapshot save` writes these bytes as they come."""
    call = root.client.channel.unary_stream("/etcdserverpb.Maintenance/Snapshot", response_deserializer=maintenance.SnapshotResponse.FromString)
    path.write_bytes(b"".join(part.blob for part in call(b"", metadata=root.metadata, timeout=PATIENCE)))


def make(programs: pathlib.Path, server: Server, parts: pathlib.Path) -> None:
    def part(name: str) -> pathlib.Path:
        (parts / name).mkdir(exist_ok=True)
        return parts / name

    def record(name: str, root: Administrator, without=()) -> dict:
        found = content(root, [kind for kind in kinds if kind not in without])
        (part(name) / "content.json").write_text(json.dumps(found))
        return found

    with contextlib.closing(Administrator(server.start())) as root:
        kinds = kinds_of(root)
    server.stop()
    flags = [FLAGS[kind] for kind in kinds if kind in FLAGS]
    server.flags = [*flags, *CUT_LOG]
    with contextlib.closing(Administrator(server.start())) as root:
        cut_the_log(root)
        write_keys(root)
        write_members(root)
        for kind, write in (("v2", write_v2), ("users", write_users)):
            if kind in kinds:
                write(root)
        set_alarm(root, "ACTIVATE")
        # A restored cluster has new members.
        save_snapshot(root, part("snapshot") / "snapshot.db")
        record("snapshot", root, without=["members"])
        if (programs / "etcd-backup").exists():
            source = ["--endpoints", server.endpoint, "--user", "root", "--password", PASSWORDS["root"]]
            subprocess.run([programs / "etcd-backup", "--once", *source, "--to", part("backup") / "backups"], check=True)
            record("backup", root, without=["members"])
        record("stopped", root)
    assert server.stop() == 0
    assert list((server.data / "member/snap").glob("*.snap"))
    copy(server.data, part("stopped"))

    server.flags = [*flags, *LATE_COMMITS]
    with contextlib.closing(Administrator(server.start())) as root:
        revision = write_to_the_log(root, kinds)
        server.kill()
    holders = [path.suffix for path in server.data.rglob("*") if path.is_file() and ONLY_IN_THE_LOG in path.read_bytes()]
    assert holders == [".wal"], holders
    copy(server.data, part("killed"))
    # Reading could have made the member commit, so the record is taken after the copy.
    with contextlib.closing(Administrator(server.start())) as root:
        assert record("killed", root)["keys"]["revision"] == revision


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("programs", type=pathlib.Path)
    parser.add_argument("fixture", type=pathlib.Path)
    parser.add_argument("scenarios", nargs="*", metavar="scenario")
    arguments = parser.parse_args()
    known = ["data", *SCENARIOS]
    if unknown := [name for name in arguments.scenarios if name not in known]:
        parser.error(f"there is no scenario {unknown[0]}; there are: {', '.join(known)}")
    if arguments.fixture.exists():
        parser.error(f"{arguments.fixture} exists; a fixture is never changed, so name a new folder")
    programs = arguments.programs.absolute()
    with tempfile.TemporaryDirectory() as parts, Server(programs / "etcd") as server:
        for name in arguments.scenarios or known:
            if name == "data":
                make(programs, server, pathlib.Path(parts))
            else:
                store(name, programs, pathlib.Path(parts))
        arguments.fixture.mkdir()
        for part in pathlib.Path(parts).iterdir():
            archive = arguments.fixture / f"{part.name}.tar.xz"
            subprocess.run(["tar", "--create", "--xz", "--sparse", "--numeric-owner", "--sort=name", "-f", archive, "-C", part, "."], check=True)


if __name__ == "__main__":
    main()
