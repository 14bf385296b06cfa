"""The client: asks the master where a chunk is, and tries until a chunkserver answers."""

from __future__ import annotations

from collections.abc import Hashable, Sequence
from dataclasses import dataclass
from typing import Any, Self

from quorate.runtime import contract

from .events import Append, Appended, Read, WasRead
from .messages import Fetch, Fetched, Locate, Located, Message, Push, Pushed, ToClient
from .operation_log import handle_of
from .options import GfsOptions


@dataclass
class _PendingCall:
    asked: Append | Read
    index: int
    tries: int = 0
    locating: bool = True


class GfsClient(contract.BaseCore[object]):
    """A client's core. It caches no locations, so a read sees all appends that ended before it."""

    interface = contract.CoreInterface(
        messages=Message, receives=ToClient, requests=Append | Read, timers=str, clock=True
    )

    def __init__(self, options: GfsOptions) -> None:
        self.options = options
        self.calls: dict[str, _PendingCall] = {}

    def report(self) -> dict[str, Any]:
        """The number of open requests."""
        return {"open": len(self.calls)}

    @classmethod
    def _open(
        cls, setup: contract.NodeSetup, records: Sequence[Any]
    ) -> tuple[Self, Sequence[object]]:
        return cls(setup.fill(GfsOptions)), ()

    def _handle(self, event: object) -> list[object]:
        match event:
            case Append(request) | Read(request) if request in self.calls:
                raise contract.LocalError(f"request {request!r} is still open")
            case Append(request, _, data):
                most = self.options.chunk_size
                if not 0 < len(data) <= most:
                    raise contract.LocalError(f"{len(data)} bytes: allowed is 1 to {most}")
                return self._locate(self.calls.setdefault(request, _PendingCall(event, 0)))
            case Read(request, _, index, offset, size) if min(index, offset, size) >= 0:
                return self._locate(self.calls.setdefault(request, _PendingCall(event, index)))
            case contract.TimedOut(str(request)) if request in self.calls:
                return self._locate(self.calls[request])
            case contract.Received(_, Located() | Pushed() | Fetched() as answer):
                call = self.calls.get(answer.request)
                return self._answered(call, answer) if call else []
            case contract.Clock():
                return []
        raise contract.LocalError(f"a client cannot handle {event!r}")

    def _awaits(self, request: Append | Read, effects: Sequence[object]) -> Hashable | None:
        return request.request

    def _answers(self, effect: object) -> tuple[Hashable, object] | None:
        return (effect.request, effect) if isinstance(effect, Appended | WasRead) else None

    def _abandon(self, key: Hashable) -> list[object]:
        del self.calls[str(key)]
        return [contract.CancelTimer(key)]

    def _locate(self, call: _PendingCall) -> list[object]:
        asked = call.asked
        call.locating = True
        locate = Locate(asked.request, asked.path, call.index, isinstance(asked, Append))
        return [contract.Send(self.options.master, locate), contract.SetTimer(asked.request)]

    def _answered(self, call: _PendingCall, answer: Located | Pushed | Fetched) -> list[object]:
        asked = call.asked
        request = answer.request
        path = asked.path
        reads = isinstance(asked, Read)
        match answer:
            case Located(version=0) if reads:
                return self._finish(WasRead(request, None))
            case Located(_, index, handle, version, servers) if servers and call.locating:
                server = servers[call.tries % len(servers)]
                call.index = index
                call.tries = call.tries + 1
                call.locating = False
                if isinstance(asked, Append):
                    return [contract.Send(server, Push(request, handle, asked.data))]
                return [
                    contract.Send(server, Fetch(request, handle, version, asked.offset, asked.size))
                ]
            case Pushed(_, handle, offset) if not reads and handle == handle_of(path, call.index):
                if offset is not None:
                    return self._finish(Appended(request, call.index, offset))
                call.index += 1
                return self._locate(call)
            case Fetched(_, data) if reads:
                return self._finish(WasRead(request, data))
        return []

    def _finish(self, result: Appended | WasRead) -> list[object]:
        del self.calls[result.request]
        return [contract.CancelTimer(result.request), result]
