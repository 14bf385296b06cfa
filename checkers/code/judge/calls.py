"""Reads the calls out of a history, each with the stretch in which it may have taken effect."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass

from quorate.harness.history import (
    Answer,
    Call,
    CallerVariables,
    Contention,
    Event,
    Fault,
    Observation,
    Refusal,
    SeveralCommits,
)
from quorate.language.values.labels import Label
from quorate.traces.partial_states import IGNORE


@dataclass(eq=False)
class CallSpan:
    """A call that takes effect between the positions `began` and `ended` of its history.

    A blocked call counts as refused. An interrupted call `is_acknowledged` if it has told its
    client that it is done. A call `has_given_way` if it has met contention while another ran.
    """

    label: Label
    caller: CallerVariables | None
    may_be_dropped: bool
    began: int
    ended: int
    result: object = IGNORE
    has_returned: bool = False
    is_acknowledged: bool = False
    is_refused: bool = False
    is_interrupted: bool = False
    has_given_way: bool = False
    has_parts: bool = False


def calls_of(events: Sequence[Event]) -> list[CallSpan]:
    """The calls of a history, in the order of their beginnings."""
    looks = [at for at, event in enumerate(events) if isinstance(event, Observation)]

    def next_look(after: int) -> int:
        return next((at for at in looks if at > after), len(events))

    calls: dict[int, CallSpan] = {}
    for at, event in enumerate(events):
        match event:
            case Call(label, caller, may_be_dropped):
                calls[at] = CallSpan(label, caller, may_be_dropped, at, next_look(at))
            case Answer(number, result, is_final):
                call = calls[number]
                call.result = result
                call.has_returned = True
                call.is_acknowledged = is_final
                call.ended = at if is_final else call.ended
            case Refusal(number):
                calls[number].has_returned = calls[number].is_refused = True
                calls[number].ended = at
            case SeveralCommits(number):
                calls[number].has_parts = True
            case Fault(numbers):
                for call in map(calls.__getitem__, numbers):
                    call.is_interrupted = True
                    call.ended = min(call.ended, at)
    for call in (calls[event.call] for event in events if isinstance(event, Contention)):
        call.has_given_way = _overlaps(call, list(calls.values()))
    _widen_refusals(list(calls.values()), looks, len(events))
    for call in calls.values():
        if not (call.has_returned or call.is_interrupted):  # The spec must forbid it in the end.
            call.is_refused = True
            call.began = call.ended
    return list(calls.values())


def _widen_refusals(calls: Sequence[CallSpan], looks: Sequence[int], end: int) -> None:
    """Let a refusal that overlaps another call be right at any moment between two observations.

    It may stem from one half of the other step, such as a message which that step has taken.
    """
    overlapping = [call for call in calls if call.is_refused and _overlaps(call, calls)]
    for call in overlapping:
        call.began = max((at + 1 for at in looks if at < call.began), default=0)
        call.ended = min((at for at in looks if at > call.ended), default=end)


def _overlaps(call: CallSpan, calls: Sequence[CallSpan]) -> bool:
    others = (other for other in calls if other is not call)
    return any(call.began < other.ended and other.began < call.ended for other in others)
