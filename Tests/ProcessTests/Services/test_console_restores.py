"""The console in a browser changes only what it has shown, not a restored cluster or another prefix, and its notices lead to what helps."""

import json
import re
import shutil

import pytest

from etcdtest.browser import browser, chromium, expect  # noqa: F401
from etcdtest.waiting import until
from keys_page import address, all_pairs, button, edit, link, log_in, member, panel, put, put_all  # noqa: F401
from test_console_freshness import nginx, parted  # noqa: F401
from test_console_prefixes import choose_file

# ruff: noqa: F811

EXPORT = json.dumps({"prefix": "/app/", "keys": [{"key": "/app/a", "value": "new"}, {"key": "/app/sub/b", "value": "new"}]}).encode()


def replace(member, client, browser_page, revision: int, token: str | None = None):
    """Starts the member on other data. The page's polls are held, so that only the check before a write can notice it."""
    browser_page.evaluate("Object.defineProperty(document, 'hidden', {value: true}); document.dispatchEvent(new Event('visibilitychange'))")
    member.kill()
    shutil.rmtree(member.data)
    member.flags += ["--initial-cluster-token", token] if token else []
    member.start()
    for _ in range(revision - 1):
        until(lambda: put(client, b"/app/y", b"1"), "the member writes")


def ask_to_delete(page):
    button(page, "Delete prefix…").click()
    return "Delete"


def ask_to_import(page):
    button(choose_file(page, EXPORT), "Preview").click()
    return "Write 2 changes"


def ask_to_compact(page):
    link(page, "Space and load").click()
    button(page, "Compact").click()
    return "Compact"


@pytest.mark.parametrize("ask, revision, token", [(ask_to_delete, 2, None), (ask_to_import, 9, "other"), (ask_to_compact, 9, "other")])
def test_a_question_is_void_after_a_restore(member, client, browser, ask, revision, token):
    for _ in range(4):
        put(client, b"/app/x", b"1")
    page = browser.open(address(member, prefix="/app/"))
    dialog = page.get_by_role("dialog")
    action = button(dialog, ask(page))
    expect(action).to_be_enabled()
    name = f"cluster {client.call('Status').header.cluster_id:x}"
    expect(dialog).to_contain_text(name)
    replace(member, client, page, revision, token)
    action.dispatch_event("click")
    expect(dialog).to_contain_text("This question is void.")
    expect(action).to_be_disabled()
    expect(dialog).to_contain_text(name)
    expect(page.locator(".banner")).to_contain_text("Another cluster" if token else "revision has gone back")
    answer = client.call("Range", key=b"/", range_end=b"0", revision=2)
    assert (answer.header.revision, [pair.key for pair in answer.kvs]) == (revision, [b"/app/y"])


def test_a_deletion_spares_other_keys_when_the_restored_revision_has_passed_the_old_one(member, client, browser):
    put(client, b"/app/x", b"1")
    page = browser.open(address(member, prefix="/app/"))
    dialog = page.get_by_role("dialog")
    ask_to_delete(page)
    expect(dialog).to_contain_text("/app/x")
    replace(member, client, page, 2)
    put(client, b"/elsewhere", b"1")
    button(dialog, "Delete").click()
    expect(dialog).to_contain_text("nothing was deleted")
    expect(dialog).to_contain_text("/app/y")
    assert client.call("Range", key=b"/app/y").count == 1


@pytest.mark.parametrize("prefix, written", [("/stage/", [b"/stage/a", b"/stage/sub/b"]), ("/app/sub/", [b"/app/sub/b"])])
def test_an_import_stays_under_the_open_prefix(member, client, browser, prefix, written):
    outside = {b"/app/a": b"old", b"/app/extra": b"old"}
    put_all(client, outside | {prefix.encode() + b"pruned": b"old"})
    page = browser.open(address(member, prefix=prefix))
    dialog = choose_file(page, EXPORT)
    dialog.get_by_label("Delete keys that the file lacks").check()
    button(dialog, "Preview").click()
    expect(dialog).to_contain_text(f"The keys to delete are under {prefix} and not in the file.")
    button(dialog, f"Write {len(written) + 1} changes").click()
    expect(dialog).to_contain_text("All changes are written")
    assert all_pairs(client) == outside | dict.fromkeys(written, b"new")


def test_an_undo_on_a_full_database_advises_a_snapshot_before_the_compaction(member, client, browser):
    revision = put(client, b"/app/a", b"1")
    put(client, b"/app/a", b"2")
    client.call("Alarm", action="ACTIVATE", alarm="NOSPACE", memberID=client.call("Status").header.member_id)
    page = browser.open(address(member, prefix="/app/"))
    expect(page.locator(".banner")).to_contain_text("although there is room")
    button(page, "Undo…").click()
    dialog = page.get_by_role("dialog")
    dialog.get_by_label("Go back to revision").fill(str(revision))
    button(dialog, "Preview").click()
    expect(dialog).to_contain_text("The write will fail")
    button(dialog, "Write 1 change").click()
    expect(dialog).to_contain_text("There is no room")
    expect(dialog).to_contain_text("Do not compact yet")
    expect(dialog.locator("pre")).to_contain_text(f"etcdctl undo --from before-undo.db --to {revision} /app/")


def test_a_frozen_member_is_not_called_live_while_its_answer_is_awaited(member, browser):
    page = browser.open(address(member))
    expect(page.locator(".live")).to_have_text("Live")
    member.freeze()
    expect(page.locator(".live")).to_have_text("Not confirmed")
    member.resume()
    expect(page.locator(".live")).to_have_text("Live")
    expect(page.locator(".banner")).to_be_empty()


def test_a_conflict_replaces_the_notice_that_announced_it(member, client, browser):
    put(client, b"/key", b"plain")
    page = browser.open(address(member, key="/key"))
    edit(page, "mine")
    put(client, b"/key", b"apiVersion: v1\nkind: Secret\nmetadata:\n  name: x\nstringData:\n  p: swordfish\n")
    expect(panel(page)).to_contain_text("Saving will show how")
    button(page, "Save").click()
    expect(panel(page)).to_contain_text("What they changed")
    expect(panel(page)).not_to_contain_text("Saving will show how")
    assert "swordfish" not in page.content()


def test_a_learner_offers_no_changes_and_leads_to_a_voter(clusters, browser, tmp_path):
    cluster = clusters("ours", flags=["--enable-ui"])
    voter, learner = cluster.members[0], cluster.join("ours", learner=True, wait=False)
    until(lambda: learner.call("Status").isLearner, "the learner answers")
    with nginx(learner, tmp_path) as url:
        page = browser.open(url + "#/keys")
        expect(link(page, f"Open on {voter.name}")).to_have_attribute("href", f"{voter.endpoint}/ui/#/keys")
        expect(page.locator(".banner")).to_contain_text("which your browser may not reach")
        expect(page.get_by_text("Not on a learner")).to_be_visible()
        expect(page.locator(".live").or_(link(page, "New key"))).to_have_count(0)
        page.close()


@pytest.mark.parametrize("cut, label", [("part", "Try"), ("part_peers", "Open on")])
def test_the_login_on_a_member_that_is_cut_off_leads_to_the_others(parted, browser, cut, label):
    """Only a member that still reaches the others' client ports knows that they are well."""
    cluster, network = parted
    lonely = cluster.followers()[0]
    lonely.call("UserAdd", name="root", password="secret")
    lonely.call("UserGrantRole", user="root", role="root")
    others = cluster.others(lonely)
    lonely.call("AuthEnable")
    page = browser.open(address(lonely))
    log_in(page, "root", "secret")
    expect(page).to_have_title(re.compile(", cluster "))
    for other in others:
        getattr(network, cut)(lonely, other)
    expect(link(page, f"{label} {others[0].name}")).to_be_visible()
    page.reload()
    expect(link(page.get_by_role("dialog"), f"{label} {others[0].name}")).to_be_visible()
