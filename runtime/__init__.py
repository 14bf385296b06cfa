"""Serves sans-IO cores: their contract with a driver, durable logs, and nodes as processes."""

from quorate.support.compatibility import moved  # noqa: F401 - keeps old import paths working
