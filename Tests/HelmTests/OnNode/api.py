"""Reads objects from the API server of node.sh. This takes far less CPU time than kubectl."""

import functools
import json
import os
import pathlib
import ssl
import urllib.request

from etcdtest.waiting import PATIENCE


def state() -> pathlib.Path:
    return pathlib.Path(os.environ["ONE_NODE"])


@functools.cache
def _trust() -> ssl.SSLContext:
    return ssl.create_default_context(cafile=state() / "api.crt")


def get(path: str) -> dict:
    token = (state() / "tokens").read_text().split(",")[0]
    request = urllib.request.Request(f"https://10.244.0.1:6443/{path}", headers={"Authorization": f"Bearer {token}"})
    with urllib.request.urlopen(request, context=_trust(), timeout=PATIENCE) as response:
        return json.load(response)


def readiness(pod_or_node: dict) -> str | None:
    """Returns the status of the Ready condition: True, False or Unknown."""
    conditions = {condition["type"]: condition["status"] for condition in pod_or_node["status"].get("conditions", [])}
    return conditions.get("Ready")
