"""Keeps a run of the spec for each key, and decides if the code's view of a key fits its run."""

from __future__ import annotations

from collections.abc import Collection, Sequence

from quorate.harness.adapter import AnyAdapter
from quorate.language.instance import Instance
from quorate.language.ir.nodes import Kind
from quorate.language.values.labels import Label
from quorate.traces.differences import FieldDiff, state_differences
from quorate.traces.partial_states import Named
from quorate.traces.spec_run import SpecRun

from .choices import ChoiceJudge, Fit, FittingRun, agreeing

SHARED_KINDS = Kind.CRASH, Kind.RESTART, Kind.PARTITION, Kind.HEAL
"""The kinds of step that always concern all keys."""
_AMBIGUOUS = 16  # the most runs that may explain the view of one key


class KeyMismatch(Exception):
    """The view of a key fits no run of the spec. `run` is the one that comes nearest."""

    def __init__(self, key: int, run: SpecRun, differences: tuple[FieldDiff, ...]) -> None:
        super().__init__(key)
        self.key = key
        self.run = run
        self.differences = differences


class Undecidable(Exception):
    """A run cannot be judged any further. The message says why."""


class KeyJudge(ChoiceJudge):
    """Judges steps of several keys. The actions in `shared` may concern any of them.

    A step of one key must leave all others as they are. A shared step needs all keys to allow it.
    After it, each key has either taken it or stayed as it was, and at least one has taken it. No
    key escapes a fault.
    """

    def __init__(self, instance: Instance, adapter: AnyAdapter, shared: Collection[str]) -> None:
        super().__init__(instance, adapter)
        actions = instance.ir.actions
        self.shared = {*shared, *(action.name for action in actions if action.kind in SHARED_KINDS)}

    def records_result(self, action: str) -> bool:
        """See `ChoiceJudge`. A shared step has one result for all keys, which the spec lacks."""
        return super().records_result(action) and action not in self.shared

    def allows(self, histories: Sequence[FittingRun], label: Label) -> bool:
        """True if a key can take a step, whichever of its histories is the true one."""
        return all(self.like(history.last, label) for history in histories)

    def judged(
        self,
        keys: Sequence[Sequence[FittingRun]],
        actor: int,
        label: Label,
        views: Sequence[Named],
        result: object,
    ) -> list[list[FittingRun]]:
        """The histories of all keys after an allowed step. Raises KeyMismatch and Undecidable."""
        is_shared = label.action in self.shared
        fits: list[list[Fit]] = []
        for key, (histories, view) in enumerate(zip(keys, views, strict=True)):
            fits.append([])
            for history in histories:
                moved = []
                if is_shared or key == actor:
                    steps = self.like(history.last, label)
                    moved = list(
                        self.moved(history, steps, view, result, has_own_result=not is_shared)
                    )
                fits[key] += moved
                if not moved or (is_shared and label.kind not in SHARED_KINDS):
                    differences = state_differences(self.named(history.last), view)
                    fits[key].append(Fit(history, differences, has_moved=False))
        unexplained = [key for key, own in enumerate(fits) if all(fit.differences for fit in own)]
        is_taken = any(fit.has_moved and not fit.differences for own in fits for fit in own)
        if not is_taken:
            fits[actor] = [fit for fit in fits[actor] if fit.has_moved]
        if is_taken and not unexplained:
            return [_agreeing(own) for own in fits]
        cut = {key for key, own in enumerate(keys) if is_shared and self._is_cut(own, label)}
        for key in unexplained:
            if key not in cut:
                raise _mismatch(key, fits[key])
        if cut:
            raise Undecidable(f"`{label.action}` may have taken a key beyond a bound of the spec")
        raise _mismatch(actor, fits[actor])

    def _is_cut(self, histories: Sequence[FittingRun], label: Label) -> bool:
        return any(self.steps(history.last, label.action)[1] for history in histories)


def _mismatch(key: int, fits: Sequence[Fit]) -> KeyMismatch:
    nearest = min(fits, key=lambda fit: len(fit.differences))
    return KeyMismatch(key, nearest.history.run, nearest.differences)


def _agreeing(fits: Sequence[Fit]) -> list[FittingRun]:
    histories = agreeing(fits)
    if len(histories) > _AMBIGUOUS:
        raise Undecidable(f"more than {_AMBIGUOUS} states of the spec fit what a key shows")
    return histories
