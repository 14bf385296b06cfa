"""The grammar of a class: patterns with holes, derived from the types of the variables.

A hole is filled by a variable that runs over nodes of a set or over the values of an ordered
parameter. `Lease(token, client) in messages` is one with two holes; `newest < token` one with one.
Ints without small bounds fill no holes. Atoms about those in a collection range over its members.
"""

from __future__ import annotations

import dataclasses
import itertools
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass, is_dataclass, replace
from typing import Any

from quorate.language.compiler.core import construct
from quorate.language.evaluation.expressions import EvaluationFrame, ExpressionEvaluator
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
from quorate.language.ir.walk import find, rewritten, state_read, types_of
from quorate.language.values.core import State
from quorate.language.values.domains import values_of

from ..expressions import ExpressionEncoder, SmtScope
from ..prove.generalizing import LIMIT, OrderedIntType
from ..system import SmtPredicate
from ..unrolling import TransitionUnrolling
from .atoms import AtomGrammar, AtomTemplate, Filling, Tier, escaped, hole, refilled, shifted
from .existentials import MOST_HOLES, with_existentials

MEMBER = "member"
"""The bound variable over the members of a possible quorum."""

MOST_FORMS = 24
"""Forms of the elements of one set that are looked at; the simplest come first."""

SMALL = 8
"""Values of an int type over which a variable runs, at most."""

ITEMS = "n", "k"
"""The bound variables over the members of collections."""
_ITEM = "\0"  # stands for one of them in the text of a term


@dataclass(frozen=True)
class QuantifierDomain:
    """The range of a variable: the values of `type`, written `source` in a spec.

    These are the nodes of a set, the values of an ordered parameter that all its types have, or
    those of a small int type.
    """

    type: types.Type
    source: str


@dataclass(frozen=True)
class _PatternTerm:
    """A value that a state has, or a constant; its holes are numbered from 0.

    A value in a dict exists only if the statements `present` are true, which have its first holes.
    A part of any member of the collection `source` is meant where the `filters` are true of it.
    """

    text: str
    expr: Expr
    kind: Any
    """Its type without the sizes of the instance (see `prove.generalizing`)."""
    holes: tuple[str, ...] = ()
    present: tuple[_PatternTerm, ...] = ()
    source: _PatternTerm | None = None
    filters: tuple[_PatternTerm, ...] = ()

    def moved(self, by: int) -> _PatternTerm:
        """A copy with its holes numbered from `by`."""
        if not by or not self.holes:
            return self
        text = shifted(self.text, len(self.holes), by)
        names = {hole(n): hole(n + by) for n in range(len(self.holes))}
        return replace(
            self,
            text=text,
            expr=_renamed(self.expr, names),
            present=tuple(one.moved(by) for one in self.present),
            source=self.source and self.source.moved(by),
            filters=tuple(one.moved(by) for one in self.filters),
        )

    def bound_as(self, name: str) -> _PatternTerm:
        """A copy in which the member has a name."""
        return replace(
            self,
            text=self.text.replace(_ITEM, name),
            expr=_renamed(self.expr, {_ITEM: name}),
            filters=tuple(one.bound_as(name) for one in self.filters),
        )


def _renamed(expr: Expr, names: Mapping[str, str]) -> Expr:
    """An expression with some locals called otherwise."""
    return rewritten(expr, Local, lambda one: Local(one.type, names.get(one.name, one.name)))


def _member(enum: str, member: str) -> str:
    """The text of a string or of a member of an enumeration."""
    return escaped(repr(member) if enum == "str" else f"{enum}.{member}")


def _guarded(atom: AtomTemplate, present: Sequence[_PatternTerm]) -> AtomTemplate:
    """A statement that is false, and does not raise, where a dict lacks one of its keys."""
    if not present:
        return atom
    text = " and ".join((*(one.text for one in present), atom.text))
    assert atom.expr is not None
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


class InvariantGrammar(AtomGrammar):
    """The statements of one instance, the same for all sizes: patterns over ranges.

    `kinds` are the types of the variables without sizes, and `lifted` the whole IR, if known.
    """

    def __init__(
        self, instance: Instance, kinds: Sequence[Any] | None = None, lifted: Any = None
    ) -> None:
        self.instance = instance
        self._kinds = tuple(kinds or (v.type for v in instance.ir.variables))
        self.ranges = self._ranges(instance)
        self._starts = _constants(instance)
        self._counted = _with_quorums((instance.ir, lifted.actions if lifted else ()))
        self._is_rich = False
        plain = self._atoms()
        self._is_rich = True  # From here on, the forms of values include the rarer ones.
        known = {(atom.text, atom.holes) for atom in plain}
        rarer = (atom for atom in self._atoms() if (atom.text, atom.holes) not in known)
        atoms = [*plain, *(replace(it, tier=max(it.tier, Tier.ONE_WITNESS)) for it in rarer)]
        universe = instance.universe
        values = {name: tuple(values_of(it.type, universe)) for name, it in self.ranges.items()}
        super().__init__(instance, values, with_existentials(atoms))
        self._evaluator = ExpressionEvaluator(universe)
        self._names = [variable.name for variable in instance.ir.variables]
        self._reads = [
            tuple(sorted(map(self._names.index, state_read(pattern.expr or ()))))
            for pattern in self.patterns
        ]

    def _atoms(self) -> list[AtomTemplate]:
        found: list[_PatternTerm] = []
        for variable, kind in zip(self.instance.ir.variables, self._kinds, strict=True):
            whole = _PatternTerm(f"spec.{variable.name}", Var(variable.type, variable.name), kind)
            self._read(whole, found)
        of_states = list(self._statements(found))
        sorts = [sort.name for sort in self.instance.ir.sorts if sort.name in self._counted]
        of_quorums = [one for sort in sorts for one in self._quorums(of_states, sort)]
        of_members = list(self._of_members(found)) if self._is_rich else []
        return [*self._alike(), *of_states, *of_quorums, *of_members]

    def variables_read(self, number: int) -> tuple[int, ...]:
        """See `AtomGrammar`."""
        return self._reads[number]

    def truths(self, number: int) -> Callable[[State], list[bool]]:
        """See `AtomGrammar`."""
        expr = self.patterns[number].expr
        assert expr is not None
        fillings = self.fillings(self.patterns[number].holes)
        bound = [{hole(place): value for place, value in enumerate(one)} for one in fillings]

        def truths(state: State) -> list[bool]:
            variables = {self._names[place]: state[place] for place in self._reads[number]}
            frames = (EvaluationFrame(variables, None, dict(one)) for one in bound)
            return [bool(self._evaluator.value(expr, frame)) for frame in frames]

        return truths

    def encoded(self, number: int, filling: Filling, formulas: TransitionUnrolling) -> SmtPredicate:
        """See `AtomGrammar`. The guards of an atom keep it from trapping."""
        pattern = self.patterns[number]
        assert pattern.expr is not None
        encoder = formulas.system.types
        bound = {
            hole(place): encoder.constant(value, self.ranges[name].type)
            for place, (value, name) in enumerate(zip(filling, pattern.holes, strict=True))
        }
        frame = SmtScope(dict(formulas.before.variables), None, bound)
        return SmtPredicate(ExpressionEncoder(encoder).bit(pattern.expr, frame), ())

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
        name = _range_of(kind) or self._small_range(kind)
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
                for term in self._parts(inner, wanted):
                    lifted = Apply(target, Op.COERCE, (term.expr,))
                    found.append(_PatternTerm(term.text, lifted, kind, term.holes))
        return found

    def _parts(self, kind: Any, target: types.Type) -> list[_PatternTerm]:
        """The forms of a value within another."""
        return self._elements(kind, target) if self._is_rich else self._filled(kind, target)

    def _small_range(self, kind: Any) -> str | None:
        """The name of the range for an int type with few values. Its first use adds it."""
        if not (self._is_rich and _is_small(kind)):
            return None
        source = f"range({kind.low}, {kind.high + 1})" if kind.low else f"range({kind.high + 1})"
        self.ranges.setdefault(source, QuantifierDomain(kind, source))
        return source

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
                found.append(term)
                for at in self._elements(kind.key, own.key):
                    self._read_item(term, at.moved(len(term.holes)), found)
            case types.RecordType(), types.RecordType():
                for field in _fields(term):
                    self._read(field, found)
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
            case types.UnionType(), _ if self._is_rich:
                yield from (self._equal(term, value) for value in self._elements(kind, own))
            case OrderedIntType(), types.IntType():
                for value in self._filled(kind, own):
                    yield from self._compared(term, value)
                for number in self._starts:
                    if own.low <= number <= own.high and number >= self._low(kind.parameter):
                        yield self._equal(term, _PatternTerm(str(number), Const(own, number), kind))
            case types.IntType(), types.IntType(low, high):
                yield from self._of_int(term, low, high)
            case (
                (types.SetType(element) | types.BagType(element) | types.SeqType(element)),
                (types.SetType(inner) | types.BagType(inner) | types.SeqType(inner)),
            ):
                if self._is_rich:
                    size = Apply(types.INT, Op.SIZE, (term.expr,))
                    is_empty = Apply(types.BOOL, Op.LE, (size, Const(types.INT, 0)))
                    yield AtomTemplate(f"len({term.text}) == 0", is_empty, term.holes)
                for value in self._elements(element, inner):
                    moved = value.moved(len(term.holes))
                    inside = Apply(types.BOOL, Op.CONTAINS, (term.expr, moved.expr))
                    holes = (*term.holes, *value.holes)
                    yield AtomTemplate(f"{moved.text} in {term.text}", inside, holes)

    def _of_int(self, term: _PatternTerm, low: int, high: int) -> Iterator[AtomTemplate]:
        """Compare an int with constants, and with the variables that run over small ints."""
        own = term.expr.type
        has_all = self._is_rich and _is_small(term.kind)
        for number in range(low, high + 1) if has_all else self._starts:
            constant = _PatternTerm(str(number), Const(own, number), term.kind)
            if low <= number <= high:
                yield self._equal(term, constant)
            if self._is_rich and low < number <= high:
                yield _comparison(term, "<", constant)
        for name, run in self.ranges.items():
            if name.startswith("range("):
                variable = _PatternTerm("{0}", Local(run.type, hole(0)), run.type, (name,))
                yield from self._compared(term, variable)

    def _of_members(self, terms: Sequence[_PatternTerm]) -> Iterator[AtomTemplate]:
        """Compare the ints in collections with each other, with other ints and with constants."""
        members = [member for term in terms for member in self._members(term)]
        numbers = [term for term in terms if isinstance(term.kind, types.IntType | OrderedIntType)]
        numbers += [_PatternTerm(str(n), Const(types.INT, n), types.INT) for n in self._starts]
        for place, member in enumerate(members):
            first = member.bound_as(ITEMS[0])
            for other in (*numbers, *members[place:]):
                second = other.bound_as(ITEMS[1]).moved(len(first.holes))
                if len(first.holes) + len(second.holes) <= MOST_HOLES:
                    for relation, opposite in _OPPOSITES.items():
                        test = _comparison(first, relation, second)
                        yield _of_some(
                            (first, second), test, f"{first.text} {opposite} {second.text}"
                        )
            for other in terms:
                is_collection = isinstance(other.kind, types.Collection)
                if is_collection and element_type(other.expr.type) == first.expr.type:
                    second = other.moved(len(first.holes))
                    inside = Apply(types.BOOL, Op.CONTAINS, (second.expr, first.expr))
                    text = f"{first.text} not in {second.text}"
                    test = AtomTemplate(text, construct.negation(inside))
                    yield _of_some((first, second), test, f"{first.text} in {second.text}")

    def _members(self, term: _PatternTerm) -> Iterator[_PatternTerm]:
        """The ints without small bounds in any member of a collection, or any item of a dict."""
        own = term.expr.type
        if isinstance(own, types.DictType):
            held = Apply(own.fields[0][1], Op.FIELD, (term.expr,), dicts.HELD)
            if not isinstance(held.type, types.MapType):
                source = replace(term, expr=held)
                key, value = construct.fields_of(Local(element_type(held.type), _ITEM))
                item = replace(term, text=_ITEM, expr=key, kind=term.kind.key, source=source)
                yield from self._ints_in(item)
                yield from self._ints_in(
                    replace(item, text=f"{term.text}[{_ITEM}]", expr=value, kind=term.kind.value)
                )
        elif isinstance(own, types.Collection):
            member = Local(own.element, _ITEM)
            item = replace(term, text=_ITEM, expr=member, kind=term.kind.element, source=term)
            yield from self._ints_in(item)

    def _ints_in(self, item: _PatternTerm) -> Iterator[_PatternTerm]:
        """The ints in a member, each also under the condition that another field has some form."""
        match item.kind, item.expr.type:
            case types.IntType(), _ if not _is_small(item.kind):
                yield item
            case types.UnionType(variants), types.UnionType(own_variants):
                for variant, own in zip(variants, own_variants, strict=True):
                    if not is_variant(own) and own.name in self.instance.universe.records:
                        is_it = Apply(types.BOOL, Op.IS, (item.expr,), own.name)
                        test = _PatternTerm(
                            f"isinstance({item.text}, {own.name})", is_it, types.BOOL
                        )
                        record = Apply(own, Op.NARROW, (item.expr,))
                        filters = (*item.filters, replace(test, holes=item.holes))
                        yield from self._ints_in(
                            replace(item, expr=record, kind=variant, filters=filters)
                        )
            case types.RecordType(), types.RecordType() if not isinstance(
                item.kind, types.DictType
            ):
                fields = list(_fields(item))
                for number in (one for field in fields for one in self._ints_in(field)):
                    yield number
                    for field in fields if number.holes == item.holes else ():
                        for form in self._filled(field.kind, field.expr.type):
                            atom = self._equal(field, form)
                            assert atom.expr is not None
                            test = _PatternTerm(atom.text, atom.expr, types.BOOL, atom.holes)
                            yield replace(number, holes=atom.holes, filters=(*number.filters, test))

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
                assert pattern.expr is not None
                binder = Binder(MEMBER, nodes.type, domain, _renamed(pattern.expr, names))
                member = Local(nodes.type, MEMBER)
                members = Comprehension(domain.type, Fold.SET, (binder,), member)
                shown = [f"{{{new}}}" for new in numbers]
                shown[place] = MEMBER
                test = refilled(pattern.text, shown)
                text = f"{{{{{MEMBER} for {MEMBER} in {nodes.source} if {test}}}}}"
                quorum = Apply(types.BOOL, Op.QUORUM, (members, domain))
                call = f"is_quorum({text}, {nodes.source})"
                # That some nodes are no quorum is out of the solver's reach, for any size.
                yield AtomTemplate(call, quorum, rest, positive_only=True)

    def _equal(self, first: _PatternTerm, second: _PatternTerm) -> AtomTemplate:
        return _comparison(first, "==", second.moved(len(first.holes)))

    def _compared(
        self, first: _PatternTerm, second: _PatternTerm, *, both: bool = True
    ) -> Iterator[AtomTemplate]:
        """Two ordered values; `both`: the second may also be the smaller one."""
        moved = second.moved(len(first.holes))
        yield _comparison(first, "==", moved)
        yield _comparison(first, "<", moved)
        if both:
            yield replace(_comparison(moved, "<", first), holes=(*first.holes, *second.holes))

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
        parts = [self._parts(inner, wanted) for (_, inner), (_, wanted) in pairs]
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


_OPPOSITES = {">": "<=", ">=": "<", "<": ">=", "<=": ">", "==": "!=", "!=": "=="}


def _comparison(left: _PatternTerm, relation: str, right: _PatternTerm) -> AtomTemplate:
    """An atom about two ints, whose holes are numbered already."""
    pair = (right.expr, left.expr) if relation[0] == ">" else (left.expr, right.expr)
    test: Expr
    if relation not in ("==", "!="):
        test = Apply(types.BOOL, Op.LE if "=" in relation else Op.LT, pair)
    elif left.expr.type == right.expr.type:
        test = Apply(types.BOOL, Op.EQ, pair)
    else:
        # The IR has equality for one type only.
        both_ways = Apply(types.BOOL, Op.LE, pair), Apply(types.BOOL, Op.LE, pair[::-1])
        test = Apply(types.BOOL, Op.AND, both_ways)
    if relation == "!=":
        test = construct.negation(test)
    return AtomTemplate(f"{left.text} {relation} {right.text}", test, (*left.holes, *right.holes))


def _of_some(terms: Sequence[_PatternTerm], test: AtomTemplate, opposite: str) -> AtomTemplate:
    """The atom that a test of two terms is true for some members. `opposite` negates the test."""
    binders = []
    loops = []
    for term, name in zip(terms, ITEMS, strict=True):
        if term.source is not None:
            filters = tuple(one.expr for one in term.filters)
            condition = Apply(types.BOOL, Op.AND, filters) if filters else None
            source = term.source.expr
            binders.append(Binder(name, element_type(source.type), source, condition))
            loops.append(f"for {name} in {term.source.text}")
            loops += [f"if {one.text}" for one in term.filters]
    assert test.expr is not None
    atom = AtomTemplate(
        f"any({test.text} {' '.join(loops)})",
        Comprehension(types.BOOL, Fold.ANY, tuple(binders), test.expr),
        tuple(name for term in terms for name in term.holes),
        opposite=f"all({opposite} {' '.join(loops)})",
    )
    guarded = _guarded(atom, [one for term in terms for one in term.present])
    # Two loops over wide ints are hard for the solver.
    return replace(guarded, tier=Tier.SHARED_WITNESS) if len(binders) > 1 else guarded


def _fields(record: _PatternTerm) -> Iterator[_PatternTerm]:
    kind = record.kind
    own: Any = record.expr.type
    for (name, inner), (_, own_inner) in zip(kind.fields, own.fields, strict=True):
        part = Apply(own_inner, Op.FIELD, (record.expr,), name)
        step = f"[{name[1:]}]" if kind.name == "tuple" else f".{name}"
        step = f"[{name!r}]" if kind.spelled == "TypedDict" else step
        yield replace(record, text=record.text + step, expr=part, kind=inner)


def _is_small(kind: Any) -> bool:
    return isinstance(kind, types.IntType) and kind.high - kind.low < SMALL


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
