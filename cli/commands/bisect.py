"""`quorate bisect`: finds the versions of a package that reproduce a trace."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path
from typing import Annotated, Any

from quorate import api
from quorate.api.accepted_doubts import Acceptances
from quorate.api.arguments import optional_model_name
from quorate.api.functions.bisect import BisectReport, bisection_result
from quorate.api.results import Result

from ..terminal.observer import say
from ..terminal.options import JsonOption, TracedCfgOption, TracedOption, path_argument, text_option
from ..terminal.outputs import JsonOutput
from ..terminal.screen import show
from ..terminal.status import guarded


def _on_interrupt(trace: Path, package: str, json: str | None = None, **_: Any) -> None:
    """Write the JSON object of a search that was interrupted before it began."""
    report = BisectReport(trace=trace, package=package, interrupted=True)
    JsonOutput(json).write_result(bisection_result(report, Acceptances()))


@guarded(interrupted=_on_interrupt, doing="trying versions")
def command(
    trace: Annotated[Path, path_argument("TRACE", "A trace that shows the bug.")],
    package: Annotated[str, text_option("NAME", "The implementation's name in the package index.")],
    good: Annotated[str | None, text_option("VERSION", "A version without the bug.")] = None,
    bad: Annotated[str | None, text_option("VERSION", "A version with the bug.")] = None,
    model: TracedOption = None,
    json: JsonOption = None,
    cfg: TracedCfgOption = None,
) -> Result[BisectReport]:
    """Find the versions of a package that introduced and fixed the bug in a trace."""
    model = optional_model_name(model, cfg)
    output = JsonOutput(json)
    result = api.bisect(trace, package=package, good=good, bad=bad, model=model)
    if result.evidence.interrupted:
        say("interrupted: inconclusive")
        output.write_result(result)
        return result
    return show(result, output, _details, whole=True)  # It took long, so nothing is cut.


def _details(report: BisectReport) -> Iterator[str]:
    yield f"{report.trace} on {report.package}"
    for index, step in sorted(report.tried.items()):
        yield f"  {report.versions[index]:8} {step.outcome.words}{step.reason}"
