"""The alert rules count the voters by their time series, so a removed member must not leave any."""

from etcdtest.cluster import Cluster
from etcdtest.metrics import scrape
from etcdtest.waiting import until


def test_the_metrics_of_a_removed_member_disappear_without_a_restart(three: Cluster) -> None:
    gone = three.followers()[0]
    first, second = three.others(gone)
    label = f'"{gone.id:x}"'

    def series() -> list[str]:
        return [line for member in (first, second) for line in scrape(member).splitlines() if label in line]

    assert series()
    three.remove(gone)
    until(lambda: not series(), lambda: f"these series disappear: {series()}")
    assert f'etcd_network_known_peers{{Local="{first.id:x}",Remote="{second.id:x}"}} 1' in scrape(first)
