"""What reports are made of: instances that were judged, beside what was expected of them."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from enum import Enum
from pathlib import Path
from typing import Any

from ..checkers.result import EVERY_STATE
from ..traces.document import Document
from ..traces.reading import Reading


class Standing(Enum):
    """How a judged instance stands to what its manifest expects.

    EXPECTED: as it should be, which may be a flaw that was found. SURPRISING: another verdict,
    another property, other counts. INCONCLUSIVE: a limit was reached. FAILED: it cannot be judged.
    """

    EXPECTED = "expected"
    SURPRISING = "surprising"
    INCONCLUSIVE = "inconclusive"
    FAILED = "failed"


@dataclass(frozen=True)
class SourceLine:
    """Where something is defined; a file of the project is relative to its folder."""

    file: str
    line: int


@dataclass(frozen=True)
class Claim:
    """A property as its author wrote it. `kind` is as in `PropertyKind`, or `refinement`.

    `file` and `line` are where it is defined; a file of the project is relative to its folder.
    """

    name: str
    kind: str
    text: str
    file: str
    line: int


@dataclass(frozen=True)
class Judged:
    """An instance of a manifest after an engine judged it.

    `model`, `title` and `source` (the paper) are the manifest's, `expected` and `violates` what it
    says of the instance. `document` is the object that `quorate check --json` writes, empty where
    the instance could not be judged: `problem` then says why. `surprises` has a line for each
    difference from the manifest. `traces` are the counterexamples by property, as ITF files.
    `cached` tells that the verdict is that of an earlier run of the same meaning. `actions` says
    where the steps of a counterexample are defined, `place` where the problem is, if it has one.
    `code` has, by property, the lines of an implementation that each step of the counterexample
    runs through, where it was replayed on one. `unsaved` says why counterexamples have no file,
    and `in_memory` has those, by property.

    With an `implementation`, that is what was judged, on the instance: driven through its state
    graph (`conform`), or tried on its counterexample (`replay`), of which `readings` say what it
    means: on the code as it is, then with the flaw switched on. `document` is then that of
    `quorate conform --json`, or has what `quorate replay --json` says with and without the flaw;
    `expected` is `right`, or `wrong` where the manifest knows of a mistake.
    """

    model: str
    title: str
    source: str
    instance: str
    engine: str
    expected: str
    violates: str | None
    claims: tuple[Claim, ...]
    document: Mapping[str, Any] = field(default_factory=dict)
    surprises: tuple[str, ...] = ()
    traces: Mapping[str, Path] = field(default_factory=dict)
    problem: str = ""
    cached: bool = False
    actions: Mapping[str, SourceLine] = field(default_factory=dict)
    place: SourceLine | None = None
    code: Mapping[str, Sequence[Sequence[SourceLine]]] = field(default_factory=dict)
    described: SourceLine | None = None
    implementation: str = ""
    readings: tuple[Reading, ...] = ()
    unsaved: str = ""
    in_memory: Mapping[str, Document] = field(default_factory=dict)

    @property
    def counterexamples(self) -> Mapping[str, Path | Document]:
        """All counterexamples by property, saved or not."""
        return {**self.traces, **self.in_memory}

    @property
    def claims_nothing(self) -> bool:
        """Whether a search went through, and there was no property to judge."""
        found = self.document
        return found.get("verdict") == "holds" and found.get("properties") == {}

    @property
    def covered(self) -> str:
        """The states that a verdict of holds rests on, where these are not all; else empty."""
        told = str(self.document.get("covered", ""))
        return told if self.document.get("verdict") == "holds" and told != EVERY_STATE else ""

    @property
    def standing(self) -> Standing:
        """How the verdict stands to what was expected."""
        if self.problem or not self.document:
            return Standing.FAILED
        if self.document["verdict"] == "inconclusive":
            return Standing.INCONCLUSIVE
        return Standing.SURPRISING if self.surprises else Standing.EXPECTED
