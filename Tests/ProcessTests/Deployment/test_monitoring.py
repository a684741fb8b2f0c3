"""What operators see of a running member: metrics and alert rules, warnings in the log, and the pages under /debug."""

import contextlib
import json
import pathlib
import re

import grpc
import pytest

from etcdtest import paths
from etcdtest.backup import Recorder
from etcdtest.certificates import Authority, Security
from etcdtest.cluster import Cluster, Watching
from etcdtest.metad import Metad
from etcdtest.metrics import scrape
from etcdtest.names import ConfdWithPages
from etcdtest.pair import http
from etcdtest.prometheus import RULES, Prometheus, promtool
from etcdtest.proxy import Proxy
from etcdtest.rpc import Client
from etcdtest.sites import Sites, wait_shut_out
from etcdtest.waiting import until

DASHBOARD = paths.ROOT / "Configs/grafana/etcd.json"
RULES_TEST = pathlib.Path(__file__).with_name("prometheus_rules_test.yaml")
# Panels without data while nothing fails. RULES_TEST has their queries, with data of a cluster in which something does.
EMPTY_WHEN_WELL = {"Alerts that fire", "Failed calls a second"}


@pytest.fixture
def monitored(clusters, tmp_path):
    """A member of two, whose metrics are as complete as they get."""
    authority = Authority(tmp_path)
    secure = lambda name: Security(authority, authority.issue(name))
    leader = clusters("ours", "ours", secure=secure, flags=["--metrics", "extensive"]).leader()
    leader.put(b"key")
    with contextlib.closing(Watching(leader)):
        until(lambda: "etcd_swift_client_watches{" in scrape(leader), "the watch among the metrics")
        yield leader


def test_the_metrics_of_a_leader_show_at_once_that_it_has_handed_over(clusters):
    running = clusters("ours", "ours")

    def after_handing_over():
        leader = running.leader()
        # A slow machine may let the transfer fail.
        with contextlib.suppress(grpc.RpcError):
            leader.call("MoveLeader", targetID=running.others(leader)[0].id)
            return leader

    for _ in range(10):
        assert until(after_handing_over, "another leader").metric("etcd_server_is_leader") == 0


def test_promtool_accepts_the_metrics(monitored):
    """It has nothing to say but about names that etcd has chosen."""
    result = promtool("check", "metrics", input=scrape(monitored))
    complaints = [line for line in result.stderr.splitlines() if line.strip()]
    assert result.returncode in (0, 3), result.stderr
    assert not [line for line in complaints if not re.match(r"etcd_(?!swift_)\w+ .*(suffix|base unit)", line)]


def test_the_alert_rules_are_valid_and_fire_when_they_should():
    checked = promtool("check", "rules", RULES)
    assert checked.returncode == 0, checked.stderr
    tested = promtool("test", "rules", RULES_TEST, RULES_TEST.with_name("prometheus_rules_days_test.yaml"))
    assert tested.returncode == 0, tested.stdout + tested.stderr


def test_every_metric_of_the_alert_rules_exists(monitored, observed):
    rules = "\n".join(line for line in RULES.read_text().splitlines() if not line.strip().startswith(("#", "action:", "summary:", "- alert:")))
    named = set(re.findall(r"(?<!job:)(?<!instance:)\b(?:etcd|confd|grpc|process|os)_\w+", rules)) - {"grpc_service", "grpc_method", "grpc_code", "grpc_type"}
    cluster, proxy, backup, _ = observed
    text = scrape(monitored) + proxy.get("/proxy/metrics")[2] + scrape(backup)
    with ConfdWithPages(cluster.members[0].address) as confd, Metad() as metad:
        text += scrape(confd.rendered()) + metad.loaded().manage("GET", "/metrics").body.decode()
    with Cluster(["ours"]) as other:
        leader, = Sites(other, standbys=1).start().east
        text += until(lambda: "etcd_swift_standby_lag_seconds{" in (page := scrape(leader)) and page, "the standby among the metrics")
    # An alarm has a series only while it is raised.
    monitored.call("Alarm", action="ACTIVATE", memberID=monitored.id, alarm="NOSPACE")
    text += until(lambda: "etcd_debugging_server_alarms{" in (page := scrape(monitored)) and page, "the alarm among the metrics")
    assert len(named) > 12
    assert not {name for name in named if not re.search(rf"^{name}[{{ ]", text, re.M)}


@pytest.fixture(scope="module")
def observed(tmp_path_factory):
    """Three members, a proxy with some clients and a service for backups, and a Prometheus that scrapes them."""
    with contextlib.ExitStack() as stack:
        cluster = stack.enter_context(Cluster(["ours"] * 3).start())
        proxy = stack.enter_context(Proxy("grpc", cluster).start())
        places = {f"etcd{number}:2381": member.address for number, member in enumerate(cluster.members)}
        backup = stack.enter_context(Recorder(cluster.members[0].address, tmp_path_factory.mktemp("backups")).start())
        # It has no name here, by which Prometheus finds it in a compose project.
        found_by_name = "dns_sd_configs: [{names: [backup], type: A, port: 2381, refresh_interval: 10s}]"
        places |= {"proxy:2381": proxy.address, found_by_name: f"static_configs: [{{targets: ['{backup.address}']}}]"}
        prometheus = stack.enter_context(Prometheus(places))
        stack.enter_context(contextlib.closing(Watching(proxy)))
        prometheus.start()
        yield cluster, proxy, backup, prometheus


def asked(query: str, interval: str) -> str:
    """A query as Grafana sends it."""
    return query.replace("$job", "etcd").replace("$__rate_interval", interval)


def test_every_panel_of_the_dashboard_has_data(observed):
    cluster, proxy, _, prometheus = observed
    queries = {
        (panel["title"], target["expr"]) for panel in json.loads(DASHBOARD.read_text())["panels"] for target in panel.get("targets", [])}
    assert len(queries) > 40
    tested = RULES_TEST.read_text()
    for title, text in queries:
        assert title not in EMPTY_WHEN_WELL or f"expr: {asked(text, '5m')}\n" in tested, f"{RULES_TEST.name} has no test of {text}"
    clients = [member.connect() for member in (*cluster.members, proxy)]

    def without_data() -> list[tuple[str, str]]:
        # Rates need requests between two scrapes.
        for client in clients:
            client.call("Put", key=b"key", value=b"value")
            for serializable in (False, True):
                client.call("Range", key=b"key", serializable=serializable)
        found = {one: prometheus.query(asked(one[1], "10s")) for one in queries}
        return [one for one, rows in found.items() if not rows or all(row["value"][1] == "NaN" for row in rows)]

    until(lambda: {title for title, _ in without_data()} <= EMPTY_WHEN_WELL, lambda: f"data for {without_data()}", pause=0.5)
    for client in clients:
        client.close()


def test_the_rules_can_be_evaluated_and_say_how_many_members_may_fail(observed):
    cluster, _, _, prometheus = observed
    tolerated = lambda: [row["value"][1] for row in prometheus.query("job:etcd_tolerated_failures:count")]
    until(lambda: tolerated() == ["1"], lambda: f"one member may fail: {tolerated()}")
    rules = [rule for group in prometheus.ask("rules")["groups"] for rule in group["rules"]]
    assert len(rules) > 20
    until(lambda: all(rule["health"] == "ok" for group in prometheus.ask("rules")["groups"] for rule in group["rules"]),
          lambda: f"every rule works: {[rule.get('lastError') for rule in rules]}")
    assert not prometheus.query('ALERTS{alertstate="firing"}')
    cluster.followers()[0].kill()
    until(lambda: tolerated() == ["0"], lambda: f"no further member may fail: {tolerated()}")


def test_the_rules_tell_a_standby_from_the_voters(tmp_path):
    with contextlib.ExitStack() as stack:
        sites = Sites(stack.enter_context(Cluster(["ours"] * 3))).start()
        targets = json.dumps([member.address for member in sites.east + sites.west])
        prometheus = stack.enter_context(Prometheus({'["etcd0:2381", "etcd1:2381", "etcd2:2381"]': targets}))
        prometheus.start()

        def seen() -> tuple[list[str], dict[str, str]]:
            """The voters, how many may fail, and the alerts about them, also those that still wait. Others may linger for minutes."""
            counts = [row["value"][1] for name in ("voters", "tolerated_failures") for row in prometheus.query(f"job:etcd_{name}:count")]
            names = "etcdInsufficientMembers|etcdNextFailureStopsWrites|etcdStandbyBehind|etcdMemberShutOut"
            alerts = prometheus.query(f'count by (alertname) (ALERTS{{alertname=~"{names}"}})')
            return counts, {row["metric"]["alertname"]: row["value"][1] for row in alerts}

        def expect(tolerated: int, **alerts: int) -> None:
            wanted = ["3", str(tolerated)], {name: str(count) for name, count in alerts.items()}
            until(lambda: seen() == wanted, lambda: f"{wanted}, not {seen()}", pause=0.2)

        expect(1)
        for member in sites.east:
            member.kill()
        expect(-2, etcdInsufficientMembers=1)
        sites.take_over(sites.west, "west")
        expect(1, etcdStandbyBehind=3)
        for member in sites.east:
            member.spawn()
        wait_shut_out(*sites.east)
        expect(1, etcdStandbyBehind=3, etcdMemberShutOut=3)
        sites.rejoin(sites.east + sites.west, tmp_path / "lost.json")
        expect(1)
        sites.east[0].kill()
        expect(1, etcdStandbyBehind=1)


def test_a_slow_request_is_logged_without_its_value(stopped):
    stopped.flags += ["--warning-apply-duration", "1ns", "--warning-unary-request-duration", "1ns"]
    stopped.start()
    client = Client(stopped.address)

    def lines(message: str, content: str) -> list[dict]:
        # Only the first few slow requests in ten seconds are logged, and those of the start count too.
        client.call("Put", key=b"some/key", value=b"a secret value")
        client.call("Range", key=b"some/", range_end=b"some0", limit=7)
        found = [json.loads(line) for line in stopped.log().splitlines() if message in line]
        return [line for line in found if line["msg"] == message and content in line.get("request", line.get("request content", ""))]

    applied = until(lambda: lines("apply request took too long", "Put"), "the put in the log")[0]
    assert applied["request"] == 'Put key:"some/key" value_size:14' and applied["expected-duration"] == "1ns" and applied["level"] == "warn"
    read = until(lambda: lines("apply request took too long", "Range"), "the range in the log")[0]
    assert read["prefix"] == "read-only range " and read["request"] == 'Range key:"some/" range_end:"some0" limit:7'
    assert re.fullmatch(r"range_response_count:1 size:\d+", read["response"])
    call = until(lambda: lines("request stats", "some/key"), "the call in the log")[0]
    assert call["response type"] == "/etcdserverpb.KV/Put" and call["remote"].startswith("127.0.0.1:")
    assert "secret" not in stopped.log()
    client.close()


def test_a_leader_that_was_held_up_says_so(three):
    """Its heartbeats came too late: the others may have elected another leader."""
    leader = three.leader()
    leader.pause()
    try:
        three.leader(among=three.others(leader))
    finally:
        leader.resume()
    until(lambda: "leader failed to send out heartbeat on time" in leader.log(), "the warning")
    until(lambda: leader.metric("etcd_server_heartbeat_send_failures_total") >= 2, "the late heartbeats, one for each other member")


def test_who_has_watches_open_is_told_to_administrators(stopped):
    stopped.flags += ["--bcrypt-cost", "4"]
    stopped.start()
    client = Client(stopped.address)
    with contextlib.closing(Watching(stopped_member(stopped))):
        page = json.loads(until(lambda: (found := http(stopped.endpoint + "/debug/watches")[2]) and '"watches":1' in found and found, "the watch"))
        assert page["busiest"] == [
            {"client": "127.0.0.1", "user": "", "streams": 1, "watches": 1, "slow_watches": 0, "pending_events": 0}]
    for name in ("root", "alice"):
        client.call("UserAdd", name=name, password="password")
    client.call("UserGrantRole", user="root", role="root")
    client.call("AuthEnable")
    tokens = {name: client.call("Authenticate", name=name, password="password").token for name in ("root", "alice")}
    ask = lambda headers: http(stopped.endpoint + "/debug/watches", headers=headers)[0]
    assert ask({}) == 403 and ask({"Authorization": tokens["alice"]}) == 403
    assert ask({"Authorization": tokens["root"]}) == 200 and ask({"Authorization": f"Bearer {tokens['root']}"}) == 200
    client.close()


def stopped_member(server):
    """`Watching` wants a member that can be connected to again."""
    server.connect = lambda: Client(server.address)
    return server
