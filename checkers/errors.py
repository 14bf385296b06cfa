"""Errors of the checkers: a bad spec, or our bug."""

from __future__ import annotations

from ..language.base.diagnostics import SpecErrors
from ..support.errors import UsageError


class SpecProblem(Exception):
    """The spec makes a false claim, such as a symmetry that does not hold."""


class AsymmetricSpec(SpecProblem, SpecErrors):
    """Symmetry was asked for, and the spec depends on the order of interchangeable nodes."""


class CheckpointOfOtherCode(UsageError):
    """A checkpoint belongs to the same spec and options, but to other compiled code."""


class InternalDisagreement(RuntimeError):
    """Two engines gave different answers: one of them is wrong. Always our bug."""
