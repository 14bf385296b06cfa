"""Resolves a manifest's `[[lifts]]`: the refining model, its instance, its code and the run."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass, replace

from quorate.checkers.code.lifting.chain import RefinementChain, refinements_to
from quorate.checkers.code.lifting.engine import TraceLifter
from quorate.harness.replay import replay
from quorate.language.instance import Instance
from quorate.language.retries import with_capacity
from quorate.support.errors import UsageError
from quorate.support.suggestions import unknown
from quorate.traces.claims.lifted import LiftedTrace
from quorate.traces.trace import Outcome, Setting, Trace, TraceMeta, stored

from ..catalog.loading import is_file
from ..catalog.manifest import ManifestError, RefiningCodeEntry
from ..catalog.model import Model
from ..catalog.registry import find
from ..catalog.settings import typed_parameters
from ..observer import doing
from .instances import CORRECT, build, without_flaws


@dataclass(frozen=True)
class RefiningImplementation:
    """An entry of the model `abstract`, with the model and the implementation that it names."""

    entry: RefiningCodeEntry
    abstract: Model
    target: Model
    implementation: str

    def search(self, trace: Trace, instance: Instance) -> tuple[TraceLifter, LiftedTrace | str]:
        """Lift a trace of an abstract instance. Raises ManifestError, SpecErrors."""
        entry = self.entry
        target = self.target
        with _blamed(self.abstract, entry):
            for name in entry.ignore:
                if name not in trace.variables:
                    raise unknown(f"variable of {instance.name}", name, trace.variables)
            names = refinements_to(target.spec, self.abstract.spec, entry.through)
            flaws = self._flaws(trace.meta.flaws)
            concrete = build(target, self._parameters(instance), flaws)
            meta = TraceMeta(
                target.name,
                parameters=stored(concrete.parameters),
                flaws=flaws,
                processes=concrete.processes,
            )
            lifting = TraceLifter(trace, RefinementChain(concrete, instance, names), entry.ignore)
            with doing(f"lifting the trace to {target.name}"):
                found = lifting.find(meta, max_states=entry.max_states, detour=entry.detour)
                if isinstance(found, LiftedTrace) and self._shows_nothing(lifting, found.run):
                    found = (
                        f"the run that follows the trace is one of {target.name} without flaws "
                        f"too: they act only in a mapping or in {trace.meta.property}, not on code"
                    )
            return lifting, found

    def _shows_nothing(self, lifting: TraceLifter, run: Trace) -> bool:
        """True if correct code takes the run, and the claim is false of it without the flaws."""
        about = lifting.trace.meta
        chain = lifting.chain
        if not (about.flaws and about.property):
            return False
        concrete = without_flaws(self.target, chain.concrete)
        ended = with_capacity(
            concrete,
            lambda: replay(run, concrete.evaluator(), ir=concrete.ir, universe=concrete.universe),
        )
        if ended.outcome is not Outcome.REPRODUCED:
            return False
        abstract = without_flaws(self.abstract, chain.abstract)
        correct = RefinementChain(concrete, abstract, chain.names)
        return not replace(lifting, chain=correct).is_shown_by(run)

    def _parameters(self, instance: Instance) -> dict[str, Setting]:
        known = stored(instance.parameters)
        shared = {name: value for name, value in known.items() if name in self.target.parameters}
        named = {
            name: known.get(str(value), value) for name, value in self.entry.parameters.items()
        }
        # Report a misspelt name before the one that it leaves unset.
        typed_parameters(self.target, named)
        given = shared | named
        for name, parameter in self.target.parameters.items():
            if parameter.default is None and name not in given:
                raise UsageError(f"{self.entry.model} needs `parameters = {{ {name} = ... }}`")
        return given

    def _flaws(self, flaws: tuple[str, ...]) -> tuple[str, ...]:
        for name in self.entry.flaws:
            if name not in self.abstract.flaws:
                raise unknown(f"flaw of {self.abstract.name}", name, self.abstract.flaws)
        lists = (str(self.entry.flaws.get(flaw, flaw)).split(",") for flaw in flaws)
        return tuple(dict.fromkeys(name.strip() for names in lists for name in names))


def lift_of(model: Model, against: str | None) -> RefiningImplementation | None:
    """The lift that `--against` names, if it names one. Raises ManifestError."""
    manifest = model.manifest
    entry = manifest.lift((against or "").removesuffix(CORRECT)) if manifest else None
    if manifest is None or entry is None:
        return None
    with _blamed(model, entry):
        folder = manifest.path.parent
        in_file = is_file(entry.model.partition(":")[0])
        target = find(str(folder / entry.model) if in_file else entry.model, folder)
        code = entry.implementation or next(iter(target.adapters), "")
        if not code:
            raise UsageError(f"{entry.model} has no implementation: name the model that has one")
        if code not in target.adapters:
            raise unknown(f"implementation of {entry.model}", code, target.adapters)
    return RefiningImplementation(entry, model, target, code)


@contextmanager
def _blamed(model: Model, entry: RefiningCodeEntry) -> Iterator[None]:
    """Name the manifest's entry in the errors that arise from it."""
    assert model.manifest is not None
    try:
        yield
    except UsageError as error:
        raise ManifestError(f"{model.manifest.path}: [[lifts]] {entry.name!r}: {error}") from None
