"""Omissions: the things that a result does not cover, as data.

An `Omission` is made where it is known, and is either a doubt or something that was not checked.
Its kind has one record in `records/`. The record's cause decides how `lists.py` words it, and its
class decides the status (`support/results.py`). Accepted doubts are applied after the cache of
verdicts, so a new acceptance costs no new search.

Another sentence for the same meaning and remedy is a `Variant`, and no new kind. Results name only
the kind, so code that copies or groups omissions goes by their `variant`.
"""

from ..limits import Cause
from .classes import OmissionClass
from .kinds import INTERRUPTION, OmissionKind, Variant
from .lists import (
    as_limits,
    collected,
    doubt_lines,
    gravest_first,
    limit_lines,
    limits_among,
    merged,
    omission_keys,
    omit,
    sentences,
    within,
)
from .omission import BaseKind, Omission
from .places import CodeLine, SourceLine

__all__ = [
    "INTERRUPTION",
    "BaseKind",
    "Cause",
    "CodeLine",
    "Omission",
    "OmissionClass",
    "OmissionKind",
    "SourceLine",
    "Variant",
    "as_limits",
    "collected",
    "doubt_lines",
    "gravest_first",
    "limit_lines",
    "limits_among",
    "merged",
    "omission_keys",
    "omit",
    "sentences",
    "within",
]
