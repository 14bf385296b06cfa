"""Benchmarks behind the documented figures for speed and memory."""

from quorate.support.compatibility import moved  # noqa: F401 - keeps old import paths working
