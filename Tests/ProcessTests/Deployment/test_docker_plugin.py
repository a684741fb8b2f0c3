"""The container tests find the compose plugin wherever the machine's Docker client does. No engine is needed for that."""

import json
import shutil
import subprocess

import pytest

import dockerengine

PLUGIN = """#!/bin/sh
case $1 in
docker-cli-plugin-metadata) echo '{"SchemaVersion":"0.1.0","Vendor":"a test","Version":"v0"}' ;;
*) echo "the plugin of the user" ;;
esac
"""


def install(folder):
    folder.mkdir(parents=True)
    plugin = folder / "docker-compose"
    plugin.write_text(PLUGIN)
    plugin.chmod(0o755)


def in_the_home_folder(home, monkeypatch):
    install(home / ".docker/cli-plugins")


def in_the_configured_folder(home, monkeypatch):
    install(home / "elsewhere/cli-plugins")
    monkeypatch.setenv("DOCKER_CONFIG", str(home / "elsewhere"))


def in_a_folder_that_the_configuration_names(home, monkeypatch):
    install(home / "plugins")
    (home / ".docker").mkdir()
    (home / ".docker/config.json").write_text(json.dumps({"cliPluginsExtraDirs": [str(home / "plugins")]}))


@pytest.mark.parametrize("place", [in_the_home_folder, in_the_configured_folder, in_a_folder_that_the_configuration_names])
def test_a_plugin_that_the_machine_has_is_found(place, tmp_path, monkeypatch):
    if not shutil.which("docker"):
        pytest.skip("there is no docker program (`Sources/Scripts/setup.sh docker` installs it, or says why not)")
    home, engine = tmp_path / "home", tmp_path / "engine"
    home.mkdir()
    engine.mkdir()
    monkeypatch.setenv("HOME", str(home))
    monkeypatch.delenv("DOCKER_CONFIG", raising=False)
    place(home, monkeypatch)
    done = subprocess.run(["docker", "compose", "version"], env=dockerengine.client_environment(engine), capture_output=True, text=True)
    assert done.stdout == "the plugin of the user\n", done
