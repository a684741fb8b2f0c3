"""`make test-released`: runs the process and library tests of an earlier commit, unchanged, against today's programs and library.

The tests run in a clone of that commit. So its manual, compose files and scripts stand for what users have written. Further arguments go to pytest.
"""

import os
import pathlib
import shutil
import subprocess
import sys

HERE = pathlib.Path(__file__).resolve().parent
ROOT = HERE.parents[1]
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


def main(name: str, *options: str) -> int:
    tree = clone(name)
    pytest = [sys.executable, "-m", "pytest", "-c", "Tests/pytest.ini", "--rootdir", "Tests", "-p", "released_plugin", "-rfEs", *options]
    environment = os.environ | {"PYTHONPATH": str(HERE), "SEED": os.environ.get("SEED") or "1"}
    statuses = {subprocess.run([*pytest, *run], cwd=tree, env=environment).returncode for run in RUNS}
    return 0 if statuses - {NONE_SELECTED} == {0} else 1


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
