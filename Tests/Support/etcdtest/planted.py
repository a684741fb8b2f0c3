"""Plants a fault in a copy of an optimized program, so that no shipped program needs a switch that crashes it."""

import pathlib
import platform
import re
import shutil
import subprocess

TRAP = {"x86_64": b"\x0f\x0b", "aarch64": b"\x20\x00\x20\xd4"}[platform.machine()]
# Only an entry that deletes keys reaches this function.
APPLYING_A_DELETE = "Store.deleteRange("


def with_trap(program: pathlib.Path, copy: pathlib.Path, function: str = APPLYING_A_DELETE) -> pathlib.Path:
    """Replaces the first instruction of each function whose name contains `function`."""
    symbols = subprocess.check_output(["nm", program], text=True).splitlines()
    addresses = [int(line.split()[0], 16) for line in symbols if function in line]
    assert addresses, f"{program} has no function {function}"
    sections = subprocess.check_output(["readelf", "--sections", "--wide", program], text=True)
    start, offset = (int(number, 16) for number in re.search(r" \.text +PROGBITS +(\w+) (\w+)", sections).groups())
    shutil.copy(program, copy)
    with open(copy, "r+b") as file:
        for address in addresses:
            file.seek(address - start + offset)
            file.write(TRAP)
    return copy
