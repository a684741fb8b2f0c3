"""The v2 API as its tutorials teach it, against the official etcd with --enable-v2."""

import json

import pytest

from etcdtest.v2 import JSON, Connection, PairV2, servers
from etcdtest.waiting import until


@pytest.fixture(scope="module")
def both_servers(as_root):
    with servers(as_root) as made:
        yield made


@pytest.fixture
def v2(both_servers):
    pair = PairV2(*both_servers)
    yield pair
    pair.close()


@pytest.fixture
def key(request):
    """Each test has its own directory."""
    return "/" + request.node.name.replace("[", "-").replace("]", "")


def test_a_key_is_set_read_changed_and_deleted(v2, key):
    assert v2.put(key + "/message", "Hello world")[0] == 201
    assert '"value":"Hello world"' in v2.get(key + "/message")[2]
    assert v2.put(key + "/message", "Hello <etcd> & ü")[0] == 200
    v2.ask("HEAD", key + "/message")
    assert v2.delete(key + "/message")[0] == 200
    assert v2.get(key + "/message")[0] == 404
    assert v2.delete(key + "/message")[0] == 404
    v2.put(key + "/message", "quiet", noValueOnSuccess="true")
    v2.delete(key + "/message", noValueOnSuccess="true")


def test_conditions(v2, key):
    v2.put(key, "one", prevExist="false")
    assert v2.put(key, "two", prevExist="false")[0] == 412
    assert v2.put(key, "two", prevValue="three")[0] == 412
    assert v2.put(key, "two", prevValue="one")[0] == 200
    assert v2.put(key, "three", prevIndex="@1")[0] == 412
    assert v2.put(key, "three", prevIndex="@2", prevValue="x")[0] == 412
    assert v2.put(key, "three", prevIndex="@2", prevExist="true")[0] == 200
    assert v2.put(key + "-none", "x", prevExist="true")[0] == 404
    assert v2.put(key + "-none", "x", prevValue="x")[0] == 404
    assert v2.delete(key, prevValue="two")[0] == 412
    assert v2.delete(key, prevIndex="@1")[0] == 412
    assert v2.delete(key, prevValue="three")[0] == 200


def test_directories(v2, key):
    assert v2.ask("PUT", key, "dir=true")[0] == 201
    v2.ask("PUT", key, "dir=true")
    v2.put(key + "/a/b", "1")
    v2.put(key + "/c", "2")
    v2.put(key + "/a/b/x", "under a file")
    for options in ({}, {"recursive": "true"}, {"quorum": "true"}, {"dir": "true"}):
        v2.get(key, sorted="true", **options)
    v2.get(key + "/", sorted="true")
    v2.put(key, "no file")
    assert v2.delete(key)[0] == 403
    assert v2.delete(key, dir="true")[0] == 403
    assert v2.delete(key + "/a", recursive="true")[0] == 200
    assert v2.delete(key + "/c")[0] == 200
    assert v2.delete(key, dir="true")[0] == 200
    v2.ask("PUT", "/", "value=x")
    v2.ask("DELETE", "/?recursive=true")
    v2.ask("PUT", key + "/file", "value=x")
    v2.ask("PUT", key + "/file", "dir=true")
    v2.get(key + "/file")


def test_keys_in_the_order_of_their_creation(v2, key):
    for value in ("Job1", "Job2", "Job3"):
        assert v2.ask("POST", key, f"value={value}")[0] == 201
    assert v2.get(key, sorted="true", recursive="true")[2].index("Job1") < v2.get(key, sorted="true")[2].index("Job2")
    v2.ask("POST", key, "dir=true")
    v2.ask("POST", key, "value=soon&ttl=100")
    v2.put(key + "-file", "x")
    v2.ask("POST", key + "-file", "value=x")


def test_hidden_keys(v2, key):
    v2.put(key + "/_message", "nobody lists me")
    v2.put(key + "/message", "Hello world")
    assert "lists me" not in v2.get(key)[2]
    assert "lists me" not in v2.get(key, recursive="true")[2]
    assert "lists me" in v2.get(key + "/_message")[2]
    v2.put(key + "/_dir/x", "1")
    assert '"1"' in v2.get(key + "/_dir")[2]


def test_times_to_live(v2, key):
    assert '"ttl"' in v2.put(key, "bar", ttl="500")[2]
    assert '"ttl"' in v2.get(key)[2]
    assert '"ttl"' not in v2.put(key, "bar", ttl="", prevExist="true")[2].split("prevNode")[0]
    v2.put(key, "bar", ttl="300")
    v2.ask("PUT", key, "ttl=900&refresh=true&prevExist=true")
    v2.ask("PUT", key + "-none", "ttl=900&refresh=true&prevExist=true")
    v2.get(key)
    v2.ask("PUT", key + "-dir", "dir=true&ttl=400")
    v2.put(key + "-dir/a", "1")
    v2.get(key + "-dir", recursive="true")


def test_a_key_whose_time_is_over_is_gone_and_watchers_are_told(v2, key):
    watch = v2.watch(f"{key}?wait=true&recursive=true&stream=true")
    v2.put(key + "/a", "1", ttl="1")
    assert '"set"' in watch.event()
    assert '"expire"' in watch.event()
    assert v2.get(key + "/a")[0] == 404
    # Time enough to put a key into it on a slow machine. The reference cannot shorten a directory's time afterwards.
    v2.ask("PUT", key + "/dir", "dir=true&ttl=5")
    v2.put(key + "/dir/x", "1")
    assert ['"set"' in watch.event(), '"set"' in watch.event(), '"expire"' in watch.event()] == [True, True, True]
    assert v2.get(key + "/dir/x")[0] == 404
    watch.close()


def test_a_wait_ends_with_the_next_change(v2, key):
    v2.put(key, "1")
    watch = v2.watch(f"{key}?wait=true")
    v2.put(key, "2")
    assert '"value":"2"' in watch.event()
    assert watch.event() == ""
    missing = v2.watch(f"{key}/not/yet?wait=true")
    v2.delete(key)
    v2.put(f"{key}/not/yet", "3")
    assert '"value":"3"' in missing.event()


def test_a_wait_from_an_index_reads_the_history(v2, key):
    v2.put(key, "1")
    v2.put(key, "2")
    v2.put(key + "-other", "x")
    for index, value in (("@1", "1"), ("@2", "2")):
        watch = v2.watch(f"{key}?wait=true&waitIndex={index}")
        assert f'"value":"{value}"' in watch.event()
        assert watch.event() == ""
    future = v2.watch(f"{key}?wait=true&waitIndex=@5")
    v2.put(key, "4")
    v2.put(key, "5")
    assert '"value":"5"' in future.event()


def test_a_history_of_a_thousand_events(v2, key):
    for side in v2.sides:
        for number in range(1002):
            side.connection.ask("PUT", f"/v2/keys{key}", f"value={number}")
    status, _, text = v2.get(key, wait="true", waitIndex="@1")
    assert status == 400 and '"errorCode":401' in text
    # One older event is there still.
    assert '"value":"1"' not in v2.watch(f"{key}?wait=true&waitIndex=@5").event()


def test_a_recursive_wait_sees_what_is_below_and_no_hidden_keys(v2, key):
    watch = v2.watch(f"{key}?wait=true&recursive=true&stream=true")
    v2.put(key + "/a/b", "1")
    v2.put(key + "x", "not below")
    v2.put(key + "/_hidden", "2")
    v2.put(key + "/a/_hidden/c", "3")
    v2.put(key + "/c", "4")
    v2.ask("PUT", key + "/c", "ttl=100&refresh=true&prevExist=true")
    v2.delete(key + "/a", recursive="true")
    assert '"1"' in watch.event()
    assert '"4"' in watch.event()
    assert '"delete"' in watch.event()
    watch.close()
    inside = v2.watch(f"{key}/d/e/f?wait=true")
    v2.put(key + "/d/e/f", "5")
    inside.event()
    inside = v2.watch(f"{key}/d/e/f?wait=true")
    assert v2.delete(key + "/d", recursive="true")[0] == 200
    assert '/d"' in inside.event()


@pytest.mark.parametrize("fault", [
    "prevIndex=x", "waitIndex=", "recursive=yes", "sorted=", "wait=2", "dir=x", "quorum=x", "stream=x", "prevValue=", "noValueOnSuccess=x",
    "ttl=x", "ttl=-1", "prevExist=x", "refresh=x", "refresh=true&value=x", "refresh=true", "value=%zz", "a;b=c", "wait=true"])
def test_faulty_parameters(v2, fault):
    assert v2.ask("PUT", "/faulty", fault)[0] == 400
    v2.ask("GET", "/faulty?" + fault.replace("wait=true", "x=y"))


def test_paths_and_methods(v2, key):
    v2.put(key + "/a%2Fb%20c", "x")
    v2.get(key + "/a/b%20c")
    for path in ("//x", "/a/../b/", "/./a?x=//"):
        got = v2.differ("GET", key + path)
        assert [answer[0] for answer in got] == [301, 301]
        assert got[0][1]["location"] == got[1][1]["location"]
    for method, path in (("PATCH", "/v2/keys/a"), ("POST", "/v2/machines"), ("PUT", "/v2/stats/self"), ("GET", "/v2/none"), ("GET", "/v2/keysa")):
        got = v2.differ(method, path, prefix="")
        assert got[0][0] == got[1][0] >= 404, (method, path, got)


def test_a_large_value_is_stored_and_a_form_above_ten_megabytes_is_not(v2, key):
    assert v2.put(key, "x" * 2_500_000)[0] == 201
    v2.delete(key)
    form = b"value=" + b"x" * (10 << 20)
    for side in v2.sides:
        # As curl does: ours has no need of the body to refuse it.
        connection = Connection(side.server)
        head = f"PUT /v2/keys{key} HTTP/1.1\r\nHost: etcd\r\nContent-Type: application/x-www-form-urlencoded\r\nContent-Length: {len(form)}\r\n"
        connection.socket.sendall(head.encode() + b"Expect: 100-continue\r\n\r\n")
        if connection.input.peek()[9:12] == b"100":
            connection.head()
            connection.socket.sendall(form)
        status, _, text = connection.read()
        assert (status, json.loads(text)["errorCode"], json.loads(text)["cause"]) == (400, 210, "http: POST too large"), side.label
        connection.close()


def test_members_machines_and_statistics(v2):
    own = {"id", "name", "startTime", "uptime", "leader", "peerURLs", "clientURLs", "recvAppendRequestCnt", "sendAppendRequestCnt", "watchers"}

    def shape(value):
        if isinstance(value, dict):
            return {name: type(item).__name__ if name in own else shape(item) for name, item in value.items()}
        return [shape(item) for item in value] if isinstance(value, list) else value

    for path in ("/v2/members", "/v2/members/leader", "/v2/stats/self", "/v2/stats/leader"):
        answers = v2.differ("GET", path, prefix="")
        v2.same(path, *[(status, headers["content-type"], shape(json.loads(text))) for status, headers, text in answers])
    for answer, side in zip(v2.differ("GET", "/v2/machines", prefix=""), v2.sides):
        assert answer[2] == side.server.endpoint
    v2.differ("PUT", "/counted", "value=x")
    before, after = [], []
    for found in (before, after):
        found += [json.loads(answer[2]) for answer in v2.differ("GET", "/v2/stats/store", prefix="")]
        v2.differ("PUT", "/counted", "value=x")
        v2.differ("PUT", "/counted", "value=x&prevExist=false")
        v2.differ("DELETE", "/counted?prevValue=x")
    v2.same("names of the statistics", *[list(each) for each in before])
    changed = [{name: b[name] - a[name] for name in a if name not in ("getsFail", "getsSuccess", "watchers")} for a, b in zip(before, after)]
    v2.same("counts", *changed)


def test_changes_of_the_membership(v2):
    members = {"prefix": "/v2/members", "headers": JSON}
    for method, path, body in (
        ("POST", "", "{"), ("POST", "", '{"peerURLs":[]}'), ("POST", "", '{"peerURLs":["a"]}'), ("DELETE", "/xyz", ""), ("DELETE", "/1234", ""),
        ("PUT", "/1234", '{"peerURLs":["http://127.0.0.1:9"]}')):
        answers = v2.differ(method, path, body, **members)
        assert answers[0][0] == answers[1][0] >= 400, (method, path, body, answers)
    assert [answer[0] for answer in v2.differ("POST", "", "{}", headers="Content-Type: text/plain\r\n", prefix="/v2/members")] == [415, 415]


# What ours does better (v2.md, marked X).


def test_a_body_that_is_no_form_is_refused_instead_of_stored_as_nothing(v2, key):
    reference, ours = v2.differ("PUT", key, "value=x", headers="Content-Type: text/plain\r\n")
    assert reference[0] == 201 and json.loads(reference[2])["node"]["value"] == ""
    assert ours[0] == 400 and json.loads(ours[2])["errorCode"] == 210


def test_a_stream_goes_on_after_an_event_of_the_history(v2, key):
    ours = v2.sides[1]
    ours.connection.ask("PUT", f"/v2/keys{key}", "value=1")
    index = int(ours.connection.ask("GET", f"/v2/keys{key}")[1]["x-etcd-index"])
    watch = Connection(ours.server)
    watch.send("GET", f"/v2/keys{key}?wait=true&stream=true&waitIndex={index}")
    assert watch.head()[0] == 200
    assert json.loads(watch.chunk())["node"]["value"] == "1"
    ours.connection.ask("PUT", f"/v2/keys{key}", "value=2")
    assert json.loads(watch.chunk())["node"]["value"] == "2"
    watch.close()


def test_a_very_long_time_to_live_is_kept(v2, key):
    reference, ours = v2.differ("PUT", key, "value=x&ttl=99999999999")
    assert ours[0] == 201 and json.loads(ours[2])["node"]["expiration"].startswith("2261-")


def test_a_client_that_has_left_is_forgotten(v2, key):
    ours = v2.sides[1]

    def watchers():
        return json.loads(ours.connection.ask("GET", "/v2/stats/store")[2])["watchers"]

    before = watchers()
    watch = v2.watch(f"{key}?wait=true")
    until(lambda: watchers() == before + 1, "the watcher to be counted")
    watch.close()
    until(lambda: watchers() == before, "the watcher to be forgotten")
