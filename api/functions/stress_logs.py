"""Calls `validate` for the event logs of `stress`, in a process that can be killed.

The process is a new interpreter. A fork would inherit the locks of hung clients, and the run's
history would count towards its memory.
"""

from __future__ import annotations

import argparse
import gc
import json
import math
import pickle
import subprocess
import sys
import tempfile
from collections.abc import Sequence
from contextlib import suppress
from dataclasses import replace
from pathlib import Path
from typing import Any, NoReturn

from quorate.checkers.code.histories.limits import USUAL_MEMORY
from quorate.checkers.code.stress.events import EventLogOutcome, EventLogVerdict, validation_command
from quorate.checkers.code.stress.processes import ProcessTree
from quorate.support.errors import UsageError
from quorate.support.escaping import plain
from quorate.support.limits import NO_TIME, Deadline, Limit, Stop
from quorate.support.memory import size
from quorate.support.omissions import limit_lines, within

EXPLANATION = "events.txt"
"""The file beside the logs that has the result in words, after all that a log map has printed."""

_PROGRAM = f"import sys, {__name__} as logs; logs.answer(*sys.argv[1:])"
_LONGEST_ERROR = 300  # characters


def validate_apart(
    path: Path, arguments: list[str], until: Deadline, memory: int = USUAL_MEMORY
) -> EventLogVerdict:
    """Validate a file with the options of `quorate validate`, within the limits."""
    # Its own limit leaves the validation time to say how far it came, and misses the reading.
    seconds = f"{max(0.1, 0.8 * until.remaining - 3):.1f}"
    printed = path.with_name(EXPLANATION)
    with tempfile.NamedTemporaryFile(dir=path.parent) as reply, printed.open("wb") as text:
        program = [sys.executable, "-c", _PROGRAM, reply.name, str(path), seconds, *arguments]
        with ProcessTree(program, output=text, errors=text) as tree:
            stop = _wait(tree, until, memory)
        if stop:
            verdict = _undecided(stop)
        elif tree.returncode == 0 and (pickled := reply.read()):
            verdict = pickle.loads(pickled)
        else:
            last_words = printed.read_text(encoding="utf-8", errors="replace").strip()
            verdict = _undecided(last_words[-_LONGEST_ERROR:])
    return replace(verdict, command=validation_command(path, arguments))


def _wait(tree: ProcessTree, until: Deadline, memory: int) -> Stop | None:
    """Wait for a process to end. Return the limit that it reaches before, if any."""
    while tree.poll() is None:
        if until.is_over:
            return NO_TIME
        if tree.memory() > memory:
            return Stop.at(Limit.MEMORY, shown=size(memory))
        with suppress(subprocess.TimeoutExpired):
            tree.wait(until.within(0.2).remaining)
    return None


def _undecided(detail: str) -> EventLogVerdict:
    return EventLogVerdict(EventLogOutcome.NOT_DECIDED, detail)


def answer(reply: str, log: str, seconds: str, *arguments: str) -> None:
    """Validate a log in the new process, and write the verdict to the file `reply`."""
    gc.set_threshold(20_000)  # Imports and searches make many objects, but few cycles.
    try:
        verdict = _validated(Path(log), float(seconds), _options(arguments))
    except Exception as error:  # noqa: BLE001 - it becomes a doubt, and the history still counts
        message = f"error: {str(error) or type(error).__name__}"
        _explain(Path(log), message)
        verdict = _undecided(message[:_LONGEST_ERROR])
    Path(reply).write_bytes(pickle.dumps(verdict))


def _validated(log: Path, seconds: float, options: dict[str, Any]) -> EventLogVerdict:
    from .validate import explanation, validate  # Only the new process needs the engine.

    with_states = options.pop("verbose")
    result = validate(log, time_limit=None if math.isinf(seconds) else seconds, **options)
    report = result.evidence
    lines = explanation(report, lambda heading: f"\n{heading}", with_states=with_states)
    _explain(log, "\n".join([str(result), *lines, *limit_lines(result.omissions)]))
    document = json.dumps(result.document(), indent=2)
    log.with_suffix(".json").write_text(f"{document}\n", encoding="utf-8")

    found = report.found
    outcome = next(outcome for outcome in EventLogOutcome if outcome.status is result.status)
    detail = f"{found.passed:,} of {found.events:,} events fit {report.model.name}"
    if found.stuck:
        detail += f"; next is {found.stuck.name} in line {found.stuck.line:,}"
    if found.broken:
        detail += f", which breaks {found.broken}"
    if outcome is EventLogOutcome.NOT_DECIDED:
        detail += f"; {found.limit}"
    line = found.stuck.line if found.stuck and outcome is EventLogOutcome.NOT_VALID else 0
    return EventLogVerdict(outcome, detail, doubts=within("event logs", result.doubts), line=line)


def _explain(log: Path, text: str) -> None:
    sys.stdout.flush()  # It goes to the same file.
    with log.with_name(EXPLANATION).open("a", encoding="utf-8") as file:
        file.write(f"{plain(text)}\n")


class _OptionParser(argparse.ArgumentParser):
    def error(self, message: str) -> NoReturn:
        raise UsageError(f"[events] validate: {message}")


def _options(arguments: Sequence[str]) -> dict[str, Any]:
    """The keywords of `validate` for the options in a target's file. Raises UsageError."""
    parser = _OptionParser(add_help=False, allow_abbrev=False)
    parser.add_argument("--model", required=True)
    parser.add_argument("--map", dest="log_map")
    parser.add_argument("--instance")
    parser.add_argument("--cfg")
    parser.add_argument("--set", dest="parameters", action="append")
    parser.add_argument("--flaw", dest="flaws", action="append")
    parser.add_argument("--unlogged", action="append")
    parser.add_argument("--order")
    for limit in ("--window", "--max-states", "--max-unlogged"):
        parser.add_argument(limit, type=int, default=argparse.SUPPRESS)
    parser.add_argument("--verbose", "-v", action="store_true")
    # The run chooses the time and the output.
    parser.add_argument("--time-limit", "--json", dest="overruled")
    parser.add_argument("--quiet", "-q", dest="overruled", action="store_true")
    options = vars(parser.parse_args(arguments))
    del options["overruled"]
    return options
