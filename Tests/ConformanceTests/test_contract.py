"""Compares a running member with the tables in Tests/Contract that need one. Tests/ContractTests reads the other tables."""

import contextlib
import http.client
import importlib
import re

import grpc
import pytest

from etcdtest import paths
from etcdtest.cluster import Watching
from etcdtest.contract import AS_IN_THE_CONTRACT, NOT_THERE, check, table
from etcdtest.metrics import exposed, scrape
from etcdtest.pair import answer
from etcdtest.pair import http as ask
from etcdtest.proxy import Proxy
from etcdtest.rpc import kv
from etcdtest.server import Server, free_port
from etcdtest.waiting import until

# Values for the placeholders in paths.
PLACES = {
    "{check}": "serializable_read", "{id}": "1", "{from}": "1", "{key}": "a", "{dir}": "a", "{hexid}": "1", "{user}": "a", "{role}": "a",
}


@pytest.fixture(scope="module")
def member():
    metrics = f"http://127.0.0.1:{free_port()}"
    with Server(paths.OURS, flags=["--enable-pprof", "--listen-metrics-urls", metrics]).start() as server:
        server.metrics_url = metrics
        yield server


@pytest.fixture(scope="module")
def proxies():
    """One with the pages and metrics of etcd's grpc-proxy, and one with those of its proxy for the v2 API. Never with TLS."""
    with Server(paths.OURS, security=False).start() as behind:
        with Proxy("grpc", [behind.address]).start() as grpc_proxy, Proxy("http", [behind.address]).start() as http_proxy:
            yield grpc_proxy, http_proxy


def answer_to(url: str, method: str, path: str) -> tuple[int, str]:
    """Returns the status, and the body of an error. The body of a success may never end."""
    scheme, address = url.split("://")
    if scheme == "https":
        connection = http.client.HTTPSConnection(address, timeout=30, context=Server.default_security.context)
    else:
        connection = http.client.HTTPConnection(address, timeout=30)
    try:
        connection.request(method, path)
        response = connection.getresponse()
        return response.status, response.read().decode() if response.status >= 400 else ""
    finally:
        connection.close()


def test_http_endpoints(member, proxies):
    """Each path is served on its listener, and answers a bare request with a status that the table lists."""
    listeners = {"client": member.endpoint, "peer": member.peer_url, "metrics": member.metrics_url, "grpc-proxy": proxies[0].endpoint}
    findings = {}
    for row in table("http.tsv"):
        # test_transport.py and gateway.tsv cover the rows about all paths.
        if not row["path"].startswith("/") or row["method"] in ("any", "HEAD", "HTTP/2 POST") or row["until"] == "3.4":
            continue
        name = f"{row['listener']} {row['method']} {row['path']}"
        if row["listener"] not in listeners:
            findings[name] = NOT_THERE
            continue
        path = re.sub(r"{\w+}", lambda place: PLACES[place[0]], row["path"])
        query = "?seconds=1" if path == "/debug/pprof/profile" else ""
        status, error = answer_to(listeners[row["listener"]], row["method"], path + query)
        known = re.findall(r"\b[2-5]\d\d\b", row["success_status"] + " " + row["error_statuses"])
        if status == 404 and error == "404 page not found\n":
            findings[name] = NOT_THERE
        else:
            findings[name] = AS_IN_THE_CONTRACT if str(status) in known else f"status {status}"
    check("http.tsv", findings)


def test_gateway_routes(member):
    """All routes accept only POST. A GET is refused with its own text, and does not start a stream that waits for more input."""
    refusal = next(row for row in table("errors.tsv") if row["symbol"] == "(wrong method)")
    findings = {}
    for row in table("gateway.tsv"):
        status, error = answer_to(member.endpoint, "GET", row["path"])
        # etcd's library sometimes writes a space after a comma and sometimes not.
        ours = f"{status} {error}".replace(", ", ",")
        findings[row["path"]] = NOT_THERE if status == 404 else AS_IN_THE_CONTRACT if ours == refusal["v3.6.14"] else ours
    for path in ("/v3/usage/children", "/v3/usage/search", "/v3/usage/top"):
        findings[path] = NOT_THERE if answer_to(member.endpoint, "GET", path)[0] == 404 else "ours alone"
    check("gateway.tsv", findings)


def test_metrics(clusters, proxies):
    """With two members, because some metrics are about peers. Some appear only with what they count."""
    cluster = clusters("ours", "ours", flags=["--metrics", "extensive"])
    leader = cluster.leader()
    ask(leader.endpoint + "/readyz")
    for path in ("/v2/keys/", "/v2/keys/none"):
        ask(leader.endpoint + path)
    leader.put(b"a")
    leader.get(b"a")
    with pytest.raises(grpc.RpcError):
        leader.call("MemberPromote", ID=leader.id)
    leader.call("Alarm", action="ACTIVATE", alarm="NOSPACE", memberID=leader.id)
    with contextlib.closing(Watching(leader)):
        late = {"etcd_server_learner_promote_failures", "etcd_cluster_version", "etcd_debugging_server_alarms", "etcd_swift_client_watches"}
        ours = until(lambda: late <= (metrics := exposed(scrape(leader))).keys() and metrics, f"the metrics {late}")
    ask(proxies[1].endpoint + "/version")
    dropped = Proxy("http", [f"127.0.0.1:{free_port()}"])
    with dropped.start():
        ask(dropped.endpoint + "/version")
        for proxy in (*proxies, dropped):
            found = exposed(ask(proxy.endpoint + "/proxy/metrics")[2])
            ours |= {name: kind for name, kind in found.items() if name.startswith(("etcd_grpc_proxy_", "etcd_proxy_"))}
    findings = {}
    for row in table("metrics.tsv"):
        if all(row[version] in ("no", "") for version in ("v3.5.30", "v3.6.14", "v3.7.1")):
            continue
        kind, labels = ours.pop(row["metric"], (None, None))
        if kind is None:
            findings[row["metric"]] = NOT_THERE
        elif kind != row["type"]:
            findings[row["metric"]] = f"a {kind}"
        else:
            expected = set(filter(None, row["labels"].split(",")))
            findings[row["metric"]] = AS_IN_THE_CONTRACT if labels == expected else "labels " + ",".join(sorted(labels))
    findings |= {name: "ours alone" for name in ours}
    check("metrics.tsv", findings)


def descriptors():
    """All messages and enums of Sources/Core/EtcdWire/Protos, by full name."""
    messages, enums = {}, {}

    def visit(holder, inner):
        enums.update((enum.full_name, enum) for enum in holder.enum_types_by_name.values())
        for message in inner.values():
            messages[message.full_name] = message
            visit(message, message.nested_types_by_name)

    for proto in (paths.ROOT / "Sources/Core/EtcdWire/Protos").glob("*.proto"):
        file = importlib.import_module(proto.stem + "_pb2").DESCRIPTOR
        visit(file, file.message_types_by_name)
    return messages, enums


def test_messages():
    """Number, name, type and label of every field."""
    messages, _ = descriptors()
    findings = {}
    for row in table("messages.tsv"):
        message = messages.get(row["message"])
        if row["label"] == "empty":
            findings[row["message"]] = NOT_THERE if message is None else AS_IN_THE_CONTRACT if not message.fields else "has fields"
            continue
        field = message and message.fields_by_name.get(row["field"])
        findings[f"{row['message']}.{row['field']}"] = NOT_THERE if field is None else differences(field, row)
    check("messages.tsv", findings)


def differences(field, row) -> str:
    kind = field.message_type or field.enum_type
    names = {getattr(field, name): name.removeprefix("TYPE_").lower() for name in dir(field) if name.startswith("TYPE_")}
    ours = {
        "number": str(field.number), "type": kind.full_name if kind else names[field.type],
        "proto_json_name": field.json_name,
        "label": "repeated" if field.is_repeated else f"oneof {field.containing_oneof.name}" if field.containing_oneof else "",
    }
    row = row | {"label": re.sub(r"-.*|^implicit$|^optional$", "", row["label"])}
    return "; ".join(f"{name} {value}" for name, value in ours.items() if value != row[name])


def test_enums():
    _, enums = descriptors()
    findings = {}
    for row in table("enums.tsv"):
        value = row["enum"] in enums and enums[row["enum"]].values_by_name.get(row["name"])
        findings[f"{row['enum']}.{row['name']}"] = (
            NOT_THERE if not value else AS_IN_THE_CONTRACT if str(value.number) == row["number"] else f"number {value.number}")
    check("enums.tsv", findings)


PUT = kv.RequestOp(request_put=kv.PutRequest(key=b"a"))
# An error of errors.tsv, and a call that a single member refuses with it.
REFUSALS = {
    "ErrGRPCEmptyKey": ("Put", {}),
    "ErrGRPCKeyNotFound": ("Put", {"key": b"none", "ignore_value": True}),
    "ErrGRPCValueProvided": ("Put", {"key": b"a", "value": b"1", "ignore_value": True}),
    "ErrGRPCLeaseProvided": ("Put", {"key": b"a", "lease": 1, "ignore_lease": True}),
    "ErrGRPCLeaseNotFound": ("LeaseRevoke", {"ID": 1}),
    "ErrGRPCLeaseTTLTooLarge": ("LeaseGrant", {"TTL": 9_000_000_001}),
    "ErrGRPCTooManyOps": ("Txn", {"success": [PUT] * 129}),
    "ErrGRPCDuplicateKey": ("Txn", {"success": [PUT] * 2}),
    "ErrGRPCRequestTooLarge": ("Put", {"key": b"a", "value": b"x" * 1_600_000}),
    "ErrGRPCFutureRev": ("Range", {"key": b"a", "revision": 1 << 40}),
    "ErrGRPCMemberNotFound": ("MemberRemove", {"ID": 1}),
    "ErrGRPCMemberBadURLs": ("MemberAdd", {"peerURLs": ["nonsense"]}),
    "ErrGRPCBadLeaderTransferee": ("MoveLeader", {"targetID": 1}),
    "ErrGRPCWrongDowngradeVersionFormat": ("Downgrade", {"action": 1, "version": "nonsense"}),
    "ErrGRPCInvalidDowngradeTargetVersion": ("Downgrade", {"action": 1, "version": "3.1"}),
    "ErrGRPCNoInflightDowngrade": ("Downgrade", {"action": 2}),
}


@pytest.mark.parametrize("symbol", REFUSALS)
def test_errors(both, symbol):
    """A client receives the text and the code in the table, from our etcd and from the reference."""
    error = next(row for row in table("errors.tsv") if row["symbol"] == symbol)
    method, fields = REFUSALS[symbol]
    expected = int(error["wire_code"] or error["code"]), error["message"]
    for refused in both.answers(method, **fields):
        assert (grpc.StatusCode[refused.code].value[0], refused.details) == expected


def test_an_error_whose_code_is_lost(both):
    """The last voter can't be removed. Clients receive the code Unknown, though etcd declares another one."""
    error = next(row for row in table("errors.tsv") if row["symbol"] == "ErrGRPCMemberNotEnoughStarted")
    assert error["wire_code"] != error["code"]
    for side in both.sides:
        refused = answer(lambda: side.client.call("MemberRemove", ID=side.client.call("Status").header.member_id))
        assert (grpc.StatusCode[refused.code].value[0], refused.details) == (int(error["wire_code"]), error["message"])
