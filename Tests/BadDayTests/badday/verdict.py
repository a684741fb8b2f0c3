"""The rules, the violations that a day has shown, and how long a rule waits before it gives up."""

import dataclasses
import enum
import threading
import time
from collections.abc import Callable


class Rule(enum.Enum):
    COMPLETE = "rule 1, an answer that succeeds lacks no acknowledged write"
    SERVING = "rule 2, a healthy majority keeps serving"
    LAST_COPY = "rule 3, no program deletes the last copy"
    HONEST = "rule 4, nothing broken is called healthy"
    RECOVERING = "rule 5, writes succeed within 10 s when the cause is gone"
    MOVING = "rule 6, a planned move alone fails no request"
    SAVED = "rule 7, an acknowledged write is in the cluster or in an export"
    SHUT_OUT = "rule 8, a member that is shut out answers nothing"
    # The test could not do what it had planned. That fails too, because the rules were not checked.
    SCRIPT = "the day did not go as planned"


@dataclasses.dataclass(frozen=True)
class Violation:
    rule: Rule
    subject: str
    evidence: str

    def __str__(self) -> str:
        return f"VIOLATION of {self.rule.value}: {self.subject}\n    {self.evidence}"


class Verdict:
    """Keeps the first violation for each subject, and a diary of the day. Any thread may use it."""

    def __init__(self, patience: float, is_verbose: bool) -> None:
        self.patience, self.is_verbose = patience, is_verbose
        self.violations: dict[str, Violation] = {}
        self.diary: list[str] = []
        self.lock = threading.Lock()

    def note(self, text: str) -> None:
        # The members' logs have the same clock.
        now = time.time()
        line = f"{time.strftime('%H:%M:%S', time.gmtime(now))}.{int(now % 1 * 1000):03} {text}"
        self.diary.append(line)
        if self.is_verbose:
            print(line, flush=True)

    def violate(self, rule: Rule, subject: str, evidence: str) -> None:
        with self.lock:
            if subject not in self.violations:
                self.violations[subject] = Violation(rule, subject, evidence)
                self.note(f"VIOLATION: {subject}: {evidence}")

    def eventually(self, rule: Rule, subject: str, complaint: Callable[[float], str | None]) -> bool:
        """Reports a violation unless `complaint` comes to return nothing. Its argument is the timeout for its calls.

        Timeouts and pauses grow, so that a slow machine gets its time. The attempts are few, so that a fault which hits only some calls does
        not pass by luck."""
        if subject in self.violations:
            return False
        began, timeout, pause = time.monotonic(), 1.5, 0.25
        while True:
            is_last = time.monotonic() - began > self.patience
            if not (evidence := complaint(timeout)):
                return True
            if is_last:
                self.violate(rule, subject, f"still after {time.monotonic() - began:.0f} s: {evidence}")
                return False
            time.sleep(pause)
            timeout, pause = min(timeout * 1.5, self.patience / 4), min(pause * 1.7, self.patience / 6)
