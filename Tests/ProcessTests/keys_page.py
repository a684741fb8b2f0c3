"""What the tests of the console's pages on keys and load share: fixtures, and the parts of the page."""

import urllib.parse

import pytest

from etcdtest.browser import expect
from etcdtest.rpc import kv


@pytest.fixture
def member(stopped):
    stopped.flags += ["--enable-ui", "--bcrypt-cost", "4"]
    return stopped.start()


def address(member, page="keys", **parameters) -> str:
    return f"{member.endpoint}/ui/#/{page}?{urllib.parse.urlencode(parameters, quote_via=urllib.parse.quote)}"


def put(client, key: bytes, value: bytes = b"", **fields) -> int:
    return client.call("Put", key=key, value=value, **fields).header.revision


def put_all(client, pairs: dict[bytes, bytes]) -> None:
    operations = [kv.RequestOp(request_put=kv.PutRequest(key=key, value=value)) for key, value in pairs.items()]
    for start in range(0, len(operations), 128):
        client.call("Txn", success=operations[start:start + 128])


def stored(client, key: bytes):
    return next(iter(client.call("Range", key=key).kvs), None)


def all_pairs(client) -> dict[bytes, bytes]:
    return {pair.key: pair.value for pair in client.call("Range", key=b"\0", range_end=b"\0").kvs}


def button(scope, name: str):
    return scope.get_by_role("button", name=name, exact=True)


def link(scope, name: str):
    return scope.get_by_role("link", name=name, exact=True)


def names(page):
    """Of the rows of the tree."""
    return page.locator(".tree-row .column-name")


def row(page, name: str):
    return page.get_by_role("treeitem").filter(has=page.get_by_text(name, exact=True))


def panel(page):
    return page.locator(".panel")


def lines(page):
    """Of the value that is shown."""
    return page.get_by_role("group", name="Value").locator(".line")


def text_area(page):
    return page.get_by_role("textbox", name="Value")


def edit(page, text: str) -> None:
    button(page, "Edit").click()
    text_area(page).fill(text)


def save(page, label="Save") -> None:
    button(page, label).click()
    expect(text_area(page)).to_have_count(0)


def log_in(page, user: str, password: str) -> None:
    page.get_by_label("User", exact=True).fill(user)
    page.get_by_label("Password", exact=True).fill(password)
    button(page.get_by_role("dialog"), "Log in").click()
