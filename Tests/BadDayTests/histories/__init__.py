"""Random histories of a cluster and its recorders, in which each backup is compared with the test's own record."""
