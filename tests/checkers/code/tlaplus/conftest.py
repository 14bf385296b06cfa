"""A project with a module, in the test's working folder."""

from pathlib import Path

import pytest

from quorate.tests.checkers.code.tlaplus.project import FILES
from quorate.tests.cli.conftest import own_imports, quorate

__all__ = ["own_imports", "quorate"]


@pytest.fixture
def project(quorate):
    for name, text in FILES.items():
        Path(name).write_text(text, encoding="utf-8")
