"""Traces: in memory, on disk (ITF), rendered, replayed."""

from __future__ import annotations

import importlib
import sys
from types import ModuleType
from typing import TYPE_CHECKING, Any

from .. import moved  # noqa: F401 - keeps old import paths working
from ..language.values.labels import Label
from .adapter import (
    IGNORE,
    Adapter,
    Control,
    Named,
    NondeterministicStep,
    Session,
    StepRefused,
    any_of,
)
from .log_map import LogMap
from .trace import Outcome, Setting, Trace, TraceError, TraceMeta, TrapStep

if TYPE_CHECKING:
    from .conformance import check_adapter
    from .replay import ReplayResult, replay

_LATER = {"check_adapter": ".conformance", "ReplayResult": ".replay", "replay": ".replay"}


class _Package(ModuleType):
    """Imports the replay, and asyncio with it, when it is first asked for."""

    def __getattr__(self, name: str) -> Any:
        if name not in _LATER:
            raise AttributeError(f"module {__name__!r} has no attribute {name!r}")
        return getattr(importlib.import_module(_LATER[name], __name__), name)

    def __setattr__(self, name: str, value: Any) -> None:
        # Importing the module `replay` must not hide the function.
        if not (name in _LATER and isinstance(value, ModuleType)):
            super().__setattr__(name, value)


sys.modules[__name__].__class__ = _Package

__all__ = [
    "IGNORE",
    "Adapter",
    "Control",
    "Label",
    "LogMap",
    "Named",
    "NondeterministicStep",
    "Outcome",
    "ReplayResult",
    "Session",
    "Setting",
    "StepRefused",
    "Trace",
    "TraceError",
    "TraceMeta",
    "TrapStep",
    "any_of",
    "check_adapter",
    "replay",
]
