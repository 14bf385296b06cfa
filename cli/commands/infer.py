"""`quorate infer`: finds auxiliary invariants and prints them as Python or as TLA+."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path
from typing import Annotated

from quorate import api
from quorate.api.functions.infer import LARGEST_CLAUSE, InferenceReport
from quorate.api.results import Result
from quorate.checkers.result import Verdict

from ..rendering.checks import check_details
from ..terminal import options
from ..terminal.detail import is_quiet
from ..terminal.outputs import JsonOutput
from ..terminal.screen import ScreenSection, show, to_copy
from ..terminal.status import guarded, tell, tolerating_closed_output


@guarded(doing="looking for invariants")
def command(
    model: options.ModelArgument,
    instance: options.InstanceOption = None,
    set_: options.SetOption = None,
    cfg: options.CfgOption = None,
    property_: Annotated[
        list[str] | None,
        options.text_option("NAME", "Invariant to prove. Default: the one checked.", "--property"),
    ] = None,
    variables: Annotated[
        int | None,
        options.int_option("Maximum quantified variables per clause.", 0, LARGEST_CLAUSE),
    ] = None,
    literals: Annotated[
        int | None, options.int_option("Maximum literals per clause.", 1, LARGEST_CLAUSE)
    ] = None,
    time_limit: options.TimeLimitOption = None,
    out: Annotated[
        Path | None, options.path_option("FILE", "Write the invariants to this .py or .tla file.")
    ] = None,
    trace_dir: options.TraceDirOption = None,
    json: options.JsonOption = None,
) -> Result[InferenceReport]:
    """Find auxiliary invariants that make a property inductive."""
    output = JsonOutput(json)
    result = api.infer(
        model,
        set_,
        instance=instance,
        cfg=cfg,
        properties=property_,
        variables=variables,
        literals=literals,
        time_limit=time_limit,
        out=out,
        trace_dir=trace_dir,
    )
    show(result, output, _details)
    report = result.evidence
    if (
        (report.lemmas or report.conjunction)
        and report.out is None
        and not (output.on_stdout or is_quiet())
    ):
        with tolerating_closed_output():  # Source is neither wrapped nor shortened.
            tell(f"\n{report.source}", nl=False)
    return result


def _details(report: InferenceReport) -> Iterator[ScreenSection]:
    yield from check_details(report)
    if report.learnt:
        yield f"\nlearnt from {report.learnt}"
    if report.out is not None:
        yield f"the invariants are in {report.out}"
    if (report.lemmas or report.conjunction) and report.result.verdict is Verdict.HOLDS:
        place = "at the end of the module" if report.conjunction else "into the class"
        yield f"paste the invariants {place} {report.model.spec_name}"
        yield to_copy("then check:", report.proof_command)
