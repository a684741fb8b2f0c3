"""Traces of clients' calls (OpenTelemetry): what a collector gets from our member, and from the official one."""

import concurrent.futures
import importlib
import pathlib
import subprocess
import sys
import time

import grpc
import pytest

from etcdtest import paths
from etcdtest.rpc import Client
from etcdtest.server import Server, free_port
from etcdtest.waiting import until

PROGRAMS = {"ours": paths.OURS, "official": paths.REFERENCE}
TRACE, PARENT = "4bf92f3577b34da6a3ce929d0e0e4736", "00f067aa0ba902b7"


@pytest.fixture(scope="module")
def otlp(tmp_path_factory):
    out = tmp_path_factory.mktemp("otlp")
    support = pathlib.Path(__file__).parents[2] / "Support"
    subprocess.run([sys.executable, "-m", "grpc_tools.protoc", "-I.", f"--python_out={out}", "otlp.proto"], check=True, cwd=support)
    sys.path.insert(0, str(out))
    yield importlib.import_module("otlp_pb2")
    sys.path.remove(str(out))


class Collector:
    def __init__(self, otlp, port):
        self.otlp, self.requests = otlp, []
        self.server = grpc.server(concurrent.futures.ThreadPoolExecutor(2))
        handler = grpc.unary_unary_rpc_method_handler(
            self.export, request_deserializer=otlp.ExportTraceServiceRequest.FromString,
            response_serializer=otlp.ExportTraceServiceResponse.SerializeToString)
        self.server.add_generic_rpc_handlers([
            grpc.method_handlers_generic_handler("opentelemetry.proto.collector.trace.v1.TraceService", {"Export": handler})])
        assert self.server.add_insecure_port(f"127.0.0.1:{port}") == port
        self.server.start()

    def export(self, request, context):
        self.requests.append(request)
        return self.otlp.ExportTraceServiceResponse()

    def spans(self, name=""):
        every = [span for request in self.requests for part in request.resource_spans for scope in part.scope_spans for span in scope.spans]
        return [span for span in every if name in span.name]

    def close(self):
        self.server.stop(None).wait()


def attributes(pairs):
    return {pair.key: getattr(pair.value, pair.value.WhichOneof("value")) for pair in pairs}


def flags(port, rate=0):
    """The names of 3.5, which both programs know."""
    return [
        "--experimental-enable-distributed-tracing", f"--experimental-distributed-tracing-address=127.0.0.1:{port}",
        "--experimental-distributed-tracing-service-name=shop", "--experimental-distributed-tracing-instance-id=m1",
        f"--experimental-distributed-tracing-sampling-rate={rate}"]


@pytest.mark.parametrize("kind", PROGRAMS)
def test_a_call_belongs_to_the_trace_of_its_client(otlp, kind):
    port = free_port()
    collector = Collector(otlp, port)
    with Server(PROGRAMS[kind], label=kind, flags=flags(port)) as member:
        client = Client(member.start().address)
        client.call("Put", key=b"secret-key", value=b"secret-value", metadata=[("traceparent", f"00-{TRACE}-{PARENT}-01")])
        with pytest.raises(grpc.RpcError):
            client.call("Range", metadata=[("traceparent", f"00-{TRACE}-{PARENT}-01")])
        client.call("Range", key=b"not-sampled", metadata=[("traceparent", f"00-{TRACE}-{PARENT}-00")])
        client.call("Range", key=b"without-trace")
        # Both send what they have when they stop.
        client.close()
        member.stop()
    collector.close()
    put, = collector.spans("KV/Put")
    failed, = collector.spans("KV/Range")
    assert put.name == "etcdserverpb.KV/Put" and put.kind == 2
    for span in (put, failed):
        assert (span.trace_id.hex(), span.parent_span_id.hex()) == (TRACE, PARENT)
        assert len(span.span_id) == 8 and 0 < span.end_time_unix_nano - span.start_time_unix_nano < 60e9
        assert abs(span.start_time_unix_nano / 1e9 - time.time()) < 600
    assert put.span_id != failed.span_id
    found = attributes(put.attributes)
    assert {found[f"rpc.{name}"] for name in ("system", "service", "method")} == {"grpc", "etcdserverpb.KV", "Put"}
    assert "127.0.0.1" in found.values() or kind == "official", found
    assert attributes(failed.attributes)["rpc.grpc.status_code"] == grpc.StatusCode.INVALID_ARGUMENT.value[0]
    named = attributes(collector.requests[0].resource_spans[0].resource.attributes)
    assert named["service.name"] == "shop" and named["service.instance.id"] == "m1"
    assert b"secret" not in b"".join(request.SerializeToString() for request in collector.requests)


def test_a_share_of_the_other_calls_begins_traces(otlp, stopped):
    port = free_port()
    collector = Collector(otlp, port)
    stopped.flags = flags(port, rate=500_000)
    client = Client(stopped.start().address)
    for _ in range(400):
        client.call("Range", key=b"k")
    client.close()
    assert stopped.stop() == 0
    collector.close()
    spans = collector.spans("KV/Range")
    # The chance of less or more is below one in a million.
    assert 150 < len(spans) < 250
    assert len({span.trace_id for span in spans}) == len(spans) and not any(span.parent_span_id for span in spans)


def test_a_collector_that_is_away_is_logged_once_and_costs_no_call(otlp, stopped):
    port = free_port()
    stopped.flags = flags(port, rate=1_000_000)
    client = Client(stopped.start().address)
    for _ in range(50):
        client.call("Put", key=b"k", value=b"v")
    until(lambda: "does not answer" in stopped.log(), stopped.log_tail)
    for _ in range(50):
        client.call("Put", key=b"k", value=b"v")
    collector = Collector(otlp, port)
    until(lambda: len(collector.spans("KV/Put")) == 100, lambda: f"{len(collector.spans())} calls; {stopped.log_tail()}")
    assert stopped.log().count("does not answer") == 1 and "answers again" in stopped.log()
    client.close()
    assert stopped.stop() == 0
    collector.close()
