"""Every kind of file that the programs store has a fixture, so that later releases must open it.

The scenarios show what the programs write. The sources show what they could write in a situation that no scenario creates.
"""

import csv
import subprocess

import pytest

from etcdtest import paths, releases, stored_kinds
from etcdtest.stored_scenarios import SCENARIOS, store

FIXTURES = paths.ROOT / "Tests/Fixtures"
ADVICE = "CONTRIBUTING.md says what to do, under \"A stored format\""

with (FIXTURES / "without-fixture.tsv").open() as table:
    EXCUSED = {name for row in csv.DictReader(table, delimiter="\t") for name in row["names"].split(", ")}


@pytest.fixture(scope="module")
def known(tmp_path_factory):
    """The kinds in all fixtures."""
    folders = []
    for archive in FIXTURES.rglob("*.tar.xz"):
        folders.append(tmp_path_factory.mktemp("fixture"))
        subprocess.run(["tar", "--extract", "--no-same-owner", "-f", archive, "-C", folders[-1]], check=True)
    changes = {kind for folder in FIXTURES.glob("changes-*") for kind in stored_kinds.kinds(folder)}
    return changes.union(*map(stored_kinds.kinds, folders))


@pytest.mark.parametrize("scenario", SCENARIOS)
def test_what_the_programs_write_today_has_a_fixture(known, scenario, tmp_path):
    store(scenario, paths.OURS.parent, tmp_path)
    written = set().union(*map(stored_kinds.kinds, tmp_path.iterdir()))
    assert written
    assert not sorted(written - known - EXCUSED), ADVICE


def test_what_the_sources_declare_has_a_fixture_or_a_reason(known):
    names = {name: path for name, path in stored_kinds.declared_names().items() if not stored_kinds.has_name(known, name)}
    missing = stored_kinds.declared_details() - known | names.keys()
    assert not [f"{name} {names.get(name, '')}" for name in sorted(missing - EXCUSED)], ADVICE
    assert not sorted(EXCUSED - missing), "delete these from Tests/Fixtures/without-fixture.tsv"


def test_the_last_release_has_its_fixtures():
    assert (FIXTURES / f"written-by-{releases.COMMITS['last'][:8]}/stopped.tar.xz").exists(), "docs/develop/releasing.md says how to make them"
