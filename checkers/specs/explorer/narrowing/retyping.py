"""A spec in narrow types, as if its author had declared the widths as bounds.

Variables and the fields of records get narrow types, and what is read from them has those. Where a
value goes into a narrow type that it may not fit, a COERCE with the site as its label checks it.
Nothing else changes: the same steps, branches and bounds stand in the same order.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass, replace
from functools import partial
from typing import Any, NamedTuple, TypeVar

from quorate.language.ir import nodes, types
from quorate.language.ir.analysis.guard_values import candidates_of
from quorate.language.ir.analysis.guarded_parameters import FEW, DrawnParameter, required_source
from quorate.language.ir.capacity import is_open
from quorate.language.ir.nodes import Apply, Binder, Expr, Fold, Op, SpecIR, Stmt
from quorate.language.ir.signatures import element_type, fits, natural_type
from quorate.language.ir.types import IntType, MapType, OptionType, RecordType, Type, cardinality
from quorate.language.ir.walk import find, parts_of, reads_names, types_of

from ..states.layout import LayoutError
from .widths import NarrowTypes, Widths, is_nominal

T = TypeVar("T")

_ARITHMETIC = (Op.ADD, Op.SUB, Op.MUL, Op.NEG, Op.MIN, Op.MAX)
_COMBINING = (Op.UNION, Op.INTERSECTION, Op.DIFFERENCE, Op.CONCAT, Op.SUBSET, Op.QUORUM)


class NarrowSpec(NamedTuple):
    """A spec in narrow types, and the sites at which a value may lack room."""

    ir: SpecIR
    sites: tuple[str, ...] = ()


def narrowed(spec: SpecIR, widths: Widths) -> NarrowSpec:
    """The spec in some widths. Raises LayoutError."""
    if not widths.spans:
        return NarrowSpec(spec)
    narrow = NarrowTypes(widths, _enumerated_records(spec))
    kinds = {one.name: narrow(one.type, one.name) for one in spec.variables}
    unit = partial(_Retyper, narrow, kinds)

    def mapped(item: nodes.Refinement) -> nodes.Refinement:
        pairs = zip(item.mapping, item.abstract.variables, strict=True)
        mapping = (unit(one).converted(unit(one).expr(one), to.type) for one, to in pairs)
        return replace(item, mapping=tuple(mapping))

    def fair(item: nodes.Fairness) -> nodes.Fairness:
        step = item.step
        return replace(item, step=step and unit(step, step.parameters).action(step))

    def claim(item: nodes.Property) -> nodes.Property:
        atoms = tuple(
            replace(atom, predicate=unit(atom, atom.parameters).expr(atom.predicate))
            for atom in item.atoms
        )
        return replace(unit(replace(item, atoms=()), item.parameters).claim(item), atoms=atoms)

    variables = tuple(
        replace(one, type=kinds[one.name], initial=unit(one).fitted(one.initial, kinds[one.name]))
        for one in spec.variables
    )
    ir = replace(
        spec,
        variables=variables,
        actions=tuple(unit(one, one.parameters).action(one) for one in spec.actions),
        start=unit(spec.start).body(spec.start),
        constraint=unit(spec.constraint).optional(spec.constraint),
        properties=tuple(map(claim, spec.properties)),
        assumed=tuple(map(claim, spec.assumed)),
        refinements=tuple(map(mapped, spec.refinements)),
        fairness=tuple(map(fair, spec.fairness)),
    )
    return NarrowSpec(ir, narrow.sites) if narrow.sites else NarrowSpec(spec)


def _enumerated_records(spec: SpecIR) -> set[str]:
    """The records of which all values are tried. A narrow type would leave some out."""
    own = replace(spec, refinements=tuple(replace(r, abstract=spec) for r in spec.refinements))
    tried = [one.type for item in spec.properties for one in item.parameters]
    tried += [kind.key for kind in types_of(own) if isinstance(kind, MapType)]
    tried += [one.type for one in find(own, Apply) if one.op is Op.DOMAIN]
    for action in spec.actions:
        numbered = enumerate(action.parameters)
        tried += [one.type for depth, one in numbered if _source(action, depth) is None]
    return {kind.name for kind in types_of(tuple(tried)) if is_nominal(kind)}


def _source(action: nodes.Action, depth: int) -> Expr | None:
    """The values of a parameter, whichever guards come first; None if all few of them are tried."""
    source = required_source(action, depth)
    parameter = action.parameters[depth]
    if source is not None or not (is_open(parameter.type) or cardinality(parameter.type) > FEW):
        return source
    if (found := candidates_of(action, depth)) is None:
        raise LayoutError(f"no guard gives the values of {parameter.name}", action.span)
    return found.values


@dataclass(eq=False)
class _Retyper:
    """Retypes one action, property or initial value.

    A `hint` is the type that an expression will be stored as, which is a narrow form of its own.
    Building the value in that type saves a conversion.
    """

    _narrow: NarrowTypes
    _variables: dict[str, Type]
    _root: object
    _parameters: Sequence[nodes.Parameter] = ()

    def __post_init__(self) -> None:
        self._locals = {one.name: self._narrow(one.type) for one in self._parameters}
        self._assigned: set[str] = set()  # locals whose type a `Bind` has settled
        chosen = [one.binder.name for one in parts_of(self._root) if type(one) is nodes.Choose]
        times = Counter([*chosen, *(one.name for one in find(self._root, nodes.Bind))])
        self._reassigned = {name for name, count in times.items() if count > 1}
        self._shared = self._reassigned.intersection(chosen)

    def action(self, action: nodes.Action) -> nodes.Action:
        plain = tuple(replace(one, type=self._narrow(one.type)) for one in action.parameters)
        with self._scope():
            made = replace(action, parameters=plain, body=self.body(action.body))
        parameters: list[nodes.Parameter] = []
        for depth, one in enumerate(plain):
            source = _source(action, depth)
            if source is None or required_source(made, depth) is not None:
                parameters.append(one)
                continue
            values = self.expr(source)
            if not isinstance(one.type, IntType):
                values = self._of_elements(values, self._narrow(element_type(source.type)))
            parameters.append(DrawnParameter(one.name, one.type, values))
        return replace(made, parameters=tuple(parameters))

    def claim(self, item: nodes.Property) -> nodes.Property:
        when = self.optional(item.when)
        once = self.optional(item.once)
        return replace(item, predicate=self.expr(item.predicate), when=when, once=once, ranking=())

    @contextmanager
    def _scope(self) -> Iterator[None]:
        outside = dict(self._locals), set(self._assigned)
        yield
        self._locals, self._assigned = outside

    # Statements

    def body(self, body: tuple[Stmt, ...]) -> tuple[Stmt, ...]:
        return tuple(map(self._statement, body))

    def _statement(self, stmt: Stmt) -> Stmt:
        match stmt:
            case nodes.Assign():
                place = self._place(stmt.place)
                return replace(stmt, place=place, value=self.fitted(stmt.value, place.type))
            case nodes.Mutate():
                place = self._place(stmt.place)
                element = element_type(place.type)
                give = self._with_elements if stmt.change is nodes.Change.UNITE else self.fitted
                return replace(stmt, place=place, args=tuple(give(a, element) for a in stmt.args))
            case nodes.Bind():
                return self._bind(stmt)
            case nodes.Require():
                return replace(stmt, condition=self.expr(stmt.condition))
            case nodes.If():
                test = self.expr(stmt.condition)
                then = self.body(stmt.then)
                orelse = self.body(stmt.orelse)
                return replace(stmt, condition=test, then=then, orelse=orelse)
            case nodes.For():
                (binder,), body = self._over((stmt.binder,), lambda: self.body(stmt.body))
                return replace(stmt, binder=binder, body=body)
        return replace(stmt, binder=self._binder(stmt.binder))

    def _place(self, place: nodes.Path) -> nodes.Path:
        kind = self._variables[place.var]
        steps = list(place.steps)
        for at, step in enumerate(steps):
            if isinstance(step, nodes.Key):
                assert isinstance(kind, MapType)
                steps[at] = replace(step, key=self.fitted(step.key, kind.key))
                kind = kind.value
            else:
                steps[at] = nodes.Index(self.expr(step.index))
                kind = element_type(kind)
        return replace(place, steps=tuple(steps), type=kind)

    def _bind(self, stmt: nodes.Bind) -> nodes.Bind:
        """A local has the type of its first value; a number, or a chosen one, has its own."""
        if isinstance(stmt.type, IntType) or stmt.name in self._shared:
            value = self.fitted(stmt.value, kind := self._narrow(stmt.type))
        elif stmt.name in self._assigned:
            value = self.fitted(stmt.value, kind := self._locals[stmt.name])
        else:
            value = self.expr(stmt.value)
            if stmt.name in self._reassigned:
                value = self._for_others(value, stmt.type)
            kind = value.type
        self._locals[stmt.name] = kind
        self._assigned.add(stmt.name)
        return replace(stmt, type=kind, value=value)

    def _binder(self, binder: Binder) -> Binder:
        source = self.expr(binder.source)
        if binder.name in self._shared:
            source = self._of_elements(source, self._narrow(binder.type))
        kind = self._locals[binder.name] = element_type(source.type)
        self._assigned.discard(binder.name)
        return Binder(binder.name, kind, source, self.optional(binder.condition))

    def _over(
        self, binders: tuple[Binder, ...], inside: Callable[[], T]
    ) -> tuple[tuple[Binder, ...], T]:
        made = tuple(map(self._binder, binders))
        result = inside()
        self._assigned -= {one.name for one in binders}
        return made, result

    # Conversions

    def fitted(self, expr: Expr, kind: Type) -> Expr:
        """An expression as a value of a narrow form of its type."""
        return self.converted(self.expr(expr, None if isinstance(kind, IntType) else kind), kind)

    def converted(self, made: Expr, kind: Type) -> Expr:
        """A retyped expression in another form of its type."""
        if fits(made.type, kind):
            return made
        return Apply(kind, Op.COERCE, (made,), label=self._narrow.site_in(kind), span=made.span)

    def _with_elements(self, expr: Expr, element: Type) -> Expr:
        """A collection with its own capacity, and elements of a narrow form of their type."""
        return self._of_elements(self.expr(expr, _holding(expr.type, element)), element)

    def _of_elements(self, made: Expr, element: Type) -> Expr:
        return self.converted(made, _holding(made.type, element))

    def _for_others(self, made: Expr, declared: Type) -> Expr:
        """A retyped expression in a type that other values of its declared type can be given.

        The capacity of `a + b` or `a - b` is narrow, but has no site to widen if they do not fit.
        """
        if isinstance(made.type, types.Collection) and not self._narrow.has_path(made.type):
            return self.converted(made, _holding(declared, made.type.element))
        return made

    def _alike(self, both: Sequence[Expr], hint: Type | None) -> tuple[Expr, ...]:
        """Two values in one type. Without a hint it has room for all that they may read."""
        if hint is not None:
            return tuple(self.fitted(one, hint) for one in both)
        first, second = made = tuple(map(self.expr, both))
        if first.type is second.type or isinstance(first.type, IntType):
            return made
        if not reads_names(both[1]):  # a constant, such as the empty set
            first = self._for_others(first, both[0].type)
            return first, self.fitted(both[1], first.type)
        if not reads_names(both[0]):
            second = self._for_others(second, both[1].type)
            return self.fitted(both[0], second.type), second
        return tuple(self.converted(one, self._narrow(both[0].type)) for one in made)

    # Expressions

    def optional(self, expr: Expr | None) -> Expr | None:
        return None if expr is None else self.expr(expr)

    def expr(self, expr: Expr, hint: Type | None = None) -> Expr:
        match expr:
            case nodes.Const(IntType(), int(number)):
                return replace(expr, type=IntType(number, number))
            case nodes.Const():
                return replace(expr, type=hint or self._narrow(expr.type))
            case nodes.Local():
                return replace(expr, type=self._locals[expr.name])
            case nodes.Var():
                return replace(expr, type=self._variables[expr.name])
            case nodes.Do():
                with self._scope():
                    body = self.body(expr.body)
                    result = self.expr(expr.result, hint)
                return replace(expr, type=result.type, body=body, result=result)
            case nodes.Comprehension():
                return self._comprehension(expr, hint)
            case Apply(op=Op.COERCE):
                return self._coercion(expr, hint or self._narrow(expr.type))
        kind, args = self._built(expr, hint) or self._read(expr)
        return replace(expr, type=kind, args=args)

    def _comprehension(self, expr: nodes.Comprehension, hint: Type | None) -> Expr:
        kind = hint or self._narrow(expr.type)
        default = self.optional(expr.default)
        binders, body = self._over(expr.binders, lambda: self._item(expr, kind, hint))
        if expr.fold is Fold.SET:
            is_kept = hint is None and self._narrow.site_in(body.type)
            kind = _holding(expr.type, body.type if is_kept else element_type(kind))
        return replace(expr, type=kind, binders=binders, body=body, default=default)

    def _item(self, expr: nodes.Comprehension, kind: Type, hint: Type | None) -> Expr:
        """The body of a comprehension. Without a hint, a set keeps the room of what it collects."""
        if isinstance(kind, MapType):
            return self.fitted(expr.body, kind.value)
        if expr.fold is Fold.SET and hint is not None:
            return self.fitted(expr.body, element_type(hint))
        body = self.expr(expr.body)
        if expr.fold is not Fold.SET or self._narrow.site_in(body.type):
            return body
        return self.converted(body, element_type(kind))

    def _coercion(self, expr: Apply, kind: Type) -> Expr:
        (inner,) = expr.args
        given = inner.type
        declared = expr.type
        target = kind
        if isinstance(declared, OptionType) and not isinstance(given, OptionType):
            assert isinstance(kind, OptionType)
            declared = declared.inner
            target = kind.inner
        if given == declared and not isinstance(given, IntType):
            made = self.expr(inner, target)
        elif isinstance(given, types.Collection) and given.element == element_type(declared):
            made = self.expr(inner, _holding(given, element_type(target)))
        else:
            made = self.expr(inner)
        if fits(made.type, kind):
            return made
        return replace(
            expr, type=kind, args=(made,), label=self._narrow.site_in(kind) or expr.label
        )

    def _built(self, expr: Apply, hint: Type | None) -> tuple[Type, tuple[Expr, ...]] | None:
        """The type and operands of an operator that makes a value; None for the others."""
        kind = hint or self._narrow(expr.type)
        args = expr.args
        match expr.op, kind:
            case Op.RECORD, RecordType(_, fields):
                pairs = zip(args, fields, strict=True)
                return kind, tuple(self.fitted(one, field) for one, (_, field) in pairs)
            case Op.SET | Op.SEQ | Op.BAG, _:
                element = element_type(kind)
                return _holding(expr.type, element), tuple(self.fitted(a, element) for a in args)
            case Op.EACH, MapType(_, value):
                return kind, (self.fitted(args[0], value),)
            case Op.WITH, MapType(key, _):
                whole = self.expr(args[0]) if hint is None else self.fitted(args[0], hint)
                assert isinstance(whole.type, MapType)
                value = whole.type.value
                return whole.type, (whole, self.fitted(args[1], key), self.fitted(args[2], value))
            case Op.IF, _:
                test = self.expr(args[0])
                arms = self._alike(args[1:], hint)
                return kind if isinstance(kind, IntType) else arms[0].type, (test, *arms)
            case op, _ if op in _COMBINING:
                if isinstance(hint, types.Collection):
                    first = self._with_elements(args[0], hint.element)
                else:
                    first = self.expr(args[0])
                second = self._with_elements(args[1], element_type(first.type))
                return natural_type(op, (first.type, second.type)) or kind, (first, second)
        return None

    def _read(self, expr: Apply) -> tuple[Type, tuple[Expr, ...]]:
        """The type and operands of an operator that takes values apart, or computes."""
        op = expr.op
        kind = self._narrow(expr.type)
        if op is Op.EQ:
            return kind, self._alike(expr.args, None)
        if op in (Op.GET, Op.CONTAINS, Op.COUNT):
            whole = self.expr(expr.args[0])
            wanted = expr.args[1]
            if isinstance(whole.type, MapType):
                return whole.type.value, (whole, self.fitted(wanted, whole.type.key))
            if op is Op.CONTAINS and isinstance(wanted.type, IntType):
                return kind, (whole, self.expr(wanted))
            return kind, (whole, self.fitted(wanted, element_type(whole.type)))
        args = tuple(map(self.expr, expr.args))
        if op in (Op.FIELD, Op.NARROW, Op.AT, Op.TAKE, Op.DROP, *_ARITHMETIC):
            kind = natural_type(op, [one.type for one in args], expr.name) or kind
        return kind, args


def _holding(collection: Any, element: Type) -> Type:
    """The type of a collection with other elements."""
    kind: Type = replace(collection, element=element)
    return kind
