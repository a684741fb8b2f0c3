"""Enabling authentication is no outage for clients whose certificates already name their users."""

import pytest

from etcdtest import paths
from etcdtest.certificates import Authority, Security
from etcdtest.rpc import UNARY, Client
from etcdtest.server import Server
from etcdtest.waiting import PATIENCE


@pytest.mark.parametrize("program", [paths.OURS, paths.REFERENCE], ids=["ours", "reference"])
def test_no_write_with_a_certificate_fails_while_authentication_is_enabled(program, tmp_path):
    """Some writes arrive before the change, and are applied after it."""
    authority = Authority(tmp_path)
    security = Security(authority, authority.issue("member"), authority.issue("root"))
    with Server(program, security=security) as member:
        client = Client(member.start().address, credentials=security.credentials)

        def begin(method, **fields):
            return client.unary(method).future(UNARY[method][1](**fields), timeout=PATIENCE)

        client.call("UserAdd", name="root", password="secret")
        client.call("RoleAdd", name="root")
        client.call("UserGrantRole", user="root", role="root")
        for _ in range(20):
            calls = [begin("AuthEnable") if number == 10 else begin("Put", key=b"key") for number in range(30)]
            assert not {call.exception().details() for call in calls if call.exception()}
            client.call("AuthDisable")
        client.close()
