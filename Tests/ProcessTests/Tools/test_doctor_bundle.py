"""`etcdctl doctor --bundle`."""

import contextlib
import gzip
import io
import json
import subprocess
import tarfile
import time

import pytest

from etcdtest import ctl, paths
from etcdtest.certificates import Authority
from etcdtest.proxy import Proxy
from etcdtest.relay import Relay
from etcdtest.server import free_port
from etcdtest.waiting import PATIENCE

OF_EVERY_MEMBER = {"status.json", "members.json", "version.json", "metrics-1.txt", "metrics-2.txt"}
PROFILES = {"stacks.txt", "cpu.pprof"}


def etcdctl(endpoint, *arguments, code=0):
    command = [paths.ETCDCTL, "--endpoints", endpoint, *arguments]
    done = subprocess.run(command, capture_output=True, env=ctl.environment(), timeout=PATIENCE, check=False)
    assert done.returncode == code, done.stderr
    return done


def unpacked(archive):
    with tarfile.open(fileobj=io.BytesIO(archive)) as tar:
        files = {entry.name.removeprefix("etcd-bundle/"): tar.extractfile(entry).read() for entry in tar}
    return {name: gzip.decompress(content) if name.endswith(".pprof") else content for name, content in files.items()}


def bundle(endpoint, *arguments):
    return unpacked(etcdctl(endpoint, "doctor", "--observe=1s", "--bundle=-", *arguments).stdout)


def files_of(member, files):
    return {path.split("/")[1] for path in files if f"-{member.name}/" in path}


def test_a_bundle_of_a_mixed_cluster_has_everything_but_the_secrets(clusters, tmp_path):
    # Every request is slow, so the timeline's details name its key.
    flags = ["--enable-pprof", "--bcrypt-cost=4"]
    cluster = clusters("ours", "ours", "3.5.16", flags=flags, kind_flags={"ours": ["--warning-unary-request-duration=1ns"]}, token="planted-token")
    ours, _, upstream = cluster.members
    for user in ("root", "planted-user"):
        ours.call("UserAdd", name=user, password="planted-password")
        ours.call("UserGrantRole", user=user, role="root")
    ours.put(b"planted-key", b"planted-value")
    ours.call("AuthEnable")
    token = ours.call("Authenticate", name="planted-user", password="planted-password").token
    ours.call("Put", key=b"planted-key", value=b"planted-value", metadata=[("token", token)])
    identity = Authority(tmp_path).issue("planted-user")
    login = ["--user=planted-user:planted-password", "--command-timeout=20s", f"--cert={identity.certificate}", f"--key={identity.key}"]

    done = etcdctl(ours.endpoint, *login, "doctor", "--observe=1s", "--bundle", tmp_path / "bundle.tar.gz")
    files = unpacked((tmp_path / "bundle.tar.gz").read_bytes())
    assert files_of(ours, files) == OF_EVERY_MEMBER | PROFILES | {"timeline.json"}
    assert files_of(upstream, files) == OF_EVERY_MEMBER | PROFILES
    assert len(json.loads(files["findings.json"])["members"]) == 3
    for text in (done.stdout, files["README.txt"]):
        assert b"Key names or prefixes: none\nUser names: none\n" in text
        assert b"timeline.json: upstream members keep no timeline" in text
    secrets = [b"planted", token.split(".")[0].encode(), identity.key.read_bytes().splitlines()[1]]
    assert not [(name, secret) for name, content in files.items() for secret in secrets if secret in content]


def test_a_bundle_needs_no_quorum_and_lists_what_is_missing(three):
    survivor, *lost = three.members
    for member in lost:
        member.kill()
    files = bundle(survivor.endpoint)
    assert files_of(survivor, files) == OF_EVERY_MEMBER | {"timeline.json"}
    missing = files["README.txt"].decode().split("Not collected:")[1]
    assert all(f"-{member.name}/status.json" in missing for member in lost)
    assert "--enable-pprof" in missing


def test_root_gets_the_member_list_without_a_quorum(clusters):
    survivor, lost = clusters("ours", "ours", flags=["--bcrypt-cost=4"]).members
    survivor.call("UserAdd", name="root", password="planted-password")
    survivor.call("UserGrantRole", user="root", role="root")
    survivor.call("AuthEnable")
    lost.kill()
    files = bundle(survivor.endpoint, "--user=root:planted-password")
    assert [name for name, content in files.items() if name.endswith("state.json") and lost.peer_url.encode() in content]
    assert not [name for name, content in files.items() if b"planted" in content]


def test_pages_come_from_a_members_separate_http_port(stopped):
    pages = f"http://127.0.0.1:{free_port()}"
    stopped.flags += ["--listen-client-http-urls", pages]
    assert files_of(stopped, bundle(f"{stopped.start().endpoint},{pages}")) == OF_EVERY_MEMBER | {"timeline.json"}


@pytest.mark.parametrize("fault", ["slow", "lost"])
def test_the_separate_http_port_is_used_although_its_first_metrics_are_slow_or_lost(stopped, fault):
    port, faults = free_port(), [fault]
    stopped.flags += ["--listen-client-http-urls", f"http://127.0.0.1:{port}"]

    def disturb(answer):
        if faults and b"# HELP" in answer:
            if faults.pop() == "lost":
                raise ConnectionResetError
            # The page takes longer than the observation.
            time.sleep(2.5)
        return answer

    with contextlib.closing(Relay(port)) as relay:
        relay.rewrite = disturb
        files = bundle(f"{stopped.start().endpoint},{relay.address}", "--command-timeout=20s")
    assert not faults
    assert files_of(stopped, files) == OF_EVERY_MEMBER | {"timeline.json"}
    assert b"no metrics" not in files["findings.json"]


def test_only_a_port_without_pages_is_said_to_have_none(clusters):
    def lose_metrics(answer):
        if b"# HELP" in answer:
            raise ConnectionResetError
        return answer

    (separate,), (member,) = (clusters("ours", start=False).members for _ in range(2))
    separate.flags += ["--listen-client-http-urls", f"http://127.0.0.1:{free_port()}"]
    assert b"serves no HTTP pages" in bundle(separate.cluster.start().any().endpoint)["README.txt"]
    with contextlib.closing(Relay(int(member.address.rpartition(":")[2]))) as relay:
        relay.rewrite = lose_metrics
        member.flags += ["--advertise-client-urls", f"http://{relay.address}"]
        member.cluster.start()
        notes = bundle(relay.address)["README.txt"]
    assert b"--enable-pprof" in notes and b"serves no HTTP pages" not in notes


def test_a_load_balancer_before_the_http_ports_is_not_taken_for_a_member(clusters):
    cluster = clusters("ours", "ours", "ours", start=False)
    pages = [f"127.0.0.1:{free_port()}" for _ in cluster.members]
    for member, address in zip(cluster.members, pages, strict=True):
        member.flags += ["--listen-client-http-urls", f"http://{address}"]
    cluster.start()
    with Proxy("official gateway", pages) as balancer:
        files = bundle(",".join([balancer.start().address, cluster.any().address, *pages]), "--command-timeout=20s")
    for member in cluster.members:
        samples = [content for path, content in files.items() if f"-{member.name}/metrics-" in path]
        assert len(samples) == 2 and all(b'etcd_server_id{server_id="%x"}' % member.id in sample for sample in samples)


def test_a_bundle_says_which_files_have_key_prefixes(member):
    etcdctl(member.endpoint, "quota", "set", "/tenant/", "--keys=10")
    files = bundle(member.endpoint)
    with_prefix = sorted(name for name, content in files.items() if b"/tenant/" in content)
    assert with_prefix
    assert f"Key names or prefixes: in {', '.join(with_prefix)}\n" in files["README.txt"].decode()


@pytest.mark.parametrize(("name", "code", "text"), [("missing/b.tar.gz", 1, b"missing"), (".", 1, b"directory"), ("b.tar.gz", 2, b"no endpoint")])
def test_a_bundle_that_fails_leaves_no_file(tmp_path, name, code, text):
    done = etcdctl(f"127.0.0.1:{free_port()}", "--command-timeout=300ms", "doctor", "--bundle", tmp_path / name, code=code)
    assert text in done.stderr
    assert not list(tmp_path.iterdir())
