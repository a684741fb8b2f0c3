"""Makes a fixture with a bbolt checkpoint, a lineage and a fence, for Tests/ProcessTests/Member/test_stored_formats.py:

    ETCD_PROGRAMS=.build/dist .build/venv/bin/python Tests/Fixtures/make_histories_fixture.py Tests/Fixtures/histories-N.tar.xz

It has the data directories of a forced member, and of a fenced one with a write of its own. Both were killed.
Number 1 is of commit f0bf9c66. Number 2 is of 7774bc5a, which also stores the checkpoint's digest and the descent.
"""

import contextlib
import pathlib
import subprocess
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "Support"))

from etcdtest.cluster import Cluster
from etcdtest.waiting import until

archive = pathlib.Path(sys.argv[1])
if archive.exists():
    sys.exit(f"{archive} exists; a fixture is never changed, so name a new file")
with contextlib.closing(Cluster(["ours"] * 3, flags=["--keep-bbolt", "--strict-reconfig-check=false", "--snapshot-count=5"])) as cluster:
    forced, fenced, third = cluster.members
    # No test listens there, so that the stored addresses lead nowhere.
    for number, member in enumerate(cluster.members, 1):
        member.host = f"127.77.1.{number}"
    cluster.start()
    for number in range(20):
        forced.put(b"shared", b"%d " % number * 3000)
    forced.call("Compact", revision=10, physical=True)
    forced.stop()
    until(lambda: fenced.put(b"lost", b"1"), cluster.tails)
    fenced.stop()
    third.stop()

    cluster.members = [forced]
    forced.flags.append("--force-new-cluster")
    forced.start()
    until(lambda: forced.put(b"forced", b"1"), cluster.tails)
    for _ in range(2):
        cluster.join("ours")
        cluster.wait_health()
    joined = cluster.members[1:]
    cluster.members.append(fenced)
    fenced.spawn()
    until(lambda: "is fenced" in str(fenced.answer("Range", key=b"k", serializable=True, timeout=2)), cluster.tails)
    fenced.kill()
    for member in joined:
        forced.call("MemberRemove", ID=member.id)
    forced.put(b"later", b"1")
    forced.kill()

    folders = [member.data.relative_to(cluster.directory) for member in (forced, fenced)]
    options = ["--create", "--xz", "--sparse", "--numeric-owner", "--sort=name"]
    subprocess.run(["tar", *options, "-f", archive, "-C", cluster.directory, *folders], check=True)
