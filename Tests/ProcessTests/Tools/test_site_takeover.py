"""Which member `site takeover` asks, with mocks for answers that real members give only by chance."""

import concurrent.futures
import contextlib
import subprocess

import grpc
import pytest

from etcdtest import ctl, paths
from etcdtest.waiting import PATIENCE
from test_abuse_peers import fields


@contextlib.contextmanager
def standby(number: int, refusal: grpc.StatusCode, asked: list[int]):
    """A member of the site west. The one that is first asked to take over always refuses. Yields its address."""

    def state(*_):
        members = [(5, fields((1, one), (1001, "west"))) for one in (1, 2)]
        return fields((1, fields((1, 7))), (4, fields((1, number))), *members)

    def take_over(request, context):
        if request.endswith(fields((4, 1))):
            return fields((2, f"plan of {number}"))
        asked.append(number)
        if number == asked[0]:
            context.abort(refusal, "not now")
        return fields((2, f"done by {number}"), (3, 1))

    server = grpc.server(concurrent.futures.ThreadPoolExecutor(2))
    handlers = {"State": grpc.unary_unary_rpc_method_handler(state), "TakeOver": grpc.unary_unary_rpc_method_handler(take_over)}
    server.add_generic_rpc_handlers([grpc.method_handlers_generic_handler("sitepb.Sites", handlers)])
    port = server.add_insecure_port("127.0.0.1:0")
    server.start()
    try:
        yield f"127.0.0.1:{port}"
    finally:
        server.stop(None).wait()


@pytest.mark.parametrize("refusal", [grpc.StatusCode.ABORTED, grpc.StatusCode.UNAVAILABLE, grpc.StatusCode.DEADLINE_EXCEEDED], ids=str)
def test_another_member_is_asked_whatever_the_first_one_has_answered(refusal):
    asked = []
    with standby(1, refusal, asked) as first, standby(2, refusal, asked) as second:
        command = [paths.ETCDCTL, f"--endpoints={first},{second}", "site", "takeover", "west", "--yes"]
        done = subprocess.run(command, capture_output=True, text=True, timeout=PATIENCE, env=ctl.environment())
    assert done.returncode == 0, done.stdout + done.stderr
    assert done.stdout.startswith(f"plan of {asked[0]}\n") and done.stdout.endswith(f"done by {3 - asked[0]}\n")
