"""The ways in which a run on code ends early."""

from __future__ import annotations

from typing import Any, NamedTuple

from quorate.traces.differences import FieldDiff
from quorate.traces.trace import Outcome

from ..adapter import (
    AnyAdapter,
    NondeterministicStep,
    StepRefused,
)
from ..user_errors import CodeFailed, Fate, UnhandledTaskError, error_line, lacks_loop, outcome_of


class ReasonParts(NamedTuple):
    """The reason why a run ended: what happened, the work that was still `running`, and advice.

    With `only_states`, the first part says no more than the differences do. With a `fate`, it is
    the cause of that.
    """

    happened: str = ""
    running: str = ""
    advice: str = ""
    only_states: bool = False
    fate: Fate | None = None

    def __str__(self) -> str:
        return "; ".join(filter(None, (self.happened, self.running, self.advice)))


class ReplayStopped(Exception):
    """The run ends here, with this outcome. `error` is the exception of a call, if one raised."""

    error: BaseException | None = None

    def __init__(
        self,
        outcome: Outcome,
        reason: str | ReasonParts,
        differences: tuple[FieldDiff, ...] = (),
        *,
        partly: bool = False,
    ) -> None:
        super().__init__(str(reason))
        self.outcome = outcome
        self.reason_parts = ReasonParts(reason) if isinstance(reason, str) else reason
        self.reason = str(reason)
        self.differences = differences
        self.partly = partly

    @property
    def is_refusal(self) -> bool:
        """True if code may turn a forbidden step away like this, with no part of it done."""
        is_declined = self.outcome in (Outcome.STEP_REFUSED, Outcome.RAISED)
        return is_declined and not (self.partly or self.reason_parts.fate)

    def __reduce__(self) -> tuple[Any, ...]:
        """A copy has no `error`, which keeps the session alive and may not leave its process."""
        return ReplayStopped, (self.outcome, self.reason_parts), {**vars(self), "error": None}


def stop_for(error: BaseException, adapter: AnyAdapter, happened: str) -> ReplayStopped:
    """Translate a session's exception. `happened` says which call has raised."""
    outcome = outcome_of(error, adapter)
    match error:
        case StepRefused():
            return ReplayStopped(outcome, str(error) or "no reason given", partly=error.partly)
        case UnhandledTaskError():
            return ReplayStopped(outcome, str(error))
        case CodeFailed():
            return ReplayStopped(outcome, ReasonParts(str(error), fate=error.fate))
        case NondeterministicStep():
            return ReplayStopped(outcome, f"not under the adapter's control: {error}")
    reason = f"{happened} {error_line(error)}"
    if outcome is Outcome.ADAPTER_ERROR and lacks_loop(error):
        reason += "; only methods with `async def` run on the event loop"
    stopped = ReplayStopped(outcome, reason)
    stopped.error = error
    return stopped
