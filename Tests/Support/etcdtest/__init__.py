"""Starts etcd servers, ours and the reference, and calls them with an independent client (grpcio)."""
