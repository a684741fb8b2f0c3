"""TLS between clients and one member: certificates of both sides, files that change, and clients that do not keep to the protocol."""

import contextlib
import socket
import ssl
import subprocess
import time

import grpc
import pytest

from etcdtest import paths
from etcdtest.certificates import Authority, Security, context, credentials
from etcdtest.ctl import environment
from etcdtest.pair import http
from etcdtest.rpc import Client
from etcdtest.server import Server, free_port
from etcdtest.waiting import PATIENCE, until

CTLS = {"ours": paths.ETCDCTL, "official": paths.ETCDCTLS["3.5.16"]}


@pytest.fixture(scope="module")
def authority(tmp_path_factory):
    return Authority(tmp_path_factory.mktemp("authority"))


@pytest.fixture(scope="module")
def own(authority):
    return authority.issue("member")


@pytest.fixture(scope="module")
def user(authority):
    return authority.issue("alice", hosts=())


@pytest.fixture
def make():
    """Starts members that end with the test."""
    with contextlib.ExitStack() as stack:
        yield lambda **options: stack.enter_context(Server(paths.OURS, label="ours", **options)).start()


def ctl(kind, *arguments, env=None):
    return subprocess.run(
        [str(CTLS[kind]), *map(str, arguments)], capture_output=True, text=True, timeout=PATIENCE, env=environment(env))


def connect(member, made) -> ssl.SSLSocket:
    return made.wrap_socket(socket.create_connection((member.host, member.client_port), timeout=PATIENCE), server_hostname=member.host)


def get(member, made, path="/version") -> bytes:
    """Everything that comes back, over HTTP/1.1."""
    with connect(member, made) as connection:
        connection.sendall(f"GET {path} HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n".encode())
        return b"".join(iter(lambda: connection.recv(65536), b""))


def test_etcdctl_writes_and_reads_over_tls(make, authority, own):
    member = make(security=Security(authority, own))
    for kind in CTLS:
        with_authority = ["--endpoints", member.endpoint, "--cacert", authority.certificate]
        assert ctl(kind, *with_authority, "put", "by", kind).stdout == "OK\n"
        # Without a scheme, the authority alone says that TLS is meant.
        assert ctl(kind, "--endpoints", member.address, "--cacert", authority.certificate, "get", "by").stdout == f"by\n{kind}\n"
        assert ctl(kind, "--endpoints", member.endpoint, "--insecure-transport=false", "--insecure-skip-tls-verify", "get", "by").stdout == f"by\n{kind}\n"
        named = {"ETCDCTL_CACERT": str(authority.certificate), "ETCDCTL_ENDPOINTS": member.endpoint}
        assert ctl(kind, "get", "by", env=named).stdout == f"by\n{kind}\n"


def test_etcdctl_talks_to_an_official_member(authority, own, user):
    with Server(paths.REFERENCE, label="official", security=Security(authority, own, client=user)).start() as member:
        flags = ["--endpoints", member.endpoint, "--cacert", authority.certificate, "--cert", user.certificate, "--key", user.key]
        assert ctl("ours", *flags, "put", "k", "v").stdout == "OK\n"
        assert ctl("ours", *flags, "endpoint", "health", "--cluster").returncode == 0
        assert ctl("ours", "--endpoints", member.endpoint, "--cacert", authority.certificate, "--command-timeout", "2s", "get", "k").returncode == 1


def test_etcdctl_reports_a_member_that_it_cannot_trust(make, authority, own, tmp_path):
    member = make(security=Security(authority, own))
    other = Authority(tmp_path)
    for kind in CTLS:
        strange = ctl(kind, "--endpoints", member.endpoint, "--cacert", other.certificate, "--command-timeout", "2s", "get", "x")
        assert strange.returncode == 1 and "certificate signed by unknown authority" in strange.stderr, strange
        wrong = ctl(kind, "--endpoints", f"https://127.0.0.2:{member.client_port}", "--cacert", authority.certificate,
                    "--command-timeout", "2s", "get", "x")
        assert wrong.returncode == 1, wrong


def test_http_1_and_2_are_served_on_the_same_port(make, authority, own):
    member = make(security=Security(authority, own))
    assert b"etcdserver" in get(member, context(authority))
    client = Client(member.address, credentials=credentials(authority))
    assert client.call("Put", key=b"k", value=b"v").header.revision == 2
    client.close()


def test_a_member_is_told_by_its_log_and_metrics_when_its_certificate_expires(make, authority):
    member = make(security=Security(authority, authority.issue("short", days=3)))
    assert any(entry["msg"] == "loaded TLS files" and entry["days-until-expiry"] == 2 for entry in member.log_entries())
    lines = [line for line in get(member, context(authority), "/metrics").decode().splitlines() if line.startswith("etcd_swift_tls_certificate_expiry_seconds")]
    assert len(lines) == 3 and all(2.9 < float(line.rsplit(" ", 1)[1]) / 86_400 < 3 for line in lines), lines


def test_clients_need_a_valid_certificate_where_it_is_demanded(make, authority, own, user, tmp_path):
    member = make(security=Security(authority, own, client=user))
    good = Client(member.address, credentials=credentials(authority, user))
    good.call("Put", key=b"k", value=b"v")
    foreign = Authority(tmp_path, "foreign").issue("alice")
    servers_only = authority.issue("server", usages="serverAuth")
    for client in (None, foreign, servers_only):
        with pytest.raises(ssl.SSLError) as error:
            get(member, context(authority, client))
        assert "alert" in str(error.value), error
        refused = Client(member.address, credentials=credentials(authority, client))
        with pytest.raises(grpc.RpcError):
            refused.call("Range", key=b"k", timeout=2)
        refused.close()
    assert "rejected connection on client endpoint" in member.log()
    for kind in CTLS:
        flags = ["--endpoints", member.endpoint, "--cacert", authority.certificate]
        assert ctl(kind, *flags, "--cert", user.certificate, "--key", user.key, "get", "k").stdout == "k\nv\n"
        assert ctl(kind, *flags, "--command-timeout", "2s", "get", "k").returncode == 1
    good.close()


def test_a_revoked_client_is_refused_as_soon_as_the_list_says_so(make, tmp_path):
    """CRL files are read again, also with a listener of its own for HTTP, where etcd once skipped them."""
    keys = Authority(tmp_path)
    staying, leaving = keys.issue("staying"), keys.issue("leaving")
    lists = keys.revocation_list(tmp_path / "revoked", "DER")
    http_port = free_port()
    member = make(security=Security(keys, keys.issue("member"), client=staying), flags=[
        "--client-crl-file", str(lists), "--listen-client-http-urls", f"https://127.0.0.1:{http_port}"])

    def is_served(client) -> bool:
        channel = Client(member.address, credentials=credentials(keys, client))
        try:
            channel.call("Range", key=b"k", timeout=5)
            return True
        except grpc.RpcError:
            return False
        finally:
            channel.close()

    def is_served_http(client) -> bool:
        try:
            with context(keys, client).wrap_socket(
                    socket.create_connection(("127.0.0.1", http_port), timeout=PATIENCE), server_hostname="127.0.0.1") as connection:
                connection.sendall(b"GET /version HTTP/1.1\r\nHost: x\r\n\r\n")
                return b"etcdserver" in connection.recv(65536)
        except (ssl.SSLError, ConnectionError):
            return False

    assert is_served(leaving) and is_served_http(leaving)
    keys.revoke(leaving)
    keys.revocation_list(lists, "PEM")
    until(lambda: not is_served(leaving), "the revoked client is refused")
    assert not is_served_http(leaving)
    assert is_served(staying) and is_served_http(staying)
    assert f"certificate serial {leaving.serial:04x} revoked" in member.log()


def test_certificate_and_authority_are_exchanged_under_an_open_connection(make, tmp_path):
    """etcd 11555: authorities were read at the start only."""
    before, after = Authority(tmp_path, "before"), Authority(tmp_path, "after")
    own, user = before.issue("member"), before.issue("user")
    member = make(security=Security(before, own, client=user))
    open_before = Client(member.address, credentials=credentials(before, user))
    open_before.call("Put", key=b"k", value=b"1")
    new_user = after.issue("user")
    own.replace(after.issue("member"))
    before.certificate.write_bytes(before.certificate.read_bytes() + after.certificate.read_bytes())
    new = after.certificate.read_bytes()

    def is_exchanged():
        channel = Client(member.address, credentials=grpc.ssl_channel_credentials(
            new, new_user.key.read_bytes(), new_user.certificate.read_bytes()))
        try:
            return channel.call("Put", key=b"k", value=b"2", timeout=5)
        finally:
            channel.close()
    until(is_exchanged, "the new certificate and authority are in force")
    # The connection from before was not touched, because its authority is still in the file.
    assert open_before.call("Range", key=b"k").kvs[0].value == b"2"
    open_before.close()


def test_a_broken_new_certificate_leaves_the_old_one_in_use(make, tmp_path):
    authority = Authority(tmp_path)
    own = authority.issue("member")
    member = make(security=Security(authority, own))
    own.certificate.write_text("not a certificate\n")

    def is_reported():
        text = get(member, context(authority), "/metrics").decode()
        return 'etcd_swift_tls_files_rejected{certificate="client"} 1' in text
    until(is_reported, "the metric shows the broken file")
    assert "changed TLS files cannot be used" in member.log() and str(own.certificate) in member.log()


def test_plain_http_to_a_port_with_tls_and_the_reverse_get_an_answer(make, authority, own):
    secured, plain = make(security=Security(authority, own)), make()
    with socket.create_connection((secured.host, secured.client_port), timeout=PATIENCE) as connection:
        connection.sendall(b"GET /health HTTP/1.1\r\nHost: x\r\n\r\n")
        assert b"".join(iter(lambda: connection.recv(4096), b"")).endswith(b"Client sent an HTTP request to an HTTPS server.\n")
    with pytest.raises(ssl.SSLError) as error:
        get(plain, context(authority))
    assert "WRONG_VERSION_NUMBER" in str(error.value) or "wrong version number" in str(error.value)
    until(lambda: "plain HTTP" in secured.log() and "speaks TLS" in plain.log(), "both are in the log")


def test_cve_2026_73500_connections_that_never_say_hello_are_ended(make, authority, own):
    """CVE-2026-73500: they piled up until the member had no descriptors left."""
    member = make(security=Security(authority, own))
    silent = [socket.create_connection((member.host, member.client_port), timeout=PATIENCE) for _ in range(50)]
    half = socket.create_connection((member.host, member.client_port), timeout=PATIENCE)
    half.sendall(b"\x16\x03\x01\x02\x00\x01")
    begun = time.monotonic()
    for connection in [*silent, half]:
        assert connection.recv(1) == b""
        connection.close()
    assert 5 < time.monotonic() - begun < 60


def test_cve_2020_15136_every_endpoint_is_verified(make, authority, own, tmp_path):
    """CVE-2020-15136. A client that trusts one endpoint must not take another's word without its certificate."""
    trusted, strange = make(security=Security(authority, own)), Authority(tmp_path)
    false_one = make(security=Security(strange, strange.issue("member")))
    for endpoints in (false_one.endpoint, false_one.address):
        done = ctl("ours", "--endpoints", endpoints, "--cacert", authority.certificate, "--command-timeout", "2s", "put", "secret", "x")
        assert done.returncode != 0, done
    both = f"{trusted.endpoint},{false_one.endpoint}"
    for number in range(6):
        assert ctl("ours", "--endpoints", both, "--cacert", authority.certificate, "put", f"k{number}", "x").returncode == 0
    client = Client(false_one.address, credentials=credentials(strange))
    assert client.call("Range", key=b"\0", range_end=b"\0").count == 0
    client.close()


def test_a_client_cannot_renegotiate(make, authority, own):
    member = make(security=Security(authority, own))
    done = subprocess.run(
        ["openssl", "s_client", "-connect", member.address, "-tls1_2", "-CAfile", str(authority.certificate)], input="R\nGET / HTTP/1.1\n",
        capture_output=True, text=True, timeout=PATIENCE)
    assert "no renegotiation" in done.stderr, done.stderr


def test_sessions_are_resumed(make, authority, own, user):
    member = make(security=Security(authority, own, client=user))
    for version in (ssl.TLSVersion.TLSv1_2, ssl.TLSVersion.TLSv1_3):
        made = context(authority, user, maximum_version=version, minimum_version=version)
        with connect(member, made) as first:
            first.sendall(b"GET /version HTTP/1.1\r\nHost: x\r\n\r\n")
            assert first.recv(65536)
            session = first.session
        raw = socket.create_connection((member.host, member.client_port), timeout=PATIENCE)
        with made.wrap_socket(raw, server_hostname=member.host, session=session) as second:
            second.sendall(b"GET /version HTTP/1.1\r\nHost: x\r\n\r\n")
            assert second.recv(65536).startswith(b"HTTP/1.1 200") and second.session_reused


def test_versions_and_cipher_suites_are_those_of_the_flags(make, authority, own):
    wanted = "TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384"
    member = make(security=Security(authority, own), flags=["--cipher-suites", wanted, "--tls-max-version", "TLS1.2"])
    with connect(member, context(authority)) as connection:
        assert connection.version() == "TLSv1.2" and connection.cipher()[0] == "ECDHE-ECDSA-AES256-GCM-SHA384"
    newest = make(security=Security(authority, own), flags=["--tls-min-version", "TLS1.3"])
    with connect(newest, context(authority)) as connection:
        assert connection.version() == "TLSv1.3"
    with pytest.raises(ssl.SSLError):
        connect(newest, context(authority, maximum_version=ssl.TLSVersion.TLSv1_2))


def test_a_certificate_of_its_own_making_is_kept(make):
    member = make(flags=[])
    port = free_port()
    with Server(paths.OURS, label="automatic") as automatic:
        automatic.flags = ["--auto-tls", "--listen-metrics-urls", f"https://127.0.0.1:{port}", "--self-signed-cert-validity", "2"]
        automatic.start()
        seen = []
        for _ in range(2):
            seen.append(ssl.get_server_certificate(("127.0.0.1", port)))
            automatic.stop()
            automatic.start()
        assert seen[0] == seen[1]
        files = automatic.data / "fixtures/client"
        assert {(one.name, one.stat().st_mode & 0o777) for one in files.iterdir()} == {("cert.pem", 0o600), ("key.pem", 0o600)}
    assert http(member.endpoint + "/version")[0] == 200


def test_grpc_and_http_have_ports_of_their_own_if_wanted(make, authority, own):
    port = free_port()
    member = make(flags=["--listen-client-http-urls", f"http://127.0.0.1:{port}"])
    client = Client(member.address)
    client.call("Put", key=b"k", value=b"v")
    client.close()
    assert http(member.endpoint + "/version")[0] == 404
    assert http(f"http://127.0.0.1:{port}/version")[0] == 200
    other = Client(f"127.0.0.1:{port}")
    with pytest.raises(grpc.RpcError) as error:
        other.call("Range", key=b"k")
    assert error.value.code() == grpc.StatusCode.UNIMPLEMENTED
    other.close()


def test_healthcheck_asks_over_tls(make, authority, own):
    member = make(security=Security(authority, own))
    done = subprocess.run([str(paths.OURS), "healthcheck", "--endpoint", member.endpoint], capture_output=True, text=True, timeout=PATIENCE)
    assert done.returncode == 0, done


@pytest.mark.parametrize("flags, words", [
    (["--listen-client-urls", "https://127.0.0.1:1"], ["--cert-file", "--key-file", "https://127.0.0.1:1"]),
    (["--listen-peer-urls", "https://127.0.0.1:1"], ["--peer-cert-file", "--peer-key-file"]),
    (["--cert-file", "OWN"], ["--cert-file", "--key-file"]),
    (["--cert-file", "OWN", "--key-file", "OTHER KEY"], ["OTHER KEY", "OWN", "does not belong"]),
    (["--cert-file", "OWN", "--key-file", "/no/such/key"], ["/no/such/key"]),
    (["--cert-file", "OWN", "--key-file", "OWN KEY", "--trusted-ca-file", "/no/such/ca"], ["/no/such/ca"]),
    (["--cipher-suites", "TLS_NONSENSE"], ["TLS_NONSENSE", "unexpected TLS cipher suite"]),
    (["--tls-min-version", "TLS1.1"], ["TLS1.1", "TLS1.2, TLS1.3"]),
    (["--tls-min-version", "TLS1.3", "--tls-max-version", "TLS1.2"], ["greater than max version"]),
    (["--cert-file", "OWN", "--key-file", "OWN KEY", "--client-cert-allowed-cn", "a", "--client-cert-allowed-hostname", "b"], ["mutually exclusive"]),
], ids=lambda value: " ".join(value) if value[0].startswith("--") else None)
def test_settings_that_cannot_work_are_refused_at_start(authority, own, user, tmp_path, flags, words):
    names = {"OWN": own.certificate, "OWN KEY": own.key, "OTHER KEY": user.key}
    flags = [str(names.get(flag, flag)) for flag in flags]
    if "--cert-file" in flags:
        flags += ["--listen-client-urls", "https://127.0.0.1:1"]
    more = ["--advertise-client-urls", "https://127.0.0.1:1"] if "--listen-client-urls" in flags else []
    done = subprocess.run([str(paths.OURS), *flags, *more], capture_output=True, text=True, timeout=PATIENCE, cwd=tmp_path,
                          env=environment())
    assert done.returncode != 0
    for word in words:
        assert str(names.get(word, word)) in done.stdout + done.stderr, done


def test_the_common_name_of_a_certificate_is_the_user(authority, own):
    """As at the official member, step by step: without a password, and never more than the user may do."""
    root, alice, nobody = (authority.issue(name, hosts=()) for name in ("root", "alice", "nobody"))
    steps = [
        (root, "user add root --no-password"), (root, "user grant-role root root"), (root, "user add alice --no-password"),
        (root, "role add writer"), (root, "role grant-permission writer readwrite a"), (root, "user grant-role alice writer"),
        (alice, "put b before"), (root, "auth enable"),
        (alice, "put a 1"), (alice, "get a"), (alice, "put b 2"), (alice, "get b"), (alice, "user list"),
        (nobody, "get a"), (root, "get b"), (root, "user list"),
        # A name and password count more than the certificate.
        (alice, "--user root:wrong get a"),
    ]
    seen = {}
    for kind, program in (("ours", paths.OURS), ("official", paths.REFERENCE)):
        with Server(program, label=kind, security=Security(authority, own, client=root)).start() as member:
            seen[kind] = []
            for user, step in steps:
                done = ctl("official", "--endpoints", member.endpoint, "--cacert", authority.certificate, "--cert", user.certificate,
                           "--key", user.key, *step.split())
                error = [line for line in done.stderr.splitlines() if line.startswith("Error: ")]
                seen[kind].append((user.name, step, done.returncode, done.stdout, error))
    assert seen["ours"] == seen["official"]
    assert [outcome[2] for outcome in seen["ours"]][8:12] == [0, 0, 1, 1]
