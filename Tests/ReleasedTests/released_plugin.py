"""What pytest does differently for the tests of an earlier commit: their application gets today's library, and exceptions.tsv applies."""

import csv
import importlib.util
import pathlib
from unittest import mock

import pytest

HERE = pathlib.Path(__file__).resolve().parent


def pytest_configure(config):
    """Today's Tests/Support is not on the path, where it could hide files of the earlier commit."""
    if config.getoption("markexpr") == "timed":
        spec = importlib.util.spec_from_file_location("timed_plugin", HERE.parent / "Support/timed_plugin.py")
        plugin = importlib.util.module_from_spec(spec)
        spec.loader.exec_module(plugin)
        config.pluginmanager.register(plugin)


def pytest_collection_modifyitems(config, items):
    """A row names a file, a test or one of its cases. Each skip is reported with its reason."""
    commit = config.rootpath.parent.name
    with (HERE / "exceptions.tsv").open() as table:
        rows = csv.DictReader(table, delimiter="\t", quoting=csv.QUOTE_NONE)
        reasons = {row["test"]: f"{row['kind']}: {row['reason']}" for row in rows if commit in row["commits"].split()}
    for item in items:
        for name in (item.path.name, f"{item.path.name}::{item.originalname}", f"{item.path.name}::{item.name}"):
            if name in reasons:
                item.add_marker(pytest.mark.skip(reason=reasons[name]))


def pytest_sessionstart():
    from etcdtest import application, paths

    application._publish = mock.patch.object(paths, "ROOT", HERE.parents[1])(application._publish)
