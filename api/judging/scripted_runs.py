"""Follows the `[[runs]]` of manifests: counterexamples that are written down step by step."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from dataclasses import replace
from pathlib import Path

from quorate.checkers.errors import InternalDisagreement
from quorate.checkers.specs.confirmation import TraceConfirmer
from quorate.language.base.diagnostics import SpecErrors
from quorate.language.instance import Instance
from quorate.language.retries import growing
from quorate.language.values.core import State
from quorate.language.values.labels import Transition, Trap
from quorate.support.errors import UsageError
from quorate.support.limits import LimitReached
from quorate.support.processes import apart
from quorate.support.suggestions import unknown
from quorate.traces.formatting import step_text
from quorate.traces.trace import Trace, TraceError

from ..catalog.manifest import Manifest, RunEntry
from ..catalog.model import Model
from ..catalog.registry import from_manifest
from ..running.instances import build


def follow(model: Model, entry: RunEntry) -> tuple[Trace, Instance]:
    """Execute a scripted run; return its trace and instance.

    Raises TraceError where a step is not possible, InternalDisagreement where nothing is violated.
    """
    return _scripted(build(model, entry.parameters, entry.flaws), model, entry)


@growing
def _scripted(instance: Instance, model: Model, entry: RunEntry) -> tuple[Trace, Instance]:
    known = {claim.name: claim for claim in instance.ir.properties}
    if (item := known.get(entry.violates)) is None:
        raise TraceError(f"{entry.name}: violates: {unknown('claim', entry.violates, known)}")
    if item.kind.of_runs:
        raise TraceError(f"{entry.name}: only a lasso violates {item.name}; use [[instances]]")
    confirmation = TraceConfirmer(instance, "by hand", (item,))
    run = confirmation.follow([lambda _: True])
    for text in entry.steps:
        found = _step(confirmation, run.last, text)
        if found is None or isinstance(found.target, Trap):
            texts = {step_text(step.label) for step in confirmation.steps(run.last)}
            possible = ", ".join(sorted(texts))
            raise TraceError(f"{entry.name}: {text} is not possible; possible: {possible}")
        run = run.then(found.label, found.target)
    trace = confirmation.state(run, item, holds=False)
    meta = replace(trace.meta, model=model.name, instance=entry.name)
    return replace(trace, meta=meta), instance


def _step(confirmation: TraceConfirmer, state: State, text: str) -> Transition | None:
    """The step with this text. The reference is slow, so it takes the others only if it must."""

    def named(steps: Iterable[Transition]) -> Transition | None:
        return {step_text(step.label): step for step in steps}.get(text)

    likely = named(confirmation.evaluator.successors(state))
    found = likely and named(confirmation.reference.taken(state, likely.label))
    return found or named(confirmation.steps(state))


def wrong_runs(described: Iterable[Manifest]) -> Iterator[tuple[Path, str]]:
    """Follow the scripted runs of manifests; yield the file and the fault of each that is wrong."""
    runs = [(manifest, entry) for manifest in described for entry in manifest.runs]
    for at, fault in apart(_fault, runs, 1):
        if fault:
            yield runs[at][0].path, f"[[runs]] {fault}"


def _fault(run: tuple[Manifest, RunEntry]) -> str:
    manifest, entry = run
    try:
        model = from_manifest(manifest)
        model.require_class("a scripted run")
        follow(model, entry)
    except TraceError as error:
        return str(error)
    except InternalDisagreement:
        return f"{entry.name}: its last state does not violate {entry.violates}"
    except (UsageError, SpecErrors, LimitReached) as error:
        return f"{entry.name}: {error}"
    return ""
