"""Refuses an option of an adapter that is misspelt, and so would silently leave tests out."""

from __future__ import annotations

import inspect
import re
from contextlib import suppress
from functools import cache

from quorate.support.errors import UsageError
from quorate.support.suggestions import suggestion

OPTIONS = (
    "automatic",
    "cancellable",
    "concurrent",
    "lost_answers",
    "max_latency",
    "message_variables",
    "plays",
    "power_loss",
    "refusals",
    "shared_steps",
    "threaded",
    "trusted",
    "zeros",
)
_NEAR = 0.8  # a slip of one letter in five


@cache
def require_known_options(adapter: type) -> None:
    """Raise UsageError for a value of the class that nobody reads, and is named like an option."""
    for owner in adapter.__mro__:
        for name, value in vars(owner).items():
            is_value = not (name.startswith("_") or callable(value) or hasattr(value, "__get__"))
            if not is_value or name in OPTIONS:
                continue
            hint = suggestion(name.lower(), OPTIONS, cutoff=_NEAR)
            if hint and not _is_read(name, adapter):
                raise UsageError(f"{owner.__name__} has the unknown option `{name}`; {hint}")


def _is_read(name: str, adapter: type) -> bool:
    """True if a module of the adapter's classes may use the attribute for its own ends."""
    for module in filter(None, map(inspect.getmodule, adapter.__mro__)):
        with suppress(OSError, TypeError):  # It has no source.
            if re.search(rf"[.'\"]{name}\b", inspect.getsource(module)):
                return True
    return False
