"""Prepares a counterexample for display: changes, property values and replays per step."""

from __future__ import annotations

import builtins
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace

from quorate.harness.judgement import ReplayVerdict, has_mistake
from quorate.harness.replay import IMPLEMENTATION, PARTED, ReplayResult
from quorate.language.instance import Instance
from quorate.language.values.core import FrozenBag, Node, Value
from quorate.language.values.frozen_dicts import OrderedItems
from quorate.language.values.labels import Label
from quorate.language.values.tla import TlaRecord, TlaValue
from quorate.support.omissions import limits_among
from quorate.traces.claims.explanation import EXPLAINED, Explanation, explain, explain_violation
from quorate.traces.claims.properties import PropertyOnTrace, property_values
from quorate.traces.differences import FieldDiff
from quorate.traces.display.contrasts import marked_first
from quorate.traces.display.printing import alias_lines
from quorate.traces.display.statements import statement_lines
from quorate.traces.formatting import move_text, place_text, show, sorted_values, step_text
from quorate.traces.partial_states import Named
from quorate.traces.participants.actors import ANY_STEP
from quorate.traces.participants.events import (
    SYSTEM,
    DiagramEvent,
    copies_sent_in,
    events_of,
    lanes,
    message_text,
)
from quorate.traces.state_edits import edits
from quorate.traces.trace import OF_RUNS, Outcome, Trace, TraceMeta

TRUE = "+"
FALSE = "-"
NONE = "."
"""Characters that encode a property's value in a row."""
_OF_THE_END = ("always_possible", "deadlock", "bounds", "assertion", *OF_RUNS)


@dataclass(frozen=True)
class ReplayLane:
    """A replay on an implementation, which matched the spec for `agreed` steps.

    `parts` is the step at which it diverged. `differences` has the spec's values on the left and
    the code's on the right. `reading` interprets the outcome: diverging from a flawed design is
    correct. `allowed` is as in `ReplayResult`. With `has_mistake`, the code did what a flaw does.
    """

    title: str
    outcome: Outcome
    agreed: int
    parts: int | None
    reason: str
    differences: tuple[FieldDiff, ...]
    notes: tuple[str, ...]
    reading: ReplayVerdict | None = None
    allowed: bool = False
    has_mistake: bool = False
    statements: tuple[str, ...] = ()
    """The lines of the table of statements."""

    def mark(self, number: int) -> str:
        """The status of a step in this replay: `same`, `parts`, or `none` if it was not reached."""
        if number == self.parts:
            return "parts"
        return "same" if number <= self.agreed else "none"


@dataclass(frozen=True)
class EditedCell(FieldDiff):
    """A cell of which only some `parts` change. Readers get those, and the stepper the whole."""

    parts: tuple[FieldDiff, ...] = ()


@dataclass(frozen=True)
class TraceRow:
    """A row: the state of that number, and the step that leads there; the first has no event.

    `changes` are by variable and, in a map, by key; those of the first state have no left side.
    `truth` has a character for each property of the counterexample. `sent` is the step that sent
    the message which is received or lost here, where a state shows it. `move` tells the course of
    a process's step, or the line of a module's action. `message` labels its arrow.
    `why` explains each claim that is false here. `alias` has the fields of an `ALIAS` that change.
    """

    number: int
    text: str
    event: DiagramEvent | None
    changes: tuple[FieldDiff, ...]
    truth: str
    sent: int | None = None
    move: str = ""
    message: str = ""
    why: tuple[Explanation, ...] = ()
    alias: tuple[str, ...] = ()


@dataclass(frozen=True)
class CounterexampleView:
    """A trace to step through. `processes` are the lanes of its diagram, `trapped` says why there
    is no next state, where that is what it shows, and `implementation` is what `lanes` are of.
    A lasso has `loop`, as its trace does, and the `reasons` why it refutes the claim.
    `command` has found the trace, and `replay` repeats it on the code. If the code could not be
    compared with it, there are no `lanes`, and `not_compared` says why.
    """

    property: str
    kind: str
    claim: str
    flaws: tuple[str, ...]
    command: str
    processes: tuple[str, ...]
    nodes: tuple[str, ...]
    properties: tuple[PropertyOnTrace, ...]
    steps: tuple[TraceRow, ...]
    lanes: tuple[ReplayLane, ...]
    trapped: str = ""
    implementation: str = ""
    loop: int | None = None
    reasons: tuple[str, ...] = ()
    replay: str = ""
    not_compared: str = ""
    recorded_failure: str = ""
    """The way in which code has failed on it, if a test of code has saved the trace."""

    @builtins.property
    def ending(self) -> str:
        """The failure at its end, if neither the claims in that state nor a lane show it."""
        if self.recorded_failure and not self.lanes:
            return self.recorded_failure
        return self.claim if self.kind in _OF_THE_END else ""

    @builtins.property
    def why(self) -> Explanation | None:
        """The values that make its claim false at the end."""
        return next(
            (reason for reason in self.steps[-1].why if reason.claim == self.property), None
        )


def counterexample(
    trace: Trace,
    instance: Instance,
    replays: Mapping[str, ReplayResult],
    readings: Mapping[str, ReplayVerdict] | None = None,
) -> CounterexampleView:
    """Prepare a trace for display. `replays` and `readings` are keyed by lane title.

    The rows say why a claim is false in the `instance`.
    """
    labels = list(trace.labels)
    if trace.meta.trap is not None:
        labels.append(trace.meta.trap.label)
    sent = copies_sent_in(trace, labels)
    found = events_of(trace)
    properties = property_values(trace, instance.evaluator(), instance.ir, instance.universe)
    nodes = dict.fromkeys(node for at in range(len(trace)) for node in _nodes(trace.shown(at)))
    rows = _steps(trace, labels, found, sent, properties)
    return CounterexampleView(
        property=trace.meta.property,
        kind=trace.meta.property_kind,
        claim=trace.claim,
        flaws=trace.meta.flaws,
        command=trace.meta.command,
        processes=tuple(lanes(found)) or (trace.meta.roles.get(ANY_STEP, SYSTEM),),
        nodes=tuple(nodes),
        properties=properties,
        steps=tuple(_explained(rows, trace, properties, instance)),
        lanes=tuple(
            replay_lane(name, replay, (readings or {}).get(name))
            for name, replay in replays.items()
        ),
        trapped="" if trace.meta.trap is None else trace.meta.trap.trap.message,
        loop=trace.loop,
        reasons=tuple(trace.meta.note.splitlines()) if trace.is_lasso else (),
        recorded_failure=_recorded_failure(trace.meta),
    )


def _recorded_failure(meta: TraceMeta) -> str:
    if not (meta.engine == "conform" and meta.note):
        return ""
    if meta.forbidden is None:
        return f"the code differed here: {meta.note}"
    step = step_text(meta.forbidden)
    return f"the code differed next, in {step}, which the design forbids: {meta.note}"


def run_of_nodes(trace: Trace, hosts: Sequence[str], why: Explanation | None) -> CounterexampleView:
    """Prepare a run of free nodes for display. Its steps are not those of a spec."""
    found = events_of(trace)
    rows = list(_steps(trace, trace.labels, found, [None] * len(found), ()))
    if why is not None:
        rows[-1] = replace(rows[-1], why=(_only_text(why),))
    return CounterexampleView(
        property=trace.meta.property,
        kind=trace.meta.property_kind,
        claim=trace.claim or trace.meta.note,
        flaws=trace.meta.flaws,
        command=trace.meta.command,
        processes=tuple(hosts),
        nodes=tuple(hosts),
        properties=(),
        steps=tuple(rows),
        lanes=(),
    )


def _steps(
    trace: Trace,
    labels: Sequence[Label],
    found: Sequence[DiagramEvent],
    sent: Sequence[int | None],
    properties: Sequence[PropertyOnTrace],
) -> Iterator[TraceRow]:
    yield TraceRow(0, "", None, tuple(_first(trace.shown(0))), _truth(properties, 0))
    for number, (label, event) in enumerate(zip(labels, found, strict=True), start=1):
        changes: tuple[FieldDiff, ...] = ()
        truth = ""
        if number < len(trace):
            changes = tuple(changes_of(trace.shown(number - 1), trace.shown(number)))
            truth = _truth(properties, number)
        told = move_text(move) if (move := trace.move(number)) else place_text(label)
        message = message_text(label, event) if event.source else ""
        text = step_text(label)
        yield TraceRow(
            number=number,
            text=text,
            event=event,
            changes=changes,
            truth=truth,
            sent=sent[number - 1],
            move=told,
            message=message,
        )


def _explained(
    rows: Iterable[TraceRow],
    trace: Trace,
    properties: Sequence[PropertyOnTrace],
    instance: Instance,
) -> Iterator[TraceRow]:
    """The rows with their reasons. The trace's claim, and the changes that break it, are first."""
    last = explain_violation(trace, instance)
    claims = sorted(properties, key=lambda claim: claim.name != trace.meta.property)
    aliases = dict(enumerate(alias_lines(trace, instance)))
    for row in rows:
        at = row.number
        false = (claim for claim in claims if row.truth and claim.values[at] is False)
        found = (
            explain(claim.name, trace, at, instance) for claim in false if claim.kind in EXPLAINED
        )
        changes = tuple(marked_first(row.changes, last)) if at else row.changes
        why = tuple(_only_text(reason) for reason in found if reason)
        yield replace(row, changes=changes, why=why, alias=aliases.get(at, ()))


def _only_text(reason: Explanation) -> Explanation:
    """Drop the values of the spec's classes, which the process that shows a row may not know."""
    return replace(reason, parts=())


def _is_map(value: Value) -> bool:
    return isinstance(value, Mapping) and not isinstance(
        value, FrozenBag | OrderedItems | TlaRecord
    )


def _truth(properties: Sequence[PropertyOnTrace], number: int) -> str:
    """A sign for each property. It is never empty, which stands for a step without a state."""
    words = {True: TRUE, False: FALSE, None: NONE}
    return "".join(words[claim.values[number]] for claim in properties) or NONE


def _cells(state: Named) -> Iterator[tuple[str, Value]]:
    """The parts of a state that a table has a cell for: variables, and each key of a map."""
    for name, value in state.items():
        if _is_map(value):
            for key in sorted_values(value):
                yield f"{name}[{show(key)}]", value[key]
        else:
            yield name, value


def _elements(value: Value) -> tuple[str, ...] | None:
    """The parts of a collection that have no order, each by itself; None for other values."""
    match value:
        case frozenset():
            return tuple(show(item) for item in sorted_values(value))
        case FrozenBag():
            return tuple(f"{value[item]} x {show(item)}" for item in sorted_values(value))
        case Mapping() if _is_map(value) and not isinstance(value, TlaValue):
            return tuple(f"{show(key)}: {show(value[key])}" for key in sorted_values(value))
    return None


def _first(state: Named) -> Iterator[FieldDiff]:
    """The whole state. Where all nodes have the same, their names stand in one pair of brackets."""
    for name, value in state.items():
        held = list(value.values()) if _is_map(value) else []
        of_nodes = len(held) > 1 and all(isinstance(key, Node) for key in value)
        if of_nodes and all(item == held[0] for item in held):
            nodes = " ".join(show(key) for key in sorted_values(value))
            yield _there(f"{name}[{nodes}]", held[0])
        elif _is_map(value) and not value:
            yield _there(name, value)
        else:
            yield from (_there(*cell) for cell in _cells({name: value}))


def _there(name: str, value: Value) -> FieldDiff:
    elements = _elements(value)
    if elements is None:
        return FieldDiff(name, (), (show(value),))
    return FieldDiff(name, (), elements, elements=True)


def changes_of(before: Named, after: Named) -> Iterator[FieldDiff]:
    """The cells of a state that a step changes."""
    old = dict(_cells(before))
    now = dict(_cells(after))
    for name in (name for name in old if name not in now):  # a key that a dict has lost
        yield FieldDiff(name, (show(old[name]),), ())
    for name, value in now.items():
        if name not in old:
            yield _there(name, value)
        elif old[name] != value:
            yield _changed_cell(name, old[name], value)


def _changed_cell(name: str, before: Value, after: Value) -> FieldDiff:
    here = _elements(before)
    there = _elements(after)
    whole = FieldDiff(name, (show(before),), (show(after),))
    if here is None and there is not None:  # The stepper needs the elements for later steps.
        return EditedCell(name, whole.left, there, elements=True, parts=(whole,))
    fields = {name}
    if here is not None and there is not None:
        gone = tuple(item for item in here if item not in there)
        new = tuple(item for item in there if item not in here)
        whole = FieldDiff(name, gone, new, elements=True)
    parts = tuple(edits(before, after, name))
    are_maps = whole.elements and _is_map(before) and _is_map(after)
    if are_maps and not any(part.elements for part in parts):
        fields |= {f"{name}[{show(key)}]" for key in (*before, *after)}
    if all(part.field in fields for part in parts):
        return whole
    return EditedCell(**vars(whole), parts=parts)


def parts_of(change: FieldDiff) -> tuple[FieldDiff, ...]:
    """The changes that a reader is shown for a cell."""
    return change.parts if isinstance(change, EditedCell) else (change,)


def _nodes(state: Named) -> Iterator[str]:
    """The nodes that maps have a value for: the columns of a table of the state."""
    for value in state.values():
        if _is_map(value):
            yield from (show(key) for key in sorted_values(value) if isinstance(key, Node))


def replay_lane(title: str, result: ReplayResult, told: ReplayVerdict | None) -> ReplayLane:
    """The lane of a replay, which `told` interprets."""
    parted = result.on == IMPLEMENTATION and result.outcome in PARTED
    why = result.reason_parts
    limits = {str(limit) for limit in limits_among(result.omissions)}
    return ReplayLane(
        title=title,
        outcome=result.outcome,
        agreed=result.steps if result.on == IMPLEMENTATION else 0,
        parts=result.step if parted else None,
        reason=why.happened if why and result.differences else result.reason,
        differences=result.differences,
        notes=tuple(f"not checked: {note}" if note in limits else note for note in result.notes),
        statements=tuple(statement_lines(result.statements, said=result.reason)),
        reading=told,
        allowed=result.allowed,
        has_mistake=has_mistake(result),
    )
