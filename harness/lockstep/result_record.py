"""Records the wrong results of an adapter that may return something by accident."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping
from dataclasses import dataclass, field

from quorate.language.values.core import State
from quorate.language.values.labels import Label
from quorate.support.omissions import Omission, OmissionKind
from quorate.support.processes import announce_finding
from quorate.traces.differences import FieldDiff
from quorate.traces.formatting import show, step_text
from quorate.traces.trace import KeyedSteps, Setting


@dataclass(frozen=True)
class ReturningRun:
    """A run of the spec that code has followed. With `keys`, it is the run of one among them."""

    parameters: Mapping[str, Setting]
    states: tuple[State, ...]
    labels: tuple[Label, ...]
    keys: KeyedSteps | None = None


@dataclass(frozen=True)
class WrongResult:
    """A run whose last step has `returned` another result. It has `length` steps of all keys."""

    run: ReturningRun
    length: int
    returned: str
    differences: tuple[FieldDiff, ...]

    @property
    def label(self) -> Label:
        """The step."""
        return self.run.labels[-1]

    @property
    def reason(self) -> str:
        """The words for a divergence."""
        return wrong_result_reason(self.returned)

    @property
    def doubt(self) -> Omission:
        """The doubt that stands for it beside another divergence."""
        return wrong_result_doubt(self.label, self.returned)


def wrong_result_reason(returned: str) -> str:
    """The words for a step that has returned a wrong result."""
    return f"it returns {returned}, which the spec's action does not"


def wrong_result_doubt(label: Label, returned: str) -> Omission:
    """The doubt about a step that has returned a wrong result."""
    detail = f"{step_text(label)} returns {returned}, which the spec's action does not"
    return OmissionKind.WRONG_RESULT.of(label.action, detail)


@dataclass
class ResultRecord:
    """The shortest run to a wrong result of each action, and the actions that have `answered`.

    None is wrong only for an action that returns something else at other times. Otherwise the
    adapter does not pass that action's results on.
    """

    answered: set[str] = field(default_factory=set)
    _wrong: dict[str, WrongResult] = field(default_factory=dict)
    _missing: dict[str, WrongResult] = field(default_factory=dict)

    def note(
        self,
        action: str,
        result: object,
        differences: tuple[FieldDiff, ...],
        length: int,
        run: Callable[[], ReturningRun],
    ) -> None:
        """Take note of the result of a step. Its run is made only if it is the shortest so far."""
        if result is not None:
            self.answered.add(action)
        known = self._missing if result is None else self._wrong
        if differences and (action not in known or length < known[action].length):
            known[action] = WrongResult(run(), length, show(result), differences)
            announce_finding(wrong_result_reason(show(result)))

    def add(self, other: ResultRecord) -> None:
        """Merge another record into this one."""
        self.answered |= other.answered
        for ours, theirs in ((self._wrong, other._wrong), (self._missing, other._missing)):
            for action, wrong in theirs.items():
                if action not in ours or wrong.length < ours[action].length:
                    ours[action] = wrong

    def wrong(self) -> list[WrongResult]:
        """One wrong result for each action that has any, the shortest run first."""
        lost = {name: run for name, run in self._missing.items() if name in self.answered}
        return sorted((lost | self._wrong).values(), key=lambda wrong: wrong.length)

    def odd(self) -> list[WrongResult]:
        """The wrong results, also those that may only be missing."""
        return [*self._wrong.values(), *self._missing.values()]

    def uncompared(self) -> list[Omission]:
        """A doubt for each action that has a result, and has never returned one."""
        return OmissionKind.UNCOMPARED_RESULT.each(sorted(self._missing.keys() - self.answered))

    def doubts(self) -> Iterator[Omission]:
        """The doubts about all results that were wrong or missing."""
        yield from (wrong.doubt for wrong in self.wrong())
        yield from self.uncompared()
