"""Keeps etcd's outcomes in .build/procedures, so that a sequence runs on each release of etcd only once."""

import dataclasses
import functools
import hashlib
import json
import os
import pathlib
import subprocess
import tempfile

from etcdtest import paths

from .calls import View
from .oracle import Outcome
from .steps import Step, text_of

# Raise it when a step or an outcome changes its meaning.
FORMAT = 2


def digest(steps: list[Step]) -> str:
    return hashlib.sha256(text_of(steps).encode()).hexdigest()[:16]


@functools.cache
def _folder() -> pathlib.Path:
    first_line = subprocess.check_output([paths.REFERENCE, "--version"], text=True).splitlines()[0]
    folder = paths.BUILD / "procedures" / f"etcd-{first_line.split()[-1]}-format-{FORMAT}"
    folder.mkdir(parents=True, exist_ok=True)
    return folder


def load(steps: list[Step]) -> list[Outcome] | None:
    path = _folder() / f"{digest(steps)}.json"
    if not path.exists():
        return None
    outcomes = []
    for stored in json.loads(path.read_text())["outcomes"]:
        views = {name: View(**view) for name, view in stored["views"].items()}
        outcomes.append(Outcome(stored["is_done"], views))
    return outcomes


def store(steps: list[Step], outcomes: list[Outcome]) -> None:
    with tempfile.NamedTemporaryFile("w", dir=_folder(), delete=False) as file:
        json.dump({"steps": text_of(steps), "outcomes": [dataclasses.asdict(outcome) for outcome in outcomes]}, file)
    os.replace(file.name, _folder() / f"{digest(steps)}.json")
