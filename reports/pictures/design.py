"""The data of the pictures of a design. It is plain text, so that it can be cached."""

from __future__ import annotations

from collections.abc import Container, Iterable, Mapping, Sequence
from dataclasses import dataclass, replace
from typing import NamedTuple

from quorate.checkers.specs.sampling.machines import Cell, StateMachine, cells_of, state_name
from quorate.language.base.kinds import Kind
from quorate.language.semantics import Semantics
from quorate.language.values.core import Node, State, Value
from quorate.language.values.labels import Label, Trap
from quorate.traces.differences import FieldDiff
from quorate.traces.display.contrasts import net_elements
from quorate.traces.formatting import record_fields, record_name, show
from quorate.traces.participants.actors import ANY_STEP
from quorate.traces.participants.events import SYSTEM, DiagramEvent, events_of, lanes, message_text
from quorate.traces.participants.messages import added_records, message_of, sent_by
from quorate.traces.state_edits import edits
from quorate.traces.trace import Trace, declared_in

_LABEL = 34  # letters on an arrow or in a box
_LANES = 5  # up to which nodes without a step are drawn too


@dataclass(frozen=True)
class SequenceRow:
    """A step on the lane `target`: a message from the lane `source`, or else a step of its own.

    `text` labels the arrow or the box, and `whole` is the step in full. `enters` is the new state
    of the lane's state machine, and `changes` describe a step that has no words of its own.
    An arrow `is_inferred` if the step names no message, but needs a record of an earlier step.
    """

    action: str
    text: str
    whole: str
    target: int
    source: int | None = None
    is_timeout: bool = False
    enters: str = ""
    changes: tuple[str, ...] = ()
    is_inferred: bool = False


@dataclass(frozen=True)
class SequencePicture:
    """A typical run. It ends in the `witness`, or else takes the main actions."""

    lanes: tuple[str, ...]
    rows: tuple[SequenceRow, ...]
    witness: str = ""


@dataclass(frozen=True)
class DesignPictures:
    """The pictures of an `instance`, from a search that has seen so many `states`."""

    instance: str
    states: int
    is_complete: bool
    run: SequencePicture | None = None
    machines: tuple[StateMachine, ...] = ()


def sequence_picture(
    trace: Trace, semantics: Semantics, machines: Sequence[StateMachine]
) -> SequencePicture:
    """The diagram of a run, whose property is its witness."""
    senders = declared_in(trace.meta.roles).senders
    declared = [
        _at_named_end(trace, index, event, sent_by(trace, index + 1), senders)
        for index, event in enumerate(events_of(trace))
    ]
    events: list[DiagramEvent] = []
    texts = []
    for label, event in zip(trace.labels, declared, strict=True):
        arrow = None if event.source else _inferred_arrow(trace, semantics, events, event)
        if arrow:
            events.append(arrow[0])
            texts.append(arrow[1])
            continue
        events.append(event)
        texts.append(
            _message_label(label, event) if event.source else _step_label(label, event.target)
        )
    names = _with_idle_nodes(events, trace.states[0])
    counters = [machine for machine in machines if _is_program_counter(machine)]
    entered = _entered_states(trace, events, [own for own in machines if own not in counters])
    rows = (
        SequenceRow(
            action=label.action,
            text=text,
            whole=event.text,
            target=names.index(event.target),
            source=None if event.source is None else names.index(event.source),
            is_timeout=label.kind is Kind.TIMEOUT,
            enters=entered[index],
            changes=_changes(trace, index, machines if entered[index] else counters),
            is_inferred=event.source != declared[index].source,
        )
        for index, (label, event, text) in enumerate(zip(trace.labels, events, texts, strict=True))
    )
    return SequencePicture(tuple(names), tuple(rows), trace.meta.property)


def _with_idle_nodes(events: Sequence[DiagramEvent], state: State) -> list[str]:
    """The lanes of a run and, if there is room, the other nodes of their sets."""
    names = lanes(events)
    maps = (value for value in state if isinstance(value, Mapping))
    nodes = {key for value in maps for key in value if isinstance(key, Node)}
    sets = {node.set_name for node in nodes if show(node) in names}
    idle = (DiagramEvent(show(node), "", Kind.INTERNAL) for node in nodes if node.set_name in sets)
    everybody = lanes([*events, *idle])
    return everybody if len(everybody) <= _LANES else names


def _step_label(label: Label, lane: str) -> str:
    """An action, with the arguments that its lane does not show."""
    values = (value for _, value in label.parameters)
    arguments = ", ".join(text for text in map(show, values) if text != lane.rpartition(" ")[2])
    whole = f"{label.action}({arguments})"
    return whole if arguments and len(whole) <= _LABEL else label.action


def _message_label(label: Label, event: DiagramEvent) -> str:
    """A message, or only its name if it is long. A record of TLA+ has its name in a field."""
    message = message_of(label)
    if message is not None and not record_name(message):
        ends = event.source, event.target
        texts = (state_name(value) for _, value in record_fields(message) if isinstance(value, str))
        if name := next((text for text in texts if text not in ends), ""):
            return name
    whole = message_text(label, event)
    if len(whole) <= _LABEL:
        return whole
    return (message is not None and record_name(message)) or label.action


def _inferred_arrow(
    trace: Trace, semantics: Semantics, earlier: Sequence[DiagramEvent], event: DiagramEvent
) -> tuple[DiagramEvent, str] | None:
    """The event that follows some `earlier` ones as an arrow, with its label.

    It is labelled with the variable if the step may need any of several records in it.
    """
    index = len(earlier)
    needed = _needed_records(trace, semantics, index)
    if needed is None:
        return None
    source = earlier[needed.step].target
    event = _at_named_end(
        trace, index, event, needed.records, declared_in(trace.meta.roles).receivers
    )
    records = [record for record in needed.records if _mentions(record, event.target)]
    if source == event.target and records and _is_only_named(trace, index, source):
        event = replace(event, target=trace.meta.roles.get(ANY_STEP, SYSTEM))
    if source == event.target:
        return None
    arrow = replace(event, source=source)
    texts = {
        _message_label(replace(trace.labels[index], parameters=(("", record),)), arrow)
        for record in records or needed.records
    }
    return arrow, texts.pop() if len(texts) == 1 else trace.variables[needed.variable]


def _at_named_end(
    trace: Trace, index: int, event: DiagramEvent, records: Iterable[Value], fields: Container[str]
) -> DiagramEvent:
    """Move a step whose lane is a guess to the node in one of the `fields` of its records.

    The step must change something of that node, and nothing of the lane that it leaves.
    """
    if event.source or trace.labels[index].action in trace.meta.roles:
        return event
    before, after = (cells_of(trace.variables, state) for state in trace.states[index : index + 2])
    changed = {cell.key for cell in before | after if before.get(cell) != after.get(cell)}
    ends = {
        show(value)
        for record in records
        for name, value in record_fields(record)
        if name in fields and isinstance(value, Node) and show(value) in changed
    }
    if len(ends) != 1 or event.target in changed:
        return event
    return replace(event, target=ends.pop())


def _mentions(record: Value, lane: str) -> bool:
    return any(state_name(value) == lane for _, value in record_fields(record))


class _AddedRecords(NamedTuple):
    """The records that the step of an index has added to the variable of an index."""

    step: int
    variable: int
    records: Sequence[Value]


def _needed_records(trace: Trace, semantics: Semantics, index: int) -> _AddedRecords | None:
    """The records of an earlier step that a step needs without naming them.

    It needs them if it does the same with the variable as the earlier step left it, and not with
    the variable as that one found it.
    """
    label = trace.labels[index]
    before, after = trace.states[index : index + 2]

    def is_alike(variable: int, value: Value) -> bool:
        try:
            steps = semantics.taken(_with_value(before, variable, value), label)
        except TypeError:  # A state of a module may have values that its public form cannot tell.
            return False
        targets = (step.target for step in steps if not isinstance(step.target, Trap))
        return any(_with_value(state, variable, after[variable]) == after for state in targets)

    for earlier in reversed(range(index)):
        found, left = trace.states[earlier : earlier + 2]
        added = list(added_records(trace, earlier + 1))
        for variable in dict.fromkeys(variable for variable, _ in added):
            if is_alike(variable, left[variable]) and not is_alike(variable, found[variable]):
                records = [record for own, record in added if own == variable]
                return _AddedRecords(earlier, variable, records)
    return None


def _is_only_named(trace: Trace, index: int, node: str) -> bool:
    """True if a step has no declared actor, and changes nothing that belongs to its node."""
    if trace.labels[index].action in trace.meta.roles:
        return False
    before, after = (cells_of(trace.variables, state) for state in trace.states[index : index + 2])
    own = [cell for cell in before | after if cell.key == node]
    return bool(own) and all(before.get(cell) == after.get(cell) for cell in own)


def _with_value(state: State, variable: int, value: Value) -> State:
    return (*state[:variable], value, *state[variable + 1 :])


def _is_program_counter(machine: StateMachine) -> bool:
    """True if its states only repeat the names of the steps."""
    return any(source in actions for (source, _), actions in machine.transitions.items())


def _is_of_lane(cell: Cell, lane: str, keys: Container[str]) -> bool:
    """True for a lane's own entry. A value without a key belongs to a lane that has no entries."""
    names = lane, lane.strip('"'), lane.rpartition(" ")[2]
    return cell.key in names if cell.key else not any(name in keys for name in names)


def _entered_states(
    trace: Trace, events: Sequence[DiagramEvent], machines: Sequence[StateMachine]
) -> list[str]:
    """The state that each step enters, if any. A lane shows the first machine that moves on it."""
    states = [cells_of(trace.variables, state) for state in trace.states]
    entered = [""] * len(events)
    shown: dict[str, StateMachine] = {}
    keys = {cell.key for state in states for cell in state}
    for machine in machines:
        for index, event in enumerate(events):
            before, after = states[index : index + 2]
            cells = (cell for cell in machine.cells if cell in after)
            moved = [cell for cell in cells if cell not in before or before[cell] != after[cell]]
            own = [cell for cell in moved if _is_of_lane(cell, event.target, keys)]
            if len(own) == 1 and shown.setdefault(event.target, machine) is machine:
                entered[index] = state_name(after[own[0]])
    return entered


def _changes(trace: Trace, index: int, machines: Sequence[StateMachine]) -> tuple[str, ...]:
    """The short new values of a step, then the others that it changes, but for some machines."""
    drawn = {machine.cells[0].variable for machine in machines if not machine.cells[0].field}
    before = trace.shown(index)
    after = trace.shown(index + 1)
    told = []
    others = []
    for name in trace.variables:
        if name in drawn or before[name] == after[name]:
            continue
        if text := _short_change(list(edits(before[name], after[name], name))):
            told.append(f"`{text}`")
        else:
            others.append(f"`{name}`")
    return (*told, f"changes {', '.join(others)}") if others else tuple(told)


def _short_change(changes: Sequence[FieldDiff]) -> str:
    """The text of a single, short change of a value or a collection; empty for others."""
    match changes:
        case [change] if change.elements:
            lost, gained = net_elements(change)
            words = [f"loses {item}" for item in lost] + [f"gains {item}" for item in gained]
            text = f"{change.field} {', '.join(words)}"
        case [change] if len(change.right) == 1:
            text = f"{change.field} = {change.right[0]}"
        case _:
            return ""
    return text if len(text) <= _LABEL else ""
