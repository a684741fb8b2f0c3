"""The console in a browser: saving, conflicts, history, deletions, and the v2 keys."""

import json
import os
import subprocess

from etcdtest import paths
from etcdtest.browser import browser, chromium, expect  # noqa: F401
from etcdtest.ctl import environment
from etcdtest.v2 import AUTH, JSON, KEYS, Connection
from etcdtest.waiting import PATIENCE
from keys_page import (  # noqa: F401
    address,
    all_pairs,
    button,
    edit,
    lines,
    link,
    log_in,
    member,
    names,
    panel,
    put,
    put_all,
    row,
    save,
    stored,
    text_area,
)

# ruff: noqa: F811

# As a float, it would be rounded.
LEASE = (1 << 62) + 1


def lose_answer(route) -> None:
    route.fetch()
    route.abort()


def test_the_second_of_two_editors_sees_the_conflict_and_keeps_the_edit_and_the_lease(member, client, browser):
    client.call("LeaseGrant", TTL=3600, ID=LEASE)
    put(client, b"/shared", b"first", lease=LEASE)
    ann, bob = (browser.open(address(member, key="/shared")) for _ in range(2))
    edit(ann, "by ann")
    edit(bob, "by bob")
    save(ann)
    expect(lines(ann)).to_have_text(["by ann"])
    bob.keyboard.press("Control+Enter")
    expect(panel(bob)).to_contain_text("Somebody else has changed this key.")
    expect(bob.locator("del, ins")).to_have_text(["first", "by ann", "by ann", "by bob"])
    expect(text_area(bob)).to_have_value("by bob")
    assert stored(client, b"/shared").value == b"by ann"

    link(bob, "Close the key").click()
    button(bob, "Keep editing").click()
    put(client, b"/shared", b"by a third", ignore_lease=True)
    button(bob, "Save over their change").click()
    expect(bob.locator("ins").first).to_have_text("by a third")
    save(bob, "Save over their change")
    assert (stored(client, b"/shared").value, stored(client, b"/shared").lease) == (b"by bob", LEASE)
    expect(lines(ann)).to_have_text(["by bob"])


def second_click(page, target) -> None:
    """The second half of a double click."""
    target.hover()
    page.mouse.down(click_count=2)
    page.mouse.up(click_count=2)


def test_a_double_click_or_a_repeated_key_does_not_agree_to_a_conflict(member, client, browser):
    put(client, b"/dir/key", b"first")
    page = browser.open(address(member, key="/dir/key"))
    writes = []
    page.on("request", lambda request: request.url.endswith("/kv/txn") and writes.append(request))
    edit(page, "mine")
    put(client, b"/dir/key", b"theirs")
    page.keyboard.press("Control+s")
    over = button(page, "Save over their change")
    expect(over).to_be_visible()
    page.keyboard.press("Control+s")
    second_click(page, over)
    button(page, "Cancel").click()
    expect(lines(page)).to_have_text(["theirs"])

    link(page, "Close the key").click()
    button(page, "Delete prefix…").click()
    delete = button(page.get_by_role("dialog"), "Delete")
    delete.focus()
    put(client, b"/dir/late")
    page.keyboard.down("Enter")
    expect(page.get_by_role("dialog")).to_contain_text("nothing was deleted")
    page.keyboard.down("Enter")
    page.keyboard.up("Enter")
    second_click(page, delete)
    button(page, "Cancel").click()
    assert (len(writes), all_pairs(client)) == (1, {b"/dir/key": b"theirs", b"/dir/late": b""})


def test_a_change_is_shown_although_its_first_reading_fails(member, client, browser):
    put(client, b"/key", b"old")
    page = browser.open(address(member, key="/key"))
    expect(page.get_by_text("Live", exact=True)).to_be_visible()
    expect(lines(page)).to_have_text(["old"])
    page.route("**/kv/range", lambda route: route.abort(), times=1)
    put(client, b"/key", b"new")
    expect(lines(page)).to_have_text(["new"])


def test_going_back_is_not_offered_above_another_key(member, client, browser):
    client.call("LeaseGrant", TTL=3600, ID=LEASE)
    first = put(client, b"/a", b"old", lease=LEASE)
    put_all(client, {b"/a": b"new", b"/b": b"other"})
    page = browser.open(address(member, key="/a", tab="history", revision=first))
    held = []
    page.route("**/lease/timetolive", lambda route: held.append(route))
    button(page, "Go back to this…").click()
    row(page, "/b").click()
    expect(lines(page)).to_have_text(["other"])
    with page.expect_request_finished(lambda request: request.url.endswith("/timetolive")):
        held[0].continue_()
    link(page, "History").click()
    expect(page.get_by_role("navigation", name="Versions")).to_contain_text("Now")
    expect(page.get_by_role("dialog")).to_have_count(0)


def test_the_undo_command_outlives_a_deletion_whose_answer_is_lost(member, client, browser):
    revision = put(client, b"/dir/key")
    page = browser.open(address(member, prefix="/dir/"))
    button(page, "Delete prefix…").click()
    dialog = page.get_by_role("dialog")
    expect(dialog).to_contain_text("This deletes 1 key")
    page.route("**/kv/txn", lose_answer, times=1)
    page.route("**/usage/children", lambda route: route.abort())
    button(dialog, "Delete").click()
    expect(dialog).to_contain_text("It is not known whether the keys were deleted")
    button(dialog, "Delete").click()
    expect(page.get_by_role("dialog", name="Deleted 0 keys")).to_contain_text(f"etcdctl undo --to {revision} --keep-new /dir/")


def test_saving_changes_only_the_bytes_that_were_edited(member, client, browser):
    cases = {
        b"bom-crlf": (b"\xef\xbb\xbfa\r\nb\r\n", "a\nB\nnew\n", b"\xef\xbb\xbfa\r\nB\r\nnew\r\n"),
        b"mixed": (b"a\nb\r\nc\rd\ne", "A\nb\nC\ne", b"A\nb\r\nC\re"),
        b"json": (b'{ "n":9007199254740993,\t"x":1}', '{ "n":9007199254740993,\t"x":2}', b'{ "n":9007199254740993,\t"x":2}'),
        b"binary": (b"\x00\xff\r\n", "00 fe 0d 0a", b"\x00\xfe\r\n"),
    }
    put_all(client, {key: before for key, (before, _, _) in cases.items()})
    page = browser.open(address(member))
    for key, (_, typed, after) in cases.items():
        row(page, key.decode()).click()
        expect(panel(page).get_by_role("heading", level=2)).to_have_text(key.decode())
        edit(page, typed)
        save(page)
        assert stored(client, key).value == after
    edit(page, "00 f")
    button(page, "Save").click()
    expect(panel(page)).to_contain_text("“f” in line 1 is not a byte.")

    large = bytes(range(256)) * 256 + b"end"
    with page.expect_file_chooser() as chooser:
        button(page, "From a file…").click()
    chooser.value.set_files({"name": "large", "mimeType": "application/octet-stream", "buffer": large})
    button(page, "Next part").click()
    expect(text_area(page)).to_have_value("65 6e 64")
    text_area(page).fill("00")
    save(page)
    assert stored(client, b"binary").value == large[:-3] + b"\0"


def test_a_new_key_may_be_binary_and_does_not_replace_an_existing_one(member, client, browser):
    put(client, b"/app/taken", b"theirs")
    page = browser.open(address(member, prefix="/app/"))
    link(page, "New key").click()
    name = page.get_by_role("textbox", name="Key")
    name.fill("/app/taken")
    text_area(page).fill("mine")
    button(page, "Create").click()
    expect(panel(page)).to_contain_text("This key exists already.")
    name.fill(r"/app/\xff")
    save(page, "Create")
    expect(names(page)).to_have_text(["taken", r"\xff"])
    assert all_pairs(client) == {b"/app/taken": b"theirs", b"/app/\xff": b"mine"}


def test_a_write_whose_answer_is_lost_is_settled_by_reading(member, client, browser):
    put(client, b"/key", b"old")
    page = browser.open(address(member, key="/key"))
    edit(page, "new")
    page.route("**/kv/txn", lambda route: route.abort(), times=1)
    button(page, "Save").click()
    expect(panel(page)).to_contain_text("The key is unchanged so far")
    page.route("**/kv/txn", lose_answer, times=1)
    save(page)
    assert (stored(client, b"/key").value, stored(client, b"/key").version) == (b"new", 2)


def test_the_history_crosses_deletions_ends_at_the_compaction_and_leads_back(member, client, browser):
    put(client, b"/key", b"compacted")
    oldest = put(client, b"/key", b"same\none")
    client.call("Compact", revision=put(client, b"/other"))
    second = put(client, b"/key", b"same\ntwo")
    deletion = client.call("DeleteRange", key=b"/key").header.revision
    third = put(client, b"/key", b"three")
    page = browser.open(address(member, key="/key"))
    button(page, "Delete the key").click()
    button(page.get_by_role("dialog"), "Delete").click()
    link(page, "Look in the history").click()
    versions = page.get_by_role("navigation", name="Versions")
    told = [(third + 1, "Deleted"), (third, "Created"), (deletion, "Deleted"), (second, "Version 3"), (oldest, "Version 2")]
    expect(versions.get_by_role("link")).to_have_text([f"Revision {revision} {what}" for revision, what in told])
    expect(versions).to_contain_text("Older revisions are compacted.")
    versions.get_by_text("Version 3").click()
    expect(page.locator("del, ins")).to_have_text(["one", "two"])

    versions.get_by_text("Version 2").click()
    expect(lines(page)).to_have_text(["same", "one"])
    button(page, "Go back to this…").click()
    expect(page.get_by_role("dialog")).to_contain_text("The key is created again")
    client.call("LeaseGrant", TTL=3600, ID=LEASE)
    put(client, b"/key", b"meanwhile", lease=LEASE)
    button(page, "Go back").click()
    expect(page.get_by_role("dialog")).to_contain_text("Somebody else has changed the key meanwhile")
    assert stored(client, b"/key").value == b"meanwhile"
    button(page, "Go back").click()
    expect(page.get_by_role("dialog")).to_have_count(0)
    assert (stored(client, b"/key").value, stored(client, b"/key").lease) == (b"same\none", LEASE)


def test_deleting_a_prefix_spares_later_writes_and_its_undo_command_works_in_a_shell(member, client, browser, tmp_path):
    prefix = b"-it's $(exit 9) \xff\\u0041" + "\u202e\U000e0041/".encode()
    put_all(client, {prefix + b"a/1": b"1", prefix + b"a/2": b"2", prefix + b"b": b"3", b"other": b"stays"})
    page = browser.open(address(member, prefix=prefix))
    button(page, "Delete prefix…").click()
    dialog = page.get_by_role("dialog")
    expect(dialog).to_contain_text("This deletes 3 keys")
    expect(dialog.locator("tbody tr")).to_have_count(2)
    put(client, prefix + b"late", b"4")
    before = all_pairs(client)
    button(dialog, "Delete").click()
    expect(dialog).to_contain_text("Keys were written after the preview, so nothing was deleted.")
    expect(dialog).to_contain_text("This deletes 4 keys")
    assert all_pairs(client) == before

    button(dialog, "Delete").click()
    expect(dialog).to_contain_text("Deleted 4 keys")
    assert all_pairs(client) == {b"other": b"stays"}
    put(client, prefix + b"newer", b"5")
    (tmp_path / "etcdctl").symlink_to(paths.ETCDCTL)
    variables = {
        "PATH": f"{tmp_path}:{os.environ['PATH']}", "ETCDCTL_ENDPOINTS": member.address, "ETCDCTL_COMMAND_TIMEOUT": f"{PATIENCE:.0f}s",
        "ETCDCTL_DIAL_TIMEOUT": f"{PATIENCE:.0f}s", "LC_ALL": "C",
    }
    command = dialog.locator("pre").inner_text().replace("undo", "undo --yes", 1)
    subprocess.run(["bash", "-c", command], env=environment(variables), check=True, timeout=PATIENCE)
    assert all_pairs(client) == before | {prefix + b"newer": b"5"}
    # A shell that does not know $'…' must not find the end of the quotation in the prefix.
    assert command.count("'") == 2


def test_a_prefix_that_grows_large_after_its_preview_is_not_deleted_without_the_typed_word(member, client, browser):
    put(client, b"/a/first", b"1")
    page = browser.open(address(member, prefix=b"/a/"))
    button(page, "Delete prefix…").click()
    dialog = page.get_by_role("dialog")
    expect(dialog).to_contain_text("This deletes 1 key")
    put_all(client, {b"/a/%d" % number: b"1" for number in range(100)})
    for _ in range(2):
        button(dialog, "Delete").click()
        expect(dialog).to_contain_text("There are more than 100 keys by now")
    page.keyboard.press("Escape")
    button(page, "Delete prefix…").click()
    expect(dialog).to_contain_text("This deletes 101 keys")
    expect(button(dialog, "Delete")).to_be_disabled()
    assert len(all_pairs(client)) == 101


def test_v2_keys_are_browsed_edited_with_their_ttl_and_deleted(member, browser):
    v2 = Connection(member)
    v2.ask("PUT", f"{KEYS}/dir/a%20%3F%23%25", "value=one&ttl=3000")
    v2.ask("PUT", f"{KEYS}/dir/sub/b", "value=two")
    page = browser.open(address(member))
    link(page, "v2").click()
    row(page, "/dir/").click()
    expect(names(page)).to_have_text(["a ?#%", "sub/"])
    row(page, "a ?#%").click()
    edit(page, "a&b=c+\n")
    v2.ask("PUT", f"{KEYS}/dir/a%20%3F%23%25", "value=theirs&ttl=2000")
    button(page, "Save").click()
    expect(page.locator("ins").first).to_have_text("theirs")
    save(page, "Save over their change")
    node = json.loads(v2.ask("GET", f"{KEYS}/dir/a%20%3F%23%25")[2])["node"]
    assert node["value"] == "a&b=c+\n" and 1000 < node["ttl"] <= 2000
    expect(lines(page).first).to_have_text("a&b=c+")
    button(page, "Delete the key").click()
    button(page.get_by_role("dialog"), "Delete").click()
    expect(names(page)).to_have_text(["sub/"])

    row(page, "sub/").click()
    button(page, "Delete directory…").click()
    expect(page.get_by_role("dialog")).to_contain_text("/dir/sub/b")
    button(page.get_by_role("dialog"), "Delete").click()
    expect(page.get_by_text("No keys here")).to_be_visible()
    assert "nodes" not in json.loads(v2.ask("GET", f"{KEYS}/dir")[2])["node"]

    page.goto(address(member, api="v2", key="/../../about"))
    expect(panel(page)).to_contain_text("has no level named")
    v2.ask("PUT", f"{AUTH}/users/root", json.dumps({"user": "root", "password": "secret"}), JSON)
    v2.ask("PUT", f"{AUTH}/roles/guest", json.dumps({"role": "guest"}), JSON)
    v2.ask("PUT", f"{AUTH}/enable")
    page.goto(address(member, api="v2"))
    button(page, "Log in to v2").click()
    log_in(page, "root", "secret")
    expect(names(page)).to_have_text(["/dir/"])
    v2.close()


def test_shortcuts_mean_the_row_under_the_cursor(member, client, browser):
    put_all(client, {b"/db/config": b"1", b"/db/leader": b"2", b"/db/shards/a": b"3"})
    page = browser.open(address(member, key="/db/config"))
    dialog = page.get_by_role("dialog")
    page.get_by_role("treeitem", name="config").click()
    expect(button(page, "Edit")).to_be_visible()
    for key in ("ArrowDown", "Delete"):
        page.keyboard.press(key)
    expect(dialog).to_contain_text("/db/leader")
    expect(dialog).to_contain_text(f"On default at {member.address}, cluster {client.call('Status').header.cluster_id:x}")
    page.keyboard.press("Escape")
    for key in ("ArrowDown", "Delete"):
        page.keyboard.press(key)
    expect(dialog).to_contain_text("all that begin with /db/shards/")
    button(dialog, "Delete").click()
    button(dialog, "Undo this…").click()
    button(dialog, "Write 1 change").click()
    button(dialog, "Close").click()
    assert len(all_pairs(client)) == 3
    for key in ("b", "Home", "ArrowDown", "e"):
        page.keyboard.press(key)
    expect(text_area(page)).to_have_value("2")


def test_format_keeps_the_last_newline_and_can_be_undone(member, client, browser):
    put(client, b"/config", b'{"a":1}\r\n')
    page = browser.open(address(member, key="/config"))
    button(page, "Edit").click()
    for undo in (button(page, "Undo").click, lambda: page.keyboard.press("Control+z")):
        button(page, "Format").click()
        expect(text_area(page)).to_have_value('{\n  "a": 1\n}\n')
        undo()
        expect(text_area(page)).to_have_value('{"a":1}\n')
    button(page, "Format").click()
    save(page)
    assert stored(client, b"/config").value == b'{\r\n  "a": 1\r\n}\r\n'
