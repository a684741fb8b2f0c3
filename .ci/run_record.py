"""What the last run of a suite has left to do, for `make test-failed`."""

import json
import pathlib


class RunRecord:
    """Is saved after each step, so the steps that an interrupted run has not reached also remain to be run."""

    def __init__(self, file: pathlib.Path, seed: str, remaining: dict[str, bool]) -> None:
        self.file: pathlib.Path = file
        self.seed: str = seed
        # For each step that has not passed: whether it has run all of its tests, so that it is enough to repeat the failed ones.
        self.remaining: dict[str, bool] = remaining

    @classmethod
    def load(cls, file: pathlib.Path) -> "RunRecord":
        return cls(file, **json.loads(file.read_text(encoding="utf-8")))

    def note(self, step: str, has_passed: bool, has_run_all: bool) -> None:
        if has_passed:
            self.remaining.pop(step, None)
        else:
            self.remaining[step] = has_run_all
        self.save()

    def save(self) -> None:
        self.file.parent.mkdir(parents=True, exist_ok=True)
        temporary = self.file.with_suffix(".new")
        temporary.write_text(json.dumps({"seed": self.seed, "remaining": self.remaining}), encoding="utf-8")
        temporary.replace(self.file)
