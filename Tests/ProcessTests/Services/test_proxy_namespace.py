"""A proxy with `--namespace` refuses what it cannot limit to the namespace."""

import contextlib
import subprocess

import grpc
import pytest

from etcdtest import paths
from etcdtest.pair import http
from etcdtest.proxy import Proxy
from etcdtest.rpc import Client
from etcdtest.waiting import PATIENCE


@pytest.fixture
def proxy(member, client):
    client.call("Put", key=b"/red/password", value=b"swordfish")
    with Proxy("grpc", [member.address], "--namespace=/blue/", "--enable-ui") as made:
        yield made.start()


def ctl(proxy, words: str, directory) -> subprocess.CompletedProcess:
    command = [paths.ETCDCTL, "--endpoints", proxy.address, *words.split()]
    return subprocess.run(command, cwd=directory, capture_output=True, text=True, timeout=PATIENCE)


def test_commands_for_the_whole_cluster_are_refused(proxy, tmp_path):
    (tmp_path / "out").mkdir()
    for words in ("snapshot save all.db", "compaction 2", "defrag", "endpoint hashkv", "lease list", "user add root:long-secret", "auth disable",
                  "member add spy --learner --peer-urls http://127.0.0.1:1", "role add spy"):
        done = ctl(proxy, words, tmp_path / "out")
        assert done.returncode != 0 and "serves only a namespace" in done.stderr, words
    assert not list((tmp_path / "out").iterdir())
    for words in ("put k v", "endpoint health", "endpoint status", "member list", "alarm list", "auth status", "lock job true"):
        assert ctl(proxy, words, tmp_path).returncode == 0, words


def test_so_are_json_v2_the_debug_pages_and_the_console(proxy):
    for method, path in [("GET", "/v2/keys/?recursive=true"), ("PUT", "/v2/keys/a?value=1"), ("GET", "/v2/members"), ("GET", "/debug/watches"),
                         ("GET", "/readyz/..%2fv2/keys"), ("POST", "/v3/maintenance/snapshot"), ("POST", "/ui/api/v3/maintenance/snapshot"),
                         ("GET", "/ui/api/watches"), ("POST", "/ui/api/doctor"), ("POST", "/ui/api/leader"), ("POST", "/ui/api/defragment")]:
        status, _, text = http(proxy.endpoint + path, method, None if method == "GET" else b"{}", {"X-Etcd-Console": "1"})
        assert status == 403 and "serves only a namespace" in text, path
    assert [proxy.get(path)[0] for path in ("/health", "/readyz", "/version", "/metrics")] == [200] * 4


def test_only_a_lease_without_keys_outside_can_be_revoked(proxy, client):
    with contextlib.closing(Client(proxy.address)) as inside:
        own, foreign = (inside.call("LeaseGrant", TTL=600).ID for _ in range(2))
        inside.call("Put", key=b"k", lease=own)
        client.call("Put", key=b"/red/k", lease=foreign)
        inside.call("LeaseRevoke", ID=own)
        for lease, code in ((foreign, grpc.StatusCode.PERMISSION_DENIED), (own, grpc.StatusCode.NOT_FOUND)):
            with pytest.raises(grpc.RpcError) as failure:
                inside.call("LeaseRevoke", ID=lease)
            assert failure.value.code() == code
    assert [client.call("Range", key=key).count for key in (b"/blue/k", b"/red/k")] == [0, 1]
