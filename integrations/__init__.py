"""Attaches other people's systems: etcd, ZooKeeper, PostgreSQL, PySyncObj and Spark."""

from quorate.support.compatibility import moved  # noqa: F401 - keeps old import paths working
