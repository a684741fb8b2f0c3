"""`etcdutl migrate`: a data directory goes from our member to an official one, and back."""

import json
import threading
import time

import pytest

from etcdtest import paths
from etcdtest.cluster import KIND
from etcdtest.pair import http
from etcdtest.rpc import Client
from etcdtest.server import Server
from etcdtest.utl import fill, hash_of, utl
from etcdtest.waiting import until

OLD = ["--max-cluster-version", "3.5"]


def content(member):
    client = Client(member.address)
    try:
        rows = client.call("Range", key=b"\0", range_end=b"\0")
        return rows.header.revision, list(rows.kvs), hash_of(client), [held.ID for held in client.call("LeaseLeases").leases]
    finally:
        client.close()


@pytest.mark.parametrize("kill", [False, True], ids=["stopped", "killed"])
def test_a_member_changes_to_the_official_etcd_and_back(stopped, kill):
    """After kill -9 the database lacks what is only in the log, which the official member then applies."""
    stopped.flags = [*OLD, "--snapshot-count", "50"]
    stopped.start()
    client = Client(stopped.address)
    fill(client)
    client.close()
    before = content(stopped)
    if kill:
        stopped.kill()
    else:
        stopped.stop()
    done = utl("migrate", "--data-dir", stopped.data, "--target-version", "3.5")
    assert "ready for a Go etcd" in done.stderr
    stopped.binary, stopped.flags = paths.REFERENCE, []
    stopped.start()
    assert content(stopped) == before
    client = Client(stopped.address)
    client.call("Put", key=b"by", value=b"the official member")
    client.close()
    after = content(stopped)
    stopped.stop()
    assert "is the data directory of a Go etcd" in utl("migrate", "--data-dir", stopped.data, "--target-version", "3.5", code=1).stderr
    stopped.binary, stopped.flags = paths.OURS, OLD
    stopped.start()
    assert content(stopped) == after


def test_a_member_of_a_cluster_keeps_its_place(clusters):
    cluster = clusters(KIND, KIND, KIND, kind_flags={KIND: OLD})
    member = cluster.followers()[0]
    cluster.any().put(b"a", b"1")
    member.stop()
    utl("migrate", "--data-dir", member.data, "--target-version", "3.5")
    cluster.leader(other_than=member).put(b"b", b"2")
    member.binary, member.flags = paths.REFERENCE, []
    member.start()
    until(lambda: member.get(b"b") == b"2", "the put that it has missed")
    member.put(b"c", b"3")
    cluster.same_hash()


def test_what_is_refused(stopped):
    """A cluster at 3.6 takes no member of 3.5."""
    stopped.start()
    until(lambda: '"etcdcluster":"3.6.0"' in http(stopped.endpoint + "/version")[2], "the cluster's version")
    stopped.stop()
    for target, code, text in (
        ("3.5", 1, "etcdctl downgrade enable 3.5"), ("3.9", 1, "one release at a time"), ("3.4", 128, 'Minimal "3.5"'),
        ("3", 128, 'expected "X.Y", got "3"'), ("3.x", 128, 'expected "X.Y", got "3.x"'),
    ):
        done = utl("migrate", "--data-dir", stopped.data, "--target-version", target, code=code)
        assert text in done.stderr, target
    stopped.start()
    keys_of_v2(stopped, "PUT", "/a", "value=1")
    stopped.stop()
    assert "A Go etcd of 3.6 or later does not start" in utl("migrate", "--data-dir", stopped.data, "--target-version", "3.6", code=1).stderr
    assert (stopped.data / "member/snap/lmdb").exists()
    assert "is not the data directory of a member" in utl("migrate", "--data-dir", stopped.data / "member", "--target-version", "3.6", code=1).stderr


def test_a_member_that_is_still_stopping_is_waited_for(stopped):
    stopped.start()
    began = time.monotonic()
    assert "is locked by another process" in utl("--timeout=300ms", "defrag", "--data-dir", stopped.data, code=1).stderr
    assert 0.3 <= time.monotonic() - began < 10
    stopping = threading.Timer(1, stopped.stop)
    stopping.start()
    utl("--timeout=0s", "defrag", "--data-dir", stopped.data)
    stopping.join()


def test_a_server_that_never_ran():
    with Server(paths.OURS, label="nothing") as server:
        assert "there is no database" in utl("defrag", "--data-dir", server.data, code=1).stderr


def keys_of_v2(member, method="GET", path="/?recursive=true&sorted=true", form=None):
    """The keys of the v2 API, and the store's index."""
    status, headers, text = http(f"{member.endpoint}/v2/keys{path}", method, form and form.encode())
    assert status in (200, 201), text
    return json.loads(text)["node"].get("nodes"), int(headers["X-Etcd-Index"])


def test_keys_of_the_v2_api_go_with_the_directory_and_come_back(stopped):
    """The official member has them from the `.snap` file and the log, ours from its database."""
    stopped.flags = [*OLD, "--snapshot-count", "20"]
    stopped.start()
    for number in range(50):
        keys_of_v2(stopped, "PUT", f"/dir{number % 3}/k{number}", "value=ours")
    before, index = keys_of_v2(stopped)
    stopped.stop()
    utl("migrate", "--data-dir", stopped.data, "--target-version", "3.5")
    stopped.binary, stopped.flags = paths.REFERENCE, ["--enable-v2", "--snapshot-count", "20"]
    stopped.start()
    found, later = keys_of_v2(stopped)
    assert found == before and later >= index
    for number in range(30):
        keys_of_v2(stopped, "PUT", f"/dir{number % 3}/k{number}", "value=theirs")
    after, index = keys_of_v2(stopped)
    stopped.stop()
    stopped.binary, stopped.flags = paths.OURS, OLD
    stopped.start()
    found, later = keys_of_v2(stopped)
    assert found == after and later >= index


def wait_for_version(member, version):
    until(lambda: f'"etcdcluster":"{version}"' in http(member.endpoint + "/version")[2], f"cluster version {version}")


def test_the_official_etcd_starts_after_two_downgrades_and_has_the_v2_keys(stopped):
    """It would end at the first downgrade, if it replayed that."""
    stopped.flags = ["--max-cluster-version=3.7.0", "--downgrade-check-time=200ms", "--enable-v2"]
    stopped.start()
    wait_for_version(stopped, "3.7.0")
    keys_of_v2(stopped, "PUT", "/a", "value=1")
    stopped.stop()
    stopped.flags = stopped.flags[1:]
    stopped.start()
    client = Client(stopped.address)
    client.call("Put", key=b"a", value=b"1")
    for version in ("3.6", "3.5"):
        until(lambda: not client.call("Status").downgradeInfo.enabled, "the end of the downgrade before")
        client.call("Downgrade", action="ENABLE", version=version)
        wait_for_version(stopped, version + ".0")
    client.close()
    before = content(stopped), keys_of_v2(stopped)[0]
    stopped.stop()
    utl("migrate", "--data-dir", stopped.data, "--target-version", "3.5")
    for stopped.binary in (paths.REFERENCE, paths.OURS):
        stopped.flags = ["--enable-v2"]
        stopped.start()
        assert (content(stopped), keys_of_v2(stopped)[0]) == before
        stopped.stop()


@pytest.mark.parametrize("deleted", [False, True], ids=["forced", "deleted"])
def test_a_later_release_finds_nothing_of_the_v2_api(stopped, deleted):
    stopped.start()
    keys_of_v2(stopped, "PUT", "/a", "value=1")
    if deleted:
        keys_of_v2(stopped, "DELETE", "/a")
    before = content(stopped)
    stopped.stop()
    utl("check", "v2store", "--data-dir", stopped.data, code=1)
    utl("migrate", "--data-dir", stopped.data, "--target-version", "3.6", *([] if deleted else ["--force"]))
    utl("check", "v2store", "--data-dir", stopped.data)
    stopped.start()
    assert content(stopped) == before
    assert keys_of_v2(stopped)[0] is None
