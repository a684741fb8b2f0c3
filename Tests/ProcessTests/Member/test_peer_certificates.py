"""Which certificates the peer port admits when clients and members share a CA."""

import contextlib
import dataclasses
import subprocess

import pytest

from etcdtest import paths
from etcdtest.certificates import Authority, Security, context
from etcdtest.pair import http
from etcdtest.server import Server
from etcdtest.waiting import until


@pytest.fixture(scope="module")
def authority():
    with contextlib.closing(Authority()) as made:
        yield made


def member_of(authority, *flags) -> Server:
    return Server(paths.OURS, flags=list(map(str, flags)), security=Security(authority, authority.issue("m"), authority.issue("root", hosts=())))


def is_admitted(member, authority, identity) -> bool:
    try:
        return http(member.peer_url + "/members", context=context(authority, identity))[0] == 200
    except OSError:
        return False


def test_only_a_certificate_that_a_member_could_serve_with_is_admitted(authority):
    with member_of(authority) as member:
        member.start()
        for hosts, usages, expected in [
            (["127.0.0.1"], "serverAuth,clientAuth", True), (["localhost"], "anyExtendedKeyUsage", True),
            ([], "clientAuth", False), ([], "serverAuth,clientAuth", False), (["127.0.0.1"], "clientAuth", False),
        ]:
            assert is_admitted(member, authority, authority.issue("new", hosts, usages)) == expected, (hosts, usages)
        until(lambda: "--peer-cert-allowed-cn" in member.log(), member.log_tail)


def test_an_empty_name_is_no_host(authority, tmp_path):
    alice = authority.issue("alice", [])
    subprocess.run(["openssl", "req", "-x509", "-key", alice.key, "-subj", "/CN=alice", "-CA", authority.certificate, "-CAkey", authority.key,
                    "-addext", "subjectAltName=DER:30:02:82:00", "-out", tmp_path / "empty.pem"], check=True, capture_output=True)
    with member_of(authority, "--peer-skip-client-san-verification") as member:
        assert not is_admitted(member.start(), authority, dataclasses.replace(alice, certificate=tmp_path / "empty.pem"))
        until(lambda: "names no host" in member.log(), member.log_tail)


def test_listed_names_decide_alone(authority):
    own = authority.issue("m", [], "clientAuth")
    with member_of(authority, "--peer-cert-allowed-cn=m", "--peer-client-cert-file", own.certificate, "--peer-client-key-file", own.key) as member:
        assert is_admitted(member.start(), authority, own) and not is_admitted(member, authority, authority.issue("other"))


def test_with_a_ca_of_their_own_members_need_no_host(authority):
    with contextlib.closing(Authority(name="clients")) as of_clients, member_of(authority, "--trusted-ca-file", of_clients.certificate) as member:
        assert is_admitted(member.start(), authority, authority.issue("m", [], "clientAuth"))


def test_the_ca_is_recognized_in_another_file_and_after_that_has_changed(authority, tmp_path):
    alice, bundle = authority.issue("alice", [], "clientAuth"), tmp_path / "bundle.pem"
    with contextlib.closing(Authority(name="clients")) as other, member_of(authority, "--trusted-ca-file", bundle) as member:
        bundle.write_text(other.certificate.read_text())
        assert is_admitted(member.start(), authority, alice)
        bundle.write_text(other.certificate.read_text() + authority.certificate.read_text())
        until(lambda: not is_admitted(member, authority, alice), member.log_tail)


@pytest.mark.parametrize("trusted_by_peers", ["root", "intermediate"])
def test_an_intermediate_ca_is_no_way_in(authority, tmp_path, trusted_by_peers):
    middle = Authority(tmp_path, "middle")
    subprocess.run(["openssl", "x509", "-in", middle.certificate, "-CA", authority.certificate, "-CAkey", authority.key, "-clrext", "-extfile", "-",
                    "-out", tmp_path / "signed.pem"], input=b"basicConstraints=critical,CA:TRUE", check=True, capture_output=True)
    middle.certificate = tmp_path / "signed.pem"
    alice, of_member = middle.issue("alice", [], "clientAuth"), middle.issue("m")
    of_peers, of_clients = (authority, middle) if trusted_by_peers == "root" else (middle, authority)
    if trusted_by_peers == "root":
        for one in (alice, of_member):
            one.certificate.write_text(one.certificate.read_text() + middle.certificate.read_text())
    with member_of(authority, "--trusted-ca-file", of_clients.certificate) as member:
        member.security = dataclasses.replace(member.security, authority=of_peers)
        assert is_admitted(member.start(), authority, of_member) and not is_admitted(member, authority, alice)


@pytest.mark.parametrize("flag", ["--peer-client", "--peer"])
def test_a_member_that_its_peers_would_reject_does_not_start(authority, flag):
    own = authority.issue("m", [], "serverAuth,clientAuth")
    with member_of(authority, f"{flag}-cert-file", own.certificate, f"{flag}-key-file", own.key) as member:
        member.spawn()
        assert member.wait_exit() == 1
        assert all(text in member.log() for text in (str(own.certificate), "names no host", "--peer-cert-allowed-cn"))
