"""A real kube-apiserver fills the quota with history, and the cluster takes writes again without any command."""

import secrets

from kubeapi import NAMESPACE, APIServer, Object

from etcdtest.waiting import PATIENCE, until

QUOTA_BYTES = 8_000_000
COLLECTION = f"/api/v1/namespaces/{NAMESPACE}/configmaps"


def status_report() -> Object:
    return {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "status"}, "data": {"report": secrets.token_hex(200_000)}}


def test_the_api_server_compacts_under_the_alarm_and_writes_again(clusters, tmp_path):
    """The Go member has a larger quota, since its own alarm would wait for an operator."""
    cluster = clusters("ours", "ours", "3.5.16", kind_flags={"ours": [f"--quota-backend-bytes={QUOTA_BYTES}"]})
    member = cluster.members[0]
    server = APIServer(member, tmp_path, is_hardened=False, more_flags=["--etcd-compaction-interval=10s"])
    try:
        server.fill()
        server.create(COLLECTION, status_report())

        def update() -> tuple[int, Object]:
            return server.call("PUT", f"{COLLECTION}/status", status_report())

        until(lambda: "database space exceeded" in update()[1].get("message", "") and member.call("Alarm").alarms, "the alarm", pause=0)
        claims = member.call("Range", key=b"compact_rev_key").kvs
        until(lambda: update()[0] == 200, "a write of the API server", 2 * PATIENCE, 0.5)
        assert member.call("Range", key=b"compact_rev_key").kvs != claims
        assert f"/registry/configmaps/{NAMESPACE}/status" in member.log()
    finally:
        server.close()
    cluster.same_hash()
