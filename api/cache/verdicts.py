"""The verdict cache, keyed by the inputs of a check and the structure of the spec.

An entry survives renaming and moving code (the explorer's `queries/structure.py`), unless it
displays names or lines, as counterexamples, bound errors and symmetry notes do. Unexpected and
inconclusive results are never cached.

A second kind of entry maps a source digest (`digests.py`) to the structure, so an unchanged spec
is not even translated. Damaged entries and those of another engine version are ignored.
"""

from __future__ import annotations

import functools
import hashlib
import importlib.metadata
import pickle
import platform
import sys
from collections.abc import Mapping
from dataclasses import dataclass, replace
from pathlib import Path
from typing import TypeVar

from ...checkers.result import CheckResult, Verdict
from ...checkers.specs.assertions import TRAP_KINDS
from ...checkers.specs.explorer.jit.cache import cache_directory, read, write
from ...checkers.specs.explorer.queries.structure import SpecDigests
from ...checkers.specs.second_opinion.budgets import budget
from ...reports.summaries import CheckSummary, RunInputs
from ...support.files import write_whole
from ...support.installation import ROOT, TOOL_PACKAGES
from ...support.omissions import OmissionKind
from ..catalog.manifest import InstanceEntry
from ..catalog.registry import Model
from ..catalog.settings import CheckSettings, with_defaults
from ..running.engines import CheckLimits
from ..running.results import CheckReport, command_line, inputs_of, omissions_of
from .digests import identity

T = TypeVar("T")


@functools.cache
def engine_version() -> str:
    """Digest the engine's sources and the compiler versions.

    Call this before the work starts, since the files may change meanwhile.
    """
    files = [file for package in TOOL_PACKAGES for file in sorted((ROOT / package).rglob("*.py"))]
    digest = hashlib.sha256(f"{sys.version} {platform.machine()}".encode())
    for package in ("llvmlite", "numba"):
        digest.update(importlib.metadata.version(package).encode())
    for file in files:
        digest.update(file.read_bytes())
    return digest.hexdigest()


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
        effort = (settings.partial_order, budget(limits.confirm))
        return _key("verdict", meaning.structure, asked, effort, expected, counts)

    def source_key(self, source: str) -> str:
        """The cache key of the spec's meaning."""
        settings = self.settings
        parameters = sorted(with_defaults(self.model, settings.parameters).items())
        return _key("meaning", source, parameters, settings.flaws, settings.properties)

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


def source_digest(model: Model) -> str | None:
    """Digest a model's current sources; None if that is not possible."""
    return identity(_parts_of(model))


def _parts_of(model: Model) -> tuple[object, ...]:
    """The classes of a model's spec and flaws, and its external properties."""
    return (*model.flawed.__mro__, *sorted(model.outside.items()))


def code_key(model: Model, implementation: str, *asked: object) -> str | None:
    """The cache key for a verdict on code; None if it cannot be cached.

    It covers the spec, the adapter with its imports, and the plain values in `asked`. Compute it
    before and after the work, and store the verdict only if both agree.
    """
    if model.is_program(implementation):
        return None
    module = model.adapter_module(implementation)
    source = identity((module, *_parts_of(model)), installed=True)
    return None if source is None else _key("code", source, implementation, model.adapters, asked)


def guides_key(model: Model, settings: CheckSettings) -> str | None:
    """The cache key for the traces of a search that steer free nodes."""
    source = source_digest(model)
    parameters = sorted(settings.parameters.items())
    return source and _key("guides", source, parameters, settings.flaws, settings.properties)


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
    shows_names = shows_places or result.proposed_bounds or result.assumed or not holds
    if shows_names and entry.meaning.names != meaning.names:
        return None
    if shows_places and entry.meaning.places != meaning.places:
        return None
    if holds:
        return CachedVerdict(_for_present_model(question, result), {}, earlier=True)
    if entry.surroundings != question.surroundings():
        return None
    traces = {name: trace_dir / file for name, (file, _) in entry.traces.items()}
    try:
        trace_dir.mkdir(parents=True, exist_ok=True)
        for name, (_, text) in entry.traces.items():
            write_whole(traces[name], text)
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


# Entries: the key and a digest of the content, then the content. It is pickled, since the key
# covers the sources of its classes, and the folder is trusted with machine code already.


def _key(*facts: object) -> str:
    return hashlib.sha256(repr((engine_version(), *facts)).encode()).hexdigest()


def _path(key: str) -> Path:
    return cache_directory() / f"{key[:40]}.verdict"


def read_entry(key: str, kind: type[T]) -> T | None:
    """Read a cache entry; None if it is missing or damaged."""
    head, _, body = (read(_path(key)) or b"").partition(b"\n")
    entry = pickle.loads(body) if head == _head(key, body) else None
    return entry if isinstance(entry, kind) else None


def write_entry(key: str, answer: object) -> None:
    """Write an entry to the cache."""
    body = pickle.dumps(answer)
    write(_path(key), _head(key, body) + b"\n" + body)


def _head(key: str, body: bytes) -> bytes:
    return f"{key} {hashlib.sha256(body).hexdigest()}".encode()
