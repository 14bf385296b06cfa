"""The shape of a spec: its parameters bound, its variables typed, its methods sorted by role."""

from __future__ import annotations

import dataclasses
import types
import typing
from collections.abc import Iterable, Mapping
from enum import Enum
from typing import Any

from quorate.support.annotations import annotations_of
from quorate.support.files import from_here

from ..collections.collections import Nodes
from ..collections.frozen import UniformMap
from ..declare.assumptions import Assumption, AssumptionError, require_assumptions
from ..declare.binding import bind, integers_of, node_sets
from ..declare.computed import ComputedDefault, holds_nodes, strings_in, uniform
from ..declare.declarations import FlawDeclaration, InitialValue, between
from ..declare.flaws import needs_flaws, with_flaws
from ..declare.members import (
    MISSING,
    AnnotationError,
    DeclarationError,
    DeclarationErrors,
    DeclaredAttribute,
    DeclaredMethod,
    assumptions_among,
    is_parameter,
    methods_of,
    overridden,
    spec_classes,
    type_variables,
    value_of,
)
from ..declare.records import field_default
from ..ir.capacity import UNLIMITED, CapacityTable, NodeOrder
from ..ir.nodes import Durability, SourceSpan, TrapKind
from ..ir.types import Type
from ..values.core import Node
from ..values.universe import Universe
from .annotations import TypeResolver
from .dict_annotations import as_initial
from .placeholders import placeholder


@dataclasses.dataclass(frozen=True)
class VariableSchema:
    """A state variable: its type and the plain value it starts with."""

    name: str
    owner: type
    type: Type
    initial: Any
    durability: Durability
    unset: bool = False  # `initial` is a placeholder, which @start replaces before any read


class UnsafeStore(typing.NamedTuple):
    """A store after which compiled code may differ from CPython: it shares or converts an object.

    It may be the `initial` value of its variable, or belong to the abstract spec of a `refinement`.
    """

    variable: str
    span: SourceSpan | None
    what: str
    advice: str
    initial: bool = False
    refinement: str = ""

    def __str__(self) -> str:
        place = from_here(f"{self.span.file}:{self.span.line}") if self.span else "a store"
        return f"{place} {self.what}; for compiled speed, {self.advice}"


@dataclasses.dataclass(frozen=True)
class SpecSchema:
    """A spec class with its parameters bound."""

    spec: type[Any]
    parameters: Mapping[str, Any]  # node sets as `Nodes`, flaws as bools
    variables: Mapping[str, VariableSchema]
    methods: tuple[DeclaredMethod, ...]
    resolver: TypeResolver
    universe: Universe
    derived: Mapping[str, Any]  # the constants that the class body computes from parameters
    unfolded: frozenset[str] = frozenset()  # sizes that translation computes nothing from
    # The limit of each `while` by file and line, noted by the front end.
    while_limits: dict[tuple[str, int], int] = dataclasses.field(
        default_factory=dict, compare=False
    )
    # The stores that give a value the other class that a variable declares.
    converted: set[str] = dataclasses.field(default_factory=set, compare=False)
    # Noted by the front end in order, also when it translates with `unfolded` sizes.
    unsafe: dict[UnsafeStore, None] = dataclasses.field(default_factory=dict, compare=False)
    # The names that the front end has looked up with `constant`.
    looked_up: set[str] = dataclasses.field(default_factory=set, compare=False)
    # The parameters that take their values from a late guard, as `action(parameter)`.
    guarded_late: set[str] = dataclasses.field(default_factory=set, compare=False)
    is_survey: bool = False  # only errors are wanted, so translation goes on after them
    watched: TrapKind | None = None  # the trap that ends a step in which one of those has run

    @property
    def assumptions(self) -> tuple[Assumption, ...]:
        """The conditions that the parameters satisfy."""
        return assumptions_among(self.methods)

    def constant(self, name: str) -> Any:
        """A class attribute that is neither variable nor parameter; None if there is none."""
        self.looked_up.add(name)
        return self.derived[name] if name in self.derived else getattr(self.spec, name, None)

    @property
    def unannotated(self) -> set[str]:
        """The variables for which no class has an annotation."""
        return self.variables.keys() - self.annotated

    @property
    def annotated(self) -> set[str]:
        """The attributes for which a class has an annotation."""
        return {name for cls in self.spec.__mro__ for name in annotations_of(cls)}


def attributes_of(spec: type[Any]) -> list[DeclaredAttribute]:
    """The parameters and variables of a class, those of its bases first, its flaws' included."""
    from ..inference.variables import declarations

    return list(declarations(typing.cast(Any, with_flaws(spec))))


def parameter_attributes(spec: type[Any]) -> list[DeclaredAttribute]:
    """The parameters a spec class declares, flaws included, in order."""
    return [a for a in attributes_of(spec) if is_parameter(a)]


def variable_attributes(spec: type[Any]) -> list[DeclaredAttribute]:
    """The variables a spec class declares, in order."""
    return [a for a in attributes_of(spec) if not is_parameter(a)]


def computed_attributes(spec: type[Any]) -> list[DeclaredAttribute]:
    """The variables and constants whose values a class body computes from parameters."""
    spec = with_flaws(spec)
    return [
        DeclaredAttribute(name, owner, MISSING, value)
        for owner in spec_classes(spec)
        for name, value in vars(owner).items()
        if isinstance(value, ComputedDefault) and value is value_of(spec, name)
    ]


def flaws_of(spec: type[Any]) -> dict[str, str]:
    """The flaws a spec class declares, with what each does wrong."""
    flaws = (one for one in attributes_of(spec) if isinstance(one.value, FlawDeclaration))
    return {one.name: one.value.text for one in flaws}


def shape_of(
    spec: type[Any],
    given: Mapping[str, Any],
    capacities: CapacityTable = UNLIMITED,
    tolerated: list[DeclarationError] | None = None,
) -> SpecSchema:
    """Bind parameters (node sets by size) and type the variables.

    Raises UsageError for a wrong parameter, DeclarationErrors for wrong declarations. If there is
    a list for `tolerated` errors, such declarations are left out instead.
    """
    attributes = attributes_of(spec)
    declared = [a for a in attributes if is_parameter(a)]
    values = bind(spec, declared, given)
    if needs_flaws(spec, values):
        spec = with_flaws(spec)
    errors = list(overridden(spec))
    sorts, parameters = node_sets(declared, values, lambda one: NodeOrder(one) in capacities.sizes)
    methods = tuple(methods_of(spec, errors))
    try:
        states = [a.name for a in attributes if not is_parameter(a)]
        require_assumptions(spec, assumptions_among(methods), parameters, states)
    except AssumptionError as error:
        advice = "an assumption is a condition on parameters, and its docstring says what they are"
        errors.append(DeclarationError(str(error), error.found.owner, error.found.name, advice))
    whole = with_flaws(spec)
    resolver = TypeResolver(sorts, integers_of(parameters), type_variables(whole), capacities)
    resolver.spec = whole
    computed = computed_attributes(spec)
    resolver.computed = strings_in([one.value for one in computed], parameters)
    starts = any(method.mark.role == "start" for method in methods)
    variables: dict[str, VariableSchema] = {}
    for attribute in attributes:
        errors.extend(_clashes(attribute))
        if not is_parameter(attribute):
            try:
                inner = resolver.within(attribute.owner)
                variables[attribute.name] = _computed(attribute, inner, starts, parameters)
            except DeclarationError as error:
                errors.append(error)
    if tolerated is not None:
        tolerated += errors
    elif errors:
        raise DeclarationErrors(errors)
    derived = {a.name: _derived(a, parameters) for a in computed if a.name not in variables}
    every = {node for one in parameters.values() if isinstance(one, Nodes) for node in one}
    nodes = {s.name: tuple(sorted(n for n in every if n.sort == s)) for s in sorts.values()}
    for value in parameters.values():
        if isinstance(value, Enum):
            resolver.resolve(type(value))
    # The universe shares the resolver's tables: helpers' annotations may add to them later.
    universe = Universe(resolver.enums, resolver.records, nodes)
    return SpecSchema(spec, parameters, variables, methods, resolver, universe, derived)


def _clashes(attribute: DeclaredAttribute) -> Iterable[DeclarationError]:
    """A name that is a variable cannot be anything else."""
    name = attribute.name
    if name.startswith("_"):
        message = f"the name {name} of a variable starts with an underscore"
        yield DeclarationError(message, attribute.owner, name, f"write {name.lstrip('_')}")
    elif isinstance(attribute.value, types.FunctionType | property | staticmethod | classmethod):
        message = f"{name} is declared as a variable and as a method"
        yield DeclarationError(message, attribute.owner, name, "give one of them another name")


def _evaluated(attribute: DeclaredAttribute, parameters: Mapping[str, Any]) -> Any:
    try:
        return attribute.value.value(parameters)
    except Exception as error:  # noqa: BLE001 - whatever the author's expression raises
        message = f"the initial value of {attribute.name} raises {type(error).__name__}: {error}"
        raise DeclarationError(message, attribute.owner, attribute.name) from None


def _derived(attribute: DeclaredAttribute, parameters: Mapping[str, Any]) -> Any:
    """The value of a constant that reads parameters."""
    value = _evaluated(attribute, parameters)
    name = attribute.name
    if holds_nodes(value):
        message = f"no step changes {name}, and a constant cannot hold nodes"
        raise DeclarationError(message, attribute.owner, name, attribute.value.as_property(name))
    return value


def _computed(
    attribute: DeclaredAttribute,
    resolver: TypeResolver,
    starts: bool,
    parameters: Mapping[str, Any],
) -> VariableSchema:
    """A variable, whose initial value may read parameters."""
    source = attribute.value
    name = attribute.name
    if not isinstance(source, ComputedDefault):
        return _variable(attribute, resolver, starts)

    def starting(value: Any) -> VariableSchema:
        return _variable(dataclasses.replace(attribute, value=value), resolver, starts)

    made = starting(_evaluated(attribute, parameters))
    try:
        value = uniform(made.initial, made.type)
    except ValueError as error:
        message = f"the class body cannot give {name} this value: {error}"
        raise DeclarationError(message, attribute.owner, name, source.advice(name)) from None
    return made if value is made.initial else starting(InitialValue(value, made.durability))


def _variable(attribute: DeclaredAttribute, resolver: TypeResolver, starts: bool) -> VariableSchema:
    name = attribute.name
    owner = attribute.owner
    value = attribute.value
    durability = Durability.PLAIN
    if isinstance(value, InitialValue):
        durability = value.durability
        value = value.value
    if isinstance(value, dataclasses.Field):
        value = field_default(value)
    unset = value is MISSING or value is dataclasses.MISSING
    if unset and (not starts or durability is Durability.VOLATILE):
        advice = _initial_advice(attribute.annotation)
        raise DeclarationError(f"the variable {name} has no initial value", owner, name, advice)
    sample = value.value if isinstance(value, UniformMap) else value
    sample = next(iter(sample.values()), None) if isinstance(sample, Mapping) else sample
    own = resolver.with_sequence("tuple") if isinstance(sample, tuple) else resolver
    try:
        kind = as_initial(own.resolve(_without_gaps(attribute.annotation)), value)
    except AnnotationError as error:
        if attribute.inferred:
            from ..inference.variables import refusal

            raise refusal(resolver.spec, attribute, error) from None
        raise DeclarationError(error.message, owner, name, error.advice) from None
    kind = resolver.sliding(kind, value) or kind
    value = placeholder(kind, resolver) if unset else value
    return VariableSchema(name, owner, kind, value, durability, unset)


def _initial_advice(annotation: Any) -> str:
    """Advice for a variable without an initial value."""
    later = "or set it in a `@start` method"
    match typing.get_args(annotation) if typing.get_origin(annotation) is dict else ():
        case (type() as key, held) if issubclass(key, Node):
            kind = typing.get_origin(held) or held
            value = repr(kind()) if kind in (int, bool, set, list, dict) else "..."
            return f"write `= each({value})` for an entry per node, `= {{}}` for none, {later}"
    return f"write `= 0` or `= []`, say, {later}; a parameter is `= parameter(...)`"


def _without_gaps(annotation: Any) -> Any:
    """`Literal[-1, 1]` as a range. Nothing ranges over the type of a whole variable."""
    values = typing.get_args(annotation)
    if typing.get_origin(annotation) is typing.Literal and set(map(type, values)) == {int}:
        return typing.Annotated[int, between(min(values), max(values))]
    return annotation
