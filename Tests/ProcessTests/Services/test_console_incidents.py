"""The console in a browser, from the symptom of an incident to its cure by clicking alone."""

import contextlib
import random
import re

import grpc
import pytest

from console_ctl import Console
from etcdtest.browser import browser, chromium, expect  # noqa: F401
from etcdtest.cluster import Writer, patiently
from etcdtest.users import READ, permission
from etcdtest.waiting import until
from keys_page import log_in
from syncs import delayed_syncs
from test_console_freshness import parted  # noqa: F401
from test_console_pages import confirm, region, row, verdict
from test_console_server import post

# ruff: noqa: F811

SMALL_QUOTA = ["--quota-backend-bytes=8000000", "--bcrypt-cost=4"]


def fill_with_history(member) -> None:
    """One key is rewritten until the quota is full. An innocent prefix has most of the live data."""
    for number in range(5):
        member.put(b"/catalog/%d" % number, b"x" * 100_000)
    chance = random.Random(1)
    with pytest.raises(grpc.RpcError, match="database space exceeded"):
        for _ in range(10_000):
            member.put(b"/status/controller", chance.randbytes(100_000))


def test_a_quota_full_of_history_is_found_compacted_and_defragmented(clusters, browser):
    cluster = clusters("ours", "ours", "ours", flags=["--enable-ui", *SMALL_QUOTA])
    fill_with_history(cluster.leader())
    page = browser.open(cluster.members[0].endpoint + "/ui/")
    expect(verdict(page)).to_have_text("An alarm stops writes")
    found = region(page, "Doctor").get_by_role("article").filter(has_text="There is no space for writes (member")
    expect(found).to_contain_text(re.compile(r'History takes [\d.]+ MiB \([\d.]+ MiB of it in the key "/status/controller"\)'))
    found.get_by_role("link", name="Make room").click()

    expect(page.locator("tbody .name")).to_have_text(["/status/", "/catalog/"])
    expect(region(page, "Database")).to_contain_text(re.compile(r"of the quota of 7.6 MiB.*Live data586 KiBHistory[\d.]+ MiB"))
    expect(page.locator(".treemap.flat .tile-face").first).to_have_css("--live-share", re.compile(r"^\d\.\d+%"))
    expect(page.locator("tbody .name").last).to_be_in_viewport()
    page.get_by_role("link", name="By key").click()
    expect(page.locator("tbody .name").first).to_have_text("/status/controller")
    page.get_by_role("button", name="Compact").click()
    expect(page.get_by_role("dialog")).to_contain_text(re.compile(r"It frees about [\d.]+ MiB.*the undo of earlier changes"))
    page.get_by_role("button", name="Download snapshot").click()
    with page.expect_download():
        page.get_by_role("button", name="Download", exact=True).click()
    confirm(page, "Compact")
    expect(region(page, "Database")).to_contain_text("There is no history.")
    expect(page.get_by_text("alarm NOSPACE")).to_have_count(0)
    patiently(lambda: cluster.leader().put(b"/status/controller", b"works"))
    assert cluster.leader().get(b"/catalog/4") == b"x" * 100_000

    page.get_by_role("button", name="Defragment").click()
    confirm(page, "Defragment")
    until(lambda: all(member.call("Status").dbSize < 4_000_000 for member in cluster.members), "small files")
    page.get_by_role("link", name="Cluster", exact=True).click()
    expect(verdict(page)).to_have_text("The cluster is healthy")
    region(page, "Timeline").get_by_role("button", name="Space").click()
    for text in ("was compacted", "m3 was defragmented"):
        expect(region(page, "Timeline")).to_contain_text(text)
    # A user can pass such a time to --at.
    expect(region(page, "Timeline").locator("time").first).to_have_text(re.compile(r"^\d{4}-\d\d-\d\d \d\d:\d\d:\d\d(Z|[+-]\d\d:\d\d)$"))


def test_a_go_member_is_also_defragmented_and_disarmed(clusters, browser):
    (member,) = clusters("3.5.16", flags=SMALL_QUOTA).members
    for _ in range(40):
        revision = member.put(b"/catalog/0", b"x").header.revision
    member.call("Compact", revision=revision, physical=True)
    fill_with_history(member)
    with Console("--endpoints", member.endpoint) as console:
        page = browser.open(console.addresses()[0])
        expect(verdict(page)).to_have_text("An alarm stops writes")
        page.get_by_role("link", name="Make room").first.click()
        expect(region(page, "Database")).to_contain_text("History, estimated")
        rows = page.locator("tbody tr")
        old_versions = member.call("Range", key=b"/status/controller").kvs[0].version - 1
        expect(rows.first).to_contain_text(re.compile(rf"^/status/.*{round(old_versions * 100_018 / 2**20, 1):g} MiB"))
        # Its 39 other old versions are compacted.
        expect(rows.filter(has_text="/catalog/").get_by_role("cell").nth(3)).to_have_text("11 B")
        expect(rows.filter(has_text="Other history and overhead")).to_have_count(1)
        expect(page.get_by_role("button", name="Compact")).to_have_class(re.compile("primary"))
        for cure in ("Compact", "Defragment", "Disarm"):
            page.get_by_role("button", name=cure).click()
            confirm(page, cure)
        member.put(b"/status/controller", b"works")


def test_a_leader_with_a_slow_disk_hands_over(clusters, browser):
    cluster = clusters("ours", "ours", "ours", flags=["--enable-ui"], election=5000)
    slow, serving = cluster.leader(), cluster.followers()[0]
    writer = Writer(cluster, pause=0.05)
    with contextlib.ExitStack() as stack:
        stack.callback(writer.stop)
        stack.enter_context(delayed_syncs(slow, 0.4))
        page = browser.open(serving.endpoint + "/ui/")
        expect(region(page, "Timeline")).to_contain_text(f"The disk of {slow.name} was slow to sync")
        symptom = page.locator(".notice").filter(has_text=f"The disk of the leader {slow.name} is slow.")
        expect(verdict(page)).to_have_text("The cluster works, but its leader is slow")
        symptom.get_by_role("button", name=re.compile("Let .* lead")).click()
        confirm(page, "Make leader")
        assert cluster.leader() is not slow
        expect(symptom).to_have_count(0)
        region(page, "Timeline").get_by_role("button", name="Elections").click()
        expect(region(page, "Timeline")).to_contain_text(f"{slow.name} handed over")
        plot = region(page, "Activity").locator("figure").filter(has_text="Mean write latency")
        expect(plot.locator(".readings")).to_contain_text(re.compile(r"[\d.]+ m?s"))
        expect(plot.locator(".axis")).to_contain_text(re.compile(r"\d\d:\d\d"))
        expect(plot.locator("path.mark")).not_to_have_count(0)


def test_a_member_that_is_cut_off_shows_the_real_leader_and_warns_of_its_snapshot(parted, browser):
    cluster, network = parted
    lonely = cluster.leader()
    others = cluster.others(lonely)
    page = browser.open(lonely.endpoint + "/ui/")
    expect(page.get_by_role("button", name="Add learner")).to_be_visible()
    for other in others:
        network.part_peers(lonely, other)
    until(lambda: others[0].put(b"/later"), "the majority writes")

    def shows_the_leader() -> bool:
        (leader,) = [one for one in others if one.id == others[0].call("Status").leader]
        return row(page, leader.name).get_by_text("Leader", exact=True).is_visible()
    until(shows_the_leader, "the real leader")
    expect(region(page, "Fault tolerance")).to_contain_text("Term–")
    expect(page.get_by_role("button", name=re.compile("Make leader|Add learner|Remove"))).to_have_count(0)
    connections = region(page, "Timeline").get_by_role("listitem").filter(has_text="The connection from")
    connections.first.get_by_role("button", name=re.compile(r"and \d+ more")).click()
    expect(connections.filter(has_text=f"from {lonely.name} to {others[0].name} was lost")).not_to_have_count(0)

    page.get_by_role("button", name="Download snapshot").click()
    expect(page.get_by_role("dialog").get_by_role("link")).to_have_text([f"Open on {one.name}" for one in others])
    page.get_by_role("button", name="Download", exact=True).click()
    expect(page.get_by_role("dialog")).to_contain_text("nothing was saved")
    expect(page.get_by_role("dialog")).to_contain_text("--consistency=s")


def test_the_advice_is_steady_and_fits_the_state(clusters, browser):
    (member,) = clusters("ours", flags=["--enable-ui"]).members
    member.call("Alarm", action="ACTIVATE", memberID=member.id, alarm="NOSPACE")
    page = browser.open(member.endpoint + "/ui/")
    assert page.evaluate("""async () => {
        const { fastestFollower } = await import("./pages/cluster/model.js");
        const members = (times) => times.map((time, id) => ({ id, role: "follower", health: "healthy", sync_seconds: time }));
        return [[0.0007, 0.0014], [0.0014, 0.0007], [0.02, 0.001]].map((times) => fastestFollower({ members: members(times) }).id);
    }""") == [0, 0, 1]
    expect(page.get_by_role("link", name="Make room")).not_to_have_count(0)
    page.route("**/api/cluster?*", lambda route: route.fulfill(json=route.fetch().json() | {"has_quorum": False}))
    expect(page.get_by_text("Bring the quorum back first")).to_be_visible()
    expect(page.get_by_role("link", name="Make room")).to_have_count(0)


def test_rights_below_root_open_the_doctor_and_the_cures_and_show_no_keys(clusters, browser):
    (member,) = clusters("ours", flags=["--enable-ui", *SMALL_QUOTA]).members
    member.call("RoleAdd", name="ops")
    for right in (b"monitor", b"maintain"):
        member.call("RoleGrantPermission", name="ops", perm=permission(READ, b"__etcd/right/" + right))
    for name in ("root", "ops"):
        member.call("UserAdd", name=name, password=name)
        member.call("UserGrantRole", user=name, role=name)
    fill_with_history(member)
    member.call("AuthEnable")
    root, ops = ({"Authorization": member.call("Authenticate", name=name, password=name).token} for name in ("root", "ops"))
    assert "/status/" in str(post(member, "doctor", root).json)
    assert "no-space" in (report := str(post(member, "doctor", ops, fresh=False).json)) and "/status/" not in report

    page = browser.open(member.endpoint + "/ui/")
    log_in(page, "ops", "ops")
    region(page, "Doctor").get_by_role("link", name="Make room").click()
    page.get_by_role("button", name="Compact").click()
    confirm(page, "Compact")
    expect(page.get_by_text("alarm NOSPACE")).to_have_count(0)
    assert "/status/" not in page.get_by_role("main").inner_text()
