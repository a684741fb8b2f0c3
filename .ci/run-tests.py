"""Runs the suites of `make test`, or with `system` those of `make test-system`. It goes on after a failed test, and its last line counts all tests.
With `unit RaftTests` it builds and runs only that test target. With `failed` it repeats what has not passed in the last run of each suite.

Suites that mostly wait run side by side; each draws its own ports (etcdtest.server.free_port).
What two of them print is never mixed: one prints at once, the other when the first is done. Exit status 0 only if every step
succeeded and at least one test ran in every suite.
"""

import collections
import os
import pathlib
import re
import signal
import subprocess
import sys
import threading
import time
import traceback

ROOT = pathlib.Path(__file__).resolve().parents[1]
sys.path += [str(ROOT / ".ci"), str(ROOT / "Tests/Support")]

from allowed_skips import complaint_about_skip  # noqa: E402
from run_record import RunRecord  # noqa: E402

LOGS = ROOT / ".build/log"
PYTHON = str(ROOT / ".build/venv/bin/python")
COUNTS = "{} passed, {} failed, {} skipped"


class Step:
    """A command, and what reads its tests' counts out of its output. Without a `needed` step nothing after it makes sense.

    It waits for the end of the step `after`, which is `needed` or in an earlier lane."""

    def __init__(self, name, command, count=None, needed=False, after=None):
        self.name, self.command, self.count, self.needed = name, command, count, needed
        self.after = after
        self.ended = threading.Event()


def swift_counts(output: str) -> tuple[int, int, int]:
    """Swift Testing's closing line counts tests; failing and skipped ones have a line of their own."""
    closing = re.search(r"Test run with (\d+) tests?", output)
    total = int(closing.group(1)) if closing else 0
    failed = len(re.findall(r"^✘ Test (?!run).* failed after", output, re.M))
    skipped = len(skips(output))
    return total - failed - skipped, failed, skipped


def skips(output: str) -> list[str]:
    """The lines about skipped tests, with their reasons."""
    return re.findall(r"^(?:[➜↷✂–-]+ ?Test .* skipped|SKIPPED ).*$", output, re.M)


def pytest_counts(output: str) -> tuple[int, int, int]:
    closing = re.findall(r"^(?:=+ )?((?:\d+ \w+(?:, )?)+) in [\d.]+s.*$", output, re.M)
    counts = dict((word, int(number)) for number, word in re.findall(r"(\d+) (\w+)", closing[-1])) if closing else {}
    failed = sum(counts.get(word, 0) for word in ("failed", "error", "errors"))
    return counts.get("passed", 0) + counts.get("xfailed", 0), failed, counts.get("skipped", 0)


def complaints(output: str) -> list[str]:
    """One line about each failed test, with its reason."""
    return re.findall(r"^(?:✘ Test .* recorded an issue .*(?:\n↳ .*)?|(?:FAILED|ERROR) .*)$", output, re.M)


class PassingTests:
    """Recognises the lines that Swift Testing prints about tests that begin or pass. A test's arguments may hold line ends."""

    def __init__(self):
        self.is_open = False

    def has(self, line: str) -> bool:
        if line.startswith("◇"):
            self.is_open = True
        elif re.match(r"[✘✔↳➜{]|.*[Ee]rror", line) and not line.endswith('" started.\n'):
            # What another thread or the end of the process has printed in between is not hidden.
            self.is_open = False
        is_one = self.is_open or re.match(r"✔ (Test|Suite) (?!run)", line) is not None
        if line.endswith("started.\n"):
            self.is_open = False
        return is_one


def pytest_step(name: str, folder: str, *options: str, before=(), after: Step | None = None) -> Step:
    file_name = re.sub(r"\W+", "-", name)
    records = ["-p", "ci_plugin", f"--file-times={LOGS}/times/{file_name}.tsv", f"--failures={LOGS}/failures/{file_name}.json"]
    command = [*before, PYTHON, "-m", "pytest", "-c", "Tests/pytest.ini", "--rootdir", "Tests", "-rfEs", *records, *options, folder]
    return Step(name, command, pytest_counts, after=after)


def sim_counts(output: str) -> tuple[int, int, int]:
    """The simulator's closing line counts seeds."""
    closing = re.search(r"^(\d+) seeds, (\d+) failed", output, re.M)
    seeds, failed = (int(closing.group(1)), int(closing.group(2))) if closing else (0, 0)
    return seeds - failed, failed, 0


# The simulator keeps a core busy and has no real time in it, so it gives way to the suites that have. `nice` is for systems that refuse the other.
IDLE = ["chrt", "--idle", "0"]
YIELDING = IDLE if subprocess.run([*IDLE, "true"], capture_output=True).returncode == 0 else ["nice", "-n", "19"]
# Saves work for the times when a build leaves a core idle: while all modules wait for one, and while it links.
BESIDE_BUILD = ["nice", "-n", "7"]
# Saves work for the times when the process tests wait. A few unit tests have timeouts, so they cannot have the idle priority.
BESIDE_TESTS = ["nice", "-n", "14"]
# .ci/run runs both suites at the same time, and each installs and builds what it needs.
SETUP = ["flock", "--close", ".build/setup.lock", "sh", "Sources/Scripts/setup.sh"]
DEBUG_BUILD = ["flock", "--close", ".build/debug-build.lock", "sh", ".ci/debug-build.sh"]

# The random cases are the same in each run, unless SEED names others.
SEED = os.environ.get("SEED") or "488148249"
if not re.fullmatch(r"[0-9]{1,18}", SEED):
    sys.exit(f'SEED is "{SEED}": give a number of up to 18 digits, or leave it out')
DEBUG = ["env", f"ETCD_PROGRAMS={ROOT}/.build/debug"]
CRASH_TESTS = ["Tests/ProcessTests/Member/test_crash.py", "Tests/ProcessTests/Member/test_kill.py"]


def simulation(build: str, seeds: int, *options: str) -> Step:
    command = [f".build/{build}/etcd-sim", "run", "--seeds", f"{SEED}..{int(SEED) + seeds - 1}", "--keep-going", *options]
    return Step("simulation", [*YIELDING, *command], sim_counts)


def unit_tests(name: str, repetitions: str, *options: str, before=()) -> Step:
    # `swift test` would lock the build folder against a second run.
    program = f"{ROOT}/.build/debug/etcdPackageTests.xctest"
    command = ["env", "NO_COLOR=1", f"REPETITIONS={repetitions}", program, "--testing-library", "swift-testing", *options]
    return Step(name, [*before, *command], swift_counts, after=BUILD_UNIT_TESTS)


def tests_with_repetitions() -> str:
    """A filter for the files of which `make test` runs only a few repetitions. The id of a test has the name of its file."""
    names = sorted(file.stem for file in (ROOT / "Tests").rglob("*.swift") if "Repetitions." in file.read_text(encoding="utf-8"))
    return rf"/({'|'.join(names)})\.swift:"


BUILD_UNIT_TESTS = Step("build the unit tests", DEBUG_BUILD, needed=True)
# Swift Testing has one thread for each core, which a test keeps while it waits for a socket. So the tests without I/O get a process of their own.
CORE_TESTS = rf"^({'|'.join(sorted(folder.name for folder in (ROOT / 'Tests/Core').iterdir()))})\."

# One stage after the other. The lanes of a stage run side by side, the steps of a lane one after the other.
STAGES = [
    [
        [Step("build the programs", [*DEBUG_BUILD, "programs"], needed=True)],
        [
            # Debian's packages are there by now: none may change under a compiler.
            Step("setup", [*SETUP, "reference"], needed=True),
            Step("check", [*BESIDE_BUILD, "sh", ".ci/format.sh", "check"]),
        ],
    ],
    [
        [pytest_step("conformance", "Tests/ConformanceTests", "-n", "4", "-m", "not system", "--durations=5", before=DEBUG)],
        [BUILD_UNIT_TESTS, unit_tests("unit tests of the core", "few", "--filter", CORE_TESTS)],
        [unit_tests("other unit tests", "few", "--skip", CORE_TESTS)],
        [
            Step("generated code", ["sh", "Sources/Executables/wire-generator/generate.sh", "--check"]),
            pytest_step("three stories", "Tests/ProcessTests/Deployment/test_stories.py::test_the_three_stories", before=DEBUG),
            simulation("debug", 4, "--time", "30s"),
        ],
    ],
]
NOT_RUN = """`make test-system` adds tests of the optimized programs: crashes, full disks, partitions, mixed clusters, the tools and services, the library,
containers, packages, the console in a browser, bad days, longer simulations and all repetitions of the random tests.
It needs root, and installs Docker, systemd and Chromium."""

# `nice` would not reach its compilers: as root, SwiftPM starts them with the default value.
BUILD_RELEASE = Step("release", ["sh", "Sources/Scripts/release.sh", "--without-simulator"], needed=True)
SYSTEM_SETUP = Step("setup", [*SETUP, "tests"], needed=True)
# They come first, while there is still computing to do that can give way to them.
TIMED_TESTS = pytest_step("process, timed", "Tests/ProcessTests", "-p", "timed_plugin", "-m", "timed", after=SYSTEM_SETUP)

SYSTEM_STAGES = [
    [
        # These workers and the lane of the conformance tests keep two cores busy. More workers only make each test slower.
        [BUILD_RELEASE, TIMED_TESTS, pytest_step("process", "Tests/ProcessTests", "-n", "5", "-m", "not timed", "--durations=15")],
        [
            SYSTEM_SETUP,
            BUILD_UNIT_TESTS,
            unit_tests("repetitions of unit tests", "all", "--no-parallel", "--filter", tests_with_repetitions(), before=BESIDE_TESTS),
        ],
        [
            pytest_step("conformance, the rest", "Tests/ConformanceTests", "-m", "system", after=TIMED_TESTS),
            # `make test-long` has most other commands of etcdctl so too.
            pytest_step("conformance with TLS and users", "Tests/ConformanceTests/test_ctl_auth.py", before=["env", "SECURE=1"], after=TIMED_TESTS),
            # `make test-proxy` runs all of it. In these files, clients share most at the proxy.
            pytest_step(
                "conformance through etcd-proxy", "Tests/ConformanceTests/test_watch.py", "Tests/ConformanceTests/test_lease.py",
                "Tests/ConformanceTests/test_locks.py", before=["env", "THROUGH=grpc"], after=TIMED_TESTS),
            pytest_step("crashes without shared turns", *CRASH_TESTS, before=["env", "SHARED_TURNS=false"], after=TIMED_TESTS),
            # In one process, because its tests share the build of an application.
            pytest_step("library", "Tests/LibraryTests", after=TIMED_TESTS),
            # Its days mostly wait. The common conftest.py would draw a new seed for each run.
            pytest_step("bad day", "Tests/BadDayTests", "--noconftest", "-n", "2", "--dist", "load", after=TIMED_TESTS),
        ],
        [
            Step("build the simulator", [*YIELDING, "sh", "Sources/Scripts/release.sh", "etcd-sim"], needed=True, after=BUILD_RELEASE),
            simulation("dist", 20),
        ],
    ],
]
SUITES = {"test": STAGES, "test-system": SYSTEM_STAGES}


def stages_of_test_target(target: str) -> list[list[list[Step]]]:
    """The build shares .build/debug with `make test`, so each reuses the modules that the other has compiled."""
    build = Step(f"build {target}", ["env", f"ETCD_ONLY_TEST_TARGET={target}", *BUILD_UNIT_TESTS.command], needed=True)
    tests = unit_tests(target, os.environ.get("REPETITIONS") or "few")
    tests.after = build
    files = (ROOT / "Tests").glob(f"**/{target}/**/*.swift")
    runs_upstream_etcd = any(".build/reference" in file.read_text(encoding="utf-8") for file in files)
    setup = [Step("setup", [*SETUP, "reference"], needed=True)] if runs_upstream_etcd else []
    return [[[*setup, build, tests]]]


class Printer:
    """Prints the lines of one lane at once and keeps those of the others until it is their turn."""

    def __init__(self, lanes: int):
        self.lock = threading.Lock()
        self.waiting = [collections.deque() for _ in range(lanes)]
        self.open = list(range(lanes))

    def line(self, lane: int, text: str) -> None:
        with self.lock:
            self.waiting[lane].append(text)
            self._flush()

    def close(self, lane: int) -> None:
        with self.lock:
            if lane == self.open[0]:
                self.open.pop(0)
            else:
                # Behind the one that prints now, and before those that go on.
                self.open.remove(lane)
                self.open.insert(1, lane)
                self.waiting[lane].append(None)
            self._flush()

    def _flush(self) -> None:
        while self.open and self.waiting[self.open[0]]:
            text = self.waiting[self.open[0]].popleft()
            if text is None:
                self.open.pop(0)
            else:
                sys.stdout.write(text)
        sys.stdout.flush()


class Results:
    def __init__(self, record: RunRecord | None, has_strict_skips: bool):
        self.record = record
        self.has_strict_skips = has_strict_skips
        self.skips: list[str] = []
        self.totals = [0, 0, 0]
        self.broken: list[str] = []
        self.complaints: list[str] = []
        self.ran: list[str] = []
        self.stopped = False
        self.lock = threading.Lock()

    def interrupt(self) -> None:
        self.stopped = True
        self.broken.append("interrupted")

    def add(self, step: Step, status: int, counts: tuple[int, int, int], output: str) -> None:
        with self.lock:
            self.skips += skips(output)
            if self.record:
                # pytest has other statuses for a run that it has not completed.
                self.record.note(step.name, has_passed=status == 0, has_run_all=status == 1 and counts[1] > 0)
            if status != 0:
                self.broken.append(step.name)
                self.complaints += complaints(output)
                # A step that failed without a failing test (a build, a crash of the runner) counts as one.
                counts = (counts[0], max(counts[1], 1), counts[2])
                self.stopped = self.stopped or step.needed
            self.totals = [a + b for a, b in zip(self.totals, counts)]


def run(step: Step, say) -> tuple[int, str, float]:
    """Returns the exit status, the output and the CPU time."""
    say(f"\n=== {step.name}: {' '.join(step.command)}\n")
    output = []
    passing = PassingTests()
    process = subprocess.Popen(
        step.command, cwd=ROOT, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
        env={**os.environ, "PYTHONUNBUFFERED": "1", "PYTHONDONTWRITEBYTECODE": "", "SEED": SEED}, text=True, errors="replace")
    for line in process.stdout:
        output.append(line)
        if not passing.has(line):
            say(line)
    _, status, usage = os.wait4(process.pid, 0)
    process.returncode = os.waitstatus_to_exitcode(status)
    return process.returncode, "".join(output), usage.ru_utime + usage.ru_stime


def run_lane(steps: list[Step], say, results: Results) -> None:
    for step in steps:
        if step.after:
            step.after.ended.wait()
            if results.stopped:
                return
        began = time.monotonic()
        status, output, cpu_seconds = run(step, say)
        say(f"=== {step.name}: {'ok' if status == 0 else f'exit {status}'}, {time.monotonic() - began:.0f} s\n")
        counts = step.count(output) if step.count else (0, 0, 0)
        if step.count and counts[0] + counts[1] == 0:
            say(f"=== {step.name}: ran no test\n")
            status = status or 1
        unlisted_skips = list(filter(None, map(complaint_about_skip, skips(output)))) if results.has_strict_skips else []
        if unlisted_skips:
            results.complaints += unlisted_skips
            status = status or 1
        outcome = COUNTS.format(*counts) if step.count else "failed" if status else "ok"
        results.ran.append(f"  {step.name:32}{time.monotonic() - began:6.0f} s{cpu_seconds:6.0f} s of CPU   {outcome}")
        results.add(step, status, counts, output)
        step.ended.set()
        if results.stopped:
            return


def run_stage(lanes: list[list[Step]], results: Results) -> None:
    if (os.cpu_count() or 1) < 2:
        lanes = [sorted((step for lane in lanes for step in lane), key=lambda step: not step.needed)]
    printer = Printer(len(lanes))

    def work(number: int) -> None:
        try:
            run_lane(lanes[number], lambda text: printer.line(number, text), results)
        except Exception:
            # A thread's exception would not change the exit status.
            printer.line(number, traceback.format_exc())
            for step in lanes[number]:
                if not step.ended.is_set():
                    results.add(step, 1, (0, 0, 0), "")
        finally:
            for step in lanes[number]:
                step.ended.set()
            printer.close(number)

    threads = [threading.Thread(target=work, args=(number,)) for number in range(len(lanes))]
    # Ctrl-C also reaches the running steps. The lanes then start no further step.
    usual_handler = signal.signal(signal.SIGINT, lambda *_: results.interrupt())
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()
    signal.signal(signal.SIGINT, usual_handler)


def summary(results: Results, seconds: float, not_run: str) -> str:
    lines = [f"\nThis ran in {seconds / 60:.1f} minutes, with SEED={SEED}:", *results.ran, not_run]
    if results.skips:
        lines += ["\nThese tests were skipped:", *results.skips]
    if results.broken:
        # Whoever reads only the end of a long log finds the reasons there.
        lines += ["", *(line[:1000] for line in results.complaints[:50]), ""]
        if results.record:
            lines.append("To rerun only what failed: make test-failed")
        lines.append(f"failed: {', '.join(results.broken)}")
    return "\n".join([*lines, COUNTS.format(*results.totals)])


def main(stages, not_run: str = "", record: RunRecord | None = None, has_strict_skips: bool = False) -> int:
    results, began = Results(record, has_strict_skips), time.monotonic()
    for lanes in stages:
        if not results.stopped:
            run_stage(lanes, results)
    text = summary(results, time.monotonic() - began, not_run)
    print(text)
    if record:
        record.file.with_suffix(".summary").write_text(text + "\n", encoding="utf-8")
    return 1 if results.broken else 0


def run_suite(name: str, is_rerun: bool = False) -> int:
    """A rerun also repeats the builds, because the sources may have changed."""
    file = LOGS / f"{name}.json"
    steps = [step for lanes in SUITES[name] for lane in lanes for step in lane]
    record = RunRecord.load(file) if is_rerun else RunRecord(file, SEED, {step.name: False for step in steps})
    record.save()
    is_system = name == "test-system"
    for step in steps:
        if step.count is pytest_counts:
            step.command += ["--only-failures"] if record.remaining.get(step.name) else []
            step.command += ["--strict-skips"] if is_system else []
        if not step.needed and step.name not in record.remaining:
            step.ended.set()
    stages = [[[step for step in lane if step.needed or step.name in record.remaining] for lane in lanes] for lanes in SUITES[name]]
    return main(stages, "" if is_system else NOT_RUN, record, has_strict_skips=is_system)


def rerun_failed() -> int:
    """Each suite gets its own process, with the seed of its last run."""
    records = {name: RunRecord.load(file) for name in SUITES if (file := LOGS / f"{name}.json").exists()}
    if not records:
        sys.exit(f"{LOGS} has no record of an earlier run: run `make test` or `make test-system` first")
    status = 0
    for name in SUITES:
        record = records.get(name)
        if not record:
            print(f"make {name}: it has not run, or its setup has failed", flush=True)
        elif not record.remaining:
            print(f"make {name}: nothing failed in the last run", flush=True)
        elif subprocess.run([sys.executable, __file__, "rerun", name], env={**os.environ, "SEED": record.seed}).returncode != 0:
            status = 1
    return status


if __name__ == "__main__":
    LOGS.mkdir(parents=True, exist_ok=True)
    if sys.argv[1:2] == ["unit"]:
        sys.exit(main(stages_of_test_target(sys.argv[2])))
    if sys.argv[1:2] == ["rerun"]:
        sys.exit(run_suite(sys.argv[2], is_rerun=True))
    if sys.argv[1:] == ["failed"]:
        sys.exit(rerun_failed())
    sys.exit(run_suite("test-system" if sys.argv[1:] == ["system"] else "test"))
