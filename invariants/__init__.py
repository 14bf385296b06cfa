"""Named properties, each with its source, that hold of any spec with the methods they ask for."""

from .. import moved  # noqa: F401 - keeps old import paths working
