"""`etcdctl export` and `import`: the format, files as people save them, and broken ones. test_undo.py has the writing, which is shared."""

import json
import random
import re

import pytest

from etcdtest import paths
from etcdtest.pair import SEED
from etcdtest.transfer import Store, keys, numbered

# Format 1 as it was first written. It never changes.
FIXTURE = paths.ROOT / "Tests/Fixtures/export-1.json"
TEXT = FIXTURE.read_text(encoding="utf-8")
LEASE = 0x7000000000000001
PAIRS = {
    b"/app/binary": b"k8s\0\xff", b"/app/empty": b"", b"/app/hidden": "\x1b[2J\x7f\xa0\u202e\ufeff".encode(), b"/app/leased": b"alive",
    b"/app/lines": b'a\tb\r\n"c" \\ # d // e\n', b"/app/text/": "Grüße, 世界 😀".encode(), b"/app/\xff": b"a key that is not UTF-8",
}


@pytest.fixture(scope="module")
def shared():
    with Store() as store:
        store.client.call("LeaseGrant", ID=LEASE, TTL=3600)
        yield store


@pytest.fixture
def store(shared):
    return shared.emptied()


def test_the_format_is_that_of_the_fixture_also_from_the_official_member():
    with Store("official") as store:
        store.client.call("LeaseGrant", ID=LEASE, TTL=3600)
        store.put(PAIRS | {b"/app0": b"outside"})
        revision = store.put({b"/app/leased": b"alive"}, lease=LEASE)
        assert store.run("export", "/app/") == TEXT
        store.delete(b"/app/")
        assert store.run("export", "/app/", "--rev", revision) == TEXT
        store.client.call("LeaseRevoke", ID=LEASE)
        assert keys(store.report("import", FIXTURE)["lease_gone"]) == ["/app/leased"]
        store.run("import", FIXTURE, "--without-lease")
        assert store.pairs == PAIRS | {b"/app0": b"outside"}


def test_any_bytes_come_back_the_same(store, tmp_path):
    chance, file = random.Random(SEED), tmp_path / "all.json"
    pairs = {bytes([byte]): bytes([byte]) for byte in range(256)} | numbered(b"/", 1000) | {b"large": chance.randbytes(1_400_000)}
    pairs |= {chance.randbytes(9): chr(chance.choice([*range(0x80, 0x3000), 0xFFFF, 0x10FFFF])).encode() for _ in range(100)}
    pairs |= {"é".encode(): b"composed", "e\u0301".encode(): b"decomposed"}
    store.put(pairs)
    assert f"Exported {len(pairs)} keys" in store.run("export", "--output", file)
    assert len(json.loads(file.read_bytes())["keys"]) == len(pairs) and file.stat().st_mode & 0o077 == 0
    store.emptied().run("import", file)
    assert store.pairs == pairs


SAVED = {
    "as it is": TEXT.encode(),
    "Notepad": b"\xef\xbb\xbf" + TEXT.rstrip().replace("\n", "\r\n").encode(),
    "PowerShell": TEXT.replace("\n", "\r\n").encode("utf-16"),
    "UTF-16 BE": ("\ufeff" + TEXT).encode("utf-16-be"),
    "CR": TEXT.replace("\n", "\r").encode(),
    "one line of ASCII": json.dumps(json.loads(TEXT)).replace("/", "\\/").encode(),
    "sorted and indented": json.dumps(json.loads(TEXT), indent="\t", sort_keys=True, ensure_ascii=False).encode(),
    "reversed": json.dumps({"keys": json.loads(TEXT)["keys"][::-1]}).encode(),
    "commas by hand": TEXT.replace("},\n", "}\n").replace("}\n  ]", "},\n  ]").encode(),
    "comments and a tab": ("# mine\n" + TEXT.replace("[\n", '[ // {"key": "no", "value": ""}\n').replace("\\t", "\t")).encode(),
}


@pytest.mark.parametrize("how", SAVED)
def test_an_export_is_read_however_it_was_saved(store, how):
    store.run("import", "-", stdin=SAVED[how])
    assert store.pairs == PAIRS and store.leases[b"/app/leased"] == LEASE


@pytest.mark.parametrize("encoding", ["utf-16-le", "utf-16-be"])
def test_utf_16_without_a_mark_is_not_guessed(store, encoding):
    assert "save it as UTF-8" in store.run("import", "-", stdin=TEXT.encode(encoding), status=3)


@pytest.mark.parametrize("old, new, line, words", [
    ('"value": "alive"', '"value": 8080', 9, "double quotes"), ('"value": "alive"', '"vaule": "alive"', 9, '"vaule"'),
    ('"alive"', '"alive', 9, "write a quote"), ('UTF-8"}', "UTF-8}", 12, "closing quote"), (', "value": ""', "", 7, 'no "value"'),
    ('"value": ""', '"value": "", "value_base64": ""', 7, "second"), ("azhzAP8=", "azhz*", 6, "base64"), ("/app/empty", "", 7, "empty"),
    ("/app/lines", "/app/empty", 10, "/app/empty (lines 7 and 10)"), ("alive", "C:\\dir", 9, "backslash"), ("alive", "\\ud800", 9, "surrogate"),
    ("7000000000000001", "f" * 17, 9, "lease"), ('"etcd_export": 1', '"etcd_export": 2', 2, "newer"), ("Grüße", "Gr\udcfc\udcdfe", 11, "UTF-8"),
    ("  ]\n}\n", "", 12, "not complete"), ("]\n}\n", "]\n", 13, "not complete"), ("]\n}\n", "]\n}\n{}", 15, "end of the file"),
    ('"revision": 3', '"revision": ' + "[" * 100, 4, "nested"), ('"revision": 3,', '"revision": 3', 4, "comma"), (TEXT, "", 1, "empty"),
], ids=lambda part: ascii(part)[:20])
def test_a_broken_export_changes_nothing_and_the_message_has_the_line(store, old, new, line, words):
    revision = store.put({b"/app/there": b""})
    broken = TEXT.replace(old, new).replace("\n", "\r\n").encode(errors="surrogateescape")
    printed = store.run("import", "-", "--prune", stdin=broken, status=3)
    assert f"standard input, line {line}: " in printed and words in printed and store.revision == revision


def test_pruning_stays_under_the_prefix_even_with_entries_outside_it(store):
    outside = {b"/a": b"", b"/app": b"", b"/app0": b"", b"/y": b""}
    revision = store.put(outside | {b"/app/surplus": b"", b"/app/empty": b"full"})
    edited = TEXT.replace("[\n", '[\n{"key": "/z", "value": "1"}\n{"key": "/", "value": "2"}\n').encode()
    report = store.report("import", "-", "--prune", "--dry-run", stdin=edited)
    assert (keys(report["delete"]), keys(report["change"]), len(report["create"])) == (["/app/surplus"], ["/app/empty"], 8)
    assert "line 7: / is not under /app/" in store.run("import", "-", "--prefix=/b/", stdin=edited, status=3)
    assert store.revision == revision
    store.run("import", "-", stdin=edited)
    assert b"/app/surplus" in store.pairs
    store.run("import", "-", "--prune", stdin=edited)
    assert store.pairs == PAIRS | outside | {b"/z": b"1", b"/": b"2"}


def test_keys_go_under_another_prefix(store):
    store.put({b"/app/stays": b"", b"/copy/surplus": b""})
    store.run("import", FIXTURE, "--prefix=/copy/", "--prune")
    store.run("import", FIXTURE, "--source-prefix=/app/e", "--prefix=")
    assert store.pairs == {b"/copy/" + key[5:]: value for key, value in PAIRS.items()} | {b"/app/stays": b"", b"mpty": b""}


def test_pruning_is_refused_where_the_file_does_not_say_enough(store):
    revision = store.put({b"/app/a": b"1", b"/app/b": b"2"})
    everything, some = store.run("export").encode(), store.run("get", "/app/", "--prefix", "--limit=1", "-w", "json").encode()
    assert "--all-keys" in store.run("import", "-", "--prune", stdin=everything, status=128)
    assert "--source-prefix" in store.run("import", "-", "--prune", stdin=some, status=128)
    assert "left out keys" in store.run("import", "-", "--prune", "--source-prefix=/app/", stdin=some, status=128)
    assert "cannot cover /" in store.run("import", FIXTURE, "--prune", "--source-prefix=/", status=128)
    assert store.revision == revision
    store.put({b"later": b""})
    assert keys(store.report("import", "-", "--prune", "--all-keys", stdin=everything)["delete"]) == ["later"]


def test_the_export_of_a_mistyped_prefix_does_not_empty_another(store):
    revision = store.put({b"/app/a": b"1"})
    mistyped, renamed = store.run("export", "/aap/").encode(), TEXT.replace('"key": "/app/', '"key": "/b/').splitlines()
    assert "no key under /aap/" in store.run("import", "-", "--prefix=/app/", "--prune", stdin=mistyped, status=128)
    assert "no key under /app/" in store.run("import", "-", "--prune", stdin="\n".join(renamed[:11] + renamed[12:]).encode(), status=128)
    assert store.revision == revision
    store.put({b"/aap/later": b""})
    store.run("import", "-", "--prune", stdin=mistyped)
    assert store.pairs == {b"/app/a": b"1"}


def test_the_output_of_get_is_read_unless_it_lacks_the_values(store):
    store.run("import", FIXTURE)
    whole, bare = (store.run("get", "/app/", "--prefix", "-w", "json", *more).encode() for more in ([], ["--keys-only"]))
    assert "--keys-only" in store.run("import", "-", stdin=bare, status=3)
    store.emptied().run("import", "-", stdin=whole)
    assert store.pairs == PAIRS and store.leases[b"/app/leased"] == LEASE


@pytest.mark.parametrize("flags", [["--hex"], ["--order=DESCEND"], ["--stream"], ["--sort-by=VALUE", "--consistency=s", "--limit=100"]])
def test_the_output_of_get_is_read_with_its_flags(store, flags):
    store.run("import", FIXTURE)
    saved = store.run("get", "/app/", "--prefix", "-w", "json", *flags).encode()
    store.emptied().put({b"/app/surplus": b""})
    store.run("import", "-", "--source-prefix=/app", "--prune", stdin=saved)
    assert store.pairs == PAIRS and store.leases[b"/app/leased"] == LEASE


def test_empty_values_of_a_get_are_taken_if_the_history_confirms_them(store):
    revision = store.put({b"/app/a": b"full"})
    store.put({b"/app/a": b""})
    empty, bare = (store.run("get", "/app/a", "-w", "json", *more).encode() for more in ([], ["--keys-only", f"--rev={revision}"]))
    assert "--keys-only" in store.emptied().run("import", "-", stdin=bare, status=3)
    store.run("import", "-", stdin=empty)
    assert store.pairs == {b"/app/a": b""}


def test_nothing_is_pruned_by_a_get_of_a_part(store):
    first = store.put({b"/app/a": b"1"})
    revision = store.put({b"/app/b": b"2"})
    words = ("import", "-", "--source-prefix=/app/", "--prune")
    for part in (["/app/", "--prefix", f"--min-mod-rev={revision}"], ["/app/", "--prefix", f"--rev={first}"], ["/app/a", "/app/b"], ["/app/a"]):
        saved = store.run("get", *part, "-w", "json").encode()
        store.run(*words, stdin=saved, status=128)
    assert "it has 1 of 2" in store.warnings("import", "-", stdin=store.run("get", "/app/", "--prefix", "--limit=1", "-w", "json").encode())
    assert store.revision == revision
    store.run(*words, "--whole-prefix", stdin=saved)
    assert store.pairs == {b"/app/a": b"1"}


def test_a_get_of_another_cluster_prunes_only_with_a_confirmation(store):
    store.put({b"/app/a": b"1"})
    saved = json.loads(store.run("get", "/app/", "--prefix", "-w", "json"))
    with Store() as other:
        other.put({b"/app/a": b"0"})
        # Clusters that were started with the same flags have the same ID.
        for header in (saved["header"], other.report("get", "/app/")["header"]):
            revision = other.put({b"/app/surplus": b""})
            text = json.dumps(saved | {"header": header | {"revision": revision}}).encode()
            words = ("import", "-", "--source-prefix=/app/", "--prune")
            assert "add --whole-prefix" in other.run(*words, stdin=text, status=128) and other.revision == revision
            other.run(*words, "--whole-prefix", stdin=text)
            assert other.pairs == store.pairs


def test_after_a_compaction_the_present_keys_tell_a_whole_get_from_a_part(store):
    store.put({b"/app/a": b"1", b"/app/b": b"2", b"/app/c": b"3"})
    wanted, words = store.pairs, ("import", "-", "--source-prefix=/app/", "--prune")
    whole, *parts = (store.run("get", "/app/", end, "-w", "json").encode() for end in ("--prefix", "/app/c", "/app/b"))
    store.run("compact", store.put({b"/app/a": b"changed", b"/app/new": b""}))
    for part in parts:
        store.run(*words, stdin=part, status=128)
    store.run(*words, stdin=whole)
    assert store.pairs == wanted


@pytest.mark.parametrize("words", [["export", "/app"], ["get", "/app", "--prefix", "-w", "json"]])
def test_a_file_that_has_neighbours_prunes_them_too(store, words):
    store.put({b"/app/a": b"1", b"/app2/a": b"2"})
    wanted, saved = store.pairs, store.run(*words).encode()
    store.put({b"/app2/surplus": b""})
    assert '"/app2/surplus"' in store.warnings("import", "-", "--source-prefix=/app", "--prune", stdin=saved)
    assert store.pairs == wanted


def test_an_export_of_consul_is_read(store):
    saved = json.dumps([{"key": "app/", "flags": 0, "value": ""}, {"key": "app/a", "flags": 42, "value": "/wA="}], indent="\t").encode()
    store.put({b"/app/b": b""})
    assert "flags" in store.warnings("import", "-", "--prefix=/", stdin=saved)
    assert "--whole-prefix" in store.run("import", "-", "--source-prefix=app", "--prefix=/app", "--prune", stdin=saved, status=128)
    assert store.pairs == {b"/app/": b"", b"/app/a": b"\xff\0", b"/app/b": b""}


def test_a_missing_slash_prunes_no_neighbour(store):
    store.put({b"/config": b"0", b"/config/color": b"1"})
    folder, both = store.run("export", "/config/").encode(), store.run("export", "/config").encode()
    store.put({b"/staging/old": b"", b"/staging2/db": b"2", b"/config2": b"3"})
    store.run("import", "-", "--prefix=/staging", "--prune", stdin=folder)
    assert '"/config2"' in store.run("import", "-", "--prune", stdin=both, status=128)
    assert store.pairs == {b"/config": b"0", b"/config/color": b"1", b"/config2": b"3", b"/staging/color": b"1", b"/staging2/db": b"2"}
    assert '"/staging2/db"' in store.warnings("export", "/staging")


def test_an_export_of_nothing_says_so_and_replaces_no_keys(store, tmp_path):
    file = tmp_path / "app.json"
    store.put({b"/app/a": b"1"})
    for _ in range(2):
        assert 'did you mean "/app/"?' in store.warnings("export", "app/", "--output", file)
    store.run("export", "/app/", "--output", file)
    assert "no wildcards" in store.run("export", "/app/*", "--output", file, status=1)
    assert list(tmp_path.iterdir()) == [file] and keys(json.loads(file.read_text())["keys"]) == ["/app/a"]


def test_a_value_that_is_too_large_is_named_and_the_others_are_written(store):
    entries = [{"key": "a", "value": "1"}, {"key": "b", "value": "x" * 2_200_000}, {"key": "c", "value": "3"}]
    assert re.search("too large  b\n.*--max-request-bytes", store.run("import", "-", stdin=json.dumps({"keys": entries}).encode(), status=1), re.S)
    assert store.pairs == {b"a": b"1", b"c": b"3"}


def test_an_export_that_fails_leaves_the_earlier_file(store, tmp_path):
    file = tmp_path / "app.json"
    file.write_text("earlier")
    revision = store.put({b"a": b"1"})
    store.client.call("Compact", revision=store.put({b"a": b"2"}))
    assert "no longer" in store.run("export", "--rev", revision, "--output", file, status=1)
    assert list(tmp_path.iterdir()) == [file] and file.read_text() == "earlier"
