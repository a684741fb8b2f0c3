"""A package outside the checkout that depends on the library by a git URL, as an application does. Its programs are the recipes of the library's
documentation, as they are printed there, and the scenarios of Tests/LibraryTests. Its tests are those of the manual.
With `OTHER_PACKAGES=1` it also depends on swift-system, which has to be downloaded."""

import fcntl
import hashlib
import os
import pathlib
import queue
import re
import shutil
import subprocess
import tempfile
import threading

from . import paths
from .waiting import PATIENCE

CATALOG = paths.ROOT / "Sources/Client/Etcd/Etcd.docc"
RECIPES = ["Configuration", "ServiceDiscovery", "Lock", "Election", "WorkQueue"]
MANIFEST = """// swift-tools-version: 6.3
import PackageDescription

let etcd = Target.Dependency.product(name: "Etcd", package: "etcd")
let usesOthers = Context.environment["OTHER_PACKAGES"] != nil
let others: [Target.Dependency] = usesOthers ? [.product(name: "SystemPackage", package: "swift-system")] : []
let package = Package(
    name: "application",
    dependencies: [.package(url: "file://{repository}", from: "1.0.0")]
        + (usesOthers ? [.package(url: "https://github.com/apple/swift-system", from: "1.4.0")] : []),
    targets: {recipes}.map {{ .executableTarget(name: $0, dependencies: [etcd]) }}
        + [.executableTarget(name: "Scenarios", dependencies: [etcd] + others), .testTarget(name: "ManualTests", dependencies: [etcd])]
)
"""
# The headers of the C libraries that only the servers and tools need. The application gets versions that stop a compiler.
FORBIDDEN = ["lmdb.h", "yaml.h", "re2/re2.h", "zstd.h", "crypt.h"]


def recipe(name: str) -> str:
    return re.search(r"```swift\n(.*?)```", (CATALOG / f"{name}.md").read_text(), re.S).group(1)


def manual_tests() -> str:
    section = (paths.ROOT / "docs/applications/library.md").read_text().partition("\n## Test an application\n")[2].partition("\n## ")[0]
    return "\n".join(re.findall(r"```swift\n(.*?)```", section, re.S))


def _git(folder: pathlib.Path, *words: str) -> str:
    command = ["git", "-c", "user.name=test", "-c", "user.email=test@localhost", "-c", "commit.gpgsign=false", "-c", "tag.gpgsign=false", *words]
    return subprocess.run(command, cwd=folder, check=True, capture_output=True, text=True).stdout


def _publish(repository: pathlib.Path) -> None:
    """A repository with the checkout's present files, also those that are not committed."""
    for name in _git(paths.ROOT, "ls-files", "-z", "--cached", "--others", "--exclude-standard").split("\0"):
        if (paths.ROOT / name).is_file():
            (repository / name).parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(paths.ROOT / name, repository / name)
    for words in (["init"], ["add", "--all"], ["commit", "--message", "The release"], ["tag", "1.0.0"]):
        _git(repository, *words)


def build(folder: pathlib.Path, configuration="debug", product=None) -> pathlib.Path:
    """Returns the folder of the programs."""
    package = folder / "application"
    _publish(folder / "etcd")
    shutil.copytree(paths.ROOT / "Tests/LibraryTests/Scenarios", package / "Sources/Scenarios")
    (package / "Tests/ManualTests").mkdir(parents=True)
    (package / "Tests/ManualTests/ManualTests.swift").write_text(manual_tests())
    for name in RECIPES:
        (package / "Sources" / name).mkdir()
        (package / "Sources" / name / "main.swift").write_text(recipe(name))
    (package / "Package.swift").write_text(MANIFEST.format(repository=folder / "etcd", recipes=str(RECIPES).replace("'", '"')))
    (folder / "include/re2").mkdir(parents=True)
    for header in FORBIDDEN:
        (folder / "include" / header).write_text("#error an application does not have this library\n")
    words = ["swift", "build", "-c", configuration, "-debug-info-format", "none", "--disable-dependency-cache", "-Xcc", f"-I{folder}/include"]
    # SwiftPM remembers the commit of each version that it has seen, and the next run has another.
    words += ["--security-path", str(folder / "security"), *(["--product", product] if product else ["--build-tests"])]
    done = subprocess.run(words, cwd=package, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
    assert done.returncode == 0, done.stdout[-6000:]
    return package / ".build" / configuration


def kept_scenarios(programs: pathlib.Path | None = None) -> pathlib.Path:
    """The program Scenarios of the present sources, which is kept between runs. It is taken from `programs`, or else built if need be."""
    if built := os.environ.get("APPLICATION"):
        return pathlib.Path(built) / "Scenarios"
    digest = hashlib.sha256()
    for source in sorted(file for name in ("Sources", "Tests/LibraryTests") for file in (paths.ROOT / name).rglob("*.swift")):
        digest.update(source.read_bytes())
    kept = paths.BUILD / "scenarios" / digest.hexdigest()
    with (paths.BUILD / "scenarios.lock").open("w") as lock, tempfile.TemporaryDirectory(prefix="etcd-application-") as folder:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not kept.exists():
            shutil.rmtree(kept.parent, ignore_errors=True)
            kept.parent.mkdir()
            shutil.copy((programs or build(pathlib.Path(folder), product="Scenarios")) / "Scenarios", kept.with_suffix(".new"))
            kept.with_suffix(".new").rename(kept)
    return kept


class Program:
    """One of these programs, with which a test talks line by line."""

    def __init__(self, path: pathlib.Path, *arguments: str, prefix=(), stderr=None, **variables):
        environment = {**os.environ, **{name: str(value) for name, value in variables.items()}}
        self.process = subprocess.Popen(
            [*prefix, "stdbuf", "-oL", str(path), *arguments], stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=stderr, text=True,
            env=environment)
        self.lines = queue.Queue()
        threading.Thread(target=self._read, daemon=True).start()

    def _read(self) -> None:
        for line in self.process.stdout:
            self.lines.put(line.rstrip("\n"))
        self.lines.put(f"ended with status {self.process.wait()}")

    def line(self, deadline=PATIENCE) -> str:
        try:
            return self.lines.get(timeout=deadline)
        except queue.Empty:
            raise AssertionError(f"no line of {self.process.args} within {deadline:.0f} s") from None

    def expect(self, wanted: str, deadline=PATIENCE) -> None:
        line = self.line(deadline)
        assert line == wanted, f"{line!r} in place of {wanted!r}"

    def tell(self, line="") -> None:
        self.process.stdin.write(f"{line}\n")
        self.process.stdin.flush()

    def passes(self, deadline=PATIENCE) -> None:
        self.expect("passed", deadline)
        self.expect("ended with status 0")

    def kill(self) -> None:
        self.process.kill()
        self.process.wait()
