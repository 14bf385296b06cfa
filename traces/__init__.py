"""Traces: in memory, on disk (ITF), judged on their spec, displayed, and exchanged with others."""

from quorate.language.values.labels import Label

from .trace import Outcome, Setting, Trace, TraceError, TraceMeta, TrapStep

__all__ = ["Label", "Outcome", "Setting", "Trace", "TraceError", "TraceMeta", "TrapStep"]
