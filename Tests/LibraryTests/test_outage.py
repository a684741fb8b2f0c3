"""The library does not flood a member during an outage."""

import contextlib

from etcdtest.outage import CallCounter, check_backoff


def test_the_recipes_back_off_without_a_leader(clusters, start):
    cluster = clusters("ours", "ours")
    recipes = {"Configuration": [], "ServiceDiscovery": ["10.0.0.1:80"], "Election": ["candidate"]}
    with contextlib.ExitStack() as stack:
        counters = {name: stack.enter_context(contextlib.closing(CallCounter(cluster.members[0]))) for name in recipes}
        for name, arguments in recipes.items():
            assert not start(name, counters[name].address, *arguments).line().startswith("ended")
        check_backoff(cluster, counters)
