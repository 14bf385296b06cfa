"""Turns a model and its manifest into the subject of a review."""

from __future__ import annotations

import shlex
import sys
from collections.abc import Iterable, Iterator, Sequence
from contextlib import suppress
from dataclasses import replace
from functools import partial
from itertools import product
from typing import TYPE_CHECKING

from quorate.checkers.code.stages import CampaignCounts
from quorate.checkers.result import POSTCONDITION, CheckResult
from quorate.checkers.specs.review.inputs import (
    TOGETHER,
    Parameters,
    ReviewedInstance,
    ReviewedModel,
    ReviewedParameter,
)
from quorate.language.base.diagnostics import SpecErrors
from quorate.language.evaluation.traps import ASSERTIONS
from quorate.language.instance import Instance
from quorate.support.annotations import annotations_of
from quorate.support.errors import UsageError
from quorate.support.installation import ROOT
from quorate.support.suggestions import unknown
from quorate.traces.trace import Setting, setting_text

from ..catalog.manifest import DEADLOCK, InstanceEntry
from ..catalog.model import Model
from ..catalog.registry import extended, inherited_files
from ..catalog.settings import (
    CheckSettings,
    instance_options,
    resolve_settings,
    typed_parameters,
    with_defaults,
)
from ..catalog.survivors import is_explained
from ..running.coroutines import unwound
from ..running.engines import EXPLORE, CheckLimits
from ..running.instances import runnable, under_python
from ..running.second_opinion import decided

if TYPE_CHECKING:  # It brings LLVM along.
    from quorate.checkers.specs.review.violations import CheckBudget


def subject_of(
    model: Model,
    *,
    instances: Sequence[str] = (),
    set_: Sequence[str] = (),
    slow: bool = False,
    deadlock: bool | None = None,
) -> ReviewedModel:
    """The named instances, or else all that hold without flaws. Raises UsageError.

    Parameters in `set_` change the named instances, or else the first.
    """
    first = next((entry for entry in model.all_instances if entry.is_promise), None)
    if first and not (instances or any(entry.is_promise for entry in model.instances)):
        with suppress(UsageError):  # The user has named another configuration.
            model = model.for_instance(first.name)
    clean = [entry for entry in model.instances if entry.is_promise]
    names: Sequence[str | None] = list(dict.fromkeys(instances))
    if not names and not set_:
        names = [entry.name for entry in clean if entry.fast or slow]
        if clean and not names:
            raise UsageError(f"{model.name} has only slow instances: add --slow")
    model = model.for_instance(next(iter(names), None), set_)
    settled = [resolve_settings(model, instance=name, set_=set_) for name in names or [None]]
    settled = [settings.with_deadlock(deadlock) for settings in settled]
    cases = tuple(_case(model, chosen) for chosen in settled)
    unflawed = (
        resolve_settings(model, instance=entry.name) for entry in model.instances if not entry.flaws
    )
    settings = [with_defaults(model, chosen.parameters) for chosen in unflawed]
    for entry in (entry for entry in model.all_instances if entry not in model.instances):
        with suppress(UsageError, SpecErrors):  # Its configuration may be wrong, or ruled out.
            theirs = with_defaults(model.for_instance(entry.name), entry.parameters)
            settings.append({**cases[0].parameters, **theirs})
    environment = frozenset(map(str, (ROOT / "models" / "environment").glob("*.py")))
    inherited = inherited_files(model)
    bases = [entry for manifest in extended(model) for entry in manifest.instances]
    return ReviewedModel(
        name=model.name,
        build=partial(runnable, model),
        allows=partial(accepts, model),
        cases=cases,
        flaws=dict.fromkeys(model.flaws, frozenset[str]())
        | _broken(model, [*model.instances, *bases]),
        options=tuple(_options(model, inherited, environment)),
        settings=tuple(settings),
        environment=environment,
        inherited=inherited,
        places={name: _place(model, name) for name in model.properties},
        site_of=model.site_of,
        is_explained=partial(is_explained, model),
        known_violations=_known_violations(model, [*model.instances, *bases]),
        limits=known_limits(model),
        under_python=partial(under_python, model),
        fixed_bounds=model.sizes.names.fixed,
        unwound=partial(unwound, model),
        random_steps=CampaignCounts.configured().review_steps,
        translating=partial(_translating, model, settled[0]),
        is_module=not model.language.is_python,
        left_out=(
            *(() if instances or set_ else _of_other_configurations(model)),
            *(f"{name}, which is about the search, and not its runs" for name in _of_search(model)),
        ),
    )


def _translating(
    model: Model,
    settings: CheckSettings,
    instance: Instance,
    properties: Sequence[str],
    effort: CheckBudget,
    *,
    deadlock: bool,
    symmetry: bool,
) -> CheckResult:
    own = replace(
        settings, properties=tuple(properties), deadlock=deadlock, symmetry=symmetry, entry=None
    )
    limits = CheckLimits(effort.workers, max_states=effort.states, time_limit=effort.seconds)
    return decided(EXPLORE, model, instance, own, limits, quiet=True)[1]


def _of_other_configurations(model: Model) -> Iterator[str]:
    for entry in model.all_instances:
        if entry.is_promise and entry not in model.instances:
            yield f"{entry.name}, which has another configuration: give --instance {entry.name}"


def _of_search(model: Model) -> list[str]:
    return [name for name, claim in model.properties.items() if claim.kind == POSTCONDITION]


def _place(model: Model, claim: str) -> tuple[str, int]:
    place = model.place_of(claim)
    return place.file, place.line


def accepts(model: Model, parameters: Parameters) -> bool:
    """True if a model has an instance with these parameters."""
    try:
        model.require_instance(typed_parameters(model, parameters))
    except (UsageError, SpecErrors):
        return False
    return True


def _case(model: Model, settings: CheckSettings) -> ReviewedInstance:
    entry = settings.entry
    if entry is not None and entry.expected != "holds":
        raise UsageError(f"{model.name} {entry.name} is expected to fail: review one that holds")
    listed = model.properties if settings.properties is None else settings.properties
    claims = [name for name in listed if not model.is_witness(name)]
    claims = [name for name in claims if name not in _of_search(model)]
    given_or_usual = with_defaults(model, settings.parameters)
    parameters = {name: value for name, value in given_or_usual.items() if value is not None}
    name = entry.name if entry else ""
    own = entry.parameters if entry else None
    given = " ".join(
        f"{key}={setting_text(value)}" for key, value in settings.given.parameters.items()
    )
    accepted = {key: str(why) for key, why in entry.empty.items()} if entry else {}
    for key in accepted.keys() - {*claims, DEADLOCK}:
        raise unknown(f"claim of {name} in `empty`", key, claims)
    values = _sizes(model, parameters)
    is_switched_on = settings.given.deadlock or (entry and entry.deadlock)
    return ReviewedInstance(
        name=f"{name} {given}".strip() or "the defaults",
        parameters=parameters,
        claims=(*claims, *([DEADLOCK] if settings.deadlock else [])),
        flaws=settings.flaws,
        symmetry=bool(settings.symmetry),
        states=(entry and entry.distinct) or 0,
        accepted={} if given else accepted,
        broken=_broken(model, (entry for entry in model.instances if entry.parameters == own)),
        sizes=values,
        node_sets=tuple(name for name in model.sizes.node_sets if name in values),
        command=partial(_command, model, settings),
        witnesses=tuple(filter(model.is_witness, listed)),
        implicit=(DEADLOCK,) if model.checks_deadlock or is_switched_on else (),
        fixed_sizes=model.fixed_sizes,
    )


def _sizes(model: Model, parameters: Parameters) -> dict[str, int]:
    """The value of each bound and each node set that can be changed."""
    sizes = model.sizes
    plain = ((name, value) for name, value in sizes.plain.items() if name not in parameters)
    allowed = {name: value for name, value in plain if accepts(model, {**parameters, name: value})}
    values = allowed | dict(parameters)
    found = ((name, values.get(name)) for name in (*sizes.bounds, *sizes.node_sets))
    return {name: value for name, value in found if type(value) is int}


def _command(model: Model, settings: CheckSettings, changes: Parameters, claim: str) -> str:
    """The check of one claim with changed parameters."""
    given = replace(settings.given, parameters={**settings.given.parameters, **changes})
    parameters = {**settings.parameters, **changes}
    options = instance_options(replace(settings, parameters=parameters, given=given), parameters)
    return shlex.join(["quorate", "check", model.name, *options, "--property", claim])


def _known_violations(
    model: Model, entries: Iterable[InstanceEntry]
) -> dict[str, list[Parameters]]:
    """The parameters with which each claim is expected to fail, although no flaw is on."""
    found: dict[str, list[Parameters]] = {}
    for entry in entries:
        if entry.violates and not entry.flaws:
            with suppress(UsageError):  # a layer may have fixed a parameter of its base
                found.setdefault(entry.violates, []).append(with_defaults(model, entry.parameters))
    return found


def known_limits(model: Model) -> dict[tuple[str, str], str]:
    """The reason for each known limit, by parameter and claim. Raises UsageError."""
    parameters = [*model.parameters, *model.sizes.plain]
    claims = [*model.properties, DEADLOCK, ASSERTIONS]
    own = model.manifest.limits if model.manifest else ()
    for limit in own:
        for name in set(limit.parameters).difference(parameters):
            raise unknown("parameter in [[limits]]", name, parameters)
        for name in set(limit.claims).difference(claims):
            raise unknown("claim in [[limits]]", name, claims)
    entries = (*(limit for manifest in extended(model) for limit in manifest.limits), *own)
    return {
        pair: entry.because
        for entry in entries
        for pair in product(entry.parameters, entry.claims or claims)
    }


def _broken(model: Model, entries: Iterable[InstanceEntry]) -> dict[str, frozenset[str]]:
    """The flaws that violate claims in some of the instances, with those claims."""
    found: dict[str, frozenset[str]] = {}
    for entry in entries:
        if entry.violates and entry.flaws and set(entry.flaws) <= model.flaws.keys():
            name = TOGETHER.join(entry.flaws)
            found[name] = found.get(name, frozenset()) | {entry.violates}
    return found


def _options(
    model: Model, inherited: frozenset[str], environment: frozenset[str]
) -> Iterator[ReviewedParameter]:
    def declaring(name: str, files: frozenset[str]) -> frozenset[str]:
        return frozenset(
            base.__name__
            for base in model.classes
            if getattr(sys.modules.get(base.__module__), "__file__", None) in files
            and any(name in annotations_of(owner) for owner in base.__mro__)
        )

    faults = model.fault_steps
    for name, parameter in model.parameters.items():
        if parameter.kind == "value":  # It has no neighbours.
            continue
        default = None if parameter.default is None else with_defaults(model, {})[name]
        choices: tuple[Setting, ...] = (False, True) if parameter.kind == "bool" else ()
        if isinstance(parameter.kind, tuple):
            choices = tuple(member.name for member in parameter.type)
        bases = declaring(name, inherited)
        assumed = bool(declaring(name, environment))
        is_fault = name in model.fault_switches and parameter.kind in ("bool", "int")
        steps = frozenset(step for step, names in faults.items() if name in names)
        yield ReviewedParameter(
            name=name,
            default=default,
            values=choices,
            bases=bases,
            assumed=assumed,
            is_fault=is_fault,
            fault_steps=steps,
        )
