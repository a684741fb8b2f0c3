"""The generated pages of the manual say what the programs say."""

import difflib

import pytest

import references
from etcdtest import names


@pytest.mark.parametrize("name", references.PAGES)
def test_a_reference_is_up_to_date(name):
    path, page = references.REFERENCE / f"{name}.md", references.PAGES[name]
    changes = "\n".join(difflib.unified_diff(path.read_text().splitlines(), page().splitlines(), "committed", "now", n=0, lineterm=""))
    if changes:
        pytest.fail(f"{changes}\ndocs/reference/{path.name} is stale: run `make references`", pytrace=False)


def test_no_recorded_flag_or_metric_is_missing_from_the_references():
    text = references.FLAGS.read_text() + references.METRICS.read_text()
    # The subcommands of etcd are described in words.
    wanted = [one for one in names.recorded("flag", "metric") if not one.owner.startswith("etcd ") and one.name not in ("-h", "--help")]
    assert not sorted(str(one) for one in wanted if f"`{one.name}`" not in text), "run `make references`"
