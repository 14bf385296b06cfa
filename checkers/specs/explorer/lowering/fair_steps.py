"""Code for the `step` of a fairness, which is no transition of the spec.

`fair.<role>` runs behind the actions when `expand` writes a log. The first `%real` states of `%out`
are then the spec's successors. A successor of the step that is among them is written again, from
`%start` on, and logged as an edge. Any other is logged without a place: it only enables the step.
"""

from __future__ import annotations

from collections.abc import Sequence

from .claims import FairnessLogEmitter
from .equivariance import STOPPED
from .llvm_builder import Bit, LlvmFunction, Pointer, Word
from .order import same_words
from .statements import LlvmStateSlots

PARAMETERS = (
    "ptr noalias readonly %state, ptr noalias %out, i64 %limit, ptr noalias %trap, i64 %real, "
    "i64 %start, i64 %keep, ptr noalias %log"
)
_LOGGING = 2  # as `%keep`
_NO_PLACE = -1


class TransitionMatcher:
    """Looks for each successor of a fair step among those of the spec."""

    def __init__(self, fn: LlvmFunction, working: LlvmStateSlots, words: int) -> None:
        self.full = fn.block()
        self._fn = fn
        self._working = working
        self._words = words
        self._count = fn.variable("%start")
        self._successor = fn.slot(words)

    def emit(self, log: FairnessLogEmitter, following: str) -> None:
        """Log the step to the working state, then go to the block `following`."""
        fn = self._fn

        def append() -> None:
            count = fn.load(self._count)
            fn.when(fn.compare("sle", "%limit", count), lambda: fn.jump(self.full))
            fn.copy(self._row(count), self._successor, self._words)
            log(count, 1)
            fn.store(self._count, fn.add(count, 1))
            fn.jump(following)

        self._working.give(fn, "%state", self._successor)
        fn.when(self._is_at("%state"), lambda: fn.jump(following))
        fn.count(0, "%real", lambda row, _: fn.when(self._is_at(self._row(row)), append))
        log(_NO_PLACE, 1)
        fn.jump(following)

    def finish(self) -> None:
        """Return the number of states in the buffer, or STOPPED if it is full."""
        self._fn.give(self._fn.load(self._count))
        self._fn.at(self.full)
        self._fn.give(STOPPED)

    def _row(self, number: Word) -> Pointer:
        return self._fn.offset("%out", self._fn.mul(number, self._words))

    def _is_at(self, state: Pointer) -> Bit:
        return same_words(self._fn, state, self._successor, self._words)


def log_all(fn: LlvmFunction, roles: Sequence[int], real: Word, limit: Word, log: Pointer) -> None:
    """End `expand` with the fair steps. A trap in one of them does not end it."""
    buffers = f"ptr %state, ptr %out, i64 {limit}, ptr %trap, i64 {real}"
    count = real
    for role in roles:
        count = fn.call(f"fair.{role}", f"{buffers}, i64 {count}, i64 {_LOGGING}, ptr {log}")
        fn.when(fn.compare("eq", count, STOPPED), lambda: fn.give(STOPPED))
    fn.give(count)


def try_all(fn: LlvmFunction, roles: Sequence[int], *, constrained: bool) -> None:
    """Run the fair steps for their traps alone, if `%state` is inside the constraint."""
    arguments = "ptr %state, ptr null, i64 0, ptr %trap, i64 0, i64 0, i64 0, ptr null"

    def run() -> None:
        for role in roles:
            fn.call(f"fair.{role}", arguments)

    inside = fn.call("constraint", "ptr %state, ptr %trap") if constrained else 1
    fn.when(fn.compare("ne", inside, 0), run)
