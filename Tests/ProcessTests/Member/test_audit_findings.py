"""The findings of etcd's two audits that no test of another file covers. SECURITY.md lists them all."""

import contextlib
import os
import pathlib
import socket
import ssl
import urllib.request

import pytest

from etcdtest import metrics, paths
from etcdtest.certificates import Authority, Identity, Security, context
from etcdtest.dns import Names
from etcdtest.pair import http
from etcdtest.proxy import Proxy
from etcdtest.server import Server
from etcdtest.utl import run
from etcdtest.waiting import PATIENCE, until
from h2raw import RawClient
from test_abuse_peers import APPEND, PROPOSAL, attacked, entry, fields  # noqa: F401


@pytest.fixture(scope="module")
def authority(tmp_path_factory):
    return Authority(tmp_path_factory.mktemp("authority"))


@pytest.mark.skipif(os.geteuid() != 0, reason="only root gives a program a DNS server of its own")
def test_the_gateway_uses_no_listed_endpoint_that_only_accepts_connections(member, authority):
    """The member without TLS is listed as one with TLS."""
    security = Security(authority, authority.issue("member", hosts=("etcd.test", "m.etcd.test", "127.0.0.1")))
    with (Server(paths.OURS, security=security).start() as secured, contextlib.closing(Names()) as names,
          Proxy("gateway", [], "--discovery-srv=etcd.test", f"--trusted-ca-file={authority.certificate}") as gateway):
        records = [("_etcd-client-ssl._tcp.etcd.test", "m.etcd.test", one.client_port) for one in (member, secured)]
        names.serve([("m.etcd.test", "127.0.0.1")], records)
        gateway.prefix = names.prefix
        gateway.start()
        for _ in range(6):
            assert http(f"https://{gateway.address}/version", context=security.context)[0] == 200


@pytest.mark.parametrize("mode", ["gateway", "grpc", "http"])
def test_a_proxy_refuses_itself_as_an_endpoint(mode):
    with Proxy(mode, []) as proxy:
        proxy.endpoints = [f"localhost:{proxy.client_port}"]
        proxy.spawn()
        assert proxy.wait_exit() == 1 and "should not resolve to the gateway listen addr" in proxy.log(), proxy.log_tail()


def test_the_gateway_leaves_each_handshake_to_the_client(authority, tmp_path):
    """So a member whose certificate has changed since the gateway's start is still verified."""
    own = authority.issue("member")
    with Server(paths.OURS, security=Security(authority, own)).start() as member, Proxy("gateway", [member.address]).start() as gateway:
        def is_refused():
            with socket.create_connection((gateway.host, gateway.client_port), timeout=PATIENCE) as connection:
                try:
                    context(authority).wrap_socket(connection, server_hostname=gateway.host).close()
                except ssl.SSLCertVerificationError:
                    return True
            return False

        assert not is_refused()
        own.replace(Authority(tmp_path, "stranger").issue("member"))
        until(is_refused, gateway.log_tail)


def test_the_metric_of_compacted_keys_counts(member, client):
    revisions = [client.call("Put", key=b"k").header.revision for _ in range(4)]
    client.call("Compact", revision=revisions[-1], physical=True)
    until(lambda: sum(metrics.values(metrics.scrape(member), "etcd_debugging_mvcc_db_compaction_keys_total").values()) == 3, "three are counted")


def test_no_file_of_the_data_directory_has_a_password(member, client):
    client.call("UserAdd", name="root", password="password-1")
    client.call("UserChangePassword", name="root", password="password-2")
    client.call("UserGrantRole", user="root", role="root")
    client.call("Put", key=b"k", value=b"a stored value")
    client.call("AuthEnable")
    assert client.call("Authenticate", name="root", password="password-2").token
    assert member.stop() == 0
    stored = b"".join(path.read_bytes() for path in member.data.rglob("*") if path.is_file())
    assert stored.count(b"a stored value") and not stored.count(b"password-")


@pytest.mark.parametrize("api", ["v2", "v3"])
def test_a_negative_size_at_the_discovery_service_is_an_error(stopped, api):
    with Server(paths.OURS, flags=["--enable-v2"]).start() as registry:
        if api == "v2":
            assert http(f"{registry.endpoint}/v2/keys/token/_config/size?value=-1", "PUT")[0] == 201
            stopped.founding_flags = lambda: ["--discovery", f"{registry.endpoint}/v2/keys/token"]
        else:
            run(paths.ETCDCTL, "--endpoints", registry.address, "--command-timeout=60s", "put", "--", "/_etcd/registry/token/_config/size", "-1")
            stopped.founding_flags = lambda: ["--discovery-endpoints", registry.endpoint, "--discovery-token", "token"]
        stopped.spawn()
        assert stopped.wait_exit() == 1 and "size key is bad" in stopped.log(), stopped.log_tail()


def test_no_broken_cipher_is_offered_by_default_or_on_request(authority, tmp_path):
    """The client offers all that its library has without forward secrecy, or without encryption."""
    certificate, key = tmp_path / "rsa.pem", tmp_path / "rsa-key.pem"
    run("openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", "/CN=member", "-keyout", key, "-out", certificate)
    asked = "--cipher-suites=TLS_RSA_WITH_RC4_128_SHA,TLS_RSA_WITH_3DES_EDE_CBC_SHA,TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256"
    for flags in ([], [asked]):
        with Server(paths.OURS, security=Security(authority, Identity("member", certificate, key, 0)), flags=flags).start() as member:
            def shake(ciphers, member=member):
                made = context(authority, check_hostname=False, verify_mode=ssl.CERT_NONE, maximum_version=ssl.TLSVersion.TLSv1_2)
                made.set_ciphers(ciphers)
                made.wrap_socket(socket.create_connection((member.host, member.client_port), timeout=PATIENCE)).close()

            shake("ECDHE+AESGCM")
            with pytest.raises(ssl.SSLError, match="HANDSHAKE_FAILURE"):
                shake("kRSA:aNULL:eNULL:3DES:RC4:@SECLEVEL=0")
            assert member.log().count("is broken and not offered") == 2 * len(flags)


def test_by_default_only_this_machine_is_served_and_the_log_warns():
    with Server(paths.OURS) as member:
        member.prefix = ["unshare", "--map-root-user", "--net", "sh", "-c", 'ip link set lo up && exec "$@"', "sh"]
        member.arguments = lambda: [*member.prefix, str(member.binary)]
        member.spawn()
        until(lambda: "serving client traffic insecurely" in member.log(), member.log_tail)
        tables = [pathlib.Path(f"/proc/{member.process.pid}/net/{name}") for name in ("tcp", "tcp6")]
        rows = [line.split() for table in tables if table.exists() for line in table.read_text().splitlines()[1:]]
        listening = {row[1].split(":")[0] for row in rows if row[3] == "0A"}
        assert listening and listening <= {"0100007F", "0" * 24 + "01000000"}


def test_a_client_version_that_is_not_utf_8_does_no_harm(member, client):
    with contextlib.closing(RawClient(member)) as raw:
        stream = raw.open("/etcdserverpb.Maintenance/Status", [("client-api-version", b"3.\xff\xfe")])
        raw.send(stream, bytes(5), end=True)
        assert "grpc-status" in raw.finish(stream)
    # The page is decoded strictly, as Prometheus does it.
    with urllib.request.urlopen(member.endpoint + "/metrics", timeout=PATIENCE) as page:
        assert "etcd_server_client_requests_total" in page.read().decode()
    client.call("Put", key=b"k")


def test_entries_out_of_order_without_a_header_or_with_bad_text_do_no_harm(attacked):  # noqa: F811
    """The fixture checks afterwards that all members serve, and have the same data."""
    cluster, stranger = attacked
    leader, follower = cluster.leader(), cluster.followers()[0]
    status = follower.call("Status")
    term, last = status.raftTerm, status.raftIndex
    stranger.post(follower, APPEND, leader.id, term=term, log_term=term, index=last, entries=[entry(b"", term=term, index=last + 100)])
    without_header = fields((4, fields((1, "key"), (2, "value"))))
    v2_method = fields((1, 98), (2, b"\xff\xfe"), (3, "/1/key"))
    unknown_alarm = fields((100, fields((1, 99))), (10, fields((1, 99), (3, 99))))
    for data in (without_header, v2_method, unknown_alarm):
        stranger.post(leader, PROPOSAL, follower.id, entries=[entry(data)])
