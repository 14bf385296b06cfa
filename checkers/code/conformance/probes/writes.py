"""The moments before a step's writes, and the calls that no crash may interrupt.

An object that outlives the crash may stand for another service, so a call of it is one operation
for as long as it does not wait. So is a call of a function that belongs to no object.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterable
from types import CodeType, FrameType
from typing import NamedTuple

from quorate.harness.event_loop.resources import Moment


class Invocation(NamedTuple):
    """One call of a function, by the `id` of its frame."""

    frame: int
    function: str

    @classmethod
    def of(cls, frame: FrameType) -> Invocation:
        """The call that a frame belongs to. The `id` is unique while the frame is kept."""
        return cls(id(frame), frame.f_code.co_qualname)


class WriteMoment(NamedTuple):
    """The moment before a write, and the `calls` that led to it, each with its object.

    `function` is the outermost call that is not the session's. `turn` numbers the last await.
    """

    at: Moment
    calls: list[tuple[Invocation, object]]
    function: Invocation | None
    turn: int


def of_the_node(
    writes: Iterable[WriteMoment], mine: Collection[int], is_part: Callable[[object], bool]
) -> tuple[list[WriteMoment], tuple[str, ...]]:
    """The moments at which the node can crash, and the calls with none between two writes.

    `mine` has the `id` of the node's objects. An object `is_part` of the node if it dies with it.
    """
    moments = []
    unsplit = []
    seen: set[tuple[Invocation, int]] = set()
    for write in writes:
        owners = [owner for _, owner in write.calls]
        first = next((at for at, owner in enumerate(owners) if id(owner) in mine), None)
        if first is None:
            call = write.function if all(isinstance(owner, CodeType) for owner in owners) else None
        else:
            others = (x for x in write.calls[first:] if x[1] is not owners[first])
            lasting = (
                f for f, owner in others if not (isinstance(owner, CodeType) or is_part(owner))
            )
            call = next(lasting, None)
        if call is not None and (call, write.turn) in seen:
            unsplit.append(call.function)
            continue
        seen |= set() if call is None else {(call, write.turn)}
        moments += [] if first is None else [write]
    return moments, tuple(unsplit)
