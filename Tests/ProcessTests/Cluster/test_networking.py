"""Lookups, forms of addresses and proxies (docs/reference/networking.md), each in a network namespace of its own."""

import contextlib
import os

import pytest

from etcdtest import paths
from etcdtest.certificates import Authority, Security
from etcdtest.host import AAAA, PTR, REFUSED, SERVFAIL, A, Host, NameServer
from etcdtest.waiting import until
from webproxy import WebProxy

pytestmark = pytest.mark.skipif(os.geteuid() != 0, reason="only root gives a program a network of its own")
RECORDS = {"a.etcd.test": ["127.0.0.1"], "b.etcd.test": ["127.0.0.1"]}
SILENT = {"": None}
TWO_SERVERS = "nameserver 127.0.0.2\nnameserver 127.0.0.3\n"


@pytest.fixture
def host(tmp_path):
    with contextlib.closing(Host(tmp_path)) as host:
        yield host


@pytest.fixture
def served(host):
    """A host whose member takes clients at port 2379 of all addresses."""
    return serving(host, "http://0.0.0.0:2379")


def serving(host, urls, *flags, program=paths.OURS):
    host.member(program, "m", "--listen-client-urls", urls, "--advertise-client-urls=http://localhost:2379", *flags)
    host.wait_for("m")
    return host


def put(host, endpoint, *flags, variables=None):
    return host.run(paths.ETCDCTL, "--endpoints", endpoint, "--command-timeout=60s", *flags, "put", "k", "v", variables=variables).stdout


def found(host, scheme, *flags, names=("a.etcd.test", "b.etcd.test"), variables=None):
    """Starts the members a and b, which are known by these names."""
    urls = {"a": f"{scheme}://{names[0]}:2180", "b": f"{scheme}://{names[1]}:2280"}
    for name, url in urls.items():
        port = int(url[-4:])
        host.member(paths.OURS, name, f"--listen-peer-urls={scheme}://0.0.0.0:{port}", f"--initial-advertise-peer-urls={url}",
                    f"--listen-client-urls=http://[::]:{port - 1}", f"--advertise-client-urls=http://localhost:{port - 1}",
                    f"--initial-cluster=a={urls['a']},b={urls['b']}", *flags, variables=variables)


def assert_writes(host):
    """A member gives up a request after some seconds without a leader."""
    until(lambda: put(host, "127.0.0.1:2179") == "OK\n", lambda: host.log("a")[-3000:])


def peers_secured(host, *hosts):
    """The flags for members whose clients use no TLS."""
    flags = secured(host, *hosts).flags
    return flags[flags.index("--peer-cert-file"):]


def secured(host, *hosts):
    authority = Authority(host.directory)
    return Security(authority, authority.issue("member", hosts=hosts))


# Lookups


def test_a_server_that_does_not_help_is_passed_over(served):
    NameServer(served, "127.0.0.3", RECORDS)
    first = NameServer(served, "127.0.0.2")
    served.resolv_conf.write_text("nameserver 127.0.0.9\n" + TWO_SERVERS + "options timeout:1\n")
    for code in None, SERVFAIL, REFUSED:
        first.failing = {"": code}
        # The lookup takes longer than the connection may.
        assert put(served, "a.etcd.test:2379", "--dial-timeout=900ms") == "OK\n", code


def test_search_domains_are_tried_in_order_also_after_one_that_fails(served):
    server = NameServer(served, "127.0.0.2", RECORDS, failing={"broken.test": SERVFAIL, "silent.test": None})
    served.resolv_conf.write_text("nameserver 127.0.0.2\nsearch broken.test silent.test other.test test\noptions ndots:2 timeout:1 attempts:1\n")
    assert put(served, "a.etcd:2379") == "OK\n"
    asked = list(dict.fromkeys(name for name, _, _ in server.questions))
    assert asked == ["a.etcd.broken.test", "a.etcd.silent.test", "a.etcd.other.test", "a.etcd.test"]


def test_each_server_is_asked_as_often_as_attempts_says_and_the_error_names_the_last(host):
    servers = [NameServer(host, address, failing={"": SERVFAIL}) for address in ("127.0.0.2", "127.0.0.3")]
    host.resolv_conf.write_text(TWO_SERVERS + "search .\noptions attempts:3\n")
    done = host.run(paths.ETCDCTL, "--discovery-srv=etcd.test", "get", "k")
    assert done.returncode == 1 and "DNS server 127.0.0.3:53 fails or refuses" in done.stdout, done.stdout
    assert [sum(name == "_etcd-client._tcp.etcd.test" for name, _, _ in server.questions) for server in servers] == [3, 3]


def test_options_choose_the_server_the_transport_and_the_questions(served):
    first, second = NameServer(served, "127.0.0.2", RECORDS), NameServer(served, "127.0.0.3", RECORDS)

    def asked(options):
        first.questions.clear()
        second.questions.clear()
        served.resolv_conf.write_text(f"{TWO_SERVERS}options {options}\n")
        assert put(served, "a.etcd.test:2379") == "OK\n"
        return [{question[1:] for question in server.questions} for server in (first, second)]

    assert all(asked("rotate"))
    assert asked("use-vc") == [{(A, "tcp"), (AAAA, "tcp")}, set()]
    assert asked("no-aaaa") == [{(A, "udp")}, set()]
    first.knows_edns = False
    assert asked("single-request") == [{(A, "udp"), (AAAA, "udp")}, set()]


def test_records_that_do_not_fit_in_a_datagram_are_fetched_over_tcp_from_the_default_server(served):
    services = {"_etcd-client._tcp.etcd.test": [("a.etcd.test", 2379)] * 400}
    NameServer(served, "127.0.0.1", RECORDS | services, truncates=True)
    assert served.run(paths.ETCDCTL, "--discovery-srv=etcd.test", "--command-timeout=60s", "put", "k", "v").stdout == "OK\n"


def test_a_name_connects_whose_first_addresses_do_not_answer(host):
    serving(host, "http://127.0.0.1:2379")
    # A listener with a full backlog lets further connections wait, as a machine does that is gone.
    host.listen("127.0.0.7", 2379, backlog=0)
    host.connect("127.0.0.7", 2379)
    host.hosts.write_text("::1 many\n127.0.0.7 many\n127.0.0.1 many\n")
    assert put(host, "many:2379", "--dial-timeout=80s") == "OK\n"
    assert host.run(paths.ETCDCTL, "--endpoints=http://many:2379", "--timeout=60s", "--total-timeout=60s", "--no-sync", "member", "list",
                    variables={"ETCDCTL_API": "2"}).stdout.count("name=m") == 1


@pytest.mark.parametrize("mended", ["resolv.conf", "hosts"])
def test_members_follow_a_file_that_is_mended_while_they_run(host, mended):
    broken = NameServer(host, "127.0.0.2", failing=SILENT if mended == "resolv.conf" else {})
    NameServer(host, "127.0.0.3", RECORDS)
    host.resolv_conf.write_text("nameserver 127.0.0.2\noptions timeout:30 attempts:5\n")
    found(host, "http")
    until(lambda: {name for name, _, _ in broken.questions} >= set(RECORDS), "both members ask")
    (host.directory / mended).write_text("nameserver 127.0.0.3\n" if mended == "resolv.conf" else "127.0.0.1 a.etcd.test b.etcd.test\n")
    assert_writes(host)


def test_members_meet_although_every_lookup_takes_longer_than_a_connection_may(host):
    """Their certificate has names only, so that each looks up the other's address too."""
    NameServer(host, "127.0.0.2", failing=SILENT)
    server = NameServer(host, "127.0.0.3", RECORDS | {"1.0.0.127.in-addr.arpa": ["a.etcd.test"]})
    host.resolv_conf.write_text(TWO_SERVERS)
    host.hosts.write_text("")
    found(host, "https", *peers_secured(host, "*.etcd.test"))
    assert_writes(host)
    assert ("1.0.0.127.in-addr.arpa", PTR, "udp") in server.questions


@pytest.mark.parametrize("mode", ["gateway", "http"])
def test_a_proxy_waits_for_slow_lookups(served, mode):
    NameServer(served, "127.0.0.2", failing=SILENT)
    NameServer(served, "127.0.0.3", RECORDS)
    served.resolv_conf.write_text(TWO_SERVERS + "options timeout:2\n")
    served.spawn("proxy", paths.PROXY, mode, "--listen-addr=:3379", "--endpoints=a.etcd.test:2379,b.etcd.test:2379")

    def version():
        client = served.connect("::1", 3379)
        client.sendall(b"GET /version HTTP/1.0\r\n\r\n")
        return client.makefile("rb").read()

    until(lambda: b"etcdserver" in version(), lambda: served.log("proxy"))


# Addresses


@pytest.mark.parametrize("program", [paths.OURS, paths.REFERENCE], ids=["ours", "official"])
def test_every_form_of_address_is_listened_on_and_reached(host, program):
    assert host.run("ip", "address", "add", "fe80::1/64", "dev", "lo", "nodad").returncode == 0
    urls = ["http://0.0.0.0:2379", "http://[::]:2479", "http://[::ffff:127.0.0.1]:2579", "http://localhost:0"]
    urls += ["unix://s:1", f"unix:{host.directory}/t"]
    serving(host, ",".join(urls), program=program)
    for endpoint in ["[::1]:2379", "127.0.0.1:2479", "localhost:2579", ":2379", "[::]:2379", "0.0.0.0:2379", "HTTP://u:p@localhost:2379/x?y",
                     "http://[fe80::1%25lo]:2379", "unix:s:1", "unix://s:1", f"unix://{host.directory}/t"]:
        assert put(host, endpoint) == "OK\n", endpoint


@pytest.mark.parametrize("program", [paths.OURS, paths.REFERENCE], ids=["ours", "official"])
def test_one_port_takes_http_and_https_and_demands_certificates_over_tls(host, program):
    security = secured(host, "127.0.0.1", "::1")
    trust = f"--cacert={security.authority.certificate}"
    serving(host, "http://0.0.0.0:2379,https://0.0.0.0:2379", *security.flags, "--client-cert-auth",
            f"--trusted-ca-file={security.authority.certificate}", program=program)
    assert put(host, "http://127.0.0.1:2379") == "OK\n"
    assert put(host, "https://[::1]:2379", trust, f"--cert={security.identity.certificate}", f"--key={security.identity.key}") == "OK\n"
    until(lambda: "tls: " in put(host, "https://[::1]:2379", trust, "--command-timeout=300ms"), "a refusal of the client without a certificate")


def test_a_port_of_all_ipv4_addresses_leaves_room_for_a_listed_ipv6_address(host):
    serving(host, "http://0.0.0.0:2379,http://[::1]:2379")
    assert put(host, "127.0.0.1:2379") == put(host, "[::1]:2379") == "OK\n"


def test_ipv4_clients_of_a_wildcard_are_logged_and_checked_as_ipv4(host):
    found(host, "https", *peers_secured(host, "127.0.0.1"), names=("127.0.0.1", "127.0.0.1"))
    assert_writes(host)
    client = host.connect("127.0.0.1", 2180)
    client.sendall(b"GET / HTTP/1.0\r\n\r\n")
    host.wait_for("a", f'"127.0.0.1:{client.getsockname()[1]}"')


def test_wildcards_work_where_ipv6_is_switched_off(host):
    assert host.run("sh", "-c", "echo 1 > /proc/sys/net/ipv6/conf/all/disable_ipv6").returncode == 0
    serving(host, "http://[::]:2379")
    assert put(host, "localhost:2379") == put(host, "[::]:2379") == "OK\n"


def test_members_meet_at_addresses_with_a_zone(host):
    assert host.run("ip", "address", "add", "fe80::1/64", "dev", "lo", "nodad").returncode == 0
    found(host, "https", *peers_secured(host, "fe80::1"), names=("[fe80::1%25lo]", "[fe80::1%25lo]"))
    assert_writes(host)


# Proxies


def web_proxy(host, login=""):
    """It alone knows the names of the members."""
    return WebProxy(host.listen("127.0.0.1", 3128), lambda place: host.connect("127.0.0.1", int(place.rsplit(":", 1)[1])), login)


@pytest.mark.parametrize("client", [paths.ETCDCTL, paths.ETCDCTLS["3.5.16"]], ids=["ours", "official"])
def test_etcdctl_takes_https_proxy_for_all_endpoints_but_the_exempt(served, client):
    proxy = web_proxy(served, "user:p@ss")
    served.hosts.write_text("127.0.0.1 near.test localhost\n")
    variables = {"https_proxy": "user:p%40ss@127.0.0.1:3128", "HTTP_PROXY": "127.0.0.1:9", "NO_PROXY": "other, near.test"}
    for endpoint in "http://far.test:2379", "near.test:2379", "localhost:2379", "[::1]:2379":
        assert served.run(client, "--endpoints", endpoint, "--command-timeout=60s", "put", "k", "v", variables=variables).stdout == "OK\n"
    assert set(proxy.requests) == {"CONNECT far.test:2379"}


def test_a_proxy_that_refuses_is_named_without_the_password(host):
    web_proxy(host, "user:right")
    variables = {"HTTPS_PROXY": "http://user:secret@127.0.0.1:3128"}
    outputs = []

    def refused():
        outputs.append(put(host, "far.test:2379", "--command-timeout=300ms", "--debug", variables=variables))
        return "proxy 127.0.0.1:3128 does not connect to far.test:2379" in outputs[-1] and "407" in outputs[-1]

    until(refused, lambda: outputs[-1])
    assert not any("secret" in output for output in outputs)


@pytest.mark.parametrize("scheme", ["http", "https"])
def test_members_reach_each_other_through_the_proxy_of_their_scheme(host, scheme):
    proxy = web_proxy(host, "user:secret")
    flags = peers_secured(host, "a.etcd.test", "b.etcd.test", "127.0.0.1") if scheme == "https" else []
    found(host, scheme, *flags, variables={f"{scheme.upper()}_PROXY": "http://user:secret@127.0.0.1:3128"})
    assert_writes(host)
    wanted = "CONNECT b.etcd.test:2280" if scheme == "https" else "GET http://b.etcd.test:2280/raft/stream/"
    assert any(request.startswith(wanted) for request in proxy.requests), proxy.requests
    assert "secret" not in host.log("a")


def test_s3_is_reached_through_the_proxy(host):
    proxy = web_proxy(host)
    variables = {"HTTP_PROXY": "127.0.0.1:3128", "AWS_ACCESS_KEY_ID": "test", "AWS_SECRET_ACCESS_KEY": "test"}
    host.spawn("backup", paths.BACKUP, "list", "--to=s3://bucket/p", "--s3-endpoint=http://s3.test:9000", variables=variables)
    until(lambda: any(request.startswith("GET http://s3.test:9000/bucket") for request in proxy.requests), lambda: host.log("backup"))
