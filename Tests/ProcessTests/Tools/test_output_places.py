"""An output of a tool that is no ordinary file is written to or refused, and never replaced."""

import concurrent.futures
import hashlib
import os
import stat
import subprocess

import pytest

from etcdtest import ctl, paths
from etcdtest.rpc import Client
from etcdtest.server import Server
from etcdtest.waiting import PATIENCE


def run(words, folder, **options):
    streams = {"stdout": subprocess.PIPE, "stderr": subprocess.PIPE} | options
    return subprocess.run(words, cwd=folder, env=ctl.environment({"TMPDIR": str(folder)}), timeout=PATIENCE, **streams)


@pytest.fixture(scope="module", params=["save", "salvage", "fetch"])
def command(request, tmp_path_factory):
    """A command that writes a snapshot to the name behind it."""
    with Server(paths.OURS) as server:
        client = Client(server.start().address)
        client.call("Put", key=b"k", value=b"v" * 200_000)
        client.close()
        if request.param == "save":
            yield [paths.ETCDCTL, "--endpoints", server.address, "--command-timeout=60s", "snapshot", "save"]
        elif request.param == "salvage":
            server.stop()
            yield [paths.OUR_UTL, "snapshot", "salvage", "--data-dir", server.data]
        else:
            kept = tmp_path_factory.mktemp("kept")
            assert run([paths.BACKUP, "--once", "--endpoints", server.address, "--to", kept], kept).returncode == 0
            yield [paths.BACKUP, "fetch", "--to", kept]


def is_whole(data):
    return len(data) > 200_000 and hashlib.sha256(data[:-32]).digest() == data[-32:]


def test_a_dash_is_standard_output(command, tmp_path):
    done = run([*command, "-"], tmp_path)
    assert done.returncode == 0 and is_whole(done.stdout) and list(tmp_path.iterdir()) == []


def test_a_link_to_standard_output_gets_the_bytes_and_no_message(command, tmp_path):
    # What /dev/stdout is.
    (tmp_path / "stdout").symlink_to("/proc/self/fd/1")
    with open(tmp_path / "redirected", "w+b") as file:
        assert run([*command, "stdout"], tmp_path, stdout=file).returncode == 0
        file.seek(0)
        assert is_whole(file.read()) and (tmp_path / "stdout").is_symlink()


def test_a_fifo_is_written_to(command, tmp_path):
    os.mkfifo(tmp_path / "fifo")
    with concurrent.futures.ThreadPoolExecutor() as pool:
        reader = pool.submit(run, ["cat", "fifo"], tmp_path)
        assert run([*command, "fifo"], tmp_path).returncode == 0
        assert is_whole(reader.result().stdout) and (tmp_path / "fifo").is_fifo()


@pytest.mark.parametrize("minor, succeeds", [(3, True), (7, False)], ids=["null", "full"])
def test_a_device_is_written_to(command, tmp_path, minor, succeeds):
    try:
        os.mknod(tmp_path / "device", stat.S_IFCHR | 0o600, os.makedev(1, minor))
        os.close(os.open(tmp_path / "device", os.O_WRONLY))
    except PermissionError:
        pytest.skip("no device can be made here (needs root)")
    assert (run([*command, "device"], tmp_path).returncode == 0) == succeeds
    assert (tmp_path / "device").is_char_device()


def test_a_link_is_followed(command, tmp_path):
    (tmp_path / "disk").mkdir()
    (tmp_path / "latest").symlink_to("disk/today")
    assert run([*command, "latest"], tmp_path).returncode == 0
    assert (tmp_path / "latest").is_symlink() and is_whole((tmp_path / "disk/today").read_bytes())
    assert os.listdir(tmp_path / "disk") == ["today"]


@pytest.mark.parametrize("name", ["folder", "circle", "taken"])
def test_what_cannot_be_written_is_left_alone(command, tmp_path, name):
    (tmp_path / "folder").mkdir()
    (tmp_path / "circle").symlink_to("circle")
    (tmp_path / "other").write_text("precious")
    (tmp_path / "taken.part").symlink_to("other")
    assert run([*command, name], tmp_path).returncode > 0
    assert sorted(os.listdir(tmp_path)) == ["circle", "folder", "other", "taken.part"] and (tmp_path / "other").read_text() == "precious"


def test_bytes_are_not_mixed_with_messages(command, tmp_path):
    done = run([*command, "-"], tmp_path, stderr=subprocess.STDOUT)
    assert done.returncode > 0 and b"is also standard error" in done.stdout


def test_certificates_follow_links_and_refuse_a_fifo(tmp_path):
    (tmp_path / "m1-key.pem").symlink_to("secret")
    os.mkfifo(tmp_path / "m2.pem")
    done = run([paths.OUR_UTL, "certificates", "--dir", ".", "m1", "m2"], tmp_path)
    assert done.returncode == 1 and b"m2.pem is no ordinary file" in done.stderr
    assert (tmp_path / "m1-key.pem").is_symlink() and "PRIVATE KEY" in (tmp_path / "secret").read_text() and (tmp_path / "m2.pem").is_fifo()
