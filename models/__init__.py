"""Protocols as executable specs, a folder each, and the environment they share."""

from ..support.compatibility import moved  # noqa: F401 - keeps old import paths working
