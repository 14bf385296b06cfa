"""The input of all reports: results together with their expectations."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from enum import Enum
from pathlib import Path
from typing import Any

from ..checkers.result import EVERY_STATE, premises
from ..harness.judgement import ReplayVerdict
from ..traces.itf.document import ItfDocument


class Standing(Enum):
    """A result compared with the manifest's expectation.

    EXPECTED: as it should be, which may be a flaw that was found. SURPRISING: another verdict,
    another property, other counts. INCONCLUSIVE: a limit was reached. FAILED: it cannot be judged.
    """

    EXPECTED = "expected"
    SURPRISING = "surprising"
    INCONCLUSIVE = "inconclusive"
    FAILED = "failed"


@dataclass(frozen=True)
class SourceLine:
    """A source location. Project files have relative paths. `text` is the line, if it is quoted."""

    file: str
    line: int
    text: str = field(default="", compare=False)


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
    """The result for one instance of a manifest.

    `model`, `title`, `source`, `expected` and `violates` come from the manifest, and `surprises`
    lists the differences from it. `document` is the object of `quorate check --json`; if the check
    could not run, it is empty, and `problem` and `place` give the error. `cached` marks a reused
    verdict.

    `traces` has the counterexample files by property. Those that could not be saved are
    `in_memory`, with the reason in `unsaved`. `actions` locates the spec's actions, and `code` the
    implementation's functions for each step of each counterexample. `roles` name its life lines.

    If `implementation` is set, the result is for that code, and `engine` is `conform` or `replay`.
    `document` then holds that command's JSON; a replay has it with and without the flaw. `readings`
    interpret the replays, first without the flaw. `expected` is `right`, or `wrong` for a known
    bug. `breaks` has the claims that are false of the code's state where it diverges, each with the
    hidden variables that were taken from the spec.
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
    readings: tuple[ReplayVerdict, ...] = ()
    unsaved: str = ""
    in_memory: Mapping[str, ItfDocument] = field(default_factory=dict)
    roles: Mapping[str, str] = field(default_factory=dict)
    breaks: Mapping[str, tuple[str, ...]] = field(default_factory=dict)

    @property
    def counterexamples(self) -> Mapping[str, Path | ItfDocument]:
        """All counterexamples by property, saved or not."""
        return {**self.traces, **self.in_memory}

    @property
    def premises(self) -> dict[str, list[str]]:
        """The assumptions of each claim of progress, and if a run satisfies them."""
        assumed, fair = self.document.get("assumed", {}), self.document.get("fair_runs", {})
        found = {name: premises(texts, fair.get(name)) for name, texts in assumed.items()}
        for remark in self.document.get("assumptions", ()):
            name, _, text = remark.partition(": ")
            if name in found:
                found[name].append(text)
        return found

    @property
    def claims_nothing(self) -> bool:
        """True if the search completed without checking any property."""
        found = self.document
        return found.get("verdict") == "holds" and found.get("properties") == {}

    @property
    def covered(self) -> str:
        """The scope of a `holds` verdict that does not cover every state; otherwise empty."""
        told = str(self.document.get("covered", ""))
        return told if self.document.get("verdict") == "holds" and told != EVERY_STATE else ""

    @property
    def standing(self) -> Standing:
        """The verdict compared with the expectation."""
        if self.problem or not self.document:
            return Standing.FAILED
        if self.document["verdict"] == "inconclusive":
            return Standing.INCONCLUSIVE
        return Standing.SURPRISING if self.surprises else Standing.EXPECTED
