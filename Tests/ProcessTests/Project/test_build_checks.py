"""What stops a build or a check, and what it then says."""

import os
import shutil
import subprocess

import pytest

from etcdtest import paths


def run(*command, **options):
    return subprocess.run(command, cwd=paths.ROOT, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, **options)


@pytest.mark.parametrize(("version", "fits"), [("0.9.23", False), ("0.9.24", True), ("0.9.36", True), ("0.9.70", False), ("1.0.0", False)])
def test_the_compiler_refuses_an_lmdb_that_does_not_fit(tmp_path, version, fits):
    parts = zip(("MAJOR", "MINOR", "PATCH"), version.split("."), strict=True)
    changes = "".join(f"#undef MDB_VERSION_{name}\n#define MDB_VERSION_{name} {number}\n" for name, number in parts)
    (tmp_path / "lmdb.h").write_text("#include_next <lmdb.h>\n" + changes)
    done = run("clang", "-fsyntax-only", f"-I{tmp_path}", "Sources/CLibraries/CLMDB/shim.h")
    assert (done.returncode == 0) == fits, done.stdout
    assert fits or f"that of LMDB {version}" in done.stdout


@pytest.mark.parametrize(("name", "good", "bad", "rule"), [
    ("new.sh", '#!/bin/sh\ncat "$1"\n', "#!/bin/sh\ncat $1\n", "SC2086"),
    ("new", '#!/usr/bin/env bash\ncat "$1"\n', "#!/usr/bin/env bash\ncat $1\n", "SC2086"),
    ("new.js", "export class A { #a() {} #b() { return document?.title ?? this.#a(); } }\n", "export const a = dokument;\n", "no-undef"),
])
def test_new_scripts_are_linted(tmp_path, name, good, bad, rule):
    (tmp_path / name).touch(0o755)
    for text in (good, bad):
        (tmp_path / name).write_text(text)
        done = run(".ci/lint-scripts.sh", tmp_path)
        assert (done.returncode != 0, rule in done.stdout) == (text == bad, text == bad), done.stdout


def test_without_apt_the_setup_names_what_is_missing(tmp_path):
    for program in ("dirname", "clang", "pkg-config", "python3", "make", "strip"):
        (tmp_path / program).symlink_to(shutil.which(program))
    (tmp_path / "lmdb.h").write_text("#error it is not installed\n")
    environment = os.environ | {"PATH": str(tmp_path)}
    done = run("Sources/Scripts/setup.sh", "packages", env=environment | {"CPATH": str(tmp_path)})
    assert done.returncode == 1 and done.stdout.endswith("try again: liblmdb-dev git\n"), done.stdout
    (tmp_path / "git").symlink_to(shutil.which("git"))
    assert run("Sources/Scripts/setup.sh", "packages", env=environment).returncode == 0


def test_the_package_of_a_release_candidate_has_a_name_that_github_keeps():
    code = "import checkout, deb; print(deb.file_name(checkout.Release('1.2.3-rc.1', '3.6.0', 'amd64', 'commit', 0)))"
    assert run("env", "PYTHONPATH=Sources/Scripts/dist", "python3", "-Bc", code).stdout == "etcd-swift_1.2.3-rc.1_amd64.deb\n"


def test_a_static_build_links_the_libraries_that_the_system_lists_for_re2(tmp_path):
    for name in ("Package.swift", "Sources/Scripts/release.sh"):
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(paths.ROOT / name, tmp_path / name)
    (tmp_path / "Sources/Scripts/build.sh").write_text('echo "$@"\nexit 1\n')
    for name, rest in {"re2": "Requires: absl_new\nLibs: -pthread -lre2", "absl_new": "Libs: -labsl_new"}.items():
        (tmp_path / f"{name}.pc").write_text(f"Name: {name}\nDescription: a library\nVersion: 1\n{rest}\n")
    done = run(tmp_path / "Sources/Scripts/release.sh", "etcd-confd", env=os.environ | {"PKG_CONFIG_PATH": str(tmp_path)})
    assert "-Xlinker -lre2 -Xlinker -labsl_new " in done.stdout
