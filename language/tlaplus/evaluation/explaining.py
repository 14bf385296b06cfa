"""Finds the place and the reason of a failure in its traceback, so that success costs nothing."""

from __future__ import annotations

from traceback import walk_tb
from types import FrameType
from typing import Any

from ...base.kinds import SourceSpan
from .errors import CallSite, EvaluationError
from .generation.program import Program
from .runtime.failures import FailedAssertion, Failure, TooLarge, UnreadableInput, Unsupported


def explained(error: Exception, program: Program, start: SourceSpan) -> Exception:
    """The `EvaluationError` for an exception of generated code, or the exception if it is a bug."""
    stack = [
        (frame, program.lines[frame.f_code.co_name][number - 1])
        for frame, number in walk_tb(error.__traceback__)
        if frame.f_globals is program.namespace and frame.f_code.co_name in program.lines
    ]
    if isinstance(error, RecursionError):
        error = TooLarge("the recursion is too deep, and may never end")
    elif stack and not isinstance(error, Failure):
        frame, line = stack[-1]
        try:
            _evaluated(line.check or "None", frame)
        except Failure as failure:
            error = failure
    if not isinstance(error, Failure):
        return error

    calls = list(dict.fromkeys(call for _, line in stack for call in line.calls))
    library = {call.definition.body.span.file for call in calls if call.definition.library}
    own_calls = [call for call in calls if call.span.file not in library]
    error.values = tuple(program.inputs.masked(program.inputs.hidden(it)) for it in error.values)
    message = error.message(program.order)
    span = stack[-1][1].span if stack else start
    entries = [call for call in own_calls if call.definition.library]
    name = error.values[0] if isinstance(error, Unsupported) else ""
    if span.file in library and entries:
        span = entries[-1].span
        name = entries[-1].definition.name
    if name:
        verb = "is not supported" if isinstance(error, Unsupported) else "fails"
        message = f"{name} {verb}: {message}"
    labels = (_evaluated(line.label, frame) for frame, line in stack if line.label)
    return EvaluationError(
        message,
        span,
        tuple(CallSite(call.definition.name, call.span) for call in own_calls),
        is_assertion=isinstance(error, FailedAssertion),
        arguments=next(labels, ()),
        is_limit=isinstance(error, TooLarge),
        is_unsupported=isinstance(error, Unsupported),
        is_input=isinstance(error, UnreadableInput),
    )


def _evaluated(code: str, frame: FrameType) -> Any:
    return eval(code, frame.f_globals, dict(frame.f_locals))
