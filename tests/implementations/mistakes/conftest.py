"""The example of the documentation, loaded anew for each test."""

from __future__ import annotations

import importlib
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from quorate.tests.implementations.mistakes.planted import Mistake, files


def loaded(folder: Path, *mistakes: Mistake) -> tuple[Any, Any]:
    """The spec's module and the adapter, fresh from their files."""
    for name, text in files(*mistakes).items():
        (folder / name).write_text(text, encoding="utf-8")
    return importlib.import_module("mirror"), importlib.import_module("mirror_adapter").adapter


@pytest.fixture(autouse=True)
def importable(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[None]:
    """Modules of this test's folder, for as long as it lasts."""
    monkeypatch.syspath_prepend(tmp_path)
    yield
    for name in files():
        sys.modules.pop(name.removesuffix(".py"), None)
