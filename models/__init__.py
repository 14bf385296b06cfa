"""Protocols as executable specs, a folder each, and the environment they share."""

from .. import moved  # noqa: F401 - keeps old import paths working
