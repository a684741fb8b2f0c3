"""The console in a browser: the cluster page, and what all pages share."""

import hashlib
import json
import re
import shlex

import pytest

from console_ctl import Console
from etcdtest import paths, utl
from etcdtest.browser import browser, chromium, expect  # noqa: F401
from etcdtest.cluster import Member
from etcdtest.rpc import Client
from etcdtest.server import Server, free_port
from etcdtest.waiting import until

# ruff: noqa: F811

UI = ["--enable-ui"]
PAGES = {"c": "Cluster", "k": "Keys", "s": "Space and load", "l": "Leases and locks", "u": "Users and roles"}


def region(page, name):
    return page.get_by_role("region", name=name, exact=True)


def row(page, name):
    return region(page, "Members").get_by_role("row").filter(has=page.get_by_role("button", name=name, exact=True))


def verdict(page):
    return region(page, "Fault tolerance").get_by_role("heading")


def confirm(page, action):
    """Presses a dialog's button again as long as the change is refused, as it is for some seconds after a member has started."""
    dialog = page.get_by_role("dialog")

    def is_accepted():
        dialog.get_by_role("button", name=action, exact=True).click()
        expect(dialog.locator("[aria-busy=true]")).to_have_count(0)
        refusal = "".join(dialog.get_by_role("alert").all_inner_texts())
        assert not refusal, refusal
        return True
    until(is_accepted, f"the cluster accepts '{action}'", pause=0.5)
    expect(dialog).to_have_count(0)


def open_change(page, button, *, voters, healthy, quorum, may_fail):
    """Opens a dialog that foretells these numbers. On a busy machine a member can look unhealthy for a moment, so it may take several attempts."""
    def foretells():
        page.keyboard.press("Escape")
        expect(page.get_by_role("dialog")).to_have_count(0)
        button.click()
        cells = page.get_by_role("dialog").get_by_role("row", name="Afterwards").get_by_role("cell")
        assert cells.all_inner_texts() == ["Afterwards", *map(str, (voters, healthy, quorum, may_fail))]
        return True
    until(foretells, "the dialog's numbers", pause=0.5)


@pytest.fixture
def member(stopped):
    stopped.flags += UI
    return stopped.start()


def test_a_learner_is_added_started_promoted_made_leader_and_removed_by_clicking(clusters, browser):
    cluster = clusters("ours", "ours", "ours", flags=UI)
    first = cluster.members[0]
    first.put(b"before", b"1")
    page = browser.open(first.endpoint + "/ui")
    expect(verdict(page)).to_have_text("The cluster is healthy")
    expect(row(page, "m2")).to_contain_text(f"{cluster.members[1].id:x}")
    expect(row(page, "m2")).to_contain_text(re.compile(r"[\d.]+ m?s.*[\d.]+ m?s.*iB of [\d.]+ GiB"))

    learner = Member(cluster, "ours", "m4")
    cluster.members.append(learner)
    page.get_by_role("button", name="Add learner").click()
    expect(page.get_by_label("Name", exact=True)).to_have_value("m4")
    page.get_by_label("Peer URL").fill("m4:2380")
    page.keyboard.press("Enter")
    expect(page.get_by_role("dialog")).to_contain_text('The peer URL "m4:2380" needs a scheme')
    page.get_by_label("Peer URL").fill(learner.peer_url)
    confirm(page, "Add learner")

    card = region(page, "Learner m4")
    expect(card.locator("[aria-current=step]")).to_contain_text("Start")
    expect(card).to_contain_text("docker compose up --detach etcd3")
    settings = dict(word.split("=", 1) for word in shlex.split(card.locator("pre").first.inner_text()))
    assert (settings["ETCD_NAME"], settings["ETCD_INITIAL_ADVERTISE_PEER_URLS"]) == ("m4", learner.peer_url)
    learner.initial_cluster, learner.state = settings["ETCD_INITIAL_CLUSTER"], settings["ETCD_INITIAL_CLUSTER_STATE"]
    learner.start()
    expect(card).to_contain_text("It has caught up.")

    open_change(page, card.get_by_role("button", name="Promote"), voters=4, healthy=4, quorum=3, may_fail=1)
    confirm(page, "Promote")
    expect(row(page, "m4")).to_contain_text("Follower")
    assert learner.get(b"before") == b"1"

    page.get_by_role("button", name="Make leader: m4").click()
    confirm(page, "Make leader")
    expect(row(page, "m4").get_by_text("Leader", exact=True)).to_be_visible()
    assert cluster.leader() is learner

    expect(region(page, "Activity").locator("figure").first.locator("path.line[d*=L]")).not_to_have_count(0)
    open_change(page, page.get_by_role("button", name="Remove m2"), voters=3, healthy=3, quorum=2, may_fail=1)
    confirm(page, "Remove")
    expect(row(page, "m2")).to_have_count(0)
    assert sorted(one.name for one in first.call("MemberList").members) == ["m1", "m3", "m4"]


def test_the_page_follows_the_loss_of_the_leader_and_of_the_quorum_and_their_return(clusters, browser):
    cluster = clusters("ours", "ours", "ours", flags=UI)
    leader = cluster.leader()
    serving, other = cluster.followers()
    page = browser.open(serving.endpoint + "/ui/")
    expect(verdict(page)).to_have_text("The cluster is healthy")
    expect(region(page, "Doctor")).to_contain_text("Examined at")
    focused = page.get_by_role("button", name=other.name, exact=True)
    focused.focus()

    serving.call("Alarm", action="ACTIVATE", alarm="NOSPACE", memberID=other.id)
    expect(region(page, "Fault tolerance")).to_contain_text("An alarm stops writes3 of 3 voters are up")
    serving.call("Alarm", action="DEACTIVATE", alarm="NOSPACE", memberID=other.id)

    leader.kill()
    expect(verdict(page)).to_have_text("The next failure stops all writes")
    expect(row(page, leader.name).get_by_role("img", name="unhealthy")).to_be_visible()
    expect(row(page, cluster.leader().name).get_by_text("Leader", exact=True)).to_be_visible()
    expect(focused).to_be_focused()
    expect(region(page, "Doctor")).to_contain_text("The cluster has changed since")

    open_change(page, page.get_by_role("button", name=f"Remove {other.name}"), voters=2, healthy=1, quorum=2, may_fail=0)
    expect(page.get_by_role("dialog")).to_contain_text("This costs the quorum.")
    expect(page.get_by_role("dialog").get_by_role("button", name="Remove")).to_be_disabled()
    page.keyboard.press("Escape")
    page.get_by_role("button", name="Examine again").click()
    expect(region(page, "Doctor").get_by_role("heading", name=f"The next failure stops all writes (member {leader.name})")).to_be_visible()

    other.kill()
    page.reload()
    expect(verdict(page)).to_have_text("No quorum")
    expect(region(page, "What to do")).to_contain_text("the term of the last entry decides")
    expect(region(page, "What to do")).to_contain_text("restore the cluster from a survivor")
    expect(region(page, "What to do")).to_contain_text(f"No answer comes from {' and '.join(sorted([leader.name, other.name]))}.")
    expect(page.get_by_role("button", name="Add learner")).to_have_count(0)

    serving.kill()
    expect(page.get_by_text(f"No connection to {serving.address}.")).to_be_visible()
    expect(verdict(page)).to_contain_text("Last seen at")
    for member in cluster.members:
        member.spawn()
    expect(verdict(page)).to_have_text("The cluster is healthy")
    expect(page.get_by_text("No connection to")).to_have_count(0)
    expect(region(page, "What to do")).to_have_count(0)


def test_a_learner_that_is_promoted_while_its_removal_is_asked_is_not_removed(member, client, browser):
    client.call("MemberAdd", peerURLs=[f"http://127.0.0.1:{free_port()}"], isLearner=True)
    page = browser.open(member.endpoint + "/ui/")
    page.get_by_role("button", name="Remove").click()
    dialog = page.get_by_role("dialog")
    expect(dialog).to_contain_text("It does not vote")
    page.route("**/api/cluster?*", lambda route: route.fulfill(body=route.fetch().text().replace('"learner"', '"follower"')))
    expect(page.get_by_text("Voter", exact=True)).to_be_visible()
    dialog.get_by_role("button", name="Remove").click()
    expect(dialog).to_contain_text("It has been promoted meanwhile")
    assert len(client.call("MemberList").members) == 2


def test_a_downloaded_snapshot_is_restored_by_the_official_etcdutl(member, client, browser, tmp_path):
    values = {b"big/%d" % number: hashlib.shake_128(b"%d" % number).digest(1_000_000) for number in range(10)}
    for key, value in values.items():
        client.call("Put", key=key, value=value)
    page = browser.open(member.endpoint + "/ui/")
    page.get_by_role("button", name="Download snapshot").click()
    with page.expect_download() as download:
        page.get_by_role("dialog").get_by_role("button", name="Download").click()
    download.value.save_as(tmp_path / "snapshot.db")
    with Server(paths.REFERENCE) as restored:
        utl.restore(paths.ETCDUTL, tmp_path / "snapshot.db", restored)
        reader = Client(restored.start().address)
        assert {key: reader.call("Range", key=key).kvs[0].value for key in values} == values
        reader.close()


def test_a_snapshot_that_lacks_its_end_is_not_saved(member, browser):
    endings = {
        "it ended after": "",
        "the connection broke": '{"result": {"bl',
        "server stopped": json.dumps({"error": {"code": 14, "message": "etcdserver: server stopped"}}) + "\n",
    }
    page = browser.open(member.endpoint + "/ui/")
    downloads = []
    page.on("download", lambda download: downloads.append(download))
    page.get_by_role("button", name="Download snapshot").click()
    for reason, ending in endings.items():
        def without_checksum(route, _, ending=ending):
            route.fulfill(body="".join(route.fetch().text().splitlines(keepends=True)[:-1]) + ending)
        page.route("**/maintenance/snapshot", without_checksum, times=1)
        page.get_by_role("dialog").get_by_role("button", name="Download").click()
        expect(page.get_by_role("dialog")).to_contain_text(f"The snapshot is incomplete, and nothing was saved: {reason}")
    assert downloads == []


def test_a_members_name_is_only_text(browser):
    with Server(paths.OURS, name="<b>m</b>\u202e'\"<script>alert(1)</script>", flags=UI) as server:
        page = browser.open(server.start().endpoint + "/ui/")
        shown = "<b>m</b>\\u202e'\"<script>alert(1)</script>"
        page.get_by_role("button", name=shown, exact=True).click()
        expect(page.get_by_role("dialog").get_by_role("heading")).to_have_text(shown)
        expect(page.locator("body b, body script")).to_have_count(0)


def test_different_bytes_look_different_and_can_be_typed_and_bookmarked(member, browser):
    cases = {
        b"a b": "a b", b" a ": r"\x20a\x20", b"\xff": r"\xff", b"\\xff": r"\\xff", b"\0\n\x7f": r"\x00\n\x7f", "é日本😀".encode(): "é日本😀",
        "\ufeffa\u200b\u00a0\u2066".encode(): r"\ufeffa\u200b\u00a0\u2066", b"\xc2\x85\x85": r"\u0085\x85", b"\xed\xa0\x80": r"\xed\xa0\x80",
        b"\xc0\xaf\xe2\x82": r"\xc0\xaf\xe2\x82", "\U000e0041".encode(): r"\U000e0041", b"%41&=#?+": "%41&=#?+",
    }
    page = browser.open(member.endpoint + "/ui/")
    found = page.evaluate("""async (cases) => {
        const { unescapeBytes, visible } = await import("./lib/visible.js");
        const { href, Params } = await import("./lib/router.js");
        return cases.map((numbers) => {
            const key = Uint8Array.from(numbers);
            const text = visible(key).textContent;
            return [text, [...unescapeBytes(text)], [...new Params(href("keys", { key }).split("?")[1]).bytes("key")]];
        });
    }""", [list(key) for key in cases])
    assert found == [[text, list(key), list(key)] for key, text in cases.items()]
    assert page.evaluate("""async () => {
        const { unescapeBytes } = await import("./lib/visible.js");
        const { Params } = await import("./lib/router.js");
        return [unescapeBytes("\\\\xfe".repeat(100000)).length, new Params(`key=${"%FE".repeat(100000)}`).bytes("key").length];
    }""") == [100_000, 100_000]


def test_all_pages_are_reached_by_keyboard_and_fit_800_pixels(member, client, browser):
    long = "w" * 300
    lease = client.call("LeaseGrant", TTL=3600).ID
    client.call("Put", key=f"/{long}/{lease:x}".encode(), value=long.encode(), lease=lease)
    client.call("RoleAdd", name=long)
    client.call("UserAdd", name=long, options={"no_password": True})
    client.call("UserGrantRole", user=long, role=long)
    page = browser.open(member.endpoint + "/ui/", width=800)

    def check_fits(title):
        expect(page.get_by_role("heading", level=1)).to_have_text(title)
        expect(page.get_by_role("status", name="Loading")).to_have_count(0)
        assert page.evaluate("document.documentElement.scrollWidth") <= 800, page.url

    expect(verdict(page)).to_have_text("The cluster is healthy")
    page.keyboard.press("Tab")
    expect(page.get_by_role("button", name="Skip to the content")).to_be_focused()
    for key in ("Enter", "Tab", "Enter"):
        page.keyboard.press(key)
    expect(page.get_by_role("dialog", name="Download a snapshot")).to_be_visible()
    page.keyboard.press("Escape")
    expect(page.get_by_role("button", name="Download snapshot")).to_be_focused()
    page.keyboard.press("?")
    expect(page.get_by_role("dialog", name="Keyboard shortcuts")).to_contain_text("Go to Users and roles")
    page.keyboard.press("Escape")
    for key, title in PAGES.items():
        page.keyboard.type("g" + key)
        check_fits(title)
    for address, title in [("access?view=roles", "Users and roles"), ("leases?view=locks", "Leases and locks")]:
        page.goto(f"{member.endpoint}/ui/#/{address}")
        expect(page.get_by_role("columnheader", name=re.compile("Permissions" if "roles" in address else "Place"))).to_be_visible()
        check_fits(title)


def test_the_theme_follows_the_system_until_it_is_chosen_and_its_text_has_enough_contrast(member, browser):
    page = browser.open(member.endpoint + "/ui/", theme="dark")
    pairs = [(text, surface) for text in ("text", "muted", "accent", "good", "warn", "bad") for surface in ("canvas", "surface", "sunken", "hover")]
    pairs += [(text, f"{tone}-tint") for tone in ("accent", "good", "warn", "bad") for text in (tone, "text", "muted")]

    def luminance(name):
        colour = page.evaluate("(name) => { document.head.style.color = `var(--${name})`; return getComputedStyle(document.head).color; }", name)
        channels = [int(number) / 255 for number in re.findall(r"\d+", colour)]
        linear = [value / 12.92 if value <= 0.04045 else ((value + 0.055) / 1.055) ** 2.4 for value in channels]
        return 0.2126 * linear[0] + 0.7152 * linear[1] + 0.0722 * linear[2]

    def check_contrast():
        """WCAG 2.2, criterion 1.4.3."""
        of = {name: luminance(name) + 0.05 for name in {name for pair in pairs for name in pair}}
        assert [(a, b) for a, b in pairs if max(of[a], of[b]) / min(of[a], of[b]) < 4.5] == []

    button = page.get_by_role("button", name="Theme: system")
    expect(button).to_be_visible()
    assert luminance("canvas") < 0.1
    check_contrast()
    button.click()
    page.reload()
    expect(page.get_by_role("button", name="Theme: light")).to_be_visible()
    assert luminance("canvas") > 0.9
    check_contrast()


def test_a_read_only_console_shows_an_alarm_and_offers_no_changes(stopped, browser):
    stopped.flags += [*UI, "--ui-read-only"]
    client = Client(stopped.start().address)
    client.call("LeaseGrant", TTL=3600, ID=7)
    client.call("UserAdd", name="alice", options={"no_password": True})
    client.call("Alarm", action="ACTIVATE", alarm="NOSPACE", memberID=client.call("Status").header.member_id)
    client.close()
    page = browser.open(stopped.endpoint + "/ui/")
    expect(page.get_by_text("Alarm NOSPACE on default.")).to_be_visible()
    expect(page.get_by_role("link", name="Make room").first).to_be_visible()
    expect(region(page, "Fault tolerance")).to_contain_text("An alarm stops writes1 of 1 voter is up, and a quorum needs 1.")
    expect(page.get_by_text("Read-only", exact=True)).to_be_visible()
    for title, sign in [
        ("Cluster", "Examining|Examined"), ("Space and load", "A defragmentation frees"),
        ("Leases and locks", "0000000000000007"), ("Users and roles", "alice"),
    ]:
        page.get_by_role("link", name=title).click()
        expect(page.get_by_role("main")).to_contain_text(re.compile(sign))
        expect(page.get_by_role("button", name=re.compile("Add|Remove|Revoke|Delete|Password|Compact|Defragment|Disarm"))).to_have_count(0)


def test_an_address_of_etcdctl_opens_a_cluster_of_the_official_etcd_once(browser):
    with Server(paths.REFERENCE) as server, Console("--endpoints", server.start().endpoint) as console:
        used = console.addresses()[0]
        page = browser.open(used)
        expect(verdict(page)).to_have_text("The cluster is healthy")
        expect(row(page, "default")).to_contain_text("3.5.16")
        assert "secret" not in page.url
        page.get_by_role("link", name="Users and roles").click()
        page.reload()
        page.get_by_label("Address or secret").fill(used)
        page.keyboard.press("Enter")
        expect(page.get_by_role("alert")).to_contain_text("This secret is wrong, or has been used.")
        page.get_by_label("Address or secret").fill(until(lambda: console.addresses()[1:], console.text)[-1])
        page.keyboard.press("Enter")
        expect(page.get_by_text("Authentication is disabled.")).to_be_visible()


def test_a_snapshot_file_shows_its_members_locks_and_users(member, client, browser, tmp_path):
    client.call("LeaseGrant", TTL=3600, ID=7)
    client.call("Lock", name=b"deploy", lease=7)
    client.call("UserAdd", name="alice", options={"no_password": True})
    with Console("--snapshot", utl.save(member, tmp_path / "backup.db")) as console:
        page = browser.open(console.addresses()[0])
        expect(region(page, "File")).to_contain_text("Revision2")
        expect(region(page, "Members")).to_contain_text(member.peer_url)
        page.get_by_role("link", name="Leases and locks").click()
        page.get_by_role("link", name="Locks and elections").click()
        expect(region(page, "Lock deploy").get_by_role("row", name="Holder")).to_contain_text("granted for 1 h")
        page.get_by_role("link", name="Users and roles").click()
        expect(page.get_by_role("cell")).to_have_text(["alice", "None"])
