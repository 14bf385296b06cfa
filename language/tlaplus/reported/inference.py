"""Infers the shapes of the variables from all that the initial predicate and the actions assign.

It ignores conditions, so it also covers states that no short search would reach. It refuses no
module: a term that it cannot follow has an open shape.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import replace
from functools import cache

from ..core import terms
from ..core.specification import Specification
from ..core.terms import Binder, Builtin, Call, Definition, Name, Term
from ..core.uses import Level, UseTable
from ..formulas.rewriting import unfolded
from ..syntax.errors import deep_stack
from .shapes import BOOLEAN, NOTHING, NUMBER, OPEN, Shape, record, row, shape_of, union

_DEPTH = 8
_MOST_TERMS = 400_000  # Definitions that call each other twice have exponentially many.
_NUMBERS = frozenset({"+", "-", "*", "^", "%", r"\div", "-.", "Len", "Cardinality"})
_TESTS = frozenset(
    {"/\\", "\\/", "~", "=>", "<=>", "=", "#", "<", ">", "<=", ">="}
    | {r"\in", r"\notin", r"\subseteq", "IsFiniteSet", "ENABLED", "UNCHANGED"}
)

Names = Mapping[Name, Shape]


class _TooManyTerms(Exception):
    """Ends the inference."""


@deep_stack()
def variable_shapes(
    specification: Specification, payloads: Mapping[Definition, str]
) -> list[Shape]:
    """The shape of each variable. `payloads` has the names of the sets of payloads."""
    inference = _Inference(len(specification.module.variables), payloads)
    known = None
    try:
        while known != inference.variables:
            known = list(inference.variables)
            inference.constants.clear()
            if specification.init is not None:
                inference.assign(specification.init, {}, Level.STATE)
            for action in specification.actions:
                inference.assign(action.body, {}, Level.ACTION)
    except _TooManyTerms:
        return [shape.joined(OPEN).cut(2) for shape in inference.variables]
    return inference.variables


class _Inference:
    def __init__(self, count: int, payloads: Mapping[Definition, str]) -> None:
        self.variables = [NOTHING] * count
        self.constants: dict[Definition, Shape] = {}
        """The shapes of the definitions without parameters, in this round."""
        self._payloads = payloads
        self._uses = UseTable()
        self._unfolded = cache(unfolded)
        self._terms_left = _MOST_TERMS

    def _count(self) -> None:
        self._terms_left -= 1
        if self._terms_left < 0:
            raise _TooManyTerms

    def assign(self, term: Term, names: Names, level: Level) -> None:
        """Add what a formula assigns: to primed variables in an action, and else to plain ones."""
        self._count()
        if self._uses.of(term).level < level:
            return
        match term:
            case Builtin("=" | r"\in" as operator, (left, right)):
                if (index := assigned_variable(left, is_primed=level is Level.STATE)) is not None:
                    shape = self.shape(right, names)
                    shape = shape if operator == "=" else shape.member()
                    self.variables[index] = self.variables[index].joined(shape.cut(_DEPTH))
            case Call() if not term.definition.is_recursive:
                self.assign(self._unfolded(term), names, level)
            case terms.Binding():
                self.assign(term.body, self._bound(term.bounds, names), level)
            case Builtin("/\\" | "\\/" | "=>" | "[]_" | "<<>>_" | r"\cdot") | terms.Case():
                for part in terms.subterms(term):
                    self.assign(part, names, level)
            case terms.Let() | terms.Labelled():
                self.assign(term.body, names, level)

    def _bound(self, bounds: Sequence[terms.Bound], names: Names) -> Names:
        for bound in bounds:
            member = self.shape(bound.domain, names).member() if bound.domain else OPEN
            for index, name in enumerate(bound.names, 1):
                names = {**names, name: member.column(index) if bound.is_tuple else member}
        return names

    def shape(self, term: Term, names: Names) -> Shape:
        """The shape of a term's values."""
        self._count()
        match term:
            case terms.Literal():
                return shape_of(term.value)
            case terms.Variable():
                return self.variables[term.index]
            case terms.Reference():
                return OPEN if term.arguments else names.get(term.name, OPEN)
            case Call():
                return self._call(term, names)
            case Builtin():
                return self._builtin(term, names)
            case terms.Let() | terms.Labelled():
                return self.shape(term.body, names)
            case terms.Binding():
                return self._binding(term, names)
            case terms.Record():
                fields = {name: self.shape(part, names) for name, part in term.fields}
                if term.is_set:
                    return Shape(members=record({x: own.member() for x, own in fields.items()}))
                return record(fields)
            case terms.Except():
                return self._excepted(self.shape(term.function, names), term.path, term, names)
            case terms.Case():
                return union(self.shape(result, names) for result in term.results)
        return OPEN

    def _call(self, call: Call, names: Names) -> Shape:
        definition = call.definition
        if definition.is_recursive:
            return OPEN
        if call.arguments and not any(map(self._varies, call.arguments)):
            return self.shape(self._unfolded(call), names)  # Its domains are then seen to be fixed.
        if call.arguments or definition.is_local:
            arguments = [self.shape(argument, names) for argument in call.arguments]
            given = dict(zip(definition.parameters, arguments, strict=True))
            return self.shape(definition.body, {**names, **given})
        if definition not in self.constants:
            self.constants[definition] = self._named(definition)
        return self.constants[definition]

    def _named(self, definition: Definition) -> Shape:
        """The name of a definition stands for its value, as with `Nil == 0`."""
        shape = self.shape(definition.body, {})
        if definition in self._payloads:
            payloads = Shape(payloads=frozenset({self._payloads[definition]}))
            return shape.joined(Shape(members=payloads))
        if (value := shape.only_value) is not None:
            _, _, name = definition.name.rpartition("!")
            return Shape(scalars=shape.scalars | {(name, value)})
        return shape

    def _binding(self, term: terms.Binding, names: Names) -> Shape:
        if term.binder in (Binder.FORALL, Binder.EXISTS):
            return BOOLEAN
        sets = [self.shape(domain, names) for domain in term.domains]
        members = [own.member() for own in sets] or [OPEN]
        element = members[0] if len(members) == 1 else row(members)
        if term.binder is Binder.CHOOSE:
            return element
        if term.binder is Binder.FILTER:
            return Shape(members=element)
        body = self.shape(term.body, self._bound(term.bounds, names))
        if term.binder is Binder.IMAGE:
            return Shape(members=body)
        varies = any(map(self._varies, term.domains)) or element == NOTHING
        start = sets[0].start if len(sets) == 1 else None
        # A function on a growing range from 1 is how a module builds a sequence.
        items = body if varies and start == 1 and element.has_numbers else None
        return Shape(keys=element, results=body, items=items, has_varying_keys=varies, start=start)

    def _varies(self, domain: Term) -> bool:
        uses = self._uses.of(domain)
        return bool(uses.variables or uses.names)

    def _excepted(
        self, function: Shape, path: Sequence[Term], term: terms.Except, names: Names
    ) -> Shape:
        if not path:
            return self.shape(term.value, {**names, term.old: function})
        name = _field(path[0])
        result = self._excepted(function.applied(name), path[1:], term, names)
        return function.with_result(name, result)

    def _builtin(self, term: Builtin, names: Names) -> Shape:
        if term.name in _NUMBERS:
            return NUMBER
        if term.name in _TESTS:
            return BOOLEAN
        parts = [self.shape(argument, names) for argument in term.arguments]
        match term.name, parts:
            case "'", [first]:
                return first
            case "\\" | r"\cap", [first, _]:
                return replace(first, start=None)
            case r"\cup", _:
                return union(parts)
            case "Tail" | "SubSeq" | "SelectSeq", [first, *_]:
                return _sequence(first)
            case r"\o", _:
                return _sequence(union(parts))
            case "@@", _:
                return replace(union(parts), has_varying_keys=True)
            case ":>", [key, result]:
                return Shape(keys=key, results=result, has_varying_keys=True)
            case "apply", [function, _]:
                argument = term.arguments[1]
                if isinstance(argument, terms.Literal) and type(argument.value) is int:
                    return function.column(argument.value)
                return function.applied(_field(argument))
            case "Head", [sequence]:
                return sequence.applied()
            case "Append", [sequence, item]:
                return _sequence(sequence).joined(Shape(items=item))
            case "tuple", _:
                return row(parts)
            case "SetToSeq", [values]:
                return Shape(items=values.member())
            case "->", [keys, results]:
                varies = self._varies(term.arguments[0])
                function = Shape(keys=keys.member(), results=results.member(), start=keys.start)
                return Shape(members=replace(function, has_varying_keys=varies))
            case "RandomElement" | "UNION", [values]:
                return values.member()
        return _set(term.name, parts)


def _sequence(shape: Shape) -> Shape:
    """The result of an operator on sequences, which may be functions on `1..n`, or strings."""
    items = shape.applied() if shape.items or shape.keys else None
    return Shape(items=items, is_open=shape.is_open or bool(shape.scalars))


def _set(operator: str, parts: Sequence[Shape]) -> Shape:
    """The result of an operator that makes a set. Any other is open."""
    match operator, parts:
        case "set", _:
            return Shape(members=union(parts))
        case "..", [first, _]:
            start = first.only_value
            return Shape(members=NUMBER, start=start if type(start) is int else None)
        case "Nat" | "Int", _:
            return Shape(members=NUMBER)
        case "BOOLEAN", _:
            return Shape(members=BOOLEAN)
        case "SUBSET", [values]:
            return Shape(members=values)
        case "DOMAIN", [function]:
            return function.domain()
        case "Seq", [values]:
            return Shape(members=Shape(items=values.member()))
        case r"\X", _:
            return Shape(members=row(part.member() for part in parts))
    return OPEN


def _field(key: Term) -> str | None:
    return key.value if isinstance(key, terms.Literal) and type(key.value) is str else None


def assigned_variable(term: Term, *, is_primed: bool) -> int | None:
    """The index of the variable that a term is, under one prime unless it `is_primed` already."""
    match terms.behind_names(term):
        case terms.Variable(_, index) if is_primed:
            return index
        case Builtin("'", (inner,)) if not is_primed:
            return assigned_variable(inner, is_primed=True)
    return None
