"""After a renaming, the verdict stays the same, or the output names the guess on which it turned.

A verdict is the status, and for a pass also whether it has a doubt. A guess counts if it is about a
renamed word, and the other run has not made it too. It has to stand beside the milder verdict,
since a user who gets a pass never sees the other. It may stand beside the harsher one if that is no
failure, since a guess causes doubts, or if the code is known to be right.

A name may also only make a guess surer. So where neither run fails, one that both have made counts
if its word stands in a doubt of a kind that the other run lacks.
"""

from __future__ import annotations

import os
import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from contextlib import chdir
from dataclasses import dataclass
from enum import IntEnum
from functools import cache
from pathlib import Path
from tempfile import TemporaryDirectory
from unittest.mock import patch

from quorate import api
from quorate.api import Status
from quorate.support.omissions import Cause
from quorate.tests.imports import forgetting

from .renamer import MISLEADING, NEUTRAL, in_text, new_names, renamed

Files = Mapping[Path, str]
Names = Mapping[str, str]

AMOUNTS = "runs=2,crashes=20,schedules=10,guard_steps=300", ""
"""Names may order the work. So a difference counts only if it stays with the default amounts."""
_SUSPECTS = "quorate.checkers.code.places.locating.DivergenceLocator.suspects"
"""The search for the lines behind a failure. It is costly, and comes after the verdict."""


class Verdict(IntEnum):
    PASSED = 0
    DOUBTED = 1
    INCONCLUSIVE = 2
    FAILED = 3
    ERROR = 4


@dataclass(frozen=True)
class Outcome:
    verdict: Verdict
    said: str
    guesses: frozenset[str] = frozenset()
    """The subjects of the doubts about guesses, which every form of output shows."""
    doubts: frozenset[tuple[object, str]] = frozenset()
    """The kind and the text of each doubt."""

    def further_words(self, other: Outcome) -> set[str]:
        """The words in those kinds of doubt that another run lacks."""
        kinds = {kind for kind, _ in other.doubts}
        texts = (text for kind, text in self.doubts if kind not in kinds)
        return set(re.findall(r"\w+", " ".join(texts)))


@dataclass(frozen=True)
class Comparison:
    style: str
    names: Names
    before: Outcome
    after: Outcome
    is_right: bool = False

    @property
    def is_breach(self) -> bool:
        before = self.before.verdict
        after = self.after.verdict
        if Verdict.ERROR in (before, after):
            return True
        if before is after:
            return False
        old = {in_text(word, self.names) for word in _quoted(self.before.guesses)}
        new = _quoted(self.after.guesses)
        if Verdict.FAILED not in (before, after):
            further = {in_text(word, self.names) for word in self.before.further_words(self.after)}
            turning = (old ^ new) | (new & (further | self.after.further_words(self.before)))
        elif self.is_right:
            turning = old ^ new
        else:
            turning = old - new if before < after else new - old
        return turning.isdisjoint(self.names.values())

    def __str__(self) -> str:
        before = self.before.verdict.name.lower()
        return f"{before}, and {self.after.verdict.name.lower()} with {self.style} names"

    @property
    def details(self) -> str:
        pairs = " ".join(f"{old}={new}" for old, new in sorted(self.names.items()))
        return f"{self.before.said}\n--- {pairs}\n{self.after.said}"


def _quoted(guesses: Iterable[str]) -> set[str]:
    quotations = re.findall(r"`(.*?)`", " ".join(guesses))
    return set(re.findall(r"\w+", " ".join(quotations)))


def both_styles(files: Files, seed: int = 0) -> dict[str, Names]:
    return {style: new_names(files, style, seed) for style in (NEUTRAL, MISLEADING)}


def comparisons(
    files: Files,
    renamings: Mapping[str, Names],
    *,
    is_right: bool = False,
    amounts: Sequence[str] = AMOUNTS,
) -> Iterator[Comparison]:
    """Run `ci` on a project, and on a copy for each renaming."""
    original = cache(lambda counts: outcome_of(files, counts))
    for style, names in renamings.items():
        copy = renamed(files, names)
        for counts in amounts:
            found = Comparison(style, names, original(counts), outcome_of(copy, counts), is_right)
            if not found.is_breach or found.after.verdict is Verdict.ERROR:
                break
        yield found


def write(files: Files, folder: Path) -> None:
    folder.mkdir(parents=True, exist_ok=True)
    for path, text in files.items():
        (folder / path).write_text(text, encoding="utf-8")


def outcome_of(files: Files, counts: str) -> Outcome:
    with TemporaryDirectory() as name, patch.dict(os.environ, QUORATE_COUNTS=counts):
        folder = Path(name).resolve()
        write(files, folder)
        with forgetting(folder), chdir(folder), patch(_SUSPECTS, return_value=()):
            try:
                result = api.ci(cache=False, workers=1, fail_fast=True)
            except Exception as error:  # noqa: BLE001 - one case must not end a run of many
                return Outcome(Verdict.ERROR, repr(error))
            said = str(result)
    verdict = {
        Status.HOLDS: Verdict.DOUBTED if result.doubts else Verdict.PASSED,
        Status.INCONCLUSIVE: Verdict.INCONCLUSIVE,
        Status.VIOLATED: Verdict.FAILED,
    }.get(result.status, Verdict.ERROR)
    guesses = (doubt.subject for doubt in result.doubts if doubt.cause is Cause.GUESSED)
    doubts = ((doubt.kind, f"{doubt.subject} {doubt.detail}") for doubt in result.doubts)
    return Outcome(verdict, said, frozenset(guesses), frozenset(doubts))
