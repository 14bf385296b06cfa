"""Words that all engines share: kinds of steps, properties and failures; sorts; places."""

from __future__ import annotations

import dataclasses
from collections.abc import Mapping
from dataclasses import dataclass
from enum import Enum

ASSERTIONS = "assertions"
"""The name under which results and manifests list the assertions of a spec's steps."""


class Verbatim(str):
    """The value of a parameter in the syntax of its spec, which is shown as it is."""


@dataclass(frozen=True)
class SourceSpan:
    """A piece of a source file. Lines and columns count from 1; `end_column` is past it."""

    file: str
    line: int
    column: int
    end_line: int
    end_column: int

    @property
    def is_empty(self) -> bool:
        """True for the place of code that nobody has written, such as a process's bookkeeping."""
        return (self.line, self.column) == (self.end_line, self.end_column)

    def cut_from(self, lines: list[str]) -> list[str]:
        """Its text, line by line, as far as the lines of its file reach."""
        piece = lines[self.line - 1 : self.end_line]
        if piece:
            piece[-1] = piece[-1][: self.end_column - 1]
            piece[0] = piece[0][self.column - 1 :]
        return piece


class Kind(Enum):
    """The kinds of steps, shared by specs, replays, logs and diagrams."""

    INTERNAL = "internal"
    REQUEST = "request"
    DELIVER = "deliver"
    DROP = "drop"
    DUPLICATE = "duplicate"
    TIMEOUT = "timeout"
    CRASH = "crash"
    RESTART = "restart"
    PARTITION = "partition"
    HEAL = "heal"

    @property
    def is_fault(self) -> bool:
        """True for a crash, a loss, a duplication or a partition."""
        return self in (Kind.CRASH, Kind.DROP, Kind.DUPLICATE, Kind.PARTITION)


def with_a_crash(kinds: Mapping[str, Kind]) -> dict[str, Kind]:
    """The kinds of some actions. Without a crash, a restart is the step that loses the memory."""
    if Kind.CRASH in kinds.values():
        return dict(kinds)
    return {name: Kind.CRASH if kind is Kind.RESTART else kind for name, kind in kinds.items()}


class Durability(Enum):
    """The fate of a variable in a crash. Plain variables belong to no process."""

    PLAIN = "plain"
    DURABLE = "durable"
    VOLATILE = "volatile"


class PropertyKind(Enum):
    """The temporal meaning of a predicate.

    ALWAYS: in every reachable state. SOMETIMES: in some reachable state (a witness). STEP: on every
    step (`Var.after` tells the states apart). SOMETIMES_STEP: on some step. ALWAYS_POSSIBLE: from
    every reachable state a state in which it holds can be reached by the actions in `by` alone.
    The rest are about every fair run: `<>P`, `[]<>P`, `<>[]P`, `when ~> P`, and any other
    formula of temporal logic (TEMPORAL), which a finite run may refute too.
    """

    ALWAYS = "always"
    SOMETIMES = "sometimes"
    STEP = "step"
    SOMETIMES_STEP = "sometimes_step"
    ALWAYS_POSSIBLE = "always_possible"
    EVENTUALLY = "eventually"
    ALWAYS_EVENTUALLY = "always_eventually"
    EVENTUALLY_ALWAYS = "eventually_always"
    LEADS_TO = "leads_to"
    TEMPORAL = "temporal"

    @property
    def of_runs(self) -> bool:
        """True for a claim of progress, whose counterexample is a lasso."""
        return self in (
            PropertyKind.EVENTUALLY,
            PropertyKind.ALWAYS_EVENTUALLY,
            PropertyKind.EVENTUALLY_ALWAYS,
            PropertyKind.LEADS_TO,
            PropertyKind.TEMPORAL,
        )

    @property
    def of_steps(self) -> bool:
        """True if the predicate takes the two states of a step."""
        return self in (PropertyKind.STEP, PropertyKind.SOMETIMES_STEP)


class TrapKind(Enum):
    """The cause of a run-time failure. A trap ends the run with a trace."""

    BOUND = "bound"  # a value outside its declared bound
    INDEX = "index"  # a sequence index that is not there
    EMPTY = "empty"  # the minimum or maximum of nothing
    NARROW = "narrow"  # None, or another variant, where a value was needed
    DIVISION = "division"  # division by zero
    ASSERT = "assert"  # an `assert` that fails, or a `raise`: a violation, not an error
    LIMIT = "limit"  # a `while` that exceeds its limit
    MISSING = "missing"  # remove of an element that is not there, pop from an empty sequence


@dataclass(frozen=True)
class NodeSort:
    """A set of nodes, fixed for an instance. `ordered` ones may be compared, and not permuted."""

    name: str
    size: int
    ordered: bool = False
    # Node sets with members of one class share a sort. These are their names and sizes, in order.
    groups: tuple[tuple[str, int], ...] = dataclasses.field(default=(), compare=False, repr=False)
