"""Python libraries that nobody here wrote, each through its typical flows in a process of its own. The official etcd passes the same, which
shows that the flows are right."""

import os
import pathlib
import subprocess
import sys

import pytest

from etcdtest import paths
from etcdtest.certificates import Authority, Security
from etcdtest.rpc import Client
from etcdtest.server import Server
from etcdtest.waiting import PATIENCE

FLOWS = pathlib.Path(__file__).parent / "libraries"
PROGRAMS = {"ours": paths.OURS, "official": paths.REFERENCE}


def play(flows, server, *more):
    # The code that comes with etcd3 was generated for an earlier protobuf, whose Python implementation still takes it.
    environment = os.environ | {"PROTOCOL_BUFFERS_PYTHON_IMPLEMENTATION": "python"}
    done = subprocess.run(
        [sys.executable, str(FLOWS / flows), server.host, str(server.client_port), *map(str, more)], capture_output=True, text=True,
        timeout=PATIENCE * 2, env=environment)
    assert (done.returncode, done.stdout) == (0, "done\n"), done.stderr


def add_root(client):
    client.call("UserAdd", name="root", password="secret")
    client.call("UserGrantRole", user="root", role="root")
    client.call("AuthEnable")


@pytest.fixture(params=PROGRAMS)
def program(request):
    return PROGRAMS[request.param]


@pytest.mark.parametrize("flows", ["etcd3_flows.py", "aetcd_flows.py"])
def test_a_library(program, flows):
    with Server(program) as server:
        play(flows, server.start())


def test_a_library_for_the_v2_api(program):
    flags = ["--enable-v2"] if program == paths.REFERENCE else []
    with Server(program, flags=flags) as server:
        play("python_etcd_flows.py", server.start())


def test_a_library_for_the_v2_api_over_tls(program, tmp_path):
    authority = Authority(tmp_path)
    user = authority.issue("user")
    flags = ["--enable-v2"] if program == paths.REFERENCE else []
    with Server(program, flags=flags, security=Security(authority, authority.issue("member"), client=user)) as server:
        play("python_etcd_flows.py", server.start(), authority.certificate, user.certificate, user.key)


def test_a_library_that_logs_in(program):
    with Server(program) as server:
        server.start()
        client = Client(server.address)
        add_root(client)
        client.close()
        play("aetcd_flows.py", server, "root", "secret")


def test_a_library_that_logs_in_over_tls(program):
    authority = Authority()
    try:
        user = authority.issue("user")
        security = Security(authority, authority.issue("member"), client=user)
        with Server(program, security=security) as server:
            server.start()
            client = Client(server.address, credentials=security.credentials)
            add_root(client)
            client.close()
            play("etcd3_flows.py", server, authority.certificate, user.key, user.certificate, "root", "secret")
    finally:
        authority.close()
