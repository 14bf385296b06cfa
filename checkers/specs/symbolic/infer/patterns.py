"""The grammar of literals: patterns with holes, derived from the types of the variables.

A hole is filled by a variable that runs over nodes of a set or over the values of an ordered
parameter. `Lease(token, client) in messages` is one with two holes; `newest < token` one with one.
"""

from __future__ import annotations

import dataclasses
import itertools
import re
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, is_dataclass, replace
from typing import Any

from quorate.language.compiler.core import construct
from quorate.language.instance import Instance
from quorate.language.ir import dicts, types
from quorate.language.ir.nodes import (
    Apply,
    Bind,
    Binder,
    Comprehension,
    Const,
    Do,
    Expr,
    Fold,
    For,
    If,
    Local,
    Op,
    Var,
)
from quorate.language.ir.signatures import element_type
from quorate.language.ir.unions import is_variant
from quorate.language.ir.walk import find, rewritten, types_of
from quorate.language.values.core import Value
from quorate.language.values.domains import values_of

from ..prove.generalizing import LIMIT, OrderedIntType

MEMBER = "member"
"""The bound variable over the members of a possible quorum."""

MOST_FORMS = 24
"""Forms of the elements of one set that are looked at; the simplest come first."""


Filling = tuple[Value, ...]
"""A value for each hole of a pattern."""


@dataclass(frozen=True)
class QuantifierDomain:
    """The range of a variable: the values of `type`, written `source` in a spec.

    These are the nodes of a set, or the values of an ordered parameter that all its types have.
    """

    type: types.Type
    source: str


@dataclass(frozen=True, eq=False)
class AtomTemplate:
    """A statement with holes, each for a value of a range that is named.

    In `expr` they are locals, named by `hole`; in `text`, `{0}`, `{1}`.

    - `of_variables`: nothing of a state is in it.
    - `symmetric`: exchanging the two holes says the same.
    - `of_quorum`: it says that some nodes are a quorum. That they are none is never said: for any
      size, that is out of the solver's reach.
    """

    text: str
    expr: Expr
    holes: tuple[str, ...] = ()
    of_variables: bool = False
    symmetric: bool = False
    of_quorum: bool = False

    def shown(self, names: Sequence[str]) -> str:
        """The text with its holes filled."""
        return self.text.format(*names)


def hole(number: int) -> str:
    """The local that stands for a hole."""
    return f"hole{number}"


@dataclass(frozen=True)
class _PatternTerm:
    """A value that a state has, or a constant; its holes are numbered from 0.

    A value in a dict exists only if the statements `present` are true, which have its first holes.
    """

    text: str
    expr: Expr
    kind: Any
    """Its type without the sizes of the instance (see `prove.generalizing`)."""
    holes: tuple[str, ...] = ()
    present: tuple[_PatternTerm, ...] = ()

    def moved(self, by: int) -> _PatternTerm:
        """A copy with its holes numbered from `by`."""
        if not by or not self.holes:
            return self
        text = _refilled(self.text, [f"{{{n + by}}}" for n in range(len(self.holes))])
        names = {hole(n): hole(n + by) for n in range(len(self.holes))}
        present = tuple(one.moved(by) for one in self.present)
        return _PatternTerm(text, _renamed(self.expr, names), self.kind, self.holes, present)


def _refilled(text: str, holes: Sequence[str]) -> str:
    """A text with other holes. Unlike `format`, it keeps the braces of strings escaped."""
    return re.sub(r"\{\{|\{(\d+)\}", lambda m: holes[int(m[1])] if m[1] else m[0], text)


def _renamed(expr: Expr, names: Mapping[str, str]) -> Expr:
    """An expression with some locals called otherwise."""
    return rewritten(expr, Local, lambda one: Local(one.type, names.get(one.name, one.name)))


def _member(enum: str, member: str) -> str:
    """The text of a string or of a member of an enumeration."""
    text = repr(member) if enum == "str" else f"{enum}.{member}"
    return text.replace("{", "{{").replace("}", "}}")


def _guarded(atom: AtomTemplate, present: Sequence[_PatternTerm]) -> AtomTemplate:
    """A statement that is false, and does not raise, where a dict lacks one of its keys."""
    if not present:
        return atom
    text = " and ".join((*(one.text for one in present), atom.text))
    expr = Apply(types.BOOL, Op.AND, (*(one.expr for one in present), atom.expr))
    return AtomTemplate(text, expr, atom.holes)


def _slot(whole: Expr, key: Expr, name: str) -> Expr:
    """The value of a dict at a key as an option, in any encoding. `name` is an unused local."""
    kind = dicts.type_of(whole)
    held = Apply(kind.fields[0][1], Op.FIELD, (whole,), dicts.HELD)
    if isinstance(held.type, types.MapType):
        return Apply(held.type.value, Op.GET, (held, key))
    entry = Local(element_type(held.type), f"{name} entry")
    own, value = construct.fields_of(entry)
    value = construct.tuple_display([value]) if isinstance(kind.value, types.OptionType) else value
    slot = types.OptionType(value.type)
    keep = Bind(name, slot, Apply(slot, Op.COERCE, (value,)))
    hit = If(Apply(types.BOOL, Op.EQ, (own, key)), (keep,))
    loop = For(Binder(entry.name, entry.type, held), (hit,))
    return Do(slot, (Bind(name, slot, Const(slot, None)), loop), Local(slot, name))


def _with_quorums(root: object) -> set[str]:
    """The node sets of which a spec asks whether some are a quorum, or how many there are."""
    sizes = (one.type for one in find(root, Const) if one.value == LIMIT)
    found = {kind.parameter for kind in types_of(tuple(sizes)) if isinstance(kind, OrderedIntType)}
    for part in find(root, Apply):
        if part.op is Op.QUORUM:
            whole = part.args[1].type
            if isinstance(whole, types.SetType) and isinstance(whole.element, types.NodeType):
                found.add(whole.element.sort.name)
    return found


class InvariantGrammar:
    """The statements of one instance, the same for all sizes: patterns over ranges.

    `kinds` are the types of the variables without sizes, and `lifted` the whole IR, if known.
    """

    def __init__(
        self, instance: Instance, kinds: Sequence[Any] | None = None, lifted: Any = None
    ) -> None:
        self.instance = instance
        variables = instance.ir.variables
        self._kinds = tuple(kinds or (v.type for v in variables))
        self.ranges = self._ranges(instance)
        self._starts = _constants(instance)
        found: list[_PatternTerm] = []
        for variable, kind in zip(variables, self._kinds, strict=True):
            whole = _PatternTerm(f"spec.{variable.name}", Var(variable.type, variable.name), kind)
            self._read(whole, found)
        of_states = tuple(self._statements(found))
        counted = _with_quorums((instance.ir, lifted.actions if lifted else ()))
        quorums = [sort.name for sort in instance.ir.sorts if sort.name in counted]
        of_quorums = (one for sort in quorums for one in self._quorums(of_states, sort))
        self.patterns = (*self._alike(), *of_states, *of_quorums)
        self._values = {
            name: tuple(values_of(one.type, instance.universe)) for name, one in self.ranges.items()
        }

    def fillings(self, holes: Sequence[str]) -> list[Filling]:
        """All ways to fill holes, or to bind variables, of these ranges."""
        return list(itertools.product(*(self._values[name] for name in holes)))

    # --- Ranges ---

    def _ranges(self, instance: Instance) -> dict[str, QuantifierDomain]:
        """The range for each node set and each ordered parameter."""
        found: dict[str, QuantifierDomain] = {}
        for sort in instance.ir.sorts:
            sets = " | ".join(f"spec.{name}" for name in dict(sort.groups) or [sort.name])
            found[sort.name] = QuantifierDomain(types.NodeType(sort), sets)
        for kind in types_of(self._kinds):
            if isinstance(kind, OrderedIntType):
                known = found.get(kind.parameter)
                low = kind.low
                if known is not None:
                    assert isinstance(known.type, types.IntType)
                    low = max(low, known.type.low)
                high = instance.parameters[kind.parameter] + kind.above
                end = f"spec.{kind.parameter}" + (f" + {kind.above + 1}" if kind.above > -1 else "")
                source = f"range({low}, {end})" if low else f"range({end})"
                found[kind.parameter] = QuantifierDomain(types.IntType(low, high), source)
        return found

    def _filled(self, kind: Any, target: types.Type) -> list[_PatternTerm]:
        """Terms that can stand for any value of a type, or for certain ones."""
        found: list[_PatternTerm] = []
        name = _range_of(kind)
        if name is not None:
            run = self.ranges[name].type
            local: Expr = Local(run, hole(0))
            if run != target:
                local = Apply(target, Op.COERCE, (local,))
            found.append(_PatternTerm("{0}", local, kind, (name,)))
        match kind, target:
            case (OrderedIntType(parameter), types.IntType(low)) if low < self._low(parameter):
                below = range(low, self._low(parameter))
                found += [_PatternTerm(str(n), Const(target, n), kind) for n in below]
            case types.EnumType(name, members), _:
                found += [_PatternTerm(_member(name, m), Const(target, m), kind) for m in members]
            case types.BoolType(), _:
                found += [_PatternTerm(str(b), Const(target, b), kind) for b in (True, False)]
            case types.OptionType(inner), types.OptionType(wanted):
                found.append(_PatternTerm("None", Const(target, None), kind))
                for term in self._filled(inner, wanted):
                    lifted = Apply(target, Op.COERCE, (term.expr,))
                    found.append(_PatternTerm(term.text, lifted, kind, term.holes))
        return found

    def _low(self, parameter: str) -> int:
        kind = self.ranges[parameter].type
        assert isinstance(kind, types.IntType)
        return kind.low

    # --- What a state has ---

    def _read(self, term: _PatternTerm, found: list[_PatternTerm]) -> None:
        """The values that a term leads to: at all keys of maps, in all fields of records."""
        kind = term.kind
        own = term.expr.type
        match kind, own:
            case types.MapType(key, value), types.MapType(own_key, own_value):
                for at in self._elements(key, own_key):
                    moved = at.moved(len(term.holes))
                    get = Apply(own_value, Op.GET, (term.expr, moved.expr))
                    text = f"{term.text}[{moved.text}]"
                    holes = (*term.holes, *at.holes)
                    self._read(_PatternTerm(text, get, value, holes, term.present), found)
            case types.DictType(), types.DictType():
                for at in self._elements(kind.key, own.key):
                    self._read_item(term, at.moved(len(term.holes)), found)
            case types.RecordType(_, fields), types.RecordType(_, own_fields):
                for (name, inner), (_, own_inner) in zip(fields, own_fields, strict=True):
                    part = Apply(own_inner, Op.FIELD, (term.expr,), name)
                    step = f"[{name[1:]}]" if kind.name == "tuple" else f".{name}"
                    step = f"[{name!r}]" if kind.spelled == "TypedDict" else step
                    self._read(replace(term, text=term.text + step, expr=part, kind=inner), found)
            case _:
                found.append(term)

    def _read_item(self, term: _PatternTerm, key: _PatternTerm, found: list[_PatternTerm]) -> None:
        """That a dict has a key, and the values that the key leads to."""
        holes = (*term.holes, *key.holes)
        slot = _slot(term.expr, key.expr, f"slot {len(term.present)}")
        assert isinstance(slot.type, types.OptionType)
        there = construct.negation(Apply(types.BOOL, Op.IS_NONE, (slot,)))
        has = _PatternTerm(f"{key.text} in {term.text}", there, types.BOOL, holes, term.present)
        value: Expr = Apply(slot.type.inner, Op.NARROW, (slot,))
        if isinstance(term.kind.value, types.OptionType):  # It is in a box.
            (value,) = construct.fields_of(value)
        text = f"{term.text}[{key.text}]"
        present = (*term.present, has)
        found.append(has)
        self._read(_PatternTerm(text, value, term.kind.value, holes, present), found)

    # --- Statements ---

    def _alike(self) -> Iterator[AtomTemplate]:
        """Patterns that compare two variables for equality or order."""
        for name, run in self.ranges.items():
            first, second = (Local(run.type, hole(number)) for number in (0, 1))
            same = Apply(types.BOOL, Op.EQ, (first, second))
            yield AtomTemplate("{0} == {1}", same, (name, name), True, symmetric=True)
            if not isinstance(run.type, types.NodeType) or run.type.sort.ordered:
                less = Apply(types.BOOL, Op.LT, (first, second))
                yield AtomTemplate("{0} < {1}", less, (name, name), True)

    def _statements(self, terms: Sequence[_PatternTerm]) -> Iterator[AtomTemplate]:
        for term in terms:
            yield from (_guarded(atom, term.present) for atom in self._of_one(term))
        for first, second in itertools.combinations_with_replacement(terms, 2):
            numbers = isinstance(first.kind, OrderedIntType | types.IntType)
            same_kind = numbers and type(first.kind) is type(second.kind)
            alike = same_kind and _range_of(first.kind) == _range_of(second.kind)
            if alike and (first is not second or first.holes):
                present = (*first.present, *second.moved(len(first.holes)).present)
                compared = self._compared(first, second, both=first is not second)
                yield from (_guarded(atom, present) for atom in compared)

    def _of_one(self, term: _PatternTerm) -> Iterator[AtomTemplate]:
        kind = term.kind
        own = term.expr.type
        match kind, own:
            case types.BoolType(), _:
                yield AtomTemplate(term.text, term.expr, term.holes)
            case types.EnumType(name, members), _:
                # Of two members, one is the other's negation.
                for member in members[:1] if len(members) == 2 else members:
                    is_it = Apply(types.BOOL, Op.EQ, (term.expr, Const(own, member)))
                    test = ("== " if name == "str" else "is ") + _member(name, member)
                    yield AtomTemplate(f"{term.text} {test}", is_it, term.holes)
            case types.OptionType(), types.OptionType():
                none = Apply(types.BOOL, Op.IS_NONE, (term.expr,))
                yield AtomTemplate(f"{term.text} is None", none, term.holes)
                for value in self._filled(kind, own)[1:]:
                    yield self._equal(term, value)
            case types.NodeType(), _:
                for value in self._filled(kind, own):
                    yield self._equal(term, value)
            case OrderedIntType(), types.IntType():
                for value in self._filled(kind, own):
                    yield from self._compared(term, value)
                for number in self._starts:
                    if own.low <= number <= own.high and number >= self._low(kind.parameter):
                        yield self._equal(term, _PatternTerm(str(number), Const(own, number), kind))
            case types.IntType(), types.IntType(low, high):
                for number in (n for n in self._starts if low <= n <= high):
                    yield self._equal(term, _PatternTerm(str(number), Const(own, number), kind))
            case (
                (types.SetType(element) | types.BagType(element) | types.SeqType(element)),
                (types.SetType(inner) | types.BagType(inner) | types.SeqType(inner)),
            ):
                for value in self._elements(element, inner):
                    moved = value.moved(len(term.holes))
                    inside = Apply(types.BOOL, Op.CONTAINS, (term.expr, moved.expr))
                    holes = (*term.holes, *value.holes)
                    yield AtomTemplate(f"{moved.text} in {term.text}", inside, holes)

    def _quorums(self, patterns: Sequence[AtomTemplate], sort: str) -> Iterator[AtomTemplate]:
        """That a statement is true of a quorum, for each hole that a node of `sort` fills."""
        nodes = self.ranges[sort]
        domain = Apply(types.SetType(nodes.type), Op.DOMAIN)
        for pattern in patterns:
            for place in (p for p, one in enumerate(pattern.holes) if one == sort):
                rest = pattern.holes[:place] + pattern.holes[place + 1 :]
                numbers = [n - (n > place) for n in range(len(pattern.holes))]
                names = {hole(n): hole(new) for n, new in enumerate(numbers)}
                names[hole(place)] = MEMBER
                binder = Binder(MEMBER, nodes.type, domain, _renamed(pattern.expr, names))
                member = Local(nodes.type, MEMBER)
                members = Comprehension(domain.type, Fold.SET, (binder,), member)
                shown = [f"{{{new}}}" for new in numbers]
                shown[place] = MEMBER
                test = _refilled(pattern.text, shown)
                text = f"{{{{{MEMBER} for {MEMBER} in {nodes.source} if {test}}}}}"
                quorum = Apply(types.BOOL, Op.QUORUM, (members, domain))
                call = f"is_quorum({text}, {nodes.source})"
                yield AtomTemplate(call, quorum, rest, of_quorum=True)

    def _equal(self, first: _PatternTerm, second: _PatternTerm) -> AtomTemplate:
        moved = second.moved(len(first.holes))
        same = Apply(types.BOOL, Op.EQ, (first.expr, moved.expr))
        return AtomTemplate(f"{first.text} == {moved.text}", same, (*first.holes, *second.holes))

    def _compared(
        self, first: _PatternTerm, second: _PatternTerm, *, both: bool = True
    ) -> Iterator[AtomTemplate]:
        """Two ordered values; `both`: the second may also be the smaller one."""
        moved = second.moved(len(first.holes))
        holes = (*first.holes, *second.holes)
        one = first.expr
        other = moved.expr
        left = first.text
        right = moved.text
        same_type = one.type == other.type
        equal = Apply(types.BOOL, Op.EQ, (one, other)) if same_type else _same_number(one, other)
        yield AtomTemplate(f"{left} == {right}", equal, holes)
        yield AtomTemplate(f"{left} < {right}", Apply(types.BOOL, Op.LT, (one, other)), holes)
        if both:
            yield AtomTemplate(f"{right} < {left}", Apply(types.BOOL, Op.LT, (other, one)), holes)

    def _elements(self, kind: Any, own: types.Type) -> list[_PatternTerm]:
        """The forms of a set's elements or a map's keys; none if they cannot be written."""
        match kind, own:
            case types.DictType(), _:
                return []
            case types.RecordType(), types.RecordType():
                return self._records(kind, own)
            case types.UnionType(variants), types.UnionType(own_variants):
                found = []
                for variant, own_variant in zip(variants, own_variants, strict=True):
                    for record in self._records(variant, own_variant):
                        wide = Apply(own, Op.COERCE, (record.expr,))
                        found.append(_PatternTerm(record.text, wide, kind, record.holes))
                return found
        return self._filled(kind, own)

    def _records(self, kind: types.RecordType, own: types.RecordType) -> list[_PatternTerm]:
        pairs = zip(kind.fields, own.fields, strict=True)
        parts = [self._filled(inner, wanted) for (_, inner), (_, wanted) in pairs]
        found = []
        for combined in itertools.islice(itertools.product(*parts), MOST_FORMS):
            terms: list[_PatternTerm] = []
            holes: list[str] = []
            for part in combined:
                terms.append(part.moved(len(holes)))
                holes += part.holes
            text = self._call(kind, [term.text for term in terms])
            made = Apply(own, Op.RECORD, tuple(term.expr for term in terms))
            found.append(_PatternTerm(text, made, kind, tuple(holes)))
        return found

    def _call(self, kind: types.RecordType, values: Sequence[str]) -> str:
        """The text that makes a record of these values."""
        if kind.name == "tuple":
            return f"({' '.join(f'{value},' for value in values)})"
        if is_variant(kind) and values:  # NOTE(mixed)
            return values[0]
        cls: Any = self.instance.universe.records.get(kind.name)
        if kind.spelled == "TypedDict" or (
            is_dataclass(cls) and any(f.kw_only for f in dataclasses.fields(cls))
        ):
            values = [f"{n}={v}" for (n, _), v in zip(kind.fields, values, strict=True)]
        return f"{kind.name}({', '.join(values)})"


def _same_number(one: Expr, other: Expr) -> Expr:
    """Equality of integers of different types, which the IR has for one type only."""
    least = Apply(types.BOOL, Op.LE, (one, other)), Apply(types.BOOL, Op.LE, (other, one))
    return Apply(types.BOOL, Op.AND, least)


def _range_of(kind: Any) -> str | None:
    """The name of the range that has the values of a type, if one has."""
    match kind:
        case types.NodeType(sort):
            return sort.name
        case OrderedIntType(parameter):
            return parameter
    return None


def _constants(instance: Instance) -> tuple[int, ...]:
    """Zero and the integers in initial values, among them any that stands for "none yet"."""
    literals = find(instance.ir.variables, Const)
    return tuple(sorted({0, *(one.value for one in literals if type(one.value) is int)}))
