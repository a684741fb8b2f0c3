"""The commands of etcdctl 3.5 that work on files: `snapshot status`, `snapshot restore` and `defrag --data-dir`."""

import subprocess

import pytest

from etcdtest import paths
from etcdtest.server import Server
from etcdtest.utl import without_key_count
from etcdtest.waiting import PATIENCE

OFFICIAL = paths.ETCDCTLS["3.5.16"]


def run(program, *arguments, cwd=None, **variables):
    return subprocess.run([program, *map(str, arguments)], capture_output=True, text=True, timeout=PATIENCE, cwd=cwd, env=variables, check=False)


@pytest.fixture(scope="module")
def snapshot(tmp_path_factory):
    path = tmp_path_factory.mktemp("offline") / "s.db"
    with Server(paths.REFERENCE, security=False) as server:
        server.start()
        for command in (["put", "color", "blue"], ["snapshot", "save", path]):
            assert run(OFFICIAL, "--endpoints", server.endpoint, *command).returncode == 0
    return path


@pytest.mark.parametrize("words", [
    "status S", "status S -w json", "status S --write-out=table", "status S -w fields", "status S -w protobuf", "status S -w none", "status",
    "status none.db", "status S --endpoints=127.0.0.1:1 --cacert=none", "restore", "restore none.db", "restore S --mark-compacted",
    "restore S --name other", "restore S", "restore S --name m --initial-cluster m=http://localhost:2380 --initial-memory-map-size 0",
    "restore S --data-dir d --wal-dir w --skip-hash-check --bump-revision 10 --mark-compacted --initial-cluster-token t",
])
def test_output_status_and_directories_are_those_of_the_official_tool(snapshot, tmp_path, words):
    """Variables for a connection are in the environment of most scripts, and do not matter."""
    results = []
    for number, program in enumerate((OFFICIAL, paths.ETCDCTL)):
        folder = tmp_path / str(number)
        folder.mkdir()
        arguments = [snapshot if word == "S" else word for word in words.split()]
        done = run(program, "snapshot", *arguments, cwd=folder, ETCDCTL_API="3", ETCDCTL_ENDPOINTS="127.0.0.1:1", ETCDCTL_CERT="none")
        made = sorted(path.name for path in folder.iterdir()) if done.returncode == 0 else None
        results.append((done.returncode, without_key_count(done.stdout), done.stderr.splitlines()[0], made))
    assert results[0] == results[1]


def test_a_member_starts_on_what_was_restored_and_defragmented(snapshot):
    with Server(paths.OURS, security=False) as server:
        done = run(
            paths.ETCDCTL, "snapshot", "restore", snapshot, "--data-dir", server.data, "--initial-cluster", f"default={server.peer_url}",
            "--initial-advertise-peer-urls", server.peer_url)
        assert done.returncode == 0, done
        done = run(paths.ETCDCTL, "defrag", "--data-dir", server.data)
        assert done.returncode == 0 and "`etcdutl defrag`" in done.stderr and "finished defragmenting" in done.stderr, done
        assert run(paths.ETCDCTL, "--endpoints", server.start().endpoint, "get", "color").stdout == "color\nblue\n"
        done = run(paths.ETCDCTL, "defrag", "--data-dir", server.directory / "none")
        assert done.returncode == 1 and "not the data directory" in done.stderr, done
