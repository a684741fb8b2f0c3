"""Runs the steps of an operator on upstream etcd and on etcd-swift, and compares the results."""
