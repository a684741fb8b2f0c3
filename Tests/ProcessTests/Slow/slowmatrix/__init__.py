"""Runs common operations in steadily slow environments, with upstream etcd and with etcd-swift."""
