"""The files of a release other than the Debian package, and that packing them twice gives the same bytes."""

import json
import os
import re
import shutil
import subprocess
import tarfile

import pytest

import debian
import dockerengine
import installation
from etcdtest import manifest, paths
from etcdtest.waiting import until


@pytest.fixture(scope="module")
def release(tmp_path_factory):
    return installation.packages(tmp_path_factory.mktemp("release"))


@pytest.fixture(scope="module")
def engine():
    engine = dockerengine.Engine()
    yield engine
    engine.close()


def test_the_archive_runs_a_cluster_by_the_manual(release):
    with debian.machines(4, release) as machines:
        installation.install(machines.values(), "Archive")
        installation.run_a_cluster(machines)
        # As for an upgrade, while the member runs.
        last = machines["m4"]
        written = installation.keys(last)
        installation.install([last], "Archive")
        last.run("systemctl restart etcd")
        assert installation.keys(last) == written


def test_the_archive_has_etcds_names_and_the_programs_once(release, tmp_path):
    (archive,) = release.glob("etcd-v3.*-linux-*.tar.gz")
    top = archive.name.removesuffix(".tar.gz")
    with tarfile.open(archive) as tar:
        entries = {entry.name: entry for entry in tar}
    assert {name.split("/")[0] for name in entries} == {top}
    names = ["etcd", "etcdctl", "etcdutl", "README.md", "README-etcdctl.md", "README-etcdutl.md", "READMEv2-etcdctl.md", "Documentation"]
    assert {f"{top}/{name}" for name in (*names, "etcd-confd", "etcd-metad")} <= set(entries)
    assert not {f"{top}/confd", f"{top}/metad"} & set(entries)
    assert [name for name, entry in entries.items() if entry.size > 5_000_000] == [f"{top}/etcdctl"]
    # Scripts move `etcd*` to a folder for programs.
    assert [name for name, entry in entries.items() if name.startswith(f"{top}/etcd") and not entry.mode & 0o111] == []
    subprocess.run(["tar", "-xzf", archive, "--strip-components=1", f"{top}/etcdctl"], cwd=tmp_path, check=True)
    assert subprocess.check_output([tmp_path / "etcdctl", "version"], text=True).startswith("etcdctl version: ")


def test_the_loaded_images_are_those_that_docker_builds(release, engine):
    (commands,) = installation.blocks("install.md", "Images")
    engine.do("sh", "-ec", f'cd "$0"\n{commands}', release)
    engine.build("built:latest")
    engine.build_compat("built:compat")
    for tag in ("latest", "compat"):
        loaded, built = (image["Config"] for image in json.loads(engine.docker("image", "inspect", f"etcd-swift:{tag}", f"built:{tag}")))
        assert re.fullmatch("[0-9a-f]{40}", loaded["Labels"].pop("org.opencontainers.image.revision"))
        assert loaded["WorkingDir"].rstrip("/") == built["WorkingDir"].rstrip("/")
        for key in ("Env", "User", "Volumes", "ExposedPorts", "Labels", "Healthcheck", "Cmd"):
            assert loaded.get(key) == built.get(key), key
        engine.docker("run", "--detach", "--name", tag, f"etcd-swift:{tag}")
        assert until(lambda tag=tag: engine.docker("exec", tag, "etcdctl", "put", "key", "value"), f"{tag} serves") == "OK\n"
    assert "OpenSSL" in engine.docker("exec", "compat", "sh", "-c", "cat /usr/share/doc/etcd-swift/THIRD-PARTY-NOTICES")


def test_the_compat_image_has_the_tags_that_the_manual_gives_to_managers(release):
    (archive,) = release.glob("etcd-swift-*-image-compat-*.tar.gz")
    version = re.match("etcd-swift-(.*)-image", archive.name)[1]
    with tarfile.open(archive) as tar:
        (image,) = json.load(tar.extractfile("manifest.json"))
    tags = re.findall(r"`(v\S+)\.VERSION`", (paths.ROOT / "docs/reference/managers.md").read_text())
    assert image["RepoTags"] == ["etcd-swift:compat", f"etcd-swift:{version}-compat", *(f"etcd-swift/etcd:{tag}.{version}" for tag in tags)]


def test_each_linked_library_has_a_version_and_a_notice(release):
    _, *libraries = json.loads((release / "sbom.spdx.json").read_text())["packages"]
    notices = (release / "THIRD-PARTY-NOTICES").read_text()
    for library in libraries:
        assert f"\n{library['name']} {library['versionInfo']}\n" in notices
    assert "The Kubernetes Authors" in notices and "\n/usr/share/common-licenses/Apache-2.0\n" in notices
    taken = set(re.findall(r"lib(\w+)\.a", " ".join(library["comment"] for library in libraries)))
    asked = manifest.linked_libraries()
    assert asked and asked | {"re2", "absl_base", "c", "gcc", "swiftCore"} <= taken


def test_the_release_has_openssl_3_5(release):
    versions = {package["name"]: package["versionInfo"] for package in json.loads((release / "sbom.spdx.json").read_text())["packages"]}
    assert versions["openssl"].startswith("3.5.")


def test_a_copy_of_the_checkout_with_other_dates_and_permissions_gives_the_same_bytes(release, tmp_path):
    other, processor = tmp_path / "another place", os.environ["RELEASE_FOR"]
    other.mkdir()
    (other / ".git").symlink_to(paths.ROOT / ".git")
    tracked = subprocess.check_output(["git", "ls-files", "--cached", "--others", "--exclude-standard"], cwd=paths.ROOT, text=True).splitlines()
    for name in [*reversed(tracked), f".build/dist-{processor}/etcd-suite", f".build/static-{processor}/etcd-suite.map"]:
        (other / name).parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(paths.ROOT / name, other / name)
        (other / name).chmod((other / name).stat().st_mode & 0o700)
    (other / ".build/trixie").symlink_to(paths.BUILD / "trixie")
    command = ["python3", other / "Sources/Scripts/dist/build.py", tmp_path / "again"]
    subprocess.run(command, env=os.environ | {"TZ": "UTC-9"}, umask=0o077, check=True)
    assert (tmp_path / "again/SHA256SUMS").read_text() == (release / "SHA256SUMS").read_text()


@pytest.mark.parametrize("name, value", [("SOURCE_DATE_EPOCH", "yesterday"), ("SOURCE_DATE_EPOCH", "-1"), ("MAINTAINER", "me")])
def test_a_bad_variable_is_named_and_nothing_is_written(tmp_path, name, value):
    done = installation.pack(tmp_path, **{name: value})
    assert done.returncode == 1 and f'{name} is "{value}"' in done.stderr
    assert not any(tmp_path.iterdir())


def test_a_folder_with_files_is_refused(tmp_path):
    (tmp_path / "mine").touch()
    done = installation.pack(tmp_path)
    assert done.returncode == 1 and f"{tmp_path} is not an empty folder" in done.stderr
