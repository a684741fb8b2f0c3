"""The console in a browser: Kubernetes' objects read as in kubectl, and no view shows a Secret unasked."""

import json

import pytest

from etcdtest import paths
from etcdtest.browser import browser, chromium, expect  # noqa: F401
from keys_page import address, button, edit, lines, link, member, panel, put  # noqa: F401

# ruff: noqa: F811

FIXTURES = paths.ROOT / "Tests/Fixtures/kubernetes"
PIN = "c3dvcmRmaXNo"
MANIFEST = f"apiVersion: v1\nkind: Secret\nmetadata:\n  name: a-name-that-is-longer-than-an-excerpt-of-a-search\ndata:\n  pin: {PIN}\n"
SECRETS = {
    "protobuf": (b"/a/b/secrets/shop/login", (FIXTURES / "secret.protobuf").read_bytes().replace(b"correct-hors", PIN.encode())),
    "damaged": (b"/registry/secrets/shop/login", f"x8s {PIN}".encode()),
    "yaml": (b"/copy", MANIFEST.encode()),
    "inside": (b"/copy", json.dumps({"apiVersion": "v1", "kind": "ConfigMap", "data": {"secret.yaml": MANIFEST}}).encode()),
}


def test_an_object_reads_as_in_kubectl_and_so_do_its_changes(member, client, browser):
    key, pod = b"/registry/pods/shop/sample", (FIXTURES / "kubectl/pod.protobuf").read_bytes()
    put(client, key, pod.replace(b"busybox", b"toolbox"))
    put(client, key, pod)
    page = browser.open(address(member, key=key))
    expect(panel(page)).to_contain_text("v1 Pod")
    assert lines(page).all_text_contents() == (FIXTURES / "kubectl/pod.yaml").read_text().splitlines()
    link(page, "History").click()
    expect(panel(page).locator("del, ins")).to_have_text(["- image: toolbox", "- image: busybox"])


@pytest.mark.parametrize("form", SECRETS)
def test_a_secret_is_masked_in_its_views_the_search_and_the_history(member, client, browser, form):
    key, value = SECRETS[form]
    put(client, key, value.replace(b"XNo", b"XNp"))
    put(client, key, value)
    put(client, b"/z", b"c3dv is no secret here, " * 10)
    page = browser.open(address(member, key=key, view="text", prefix="/", q=PIN[:4]))
    expect(page.get_by_role("option")).to_contain_text(["In the value of a secret", "is no secret here"])
    expect(panel(page)).to_contain_text("(hidden, ")
    for view in panel(page).get_by_role("navigation", name="Show as").get_by_role("link").all():
        view.click()
        expect(view).to_have_attribute("aria-current", "true")
        assert PIN[4:10] not in page.content()
    link(page, "History").click()
    expect(panel(page)).to_contain_text("The differences are in data that is masked.")
    assert PIN[4:10] not in page.content()
    button(page, "Reveal").click()
    expect(panel(page).locator("ins").last).to_contain_text(PIN)


def test_a_secret_is_masked_in_a_conflict_and_in_the_queue_of_a_lock(member, client, browser):
    client.call("LeaseGrant", TTL=3600, ID=0x7A7A7A7A7A7A7A7A)
    key = b"/lock/7a7a7a7a7a7a7a7a"
    put(client, key, b"plain", lease=0x7A7A7A7A7A7A7A7A)
    page = browser.open(address(member, key=key))
    edit(page, "mine")
    put(client, key, MANIFEST.encode(), ignore_lease=True)
    button(page, "Save").click()
    expect(panel(page)).to_contain_text("What they changed")
    assert PIN not in page.content()
    page = browser.open(address(member, page="leases", view="locks"))
    expect(page.locator(".lock")).to_contain_text("(hidden)")
    assert PIN not in page.content()


def test_a_manifest_in_utf_16_is_masked(member, client, browser):
    put(client, b"/copy", MANIFEST.encode("utf-16"))
    page = browser.open(address(member, key="/copy", view="hex", q=PIN[:4].encode("utf-16-le")))
    expect(page.get_by_role("option")).to_contain_text(["In the value of a secret"])
    expect(panel(page)).to_contain_text("manifest: (hidden, ")
