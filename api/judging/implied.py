"""The manifest that a spec without one is judged by."""

from __future__ import annotations

from collections.abc import Sequence
from pathlib import Path

from ..catalog.manifest import Manifest, PropertyEntry
from ..catalog.objects import IN_MEMORY, module_of
from ..catalog.registry import Model
from ..catalog.settings import InstanceWithoutManifest, assignments, resolve_settings
from ..running.instances import runnable


def implied_manifest(model: Model, set_: Sequence[str]) -> Manifest:
    """A manifest with one instance, in which all claims are to hold. Its path is the spec's file.

    Raises UsageError, SpecErrors, as a check with these parameters would.
    """
    parameters = resolve_settings(model, set_=set_).parameters
    runnable(model, parameters, ())
    module = module_of(model.spec)
    file = Path(getattr(module, "__file__", None) or IN_MEMORY)
    name = model.spec_name
    place = model.name.rpartition(":")[0]
    if place.endswith(".py"):
        place = file.stem
    outside = []
    for claim, function in model.outside.items():
        home = place if vars(module).get(function.__name__) is function else function.__module__
        outside.append(PropertyEntry(claim, f"{home}:{function.__name__}"))
    called = "-".join(assignments(parameters)).replace("=", "-") or "default"
    return Manifest(
        path=file,
        name=name.lower(),
        spec=f"{place}:{name}",
        title=name,
        source="",
        asked_for=(),
        inductive=(),
        properties=tuple(outside),
        instances=(InstanceWithoutManifest(called, parameters),),
        implementations=(),
    )


def is_implied(manifest: Manifest) -> bool:
    """Return True for a manifest that `implied_manifest` has made."""
    return any(isinstance(entry, InstanceWithoutManifest) for entry in manifest.instances)
