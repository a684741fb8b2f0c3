"""Open connections are closed when their certificate is revoked or its CA is removed, and by no other change of the TLS files."""

import contextlib
import http.client
import pathlib
import socket
import ssl
import time

import pytest

from etcdtest import chains, paths
from etcdtest.certificates import Authority, Identity, Security, context, credentials
from etcdtest.etcd_proxies import EtcdProxy
from etcdtest.proxy import Proxy
from etcdtest.rpc import Client
from etcdtest.server import Server, free_port
from etcdtest.waiting import PATIENCE, throughout, until
from etcdtest.watching import Stream

CLOSED = "closed connections whose certificate is no longer accepted"
# A CA is missed after five seconds, and the files are looked at once a second.
SETTLING_SECONDS = 7


@pytest.fixture
def stack():
    with contextlib.ExitStack() as made:
        yield made


@pytest.fixture
def authority(tmp_path):
    return Authority(tmp_path)


def is_answered(connection: ssl.SSLSocket) -> bool:
    connection.sendall(b"GET /version HTTP/1.1\r\nHost: 127.0.0.1\r\n\r\n")
    response = http.client.HTTPResponse(connection)
    response.begin()
    response.read()
    return not response.will_close


def opened(stack, port: int, made: ssl.SSLContext, session=None) -> ssl.SSLSocket:
    plain = socket.create_connection(("127.0.0.1", port), timeout=PATIENCE)
    connection = stack.enter_context(made.wrap_socket(plain, server_hostname="127.0.0.1", session=session))
    assert is_answered(connection)
    return connection


def is_closed(connection: ssl.SSLSocket) -> bool:
    """Sends nothing, because an idle connection is to be closed too."""
    connection.settimeout(0)
    try:
        return connection.recv(1) == b""
    except ssl.SSLWantReadError:
        return False
    except OSError:
        return True
    finally:
        connection.settimeout(PATIENCE)


def replace(path: pathlib.Path, text: str) -> None:
    path.with_suffix(".new").write_text(text)
    path.with_suffix(".new").rename(path)


def trusting(stack, authority: Authority, bundle: pathlib.Path, *flags: str) -> Server:
    own = authority.issue("member")
    member = stack.enter_context(Server(paths.OURS, security=False, flags=[
        f"--cert-file={own.certificate}", f"--key-file={own.key}", f"--trusted-ca-file={bundle}", *flags]))
    member.scheme = "https"
    return member.start()


def test_the_watch_of_a_revoked_certificate_ends(stack, authority, tmp_path):
    revoked, thief = authority.revocation_list(tmp_path / "revoked", "DER"), authority.issue("thief")
    member = trusting(stack, authority, authority.certificate, f"--client-crl-file={revoked}")
    member.client = stack.enter_context(contextlib.closing(Client(member.address, credentials=credentials(authority, thief))))
    stream = stack.enter_context(contextlib.closing(Stream(member)))
    stream.send(stream.METHOD[1](create_request={"key": b"secret"}))
    assert stream.until(1)[0].created
    authority.revoke(thief)
    authority.revocation_list(revoked, "DER")
    until(lambda: stream.end, member.log_tail)
    assert stream.end[0] == "UNAVAILABLE"
    until(lambda: CLOSED in member.log() and f"certificate serial {thief.serial:04x} revoked" in member.log(), member.log_tail)


def test_every_client_listener_closes_the_connections_of_a_revoked_certificate_and_of_a_removed_ca(stack, authority, member, tmp_path):
    other, bundle, revoked = Authority(tmp_path, "other"), tmp_path / "bundle.pem", authority.revocation_list(tmp_path / "revoked")
    bundle.write_text(authority.certificate.read_text() + other.certificate.read_text())
    own, staying, leaving = authority.issue("proxy"), authority.issue("staying"), authority.issue("leaving")
    # The list applies to serial numbers, whoever has signed them.
    other.serials = iter([0x2000])
    foreign = other.issue("foreign")
    ports = [free_port() for _ in range(3)]
    secure = trusting(stack, authority, bundle, f"--client-crl-file={revoked}", "--enable-ui",
                      f"--listen-client-http-urls=https://127.0.0.1:{ports[0]}", f"--listen-metrics-urls=https://127.0.0.1:{ports[1]}")
    flags = [f"--cert-file={own.certificate}", f"--key-file={own.key}", f"--trusted-ca-file={bundle}", f"--client-crl-file={revoked}"]
    proxies = [
        Proxy("grpc", [member.address], *flags, f"--metrics-addr=https://127.0.0.1:{ports[2]}"), Proxy("http", [member.address], *flags),
        EtcdProxy(paths.OURS, "grpc-proxy", [member], *flags), EtcdProxy(paths.OURS, "--proxy", [member], *flags)]
    proxies[3].options |= dict.fromkeys(("--listen-client-urls", "--advertise-client-urls"), f"https://{proxies[3].address}")
    ports += [stack.enter_context(proxy).start().client_port for proxy in proxies]
    held = {one: [opened(stack, port, context(authority, one)) for port in ports] for one in (staying, leaving, foreign)}

    authority.revoke(leaving)
    authority.revocation_list(revoked)
    until(lambda: all(map(is_closed, held[leaving])), secure.log_tail)
    assert all(map(is_answered, held[staying] + held[foreign]))
    replace(bundle, authority.certificate.read_text())
    until(lambda: all(map(is_closed, held[foreign])), secure.log_tail)
    assert all(map(is_answered, held[staying]))


def test_a_file_that_is_empty_or_half_written_closes_nothing(stack, authority, tmp_path):
    other = Authority(tmp_path, "other")
    first, second = authority.certificate.read_text(), other.certificate.read_text()
    revocations = authority.revocation_list(tmp_path / "list").read_text()
    parts = [("bundle", first + second[:length]) for length in (4, 300, len(second) - 3)]
    parts += [("bundle", ""), ("revoked", ""), ("revoked", revocations[:100]), ("bundle", first)]
    files, members = [], []
    for number, (name, _) in enumerate(parts):
        bundle, revoked = tmp_path / f"bundle{number}", tmp_path / f"revoked{number}"
        bundle.write_text(first + second)
        revoked.write_text(revocations)
        members.append(trusting(stack, authority, bundle, f"--client-crl-file={revoked}"))
        files.append(tmp_path / f"{name}{number}")
    made = context(authority, other.issue("client"))
    held = [opened(stack, member.client_port, made) for member in members]
    for file, (_, text) in zip(files, parts, strict=True):
        file.write_text(text)
    # A bundle that ends between two blocks looks complete, so its writer must continue soon.
    until(lambda: "loaded changed TLS files" in members[-1].log(), members[-1].log_tail)
    files[-1].write_text(first + second)
    throughout(SETTLING_SECONDS, lambda: not any(map(is_closed, held)), lambda: str(list(map(is_closed, held))))
    # The time for which a file has ended inside a block does not count.
    loads = members[1].log().count("loaded changed TLS files")
    files[1].write_text(first)
    until(lambda: members[1].log().count("loaded changed TLS files") > loads, members[1].log_tail)
    files[1].write_text(first + second)
    assert all(map(is_answered, held))


def expiring(authority: Authority, seconds: int) -> Identity:
    made, work = authority.issue("expiring"), authority.directory
    (work / "index").write_text("")
    (work / "settings").write_text("[ca]\ndefault_ca=it\n[it]\ndatabase=index\nserial=serial\nnew_certs_dir=.\ndefault_md=sha256\npolicy=any\n"
                                   "[any]\ncommonName=supplied\n")
    chains.run("openssl", "ca", "-batch", "-config", "settings", "-rand_serial", "-cert", authority.certificate, "-keyfile", authority.key,
               "-ss_cert", "/dev/stdin", "-enddate", time.strftime("%y%m%d%H%M%SZ", time.gmtime(time.time() + seconds)), "-out", made.certificate,
               stdin=chains.run("openssl", "req", "-x509", "-key", made.key, "-subj", "/CN=expiring"), cwd=work)
    return made


def test_expiry_and_a_renewed_ca_close_nothing_and_a_resumed_session_keeps_its_chain(stack, authority, tmp_path):
    workshop, other = chains.Workshop(tmp_path), Authority(tmp_path, "other")
    chain = workshop.by_openssl()
    bundle, revoked = tmp_path / "bundle", authority.revocation_list(tmp_path / "revoked")
    bundle.write_text(authority.certificate.read_text() + chain.trusted.read_text() + other.certificate.read_text())
    member = trusting(stack, authority, bundle, f"--client-crl-file={revoked}")
    with_chain = []
    for version in (ssl.TLSVersion.TLSv1_2, ssl.TLSVersion.TLSv1_3):
        made = context(authority, chain, maximum_version=version)
        with_chain.append(opened(stack, member.client_port, made))
        # A resumed session issues a ticket too.
        for _ in range(2):
            with_chain.append(opened(stack, member.client_port, made, with_chain[-1].session))
            assert with_chain[-1].session_reused
    foreign = opened(stack, member.client_port, context(authority, other.issue("foreign")))
    expired = until(lambda: opened(stack, member.client_port, context(authority, expiring(authority, 3))), "a handshake before the expiry")

    renewed = chains.run("openssl", "x509", "-in", authority.certificate, "-signkey", authority.key, "-days", 60)
    replace(bundle, renewed + chain.trusted.read_text())
    until(lambda: is_closed(foreign) and CLOSED in member.log(), member.log_tail)
    assert all(map(is_answered, [expired, *with_chain]))

    middle = "-----BEGIN" + chain.certificate.read_text().split("-----BEGIN")[2]
    serial = int(chains.run("openssl", "x509", "-noout", "-serial", stdin=middle).partition("=")[2], 16)
    authority.revoke(Identity("middle", chain.certificate, chain.key, serial))
    authority.revocation_list(revoked)
    until(lambda: all(map(is_closed, with_chain)), member.log_tail)


def test_a_peer_connection_is_closed_by_a_revocation_and_not_by_a_removed_ca(stack, authority, tmp_path):
    other, revoked = Authority(tmp_path, "other"), authority.revocation_list(tmp_path / "revoked")
    own, peer = authority.issue("member"), other.issue("peer")
    bundle = Identity("bundle", tmp_path / "bundle", own.key, 0)
    bundle.certificate.write_text(authority.certificate.read_text() + other.certificate.read_text())
    member = stack.enter_context(Server(paths.OURS, security=Security(bundle, own, own), flags=[f"--peer-crl-file={revoked}"])).start()
    as_peer, as_client = (opened(stack, port, context(authority, peer)) for port in (member.peer_port, member.client_port))
    replace(bundle.certificate, authority.certificate.read_text())
    until(lambda: is_closed(as_client), member.log_tail)
    throughout(1.5, lambda: is_answered(as_peer), member.log_tail)
    authority.revoke(peer)
    authority.revocation_list(revoked)
    until(lambda: is_closed(as_peer) and f"certificate serial {peer.serial:04x} revoked" in member.log(), member.log_tail)
