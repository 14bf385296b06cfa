"""`quorate replay`: runs traces on their spec, then on an implementation."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from pathlib import Path
from typing import Annotated, Any

import typer

from ...language.base.diagnostics import SpecErrors
from ...language.base.failures import UsageError
from ...language.base.plurals import counted
from ...traces.display.printing import printed
from ...traces.formatting import step_text
from ...traces.judgement import Mark, Reading
from ...traces.replay import ReplayResult
from ...traces.trace import Outcome
from ..catalog.settings import assignments, chosen
from ..running.instances import CORRECT
from ..running.replay import Loaded, describe, files_of, load, read, run, status_of
from ..terminal.options import AGAINST_HELP, JsonOption, TracedOption, path_argument, text_option
from ..terminal.outputs import JsonOutput
from ..terminal.stages import shown
from ..terminal.status import Status, gravest, guarded, say, tell, unread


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


@guarded(interrupted=_on_interrupt, doing="replaying")
def command(
    traces: Annotated[list[Path], path_argument("TRACE...", "Traces (*.itf.json) or folders.")],
    against: Annotated[str | None, text_option("NAME", AGAINST_HELP)] = None,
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
    if fixed:
        if against is None:
            raise UsageError("--fixed judges an implementation: name it with --against")
        against = f"{against.removesuffix(CORRECT)}{CORRECT}"
    output = JsonOutput(json)
    paths = list(files_of(traces))
    documents: list[dict[str, Any]] = []
    statuses = []
    said: set[str] = set()
    for number, path in enumerate(paths):
        if number:
            shown(f"replaying trace {number + 1} of {len(paths)}", read=False)
        try:
            loaded = load(path, model)
            result = run(loaded, against)
            told = read(loaded, result, against)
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
        if not output.on_stdout:
            with unread():
                _print(loaded, result, against, told)
        statuses.append(_status_if_fixed(result, told) if fixed else status_of(result))
        about = {"code": None if told is None else told.mark.value}
        about["reading"] = None if told is None else told.text
        documents.append(describe(loaded, result, against) | about)
    status = gravest(statuses)
    output.write(_document(documents, against, status))
    return status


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


def _status_if_fixed(result: ReplayResult, told: Reading | None) -> Status:
    """The exit status of a replay on code that must be free of the trace's mistake."""
    if result.outcome is Outcome.ADAPTER_ERROR:
        return Status.USAGE
    if told is None or told.mark is Mark.OPEN:  # None: it ended on the spec, before the code ran
        return Status.INCONCLUSIVE
    return Status.HOLDS if told.mark is Mark.GOOD else Status.VIOLATED


_COLOURS = {Mark.GOOD: "green", Mark.BAD: "red", Mark.OPEN: "yellow"}


def _print(loaded: Loaded, result: ReplayResult, against: str | None, told: Reading | None) -> None:
    meta = loaded.trace.meta
    settings = assignments(chosen(loaded.model, meta.parameters))
    about = " ".join([meta.model, *settings, *(f"+{flaw}" for flaw in meta.flaws)])
    claim = f": {meta.property} ({meta.property_kind})" if meta.property else ""
    colour = {Status.HOLDS: "green", Status.INCONCLUSIVE: "yellow"}.get(status_of(result), "red")
    word = result.outcome.value.replace("_", " ")
    tell(f"{loaded.path}\n  {about}{claim}, {counted(len(loaded.trace), 'state')}")
    for step, lines in printed(loaded.trace, loaded.instance).items():
        for line in lines if step <= result.step + 1 else ():
            tell(f"  {step:>3} > {line}")
    for line in result.lifted.lines(loaded.trace) if result.lifted else ():
        tell(f"  {line}")
    tell(f"  {word}", fg=colour if told is None else None, bold=True, nl=False)
    # The recorded outcome applies only to code with the trace's flaws switched on.
    correct = against is not None and against.endswith(CORRECT)
    expected = "" if result.as_expected or correct else f" (expected: {result.expected.value})"
    side = against if against is not None and result.on == "implementation" else result.on
    place = f" at step {result.step}" + (f", {step_text(result.label)}" if result.label else "")
    tell(f" on {side}{place}{expected}\n    {result.reason}")
    for line in (*result.diff, *(result.why_not.lines() if result.why_not else ()), *result.notes):
        tell(f"    {line}")
    if told is not None:
        tell(f"  {told.text}", fg=_COLOURS[told.mark], bold=True)
