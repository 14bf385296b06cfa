"""The lines of a served node's event log: the steps of masters, clients and the file server."""

from __future__ import annotations

import json
from collections.abc import Iterable, Iterator, Sequence
from typing import Any

from quorate.runtime.contract import Call, Clock, Received, Refusal, Send, TimedOut

from .. import raft
from .application import Lock, Put, Status, Unlock
from .client import LockClient, LockTimer
from .files import FileServer, Write
from .messages import KeepAlive, Lease, Open, Opened, Renewed
from .replica import LockReplica

Line = dict[str, Any]


class LoggingReplica(LockReplica):
    """Notes the steps of its master, and the entries that it applies as leader.

    A master runs ahead of the log, so its step counts only if the entry is applied somewhere.
    """

    _lines: tuple[Line, ...] = ()

    def describe(self, _: object, __: Sequence[object]) -> Iterable[Line]:
        """The lines since the last call."""
        lines = self._lines
        self._lines = ()
        return [line for line in lines if line["event"] != "TimedOut" or "change" in line]

    def _tell_master(self, event: Any) -> list[object]:
        if self.master and not isinstance(event, Clock):
            name = type(getattr(event, "message", event)).__name__
            self._lines += ({"event": name, "term": self._term, **vars(event)},)
        return super()._tell_master(event)

    def _tell_raft(self, event: raft.Event) -> list[object]:
        if isinstance(event, raft.ClientRequest):
            self._lines[-1].update(index=self.raft.last_index + 1, change=json.loads(event.data))
            if self.master and self.master.database.floor:
                self._lines[-1]["floor"] = self.master.database.floor
        return super()._tell_raft(event)

    def _follow(self, caused: Iterable[raft.Effect]) -> list[object]:
        caused = tuple(caused)
        indexes = [one.index for one in caused if isinstance(one, raft.Apply)]
        if indexes and self._term is not None:
            entries = [(index, self.raft.history.term_at(index)) for index in indexes]
            self._lines += ({"event": "Applied", "entries": entries},)
        return super()._follow(caused)

    def _reply(self) -> list[object]:
        before = self.master
        effects = super()._reply()
        if self.master is not before:
            times = {name: getattr(self.options, name) for name in ("lease", "drift", "lock_delay")}
            self._lines += ({"event": "TakeOver", "term": self._term, **times},)
        return effects


class LoggingClient(LockClient):
    """Describes the events that it has not ignored or refused."""

    def describe(self, event: Any, effects: Sequence[Any]) -> Iterator[Line]:
        """The line for a step."""
        request = event.request if isinstance(event, Call) else event
        told = None
        if any(isinstance(x, Send) and isinstance(x.message, Open | KeepAlive) for x in effects):
            told = {"event": "Call"}
        elif event == TimedOut(LockTimer.GRACE):
            told = {"event": "Expired"}
        elif self.status is Status.EXPIRED or any(isinstance(x, Refusal) for x in effects):
            return
        elif isinstance(request, Lock | Unlock | Put):
            told = {"event": type(request).__name__, "lock": request.lock}
        elif isinstance(event, Received):
            told = self._heard(event.message)
        if told:
            yield {**told, "held": [*self.held], "wanted": [*self.wanted]}

    def _heard(self, message: object) -> Line | None:
        match message:
            case Opened(_, self._calls, self.session) | Renewed(self.session, self._calls):
                tokens = dict(getattr(message, "held", ()))
                return {"event": "Renewed", "session": self.session, "tokens": tokens}
            case Lease(self.session, lock, token):
                return {"event": "Lease", "lock": lock, "token": token}
        return None


def at_file_server(core: FileServer, event: object) -> Iterator[Line]:
    """The line for a write, without its data."""
    if isinstance(event, Received) and isinstance(write := event.message, Write):
        fields = {"client": event.sender, "lock": write.lock, "token": write.token}
        yield {"event": "Write", **fields, "last": core.token(write.lock)}
