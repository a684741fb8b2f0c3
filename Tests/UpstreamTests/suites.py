"""The suites that build.sh has built, and their tests."""

import dataclasses
import pathlib
import re

HERE = pathlib.Path(__file__).resolve().parent
BUILD = HERE.parents[1] / ".build"
UPSTREAM = BUILD / "upstream"
TREE = UPSTREAM / "go/src"


@dataclasses.dataclass(frozen=True)
class Suite:
    name: str
    folder: str
    # What an adapter prints when it starts the program under test. A test that never prints it says nothing about the program.
    launch_notice: str = ""
    through_proxy: bool = False
    test_seconds_max: int = 120

    def tests(self):
        lists = sorted((TREE / self.folder).rglob("tests.txt"))
        if not lists:
            raise SystemExit(f"the suite {self.name} is not built: run make test-upstream")
        for path in lists:
            for function in re.findall(r"^Test\w+$", path.read_text(), re.MULTILINE):
                yield Test(self, path.parent.relative_to(TREE), function)


@dataclasses.dataclass(frozen=True)
class Test:
    suite: Suite
    package: pathlib.Path
    function: str

    @property
    def name(self):
        """As in exceptions.tsv: integration/clientv3/TestKVPut."""
        return str(self.suite.name / self.package.relative_to(self.suite.folder) / self.function)


SUITES = [
    Suite("e2e", "etcd/tests/e2e"),
    Suite("integration", "etcd/tests/integration", "launching a member program"),
    Suite("proxy", "etcd/tests/integration/clientv3", "launching a proxy program", through_proxy=True),
    # One test creates 10,001 pods, one after the other.
    Suite("kubernetes", "kubernetes", "launching a member program", test_seconds_max=600),
]
