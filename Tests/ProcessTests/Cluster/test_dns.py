"""Members and etcdctl find a cluster by the DNS records of a domain (--discovery-srv)."""

import os
import subprocess

import pytest

from etcdtest import paths
from etcdtest.certificates import Authority, Security
from etcdtest.ctl import environment
from etcdtest.dns import Names
from etcdtest.server import free_port
from etcdtest.waiting import until

pytestmark = pytest.mark.skipif(os.geteuid() != 0, reason="only root gives a program a DNS server of its own")
DOMAIN = "cluster.test"


@pytest.fixture
def names():
    names = Names()
    yield names
    names.close()


def prepared(cluster, names, *flags):
    """The members find each other by records alone. Each knows its own numeric address, the records name hosts."""
    for member in cluster.members:
        member.prefix = names.prefix
        member.founding_flags = lambda: ["--discovery-srv", DOMAIN, "--initial-cluster-token", cluster.token, *flags]
    return cluster


def records(cluster, service="_etcd-server._tcp"):
    hosts = [(f"{member.name}.{DOMAIN}", member.peer_host.strip("[]")) for member in cluster.members]
    return hosts, [(f"{service}.{DOMAIN}", f"{member.name}.{DOMAIN}", member.peer_port) for member in cluster.members]


@pytest.mark.parametrize("kinds", [("ours", "ours", "ours"), ("ours", "3.5.16", "ours")], ids=["ours", "mixed"])
def test_members_find_each_other_by_records_that_appear_later(clusters, names, kinds):
    cluster = prepared(clusters(*kinds, start=False), names)
    hosts, services = records(cluster)
    ours = [member for member in cluster.members if member.kind == "ours"]
    names.serve(hosts)
    for member in ours:
        member.spawn()
    for member in ours:
        until(lambda: "there are no SRV records of members" in member.log(), lambda: member.log_tail())
    # A member that does not run yet is listed alone.
    first, other = cluster.members[:2]
    if other in ours:
        other.kill()
    names.serve(hosts, [one for one in services if other.name in one[1]])
    until(lambda: "cannot find local etcd member" in first.log(), lambda: first.log_tail())
    entry = next(one for one in first.log_entries() if "cannot find local etcd member" in one.get("reason", ""))
    assert f"{other.name}.{DOMAIN}:{other.peer_port}" in entry["records"] and f"{names.address}:53" in entry["records"], entry
    assert any(other.name in text for text in entry["records-of-other-addresses"]), entry
    assert first.peer_url in entry["initial-advertise-peer-urls"][0], entry
    names.serve(hosts, services)
    other.spawn()
    cluster.check_serving()
    urls = {one.name: list(one.peerURLs) for one in cluster.any().call("MemberList").members}
    assert urls == {member.name: [f"http://{member.name}.{DOMAIN}:{member.peer_port}"] for member in cluster.members}


def test_members_do_not_found_a_second_cluster_beside_one_that_began_with_the_first_records(clusters, names):
    cluster = prepared(clusters("ours", "ours", "ours", start=False), names)
    hosts, services = records(cluster)
    names.serve(hosts, services[:1])
    cluster.spawn()
    early, *others = cluster.members
    early.wait_ready()
    names.serve(hosts, services)
    for member in others:
        until(lambda: "still belongs to cluster" in member.log(), lambda: member.log_tail())
        assert not (member.data / "member/wal").exists()
    # Only the early one has to begin anew.
    early.kill()
    early.forget()
    early.spawn()
    cluster.check_serving()


def test_records_with_tls_a_name_and_ipv6(clusters, names):
    authority = Authority()

    def secured(name):
        return Security(authority, authority.issue(name, hosts=("127.0.0.1", "localhost", "::1", f"{name}.{DOMAIN}")))

    cluster = prepared(clusters("ours", "ours", "ours", start=False, secure=secured), names, "--discovery-srv-name", "blue")
    cluster.members[2].peer_host = "[::1]"
    names.serve(*records(cluster, "_etcd-server-ssl-blue._tcp"))
    cluster.spawn()
    cluster.check_serving()
    authority.close()


def test_a_member_without_records_ends_when_it_is_asked_to(stopped, names):
    names.serve()
    stopped.prefix = names.prefix
    stopped.founding_flags = lambda: ["--discovery-srv", DOMAIN]
    stopped.spawn()
    until(lambda: "trying again" in stopped.log(), lambda: stopped.log_tail())
    assert stopped.stop() == 0
    assert not (stopped.data / "member/wal").exists()


def test_etcdctl_finds_members_by_records(member, names):
    host = f"m.{DOMAIN}"

    def etcdctl(*words):
        return subprocess.run(
            [*names.prefix, str(paths.ETCDCTL), f"--discovery-srv={DOMAIN}", *words], capture_output=True, text=True, env=environment())

    names.serve([(host, "127.0.0.1")])
    done = etcdctl("put", "k", "v")
    assert done.returncode == 1 and f"_etcd-client-ssl._tcp.{DOMAIN}: none" in done.stderr, done.stderr
    names.serve([(host, "127.0.0.1")], [(f"_etcd-client._tcp.{DOMAIN}", host, member.client_port)])
    assert etcdctl("put", "k", "v").stdout == "OK\n"
    done = etcdctl("--insecure-discovery=false", "get", "k")
    assert done.returncode == 1 and f'ignoring discovered insecure endpoint "http://{host}:{member.client_port}"' in done.stderr, done.stderr
    assert host in etcdctl("endpoint", "health").stdout
    dead = f"127.0.0.1:{free_port()}"
    for words in (["endpoint", "health"], ["endpoint", "status"], ["defrag"]):
        done = etcdctl(f"--endpoints={dead}", "--command-timeout=200ms", *words)
        assert done.returncode != 0 and dead in done.stderr, done
    assert etcdctl(f"--endpoints={dead}", "endpoint", "health", "--cluster").returncode == 0
