"""Traces: in memory, on disk (ITF), judged on their spec, displayed, and exchanged with others."""

import sys

from quorate.language.values.labels import Label
from quorate.support.compatibility import moved

from .trace import Outcome, Setting, Trace, TraceError, TraceMeta, TrapStep

__all__ = ["Label", "Outcome", "Setting", "Trace", "TraceError", "TraceMeta", "TrapStep"]

moved.add_old_names(sys.modules[__name__])
