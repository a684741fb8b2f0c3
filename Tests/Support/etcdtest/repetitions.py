"""Divides the repetitions of a random comparison between `make test` and `make test-system`."""

import pytest


def repetitions(count: int) -> list:
    """The numbers below `count`, as parameters of a test. `make test` runs the first fifth."""
    return [pytest.param(number, marks=() if number * 5 < count else pytest.mark.system) for number in range(count)]
