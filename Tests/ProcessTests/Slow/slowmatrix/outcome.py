"""Runs one cell with one implementation."""

import dataclasses
import hashlib
import json
import pathlib
import shutil
import tempfile
import time

from etcdtest import paths
from etcdtest.slownetwork import SlowNetwork

from .cells import CELLS
from .deployment import Deployment

CACHE = paths.BUILD / "slow"


@dataclasses.dataclass(frozen=True)
class Outcome:
    seconds: float = 0
    byte_count: int = 0
    # Empty if the operation has finished.
    failure: str = ""


def run(cell: str, is_upstream: bool, seed: int) -> Outcome:
    condition, operation = CELLS[cell]
    with tempfile.TemporaryDirectory(prefix="etcd-slow-") as directory, SlowNetwork(pathlib.Path(directory), seed) as network:
        deployment = Deployment(network, condition, is_upstream)
        try:
            deployment.observer.inside(lambda: operation(deployment))
        except (AssertionError, OSError) as error:
            _keep_logs(network.directory, paths.BUILD / "failed/slow" / cell / ("etcd" if is_upstream else "etcd-swift"))
            phase = "" if deployment.began else "during the preparation: "
            return Outcome(failure=phase + (str(error).strip() or repr(error)))
        return Outcome(time.monotonic() - deployment.began, deployment.carried() - deployment.bytes_before)


def _keep_logs(directory: pathlib.Path, destination: pathlib.Path) -> None:
    shutil.rmtree(destination, ignore_errors=True)
    destination.mkdir(parents=True)
    for log in directory.glob("*/*log"):
        shutil.copy(log, destination / f"{log.parent.name}-{log.name}")


def upstream(cell: str, seed: int, refresh: bool) -> Outcome:
    """The outcome is cached for the condition, the seed and the program. After a change to an operation, it needs a `refresh`."""
    key = hashlib.sha256(repr((CELLS[cell][0], seed, paths.REFERENCE.stat().st_size)).encode()).hexdigest()[:12]
    file = CACHE / f"{cell}-{key}.json"
    if refresh or not file.exists():
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(json.dumps(dataclasses.asdict(run(cell, True, seed))))
    return Outcome(**json.loads(file.read_text()))
