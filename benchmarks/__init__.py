"""Benchmarks behind the documented figures for speed and memory."""

from quorate import moved  # noqa: F401 - keeps old import paths working
