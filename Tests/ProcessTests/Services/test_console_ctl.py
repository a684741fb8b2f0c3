"""`etcdctl ui`: the console on loopback, for clusters of our members and of etcd's, and for snapshot files."""

import base64
import contextlib
import hashlib
import json
import re
import signal
import socket
import subprocess

import grpc
import pytest

from console_ctl import LEASE, PATIENT, Console, b64, console_of, filled_member, refusal, saved
from etcdtest.browser import browser, chromium, expect  # noqa: F401
from etcdtest.certificates import Authority, Security
from etcdtest.cluster import Cluster
from etcdtest.pair import http
from etcdtest.rpc import Client, kv
from etcdtest.server import free_port
from etcdtest.waiting import PATIENCE, until


@pytest.fixture(scope="module")
def ours():
    with filled_member("ours") as member:
        assert http(member.endpoint + "/v2/keys/old/color?value=blue", "PUT")[0] == 201
        yield member


@pytest.fixture(scope="module")
def authority():
    made = Authority()
    yield made
    made.close()


@pytest.fixture(scope="module")
def official(authority):
    """As in Kubernetes: a Go member that wants client certificates, and does not use its users."""
    client = authority.issue("kube-etcd-healthcheck-client")
    with filled_member("3.5.16", secure=lambda name: Security(authority, authority.issue(name), client)) as member:
        yield member


@pytest.fixture(scope="module")
def of_ours(ours):
    with console_of(ours) as console:
        yield console


@pytest.fixture(scope="module")
def of_official(official):
    with console_of(official) as console:
        yield console


# The port


def test_a_secret_works_once_and_ctrl_c_ends_the_console(ours):
    with console_of(ours) as console:
        [first] = console.addresses()
        assert first.startswith("http://127.0.0.1:")
        stranger = {"X-Etcd-Console": "1"}
        assert json.loads(http(console.url + "/ui/api/about", headers=stranger)[2]) == {"served_by": "etcdctl", "needs_secret": True}
        for header in ("1", first.split("#secret=")[1]):
            for method, path in (("POST", "v3/kv/range"), ("GET", "cluster"), ("GET", "v2/keys/old")):
                assert http(f"{console.url}/ui/api/{path}", method, None, {"X-Etcd-Console": header})[0] in (401, 403)
        assert console.exchange(first + "0")[0] in (401, 403)
        assert console.ask("about")[1]["needs_secret"] is False
        assert console.exchange(first)[0] in (401, 403)
        second = until(lambda: console.addresses()[1], console.text)
        assert second != first and console.exchange(second)[0] == 200
        with console.stream("watch", create_request={"key": b64("plain")}) as watch:
            assert json.loads(watch.readline())["result"]["created"]
            console.process.send_signal(signal.SIGINT)
            assert console.process.wait(PATIENCE) == 0


def test_nothing_but_the_console_is_served(of_ours):
    assert http(of_ours.url + "/ui/")[0] == 200
    for method, path in [
        ("POST", "/v3/kv/range"), ("POST", "/v3beta/kv/range"), ("GET", "/v2/keys/old/color"), ("GET", "/metrics"), ("GET", "/health"),
        ("GET", "/version"), ("GET", "/debug/watches"), ("POST", "/etcdserverpb.KV/Range"), ("GET", "/ui/../v2/keys/old/color"),
    ]:
        assert http(of_ours.url + path, method, None, of_ours.headers())[0] == 404, path
    for path in ("v2/members", "v2/keys/../members", "v2/keys/%2e%2e/members"):
        assert "peerURLs" not in http(f"{of_ours.url}/ui/api/{path}", headers=of_ours.headers())[2]
    with contextlib.closing(Client(of_ours.url.removeprefix("http://"))) as client:
        for path in ("/etcdserverpb.KV/Range", "/ui/api/v3/kv/range"):
            with pytest.raises(grpc.RpcError) as refused:
                client.raw(path, kv.RangeRequest(key=b"plain").SerializeToString())
            assert refused.value.code() != grpc.StatusCode.DEADLINE_EXCEEDED


def test_a_forwarded_port_may_differ_but_the_host_is_loopback(of_ours):
    def status(host):
        return http(of_ours.url + "/ui/api/v3/maintenance/status", "POST", b"{}", of_ours.headers() | {"Host": host, "Origin": "http://" + host})[0]

    assert status("localhost:1234") == status("127.0.0.1:1234") == 200
    assert status("console.example:1234") in (403, 421)


def test_it_listens_where_it_is_told_to_on_loopback(ours):
    port = free_port()
    with console_of(ours, f"--listen=localhost:{port}") as console:
        assert console.url == f"http://127.0.0.1:{port}"
        assert "choose another --listen" in refusal("--endpoints", ours.endpoint, f"--listen=127.0.0.1:{port}", status=1)
    for address in ("0.0.0.0:8080", ":8080", "[::]:8080", "console.example:80"):
        text = refusal("--endpoints", ours.endpoint, "--listen", address, status=128)
        assert address in text and "ssh -L" in text
    assert "127.0.0.1:8080" in refusal("--endpoints", ours.endpoint, "--listen", "127.0.0.1:99999", status=128)


# Clusters


def test_endpoints_that_cannot_be_reached_are_named(official, authority):
    with socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        endpoint = f"127.0.0.1:{closed.getsockname()[1]}"
        text = refusal("--endpoints", endpoint, "--command-timeout=300ms", status=2)
    assert f"no member can be reached at {endpoint}" in text
    assert "--cert" in refusal("--endpoints", official.endpoint, "--command-timeout=500ms", f"--cacert={authority.certificate}", status=2)


@pytest.mark.parametrize("kind", ["ours", "3.5.16"])
def test_it_starts_without_a_quorum(kind):
    with Cluster([kind, kind]) as cluster:
        left, stopped = cluster.start().members
        stopped.kill()
        until(lambda: left.call("Status").leader == 0, "the loss of the leader")
        with console_of(left, "--user=root:root") as console:
            assert "could not be checked" in console.text()
            assert until(lambda: len(console.ask("cluster")[1]["members"]) == 2, "the members")
            assert console.ask("cluster")[1]["has_quorum"] is False


@pytest.mark.parametrize("fields", [
    {}, {"prefix": b64("/registry/"), "order": "KEYS"}, {"prefix": b64("/"), "depth": "2", "revision": "3"}, {"prefix": b64("/none")},
    {"prefix": b64("/registry/pods/"), "order": "NAME", "limit": "7", "after": {"name": b64("/registry/pods/100")}},
    {"revision": "2"}, {"revision": "1000"}, {"limit": "-1"},
])
def test_go_members_have_the_same_children_as_ours(of_ours, of_official, fields):
    assert of_official.content("usage/children", fields) == of_ours.content("usage/children", fields)


def test_go_members_with_client_certificates_are_searched_watched_and_written(of_ours, of_official, official):
    about = of_official.ask("about")[1]
    assert (about["served_by"], about["user"], about["has_v2"], about["read_only"]) == ("etcdctl", "", False, False)
    assert [match["key"] for match in of_official.search("needle", ignore_case=True)] == [b64("/registry/pods/299")]
    assert of_official.search("nodes 1", limit="50") == of_ours.search("nodes 1") != []
    assert of_official.ask("cluster")[1]["members"][0]["name"] == official.name
    assert of_official.call("lease/grant", TTL="3600", ID="7")["ID"] == "7"
    of_official.call("lease/revoke", ID="7")
    with of_official.stream("maintenance/snapshot") as download:
        content = b"".join(base64.b64decode(json.loads(line)["result"]["blob"]) for line in download)
    assert hashlib.sha256(content[:-32]).digest() == content[-32:]


def test_go_members_are_not_asked_for_fragments():
    with Cluster(["3.5.16"]) as cluster:
        member = cluster.start().members[0]
        for key in (b"a", b"b", b"c"):
            member.put(key, b"v" * 1_000_000)
        with console_of(member) as console:
            with console.stream("watch", create_request={"key": b64("a"), "range_end": b64("z"), "prev_kv": True, "fragment": True}) as watch:
                assert json.loads(watch.readline())["result"]["created"]
                console.call("kv/deleterange", key=b64("a"), range_end=b64("z"))
                assert len(json.loads(watch.readline())["result"]["events"]) == 3


def test_reading_go_members_leaves_no_threads_and_descriptors(official):
    with console_of(official) as console:
        console.call("maintenance/status")
        threads, descriptors = console.count("task"), console.count("fd")
        for _ in range(10):
            assert console.children("/registry/") == {b"/registry/nodes/": 300, b"/registry/pods/": 300}
        until(lambda: console.count("task") <= threads and console.count("fd") <= descriptors, "their end")


def test_the_reading_of_a_go_member_ends_when_the_browser_leaves():
    def ranges():
        text = http(member.endpoint + "/metrics")[2]
        return float(re.search(r"^etcd_mvcc_range_total (\S+)", text, re.M)[1])

    with filled_member("3.5.16") as member, console_of(member) as console:
        headers, threads, first = console.headers(), console.count("task"), ranges()
        console.children("/")
        whole = ranges() - first
        until(lambda: console.count("task") == threads, "the end of the first reading")

        def left_early():
            """The member is frozen while the browser leaves. False if the reading was over before that."""
            before = ranges()
            with socket.create_connection(("127.0.0.1", int(console.url.rsplit(":", 1)[1]))) as browser:
                browser.sendall(
                    f"POST /ui/api/v3/usage/children HTTP/1.1\r\nHost: localhost\r\nX-Etcd-Console: {headers['X-Etcd-Console']}\r\n"
                    "Content-Length: 2\r\n\r\n{}".encode())
                until(lambda: console.count("task") > threads or ranges() > before, "the reading", pause=0)
                member.freeze()
            console.ask("about")
            member.resume()
            until(lambda: console.count("task") == threads, "the end of the reading")
            return ranges() - before < whole

        until(left_early, "a reading that is given up")


def test_v2_keys_pass_through(of_ours):
    assert of_ours.ask("about")[1]["has_v2"] is True
    form = of_ours.headers() | {"Content-Type": "application/x-www-form-urlencoded"}
    assert http(of_ours.url + "/ui/api/v2/keys/new%20key", "PUT", b"value=a%26b", form)[0] == 201
    assert of_ours.ask("v2/keys/new%20key")[1]["node"]["value"] == "a&b"
    assert of_ours.ask("v2/keys/missing")[1]["errorCode"] == 100


def test_read_only_lets_no_write_pass(ours):
    revision = ours.revision
    with console_of(ours, "--read-only") as console:
        assert console.ask("about")[1]["read_only"] is True
        assert console.call("kv/range", key=b64("plain"))["count"] == "1"
        put = {"key": b64("plain"), "value": b64("new")}
        assert console.code("kv/put", **put) == console.code("kv/txn", success=[{"request_put": put}]) == console.code("lease/revoke", ID=LEASE) == 7
        assert console.ask("leader", {"target": str(ours.id)})[0] == 403
        assert http(console.url + "/ui/api/v2/keys/old/color", "DELETE", None, console.headers())[0] == 403
    assert ours.revision == revision


@pytest.mark.parametrize("kind", ["ours", "3.5.16"])
def test_users(kind):
    with filled_member(kind) as member:
        member.call("AuthEnable")
        assert "the password of \"alice\" is wrong" in refusal("--endpoints", member.endpoint, *PATIENT, "--user=alice:wrong", status=2)

        def lose_tokens():
            """A change of the password ends the user's tokens, as their time does."""
            root = [("token", member.call("Authenticate", name="root", password="root").token)]
            for password in ("another", "alice"):
                member.call("UserChangePassword", name="alice", password=password, metadata=root)

        key = b64("/registry/pods/001")
        with console_of(member, "--user=alice:alice") as console:
            assert console.ask("about")[1]["user"] == "alice"
            assert console.code("kv/range", key=b64("plain")) == 7
            lose_tokens()
            assert console.children("/registry/") == {b"/registry/pods/": 300}
            lose_tokens()
            assert console.call("kv/range", key=key)["count"] == "1"
            lose_tokens()
            with console.stream("watch", create_request={"key": key, "start_revision": "3"}) as watch:
                assert not json.loads(watch.readline())["result"].get("canceled")
                assert json.loads(watch.readline())["result"]["events"][0]["kv"]["key"] == key

        with console_of(member) as console:
            assert console.ask("about")[1]["user"] == ""
            assert "user name is empty" in console.ask("v3/kv/range", {"key": key})[1]["message"]
            token = console.call("auth/authenticate", name="alice", password="alice")["token"]
            assert console.children("/registry/", token) == {b"/registry/pods/": 300}
            assert console.code("kv/range", key=key) != 0
            lose_tokens()
            assert console.code("kv/range", token, key=key) == 16


def test_the_name_in_a_certificate_is_the_user(authority):
    root, alice = authority.issue("root"), authority.issue("alice")
    with filled_member("3.5.16", secure=lambda name: Security(authority, authority.issue(name, file="with-users"), root)) as member:
        member.call("AuthEnable")
        with Console("--endpoints", member.endpoint, variables=Security(authority, alice, alice).variables) as console:
            assert console.ask("about")[1]["user"] == "alice"
            assert console.children("/registry/") == {b"/registry/pods/": 300}
        # With --user, root's certificate only opens the connection.
        with console_of(member, "--user=alice:alice") as console:
            assert console.code("kv/range", key=b64("plain")) == 7


# Snapshots

EVERYTHING = {"key": b64("\0"), "range_end": b64("\0")}
QUESTIONS = [
    ("kv/range", EVERYTHING), ("kv/range", EVERYTHING | {"revision": "3", "limit": "5", "keys_only": True}),
    ("kv/range", EVERYTHING | {"count_only": True}), ("kv/range", {"key": b64("/gone"), "revision": "5"}), ("kv/range", {"key": b64("/gone")}),
    ("kv/range", {"key": b64("z"), "range_end": b64("a")}), ("kv/range", EVERYTHING | {"min_mod_revision": "5", "max_create_revision": "5"}),
    ("kv/range", EVERYTHING | {"sort_order": "DESCEND", "limit": "3"}),
    ("kv/range", {"key": b64("/lock/"), "range_end": b64("/lock0"), "sort_target": "CREATE"}),
    ("kv/range", EVERYTHING | {"sort_target": "MOD", "sort_order": "DESCEND", "limit": "2"}),
    ("kv/range", EVERYTHING | {"sort_target": "VALUE", "sort_order": "DESCEND", "limit": "2"}),
    ("kv/range", EVERYTHING | {"revision": "2"}), ("kv/range", EVERYTHING | {"revision": "1000"}), ("kv/range", {}),
    ("usage/children", {"prefix": b64("/")}), ("usage/children", {"prefix": b64("/"), "revision": "3", "depth": "2", "limit": "2"}),
    ("usage/children", {"limit": "-1"}), ("usage/search", {}), ("lease/leases", {}), ("lease/timetolive", {"ID": "5"}),
    ("auth/user/list", {}), ("auth/user/get", {"name": "alice"}), ("auth/user/get", {"name": "nobody"}),
    ("auth/role/list", {}), ("auth/role/get", {"role": "reader"}), ("auth/role/get", {"role": "none"}),
]


@pytest.mark.parametrize("kind", ["ours", "official"])
def test_a_snapshot_answers_as_its_member_does_and_stays_as_it_is(kind, request, tmp_path):
    member, live = request.getfixturevalue(kind), request.getfixturevalue("of_" + kind)
    path = saved(member, tmp_path)
    before = (path.read_bytes(), path.stat().st_mtime_ns)
    with Console("--snapshot", path, variables={"TMPDIR": str(tmp_path)}) as console:
        about = console.ask("about")[1]
        assert (about["served_by"], about["name"], about["read_only"], about["has_v2"]) == ("snapshot", str(path), True, kind == "ours")
        for call, fields in QUESTIONS:
            assert console.content(call, fields) == live.content(call, fields), (call, fields)
        assert console.search("S 1", ignore_case=True, limit="40") == live.search("S 1", ignore_case=True) != []
        [listed] = console.call("cluster/member/list")["members"]
        assert (listed["ID"], listed["name"], listed["peerURLs"]) == (str(member.id), member.name, [member.peer_url])
        lease = console.call("lease/timetolive", ID=str(LEASE), keys=True)
        assert (lease["ID"], lease["grantedTTL"], lease["keys"]) == (str(LEASE), "3600", [b64("/lock/a"), b64("/lock/b")])
        status = console.call("maintenance/status")
        assert (status["header"]["revision"], status["dbSize"]) == (str(member.revision), str(len(before[0])))
        assert console.code("kv/put", key=b64("plain")) == 7
        assert console.ask("cluster")[1]["code"] == 12
        if kind == "ours":
            assert console.ask("v2/keys/old?recursive=true")[1] == live.ask("v2/keys/old?recursive=true")[1]
            assert console.ask("v2/keys/missing")[1]["cause"] == "/missing"
    assert list(tmp_path.iterdir()) == [path] and (path.read_bytes(), path.stat().st_mtime_ns) == before


@pytest.mark.parametrize("kind", ["ours", "3.5.16"])
def test_a_stopped_member_with_users_is_shown_without_a_login(kind):
    with filled_member(kind) as member:
        member.call("AuthEnable")
        [directory] = [found.parent for found in member.directory.glob("**/member")]
        assert "a member runs on" in refusal("--snapshot", directory, status=1)
        member.stop()
        with Console("--snapshot", directory) as console:
            assert console.call("auth/status")["enabled"] is True
            assert console.call("auth/user/list")["users"] == ["alice", "root"]
            assert console.children("/registry/") == {b"/registry/nodes/": 300, b"/registry/pods/": 300}


def test_an_encrypted_backup_leaves_no_plain_copy(ours, tmp_path):
    plain, identity, backup = saved(ours, tmp_path), tmp_path / "identity", tmp_path / "backup"
    for command in (["age-keygen", "-o", identity], ["age", "-e", "-i", identity, "-o", backup, plain]):
        subprocess.run(command, check=True, capture_output=True, timeout=PATIENCE)
    plain.unlink()
    assert "--identity" in refusal("--snapshot", backup, status=1)
    with Console("--snapshot", backup, "--identity", identity, variables={"TMPDIR": str(tmp_path)}) as console:
        assert console.call("kv/range", key=b64("/registry/pods/000"))["kvs"][0]["value"] == b64("changed")
        assert sorted(tmp_path.iterdir()) == [backup, identity]
        console.process.send_signal(signal.SIGINT)
        assert console.process.wait(PATIENCE) == 0


def test_files_that_are_no_whole_snapshots_are_refused(ours, tmp_path):
    whole = saved(ours, tmp_path).read_bytes()
    for name, content, reason in [
        ("empty", b"", "is empty"), ("text", b"no database\n" * 1000, ""), ("cut", whole[:len(whole) // 2], "cut off"),
        ("changed", whole.replace(b"Needle", b"Noodle"), "is damaged"), ("missing", None, "no such file"),
    ]:
        path = tmp_path / name
        if content is not None:
            path.write_bytes(content)
        text = refusal("--snapshot", path, status=1)
        assert str(path) in text and reason in text
    assert "--endpoints" in refusal("--snapshot", tmp_path / "ours.db", "--endpoints", ours.endpoint, status=128)
    assert "--snapshot" in refusal("--snapshot=", "--endpoints", ours.endpoint, status=128)
    assert "--snapshot" in refusal("--identity=key.txt", "--endpoints", ours.endpoint, status=128)


# In a browser


def test_a_cluster_of_go_members_in_a_browser(browser, authority):  # noqa: F811
    client = authority.issue("browser")
    with filled_member("3.5.16", secure=lambda name: Security(authority, authority.issue(name, file="for-browser"), client)) as member:
        with console_of(member) as console:
            page = browser.open(console.addresses()[0])
            expect(page.get_by_text("The cluster is healthy").first).to_be_visible()
            assert "secret" not in page.url
            page.goto(console.url + "/ui/#/keys?prefix=/registry/")
            expect(page.get_by_role("treeitem", name="pods/ 300")).to_be_visible()
            member.put(b"/registry/services/new")
            expect(page.get_by_text("services/").first).to_be_visible()
            page.goto(console.url + "/ui/#/load?tab=traffic")
            expect(page.get_by_text("do not count their traffic")).to_be_visible()
            page.reload()
            page.get_by_label("Address or secret").fill(console.addresses()[-1])
            page.keyboard.press("Enter")
            expect(page.get_by_text("do not count their traffic")).to_be_visible()


def test_a_snapshot_in_a_browser(browser, ours, tmp_path):  # noqa: F811
    with Console("--snapshot", saved(ours, tmp_path)) as console:
        page = browser.open(console.addresses()[0])
        expect(page.get_by_text("This is a file, not a running cluster")).to_be_visible()
        page.goto(console.url + "/ui/#/keys?prefix=/registry/pods/&key=/registry/pods/000&tab=history")
        expect(page.get_by_text("From revision 3 to 8")).to_be_visible()
        expect(page.get_by_role("button", name="Edit")).to_have_count(0)
        page.goto(console.url + "/ui/#/keys?api=v2&prefix=/old/")
        expect(page.get_by_role("treeitem", name="color")).to_be_visible()
        page.goto(console.url + "/ui/#/leases")
        expect(page.get_by_role("row", name=f"{LEASE:x}")).to_contain_text("/lock/a")
        page.goto(console.url + "/ui/#/access")
        expect(page.get_by_role("row", name="alice")).to_contain_text("reader")
