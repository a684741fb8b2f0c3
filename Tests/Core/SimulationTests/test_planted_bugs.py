"""Tests the simulator itself: with each planted bug (Sources/Core/EtcdBase/PlantedBug.swift) a rule must be broken within 2,000 seeds, and
without one the same seeds must pass. `make sim-bugs` runs only this.

It is known which faults expose a bug, so each bug is searched for with the profile that causes them. A seed always gives the same
run; which seed exposes a bug changes with the code.

The exploration must find its bugs within the bounds of one scenario, and nothing without them.
"""

import pathlib
import re
import subprocess

import pytest

SIMULATOR = pathlib.Path(__file__).resolve().parents[3] / ".build/sim/release/etcd-sim"
SEEDS = 2000
# Virtual time with clients, per seed.
LENGTH = "120s"

BUGS = {
    "acknowledgeBeforeSync": "network",
    "voteTwice": "crashes",
    "commitOlderTerm": "crashes",
    "truncateOnOldAppend": "network",
    "learnerInQuorum": "membership",
    "eitherOfTwoDecidesAlone": "network",
    "voteForShorterLog": "network",
    "readWithoutQuorum": "network",
    "followerReadWithoutQuorum": "network",
    "readBeforeTermCommitted": "crashes",
    "forwardTwice": "network",
    "applyTwice": "crashes",
    "indexAheadOfData": "crashes",
    "applyBeforeDurable": "network",
    "tornTailAccepted": "disks",
    "snapshotBeforeDatabase": "crashes",
    "snapshotWithoutMembers": "crashes",
    "leaseAttachLost": "crashes",
    "leaseEndsEarly": "network",
    "renewalForgotten": "network",
    "applyByLocalClock": "network",
    "stalledLeaderStays": "disks",
    "leaseRunsDuringPause": "clocks",
    "newMemberAnswers": "membership",
    "restartedMemberAnswers": "crashes",
    "originIgnored": "disks",
    "writeProposedTwice": "crashes",
    "fenceIgnored": "network",
    "forgottenCallRepeated": "network",
    "renewalUnconfirmed": "network",
    "renewalOverwritten": "spares",
    "spareCostsQuorum": "spares",
    "watchGapAfterSnapshot": "network",
    "watchRepeatAfterSnapshot": "network",
    "progressAhead": "crashes",
    "tombstoneLost": "crashes",
    "txnHalfApplied": "network",
    "hashDiffers": "network",
    "rangeMixesRevisions": "network",
    "termOfStrangerBelieved": "intruder",
    "commitBeyondLogBelieved": "intruder",
    "databaseOfStrangerTaken": "intruder",
    "expireV2ByLocalClock": "clocks",
    "snapshotWithoutUsers": "crashes",
    "permissionsCached": "network",
    "watchRangeUnchecked": "network",
    "revocationUnchecked": "network",
    "otherLoginsEnd": "network",
    "oldSiteServes": "takeover",
    "shutOutForgotten": "takeover",
    "revisionGivenTwice": "takeover",
    "lastWritesNotSaved": "takeover",
    "moveDemotesFirst": "sites",
}

# The scenario of `etcd-sim explore` that finds a bug, and the rule that it breaks.
EXPLORED_BUGS: dict[str, tuple[str, str]] = {
    "voteTwice": ("election", "vote that is not on its disk"),
    "voteForShorterLog": ("replication", "log that is behind"),
    "fenceIgnored": ("fences", "applied twice"),
    "forwardTwice": ("fences", "applied twice"),
    "voteGivenUpWithLeader": ("succession-rivals", "takes back its vote"),
    "eitherOfTwoDecidesAlone": ("newcomer", "without the votes of a quorum"),
    "aloneDespiteChange": ("newcomer-leads", "without the votes of a quorum"),
    "readWithoutQuorum": ("reads", "stale"),
    "readBeforeTermCommitted": ("reads", "stale"),
    "followerReadWithoutQuorum": ("learner-reads", "stale"),
    "earlierTakeoverCut": ("takeover-twice", "both succeed"),
    "twoChangesAtOnce": ("two-changes", "accepts a change of membership"),
    "campaignBeforeChangeApplied": ("unapplied-change", "campaigns before it has applied"),
    "acknowledgeBeforeSync": ("slow-follower", "on its disk"),
    "commitOlderTerm": ("divergent-tail", "of an earlier term"),
    "truncateOnOldAppend": ("late-append", "discards entries"),
    "learnerInQuorum": ("four-voters", "not on the disks of a quorum"),
    "applyBeforeDurable": ("slow-leader-reads", "applies an entry"),
}

# The seeds that have exposed a bug, by profile.
exposing: dict[str, set[int]] = {}


def simulate(*arguments: str) -> subprocess.CompletedProcess:
    return subprocess.run(
        [SIMULATOR, "run", "--quiet", "--time", LENGTH, *arguments], capture_output=True, text=True, errors="replace", timeout=3600)


def search(bug: str, profile: str) -> subprocess.CompletedProcess:
    """An assertion may notice the bug before a rule does. The search then continues with the next seed, because the rules are under test."""
    first = 1
    while True:
        run = simulate("--seeds", f"{first}..{SEEDS}", "--profile", profile, "--bug", bug)
        stopped = re.search(r"Assertion failed.*seed (\d+) has crashed", run.stderr, re.S)
        if not stopped or int(stopped[1]) == SEEDS:
            return run
        exposing.setdefault(profile, set()).add(int(stopped[1]))
        first = int(stopped[1]) + 1


def test_every_planted_bug_has_a_test():
    message = simulate("--bug", "?").stderr
    assert set(re.findall(r"\w+", message.partition("choose from")[2])) == set(BUGS) | set(EXPLORED_BUGS)


@pytest.mark.parametrize("bug", BUGS)
def test_the_bug_is_caught(bug):
    profile = BUGS[bug]
    run = search(bug, profile)
    assert run.returncode == 1, f"{SEEDS} seeds, and nothing was found:\n{run.stdout[-2000:]}{run.stderr[-2000:]}"
    seed = re.search(r"^seed (\d+) ", run.stdout, re.M)
    broken = re.findall(r"^\s*(?:[\d.]+ s\s+)?VIOLATION.*", run.stdout, re.M)
    assert seed and broken, f"{run.stdout[-2000:]}{run.stderr[-2000:]}"
    print(f"{bug}: seed {seed.group(1)} ({profile}), {broken[-1].strip()}")
    exposing.setdefault(profile, set()).add(int(seed.group(1)))


@pytest.mark.parametrize("profile", sorted(set(BUGS.values())))
def test_without_a_bug_the_same_seeds_are_clean(profile):
    for seed in sorted(exposing.get(profile, {1})):
        run = simulate("--seeds", f"{seed}..{seed}", "--profile", profile)
        assert run.returncode == 0, f"{run.stdout[-8000:]}{run.stderr[-2000:]}"


def explore(*arguments: str) -> subprocess.CompletedProcess[str]:
    return subprocess.run([SIMULATOR, "explore", *arguments], capture_output=True, text=True, errors="replace", timeout=3600)


@pytest.mark.parametrize("bug", EXPLORED_BUGS)
def test_the_exploration_finds_the_bug(bug: str) -> None:
    scenario, rule = EXPLORED_BUGS[bug]
    run = explore(scenario, "--bug", bug)
    assert run.returncode == 1, f"{run.stdout[-2000:]}{run.stderr[-2000:]}"
    # The script is printed by running it anew, so its last line shows that it repeats the violation.
    assert re.fullmatch(f"    VIOLATION: .*{rule}.*", run.stdout.splitlines()[-1]), run.stdout[-8000:]


def test_without_a_bug_the_exploration_exhausts_every_scenario() -> None:
    run = explore()
    assert run.returncode == 0, f"{run.stdout[-8000:]}{run.stderr[-2000:]}"
    print(run.stdout)
