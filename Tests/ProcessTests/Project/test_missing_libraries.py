"""What a Swift developer needs in order to use `swift run` and `swift test` without `make`."""

import re
import subprocess

from etcdtest import paths


def test_the_compiler_names_the_package_of_each_missing_library_and_the_guide_installs_them():
    needed = set(re.search(r'build_packages="(.*)', (paths.ROOT / "Sources/Scripts/setup.sh").read_text())[1].split())
    libraries = paths.ROOT / "Sources/CLibraries"
    # With -MG, the compiler continues after a missing header.
    command = ["clang", "-nostdinc", "-M", "-MG", *libraries.glob("*/shim.h"), *libraries.glob("CRE2/*.c*")]
    errors = subprocess.run(command, capture_output=True, text=True).stderr
    assert set(re.findall(r"error: .* apt-get install ([\w-]+)", errors)) == needed
    assert set(re.search(r"sudo apt-get install (.*)", (paths.ROOT / "docs/guide/install.md").read_text())[1].split()) == needed
