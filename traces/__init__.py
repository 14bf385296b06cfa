"""Traces: in memory, on disk (ITF), rendered, replayed."""

from __future__ import annotations

from .. import moved  # noqa: F401 - keeps old import paths working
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
from .conformance import check_adapter
from .log_map import LogMap
from .replay import ReplayResult, replay
from .trace import Outcome, Setting, Trace, TraceError, TraceMeta, TrapStep

__all__ = [
    "IGNORE",
    "Adapter",
    "Control",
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
