"""Protocol implementations: sans-IO cores, durable storage, adapters and simulation."""

from .. import moved  # noqa: F401 - keeps old import paths working
