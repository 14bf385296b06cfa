"""Repeats a failing run, to show what the code prints and logs in that run alone."""

from __future__ import annotations

import logging
import sys
import tempfile
from collections.abc import Callable
from contextlib import suppress
from functools import partial
from typing import IO

from quorate.harness.adapter import Adapter
from quorate.harness.coroutines import strict_awaiting
from quorate.harness.lockstep.external import ExternalAdapter
from quorate.harness.replay import follow_in
from quorate.language.instance import Instance
from quorate.support.limits import LimitReached
from quorate.support.outputs.streams import last_lines, muted, stream_on
from quorate.support.passwords import without_passwords
from quorate.support.processes import CannotFork, ForkPool, ProcessDied
from quorate.traces.trace import Trace

from ..conformance.larger.keys import search as keys
from ..conformance.saved_cases import repeated_case
from ..conformance.transitions import timed_runs

_SECONDS = 60.0


def printed_in(
    trace: Trace, instance: Instance, adapter: Adapter, flaws: tuple[str, ...]
) -> tuple[str, ...]:
    """The last lines that code writes along a trace. A program's are part of its failure."""
    if isinstance(adapter, ExternalAdapter):
        return ()
    run = _run_of(trace, instance, adapter, flaws)

    def awaited() -> None:
        with strict_awaiting(adapter):
            run()

    return printed_by(awaited)


def printed_by(run: Callable[[], object]) -> tuple[str, ...]:
    """The last lines that a function prints or logs, when it is called in a fork."""
    with suppress(OSError), tempfile.TemporaryFile() as output:
        # The run is known to fail, so only its output counts, however it ends.
        with suppress(ProcessDied, LimitReached, CannotFork):
            pool = ForkPool(time_limit=lambda _: _SECONDS)
            list(pool.run(partial(_into, output), [run]))
        return tuple(map(without_passwords, last_lines(output)))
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


def _into(output: IO[bytes], run: Callable[[], object]) -> None:
    """Logs come too, from INFO on, wherever the program or its test runner would send them."""
    with muted(output):
        sys.stdout = sys.stderr = stream_on(2)  # One buffer keeps the lines in their order.
        logging.root.handlers.clear()
        logging.basicConfig(level=min(logging.root.level, logging.INFO))
        run()
        sys.stdout.flush()
