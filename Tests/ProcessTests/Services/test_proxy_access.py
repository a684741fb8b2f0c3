"""Certificates and logins at the proxy, and that it does not stay registered when it has gone."""

import contextlib
import json
import ssl

import grpc
import pytest

from etcdtest import paths
from etcdtest.certificates import Authority, Security, context, credentials
from etcdtest.pair import http
from etcdtest.proxy import Proxy
from etcdtest.rpc import Client
from etcdtest.server import Server
from etcdtest.users import READWRITE, permission
from etcdtest.v2 import AUTH, JSON, KEYS, Connection, servers
from etcdtest.waiting import until

ROOT = "Authorization: Basic cm9vdDpzZWNyZXQ=\r\n"


@pytest.fixture(scope="module")
def authority(tmp_path_factory):
    return Authority(tmp_path_factory.mktemp("authority"))


def test_the_name_in_a_certificate_of_etcd_as_a_proxy_is_no_login_of_its_clients(authority):
    """As in CVE-2018-16886. Members take the name for a v2 user, and that of this proxy is `root`."""
    root = authority.issue("root")
    with servers(Security(authority, authority.issue("member"), client=root)) as both:
        for server in both:
            proxy = Proxy("http", [])
            flags = ["--name", "p", "--data-dir", str(proxy.data), "--proxy", "on", "--listen-client-urls", proxy.endpoint,
                     "--initial-cluster", f"{server.name}={server.peer_url}", *Security(authority, root, client=root).flags, "--client-cert-auth=false"]
            proxy.arguments = lambda: [str(paths.OURS), *flags]
            with proxy.start(), contextlib.closing(Connection(proxy.address)) as connection:
                until(lambda: json.loads(proxy.get("/v2/config/local/proxy")[2])["endpoints"], proxy.log_tail)

                def ask(method, path, headers="", body=""):
                    return connection.ask(method, path, body, headers)[0]
                assert ask("PUT", f"{KEYS}/a", ROOT, "value=1") == 201, server.label
                for headers in ("", "Authorization:\r\n", ROOT + "Authorization:\r\nConnection: authorization\r\n"):
                    assert ask("GET", f"{KEYS}/a", headers) == 401, (server.label, headers)
                    assert ask("PUT", f"{KEYS}/a", headers, "value=2") == 401, (server.label, headers)
                    assert ask("GET", f"{AUTH}/users", headers) == 401, (server.label, headers)
                    assert ask("PUT", f"{AUTH}/users/me", headers + JSON, json.dumps({"user": "me", "password": "p"})) == 401
                # Guests keep their rights at members that know what the proxy says of them.
                guest = {"role": "guest", "grant": {"kv": {"read": ["/a"]}}}
                assert ask("PUT", f"{AUTH}/roles/guest", ROOT + JSON, json.dumps(guest)) == 200
                assert ask("GET", f"{KEYS}/a") == (401 if server.binary == paths.REFERENCE else 200)


def test_clients_need_a_certificate_also_when_the_proxy_has_made_its_own(authority, clusters):
    cluster = clusters("ours")
    proxy = Proxy("grpc", cluster, "--auto-tls", "--trusted-ca-file", str(authority.certificate))
    proxy.flags += ["--data-dir", str(proxy.directory)]
    with proxy.start():
        def status(client):
            made = context(authority, client, check_hostname=False, verify_mode=ssl.CERT_NONE)
            return http(f"https://{proxy.address}/version", context=made)[0]
        assert status(authority.issue("alice", hosts=())) == 200
        with pytest.raises(OSError):
            status(None)


def test_a_proxy_that_stops_is_not_registered_any_more(clusters):
    cluster = clusters("ours")
    proxy = Proxy("grpc", cluster, "--resolver-prefix", "/proxies", "--resolver-ttl", "600", "--advertise-client-url")
    proxy.flags.append(proxy.address)

    def records():
        return cluster.any().call("Range", key=b"/proxies/", range_end=b"/proxies0").kvs
    with proxy.start():
        until(records, proxy.log_tail)
        assert proxy.stop() == 0
        assert not records()


@pytest.mark.parametrize("program", [paths.OURS, paths.REFERENCE], ids=["ours", "official"])
def test_with_the_members_key_the_proxy_signs_in_whom_a_certificate_names(authority, program):
    alice, proxy_identity = authority.issue("alice", hosts=()), authority.issue("")
    token = f"--auth-token=jwt,sign-method=ES256,priv-key={proxy_identity.key}"
    with contextlib.ExitStack() as stack:
        member = stack.enter_context(Server(program, flags=[token, "--bcrypt-cost=4"], security=False).start())
        root = stack.enter_context(contextlib.closing(Client(member.address)))
        for name in ("root", "alice"):
            root.call("UserAdd", name=name, options={"no_password": name == "alice"}, password="" if name == "alice" else "secret")
        root.call("RoleAdd", name="writer")
        root.call("RoleGrantPermission", name="writer", perm=permission(READWRITE, b"a"))
        root.call("UserGrantRole", user="alice", role="writer")
        root.call("UserGrantRole", user="root", role="root")
        root.call("AuthEnable")
        proxy = Proxy("grpc", [member.address], "--cert-file", str(proxy_identity.certificate), "--key-file", str(proxy_identity.key),
                      "--trusted-ca-file", str(authority.certificate), token)
        stack.enter_context(proxy.start())
        client = stack.enter_context(contextlib.closing(Client(proxy.address, credentials=credentials(authority, alice))))
        for value in (b"1", b"2"):
            client.call("Put", key=b"a", value=value)
        assert client.call("Range", key=b"a").kvs[0].value == b"2"
        with pytest.raises(grpc.RpcError) as refused:
            client.call("Put", key=b"b", value=b"1")
        assert refused.value.details() == "etcdserver: permission denied"
        # The login is as old as the users and roles that it was made for, and the proxy makes another.
        root.call("RoleGrantPermission", name="writer", perm=permission(READWRITE, b"b"),
                  metadata=[("token", root.call("Authenticate", name="root", password="secret").token)])
        until(lambda: client.call("Range", key=b"b").header.revision, "the new permission to count")
        # A web page may use the certificates of its visitors (CVE-2018-16886).
        made = context(authority, alice, check_hostname=False)
        status, _, text = http(f"https://{proxy.address}/v3/kv/range", "POST", b'{"key":"YQ=="}', context=made)
        assert status != 200 and "user name is empty" in text
