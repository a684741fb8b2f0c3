"""`etcdctl undo` against our member and the official one: what it selects, what it refuses, and how it ends when something comes between."""

import contextlib
import random
import shlex
import shutil
import subprocess

import grpc
import pytest

from etcdtest import ctl
from etcdtest.certificates import Authority, Security
from etcdtest.cluster import Watching
from etcdtest.pair import SEED
from etcdtest.relay import Relay, Trap
from etcdtest.transfer import KINDS, Store, keys, numbered
from etcdtest.waiting import PATIENCE, until


@pytest.fixture(scope="module", params=KINDS)
def shared(request):
    with Store(request.param) as store:
        yield store


@pytest.fixture
def store(shared):
    return shared.emptied()


def damage(store) -> tuple[int, dict[bytes, bytes]]:
    """Deletes, changes and creates a key under /app/ and beside it. Returns the revision before, and what an undo must leave."""
    before = {b"/app/deleted": b"1", b"/app/changed": b"2", b"/app/same": b"3"}
    revision = store.put(before | {b"/app": b"old", b"/app0": b"old"})
    store.delete(b"/app/deleted")
    store.delete(b"/app0")
    store.put({b"/app/changed": b"secret", b"/app/new": b"4", b"/app": b"new", b"/other": b"new"})
    return revision, before | {b"/app": b"new", b"/other": b"new"}


def test_a_prefix_goes_back_once_and_the_printed_command_undoes_that(store):
    revision, wanted = damage(store)
    damaged = store.pairs
    printed = store.run("undo", "/app/", "--to", revision, "--yes")
    assert printed.startswith("create  /app/deleted\nchange  /app/changed\ndelete  /app/new\n") and "secret" not in printed
    assert store.pairs == wanted
    after = store.revision
    assert "Nothing to change" in store.run("undo", "/app/", "--to", revision) and store.revision == after
    store.run(*shlex.split(printed.split("To undo this: etcdctl")[1]), "--yes")
    assert store.pairs == damaged


@pytest.mark.parametrize(("flags", "said"), [([], "revision has gone back"), (["--initial-cluster-token=other"], "its ID was")])
def test_a_preview_is_not_written_to_the_cluster_that_has_taken_its_place(flags, said):
    with Store() as store:
        revision, _ = damage(store)
        with store.asked("undo", "/app/", "--to", revision, status=1) as printed:
            store.kill()
            shutil.rmtree(store.data)
            store.flags += flags
            store.start()
        assert said in printed[-1] and "Stopped after 0 of 3" in printed[-1]
        assert store.run("get", "", "--prefix") == ""


def test_watchers_get_ordinary_events_of_one_transaction(store):
    revision, _ = damage(store)
    with contextlib.closing(Watching(store)) as watching:
        store.run("undo", "/app/", "--to", revision, "--yes")
        watching.wait(store.revision)
    assert [sorted(event[:3] for event in events) for events in watching.events.values()] == [
        [(0, b"/app/changed", b"2"), (0, b"/app/deleted", b"1"), (1, b"/app/new", b"")]]


def test_nothing_is_written_without_consent(store):
    revision, _ = damage(store)
    last = store.revision
    report = store.report("undo", "/app/", "--to", revision, "--dry-run", "--yes")
    assert [keys(report[kind]) for kind in ("create", "change", "delete")] == [["/app/deleted"], ["/app/changed"], ["/app/new"]]
    assert (report["unchanged"], report["written"], report["revision"]) == (1, 0, last)
    assert "add --yes" in store.run("undo", "/app/", "--to", revision, stdin=b"y\n", status=128)
    with store.asked("undo", "/app/", "--to", revision, answer=b"\n", status=1):
        pass
    assert store.revision == last


def test_newer_keys_can_be_kept(store):
    revision, wanted = damage(store)
    assert store.report("undo", "/app/", "--to", revision, "--yes", "--keep-new")["kept"] == 1
    assert store.pairs == wanted | {b"/app/new": b"4"}


@pytest.mark.parametrize("flag, changed", [("--keep-new", b"2"), ("--only-missing", b"secret")])
@pytest.mark.parametrize("from_file", [False, True])
def test_a_key_that_was_created_anew_is_kept(store, tmp_path, flag, changed, from_file):
    store.put({b"/app/anew": b"old"})
    revision, wanted = damage(store)
    store.run("snapshot", "save", tmp_path / "saved.db")
    store.delete(b"/app/anew")
    store.put({b"/app/anew": b"new"})
    report = store.report("undo", "/app/", "--to", revision, "--yes", flag, *(["--from", tmp_path / "saved.db"] if from_file else []))
    assert store.pairs == wanted | {b"/app/new": b"4", b"/app/anew": b"new", b"/app/changed": changed}
    assert keys(report["keep"])[0] == "/app/anew"


def test_a_comma_or_a_quote_is_a_part_of_the_key(store):
    old = dict.fromkeys([b"/p/cn=ann,ou=ops", b"/p/cn=ann", b"/p/cn=bob", b'/p/"q"'], b"old")
    revision = store.put(old)
    store.put(dict.fromkeys(old, b"new"))

    def selected(pattern):
        return keys(store.report("undo", "--match", pattern, "--to", revision, "--dry-run")["change"])
    assert selected("/p/cn=ann,ou=ops") == selected("/p/*,ou=*") == ["/p/cn=ann,ou=ops"]
    assert selected('/p/"q"') == ['/p/"q"']
    for words in (["--match=/p/cn=ann,ou=dev"], ["/p/", "--match=/p/cn=bob,**"], ["--match=/p/cn=bob,ou=dev"],
                  ["--match=/p/cn=ann,/p/cn=bob"], ['--match="/p/cn=ann,ou=ops"']):
        assert "repeat --match" in store.run("undo", *words, "--to", revision, "--yes", status=1)
    printed = store.run("undo", "--match=/p/cn=ann,ou=ops", "--to", revision, "--yes")
    assert [key for key, value in store.pairs.items() if value == b"old"] == [b"/p/cn=ann,ou=ops"]
    store.run(*shlex.split(printed.split("To undo this: etcdctl")[1]), "--yes")
    assert set(store.pairs.values()) == {b"new"}


@pytest.mark.parametrize("words", [
    ["/app/", "--match=/app/db/*", "--match=/app/cache/*"], ["--match=/app/cache/*", "--match=/app/db/*"]])
def test_an_unused_pattern_among_others_gets_a_warning(store, words):
    wanted = {b"/app/db/host": b"1", b"/app/db/a,b": b"2"}
    revision = store.put(wanted | {b"/app/cn=ann,ou=ops": b"3"})
    store.delete(b"/app/")
    assert 'matches "/app/cache/*"' in store.warnings("undo", *words, "--to", revision, "--yes")
    assert store.pairs == wanted


def test_a_prefix_without_its_slash_loses_no_value_of_a_neighbour_unasked(store):
    old = {b"/app/a": b"old", b"/apple/a": b"old"}
    revision = store.put(old)
    store.delete(b"/app")
    store.run("undo", "/app", "--to", revision, "--yes")
    assert store.pairs == old
    store.put(dict.fromkeys(old, b"new"))
    assert 'the folder alone is "/app/"' in store.run("undo", "/app", "--to", revision, "--yes", status=128)
    for words in (["--match=/app**"], ["/app", "/apple/"], ["/ap"]):
        store.put(dict.fromkeys(old, b"new"))
        store.run("undo", *words, "--to", revision, "--yes")
        assert store.pairs == old


def test_a_selection_of_nothing_names_what_may_be_meant(store, tmp_path):
    revision = store.put({b"/shop/db/host": b"1", b"/registry/namespaces/store": b"1"})
    store.run("snapshot", "save", tmp_path / "saved.db")
    store.delete(b"/")
    for words, meant in (
        (["shop/"], "/shop/"), (["/Shop/"], "/shop/"), (["/shop/*"], "/shop/"), (["--match=/shop/"], "/shop/**"),
        (["/shop/", "--match=db/host"], "/shop/db/host"), (["--kubernetes-namespace=stroe"], "store"),
        (["/shpo/", "--from", tmp_path / "saved.db"], "/shop/"),
    ):
        assert f'did you mean "{meant}"?' in store.run("undo", *words, "--to", revision, "--yes", status=1)
    assert 'did you mean "/shop/"?' in store.warnings("undo", "/shpo/")
    assert 'is under "list"' in store.warnings("undo", "/shop/", "list", "--to", revision, "--yes")
    assert store.pairs == {b"/shop/db/host": b"1"}


def test_the_same_command_succeeds_again_after_it_has_emptied_the_prefix(store):
    revision = store.put({b"/other": b""})
    store.put({b"/later/a": b""})
    store.run("undo", "/later/", "--to", revision, "--yes")
    assert f"deleted at revision {store.revision}" in store.warnings("undo", "/later/", "--to", revision, "--yes")


def test_keys_that_change_after_the_preview_are_named_and_not_overwritten(store):
    many = numbered(b"/app/many/", 300)
    store.put(many)
    revision, wanted = damage(store)
    store.delete(b"/app/many/")
    theirs = {b"/app/changed": b"theirs", b"/app/new": b"theirs", b"/app/many/000200": b"theirs"}
    with store.asked("undo", "/app/", "--to", revision, status=1) as printed:
        store.put(theirs | {b"/app/deleted": b"1"})
    assert store.pairs == wanted | many | theirs
    assert sorted(line.split()[-1].encode() for line in printed if "conflict  " in line) == sorted(theirs)


def test_a_compaction_after_the_preview_does_not_stop_it_and_one_before_points_to_a_file(store):
    revision, wanted = damage(store)
    with store.asked("undo", "/app/", "--to", revision):
        store.client.call("Compact", revision=store.revision, physical=True)
    assert store.pairs == wanted
    assert "--from" in store.run("undo", "/app/", "--to", revision, "--yes", status=1)
    assert "has not reached" in store.run("undo", "/app/", "--to", 2**63 - 1, "--yes", status=1)


def test_keys_get_their_lease_again_or_are_named(store):
    living, gone, ending = store.grant(), store.grant(), store.grant()
    for name, lease in ((b"living", living), (b"gone", gone), (b"ending", ending), (b"none", 0)):
        revision = store.put({b"/app/" + name: b"v"}, lease=lease)
    store.delete(b"/app/")
    store.client.call("LeaseRevoke", ID=gone)
    with store.asked("undo", "/app/", "--to", revision) as printed:
        store.client.call("LeaseRevoke", ID=ending)
    assert f"lease gone  /app/gone (lease {gone:016x})" in printed and any(f"/app/ending (lease {ending:016x})" in line for line in printed)
    assert store.leases == {b"/app/living": living, b"/app/none": 0}
    assert keys(store.report("undo", "/app/", "--to", revision, "--yes", "--without-lease")["lease_gone"]) == ["/app/ending", "/app/gone"]
    assert store.leases == {b"/app/living": living, b"/app/none": 0, b"/app/gone": 0, b"/app/ending": 0}
    assert store.report("undo", "/app/", "--to", revision, "--without-lease")["unchanged"] == 4


def test_the_latest_changes_of_a_prefix_are_listed(store):
    store.client.call("Compact", revision=store.put({b"/listed/compacted": b"", b"/x": b""}))
    put = store.put(numbered(b"/listed/", 3))
    deleted = store.delete(b"/listed/")
    store.put({b"/other": b""})
    assert store.report("undo", "/listed/")["changes"] == [
        {"revision": deleted, "puts": 0, "deletions": 4, "first_key": "/listed/000000"},
        {"revision": put, "puts": 3, "deletions": 0, "first_key": "/listed/000000"},
    ]
    assert f"etcdctl undo --to {deleted - 1} /listed/\n" in store.run("undo", "/listed/", "--limit=1")


def test_a_large_deletion_in_a_go_member_is_listed():
    with Store("official") as store:
        store.put(numbered(b"/large/", 100_000))
        deleted = store.delete(b"/large/")
        assert [(one["revision"], one["deletions"]) for one in store.report("undo", "/large/", "--limit=1")["changes"]] == [(deleted, 100_000)]


def test_a_namespace_of_kubernetes_is_told_from_keys_that_look_like_it(store):
    inside = ["namespaces/shop", "pods/shop/a", "services/specs/shop/a", "services/endpoints/shop/a", "example.com/widgets/shop/a"]
    outside = ["namespaces/shop2", "pods/shop2/a", "pods/other/shop", "clusterroles/shop", "example.com/shop/a", "example.com/widgets/shop",
               "example.com/shop/other/a", "services/specs/other/shop"]
    revision = store.put({f"/registry/{key}".encode(): b"v" for key in inside + outside})
    store.delete(b"/registry/")
    store.run("undo", "--kubernetes-namespace=shop", "--to", revision, "--yes")
    assert set(store.pairs) == {f"/registry/{key}".encode() for key in inside}


@pytest.mark.parametrize("words, selected", [
    (["/a/", "/a/x/", "/c"], "/a/1 /a/x/1 /c /c*"), (["--match=/a/*"], "/a/1"), (["/", "--match=**/1"], "/a/1 /a/x/1 /b/1"),
    (["--match=/c", r"--match=/c\*"], "/c /c*"), (["--all-keys"], "/a/1 /a/x/1 /b/1 /c /c*"),
])
def test_prefixes_and_patterns_select_the_keys(store, words, selected):
    revision = store.put(dict.fromkeys([b"/a/1", b"/a/x/1", b"/b/1", b"/c", b"/c*"], b"v"))
    store.delete(b"/")
    assert keys(store.report("undo", *words, "--to", revision, "--dry-run")["create"]) == selected.split()


def test_words_that_would_select_too_much_are_refused(store):
    revision, _ = damage(store)
    last = store.revision
    for words in ([], [""], ["/app/", ""], ["/app/", "--match="], ["--match=**"], ["--kubernetes-namespace="], ["/app/", "--all-keys"],
                  ["/app/", "--from="], ["/app/", "--to=0"], ["/app/", "--to=010"], ["/app/", "--yes", "false"]):
        store.run("undo", "--to", revision, "--yes", *words, status=128)
    store.run("undo", "/app/", "--yes", status=128)
    assert store.revision == last


def test_any_revision_of_a_random_history_of_odd_keys_comes_back(store):
    chance, states = random.Random(SEED), {}
    for _ in range(25):
        key = b"\xff" + bytes(chance.choices(b"\0\x1b\na\xff", k=chance.randrange(4)))
        if chance.random() < 0.3:
            store.client.call("DeleteRange", key=key, range_end=key + b"b")
        else:
            store.put({key + b"%d" % number * chance.randrange(2): chance.randbytes(chance.randrange(3)) for number in range(30)})
        states[store.revision] = store.pairs
    for revision in chance.sample(sorted(states), 4):
        assert "\x1b" not in store.run("undo", b"\xff", "--to", revision, "--yes")
        assert store.pairs == states[revision]


@pytest.mark.parametrize("loses", ["the request", "the answer", "the process", "the user's patience"])
def test_it_is_finished_after_a_loss(store, loses):
    wanted = numbered(b"/app/", 400) | {b"/app/000200": b"the-marker"}
    revision = store.put(wanted)
    store.delete(b"/app/")
    words = ("undo", "/app/", "--to", revision, "--yes")
    with contextlib.closing(Relay(store.client_port)) as relay:
        relay.trap = Trap((b"the-marker",), loses_request=loses != "the answer")
        with subprocess.Popen(store.command(words, relay.address), stdout=subprocess.PIPE, text=True, env=ctl.environment()) as process:
            try:
                until(lambda: relay.trap.sprung_at and (loses != "the answer" or b"/app/000200" in store.pairs), "the transaction")
                if loses == "the process":
                    process.kill()
                    assert 0 < len(store.pairs) < 400
                    store.run(*words)
                elif loses == "the user's patience":
                    process.terminate()
                    relay.break_connections()
                    assert "Wrote 128 of 400 changes.\nTo undo this" in process.communicate(timeout=PATIENCE)[0] and process.returncode == 143
                    store.run(*words)
                else:
                    relay.break_connections()
                    assert "Wrote 400 of 400" in process.communicate(timeout=PATIENCE)[0] and process.returncode == 0
            finally:
                process.kill()
    assert store.pairs == wanted
    assert {pair.version for pair in store.client.call("Range", key=b"/app/", range_end=b"/app0").kvs} == {1}


@pytest.mark.parametrize("kind", KINDS)
def test_transactions_shrink_to_the_limits_and_the_largest_value_passes(kind):
    with Store(kind, "--max-txn-ops=5", "--max-request-bytes=20000") as store:
        def fits(size: int) -> bool:
            with contextlib.suppress(grpc.RpcError):
                return bool(store.client.call("Put", key=b"/app/largest", value=b"x" * size))
            return False
        assert any(fits(size) for size in range(20000, 19900, -1))
        for key, value in (numbered(b"/app/a", 12) | numbered(b"/app/b", 5, b"x" * 9000)).items():
            store.client.call("Put", key=key, value=value)
        wanted, revision = store.pairs, store.revision
        store.delete(b"/app/")
        store.run("undo", "/app/", "--to", revision, "--yes")
        assert store.pairs == wanted


def test_a_full_database_gets_advice_that_keeps_the_revision(store):
    revision, wanted = damage(store)
    alarm = {"memberID": store.client.call("Status").header.member_id, "alarm": "NOSPACE"}
    store.client.call("Alarm", action="ACTIVATE", **alarm)
    try:
        printed = store.run("undo", "/app/", "--to", revision, "--yes", status=1)
    finally:
        store.client.call("Alarm", action="DEACTIVATE", **alarm)
    assert "alarm disarm" in printed and f"--from FILE --to {revision}" in printed
    store.run("undo", "/app/", "--to", revision, "--yes")
    assert store.pairs == wanted


def test_the_rest_is_saved_if_it_stops_after_a_compaction(store, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    wanted = numbered(b"/app/old/", 300)
    revision = store.put(wanted)
    store.delete(b"/app/")
    store.put(numbered(b"/app/new/", 129))
    alarm = {"memberID": store.client.call("Status").header.member_id, "alarm": "NOSPACE"}
    try:
        with store.asked("undo", "/app/", "--to", revision, status=1) as printed:
            store.client.call("Compact", revision=store.revision)
            store.client.call("Alarm", action="ACTIVATE", **alarm)
    finally:
        store.client.call("Alarm", action="DEACTIVATE", **alarm)
    [file] = tmp_path.iterdir()
    assert f"`etcdctl import {file.name}`" in printed[-1] and "# to delete: /app/new/000128\n" in file.read_text()
    store.run("import", file)
    assert store.pairs == wanted | {b"/app/new/000128": b"v128"}


def test_a_snapshot_has_the_revisions_that_the_cluster_has_compacted(store, tmp_path):
    revision, wanted = damage(store)
    saved, snapshot = store.pairs, tmp_path / "saved.db"
    store.run("snapshot", "save", snapshot)
    store.client.call("Compact", revision=store.delete(b"/app/"))
    store.run("undo", "/app/", "--from", snapshot, "--yes")
    assert store.pairs == saved
    store.run("undo", "/app/", "--from", snapshot, "--to", revision, "--yes")
    assert store.pairs == wanted
    assert "has the revisions" in store.run("undo", "/app/", "--from", snapshot, "--to", store.revision, "--yes", status=3)
    snapshot.write_bytes(snapshot.read_bytes()[:5000])
    assert str(snapshot) in store.run("undo", "/app/", "--from", snapshot, "--yes", status=3)
    assert store.pairs == wanted


def test_keys_come_from_a_stopped_member_and_from_an_encrypted_backup(store, tmp_path):
    identity, packed = tmp_path / "identity", tmp_path / "backup.db.zst.age"
    with Store(store.label) as other:
        other.put({b"/app/a": b"1", b"/dir/b": b"2"})
        other.run("snapshot", "save", tmp_path / "backup.db")
        other.stop()
        store.run("undo", "/dir/", "--from", other.data, "--yes")
    subprocess.run(f"age-keygen -o identity && zstd -c backup.db | age -e -i identity -o {packed.name}", shell=True, cwd=tmp_path, check=True)
    assert "--identity" in store.run("undo", "/app/", "--from", packed, "--yes", status=3)
    store.run("undo", "/app/", "--from", packed, "--identity", identity, "--yes")
    assert store.pairs == {b"/app/a": b"1", b"/dir/b": b"2"}


def test_a_file_that_is_not_what_it_seems_does_not_overwrite_unasked(store, tmp_path):
    foreign, pairs = tmp_path / "foreign.db", {b"/app/a": b"new"}
    with Store(store.label) as other:
        revision = other.put({b"/app/a": b"old"})
        other.run("snapshot", "save", foreign)
        other.stop()
        database = next(path for name in ("lmdb", "db") if (path := other.data / "member/snap" / name).exists())
        old = database.read_bytes()
        with contextlib.closing(other.start().connect()) as client:
            client.call("Put", key=b"/app/a", value=b"new")
        other.kill()
        # As after a power loss, which takes back what the database has not synced.
        database.write_bytes(old)
        store.run("undo", "/app/", "--from", other.data, "--yes")
        assert store.pairs == pairs
        with next((other.data / "member/wal").glob("*.wal")).open("r+b") as log:
            log.seek(log.read(1 << 20).rindex(b"/app/a"))
            log.write(b"damage")
        printed = store.run("undo", "/app/", "--from", other.data, "--yes", status=3)
        assert "may be missing" in printed and f"--to {revision}" in printed and store.pairs == pairs
        store.run("undo", "/app/", "--from", other.data, "--to", revision, "--yes")
    store.put({b"/db/a": b"1"})
    assert "none of the selected keys" in store.run("undo", "/db/", "--from", foreign, "--yes", status=3)
    assert store.pairs == {b"/app/a": b"old", b"/db/a": b"1"}
    with store.asked("undo", "/db/", "--from", foreign) as printed:
        pass
    assert "another cluster" in printed[0] and store.pairs == {b"/app/a": b"old"}


def test_a_snapshot_of_this_cluster_from_before_the_prefix_empties_it(store, tmp_path):
    store.put({b"/other": b"1"})
    store.run("snapshot", "save", tmp_path / "before.db")
    store.put({b"/app/a": b"1"})
    store.run("undo", "/app/", "--from", tmp_path / "before.db", "--yes")
    assert store.pairs == {b"/other": b"1"}


def test_a_quota_stops_it_only_if_the_result_does_not_fit():
    with Store() as store:
        wanted = numbered(b"/app/a", 130, b"x" * 100) | numbered(b"/app/b", 130)
        revision, export = store.put(wanted), store.run("export", "/app/").encode()
        store.put(numbered(b"/app/a", 130) | numbered(b"/app/b", 130, b"x" * 100))
        store.run("quota", "set", "/app/", "--bytes", sum(len(key + value) for key, value in wanted.items()))
        store.run("undo", "/app/", "--to", revision, "--yes")
        assert wanted.items() <= store.pairs.items()
        for words in (["undo", "/app/", "--to", revision, "--yes"], ["import", "-"]):
            store.delete(b"/app/")
            store.run("quota", "set", "/app/", "--keys=200")
            assert "Stopped after 128 of 260 changes. Raise the quota" in store.run(*words, stdin=export, status=1)
            store.run("quota", "set", "/app/", "--keys=260")
            assert "Wrote 132 of 132" in store.run(*words, stdin=export)
            assert wanted.items() <= store.pairs.items()


@pytest.mark.parametrize("kind", KINDS)
def test_export_import_and_undo_over_tls(kind, tmp_path):
    with contextlib.closing(Authority()) as authority:
        with Store(kind, security=Security(authority, authority.issue("member"), authority.issue("ann"))) as store:
            revision, wanted = damage(store)
            store.run("snapshot", "save", tmp_path / "saved.db")
            damaged, export = store.pairs, store.run("export", "/app/").encode()
            assert store.report("undo", "/app/")["changes"][0]["puts"] == 2
            for source in ([], ["--from", tmp_path / "saved.db"]):
                store.run("undo", "/app/", "--to", revision, "--yes", *source)
                assert store.pairs == wanted
                store.run("import", "-", "--prune", stdin=export)
                assert store.pairs == damaged


@pytest.mark.parametrize("kind", KINDS)
def test_a_user_needs_rights_only_to_the_keys_concerned(kind):
    with Store(kind, "--bcrypt-cost=4") as store:
        revision, _ = damage(store)
        for line in ("user add root:root", "user grant-role root root", "user add ann:ann", "role add app", "user grant-role ann app",
                     "role grant-permission app --prefix readwrite /app/", "role grant-permission app readwrite /z", "auth enable"):
            store.run(*line.split())
        assert store.report("undo", "/app/", "--to", revision, "--yes", "--user=ann:ann")["written"] == 3
        assert store.report("undo", "/app/", "--limit=1", "--user=ann:ann")["changes"][0]["deletions"] == 1
        assert "roles must cover" in store.run("undo", "/app", "--to", revision, "--yes", "--user=ann:ann", status=1)
        both = b'{"keys": [{"key": "/app/a", "value": ""}, {"key": "/z", "value": ""}]}'
        assert store.report("import", "-", "--user=ann:ann", stdin=both)["written"] == 2
