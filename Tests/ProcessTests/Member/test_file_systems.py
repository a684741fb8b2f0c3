"""Mount points, links to them, and file systems that lack something."""

import contextlib
import subprocess

import pytest

from etcdtest import paths, utl
from etcdtest.faultycalls import WindowsRenames
from etcdtest.machine import mounted
from etcdtest.rpc import Client
from etcdtest.server import Server
from test_discovery_service import Service


def call(server, method, **fields):
    with contextlib.closing(Client(server.address)) as client:
        return client.call(method, **fields)


@pytest.fixture(scope="module")
def source():
    with Server(paths.OURS, security=False) as server:
        call(server.start(), "Put", key=b"saved", value=b"v")
        server.snapshot = utl.save(server, server.directory / "snapshot", paths.ETCDCTL)
        yield server


@pytest.mark.parametrize("begins", ["new", "restored"])
@pytest.mark.parametrize("places", ["data", "data/member", "data/member/wal", "data/member/snap", "data/apart", "apart", "link data/member/wal",
                                    "link data/member", "data data/member data/member/wal data/member/snap"])
def test_any_directory_may_be_a_mount_point_without_a_size(stopped, source, places, begins):
    names = places.split()
    stopped.flags = ["--wal-dir", str(stopped.directory / places)] if places.endswith("apart") else []
    with contextlib.ExitStack() as stack:
        if names[0] == "link":
            link = stopped.directory / names[1]
            link.parent.mkdir(parents=True)
            link.symlink_to(stopped.directory / "link")
            names = ["link"]
        points = [stack.enter_context(mounted(stopped.directory / name, options="size=0")) for name in names]
        if begins == "restored":
            utl.restore(paths.OUR_UTL, source.snapshot, stopped, *stopped.flags)
            assert "not empty" in utl.restore(paths.OUR_UTL, source.snapshot, stopped, *stopped.flags, code=1).stderr
        stopped.start()
        # The free space is looked at after each megabyte.
        for _ in range(3):
            call(stopped, "Put", key=b"written", value=bytes(1_100_000))
        call(stopped, "Defragment")
        stopped.kill()
        assert call(stopped.start(), "Range", key=b"a", range_end=b"z", count_only=True).count == 1 + (begins == "restored")
        assert not call(stopped, "Alarm").alarms and "network file system" not in stopped.log()
        assert all((point / "lost+found").is_dir() and len(list(point.iterdir())) > 1 for point in points)


def test_no_member_starts_on_half_a_restore_into_a_mount_point_which_can_be_repeated(stopped, source):
    with mounted(stopped.data / "member") as member:
        utl.restore(paths.OUR_UTL, source.snapshot, stopped)
        # The state right before the last step.
        (member / "member.restoring").mkdir()
        (member / "member.restoring/wal-dir").write_text(str(member / "wal"))
        stopped.spawn()
        assert stopped.wait_exit() == 1 and "member.restoring" in stopped.log()
        utl.restore(paths.OUR_UTL, source.snapshot, stopped)
        assert sorted(path.name for path in member.iterdir()) == ["lost+found", "snap", "wal"]
        assert call(stopped.start(), "Range", key=b"saved").count == 1


def test_all_programs_work_on_a_file_system_without_fallocate_and_direct_mode(stopped, source, tmp_path):
    with mounted(tmp_path / "to", "ramfs") as to, mounted(tmp_path / "work", "ramfs") as work, mounted(stopped.data, "ramfs"):
        utl.run(paths.BACKUP, "--endpoints", source.address, "--to", to, "--work-dir", work, "--once")
        (backup,) = [path for path in to.iterdir() if path.is_file()]
        utl.restore(paths.OUR_UTL, backup, stopped)
        call(stopped.start(), "Put", key=b"written")
        utl.save(stopped, to / "snapshot", paths.ETCDCTL)
    with Service(paths.DISCOVERY, label="discovery") as service, mounted(service.data, "ramfs"):
        assert service.start().token()


# Makes a small store through LMDB's own interface, in a program that is told of pages of 16 KiB.
COPY = r"""
#include <lmdb.h>
#include <string.h>
#include <unistd.h>
long __real_sysconf(int);
long __wrap_sysconf(int name) { return name == _SC_PAGESIZE ? 16384 : __real_sysconf(name); }
int main(int count, char **words) {
    MDB_env *env[2]; MDB_txn *txn[2]; MDB_dbi top[2], bucket[2]; MDB_cursor *names, *rows; MDB_val name, record, key, value;
    for (int i = 0; i < 2; i++) {
        mdb_env_create(&env[i]); mdb_env_set_maxdbs(env[i], 32); mdb_env_set_mapsize(env[i], 1 << 26);
        if (mdb_env_open(env[i], words[1 + i], MDB_NOSUBDIR | MDB_NOLOCK, 0600) || mdb_txn_begin(env[i], 0, 0, &txn[i])) return 1;
        mdb_dbi_open(txn[i], 0, 0, &top[i]);
    }
    for (mdb_cursor_open(txn[0], top[0], &names); !mdb_cursor_get(names, &name, &record, MDB_NEXT);) {
        char text[64] = {0};
        memcpy(text, name.mv_data, name.mv_size);
        if (strchr(text, ' ')) { mdb_put(txn[1], top[1], &name, &record, 0); continue; }
        if (mdb_dbi_open(txn[0], text, 0, &bucket[0]) || mdb_dbi_open(txn[1], text, MDB_CREATE, &bucket[1])) return 1;
        for (mdb_cursor_open(txn[0], bucket[0], &rows); !mdb_cursor_get(rows, &key, &value, MDB_NEXT);) mdb_put(txn[1], bucket[1], &key, &value, 0);
    }
    return mdb_txn_commit(txn[1]) != 0;
}
"""


def test_a_database_with_larger_pages_is_converted(member, tmp_path):
    # Only earlier releases have written such pages, and all their rows are in LMDB's trees. So is the row of a very long key today.
    key = b"key" * 500
    call(member, "Put", key=key, value=b"v" * 5000)
    member.stop()
    subprocess.run(["clang", "-x", "c", "-", "-o", tmp_path / "copy", "-l:liblmdb.a", "-Wl,--wrap=sysconf"], input=COPY, text=True, check=True)
    database = member.data / "member/snap/lmdb"
    subprocess.run([tmp_path / "copy", database, database.with_name("copy")], check=True)
    database.with_name("copy").replace(database)
    assert int.from_bytes(database.read_bytes()[40:44], "little") == 16384
    assert call(member.start(), "Range", key=key).kvs[0].value == b"v" * 5000
    assert "the database is lost" not in member.log()
    assert int.from_bytes(database.read_bytes()[40:44], "little") == 4096


def test_a_network_file_system_gets_a_warning(stopped, tmp_path):
    (tmp_path / "local").mkdir()
    stopped.data.mkdir()
    subprocess.run(["bindfs", "-o", "subtype=sshfs", tmp_path / "local", stopped.data], check=True)
    try:
        call(stopped.start(), "Put", key=b"key")
        warnings = [entry for entry in stopped.log_entries() if "network file system" in entry["msg"]]
        assert [(entry["level"], entry["file-system"]) for entry in warnings] == [("warn", "fuse.sshfs")]
    finally:
        stopped.kill()
        subprocess.run(["umount", "--lazy", stopped.data], check=True)


@pytest.mark.parametrize("begins", ["new", "restored", "restored in place"])
def test_a_directory_with_an_open_file_need_not_be_renamed(stopped, source, begins, tmp_path):
    with WindowsRenames(tmp_path) as renames:
        if begins == "restored in place":
            (stopped.data / "member/wal").mkdir(parents=True)
        if begins != "new":
            member = ["--name", "default", "--initial-cluster", f"default={stopped.peer_url}", "--initial-advertise-peer-urls", stopped.peer_url]
            utl.run(*renames.prefix, paths.OUR_UTL, "snapshot", "restore", source.snapshot, "--data-dir", stopped.data, *member)
        stopped.prefix = renames.prefix
        call(stopped.start(), "Put", key=b"written")
        stopped.kill()
        assert call(stopped.start(), "Range", key=b"a", range_end=b"z", count_only=True).count == 1 + (begins != "new")
        stopped.stop()
        utl.run(*renames.prefix, paths.OUR_UTL, "backup", "--data-dir", stopped.data, "--backup-dir", tmp_path / "copy")
