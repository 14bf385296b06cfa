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
import json
import platform
import sys
from collections.abc import Mapping
from dataclasses import asdict, dataclass, fields, replace
from pathlib import Path
from typing import Any

from ...checkers.result import NOT_ASKED_FOR, CheckResult, PropertyVerdict, SecondOpinion, Verdict
from ...checkers.specs.explorer.jit.cache import cache_directory, read, write
from ...checkers.specs.explorer.queries.structure import Meaning
from ...support.files import write_whole
from ...support.installation import ROOT, TOOL_PACKAGES
from ..catalog.manifest import InstanceEntry
from ..catalog.registry import Model
from ..catalog.settings import Settings, full
from ..running.engines import Limits
from ..running.opinions import budget
from ..running.result_json import about, document, remembered
from ..running.results import CheckReport, command_line
from .digests import identity


@functools.cache
def engine_version() -> str:
    """Digest the engine's sources and the compiler versions.

    Call this before the work starts, since the files may change meanwhile.
    """
    files = [file for one in TOOL_PACKAGES for file in sorted((ROOT / one).rglob("*.py"))]
    digest = hashlib.sha256(f"{sys.version} {platform.machine()}".encode())
    for package in ("llvmlite", "numba"):
        digest.update(importlib.metadata.version(package).encode())
    for file in files:
        digest.update(file.read_bytes())
    return digest.hexdigest()


@dataclass(frozen=True)
class Question:
    """An instance that is to be explored, with what is expected of it."""

    model: Model
    settings: Settings
    entry: InstanceEntry
    limits: Limits

    def key(self, meaning: Meaning) -> str:
        """The cache key of the verdict."""
        entry, settings, limits = self.entry, self.settings, self.limits
        expected = (entry.expected, entry.violates, entry.length, entry.loop, entry.witnesses)
        counts = (entry.distinct, entry.generated, entry.depth)
        asked = (bool(settings.symmetry), settings.deadlock, limits.max_states, limits.max_depth)
        effort = settings.partial_order, budget(limits.confirm)
        return _key("verdict", meaning.structure, asked, effort, expected, counts)

    def source_key(self, source: str) -> str:
        """The cache key of the spec's meaning."""
        settings = self.settings
        parameters = sorted(full(self.model, settings.parameters).items())
        return _key("meaning", source, parameters, settings.flaws, settings.properties)

    def surroundings(self) -> dict[str, Any]:
        """The facts about the model that appear in a counterexample and its notes."""
        parameters = full(self.model, self.settings.parameters)
        command = command_line(self.model, self.settings, parameters, self.limits)
        known = about(self.model, self.settings, parameters, self.limits, command)
        return {**known, "flaws of": list(self.model.flaws), "of": list(self.model.properties)}


@dataclass(frozen=True)
class Known:
    """A check's JSON object and counterexample files; `earlier` is True if it was cached."""

    document: Mapping[str, Any]
    traces: Mapping[str, Path]
    earlier: bool = False


def source_of(model: Model) -> str | None:
    """Digest a model's current sources; None if that is not possible."""
    return identity((*model.flawed.__mro__, *sorted(model.outside.items())))


def code_key(model: Model, implementation: str, *asked: object) -> str | None:
    """The cache key for a verdict on code; None if it cannot be cached.

    It covers the spec, the adapter with its imports, and the plain values in `asked`. Compute it
    before and after the work, and store the verdict only if both agree.
    """
    module = model.adapter_module(implementation)
    spec = (*model.flawed.__mro__, *sorted(model.outside.items()))
    source = identity((module, *spec), installed=True)
    return None if source is None else _key("code", source, implementation, model.adapters, asked)


def meaning_of_source(question: Question, source: str | None) -> Meaning | None:
    """The cached meaning of these sources, if they were translated before."""
    entry = None if source is None else kept(question.source_key(source))
    return None if entry is None else Meaning(**entry)


def recall(question: Question, meaning: Meaning, trace_dir: Path) -> Known | None:
    """Return a cached verdict that is still valid, and restore its counterexample files."""
    entry = kept(question.key(meaning))
    if entry is None:
        return None
    found = entry["document"]
    if found["unreduced"] and (entry["names"], entry["places"]) != (meaning.names, meaning.places):
        return None
    if (found.get("proposed_bounds") or found["assumed"]) and entry["names"] != meaning.names:
        return None
    if found["verdict"] == Verdict.HOLDS.value:
        result = _result(question, found, entry["notes"])
        return Known(
            remembered(question.model, question.settings, question.limits, result), {}, earlier=True
        )
    trapped = any(one["kind"] in ("bounds", "assertion") for one in found["violations"])
    same_places = entry["places"] == meaning.places or not trapped
    if entry["names"] != meaning.names or not same_places:
        return None
    if entry["surroundings"] != question.surroundings():
        return None
    traces = {name: trace_dir / file for name, (file, _) in entry["traces"].items()}
    try:
        trace_dir.mkdir(parents=True, exist_ok=True)
        for name, (_, text) in entry["traces"].items():
            write_whole(traces[name], text)
    except OSError:
        return None  # the search says what is wrong with the folder
    for violation in found["violations"]:
        violation["trace"] = str(traces[violation["property"]]) if violation["trace"] else None
    return Known(found, traces, earlier=True)


def keep(question: Question, meaning: Meaning, report: CheckReport) -> None:
    """Cache an expected result."""
    traces = {n: (p.name, p.read_text(encoding="utf-8")) for n, p in report.saved.items()}
    entry = {
        "document": document(report),
        "notes": report.result.not_checked,
        "names": meaning.names,
        "places": meaning.places,
        "surroundings": question.surroundings(),
        "traces": traces,
    }
    keep_answer(question.key(meaning), entry)


def keep_meaning(question: Question, meaning: Meaning, source: str | None) -> None:
    """Cache the meaning of a model's sources, unless they changed during translation.

    Locations are left out, since the sources may move to another folder.
    """
    if source is not None and source == source_of(question.model):
        keep_answer(question.source_key(source), asdict(replace(meaning, places="")))


def _result(question: Question, found: Mapping[str, Any], notes: list[str]) -> CheckResult:
    """Rebuild a cached `holds` result, with notes that reflect the current properties."""
    asked = question.settings.properties
    left = [n for n in question.model.properties if asked is not None and n not in asked]
    now = [f"{NOT_ASKED_FOR}{', '.join(left)}"] if left else []
    now += [note for note in notes if not note.startswith(NOT_ASKED_FOR)]
    names = {field.name for field in fields(CheckResult)}
    told = {
        **{name: value for name, value in found.items() if name in names},
        "verdict": Verdict.HOLDS,
        "reason": "",
        "properties": {n: PropertyVerdict(verdict) for n, verdict in found["properties"].items()},
        "violations": (),
        "second_opinion": _opinion(found["second_opinion"]),
        "not_checked": tuple(now),
    }
    return CheckResult(**told)


def _opinion(found: Mapping[str, Any] | None) -> SecondOpinion | None:
    return (
        found and SecondOpinion(**{one.name: found[one.name] for one in fields(SecondOpinion)})
    ) or None


# Entries: the key and a digest of the content, then the content


def _key(*facts: object) -> str:
    return hashlib.sha256(repr((engine_version(), *facts)).encode()).hexdigest()


def _path(key: str) -> Path:
    return cache_directory() / f"{key[:40]}.json"


def kept(key: str) -> dict[str, Any] | None:
    """Read a cache entry; None if it is missing or damaged."""
    head, _, body = (read(_path(key)) or b"").partition(b"\n")
    if head != _head(key, body):
        return None
    entry: dict[str, Any] = json.loads(body)
    return entry


def keep_answer(key: str, answer: Mapping[str, Any]) -> None:
    """Write JSON data to the cache."""
    body = json.dumps(answer).encode()
    write(_path(key), _head(key, body) + b"\n" + body)


def _head(key: str, body: bytes) -> bytes:
    return f"{key} {hashlib.sha256(body).hexdigest()}".encode()
