"""Keeps the modules that one test writes from the next, which may use the same names."""

from __future__ import annotations

import sys
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from types import ModuleType


@contextmanager
def forgetting(folder: Path) -> Iterator[None]:
    """Restore the search path afterwards, and forget the modules imported from a folder."""
    path = list(sys.path)
    known = dict(sys.modules)
    yield
    sys.path[:] = path
    if sys.modules == known:
        return
    new = [(name, one) for name, one in sys.modules.items() if known.get(name) is not one]
    own = [name for name, module in new if _is_below(module, folder)]
    for name in own:
        del sys.modules[name]


def _is_below(module: ModuleType, folder: Path) -> bool:
    """True if a module or package is in a folder."""
    places = [getattr(module, "__file__", None), *getattr(module, "__path__", ())]
    return any(place and Path(place).is_relative_to(folder) for place in places)
