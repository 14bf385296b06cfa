"""The function behind `quorate review`."""

from __future__ import annotations

import dataclasses
from collections.abc import Iterable

from quorate.checkers.specs.review.result import ReviewResult
from quorate.checkers.specs.string_coverage import untried_in
from quorate.reports.json_objects import Json
from quorate.support.results import CommandResult

from .. import arguments
from ..accepted_doubts import Acceptances
from ..arguments import Parameters, PathLike, SpecLike
from ..calls import api_function
from ..catalog.locations import located
from ..judging.reviewing import subject_of
from ..observer import progress_meter
from ..progress import ProgressCallback
from ..results import Result
from ..running.second_opinion import require_same

SECONDS = 45.0
"""The default time limit. With the start of the program, a review ends within a minute."""


class ReviewedSpec(Result[ReviewResult]):
    """The result of `review`."""

    def _document(self) -> Json:
        return dataclasses.asdict(self.evidence)


@api_function
def review(
    spec: SpecLike,
    parameters: Parameters | None = None,
    *,
    instances: Iterable[str] | None = None,
    slow: bool = False,
    time_limit: float | None = None,
    workers: int = 1,
    cfg: PathLike | None = None,
    deadlock: bool | None = None,
    progress: ProgressCallback | None = None,
) -> Result[ReviewResult]:
    """Find claims that cannot fail and unused parts of a spec, as `quorate review` does.

    It takes the manifest's fast instances that have no flaws and are expected to hold. It raises
    each node set and each bound by one, and then all together, and switches on the faults that no
    instance has. In a TLA+ module it raises only the constants under `grow`. It cannot raise a
    plain number, as in `within(self.term < 3)`. It also takes random runs at much larger sizes,
    unless `QUORATE_COUNTS` has `review_steps=0`. Without `time_limit` it stops after 45 seconds,
    and lists what it has not finished.

    The status is 1 if a claim is violated, or empty, which means that it cannot fail in its
    instance. A class that is not compiled has no mutants, so only a flaw can show that its claims
    can fail. Otherwise the status is 3 if a claim is undecided in every instance. That can happen
    if a mutant has endless states, so bound a counter with `within` or a `CONSTRAINT`, and not with
    a guard.
    """
    from quorate.checkers.specs.review import engine

    arguments.require_whole(1, arguments.MOST_WORKERS, workers=workers)
    arguments.require_seconds(time_limit=time_limit)
    model = arguments.model_of(spec, cfg)
    subject = subject_of(
        model,
        instances=arguments.names_of("instances", instances),
        set_=arguments.assignments_of(parameters),
        slow=slow,
        deadlock=deadlock,
    )
    first = subject.build(subject.cases[0].parameters, subject.cases[0].flaws)
    doubts = require_same(model, first) if first.compiled else ()
    with progress_meter() as meter:
        rated = engine.review(
            subject, time_limit=time_limit or SECONDS, workers=workers or 1, progress=meter.say
        )
    omissions = located(model, (*rated.omissions, *untried_in(first)))
    verdict = CommandResult(
        status=rated.status,
        outcome=rated.summary,
        reason="",
        evidence=rated,
        covered=rated.tally,
        omissions=(*omissions, *doubts),
    )
    return ReviewedSpec.of(verdict, Acceptances(model))
