"""Prints the test target of a module, for `make test MODULE=Raft`. It reads the tables of Package.swift."""

import pathlib
import re
import sys
import textwrap

ROOT = pathlib.Path(__file__).resolve().parents[1]


def table(name: str) -> dict[str, list[str]]:
    """The rows of the table that has this name: each target with its imports, or each folder with its targets."""
    manifest = (ROOT / "Package.swift").read_text(encoding="utf-8")
    text = manifest.split(f"\nlet {name}: ")[1].split("\n]\n")[0]
    rows = re.findall(r'"(\w+)"[,:]\s*\[([^\]]*)\]', text)
    return {target: re.findall(r'"(\w+)"', imports) for target, imports in rows}


def target_of(module: str) -> str | None:
    """The test target that is named after the module, or else the first one that imports it, in the same folder if possible."""
    tests = table("tests")
    own = (module.removeprefix("Etcd") or module) + "Tests"
    if own in tests:
        return own
    near = [target for folder, modules in table("sourceFolders").items() if module in modules for target in table("testFolders")[folder]]
    return next((target for target in [*near, *tests] if module in tests[target]), None)


def select(name: str) -> str:
    """The test target for the name of a module or of a test target. Any other name exits with a list of the modules."""
    if name in table("tests"):
        return name
    modules = table("modules")
    if name not in modules:
        listing = textwrap.fill(", ".join(sorted(modules)), width=100, initial_indent="  ", subsequent_indent="  ")
        raise SystemExit(f'MODULE is "{name}", which is not a module. Give a test target such as ProjectTests, or one of these modules:\n{listing}')
    target = target_of(name)
    if target is None:
        raise SystemExit(f'MODULE is "{name}", which has no unit tests. Tests/ProcessTests covers it: Tests/README.md shows how to run those tests.')
    return target


if __name__ == "__main__":
    print(select(sys.argv[1]))
