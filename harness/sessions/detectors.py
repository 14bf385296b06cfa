"""The steps of `models.environment.FailureDetector`, for cores that take its news as events."""

from __future__ import annotations

from collections.abc import Callable
from functools import partial
from typing import Any

from ..adapter import StepRefused
from .networks import StepArguments
from .session import CoreSession
from .vocabulary import Action

_Event = Callable[[str], object]


def detector_actions(suspected: _Event, trusted: _Event) -> dict[str, Action]:
    """Entries for `Vocabulary.actions`. Both events are made from the name of the observed node.

    The variable `mistakes` is counted in the session's `common`, where the adapter sets it to 0.
    With `unprompted=("suspect",)`, a simulation has a detector that is late but never errs.
    """

    def err(session: CoreSession[Any], given: StepArguments) -> None:
        _report(suspected, session, given, up=True)
        session.common["mistakes"] += 1

    return {
        "suspect": partial(_report, suspected, up=False),
        "suspect_wrongly": err,
        "trust": partial(_report, trusted, up=True),
    }


def _report(event: _Event, session: CoreSession[Any], given: StepArguments, *, up: bool) -> None:
    name = given["node"].name
    if session.sites[name].up != up:
        raise StepRefused(f"{name} is {'down' if up else 'up'}")
    session.feed(given["observer"].name, event(name))
