"""A disk that does not answer for a while holds up writes, and nothing else."""

import contextlib
import pathlib
import shutil
import subprocess
import uuid

import pytest

from etcdtest.rpc import Client, kv


@contextlib.contextmanager
def disk(folder):
    """A fast file system of its own, which can be frozen: then every write and sync waits."""
    memory = pathlib.Path("/dev/shm")
    has_memory = memory.is_dir() and shutil.disk_usage(memory).free > 1 << 30
    image = (memory if has_memory else folder.parent) / f"etcd-test-{uuid.uuid4()}"
    folder.mkdir()
    with open(image, "wb") as file:
        file.truncate(300 << 20)
    subprocess.run(["mkfs.ext4", "-q", str(image)], check=True)
    made = subprocess.run(["mount", "-o", "loop", str(image), str(folder)], capture_output=True, text=True)
    image.unlink()
    if made.returncode != 0:
        pytest.skip(f"cannot mount a file system: {made.stderr.strip()}")
    try:
        yield
    finally:
        subprocess.run(["umount", "--lazy", str(folder)], check=True)


@contextlib.contextmanager
def frozen(folder):
    subprocess.run(["fsfreeze", "--freeze", str(folder)], check=True)
    try:
        yield
    finally:
        subprocess.run(["fsfreeze", "--unfreeze", str(folder)], check=True)


@pytest.mark.timed
@pytest.mark.parametrize("writers", [1, 2, 20])
def test_while_the_disk_stalls_only_writes_wait(stopped, writers):
    folder = stopped.directory / "disk"
    with disk(folder):
        stopped.data = folder / "data"
        stopped.start()
        clients = [Client(stopped.address) for _ in range(writers)]
        reader = Client(stopped.address)
        for number in range(200):
            clients[number % writers].call("Put", key=b"before", value=b"%d" % number)
        lease = reader.call("LeaseGrant", TTL=600).ID
        with frozen(folder):
            puts = [client.unary("Put").future(kv.PutRequest(key=b"stalled/%d" % number), timeout=30) for number, client in enumerate(clients)]
            for _ in range(50):
                assert reader.call("Range", key=b"before", timeout=2).kvs[0].value == b"199"
            assert reader.call("LeaseTimeToLive", ID=lease, timeout=2).TTL > 0
            newcomer = Client(stopped.address)
            assert newcomer.call("Range", key=b"stalled/", range_end=b"stalled0", timeout=2).count == 0
            newcomer.close()
            assert not any(one.done() for one in puts), "a write was acknowledged that cannot be on the disk"
        for one in puts:
            assert one.result().header.revision > 200
        assert reader.call("Range", key=b"stalled/", range_end=b"stalled0").count == writers
        for client in (*clients, reader):
            client.close()
        stopped.kill()
