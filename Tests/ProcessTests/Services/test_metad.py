"""etcd-metad answers as Tests/Contract/metad.md says, with each backend."""

import itertools
import json
import signal
import socket
import subprocess
import time

import pytest

from etcdtest import paths
from etcdtest.metad import JSON, YAML, Metad
from etcdtest.server import Server
from etcdtest.waiting import PATIENCE, throughout, until
from etcdtest.yaml_texts import LOOKALIKES

ONE, TWO, STRANGER = "127.0.0.11", "127.0.0.12", "127.0.0.99"
NODES = {"nodes": {"1": {"name": "one", "ip": "10.0.0.1"}, "2": {"name": "two", "ip": "10.0.0.2"}}, "secret": "s"}
EVERYTHING = [{"path": "/", "mode": 1}]
numbers = itertools.count()


@pytest.fixture(scope="module", params=["local", "ours", "official"])
def nodes(request):
    if request.param == "local":
        yield []
        return
    with Server(paths.OURS if request.param == "ours" else paths.REFERENCE) as server:
        yield [server.start().endpoint]


def filled(metad: Metad) -> Metad:
    metad.loaded().write("PUT", "/v1/data", NODES)
    metad.write("PUT", "/v1/mapping", {ONE: {"node": "/nodes/1"}, TWO: {"node": "/nodes/2", "links": {"peer": "/nodes/1/ip"}}})
    return metad


@pytest.fixture
def metad(nodes):
    """Each test has keys of its own in the shared member."""
    name = f"test{next(numbers)}"
    with Metad(*nodes, flags=["--prefix", name, "--group", name]) as service:
        yield filled(service)


@pytest.fixture
def local():
    with Metad() as service:
        yield filled(service)


# Reading

def test_a_client_reads_what_is_mapped_to_it(metad):
    assert metad.get(ONE, "/self").value == {"node": NODES["nodes"]["1"]}
    assert metad.get(TWO, "/self/").value == {"node": NODES["nodes"]["2"], "links": {"peer": "10.0.0.1"}}
    assert metad.get(TWO, "/self/node/name").value == "two"
    assert metad.get(TWO, "/self/links/peer").value == "10.0.0.1"
    assert metad.get(ONE, "/").value == {"nodes": {"1": NODES["nodes"]["1"]}, "self": {"node": NODES["nodes"]["1"]}}
    for client, path in ((ONE, "/nodes/2"), (ONE, "/secret"), (ONE, "/self/links"), (ONE, "/self/node/none"), (STRANGER, "/"), (STRANGER, "/self")):
        answer = metad.get(client, path)
        assert (answer.status, answer.version) == (404, metad.version), path
    metad.write("DELETE", "/v1/data/nodes/1")
    assert metad.get(ONE, "/self").value == {}


def test_the_deepest_rule_counts_and_a_name_comes_before_the_wildcard(metad):
    metad.write("PUT", "/v1/data/clusters", {name: {"env": {"key": "k"}, "name": name} for name in ("c1", "c2")})
    rules = [{"path": "/clusters", "mode": 1}, {"path": "/clusters/*/env", "mode": 0}, {"path": "/clusters/c1", "mode": 1}]
    metad.write("PUT", "/v1/rule", {ONE: [*rules, {"path": "/secret/below", "mode": 1}]})
    assert metad.get(ONE, "/").value == {"clusters": {"c1": {"env": {"key": "k"}, "name": "c1"}, "c2": {"name": "c2"}}, "self": {}}
    assert [metad.get(ONE, path).status for path in ("/clusters/c2/env", "/clusters/c2/env/key", "/self/node", "/secret")] == [404] * 4
    metad.write("DELETE", "/v1/rule")
    assert metad.manage("GET", f"/v1/rule?hosts={ONE},{TWO}").value == {ONE: [*rules, {"path": "/secret/below", "mode": 1}]}
    metad.write("DELETE", f"/v1/rule?hosts={ONE}")
    assert metad.get(ONE, "/self/node/name").value == "one"
    metad.write("PUT", f"/v1/mapping/{ONE}/star", "/nodes/*")
    assert metad.get(ONE, "/nodes/2").status == 404


def test_yaml_quotes_what_any_reader_could_take_for_another_type(local):
    names = set(LOOKALIKES) - {"."}
    local.write("POST", "/v1/data/nodes/1", {text: text for text in names})
    assert set(local.get(ONE, "/self/node", accept=YAML).body.decode().splitlines()) == {f'"{text}": "{text}"' for text in names}


def test_the_three_formats_are_those_of_the_original(local):
    data = {"a": {"b": "<1>"}, "a-b": "", "list": list(range(11))[::5], "n10": "yes", "n9": "two\nlines", "port": "12:30", "z": "a: b"}
    local.write("POST", "/v1/data/nodes/1", data)
    text = local.get(ONE, "/self/node", accept=None)
    assert text.body == b"/a-b\t\n/a/b\t<1>\n/list/0\t0\n/list/1\t5\n/list/2\t10\n/n10\tyes\n/n9\ttwo\nlines\n/port\t12:30\n/z\ta: b\n"
    assert local.get(ONE, "/self/node", accept=YAML).body == (
        b'a:\n  b: <1>\na-b: ""\nlist:\n  "0": "0"\n  "1": "5"\n  "2": "10"\nn9: |-\n  two\n  lines\nn10: "yes"\nport: "12:30"\nz: \'a: b\'\n')
    assert local.get(ONE, "/self/node/a").body == b'{"b":"\\u003c1\\u003e"}'
    assert local.get(ONE, "/self/node/list?pretty=1").body == b'{\n  "0": "0",\n  "1": "5",\n  "2": "10"\n}'
    assert [local.get(ONE, "/self/node/z", accept=kind).body for kind in ("*/*", JSON, YAML)] == [b"a: b", b'"a: b"', b"'a: b'\n"]
    assert text.headers["X-Metad-RequestID"].startswith("REQ-") and text.headers["X-Metad-Age"] == "0"


@pytest.mark.parametrize("accept, kind, missing", [
    ("text/html, */*;q=0.8", "text/plain", b"Not found\n"),
    ("application/yaml;q=0.5, application/*", JSON, b'{"code":404,"message":"Not found","type":"ERROR"}\n'),
    ("*/*, text/x-yaml", YAML, b"code: 404\nmessage: Not found\ntype: ERROR\n\n"),
])
def test_accept_chooses_the_format_also_of_errors(local, accept, kind, missing):
    assert local.get(ONE, "/self", accept=accept).headers["Content-Type"] == kind
    answer = local.get(ONE, "/none", accept=accept)
    assert (answer.status, answer.headers.get_content_type(), answer.body) == (404, kind, missing)


def test_http2_has_the_same_answer(local):
    command = ["curl", "-si", "--noproxy", "*", "--http2-prior-knowledge", "--interface", ONE, f"{local.endpoint}/self/node/name"]
    text = subprocess.run(command, capture_output=True, text=True, check=True, timeout=PATIENCE).stdout
    assert f"\nx-metad-version: {local.version}\n" in text and "\nx-metad-requestid: REQ-" in text and text.endswith("\n\none")


def test_other_methods_and_unclean_paths(local):
    assert [local.get(ONE, "/self", method=method).status for method in ("HEAD", "POST", "DELETE")] == [200, 404, 404]
    assert local.get(ONE, "/favicon.ico").body == b"404 page not found\n"
    for path, clean in (("//self//node/?pretty=1", "/self/node/?pretty=1"), ("/self/node/%2e%2e/%2e%2e/a%0d%0ab", "/a%0D%0Ab")):
        answer = local.get(ONE, path)
        assert (answer.status, answer.headers["Location"]) == (301, clean)


# The manage API

def test_put_merges_post_replaces_and_delete_takes_whole_names(metad):
    assert metad.manage("PUT", "/v1/data/nodes/1", {"zone": "a"}).body == b'{"code":200,"type":"OK"}'
    assert metad.get(ONE, "/self/node").value == {"name": "one", "ip": "10.0.0.1", "zone": "a"}
    assert metad.manage("POST", "/v1/data/nodes/1", {"name": {"first": "o"}}, accept=None).body == b"OK"
    assert metad.get(ONE, "/self/node").value == {"name": {"first": "o"}}
    metad.write("POST", "/v1/data/nodes/1", "leaf")
    assert metad.get(ONE, "/self/node").value == "leaf"
    metad.write("PUT", "/v1/data/nodes", {"1": {"hides": "it"}, "10": "x", "3": "y"})
    assert metad.get(ONE, "/self/node").value == {"hides": "it"}
    metad.write("DELETE", "/v1/data/nodes?subs=1,,3")
    assert set(metad.manage("GET", "/v1/data/nodes").value) == {"10", "2"}
    metad.write("DELETE", f"/v1/mapping/{TWO}?subs=node")
    assert metad.manage("GET", "/v1/mapping").value == {ONE: {"node": "/nodes/1"}, TWO: {"links": {"peer": "/nodes/1/ip"}}}
    for space in ("data", "mapping"):
        metad.write("DELETE", f"/v1/{space}")
        assert metad.manage("GET", f"/v1/{space}").value == {}


def test_every_value_is_stored_as_text(local):
    local.write("PUT", "/v1/data/v", '\ufeff[1.0, 1e3, -2.5e-3, 1e21, 12345678901234567890, true, null, "\\u00e9", "e\\u0301"]\r\n'.encode())
    expected = ["1", "1000", "-0.0025", "1" + "0" * 21, "12345678901234567890", "true", "", "\u00e9", "e\u0301"]
    assert local.manage("GET", "/v1/data/v").value == {str(place): text for place, text in enumerate(expected)}


def test_a_bad_write_is_refused_and_changes_nothing(local):
    version = local.version
    for path, value, status, words in [
        ("data", b"{", 400, "invalid json format"), ("data", b"{} {}", 400, "more text"), ("data", "text", 400, "root"),
        ("data", b"[" * 100_000, 400, "64 deep"), ("data", [0] * 200_000, 413, "200000 values"), ("data/a", {"../b": 1}, 400, "../b"),
        ("data" + "/a" * 129, 1, 400, "128 names"), ("data", {"k" * 100_000: [0] * 400}, 413, "32 MiB"),
        ("mapping", {"host": {}}, 500, "should be ip"), ("mapping", {ONE: "/a"}, 500, "json object"),
        (f"mapping/{ONE}", {"a/b": "/a"}, 500, "should not be path"), (f"mapping/{ONE}/a", "relative", 500, "should be path"),
        ("rule", {ONE: [{"path": "/", "mode": 2}]}, 500, "Invalid AccessMode [2]"), ("rule", {ONE: [{"mode": "1"}]}, 400, "whole number"),
        ("rule", {ONE: [{"path": "/a", "mode": 1}, {"path": "/a/", "mode": 0}]}, 500, "repeat define"), ("rule", {"host": []}, 500, "should be ip"),
    ]:
        answer = local.manage("POST", f"/v1/{path}", value)
        assert answer.status == status and words in json.loads(answer.body)["message"], (path, answer)
    assert local.manage("DELETE", "/v1/data/nodes?subs=..").status == 500
    assert local.manage("PUT", "/v1/data", headers=[("Content-Length", (8 << 20) + 1)]).status == 413
    assert local.version == version


# Long polls

def test_a_change_wakes_only_the_polls_that_it_concerns(metad):
    metad.write("PUT", "/v1/rule", {STRANGER: [*EVERYTHING, {"path": "/nodes/1", "mode": 0}]})
    woken = [metad.poll(ONE, path) for path in ("/self/node/name", "/self/node", "/self", "/nodes")]
    others = [metad.poll(*asked) for asked in ((TWO, "/self"), (TWO, "/nodes"), (STRANGER, "/"), (ONE, "/self/node/ip"))]
    version = metad.write("POST", "/v1/data/nodes/1", {"name": "new", "ip": "10.0.0.1"})
    node = {"name": "new", "ip": "10.0.0.1"}
    answers = [poll.answer() for poll in woken]
    assert [answer.value for answer in answers] == ["new", node, {"node": node}, {"1": node}]
    assert all(answer.version >= version for answer in answers)
    metad.write("PUT", f"/v1/mapping/{ONE}/more", "/secret")
    assert metad.metric("etcd_metad_woken_polls_total") == len(woken)
    for poll in others:
        poll.connection.close()
    until(lambda: metad.metric("etcd_metad_waiting_polls") == 0, "the polls to go with their clients")


def test_polls_wake_for_new_paths_deletions_mappings_and_rules(metad):
    for path, change, expected in [
        ("/self/node/new", ("PUT", "/v1/data/nodes/1/new", "n"), b'"n"'),
        ("/self/node/new", ("DELETE", "/v1/data/nodes/1/new"), 404),
        ("/self/node/name", ("PUT", f"/v1/mapping/{ONE}/node", "/nodes/2"), b'"two"'),
        ("/self/later", ("PUT", f"/v1/mapping/{ONE}/later", "/secret"), b'"s"'),
        ("/self", ("PUT", "/v1/rule", {ONE: [{"path": "/secret", "mode": 1}]}), b'{"later":"s"}'),
        ("/secret", ("PUT", "/v1/rule", {ONE: []}), 404),
    ]:
        version = metad.version
        poll = metad.poll(ONE, path, version)
        metad.write(*change)
        for answer in (poll.answer(), metad.get(ONE, f"{path}?wait=true&prev_version={version}")):
            assert expected in (answer.status, answer.body), (path, answer)


def test_a_poll_follows_a_mapping_to_data_that_comes_later(metad):
    poll = metad.poll(ONE, "/self")
    metad.write("PUT", f"/v1/mapping/{ONE}/later", "/later")
    metad.write("PUT", "/v1/data/later", "here")
    assert poll.answer().value["later"] == "here"


def test_an_old_version_waits_if_only_other_things_have_changed(metad):
    version = metad.version
    metad.write("PUT", "/v1/data/nodes/2/name", "other")
    metad.write("DELETE", f"/v1/mapping/{TWO}")
    poll = metad.poll(ONE, "/self", version)
    metad.write("PUT", "/v1/data/nodes/1/name", "mine")
    assert poll.answer().value["node"]["name"] == "mine"


def test_polls_that_cannot_wait_are_answered(metad):
    assert metad.get(STRANGER, "/self?wait=true").status == 404
    assert metad.get(ONE, "/secret?wait=true").status == 404
    for version in (1, 1 << 62):
        assert metad.get(ONE, f"/self?wait=true&prev_version={version}").status == 200


def test_changes_without_a_pause_do_not_hold_a_poll_for_ever(local):
    poll, end = local.poll(ONE, "/self"), time.monotonic() + PATIENCE
    for number in itertools.takewhile(lambda _: not poll.is_answered(0.01), itertools.count()):
        local.write("PUT", "/v1/data/nodes/1/count", number)
        assert time.monotonic() < end
    assert "count" in poll.answer().value["node"]


def test_a_poll_ends_with_its_timeout_and_with_the_service(local):
    with Metad(flags=["--wait_timeout", "50ms"]) as hasty:
        assert filled(hasty).get(ONE, "/self/node/name?wait=true").value == "one"
    poll = local.poll(ONE, "/self/node/name")
    assert local.stop() == 0
    assert poll.answer().value == "one"


# Who a client is

def name_behind(metad: Metad, peer: str, *forwarded: str):
    answer = metad.get(peer, "/self/node/name", headers=[("X-Forwarded-For", text) for text in forwarded])
    return answer.value if answer.status == 200 else answer.status


def test_forwarded_addresses_count_only_from_trusted_proxies(local):
    assert name_behind(local, "127.0.0.1", ONE) == 404
    with Metad(flags=["--trusted_proxies", "127.0.1.0/24, fd00::/8"]) as metad:
        filled(metad).write("PUT", "/v1/mapping/2001:DB8:0::1/node", "/nodes/2")
        assert name_behind(metad, ONE, TWO) == "one"
        assert name_behind(metad, "127.0.1.1", f"{TWO}, {ONE}, fd00::5,127.0.1.2") == "one"
        assert name_behind(metad, "127.0.1.1", TWO, f"{ONE}:4711") == "one"
        assert name_behind(metad, "127.0.1.1", f"::ffff:{ONE}") == "one"
        assert name_behind(metad, "127.0.1.1", "[2001:db8::1]:80") == "two"
        assert name_behind(metad, "127.0.1.1", f"{ONE}, unknown") == 400
        assert name_behind(metad, "127.0.1.1") == 404
    with Metad(flags=["-xff"]) as metad:
        assert [name_behind(filled(metad), "127.0.0.1", TWO), name_behind(metad, ONE, TWO)] == ["two", "one"]
        assert "only from 127.0.0.1 and ::1" in metad.log()


def test_a_client_is_known_by_its_ipv6_address():
    try:
        socket.create_server(("::1", 0), family=socket.AF_INET6).close()
    except OSError as reason:
        pytest.skip(f"no IPv6 here: {reason}")
    with Metad(host="::1") as metad:
        metad.listen = f"[::1]:{metad.client_port}"
        filled(metad).write("PUT", "/v1/mapping/0:0:0:0:0:0:0:1/node", "/nodes/2")
        assert metad.get("::1", "/self/node/name").value == "two"
        metad.write("DELETE", "/v1/mapping/0:0:0:0:0:0:0:1")
        assert metad.get("::1", "/self").status == 404


# Flags and the file

@pytest.mark.parametrize("start, line_end", [("", "\n"), ("\ufeff", "\r\n")])
def test_the_file_of_the_original_works_and_flags_come_first(member, client, tmp_path, start, line_end):
    lines = [
        "# As in the original", "backend: etcdv3", "log_level: debug", f"pid_file: {tmp_path}/pid", "xff: yes", "prefix: /file", "only_self: false",
        "group: blue", "basic_auth: false", "nodes:", f"- {member.address}", "username: user", "password: hunter2"]
    (tmp_path / "metad.yml").write_bytes((start + line_end.join(lines)).encode())
    with Metad(flags=["-config", str(tmp_path / "metad.yml"), "-prefix=flag/", "-password", "-hunter2"]) as metad:
        assert name_behind(filled(metad), "127.0.0.1", ONE) == "one"
        assert [client.call("Range", key=key).count for key in (b"/flag/secret", f"/_metad/mapping/blue/{ONE}/node".encode())] == [1, 1]
        assert (tmp_path / "pid").read_text() == str(metad.process.pid)
        assert metad.stop() == 0 and not (tmp_path / "pid").exists()
        assert "line 7: unknown key only_self" in metad.log() and "hunter2" not in metad.log()


@pytest.mark.parametrize("flags, file, words", [
    (["--backend", "redis"], "", '--backend is "redis": use etcd'),
    (["--trusted_proxies", "10.0.0.0/33"], "", "10.0.0.0/33"),
    (["--backend", "etcd", "--nodes", "http://user:hunter2@127.0.0.1:1"], "", "use basic_auth"),
    (["--nodes", "127.0.0.1:1"], "", "give --prefix /"),
    (["--nodes", "127.0.0.1:1", "--prefix", "//"], "", '--prefix is "//"'),
    ([], "nodes: [127.0.0.1:1]\nprefix: ''", 'line 2: prefix is ""'),
    ([], "password: hunter2\nwait_timeout: 0s", "line 2: wait_timeout"),
    ([], "password: [hunter2]", "line 1: password needs a plain value"),
    ([], "password: 'hunter2", "line 1"),
])
def test_a_bad_setting_is_named_with_its_place(tmp_path, flags, file, words):
    (tmp_path / "metad.yml").write_text(file)
    with Metad(flags=[*flags, "--config", str(tmp_path / "metad.yml")]) as metad:
        metad.spawn()
        assert metad.wait_exit() == 2
        assert words in metad.log() and "hunter2" not in metad.log()


def test_the_manage_api_can_have_a_unix_socket(tmp_path):
    with Metad(flags=["--listen_manage", f"unix://{tmp_path}/manage"]).start() as metad, socket.socket(socket.AF_UNIX) as connection:
        connection.connect(str(tmp_path / "manage"))
        connection.sendall(b'PUT /v1/mapping/%s/all HTTP/1.0\r\nContent-Length: 3\r\n\r\n"/"' % ONE.encode())
        assert connection.makefile("rb").read().endswith(b"OK")
        assert metad.get(ONE, "/self").value == {}


def test_version_and_help():
    def output(word):
        return subprocess.run([paths.METAD, word], capture_output=True, text=True, check=True, timeout=PATIENCE).stdout
    assert output("-version") == output("--version") == output("version") and output("version").startswith("etcd-metad version: ")
    assert "--listen_manage string" in output("-help")


def test_answers_that_are_kept_do_not_reach_another_client_or_outlive_a_change(local):
    def ask(client):
        return local.get(client, "/self/node/name").value
    assert [ask(ONE), ask(TWO), ask(ONE)] == ["one", "two", "one"]
    local.write("PUT", f"/v1/mapping/{ONE}/node", "/nodes/2")
    assert ask(ONE) == "two"


def test_a_second_spelling_of_a_host_is_refused(metad):
    for method, path, value in (("PUT", "/v1/mapping", {f"::ffff:{ONE}": {"node": "/secret"}}), ("DELETE", f"/v1/mapping/::ffff:{ONE}", b"")):
        answer = metad.manage(method, path, value)
        assert answer.status == 400 and b"is stored as" in answer.body, answer


def test_a_key_below_the_rules_of_a_host_does_not_lift_them(member, client):
    with Metad(member.endpoint, flags=["--prefix", "below", "--group", "below"]) as metad:
        filled(metad).write("PUT", "/v1/rule", {ONE: [{"path": "/", "mode": 0}]})
        metad.reach(client.call("Put", key=f"/_metad/rule/below/{ONE}/stray".encode(), value=b"1").header.revision)
        assert metad.get(ONE, "/self/node").status == 404


def test_a_hangup_does_not_end_the_service(local):
    local.signal(signal.SIGHUP)
    throughout(0.5, lambda: local.get(ONE, "/self/node/name").value == "one", "answers")
    assert local.stop() == 0
