"""`--keep-bbolt` of both benchmarks: one program with that flag is held against itself without it."""

import pathlib

from systems import System

HELP = "compare only ours, or the first PROGRAM, with and without this flag: the rows of CPU, p99 and disk space"
# Twice the time between two renewals of the checkpoint. A shorter window could miss their cost.
SECONDS = 10


def programs(program: pathlib.Path) -> dict[str, System]:
    return {"--keep-bbolt": System("etcd", program.absolute(), ("--keep-bbolt",)), "without": System("etcd", program.absolute())}


def factor_max(figure: str) -> float | None:
    """How much the flag may multiply a figure. None for those that are not compared."""
    return 1.15 if figure.endswith("cpu_us") else 2 if figure.endswith("p99_ms") else None
