"""`quorate bisect`: finds the versions of a package that reproduce a trace."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path
from typing import Annotated, Any

from quorate import api
from quorate.api.arguments import optional_model_name
from quorate.api.functions.bisect import BisectReport, bisection_result
from quorate.api.judging.bisection import VersionBisection
from quorate.api.results import Result

from ..terminal.observer import say
from ..terminal.options import CfgOption, JsonOption, TracedOption, path_argument, text_option
from ..terminal.outputs import JsonOutput
from ..terminal.screen import show
from ..terminal.status import guarded


def _on_interrupt(trace: Path, package: str, json: str | None = None, **_: Any) -> None:
    interrupted(trace, package, json)


@guarded(interrupted=_on_interrupt, doing="trying versions")
def command(
    trace: Annotated[Path, path_argument("TRACE", "A trace that shows the bug.")],
    package: Annotated[str, text_option("NAME", "The implementation's name in the package index.")],
    good: Annotated[str | None, text_option("VERSION", "A version without the bug.")] = None,
    bad: Annotated[str | None, text_option("VERSION", "A version with the bug.")] = None,
    model: TracedOption = None,
    json: JsonOption = None,
    cfg: CfgOption = None,
) -> Result[BisectReport]:
    """Find the versions of a package that introduced and fixed the bug in a trace."""
    model = optional_model_name(model, cfg)
    return bisect(trace, package=package, good=good, bad=bad, json=json, model=model)


def bisect(
    path: Path,
    *,
    package: str,
    good: str | None,
    bad: str | None,
    json: str | None,
    model: str | None = None,
) -> Result[BisectReport]:
    """Run the command, and return its result."""
    output = JsonOutput(json)
    result = api.bisect(path, package=package, good=good, bad=bad, model=model)
    if result.evidence.interrupted:
        say("interrupted: inconclusive")
        output.write_result(result)
        return result
    return show(result, output, _details, whole=True)  # It took long, so nothing is cut.


def interrupted(
    path: Path, package: str, json: str | None, search: VersionBisection | None = None
) -> Result[BisectReport]:
    """Write the JSON object of an interrupted search, which may not have begun."""
    report = BisectReport(trace=path, package=package, interrupted=True)
    if search is not None:
        report = replace(report, versions=search.versions, tried=search.tried)
    result = bisection_result(report)
    JsonOutput(json).write_result(result)
    return result


def _details(report: BisectReport) -> Iterator[str]:
    yield f"{report.trace} on {report.package}"
    for index, step in sorted(report.tried.items()):
        yield f"  {report.versions[index]:8} {step.outcome.words}{step.reason}"
