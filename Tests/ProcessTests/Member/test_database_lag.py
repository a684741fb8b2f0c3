"""The database follows the log closely, however rare the writes are."""

import pytest

from etcdtest import metrics
from etcdtest.waiting import throughout, until


@pytest.mark.timed
def test_a_write_after_a_quiet_time_reaches_the_database_within_seconds(member, client):
    def commits():
        return sum(metrics.values(metrics.scrape(member), "etcd_disk_backend_commit_duration_seconds_count").values())

    client.call("Put", key=b"early")
    throughout(3, member.running, "a quiet member")
    before = commits()
    client.call("Put", key=b"late")
    until(lambda: commits() > before, "a commit of the database", deadline=3)
