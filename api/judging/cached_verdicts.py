"""The verdict cache, keyed by the inputs of a check and the structure of the spec.

An entry survives renaming and moving code (the explorer's `queries/structure.py`), unless it
displays names or lines, as counterexamples, bound errors and symmetry notes do. Unexpected and
inconclusive results are never cached.

A second kind of entry maps a source digest (`cache/digests.py`) to the structure, so an unchanged
spec is not even translated. Damaged entries and those of another engine version are ignored.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, replace
from pathlib import Path

from quorate.checkers.result import CheckResult, Verdict
from quorate.checkers.specs.assertions import TRAP_KINDS
from quorate.checkers.specs.explorer.queries.structure import SpecDigests
from quorate.checkers.specs.second_opinion.budgets import budget
from quorate.reports.summaries import CheckSummary, RunInputs
from quorate.support.omissions import OmissionKind
from quorate.support.outputs import forms, write_output
from quorate.traces.itf.keeping import free_path

from ..cache.entries import entry_key, read_entry, source_digest, write_entry
from ..catalog.manifest import InstanceEntry
from ..catalog.model import Model
from ..catalog.settings import CheckSettings, with_defaults
from ..running.engines import CheckLimits
from ..running.results import CheckReport, command_line, inputs_of, omissions_of


@dataclass(frozen=True)
class VerdictCacheQuery:
    """An instance that is to be explored, with what is expected of it."""

    model: Model
    settings: CheckSettings
    entry: InstanceEntry
    limits: CheckLimits

    def key(self, meaning: SpecDigests) -> str:
        """The cache key of the verdict."""
        entry = self.entry
        settings = self.settings
        limits = self.limits
        expected = (entry.expected, entry.violates, entry.length, entry.loop, entry.witnesses)
        counts = (entry.distinct, entry.generated, entry.depth)
        asked = (bool(settings.symmetry), settings.deadlock, limits.max_states, limits.max_depth)
        effort = (settings.partial_order, settings.reduce, budget(limits.confirm))
        return entry_key("verdict", meaning.structure, asked, effort, expected, counts)

    def source_key(self, source: str) -> str:
        """The cache key of the spec's meaning."""
        settings = self.settings
        parameters = sorted(with_defaults(self.model, settings.parameters).items())
        return entry_key("meaning", source, parameters, settings.flaws, settings.properties)

    def inputs(self) -> RunInputs:
        """The inputs of the check, as its summary has them."""
        parameters = with_defaults(self.model, self.settings.parameters)
        command = command_line(self.model, self.settings, parameters, self.limits)
        inputs = inputs_of(self.model, self.settings, parameters, command)
        return replace(inputs, workers=self.limits.workers)

    def surroundings(self) -> object:
        """The facts about the model that appear in a counterexample and its notes."""
        return self.inputs(), list(self.model.flaws), list(self.model.properties)


@dataclass(frozen=True)
class CachedVerdict:
    """A check and its counterexample files; `earlier` is True if it was cached."""

    check: CheckSummary
    traces: Mapping[str, Path]
    earlier: bool = False


@dataclass(frozen=True)
class _CachedCheck:
    """A check, the inputs that it displays, and the name and text of each counterexample file."""

    check: CheckSummary
    meaning: SpecDigests
    surroundings: object
    traces: Mapping[str, tuple[str, str]]


def cached_digests(question: VerdictCacheQuery, source: str | None) -> SpecDigests | None:
    """The cached meaning of these sources, if they were translated before."""
    return None if source is None else read_entry(question.source_key(source), SpecDigests)


def cached_verdict(
    question: VerdictCacheQuery, meaning: SpecDigests, trace_dir: Path
) -> CachedVerdict | None:
    """Return a cached verdict that is still valid, and restore its counterexample files."""
    entry = read_entry(question.key(meaning), _CachedCheck)
    if entry is None:
        return None
    result = entry.check.result
    has_trap = any(violation.kind in TRAP_KINDS for violation in entry.check.violations)
    shows_places = result.unreduced or has_trap
    holds = result.verdict is Verdict.HOLDS
    has_kept = any(each.kind is OmissionKind.KEPT_VOLATILE for each in result.omissions)
    shows_names = shows_places or result.bounds.proposed or result.assumed or has_kept or not holds
    if shows_names and entry.meaning.names != meaning.names:
        return None
    if shows_places and entry.meaning.places != meaning.places:
        return None
    if holds:
        return CachedVerdict(_for_present_model(question, result), {}, earlier=True)
    if entry.surroundings != question.surroundings():
        return None
    traces = {
        name: free_path(trace_dir / file, text) for name, (file, text) in entry.traces.items()
    }
    try:
        trace_dir.mkdir(parents=True, exist_ok=True)
        for name, (_, text) in entry.traces.items():
            write_output(traces[name], text, forms.TRACE)
    except OSError:
        return None  # the search says what is wrong with the folder
    return CachedVerdict(entry.check.saved_in(traces), traces, earlier=True)


def store_verdict(question: VerdictCacheQuery, meaning: SpecDigests, report: CheckReport) -> None:
    """Cache an expected result."""
    traces = {
        name: (path.name, path.read_text(encoding="utf-8")) for name, path in report.saved.items()
    }
    entry = _CachedCheck(report.summary(), meaning, question.surroundings(), traces)
    write_entry(question.key(meaning), entry)


def store_digests(question: VerdictCacheQuery, meaning: SpecDigests, source: str | None) -> None:
    """Cache the meaning of a model's sources, unless they changed during translation.

    Locations are left out, since the sources may move to another folder.
    """
    if source is not None and source == source_digest(question.model):
        write_entry(question.source_key(source), replace(meaning, places=""))


def _for_present_model(question: VerdictCacheQuery, result: CheckResult) -> CheckSummary:
    """Summarise a cached `holds`, with the omissions of the model as it is now."""
    model = question.model
    asked = question.settings.properties
    unasked = OmissionKind.UNASKED_PROPERTY
    left = unasked.each(
        name for name in model.properties if asked is not None and name not in asked
    )
    own = (omission for omission in result.omissions if omission.kind is not unasked)
    result = replace(result, omissions=(*left, *own))
    inputs = question.inputs()
    omissions = omissions_of(model, question.settings, inputs.parameters, result)
    return CheckSummary(inputs, result, omissions)
