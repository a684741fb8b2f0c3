"""etcd-backup: only what a trial restore has proved is kept, in a folder or a bucket; each fault is one clear line, and the next attempt works."""

import concurrent.futures
import fcntl
import hashlib
import json
import os
import re
import subprocess
import threading

import grpc
import pytest

from etcdtest import paths
from etcdtest.backup import Backup
from etcdtest.pair import http
from etcdtest.rpc import Client, authpb, maintenance
from etcdtest.s3 import storage
from etcdtest.server import Server, free_port
from etcdtest.utl import fill, restore
from etcdtest.waiting import PATIENCE, until

from test_full_disk import small_disk


def run(*arguments, code=0, **variables):
    environment = {k: v for k, v in os.environ.items() if not k.startswith(("ETCD", "AWS"))} | variables
    done = subprocess.run([str(paths.BACKUP), *map(str, arguments)], capture_output=True, text=True, timeout=PATIENCE, env=environment)
    assert done.returncode == code, done
    return done


def error(done) -> dict:
    """The one line that says why there is no backup."""
    lines = [line for line in map(json.loads, done.stderr.splitlines()) if line["level"] == "error"]
    assert len(lines) == 1, done.stderr
    return lines[0]


def files(folder) -> list[str]:
    """All of them, those of the work directory too."""
    return sorted(str(path.relative_to(folder)) for path in folder.rglob("*") if path.name not in (".etcd-backup", "lock"))


def listed(*arguments, **variables) -> list[dict]:
    return json.loads(run("list", *arguments, "-w", "json", **variables).stdout)


def success(done) -> dict:
    """The line about the new backup."""
    return next(line for line in map(json.loads, done.stderr.splitlines()) if line["msg"] == "made a verified backup")


def old_name(client, day: str) -> str:
    """Of a backup of the client's cluster on that day of January."""
    return f"etcd-2026-01-{day}T01-30-00Z-cluster-{client.call('Status').header.cluster_id:x}-revision-5.db"


class Distorted:
    """Stands before a member and passes on all calls. `change` gets the parts of a snapshot, and returns what the client is to receive."""

    def __init__(self, member, change):
        self.channel = grpc.insecure_channel(member.address)
        self.change = change
        self.server = grpc.server(concurrent.futures.ThreadPoolExecutor(8))
        self.server.add_generic_rpc_handlers((self,))
        self.address = f"127.0.0.1:{self.server.add_insecure_port('127.0.0.1:' + str(free_port()))}"
        self.server.start()

    def service(self, details):
        if details.method.endswith("/Snapshot"):
            return grpc.unary_stream_rpc_method_handler(lambda request, _: iter(self.change(self.channel.unary_stream(details.method)(request))))
        return grpc.unary_unary_rpc_method_handler(lambda request, _: self.channel.unary_unary(details.method)(request))

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.server.stop(None).wait()
        self.channel.close()


def whole(parts) -> bytearray:
    return bytearray(b"".join(maintenance.SnapshotResponse.FromString(part).blob for part in parts))


def in_one(data) -> list[bytes]:
    return [maintenance.SnapshotResponse(blob=bytes(data)).SerializeToString()]


def test_the_service_makes_a_backup_at_once_and_shows_its_age(member, client, tmp_path):
    fill(client)
    with Backup(member.address, tmp_path / "to") as service:
        service.start()
        until(lambda: service.metric("etcd_backup_verified_total"), service.log_tail)
        [made] = listed("--to", tmp_path / "to")
        assert made["revision"] == client.call("Status").header.revision
        [age] = service.metric("etcd_backup_age_seconds").values() or [0]
        assert age < 60
        assert set(service.metric("etcd_backup_size_bytes").values()) == {made["bytes"]}
        assert not service.metric("etcd_backup_failures_total")
        assert json.loads(http(service.endpoint + "/health")[2])["health"] == "true"
        # The next one is due an interval after the last, not after the start.
        service.stop()
        service.start()
        until(lambda: service.metric("etcd_backup_kept"), service.log_tail)
        assert service.stop() == 0
    assert files(tmp_path / "to") == [made["name"]]
    with Server(paths.REFERENCE, label="restored") as restored:
        restore(paths.ETCDUTL, tmp_path / "to" / made["name"], restored)
        restored.start()
        copy = Client(restored.address)
        assert copy.call("Range", key=b"\0", range_end=b"\0").kvs == client.call("Range", key=b"\0", range_end=b"\0").kvs
        copy.close()


def test_the_rule_removes_old_backups_after_a_new_one_and_touches_nothing_else(tmp_path):
    others = ["notes.txt", "etcd-mine.db", "etcd-2026-01-05T01-30-00Z-cluster-1-revision-5.db"]
    with Server(paths.ETCD_351, label="official") as official:
        client = Client(official.start().address)
        old = [old_name(client, f"{day:02}").replace("T01", f"T0{hour}") for day in range(1, 11) for hour in (1, 2)]
        for file in [*old, *others]:
            (tmp_path / file).write_bytes(b"old")
        rule = ("--keep-hourly", 2, "--keep-daily", 4, "--keep-weekly", 3)
        run("--once", "--to", tmp_path, "--endpoints", "127.0.0.1:1", *rule, code=1)
        assert files(tmp_path) == sorted([*old, *others]), "a failed backup removes nothing"
        run("--once", "--to", tmp_path, "--endpoints", official.address, *rule)
        # Days: the new one's, the 10th, 9th and 8th. Weeks: the new one's, and those that end on the 11th and on the 4th.
        kept = [old_name(client, day).replace("T01", "T02") for day in ("04", "08", "09", "10")]
        client.close()
    new = listed("--to", tmp_path)[-1]["name"]
    assert files(tmp_path) == sorted([*kept, new, *others])


def flipped(parts):
    data = whole(parts)
    data[len(data) // 2] ^= 1
    return in_one(data)


def truncated(parts):
    return in_one(whole(parts)[:-512])


def of_other_data(parts):
    """With a right checksum: one byte of a value differs."""
    data = whole(parts)[:-32]
    assert data.count(b"late48") == 1
    data[data.index(b"xxx", data.index(b"late48"))] = ord("y")
    return in_one(data + hashlib.sha256(data).digest())


def with_damaged_pages(parts):
    data = whole(parts)[:-32]
    page = data.index(b"late20") // 4096 * 4096
    data[page:page + 4096] = bytes(4096)
    return in_one(data + hashlib.sha256(data).digest())


def test_a_damaged_or_old_snapshot_is_not_kept(member, client, tmp_path):
    fill(client)
    old = list(client.snapshot())
    client.call("Put", key=b"last")

    def of_the_past(_):
        """As from a member that lags behind, which a proxy may choose."""
        return [part.SerializeToString() for part in old]

    for change in (flipped, truncated, of_other_data, with_damaged_pages, of_the_past):
        with Distorted(member, change) as distorted:
            done = run("--once", "--to", tmp_path, "--endpoints", distorted.address, code=1)
        assert error(done)["reason"] == "verification", (change, done.stderr)
        assert files(tmp_path) == []


def test_a_member_with_other_data_is_left_out(member, client, tmp_path):
    fill(client)
    with Distorted(member, of_other_data) as distorted:
        done = run("--once", "--to", tmp_path, "--endpoints", f"{distorted.address},{member.address}")
        [refused] = [line for line in map(json.loads, done.stderr.splitlines()) if line["level"] == "warn"]
        assert refused["endpoint"] == distorted.address and f"differs from the data of {member.address}" in refused["error"], refused
        assert (success(done)["endpoint"], success(done)["compared-with"]) == (member.address, distorted.address)
    assert files(tmp_path) == [success(done)["name"]]


def test_a_compaction_keeps_no_data_from_being_compared(member, client, tmp_path):
    fill(client)

    def compacting(parts):
        snapshot = list(parts)
        client.call("Compact", revision=client.call("Status").header.revision, physical=True)
        return snapshot

    with Distorted(member, compacting) as distorted:
        for address in (distorted.address, member.address):
            assert success(run("--once", "--to", tmp_path, "--endpoints", address))["compared-with"] == address


@pytest.mark.timed
def test_a_slow_reader_of_the_log_gets_the_result(member, client, tmp_path):
    fill(client)
    reading, writing = os.pipe()
    os.write(writing, b"\n" * fcntl.fcntl(writing, fcntl.F_GETPIPE_SZ))
    command = [paths.BACKUP, "--once", "--to", tmp_path, "--endpoints", member.address]
    with open(reading) as log, subprocess.Popen(command, stderr=writing):
        os.close(writing)
        until(lambda: list(tmp_path.glob("*.db")), "the backup is stored", pause=0.3)
        assert "made a verified backup" in log.read().strip()


@pytest.mark.parametrize("end", ["SIGTERM", "SIGKILL"])
def test_interrupted_work_leaves_nothing_behind(member, client, tmp_path, end):
    fill(client)
    halted = threading.Event()

    def halting(parts):
        yield next(iter(parts))
        halted.wait(PATIENCE)

    with Distorted(member, halting) as distorted, Backup(distorted.address, tmp_path) as service:
        service.start()
        until(lambda: (tmp_path / ".etcd-backup/snapshot.db").stat().st_size, service.log_tail)
        assert "another etcd-backup works" in error(run("--once", "--to", tmp_path, "--endpoints", member.address, code=1))["error"]
        if end == "SIGTERM":
            assert service.stop() == 0
            assert files(tmp_path) == []
        else:
            service.kill()
            run("--once", "--to", tmp_path, "--endpoints", member.address)
            assert len(files(tmp_path)) == 1
        halted.set()


@pytest.mark.parametrize("flags", [[], ["--work-dir", "link/work"]])
def test_the_folder_of_encrypted_backups_never_holds_a_plain_copy(member, client, tmp_path, flags):
    fill(client)
    halted, folder, temporary = threading.Event(), tmp_path / "shared", tmp_path / "temporary"
    (folder / ".etcd-backup").mkdir(parents=True)
    (folder / ".etcd-backup/snapshot.db").write_text("of a service that was killed")
    flags = ["--encrypt-to", "age1hk0m83phn807m3aclmtegjaw2ylmz7e9g78me0l6fxs9kgq9astqaftxj8", *flags]

    def halting(parts):
        yield next(iter(parts))
        halted.wait(PATIENCE)

    with Distorted(member, halting) as distorted, Backup(distorted.address, folder, *flags) as service:
        (service.directory / "link").symlink_to(folder)
        service.environment["TMPDIR"] = str(temporary)
        service.start()
        until(lambda: any(copy.stat().st_size for copy in temporary.glob("*/snapshot.db")), service.log_tail)
        # The service of another cluster does not wait for this one.
        run("--once", "--to", tmp_path / "other", "--endpoints", member.address, *flags[:2], TMPDIR=str(temporary))
        service.kill()
        halted.set()
    assert files(folder) == []
    run("--once", "--to", folder, "--endpoints", member.address, *flags[:2], TMPDIR=str(temporary))
    assert [name.endswith(".age") for name in files(folder)] == [True] and not list(temporary.glob("*/snapshot.db"))


def test_a_cluster_that_comes_late_gets_its_backup(stopped, tmp_path):
    with Backup(stopped.address, tmp_path, "--interval", "10s") as service:
        service.start()
        until(lambda: service.metric("etcd_backup_failures_total"), service.log_tail)
        assert service.metric("etcd_backup_failures_total") == {frozenset({("reason", "cluster")}): 1}
        assert service.metric("etcd_backup_age_seconds") == {frozenset(): float("inf")}
        [line] = [line for line in service.log_entries() if line["level"] == "error"]
        assert "does not answer; check --endpoints" in line["error"]
        stopped.start()
        until(lambda: service.metric("etcd_backup_verified_total"), service.log_tail)


def test_a_role_for_all_keys_gets_no_backup(member, client, tmp_path):
    for user in ("root", "eve"):
        client.call("UserAdd", name=user, password="secret")
    client.call("RoleAdd", name="root")
    client.call("RoleAdd", name="all")
    client.call("RoleGrantPermission", name="all", perm=authpb.Permission(permType=authpb.Permission.READWRITE, key=b"\0", range_end=b"\0"))
    client.call("UserGrantRole", user="root", role="root")
    client.call("UserGrantRole", user="eve", role="all")
    client.call("AuthEnable")
    password = tmp_path / "password"
    password.write_text("secret\n")

    def attempt(*flags, code):
        return run("--once", "--to", tmp_path / "to", "--endpoints", member.address, *flags, code=code)
    for flags, words in [
        ((), "a client without --user"), (("--user", "eve", "--password-file", password), "needs a user with the role root"),
        (("--user", "root", "--password", "wrong"), "check --user and --password"),
    ]:
        line = error(attempt(*flags, code=1))
        assert line["reason"] == "login" and words in line["error"], line
    attempt("--user", "root", "--password-file", password, code=0)


def test_a_full_disk_keeps_what_is_there(member, client, tmp_path):
    for number in range(40):
        client.call("Put", key=b"%d" % number, value=bytes(1 << 20))
    disk, old = tmp_path / "disk", old_name(client, "01")

    def attempt(*flags) -> str:
        return error(run("--once", "--to", disk, "--endpoints", member.address, "--keep-hourly", 1, *flags, code=1))["reason"]
    with small_disk(disk, 60):
        (disk / old).write_bytes(b"old")
        # There is room for the snapshot, and not for its trial.
        assert attempt() == "space"
        assert files(disk) == [old]
        (disk / "ballast").write_bytes(bytes(30 << 20))
        assert attempt() == "space"
        assert attempt("--work-dir", tmp_path / "work") == "space"
        assert files(disk) == ["ballast", old]
        assert files(tmp_path / "work") == []


def test_the_instant_that_a_date_means_is_printed_with_its_zone(member, tmp_path):
    run("--once", "--to", tmp_path / "kept", "--endpoints", member.address)
    fetch = ("fetch", "--to", tmp_path / "kept", "--at")
    instant = "2199-01-05T10:00:59+08:00 (2199-01-05T02:00:59Z in UTC)"
    assert instant in run(*fetch, "2199-01-05 10:00 +0800", tmp_path / "copy.db").stdout
    piped = subprocess.run([paths.BACKUP, *fetch, "2199-01-05 10:00 +0800", "-"], capture_output=True, check=True, timeout=PATIENCE)
    assert instant in piped.stderr.decode() and piped.stdout == (tmp_path / "copy.db").read_bytes()
    assert "(UTC), or before" in run(*fetch, "3h ago", tmp_path / "other.db", code=1).stderr
    assert "does not exist" in run(*fetch, "2199-02-30", tmp_path / "other.db", code=1).stderr


@pytest.mark.parametrize("value, zone, offered", [
    ("2199-01-05 10:00", "CST-8", ["2199-01-05 10:00Z", "2199-01-05 10:00+08:00"]),
    ("2199-01-05", "EST5", ["2199-01-05Z", "2199-01-05T23:59:59-05:00"]),
    ("today", "UTC", ["today Z", "today+01:00"])])
def test_a_date_without_a_zone_is_refused_with_spellings_that_work(tmp_path, value, zone, offered):
    fetch = ("fetch", "--to", tmp_path, tmp_path / "copy.db", "--at")
    errors = run(*fetch, value, code=1, TZ=zone).stderr
    assert "the time zone is missing" in errors and re.findall(r'"(.*?)"', errors) == [value, *offered]
    for spelling in offered:
        assert "there are no backups" in run(*fetch, spelling, code=1).stderr


@pytest.fixture(scope="module")
def bucket():
    with storage() as made:
        yield made


def test_a_bucket_keeps_backups_like_a_folder(member, client, bucket, tmp_path):
    fill(client)
    place = ("--to", "s3://backups/prod/a & b", "--s3-endpoint", bucket.endpoint)
    for file in (old_name(client, "01"), old_name(client, "02"), "notes.txt"):
        bucket.client.put_object(Bucket="backups", Key=f"prod/a & b/{file}", Body=b"old")
    run("--once", *place, "--endpoints", member.address, "--work-dir", tmp_path, "--keep-hourly", 2, "--keep-daily", 0, "--keep-weekly", 0,
        **bucket.variables)
    old, new = listed(*place, **bucket.variables)
    assert (old["time"], old["bytes"]) == ("2026-01-02T01:30:00Z", 3)
    assert sorted(bucket.names()) == [f"prod/a & b/{file}" for file in (old["name"], new["name"], "notes.txt")]
    assert files(tmp_path) == []
    run("fetch", *place, tmp_path / "copy.db", **bucket.variables)
    with Server(paths.REFERENCE, label="restored") as restored:
        restore(paths.ETCDUTL, tmp_path / "copy.db", restored)
    # What has been damaged in the storage is noticed when it is needed, and costs nobody an earlier copy.
    good = (tmp_path / "copy.db").read_bytes()
    done = run("fetch", *place, "--at", "2026-01-02Z", tmp_path / "copy.db", code=1, **bucket.variables)
    assert "has been damaged" in done.stderr
    assert files(tmp_path) == ["copy.db"] and (tmp_path / "copy.db").read_bytes() == good


def test_a_long_backup_is_uploaded_in_parts(member, client, bucket, tmp_path):
    for number in range(12):
        client.call("Put", key=b"%d" % number, value=os.urandom(1 << 20))
    place = ("--to", "s3://backups/long", "--s3-endpoint", bucket.endpoint)
    abandoned = bucket.client.create_multipart_upload(Bucket="backups", Key=f"long/{old_name(client, '01')}")
    run("--once", *place, "--s3-part-mib", 5, "--endpoints", member.address, "--work-dir", tmp_path, **bucket.variables)
    [made] = listed(*place, **bucket.variables)
    assert made["bytes"] > 12 << 20
    tag = bucket.client.head_object(Bucket="backups", Key="long/" + made["name"])["ETag"]
    assert tag.strip('"').endswith("-3"), tag
    # MinIO lists no uploads by prefix, so the abandoned one stays until MinIO expires it.
    left = [upload["Key"] for upload in bucket.client.list_multipart_uploads(Bucket="backups").get("Uploads", [])]
    assert left == ([abandoned["Key"]] if "MINIO" in os.environ else [])
    with open(tmp_path / "copy.db", "wb") as copy:
        subprocess.run([paths.BACKUP, "fetch", *place, "-"], check=True, stdout=copy, timeout=PATIENCE, env=bucket.variables | {"TMPDIR": str(tmp_path)})
    assert (tmp_path / "copy.db").stat().st_size == made["bytes"]
    assert files(tmp_path) == ["copy.db"]


def test_a_wrong_bucket_and_wrong_credentials_say_what_to_do(member, bucket, tmp_path):
    credentials = tmp_path / "credentials"
    keys = [f"{name.lower()} = {value}" for name, value in bucket.variables.items()]
    credentials.write_text("\n".join(["[default]", "aws_access_key_id = none", "", "[backup]", *keys, ""]))
    from_file = {"AWS_SHARED_CREDENTIALS_FILE": str(credentials), "AWS_PROFILE": "backup", "AWS_REGION": bucket.variables["AWS_REGION"]}
    for name, variables, words in [
        ("missing", bucket.variables, 'make the bucket "missing"'), ("backups", bucket.variables | {"AWS_SECRET_ACCESS_KEY": "x"}, "SignatureDoesNotMatch"),
        ("backups", {"HOME": str(tmp_path)}, "there are no credentials"), ("backups", from_file | {"AWS_PROFILE": "default"}, "in section [default]"),
    ]:
        done = run("list", "--to", f"s3://{name}/x", "--s3-endpoint", bucket.endpoint, code=1, **variables)
        assert words in done.stderr, done.stderr
    assert listed("--to", "s3://backups/x", "--s3-endpoint", bucket.endpoint, **from_file) == []


@pytest.mark.parametrize("flags, words", [
    ([], "--to is missing"), (["--to", "ftp://a/b"], '--to is "ftp://a/b"'), (["--to", "s3://"], "names no bucket"),
    (["--to", "x", "--interval", "1s"], "at least 10s"), (["--to", "x", "--user", "root"], "belong together"),
    (["--to", "x", "--cacert", "/none"], "/none"), (["lst", "--to", "x"], 'unknown command "lst"'),
])
def test_a_wrong_flag_is_refused_by_name(flags, words):
    assert words in run(*flags, code=2).stderr
