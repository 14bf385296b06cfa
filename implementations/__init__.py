"""Protocol implementations: sans-IO cores, each with its known mistakes and its adapter."""

from quorate.support.compatibility import moved  # noqa: F401 - keeps old import paths working
