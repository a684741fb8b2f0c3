"""`make test-released`: runs the process and library tests of an earlier commit, unchanged, against today's programs and library.

The tests run in a clone of that commit. So its manual, compose files and scripts stand for what users have written. Further arguments go to pytest.
"""

import os
import pathlib
import shutil
import subprocess
import sys
from xml.etree import ElementTree

HERE = pathlib.Path(__file__).resolve().parent
ROOT = HERE.parents[1]
sys.path.append(str(ROOT / "Tests/Support"))

from allowed_skips import complaint_about_skip  # noqa: E402

BUILD = ROOT / ".build"
RUNS = [["Tests/LibraryTests"], ["Tests/ProcessTests", "-n", "5", "-m", "not timed"], ["Tests/ProcessTests", "-m", "timed"]]
NONE_SELECTED = 5


def clone(name: str) -> pathlib.Path:
    command = ["git", "rev-parse", "--quiet", "--verify", "--end-of-options", f"{name}^{{commit}}"]
    commit = subprocess.run(command, cwd=ROOT, capture_output=True, text=True).stdout.strip()
    if not commit:
        sys.exit(f'RELEASED is "{name}", which is no commit of this clone: name another, or fetch the whole history')
    tree = BUILD / "released" / commit[:7]
    shutil.rmtree(tree, ignore_errors=True)
    subprocess.run(["git", "clone", "--quiet", "--shared", "--no-checkout", ROOT, tree], check=True)
    subprocess.run(["git", "checkout", "--quiet", "--detach", commit], cwd=tree, check=True)
    # The copies are newer than the sources, so the earlier scripts build nothing.
    shutil.copytree(BUILD / "dist", tree / ".build/dist", copy_function=shutil.copy)
    for shared in ("venv", "reference", "prometheus", "promtool", "debian", "static"):
        (tree / ".build" / shared).symlink_to(BUILD / shared)
    return tree


def unlisted_skips(report: pathlib.Path) -> list[str]:
    """Reads pytest's JUnit report. The skips that exceptions.tsv asks for end with the reason in its last column."""
    exceptions = tuple(line.split("\t")[-1] for line in (HERE / "exceptions.tsv").read_text(encoding="utf-8").splitlines()[1:] if line)
    skips = [skip for skip in ElementTree.parse(report).iter("skipped") if skip.get("type") != "pytest.xfail"]
    reasons = {(skip.text or "").strip() for skip in skips}
    return [complaint for reason in sorted(reasons) if not reason.endswith(exceptions) and (complaint := complaint_about_skip(reason))]


def main(name: str, *options: str) -> int:
    tree = clone(name)
    # The Docker engines of earlier releases do not prepare cgroup v2. If this fails, their tests report it.
    subprocess.run(["sh", ROOT / "Tests/Support/enable-cgroups.sh"])
    pytest = [sys.executable, "-m", "pytest", "-c", "Tests/pytest.ini", "--rootdir", "Tests", "-p", "released_plugin", "-rfEs", *options]
    environment = os.environ | {"PYTHONPATH": str(HERE), "SEED": os.environ.get("SEED") or "1"}
    statuses = set()
    complaints = []
    for number, run in enumerate(RUNS):
        report = tree / f".build/report-{number}.xml"
        status = subprocess.run([*pytest, f"--junitxml={report}", *run], cwd=tree, env=environment).returncode
        statuses.add(status)
        if status == 0:
            complaints += unlisted_skips(report)
    for complaint in complaints:
        print(complaint, file=sys.stderr)
    has_passed = statuses - {NONE_SELECTED} == {0}
    return 0 if has_passed and not complaints else 1


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
