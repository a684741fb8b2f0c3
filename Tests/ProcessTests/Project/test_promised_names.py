"""Programs that were written against an earlier release keep working: no name of Tests/Contract/promised-names.tsv disappears."""

import pytest

from etcdtest import names


@pytest.fixture(scope="module")
def services():
    with names.Services() as running:
        yield running


def check(kinds: tuple[str, ...], found: set[names.Name], inherited=frozenset()) -> None:
    promised = names.recorded(*kinds)
    complaints = [f"gone, though users depend on it: {name}" for name in sorted(promised - found - inherited)]
    if new := sorted(found - promised):
        complaints += [*(f"new: {name}" for name in new), f"If the new names are to stay for good, record them: {names.RECORD}"]
    if complaints:
        pytest.fail("\n".join(complaints), pytrace=False)


def test_commands_and_flags_are_the_recorded_ones():
    check(("command", "flag"), *names.commands())


def test_compose_variables_are_the_recorded_ones():
    check(("variable",), names.compose_variables())


def test_routes_are_the_recorded_ones(services):
    check(("path", "method"), names.routes(services))


def test_metrics_are_the_recorded_ones(services):
    check(("metric",), names.metrics(services))


def test_every_row_is_of_a_kind_that_is_checked():
    assert {name.kind for name in names.recorded()} == {"command", "flag", "variable", "path", "method", "metric"}
