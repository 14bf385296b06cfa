"""`quorate replay`: runs traces on their spec, then on an implementation."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from contextlib import nullcontext, suppress
from dataclasses import replace
from functools import partial
from pathlib import Path
from typing import Annotated, Any

import typer

from quorate.api.arguments import optional_model_name
from quorate.api.functions.replay import replay
from quorate.api.results import Result
from quorate.api.running.replay import files_of
from quorate.api.running.replay_verdict import (
    FinishedReplay,
    ReplayedFile,
    replay_document,
    unfinished,
)
from quorate.checkers.result import INTERRUPTED
from quorate.support.errors import UsageError
from quorate.support.omissions import Omission
from quorate.support.results import Status
from quorate.traces.itf.document import read_document

from ..rendering.nodes import described_on_nodes
from ..rendering.replays import outcome_of, replay_details
from ..terminal.detail import is_verbose
from ..terminal.hash_seed import with_hash_seed
from ..terminal.options import (
    AGAINST_HELP,
    JsonOption,
    TracedCfgOption,
    TraceDirOption,
    TracedOption,
    path_argument,
    text_option,
)
from ..terminal.outputs import JsonOutput
from ..terminal.own_process import continue_in_fork, muting_code, say_last_words
from ..terminal.screen import present
from ..terminal.status import guarded


def _unanswered(
    traces: Sequence[Path],
    against: str | None,
    json: str | None,
    reason: str = INTERRUPTED,
    doubts: Sequence[Omission] = (),
    **_: Any,
) -> None:
    """Write the JSON object of replays that were interrupted, or whose process has hung or died."""
    outcomes = [replace(outcome, reason=reason) for outcome in unfinished(traces)]
    JsonOutput(json).write(replay_document(outcomes, against, Status.INCONCLUSIVE), doubts)


EPILOG = """\
Exit status: 0 if every trace ends as recorded, so a counterexample gives 0 on code that has its
mistake; 1 if one does not, as on code that is free of it.

With --fixed, as for a regression test: 0 if the code does what the correct design does where each
flaw acts; 1 if it has a mistake, differs from the correct spec, or a task or thread raises.

Free nodes are steered along a trace, which is reproduced if its claim breaks in their own state.
With --fixed, and for a failure that conform has saved: 1 if something fails, and otherwise 0.

In all cases: 2 for a wrong command, trace or adapter, 3 inconclusive, 4 internal error.
"""

_FIXED_HELP = "Fail if the code has a trace's mistake. Flaws stay switched off."
_AGAINST_HELP = f"{AGAINST_HELP} Default: none, or with --fixed the only one."


@guarded(interrupted=_unanswered, doing="replaying")
def command(
    traces: Annotated[list[Path], path_argument("TRACE...", "Traces, folders or corpus:MODEL.")],
    against: Annotated[str | None, text_option("NAME", _AGAINST_HELP)] = None,
    model: TracedOption = None,
    fixed: Annotated[bool, typer.Option("--fixed", help=_FIXED_HELP)] = False,
    json: JsonOption = None,
    trace_dir: TraceDirOption = None,
    cfg: TracedCfgOption = None,
) -> Result[list[ReplayedFile]]:
    """Replay traces on their spec, then on an implementation, comparing each state."""
    with_hash_seed(next(_hash_seeds(traces), ""))
    if against or fixed:
        continue_in_fork(partial(_unanswered, traces, against, json))
    model = optional_model_name(model, cfg)
    return _replay_all(
        traces, against=against, json=json, model=model, fixed=fixed, trace_dir=trace_dir
    )


def _hash_seeds(traces: Iterable[Path]) -> Iterator[object]:
    """The PYTHONHASHSEED of each trace that has a schedule."""
    for path in filter(Path.is_file, files_of(traces)):  # a pipe can be read only once
        with suppress(UsageError, OSError, LookupError, TypeError):  # its replay will tell
            if b'"hash_seed"' in path.read_bytes():  # quicker than reading each trace twice
                meta: Any = read_document(path).meta
                yield meta["overlap"]["schedule"]["hash_seed"]


def _replay_all(
    traces: Iterable[Path],
    *,
    against: str | None,
    json: str | None,
    model: str | None,
    fixed: bool,
    trace_dir: Path | None,
) -> Result[list[ReplayedFile]]:
    """Replay every trace, even if some are unusable, and print the result. Raises UsageError."""
    output = JsonOutput(json)
    traces = list(traces)
    paths = list(files_of(traces))
    described: list[ReplayedFile] = []

    def describe(finished: object) -> None:
        if not isinstance(finished, FinishedReplay):
            return  # The result keeps all that describes a replay on free nodes.
        all_good = all(earlier.status is Status.HOLDS for earlier in described)
        first_wrong = all_good and finished.status is not Status.HOLDS
        described.append(outcome_of(finished, alone=len(paths) == 1, first_wrong=first_wrong))

    on_replay = None if output.on_stdout else describe
    has_code = against is not None or fixed
    with muting_code() if has_code and not is_verbose() else nullcontext():
        result = replay(
            traces,
            against=against,
            model=model,
            fixed=fixed,
            trace_dir=trace_dir,
            on_replay=on_replay,
        )
    if result.status is Status.USAGE:
        say_last_words()
    if not output.on_stdout:
        described += described_on_nodes(result.evidence)
    if described:
        unusable = [outcome for outcome in result.evidence if outcome.summary is None]
        present(result, lambda _: replay_details(described + unusable))
    output.write_result(result)
    return result
