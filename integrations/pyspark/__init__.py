"""Spark itself: the jobs of `batch` on a local cluster, and the map of its event log."""
