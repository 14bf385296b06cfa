"""`quorate measure`: availability, times and costs of a model, from rates beside it."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from functools import partial
from pathlib import Path
from typing import Annotated

import typer

from quorate import api
from quorate.api.results import Result
from quorate.reports.measures import MarkovReport
from quorate.support.outputs import forms

from ..terminal.detail import is_verbose
from ..terminal.options import (
    MODEL_HELP,
    FlawOption,
    InstanceOption,
    JsonOption,
    SetOption,
    TimeLimitOption,
    int_option,
    path_option,
    text_option,
)
from ..terminal.outputs import JsonOutput, OutputTarget
from ..terminal.screen import NotChecked, ScreenSection, heading, more, show
from ..terminal.status import guarded, result_is_in

EPILOG = (
    "METHOD is a method of the spec that returns a bool, or 'not METHOD'. Without a question, "
    "those under [[measures]] in the manifest are answered."
)
_MODEL = f"{MODEL_HELP} Not needed for [dependencies] alone."
_PER = "Give each counter per NAME: a counter, an action, a METHOD turning true, or a duration."
_SHARE = "Long-run share of time in which it is true."
_MEAN = "Long-run mean of a method or variable that is a number."
_SWEEP = "Draw a curve over a parameter or a rate: servers=3,5,7 or 'restart=1 min..1 h'."
_SYMMETRY = "Count states up to renaming of nodes, where that is exact."

_Many = list[str] | None


@guarded(doing="measuring")
def command(
    model: Annotated[str | None, typer.Argument(metavar="[MODEL]", help=_MODEL)] = None,
    rates: Annotated[Path | None, path_option("FILE", "Rates. Default: the manifest's.")] = None,
    share: Annotated[_Many, text_option("METHOD", _SHARE)] = None,
    recovery: Annotated[_Many, text_option("METHOD", "Time until it is true again.")] = None,
    reach: Annotated[_Many, text_option("METHOD", "Time until it is first true.")] = None,
    by: Annotated[str, text_option("DURATION", "Probability of --reach by this time.")] = "",
    mean: Annotated[_Many, text_option("NAME", _MEAN)] = None,
    per: Annotated[_Many, text_option("NAME", _PER)] = None,
    sensitivity: Annotated[
        bool, typer.Option("--sensitivity", help="Rank the rates by their effect.")
    ] = False,
    sweep: Annotated[str, text_option("NAME=VALUES", _SWEEP)] = "",
    export: Annotated[
        Path | None, path_option("FILE", "Write the chain for PRISM and Storm; as DRN to FILE.drn.")
    ] = None,
    instance: InstanceOption = None,
    set_: SetOption = None,
    flaw: FlawOption = None,
    symmetry: Annotated[bool, typer.Option("--symmetry/--no-symmetry", help=_SYMMETRY)] = True,
    max_states: Annotated[int | None, int_option("Simulate a graph of more than N states.")] = None,
    time_limit: TimeLimitOption = None,
    seed: Annotated[int, int_option("Random seed of a simulation.", 0)] = 0,
    json: JsonOption = None,
) -> Result[Sequence[MarkovReport]]:
    """Compute availability, recovery times and costs of a model, as a Markov chain with rates."""
    output = JsonOutput(json)
    chain = OutputTarget(str(export) if export else None, "--export", forms.CHAIN)
    result = api.measure(
        model,
        set_,
        rates=rates,
        share=share,
        recovery=recovery,
        reach=reach,
        by=by,
        mean=mean,
        per=per,
        sensitivity=sensitivity,
        sweep=sweep,
        export=chain.write_text if chain.on_stdout else export,
        instance=instance,
        flaws=flaw,
        symmetry=symmetry,
        max_states=max_states,
        time_limit=time_limit,
        seed=seed,
    )
    if export and result and not chain.on_stdout:
        result_is_in(str(export))
    is_repeated = any(len(values or ()) > 1 for values in (share, recovery, reach, mean, per))
    return show(result, output, partial(_details, in_full=is_repeated))


def _details(found: Sequence[MarkovReport], *, in_full: bool) -> Iterator[ScreenSection]:
    """Each measurement; of several, only in brief unless they are wanted `in_full`."""
    yield NotChecked()  # Each omission stands below its figures.
    if len(found) > 1 and not (in_full or is_verbose()):
        yield found[0].setting
        for report in found:
            yield heading(report.name)
            yield from (f"  {line}" for line in (report.answer, *report.remarks()))
        yield from more("every figure and curve")
        return
    for report in found:
        if report.name:
            yield heading(report.name)
        yield from report.lines()
