"""Turns a failed run of free nodes into a trace that any display can draw."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Iterator, Mapping, Sequence

from quorate.checkers.code.nodes.results import NodeFailure
from quorate.harness.nodes.events import EventKind, NodeEvent, RecordedEvent
from quorate.language.base.kinds import Kind
from quorate.language.values.core import Node, Value
from quorate.language.values.labels import Label
from quorate.support.errors import abridged
from quorate.support.plurals import counted
from quorate.traces.claims.explanation import Explanation, MarkedValue
from quorate.traces.formatting import show, show_briefly
from quorate.traces.partial_states import Named
from quorate.traces.participants.events import OPAQUE
from quorate.traces.trace import Trace, TraceMeta

_LONGEST = 160  # characters of a message or a value
_QUOTED_WORD = re.compile(r"""(["'])([A-Za-z_]\w*)\1""")
_UNREPORTED = "?"


def drawn(failure: NodeFailure, read: Sequence[Named], meta: TraceMeta) -> Trace:
    """The run with the reported variables, and the derived ones that its claim has `read`.

    The first state is that after all nodes have started. Time-outs without effect get no step.
    """
    wanted = {name for recorded in failure.history for name in recorded.reaction.state or ()}
    wanted.update(*read)
    known = dict.fromkeys(name for state in reversed(failure.states) for name in state)
    variables = tuple(name for name in known if name in wanted)
    states: list[tuple[Value, ...]] = [(_UNREPORTED,) * len(variables)]
    labels: list[Label] = []
    idle = Counter[str]()
    for recorded, named in zip(failure.history, failure.states, strict=True):
        event = recorded.event
        state = tuple(named.get(name, _UNREPORTED) for name in variables)
        effects = list(_effects(recorded))
        is_idle = state == states[-1] and not (effects or recorded.reaction.sent)
        if event.kind is EventKind.START and not (labels or effects):
            states[0] = state
        elif event.kind is EventKind.TIMEOUT and is_idle:
            idle[event.node] += 1
        else:
            for label in (_label(event, idle.pop(event.node, 0)), *effects):
                labels.append(label)
                states.append(state)
    return Trace(variables, tuple(states), tuple(labels), meta)


def _label(event: NodeEvent, idle: int) -> Label:
    node = event.node
    match event.kind:
        case EventKind.DELIVER:
            parameters = ("sender", event.peer), ("receiver", node), (OPAQUE, _text(event.message))
            return Label("receive", Kind.DELIVER, parameters)
        case EventKind.TIMEOUT:
            earlier = counted(idle, "time-out")
            timer = f"{event.timer}, after {earlier} without effect" if idle else event.timer
            return _at(node, "timeout", Kind.TIMEOUT, timer)
        case EventKind.REQUEST:
            assert event.request is not None
            words = [f"#{event.request.id}", *map(_text, event.request.arguments.values())]
            return _at(node, event.request.action, Kind.REQUEST, ", ".join(words))
        case EventKind.DISCONNECT:
            return _at(node, "disconnect", Kind.INTERNAL, f"from {event.peer}")
        case EventKind.DONE:
            return _at(node, "done", Kind.INTERNAL, f"work {event.work}")
        case EventKind.CRASH:
            return _at(node, "crash", Kind.CRASH)
        case EventKind.START:
            return _at(node, "start", Kind.RESTART)


def _effects(recorded: RecordedEvent) -> Iterator[Label]:
    """An event's failed write, its answers, the work that it begins, and its panic or crash."""
    event, reaction, _ = recorded
    if 0 < event.failing_write <= reaction.writes:
        yield _at(event.node, "fail", Kind.INTERNAL, f"write or sync {event.failing_write}")
    for answer in reaction.answers:
        value = "refused" if answer.is_refusal else _text(answer.value)
        yield _at(event.node, "answer", Kind.INTERNAL, f"#{answer.id}, {value}")
    for work in reaction.work if event.cut is None else ():
        yield _at(event.node, "begin", Kind.INTERNAL, f"work {work}")
    if reaction.panic:
        yield _at(event.node, "panic", Kind.CRASH)
    elif event.cut is not None and event.kind is not EventKind.CRASH:
        done = counted(event.cut.effects, "write or send", "writes and sends")
        yield _at(event.node, "crash", Kind.CRASH, f"in that step, after at most {done}")


def _at(node: str, action: str, kind: Kind, detail: str = "") -> Label:
    parameters = [("node", node)]
    if detail:
        parameters.append(("detail", _text(detail)))
    return Label(action, kind, tuple(parameters))


def _text(value: object) -> str:
    try:
        text = str(value)
        if text == object.__repr__(value):  # That has only an address, which differs in each run.
            fields = (f"{name}={item}" for name, item in vars(value).items())
            text = f"{type(value).__name__}({', '.join(fields)})"
    except Exception:  # noqa: BLE001 - the user's `__str__` raises anything
        text = type(value).__name__
    return abridged(_QUOTED_WORD.sub(r"\2", " ".join(text.split())), _LONGEST)


def values_read(claim: str, read: Sequence[Named]) -> Explanation:
    """The values in the last state that a claim has read. Those of a step show their change."""
    changed = [name for name, value in read[-1].items() if read[0].get(name) != value]
    before = dict(_cells(read[0], changed))
    values = []
    for field, value in _cells(read[-1], changed):
        old = before.get(field, value)
        text = _shown(value) if old == value else f"{_shown(old)} → {_shown(value)}"
        values.append(MarkedValue(field, text))
    return Explanation(claim, nodes=(), values=tuple(values), parts=())


def _cells(state: Named, changed: Sequence[str]) -> Iterator[tuple[str, Value]]:
    """Each variable. A map from nodes is split if it has changed, or holds collections."""
    for name, value in state.items():
        is_of_nodes = isinstance(value, Mapping) and all(isinstance(key, Node) for key in value)
        entries = value.values() if is_of_nodes else ()
        if any(name in changed or isinstance(x, tuple | frozenset | Mapping) for x in entries):
            yield from ((f"{name}[{show(node)}]", entry) for node, entry in value.items())
        else:
            yield name, value


def _shown(value: Value) -> str:
    text = show(value)
    return text if len(text) <= 3 * _LONGEST else abridged(show_briefly(value), 3 * _LONGEST)
