"""What tests read from Package.swift."""

import re

from etcdtest import paths


def linked_libraries() -> set[str]:
    """The C libraries of the module maps, as the linker's -l names them."""
    table = (paths.ROOT / "Package.swift").read_text().split("\nlet linkedLibraries: ")[1].split("\n]\n")[0]
    return set(re.findall(r'"(\w+)"(?!:)', table))
