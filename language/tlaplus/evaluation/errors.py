"""The error of an expression that has no value."""

from __future__ import annotations

from dataclasses import dataclass
from pathlib import Path
from typing import Any, NamedTuple

from ...base.diagnostics import Code, Diagnostic
from ...base.kinds import SourceSpan
from ..core.values import Value

LEAVE_OUT = "leave the formula out, or replace the operator in the configuration: `CONSTANT A <- B`"


class CallSite(NamedTuple):
    """A use of the definition `name`."""

    name: str
    span: SourceSpan


@dataclass(eq=False)
class EvaluationError(Exception):
    """A failure at `span`, which the `calls` led to, the outermost first.

    `arguments` are those of the step that failed, if they are known. With `is_limit`, the
    expression may have a value, but one that is too large or too deep for us. With `is_input`,
    a file or the environment is at fault, and not the spec. With `is_unsupported`, we are.
    """

    message: str
    span: SourceSpan
    calls: tuple[CallSite, ...] = ()
    is_assertion: bool = False
    arguments: tuple[Value, ...] = ()
    is_limit: bool = False
    is_input: bool = False
    is_unsupported: bool = False

    def __str__(self) -> str:
        return self.message

    def __reduce__(self) -> tuple[Any, ...]:
        return EvaluationError, (self.message, self.span), vars(self)

    def diagnostic(self) -> Diagnostic:
        """The failure as an error of the spec."""
        if self.is_unsupported:
            return Diagnostic(Code.SUBSET, self.message, self.span, LEAVE_OUT)
        code = Code.SIZE if self.is_limit else Code.FAILURE
        calls = [f"{name} ({Path(span.file).name}:{span.line})" for name, span in self.calls]
        chain = f"reached through {', '.join(dict.fromkeys(calls))}" if calls else ""
        return Diagnostic(code, self.message, self.span, chain)
