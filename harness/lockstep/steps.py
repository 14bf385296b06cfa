"""The steps that stages and replays propose to the runner."""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Collection, Mapping, Sequence
from dataclasses import dataclass
from typing import NamedTuple

from quorate.language.ir.nodes import Kind, SpecIR
from quorate.language.values.core import State
from quorate.language.values.labels import Label
from quorate.traces.differences import FieldDiff
from quorate.traces.partial_states import Named
from quorate.traces.trace import Trace

from .stops import ReplayStopped

UNAIMED = Kind.DELIVER, Kind.TIMEOUT
"""Kinds of step that may trigger another step of the same kind, because several actions share one
timer or message. All other steps must happen exactly as labelled.
"""
BY_ENVIRONMENT = Kind.CRASH, Kind.RESTART, Kind.DROP, Kind.DUPLICATE, Kind.PARTITION, Kind.HEAL
"""Kinds of step that an implementation cannot refuse."""


def is_passive(ir: SpecIR) -> bool:
    """Return True if a spec has no step that the code could take by itself."""
    return all(action.kind in (Kind.REQUEST, *BY_ENVIRONMENT) for action in ir.actions)


class AllowedStep(NamedTuple):
    """A step of the spec, after which the states must agree.

    With the state `torn_from`, which is `before`, crashes between its effects are tried too. If it
    `is_passed`, background work follows it, so the code may be further and is not compared.
    """

    label: Label
    before: Named
    after: Named
    torn_from: State | None = None
    is_passed: bool = False

    @classmethod
    def of(cls, trace: Trace, number: int, background: Collection[str] = ()) -> AllowedStep:
        """The step of a trace that leads to the state with a number."""
        is_passed = any(label.action in background for label in trace.labels[number : number + 1])
        before, after = map(trace.named, (number - 1, number))
        return cls(trace.labels[number - 1], before, after, is_passed=is_passed)


class SectionEnd(NamedTuple):
    """The code's state within a step, and the lines at which its tasks and threads wait."""

    shown: Named
    waiting: tuple[str, ...] = ()


class ChosenStep(NamedTuple):
    """A step for which the code is `asked`, and which it may end in any of the states `ends`.

    `chosen` gets the code's state and result. It returns the step that fits them or comes nearest,
    and the differences of the result.
    """

    asked: AllowedStep
    ends: Sequence[Named]
    chosen: Callable[[Named, object], tuple[AllowedStep, tuple[FieldDiff, ...]]]


class ForbiddenStep(NamedTuple):
    """A step that must change nothing, which `refusals` counts, or lead to an allowed state."""

    label: Label
    before: Named
    is_allowed: Callable[[Named], bool]
    refusals: Counter[str]


class KeyedStep(NamedTuple):
    """A step of one key. `before` has the states of all keys, and `judge` gets their new ones.

    A fault also strikes the other keys. `struck` has the states in which it leaves them.
    """

    key: int
    label: Label
    before: Sequence[Named]
    after: Named
    judge: Callable[[Sequence[Named], object], None]
    struck: Mapping[int, Named]


class UncomparedStep(NamedTuple):
    """A step after which its proposer reads the state, and has it judged."""

    label: Label
    before: Named
    after: Named
    is_forbidden: bool = False


Step = AllowedStep | ChosenStep | ForbiddenStep | KeyedStep | UncomparedStep


@dataclass
class TriedStep:
    """A step whose `failure` goes to its proposer, and does not end the run."""

    step: Step
    failure: ReplayStopped | None = None


class Firing(NamedTuple):
    """The virtual time after a timer has fired, and the `deadlines` of those that are pending.

    `raised` describes each exception that nobody has handled, with True if the code is to blame.
    A program cannot list its timers. Its one deadline `is_guessed`, and none means a long wait.
    If that `is_cut_short`, a slower timer may still be pending.
    """

    now: float = 0.0
    deadlines: Sequence[float] = ()
    raised: Sequence[tuple[str, bool]] = ()
    is_guessed: bool = False
    is_cut_short: bool = False


class BreakOff:
    """Ends a run without a look at the work that is still pending."""


ProposedStep = Step | TriedStep | BreakOff
