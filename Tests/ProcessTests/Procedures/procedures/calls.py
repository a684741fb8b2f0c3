"""Requests to one member, as JSON over HTTP, which costs far less than a run of etcdctl."""

import base64
import contextlib
import dataclasses
import http.client
import json
import re
import subprocess
import time
from collections.abc import Callable

from etcdtest import ctl, paths

from .network import CLIENT_PORT, PEER_PORT, host, peer_url
from .steps import ALL_MACHINES, MACHINES

# Longer than a member's own timeout, so that the result of a change is rarely unknown.
CHANGE_SECONDS = 10
PAUSE_SECONDS = 0.2
_MACHINE_AT = {peer_url(machine): machine for machine in ALL_MACHINES}


class Refused(Exception):
    """An error, or no answer in time."""


@dataclasses.dataclass
class View:
    """What a member serves."""

    keys: list[str]
    members: list[str]
    voters: list[str]


def _exchange(machine: str, port: int, path: str, body: dict | None, seconds: float) -> tuple[bytes, http.client.HTTPMessage]:
    connection = http.client.HTTPConnection(host(machine), port, timeout=seconds)
    try:
        if body is None:
            connection.request("GET", path)
        else:
            connection.request("POST", path, json.dumps(body).encode())
        response = connection.getresponse()
        content = response.read()
    except (OSError, http.client.HTTPException) as error:
        raise Refused(f"{machine}{path}: {error!r}") from error
    finally:
        connection.close()
    if response.status != 200:
        raise Refused(f"{machine}{path}: {content.decode(errors='replace').strip()}")
    return content, response.headers


def call(machine: str, path: str, body: dict, seconds: float = CHANGE_SECONDS) -> dict:
    content, _ = _exchange(machine, CLIENT_PORT, f"/v3/{path}", body, seconds)
    return json.loads(content)


def _by_machine(listed: list[dict]) -> dict[str, dict]:
    return {_MACHINE_AT.get(member["peerURLs"][0], "elsewhere"): member for member in listed}


def voters_among(listed: dict[str, dict]) -> list[str]:
    return sorted(machine for machine, member in listed.items() if not member.get("isLearner"))


def members(machine: str) -> dict[str, dict]:
    listed = call(machine, "cluster/member/list", {}).get("members", [])
    # A forced copy still lists the address of the original.
    return {machine: listed[0]} if len(listed) == 1 else _by_machine(listed)


def stored_membership(machine: str, seconds: float) -> tuple[str, dict[str, dict]]:
    """The cluster id and the members. The peer port tells them even without a quorum."""
    content, headers = _exchange(machine, PEER_PORT, "/members", None, seconds)
    return headers["X-Etcd-Cluster-ID"], _by_machine(json.loads(content) or [])


def is_alive(machine: str, seconds: float) -> bool:
    """Our members answer this also while they serve no data."""
    try:
        _exchange(machine, CLIENT_PORT, "/livez", None, seconds)
    except Refused:
        return False
    return True


def service_status(machine: str, seconds: float) -> str:
    """The value of our metric `etcd_swift_status`."""
    try:
        page, _ = _exchange(machine, CLIENT_PORT, "/metrics", None, seconds)
    except Refused:
        return "silent"
    return "".join(re.findall(r'^etcd_swift_status\{status="(.*)"\} 1$', page.decode(), re.M))


def keep_side(machine: str) -> list[str]:
    """Returns the machines that have kept their data. The call has no JSON form."""
    command = [str(paths.ETCDCTL), f"--endpoints={host(machine)}:{CLIENT_PORT}", "cluster", "keep", "--yes"]
    printed = subprocess.run(command, capture_output=True, text=True, env=ctl.environment(), check=False).stdout
    return [name for name in MACHINES if f"{host(name)}:{CLIENT_PORT} keeps its data" in printed]


def hide_split_brain(machines: tuple[str, ...], seconds: float) -> bool:
    """For members with different histories: whether they share a cluster ID, and one of them does not report split brain."""
    try:
        statuses = [call(machine, "maintenance/status", {}, seconds) for machine in machines]
    except Refused:
        return True
    share_id = len({status["header"]["cluster_id"] for status in statuses}) == 1
    return share_id and not all("split brain" in str(status.get("errors")) for status in statuses)


def view(machine: str, seconds: float) -> View | None:
    """None unless the member answers a linearizable read."""
    try:
        found = call(machine, "kv/range", {"key": "AA==", "range_end": "AA=="}, seconds)
        listed = members(machine)
    except Refused:
        return None
    keys = [base64.b64decode(pair["key"]).decode() for pair in found.get("kvs", [])]
    return View(keys, sorted(listed), voters_among(listed))


def put(machine: str, key: str) -> None:
    call(machine, "kv/put", {"key": base64.b64encode(key.encode()).decode()})


def snapshot(machine: str) -> bytes:
    content, _ = _exchange(machine, CLIENT_PORT, "/v3/maintenance/snapshot", {}, CHANGE_SECONDS)
    parts = [json.loads(line) for line in content.splitlines()]
    if not all("result" in part for part in parts):
        raise Refused(f"the snapshot of {machine} ends with {parts[-1]}")
    return b"".join(base64.b64decode(part["result"].get("blob", "")) for part in parts)


def repeat(request: Callable, seconds: float):
    end = time.monotonic() + seconds
    while time.monotonic() < end:
        with contextlib.suppress(Refused):
            return request()
        time.sleep(PAUSE_SECONDS)
    return request()
