"""The console in a browser: the login, users and roles, and the leases and locks that a user may see."""

import concurrent.futures
import contextlib
import re

import grpc
import pytest

from etcdtest.browser import browser, chromium, expect  # noqa: F401
from etcdtest.rpc import Client, kv
from etcdtest.server import free_port
from etcdtest.users import READ, READWRITE, WRITE, permission
from etcdtest.waiting import until

# ruff: noqa: F811

# As a float, it would be rounded.
LEASE = (1 << 62) + 1


@pytest.fixture
def member(stopped):
    stopped.flags += ["--enable-ui", "--bcrypt-cost", "4"]
    return stopped.start()


def add_user(client, name, *roles):
    """Its password is its name."""
    client.call("UserAdd", name=name, password=name)
    for role in roles:
        client.call("UserGrantRole", user=name, role=role)


def enable(client):
    """root and admin are administrators, and alice may read /a/."""
    client.call("RoleAdd", name="team-a")
    client.call("RoleGrantPermission", name="team-a", perm=permission(READ, b"/a/", b"/a0"))
    client.call("RoleAdd", name="team-b")
    for name, role in [("root", "root"), ("admin", "root"), ("alice", "team-a")]:
        add_user(client, name, role)
    client.call("AuthEnable")


def token(client, name, password=None):
    return [("token", client.call("Authenticate", name=name, password=password or name).token)]


def lease_with(client, identity, *keys):
    client.call("LeaseGrant", TTL=3600, ID=identity)
    for key in keys:
        client.call("Put", key=key, lease=identity)


def log_in(page, name, password=None):
    dialog = page.get_by_role("dialog", name="Log in")
    dialog.get_by_label("User").fill(name)
    dialog.get_by_label("Password").fill(password or name)
    page.keyboard.press("Enter")


def click(page, name):
    page.get_by_role("main").get_by_role("button", name=name, exact=True).click()


def submit(page, action):
    dialog = page.get_by_role("dialog")
    dialog.get_by_role("button", name=action, exact=True).click()
    expect(dialog).to_have_count(0)


def fill_passwords(page, password, again=None):
    page.get_by_role("dialog").get_by_label("Password", exact=True).fill(password)
    page.get_by_label("Password again").fill(again or password)


def test_a_user_sees_only_her_own_roles_and_leases(member, client, browser):
    lease_with(client, 0xA, b"/a/mine")
    lease_with(client, 0xB, b"/b/secret")
    lease_with(client, 0xAB, b"/a/shared", b"/b/shared")
    lease_with(client, 0xBB, b"/b/lock/bb")
    enable(client)
    page = browser.open(member.endpoint + "/ui/")
    main = page.get_by_role("main")
    page.get_by_role("dialog", name="Log in").get_by_role("button", name="Cancel").click()
    expect(main).to_contain_text("The cluster is healthy")
    expect(main).not_to_contain_text("default")
    click(page, "Log in")
    log_in(page, "alice", "wrong")
    expect(page.get_by_role("dialog")).to_contain_text("The user or the password is wrong.")
    log_in(page, "alice")
    expect(main).to_contain_text("default")
    expect(main).to_contain_text("Only users with the role root or the right to monitor can examine the cluster.")
    expect(page.get_by_role("button", name=re.compile("Add learner|Download snapshot"))).to_have_count(0)

    page.get_by_role("link", name="Users and roles").click()
    expect(main.get_by_role("cell")).to_have_text(["team-a", "Read keys that start with /a/"])
    page.get_by_role("link", name="Leases and locks").click()
    expect(main.get_by_role("table").get_by_role("link")).to_have_text(["000000000000000a", "/a/mine"])
    expect(main).to_contain_text("1 lease with keys that you may read")
    expect(page.get_by_role("button", name="Revoke")).to_have_count(0)
    page.get_by_role("link", name="Locks and elections").click()
    expect(main).to_contain_text("No locks are held")
    page.goto(member.endpoint + "/ui/#/leases?id=b")
    expect(main).to_contain_text("No such lease")

    assert page.context.storage_state() == {"cookies": [], "origins": []}
    assert page.evaluate("sessionStorage.length") == 0
    page.get_by_role("button", name="Log out").click()
    expect(page.get_by_role("dialog", name="Log in")).to_be_visible()


def test_an_administrator_makes_a_user_whose_permissions_then_hold(member, client, browser):
    enable(client)
    page = browser.open(member.endpoint + "/ui/#/access?view=roles")
    log_in(page, "root")
    click(page, "Add role")
    page.get_by_role("dialog").get_by_label("Name").fill("jobs")
    submit(page, "Add role")
    click(page, "Grant to jobs")
    page.get_by_label("Access").select_option("Read and write")
    page.get_by_label("Key or prefix").fill(r"/jobs\xff")
    submit(page, "Grant")
    words = r"Read and write keys that start with /jobs\xff"
    expect(page.get_by_role("row", name="jobs")).to_contain_text(words)
    assert list(client.call("RoleGet", role="jobs", metadata=token(client, "root")).perm) == [permission(READWRITE, b"/jobs\xff", b"/jobt")]
    click(page, "Grant to jobs")
    page.get_by_label("Key or prefix").fill(r"/jobs\xff")
    expect(page.get_by_role("dialog")).to_contain_text(f"This takes away a right to write. It replaces: {words}")
    page.keyboard.press("Escape")

    page.get_by_role("link", name=re.compile(r"^Users \d")).click()
    click(page, "Add user")
    page.get_by_role("dialog").get_by_label("Name").fill("bob")
    fill_passwords(page, "first", "other")
    page.keyboard.press("Enter")
    expect(page.get_by_role("dialog")).to_contain_text("The two passwords differ.")
    fill_passwords(page, "first")
    submit(page, "Add user")
    click(page, "Roles of bob")
    page.get_by_role("checkbox", name="jobs").check()
    submit(page, "Save")
    click(page, "Password of bob")
    fill_passwords(page, "second")
    submit(page, "Change password")
    client.call("Put", key=b"/jobs\xff1", metadata=token(client, "bob", "second"))

    page.get_by_role("link", name="jobs").click()
    click(page, f"Revoke from jobs: {words}")
    expect(page.get_by_role("dialog")).to_contain_text("This applies at once to 1 user: bob.")
    submit(page, "Revoke")
    with pytest.raises(grpc.RpcError, match="permission denied"):
        client.call("Put", key=b"/jobs\xff1", metadata=token(client, "bob", "second"))
    click(page, "Delete jobs")
    submit(page, "Delete")
    page.get_by_role("link", name=re.compile(r"^Users \d")).click()
    click(page, "Delete bob")
    submit(page, "Delete")
    root = token(client, "root")
    assert client.call("UserList", metadata=root).users == ["admin", "alice", "root"]
    assert client.call("RoleList", metadata=root).roles == ["team-a", "team-b"]


def test_an_administrator_is_warned_before_locking_himself_out(member, client, browser):
    enable(client)
    page = browser.open(member.endpoint + "/ui/#/access")
    dialog = page.get_by_role("dialog")
    log_in(page, "admin")
    expect(page.get_by_role("button", name="Delete root")).to_be_disabled()
    click(page, "Delete admin")
    expect(dialog).to_contain_text("You lock yourself out.")
    expect(dialog.get_by_role("button", name="Delete")).to_be_disabled()
    submit(page, "Cancel")
    click(page, "Password of admin")
    fill_passwords(page, "new")
    submit(page, "Change password")

    click(page, "Roles of admin")
    page.get_by_role("checkbox", name="root may do everything").uncheck()
    page.get_by_role("checkbox", name="team-b").check()
    dialog.get_by_role("button", name="Save").click()
    expect(dialog).to_contain_text("Confirm that you give up your own role root")
    assert client.call("UserGet", name="admin", metadata=token(client, "root")).roles == ["root"]
    page.get_by_role("checkbox", name="Give up my own role root").check()
    submit(page, "Save")
    expect(page.get_by_role("main").get_by_role("cell")).to_have_text(["team-b", "None"])


def test_a_login_that_has_ended_is_asked_for_again_and_the_form_is_kept(member, client, browser):
    enable(client)
    page = browser.open(member.endpoint + "/ui/#/access?view=roles")
    log_in(page, "admin")
    click(page, "Add role")
    page.get_by_role("dialog").get_by_label("Name").fill("typed-before")
    client.call("UserChangePassword", name="admin", password="changed", metadata=token(client, "root"))
    page.keyboard.press("Enter")
    expect(page.get_by_role("dialog", name="Log in again").get_by_label("Password")).to_be_focused()
    log_in(page, "admin", "changed")
    expect(page.get_by_role("cell", name="typed-before", exact=True)).to_be_visible()


def test_a_signed_token_that_a_change_of_roles_outdates_is_renewed_without_asking(stopped, browser, tmp_path):
    (tmp_path / "key").write_bytes(b"k" * 64)
    stopped.flags += ["--enable-ui", "--bcrypt-cost", "4", "--auth-token", f"jwt,priv-key={tmp_path / 'key'},sign-method=HS256"]
    with contextlib.closing(Client(stopped.start().address)) as client:
        enable(client)
        page = browser.open(stopped.endpoint + "/ui/#/access")
        log_in(page, "root")
        expect(page.get_by_role("cell", name="alice", exact=True)).to_be_visible()
        client.call("RoleAdd", name="other", metadata=token(client, "root"))
        page.get_by_role("link", name="Leases and locks").click()
        page.get_by_label("Key prefix or lease ID").fill("/a/")
        page.keyboard.press("Enter")
        expect(page.get_by_text("No key with this prefix has a lease")).to_be_visible()


def test_names_of_users_roles_and_locks_are_only_text(member, client, browser):
    name, shown = "<img src=x onerror=alert(1)>\u202e\n&#/ ", r"<img src=x onerror=alert(1)>\u202e\n&#/\x20"
    for role in (name, "__proto__"):
        client.call("RoleAdd", name=role)
    client.call("RoleGrantPermission", name=name, perm=permission(READ, name.encode()))
    add_user(client, name, name, "__proto__")
    client.call("LeaseGrant", TTL=3600, ID=1)
    client.call("Put", key=name.encode() + b"/1", value=name.encode(), lease=1)
    page = browser.open(member.endpoint + "/ui/#/access")
    expect(page.get_by_text("Authentication is disabled.")).to_be_visible()
    page.get_by_role("link", name=shown).click()
    expect(page.get_by_role("cell")).to_have_text([shown, f"Read the key {shown}", shown, "Grant"])
    click(page, f"Delete {shown}")
    submit(page, "Delete")
    expect(page.get_by_text(f"The role {shown} was deleted.")).to_be_visible()
    assert client.call("RoleList").roles == ["__proto__"]
    page.goto(member.endpoint + "/ui/#/leases?view=locks")
    expect(page.get_by_role("cell", name=shown)).to_be_visible()
    expect(page.locator("main img, #toasts img")).to_have_count(0)


def test_revoking_the_holders_lease_passes_a_lock_to_the_first_waiter(member, client, browser):
    # Their order in the queue is not that of their keys.
    leases = [LEASE + 2, LEASE, LEASE + 1]
    lease_with(client, leases[0], b"/also/this")
    with concurrent.futures.ThreadPoolExecutor() as pool:
        calls = []
        for lease in leases:
            if lease != leases[0]:
                lease_with(client, lease)
            calls.append(pool.submit(client.call, "Lock", name=b"/locks/deploy", lease=lease))
            until(lambda lease=lease: client.call("Range", key=b"/locks/deploy/%x" % lease).kvs, "a place in the queue")
        page = browser.open(member.endpoint + "/ui/#/leases?view=locks")
        lock = page.get_by_role("region", name="Lock /locks/deploy")
        expect(lock.get_by_role("link")).to_have_text([f"{lease:x}" for lease in leases])
        expect(lock.get_by_role("row", name="Holder")).to_contain_text(re.compile(rf"{leases[0]:x}(5\d min|1 h).* of 1 h"))
        click(page, f"Revoke {leases[0]:x}")
        expect(page.get_by_role("dialog").get_by_role("listitem")).to_have_text(["/also/this", f"/locks/deploy/{leases[0]:x}"])
        submit(page, "Revoke")
        assert calls[1].result().key == b"/locks/deploy/%x" % LEASE
        expect(lock.get_by_role("row", name="Holder")).to_contain_text(f"{LEASE:x}")

        click(page, f"Revoke {LEASE:x}")
        expect(page.get_by_role("dialog")).to_contain_text("This deletes 1 key")
        client.call("Put", key=b"/not/previewed", lease=LEASE)
        page.get_by_role("dialog").get_by_role("button", name="Revoke").click()
        expect(page.get_by_role("dialog")).to_contain_text("The lease has got more keys meanwhile.")
        client.call("LeaseRevoke", ID=LEASE)


def test_many_leases_are_asked_for_a_page_at_a_time_and_found_by_id_or_key(member, client, browser):
    with concurrent.futures.ThreadPoolExecutor(32) as pool:
        list(pool.map(lambda identity: lease_with(client, identity), range(1, 2101)))
    client.call("Txn", success=[kv.RequestOp(request_put=kv.PutRequest(key=key, lease=0x800)) for key in (b"/found/key", b"/found/lock/800")])
    page = browser.open(member.endpoint + "/ui/#/access")
    asked = set()
    page.on("request", lambda request: request.url.endswith("/timetolive") and asked.add(int(request.post_data_json["ID"])))
    page.get_by_role("link", name="Leases and locks").click()
    expect(page.get_by_text("1–25 of 2,100")).to_be_visible()
    click(page, "Next")
    expect(page.get_by_role("table").get_by_role("link")).to_have_text([f"{identity:016x}" for identity in range(26, 51)])
    expect(page.get_by_role("button", name="Next")).to_be_focused()
    assert asked == set(range(1, 51))

    for text, links in [("/found/", ["0000000000000800", "/found/key"]), ("0000000000000800", ["/found/key", "/found/lock/800", "Show the lock"])]:
        page.get_by_label("Key prefix or lease ID").fill(text)
        page.keyboard.press("Enter")
        expect(page.get_by_role("table").get_by_role("link")).to_have_text(links)
    page.goto(member.endpoint + "/ui/#/leases?view=locks")
    expect(page.get_by_role("region", name="Lock /found/lock")).to_be_visible()
    assert asked == {*range(1, 51), 0x800}


def test_only_the_changes_that_a_user_may_make_are_offered(member, client, browser):
    client.call("LeaseGrant", TTL=3600, ID=7)
    client.call("Put", key=b"/theirs/key", value=b"1", lease=7)
    client.call("Put", key=b"/mine/key", value=b"2")
    client.call("RoleAdd", name="some")
    client.call("RoleGrantPermission", name="some", perm=permission(READ, b"/", b"0"))
    client.call("RoleGrantPermission", name="some", perm=permission(WRITE, b"/mine/", b"/mine0"))
    for user, role in (("root", "root"), ("alice", "some")):
        client.call("UserAdd", name=user, password=user)
        client.call("UserGrantRole", user=user, role=role)
    client.call("AuthEnable")
    page = browser.open(member.endpoint + "/ui/#/keys?key=/mine/key")
    log_in(page, "alice", "alice")
    changes = page.get_by_role("main").locator("a, button").filter(has_text=re.compile("New key|Edit|Delete|Import|Undo|Revoke|Create it"))
    expect(changes).to_have_text(["New key", "Edit"])
    for place, sign, offered in [
        ("keys?prefix=/mine/", "Export…", ["New key", "Import…", "Undo…", "Delete prefix…"]), ("keys?key=/theirs/key", "Created at", []),
        ("keys?prefix=/theirs/", "Export…", []), ("keys?key=/theirs/none", "There is no such key", []), ("leases", "/theirs/key", []),
    ]:
        page.goto(f"{member.endpoint}/ui/#/{place}")
        expect(page.get_by_role("main")).to_contain_text(sign)
        expect(changes).to_have_text(offered)


def test_what_was_typed_for_a_learner_survives_a_reload(member, browser):
    page = browser.open(member.endpoint + "/ui/")
    page.get_by_role("button", name="Add learner").click()
    page.get_by_label("Name", exact=True).fill("spare")
    page.get_by_label("Peer URL").fill(f"http://127.0.0.1:{free_port()}")
    page.reload()
    page.get_by_role("button", name="Add learner").click()
    expect(page.get_by_label("Name", exact=True)).to_have_value("spare")
    page.keyboard.press("Enter")
    expect(page.get_by_role("region", name="Learner spare")).to_be_visible()
    page.reload()
    expect(page.get_by_role("region", name="Learner spare")).to_contain_text("ETCD_NAME=spare")
