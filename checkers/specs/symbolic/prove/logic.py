"""First-order logic over the sorts of a spec: quantifiers, orders, quorums.

What is not certain is a `Bit`, as in the formulas of one instance; quantifiers over it are kept
small: a variable that is equal to something is replaced by it.
"""

from __future__ import annotations

import functools
import itertools
from collections.abc import Sequence
from contextlib import AbstractContextManager
from dataclasses import dataclass, field

import z3

from quorate.language.base.attributes import replaced
from quorate.language.ir.types import EnumType

from .. import bits
from ..bits import Bit
from ..terms import contains, operands_of, operator_of


@dataclass(frozen=True)
class Axiom:
    """Something assumed of sorts and their relations, in a sentence and as a formula."""

    sentence: str
    formula: z3.BoolRef


@dataclass
class FirstOrderSignature:
    """The sorts and relations of one spec, made when they are first asked for, and their axioms."""

    _sorts: dict[str, z3.SortRef] = field(default_factory=dict)
    orders: dict[str, z3.FuncDeclRef] = field(default_factory=dict)
    _quorums: dict[str, z3.FuncDeclRef] = field(default_factory=dict)
    _numbers: dict[str, dict[int, z3.ExprRef]] = field(default_factory=dict)
    _certain: dict[str, int] = field(default_factory=dict)
    _largest: dict[str, z3.ExprRef] = field(default_factory=dict)
    _variables: int = 0

    def sort(self, name: str) -> z3.SortRef:
        """The sort of a node set, or of an ordered parameter."""
        if name not in self._sorts:
            self._sorts[name] = z3.DeclareSort(name)
        return self._sorts[name]

    @property
    def sorts(self) -> tuple[z3.SortRef, ...]:
        """The sorts that were asked for so far."""
        return tuple(self._sorts.values())

    @staticmethod
    @functools.cache
    def members(kind: EnumType) -> list[z3.ExprRef]:
        """The members of an enumeration, as constants of its sort.

        Z3 knows the names of enumerations for good: one of other members needs another name.
        """
        name = f"{kind.name}#{next(_enumerations)}"
        _, members = z3.EnumSort(name, [f"{name}.{member}" for member in kind.members])
        return list(members)

    def variable(self, sort: z3.SortRef, name: str) -> z3.ExprRef:
        """A new variable of a sort, to be bound by a quantifier."""
        self._variables += 1
        return z3.Const(f"{name}!formula{self._variables}", sort)  # NOTE(names)

    def formula(self) -> AbstractContextManager[None]:
        """Within it, a formula is made that shares no variable with others.

        Variable names restart for each formula. A conjunct that a step does not affect is then the
        same formula in both states, and needs no solver.
        """
        return replaced(self, "_variables", 0)

    # --- Orders ---

    def less(self, sort: str, first: z3.ExprRef, second: z3.ExprRef) -> Bit:
        """The formula for `<` in the order of a sort."""
        if first.eq(second):
            return False
        return self.order(sort)(first, second)

    def order(self, sort: str) -> z3.FuncDeclRef:
        """The order of a sort."""
        if sort not in self.orders:
            kind = self.sort(sort)
            self.orders[sort] = z3.Function(f"{sort}.less", kind, kind, z3.BoolSort())
        return self.orders[sort]

    def certain(self, sort: str, value: int) -> None:
        """Note that an ordered parameter has this value, however small it is."""
        self._certain[sort] = max(value, self._certain.get(sort, value))

    def there(self, sort: str, value: int) -> Bit:
        """The formula that a small number is among the values of an ordered parameter."""
        if value <= self._certain[sort]:
            return True
        return z3.Bool(f"{sort} has {value}")

    def number(self, sort: str, low: int, value: int) -> z3.ExprRef:
        """A small number of an ordered parameter, whose least value is `low`, if it is `there`."""
        self.order(sort)
        known = self._numbers.setdefault(sort, {})
        for between in range(low, value + 1):
            if between not in known:
                known[between] = z3.Const(f"{sort}.{between}", self.sort(sort))
        return known[value]

    def largest(self, sort: str) -> z3.ExprRef:
        """The largest value of an ordered parameter."""
        self.order(sort)
        if sort not in self._largest:
            self._largest[sort] = z3.Const(f"{sort}.largest", self.sort(sort))
        return self._largest[sort]

    # --- Quorums ---

    def member(self, sort: str, quorum: z3.ExprRef, node: z3.ExprRef) -> z3.BoolRef:
        """The formula that a node is in a quorum."""
        if sort not in self._quorums:
            quorums = self.quorums(sort)
            name = f"{quorums.name()}.member"
            self._quorums[sort] = z3.Function(name, quorums, self.sort(sort), z3.BoolSort())
        return self._quorums[sort](quorum, node)

    def quorums(self, sort: str) -> z3.SortRef:
        """The sort of the quorums of a node set."""
        return self.sort(f"quorum of {sort}")

    # --- Axioms ---

    def axioms(self) -> list[Axiom]:
        """The axioms for all symbols used so far."""
        found = []
        for sort, order in self.orders.items():
            found.append(Axiom(f"{sort} are totally ordered", self._total_order(sort, order)))
        found += [Axiom(self._least_sentence(sort), self._least(sort)) for sort in self._numbers]
        for sort, largest in self._largest.items():
            x = z3.Const(f"{sort}.x!largest", self.sort(sort))
            none_above = z3.ForAll([x], bits.term(bits.negation(self.less(sort, largest, x))))
            found.append(Axiom(f"{sort} has a largest value", none_above))
        for sort, member in self._quorums.items():
            sentence = f"any two quorums of {sort} share a member"
            found.append(Axiom(sentence, self._intersection(sort, member)))
        return found

    def _total_order(self, sort: str, less: z3.FuncDeclRef) -> z3.BoolRef:
        kind = self.sort(sort)
        a, b, c = (z3.Const(f"{sort}.{name}!order", kind) for name in "abc")
        return z3.And(
            z3.ForAll([a], z3.Not(less(a, a))),
            z3.ForAll([a, b, c], z3.Implies(z3.And(less(a, b), less(b, c)), less(a, c))),
            z3.ForAll([a, b], z3.Or(less(a, b), a == b, less(b, a))),
        )

    def _least_sentence(self, sort: str) -> str:
        numbers = sorted(self._numbers[sort])
        shown = ", ".join(map(str, numbers))
        sure = numbers[-1] <= self._certain[sort]
        there = "" if sure else ", as far as there are so many"
        verb = "is" if len(numbers) == 1 else "are"
        return f"{shown} {verb} the least of {sort}, in this order{there}"

    def _least(self, sort: str) -> z3.BoolRef:
        """The numbers follow each other, and nothing comes before the first or between them.

        Where one is not there, nothing comes after those before it.
        """
        kind = self.sort(sort)
        x = z3.Const(f"{sort}.x!least", kind)
        numbers = sorted(self._numbers[sort].items())
        parts: list[Bit] = []
        for place, (value, number) in enumerate(numbers):
            below = [x == n for _, n in numbers[:place]]
            there = self.there(sort, value)
            rest = bits.both(there, bits.either(x == number, self.less(sort, number, x)))
            parts.append(z3.ForAll([x], bits.term(bits.some((*below, rest)))))
        for (lower, first), (value, second) in itertools.pairwise(numbers):
            there = self.there(sort, value)
            parts.append(bits.implies(there, self.less(sort, first, second)))
            parts.append(bits.implies(there, self.there(sort, lower)))
        return bits.term(bits.every(parts))

    def _intersection(self, sort: str, member: z3.FuncDeclRef) -> z3.BoolRef:
        quorums = self.quorums(sort)
        first = z3.Const("q!first", quorums)
        second = z3.Const("q!second", quorums)
        node = z3.Const("n!shared", self.sort(sort))
        shared = z3.Exists([node], z3.And(member(first, node), member(second, node)))
        return z3.ForAll([first, second], shared)


_enumerations = itertools.count()


def exists(variables: Sequence[z3.ExprRef], body: Bit) -> Bit:
    """Quantify a body existentially. Every sort is non-empty."""
    variables, body = _solved(list(variables), body)
    if isinstance(body, bool) or not variables:
        return body
    if z3.is_or(body):
        return bits.some(exists(variables, part) for part in body.children())
    inner, outer = _apart(variables, body)
    used = [v for v in variables if occurs(v, inner)]
    if not used:
        return bits.both(outer, inner)
    return bits.both(outer, z3.Exists(used, bits.term(inner)))


def forall(variables: Sequence[z3.ExprRef], body: Bit) -> Bit:
    """Quantify a body universally."""
    return bits.negation(exists(variables, bits.negation(body)))


def _solved(variables: list[z3.ExprRef], body: Bit) -> tuple[list[z3.ExprRef], Bit]:
    """Variables that a conjunct says what they are, replaced."""
    for part in bits.parts(body):
        if isinstance(part, bool) or not z3.is_eq(part):
            continue
        left, right = part.children()
        for one, other in ((left, right), (right, left)):
            if any(v.eq(one) for v in variables) and not occurs(one, other):
                rest = [v for v in variables if not v.eq(one)]
                return _solved(rest, simplified(z3.substitute(body, (one, other))))
    return variables, body


def simplified(body: z3.BoolRef) -> Bit:
    """A formula with certain equalities gone."""
    match operator_of(body):
        case z3.Z3_OP_TRUE:
            return True
        case z3.Z3_OP_FALSE:
            return False
        case z3.Z3_OP_AND:
            return bits.every(map(simplified, operands_of(body)))
        case z3.Z3_OP_OR:
            return bits.some(map(simplified, operands_of(body)))
        case z3.Z3_OP_NOT:
            return bits.negation(simplified(body.arg(0)))
        case z3.Z3_OP_EQ if body.arg(0).eq(body.arg(1)):
            return True
    return body


def _apart(variables: Sequence[z3.ExprRef], body: Bit) -> tuple[Bit, Bit]:
    """The conjuncts that have one of the variables, and the others."""
    inner: list[Bit] = []
    outer: list[Bit] = []
    for part in bits.parts(body):
        bound = any(occurs(v, part) for v in variables)
        (inner if bound else outer).append(part)
    return bits.every(inner), bits.every(outer)


def occurs(variable: z3.ExprRef, term: Bit) -> bool:
    """True if a variable occurs in a term."""
    return not isinstance(term, bool) and contains(term, variable)
