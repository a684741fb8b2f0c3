"""Export, import and undo of a prefix in a browser, held against the commands of etcdctl."""

import json
import subprocess

from etcdtest import paths
from etcdtest.browser import browser, chromium, expect  # noqa: F401
from etcdtest.ctl import environment
from etcdtest.waiting import PATIENCE
from keys_page import address, all_pairs, button, member, put, put_all, stored  # noqa: F401

# ruff: noqa: F811


def etcdctl(member, *words) -> bytes:
    command = [paths.ETCDCTL, f"--endpoints={member.endpoint}", f"--command-timeout={PATIENCE:.0f}s", f"--dial-timeout={PATIENCE:.0f}s", *words]
    return subprocess.run(command, env=environment(), check=True, capture_output=True, timeout=PATIENCE).stdout


def check_preview(dialog, member, *words) -> None:
    report = json.loads(etcdctl(member, *words, "--dry-run", "-w", "json"))
    kinds = ("create", "change", "delete", "keep", "lease_gone")
    expect(dialog.locator("tbody tr")).to_have_text([kind.replace("_", " ") + entry["key"] for kind in kinds for entry in report[kind]])
    counts = ", ".join(f"{len(report[kind])} to {kind}" for kind in kinds[:3])
    expect(dialog).to_contain_text(f"at revision {report['revision']}: {counts}, {report['unchanged']} unchanged")


def choose_file(page, content: bytes):
    button(page, "Import…").click()
    dialog = page.get_by_role("dialog")
    dialog.get_by_label("File", exact=True).set_input_files({"name": "keys.json", "mimeType": "application/json", "buffer": content})
    return dialog


def test_an_export_is_the_file_of_etcdctl_and_is_imported_in_several_transactions(member, client, browser):
    odd = {b"/app/\xff": b"\0", b"/app/text": 'a "b"\\\r\n\t\x7f é\u00a0\u202e😀\U000e0041'.encode()}
    odd |= {b"/app/empty": b"", b"/app/bom": b"\xef\xbb\xbfa"}
    put_all(client, odd | {b"/app/many/%d" % number: b"v" for number in range(300)} | {b"/apple": b"outside"})
    put(client, b"/app/leased", b"l", lease=client.call("LeaseGrant", TTL=3600, ID=(1 << 62) + 1).ID)
    page = browser.open(address(member, prefix="/app/"))
    button(page, "Export…").click()
    with page.expect_download() as download:
        button(page.get_by_role("dialog"), "Export").click()
    exported = download.value.path().read_bytes()
    assert exported == etcdctl(member, "export", "/app/")

    before = all_pairs(client)
    dialog = choose_file(page, exported.decode().replace("\n", "\r\n").encode("utf-16"))
    dialog.get_by_label("Put the keys under").fill("/copy")
    button(dialog, "Preview").click()
    button(dialog, "Write 305 changes").click()
    expect(dialog).to_contain_text("Wrote 305 of 305 changes.")
    assert all_pairs(client) == before | {b"/copy/" + key[5:]: value for key, value in before.items() if key.startswith(b"/app/")}
    assert stored(client, b"/copy/leased").lease == (1 << 62) + 1


def test_an_import_has_the_preview_of_etcdctl_and_overwrites_no_later_write(member, client, browser, tmp_path):
    put_all(client, {b"/app/same": b"1", b"/app/changed": b"1", b"/app/contested": b"1", b"/app/extra": b"1", b"/other": b"1"})
    keys = [{"key": f"/app/{name}", "value": value} for name, value in {"same": "1", "changed": "2", "contested": "2", "new": "2"}.items()]
    file = tmp_path / "keys.json"
    file.write_text(json.dumps({"prefix": "/app/", "keys": [*keys, {"key": "/app/lock", "value": "", "lease": "7"}]}, indent=1))
    page = browser.open(address(member, prefix="/app/"))
    dialog = choose_file(page, file.read_bytes()[:-5])
    button(dialog, "Preview").click()
    expect(dialog).to_contain_text("the text ends before its closing ] and }")
    dialog.get_by_label("File", exact=True).set_input_files(file)
    dialog.get_by_label("Delete keys that the file lacks").check()
    button(dialog, "Preview").click()
    check_preview(dialog, member, "import", file, "--prune")

    put(client, b"/app/contested", b"theirs")
    before = all_pairs(client)
    button(dialog, "Write 4 changes").click()
    expect(dialog).to_contain_text("Wrote 3 of 4 changes.")
    expect(dialog.locator("tbody tr").first).to_have_text("conflict/app/contested")
    assert all_pairs(client) == {b"/app/same": b"1", b"/app/changed": b"2", b"/app/contested": b"theirs", b"/app/new": b"2", b"/other": b"1"}
    button(dialog, "Undo this…").click()
    button(dialog, "Write 3 changes").click()
    expect(dialog).to_contain_text("Wrote 3 of 3 changes.")
    assert all_pairs(client) == before


UNDO_FLAGS = [[], ["--keep-new"], ["--only-missing"], ["--without-lease"]]
# What has happened to a key, and the lists of the preview that have it with each of those flags.
UNDO_RULES = {
    "same": ("", "", "", ""),
    "changed": ("change", "change", "keep", "change"),
    "changed-back": ("", "", "", ""),
    "created": ("delete", "", "", "delete"),
    "deleted": ("create", "create", "create", "create"),
    "created-again": ("change", "keep", "keep", "change"),
    "lease-added": ("change", "change", "keep", "change"),
    "lease-ended": ("lease_gone", "lease_gone", "lease_gone", "create lease_gone"),
    "lease-ended-and-written-again": ("", "", "", ""),
}


def test_the_console_and_etcdctl_follow_one_table_of_undo_rules(member, client, browser):
    for lease in (1, 2):
        client.call("LeaseGrant", ID=lease, TTL=3600)
    for name in UNDO_RULES.keys() - {"created"}:
        since = put(client, f"/app/{name}".encode(), b"1", lease=1 if name.startswith("lease-ended") else 0)
    client.call("LeaseRevoke", ID=1)
    for name in (b"deleted", b"created-again"):
        client.call("DeleteRange", key=b"/app/" + name)
    put_all(client, {b"/app/" + name: b"2" for name in (b"changed", b"changed-back", b"created", b"created-again")})
    for name, lease in ((b"changed-back", 0), (b"lease-added", 2), (b"lease-ended-and-written-again", 2)):
        put(client, b"/app/" + name, b"1", lease=lease)
    page = browser.open(address(member, prefix="/app/"))
    dialog = page.get_by_role("dialog")
    for column, flags in enumerate(UNDO_FLAGS):
        words = ["undo", "/app/", f"--to={since}", *flags]
        report = json.loads(etcdctl(member, *words, "--dry-run", "-w", "json"))
        listed = {(entry["key"], kind) for kind in ("create", "change", "delete", "keep", "lease_gone") for entry in report[kind]}
        assert listed == {(f"/app/{name}", kind) for name, row in UNDO_RULES.items() for kind in row[column].split()}, flags
        page.keyboard.press("Escape")
        button(page, "Undo…").click()
        dialog.get_by_label("Go back to revision").fill(str(since))
        for flag in flags:
            dialog.get_by_label(flag).check()
        button(dialog, "Preview").click()
        check_preview(dialog, member, *words)


def test_an_undo_has_the_preview_of_etcdctl_in_each_mode_and_survives_a_lost_answer(member, client, browser):
    put_all(client, {b"/app/deleted": b"1", b"/app/changed": b"1", b"/app/again": b"1", b"/app/same": b"1"})
    before = all_pairs(client)
    mistake = client.call("DeleteRange", key=b"/app/deleted").header.revision
    client.call("DeleteRange", key=b"/app/again")
    put_all(client, {b"/app/changed": b"2", b"/app/again": b"2", b"/app/created": b"2"})
    page = browser.open(address(member, prefix="/app/"))
    dialog = page.get_by_role("dialog")
    for label, flags in [("--keep-new", ["--keep-new"]), ("--only-missing", ["--only-missing"]), ("Exactly as it was", [])]:
        page.keyboard.press("Escape")
        button(page, "Undo…").click()
        button(dialog, f"Before revision {mistake}").click()
        dialog.get_by_label(label).check()
        button(dialog, "Preview").click()
        check_preview(dialog, member, "undo", "/app/", f"--to={mistake - 1}", *flags)

    page.route("**/kv/txn", lambda route: (route.fetch(), route.abort()), times=1)
    button(dialog, "Write 4 changes").click()
    expect(dialog).to_contain_text("Wrote 4 of 4 changes.")
    assert all_pairs(client) == before

    page.keyboard.press("Escape")
    client.call("Compact", revision=mistake)
    button(page, "Undo…").click()
    expect(dialog).to_contain_text(f"The history before revision {mistake} is compacted.")
    dialog.get_by_label("Go back to revision").fill("2")
    button(dialog, "Preview").click()
    expect(dialog).to_contain_text("Revision 2 is compacted.")


def test_a_prefix_without_its_slash_takes_a_neighbour_only_after_a_typed_word(member, client, browser):
    revision = put(client, b"/app/a", b"1")
    put(client, b"/apple", b"1")
    page = browser.open(address(member, prefix="/app"))
    button(page, "Undo…").click()
    dialog = page.get_by_role("dialog")
    dialog.get_by_label("Go back to revision").fill(str(revision))
    button(dialog, "Preview").click()
    expect(dialog).to_contain_text('"/app" also selects keys such as "/apple"')
    expect(button(dialog, "Write 1 change")).to_be_disabled()
