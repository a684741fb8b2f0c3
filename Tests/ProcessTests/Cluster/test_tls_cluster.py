"""Members that speak TLS with each other, and verify each other."""

import socket

import pytest

from etcdtest.certificates import Authority, Security
from etcdtest.cluster import SHORT_LOG, Writer
from etcdtest.waiting import PATIENCE, until


@pytest.fixture
def authority(tmp_path):
    return Authority(tmp_path)


@pytest.fixture
def secure(authority):
    """Mutual TLS on all sides."""
    user = authority.issue("user", hosts=())
    return lambda name: Security(authority, authority.issue(name), client=user)


def test_a_cluster_with_mutual_tls_serves_and_catches_up(clusters, secure):
    cluster = clusters("ours", "ours", "ours", secure=secure, flags=SHORT_LOG)
    writer = Writer(cluster)
    writer.wait_for(50)
    late = cluster.followers()[0]
    late.stop()
    writer.wait_for(200)
    late.spawn()
    late.wait_ready()
    until(lambda: late.snapshots_received, "the member has received a snapshot over TLS")
    writer.wait_for(20)
    writer.stop()
    cluster.same_hash()
    for member in cluster.members:
        writer.check(member)


def test_certificates_are_exchanged_without_a_failed_request(clusters, authority, secure):
    cluster = clusters("ours", "ours", "ours", secure=secure)
    leader = cluster.leader()
    failures = []
    for number, member in enumerate(cluster.members * 2):
        new = authority.issue(f"new{number}")
        member.security.identity.replace(new)
        for write in range(40):
            try:
                leader.put(b"%d/%d" % (number, write), timeout=10)
            except Exception as error:
                failures.append(error)
        for port in (member.client_port, member.peer_port):
            until(lambda: served(member, port) == new.serial, f"the new certificate on port {port}")
    assert not failures
    # Members that connect anew show and accept the new ones too.
    late = cluster.followers()[0]
    late.stop()
    late.start()
    leader.put(b"after", timeout=10)
    cluster.same_hash()


def served(member, port) -> int:
    """The serial number of the certificate that a new connection gets."""
    with socket.create_connection((member.host, port), PATIENCE) as plain:
        with member.security.context.wrap_socket(plain, server_hostname=member.host) as secured:
            return int(secured.getpeercert()["serialNumber"], 16)


def test_a_cluster_with_an_official_member(clusters, secure):
    """With authentication on. Its clients are administrators by their certificate."""
    cluster = clusters("ours", "3.5.16", "ours", secure=secure, kind_flags={"ours": ["--max-cluster-version", "3.5"]})
    ours, official, _ = cluster.members
    for name, member in (("root", ours), ("user", official)):
        member.call("UserAdd", name=name, password="a long password")
        member.call("UserGrantRole", user=name, role="root")
    official.call("AuthEnable")
    for member in cluster.members:
        until(lambda: member.call("AuthStatus").enabled, "authentication is on")
    for leader in cluster.members:
        cluster.move_leader(leader)
        for member in cluster.members:
            member.put(f"{leader.name}/{member.name}".encode())
            token = member.call("Authenticate", name="root", password="a long password").token
            # A Go member that lags does not wait for the entry of a login. A linearizable read lets it catch up.
            official.get(b"k")
            for other in cluster.members:
                assert other.call("UserList", metadata=[("token", token)]).users == ["root", "user"]
    cluster.same_hash()


def test_members_without_a_valid_certificate_are_not_let_in(clusters, authority, secure, tmp_path_factory):
    foreign = Authority(tmp_path_factory.mktemp("foreign"))
    cluster = clusters("ours", "ours", "ours", secure=secure)
    stranger = cluster.announce("ours")
    stranger.security = Security(foreign, foreign.issue("stranger"), client=stranger.security.client)
    stranger.spawn()
    assert stranger.wait_exit() != 0
    assert "certificate signed by unknown authority" in stranger.log()


def test_members_make_their_own_certificates(clusters):
    cluster = clusters("ours", "ours", "ours", flags=["--peer-auto-tls"], start=False)
    for member in cluster.members:
        member.peer_scheme = "https"
    cluster.start()
    cluster.any().put(b"k", b"v")
    cluster.same_hash()
    assert all((member.data / "fixtures/peer/cert.pem").exists() for member in cluster.members)


def test_a_certificate_for_another_address_is_refused_by_members(clusters, authority, secure):
    cluster = clusters("ours", secure=secure)
    other = cluster.announce("ours", learner=True)
    # Good for the names of its listeners, and not for the address from which it connects.
    other.security = Security(authority, authority.issue("elsewhere", hosts=("10.1.2.3",)), client=other.security.client)
    other.spawn()
    until(lambda: "matches none of its certificate's hosts" in cluster.members[0].log(), "the refusal is in the log")


@pytest.fixture
def revocable(clusters, authority, tmp_path):
    """A cluster with a revocation list. Its members call each other with a certificate for that alone: the one of their listeners would be
    refused from a client. `callers` has the former; `revoke` waits until the other members know the new list."""
    revoked = authority.revocation_list(tmp_path / "revoked")
    cluster = clusters("ours", "ours", "ours", start=False, flags=["--peer-crl-file", str(revoked)],
                       secure=lambda name: Security(authority, authority.issue(name, usages="serverAuth")))
    cluster.callers = {member: authority.issue(f"{member.name}-calls", usages="clientAuth") for member in cluster.members}
    for member, caller in cluster.callers.items():
        member.flags += ["--peer-client-cert-file", str(caller.certificate), "--peer-client-key-file", str(caller.key)]

    def knows_the_new_list(member) -> bool:
        # Whoever asks for the metrics has the files looked at.
        member.metric("etcd_swift_tls_certificate_expiry_seconds")
        loaded = {entry["purpose"] for entry in member.log_entries() if entry["msg"].startswith("loaded changed TLS files")}
        return loaded == {"members that connect", "connections to members"}

    def revoke(identity, others) -> None:
        authority.revoke(identity)
        authority.revocation_list(revoked)
        for member in others:
            until(lambda: knows_the_new_list(member), lambda: f"the new list at {member}:\n{member.log_tail()}")
    cluster.revoke = revoke
    return cluster.start()


STREAM = '"stream-reader-type":"stream MsgApp v2"'


def test_a_member_whose_certificate_is_revoked_cannot_connect_any_more(revocable, authority):
    late = revocable.followers()[0]
    others = revocable.others(late)
    late.stop()
    revocable.revoke(revocable.callers[late], others)
    late.spawn()
    for member in others:
        until(lambda: f"certificate serial {revocable.callers[late].serial:04x} revoked" in member.log(), lambda: f"the refusal by {member}:\n{member.log_tail()}")
        member.put(member.name.encode(), timeout=10)
    until(lambda: "tls: certificate revoked" in late.log(), "the reason in the log of the refused member")
    # The others still call it. It reads no stream from them.
    assert STREAM in others[0].log() and STREAM not in late.log()
    revocable.callers[late].replace(authority.issue("renewed", usages="clientAuth"))
    until(lambda: STREAM in late.log(), lambda: f"a connection with the new certificate:\n{late.log_tail()}")
    revocable.same_hash()


def test_members_do_not_connect_to_one_whose_certificate_is_revoked(revocable, authority):
    """etcd looks at the list only when others connect to it."""
    late = revocable.followers()[0]
    others = revocable.others(late)
    identity = f"{late.id:x}"

    def streams(member) -> int:
        return sum(STREAM in line and f'"remote-peer-id":"{identity}"' in line for line in member.log().splitlines())

    late.stop()
    revocable.revoke(late.security.identity, others)
    before = [streams(member) for member in others]
    assert 0 not in before
    late.spawn()
    # It may connect itself, and hears the others over these connections.
    until(lambda: STREAM in late.log(), lambda: f"a stream from the others:\n{late.log_tail()}")
    for member in others:
        until(lambda: f"certificate serial {late.security.identity.serial:04x} revoked" in member.log(), lambda: f"the refusal by {member}:\n{member.log_tail()}")
    assert [streams(member) for member in others] == before
    late.security.identity.replace(authority.issue("renewed", usages="serverAuth"))
    for member, count in zip(others, before):
        until(lambda: streams(member) > count, lambda: f"a stream to the new certificate:\n{member.log_tail()}")
    revocable.same_hash()
