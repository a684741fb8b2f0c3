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


def test_no_flag_of_a_help_text_is_missing_from_the_reference():
    text, flags = references.FLAGS.read_text(), names.flags() - {"-h", "--help"}
    assert {"--data-dir", "--prefix"} <= flags
    assert not sorted(flag for flag in flags if f"`{flag}`" not in text), "run `make references`"
