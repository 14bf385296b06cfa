"""`quorate review`: how much each "holds" of a model is worth."""

from __future__ import annotations

import dataclasses
from collections.abc import Iterator
from typing import Annotated, Any

from quorate import api
from quorate.api.functions.review import SECONDS
from quorate.api.results import Result
from quorate.checkers.specs.review.result import (
    ClaimStrength,
    FindingKind,
    ReviewFinding,
    ReviewResult,
)
from quorate.support.omissions import INTERRUPTION, OmissionKind
from quorate.traces.display.fitting import Line

from ..terminal import options
from ..terminal.detail import is_verbose
from ..terminal.observer import say
from ..terminal.outputs import JsonOutput
from ..terminal.screen import NotChecked, heading, show, to_copy
from ..terminal.status import guarded

_IN_SECTIONS = OmissionKind.STOPPED, OmissionKind.UNCHECKED_NEARBY
_SHOWN = 3
"""Lines of each list, without `--verbose`."""
_STEPS_SHOWN = 10


def _on_interrupt(model: str, json: str | None, **_: Any) -> None:
    JsonOutput(json).write(
        dataclasses.asdict(ReviewResult(model, interrupted=True)), [INTERRUPTION]
    )


@guarded(interrupted=_on_interrupt, doing="reviewing")
def command(
    model: options.ModelArgument,
    instance: Annotated[
        list[str] | None,
        options.text_option("NAME", "Instance to review. Default: all fast ones that hold."),
    ] = None,
    set_: options.SetOption = None,
    slow: options.SlowOption = None,
    time_limit: Annotated[
        float | None, options.seconds_option(f"Stop after this time. Default: {SECONDS:.0f}.")
    ] = None,
    workers: options.WorkersOption = 1,
    json: options.JsonOption = None,
    cfg: options.CfgOption = None,
    deadlock: options.DeadlockOption = None,
) -> Result[ReviewResult]:
    """Find claims that cannot fail, or fail just beyond an instance, and unused parts of a spec."""
    output = JsonOutput(json)
    result = api.review(
        model,
        set_,
        cfg=cfg,
        deadlock=deadlock,
        instances=instance,
        slow=bool(slow),
        time_limit=time_limit,
        workers=workers,
    )
    others = NotChecked([limit for limit in result.omissions if limit.kind not in _IN_SECTIONS])
    show(result, output, lambda review: [*_details(review), others])
    if result.evidence.interrupted:
        say("interrupted: inconclusive")
    return result


def _details(result: ReviewResult) -> Iterator[Line]:
    verbose = is_verbose()
    yield f"{result.model}: {result.tally}"
    for kind, findings in result.by_kind.items():
        yield heading(kind.heading)
        if kind.is_violation:
            for finding in findings:
                yield from _violation(finding)
        else:
            every = verbose or kind.is_empty
            yield from _listed([_told(finding) for finding in findings], every=every)
        yield f"  → {result.advice(kind)}"
    if verbose and result.claims(ClaimStrength.TESTED):
        yield heading("Claims that can fail")
        tested = [
            f"{rating.claim} in {rating.instance}: by {rating.why}"
            for rating in result.ratings
            if rating.worth is ClaimStrength.TESTED
        ]
        yield from _listed(tested, every=True)
    if result.also_holding:
        yield heading("The claims also hold with")
        yield f"  {'; '.join(result.also_holding)}"
    if result.sampled:
        yield heading("Random runs found no violation with")
        yield from _listed(result.sampled, every=verbose)
    if result.unchecked:
        yield heading("Not checked")
        yield from _listed(result.unchecked, every=verbose)
    if result.unfinished:
        yield heading("Not finished")
        yield from _listed(list(result.unfinished), every=verbose)
        is_blocked = FindingKind.VIOLATED in result.by_kind  # More time would not get past that.
        if not is_blocked and result.unfinished != result.undecidable:
            yield "  → Raise --time-limit, or choose an --instance."


def _told(finding: ReviewFinding) -> str:
    place = f"{finding.file}:{finding.line}: " if finding.file else ""
    return place + finding.sentence + (f"\n    {finding.command}" if finding.command else "")


def _violation(finding: ReviewFinding) -> Iterator[Line]:
    yield f"  {_told(dataclasses.replace(finding, command=''))}"
    steps = [f"    {number:3}  {step}" for number, step in enumerate(finding.run, 1)]
    if len(steps) > _STEPS_SHOWN and not is_verbose():
        steps[: 1 - _STEPS_SHOWN] = ["    ...  -v shows all steps"]
    yield from steps
    if finding.command:
        yield to_copy("   ", finding.command)


def _listed(texts: list[str], *, every: bool) -> Iterator[str]:
    shown = texts if every or len(texts) <= _SHOWN + 1 else texts[:_SHOWN]
    yield from (f"  {text}" for text in shown)
    if len(shown) < len(texts):
        yield f"  and {len(texts) - len(shown)} more, which -v shows"
