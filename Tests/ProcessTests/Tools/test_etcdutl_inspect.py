"""`etcdutl inspect`, `diff` and `log` say what the member said whose files they read, ours or the official one, and change nothing."""

import base64
import collections
import contextlib
import dataclasses
import hashlib
import importlib
import json
import pathlib
import random
import shutil
import subprocess
import unicodedata

import pytest

from etcdtest import ops, paths
from etcdtest.cluster import PROGRAMS
from etcdtest.pair import SEED
from etcdtest.rpc import Client, authpb
from etcdtest.server import Server
from etcdtest.utl import restore, run, save, utl
from etcdtest.waiting import PATIENCE, until

# They are there once etcdtest.rpc has compiled them.
raft, wal = importlib.import_module("raft_pb2"), importlib.import_module("wal_pb2")

KINDS = ["ours", "3.5.16"]
QUICK = ["--heartbeat-interval=10", "--election-timeout=100"]
ODD_KEYS = [b"\x00", b"\xff\xff", b"/odd/\x1b[31m\r\n", b"/odd/\xc3", "/odd/é".encode(), "/odd/e\u0301".encode(), b"/odd/" + b"long" * 200]
SECRET = b'{"apiVersion":"v1","kind":"Secret","metadata":{"name":"db","namespace":"shop"},"data":{"password":"c3dvcmRmaXNo"}}'
SECRET_KEY = "/registry/secrets/shop/db"
PASSWORD = "correct horse"


def as_bytes(field) -> bytes:
    return field.encode() if isinstance(field, str) else base64.b64decode(field["base64"])


def report(*arguments, code=0):
    return json.loads(utl(*arguments, "-w", "json", code=code).stdout)


def rows(kvs) -> list[tuple]:
    return [(kv.key, kv.value, kv.create_revision, kv.mod_revision, kv.version, kv.lease) for kv in kvs]


def stored(path, *more) -> list[tuple]:
    keys = report("inspect", "get", path, "", "--prefix", "--show-secrets", *more)["keys"]
    return [
        (as_bytes(row["key"]), as_bytes(row["value"]), row["create_revision"], row["mod_revision"], row["version"], int(row["lease"] or "0", 16))
        for row in keys]


def fingerprint(folder: pathlib.Path) -> dict:
    """Segments of a log are mostly empty, and their beginning stands for them."""
    def head(path):
        with path.open("rb") as file:
            return hashlib.sha256(file.read(4 << 20)).digest()
    return {path: (path.stat().st_mtime_ns, path.stat().st_size, path.is_file() and head(path)) for path in [folder, *folder.rglob("*")]}


def copy(source: pathlib.Path, target: pathlib.Path) -> pathlib.Path:
    subprocess.run(["cp", "-a", "--sparse=always", source, target], check=True)
    return target


def overwrite(path: pathlib.Path, old: bytes, new: bytes) -> None:
    with path.open("r+b") as file:
        content = file.read(8 << 20)
        assert old in content
        file.seek(0)
        file.write(content.replace(old, new))


def database(data: pathlib.Path) -> pathlib.Path:
    return next(path for name in ("lmdb", "db") if (path := data / "member/snap" / name).exists())


def append_entries(data: pathlib.Path, entries: list[tuple]) -> None:
    """Appends entries, each a term, an index and perhaps a request, to a log of one segment (formats.md §2.1)."""
    with next((data / "member/wal").glob("*.wal")).open("r+b") as file:
        while field := int.from_bytes(file.read(8), "little"):
            last = wal.Record.FromString(file.read(field & 0xFFFF_FFFF))
            file.seek(-file.tell() % 8, 1)
        file.seek(-8, 1)
        checksum = last.crc
        for term, index, *request in entries:
            entry = raft.Entry(Term=term, Index=index, Data=b"".join(request) or None).SerializeToString()
            checksum = crc32c(checksum, entry)
            record = wal.Record(type=2, crc=checksum, data=entry).SerializeToString()
            pad = -len(record) % 8
            file.write((len(record) | (pad and 0x80 | pad) << 56).to_bytes(8, "little") + record + bytes(pad))


def crc32c(previous: int, data: bytes) -> int:
    rest = previous ^ 0xFFFF_FFFF
    for byte in data:
        rest ^= byte
        for _ in range(8):
            rest = rest >> 1 ^ (0x82F6_3B78 if rest & 1 else 0)
    return rest ^ 0xFFFF_FFFF


@dataclasses.dataclass
class Source:
    """A stopped member, two snapshots of it, and its answers."""

    data: pathlib.Path
    snapshot: pathlib.Path
    earlier: pathlib.Path
    earlier_revision: int = 0
    compacted: int = 0
    member_id: int = 0
    token: str = ""
    ranges: dict[int, list[tuple]] = dataclasses.field(default_factory=dict)

    @property
    def revision(self) -> int:
        return max(self.ranges)


def write_randomly(client: Client, draw: random.Random, count: int) -> int:
    keys = ODD_KEYS + [b"/app/%d/%d" % (number % 4, number) for number in range(40)] + [b"flat%d" % number for number in range(5)]
    for _ in range(count):
        chosen = draw.sample(keys, 6)
        changes = [ops.put(key, draw.randbytes(draw.choice([0, 5, 300, 5000])), lease=draw.choice([0, 0, 7])) for key in chosen[2:]]
        revision = client.call("Txn", success=changes + [ops.delete(key) for key in chosen[:2]]).header.revision
    return revision


def write_story(client: Client) -> int:
    client.call("Put", key=b"/story", value=b"first edition")
    client.call("Put", key=b"/story", value=b"second edition", lease=8)
    client.call("DeleteRange", key=b"/story")
    client.call("Put", key=b"/story", value=b"third edition")
    client.call("Put", key=b"/big", value=b"b" * 100_000)
    client.call("RoleAdd", name="reader")
    client.call("RoleGrantPermission", name="reader", perm=authpb.Permission(permType="READ", key=b"/app/", range_end=b"/app0"))
    client.call("UserAdd", name="root", password=PASSWORD)
    client.call("UserGrantRole", user="root", role="root")
    return client.call("Put", key=SECRET_KEY.encode(), value=SECRET).header.revision


@pytest.fixture(scope="module", params=KINDS)
def source(request):
    with Server(PROGRAMS[request.param], flags=[*QUICK, "--bcrypt-cost=4"]) as server, contextlib.closing(Client(server.start().address)) as client:
        made, draw = Source(server.data, server.directory / "snapshot.db", server.directory / "earlier.db"), random.Random(SEED)
        for lease in (7, 8):
            made.member_id = client.call("LeaseGrant", ID=lease, TTL=3000 + lease).header.member_id
        made.compacted = write_randomly(client, draw, 12) - 3
        client.call("Compact", revision=made.compacted, physical=True)
        made.earlier_revision = write_randomly(client, draw, 12)
        save(server, made.earlier)
        write_randomly(client, draw, 3)
        for revision in range(made.compacted, write_story(client) + 1):
            made.ranges[revision] = rows(client.call("Range", key=b"\0", range_end=b"\0", revision=revision).kvs)
        save(server, made.snapshot)
        client.call("AuthEnable")
        made.token = client.call("Authenticate", name="root", password=PASSWORD).token
        client.call("RoleAdd", name="late", metadata=[("token", made.token)])
        client.close()
        server.stop()
        before = fingerprint(server.directory)
        yield made
        assert fingerprint(server.directory) == before


def test_keys_at_kept_revisions_are_those_that_the_member_answered(source):
    revisions = [source.compacted, *random.Random(SEED).sample(sorted(source.ranges), 3), source.revision]
    for path in (source.data, source.snapshot):
        for revision in revisions:
            assert stored(path, "--rev", revision) == source.ranges[revision], (path, revision)
    for path in (source.data / "member", database(source.data)):
        assert stored(path) == source.ranges[source.revision]
    for revision, text in ((source.compacted - 1, "has been compacted"), (source.revision + 1, "is a future revision")):
        done = utl("inspect", "keys", source.snapshot, "--rev", revision, "-w", "json", code=1)
        assert text in done.stderr and f"{source.compacted} to {source.revision}" in done.stderr and not done.stdout


def test_a_range_a_limit_and_exact_bytes(source):
    latest = source.ranges[source.revision]
    found = report("inspect", "get", source.data, "/app/1", "/app/3", "--limit", 5)["keys"]
    assert [as_bytes(row["key"]) for row in found] == [row[0] for row in latest if b"/app/1" <= row[0] < b"/app/3"][:5]
    for key, value, *_ in [row for row in latest if row[0].startswith((b"/odd/", b"\xff"))]:
        command = [paths.OUR_UTL, "inspect", "get", source.snapshot, key, "--print-value-only"]
        assert subprocess.run(command, capture_output=True, timeout=PATIENCE, check=True).stdout == value
    assert len(utl("inspect", "keys", source.data).stdout.splitlines()) == len(latest)


def test_a_selection_of_nothing_says_so_and_names_what_is_near(source):
    story = source.revision - 3
    cases = [
        (["inspect", "keys", source.snapshot, "app/"], 'did you mean "/app/"?'), (["inspect", "space", source.snapshot, "/App/"], '"/app/"?'),
        (["inspect", "keys", source.snapshot, "/app/*"], "wildcards"), (["inspect", "largest", source.snapshot, "/big,/story"], "comma"),
        (["inspect", "get", source.snapshot, "/app"], "see --prefix"), (["inspect", "history", source.snapshot, "/story/"], 'mean "/story"?'),
        (["inspect", "get", source.snapshot, "/stroy", "--print-value-only"], 'mean "/story"?'),
        (["inspect", "get", source.snapshot, "/story", "--rev", story], f"deleted at revision {story}, so see --rev {story - 1}"),
        (["inspect", "get", source.snapshot, "/story", "/big"], "the end of a range"),
        (["diff", source.snapshot, source.data, "/ap/"], 'did you mean "/app/"?'), (["log", source.data, "story"], 'mean "/story"?'),
        (["log", source.data, "/big", "--type", "delete"], "the flags select no entry")]
    for command, expected in cases:
        done = utl(*command)
        assert done.stderr.startswith("Note: ") and expected in done.stderr.splitlines()[0], command
        assert "space" in command or "largest" in command or not done.stdout


def test_a_path_may_be_named_like_a_subcommand_and_words_in_the_wrong_order_are_explained(source, tmp_path):
    for name in ("member", "keys", "a,b"):
        (tmp_path / name).symlink_to(source.snapshot)
        assert json.loads(utl("inspect", name, "-w", "json", cwd=tmp_path).stdout)["revision"] == source.revision
        assert utl("inspect", "keys", name, "/big", cwd=tmp_path).stdout == "/big\n"
    cases = [
        (["a,b", "keys"], 128, "the subcommand comes first"), (["log", "a,b"], 128, "`etcdutl log a,b`"), (["kyes", "a,b"], 128, "inspect keys`"),
        (["get", "/big", "a,b"], 1, "the path comes before the key"), (["keys", "member,keys"], 1, "a comma makes no list"),
        (["users", "a,b", "member"], 128, "wildcard")]
    for arguments, code, expected in cases:
        assert expected in utl("inspect", *arguments, cwd=tmp_path, code=code).stderr


def test_no_key_or_value_reaches_the_terminal_as_a_control_character(source):
    for command in (["inspect", "get", source.data, "", "--prefix"], ["inspect", "history", source.data, "", "--prefix"], ["log", source.data]):
        done = subprocess.run([paths.OUR_UTL, *command], capture_output=True, timeout=PATIENCE, check=True)
        # Python takes the letters of a later version of Unicode for unassigned.
        unprintable = {one for one in done.stdout.decode() if not one.isprintable() and unicodedata.category(one) != "Cn"}
        assert done.stdout and unprintable <= {"\n", "\t"}


def test_the_history_of_a_key_has_its_deletion(source):
    changes = report("inspect", "history", source.data, "/story")["changes"]
    assert [(change["type"], change["value"], change["version"]) for change in changes] == [
        ("PUT", "first edition", 1), ("PUT", "second edition", 2), ("DELETE", None, None), ("PUT", "third edition", 1)]
    assert [change["mod_revision"] for change in changes] == list(range(source.revision - 5, source.revision - 1))


def test_space_adds_up_by_prefix_and_by_key(source):
    def prefix(key: bytes) -> bytes:
        parts = key.split(b"/")
        return b"".join(part + b"/" for part in parts[:min(len(parts) - 1, 3)])

    live, total, changes = collections.Counter(), collections.Counter(), collections.Counter()
    for key, value, *_ in source.ranges[source.revision]:
        live[prefix(key)] += len(key) + len(value)
    for change in report("inspect", "history", source.snapshot, "", "--prefix")["changes"]:
        key = as_bytes(change["key"])
        total[prefix(key)] += len(key) + (change["value_bytes"] or 0)
        changes[key] += 1
    space = report("inspect", "space", source.snapshot, "--limit", 0)
    assert [(as_bytes(row["prefix"]), row["live_bytes"], row["history_bytes"]) for row in space["prefixes"]] == [
        (name, live[name], total[name] - live[name]) for name in sorted(total, key=lambda name: (-total[name], name))]
    assert space["total"]["live_keys"] == len(source.ranges[source.revision])
    largest = report("inspect", "largest", source.data, "--limit", 1)["keys"]
    assert [(row["key"], row["live_bytes"]) for row in largest] == [("/big", 100_004)]
    rewritten = report("inspect", "rewritten", source.data, "--limit", 3)["keys"]
    assert [(as_bytes(row["key"]), row["changes"]) for row in rewritten] == sorted(changes.items(), key=lambda item: (-item[1], item[0]))[:3]


def test_leases_users_roles_members_and_the_summary(source):
    leases = report("inspect", "leases", source.data)["leases"]
    assert [(int(lease["id"], 16), lease["ttl"], [as_bytes(key) for key in lease["keys"]]) for lease in leases] == [
        (lease, 3000 + lease, [row[0] for row in source.ranges[source.revision] if row[5] == lease]) for lease in (7, 8)]
    assert report("inspect", "users", source.data) == {"auth_enabled": True, "users": [{"name": "root", "roles": ["root"], "has_password": True}]}
    assert report("inspect", "users", source.data, "--show-secrets")["users"][0]["password_hash"].startswith("$2")
    roles = report("inspect", "roles", source.data)["roles"]
    assert {"name": "reader", "permissions": [{"type": "READ", "key": "/app/", "range_end": "/app0"}]} in roles
    members = report("inspect", "members", source.snapshot)["members"]
    assert [(int(member["id"], 16), member["name"], member["role"]) for member in members] == [(source.member_id, "default", "voter")]
    done = utl("inspect", source.data, "-w", "json")
    summary = json.loads(done.stdout)
    assert (summary["revision"], summary["compact_revision"], summary["leases"], done.stderr) == (source.revision, source.compacted, 2, "")
    assert summary["applied_index"] == summary["last_index"] and int(summary["member_id"], 16) == source.member_id


@pytest.mark.parametrize("style", ["simple", "json"])
def test_secrets_are_printed_only_on_request(source, style):
    commands = [
        ["inspect", "get", source.data, SECRET_KEY], ["inspect", "history", source.data, SECRET_KEY], ["log", source.data],
        ["diff", source.earlier, source.data, SECRET_KEY], ["inspect", "users", source.data],
    ]
    secrets = ["c3dvcmRmaXNo", "swordfish", PASSWORD, "$2a$", "JDJhJ", source.token.split(".")[0]]
    for command in commands:
        printed = utl(*command, "-w", style, code=int(command[0] == "diff")).stdout
        assert not [secret for secret in secrets if secret in printed] and ("Secret" in printed or "users" in command), command
        shown = utl(*command, "-w", style, "--show-secrets", code=int(command[0] == "diff")).stdout
        assert [secret for secret in secrets if secret in shown], command
    assert "--show-secrets" in utl("inspect", "get", source.data, SECRET_KEY, "--print-value-only", code=1).stderr


def test_diff_lists_the_keys_that_differ_in_their_order(source):
    before, after = ({row[0]: row for row in source.ranges[revision]} for revision in (source.earlier_revision, source.revision))
    expected = sorted(key for key in before | after if before.get(key) != after.get(key))
    found = report("diff", source.earlier, source.data, "--limit", 0, code=1)["differences"]
    assert [(as_bytes(row["key"]), row["first"] is None, row["second"] is None) for row in found] == [
        (key, key not in before, key not in after) for key in expected]
    first = report("diff", source.data, source.data, "--first-rev", source.earlier_revision, "--limit", 2, code=1)
    assert (first["count"], first["differences"]) == (len(expected), found[:2])
    assert utl("diff", source.earlier, source.data, "--common-rev", "--history").stdout == ""
    assert "future revision" in utl("diff", source.earlier, source.data, "--rev", source.revision, code=2).stderr
    for flag in ("--no-such-flag", "--rev=latest", "--limit"):
        assert "Error: " in utl("diff", source.data, source.data, flag, code=2).stderr


def test_diff_finds_one_changed_byte_in_a_value_and_in_the_history(source, tmp_path):
    changed = tmp_path / "db"
    changed.write_bytes(source.snapshot.read_bytes()[:-32])
    overwrite(changed, b"first edition", b"first editioN")
    utl("diff", source.snapshot, changed)
    assert [row["difference"] for row in report("diff", source.snapshot, changed, "--history", code=1)["differences"]] == ["history"]
    overwrite(changed, b"third edition", b"third editioN")
    (row,) = report("diff", source.snapshot, changed, "--values-only", code=1)["differences"]
    assert (row["key"], row["difference"], row["second"]["value"]) == ("/story", "value", "third editioN")


def test_the_log_has_the_requests_and_can_be_filtered(source):
    entries = report("log", source.data)["entries"]
    assert [entry["index"] for entry in entries] == list(range(1, len(entries) + 1))
    assert entries[0]["type"] == "conf_change" and "unknown" not in {entry["type"] for entry in entries}
    assert [(entry["user"], entry["request"]) for entry in entries if entry["type"] == "auth_role_add"] == [
        (None, {"name": "reader"}), ("root", {"name": "late"})]
    story = report("log", source.data / "member/wal", "/sto")["entries"]
    assert [(entry["type"], entry["request"].get("value"), entry["state"]) for entry in story] == [
        ("put", "first edition", "committed"), ("put", "second edition", "committed"), ("delete_range", None, "committed"),
        ("put", "third edition", "committed")]
    assert report("log", source.data, "/sto", "--type", "delete")["entries"] == story[2:3]
    assert len(report("log", source.data, "--type", "delete")["entries"]) == 1 + 12 + 12 + 3
    assert report("log", source.data, "--from", 5, "--to", 7)["entries"] == entries[4:7]
    assert "the types are" in utl("log", source.data, "--type", "putt", code=128).stderr


def test_a_damaged_log_is_listed_up_to_the_damage(source, tmp_path):
    data = copy(source.data, tmp_path / "data")
    overwrite(next((data / "member/wal").glob("*.wal")), b"second edition", b"second editioN")
    done = utl("log", data, "/story", code=1)
    assert "first edition" in done.stdout and "second" not in done.stdout and "crc mismatch" in done.stderr
    assert report("inspect", "newest", data, source.data)["newest"] == str(source.data)


def test_entries_that_were_not_committed_and_which_of_them_a_forced_cluster_keeps(source, tmp_path):
    log = report("log", source.data, "--limit", 1)
    term, last = log["term"], log["last_index"]
    longer, later = copy(source.data, tmp_path / "longer"), copy(source.data, tmp_path / "later")
    append_entries(longer, [(term, last + 1), (term, last + 2), (term, last + 3)])
    append_entries(later, [(term, last + 1), (term, last + 2), (term, last + 3), (term + 1, last + 2)])
    entries = report("log", later, "--from", last, "--replaced")["entries"]
    assert [(entry["index"] - last, entry["state"]) for entry in entries] == [
        (0, "committed"), (1, "uncommitted"), (2, "replaced"), (3, "replaced"), (2, "uncommitted")]
    assert report("log", later, "--from", last)["entries"] == [*entries[:2], entries[4]]
    found = report("inspect", "newest", source.data, longer, later)
    kept = [member["kept_index"] - last for member in found["members"]]
    assert (kept, found["newest"], found["warnings"]) == ([0, 3, 2], str(later), [])


def test_damaged_and_cut_files_are_errors(source, tmp_path):
    broken = tmp_path / "broken"
    shutil.copy(source.snapshot, broken)
    overwrite(broken, b"third edition", b"third editioN")
    done = utl("inspect", "get", broken, "/story", code=1)
    assert "SHA-256" in done.stderr and not done.stdout
    assert "third editioN" in utl("inspect", "get", broken, "/story", "--skip-hash-check").stdout
    for path in (source.snapshot, database(source.data)):
        for size in (0, 100, 9000, 100_000):
            broken.write_bytes(path.read_bytes()[:size])
            assert str(broken) in utl("inspect", broken, code=1).stderr
    if database(source.data).name == "lmdb":
        shutil.copy(database(source.data), broken)
        overwrite(broken, b"third edition", b"third editioN")
        assert "checksum" in utl("inspect", "keys", broken, code=1).stderr
    assert "no such file" in utl("inspect", tmp_path / "absent", code=1).stderr
    assert "has no database" in utl("inspect", tmp_path, code=1).stderr


def test_read_only_media_and_a_log_that_is_elsewhere(source, tmp_path):
    data = copy(source.data, tmp_path / "data")
    log = (data / "member/wal").rename(tmp_path / "log")
    assert "--wal-dir" in utl("inspect", "keys", data).stderr and "--wal-dir" in utl("log", data, code=1).stderr
    script = 'mount --bind -o ro "$0" "$0" && exec "$@"'
    done = run("unshare", "--mount", "sh", "-c", script, tmp_path, paths.OUR_UTL, "inspect", data, "--wal-dir", log, "-w", "json")
    assert (json.loads(done.stdout)["revision"], done.stderr) == (source.revision, "")


def test_a_compressed_and_encrypted_backup(source, tmp_path):
    identity, packed = tmp_path / "key.txt", tmp_path / "backup"
    run("age-keygen", "-o", identity)
    run("zstd", "-q", source.snapshot, "-o", tmp_path / "backup.zst")
    run("age", "-r", run("age-keygen", "-y", identity).stdout.strip(), "-o", packed, tmp_path / "backup.zst")
    assert stored(packed, "--identity", identity) == source.ranges[source.revision]
    assert "--identity" in utl("inspect", packed, code=1).stderr


@pytest.mark.parametrize("kind", KINDS)
def test_a_running_member_is_refused_and_a_database_behind_its_log_is_named(kind):
    with Server(PROGRAMS[kind], flags=QUICK) as server, contextlib.closing(Client(server.start().address)) as client:
        client.call("Put", key=b"early", value=b"1")
        for command in (["inspect", "keys"], ["inspect", "newest"]):
            assert "a member runs" in utl(*command, server.data, code=1).stderr
        client.close()
        server.stop()
        old = database(server.data).read_bytes()
        with contextlib.closing(Client(server.start().address)) as again:
            again.call("Put", key=b"late", value=b"2")
        server.kill()
        # As after a power loss, which takes back what the database has not synced.
        database(server.data).write_bytes(old)
        done = utl("inspect", "keys", server.data)
        assert done.stdout == "early\nlate\n" and "is behind its log" in done.stderr
        assert "put key=late value=2" in utl("log", server.data, "--from", report("inspect", server.data)["applied_index"] + 1).stdout


@pytest.mark.parametrize("kind", KINDS)
def test_the_newest_member_is_found_by_its_log(clusters, kind):
    cluster = clusters(kind, kind, kind)
    leader = cluster.leader()
    behind, *others = *cluster.others(leader), leader
    behind.stop()
    # A Go member writes its commit index only with a later entry.
    for value in (b"1", b"2"):
        until(lambda value=value: others[0].put(b"late", value), "a write")
        cluster.same_hash(others)
    for member in others:
        member.kill()
    found = report("inspect", "newest", *(member.data for member in (behind, *others)))
    assert found["newest"] in [str(member.data) for member in others]
    assert "most voters were not compared" in utl("inspect", "newest", behind.data).stderr


def test_a_member_whose_alarm_is_only_in_the_logs_is_not_the_newest(clusters):
    cluster = clusters("ours", "ours", "ours", flags=["--backend-batch-interval=1h"])
    corrupt = cluster.leader()
    corrupt.call("Alarm", action="ACTIVATE", alarm="CORRUPT", memberID=corrupt.id)
    for member in cluster.members:
        member.kill()
    found = report("inspect", "newest", corrupt.data, *(member.data for member in cluster.members if member is not corrupt))
    assert found["newest"] != str(corrupt.data)
    assert any("the alarm CORRUPT" in warning for warning in found["warnings"])
    done = utl("inspect", "newest", *(member.data for member in cluster.members), code=1, env={"TMPDIR": str(corrupt.data / "missing")})
    assert "TMPDIR" in done.stderr and not done.stdout


@pytest.mark.parametrize("kind", KINDS)
def test_a_learner_may_be_the_newest_and_a_removed_member_is_named(clusters, kind, tmp_path):
    cluster = clusters(kind, flags=["--strict-reconfig-check=false"])
    (voter,) = cluster.members
    removed = cluster.join(kind, learner=True)
    removed.stop()
    cluster.remove(removed)
    learner = cluster.join(kind, learner=True)
    voter.stop()
    older = copy(voter.data, tmp_path / "older")
    voter.start()
    # A Go member writes its commit index only with a later entry.
    for value in (b"1", b"2"):
        revision = until(lambda value=value: voter.put(b"late", value), "a write").header.revision
        until(lambda revision=revision: learner.revision >= revision, "the write at the learner")
    learner.stop()
    voter.stop()
    found = report("inspect", "newest", removed.data, learner.data, voter.data)
    assert [member["role"] for member in found["members"]] == ["removed", "learner", "voter"] and found["newest"] == str(voter.data)
    done = utl("inspect", "newest", older, removed.data, learner.data)
    assert done.stdout.endswith(f"Restore the cluster from {learner.data}\n") and not done.stderr
    with Server(paths.OURS) as restored:
        restore(paths.OUR_UTL, learner.data, restored)
        with contextlib.closing(Client(restored.start().address)) as client:
            assert client.call("Range", key=b"late").kvs[0].value == b"2"


def test_members_of_different_clusters_are_not_compared(source, stopped):
    restore(paths.OUR_UTL, source.snapshot, stopped, "--bump-revision", 1000, "--mark-compacted")
    assert "different clusters" in utl("inspect", "newest", source.data, stopped.data, code=1).stderr
    assert report("inspect", stopped.data)["revision"] == source.revision + 1000
    utl("diff", source.data, stopped.data)


@pytest.mark.parametrize("number", [1, 2])
def test_stored_formats_of_earlier_releases(number, tmp_path):
    archive = paths.ROOT / "Tests/Fixtures" / f"format-{number}" / "stopped.tar.xz"
    subprocess.run(["tar", "--extract", "--no-same-owner", "-f", archive, "-C", tmp_path], check=True)
    expected, before = json.loads((tmp_path / "content.json").read_text()), fingerprint(tmp_path)
    assert [[row[0].hex(), *row[2:]] for row in stored(tmp_path / "data")] == [[row[0], *row[2:]] for row in expected["keys"]["now"]]
    users = report("inspect", "users", tmp_path / "data")["users"]
    assert {user["name"]: user["roles"] for user in users} == expected.get("users", {}).get("users", {})
    assert "unknown" not in {entry["type"] for entry in report("log", tmp_path / "data")["entries"]}
    assert fingerprint(tmp_path) == before
