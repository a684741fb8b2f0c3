"""What the console's API says about a cluster as a whole, and to whom: the routes cluster, doctor, leader, top and watches."""

import base64
import concurrent.futures
import contextlib
import pathlib
import select
import time

import pytest

from console_ctl import console_of
from etcdtest import paths
from etcdtest.certificates import Authority, Security
from etcdtest.cluster import patiently
from etcdtest.proxy import Proxy
from etcdtest.rpc import authpb, watch
from etcdtest.server import free_port
from etcdtest.waiting import PATIENCE, until
from test_console_server import PAGE, ask, connect, get, post

UI = {"kind_flags": {"ours": ["--enable-ui"]}, "flags": ["--strict-reconfig-check=false"]}
WELL = {"m1": "healthy", "m2": "healthy", "m3": "healthy"}


def shows(server, condition, headers=None) -> dict:
    """Waits for an answer to `cluster` that meets the condition."""
    replies = []

    def fits():
        replies.append(get(server, "cluster", headers))
        return replies[-1].status == 200 and condition(replies[-1].json) and replies[-1].json

    return until(fits, lambda: f"another picture than {replies[-1:]}", pause=0.2)


def health(picture: dict) -> dict[str, str]:
    return {member["name"]: member["health"] for member in picture["members"]}


def is_well(picture: dict) -> bool:
    return health(picture) == WELL


def entry(picture: dict, member) -> dict:
    return next(one for one in picture["members"] if one["id"] == str(member.id))


def top(server, members: int, headers=None, **fields) -> dict:
    return until(lambda: (sums := post(server, "top", headers, **fields).json).get("members_answered") == members and sums, "all members' sums")


def writes(sums: dict) -> dict[bytes, int]:
    return {base64.b64decode(row["name"]): int(row["writes"]) for row in sums["prefixes"] if row["writes"] != "0"}


def threads(server) -> list[str]:
    return [path.read_text().strip() for path in pathlib.Path(f"/proc/{server.process.pid}/task").glob("*/comm")]


def enable_users(cluster) -> None:
    """There are root, and alice, who may read /a/. Each password is the name."""
    for member in cluster.members:
        assert member.id
    m1 = cluster.members[0]
    m1.call("RoleAdd", name="reader")
    m1.call("RoleGrantPermission", name="reader", perm=authpb.Permission(permType=authpb.Permission.READ, key=b"/a/", range_end=b"/a0"))
    for name, role in (("root", "root"), ("alice", "reader")):
        m1.call("UserAdd", name=name, password=name)
        m1.call("UserGrantRole", user=name, role=role)
    m1.call("AuthEnable")


def login(member, name: str) -> dict[str, str]:
    return {"Authorization": patiently(lambda: member.call("Authenticate", name=name, password=name)).token}


def test_three_members_with_their_figures_and_history(clusters):
    cluster = clusters("ours", "ours", "ours", **UI)
    m1, m2, _ = cluster.members
    assert "console" not in threads(m1)
    picture = shows(m1, lambda now: is_well(now) and all(len(one["links"]) == 2 for one in now["members"]))
    assert "console" in threads(m1) and "console" not in threads(m2)
    counts = {name: picture[name] for name in ("has_quorum", "voters", "healthy_voters", "quorum", "may_fail", "needs_login", "alarms")}
    assert counts == {"has_quorum": True, "voters": 3, "healthy_voters": 3, "quorum": 2, "may_fail": 1, "needs_login": False, "alarms": []}
    status = m2.call("Status")
    assert picture["cluster_id"] == str(status.header.cluster_id) and int(picture["term"]) > 0 and abs(picture["at"] / 1000 - time.time()) < 60
    assert [one["id"] for one in picture["members"] if one["role"] == "leader"] == [picture["leader"]]
    assert [one["name"] for one in picture["members"] if one["is_self"]] == ["m1"]
    other = entry(picture, m2)
    assert (other["client_urls"], other["peer_urls"], other["version"]) == ([m2.endpoint], [m2.peer_url], status.version)
    assert int(other["db_size"]) > 0 and int(other["quota"]) > int(other["db_size"]) and other["sync_seconds"] > 0

    def has_writes_of_all(now: dict) -> bool:
        m1.put(b"key")
        return any(len(sample["members"]) == 3 and all(one["writes"] for one in sample["members"].values()) for sample in now["history"])

    history = shows(m1, has_writes_of_all)["history"]
    assert [sample["at"] for sample in history] == sorted({sample["at"] for sample in history})
    assert all(sample["at"] > history[-1]["at"] for sample in get(m1, f"cluster?since={history[-1]['at']}").json["history"])
    # Nobody has asked this one before.
    first = get(m2, "cluster").json["history"]
    assert first and set(first[0]["members"]) == {str(m2.id)}

    m1.call("Alarm", action="ACTIVATE", memberID=m2.id, alarm="NOSPACE")
    picture = shows(m1, lambda now: now["alarms"])
    assert picture["alarms"] == [{"member": str(m2.id), "alarm": "NOSPACE"}] and picture["has_quorum"]


def test_leader_top_watches_and_doctor_reach_all_members(clusters):
    cluster = clusters("ours", "ours", "ours", **UI)
    leader = cluster.leader()
    serving, target = cluster.others(leader)
    shows(serving, is_well)
    until(lambda: post(serving, "leader", target=str(target.id)).status == 200, "a transfer")
    shows(serving, lambda now: now["leader"] == str(target.id))

    for member in cluster.members:
        member.put(b"/app/x/1")
    serving.put(b"/rare/x/1")
    assert writes(top(serving, 3)) == {b"/app/x/": 3, b"/rare/x/": 1}
    assert writes(top(serving, 3, depth=1, limit=1)) == {b"/app/": 3}

    stream = leader.client.stream_stream("/etcdserverpb.Watch/Watch", watch.WatchRequest, watch.WatchResponse)(
        iter([watch.WatchRequest(create_request={"key": b"key"})]))
    assert next(stream).created

    def watchers() -> dict:
        return {one["name"]: (one["clients"] and one["clients"]["watches"], one["watchers"]) for one in get(serving, "watches").json["members"]}

    until(lambda: watchers() == {serving.name: (0, 0), target.name: (0, 0), leader.name: (1, 1)}, lambda: f"one watch: {watchers()}")
    stream.cancel()

    leader.call("Alarm", action="ACTIVATE", memberID=leader.id, alarm="NOSPACE")
    with concurrent.futures.ThreadPoolExecutor(3) as pool:
        runs = [pool.submit(post, serving, "doctor") for _ in range(3)]
        until(lambda: "doctor" in threads(serving), "an examination")
        reports = [run.result().json for run in runs]
    assert reports[0] == reports[1] == reports[2] == post(serving, "doctor", fresh=False).json
    finding = next(one for one in reports[0]["findings"] if one["name"] == "no-space")
    assert finding["severity"] == "critical" and "etcdctl alarm disarm" in finding["commands"]
    assert {one["id"] for one in reports[0]["members"]} == {str(member.id) for member in cluster.members}


def test_bad_questions_are_refused_with_their_reason(clusters):
    (member,) = clusters("ours", **UI).members
    for reply, reason in [
        (get(member, "cluster?since=soon"), '"soon"'), (post(member, "leader"), '"target" is missing'), (post(member, "leader", target="m2"), "m2"),
        (post(member, "top", seconds=100_000), "100000"), (post(member, "top", limit=-1), "limit"),
        (ask(member, "POST", "/ui/api/doctor", "[", PAGE), "object"),
    ]:
        assert reply.refusal == (400, 3) and reason in reply.json["message"], reply
    assert "bad leader transferee" in post(member, "leader", target="7").json["message"]
    assert get(member, "cluster", {"Authorization": "caf\xe9"}).refusal == (401, 16)


def test_a_learner_from_its_announcement_to_its_promotion(clusters):
    cluster = clusters("ours", **UI)
    (m1,) = cluster.members
    learner = cluster.announce("ours", learner=True)
    picture = shows(m1, lambda now: len(now["members"]) == 2)
    assert [entry(picture, learner)[name] for name in ("role", "started", "health")] == ["learner", False, "unhealthy"] and picture["voters"] == 1
    learner.start()
    for server in (m1, learner):
        picture = shows(server, lambda now: health(now) == {"m1": "healthy", "m2": "healthy"} and entry(now, learner)["lag"] == 0)
        assert picture["has_quorum"] and entry(picture, learner)["role"] == "learner"
    until(lambda: m1.call("MemberPromote", ID=learner.id), "a promotion")
    shows(m1, lambda now: (now["voters"], now["healthy_voters"], now["may_fail"]) == (2, 2, 0))


def test_a_frozen_member_and_then_no_quorum(clusters):
    cluster = clusters("ours", "ours", "ours", **UI)
    m1, m2, m3 = cluster.members
    shows(m1, is_well)
    m3.freeze()
    picture = shows(m1, lambda now: health(now) == WELL | {"m3": "unknown"})
    assert picture["has_quorum"] and picture["may_fail"] == 0 and m3.endpoint in picture["members"][2]["problems"][0]
    assert top(m1, 2)["members"] == 3
    m2.kill()
    picture = shows(m1, lambda now: not now["has_quorum"] and "no leader" in now["members"][0]["problems"])
    assert health(picture) == {"m1": "unhealthy", "m2": "unknown", "m3": "unknown"} and picture["leader"] == "0"
    assert post(m1, "leader", target=str(m1.id)).refusal == (503, 14)
    assert "no-quorum" in [one["name"] for one in post(m1, "doctor").json["findings"]]
    m3.resume()
    shows(m1, lambda now: now["has_quorum"] and now["healthy_voters"] == 2)


@pytest.mark.timed
def test_frozen_members_do_not_hold_up_the_answer(clusters):
    m1, m2, m3 = clusters("ours", "ours", "ours", **UI).members
    m2.freeze()
    m3.freeze()
    end = time.monotonic() + 4
    while (began := time.monotonic()) < end:
        assert get(m1, "cluster").status == 200 and time.monotonic() - began < 1.8


def test_members_out_of_reach_are_no_lost_quorum(clusters):
    cluster = clusters("ours", "ours", "ours", start=False, **UI)
    m1, m2, m3 = cluster.members
    # As when all members advertise localhost.
    for member in (m2, m3):
        member.flags += ["--advertise-client-urls", m1.endpoint]
    cluster.start()
    problem = f"m1 answers at {m1.endpoint}; its peers are connected to it"
    picture = shows(m1, lambda now: [one["problems"] for one in now["members"][1:]] == [[problem]] * 2)
    assert health(picture) == {"m1": "healthy", "m2": "unknown", "m3": "unknown"} and picture["has_quorum"] and picture["unknown_voters"] == 2
    assert top(m1, 1)["members"] == 3


def test_members_that_serve_http_on_a_port_of_its_own(clusters):
    cluster = clusters("ours", "ours", "ours", start=False, **UI)
    addresses = [f"127.0.0.1:{free_port()}" for _ in cluster.members]
    for member, address in zip(cluster.members, addresses, strict=True):
        member.flags += ["--listen-client-http-urls", f"http://{address}"]
    cluster.start()
    until(lambda: is_well(ask(cluster.members[0], "GET", "/ui/api/cluster", headers=PAGE, address=addresses[0]).json), "all three members")


def test_polling_is_shared_and_adds_nothing_to_the_logs(clusters, tmp_path):
    audit = tmp_path / "audit.log"
    (member,) = clusters("ours", flags=["--enable-ui", "--audit-log", str(audit)]).members
    shows(member, lambda now: now["healthy_voters"] == 1)
    # The cluster's version is the last entry of a start, and the metrics follow the member at intervals.
    until(lambda: member.metric("etcd_cluster_version") == 1, "the cluster's version in the metrics")
    committed, began = member.metric("etcd_server_proposals_committed_total"), time.monotonic()

    def probes() -> float:
        return member.metric("etcd_server_healthchecks_total")

    first, lines, polls = probes(), len(audit.read_text().splitlines()), 0
    while probes() < first + 3 or polls < 30:
        assert get(member, "cluster").status == 200
        polls += 1
    seconds = time.monotonic() - began
    assert probes() - first <= seconds / 1.5 + 2
    assert member.metric("etcd_server_proposals_committed_total") == committed
    assert len(audit.read_text().splitlines()) - lines <= 3 + seconds / 30
    assert top(member, 1)["prefixes"] == []


@pytest.mark.parametrize("through", ["member", "proxy"])
def test_each_user_sees_only_what_the_members_allow(clusters, through):
    cluster = clusters("ours", "ours", "ours", kind_flags=UI["kind_flags"], flags=["--bcrypt-cost=4"])
    m1 = cluster.members[0]
    for key in (b"/a/x/1", b"/b/x/1"):
        m1.put(key)
    with Proxy("grpc", [m1.address], "--enable-ui") as proxy:
        server = proxy.start() if through == "proxy" else m1
        shows(server, is_well)
        enable_users(cluster)
        shows(server, lambda now: now["needs_login"])
        root, alice, forged = login(m1, "root"), login(m1, "alice"), {"Authorization": "forged.1"}
        assert not shows(server, is_well, root)["needs_login"] and not shows(server, is_well, alice)["needs_login"]
        assert writes(top(server, 3, root)) == {b"/a/x/": 1, b"/b/x/": 1} and len(get(server, "watches", root).json["members"]) == 3
        if through == "member":
            assert "findings" in post(server, "doctor", root).json

        # All of that is in a cache now.
        sums = top(server, 3, alice)
        assert writes(sums) == {b"/a/x/": 1} and sums["partial"] and sums["users"] == sums["addresses"] == []
        for headers, refusal in ((alice, (403, 7)), (None, (403, 7)), (forged, (401, 16))):
            assert post(server, "doctor", headers, fresh=False).refusal == get(server, "watches", headers).refusal == refusal
            assert post(server, "leader", headers, target=str(m1.id)).status in (400, 401, 403)
        for headers in (None, forged):
            picture = shows(server, lambda now: now["healthy_voters"] == 3, headers)
            assert picture["needs_login"] and "cluster_id" not in picture and "127.0.0.1" not in str(picture) and "m1" not in str(picture)
            assert "prefixes" not in post(server, "top", headers).json

        m1.call("UserDelete", name="alice", metadata=[("token", root["Authorization"])])
        shows(server, lambda now: now["needs_login"], alice)


@pytest.mark.timed
def test_callers_without_a_login_do_not_crowd_out_one_who_has_logged_in(clusters):
    cluster = clusters("ours", flags=["--bcrypt-cost=4"])
    (member,) = cluster.members
    enable_users(cluster)
    root = login(member, "root")
    with Proxy("grpc", [member.address], "--enable-ui") as proxy, contextlib.ExitStack() as stack:
        proxy.start()
        strangers = [stack.enter_context(connect(proxy)) for _ in range(300)]
        for stranger in strangers:
            stranger.request("GET", "/ui/api/about", headers=PAGE)
            assert stranger.getresponse().read()
        shows(proxy, lambda now: not now["needs_login"], root)
        # Each token now waits for a check that does not end.
        member.freeze()
        for number, stranger in enumerate(strangers):
            stranger.request("GET", "/ui/api/cluster", headers=PAGE | {"Authorization": f"forged.{number}"})
        select.select([stranger.sock for stranger in strangers], [], [], PATIENCE)
        assert get(proxy, "cluster", root).status != 429
        assert 429 in {stranger.getresponse().status for stranger in strangers}
        member.resume()


def test_the_name_in_the_members_certificate_is_never_the_user(clusters, tmp_path):
    authority = Authority(tmp_path)
    of_root = authority.issue("root")
    cluster = clusters("ours", "ours", "ours", secure=lambda _: Security(authority, of_root, of_root), flags=["--enable-ui", "--bcrypt-cost=4"])
    m1, m2, _ = cluster.members
    enable_users(cluster)
    assert m2.call("UserList").users == ["alice", "root"], "the certificate is that of root"
    shows(m1, lambda now: now["needs_login"] and now["healthy_voters"] == 3)
    assert post(m1, "doctor").refusal == get(m1, "watches").refusal == (403, 7)
    for reply in (post(m1, "top"), post(m1, "leader", target=str(m2.id))):
        assert "user name is empty" in reply.json["message"]
    root = login(m1, "root")
    shows(m1, is_well, root)
    assert not top(m1, 3, root)["partial"] and top(m1, 3, login(m1, "alice"))["partial"]


def test_a_member_without_a_client_certificate_says_what_the_console_lacks(clusters, tmp_path):
    authority = Authority(tmp_path)
    security = Security(authority, authority.issue("member", usages="serverAuth"), authority.issue("caller"))
    (member,) = clusters("ours", secure=lambda _: security, **UI).members
    picture = shows(member, lambda now: "--client-cert-file" in str(now["members"][0]["problems"]))
    assert picture["has_quorum"] and not picture["needs_login"] and "--client-cert-file" in post(member, "doctor").json["message"]


def test_a_token_that_came_over_tls_goes_to_no_plain_url(clusters, tmp_path):
    authority = Authority(tmp_path)
    identity, audit = authority.issue("member"), tmp_path / "audit.log"
    cluster = clusters("ours", "ours", start=False, secure=lambda _: Security(authority, identity), flags=["--enable-ui", "--bcrypt-cost=4"])
    m1, m2 = cluster.members
    plain = f"http://127.0.0.1:{free_port()}"
    m2.flags += ["--listen-client-urls", f"{m2.endpoint},{plain}", "--advertise-client-urls", plain, "--audit-log", str(audit)]
    cluster.start()
    enable_users(cluster)
    root = login(m1, "root")
    shows(m1, lambda now: now["healthy_voters"] == 2, root)
    assert top(m1, 1, root)["members"] == 2
    assert "has no TLS" in get(m1, "watches", root).json["members"][1]["error"]
    assert "has no TLS" in str(post(m1, "doctor", root).json["not_checked"])
    m2.stop()
    assert "root" not in audit.read_text()


def test_a_proxy_keeps_to_its_namespace_and_outlives_its_endpoint(clusters):
    m1, m2, _ = clusters("ours", "ours", "ours").members
    for key in (b"/inside/x/1", b"/outside/x/1"):
        m2.put(key)
    with Proxy("grpc", [m1.address], "--enable-ui", "--namespace=/inside") as proxy:
        assert not any(one["is_self"] for one in shows(proxy.start(), is_well)["members"])
        sums = top(proxy, 3, depth=1)
        assert writes(sums) == {b"/x/": 1} and sums["partial"]
        m1.kill()
        assert shows(proxy, lambda now: health(now) == WELL | {"m1": "unknown"} and now["history"])["has_quorum"]


def test_a_proxy_that_finds_its_members_after_its_start_shows_them(clusters):
    (member,) = clusters("ours").members
    proxy = Proxy("http", [])
    flags = ["--name", "p", "--data-dir", str(proxy.data), "--proxy", "on", "--listen-client-urls", proxy.endpoint, "--enable-ui",
             "--initial-cluster", f"{member.name}={member.peer_url}"]
    proxy.arguments = lambda: [str(paths.OURS), *flags]
    with proxy.start():
        shows(proxy, lambda now: health(now) == {"m1": "healthy"})


def test_a_member_reads_its_own_pages_although_its_address_is_not_on_the_whitelist(clusters):
    (member,) = clusters("ours", flags=["--enable-ui", "--host-whitelist", "etcd.example.com"]).members
    named = {"Host": "etcd.example.com"}
    shows(member, lambda now: health(now) == {"m1": "healthy"}, named)
    until(lambda: get(member, "watches", named).json["members"][0]["clients"], lambda: f"its watches: {get(member, 'watches', named).json}")


def test_etcdctl_shows_official_members_as_its_own_user(clusters):
    cluster = clusters("3.5.16", "3.5.16", "3.5.16", flags=["--bcrypt-cost=4"])
    target = cluster.followers()[0]
    enable_users(cluster)
    with console_of(cluster.members[0], "--user=root:root") as console:
        picture = until(lambda: (now := console.ask("cluster")[1]).get("healthy_voters") == 3 and now, "three healthy members")
        assert is_well(picture) and not picture["needs_login"] and entry(picture, target)["version"] == "3.5.16"
        assert console.ask("top", {})[1]["code"] == 12
        assert [(one["clients"], one["watchers"]) for one in console.ask("watches")[1]["members"]] == [(None, 0)] * 3
        until(lambda: console.ask("leader", {"target": str(target.id)}) == (200, {}), "a transfer")
        until(lambda: console.ask("cluster")[1]["leader"] == str(target.id), "the new leader")
