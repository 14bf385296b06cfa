"""Attaches other people's systems: etcd, ZooKeeper, PostgreSQL, PySyncObj and Spark."""
