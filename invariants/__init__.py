"""The promises of the protocols to their users, each for any spec that has what it reads."""

from quorate.support.compatibility import moved  # noqa: F401 - keeps old import paths working
