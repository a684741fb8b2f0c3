"""The console in a browser never passes old for new: on a member that is cut off, without a quorum, and behind nginx."""

import contextlib
import http.client
import re
import shutil
import subprocess

import pytest

from console_ctl import Console
from etcdtest.browser import browser, chromium, expect  # noqa: F401
from etcdtest.partition import Network, Unavailable
from etcdtest.server import free_port
from etcdtest.waiting import until
from keys_page import address, button, edit, lines, link, log_in, member, names, panel, put, save, stored  # noqa: F401

# ruff: noqa: F811


def banner(page):
    return page.locator(".banner")


def live(page):
    return page.locator(".live")


@pytest.fixture
def parted(clusters):
    """A cluster of three, and the network between its members."""
    try:
        network = Network(3)
    except Unavailable as reason:
        pytest.skip(f"no network namespaces here: {reason}")
    with contextlib.closing(network):
        cluster = clusters("ours", "ours", "ours", flags=["--enable-ui"], start=False)
        network.inhabit(cluster.members)
        yield cluster.start(), network
        for one in cluster.members:
            one.close()


@contextlib.contextmanager
def nginx(member, directory, settings: str = ""):
    """Yields the console's address behind an nginx with its defaults, which also change the Host header."""
    port = free_port()
    (directory / "users").write_text("ops:{PLAIN}gate\n")
    temporary = " ".join(f"{kind}_temp_path {directory}/{kind};" for kind in ("client_body", "proxy", "fastcgi", "uwsgi", "scgi"))
    (directory / "nginx.conf").write_text(
        f"daemon off; master_process off; pid {directory}/pid; events {{}} http {{ access_log off; {temporary}"
        f" server {{ listen 127.0.0.1:{port}; location /ui/ {{ proxy_pass {member.endpoint}; {settings} }} }} }}")

    def answers() -> bool:
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", port)) as connection, contextlib.suppress(OSError):
            connection.connect()
            return True
        return False
    with subprocess.Popen([shutil.which("nginx") or "/usr/sbin/nginx", "-e", directory / "log", "-c", directory / "nginx.conf"]) as process:
        try:
            until(answers, "nginx listens")
            yield f"http://127.0.0.1:{port}/ui/"
        finally:
            process.kill()


def test_a_member_that_is_cut_off_says_so_and_is_removed_from_another_by_clicking(parted, browser):
    cluster, network = parted
    lonely = cluster.followers()[0]
    others = cluster.others(lonely)
    lonely.put(b"/db/leader", b"first")
    browser.origins.update(one.endpoint for one in others)
    page = browser.open(address(lonely, key="/db/leader"))
    expect(live(page)).to_have_text("Live")
    with Console("--endpoints", lonely.endpoint) as console:
        remote = browser.open(console.addresses()[0])
        link(remote, "Keys").click()
        expect(live(remote)).to_have_text("Live")
        for other in others:
            network.part_peers(lonely, other)
        until(lambda: others[0].put(b"/db/leader", b"second"), "the majority writes")
        expect(banner(remote)).to_contain_text("possibly old")
        expect(live(remote)).to_have_text("Possibly old")
        remote.close()

    expect(banner(page)).to_contain_text(f"{lonely.name} is cut off from the cluster.")
    expect(page).to_have_title(re.compile(f"^Cut off · Keys · {lonely.name} at "))
    expect(live(page)).to_have_text("Possibly old")
    expect(panel(page)).to_contain_text("Possibly old")
    expect(lines(page)).to_have_text(["first"])

    link(page, f"Open on {others[0].name}").click()
    expect(lines(page)).to_have_text(["second"])
    expect(banner(page)).to_be_empty()
    link(page, "Cluster").click()
    button(page, f"Remove {lonely.name}").click()
    dialog = page.get_by_role("dialog")
    expect(dialog).to_contain_text(f"cluster {others[0].call('Status').header.cluster_id:x}")
    dialog.get_by_role("textbox").fill("remove")
    button(dialog, "Remove").click()
    until(lambda: len(others[0].call("MemberList").members) == 2, "the member is removed")


def test_without_a_quorum_keys_are_read_and_marked_on_every_page_until_it_returns(clusters, browser):
    cluster = clusters("ours", "ours", "ours", flags=["--enable-ui"])
    survivor, *others = cluster.members
    survivor.put(b"/db/address", b"the-value")
    for other in others:
        other.kill()
    page = browser.open(address(survivor, key="/db/address", q="value"))
    expect(lines(page)).to_have_text(["the-value"])
    expect(page.get_by_role("option")).to_contain_text("/db/address")
    expect(panel(page)).to_contain_text("Possibly old")
    for title in ("Space and load", "Leases and locks", "Users and roles", "Keys"):
        link(page, title).click()
        expect(page).to_have_title(re.compile(f"^No quorum · {title} · "))
        expect(banner(page)).to_contain_text("No quorum can be reached from here.")
    expect(names(page)).to_have_text(["/db/"])

    others[0].spawn()
    until(lambda: survivor.put(b"/new/key"), "the quorum is back")
    expect(names(page)).to_have_text(["/db/", "/new/"])
    expect(live(page)).to_have_text("Live")
    expect(banner(page)).to_be_empty()


def test_an_alarm_and_what_has_changed_since_a_result_are_told(member, client, browser):
    put(client, b"/a", b"word")
    page = browser.open(address(member, q="word"))
    expect(page.get_by_role("option")).to_have_count(1)
    put(client, b"/b", b"word")
    expect(page.locator(".as-of")).to_contain_text("keys have changed since")
    button(page.locator(".as-of"), "Refresh").click()
    expect(page.get_by_role("option")).to_have_count(2)
    expect(page.locator(".as-of")).not_to_contain_text("changed")

    link(page, "Users and roles").click()
    expect(page.get_by_text("Authentication is disabled.")).to_be_visible()
    client.call("UserAdd", name="alice", options={"no_password": True})
    expect(page.get_by_role("cell", name="alice", exact=True)).to_be_visible()
    client.call("Alarm", action="ACTIVATE", alarm="NOSPACE", memberID=client.call("Status").header.member_id)
    expect(banner(page)).to_contain_text("The alarm NOSPACE is raised, although there is room under the quota.")
    link(page, "What to do").click()
    expect(page.get_by_role("heading", level=1)).to_have_text("Space and load")

    page.route("**/api/cluster?*", lambda route: route.fulfill(json=route.fetch().json() | {"cluster_id": "7"}))
    expect(banner(page)).to_contain_text("Another cluster answers at this address now.")


@pytest.mark.parametrize("settings, mode", [("", "Live"), ("proxy_ignore_headers X-Accel-Buffering;", "Polling")])
def test_behind_nginx_the_page_follows_changes_and_says_how(member, client, browser, tmp_path, settings, mode):
    put(client, b"/app/mode", b"first")
    with nginx(member, tmp_path, settings) as url:
        page = browser.open(url + "#/keys?key=/app/mode")
        expect(live(page)).to_have_text(mode)
        put(client, b"/app/mode", b"second")
        put(client, b"/app/other")
        expect(lines(page)).to_have_text(["second"])
        expect(names(page)).to_have_text(["mode", "other"])
        member.kill()
        expect(banner(page)).to_contain_text("No connection to")
        expect(live(page)).to_have_text("Possibly old")
        page.close()


def test_the_login_of_nginx_and_that_of_the_cluster_work_together(member, client, browser, tmp_path):
    put(client, b"/app/mode", b"first")
    client.call("UserAdd", name="root", password="secret")
    client.call("UserGrantRole", user="root", role="root")
    client.call("AuthEnable")
    with nginx(member, tmp_path, f"auth_basic ops; auth_basic_user_file {tmp_path}/users;") as url:
        page = browser.open(url + "#/keys?key=/app/mode", http_credentials={"username": "ops", "password": "gate"})
        log_in(page, "root", "secret")
        edit(page, "second")
        save(page)
        expect(lines(page)).to_have_text(["second"])
        expect(page).to_have_title(re.compile(r", cluster [\da-f]+ · etcd$"))
        # After a status of 401 a browser would ask for the login of nginx again.
        assert page.evaluate("""async () => {
            const { send } = await import("./lib/api.js");
            return (await send("v3/kv/range", { method: "POST", body: '{"key": "YQ=="}', headers: { "Grpc-Metadata-Token": "ended.1" } })).status;
        }""") == 403
        link(page, "v2").click()
        expect(page.get_by_text("the v2 API is closed since authentication was enabled")).to_be_visible()
        page.close()


def test_a_reverse_proxy_without_tls_may_change_the_host(member, client, browser, tmp_path):
    """A browser sends Sec-Fetch-Site only with TLS and to loopback addresses, so nginx removes it here."""
    put(client, b"/app/mode", b"first")
    with nginx(member, tmp_path, 'proxy_set_header Sec-Fetch-Site "";') as url:
        page = browser.open(url + "#/keys?key=/app/mode")
        edit(page, "second")
        save(page)
        assert stored(client, b"/app/mode").value == b"second"
        page.close()
