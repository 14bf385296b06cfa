"""Named properties, with their sources, for any spec that has the methods they call."""

from .. import moved  # noqa: F401 - keeps old import paths working
