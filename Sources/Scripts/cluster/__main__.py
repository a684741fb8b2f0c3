"""The verbs of the Makefile on a cluster: `python3 Sources/Scripts/cluster VERB`, with the verb's settings in the environment.

With a Docker engine they drive the containers of a compose file, without one (or with ETCD_ENGINE=local) the same topology as local
processes. The first `make up` decides that for a cluster. Each command that is run is printed before. This program runs with the system's
Python and its standard library.
"""

import os
import sys
from collections.abc import Callable

sys.dont_write_bytecode = True

import building  # noqa: E402
import choice  # noqa: E402
import drills  # noqa: E402
import lifecycle  # noqa: E402
import membership  # noqa: E402
import restores  # noqa: E402
import variables  # noqa: E402
from certificates import Certificates  # noqa: E402
from running_cluster import Cluster  # noqa: E402
from settings import ROOT, settings  # noqa: E402


def verbs(values: dict[str, str]) -> dict[str, Callable[[Cluster], None]]:
    file, moment, member = (values.get(name, "") for name in ("FILE", "AT", "MEMBER"))
    return {
        "up": lifecycle.up,
        "status": Cluster.print_status,
        "learner": membership.learner,
        "promote": membership.promote,
        "snapshot": lambda cluster: restores.snapshot(cluster, file),
        "restore": lambda cluster: restores.restore_member(cluster, member, file, moment) if member else restores.restore(cluster, file, moment),
        "replace": lambda cluster: membership.replace(cluster, member),
        "chaos": drills.chaos,
        "upgrade": lambda cluster: drills.upgrade(cluster, values.get("FROM", "")),
        "logs": lambda cluster: cluster.engine.logs(values.get("LINES", "20")),
        "down": lambda cluster: lifecycle.down(cluster, lifecycle.removes_data(values.get("VOLUMES"))),
        "image": building.image,
    }


def main(arguments: list[str]) -> None:
    os.chdir(ROOT)
    values = settings(os.environ)
    known = verbs(values)
    if len(arguments) != 1 or arguments[0] not in known:
        sys.exit(f"cluster: name one of {', '.join(known)}")
    verb = arguments[0]
    cluster = choice.find(values, is_any=verb == "image")
    if verb != "image":
        cluster.engine.check_owner()
    if verb not in ("image", "logs", "down"):
        variables.prepare_for_tools(values)
    if cluster.topology.scheme == "https":
        os.environ.update(Certificates(cluster.directory).variables())
        cluster.engine.collect_certificates()
    known[verb](cluster)


if __name__ == "__main__":
    try:
        main(sys.argv[1:])
    except KeyboardInterrupt:
        sys.exit(130)
    except OSError as problem:
        sys.exit(f"{problem.filename or 'cluster'}: {problem.strerror}")
