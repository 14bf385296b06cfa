"""Turns a model and its manifest into the subject of a review."""

from __future__ import annotations

import inspect
import sys
from collections.abc import Iterable, Iterator, Sequence
from functools import partial

from ...checkers.specs.review.inputs import (
    TOGETHER,
    Parameters,
    ReviewedInstance,
    ReviewedModel,
    ReviewedParameter,
)
from ...language.declare.members import DeclarationError, DeclarationErrors
from ...language.implicit_parameters import with_parameters
from ...language.schema.shape import shape_of
from ...support.errors import UsageError
from ...support.installation import ROOT
from ...support.suggestions import unknown
from ...traces.trace import Setting
from ..catalog.locations import place_of
from ..catalog.manifest import DEADLOCK, InstanceEntry
from ..catalog.registry import Model, extended, inherited_files
from ..catalog.settings import CheckSettings, resolve_settings, typed_parameters, with_defaults
from ..catalog.survivors import is_explained
from ..running.instances import runnable


def subject_of(
    model: Model, *, instances: Sequence[str] = (), set_: Sequence[str] = (), slow: bool = False
) -> ReviewedModel:
    """The named instances, or else all that hold without flaws. Raises UsageError.

    Parameters in `set_` change the named instances, or else the first.
    """
    clean = [one for one in model.instances if one.expected == "holds" and not one.flaws]
    names: Sequence[str | None] = list(dict.fromkeys(instances))
    if not names and not set_:
        names = [one.name for one in clean if one.fast or slow]
        if clean and not names:
            raise UsageError(f"{model.name} has only slow instances: add --slow")
    settled = [resolve_settings(model, instance=name, set_=set_) for name in names or [None]]
    cases = tuple(_case(model, one) for one in settled)
    unflawed = (resolve_settings(model, instance=e.name) for e in model.instances if not e.flaws)
    settings = [with_defaults(model, one.parameters) for one in unflawed]
    environment = frozenset(map(str, (ROOT / "models" / "environment").glob("*.py")))
    inherited = inherited_files(model)
    bases = [one for manifest in extended(model) for one in manifest.instances]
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
        is_explained=partial(is_explained, model),
    )


def _place(model: Model, claim: str) -> tuple[str, int]:
    place = place_of(model.definition(claim).__code__)
    return place.file, place.line


def accepts(model: Model, parameters: Parameters) -> bool:
    """True if a model has an instance with these parameters."""
    try:
        shape_of(with_parameters(model.spec, parameters), typed_parameters(model, parameters))
    except (UsageError, DeclarationError, DeclarationErrors):
        return False
    return True


def _case(model: Model, settings: CheckSettings) -> ReviewedInstance:
    entry = settings.entry
    if entry is not None and entry.expected != "holds":
        raise UsageError(f"{model.name} {entry.name} is expected to fail: review one that holds")
    listed = model.properties if settings.properties is None else settings.properties
    claims = [name for name in listed if not model.is_witness(name)]
    given_or_usual = with_defaults(model, settings.parameters)
    parameters = {n: v for n, v in given_or_usual.items() if v is not None}
    name, own = (entry.name, entry.parameters) if entry else ("", None)
    given = " ".join(f"{key}={value}".lower() for key, value in settings.given.parameters.items())
    accepted = {key: str(why) for key, why in entry.empty.items()} if entry else {}
    for key in accepted.keys() - {*claims, DEADLOCK}:
        raise unknown(f"claim of {name} in `empty`", key, claims)
    return ReviewedInstance(
        name=f"{name} {given}".strip() or "the defaults",
        parameters=parameters,
        claims=(*claims, *([DEADLOCK] if settings.deadlock else [])),
        flaws=settings.flaws,
        symmetry=bool(settings.symmetry),
        states=(entry and entry.distinct) or 0,
        accepted={} if given else accepted,
        broken=_broken(model, (one for one in model.instances if one.parameters == own)),
    )


def _broken(model: Model, entries: Iterable[InstanceEntry]) -> dict[str, frozenset[str]]:
    """The flaws that violate claims in some of the instances, with those claims."""
    found: dict[str, frozenset[str]] = {}
    for one in entries:
        if one.violates and one.flaws and set(one.flaws) <= model.flaws.keys():
            name = TOGETHER.join(one.flaws)
            found[name] = found.get(name, frozenset()) | {one.violates}
    return found


def _options(
    model: Model, inherited: frozenset[str], environment: frozenset[str]
) -> Iterator[ReviewedParameter]:
    def declaring(name: str, files: frozenset[str]) -> frozenset[str]:
        return frozenset(
            base.__name__
            for base in model.spec.__mro__
            if getattr(sys.modules.get(base.__module__), "__file__", None) in files
            and any(name in inspect.get_annotations(one) for one in base.__mro__)
        )

    for name, one in model.parameters.items():
        default = None if one.default is None else with_defaults(model, {})[name]
        choices: tuple[Setting, ...] = (False, True) if one.kind == "bool" else ()
        if isinstance(one.kind, tuple):
            choices = tuple(member.name for member in one.type)
        bases, assumed = declaring(name, inherited), bool(declaring(name, environment))
        yield ReviewedParameter(name, default, choices, bases, assumed)
