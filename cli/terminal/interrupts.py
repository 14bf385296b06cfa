"""Defers SIGINT and SIGTERM while modules load, and ignores them once the result is final.

An interrupted import leaves a half-initialised module and a traceback. Early interrupts are
therefore recorded, and raised as KeyboardInterrupt when the command starts. This module loads
first, so it imports almost nothing.
"""

from __future__ import annotations

import signal
import sys
import time

_noted: list[int] = []
_ours = False  # a host program's signal handlers are left alone
_began = 0.0


def hold() -> None:
    """Start recording interrupts instead of raising them."""
    global _ours, _began
    _ours = True
    _began = time.perf_counter()
    _handle(lambda number, _: _noted.append(number))


def is_quorate_command() -> bool:
    """Return True if this process is the `quorate` command, not a program that calls it."""
    return _ours


def began() -> float:
    """The `time.perf_counter()` at which the command started loading."""
    return _began


def release() -> None:
    """Let interrupts raise KeyboardInterrupt, including one recorded earlier."""
    from quorate.support.limits import repeat_if_dropped

    _handle(signal.default_int_handler)
    if _ours:
        sys.unraisablehook = repeat_if_dropped
    if _noted:
        _noted.clear()
        raise KeyboardInterrupt


def answered() -> None:
    """Ignore further interrupts: the result is final."""
    _handle(signal.SIG_IGN)  # a handler of ours would go when Python shuts down


def _handle(handler: object) -> None:
    if not _ours:
        return
    signal.signal(signal.SIGTERM, handler)  # type: ignore[arg-type]
    if signal.getsignal(signal.SIGINT) is not signal.SIG_IGN:  # as a shell does for `command &`
        signal.signal(signal.SIGINT, handler)  # type: ignore[arg-type]
