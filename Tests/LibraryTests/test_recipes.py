"""The library as an application gets it: its build, its documentation, and the five recipes."""

import os
import re
import subprocess

import pytest

from etcdtest import application, paths
from etcdtest.rpc import kv
from etcdtest.waiting import PATIENCE, until


def test_an_application_links_no_library_of_the_servers(programs):
    linked = subprocess.run(["ldd", str(programs / "Lock")], check=True, capture_output=True, text=True).stdout
    assert "libnghttp2" in linked and not re.search(r"lmdb|yaml|libre2|pcre|libcrypt\.|Foundation", linked), linked


def test_the_documentation_builds_without_a_warning(programs, tmp_path):
    done = subprocess.run(["sh", str(paths.ROOT / ".ci/library-docs.sh"), str(programs), str(tmp_path / "docs")], capture_output=True, text=True)
    assert done.returncode == 0, done.stdout + done.stderr
    for page in ["etcdclient", "heldlock", *(name.lower() for name in application.RECIPES)]:
        assert (tmp_path / f"docs/documentation/etcd/{page}/index.html").exists(), page


def test_the_tests_of_the_manual_pass(programs, kind):
    folder = (paths.OURS if kind == "ours" else paths.REFERENCE).parent
    words = [programs / "applicationPackageTests.xctest", "--testing-library", "swift-testing"]
    done = subprocess.run(words, env={**os.environ, "PATH": f"{folder}:{os.environ['PATH']}"}, capture_output=True, text=True, timeout=PATIENCE)
    assert done.returncode == 0 and "Test run with 2 tests" in done.stdout + done.stderr, done.stdout + done.stderr


@pytest.mark.parametrize("name", application.RECIPES)
def test_a_recipe_has_at_most_30_lines(name):
    assert 5 < len(application.recipe(name).splitlines()) <= 30


def test_configuration(start, member):
    program = start("Configuration", member.address)
    program.expect("database at localhost:5432")
    puts = [kv.RequestOp(request_put={"key": b"config/db/" + key, "value": value}) for key, value in ((b"host", b"db1"), (b"port", b"1"))]
    member.call("Txn", success=puts)
    program.expect("database at db1:1")
    member.kill()
    member.start()
    until(lambda: member.put(b"config/db/port", b"2"), "a put")
    program.expect("database at db1:2")


def test_service_discovery(start, member):
    first = start("ServiceDiscovery", member.address, "10.0.0.1:80")
    first.expect("instances: 10.0.0.1:80")
    second = start("ServiceDiscovery", member.address, "10.0.0.2:80")
    for program in (first, second):
        program.expect("instances: 10.0.0.1:80 10.0.0.2:80")
    first.kill()
    second.expect("instances: 10.0.0.2:80")


def test_lock(start, member):
    running = [start("Lock", member.address) for _ in range(6)]
    assert sorted(program.line() for program in running) == [f"invoice {number}" for number in range(1, 7)]
    assert [program.process.wait(PATIENCE) for program in running] == [0] * 6
    assert not member.call("LeaseLeases").leases


def test_election(start, member):
    def fencing_revision(program, name):
        return int(re.fullmatch(name + r" leads with the fencing revision (\d+)", program.line()).group(1))
    first = start("Election", member.address, "a")
    before = fencing_revision(first, "a")
    second = start("Election", member.address, "b")
    until(lambda: member.call("Range", key=b"elections/", range_end=b"elections0").count == 2, "two candidates")
    assert second.lines.empty()
    first.kill()
    assert fencing_revision(second, "b") > before


def test_work_queue(start, member):
    # The claim of a worker that has died.
    member.put(b"queue/jobs/0", b"0")
    member.put(b"queue/claims/jobs/0", lease=member.call("LeaseGrant", TTL=2).ID)
    workers = [start("WorkQueue", member.address) for _ in range(3)]
    for number in range(1, 30):
        member.put(b"queue/jobs/%d" % number, b"%d" % number)
    until(lambda: member.call("Range", key=b"queue/", range_end=b"queue0").count == 0, "an empty queue")
    done = []
    for worker in workers:
        worker.kill()
        done += iter(worker.line, "ended with status -9")
    assert sorted(done) == sorted(f"working on {number}" for number in range(30))
