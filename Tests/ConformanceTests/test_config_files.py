"""Configuration files as people and programs write them: the official etcd and ours start on the same file, and do the same."""

import json
import random
import re
import subprocess

import pytest

from etcdtest import paths
from etcdtest.pair import SEED, http
from etcdtest.rpc import Client
from etcdtest.server import Server
from etcdtest.waiting import PATIENCE, until

# Short times, so that a member elects itself at once.
ADDRESSES = """data-dir: data
listen-client-urls: CLIENT
listen-peer-urls: PEER
initial-advertise-peer-urls: PEER
heartbeat-interval: 10
election-timeout: 100
"""

FORMS = {
    "no advertise-client-urls": "name: one",
    "alias": "x: &a one\nname: *a\ny: &k advertise-client-urls\n*k : CLIENT",
    "merges": "a: &a {name: a, quota-backend-bytes: 70000000}\nb: &b {name: b, enable-grpc-gateway: no}\n<<: [*a, *b]\nquota-backend-bytes: 80000000",
    "merge after the key": "name: early\n<<: {name: merged}",
    "folded": "name: one\ninitial-cluster: >\n  one=PEER\nadvertise-client-urls: >\n  CLIENT,\n  http://b.test:1",
    "repeated": "name: a\nname: b\nquota-backend-bytes: 70000000\nquota-backend-bytes:",
    "repeated group": "name: a\nclient-transport-security: {client-cert-file: none}\nclient-transport-security: {auto-tls: off}",
    "letter case": "Name: b\nNAME: c\nQuota-Backend-Bytes: 70000000\nSocket-Options: {Reuse-Port: on}",
    "null beside another letter case": "name:\nName: b",
    "closing dashes": "name: one\n---",
    "further documents": "name: one\n---\nname: two\n...\n[ : }",
    "tags": "name: !!str 010\nquota-backend-bytes: !!int '70000000'\nenable-grpc-gateway: !!bool 'no'\nlog-level: !own info",
    "binary": "name: !!binary b25l",
    "empty": "name: a\nlog-outputs: []\n" + "".join(f"{key}: ''\n" for key in (
        "auto-compaction-mode", "auto-compaction-retention", "initial-cluster-state", "advertise-client-urls", "listen-metrics-urls", "cors",
        "host-whitelist", "metrics", "proxy", "discovery", "discovery-fallback", "wal-dir", "log-level", "tls-min-version", "v2-deprecation")),
    "null": "name: ~\ninitial-cluster: default=PEER\nsnapshot-count: null\npre-vote:\npeer-transport-security:\nlog-outputs: [null]\ncipher-suites:",
    "keys that etcd does not have": "name: a\nversion: 3\ndebug: 5\n1: 2\nlog-package-levels: {a: b}\nforeign: [{a: b}]",
    "zero years": "name: a\nself-signed-cert-validity: 0\npeer-transport-security: {auto-tls: true}",
    "the default cluster under another name": "name: one\ninitial-cluster: default=http://localhost:2380",
    "as k3s writes it": (
        "name: node-1a2b\nadvertise-client-urls: CLIENT\nexperimental-initial-corrupt-check: true\nfeature-gates: InitialCorruptCheck=true\n"
        "experimental-watch-progress-notify-interval: 5000000000\nwatch-progress-notify-interval: 5e9\nlog-outputs:\n- stderr\nlogger: zap\n"
        "socket-options:\n  reuse-address: true\n  reuse-port: true\nsnapshot-count: 10000\nquota-backend-bytes: 8.589934592e+09"),
}


def run(*command, **options) -> subprocess.CompletedProcess:
    return subprocess.run(command, capture_output=True, text=True, timeout=PATIENCE, check=False, **options)


def member(program, text: str, encode=str.encode) -> Server:
    server = Server(program, security=False, environment={"ETCD_CONFIG_FILE": "etcd.yml", "ETCD_SNAPSHOT_COUNT": "not read"})
    (server.directory / "etcd.yml").write_bytes(encode(text.replace("CLIENT", server.endpoint).replace("PEER", server.peer_url)))
    server.arguments = lambda: [str(program)]
    return server


def behaviour(program, text: str, encode) -> dict:
    with member(program, text, encode) as server:
        client = Client(server.start().address)
        me = until(lambda: [found for found in client.call("MemberList").members if found.clientURLs], "the member has published itself")[0]
        client.close()
        quota = re.search(r"^etcd_server_quota_backend_bytes (\S+)", http(server.endpoint + "/metrics")[2], re.MULTILINE)
        return {
            "name": me.name, "clients": sorted(url.replace(server.endpoint, "CLIENT") for url in me.clientURLs), "quota": float(quota[1]),
            "gateway": http(server.endpoint + "/v3/kv/range", "POST", b'{"key":"YQ=="}')[0]}


def alike(text: str, encode=str.encode) -> None:
    assert behaviour(paths.OURS, text, encode) == behaviour(paths.REFERENCE, text, encode), f"SEED={SEED}\n{text}"


@pytest.mark.parametrize("form", FORMS)
def test_a_form_means_the_same(form):
    alike(ADDRESSES + FORMS[form] + "\n")


@pytest.mark.parametrize("encoding", ["utf-8-sig", "utf-16-le", "utf-16-be"])
def test_a_file_of_windows_means_the_same(encoding):
    mark = "" if encoding == "utf-8-sig" else "\ufeff"
    alike(ADDRESSES + FORMS["folded"] + "\n# Zürich\n", lambda text: (mark + text.replace("\n", "\r\n")).encode(encoding))


def test_json_means_the_same():
    settings = {key: int(value) if value.isdigit() else value for key, value in (line.split(": ") for line in ADDRESSES.splitlines())}
    alike(json.dumps(settings | {"name": "j", "quota-backend-bytes": 7e8, "enable-grpc-gateway": False, "cors": None}, indent="\t"))


@pytest.mark.parametrize("number", range(8))
def test_random_spellings_mean_the_same(number):
    choose = random.Random(SEED + number)
    quota = choose.randrange(1 << 26, 1 << 33)
    numbers = [f"{quota:_}", f"{quota:#x}", f"0{quota:o}", f"{quota:#o}", f"{quota:#b}", f"+{quota}", f"{quota}.0", f"{quota:.12e}", f"{quota}e0"]
    word = choose.choice(["y", "yes", "on", "true", "n", "no", "off", "false"])
    values = {
        "quota-backend-bytes": numbers, "enable-grpc-gateway": [word, word.upper(), word.title()],
        "name": ["one", "'1.50'", '"o\\x6ee"', ">-\n  one", "2001-01-01", "one # the first"]}
    keys = [*values, *choose.sample(list(values), 2)]
    lines = [f"{choose.choice([key, key.upper(), key.title()])}: {choose.choice(values[key])}\n" for key in keys]
    choose.shuffle(lines)
    alike(ADDRESSES + "".join(lines))


def test_an_empty_kind_of_token_accepts_no_password():
    for program in (paths.REFERENCE, paths.OURS):
        with member(program, ADDRESSES + "name: a\nauth-token: ''\nbcrypt-cost: 4\n") as server:
            server.start()
            for command in ("user add root:secret", "user grant-role root root", "auth enable", "--user root:secret get a"):
                done = run(paths.ETCDCTL, "--endpoints", server.endpoint, *command.split())
                assert (done.returncode == 0) == ("--user" not in command), done
            assert "authentication failed" in done.stderr


def test_the_settings_of_the_first_start_do_not_matter_later():
    for program in (paths.REFERENCE, paths.OURS):
        with Server(program, security=False, flags=["--heartbeat-interval=10", "--election-timeout=100"]) as server:
            server.start().stop()
            for flags in (["--initial-cluster=default="], [f"--discovery={server.endpoint}/token", "--initial-cluster-state=existing"]):
                server.founding_flags = flags.copy
                server.start().stop()


@pytest.mark.system
def test_a_member_that_listens_everywhere_advertises_the_address_of_the_default_route():
    network = ("ip link set lo up && ip link add v0 type veth peer name v1 && ip address add 10.9.0.2/24 dev v0 && ip link set v0 up && "
               'ip link set v1 up && ip route add default via 10.9.0.1 && exec "$@"')
    text = "name: one\nlisten-client-urls: http://0.0.0.0:12379\nlisten-peer-urls: http://0.0.0.0:12380\n"
    for program in (paths.REFERENCE, paths.OURS):
        with member(program, text) as server:
            server.arguments = ["unshare", "--net", "sh", "-c", network, "-", str(program)].copy
            server.spawn()
            until(lambda server=server: server.ready_text in server.log() or not server.running(), server.log_tail)
            assert server.running(), server.log_tail()
            ask = ["nsenter", f"--net=/proc/{server.process.pid}/ns/net", paths.ETCDCTL, "--endpoints=127.0.0.1:12379", "member", "list"]
            listed = until(lambda ask=ask: re.search(r"one, (\S+), (http\S+),", run(*ask).stdout), "the member has published itself")
            assert listed.groups() == ("http://10.9.0.2:12380", "http://10.9.0.2:12379")


def test_a_file_may_be_a_pipe(tmp_path):
    done = run(paths.OURS, "--config-file=/dev/stdin", input="max-wals: many", cwd=tmp_path)
    assert done.returncode != 0 and '"many" for max-wals' in done.stderr, done


@pytest.mark.parametrize("cors", ["*", "http://page.test:80"])
def test_cors_counts_for_the_v2_api(cors):
    answers = []
    for program in (paths.REFERENCE, paths.OURS):
        with Server(program, security=False, flags=["--enable-v2", "--cors", cors, "--heartbeat-interval=10", "--election-timeout=100"]) as server:
            server.start()
            found = []
            for method, path in [
                ("OPTIONS", "keys/a"), ("PUT", "keys/a?value=1"), ("POST", "keys/d?value=1"), ("GET", "keys/a"), ("GET", "keys/none"),
                ("GET", "keys/a?wait=true&waitIndex=1"), ("DELETE", "keys/a"), ("GET", "members"), ("GET", "stats/self"),
            ]:
                status, headers, _ = http(f"{server.endpoint}/v2/{path}", method, headers={"Origin": "http://page.test:80"})
                found.append((method, path, status, {name: value for name, value in headers.items() if name.startswith("Access-Control")}))
                assert headers["Access-Control-Allow-Origin"] == cors
            answers.append(found)
    assert answers[0] == answers[1]
