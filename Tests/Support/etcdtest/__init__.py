"""Starts etcd servers, ours and the reference, and calls them with an independent client (grpcio)."""

import pathlib

# The modules `topology` and `dnsmasq` are those of the make verbs. On sys.path, that folder's other names would collide with the tests' own.
__path__.append(str(pathlib.Path(__file__).resolve().parents[3] / "Sources/Scripts/cluster"))
