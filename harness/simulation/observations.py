"""Translates a schedule to observations of the spec's steps and states."""

from __future__ import annotations

from collections.abc import Mapping
from contextlib import suppress
from typing import Any

from quorate.language.ir.capacity import parts
from quorate.language.ir.nodes import Kind
from quorate.language.ir.types import (
    BagType,
    MapType,
    NodeType,
    RecordType,
    SeqType,
    SetType,
    Type,
    UnionType,
)
from quorate.language.values.core import Node, Value
from quorate.traces.partial_states import IGNORE, Named

from ..adapter import Adapter
from ..observed import ObservedEvent
from .schedules import FailingSchedule, ScheduleReplay
from .session import SentMessage, SimulatedSessionMixin
from .steps import ClockStep, CrashStep, DeliveryStep, RequestStep, RestartStep, Step, TimeoutStep


def observe(failure: FailingSchedule, adapter: Adapter) -> tuple[Named, list[ObservedEvent]]:
    """The cluster's initial state, and an observation for each step."""
    replay = ScheduleReplay(failure.instance, adapter)
    session = replay.session
    start = _shown(replay.session)
    seen = []
    for step in failure.steps:
        replay.take(step)
        images = frozenset(_image(session, letter) for letter in replay.sent) - {None}
        seen.append(_observed(session, replay.taken[-1], images))
    return start, seen


def _observed(session: SimulatedSessionMixin, step: Step, sent: frozenset[Value]) -> ObservedEvent:
    shown = _shown(session)
    match step:
        case DeliveryStep(sender, to, message):
            image = _image(session, SentMessage(sender, to, message))
            return ObservedEvent(str(step), Kind.DELIVER, shown, message=image, sent=sent)
        case RequestStep(label):
            return ObservedEvent(str(step), label.kind, shown, label=label, sent=sent)
        case TimeoutStep():
            return ObservedEvent(str(step), Kind.TIMEOUT, shown, sent=sent)
        case CrashStep():
            return ObservedEvent(str(step), Kind.CRASH, shown)
        case RestartStep():
            return ObservedEvent(str(step), Kind.RESTART, shown, sent=sent)
        case ClockStep():
            return ObservedEvent(str(step), Kind.INTERNAL, shown, sent=sent)


def _image(session: SimulatedSessionMixin, letter: SentMessage) -> Value:
    """A message as the spec writes it; None where the spec has none like it."""
    with suppress(LookupError, AttributeError):
        return session.image(*letter)
    return None


def _shown(session: SimulatedSessionMixin) -> Named:
    """The state, without messages in flight: the simulation has those.

    Crashed sites are ignored: specs show either their old state or their recovered one.
    """
    down = {session.translation.nodes[n] for n in session.names if not session.sites[n].up}
    kinds = {name: shape.type for name, shape in session.translation.shape.variables.items()}
    return {
        name: value if name == "up" else _without(value, down)
        for name, value in session.project().items()
        if not _holds_messages(kinds[name])
    }


def _without(value: Any, nodes: set[Node]) -> Any:
    if not isinstance(value, Mapping) or not nodes:
        return value
    return {key: IGNORE if key in nodes else item for key, item in value.items()}


def _holds_messages(kind: Type) -> bool:
    match kind:
        case SetType(inner) | BagType(inner):
            return isinstance(inner, RecordType | UnionType)
        case MapType(NodeType(), MapType(NodeType())):
            return any(isinstance(part, SeqType) for part in parts(kind))  # channels
    return False
