"""A client that resumes a watch after the revision in a response's header gets every event."""

import base64
import contextlib
import json
import urllib.request

import pytest

from etcdtest import paths
from etcdtest.proxy import Proxy
from etcdtest.rpc import Client
from etcdtest.server import Server
from etcdtest.waiting import PATIENCE


def first_events(server, revision):
    request = {"create_request": {"key": base64.b64encode(b"k").decode(), "start_revision": revision}}
    with urllib.request.urlopen(f"http://{server.address}/v3/watch", json.dumps(request).encode(), PATIENCE) as stream:
        return next(result for line in stream if (result := json.loads(line)["result"]).get("events"))


@pytest.mark.parametrize(("program", "is_proxied"), [(paths.OURS, False), (paths.OURS, True), (paths.REFERENCE, True)],
                         ids=["member", "proxy", "proxy before upstream"])
def test_no_header_is_ahead_of_the_events(program, is_proxied):
    with contextlib.ExitStack() as stack:
        server = stack.enter_context(Server(program, flags=["--unsafe-no-fsync"], security=False).start())
        client = stack.enter_context(contextlib.closing(Client(server.address)))
        written = [client.call("Put", key=b"k", value=bytes(2000)).header.revision for _ in range(1100)]
        if is_proxied:
            server = stack.enter_context(Proxy("grpc", [server.address]).start())
        seen, following, responses = [], written[0], 0
        while following <= written[-1]:
            response = first_events(server, following)
            seen += [int(event["kv"]["mod_revision"]) for event in response["events"]]
            following, responses = int(response["header"]["revision"]) + 1, responses + 1
        assert seen == written
        assert responses > 1
