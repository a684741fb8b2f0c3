"""Runs a day in namespaces of its own. When it ends, however that happens, the kernel removes its processes, disks and networks."""

import os
import pathlib
import shutil
import subprocess
import sys
import time

from etcdtest import application, paths

from .day import Day
from .table import Plan, draw
from .verdict import Verdict

PACKAGES = [str(pathlib.Path(__file__).parents[1]), str(paths.ROOT / "Tests/Support")]


def command(plan: Plan, patience: float, is_verbose: bool = False) -> list[str]:
    """It prints the outcome, and exits with 0 if no rule was violated. It needs root."""
    # The build takes minutes, and so comes before the day.
    if not plan.shape.sites:
        application.kept_scenarios()
    return [
        "unshare", "--net", "--mount", "--pid", "--fork", "--kill-child", "--mount-proc",
        "env", f"PYTHONPATH={':'.join(PACKAGES)}", "GRPC_VERBOSITY=NONE", "GRPC_ENABLE_FORK_SUPPORT=0", sys.executable, "-m", "badday.sandbox",
        str(plan.seed), *plan.pair, str(patience), str(int(is_verbose))]


def _furnish() -> pathlib.Path:
    """Returns a directory that only this day sees."""
    assert os.getpid() == 1, "a day runs only in namespaces of its own"
    subprocess.run(["mount", "-t", "tmpfs", "tmpfs", "/run"], check=True)
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    for name in [name for name in os.environ if name.startswith("ETCD") or name.lower().endswith("_proxy")]:
        del os.environ[name]
    directory = pathlib.Path("/run/day")
    directory.mkdir()
    os.environ["TMPDIR"] = str(directory)
    return directory


def _keep(plan: Plan, directory: pathlib.Path, verdict: Verdict) -> pathlib.Path:
    kept = paths.BUILD / "failed" / f"bad-day-{plan.seed}-{'+'.join(plan.pair)}"
    shutil.rmtree(kept, ignore_errors=True)
    kept.mkdir(parents=True)
    for log in directory.glob("*.log"):
        shutil.copy(log, kept)
    (kept / "diary").write_text("\n".join([str(plan), *verdict.diary, ""]))
    return kept


def main(seed: str, first: str, second: str, patience: str, is_verbose: str) -> int:
    began, directory = time.monotonic(), _furnish()
    plan, verdict = draw(int(seed), (first, second)), Verdict(float(patience), is_verbose == "1")
    day = Day(plan, directory, verdict)
    day.run()
    violations = list(verdict.violations.values())
    print(f"{plan}: {'FAILED' if violations else 'ok'}, {len(day.world.record.writes())} writes, {time.monotonic() - began:.0f} s")
    for violation in violations:
        print(f"  {violation}")
    if violations:
        print(f"  the logs and a diary are in {_keep(plan, directory, verdict)}")
        print(f"  repeat with: make bad-day SEED={plan.seed} PAIR={'+'.join(plan.pair)}")
    return 1 if violations else 0


if __name__ == "__main__":
    status = main(*sys.argv[1:])
    sys.stdout.flush()
    # The clients' threads may still be in calls.
    os._exit(status)
