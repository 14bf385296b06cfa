"""The manifest that a spec without one is judged by."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from pathlib import Path

from quorate.support.files import relative_path

from ..catalog.loading import split_module
from ..catalog.manifest import Manifest, PropertyEntry
from ..catalog.model import Model
from ..catalog.objects import IN_MEMORY, module_of
from ..catalog.settings import InstanceWithoutManifest, assignments, resolve_settings
from ..running.instances import runnable


def implied_manifest(model: Model, set_: Sequence[str]) -> Manifest:
    """A manifest with one instance, in which all claims are to hold. Its path is the spec's file.

    Raises UsageError, SpecErrors, as a check with these parameters would.
    """
    model = model.for_instance(None, set_)
    parameters = resolve_settings(model, set_=set_).parameters
    runnable(model, parameters, ())
    called = "-".join(assignments(parameters)).replace("=", "-") or "default"
    entry = InstanceWithoutManifest(called, parameters)
    title = model.spec_name
    if (files := split_module(model.name)) is not None:
        file, cfg = files
        folder = (model.manifest.path if model.manifest else file).parent
        entry = replace(entry, cfg=cfg and relative_path(file.parent / cfg, folder))
        return Manifest(file, title.lower(), file.name, title, instances=(entry,))
    module = module_of(model.spec)
    file = Path(getattr(module, "__file__", None) or IN_MEMORY)
    place = model.name.rpartition(":")[0]
    if place.endswith(".py"):
        place = file.stem
    outside = []
    for claim, function in model.outside.items():
        home = place if vars(module).get(function.__name__) is function else function.__module__
        outside.append(PropertyEntry(claim, f"{home}:{function.__name__}"))
    spec = f"{place}:{title}"
    return Manifest(file, title.lower(), spec, title, properties=tuple(outside), instances=(entry,))


def reported_manifest(model: Model, set_: Sequence[str]) -> Manifest:
    """A model's manifest with the instances that were asked for, or else the implied one."""
    manifest = model.manifest
    if manifest is None:
        return implied_manifest(model, set_)
    if model.default_instances is not None and not model.omits_instances:
        return manifest
    instances = model.instances or implied_manifest(model, set_).instances
    names = {entry.name for entry in model.instances}
    is_to_fail = any(entry.expected == "violated" for entry in instances)
    placed = (replace(x, instance=manifest.instance_for(x.name)) for x in manifest.implementations)
    code = tuple(x for x in placed if x.instance in names or is_to_fail)
    # A counterexample is replayed beside the design that the code is to follow.
    designs = {entry.instance for entry in code} - names
    instances += tuple(entry for entry in manifest.instances if entry.name in designs)
    return replace(manifest, instances=instances, implementations=code, runs=())


def is_implied(manifest: Manifest) -> bool:
    """Return True for a manifest that `implied_manifest` has made."""
    return any(isinstance(entry, InstanceWithoutManifest) for entry in manifest.instances)
