"""The parts of the comparison of procedures that need no member: the text, the drawing and the shrinking."""

import pytest

from procedures.drawing import draw
from procedures.runbooks import RUNBOOKS
from procedures.shrinking import shrink
from procedures.steps import OPTIONS, parse, text_of


def test_the_printed_text_gives_the_same_sequence():
    for steps in [*map(draw, range(1, 501)), *(book.steps for book in RUNBOOKS)]:
        assert parse(text_of(steps)) == steps


def test_the_seeds_draw_every_step_but_the_copy_for_staging():
    drawn = {step.verb for seed in range(1, 501) for step in draw(seed)}
    assert drawn == OPTIONS.keys() - {"copy"}


@pytest.mark.parametrize("text", ["", "stop m0", "static m0; halt m0", "static m0; stop m9", "static m0; add m1", "static m0; write"])
def test_a_mistyped_sequence_is_rejected(text):
    with pytest.raises(ValueError):
        parse(text)


def test_shrinking_keeps_only_what_the_failure_needs():
    def fails(steps):
        done = {(step.verb, machine) for step in steps for machine in step.machines}
        return {("stop", "m1"), ("force", "m0"), ("write", "m0")} <= done

    steps = parse("static m0 m1 m2; image m0; stop m0 m1 m2; force m0 bare; write m0; write m0; heal")
    assert text_of(shrink(steps, fails)) == "static m0 m1 m2; stop m1; force m0; write m0"
