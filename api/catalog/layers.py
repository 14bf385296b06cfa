"""Selects a layer of a model when `--set` or `--flaw` names an option that only a layer has.

A layer is a model in the same folder whose spec extends the named model's spec.
"""

from __future__ import annotations

import itertools
import re
from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from pathlib import Path

from quorate.language.base.diagnostics import SpecErrors
from quorate.language.declare.members import DeclarationErrors
from quorate.language.implicit_parameters import with_parameters
from quorate.language.schema.shape import shape_of
from quorate.support.errors import UsageError
from quorate.support.files import relative_path
from quorate.traces.trace import Setting

from ..observer import notify
from .bounds import FlawBounds, bounds_of
from .built_in import is_built_in, manifests_in
from .manifest import DEADLOCK, InstanceEntry, describes_a_model, load
from .model import Model
from .projects import project_of
from .registry import from_manifest, manifest_of
from .settings import (
    CheckSettings,
    assignments,
    non_defaults,
    resolve_settings,
    typed_parameters,
    with_defaults,
)

_AUXILIARY = re.compile(r"(^|_)(calibration|proof)\.")
"""Matches the manifest file of a spec that exists only for calibration or a proof."""
_ATTEMPTS = 2000
"""Maximum number of parameter sets to test against a layer's assumptions."""


def select_layer(
    model: Model,
    instance: str | None,
    set_: Sequence[str] | None,
    flaws: Sequence[str] | None = None,
    properties: Sequence[str] | None = None,
    *,
    symmetry: bool | None = None,
    shown: bool = False,
) -> tuple[Model, CheckSettings]:
    """Settle the options on the model, or on its smallest layer that has all of them.

    A change of model is reported in a note. Raises UsageError.
    """
    set_ = set_ or ()
    model = model.for_instance(instance, set_).with_claims(properties or ())
    flaws = flaws or ()
    properties = properties or ()
    names = dict.fromkeys([*(text.partition("=")[0].strip() for text in set_), *flaws])
    missing = [name for name in names if not _has(model, name)]
    family = [model, *layers_of(model)] if missing else [model]
    # An unknown name is left to `resolve_settings`, which suggests the options of the best layer.
    known = [name for name in missing if any(_has(member, name) for member in family)]
    layer = _smallest(family, known)
    named = None
    narrowed = bool(properties)
    if layer is not model and any(entry.name == instance for entry in model.instances):
        named = model.instance(str(instance))
        instance = None
        flaws = [*named.flaws, *flaws]
        properties = properties or _lasting(layer, named)
    settings = resolve_settings(
        layer,
        instance=instance,
        set_=set_,
        flaws=flaws,
        properties=properties,
        symmetry=symmetry,
        shown=shown and named is None,
    )
    if layer is model:
        return model, settings
    if named and named.symmetry and symmetry is None:
        settings = replace(settings, symmetry=True)
    settings, added = _bounded(family, layer, settings, named)
    note = f"using {layer.name}, the smallest layer of {model.name} with {', '.join(missing)}"
    if settings.bounds:
        note += f"; parameters from instance {settings.bounds}"
    if added:
        note += f"; also set: {' '.join(assignments(added))}"
    notify(f"note: {note}")
    if not narrowed and (lacking := _lacking(model, layer, named)):
        notify(f"note: not checked, as {layer.name} lacks them: {', '.join(lacking)}")
    return layer, settings


def layer_implementation(against: str, model: Model, layer: Model) -> str:
    """Map the implementation named after a model to the one named after its layer, if needed."""
    name = re.split("[/@]", against)[0]
    old = model.manifest.name if model.manifest else ""
    new = layer.manifest.name if layer.manifest else ""
    if name == old and name not in layer.adapters and new in layer.adapters:
        return new + against.removeprefix(name)
    return against


def layers_of(model: Model) -> Iterator[Model]:
    """Yield the layers of a model."""
    if model.manifest is None or not model.language.has_layers:
        return
    folder = model.manifest.path.parent
    known = project_of(Path()).manifests
    for path in manifests_in(folder if is_built_in(folder) else Path(relative_path(folder))):
        try:
            if _AUXILIARY.search(path.name) or not describes_a_model(path):
                continue
            manifest = load(path)
            other = from_manifest(manifest)
        except (UsageError, SpecErrors) as error:
            notify(f"warning: skipping {path} in the search for a layer: {error}")
            continue
        if model.spec in other.classes[1:]:
            name = manifest.name
            usable = name in known and known[name].path.samefile(path) and not manifest_of(name)
            yield replace(other, name=name) if usable else other


def _has(model: Model, name: str) -> bool:
    return name in model.parameters or name in model.flaws


def _having(family: Sequence[Model], names: Collection[str]) -> list[Model]:
    """The models that have all these options, smallest first."""
    found = [model for model in family if all(_has(model, name) for name in names)]
    return sorted(found, key=_size)


def _size(model: Model) -> tuple[int, int]:
    return len(model.parameters), len(model.classes)


def _smallest(family: Sequence[Model], names: Collection[str]) -> Model:
    found = _having(family, names)
    base = family[0].name
    wanted = ", ".join(names)
    if not found:
        each = "; ".join(f"{_having(family, [name])[0].name} has {name}" for name in names)
        raise UsageError(f"no layer of {base} has all of {wanted}: {each}")
    tied = [model.name for model in found if _size(model) == _size(found[0])]
    if len(tied) > 1:
        raise UsageError(f"several layers of {base} have {wanted}: name one of {', '.join(tied)}")
    return found[0]


def _lasting(layer: Model, entry: InstanceEntry) -> list[str]:
    """The properties of a base model's instance that still apply with other options."""
    known = [name for name in entry.properties or () if name in (*layer.properties, DEADLOCK)]
    return [name for name in known if name == entry.violates or not layer.is_witness(name)]


def _lacking(base: Model, layer: Model, entry: InstanceEntry | None) -> list[str]:
    """The properties that would be checked on the base model and do not exist in the layer."""
    usual = [name for name in base.usual or base.properties if not base.is_witness(name)]
    claimed = _lasting(base, entry) if entry and entry.properties else usual
    return [name for name in claimed if name not in (*layer.properties, DEADLOCK)]


def _bounded(
    family: Sequence[Model], layer: Model, settings: CheckSettings, named: InstanceEntry | None
) -> tuple[CheckSettings, dict[str, Setting]]:
    """Choose the parameters that were not given; also return those that the user should know of.

    The layer's first instance is no basis, since it may have unrelated options on. The basis is a
    named instance, or else those that show the flaws. Without either, it is the base model's first
    instance, resized like a layer instance that exercises the given options.
    """
    base = family[0]
    given = settings.given.parameters
    usual = resolve_settings(base).parameters
    further = layer.parameters.keys() - base.parameters.keys()
    options = {name: value for name, value in non_defaults(layer, given).items() if name in further}
    examples = _examples(family, layer, options)
    fixed = [FlawBounds(named, base.name)] if named else _flaw_bounds(family, layer, settings)
    if settings.entry:
        start = usual = settings.parameters
    elif fixed:
        start = {
            name: value
            for shown in reversed(fixed)
            for name, value in shown.entry.parameters.items()
        }
        start |= _largest(layer, fixed, start)
    else:
        start = {**usual, **_largest(layer, examples, base.parameters)}
    defaults = with_defaults(layer, {})
    required = {
        name: value for name, value in settings.parameters.items() if defaults.get(name) is None
    }
    parameters = with_defaults(layer, {**required, **start, **given})
    offered = _offered(family, layer, options, examples, given)
    needed = _needed(layer, parameters, offered, settings.flaws)
    if settings.entry:
        more = replace(settings.given, parameters={**given, **needed})
        return replace(settings, parameters={**start, **needed}, given=more), needed
    before = with_defaults(layer, {**usual, **given})
    added = {
        name: value
        for name, value in parameters.items()
        if value != before.get(name) and (name not in base.parameters or type(value) is not int)
    }
    # The printed command names the layer, so it must override all that the layer would supply.
    supplied = resolve_settings(layer, flaws=settings.flaws, shown=True).parameters
    explicit = {*settings.parameters, *supplied, *non_defaults(layer, parameters)}
    parameters = {name: value for name, value in parameters.items() if name in explicit} | needed
    sources = fixed or examples
    bounds = sources[0] if len(sources) == 1 else None
    return replace(settings, parameters=parameters, bounds=bounds), added | needed


def _offered(
    family: Sequence[Model],
    layer: Model,
    options: Mapping[str, Setting],
    examples: list[FlawBounds],
    given: Collection[str],
) -> dict[str, int]:
    """Values that the options may need, from instances that have them on, together or singly."""
    relevant: set[str] = set()
    singly = []
    for name, value in options.items():
        relevant.update(_having(family, [name])[0].parameters)
        singly += _examples(family, layer, {name: value})
    relevant -= set(given)
    of_base = relevant & set(family[0].parameters)
    return _largest(layer, examples, relevant) | _largest(layer, examples + singly, of_base)


def _largest(layer: Model, shown: Sequence[FlawBounds], names: Collection[str]) -> dict[str, int]:
    """The largest value that the instances have for each of these numeric parameters."""
    found: dict[str, int] = {}
    for example in shown:
        for name, value in with_defaults(layer, example.entry.parameters).items():
            if name in names and type(value) is int:
                found[name] = max(value, found.get(name, value))
    return found


@dataclass(frozen=True)
class _Example:
    """A correct instance of a layer, and the wanted options that it has `on`."""

    bounds: FlawBounds
    on: set[str]
    has_fewer_nodes: bool
    other_options: int

    def rank(self, wanted: set[str]) -> tuple[bool, int, bool, int]:
        """The key that sorts the best example of these options first."""
        missing = len(wanted - self.on)
        is_slow = not self.bounds.entry.fast
        return self.has_fewer_nodes, missing, is_slow, self.other_options


def _examples(
    family: Sequence[Model], layer: Model, options: Mapping[str, Setting]
) -> list[FlawBounds]:
    """Pick instances that together have these options on, and as few others as possible.

    Instances with fewer nodes than the base model's first are the last resort.
    """
    candidates = list(_candidates(family, layer, options))
    found = []
    left = set(options)
    while useful := [example for example in candidates if example.on & left]:
        best = min(useful, key=lambda example: example.rank(left))
        found.append(best.bounds)
        left -= best.on
    return found


def _candidates(
    family: Sequence[Model], layer: Model, options: Mapping[str, Setting]
) -> Iterator[_Example]:
    """Yield the correct instances of a layer and of the layers that it extends."""
    base = family[0]
    usual = with_defaults(layer, resolve_settings(base).parameters)
    sizes = {name for name, parameter in layer.parameters.items() if parameter.kind == "nodes"}
    for model in sorted(family[1:], key=_size, reverse=True):
        if not issubclass(layer.spec, model.spec):
            continue
        for entry in model.instances:
            if entry.flaws or entry.violates:
                continue
            values = with_defaults(model, entry.parameters)
            changed = {name: value for name, value in values.items() if value != usual.get(name)}
            switches = {name for name, value in changed.items() if type(value) is not int}
            wanted = options.keys() & changed
            on = {name for name in wanted if name not in switches or changed[name] == options[name]}
            others = (switches | (changed.keys() - base.parameters.keys())) - on
            shrunk = any(
                name in sizes and int(value) < int(usual[name] or 0)
                for name, value in changed.items()
            )
            bounds = FlawBounds(entry, "" if model is layer else model.name)
            yield _Example(bounds, on, has_fewer_nodes=shrunk, other_options=len(others))


def _flaw_bounds(
    family: Sequence[Model], layer: Model, settings: CheckSettings
) -> list[FlawBounds]:
    """Pick instances that show the flaws, together if possible, from the smallest models."""
    below = [model for model in family if issubclass(layer.spec, model.spec)]
    found: list[FlawBounds] = []
    for flaws in (settings.flaws, *((flaw,) for flaw in settings.flaws)):
        if set(flaws) - {flaw for shown in found for flaw in shown.entry.flaws}:
            model = _having(below, flaws)[0]
            bounds = bounds_of(model, flaws, settings.given.properties)
            if bounds and set(flaws) <= set(bounds.entry.flaws):
                is_named = model is layer or bounds.model
                found.append(bounds if is_named else FlawBounds(bounds.entry, model.name))
    return found


def _needed(
    layer: Model,
    parameters: Mapping[str, Setting],
    offered: Mapping[str, Setting],
    flaws: Sequence[str],
) -> dict[str, Setting]:
    """The fewest offered values that satisfy the layer's `@assume` conditions.

    If none do, all are taken, so that building the instance reports a condition that remains.
    """
    known = {name: value for name, value in parameters.items() if value is not None}
    changes = [(name, value) for name, value in offered.items() if value != parameters[name]]
    subsets = (
        subset for size in range(len(changes)) for subset in itertools.combinations(changes, size)
    )
    for subset in map(dict, itertools.islice(subsets, _ATTEMPTS)):
        try:
            spec = with_parameters(layer.spec, known)
            shape_of(spec, typed_parameters(layer, known | subset) | dict.fromkeys(flaws, True))
        except (UsageError, DeclarationErrors):
            continue
        return subset
    return dict(changes)
