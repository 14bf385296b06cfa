"""Engines: each from an instance, properties and a budget to a verdict."""

from .. import moved  # noqa: F401 - keeps old import paths working
