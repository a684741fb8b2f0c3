"""Without a Debian mirror the official etcd is PyPI's 3.5.1. The tests in not-with-3.5.1.tsv are then skipped, each with its reason."""

import pathlib

import pytest

from etcdtest import paths


def pytest_collection_modifyitems(items):
    if paths.REFERENCE.resolve() != paths.ETCD_351.resolve():
        return
    reasons = dict(line.split("\t") for line in pathlib.Path(__file__).with_name("not-with-3.5.1.tsv").read_text().splitlines()[1:])
    for item in items:
        if reason := reasons.get(f"{item.path.name}::{item.name}") or reasons.get(f"{item.path.name}::{item.originalname}"):
            item.add_marker(pytest.mark.skip(reason=f"the official etcd here is 3.5.1, which {reason}"))
