"""Makes the fixture of a takeover, for Tests/ProcessTests/Member/test_stored_formats.py:

    .build/venv/bin/python Tests/Fixtures/make_sites_fixture.py Tests/Fixtures/sites-1.tar.xz

It has the data directories of a member that has taken over, and of one that is shut out and has a write of its own. Both were killed.
"""

import contextlib
import pathlib
import subprocess
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "Support"))

from etcdtest.cluster import Cluster
from etcdtest.sites import Sites, wait_shut_out
from etcdtest.waiting import until

archive = pathlib.Path(sys.argv[1])
if archive.exists():
    sys.exit(f"{archive} exists; a fixture is never changed, so name a new file")
with contextlib.closing(Cluster(["ours"])) as cluster:
    sites = Sites(cluster, standbys=1)
    [old], [new] = sites.east, sites.west
    # No test listens there, so that the stored addresses lead nowhere.
    old.host, new.host = "127.77.0.1", "127.77.0.2"
    sites.start()
    old.put(b"shared", b"1")
    sites.settle()
    new.kill()
    old.put(b"lost", b"1")
    old.kill()
    new.spawn()
    until(lambda: new.answer("Status", timeout=1).code == "OK", cluster.tails)
    sites.take_over([new], "west")
    new.put(b"later", b"1")
    old.spawn()
    wait_shut_out(old)
    old.kill()
    new.kill()
    folders = [member.data.relative_to(cluster.directory) for member in (old, new)]
    options = ["--create", "--xz", "--sparse", "--numeric-owner", "--sort=name"]
    subprocess.run(["tar", *options, "-f", archive, "-C", cluster.directory, *folders], check=True)
