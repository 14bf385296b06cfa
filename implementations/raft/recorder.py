"""Records a core's steps for `quorate validate`; `log_map.py` reads them."""

from __future__ import annotations

from collections.abc import Iterable
from typing import Any

from quorate.runtime.contract import Received, Send, TimedOut
from quorate.runtime.event_log import Clock, EventLog

from .core import RaftCore
from .effects import Effect
from .events import ClientRequest, Event, RaftTimer
from .messages import AppendEntries, Command, Message
from .served_events import logged_state


class RaftRecorder:
    """Logs a line for each event that changes a server, and for each AppendEntries it sends."""

    def __init__(self, log: EventLog) -> None:
        self._log = log

    @property
    def clock(self) -> Clock:
        """The vector clock to attach to outgoing messages."""
        return dict(self._log.clock)

    def handled(
        self, core: RaftCore, event: Event, effects: Iterable[Effect], heard: Clock | None = None
    ) -> None:
        """Call after `core.handle(event)`. `heard` is the vector clock of a received message."""
        sent = [one for one in effects if isinstance(one, Send)]
        answers = [_fields(one.to, one.message) for one in sent if not _is_append(one)]
        state = _state(core)
        match event:
            case Received(sender, message):
                fields = {"sender": sender, "message": _fields(core.name, message)}
                self._log.write("Received", heard=heard, **fields, sent=answers, state=state)
            case TimedOut(RaftTimer.ELECTION):
                self._log.write("ElectionTimeout", sent=answers, state=state)
            case TimedOut(RaftTimer.QUORUM):
                self._log.write("QuorumTimeout", state=state)
            case ClientRequest(data):
                self._log.write("ClientRequest", data=data, state=state)
        for one in filter(_is_append, sent):
            self._log.write("Send", message=_fields(one.to, one.message))

    def recovered(self, core: RaftCore) -> None:
        """Call after each restart."""
        self._log.write("Recovered", state=_state(core))


def _is_append(effect: Send[Message]) -> bool:
    return isinstance(effect.message, AppendEntries)


def _fields(to: str, message: Message) -> dict[str, Any]:
    return {"type": type(message).__name__, "to": to, **vars(message)}


def _state(core: RaftCore) -> dict[str, Any]:
    last = core.log[-1] if core.log else None
    data = last.payload.data if last and isinstance(last.payload, Command) else None
    return {**logged_state(core), "last": last and {"term": last.term, "data": data}}
