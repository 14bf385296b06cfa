"""Repeats a failing run, to show what the code prints and logs in that run alone."""

from __future__ import annotations

import tempfile
from collections.abc import Callable
from contextlib import suppress
from functools import partial
from typing import IO

from quorate.harness.adapter import Adapter, Control
from quorate.harness.coroutines import strict_awaiting
from quorate.harness.replay import follow_in
from quorate.language.instance import Instance
from quorate.support.errors import UsageError
from quorate.support.limits import LimitReached
from quorate.support.passwords import without_passwords
from quorate.support.processes import CannotFork, ForkPool, ProcessDied, redirect_output
from quorate.traces.trace import Trace

from ..conformance.larger.keys import search as keys
from ..conformance.saved_cases import repeated_case
from ..conformance.transitions import timed_runs

_MOST_BYTES = 64 * 1024  # at the end of the output, where the failure is
_SECONDS = 60.0


def printed_in(
    trace: Trace, instance: Instance, adapter: Adapter, flaws: tuple[str, ...]
) -> tuple[str, ...]:
    """The last lines that code in this process writes to stdout and stderr along a trace."""
    if adapter.control not in (Control.IN_PROCESS, Control.SCHEDULED):
        return ()
    run = _run_of(trace, instance, adapter, flaws)
    with suppress(OSError), tempfile.TemporaryFile() as output:
        # The run is known to fail, so only its output counts, however it ends.
        with suppress(ProcessDied, LimitReached, CannotFork, UsageError):
            pool = ForkPool(time_limit=lambda _: _SECONDS)
            list(pool.run(partial(_into, output, adapter), [run]))
        output.seek(max(output.seek(0, 2) - _MOST_BYTES, 0))
        text = output.read().decode(errors="replace")
        return tuple(without_passwords(text).splitlines())
    return ()


def _run_of(
    trace: Trace, instance: Instance, adapter: Adapter, flaws: tuple[str, ...]
) -> Callable[[], object]:
    """The function that takes the steps of a trace once."""
    if trace.meta.overlap is not None:
        return partial(repeated_case, instance, adapter, flaws, trace)
    if trace.meta.keys is not None:
        return partial(keys.replayed, trace, instance, adapter, flaws)
    if trace.meta.time_passes:
        return partial(timed_runs.taken_again, trace, instance, adapter, flaws)
    return partial(follow_in, instance, trace, adapter, flaws=flaws)


def _into(output: IO[bytes], adapter: Adapter, run: Callable[[], object]) -> None:
    redirect_output(output.fileno())
    with strict_awaiting(adapter):
        run()
