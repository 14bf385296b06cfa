"""The outline of a design: all that a review compares, in a form that another process can read."""

from __future__ import annotations

import typing
from collections.abc import Mapping
from dataclasses import dataclass, field, replace
from typing import Any

from quorate.language.base.kinds import Kind
from quorate.language.declare.claims import actions_named, assumed_by, decorator_of
from quorate.language.declare.declarations import Condition, MethodRole, condition_of, mark_of
from quorate.language.declare.members import MISSING, DeclaredAttribute
from quorate.language.declare.temporal import FairnessDeclaration, refined_claims
from quorate.language.inference.variables import written_attributes
from quorate.language.process.declaration import ProcessMethod
from quorate.traces.trace import Setting

from ...catalog.manifest import DEADLOCK, InstanceEntry, Manifest
from ...catalog.model import Model
from ...catalog.settings import resolve_settings, with_defaults
from .definitions import Definitions
from .reading import DefinitionReader, is_never_changed


@dataclass(frozen=True)
class ClaimOutline:
    """A claim. `symbol` stands for all that it means, and `function` for its body alone.

    Its `mark` has symbols for functions and classes, and names all fairness that it assumes.
    """

    symbol: str
    function: str = ""
    mark: MethodRole = field(default_factory=lambda: MethodRole("property"))
    sentence: str = ""
    is_witness: bool = False
    fairness: tuple[str, ...] = ()


@dataclass(frozen=True)
class InstanceOutline:
    """An instance with the values of all parameters, and the claims that it checks."""

    entry: InstanceEntry
    parameters: Mapping[str, Setting]
    claims: tuple[str, ...]


@dataclass
class DesignOutline:
    """A model. The tables of strings have symbols of `definitions`, by the author's names."""

    manifest: Manifest
    definitions: Definitions = field(default_factory=Definitions)
    claims: dict[str, ClaimOutline] = field(default_factory=dict)
    steps: dict[str, str] = field(default_factory=dict)
    constraints: dict[str, str] = field(default_factory=dict)
    assumptions: dict[str, str] = field(default_factory=dict)
    declarations: dict[str, str] = field(default_factory=dict)
    fairness: dict[str, FairnessDeclaration] = field(default_factory=dict)
    instances: dict[str, InstanceOutline] = field(default_factory=dict)
    types: dict[str, object] = field(default_factory=dict)
    """The type of each variable and parameter, without bounds."""
    parameters: frozenset[str] = frozenset()
    """The names that an instance may set."""
    constants: frozenset[str] = frozenset()
    node_sets: frozenset[str] = frozenset()
    problem: str = ""
    """The reason if the spec cannot be loaded. The outline is then empty."""


def outline_of(model: Model) -> tuple[DesignOutline, DefinitionReader]:
    """The outline of a model, and the reader that has its values. Raises UsageError, SpecErrors."""
    assert model.manifest is not None
    settable = {name for entry in model.instances for name in entry.parameters}
    reader = DefinitionReader(model.spec, model.outside.values(), settable)
    outline = DesignOutline(model.manifest, reader.definitions)
    for name, member in reader.members.items():
        role = getattr(mark_of(member), "role", "")
        if isinstance(member, FairnessDeclaration):
            steps: Any = tuple(sorted(map(actions_named, member.steps), key=str))
            outline.fairness[name] = replace(member, steps=steps)
        elif role == "constraint":
            outline.constraints[name] = reader.symbol(member)
        elif role == "assumption":
            outline.assumptions[name] = reader.symbol(member)
    outline.steps = _steps(reader, model.spec)
    outline.claims = {name: _claim(model, name, reader, outline) for name in model.properties}
    stuck = reader.described(DEADLOCK, DEADLOCK)
    outline.claims[DEADLOCK] = ClaimOutline(stuck, sentence="Some step is always possible.")
    for name, declared in reader.state.items():
        outline.declarations[name] = reader.declaration(name)
        outline.types[name] = _type_of(declared)
    _depend_on_settings(outline, reader)
    for cls in reader.classes:
        for fields in reader.definitions[reader.symbol(cls)].types:
            outline.declarations[f"class {cls.__qualname__}"] = fields
    outline.instances = {entry.name: instance_outline(model, entry) for entry in model.instances}
    kinds = {name: parameter.kind for name, parameter in model.parameters.items()}
    outline.node_sets = frozenset(name for name in kinds if kinds[name] == "nodes")
    outline.constants = frozenset(
        declared.name for declared in written_attributes(model.spec)
    ).difference(reader.state)
    outline.parameters = frozenset({*kinds, *settable, *outline.constants})
    return outline, reader


def _depend_on_settings(outline: DesignOutline, reader: DefinitionReader) -> None:
    """Make each claim depend on the variables that it reads and that keep their first value."""
    table = outline.definitions
    fixed = (name for name in reader.variables if is_never_changed(reader.spec, name))
    settings = {name: outline.declarations[name] for name in fixed}
    assigned = {name for code in table.values() for name in code.assigns - code.settings.keys()}
    for code in table.values():
        settings |= {name: code.settings[name] for name in code.settings.keys() - assigned}
    for claim in outline.claims.values():
        read = sorted(table.reads(claim.symbol) & settings.keys())
        table[claim.symbol].implicit += [settings[name] for name in read]


def fairness_text(declared: FairnessDeclaration) -> str:
    """A fairness of an outline, as it could be written."""
    steps: tuple[object, ...] = declared.steps
    words = [decorator_of(step) if isinstance(step, Kind) else repr(step) for step in steps]
    if declared.per:
        words.append(f"per={list(declared.per)}")
    if declared.each:
        words.append("each=True")
    return f"{'strong' if declared.strong else 'weak'}_fairness({', '.join(words)})"


def _steps(reader: DefinitionReader, spec: type) -> dict[str, str]:
    found = {}
    for name, member in reader.members_of(spec).items():
        if isinstance(member, ProcessMethod):
            function = reader.symbol(member.function)
            options = f"{member.kind} {member.on_crash}"
        elif (mark := mark_of(member)) and mark.role in ("action", "start"):
            function = reader.symbol(member)
            options = str(mark.kind)
        else:
            continue
        text = reader.definitions[function].text
        found[name] = reader.described(name, f"{function} {options}", text)
    return found


def _claim(
    model: Model, name: str, reader: DefinitionReader, outline: DesignOutline
) -> ClaimOutline:
    def condition(given: Condition | None) -> str | None:
        found = None if given is None else condition_of(model.spec, given)
        return reader.symbol(found[0]) if found else None

    function = refined_claims(model.spec).get(name) or model.definition(name)
    written = mark_of(function)
    assert written is not None
    symbol = reader.symbol(function)
    mark = replace(
        written,
        abstract=written.abstract and reader.symbol(written.abstract),
        when=condition(written.when),
        once=condition(written.once),
        assuming=None,
        ranking=(),
    )
    form = f"{symbol} {mark}"
    text = reader.definitions[symbol].text or name
    assumed = []
    if getattr(mark.kind, "of_runs", False):
        owner = next((owner for owner in model.classes if name in vars(owner)), None)
        names = assumed_by(model.spec, owner, written)
        mark = replace(mark, assuming=names)
        assumed = sorted({fairness_text(outline.fairness[key]) for key in names})
        form += str(assumed)
        text += f"\n# assuming {', '.join(assumed) or 'no fairness'}"
    whole = reader.described(name, form, text)
    if written.abstract:
        steps = sorted(_steps(reader, written.abstract).items())
        starts = [
            (declared.name, declared.value) for declared in written_attributes(written.abstract)
        ]
        abstract = reader.described(
            written.abstract.__name__, f"{steps} {reader.expression(starts)}"
        )
        reader.definitions[whole].implicit.append(abstract)
    sentence = model.properties[name].text
    return ClaimOutline(whole, symbol, mark, sentence, model.is_witness(name), tuple(assumed))


def instance_outline(model: Model, entry: InstanceEntry) -> InstanceOutline:
    """The outline of an instance. Raises UsageError, SpecErrors."""
    settings = resolve_settings(model, instance=entry.name)
    claims = list(model.properties if settings.properties is None else settings.properties)
    if settings.deadlock:
        claims.append(DEADLOCK)
    return InstanceOutline(entry, with_defaults(model, settings.parameters), tuple(claims))


def _type_of(declared: DeclaredAttribute) -> object:
    def without_bounds(hint: object) -> object:
        origin = typing.get_origin(hint)
        inner = typing.get_args(hint)
        if origin is typing.Annotated:
            return without_bounds(inner[0])
        return getattr(origin or hint, "__name__", repr(hint)), *map(without_bounds, inner)

    return without_bounds(
        type(declared.value) if declared.annotation is MISSING else declared.annotation
    )
