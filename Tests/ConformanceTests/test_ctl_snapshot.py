"""`snapshot save`: its output compared with the official 3.5.1, and that no failure leaves a file."""

import contextlib
import hashlib
import re
import signal
import socket
import subprocess
import threading

import pytest

from differences import DIFFERENCES
from etcdtest import ctl
from etcdtest.ctl import four_alike, on_terminal
from etcdtest.waiting import PATIENCE, until

pytestmark = pytest.mark.system


def saved(client, side, folder):
    side.client.call("Put", key=b"s", value=b"v")
    done = ctl.run(client, side, ["snapshot", "save", "s.db"], cwd=folder)
    masks = ctl.Masks(side)
    data = (folder / "s.db").read_bytes()
    assert hashlib.sha256(data[:-32]).digest() == data[-32:]
    assert sorted(p.name for p in folder.iterdir()) == ["s.db"]
    assert (folder / "s.db").stat().st_mode & 0o777 == 0o600
    bad = ctl.run(client, side, ["snapshot", "save", "nodir/s.db"], cwd=folder)
    two = ctl.run(client, side, ["snapshot", "save", "t.db"], cwd=folder, endpoints=f"{side.server.address},{side.server.address}")
    expected = DIFFERENCES["a snapshot from several endpoints"]
    assert two.returncode == (expected.ours if client == "ours" else expected.reference), two
    return [(d.returncode, masks.text(d.stdout.decode()), masks.text(d.stderr.decode())) for d in (done, bad)]


def test_snapshot_save(both, tmp_path):
    def one(client, side):
        folder = tmp_path / f"{side.label}-{client}"
        folder.mkdir()
        return saved(client, side, folder)
    four_alike(both, one)


class Proxy:
    """A proxy between a client and a server. The server's bytes go through `change`, which returns None to close the connection.
    """

    def __init__(self, address, change):
        self.change = change
        host, port = address.split(":")
        self.upstream = (host, int(port))
        self.listener = socket.create_server(("127.0.0.1", 0))
        self.address = f"127.0.0.1:{self.listener.getsockname()[1]}"
        threading.Thread(target=self._serve, daemon=True).start()

    def _serve(self):
        with contextlib.suppress(OSError):
            while True:
                near, _ = self.listener.accept()
                far = socket.create_connection(self.upstream)
                threading.Thread(target=self._forward, args=(near, far), daemon=True).start()
                threading.Thread(target=self._answer, args=(far, near), daemon=True).start()

    def _forward(self, near, far):
        with contextlib.suppress(OSError):
            while data := near.recv(65536):
                far.sendall(data)
            far.shutdown(socket.SHUT_WR)

    def _answer(self, far, near):
        with contextlib.suppress(OSError):
            while data := far.recv(4096):
                changed = self.change(data)
                if changed is None:
                    break
                near.sendall(changed)
            near.shutdown(socket.SHUT_RDWR)
            far.close()

    def close(self):
        self.listener.close()


@pytest.fixture
def large(both):
    """Data for a snapshot that takes a moment to transfer, on both servers."""
    for number in range(100):
        both.put(b"large%02d" % number, b"MARK" + bytes(range(256)) * 400)
    both.own_ids = True
    return both


def failed_save(both, folder, address):
    """The reason why a snapshot was not saved. Checks that no file is left."""
    done = ctl.run("ours", both.ours, ["snapshot", "save", "s.db"], cwd=folder, endpoints=address)
    assert done.returncode == 5 and done.stdout == b"", done
    assert list(folder.iterdir()) == []
    return done.stderr.decode().splitlines()[-1]


def test_a_download_that_breaks_off_leaves_no_file(large, tmp_path):
    """The server fails during the download: there must be no file, neither under the final name nor under a temporary one."""
    left = [200_000]

    def cut(data):
        left[0] -= len(data)
        return data if left[0] > 0 else None
    proxy = Proxy(large.ours.server.address, cut)
    assert failed_save(large, tmp_path, proxy.address).startswith("Error: rpc error: code = Unavailable desc = error reading from server")
    proxy.close()


def test_a_download_that_is_damaged_on_its_way_leaves_no_file(large, tmp_path):
    changed, left = [], [200_000]
    # Nothing can be found in what TLS has encrypted, and it notices a change by itself.
    secure = large.ours.server.security is not None

    def damage(data):
        left[0] -= len(data)
        if changed or not (left[0] < 0 if secure else b"MARK" in data):
            return data
        changed.append(True)
        return data[:-1] + bytes([data[-1] ^ 1]) if secure else data.replace(b"MARK", b"DENT", 1)
    proxy = Proxy(large.ours.server.address, damage)
    reason = "rpc error: code = Unavailable" if secure else "sha256 checksum of the download is wrong"
    assert failed_save(large, tmp_path, proxy.address).startswith(f"Error: {reason}")
    proxy.close()


@pytest.mark.parametrize("number", [signal.SIGINT, signal.SIGTERM], ids=["interrupted", "terminated"])
def test_a_download_that_is_ended_by_its_user_leaves_no_file(large, tmp_path, number):
    """The official client leaves its incomplete file; ours removes it."""
    gate = threading.Event()
    # The file is written in blocks of 2 MiB.
    left = [3 << 20]

    def hold(data):
        left[0] -= len(data)
        if left[0] < 0:
            gate.wait()
        return data
    proxy = Proxy(large.ours.server.address, hold)
    process = subprocess.Popen(
        [ctl.CLIENTS["ours"], "snapshot", "save", "s.db", "--endpoints", proxy.address], cwd=tmp_path, stderr=subprocess.PIPE,
        env=ctl.environment(side=large.ours))
    until(lambda: (tmp_path / "s.db.part").exists() and (tmp_path / "s.db.part").stat().st_size > 0, "the download's beginning")
    process.send_signal(number)
    process.communicate(timeout=PATIENCE)
    assert process.returncode == 128 + number
    assert list(tmp_path.iterdir()) == []
    gate.set()
    proxy.close()


def test_a_snapshot_for_which_there_is_no_room_leaves_no_file(large, tmp_path):
    if subprocess.run(["mount", "-t", "tmpfs", "-o", "size=1m", "tmpfs", str(tmp_path)], capture_output=True).returncode != 0:
        pytest.skip("a tmpfs can't be mounted here (needs root)")
    try:
        assert failed_save(large, tmp_path, large.ours.server.address) == (
            "Error: could not write snapshot (write s.db.part: no space left on device)")
    finally:
        subprocess.run(["umount", "-l", str(tmp_path)], check=True)


def test_a_snapshot_replaces_an_older_one(both, tmp_path):
    """Also replaces the incomplete file of a run that was killed."""
    both.put(b"s", b"v")
    for client in ("official", "ours"):
        (tmp_path / "s.db").write_bytes(b"older")
        (tmp_path / "s.db.part").write_bytes(bytes(1 << 22))
        done = ctl.run(client, both.ours, ["snapshot", "save", "s.db"], cwd=tmp_path)
        assert done.returncode == 0, done
        data = (tmp_path / "s.db").read_bytes()
        assert hashlib.sha256(data[:-32]).digest() == data[-32:]
        assert [path.name for path in tmp_path.iterdir()] == ["s.db"]
    # A directory can't be replaced.
    (tmp_path / "folder/below").mkdir(parents=True)
    expected = DIFFERENCES["a snapshot saved as a directory"]
    for client, text in (("official", expected.reference), ("ours", expected.ours)):
        done = ctl.run(client, both.ours, ["snapshot", "save", "folder"], cwd=tmp_path)
        assert done.returncode == 5 and text in done.stderr, done
        assert (tmp_path / "folder/below").is_dir()
        if client == "official":
            (tmp_path / "folder.part").unlink(missing_ok=True)
    assert not (tmp_path / "folder.part").exists()


def test_the_download_s_progress_is_shown_on_a_terminal_alone(large, tmp_path):
    command = [str(ctl.CLIENTS["ours"]), "snapshot", "save", str(tmp_path / "s.db"), "--endpoints", large.ours.server.address]
    text = on_terminal(command, 80, large.ours)
    bars = re.findall(r"\rdownloading \[([#-]+)\] (\d+)% [^\r\n]*", text)
    assert bars and bars[-1] == ("#" * 30, "100"), text
    done = subprocess.run(command, capture_output=True, text=True, timeout=PATIENCE, env=ctl.environment(side=large.ours))
    assert done.returncode == 0 and "\r" not in done.stdout + done.stderr and "downloading [" not in done.stderr
