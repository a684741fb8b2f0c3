"""Any call to the disk may fail, and the power may go: nothing acknowledged is lost, and nothing deleted comes back.

SEED draws a sample. SWEEP=all fails every call of each scenario in each way, and SWEEP=7 only the seventh. The threads' calls interleave
differently from run to run, so a number does not always name the same call."""

import itertools
import os
import random
import shutil

import grpc
import pytest

from disk_scenarios import SCENARIOS, Commits, Scenario
from disk_trial import Trial, WrongData
from etcdtest import paths
from etcdtest.faultycalls import FAULTS, Fault, build_launcher
from etcdtest.pair import SEED

SWEEP = os.environ.get("SWEEP")


@pytest.fixture(scope="module")
def launcher(tmp_path_factory):
    return build_launcher(tmp_path_factory.mktemp("launcher"))


def attempt(scenario: Scenario, fault: Fault, number: int, findings: list[str]) -> Trial:
    with scenario.trial(fault, number) as trial:
        try:
            scenario.run(trial)
            trial.go_on_and_check()
        except (AssertionError, grpc.RpcError) as error:
            findings.append(f"{fault.name} at call {number} ({trial.injector.failed or 'not reached'}): {error}")
            (kept := paths.BUILD / "failed/disk").mkdir(parents=True, exist_ok=True)
            shutil.copy(scenario.member.log_path, kept / f"{type(scenario).__name__}-{fault.name}-{number}.log")
    return trial


def sweep(scenario: Scenario, fault: Fault, findings: list[str]) -> list[Trial]:
    """Ends when two runs in a row have had too few calls."""
    trials = []
    for number in itertools.count(1):
        attempts = (attempt(scenario, fault, number, findings) for _ in range(2))
        if not (trial := next((one for one in attempts if one.injector.failed), None)):
            return trials
        trials.append(trial)


def sample(scenario: Scenario, faults: list[Fault], findings: list[str]) -> list[Trial]:
    dice = random.Random(f"{SEED} {type(scenario).__name__}")
    calls = attempt(scenario, FAULTS[0], 0, findings).injector.counted
    trials = []
    for fault in faults:
        count = sum(call in fault.calls for call in calls)
        while count:
            trial = attempt(scenario, fault, dice.randint(1, count), findings)
            if trial.injector.failed:
                trials.append(trial)
                break
            count = len(trial.injector.counted)
    return trials


def cases():
    for kind in SCENARIOS:
        name = kind.__name__.lower()
        if SWEEP:
            yield from (pytest.param(kind, [fault], id=f"{name}-{fault.name}", marks=pytest.mark.bounded(3600)) for fault in FAULTS)
        else:
            yield pytest.param(kind, random.Random(f"{SEED} {name}").sample(FAULTS, 4), id=name)


@pytest.mark.parametrize(("kind", "faults"), list(cases()))
def test_what_was_acknowledged_outlives_a_fault(kind, faults, launcher, tmp_path, record_property):
    findings = []
    with kind(tmp_path, launcher).prepared() as scenario:
        if SWEEP == "all":
            trials = sweep(scenario, faults[0], findings)
        elif SWEEP:
            trials = [attempt(scenario, faults[0], int(SWEEP), findings)]
        else:
            trials = sample(scenario, faults, findings)
    failed = [trial.injector.fault.name for trial in trials if trial.injector.failed]
    record_property("failed calls", [kind.__name__.lower(), failed])
    for trial in trials:
        print(kind.__name__, trial.injector.fault.name, trial.injector.number, trial.injector.failed, "reported" if trial.was_reported else "went on")
    if findings:
        pytest.fail("\n".join(findings), pytrace=False)
    assert set(failed) == {fault.name for fault in faults}, "a fault has met no call"


@pytest.mark.parametrize("is_syncing", [True, False], ids=["syncing", "unsafe-no-fsync"])
def test_a_power_cut_loses_writes_only_without_syncs(is_syncing, launcher, tmp_path):
    power = next(fault for fault in FAULTS if fault.cuts_power)
    with Commits(tmp_path, launcher).prepared() as scenario:
        def cut():
            with scenario.trial(power) as trial:
                scenario.member.flags = [] if is_syncing else ["--unsafe-no-fsync"]
                trial.start()
                trial.go_on_and_check()
        if is_syncing:
            cut()
            return
        # Another program's sync of all file systems can save the data by chance.
        with pytest.raises(WrongData, match="lost or changed: .*key/101"):
            for _ in range(5):
                cut()
