"""Who uses what: the calls of usagepb.Usage, and `etcdctl du`, `find` and `top`, with our members and with etcd's."""

import base64
import collections
import contextlib
import json
import os
import pty
import random
import subprocess

import grpc
import pytest

from etcdtest import paths
from etcdtest.certificates import Authority, Security
from etcdtest.cluster import Cluster
from etcdtest.ctl import environment
from etcdtest.pair import http
from etcdtest.proxy import Proxy
from etcdtest.rpc import UNARY, Client, kv
from etcdtest.server import Server
from etcdtest.users import permission
from etcdtest.waiting import PATIENCE, until

SEED = int(os.environ.get("SEED", "33"))


def command(server, *words) -> list:
    return [paths.ETCDCTL, "--endpoints", server.endpoint, "--command-timeout=60s", "--dial-timeout=60s", *words]


def ctl(server, *words, status=0) -> subprocess.CompletedProcess:
    done = subprocess.run(command(server, *words), capture_output=True, timeout=4 * PATIENCE, env=environment())
    assert done.returncode == status, done
    return done


def report(server, *words, status=0) -> dict:
    return json.loads(ctl(server, "-w", "json", *words, status=status).stdout)


def children(server, *words) -> list[tuple[bytes, int, int]]:
    return [(base64.b64decode(child["name"]), child["keys"], child["size"]) for child in report(server, "du", *words)["children"]]


def found(server, *words) -> list[bytes]:
    return [base64.b64decode(match["key"]) for match in report(server, "find", *words)["matches"]]


def counts(rows) -> dict[str, tuple[int, int]]:
    return {row["name_text"]: (row["reads"], row["writes"]) for row in rows}


def load(server, pairs: dict[bytes, bytes]) -> int:
    puts = [kv.RequestOp(request_put=kv.PutRequest(key=key, value=value)) for key, value in pairs.items()]
    return max(server.call("Txn", success=puts[start:start + 2000]).header.revision for start in range(0, len(puts), 2000))


def expected_children(pairs: dict[bytes, bytes], prefix: bytes, separator=b"/", depth=1) -> list[tuple[bytes, int, int]]:
    sizes = collections.defaultdict(list)
    for key, value in pairs.items():
        if key.startswith(prefix):
            end = len(prefix)
            for _ in range(depth):
                position = key.find(separator, end + 1)
                end = len(key) if position < 0 else position + len(separator)
            sizes[key[:end]].append(len(key) + len(value))
    return sorted(((name, len(each), sum(each)) for name, each in sizes.items()), key=lambda child: (-child[2], child[0]))


def odd_pairs() -> dict[bytes, bytes]:
    print("SEED", SEED)
    chance = random.Random(SEED)
    pieces = [b"/", b"/", b"::", b"a", b"b", b"app", b"\xff", b"\0", b"\n", "Ärger".encode(), b"\x1b[2J"]
    pairs = {b"".join(chance.choices(pieces, k=chance.randint(1, 6))): b"".join(chance.choices(pieces, k=chance.randint(0, 40))) for _ in range(600)}
    # The index has no room for the lengths of these.
    return pairs | {b"/app/" + b"k" * 2000: b"long key", b"/app/large": b"v" * (2 << 20) + b"Needle"}


PAIRS = odd_pairs()
FLAGS = ["--max-txn-ops", "2000", "--max-request-bytes", "4000000"]


@pytest.fixture(scope="module")
def filled():
    """One of ours and one of etcd's, with the same keys."""
    with Cluster(["ours"], flags=FLAGS) as ours, Cluster(["3.5.16"], flags=FLAGS) as official:
        members = [cluster.start().members[0] for cluster in (ours, official)]
        for member in members:
            load(member, PAIRS)
        yield members


@pytest.fixture
def alone(clusters):
    return clusters("ours", flags=FLAGS).members[0]


@pytest.mark.parametrize("prefix, separator, depth", [
    (b"", b"/", 1), (b"/", b"/", 2), (b"/app", b"/", 1), (b"a", b"::", 1), (b"\xff", b"/", 1), (b"none", b"/", 1),
])
def test_du_sums_the_children_of_any_prefix(filled, prefix, separator, depth):
    expected = expected_children(PAIRS, prefix, separator, depth)
    for member in filled:
        assert children(member, prefix, b"--separator=" + separator, f"--depth={depth}", "--limit=0") == expected


@pytest.mark.parametrize("words", [
    ["du"], ["du", "/", "--limit=3", "--sort-by=keys", "-w", "table"], ["du", "--sort-by=name", "--hex", "--limit=20"], ["find", "app", "/"],
    ["find", "-i", "äRGER", "-w", "table", "--limit=50"], ["find", "needle", "-i", "-w", "json"],
])
def test_the_output_is_the_same_with_etcds_members_and_has_no_control_characters(filled, words):
    ours, official = (ctl(member, *words).stdout for member in filled)
    assert ours == official and ours
    assert ours.decode().replace("\n", "").isprintable()


def test_find_searches_where_it_is_told_to(filled):
    def having(text, in_keys, in_values):
        return sorted(key for key, value in PAIRS.items() if in_keys and text in key or in_values and text in value)

    for member in filled:
        assert found(member, b"\xffa") == having(b"\xffa", True, True)
        assert found(member, "--in=keys", "app/") == having(b"app/", True, False)
        assert found(member, "--in=values", "--limit=70", "-i", "äRGER") == having("Ärger".encode(), False, True)[:70]
        assert report(member, "find", "needle", status=7)["matches"] == []
        [match] = report(member, "find", "Needle")["matches"]
        assert (match["excerpt_text"], match["excerpt_offset"], match["value_size"]) == ("v" * 24 + "Needle", (2 << 20) - 24, (2 << 20) + 6)


@pytest.mark.parametrize("words, status, text", [
    (["du", "--depth=0"], 128, "--depth is 0"), (["du", "--sort-by=age"], 128, "size, keys, name"), (["du", "--separator="], 128, "--separator"),
    (["du", "--rev=999"], 1, "future revision"), (["du", "-w", "fields"], 4, "not supported"), (["find"], 128, "needs a text"),
    (["find", "a", "--limit=-1"], 128, "--limit is -1"), (["top", "--window=1h"], 128, "from 1s to 5m"),
])
def test_bad_arguments_are_named(filled, words, status, text):
    assert text in ctl(filled[0], *words, status=status).stderr.decode()


@pytest.mark.parametrize("method, fields", [
    ("Children", {"depth": -1}), ("Children", {"order": 9}), ("Children", {"limit": -2**63}), ("Search", {}), ("Top", {"seconds": 2**63 - 1}),
])
def test_invalid_requests_are_refused(filled, method, fields):
    with pytest.raises(grpc.RpcError) as refusal:
        filled[0].call(method, **fields)
    assert refusal.value.code() == grpc.StatusCode.INVALID_ARGUMENT


def test_top_says_that_etcds_members_do_not_count(filled):
    done = ctl(filled[1], "top", status=4)
    assert b"does not count its requests" in done.stderr and not done.stdout


def test_a_browser_pages_through_children_and_matches(filled):
    def post(path, request):
        status, _, body = http(f"{filled[0].endpoint}/v3/usage/{path}", method="POST", body=json.dumps(request).encode())
        assert status == 200, body
        return json.loads(body)

    pages = [post("children", {"limit": 37})]
    while pages[-1].get("more"):
        pages.append(post("children", {"limit": 37, "after": pages[-1]["children"][-1], "revision": pages[0]["revision"]}))
    assert [base64.b64decode(child["name"]) for page in pages for child in page["children"]] == [name for name, _, _ in expected_children(PAIRS, b"")]
    search = {"text": base64.b64encode(b"app").decode(), "target": "KEYS", "limit": 37}
    parts = [post("search", search)]
    while "next" in parts[-1]:
        parts.append(post("search", search | {"start": parts[-1]["next"], "revision": parts[0]["revision"]}))
    assert [base64.b64decode(match["key"]) for part in parts for match in part.get("matches", [])] == sorted(key for key in PAIRS if b"app" in key)
    assert len(pages) > 2 and len(parts) > 2 and post("top", {})["addresses"]


def test_a_proxys_namespace_hides_all_else(filled):
    inside = {key[1:]: value for key, value in PAIRS.items() if key.startswith(b"a") and key != b"a"}
    for member in filled:
        with Proxy("grpc", [member.address], "--namespace", "a").start() as proxy:
            assert children(proxy, "--limit=0") == expected_children(inside, b"")
            assert found(proxy, "--in=keys", "a") == sorted(key for key in inside if b"a" in key)
            if member.kind == "ours":
                with contextlib.closing(proxy.connect()) as client:
                    client.call("Range", key=b"x/y/z")
                    top = client.call("Top")
                assert b"x/y/" in [row.name for row in top.prefixes] and top.partial and not top.addresses


def test_sizes_follow_changes_restarts_and_compactions(alone):
    before = {b"/a/%d" % number: b"v" * number for number in range(50)}
    revision = load(alone, before)
    alone.put(b"/a/1", b"much longer")
    alone.put(b"/a/2", ignore_value=True)
    alone.call("DeleteRange", key=b"/a/3", range_end=b"/a/4")
    alone.put(b"/a/33", b"again")
    after = {key: value for key, value in before.items() if not key.startswith(b"/a/3")} | {b"/a/1": b"much longer", b"/a/33": b"again"}
    for _ in range(2):
        assert children(alone, "/a/") == expected_children(after, b"/a/")
        assert children(alone, "/a/", f"--rev={revision}") == expected_children(before, b"/a/")
        alone.stop()
        alone.start()
    alone.drop_client()
    alone.call("Compact", revision=revision + 1)
    assert b"compacted" in ctl(alone, "find", "v", f"--rev={revision}", status=1).stderr


def test_many_children_come_in_bounded_pages_of_one_revision(alone):
    pairs = {b"/flat/%0200d" % number: b"v" * (number % 97) for number in range(9000)}
    load(alone, pairs)
    # More calls than a member works on at a time, half of which are given up.
    calls = [alone.client.unary("Children").future(UNARY["Children"][1](prefix=b"/flat", separator=b"0"), timeout=4 * PATIENCE) for _ in range(40)]
    for call in calls[::2]:
        call.cancel()
    alone.put(b"/other")
    assert {call.result().keys for call in calls[1::2]} == {9000}
    first = alone.call("Children", prefix=b"/flat/")
    assert first.more and first.count == 9000 and first.ByteSize() <= 1 << 20
    assert children(alone, "/flat/", "--limit=0") == expected_children(pairs, b"/flat/")
    assert found(alone, "/flat/") == sorted(pairs)
    alone.call("DeleteRange", key=b"/flat/", range_end=b"/flat0")
    second = alone.call("Children", prefix=b"/flat/", after=first.children[-1], revision=first.revision, limit=1)
    assert second.children[0].name == expected_children(pairs, b"/flat/")[len(first.children)][0]


@pytest.mark.parametrize("kind", ["ours", "3.5.16"])
def test_a_user_sees_only_what_it_may_read(clusters, kind):
    member = clusters(kind, flags=["--bcrypt-cost", "4"]).members[0]
    readable = {b"/app/a/1": b"word", b"/app/a/2": b"x", b"/app/b/one": b"word", b"/zz": b"word"}
    load(member, readable | {b"/app/b/other": b"word", b"/app/inbox/1": b"word", b"/secret/1": b"word"})
    member.call("Range", key=b"/app/", range_end=b"/app0")
    member.call("RoleAdd", name="reader")
    grants = [("READ", b"/app/a/", b"/app/a0"), ("READWRITE", b"/app/b/one"), ("WRITE", b"/app/inbox/", b"/app/inbox0"), ("READ", b"/z", b"\0")]
    for granted in grants:
        member.call("RoleGrantPermission", name="reader", perm=permission(*granted))
    for user, role in (("root", "root"), ("alice", "reader")):
        member.call("UserAdd", name=user, password="pw")
        member.call("UserGrantRole", user=user, role=role)
    member.call("AuthEnable")
    alice, root = "--user=alice:pw", "--user=root:pw"

    assert children(member, alice, "--depth=2") == expected_children(readable, b"", depth=2)
    assert found(member, alice, "word") == [b"/app/a/1", b"/app/b/one", b"/zz"]
    for user, prefix, is_partial in ((alice, "/app/", True), (alice, "/app/a/", False), (root, "", False)):
        assert report(member, "du", user, prefix)["partial"] == is_partial
    for words in (["du", "/secret/"], ["find", "word", "/app/inbox/"]):
        assert b"permission denied" in ctl(member, alice, *words, status=1).stderr
    assert b"user name is empty" in ctl(member, "du", status=1).stderr
    if kind == "ours":
        ctl(member, alice, "get", "/app/a/1")
        limited, whole = report(member, alice, "top", "--window=5m"), report(member, root, "top", "--window=5m")
        assert counts(limited["prefixes"]) == {"/app/a/": (1, 2), "/app/b/": (0, 1), "/zz": (0, 1)}
        assert limited["partial"] and not limited["users"] and not limited["addresses"]
        assert counts(whole["users"]) == {"alice": (1, 0)} and counts(whole["prefixes"])["/app/"] == (1, 0)
        assert b"user name is empty" in ctl(member, "top", status=1).stderr


@pytest.mark.parametrize("program", [paths.OURS, paths.REFERENCE], ids=["ours", "3.5.16"])
def test_a_certificate_names_the_user(program):
    with contextlib.closing(Authority()) as authority:
        alice = authority.issue("alice")
        tls = [f"--cacert={authority.certificate}", f"--cert={alice.certificate}", f"--key={alice.key}"]
        with Server(program, flags=["--bcrypt-cost", "4"], security=Security(authority, authority.issue("member"), alice)) as member:
            member.start()
            for words in (
                "put /a/1 v", "put /b/1 v", "role add reader", "role grant-permission reader read /a/ --prefix", "user add alice --no-password",
                "user grant-role alice reader", "user add root:pw", "user grant-role root root", "auth enable",
            ):
                ctl(member, *tls, *words.split())
            assert children(member, *tls) == [(b"/a/", 1, 5)] and found(member, *tls, "v") == [b"/a/1"]


def test_top_counts_exactly_at_a_low_rate(alone):
    for number in range(5):
        alone.put(b"/app/big/%d" % number, b"v" * 1_000_000)
    sizes = [alone.call("Range", key=b"/app/big/", range_end=b"/app/big0", serializable=flag).ByteSize() for flag in (False, True)]
    read = kv.RequestOp(request_range=kv.RangeRequest(key=b"/app/small/1"))
    alone.call("Txn", success=[kv.RequestOp(request_put=kv.PutRequest(key=b"/app/small/1", value=b"abc"))], failure=[read])
    alone.call("Txn", success=[read, read])
    alone.call("DeleteRange", key=b"plain")
    top = report(alone, "top", "--window=5m")
    assert counts(top["prefixes"]) == {"/app/big/": (2, 5), "/app/small/": (2, 1), "plain": (0, 1)} and not top["estimated"]
    assert (top["prefixes"][0]["read_bytes"], top["prefixes"][0]["write_bytes"]) == (sum(sizes), 5 * 1_000_010)
    assert counts(top["addresses"]) == {"127.0.0.1": (4, 7)}
    assert counts(report(alone, "top", "/app/small/", "--window=5m")["prefixes"]) == {"/app/small/1": (2, 1)}


def test_a_flood_of_keys_keeps_the_sums_and_a_flood_of_prefixes_the_busiest(alone):
    chance = random.Random(SEED)
    load(alone, {b"/app/rare/1": b""} | {b"/app/events/%x" % chance.getrandbits(64): b"" for _ in range(3000)})
    top = report(alone, "top", "--window=5m")
    assert counts(top["prefixes"]) == {"/app/events/": (0, 3000), "/app/rare/": (0, 1)} and not top["estimated"]
    load(alone, {b"/%x/b/c" % chance.getrandbits(64): b"" for _ in range(3000)})
    top = report(alone, "top", "--window=5m", "--limit=0")
    assert top["estimated"] and len(top["prefixes"]) <= 512 and sum(row["writes"] for row in top["prefixes"]) == 6001
    assert counts(top["prefixes"])["/app/events/"] == (0, 3000)


def test_a_busy_key_keeps_its_count_in_a_flood(alone):
    chance = random.Random(SEED)
    keys = [b"/flood/%d/x" % chance.getrandbits(64) if number % 10 else b"/flood/busy" for number in range(2000)]
    alone.call("Txn", success=[kv.RequestOp(request_range=kv.RangeRequest(key=key)) for key in keys])
    assert counts(report(alone, "top", "/flood/", "--window=5m", "--limit=0")["prefixes"])["/flood/busy"] == (200, 0)


def test_a_high_rate_is_sampled(alone):
    request = kv.TxnRequest(success=[kv.RequestOp(request_range=kv.RangeRequest(key=b"/a/b/c", serializable=True))] * 20)
    sent = 0

    def is_sampled():
        nonlocal sent
        for call in [alone.client.unary("Txn").future(request, timeout=PATIENCE) for _ in range(300)]:
            call.result()
        sent += 300 * 20
        return alone.call("Top", seconds=300).estimated

    until(is_sampled, "the member to begin sampling", deadline=4 * PATIENCE, pause=0)
    assert sent / 2 <= alone.call("Top", seconds=300).prefixes[0].reads <= sent * 2


def test_top_sums_our_members_and_names_the_others(clusters):
    cluster = clusters("ours", "ours", "3.5.16")
    for member in cluster.members:
        member.call("Range", key=b"/a/b/c", serializable=True)
    done = ctl(cluster.members[0], "top", "--cluster", "--window=5m", "/a/", "-w", "json", status=4)
    top = json.loads(done.stdout)
    assert top["members"] == 2 and counts(top["prefixes"]) == {"/a/b/": (2, 0)}
    assert cluster.members[2].address.encode() in done.stderr


def test_top_refreshes_on_a_terminal(member):
    screen, side = pty.openpty()
    os.set_blocking(screen, False)
    shown = bytearray()

    def shows(text):
        with contextlib.suppress(BlockingIOError):
            shown.extend(os.read(screen, 1 << 16))
        return text in shown

    with subprocess.Popen(command(member, "top", "--interval=100ms"), stdout=side, env=environment()) as top:
        try:
            until(lambda: shows(b"PREFIX"), "the first screen")
            with contextlib.closing(Client(member.address)) as client:
                client.call("Put", key=b"/later/key")
            until(lambda: shows(b"/later/"), "a screen with the new key")
        finally:
            top.kill()
            os.close(screen)
            os.close(side)
    assert shown.count(b"\x1b[H\x1b[J") >= 2
