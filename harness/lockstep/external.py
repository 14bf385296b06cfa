"""Adapters outside Python, whose values can only be read with the help of the spec."""

from __future__ import annotations

from abc import ABC, abstractmethod
from collections.abc import Mapping
from contextlib import AbstractContextManager
from typing import Protocol

from quorate.language.ir.nodes import SpecIR
from quorate.language.semantics import Semantics
from quorate.language.values.core import Value
from quorate.support.omissions.interfaces import Interface
from quorate.traces.trace import Setting

from ..adapter import AnyAdapter, Control, LayeredAdapter, Session, has_own_clock


class ExternalAdapter(ABC):
    """An adapter that keeps its own time limits. A UsageError from it ends the whole test."""

    control = Control.PROCESS_NETWORK

    @property
    @abstractmethod
    def has_clock(self) -> bool:
        """True if its timers fire only when Quorate lets time pass."""

    @abstractmethod
    def require_actions(self, ir: SpecIR) -> None:
        """Raise UsageError if its options name an action that does not fit a spec."""

    @abstractmethod
    def start(
        self,
        parameters: Mapping[str, Setting],
        flaws: tuple[str, ...],
        semantics: Semantics | None = None,
        seconds: float | None = None,
    ) -> Session:
        """Start a session for a spec. Each of its steps may take `seconds`."""

    @abstractmethod
    def recording_paths(self) -> AbstractContextManager[None]:
        """A block in which each session has the `path` of its last step, if that can be seen."""

    @abstractmethod
    def longest_call(self, seconds: float) -> float:
        """The time within which each call of such a session returns or raises."""


class HasPath(Protocol):
    """The session of such an adapter."""

    @property
    def path(self) -> int:
        """A number that is the same for steps which take the same path through the code."""


def interface_of(adapter: object) -> Interface:
    """The way in which some code is attached."""
    if isinstance(adapter, ExternalAdapter):
        return Interface.PROGRAM
    return Interface.SYSTEM if isinstance(adapter, LayeredAdapter) else Interface.SESSION


def can_pass_time(adapter: AnyAdapter) -> bool:
    """True if the timers of an adapter's code are under Quorate's control."""
    return adapter.control is Control.SCHEDULED or has_own_clock(adapter)


def semantics_for(adapter: object, semantics: Semantics) -> Semantics | None:
    """The semantics if an adapter needs them, for a caller that only compares states."""
    return semantics if isinstance(adapter, ExternalAdapter | LayeredAdapter) else None


class ExternalResult(ABC):
    """The result of a step. It has no declared type, so it is compared without being decoded."""

    @abstractmethod
    def stands_for(self, value: Value) -> bool:
        """True if this is a way to write a value of the spec."""
