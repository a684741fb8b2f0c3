"""For the tests of `etcdctl ui`: the running command, and members with the same keys, leases and users."""

import base64
import contextlib
import json
import os
import re
import subprocess
import tempfile
import urllib.request

from etcdtest import paths
from etcdtest.cluster import Cluster
from etcdtest.ctl import environment
from etcdtest.pair import http
from etcdtest.rpc import kv
from etcdtest.users import READ, permission
from etcdtest.waiting import PATIENCE, until

PATIENT = [f"--command-timeout={PATIENCE:.0f}s", f"--dial-timeout={PATIENCE:.0f}s"]
PAIRS = {f"/registry/{kind}/{number:03}".encode(): f"{kind} {number}".encode() for kind in ("pods", "nodes") for number in range(300)}
PAIRS |= {b"/registry/pods/299": b"a Needle here", b"/odd/\xff\0": b"\xff", b"plain": b""}
LEASE = (1 << 62) + 1


def b64(text: bytes | str) -> str:
    return base64.b64encode(text if isinstance(text, bytes) else text.encode()).decode()


class Console:
    """A running `etcdctl ui`, and what the page would ask of it."""

    def __init__(self, *words, variables=None):
        self.output = tempfile.NamedTemporaryFile()
        # Tests that run in the background of a shell would pass on that Ctrl-C is ignored.
        self.process = subprocess.Popen(
            ["env", "--default-signal=INT", paths.ETCDCTL, *PATIENT, "ui", *words], stdin=subprocess.DEVNULL, stdout=self.output,
            stderr=subprocess.STDOUT, env=environment(variables))
        self.session = None

    def __enter__(self) -> "Console":
        try:
            until(lambda: self.addresses() or self.process.poll() is not None, self.text)
            assert self.addresses(), self.text()
        except BaseException:
            self.__exit__()
            raise
        self.url = self.addresses()[0].split("/ui/")[0]
        return self

    def __exit__(self, *_) -> None:
        self.process.kill()
        self.process.wait()
        self.output.close()

    def text(self) -> str:
        with open(self.output.name) as file:
            return file.read()

    def addresses(self) -> list[str]:
        return re.findall(r"(http://\S+/ui/#secret=\S+)\n", self.text())

    def exchange(self, address: str) -> tuple[int, dict]:
        body = json.dumps({"secret": address.split("#secret=")[1]}).encode()
        status, _, text = http(self.url + "/ui/api/session", "POST", body, {"X-Etcd-Console": "1"})
        return status, json.loads(text)

    def headers(self, token=None) -> dict[str, str]:
        self.session = self.session or self.exchange(self.addresses()[-1])[1]["session"]
        return {"X-Etcd-Console": self.session} | ({"Authorization": token} if token else {})

    def ask(self, path: str, body=None, token=None) -> tuple[int, dict]:
        method, data = ("GET", None) if body is None else ("POST", json.dumps(body).encode())
        status, _, text = http(f"{self.url}/ui/api/{path}", method, data, self.headers(token))
        return status, json.loads(text)

    def call(self, path: str, token=None, **fields) -> dict:
        status, reply = self.ask("v3/" + path, fields, token)
        assert status == 200, reply
        return reply

    def content(self, path: str, fields: dict) -> tuple[int, dict]:
        """The status and the reply, without what tells who has answered."""
        status, reply = self.ask("v3/" + path, fields)
        return status, reply | {"header": None} | {name: reply.get(name, "").removeprefix("etcdserver: ") for name in ("message", "error")}

    def code(self, path: str, token=None, **fields) -> int:
        return self.ask("v3/" + path, fields, token)[1].get("code", 0)

    def stream(self, path: str, token=None, **fields):
        request = urllib.request.Request(f"{self.url}/ui/api/v3/{path}", json.dumps(fields).encode(), self.headers(token))
        return urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=PATIENCE)

    def children(self, prefix: str, token=None) -> dict[bytes, int]:
        return {base64.b64decode(child["name"]): int(child["keys"]) for child in self.call("usage/children", token, prefix=b64(prefix))["children"]}

    def search(self, text: str, **fields) -> list[dict]:
        matches = []
        while True:
            part = self.call("usage/search", text=b64(text), **fields)
            matches += part.get("matches", [])
            if not part.get("next"):
                return matches
            fields |= {"start": part["next"], "revision": part["revision"]}

    def count(self, kind: str) -> int:
        return len(os.listdir(f"/proc/{self.process.pid}/{kind}"))


def refusal(*words, status: int, variables=None) -> str:
    done = subprocess.run([paths.ETCDCTL, "ui", *words], capture_output=True, text=True, timeout=PATIENCE, env=environment(variables))
    assert (done.returncode, done.stdout) == (status, ""), done
    return done.stderr


def fill(member) -> None:
    """Revision 2 is compacted, 3 has the pairs, and a few changes follow."""
    member.put(b"/gone", b"early")
    member.call("Txn", success=[kv.RequestOp(request_put=kv.PutRequest(key=key, value=value)) for key, value in PAIRS.items()])
    member.call("Compact", revision=3)
    member.call("LeaseGrant", ID=LEASE, TTL=3600)
    for key in (b"/lock/b", b"/lock/a", b"/lock/c"):
        member.put(key, lease=LEASE)
    member.put(b"/lock/c")
    member.put(b"/registry/pods/000", b"changed")
    member.call("DeleteRange", key=b"/gone")
    member.call("RoleAdd", name="reader")
    member.call("RoleGrantPermission", name="reader", perm=permission(READ, b"/registry/pods/", b"/registry/pods0"))
    for user, role in (("root", "root"), ("alice", "reader")):
        member.call("UserAdd", name=user, password=user)
        member.call("UserGrantRole", user=user, role=role)


FLAGS = ["--max-txn-ops", "2000", "--bcrypt-cost", "4"]


@contextlib.contextmanager
def filled_member(kind: str, flags=(), secure=None):
    with Cluster([kind], flags=[*FLAGS, *flags], secure=secure) as cluster:
        member = cluster.start().members[0]
        fill(member)
        yield member


def console_of(member, *words) -> Console:
    return Console("--endpoints", member.endpoint, *words, variables=member.security and member.security.variables)


def saved(member, directory):
    path = directory / f"{member.kind}.db"
    path.write_bytes(b"".join(part.blob for part in member.client.snapshot()))
    return path
