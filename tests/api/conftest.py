"""Many tests of the library look at it through the commands."""

from quorate.tests.cli.conftest import cpython_agrees, lock, own_imports, quorate  # noqa: F401
