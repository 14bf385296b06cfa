"""An instance: a spec with parameters, flaws and properties fixed. What every engine is given."""

from __future__ import annotations

import contextlib
from collections.abc import Callable, Collection, Iterable, Iterator, Mapping
from dataclasses import dataclass, field, replace
from functools import partial
from typing import TYPE_CHECKING, Any

from quorate.support.errors import UsageError
from quorate.support.omissions import Omission

from .base.caches import forget_globals
from .base.diagnostics import Code, DiagnosticSink, SpecErrors
from .base.sources import in_notebook
from .base.stack import on_large_stack
from .declare.assumptions import Assumption
from .declare.declarations import property_mark
from .declare.flaws import needs_flaws, with_flaws
from .declare.members import DeclarationError, DeclarationErrors
from .declare.processes import ProcessTable, expansion_of, variables_of
from .declare.temporal import refined_claims
from .evaluation.evaluator import IREvaluator
from .guards import DropRule, UnguardedSemantics
from .implicit_parameters import with_parameters
from .inference.variables import shared_locals
from .inspection import SpecVariants
from .ir.capacity import (
    MOST_CELLS,
    MOST_STRINGS,
    CapacityLimitReached,
    CapacityTable,
    Key,
    OutOfCapacity,
    Stored,
    StringFact,
    cells,
    has_built_strings,
    is_growable,
)
from .ir.nodes import Apply, Op, Property, SpecIR, TrapKind
from .ir.walk import find
from .mistakes import require_no_mistakes, with_causes
from .outline import SLOWER, SpecOutline, semantics_of
from .reference import ReferenceSemantics
from .roles.table import Role, SpecRoles
from .schema.shape import SpecSchema, flaws_of, shape_of
from .semantics import SAFETY, ObservableSemantics, Semantics
from .spec import Spec, inferred_hint, sizes
from .string_survey import LONGEST, new_strings, rearranged
from .syntax.source import SourceCache
from .values.universe import Universe

if TYPE_CHECKING:  # A check that holds may never need the plain engine.
    from .bound_parameters import SizeAttributes
    from .cpython.machine import SpecMachine

_Properties = dict[str, tuple[Callable[..., Any], type | None]]


@dataclass(frozen=True)
class _TranslationSource:
    """An IR, and the inputs of its translation."""

    ir: SpecIR
    shape: SpecSchema
    properties: _Properties
    again: Callable[[CapacityTable], Instance]
    request: _InstantiateArgs


@dataclass(frozen=True)
class SpecArguments:
    """The class, the parameters and the added properties of an instance, as they were given."""

    spec: type[Spec]
    parameters: Mapping[str, Any]
    properties: Mapping[str, Callable[..., Any]]


@dataclass(frozen=True)
class Instance:
    """A spec ready for the engines.

    `parameters` are as given and shown (node sets by size), without the flaws; `spec` is None where
    the IR did not come from a Python class. In the IR the parameters are literals; `assumptions`
    are the conditions that they satisfy. Only `grow` changes an instance.
    """

    spec: type[Spec] | None
    name: str
    parameters: Mapping[str, Any]
    flaws: tuple[str, ...]
    ir: SpecIR
    universe: Universe
    assumptions: tuple[Assumption, ...] = ()
    _reference: ReferenceSemantics | None = field(default=None, compare=False, repr=False)
    _origin: _TranslationSource | None = field(default=None, compare=False, repr=False)
    arguments: SpecArguments | None = field(default=None, compare=False, repr=False)
    roles: SpecRoles = field(default_factory=SpecRoles, compare=False, repr=False)

    @classmethod
    def from_ir(cls, ir: SpecIR) -> Instance:
        """An instance of IR that came from text; its semantics is the evaluator's."""
        return cls(None, ir.name, {}, (), ir, Universe.of(ir))

    def declaring(self, roles: SpecRoles) -> Instance:
        """A class's instance with the roles that its manifest, or another instance, declares."""
        return replace(self, roles=replace(self.roles, declared=roles.declared))

    def candidates(self, role: Role) -> list[str]:
        """The names of a module that can be declared to play a role; none for a class."""
        return []

    def value_names(self) -> list[str]:
        """The names of a module that may be strings or model values; none for a class."""
        return []

    def reference(self) -> Semantics:
        """The semantics of the IR, held against CPython on the author's class: see `difference`."""
        return self._reference or self.evaluator()

    @property
    def difference(self) -> str:
        """The first step or property that `reference()` has found to differ under CPython."""
        return self._reference.difference if self._reference else ""

    def evaluator(self) -> Semantics:
        """The semantics of the IR; CPython's if the spec is not compiled."""
        return semantics_of(self.ir, self.universe)

    @property
    def compiled(self) -> bool:
        """False if the spec runs under CPython, and `ir` is only its outline."""
        return not isinstance(self.ir, SpecOutline)

    def safety_claims(self, names: Collection[str] | None) -> tuple[Property, ...]:
        """The invariants and step properties with these names; with None, all of them."""
        safety = (claim for claim in self.ir.properties if claim.kind in SAFETY)
        return tuple(claim for claim in safety if names is None or claim.name in names)

    @property
    def interpreter(self) -> str:
        """The name, for messages, of what runs the spec without compiling it."""
        return "CPython"

    @property
    def is_translatable(self) -> bool:
        """True for a `TranslatableInstance` that has states to search."""
        return False

    @property
    def is_translation(self) -> bool:
        """True for a `TranslatedInstance`. Its counterexamples are confirmed on the outline."""
        return False

    def own_observable(self) -> ObservableSemantics | None:
        """The semantics for the judge of code, unless a class or an IR gives it."""
        return None

    def own_cluster(self, named: Collection[str]) -> ObservableSemantics | None:
        """The same for free nodes, if the `named` sets only then become sets of nodes."""
        return None

    def host_doubts(self, named: Collection[str], running: Collection[str]) -> list[Omission]:
        """The guesses by which just the `running` sets of that cluster run by default."""
        return []

    def answering_class(self) -> type[Spec]:
        """The class whose actions return what clients are answered. Raises UsageError."""
        if self.spec is None:
            raise UsageError(
                f'answers = "spec" needs actions that return results, which {self.name} '
                'does not have: use "register" or "counter"'
            )
        return self.spec

    def own_unguarded(self, may_drop: DropRule) -> UnguardedSemantics | None:
        """The same without some guards."""
        return None

    def declared_sizes(self) -> SizeAttributes | None:
        """The only parameters that tests of code may raise, if the spec's owner lists them."""
        return None

    @property
    def is_as_written(self) -> bool:
        """True if `ir` stands for the author's class: it is not from text, edited or watched."""
        if not self.compiled:
            return self.arguments is not None
        if self._origin is None or self._reference is None:
            return False
        return self._origin.ir is self.ir and self._origin.request.watched is None

    @property
    def refusal(self) -> str:
        """The compiler's reason to leave the spec to CPython, if it has one."""
        return self.ir.reason if isinstance(self.ir, SpecOutline) else ""

    @property
    def not_compiled(self) -> str:
        """The line that says why the compiler has left the spec to CPython, if it has."""
        return self.refusal and f"{self.refusal}; {SLOWER}"

    @property
    def shape(self) -> SpecSchema | None:
        """The declarations of the spec; None for IR from text."""
        return None if self._origin is None else self._origin.shape

    @property
    def processes(self) -> tuple[ProcessTable, ...]:
        """The points, actions and variables of each `@process`."""
        if self.spec is None or not self.process_variables:
            return ()
        flawed = needs_flaws(self.spec, {**self.parameters, **dict.fromkeys(self.flaws, True)})
        return tuple(expansion_of(with_flaws(self.spec) if flawed else self.spec).tables.values())

    @property
    def process_variables(self) -> frozenset[str]:
        """The variables that hold the program counters and locals of processes."""
        return variables_of(with_flaws(self.spec)) if self.spec else frozenset()

    @property
    def is_followed(self) -> bool:
        """The option `followed` of `instantiate`."""
        return self._origin is not None and self._origin.request.followed

    @property
    def provisional(self) -> bool:
        """True if something in the spec has provisional capacity."""
        return self._origin is not None and bool(self._origin.shape.resolver.capacities.used)

    def grow(self, short: OutOfCapacity) -> None:
        """Translate again with more provisional capacity. Raises CapacityLimitReached, SpecErrors.

        The meaning stays the same. The change is in place, so that a caller of an engine can use
        `ir` and `reference()` with the traces that it gets back.
        """
        origin = self._origin
        if origin is None or origin.ir is not self.ir:
            raise CapacityLimitReached(short)
        capacities = origin.shape.resolver.capacities
        grown = self._surveyed(origin, short) or origin.again(
            capacities.grown(short, followed=self.is_followed)
        )
        sizes = [cells(one.type) for one in grown.ir.variables if is_growable(one.type)]
        if not self.is_followed and max(sizes, default=0) > MOST_CELLS:
            raise CapacityLimitReached(short)
        self._take_translation(grown)

    def _take_translation(self, other: Instance) -> None:
        vars(self).update(vars(other), roles=self.roles)

    def _surveyed(self, origin: _TranslationSource, short: OutOfCapacity) -> Instance | None:
        """A translation with many new strings at once, if the spec joins strings and needs one."""
        capacities = origin.shape.resolver.capacities
        key = short.capacity.key
        if StringFact.JOINED not in capacities.used or not (
            isinstance(key, Stored) or key is StringFact.JOINED
        ):
            return None
        if self._reference is None or self.is_followed or _ranges_over_strings(self.ir):
            return None
        sizes = dict(capacities.sizes)
        left = MOST_STRINGS - len(capacities.stored)
        if StringFact.SURVEYED not in sizes:
            found, ended = new_strings(self._reference, self.ir, left)
            sizes |= {StringFact.SURVEYED: 1} if ended else {}
            # A step may build one of these before a guard stops it, which the survey cannot see.
            related = capacities.with_related(found)
            found = related if len(related) <= left // 2 else found
        else:
            text = key.subject if isinstance(key, Stored) else ""
            found = rearranged(text, capacities.stored) - capacities.stored
            found = found if len(found) <= left // 2 else set()  # They are only a guess.
        sizes |= {Stored(one): 1 for one in sorted(found)}
        fits = found and len(capacities.stored) < MOST_STRINGS and max(map(len, found)) <= LONGEST
        return origin.again(CapacityTable(sizes, capacities.least)) if fits else None

    def grow_like(self, other: Instance) -> None:
        """Take the provisional capacity of another instance of the spec, to work on its states."""
        if self._origin and other._origin and other._origin.shape.resolver.capacities.sizes:
            self._take_translation(self._origin.again(other._origin.shape.resolver.capacities))

    @property
    def capacities(self) -> Mapping[Key, int]:
        """The provisional capacity that it has been given beyond the first."""
        return self._origin.shape.resolver.capacities.sizes if self._origin else {}

    def take_capacities(self, sizes: Mapping[Key, int]) -> None:
        """Translate again with the `capacities` that an instance of the spec had before."""
        if self._origin is not None and sizes != self.capacities:
            self._take_translation(self._origin.again(CapacityTable(sizes)))

    def edited(self, edit: Callable[[SpecIR], SpecIR]) -> Instance:
        """An instance with a changed IR, which keeps the change when it grows."""
        ir = edit(self.ir)
        origin = None
        if self._origin is not None and self._origin.ir is self.ir:
            again = self._origin.again
            origin = replace(self._origin, ir=ir, again=lambda table: again(table).edited(edit))
        return replace(self, ir=ir, _reference=None, _origin=origin)

    def variants(self) -> SpecVariants[Instance] | None:
        """The means to change a spec in its own language; None where that is done on the IR."""
        return None

    def watched(self, kind: TrapKind | None = TrapKind.LIMIT) -> Instance:
        """The instance in which a step ends in this trap if it has run one of `shape.unsafe`."""
        if self._origin is None or self._origin.request.watched is kind:
            return self
        request = replace(self._origin.request, watched=kind)
        return request.translated(CapacityTable(self.capacities)).declaring(self.roles)

    def hiding(self, variables: tuple[str, ...]) -> Instance:
        """The instance in which states that differ only in some variables count as one."""
        if self._origin is None or not variables:
            return self
        request = replace(self._origin.request, hidden=variables)
        return request.translated(CapacityTable(self.capacities)).declaring(self.roles)

    def with_steps_from(self, sources: SourceCache) -> Instance:
        """An instance whose start and actions are translated from other syntax. Raises SpecErrors.

        Its claims stay as they are, also where they call the same helpers.
        """
        origin = self._origin
        sink = DiagnosticSink()
        assert origin is not None
        translate = partial(build_ir, followed=self.is_followed)
        shape = replace(origin.shape, unsafe={})
        other = on_large_stack(translate, shape, origin.properties, sources, sink)
        sink.raise_if_any()
        ir = replace(self.ir, start=other.start, actions=other.actions, fairness=other.fairness)

        def again(table: CapacityTable) -> Instance:
            return origin.again(table).with_steps_from(sources)

        return replace(self, ir=ir, _reference=None, _origin=replace(origin, ir=ir, again=again))

    def unfolded(self, sizes: Iterable[str]) -> SpecIR:
        """The IR with every use of these sizes still in it: `terms > 200` has not become False.

        IR from text, or edited IR, is returned as it is. Raises SpecErrors.
        """
        if self._origin is None or self._origin.ir is not self.ir or self._reference is None:
            return self.ir
        shape = replace(self._origin.shape, unfolded=frozenset(sizes))
        sink = DiagnosticSink()
        ir = build_ir(shape, self._origin.properties, SourceCache(), sink, followed=True)
        sink.raise_if_any()
        return ir

    def scaled_bound(self, parameter: str) -> str | None:
        """A `between(...)` of the spec that names the parameter, and multiplies or divides."""
        return None if self._origin is None else self._origin.shape.resolver.scaled.get(parameter)


def instantiate(
    spec: type[Spec],
    parameters: Mapping[str, Any] | None = None,
    flaws: tuple[str, ...] = (),
    properties: Mapping[str, Callable[..., Any]] | None = None,
    *,
    followed: bool = False,
) -> Instance:
    """Fix a spec's parameters, switch on flaws, and translate it with its claims.

    `properties` adds claims from outside the class, by name. `followed`: steps will be told,
    not searched for, so the parameters of actions may have any number of values. Raises UsageError
    for parameters or flaws that are not allowed, SpecErrors for a spec that is wrong.
    """
    given = dict(parameters or {}), flaws, dict(properties or {})
    if in_notebook(spec):
        forget_globals()
    require_no_mistakes(spec)
    try:
        return _InstantiateArgs(spec, *given, followed, SourceCache()).translated(CapacityTable())
    except SpecErrors as errors:
        raise with_causes(spec, errors) from None


@dataclass(frozen=True)
class _InstantiateArgs:
    """The arguments of `instantiate`, and the sources as they were then: files may change."""

    spec: type[Spec]
    parameters: Mapping[str, Any]
    flaws: tuple[str, ...]
    properties: Mapping[str, Callable[..., Any]]
    followed: bool
    sources: SourceCache
    watched: TrapKind | None = None
    hidden: tuple[str, ...] = ()

    def translated(self, capacities: CapacityTable) -> Instance:
        try:
            return on_large_stack(_translated, self, capacities)
        except OutOfCapacity as short:  # of an initial value or a constant
            return self.translated(capacities.grown(short, followed=self.followed))


def _translated(request: _InstantiateArgs, capacities: CapacityTable) -> Instance:
    spec = request.spec
    flaws = request.flaws
    followed = request.followed
    sources = request.sources
    sink = DiagnosticSink()
    with declaration_errors(sources, sink):
        spec = with_parameters(spec, request.parameters)
        known = flaws_of(spec)
        check_flaws(spec, known, flaws)
        given = {**request.parameters, **dict.fromkeys(flaws, True)}
        shape = replace(shape_of(spec, given, capacities), watched=request.watched)
    if expansion_of(shape.spec).tables and (shared := shared_locals(shape.spec, compiled=True)):
        raise SpecErrors(shared)
    found = properties_of(shape, request.properties)
    ir = replace(build_ir(shape, found, sources, sink, followed=followed), hidden=request.hidden)
    sink.raise_if_any()
    if capacities.related and _ranges_over_strings(ir):
        capacities.related.clear()  # A parameter must not range over strings that are never stored.
    shown = {n: v for n, v in sizes(shape.parameters).items() if n not in known}

    def machine() -> SpecMachine:
        from .cpython.machine import SpecMachine
        from .cpython.program import program_of

        added = {**request.properties, **refined_claims(spec)}
        return SpecMachine(program_of(spec, given, inferred_hint), added, ordering=False)

    return Instance(
        spec,
        spec.__name__,
        shown,
        tuple(flaws),
        ir,
        shape.universe,
        shape.assumptions,
        ReferenceSemantics(IREvaluator(ir, shape.universe), machine),
        _TranslationSource(ir, shape, found, request.translated, request),
        SpecArguments(request.spec, request.parameters, request.properties),
    )


def build_ir(
    shape: SpecSchema,
    properties: _Properties,
    sources: SourceCache,
    sink: DiagnosticSink,
    *,
    followed: bool = False,
) -> SpecIR:
    """Run the compiler. It is slow to import, and only a class needs it."""
    from .compiler import translation

    return translation.build_ir(shape, properties, sources, sink, followed=followed)


def _ranges_over_strings(ir: SpecIR) -> bool:
    kinds = [one.type for action in ir.actions for one in action.parameters]
    kinds += [one.type for one in find(ir.start or (), Apply) if one.op is Op.DOMAIN]
    return any(map(has_built_strings, kinds))


def require_annotations(spec: type[Spec]) -> None:
    """Raise SpecErrors where an annotation of a spec's attributes has no value."""
    require_no_mistakes(spec)
    with declaration_errors(SourceCache(), DiagnosticSink()):
        flaws_of(spec)


@contextlib.contextmanager
def declaration_errors(sources: SourceCache | None, sink: DiagnosticSink) -> Iterator[None]:
    """Within it, what is wrong with a declaration is told with its place, as SpecErrors."""
    try:
        yield
    except (DeclarationError, DeclarationErrors) as failure:
        errors = failure.errors if isinstance(failure, DeclarationErrors) else (failure,)
        for error in errors:
            span = error.span or (sources or SourceCache()).attribute(error.owner, error.attribute)
            sink.error(Code.DECLARATION, error.message, span, error.advice)
        raise SpecErrors(sink.all()) from None


def check_flaws(spec: type[Spec], known: Mapping[str, str], flaws: tuple[str, ...]) -> None:
    """Raise UsageError for a flaw that the spec does not have."""
    for flaw in flaws:
        if flaw not in known:
            allowed = ", ".join(known) or "none"
            raise UsageError(f"{spec.__name__} has no flaw {flaw!r} (flaws: {allowed})")


def properties_of(shape: SpecSchema, added: Mapping[str, Callable[..., Any]]) -> _Properties:
    """The properties of a spec and those that are added to it, each with its owner."""
    found: _Properties = {
        m.name: (m.function, m.owner) for m in shape.methods if m.mark.role == "property"
    }
    for name, function in added.items():
        try:
            property_mark(function)
        except TypeError as error:
            raise UsageError(str(error)) from None
        found[name] = (function, None)
    return found
