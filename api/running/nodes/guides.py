"""Gathers the traces that steer free nodes: stored ones, and those of short, cached searches."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass, field
from pathlib import Path

from quorate.checkers.errors import SpecProblem
from quorate.checkers.result import PYTHON
from quorate.language.ir.capacity import CapacityLimitReached
from quorate.support.errors import UsageError
from quorate.support.limits import NO_DEADLINE, Deadline, raise_if_cancelled
from quorate.traces.itf.document import ItfDocument, read_document
from quorate.traces.itf.keeping import SUFFIX
from quorate.traces.trace import Trace

from ...cache.entries import guides_key, read_entry, write_entry
from ...catalog.built_in import CORPUS, is_built_in, manifests_in
from ...catalog.manifest import Manifest
from ...catalog.manifest import load as load_manifest
from ...catalog.model import Model
from ...catalog.registry import find, from_manifest
from ...catalog.settings import CheckSettings, assignments, resolve_settings, stored
from ..engines import CheckLimits, answer
from ..instances import runnable
from ..replay import files_of, load
from ..results import sign
from ..saving import in_memory
from .clusters import judging_model, own_manifests

_STATES = 100_000  # of one search
_STATES_UNDER_CPYTHON = 3_000


@dataclass
class GuideTraces:
    """The `traces` by name, and the names of the files, witnesses and flaws that gave none."""

    traces: dict[str, Trace] = field(default_factory=dict)
    missing: list[str] = field(default_factory=list)


def guides_of(model: Model | str, *, searches: bool = True) -> dict[str, Trace]:
    """The guides of a model by name; without `searches` only the stored ones."""
    named = find(model) if isinstance(model, str) else model
    judging = judging_model(named)
    guides = stored_guides(named, judging, NO_DEADLINE)
    if searches:
        add_searched(guides, judging, NO_DEADLINE)
    return guides.traces


def stored_guides(
    named: Model, model: Model, deadline: Deadline, most: int | None = None
) -> GuideTraces:
    """Read the user's traces and the corpus, or the first `most` of them. Raises UsageError."""
    guides = GuideTraces()
    for path, owner in _files(named, model):
        name = path.name.removesuffix(SUFFIX)
        if name in guides.traces:
            name = f"{path.parent.name}/{name}"
        has_enough = len(guides.traces) == most or deadline.is_over
        if has_enough or (document := read_document(path)).is_of_nodes:
            guides.missing.append(name)
        else:
            guides.traces[name] = load(document, owner, compiles=False).trace
    return guides


def _files(named: Model, model: Model) -> Iterator[tuple[Path, Model]]:
    for manifest in own_manifests(named):
        places = [manifest.path.parent / place for place in manifest.nodes.traces]
        yield from ((path, named) for path in files_of(places))
    for manifest in _with_corpus(model):
        owner = from_manifest(manifest)
        yield from ((path, owner) for path in files_of([CORPUS / manifest.name]))


def _with_corpus(model: Model) -> list[Manifest]:
    """The built-in models that this one is or extends, and those whose nodes run under them."""
    found = {manifest.name: manifest for manifest in model.lineage if is_built_in(manifest.path)}
    for folder in dict.fromkeys(manifest.path.parent for manifest in found.values()):
        for other in map(load_manifest, manifests_in(folder.parent, folder.name)):
            if other.nodes.model in found:
                found.setdefault(other.name, other)
    return [manifest for name, manifest in found.items() if (CORPUS / name).is_dir()]


def add_searched(guides: GuideTraces, model: Model, deadline: Deadline) -> None:
    """Add runs to the witnesses, and counterexamples of the user's own flaws."""
    has_instances = model.nearest is not None and bool(model.nearest.instances)
    given = [] if has_instances else assignments(model.node_parameters)
    if witnesses := [name for name in model.usual or model.properties if model.is_witness(name)]:
        settings = resolve_settings(model, set_=given, properties=witnesses)
        found = _searched(model, settings, deadline)
        guides.traces |= found
        guides.missing += [name for name in witnesses if name not in found]
    built_in = (manifest for manifest in model.lineage if is_built_in(manifest.path))
    in_corpus = {flaw for manifest in built_in for flaw in from_manifest(manifest).flaws}
    for flaw in model.flaws:
        if flaw in in_corpus:
            continue
        settings = resolve_settings(model, set_=given, flaws=[flaw], shown=True)
        found = _searched(model, settings, deadline)
        if broken := [name for name in found if not model.is_witness(name)]:
            guides.traces[flaw] = found[broken[0]]
        else:
            guides.missing.append(flaw)


def _searched(model: Model, settings: CheckSettings, deadline: Deadline) -> dict[str, Trace]:
    """The traces of a search by their properties."""
    key = guides_key(model, settings)
    documents = read_entry(key, dict) if key else None
    if documents is None:
        documents = {} if deadline.is_over else _search(model, settings, deadline)
        if key and not deadline.is_over:
            write_entry(key, documents)
    return {name: load(found, model, compiles=False).trace for name, found in documents.items()}


def _search(model: Model, settings: CheckSettings, deadline: Deadline) -> dict[str, ItfDocument]:
    from quorate.checkers.specs.explorer import explore

    seconds = None if deadline.seconds is None else max(deadline.remaining, 0.01)
    try:
        instance = runnable(model, settings.parameters, settings.flaws)
        if instance.compiled:
            result = explore(
                instance,
                properties=settings.properties,
                symmetry=bool(settings.symmetry),
                max_states=_STATES,
                time_limit=seconds,
                witness_traces=True,
            )
        else:
            limits = CheckLimits(max_states=_STATES_UNDER_CPYTHON, time_limit=seconds)
            result = answer(PYTHON, model, instance, settings, limits, quiet=True)
    except (UsageError, SpecProblem, CapacityLimitReached):
        return {}  # The result names the guides that are missing, and `check` says why.
    raise_if_cancelled(result.stopped_by)
    traces = {found.property: found.trace for found in result.violations if found.trace}
    parameters = stored(instance.parameters)
    return {
        name: in_memory(sign(trace, model, settings, parameters, ""), instance)
        for name, trace in {**traces, **result.claims.witness_traces}.items()
    }
