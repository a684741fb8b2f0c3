"""Keys and values that are markup, scripts or invisible reach every view of the pages on keys and load only as text.

The fixture `browser` fails a test in which a script runs into a dialog or an error, the policy is violated, or another origin is asked.
"""

import json
import urllib.parse

from etcdtest.browser import browser, chromium, expect  # noqa: F401
from etcdtest.v2 import KEYS, Connection
from keys_page import address, button, edit, link, member, names, panel, put, put_all  # noqa: F401

# ruff: noqa: F811

NEEDS_WHOLE_BROWSER = True
MARKUP = """"'><img src=x onerror=alert(1)><svg onload=alert(2)><b style="color:red" id=injected>"""
INVISIBLE = "\u202e\u200b\x1b\0"
SHOWN_INVISIBLE = r"\u202e\u200b\x1b\x00"


def expect_only_text(page, scope, text=MARKUP) -> None:
    expect(scope).to_contain_text(text)
    assert page.locator("#injected, main img, main script, main iframe, dialog img, [onerror], [onload]").count() == 0
    assert page.locator("main a[href]:not([href^='#/'])").count() == 0
    assert not set(INVISIBLE) & set(page.locator("body").text_content())
    assert page.evaluate("document.documentElement.scrollWidth <= innerWidth")


def test_hostile_keys_and_values_are_only_text(member, client, browser):
    # The other origin is the member itself under another name.
    foreign = f"<script src=http://localhost:{member.client_port}/x></script>"
    folder = f"{MARKUP}{INVISIBLE}/".encode()
    key = folder + b"javascript:alert(3)&tab=history#\xff"
    put_all(client, {folder + b"x" * 5000: b"y" * 5000, folder + b"__proto__/" + MARKUP.encode(): foreign.encode()})
    page = browser.open(address(member), width=800)
    main, dialog = page.get_by_role("main"), page.get_by_role("dialog")
    expect(page.locator(".live")).to_have_text("Live")
    for value in ({"apiVersion": "v1", "kind": MARKUP, "metadata": {"name": foreign}}, {"__proto__": foreign, MARKUP: MARKUP + "\u202e"}):
        put(client, key, json.dumps(value, ensure_ascii=False).encode())
    expect_only_text(page, page.locator(".changes"))
    expect_only_text(page, names(page), MARKUP + SHOWN_INVISIBLE)

    names(page).click()
    button(page, "Delete prefix…").click()
    expect_only_text(page, dialog)
    button(page, "Cancel").click()
    names(page).filter(has_text="javascript:").click()
    for view in ("JSON", "YAML", "Text", "Hex"):
        link(page, view).click()
        expect(link(page, view)).to_have_attribute("aria-current", "true")
        expect_only_text(page, page.locator(".listing"), "5f 5f 70 72" if view == "Hex" else foreign)
    edit(page, f"{MARKUP}: 1\nb: {foreign}")
    put(client, key, f"</textarea>{MARKUP}\u202e\u200b".encode())
    button(page, "Save").click()
    expect_only_text(page, page.locator(".editor-problem"), rf"</textarea>{MARKUP}\u202e\u200b")
    button(page, "Cancel").click()
    link(page, "History").click()
    expect(page.get_by_role("navigation", name="Versions").get_by_role("link")).to_have_count(3)
    page.get_by_role("link", name="Created").click()
    expect_only_text(page, page.locator(".listing"), "apiVersion: v1")
    button(page, "Go back to this…").click()
    expect_only_text(page, dialog, foreign)
    button(page, "Go back").click()
    expect_only_text(page, panel(page).locator(".badge"), "v1 " + MARKUP)
    button(page, "Delete the key").click()
    expect_only_text(page, dialog)
    button(page, "Cancel").click()

    v2 = Connection(member)
    v2.ask("PUT", f"{KEYS}/{urllib.parse.quote(MARKUP)}", urllib.parse.urlencode({"value": foreign + "\u202e"}))
    v2.close()
    odd = dict.fromkeys(("sort", "view", "tab", "revision", "in", "by", "seconds"), MARKUP)
    for place, part, text in [
        (address(member, q="onerror"), page.get_by_role("listbox"), MARKUP), (address(member, q=MARKUP + "absent"), main, MARKUP + "absent"),
        (address(member, api="v2", key="/" + MARKUP), panel(page), foreign), (address(member, key=key, **odd), panel(page), "apiVersion"),
        (address(member, "load", **odd), page.locator(".treemap"), MARKUP),
        (address(member, "load", prefix=folder), page.locator("table"), "__proto__"),
        (address(member, "load", tab="traffic"), page.get_by_role("region", name="Busiest prefixes"), MARKUP),
    ]:
        page.goto(place)
        expect_only_text(page, part, text)

    page.goto(address(member, prefix=folder))
    button(page, "Delete prefix…").click()
    button(dialog, "Delete").click()
    expect_only_text(page, dialog, "The prefix has a zero byte")
