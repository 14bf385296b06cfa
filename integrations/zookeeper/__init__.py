"""Runs Apache ZooKeeper, and translates its logs into steps of the model `zab-zookeeper`."""
