"""Translates a schedule to observations of the spec's steps and states."""

from __future__ import annotations

from collections.abc import Mapping
from contextlib import suppress
from typing import Any

from ...language.ir.nodes import Kind
from ...language.ir.types import BagType, MapType, NodeType, RecordType, SetType, Type, UnionType
from ...language.values.core import Node, Value
from ...traces.partial_states import IGNORE, Named
from ..adapter import Adapter
from ..observed import Observed
from .schedules import Failure, Replay
from .session import Hosted, Letter
from .steps import Ask, Crash, Deliver, Restart, RunOut, Step, Tick


def observe(failure: Failure, adapter: Adapter) -> tuple[Named, list[Observed]]:
    """The cluster's initial state, and an observation for each step."""
    replay = Replay(failure.instance, adapter)
    session, start = replay.session, _shown(replay.session)
    seen = []
    for step in failure.steps:
        replay.take(step)
        images = frozenset(_image(session, letter) for letter in replay.sent) - {None}
        seen.append(_observed(session, replay.taken[-1], images))
    return start, seen


def _observed(session: Hosted, step: Step, sent: frozenset[Value]) -> Observed:
    shown = _shown(session)
    match step:
        case Deliver(sender, to, message):
            image = _image(session, Letter(sender, to, message))
            return Observed(str(step), Kind.DELIVER, shown, message=image, sent=sent)
        case Ask(label):
            return Observed(str(step), label.kind, shown, label=label, sent=sent)
        case RunOut():
            return Observed(str(step), Kind.TIMEOUT, shown, sent=sent)
        case Crash():
            return Observed(str(step), Kind.CRASH, shown)
        case Restart():
            return Observed(str(step), Kind.RESTART, shown, sent=sent)
        case Tick():
            return Observed(str(step), Kind.INTERNAL, shown, sent=sent)


def _image(session: Hosted, letter: Letter) -> Value:
    """A message as the spec writes it; None where the spec has none like it."""
    with suppress(LookupError, AttributeError):
        return session.image(*letter)
    return None


def _shown(session: Hosted) -> Named:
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
    return {key: IGNORE if key in nodes else one for key, one in value.items()}


def _holds_messages(kind: Type) -> bool:
    match kind:
        case SetType(inner) | BagType(inner):
            return isinstance(inner, RecordType | UnionType)
        case MapType(NodeType(), MapType(NodeType())):
            return "seq" in str(kind).lower()  # channels
    return False
