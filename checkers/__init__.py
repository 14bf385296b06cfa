"""The engines: those in `specs/` judge a spec, and those in `code/` judge an implementation."""

from quorate.support.compatibility import moved  # noqa: F401 - keeps old import paths working
