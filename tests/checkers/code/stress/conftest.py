"""The command, and the files of the guide in its folder."""

from __future__ import annotations

import pytest

from quorate.tests.cli.conftest import own_imports, quorate
from quorate.tests.docs.long_examples import project_files
from quorate.tests.docs.test_pages import files, write

__all__ = ["own_imports", "quorate"]


@pytest.fixture
def guide(quorate) -> None:
    for name, text in (*files("stress.md"), *project_files("store"), *project_files("sentinel")):
        write(name, text)
