"""With `APPLICATION=folder`, the tests take the programs from there and do not build them."""

import os
import pathlib
import shutil
import tempfile

import pytest

from etcdtest import application


@pytest.fixture(scope="session")
def programs():
    if built := os.environ.get("APPLICATION"):
        yield pathlib.Path(built)
        return
    folder = pathlib.Path(tempfile.mkdtemp(prefix="etcd-application-"))
    try:
        built = application.build(folder)
        # For the bad day.
        application.kept_scenarios(built)
        yield built
    finally:
        shutil.rmtree(folder)


@pytest.fixture
def start(programs):
    started = []

    def start(name, *arguments, **options):
        started.append(application.Program(programs / name, *arguments, **options))
        return started[-1]
    yield start
    for program in started:
        program.kill()


@pytest.fixture(params=["ours", "3.5.16"])
def kind(request):
    return request.param


@pytest.fixture
def member(clusters, kind):
    return clusters(kind).members[0]
