"""Passwords and tokens that a member is told: neither its log nor any of its pages may repeat them."""

import subprocess

import grpc
import pytest

from etcdtest import paths
from etcdtest.pair import http
from etcdtest.rpc import Client
from etcdtest.waiting import until

PASSWORD, WRONG, VALUE = "pass-4711", "wrong-4712", "value-4713"
PAGES = ("/debug/requests", "/debug/requests?fam=grpc.Recv.etcdserverpb.Auth&b=0&exp=1", "/debug/events", "/debug/vars", "/debug/watches", "/debug/pprof/",
         "/debug/timeline", "/metrics", "/health", "/version")


def test_cve_2021_28235_no_page_and_no_line_of_the_log_shows_a_password(stopped):
    """CVE-2021-28235: the page of recent requests showed those of `Authenticate` as they came."""
    # Each request takes long enough for the lines that show its content.
    stopped.flags += ["--bcrypt-cost", "4", "--log-level", "debug", "--enable-pprof", "--max-request-bytes", "2000",
                      "--warning-unary-request-duration", "1ns", "--warning-apply-duration", "1ns"]
    stopped.start()
    client = Client(stopped.address)
    client.call("UserAdd", name="root", password=PASSWORD)
    client.call("UserGrantRole", user="root", role="root")
    client.call("AuthEnable")
    token = client.call("Authenticate", name="root", password=PASSWORD).token
    root = [("token", token)]
    client.call("UserChangePassword", name="root", password=PASSWORD, metadata=root)
    token = client.call("Authenticate", name="root", password=PASSWORD).token
    root = [("token", token)]
    client.call("Put", key=b"k", value=VALUE.encode(), metadata=root)
    for refused in (lambda: client.call("Authenticate", name="root", password=WRONG), lambda: client.call("Put", key=b"k", metadata=[("token", WRONG + ".1")]),
                    lambda: client.call("UserAdd", name="x" * 3000, password=WRONG, metadata=root),
                    lambda: client.raw("/etcdserverpb.Auth/Authenticate", WRONG.encode())):
        with pytest.raises(grpc.RpcError):
            refused()
    pages = {path: http(stopped.endpoint + path, headers={"Authorization": token}) for path in PAGES}
    client.close()
    assert pages["/debug/vars"][0] == pages["/debug/watches"][0] == 200 and pages["/debug/requests"][0] == 404
    assert stopped.stop() == 0
    texts = {path: body for path, (_, _, body) in pages.items()} | {"the log": stopped.log()}
    for line in ("apply request took too long", "/etcdserverpb.Auth/Authenticate"):
        assert line in texts["the log"]
    shown = [(place, secret) for place, text in texts.items() for secret in (PASSWORD, WRONG, VALUE, token.split(".")[0]) if secret in text]
    assert not shown


def test_cve_2020_15115_short_passwords_are_warned_of_or_refused(stopped):
    """CVE-2020-15115: a password of one letter went unnoticed. Passwords of users that exist already stay valid."""
    warning = "a user got a short password"
    stopped.flags += ["--bcrypt-cost", "4"]
    stopped.start()
    client = Client(stopped.address)
    client.call("UserAdd", name="careful", password="a long password")
    assert warning not in stopped.log()
    client.call("UserAdd", name="root", password="x")
    until(lambda: stopped.log().count(warning) == 1, "the warning")
    client.call("UserChangePassword", name="careful", password="y")
    until(lambda: stopped.log().count(warning) == 2, "the warning about a changed password")
    client.close()
    stopped.stop()

    stopped.flags += ["--min-password-length", "12"]
    stopped.start()
    client = Client(stopped.address)
    for method, name in (("UserAdd", "new"), ("UserChangePassword", "careful")):
        with pytest.raises(grpc.RpcError, match="--min-password-length demands at least 12 bytes"):
            client.call(method, name=name, password="11 letters.")
    with pytest.raises(grpc.RpcError, match="--min-password-length demands at least 12 bytes"):
        client.call("UserChangePassword", name="root", password="")
    command = [paths.ETCDCTL, "--endpoints", stopped.address, "user", "passwd", "root", "--interactive=false"]
    assert "standard input is empty" in subprocess.run(command, input="\n", capture_output=True, text=True).stderr
    client.call("UserAdd", name="new", password="12 letters..")
    client.call("UserGrantRole", user="root", role="root")
    client.call("AuthEnable")
    assert client.call("Authenticate", name="root", password="x").token
    client.close()
