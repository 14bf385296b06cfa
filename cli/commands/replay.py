"""`quorate replay`: runs traces on their spec, then on an implementation."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from contextlib import nullcontext, suppress
from pathlib import Path
from typing import Annotated, Any

import typer

from ...api.running.instances import CORRECT
from ...api.running.replay import files_of, load, read, run, status_of
from ...api.spec_errors import entries_of
from ...checkers.result import INTERRUPTED
from ...harness.judgement import ReplayVerdict
from ...harness.replay import ReplayResult
from ...language.base.diagnostics import SpecErrors
from ...reports.json_objects import Json, replay_json
from ...support.errors import UsageError
from ...support.results import CommandResult, Status
from ...traces.itf.document import read_document
from ...traces.trace import Outcome
from ..rendering.replays import (
    FinishedReplay,
    ReplayedFile,
    outcome_of,
    replay_details,
    replay_result,
)
from ..terminal.detail import Verbosity, detailed
from ..terminal.hash_seed import with_hash_seed
from ..terminal.observer import say
from ..terminal.options import AGAINST_HELP, JsonOption, TracedOption, path_argument, text_option
from ..terminal.outputs import JsonOutput
from ..terminal.screen import present
from ..terminal.spec_errors import note_spec_errors
from ..terminal.stages import shown
from ..terminal.status import guarded


def _on_interrupt(
    traces: Sequence[Path], against: str | None = None, json: str | None = None, **_: Any
) -> None:
    JsonOutput(json).write(_document(_unfinished(traces), against, Status.INCONCLUSIVE))


EPILOG = """\
Exit status: 0 if every trace ends as recorded, so a counterexample gives 0 on code that has its
mistake; 1 if one does not, as on code that is free of it.

With --fixed, as for a regression test: 0 if the code does what the correct design does where each
flaw acts; 1 if it has a mistake, differs from the correct spec, or a task or thread raises.

In both cases: 2 for a wrong command, trace or adapter, 3 inconclusive, 4 internal error.
"""

_FIXED_HELP = "Fail if the code has a trace's mistake. Flaws stay switched off."
_AGAINST_HELP = f"{AGAINST_HELP} Default: none, or with --fixed the only one."


@guarded(interrupted=_on_interrupt, doing="replaying")
def command(
    traces: Annotated[list[Path], path_argument("TRACE...", "Traces (*.itf.json) or folders.")],
    against: Annotated[str | None, text_option("NAME", _AGAINST_HELP)] = None,
    model: TracedOption = None,
    fixed: Annotated[bool, typer.Option("--fixed", help=_FIXED_HELP)] = False,
    json: JsonOption = None,
) -> CommandResult[list[ReplayedFile]]:
    """Replay traces on their spec, then on an implementation, comparing each state."""
    with_hash_seed(next(_hash_seeds(traces), ""))
    return replay_all(traces, against=against, json=json, model=model, fixed=fixed)


def _hash_seeds(traces: Iterable[Path]) -> Iterator[object]:
    """The PYTHONHASHSEED of each trace that has a schedule."""
    for path in filter(Path.is_file, files_of(traces)):  # a pipe can be read only once
        with suppress(UsageError, OSError, LookupError, TypeError):  # its replay will tell
            if b'"hash_seed"' in path.read_bytes():  # quicker than reading each trace twice
                meta: Any = read_document(path).meta
                yield meta["overlap"]["schedule"]["hash_seed"]


def replay_all(
    traces: Iterable[Path],
    *,
    against: str | None,
    json: str | None,
    model: str | None = None,
    fixed: bool = False,
) -> CommandResult[list[ReplayedFile]]:
    """Replay every trace, even if some are unusable, and print the result. Raises UsageError."""
    output = JsonOutput(json)
    with detailed(Verbosity.QUIET) if output.on_stdout else nullcontext():
        outcomes = _outcomes(list(files_of(traces)), against, model, fixed)
    result = replay_result(outcomes, fixed=fixed)
    if not output.on_stdout and any(one.summary for one in result.evidence):
        present(result, replay_details)
    against = _corrected(against) if fixed and against else against
    output.write(_document(result.evidence, against, result.status), result.omissions)
    return result


def _outcomes(
    paths: Sequence[Path], against: str | None, model: str | None, fixed: bool
) -> list[ReplayedFile]:
    outcomes: list[ReplayedFile] = []
    for number, path in enumerate(paths):
        if number:
            shown(f"replaying trace {number + 1} of {len(paths)}", read=False)
        try:
            loaded = load(path, model)
            code = _corrected(against or loaded.model.only_implementation()) if fixed else against
            result = run(loaded, code)
            told = read(loaded, result, code)
            status = _status_if_fixed(result, told) if fixed else status_of(result)
            all_good = all(one.status is Status.HOLDS for one in outcomes if one.summary)
            replayed = FinishedReplay(loaded, result, code, told, status)
            first_wrong = all_good and status is not Status.HOLDS
            outcomes.append(outcome_of(replayed, alone=len(paths) == 1, first_wrong=first_wrong))
        except KeyboardInterrupt:
            say("interrupted: inconclusive")
            return outcomes + _unfinished(paths[number:])
        except (UsageError, SpecErrors) as error:
            # Every trace would repeat a wrong --against.
            if all(one.reason != str(error) for one in outcomes):
                say(str(error) if isinstance(error, SpecErrors) else f"error: {error}")
            note_spec_errors(entries_of(error))
            outcomes.append(ReplayedFile(path, Status.USAGE, str(error), "error"))
    return outcomes


def _corrected(against: str) -> str:
    return f"{against.removesuffix(CORRECT)}{CORRECT}"


def _unfinished(paths: Iterable[Path]) -> list[ReplayedFile]:
    return [ReplayedFile(one, Status.INCONCLUSIVE, INTERRUPTED, "inconclusive") for one in paths]


def _document(outcomes: list[ReplayedFile], against: str | None, status: Status) -> Json:
    return {"traces": [*map(_of_trace, outcomes)], "against": against, "status": int(status)}


def _of_trace(one: ReplayedFile) -> Json:
    if one.summary is None:
        return {"trace": str(one.path), "outcome": one.word, "reason": one.reason}
    code, reading = (one.reading.mark.value, one.reading.text) if one.reading else (None, None)
    claims = one.claims.document() if one.claims else None
    about_code = {"code": code, "reading": reading, "claims": claims}
    return replay_json(one.summary) | about_code


def _status_if_fixed(result: ReplayResult, told: ReplayVerdict | None) -> Status:
    """The exit status of a replay on code that must be free of the trace's mistake."""
    if result.outcome is Outcome.ADAPTER_ERROR:
        return Status.USAGE
    # Without a reading it ended on the spec, before the code ran.
    return Status.INCONCLUSIVE if told is None else told.mark.status
