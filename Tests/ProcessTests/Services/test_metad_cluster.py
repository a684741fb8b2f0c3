"""etcd-metad and its cluster: keys, transactions, versions across instances, outages, restores, kills and compactions."""

import contextlib
import json
import os
import random
import shutil
import subprocess
import threading

import grpc
import pytest

from etcdtest import paths
from etcdtest.certificates import Authority, Security
from etcdtest.metad import Metad
from etcdtest.pair import SEED
from etcdtest.relay import Relay
from etcdtest.users import permission
from etcdtest.waiting import PATIENCE, until

KILLS = int(os.environ.get("KILLS", "10"))
ONE = "127.0.0.11"
MAPPING, RULE = f"/_metad/mapping/default/{ONE}".encode(), f"/_metad/rule/default/{ONE}".encode()
KINDS = ["ours", "3.5.16"]
# With the prefix / (here "") one mirror follows all keys, and with another there are three.
prefixes = pytest.mark.parametrize("prefix", ["", "/app"])


@pytest.fixture(params=KINDS)
def etcd(request, clusters):
    return clusters(request.param, heartbeat=20, election=200).members[0]


@pytest.fixture
def instances():
    with contextlib.ExitStack() as stack:
        yield lambda *nodes, prefix="", flags=(): stack.enter_context(Metad(*nodes, flags=["--prefix", prefix or "/", *flags]))


@pytest.fixture
def relay(etcd):
    made = Relay(etcd.client_port)
    yield made
    made.close()


def cut(relay: Relay, metad: Metad) -> None:
    failures = metad.metric("etcd_metad_cluster_failures_total")
    relay.refuse()
    until(lambda: relay.break_connections() == 0 and metad.metric("etcd_metad_cluster_failures_total") > failures, "the cluster to be missed")


def stored(member, revision=0) -> dict[bytes, bytes]:
    return {pair.key: pair.value for pair in member.call("Range", key=b"\0", range_end=b"\0", revision=revision).kvs}


def tree(keys: dict[bytes, bytes], prefix: str) -> dict:
    root: dict = {}
    for key, value in keys.items():
        if key.startswith(prefix.encode() + b"/") and (prefix or not key.startswith(b"/_metad/")):
            *directories, name = key.decode()[len(prefix) + 1:].split("/")
            node = root
            for directory in directories:
                node = node.setdefault(directory, {})
            node[name] = value.decode()
    return root


def map_node(member, prefix: str) -> int:
    member.put(MAPPING + b"/node", b"/node")
    return member.put(f"{prefix}/node/name".encode(), b"first").header.revision


@prefixes
def test_the_keys_are_those_of_the_original_and_no_others_are_touched(etcd, instances, prefix):
    others = {b"/_metad/mapping/default2/10.0.0.1/a": b"/a", b"/_metad/rule/other/10.0.0.1": b"[]", b"no-slash": b""}
    others |= {b"/application/x": b"", b"/app": b""} if prefix else {}
    for key, value in others.items():
        etcd.put(key, value)
    metad = instances(etcd.endpoint, prefix=prefix).loaded()
    metad.write("PUT", "/v1/data", {"old": "x", "_metad0": "x", "_metad-": "x"})
    metad.write("PUT", "/v1/mapping", {ONE: {"links": {"db": "/a"}}})
    metad.write("PUT", "/v1/rule", {ONE: [{"Mode": 1, "path": "/a"}]})
    metad.write("POST", "/v1/data", {"a": {"b": "c"}})
    own = {MAPPING + b"/links/db": b"/a", RULE: b'[{"path":"/a","mode":1}]'}
    assert stored(etcd) == others | own | {f"{prefix}/a/b".encode(): b"c"}
    assert instances(etcd.endpoint, prefix=prefix).loaded().manage("GET", "/v1/data").value == {"a": {"b": "c"}}
    metad.write("DELETE", "/v1/data")
    if not prefix:
        assert metad.manage("DELETE", "/v1/data/_metad").status == metad.manage("PUT", "/v1/data", {"_metad": {"rule": 1}}).status == 400
    assert stored(etcd) == others | own


def test_odd_keys_that_others_have_written(etcd, instances):
    metad = instances(etcd.endpoint).loaded()
    map_node(etcd, "")
    for key, value in ((b"/node", b"hidden"), (b"/node//twice/", b"2"), (b"/node/bytes", b"\xff\x00"), (b"/node" + b"/deep" * 50_000, b"")):
        etcd.put(key, value)
    metad.reach(etcd.call("DeleteRange", key=b"/node").header.revision)
    assert metad.get(ONE, "/self/node").value == {"name": "first", "twice": "2", "bytes": "\ufffd\0"}
    assert [metad.get(ONE, "/node/bytes", accept=kind).body for kind in (None, "text/yaml")] == [b"\xff\x00", b"!!binary /wA=\n"]
    metad.reach(etcd.put(RULE, b"not JSON").header.revision)
    assert metad.get(ONE, "/node").status == 404
    assert "may read nothing" in metad.log() and "more than 128 names" in metad.log()


def test_a_replace_is_one_revision_up_to_the_limits_and_loses_no_key_beyond_them(etcd, instances):
    metad = instances(etcd.endpoint, prefix="/app").loaded()
    before = metad.write("PUT", "/v1/data", {f"k{number}": "old" for number in range(0, 3000, 2)})
    new = {f"k{number}": "new" for number in range(2500)}
    assert metad.write("POST", "/v1/data", new) == before + 1
    assert tree(stored(etcd), "/app") == metad.manage("GET", "/v1/data").value == new
    large = {f"k{number}": "x" * 300_000 for number in range(10)}
    after = metad.write("POST", "/v1/data", large)
    assert after > before + 2 and "a write was split" in metad.log()
    assert all(large.keys() <= tree(stored(etcd, revision), "/app").keys() for revision in range(before + 1, after))
    assert metad.manage("GET", "/v1/data").value == large
    assert metad.manage("POST", "/v1/data", {"a": "small", "k0": "x" * 3_000_000}).status == 413
    assert etcd.revision == after


@prefixes
def test_instances_agree_on_versions_and_take_each_others_polls(etcd, instances, prefix):
    early = instances(etcd.endpoint, prefix=prefix).loaded()
    map_node(etcd, prefix)
    with_key = etcd.put(f"{prefix}/node/gone".encode(), b"soon").header.revision
    etcd.call("DeleteRange", key=f"{prefix}/node/gone".encode())
    present = etcd.put(b"unrelated").header.revision
    late = instances(etcd.endpoint, prefix=prefix).loaded()
    early.reach(present)
    for metad in (early, late):
        answer = metad.get(ONE, f"/self?wait=true&prev_version={with_key}")
        assert (answer.value, answer.version) == ({"node": {"name": "first"}}, present)
    polls = [metad.poll(ONE, "/self/node/name", present) for metad in (early, late)]
    version = late.write("PUT", "/v1/data/node/name", "second")
    assert [(answer.value, answer.version) for answer in (poll.answer() for poll in polls)] == [("second", version)] * 2


def test_every_answer_is_the_state_of_its_version(etcd, instances):
    """The rule changes before the data, so that a mirror of the data that ran ahead would show the secret."""
    metad = instances(etcd.endpoint, prefix="/app").loaded()
    metad.reach(map_node(etcd, "/app"))

    def change():
        for _ in range(40):
            etcd.put(RULE, b"[]")
            etcd.put(b"/app/node/name", b"secret")
            etcd.put(b"/app/node/name", b"public")
            etcd.call("DeleteRange", key=RULE)
    writer = threading.Thread(target=change)
    writer.start()
    seen = {}
    while writer.is_alive() or not seen:
        answer = metad.get(ONE, "/self/node/name", accept=None)
        seen[answer.version] = answer.body
    for version, body in seen.items():
        keys = stored(etcd, version)
        assert body == (b"Not found\n" if RULE in keys else keys[b"/app/node/name"])


@prefixes
def test_it_serves_on_without_the_cluster_and_misses_nothing(etcd, relay, instances, prefix):
    map_node(etcd, prefix)
    metad = instances(relay.address, prefix=prefix, flags=["--stale_after", "2s"]).loaded()
    unconcerned = metad.poll(ONE, "/self/other")
    cut(relay, metad)
    assert metad.get(ONE, "/self/node/name").value == "first"
    until(lambda: metad.manage("GET", "/health").value["status"] == "stale", "stale health")
    assert int(metad.get(ONE, "/self").headers["X-Metad-Age"]) >= 2 and metad.metric("etcd_metad_age_seconds") >= 2
    assert metad.manage("GET", "/readyz").status == 503

    # A client has seen a key at another instance, and the key is gone before this one is back.
    transient = etcd.put(f"{prefix}/node/transient".encode(), b"x").header.revision
    poll = metad.poll(ONE, "/self", transient)
    etcd.call("DeleteRange", key=f"{prefix}/node/transient".encode())
    relay.listen()
    assert poll.answer().value == {"node": {"name": "first"}}

    poll = metad.poll(ONE, "/self/node/name")
    cut(relay, metad)
    etcd.put(f"{prefix}/node/name".encode(), b"second")
    etcd.call("Compact", revision=etcd.put(b"unrelated").header.revision, physical=True)
    relay.listen()
    assert poll.answer().value == "second"
    until(lambda: metad.manage("GET", "/readyz").body == b'{"status":"up"}', "health")
    assert metad.metric("etcd_metad_loads_total") > 1 and not unconcerned.is_answered()


def test_an_instance_that_is_behind_holds_a_poll_until_there_is_something_newer(etcd, relay, instances):
    map_node(etcd, "/app")
    metad = instances(relay.address, prefix="/app").loaded()
    cut(relay, metad)
    etcd.put(b"/_metad/mapping/default/127.0.0.12/node", b"/node")
    seen_elsewhere = etcd.put(b"/app/node/name", b"second").header.revision
    polls = [metad.poll(client, "/self/node/name", seen_elsewhere) for client in (ONE, "127.0.0.12")]
    relay.listen()
    metad.reach(seen_elsewhere)
    assert metad.metric("etcd_metad_woken_polls_total") == 0
    etcd.put(b"/app/node/name", b"third")
    assert [poll.answer().value for poll in polls] == ["third"] * 2


def test_before_the_first_load_it_answers_503(etcd, relay, instances):
    map_node(etcd, "")
    relay.refuse()
    metad = instances(relay.address).start()
    answers = [metad.get(ONE, "/self"), *(metad.manage("GET", path) for path in ("/health", "/v1/data")), metad.manage("DELETE", "/v1/data")]
    assert [answer.status for answer in answers] == [503] * 4 and metad.manage("GET", "/livez").status == 200
    relay.listen()
    until(lambda: metad.get(ONE, "/self/node/name").value == "first", "the load")


def check_restore_wakes_the_polls(etcd, instances, tmp_path, prefix, flags, bump):
    saved = map_node(etcd, prefix)
    (tmp_path / "snapshot").write_bytes(b"".join(part.blob for part in etcd.client.snapshot()))
    metad = instances(etcd.endpoint, prefix=prefix).loaded()
    lost = [metad.write("PUT", "/v1/data/node/name", f"lost {number}") for number in range(5)][-1]
    poll = metad.poll(ONE, "/self/node/name", lost)
    etcd.kill()
    shutil.rmtree(etcd.data)
    subprocess.run([
        paths.OUR_UTL if etcd.binary == paths.OURS else paths.ETCDUTL, "snapshot", "restore", tmp_path / "snapshot", "--data-dir", etcd.data,
        "--name", etcd.name, "--initial-cluster", etcd.initial_cluster, "--initial-advertise-peer-urls", etcd.peer_url, *flags,
    ], check=True, capture_output=True, timeout=PATIENCE)
    etcd.start()
    for answer in (poll.answer(), metad.get(ONE, f"/self/node/name?wait=true&prev_version={lost}")):
        assert (answer.value, answer.version) == ("first", saved + bump)
    while metad.write("PUT", "/v1/data/other", "x") <= lost:
        pass
    assert metad.get(ONE, f"/self/node/name?wait=true&prev_version={lost}").value == "first"


@prefixes
def test_a_restore_takes_the_version_back_and_wakes_the_polls(etcd, instances, tmp_path, prefix):
    check_restore_wakes_the_polls(etcd, instances, tmp_path, prefix, ["--bump-revision=0"] if etcd.binary == paths.OURS else [], bump=0)


@prefixes
def test_a_restore_raises_the_version_by_default_and_wakes_the_polls(clusters, instances, tmp_path, prefix):
    etcd = clusters("ours", heartbeat=20, election=200).members[0]
    check_restore_wakes_the_polls(etcd, instances, tmp_path, prefix, [], bump=1_000_000_000)


@pytest.mark.parametrize("kind", KINDS)
def test_tls_and_a_user_who_may_touch_only_its_own_keys(clusters, instances, tmp_path, kind):
    authority = Authority(tmp_path)
    identity = authority.issue("metad")
    etcd = clusters(kind, secure=lambda name: Security(authority, authority.issue(name), client=authority.issue("root"))).members[0]
    for name in ("root", "app"):
        etcd.call("UserAdd", name=name, password="hunter2")
        etcd.call("RoleAdd", name=name)
        etcd.call("UserGrantRole", user=name, role=name)
    for path in (b"/app", b"/_metad/mapping/default", b"/_metad/rule/default"):
        etcd.call("RoleGrantPermission", name="app", perm=permission("READWRITE", path + b"/", path + b"0"))
    etcd.call("AuthEnable")
    flags = ["--client_ca_keys", authority.certificate, "--client_cert", identity.certificate, "--client_key", identity.key]
    flags += ["--basic_auth", "--username", "app", "--log_level", "debug"]
    metad = instances(etcd.address, prefix="/app", flags=[*flags, "--password", "hunter2"]).loaded()
    metad.write("POST", "/v1/data", {"node": list(range(20))})
    metad.write("POST", "/v1/mapping", {ONE: {"node": "/node/7"}})
    assert metad.get(ONE, "/self").value == {"node": "7"}
    refused = instances(etcd.endpoint, prefix="/app", flags=[*flags, "--password", "hunter3"]).start()
    until(lambda: "authentication failed" in refused.log(), refused.log_tail)
    assert refused.get(ONE, "/self").status == 503 and "hunter" not in metad.log() + refused.log()


class Follower(threading.Thread):
    """Knows only what long polls tell it, each of which goes to any instance."""

    def __init__(self, instances: list[Metad]):
        super().__init__(daemon=True)
        self.instances, self.value, self.versions, self.chance = instances, None, [1], random.Random(SEED)
        self.start()

    def run(self):
        with contextlib.suppress(OSError):
            while True:
                answer = self.chance.choice(self.instances).get(ONE, f"/self?wait=true&prev_version={self.versions[-1]}")
                if answer.status == 200:
                    self.value = answer.value
                    self.versions.append(answer.version)


@pytest.mark.bounded(300 + 10 * KILLS)
@pytest.mark.parametrize("kind, prefix", [("ours", "/app"), ("ours", ""), ("3.5.16", "/app")])
def test_after_kills_and_compactions_it_equals_the_server(clusters, instances, kind, prefix):
    cluster, chance = clusters(kind, kind, kind, heartbeat=30, election=300), random.Random(SEED)
    map_node(cluster.any(), prefix)
    services = [instances(*(member.endpoint for member in cluster.members), prefix=prefix).loaded() for _ in range(2)]
    follower = Follower(services)

    def change():
        for _ in range(5):
            key = chance.choice([f"{prefix}/node/d{chance.randrange(3)}/k".encode(), f"{prefix}/other".encode(), MAPPING + b"/more"])
            with contextlib.suppress(grpc.RpcError):
                if chance.random() < 0.4:
                    cluster.any().call("DeleteRange", key=key, timeout=1)
                else:
                    cluster.any().put(key, b"/other" if key.startswith(MAPPING) else b"%d" % chance.randrange(1000), timeout=1)
        with contextlib.suppress(grpc.RpcError):
            cluster.any().call("Compact", revision=cluster.any().revision, timeout=1)

    def is_equal():
        keys, revision = stored(cluster.any()), cluster.any().revision
        data, mapping = tree(keys, prefix), tree(keys, "/_metad/mapping/default")
        own = {name: data[path[1:]] for name, path in mapping[ONE].items() if path[1:] in data}
        found = [(metad.version, metad.manage("GET", "/v1/data").value, metad.manage("GET", "/v1/mapping").value) for metad in services]
        return found == [(revision, data, mapping)] * 2 and follower.value == own

    for number in range(KILLS):
        victim, paused = chance.choice(cluster.members), chance.choice(services)
        # An instance that does not run meanwhile finds its revision compacted.
        if number % 2:
            paused.freeze()
        victim.kill()
        cluster.leader()
        change()
        paused.resume()
        victim.start()
        change()
        if number % 5 == 4 or number == KILLS - 1:
            until(is_equal, lambda: f"equality; the polls brought {json.dumps(follower.value)}\n{services[0].log_tail()}")
    assert follower.versions == sorted(set(follower.versions)), "a poll was answered without anything newer"


@pytest.mark.parametrize("source", ["flag", "file"])
def test_nodes_without_a_backend_store_the_metadata_in_the_cluster(member, client, tmp_path, source):
    (tmp_path / "metad.yaml").write_text(f"nodes: [{member.endpoint}]\nprefix: /\n")
    with Metad(flags=["--nodes", member.address, "--prefix=/"] if source == "flag" else ["--config", str(tmp_path / "metad.yaml")]) as metad:
        metad.loaded().write("PUT", "/v1/data", {"zone": "north"})
    assert [pair.value for pair in client.call("Range", key=b"/zone").kvs] == [b"north"]
