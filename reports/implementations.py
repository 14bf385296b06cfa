"""Groups results by implementation."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass

from ..harness.judgement import CodeGrade
from .judged import Judged, Standing
from .summaries import ReplayPair

_GRAVEST = (Standing.FAILED, Standing.SURPRISING, Standing.INCONCLUSIVE, Standing.EXPECTED)


@dataclass(frozen=True)
class Implementation:
    """An implementation of a model: driven through a state graph, and tried on counterexamples."""

    model: str
    name: str
    judged: tuple[Judged, ...]

    @property
    def standing(self) -> Standing:
        """The worst standing among its results."""
        return next(one for one in _GRAVEST if one in [each.standing for each in self.judged])

    @property
    def word(self) -> str:
        """A short summary of its results."""
        wrong = [one for one in self.judged if one.standing is Standing.SURPRISING]
        match self.standing:
            case Standing.FAILED:
                return "cannot be judged"
            case Standing.INCONCLUSIVE:
                return "inconclusive"
            case Standing.SURPRISING if wrong[0].diverges:
                return "differs from the spec"
            case Standing.SURPRISING if (
                wrong[0].readings and wrong[0].readings[0].mark is CodeGrade.BAD
            ):
                return "has a mistake"
            case Standing.SURPRISING:
                return "is not as expected"
        if any(one.expected == "wrong" for one in self.judged):
            return "has only the bugs its manifest lists"
        pairs = (one.evidence for one in self.judged if isinstance(one.evidence, ReplayPair))
        # The conformance of a lift is judged with the model that it belongs to.
        return "replays as expected" if any(one.with_flaws.lifted for one in pairs) else "conforms"


def implementations(judged: Iterable[Judged]) -> list[Implementation]:
    """Group the results for code by implementation, in order."""
    found: dict[tuple[str, str], list[Judged]] = {}
    for one in judged:
        if one.implementation:
            found.setdefault((one.model, one.implementation), []).append(one)
    return [Implementation(*names, tuple(each)) for names, each in found.items()]


def instances(judged: Iterable[Judged]) -> list[Judged]:
    """Select the results for specs."""
    return [one for one in judged if not one.implementation]
