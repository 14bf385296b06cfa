"""Carries out the `lazy import` statements of Python 3.15 for code that looks at a module."""

import contextlib
import types
from typing import Any

_PLACEHOLDER = getattr(types, "LazyImportType", None)


def resolve_lazy_imports(scope: dict[str, Any]) -> None:
    """Replace the placeholders among the globals of a module by what they import."""
    if _PLACEHOLDER is not None:
        for name in [name for name, value in [*scope.items()] if type(value) is _PLACEHOLDER]:
            with contextlib.suppress(Exception):  # It fails again where the code uses the name.
                eval(name, scope)
