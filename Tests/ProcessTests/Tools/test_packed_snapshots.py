"""Snapshots that Debian's `zstd` and `age` have packed, in the tools that take a snapshot."""

import contextlib
import gzip
import json
import lzma
import os
import pathlib
import signal
import subprocess

import pytest

from etcdtest import paths
from etcdtest.rpc import Client
from etcdtest.server import Server
from etcdtest.utl import fill, hash_of, restore, run, save, utl
from etcdtest.waiting import PATIENCE, until
from test_full_disk import small_disk


def piped(content: bytes, *command: object) -> bytes:
    return subprocess.run([*map(str, command)], input=content, capture_output=True, check=True, timeout=PATIENCE).stdout


class Source:
    """A snapshot of several chunks, and two keys."""

    def __init__(self, folder: pathlib.Path) -> None:
        with Server(paths.OURS).start() as member, contextlib.closing(Client(member.address)) as client:
            fill(client)
            client.call("Put", key=b"large", value=b"".join(b"%x" % (number**7) for number in range(20_000)))
            self.path, self.hash = save(member, folder / "snapshot.db"), hash_of(client)
        self.plain = self.path.read_bytes()
        self.identity, self.other = folder / "identity", folder / "other"
        for path in (self.identity, self.other):
            run("age-keygen", "-o", path)
        self.status = utl("snapshot", "status", self.path).stdout
        self.packed = self.encrypted(piped(self.plain, "zstd"))

    def encrypted(self, content: bytes, *flags: object) -> bytes:
        return piped(content, "age", "-e", *flags, "-i", self.identity)


@pytest.fixture(scope="module")
def source(tmp_path_factory: pytest.TempPathFactory) -> Source:
    return Source(tmp_path_factory.mktemp("source"))


@pytest.fixture
def file(tmp_path: pathlib.Path) -> pathlib.Path:
    """Its name says nothing of its content."""
    return tmp_path / "backup"


def test_every_way_of_packing_gives_the_status_of_the_plain_file(source, file):
    half = len(source.plain) // 2
    ways = [
        source.plain, piped(source.plain, "zstd", "--long=27"), piped(source.plain, "pzstd", "-p", 1, "-c"),
        piped(source.plain[:half], "zstd", "--no-check") + piped(source.plain[half:], "zstd", "-9"),
        source.encrypted(source.plain, "-i", source.other), source.packed, source.encrypted(piped(source.plain, "zstd"), "--armor"),
        piped(source.encrypted(source.plain), "zstd")]
    for content in ways:
        file.write_bytes(content)
        assert utl("snapshot", "status", file, "--identity", source.identity).stdout == source.status
        assert file.read_bytes() == content
    assert run(paths.ETCDCTL, "snapshot", "status", file, "--identity", source.identity).stdout == source.status
    assert utl("hashkv", file, "--identity", "-", input=source.identity.read_text()).stdout == utl("hashkv", source.path).stdout


@pytest.mark.parametrize("program", [paths.OUR_UTL, paths.ETCDCTL], ids=["etcdutl", "etcdctl"])
def test_a_packed_snapshot_is_restored_with_a_key_file_from_windows(source, file, stopped, tmp_path, program):
    file.write_bytes(source.packed)
    (tmp_path / "key.txt").write_text(source.identity.read_text(), encoding="utf-16", newline="\r\n")
    restore(program, file, stopped, "--identity", tmp_path / "key.txt", "--bump-revision=0")
    with contextlib.closing(Client(stopped.start().address)) as client:
        assert hash_of(client) == source.hash


def test_a_file_that_cannot_be_unpacked_is_explained_and_leaves_nothing(source, file, tmp_path):
    altered = bytearray(source.packed)
    altered[1000] ^= 1
    right = ["--identity", source.identity]
    cases = [
        (source.packed, [], "is encrypted; name the file with its private key: --identity FILE"),
        (source.packed, ["--identity", source.other], "is encrypted to another key"),
        (source.packed[:-1], right, "truncated"), (bytes(altered), right, "was altered"), (piped(source.plain, "zstd")[:-1], [], "is truncated"),
        (piped(source.plain, "zstd", "--long=30"), [], "zstd -d --long=31"), (piped(b"", "zstd"), [], "is empty: not a snapshot"),
        (piped(b"no snapshot" * 999, "zstd"), ["--skip-hash-check"], "")]
    for number, (content, flags, expected) in enumerate(cases):
        file.write_bytes(content)
        message = utl("snapshot", "restore", file, "--data-dir", tmp_path / str(number), *flags, code=1).stderr.splitlines()[-1]
        assert expected in message and str(file) in message and "/proc/" not in message
    assert [path for path in tmp_path.rglob("*") if path.is_file()] == [file]


def test_another_kind_of_archive_is_named_by_every_tool(source, file, tmp_path):
    commands = [["snapshot", "status"], ["snapshot", "restore", "--data-dir", tmp_path / "data"], ["hashkv"], ["inspect"]]
    for content, expected in ((gzip.compress(source.plain), "gunzip"), (lzma.compress(source.plain, preset=0), "unxz")):
        for packed in (content, source.encrypted(content)):
            file.write_bytes(packed)
            for command in commands:
                assert expected in utl(*command, file, "--identity", source.identity, code=1).stderr


def test_a_file_that_expands_without_end_is_refused_before_it_fills_the_disk(source, file, tmp_path):
    # 64 GiB of zeros, in blocks that repeat one byte (RFC 8878 §3.1.1.2).
    zeros = b"\x28\xb5\x2f\xfd\x00\x58" + ((128 << 10 << 3 | 2).to_bytes(3, "little") + b"\0") * (1 << 19)
    huge = bytearray(source.plain)
    for page in (0, 4096):
        huge[page + 56:page + 64] = (1 << 28).to_bytes(8, "little")
    cases = [(b"", "holds no snapshot"), (piped(source.plain, "zstd"), "far behind the end"), (piped(bytes(huge), "zstd"), "MiB to spare")]
    with small_disk(tmp_path / "disk", 128):
        for head, expected in cases:
            file.write_bytes(head + zeros)
            assert expected in utl("snapshot", "status", file, code=1, env={"TMPDIR": str(tmp_path / "disk")}).stderr


def test_the_status_refuses_what_a_restore_refuses(source, file, tmp_path):
    plain = source.plain
    damaged = [plain.replace(b"late49", b"lame49"), plain[:-1], plain[:-32], plain[:-4096], plain + b"\n", plain[:-1] + bytes([plain[-1] ^ 1])]
    for number, content in enumerate([*damaged, piped(damaged[0], "zstd"), b"", b"text"]):
        file.write_bytes(content)
        utl("snapshot", "restore", file, "--data-dir", tmp_path / str(number), code=1)
        found = json.loads(utl("snapshot", "status", file, "-w", "json", code=1).stdout)
        assert found["restorable"] is False and str(file) in found["error"], number
        assert not run(paths.ETCDCTL, "snapshot", "status", file, code=1).stdout
    file.write_bytes(plain[:-32])
    assert utl("snapshot", "status", file, "--skip-hash-check").stdout == source.status


def test_a_private_key_in_place_of_its_file_is_not_repeated(source, file):
    file.write_bytes(source.packed)
    secret = source.identity.read_text().split()[-1]
    message = utl("snapshot", "status", file, "--identity", secret, code=1).stderr
    assert "give the path of a file" in message and secret[-20:] not in message


def test_the_copy_is_private_and_does_not_outlive_a_kill(source, file, tmp_path):
    # The tool writes its result to a full pipe, and so holds the copy until it is killed.
    file.write_bytes(source.packed)
    (scratch := tmp_path / "scratch").mkdir()
    reading, writing = os.pipe()
    os.set_blocking(writing, False)
    with contextlib.suppress(BlockingIOError):
        while True:
            os.write(writing, bytes(4096))
    os.set_blocking(writing, True)
    command = [paths.OUR_UTL, "snapshot", "restore", file, "--data-dir", scratch / "data", "--identity", source.identity]
    with subprocess.Popen(command, stderr=writing) as process:
        def whole_copy() -> os.stat_result | None:
            with contextlib.suppress(FileNotFoundError):
                links = [link for link in pathlib.Path(f"/proc/{process.pid}/fd").iterdir() if os.readlink(link).startswith(f"{scratch}/.")]
                return next((link.stat() for link in links if link.stat().st_size == len(source.plain)), None)
            return None
        try:
            copy = until(whole_copy, "the tool has its copy")
        finally:
            process.kill()
    os.close(reading)
    os.close(writing)
    assert (copy.st_mode & 0o777, copy.st_nlink, process.returncode) == (0o600, 0, -signal.SIGKILL)
    assert not list(scratch.glob(".*"))


def test_a_missing_place_for_the_copy_is_named(source, file, tmp_path):
    file.write_bytes(source.packed)
    done = utl("snapshot", "status", file, "--identity", source.identity, code=1, env={"TMPDIR": str(tmp_path / "none")})
    assert f"cannot be unpacked in {tmp_path}/none" in done.stderr and "TMPDIR" in done.stderr
