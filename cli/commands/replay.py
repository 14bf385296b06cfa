"""`quorate replay`: runs traces on their spec, then on an implementation."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from pathlib import Path
from typing import Annotated, Any

import typer

from ...harness.judgement import CodeGrade, ReplayVerdict
from ...harness.replay import ReplayResult
from ...language.base.diagnostics import SpecErrors
from ...support.errors import UsageError
from ...traces.trace import Outcome
from ..running.instances import CORRECT
from ..running.replay import describe, files_of, load, read, run, status_of
from ..running.replayed import Replayed, Replays
from ..terminal.options import AGAINST_HELP, JsonOption, TracedOption, path_argument, text_option
from ..terminal.outputs import JsonOutput
from ..terminal.stages import shown
from ..terminal.status import Status, gravest, guarded, say


def _on_interrupt(
    traces: Sequence[Path], against: str | None = None, json: str | None = None, **_: Any
) -> None:
    interrupted(traces, against, json)


EPILOG = """\
Exit status: 0 if every trace ends as recorded, so a counterexample gives 0 on code that has its
mistake; 1 if one does not, as on code that is free of it.

With --fixed, as for a regression test: 0 if the code has none of the mistakes; 1 if it has one,
differs from the correct spec, or a task or thread raises.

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
) -> Status:
    """Replay traces on their spec, then on an implementation, comparing each state."""
    return replay_all(traces, against=against, json=json, model=model, fixed=fixed)


def replay_all(
    traces: Iterable[Path],
    *,
    against: str | None,
    json: str | None,
    model: str | None = None,
    fixed: bool = False,
) -> Status:
    """Replay every trace, even if some are unusable. Return the worst status. Raises UsageError."""
    output = JsonOutput(json)
    paths = list(files_of(traces))
    documents: list[dict[str, Any]] = []
    statuses = []
    said: set[str] = set()
    replays = Replays(len(paths), fixed=fixed)
    for number, path in enumerate(paths):
        if number:
            shown(f"replaying trace {number + 1} of {len(paths)}", read=False)
        try:
            loaded = load(path, model)
            code = _corrected(against or loaded.model.only_implementation()) if fixed else against
            result = run(loaded, code)
            told = read(loaded, result, code)
            status = _status_if_fixed(result, told) if fixed else status_of(result)
            if not output.on_stdout:  # it may run the code again, and be interrupted
                replays.add(Replayed(loaded, result, code, told, status))
        except KeyboardInterrupt:
            say("interrupted: inconclusive")
            documents += _unfinished(paths[number:])
            statuses.append(Status.INCONCLUSIVE)
            break
        except (UsageError, SpecErrors) as error:
            if str(error) not in said:  # as a wrong --against, which every trace would repeat
                say(str(error) if isinstance(error, SpecErrors) else f"error: {error}")
            said.add(str(error))
            statuses.append(Status.USAGE)
            documents.append({"trace": str(path), "outcome": "error", "reason": str(error)})
            continue
        statuses.append(status)
        about = {"code": None if told is None else told.mark.value}
        about["reading"] = None if told is None else told.text
        documents.append(describe(loaded, result, code) | about)
    status = gravest(statuses)
    replays.show(status)
    output.write(
        _document(documents, _corrected(against) if fixed and against else against, status)
    )
    return status


def _corrected(against: str) -> str:
    return f"{against.removesuffix(CORRECT)}{CORRECT}"


def interrupted(traces: Iterable[Path], against: str | None, json: str | None) -> None:
    """Write the JSON object of a replay that was interrupted before it began."""
    documents = _unfinished(traces)
    JsonOutput(json).write(_document(documents, against, Status.INCONCLUSIVE))


def _unfinished(paths: Iterable[Path]) -> list[dict[str, Any]]:
    outcome = Outcome.INCONCLUSIVE.value
    return [{"trace": str(p), "outcome": outcome, "reason": "interrupted"} for p in paths]


def _document(
    documents: list[dict[str, Any]], against: str | None, status: Status
) -> dict[str, Any]:
    return {"traces": documents, "against": against, "status": int(status)}


def _status_if_fixed(result: ReplayResult, told: ReplayVerdict | None) -> Status:
    """The exit status of a replay on code that must be free of the trace's mistake."""
    if result.outcome is Outcome.ADAPTER_ERROR:
        return Status.USAGE
    if (
        told is None or told.mark is CodeGrade.OPEN
    ):  # None: it ended on the spec, before the code ran
        return Status.INCONCLUSIVE
    return Status.HOLDS if told.mark is CodeGrade.GOOD else Status.VIOLATED
