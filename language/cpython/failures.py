"""Turns the exceptions of a step into traps, and ends a step that does not end by itself."""

from __future__ import annotations

import ast
import contextlib
import dis
from collections.abc import Callable, Collection, Iterator
from dataclasses import replace
from types import TracebackType

from quorate.support.errors import abridged
from quorate.support.escaping import plain
from quorate.support.omissions import SourceLine
from quorate.support.watchdog import ending_stuck_calls

from ..base.diagnostics import read_source
from ..base.failures import UNFOLLOWED_TRAPS
from ..base.kinds import TrapKind
from ..base.source_maps import original_line
from ..values.labels import Trap, Trapped

PATIENCE = 10.0
"""Seconds of processor time that one step or property may take."""

_KINDS: dict[type[BaseException], TrapKind] = {
    ZeroDivisionError: TrapKind.DIVISION,
    KeyError: TrapKind.MISSING,
    IndexError: TrapKind.INDEX,
    RecursionError: TrapKind.LIMIT,
}


class NonTerminatingStep(BaseException):
    """Raised inside a step that has taken too long."""


def trap_of(error: BaseException, files: Collection[str]) -> Trap:
    """The trap for an exception. A `raise` or `assert` in one of these files is a failed claim."""
    frames = _frames(error.__traceback__)
    own = [one for one in frames if one.tb_frame.f_code.co_filename in files]
    if not own:
        return _described(error, None, None)
    file, line = original_line(own[-1].tb_frame.f_code.co_filename, own[-1].tb_lineno)
    trap = _described(error, own[-1], line)
    return replace(trap, place=SourceLine(file, trap.line or line))


def _described(error: BaseException, at: TracebackType | None, line: int | None) -> Trap:
    """The trap without its place. `at` is the innermost frame of the spec's own."""
    if isinstance(error, Trapped):
        return error.trap
    where = f" in line {line}" if at else ""
    if isinstance(error, NonTerminatingStep):
        message = f"the code{where} is still running after {PATIENCE:g} seconds"
        return Trap(TrapKind.LIMIT, "a loop", f"{message}: a step or claim has to end", line)
    if type(error) in UNFOLLOWED_TRAPS:
        subject, why = UNFOLLOWED_TRAPS[type(error)]
        return Trap(TrapKind.LIMIT, subject, f"in line {line}, {why}", line)
    try:
        detail = plain(abridged(str(error), 1000))
    except Exception as second:  # noqa: BLE001 - the author's `__str__`
        detail = f"its message raises {second!r}"
    said = f": {detail}" if detail else ""
    raised = at and at.tb_next is None and _is_raise(at)
    if raised or isinstance(error, AssertionError):
        claim = _claim(at, error) if at else "assert"
        return Trap(TrapKind.ASSERT, claim, f"`{claim}`{where}{said}", line, detail=detail)
    kind = next((kind for cls, kind in _KINDS.items() if isinstance(error, cls)), TrapKind.NARROW)
    name = type(error).__name__
    return Trap(kind, name, f"{name}{where}{said}", line, detail=detail)


def _frames(traceback: TracebackType | None) -> Iterator[TracebackType]:
    while traceback is not None:
        yield traceback
        traceback = traceback.tb_next


def _is_raise(at: TracebackType) -> bool:
    return at.tb_frame.f_code.co_code[at.tb_lasti] == dis.opmap["RAISE_VARARGS"]


def _claim(at: TracebackType, error: BaseException) -> str:
    """The text of the `assert` that failed, or else `raise` with the class of the exception."""
    if isinstance(error, AssertionError):
        with contextlib.suppress(OSError, SyntaxError, ValueError):
            line = at.tb_lineno
            for node in ast.walk(ast.parse(read_source(at.tb_frame.f_code.co_filename))):
                if isinstance(node, ast.Assert) and node.lineno <= line <= (node.end_lineno or 0):
                    return " ".join(ast.unparse(ast.Assert(node.test)).replace('"', "'").split())
    return f"raise {type(error).__name__}"


def watching(under_way: Callable[[], int | None]) -> contextlib.AbstractContextManager[None]:
    """Within it, `NonTerminatingStep` is raised if the number of the current run stays the same."""
    return ending_stuck_calls(under_way, PATIENCE, NonTerminatingStep, is_cpu=True)


watched_without_signals = contextlib.nullcontext  # `watching` works in any thread.
