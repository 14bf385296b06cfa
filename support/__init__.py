"""Utilities that know nothing of specs: files, TOML, deadlines, child processes and Ray."""

from .compatibility import moved  # noqa: F401 - keeps old import paths working
