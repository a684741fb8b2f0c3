"""Shrinks a failing sequence until no single step, machine or option can be left out."""

import dataclasses
from collections.abc import Callable, Iterator

from .steps import REQUIRED_OPTIONS, Step


def shrink(steps: list[Step], fails: Callable[[list[Step]], bool], map_all=map) -> list[Step]:
    """`map_all` may try the candidates of a round side by side."""
    kept: dict[int, Step] = dict(enumerate(steps))
    while True:
        smaller = _round(kept, _omissions, fails, map_all) or _round(kept, _simplifications, fails, map_all)
        if not smaller:
            return list(kept.values())
        kept = smaller


def _round(kept: dict[int, Step], edits_of, fails, map_all) -> dict[int, Step] | None:
    """Tries each edit alone, and then as many as possible of those that keep the failure."""
    edits = list(edits_of(kept))
    verdicts = map_all(fails, [list(_edited(kept, [edit]).values()) for edit in edits])
    harmless = [edit for edit, still_fails in zip(edits, verdicts, strict=True) if still_fails]
    while len(harmless) > 1 and not fails(list(_edited(kept, harmless).values())):
        harmless.pop()
    return _edited(kept, harmless) if harmless else None


def _edited(kept: dict[int, Step], edits: list[tuple[int, Step | None]]) -> dict[int, Step]:
    return {place: step for place, step in (kept | dict(edits)).items() if step}


def _omissions(kept: dict[int, Step]) -> Iterator[tuple[int, None]]:
    return ((place, None) for place in kept if place > 0)


def _simplifications(kept: dict[int, Step]) -> Iterator[tuple[int, Step]]:
    for place, step in kept.items():
        for option in sorted(step.options.keys() - REQUIRED_OPTIONS):
            options = {name: value for name, value in step.options.items() if name != option}
            yield place, dataclasses.replace(step, options=options)
        if place > 0 and len(step.machines) > 1:
            for machine in step.machines:
                machines = tuple(name for name in step.machines if name != machine)
                yield place, dataclasses.replace(step, machines=machines)
