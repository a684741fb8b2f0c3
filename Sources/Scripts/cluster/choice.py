"""Finds the cluster that a verb means: its engine and its topology, from the settings and from what exists."""

import dataclasses
import os
import pathlib
import sys

from building import given_programs
from containers import has_engine
from ownership import Project, member_volumes
from past import Past
from running_cluster import Cluster
from settings import ROOT_FILE, read
from topology import WAYS, Topology, choose, project_name


def find(values: dict[str, str], is_any: bool) -> Cluster:
    """`is_any`: the verb does not act on the cluster that exists."""
    directory = pathlib.Path(values.get("ETCD_RUN") or ".build/run").resolve() / "cluster"
    past = Past(directory)
    engine, founded = ("", "") if is_any else past.founding
    local = is_local(values.get("ETCD_ENGINE", ""), engine)
    try:
        # Containers that exist say best how they were started.
        started = "" if local or is_any else _way_of_containers(values)
        topology = choose_topology(values, started or (founded if local else _way_of_volumes(values, founded)))
    except ValueError as problem:
        sys.exit(str(problem))
    if not local:
        topology = dataclasses.replace(topology, host=_published_host(values))
    if not local and not is_any:
        _check_name(values, topology)
    directory.mkdir(parents=True, exist_ok=True)
    if started:
        past.found("docker", started)
    return Cluster(topology, pathlib.Path(given_programs() or ".build/dist").resolve(), directory, local)


def _way_of_containers(values: dict[str, str]) -> str:
    """The name, without its ending, of the compose file with which the cluster was started; empty if it has no containers."""
    names = dict.fromkeys(choose(values | {"TLS": tls}).project for tls in ("", "1"))
    founders = [one for name in names for one in Project(name).ours if one.service == "etcd0"]
    if not founders:
        return ""
    # What runs counts before what is stopped, and that before what could not start.
    return min(founders, key=lambda one: (one.status != "running", one.status == "created")).way


def _way_of_volumes(values: dict[str, str], founded: str) -> str:
    """Compose may have used another file since the last verb. All that have the same project can start its volumes, so the user may choose."""
    if founded not in WAYS:
        return founded
    bootstrap, tls = WAYS[founded]
    return choose(values | {"BOOTSTRAP": values.get("BOOTSTRAP") or bootstrap, "TLS": tls}).way


def _published_host(values: dict[str, str]) -> str:
    address = values.get("ETCD_BIND_ADDRESS") or "0.0.0.0"
    return {"0.0.0.0": "127.0.0.1", "[::]": "[::1]"}.get(address, address)


def _check_name(values: dict[str, str], topology: Topology) -> None:
    """Ends the program unless the project is the one that the user means, and the one that a plain `docker compose` addresses."""
    ours = project_name(values, has_tls=False)
    plain = project_name(read(ROOT_FILE, os.environ) | {name: value for name, value in os.environ.items() if value}, has_tls=False)
    if not ours:
        sys.exit("Compose cannot name a project without a Latin letter or a digit: add ETCD_PROJECT=NAME to both .env and compose/.env")
    if ours != plain:
        sys.exit(f"compose/.env names the project {ours}, but a plain `docker compose` here takes {plain}: put the same line into .env")
    if values.get("ETCD_PROJECT") or values.get("COMPOSE_PROJECT_NAME"):
        return
    # Stored data must not seem lost: the volumes of these projects may be this clone's, from before projects were named after the folder.
    volumes = member_volumes()
    other = next((name for name in ("etcd", "etcd-tls") if name in volumes), None)
    if other and ours != "etcd" and topology.project not in volumes:
        sys.exit(f"the volume {volumes[other]} holds a cluster's data, but this clone's project is {topology.project}, so nothing was done. "
                 f"To use that cluster, add ETCD_PROJECT=etcd to both .env and compose/.env. For a separate cluster, add ETCD_PROJECT={ours}")


def is_local(asked: str, begun: str) -> bool:
    """Whether the members are local processes. `begun` is the engine of the cluster that exists: another one can't use its data."""
    if asked not in ("", "local", "docker"):
        sys.exit(f"ETCD_ENGINE has to be local or docker; it is {asked}")
    if asked and begun and asked != begun:
        sys.exit(f"there is a cluster with ETCD_ENGINE={begun}; remove it and its data with `make down VOLUMES=1` first")
    engine = asked or begun
    if engine == "local":
        return True
    answers = has_engine()
    if engine == "docker" and not answers:
        sys.exit("the members are containers, and no Docker engine answers; `docker info` says why")
    return not answers


def choose_topology(values: dict[str, str], founded: str) -> Topology:
    """`founded` is the name of the compose file with which the cluster was founded; the verbs need not repeat what `make up` was told."""
    if founded and founded not in WAYS:
        sys.exit(f"the cluster was started with {founded}.yml, which is none of the files in compose/; these make targets do not know its members")
    bootstrap, tls = WAYS[founded or "static"]
    topology = choose(values | {"BOOTSTRAP": values.get("BOOTSTRAP") or bootstrap, "TLS": values.get("TLS") or tls})
    if founded and topology.way != founded:
        kind = f"BOOTSTRAP={bootstrap} and {'TLS=1' if tls else 'without TLS'}"
        sys.exit(f"there is a cluster with {kind}; remove it and its data with `make down VOLUMES=1` first")
    return topology
