"""`quorate measure`: availability, times and costs of a model, from rates beside it."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import replace
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING, Annotated, Any

import typer

from ...api.catalog.layers import select_layer
from ...api.catalog.manifest import MeasureEntry
from ...api.catalog.registry import find
from ...api.catalog.settings import assignments, resolve_settings
from ...api.running.measure import (
    MarkovLimits,
    document,
    of_dependencies,
    rates_of,
    read_rates,
    require_no_variation,
    run,
)
from ...reports.measures import MarkovReport
from ...support.errors import UsageError
from ...support.omissions import within
from ...support.results import CommandResult, Status
from ...traces.display.fitting import Line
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
from ..terminal.screen import heading, more, publish
from ..terminal.status import guarded

if TYPE_CHECKING:  # it needs SciPy
    from ...checkers.specs.measure.chain import MarkovChain
    from ...checkers.specs.measure.figures import MarkovQuery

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
) -> CommandResult[Sequence[MarkovReport]]:
    """Compute availability, recovery times and costs of a model, as a Markov chain with rates."""
    output = JsonOutput(json)
    common = MeasureEntry("", "", instance or "", {}, sensitivity=sensitivity, sweep=sweep)
    asked = _questions(common, by, share=share, recovery=recovery, reach=reach, mean=mean, per=per)
    if export and (sweep or asked[1:]):
        other = "--sweep" if sweep else "a repeated question"
        raise UsageError(f"--export writes one chain, so it cannot go with {other}")
    exporter = _MarkovChainExporter(export) if export else None
    limits = MarkovLimits(symmetry, max_states, time_limit, seed, exporter)
    if model is None:
        found = [_without_model(rates, asked[0])]
    else:
        given = rates, set_ or [], flaw or [], limits
        found = [report for one in asked for report in _measurements(model, one, *given)]
    result = publish(_result(found), output, partial(_details, in_full=len(asked) > 1), _document)
    if exporter and not exporter.written:
        raise UsageError(f"--export {export}: no chain was written")
    return result


def _questions(common: MeasureEntry, by: str, **given: _Many) -> list[MeasureEntry]:
    """An entry for the first value of each option, a further one for the second, and so on."""
    found = []
    for at in range(max(1, *(len(values or ()) for values in given.values()))):
        own: dict[str, Any] = {name: one[at] for name, one in given.items() if one and one[at:]}
        name = ", ".join(f"{option} {value}" for option, value in own.items())
        found.append(replace(common, name=name, by="" if at and "reach" not in own else by, **own))
    return found if found[1:] else [replace(found[0], name="")]


def _result(found: Sequence[MarkovReport]) -> CommandResult[Sequence[MarkovReport]]:
    """The first answer, or the first refusal."""
    omissions = tuple(each for one in found for each in within(one.name, one.omissions))
    refusal = next((each.subject for one in found for each in one.refusals), "")
    status = Status.INCONCLUSIVE if refusal else Status.HOLDS
    outcome = "inconclusive" if refusal else found[0].answer
    return CommandResult(status, outcome, refusal, found, found[0].setting, omissions)


def _document(found: Sequence[MarkovReport]) -> dict[str, Any]:
    return {"measures": [document(one) for one in found]} if found[0].name else document(found[0])


def _details(found: Sequence[MarkovReport], *, in_full: bool) -> Iterator[Line]:
    """Each measurement; of several, only in brief unless they are wanted `in_full`."""
    if len(found) > 1 and not (in_full or is_verbose()):
        yield found[0].setting
        for one in found:
            yield heading(one.name)
            yield from (f"  {line}" for line in (one.answer, *one.remarks()))
        yield from more("every figure and curve")
        return
    for one in found:
        yield from [heading(one.name)] if one.name else ()
        yield from one.lines()


def _is_question(asked: MeasureEntry) -> bool:
    return any((asked.share, asked.recovery, asked.reach, asked.by, asked.per, asked.mean))


def _without_model(rates: Path | None, asked: MeasureEntry) -> MarkovReport:
    needs = read_rates(rates)[1] if rates and not _is_question(asked) else None
    if needs is None:
        raise UsageError("give a MODEL, or only --rates FILE with [dependencies]")
    require_no_variation(asked)
    return of_dependencies(needs, str(rates))


def _measurements(
    name: str,
    asked: MeasureEntry,
    rates: Path | None,
    set_: list[str],
    flaws: list[str],
    limits: MarkovLimits,
) -> list[MarkovReport]:
    model, settings = select_layer(find(name), asked.instance or None, set_, flaws)
    listed = model.manifest.measures if model.manifest else ()
    if _is_question(asked) or limits.export or not listed:
        return [run(model, settings, asked, rates or rates_of(model, asked), limits)]
    found = []
    for entry in listed:
        given = assignments({**entry.parameters, **settings.given.parameters})
        own = resolve_settings(
            model, instance=asked.instance or entry.instance or None, set_=given, flaws=flaws
        )
        swept = entry.sweep.partition("=")[0].strip()
        changed = replace(
            entry,
            sensitivity=asked.sensitivity or entry.sensitivity,
            sweep=asked.sweep or ("" if swept in settings.given.parameters else entry.sweep),
        )
        one = run(model, own, changed, rates or rates_of(model, entry), limits)
        found.append(replace(one, name=entry.name))
    return found


class _MarkovChainExporter:
    """Writes a chain to the file of `--export`."""

    def __init__(self, path: Path) -> None:
        self._output, self._drn = OutputTarget(str(path), "--export"), path.suffix == ".drn"
        self.written = False

    def __call__(self, chain: MarkovChain, question: MarkovQuery) -> None:
        from ...checkers.specs.measure.export import export_chain

        self.written = self._output.write_text(export_chain(chain, question, drn=self._drn))
