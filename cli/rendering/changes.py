"""Shows the review of a change: the runs that break earlier promises, and the list of changes."""

from __future__ import annotations

from collections.abc import Iterator
from functools import partial

from rich.text import Text

from quorate.reports.changes import change_text
from quorate.reports.contents import ChangeReview
from quorate.traces.display.diagram import sketch

from ..terminal.detail import is_verbose
from ..terminal.screen import ScreenSection, more


def review_details(review: ChangeReview, *, with_models: bool) -> Iterator[ScreenSection]:
    """The first counterexample, or under `-v` all, and a line for each change."""
    broken = [
        (promise.name, promise.old.why, trace)
        for promise in review.promises
        if promise.old and (trace := promise.old.trace())
    ]
    for name, why, trace in broken if is_verbose() else broken[:1]:
        yield Text(f"\nthe old {name} on the new design", style="bold red")
        yield from (f"  {line}" for line in why)
        yield partial(sketch, trace, fails=True)
    if broken[1:] and not is_verbose():
        yield from more(f"all {len(broken)} counterexamples")
    if review.changes:
        yield Text(f"\nchanges since {review.since}", style="bold")
        yield from (
            f"  {change_text(change, with_models=with_models)}" for change in review.changes
        )
    elif not review.promises:
        yield f"no design has changed since {review.since}"
