"""Omissions: the things that a result does not cover, as data."""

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
