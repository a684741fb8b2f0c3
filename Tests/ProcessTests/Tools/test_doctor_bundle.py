"""`etcdctl doctor --bundle`."""

import gzip
import io
import json
import subprocess
import tarfile

import pytest

from etcdtest import ctl, paths
from etcdtest.certificates import Authority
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
