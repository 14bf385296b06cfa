"""The manifest that a spec without one is judged by."""

from __future__ import annotations

import inspect
from collections.abc import Sequence
from pathlib import Path

from ..catalog.manifest import Manifest, PropertyEntry
from ..catalog.registry import Model
from ..catalog.settings import InstanceWithoutManifest, assignments, resolve_settings
from ..running.instances import runnable


def implied_manifest(model: Model, set_: Sequence[str]) -> Manifest:
    """A manifest with one instance, in which all claims are to hold. Its path is the spec's file.

    Raises UsageError, SpecErrors, as a check with these parameters would.
    """
    parameters = resolve_settings(model, set_=set_).parameters
    runnable(model, parameters, ())
    file, name = Path(inspect.getfile(model.spec)), model.spec.__name__
    place = model.name.rpartition(":")[0]
    place = file.stem if place.endswith(".py") else place
    own = vars(inspect.getmodule(model.spec))
    outside = []
    for claim, one in model.outside.items():
        module = place if own.get(one.__name__) is one else one.__module__
        outside.append(PropertyEntry(claim, f"{module}:{one.__name__}"))
    called = "-".join(assignments(parameters)).replace("=", "-") or "default"
    entries = tuple(outside), (InstanceWithoutManifest(called, parameters),)
    return Manifest(file, name.lower(), f"{place}:{name}", name, "", (), (), *entries, ())
