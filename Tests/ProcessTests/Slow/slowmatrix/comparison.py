"""Compares the time and the traffic of a cell with upstream etcd's."""

import csv
import dataclasses
import pathlib
import re
import statistics

from .outcome import Outcome

RATIO_MAX = 2
# Smaller differences come from polling, heartbeats and the machine's load.
NOISE = {"time": 1, "traffic": 20_000}
HEADING = f"{'cell':48}{'etcd s':>8}{'ours s':>8}{'ratio':>7}{'etcd kB':>9}{'ours kB':>9}{'ratio':>7}"

with (pathlib.Path(__file__).parents[1] / "exceptions.tsv").open(encoding="utf-8") as table:
    EXCEPTIONS = list(csv.DictReader(table, delimiter="\t", quoting=csv.QUOTE_NONE))


def medians(outcomes: list[Outcome]) -> dict[str, float]:
    finished = [outcome for outcome in outcomes if not outcome.failure]
    return {
        "time": statistics.median(outcome.seconds for outcome in finished),
        "traffic": statistics.median(outcome.byte_count for outcome in finished),
    }


def allowed_ratio(cell: str, measure: str) -> float:
    rows = [row for row in EXCEPTIONS if row["measure"] == measure and re.fullmatch(row["cells"], cell)]
    return max((float(row["highest ratio"]) for row in rows), default=RATIO_MAX)


@dataclasses.dataclass(frozen=True)
class Comparison:
    cell: str
    etcd: list[Outcome]
    # All attempts. There are none if etcd does not finish.
    ours: list[Outcome]

    @property
    def is_unfinished(self) -> bool:
        return bool(self.ours and self.ours[-1].failure)

    @property
    def excesses(self) -> list[str]:
        """The measures that exceed the ratio that this cell is allowed."""
        if not self.ours or self.is_unfinished:
            return []
        return [measure for measure in NOISE if self._exceeds(measure, allowed_ratio(self.cell, measure))]

    def _exceeds(self, measure: str, ratio: float) -> bool:
        etcd = medians(self.etcd)[measure]
        return medians(self.ours)[measure] > max(ratio * etcd, etcd + NOISE[measure])

    def _marks(self) -> list[str]:
        marks = [f"TOO MUCH {measure.upper()}" for measure in self.excesses]
        marks += [f"listed for {measure}" for measure in NOISE if measure not in self.excesses and self._exceeds(measure, RATIO_MAX)]
        if any(outcome.failure for outcome in self.ours):
            marks.append("REPEATED")
        return marks

    def __str__(self) -> str:
        if not self.ours:
            return f"{self.cell:48}  etcd does not finish: {self.etcd[0].failure[:120]}"
        etcd = medians(self.etcd)
        if self.is_unfinished:
            return f"{self.cell:48}{etcd['time']:8.1f}  FAILED: {self.ours[-1].failure[:200]}"
        ours = medians(self.ours)
        times = f"{etcd['time']:8.1f}{ours['time']:8.1f}{ours['time'] / etcd['time']:7.1f}"
        traffic = f"{etcd['traffic'] / 1000:9.0f}{ours['traffic'] / 1000:9.0f}{ours['traffic'] / etcd['traffic']:7.1f}"
        return "  ".join([f"{self.cell:48}{times}{traffic}", *self._marks()])
