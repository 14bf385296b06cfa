"""Real protocol modules: sans-IO cores, durable storage, and what replays traces on them."""

from .. import moved  # noqa: F401 - keeps old import paths working
