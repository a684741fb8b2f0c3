"""Reads objects from the API server of node.sh. This takes far less CPU time than kubectl."""

import functools
import http.client
import json
import os
import pathlib
import ssl
import threading

from etcdtest.waiting import PATIENCE

# Each thread keeps its connection, because a TLS handshake costs more than a request.
_thread = threading.local()


def state() -> pathlib.Path:
    return pathlib.Path(os.environ["ONE_NODE"])


@functools.cache
def _trust() -> ssl.SSLContext:
    return ssl.create_default_context(cafile=state() / "api.crt")


def _request(path: str) -> tuple[int, bytes]:
    if not hasattr(_thread, "connection"):
        _thread.connection = http.client.HTTPSConnection("10.244.0.1", 6443, context=_trust(), timeout=PATIENCE)
    token = (state() / "tokens").read_text().split(",")[0]
    try:
        _thread.connection.request("GET", f"/{path}", headers={"Authorization": f"Bearer {token}"})
        response = _thread.connection.getresponse()
        return response.status, response.read()
    except BaseException:
        _thread.connection.close()
        raise


def get(path: str) -> dict:
    try:
        status, body = _request(path)
    except (ConnectionError, ssl.SSLError):
        # The API server has restarted, or has closed the idle connection.
        status, body = _request(path)
    assert status == 200, f"{path}: {body.decode()}"
    return json.loads(body)


def readiness(pod_or_node: dict) -> str | None:
    """Returns the status of the Ready condition: True, False or Unknown."""
    conditions = {condition["type"]: condition["status"] for condition in pod_or_node["status"].get("conditions", [])}
    return conditions.get("Ready")
