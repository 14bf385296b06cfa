"""The steps of a schedule, without times or randomness.

Replaying a run's steps gives the same states, without the seed. A subsequence of the steps is a run
too, so failures can be shrunk.
"""

from __future__ import annotations

from collections.abc import Hashable, Mapping
from dataclasses import fields, is_dataclass
from enum import Enum
from typing import Any, NamedTuple, TypeAlias

from quorate.language.values.labels import Label


class CrashPoint(NamedTuple):
    """A crash within a step, after `effects` effects; `kept` unforced writes survive."""

    effects: int
    kept: int = 0

    def __str__(self) -> str:
        return f", crashes after {self.effects} effects{_kept(self.kept)}"


class DeliveryStep(NamedTuple):
    """A message arrives. `again`: a copy of it stays on its way."""

    sender: str
    to: str
    message: Any
    again: bool = False
    cut: CrashPoint | None = None
    answer: Label | None = None
    """The spec's step that determines the application's answer to the core."""
    foreign: bool = False
    """True if the sender is the site of that name in another cluster."""

    def __str__(self) -> str:
        copy = ", a copy stays on its way" if self.again else ""
        sender = f"{self.sender} of another cluster" if self.foreign else self.sender
        what = f"{sender} -> {self.to}  {text(self.message)}{copy}"
        return what + _ending(self)


class TimeoutStep(NamedTuple):
    """A timer of a site runs out."""

    site: str
    timer: Hashable
    cut: CrashPoint | None = None
    answer: Label | None = None

    def __str__(self) -> str:
        return f"{self.site} times out  {text(self.timer)}{_ending(self)}"


class RequestStep(NamedTuple):
    """A client or operator requests a step of the spec."""

    label: Label
    cut: CrashPoint | None = None
    answer: Label | None = None

    def __str__(self) -> str:
        return f"{text(self.label)}{_ending(self)}"


class CrashStep(NamedTuple):
    """A site crashes. Only the first `kept` of its unforced writes survive."""

    site: str
    kept: int = 0

    def __str__(self) -> str:
        return f"{self.site} crashes{_kept(self.kept)}"


class RestartStep(NamedTuple):
    """A site starts again from its log, or with an `empty` one."""

    site: str
    cut: CrashPoint | None = None
    answer: Label | None = None
    empty: bool = False

    def __str__(self) -> str:
        folder = " with an empty folder" if self.empty else ""
        return f"{self.site} restarts{folder}{_ending(self)}"


class ClockStep(NamedTuple):
    """A site reads the time `shows` on its clock."""

    site: str
    shows: int
    cut: CrashPoint | None = None
    answer: Label | None = None

    def __str__(self) -> str:
        return f"{self.site} reads {self.shows} on its clock{_ending(self)}"


EventStep: TypeAlias = DeliveryStep | TimeoutStep | RequestStep | RestartStep | ClockStep
Step: TypeAlias = EventStep | CrashStep

WORDS: dict[type, str] = {
    DeliveryStep: "messages delivered",
    TimeoutStep: "time-outs",
    RequestStep: "requests",
    CrashStep: "crashes",
    RestartStep: "restarts",
    ClockStep: "looks at a clock",
}
"""The label of each step class in `SimulationResult.happened`."""


def text(value: Any) -> str:
    """A value of a core as text that does not depend on the order of sets."""
    match value:
        case Label(action, _, parameters):
            return f"{action}({', '.join(text(value) for _, value in parameters)})"
        case Enum():
            return value.name
        case frozenset() | set():
            return "{" + ", ".join(sorted(map(text, value))) + "}"
        case tuple() | list():
            return "[" + ", ".join(map(text, value)) + "]"
        case Mapping():
            return "{" + ", ".join(sorted(f"{text(k)}: {text(v)}" for k, v in value.items())) + "}"
        case _ if is_dataclass(value) and not isinstance(value, type):
            said = (f"{field.name}={text(getattr(value, field.name))}" for field in fields(value))
            return f"{type(value).__name__}({', '.join(said)})"
    return repr(value)


def _ending(step: EventStep) -> str:
    answered = f", answered as in {text(step.answer)}" if step.answer else ""
    return answered + (str(step.cut) if step.cut else "")


def _kept(kept: int) -> str:
    return f", {kept} unforced writes are kept" if kept else ""
