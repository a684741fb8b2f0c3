"""Members of a new cluster find each other through a token: in the v2 API of an official etcd, and in the v3 API with the keys that members
of 3.6 use."""

import hashlib
import json
import urllib.parse
import uuid

import pytest

from etcdtest import paths
from etcdtest.certificates import Authority, Security
from etcdtest.pair import http
from etcdtest.rpc import Client
from etcdtest.server import Server
from etcdtest.topology import static_bootstrap
from etcdtest.waiting import until
from webproxy import WebProxy


@pytest.fixture(scope="module")
def registry():
    with Server(paths.REFERENCE, label="registry", flags=["--enable-v2"]) as server:
        yield server.start()


def v2(registry, path, method="GET", **form):
    status, _, text = http(
        f"{registry.endpoint}/v2/keys{path}", method, urllib.parse.urlencode(form).encode() or None,
        {"Content-Type": "application/x-www-form-urlencoded"})
    return status, json.loads(text)


class Token:
    """A token for a new cluster, in one of the two protocols."""

    def __init__(self, registry, protocol, name, size):
        self.registry, self.protocol, self.name = registry, protocol, name
        self.client = Client(registry.address)
        if protocol == "v2":
            assert v2(registry, f"/discovery/{name}/_config/size", "PUT", value=size)[0] == 201
        else:
            self.client.call("Put", key=f"/_etcd/registry/{name}/_config/size".encode(), value=b"%d" % size)

    @property
    def flags(self):
        if self.protocol == "v2":
            return ["--discovery", f"{self.registry.endpoint}/v2/keys/discovery/{self.name}"]
        return ["--discovery-endpoints", self.registry.address, "--discovery-token", self.name]

    def entries(self) -> dict[str, str]:
        if self.protocol == "v2":
            return {node["key"].rsplit("/", 1)[1]: node["value"] for node in v2(self.registry, f"/discovery/{self.name}")[1]["node"].get("nodes", [])}
        key = f"/_etcd/registry/{self.name}/members/".encode()
        return {pair.key.decode().rsplit("/", 1)[1]: pair.value.decode() for pair in self.client.call("Range", key=key, range_end=key[:-1] + b"0").kvs}


@pytest.fixture
def token(registry, request):
    made = []

    def make(protocol, size=3):
        # A word of the test's name, so that the registry's log can be read.
        made.append(Token(registry, protocol, f"{request.node.name.split('[')[0][5:25]}-{uuid.uuid4().hex[:12]}-{len(made)}", size))
        return made[-1]
    yield make
    for one in made:
        one.client.close()


def through(cluster, token):
    for member in cluster.members:
        member.founding_flags = lambda: token.flags
    return cluster


@pytest.mark.parametrize("kinds, protocol", [
    (("ours", "ours", "ours"), "v2"), (("3.5.16", "ours", "3.5.1"), "v2"), (("ours", "ours", "ours"), "v3")], ids=["v2", "v2-mixed", "v3"])
def test_members_found_a_cluster_through_a_token(clusters, token, kinds, protocol):
    cluster = through(clusters(*kinds, start=False), token(protocol))
    cluster.spawn()
    cluster.check_serving()


def test_a_member_of_3_6_is_found_by_what_it_registers(clusters, token):
    """No release that speaks the v3 protocol is at hand: a Go member gets the same identities from its flags, and its entry from this test."""
    made = token("v3")
    cluster = through(clusters("ours", "3.5.16", "ours", start=False), made)
    foreign = cluster.members[1]
    identity = int.from_bytes(hashlib.sha1((foreign.peer_url + made.name).encode()).digest()[:8])
    made.client.call("Put", key=f"/_etcd/registry/{made.name}/members/{identity:x}".encode(), value=f"{foreign.name}={foreign.peer_url}".encode())
    text = ",".join(f"{member.name}={member.peer_url}" for member in cluster.members)
    foreign.founding_flags = lambda: static_bootstrap(text, "new", made.name)
    cluster.spawn()
    cluster.check_serving()


@pytest.mark.parametrize("mark", [
    "starting etcd", "registered at the discovery service", "waiting for more", "found the members of the new cluster", "starting local member"])
@pytest.mark.parametrize("protocol", ["v2", "v3"])
def test_a_start_killed_at_any_step_is_finished_by_the_same_members(clusters, token, protocol, mark):
    """In etcd such a token is lost (2076, 3268)."""
    cluster = through(clusters("ours", "ours", "ours", start=False), token(protocol))
    first, *others = cluster.members
    first.spawn()
    if mark in ("found the members of the new cluster", "starting local member"):
        until(lambda: "waiting for more" in first.log(), lambda: first.log_tail())
        for member in others:
            member.spawn()
    until(lambda: mark in first.log(), lambda: first.log_tail(), pause=0.001)
    first.kill()
    first.spawn()
    for member in others:
        if not member.running():
            member.spawn()
    cluster.check_serving()


@pytest.mark.parametrize("protocol", ["v2", "v3"])
def test_of_five_members_with_a_token_for_three_two_say_why_they_end(clusters, token, protocol):
    made = token(protocol)
    cluster = through(clusters(*["ours"] * 5, start=False), made)
    cluster.spawn()
    until(lambda: len(cluster.running()) == 3, lambda: cluster.tails())
    late = [member for member in cluster.members if not member.running()]
    for member in late:
        assert member.process.returncode == 1
        assert "discovery: cluster is full" in member.log() and "etcdctl member add" in member.log(), member.log_tail()
        cluster.members.remove(member)
    cluster.check_serving()
    # One that has lost its data may not found the cluster again.
    lost = cluster.members[0]
    for other in cluster.others(lost):
        until(lambda: all(one.clientURLs for one in other.call("MemberList").members), "all members have announced themselves")
    lost.kill()
    lost.forget()
    lost.spawn()
    assert lost.wait_exit() == 1
    assert "has already been bootstrapped" in lost.log(), lost.log_tail()
    for member in late:
        member.close()


@pytest.mark.parametrize("protocol", ["v2", "v3"])
def test_members_that_come_too_late_become_proxies_if_they_may(clusters, token, protocol):
    cluster = through(clusters(*["ours"] * 4, start=False, flags=["--discovery-fallback", "proxy"]), token(protocol))
    cluster.spawn()
    for member in cluster.members:
        member.wait_ready()
    late = [member for member in cluster.members if "falling back to proxy" in member.log()]
    assert len(late) == 1
    until(lambda: late[0].put(b"k", b"v"), late[0].log_tail)
    assert {member.get(b"k") for member in cluster.members} == {b"v"}
    assert http(late[0].endpoint + "/v2/config/local/proxy")[0] == 200


@pytest.mark.parametrize("protocol", ["v2", "v3"])
def test_refusals_name_the_token_and_the_remedy(clusters, token, protocol):
    made = token(protocol)
    cluster = through(clusters("ours", "ours", start=False), made)
    first, second = cluster.members
    first.spawn()
    until(lambda: "waiting for more" in first.log(), lambda: first.log_tail())
    second.name = first.name
    second.spawn()
    assert second.wait_exit() == 1
    assert "discovery: found duplicate name" in second.log() and made.name in second.log(), second.log_tail()
    # Nothing was spoilt: the token has only the first one's entry.
    assert list(made.entries().values()) == [f"{first.name}={first.peer_url}"]
    first.kill()
    first.name = "another"
    first.spawn()
    assert first.wait_exit() == 1
    assert "discovery: found duplicate id" in first.log(), first.log_tail()
    made.name = "never-made"
    first.spawn()
    assert first.wait_exit() == 1
    assert "discovery: size key not found" in first.log(), first.log_tail()


def test_members_wait_for_a_registry_that_is_down(clusters):
    """They register as soon as it answers."""
    with Server(paths.REFERENCE, label="registry", flags=["--enable-v2"]) as registry:
        registry.start()
        made = Token(registry, "v2", "later", 3)
        made.client.close()
        registry.stop()
        cluster = through(clusters("ours", "ours", "ours", start=False), made)
        cluster.spawn()
        for member in cluster.members:
            until(lambda: "retry connecting to discovery service" in member.log(), lambda: member.log_tail())
        assert cluster.members[0].stop() == 0
        cluster.members[0].spawn()
        registry.start()
        cluster.check_serving()


@pytest.mark.parametrize("tls", [False, True], ids=["http", "https"])
def test_a_token_behind_an_http_proxy(clusters, tls):
    authority = Authority()
    security = Security(authority, authority.issue("registry")) if tls else None
    proxy = WebProxy()
    with Server(paths.REFERENCE, label="registry", flags=["--enable-v2"], security=security) as registry:
        registry.start()
        status, _, text = http(
            f"{registry.endpoint}/v2/keys/token/_config/size", "PUT", b"value=2", {"Content-Type": "application/x-www-form-urlencoded"},
            security and security.context)
        assert status == 201, text
        cluster = clusters("ours", "ours", start=False)
        for member in cluster.members:
            member.founding_flags = lambda: ["--discovery", f"{registry.endpoint}/v2/keys/token", "--discovery-proxy", proxy.address]
            # What the system trusts.
            member.environment["SSL_CERT_FILE"] = str(authority.certificate)
        cluster.spawn()
        cluster.check_serving()
        expected = f"CONNECT {registry.address}" if tls else f"GET {registry.endpoint}/v2/keys/token/_config/size"
        assert any(request.startswith(expected) for request in proxy.requests), proxy.requests
    proxy.close()
    authority.close()


def test_a_registry_with_tls_and_users(clusters):
    authority = Authority()
    identity = authority.issue("registry")
    security = Security(authority, identity, authority.issue("member"))
    with Server(paths.REFERENCE, label="registry", security=security) as registry:
        registry.start()
        client = Client(registry.address, credentials=security.credentials)
        client.call("Put", key=b"/_etcd/registry/token/_config/size", value=b"2")
        client.call("UserAdd", name="root", password="secret")
        client.call("UserGrantRole", user="root", role="root")
        client.call("AuthEnable")
        client.close()
        cluster = clusters("ours", "ours", start=False)
        flags = ["--discovery-endpoints", registry.address, "--discovery-token", "token", "--discovery-cacert", str(authority.certificate),
                 "--discovery-cert", str(security.client.certificate), "--discovery-key", str(security.client.key)]
        for member in cluster.members:
            member.founding_flags = lambda: [*flags, "--discovery-user", "root:secret"]
        first = cluster.members[0]
        first.founding_flags = lambda: [*flags, "--discovery-user", "root:wrong"]
        cluster.spawn()
        assert first.wait_exit() == 1
        assert "authentication failed" in first.log() and "secret" not in first.log() and "wrong" not in first.log(), first.log_tail()
        first.founding_flags = lambda: [*flags, "--discovery-user", "root", "--discovery-password", "secret"]
        first.spawn()
        cluster.check_serving()
    authority.close()
