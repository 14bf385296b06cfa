"""Collects the checks that a mutant of an implementation must pass.

A core may have several specs, each with its own adapter and options. The checks of all apply.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from contextlib import suppress
from functools import cache, partial
from pathlib import Path
from types import ModuleType

from quorate.checkers.code.mutation.checks import (
    MutantCheck,
    MutantConformanceCheck,
    MutantReplayCheck,
)
from quorate.checkers.code.mutation.trials import MutationTarget, spec_modules
from quorate.harness.evidence.modules import implementation_modules
from quorate.support.errors import UsageError

from ..catalog.built_in import CODE_PACKAGES, CORPUS
from ..catalog.flaws import corpus_file
from ..catalog.loading import split
from ..catalog.manifest import InstanceEntry
from ..catalog.model import Model
from ..catalog.objects import IN_MEMORY, module_of, name_of
from ..catalog.registry import from_manifest, manifests
from ..catalog.settings import resolve_settings
from ..observer import notify
from ..running.instances import build
from ..running.replay import load

_BUILT_IN = tuple(f"quorate.{package}." for package in CODE_PACKAGES)


@cache
def _modules(adapter: ModuleType) -> tuple[str, ...]:
    """An adapter's modules. A built-in core leaves out other protocols that it is built on."""
    found = implementation_modules(adapter)
    if not adapter.__name__.startswith(_BUILT_IN):
        return found
    package = adapter.__name__.split(".")[:3]
    return tuple(name for name in found if name.split(".")[:3] == package)


def importable_name(model: Model, adapter: object) -> str:
    """The name by which each trial imports an adapter again. Raises UsageError if it has none.

    The object itself would go on using the unmutated code, and every mutant would survive.
    """
    if isinstance(adapter, str):
        return adapter
    for listed, place in model.adapters.items():  # The reasons for survivors go by these names.
        with suppress(UsageError):  # Another implementation may need a library that is missing.
            if getattr(model.adapter_module(listed), split(place)[1], None) is adapter:
                return listed
    name = name_of(adapter)
    if name.startswith(IN_MEMORY) or module_of(adapter).__name__ == "__main__":
        raise UsageError(
            f"{split(name)[1]} cannot be imported again for each mutant: give a class or a "
            "function from the top of an imported module, or the adapter's `file.py:name`"
        )
    return name


def code_of(model: Model, name: str, tests: Sequence[str] = ()) -> MutationTarget:
    """Collect an implementation's modules and the checks from its specs, cheapest first.

    `tests` are paths. Raises UsageError for one that does not exist.
    """
    for path in tests:
        if not Path(path.partition("::")[0]).exists():
            raise UsageError(f"--tests {path}: there is no such file or folder")
    modules: dict[str, None] = {}
    checks: list[MutantCheck] = []
    for other, called in together(model, name):
        modules |= dict.fromkeys(_modules(other.adapter_module(called)))
        checks += _parts(other, called)
    checks.sort(key=lambda part: isinstance(part, MutantConformanceCheck))
    adapter = model.adapter_module(name).__name__
    kept = frozenset(spec_modules(model.spec) - {adapter})
    mutated = tuple(module for module in modules if module not in kept)
    spared = ", ".join(module for module in modules if module in kept)
    if spared and adapter in implementation_modules(module_of(model.spec)):
        advice = "give the spec a module of its own"
        notify(f"warning: not mutated, since the spec's module imports it: {spared}; {advice}")
    return MutationTarget(mutated, tuple(checks), tuple(tests), kept)


def together(model: Model, name: str) -> Iterator[tuple[Model, str]]:
    """Yield an implementation and those of other models that share most of its modules."""
    yield model, name
    own = set(_modules(model.adapter_module(name)))
    for manifest in manifests().values():
        if manifest == model.manifest:
            continue
        for entry in manifest.implementations:
            other = from_manifest(manifest)
            try:
                theirs = set(_modules(other.adapter_module(entry.name)))
            except UsageError:
                if entry.package:  # an optional library, which the named implementation did without
                    continue
                raise
            if 2 * len(own & theirs) >= min(len(own), len(theirs)):
                yield other, entry.name


def _parts(model: Model, name: str) -> Iterator[MutantCheck]:
    """Yield the clean instances and the recorded counterexamples."""
    adapter = partial(model.adapter, name)
    for entry in model.instances:
        told = f"{model.name} {entry.name}"
        if clean(entry):
            settings = resolve_settings(model, instance=entry.name)
            instance = build(model, settings.parameters, settings.flaws)
            yield MutantConformanceCheck(told, adapter, instance)
        elif entry.implementation == name and (CORPUS / corpus_file(model, entry)).is_file():
            kept = load(CORPUS / corpus_file(model, entry))
            yield MutantReplayCheck(told, adapter, kept.instance, kept.trace)


def clean(entry: InstanceEntry) -> bool:
    """Return True for a fast instance that has no flaws and holds."""
    return entry.fast and entry.is_promise
