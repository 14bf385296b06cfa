"""Groups results by implementation."""

from __future__ import annotations

import re
from collections.abc import Iterable
from dataclasses import dataclass

from ..harness.judgement import CodeGrade
from .judged import Judged, Standing

DIFFERENT = ("diverged", "differs")
"""The conformance and replay verdicts for code that diverges from its spec."""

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
            case Standing.SURPRISING if wrong[0].document["verdict"] in DIFFERENT:
                return "differs from the spec"
            case Standing.SURPRISING if (
                wrong[0].readings and wrong[0].readings[0].mark is CodeGrade.BAD
            ):
                return "has a mistake"
            case Standing.SURPRISING:
                return "is not as expected"
        if any(one.expected == "wrong" for one in self.judged):
            return "has only the bugs its manifest lists"
        if any("lifted" in one.document.get("with_flaws", ()) for one in self.judged):
            return "replays as expected"  # conformance is judged with the model that it belongs to
        hidden = (name for one in self.judged for name in one.document.get("never_shown", ()))
        # Only the variables: the list of their hidden parts is too long for a summary.
        names = ", ".join(dict.fromkeys(re.split(r"[\[. ]", one)[0] for one in hidden))
        return f"conforms (not fully shown: {names})" if names else "conforms"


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
