"""Resolves `--instance`, `--set`, `--flaw` and `--property` against a model's manifest."""

from __future__ import annotations

import contextlib
import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from enum import Enum
from typing import Any

from quorate.language.evaluation.traps import ASSERTIONS
from quorate.support.errors import UsageError
from quorate.support.suggestions import brief, has_it, unknown
from quorate.traces.trace import Setting, setting_text
from quorate.traces.trace import stored as stored  # has always been found here, too

from .bounds import FlawBounds, bounds_of
from .manifest import DEADLOCK, InstanceEntry
from .model import Model
from .registry import Parameter, owners

MOST = 15
"""The upper limit assumed for a parameter that declares none."""


@dataclass(frozen=True)
class CliOverrides:
    """The explicit values of `--set`, `--flaw`, `--property`, `--deadlock` and the reductions."""

    parameters: Mapping[str, Setting]
    flaws: tuple[str, ...]
    properties: tuple[str, ...]
    symmetry: bool | None = None
    partial_order: bool | None = None
    deadlock: bool | None = None
    reduce: bool | None = None

    @property
    def changes(self) -> bool:
        """True if the options change the system, not just the properties."""
        return bool(self.parameters or self.flaws)


@dataclass(frozen=True)
class CheckSettings:
    """The resolved inputs of a check. `properties` is None for all of the model's.

    `parameters` has only the values from `--set` or an instance: node sets by size, enumerations by
    member name. `entry` is the named or default instance, and `given` the options on top of it.
    """

    parameters: Mapping[str, Setting]
    flaws: tuple[str, ...]
    properties: tuple[str, ...] | None
    deadlock: bool
    symmetry: bool | None
    entry: InstanceEntry | None
    given: CliOverrides
    bounds: FlawBounds | None = None
    """The instance that supplied the bounds, if none was named."""

    @property
    def partial_order(self) -> bool:
        """True if the option, or else the instance, asks for partial order reduction."""
        if self.given.partial_order is not None:
            return self.given.partial_order
        return self.entry is not None and self.entry.partial_order

    @property
    def reduce(self) -> bool:
        """True if the option, or else the instance, asks for all sound reductions."""
        if self.given.reduce is not None:
            return self.given.reduce
        return self.entry is not None and self.entry.reduce

    def with_partial_order(self, given: bool | None) -> CheckSettings:
        """The settings with the value of `--partial-order`."""
        return replace(self, given=replace(self.given, partial_order=given))

    def with_deadlock(self, given: bool | None) -> CheckSettings:
        """The settings with the value of `--deadlock`. Raises UsageError."""
        if given is None:
            return self
        if not given and DEADLOCK in self.given.properties:
            raise UsageError(f"--no-deadlock and --property {DEADLOCK} exclude each other")
        if given == self.deadlock:
            return self
        return replace(self, deadlock=given, given=replace(self.given, deadlock=given))

    @property
    def lent_properties(self) -> tuple[str, ...]:
        """The properties taken from the instance in `bounds`."""
        if self.bounds is None or self.bounds.entry.properties is None:
            return ()
        if self.given.parameters or self.given.properties:
            return ()
        names = self.properties or ()
        return (*names, DEADLOCK) if self.deadlock else names

    @property
    def unchanged(self) -> bool:
        """True if a manifest instance is checked unmodified, reductions aside."""
        has_other_claims = self.given.properties or self.given.deadlock is not None
        return self.entry is not None and not (self.given.changes or has_other_claims)


def resolve_settings(
    model: Model,
    *,
    instance: str | None = None,
    set_: Iterable[str] = (),
    flaws: Iterable[str] = (),
    properties: Iterable[str] = (),
    symmetry: bool | None = None,
    shown: bool = False,
) -> CheckSettings:
    """Combine an instance with explicit options.

    1. Without `instance`, `--set` and `--flaw`, the manifest's first instance is used.
    2. `--set` or `--flaw` without an instance: the parameters that are not given are those of the
       first instance, which supplies nothing else. The properties are `Model.usual`.
    3. Explicit options override an instance's parameters, properties and symmetry, and add flaws.
    4. A witness is a claim about an instance, which other parameters or flaws may well make false.
       So with `--set` or `--flaw`, those of the manifest are left out unless `--property` names
       them, the instance expects to miss them, or there is nothing else to check.
    5. With `shown`, `--flaw` without an instance takes the parameters and the symmetry of one that
       shows these flaws, and its properties. With `--set`: the usual ones and the violated one.

    Without a manifest all properties are checked. Raises UsageError.
    """
    parameters = _parse_assignments(model, set_)
    given = CliOverrides(parameters, _once(flaws), _once(properties), symmetry)
    first = _first(model, given)
    entry = model.instance(instance) if instance is not None else None
    if instance is None and not given.changes:
        entry = first
    if entry and entry.symmetry is None and model.declares_symmetry:
        entry = replace(entry, symmetry=True)
    own_flaws = entry.flaws if entry else ()
    chosen = _once([*own_flaws, *given.flaws])
    for flaw in chosen:
        _require_flaw(model, flaw)
    lent = shown and entry is None and bool(given.flaws)
    bounds = bounds_of(model, given.flaws, given.properties) if lent else None
    names = given.properties or _claimed(model, entry, given, bounds)
    implied = {DEADLOCK}
    if ASSERTIONS not in model.properties:
        implied.add(ASSERTIONS)
    for name in names or ():
        if name not in model.properties and name not in implied and not model.parts_of([name]):
            hint = model.language.more_claims
            raise unknown(f"claim of {model.name}", name, [*model.properties, DEADLOCK], hint)
    return CheckSettings(
        parameters=_lent(model, entry or first, bounds) | dict(given.parameters),
        flaws=chosen,
        properties=None if names is None else _with_claims(model, names),
        deadlock=DEADLOCK in (names or ()) or _implies_deadlock(model, given, entry, first),
        symmetry=_symmetry(model, given, entry, bounds),
        entry=entry,
        given=given,
        bounds=bounds,
    )


def with_inductive(model: Model, settings: CheckSettings) -> tuple[Model, CheckSettings]:
    """Add the manifest's `inductive` invariants to the model's claims and to those to check.

    Raises UsageError.
    """
    claiming = model.with_claims(model.inductive)
    for name in model.inductive:
        if name not in claiming.properties:
            error = unknown(f"invariant of {model.name}", name, model.properties)
            raise UsageError(f"[model] inductive: {error}")
    if settings.properties is None:
        return claiming, settings
    return claiming, replace(settings, properties=_once([*settings.properties, *model.inductive]))


def _implies_deadlock(
    model: Model, given: CliOverrides, entry: InstanceEntry | None, first: InstanceEntry | None
) -> bool:
    """True if deadlocks are looked for although no list of properties names them."""
    if given.properties:
        return False
    configured = entry or first
    if configured is not None and configured.deadlock is not None:
        return configured.deadlock
    return model.checks_deadlock and (entry is None or entry.properties is None)


def _with_claims(model: Model, names: Sequence[str]) -> tuple[str, ...]:
    """The properties among some names, and their parts."""
    return _once(name for name in (*names, *model.parts_of(names)) if name in model.properties)


def _first(model: Model, given: CliOverrides) -> InstanceEntry | None:
    """The default instance. A base's is taken only if the spec cannot do without it."""
    needed = {name for name, parameter in model.parameters.items() if parameter.default is None}
    if model.nearest is None or (model.manifest is None and needed <= given.parameters.keys()):
        return None
    return next(iter(model.nearest.instances), None)


def _lent(
    model: Model, entry: InstanceEntry | None, bounds: FlawBounds | None
) -> dict[str, Setting]:
    """The parameters supplied by an instance, or by the bounds of a flaw.

    If the bounds belong to a base model, this model's own options keep their defaults. Parameters
    without a default come from `entry`.
    """
    its = entry.parameters if entry else {}
    if bounds is not None:
        required = {
            name: value for name, value in its.items() if _parameter(model, name).default is None
        }
        its = bounds.entry.parameters
        if bounds.model:
            its = {**required, **its}
    return {name: _given(model, name, value) for name, value in its.items()}


def _symmetry(
    model: Model, given: CliOverrides, entry: InstanceEntry | None, bounds: FlawBounds | None
) -> bool | None:
    if given.symmetry is not None:
        return given.symmetry
    if entry is not None:
        return entry.symmetry
    return True if model.declares_symmetry or (bounds and bounds.entry.symmetry) else None


def _require_flaw(model: Model, name: str) -> None:
    if name not in model.flaws:
        hint = has_it(owners(model, lambda other: name in other.flaws))
        raise unknown(f"flaw of {model.name}", name, model.flaws, hint)


def _once(names: Iterable[str]) -> tuple[str, ...]:
    return tuple(dict.fromkeys(names))


def _claimed(
    model: Model, entry: InstanceEntry | None, given: CliOverrides, bounds: FlawBounds | None
) -> tuple[str, ...] | None:
    """The properties to check where none is named; None: all."""
    lender = bounds.entry if bounds else entry
    listed = None if lender is None else lender.properties
    known = {*model.properties, DEADLOCK, ASSERTIONS}
    if bounds and (given.parameters or not set(listed or ()) <= known):
        listed = None
    names = model.usual if listed is None else listed
    if names is None or not (given.changes and model.instances):
        return names
    missed = None if lender is None else lender.violates
    lasting = [name for name in names if name == missed or not model.is_witness(name)]
    if bounds and missed in (*model.properties, DEADLOCK) and missed not in lasting:
        lasting.append(missed)
    return tuple(lasting) or names


def typed_parameters(model: Model, parameters: Mapping[str, Setting]) -> dict[str, Any]:
    """Parameters as the language takes them: enumerations as members. Raises UsageError."""
    found: dict[str, Any] = {}
    for name, setting in parameters.items():
        parameter = _parameter(model, name)
        found[name] = _given(model, name, setting)
        if isinstance(parameter.kind, tuple):
            found[name] = next(member for member in parameter.type if member.name == found[name])
    return found


def with_defaults(model: Model, parameters: Mapping[str, Setting]) -> dict[str, Setting]:
    """All parameters as they are saved: those given, and else the defaults. Raises UsageError."""
    usual = stored({name: parameter.default for name, parameter in model.parameters.items()})
    return usual | {name: _given(model, name, value) for name, value in parameters.items()}


def non_defaults(model: Model, parameters: Mapping[str, Setting]) -> dict[str, Setting]:
    """The parameters that differ from the spec's defaults."""
    usual = with_defaults(model, {})
    return {name: value for name, value in parameters.items() if value != usual.get(name)}


class InstanceWithoutManifest(InstanceEntry):
    """An instance that no manifest has, so that `--instance` cannot name it."""


def instance_options(settings: CheckSettings, parameters: Mapping[str, Setting]) -> list[str]:
    """The options that select the same instance again."""
    entry = None if isinstance(settings.entry, InstanceWithoutManifest) else settings.entry
    given = settings.given
    words = [] if entry is None else ["--instance", entry.name]
    # Values from the first instance are spelled out, because the manifest may be reordered.
    said = settings.parameters if entry is None else given.parameters
    for text in assignments({name: value for name, value in parameters.items() if name in said}):
        words += ["--set", text]
    for flaw in given.flaws:
        words += ["--flaw", flaw]
    return words


def assignments(parameters: Mapping[str, Setting]) -> list[str]:
    """Format parameters as `NAME=VALUE`, the form that `--set` takes."""
    return [f"{name}={setting_text(value)}" for name, value in parameters.items()]


def integer_ranges(model: Model) -> dict[str, tuple[int, int]]:
    """The range of each integer parameter. Most of them are bounds."""
    return {
        name: (parameter.at_least or 0, parameter.at_most or MOST)
        for name, parameter in model.parameters.items()
        if parameter.kind == "int"
    }


def _parse_assignments(model: Model, texts: Iterable[str]) -> dict[str, Setting]:
    found: dict[str, Setting] = {}
    for text in texts:
        name, equals, written = map(str.strip, text.partition("="))
        if not equals or not name:
            raise UsageError(f"--set {brief(text)}: write NAME=VALUE")
        value = _setting(_parameter(model, name), written)
        if found.setdefault(name, value) != value:
            raise UsageError(f"--set {name} is given twice, as {found[name]} and as {value}")
    return found


def _parameter(model: Model, name: str) -> Parameter:
    if name in model.parameters:
        return model.parameters[name]
    if name in model.flaws:
        raise UsageError(f"{name!r} is a flaw, not a parameter: --flaw {name}")
    if found := model.settable(name):
        return found
    hint = has_it(owners(model, lambda other: name in other.parameters))
    raise unknown(f"parameter of {model.name}", name, [*model.parameters, *_plain(model)], hint)


def _plain(model: Model) -> Iterator[str]:
    """The plain attributes that `--set` can make parameters of, such as `limit = 3`."""
    for name in dir(model.spec):
        if isinstance(getattr(model.spec, name, None), int | Enum) and name not in model.flaws:
            with contextlib.suppress(UsageError):
                if name not in model.parameters and model.settable(name):
                    yield name


def _setting(parameter: Parameter, text: str) -> Setting:
    """A value as typed on a command line."""
    if parameter.parse is not None:
        return parameter.parse(text)
    if parameter.kind == "bool":
        truth = {"true": True, "yes": True, "1": True, "false": False, "no": False, "0": False}
        if text.lower() not in truth:
            raise UsageError(f"{parameter.name}={brief(text)}: allowed are true and false")
        return truth[text.lower()]
    if isinstance(parameter.kind, tuple):
        return _member(parameter, text)
    if re.fullmatch(r"[+-]?[0-9]{1,18}", text):  # int() would also take 1_000 and other digits
        return int(text)
    what = "a size (a node set is given by its size)" if parameter.kind == "nodes" else "an int"
    if re.fullmatch(r"[+-]?[0-9]+", text):
        what += " of at most 18 digits, so this one is too large"
    raise UsageError(f"{parameter.name}={brief(text)}: {parameter.name} is {what}")


def _given(model: Model, name: str, value: Setting) -> Setting:
    """Validate and normalise a value from a manifest or a trace."""
    parameter = _parameter(model, name)
    if parameter.parse is not None:
        return parameter.parse(value)
    if isinstance(parameter.kind, tuple):
        return _member(parameter, str(value))
    if isinstance(value, bool) != (parameter.kind == "bool") or isinstance(value, str):
        return _setting(parameter, str(value).lower())
    return value


def _member(parameter: Parameter, text: str) -> str:
    for member in parameter.type:
        if text.lower() in (member.name.lower(), str(member.value).lower()):
            return str(member.name)
    raise unknown(f"value of {parameter.name}", text, parameter.kind)
