"""The console in a browser: browsing and searching keys, their values, live changes, permissions, and the page on space and load."""

import base64
import json
import re

import pytest
import yaml

from etcdtest import paths
from etcdtest.browser import browser, chromium, expect  # noqa: F401
from etcdtest.pair import http
from etcdtest.users import READ, permission
from etcdtest.waiting import until
from keys_page import address, button, lines, link, log_in, member, names, panel, put, put_all, row, text_area  # noqa: F401
from test_console_ctl import Console

# ruff: noqa: F811

KUBERNETES = paths.ROOT / "Tests/Fixtures/kubernetes"
SET_HIDDEN = """(value) => {
    Object.defineProperty(document, "hidden", { value, configurable: true });
    document.dispatchEvent(new Event("visibilitychange"));
}"""


def watches(member) -> int:
    return json.loads(http(member.endpoint + "/debug/watches")[2])["watches"]


def test_the_tree_has_keys_of_every_shape_and_is_used_by_keyboard(member, client, browser):
    put_all(client, {b"/a/": b"slash", b"/a/b/c": b"deep", b"/a/b/d": b"x" * 100, b"/a/\xff\0": b"binary", b"plain": b"1", b"s:t:u": b"colon"})
    page = browser.open(address(member))
    expect(names(page)).to_have_text(["/a/", "plain", "s:t:u"])
    expect(row(page, "/a/").locator(".column-keys, .column-size")).to_have_text(["4", "135 B"])

    page.keyboard.press("b")
    page.keyboard.press("ArrowRight")
    expect(names(page)).to_have_text(["/a/", "/a/", "b/", r"\xff\x00", "plain", "s:t:u"])
    for keys, value in ((["ArrowDown"], "slash"), (["ArrowDown", "ArrowDown"], "binary")):
        for key in [*keys, "Enter"]:
            page.keyboard.press(key)
        expect(lines(page)).to_have_text([value])
    page.reload()
    expect(page.get_by_role("treeitem", selected=True)).to_contain_text(r"\xff\x00")
    expect(lines(page)).to_have_text(["binary"])

    row(page, "b/").click()
    expect(names(page)).to_have_text(["c", "d"])
    link(page, "Size").click()
    expect(names(page)).to_have_text(["d", "c"])
    page.keyboard.press("p")
    page.get_by_role("dialog").get_by_label("Prefix").fill("s:")
    page.get_by_label("Separator").fill(":")
    page.keyboard.press("Enter")
    expect(names(page)).to_have_text(["t:"])
    page.keyboard.press("Backspace")
    expect(names(page).filter(has_text=re.compile("^s:$"))).to_be_visible()


def test_a_large_folder_comes_in_pages_and_only_the_rows_in_view_are_elements(member, client, browser):
    put_all(client, {b"/flat/%04d" % number: b"" for number in range(700)})
    page = browser.open(address(member, prefix="/flat/"))
    expect(names(page).first).to_have_text("0000")
    assert page.get_by_role("tree").evaluate("(tree) => tree.scrollHeight") < 300 * 28
    until(lambda: page.get_by_role("tree").press("End") or row(page, "0699").count(), "the last key is reached")
    assert page.get_by_role("treeitem").count() < 60
    expect(row(page, "0699")).to_have_attribute("aria-posinset", "700")
    page.goto(address(member, prefix="/flat/055"))
    expect(names(page)).to_have_text([f"055{digit}" for digit in range(10)])


def test_values_are_shown_in_every_view_and_no_number_is_rounded(member, client, browser):
    text = '{"id":9007199254740993,"z":1.10,"list":[{"a":"no","b":[[],{}]},"x: y",null,"é\\n"],"2":true}'
    lease = (1 << 62) + 1
    client.call("LeaseGrant", TTL=3600, ID=lease)
    put(client, b"/json", text.encode(), lease=lease)
    put_all(client, {b"/yaml": b"a: 1\nb: two # note\n", b"/large": b"line\n" * 200_000})
    page = browser.open(address(member, key="/json"))
    expect(lines(page).nth(1)).to_have_text('"id": 9007199254740993,')
    assert re.sub(r"\s", "", "".join(lines(page).all_text_contents())) == text.replace(" ", "")
    expect(link(page, "4000000000000001")).to_be_visible()
    link(page, "YAML").click()
    expect(lines(page).first).to_have_text("id: 9007199254740993")
    assert yaml.safe_load("\n".join(lines(page).all_text_contents())) == json.loads(text)
    link(page, "Hex").click()
    expect(lines(page).first).to_contain_text("7b 22 69 64 22 3a 39 30")
    with page.expect_download() as download:
        button(page, "Download the value").click()
    assert download.value.path().read_bytes() == text.encode()

    row(page, "/yaml").click()
    expect(page.locator(".syntax-name")).to_have_text(["a", "b"])
    expect(page.locator(".syntax-comment")).to_have_text("# note")
    row(page, "/large").click()
    expect(lines(page)).to_have_count(500)
    button(page, "Show more").click()
    expect(lines(page)).to_have_count(1000)


def test_a_kubernetes_secret_is_masked_everywhere_until_it_is_revealed(member, client, browser):
    key, secret = b"/registry/secrets/shop/login", (KUBERNETES / "secret.protobuf").read_bytes()
    put(client, key, secret.replace(b"correct", b"earlier"))
    put(client, key, secret)

    def is_shown() -> bool:
        return any(form in page.content() for form in ("horse", base64.b64encode(b"correct-horse-battery").decode()))

    page = browser.open(address(member, key=key, view="hex", q="correct"))
    expect(lines(page).filter(has_text="kind: Secret")).to_be_visible()
    expect(page.get_by_role("option")).to_contain_text("In the value of a secret")
    assert not is_shown()
    link(page, "History").click()
    expect(panel(page)).to_contain_text("The differences are in data that is masked.")
    assert not is_shown()
    button(page, "Reveal").click()
    until(is_shown, "the secret is revealed")


def test_a_search_covers_keys_that_are_not_loaded_and_can_be_cancelled_and_continued(member, client, browser):
    put_all(client, {b"/many/%04d" % number: b"hay" for number in range(600)} | {b"/z/deep/one": b"a Needle here", b"/z/needle": b""})
    page = browser.open(address(member))
    expect(names(page)).to_have_text(["/many/", "/z/"])
    page.keyboard.press("/")
    page.keyboard.type("needle\n")
    expect(page.get_by_role("option")).to_have_text(["/z/deep/onea Needle here", "/z/needleIn the key"])
    page.get_by_label("Match case").check()
    expect(page.get_by_role("option")).to_have_text(["/z/needleIn the key"])
    link(page, "Values").click()
    expect(page.get_by_text("Nothing found")).to_be_visible()

    page.goto(address(member, q="hay"))
    status = page.locator(".list > footer")
    expect(status).to_contain_text("500 matches in 500 of 602 keys")
    held = []
    page.route("**/usage/search", lambda route: held.append(route), times=1)
    button(page, "Continue").click()
    until(lambda: page.title() and held, "the next part is asked for")
    button(page, "Cancel").click()
    # The search's revision is gone, so it goes on at the present one.
    client.call("Compact", revision=put(client, b"/z/more", b"hay"))
    button(page, "Continue").click()
    expect(status).to_have_text("601 matches in 603 keys")


def test_changes_appear_through_one_watch_which_a_hidden_tab_and_a_flood_end(member, client, browser):
    put(client, b"/live/a", b"one")
    page = browser.open(address(member, prefix="/live/"))
    expect(page.locator(".live")).to_have_text("Live")
    put(client, b"/live/b", b"two")
    expect(names(page)).to_have_text(["a", "b"])
    expect(page.get_by_role("row").filter(has_text="created")).to_contain_text("/live/b")
    row(page, "a").click()
    expect(lines(page)).to_have_text(["one"])
    put(client, b"/live/a", b"changed")
    expect(lines(page)).to_have_text(["changed"])
    assert watches(member) == 1

    page.evaluate(SET_HIDDEN, True)
    until(lambda: watches(member) == 0, "the hidden tab closes its watch")
    client.call("DeleteRange", key=b"/live/a")
    page.evaluate(SET_HIDDEN, False)
    expect(panel(page)).to_contain_text("There is no such key")
    expect(names(page)).to_have_text(["b"])

    put_all(client, {b"/live/flood/%d" % number: b"" for number in range(128)})
    expect(page.locator(".live")).to_have_text("Polling")
    until(lambda: watches(member) == 0, "the watch is given up")
    put(client, b"/live/a", b"polled")
    expect(lines(page)).to_have_text(["polled"])
    expect(names(page)).to_have_text(["a", "b", "flood/"])


def test_a_user_who_may_read_one_prefix_browses_it_and_learns_nothing_of_another(member, client, browser):
    put_all(client, {b"/a/mine": b"word"} | {b"/b/hidden-%d" % number: b"word" for number in range(7)})
    client.call("RoleAdd", name="a")
    client.call("RoleGrantPermission", name="a", perm=permission(READ, b"/a/", b"/a0"))
    for user, role in (("root", "root"), ("alice", "a")):
        client.call("UserAdd", name=user, password=user)
        client.call("UserGrantRole", user=user, role=role)
    client.call("AuthEnable")
    page = browser.open(address(member))
    log_in(page, "alice", "alice")
    expect(names(page)).to_have_text(["/a/"])
    expect(page.locator(".list > footer")).to_have_text("1 key · 11 BOnly what you may read")
    expect(page.locator(".live")).to_have_text("Polling")
    for place, text in [
        (address(member, q="word"), "1 match in 1 key"), (address(member, "load"), "11 B in 1 key"),
        (address(member, "load", tab="traffic"), "only the keys that you may read"), (address(member, "load", tab="watches"), "Not permitted"),
    ]:
        page.goto(place)
        expect(page.get_by_role("main")).to_contain_text(text)
        assert "/b/" not in page.get_by_role("main").inner_text()
    page.goto(address(member, key="/b/hidden-0"))
    expect(page.get_by_text("Not permitted")).to_have_count(2)

    page.goto(address(member, key="/a/mine"))
    expect(page.locator(".live")).to_have_text("Live")
    expect(lines(page)).to_have_text(["word"])
    expect(button(page, "Edit")).to_have_count(0)


@pytest.mark.parametrize("kind", ["member", "snapshot"])
def test_a_console_that_only_reads_shows_keys_and_history_and_offers_no_change(member, client, browser, tmp_path, kind):
    put(client, b"/a/key", b"old")
    put(client, b"/a/key", b"new")

    def look(page) -> None:
        page.get_by_role("link", name="Keys", exact=True).click()
        row(page, "/a/").click()
        expect(names(page)).to_have_text(["key"])
        expect(page.get_by_role("main").get_by_text(re.compile("New key|Delete"))).to_have_count(0)
        row(page, "key").click()
        link(page, "History").click()
        expect(page.locator("del, ins")).to_have_text(["old", "new"])
        page.get_by_role("link", name="Created").click()
        expect(lines(page)).to_have_text(["old"])
        expect(page.get_by_role("button", name=re.compile("Edit|Delete|Go back"))).to_have_count(0)
        expect(page.locator(".live")).to_have_count(0 if kind == "snapshot" else 1)
        link(page, "Space and load").click()
        expect(page.get_by_role("main")).to_contain_text("9 B in 1 key")

    if kind == "member":
        member.stop()
        member.flags.append("--ui-read-only")
        look(browser.open(address(member.start())))
    else:
        (tmp_path / "snapshot.db").write_bytes(b"".join(piece.blob for piece in client.snapshot()))
        with Console("--snapshot", str(tmp_path / "snapshot.db")) as console:
            look(browser.open(console.addresses()[0]))


def test_the_treemap_has_areas_in_proportion_and_the_busiest_and_the_watchers_are_named(member, client, browser):
    put_all(client, {b"/big/x/1": b"." * 5992, b"/big/y/1": b"." * 2992, b"/small/1": b"." * 1492, b"/small/2": b"." * 1492})
    page = browser.open(address(member, "load"))
    expect(page.locator(".tile-part .mono")).to_have_text(["x/", "y/", "1", "2"])
    big, small = page.locator(".tile").evaluate_all("(tiles) => tiles.map((tile) => tile.offsetWidth * tile.offsetHeight)")
    assert big / small == pytest.approx(3, rel=0.05)
    expect(page.locator("tbody .share")).to_have_text(["75%", "25%"])
    page.locator(".tile-face").first.click(position={"x": 10, "y": 10})
    expect(page.locator("tbody .name")).to_have_text(["/big/x/", "/big/y/"])

    browser.open(address(member))
    for _ in range(20):
        put(client, b"/big/y/hot")
    link(page, "Traffic").click()
    expect(page.get_by_role("region", name="Busiest prefixes").locator("tbody tr").first).to_contain_text("/big/y/")
    expect(page.get_by_role("region", name="Busiest addresses")).to_contain_text("127.0.0.1")
    link(page, "Watches").click()
    expect(page.get_by_role("cell")).to_have_text(["127.0.0.1", "Without a login", "1", "1", "0", "0"])


def test_a_match_in_a_large_value_is_shown_in_its_place(member, client, browser):
    items = json.dumps([{"id": number, "name": f"item-{number}"} for number in range(5000)], separators=(",", ":")).encode()
    put_all(client, {b"/items": items, b"/binary": b"\xff" * 100_000 + b"needle"})
    page = browser.open(address(member))
    for query, marked in [("ITEM-4900", "item-4900"), ('"id":4800,', '"id":4800,'), ("needle", "needle")]:
        page.goto(address(member, q=query))
        expect(page.get_by_role("option").locator("mark")).to_have_text(marked)
        page.get_by_role("option").click()
        expect(lines(page).locator("mark")).to_have_text(marked)
        expect(lines(page).locator("mark")).to_be_in_viewport()
    shown = lines(page).count()
    button(page, "Show earlier lines").click()
    expect(lines(page)).to_have_count(shown + 500)


def test_a_link_opens_the_tree_at_its_key_also_far_down_in_a_folder(member, client, browser):
    put_all(client, {b"/big/%04d/key" % number: b"" for number in range(1500)})
    page = browser.open(address(member, prefix="/big/"))
    for number in ("0700", "1400", "0003"):
        page.goto(address(member, prefix="/big/", key=f"/big/{number}/key"))
        selected = page.get_by_role("treeitem", selected=True)
        expect(selected).to_have_attribute("href", re.compile(f"key=/big/{number}/key"))
        expect(selected).to_be_in_viewport()
