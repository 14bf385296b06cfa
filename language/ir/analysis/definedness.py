"""Definedness analysis: proves that an expression cannot trap in its context.

Conservative: False only says that it is not shown. Knowledge comes from conditions that have been
passed, from what a binder runs over, and from the values of locals. Of integers it is kept as
inequalities, `smaller + gap <= larger`: enough for positions in sequences.
"""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass, field, replace
from itertools import islice

from .. import dicts
from ..nodes import (
    Apply,
    Assign,
    Bind,
    Binder,
    Choose,
    Comprehension,
    Const,
    Do,
    Expr,
    Fold,
    For,
    If,
    Key,
    Local,
    Op,
    Require,
    Stmt,
    Var,
)
from ..signatures import max_size
from ..types import ANY_INT, IntType, OptionType, RecordType, SeqType, Type, UnionType, is_subtype
from ..walk import locals_bound, parts_of, state_written

Reads = frozenset[str]
"""The names that an expression reads. State variables have the prefix `self.`."""

FITS = "a computed list"
"""The label of a COERCE of a list that has room by construction."""

_STEPS = 5  # inequalities that a proof may put together
_LARGE = 400  # nodes of a local's value that is still looked into


@dataclass(frozen=True)
class KnownFacts:
    """The facts that hold at a program point.

    `kinds`: unions with the name of a record, and whether they are that one; options with '' that
    are not None. `order`: smaller, gap, larger. `values`: those of locals, in terms of what is no
    local with a value. All have last what they read.
    """

    kinds: tuple[tuple[Expr, str, bool, Reads], ...] = ()
    order: tuple[tuple[Expr, int, Expr, Reads], ...] = ()
    values: dict[str, tuple[Expr, Reads]] = field(default_factory=dict)

    def after(self, test: Expr, truth: bool) -> KnownFacts:
        """Add the facts that follow from the outcome of a test."""
        match test:
            case Apply(op=Op.NOT, args=(inner,)):
                return self.after(inner, not truth)
            case Apply(op=Op.AND | Op.OR as op, args=args) if (op is Op.AND) == truth:
                known = self
                for arg in args:
                    known = known.after(arg, truth)
                return known
            case Apply(op=Op.IS, args=(union,), name=name):
                return self._is(union, name, truth)
            case Apply(op=Op.IS_NONE, args=(option,)) if not truth:
                return self._is(option, "", True)
            case Apply(op=Op.LT | Op.LE | Op.EQ as op, args=(left, right)):
                if isinstance(left.type, IntType):
                    return self._ordered(_ordered(op, self.plain(left), self.plain(right), truth))
        return self

    def _is(self, value: Expr, name: str, truth: bool) -> KnownFacts:
        plain = self.plain(value)
        return replace(self, kinds=(*self.kinds, (plain, name, truth, reads(plain))))

    def _ordered(self, more: Iterable[tuple[Expr, int, Expr]]) -> KnownFacts:
        facts = ((a, gap, b, reads(a) | reads(b)) for a, gap, b in more)
        return replace(self, order=(*self.order, *facts))

    def is_of(self, value: Expr, name: str, truth: bool) -> bool:
        """True if it is known that a plain value is (`truth`) or is not the named record."""
        return any((value, name, truth) == fact[:3] for fact in self.kinds)

    def decides(self, test: Expr) -> bool | None:
        """The answer of a test that asks for the kind of a plain value; None for other tests."""
        match test:
            case Apply(op=Op.NOT, args=(inner,)):
                answer = self.decides(inner)
                return None if answer is None else not answer
            case Apply(op=Op.IS, args=(union,), name=name):
                match self.plain(union):
                    case Apply(op=Op.COERCE, args=(Apply(type=RecordType(own)),)):
                        return own == name
        return None

    def within(self, binder: Binder) -> KnownFacts:
        """Add the facts about a binder's name, including its condition."""
        known = self.without([binder.name])
        name = Local(binder.type, binder.name)
        match binder.source:
            case Apply(op=Op.RANGE, args=(first, last)):
                more = ((self.plain(first), 0, name), (name, 1, self.plain(last)))
                known = known._ordered(more)
            case source if whole := dicts.owner_of(source):
                known = known._is(dicts.slot(whole, name), "", True)
        return known if binder.condition is None else known.after(binder.condition, True)

    def bound(self, name: str, value: Expr) -> KnownFacts:
        """Record the value of a local."""
        plain = self.plain(value)
        known = self.without([name])
        read = reads(plain)
        if name in read or sum(1 for _ in islice(parts_of(plain), _LARGE)) == _LARGE:
            return known
        return replace(known, values={**known.values, name: (plain, read)})

    def without(self, names: Iterable[str]) -> KnownFacts:
        """Drop the facts that mention these locals."""
        gone = frozenset(names)
        return KnownFacts(
            tuple(fact for fact in self.kinds if gone.isdisjoint(fact[-1])),
            tuple(fact for fact in self.order if gone.isdisjoint(fact[-1])),
            {
                name: value
                for name, value in self.values.items()
                if name not in gone and gone.isdisjoint(value[-1])
            },
        )

    def changed(self, variable: str) -> KnownFacts:
        """Drop the facts that mention a state variable."""
        return self.without([f"self.{variable}"])

    def behind(self, body: tuple[Stmt, ...]) -> KnownFacts:
        """Keep the facts that survive any number of runs of some statements."""
        written = (f"self.{name}" for name in state_written(body))
        return self.without([*locals_bound(body), *written])

    def plain(self, expr: Expr) -> Expr:
        """An expression without names for values, and without the widening of ints."""
        match expr:
            case Local(_, name):
                return self.values[name][0] if name in self.values else expr
            case Apply(IntType(), Op.COERCE, (inner,)):
                return self.plain(inner)
            case Apply(RecordType("tuple", fields), Op.RECORD, (_, *_) as args):
                parts = tuple(map(self.plain, args))
                # A tuple may be rebuilt from its items.
                whole = parts[0].args[:1] if isinstance(parts[0], Apply) else ()
                same = parts == tuple(Apply(kind, Op.FIELD, whole, name) for name, kind in fields)
                same = same and whole[0].type == expr.type
                return whole[0] if same else replace(expr, args=parts)
            case Apply(kind, op, args, name):
                return Apply(kind, op, tuple(map(self.plain, args)), name, "", expr.span)
        return expr

    def at_most(self, smaller: Expr, larger: Expr, gap: int = 0, steps: int = _STEPS) -> bool:
        """Try to prove `smaller + gap <= larger` for plain ints."""
        one, more = _offset(smaller)
        two, less = _offset(larger)
        assert isinstance(one.type, IntType)
        assert isinstance(two.type, IntType)
        gap += more - less
        if one.type.high + gap <= two.type.low:
            return True
        if one == two:
            return gap <= 0
        if steps == 0:
            return False
        match one, two:
            case _, Apply(op=Op.MIN, args=args):
                return all(self.at_most(one, arg, gap, steps) for arg in args)
            case Apply(op=Op.MAX, args=args), _:
                return all(self.at_most(arg, two, gap, steps) for arg in args)
            case Apply(op=Op.MIN, args=args), _:
                if any(self.at_most(arg, two, gap, steps) for arg in args):
                    return True
        for least, between, most, _ in self.order:
            start, offset = _offset(least)
            # one = least - offset, and least <= most - between
            if start == one and self.at_most(most, two, gap - offset - between, steps - 1):
                return True
        return False


def defined(expr: Expr, known: KnownFacts) -> bool:
    """True if an expression provably cannot trap."""
    match expr:
        case Const() | Local() | Var():
            return True
        case Apply(op=Op.AND | Op.OR as op, args=args):
            for arg in args:
                if not defined(arg, known):
                    return False
                known = known.after(arg, op is Op.AND)
            return True
        case Apply(op=Op.IF, args=(test, then, orelse)):
            return (
                defined(test, known)
                and defined(then, known.after(test, True))
                and defined(orelse, known.after(test, False))
            )
        case Apply(args=args):
            return all(defined(arg, known) for arg in args) and has_value(expr, known)
        case Comprehension(binders=binders):
            if expr.fold in (Fold.MIN, Fold.MAX) and expr.default is None:
                return False
            if expr.default is not None and not defined(expr.default, known):
                return False
            for binder in binders:
                if not binder_defined(binder, known):
                    return False
                known = known.within(binder)
            return defined(expr.body, known)
        case Do(_, body, result):
            after = _run(body, known)
            return after is not None and defined(result, after)


def binder_defined(binder: Binder, known: KnownFacts) -> bool:
    """True if neither the source nor the condition of a binder can trap."""
    if not defined(binder.source, known):
        return False
    inner = known.within(replace(binder, condition=None))
    return binder.condition is None or defined(binder.condition, inner)


def completes(body: Iterable[Stmt]) -> bool:
    """True if the statements of a step provably cannot trap."""
    return _run(body, KnownFacts()) is not None


def _run(body: Iterable[Stmt], known: KnownFacts) -> KnownFacts | None:
    """The facts after statements, or None if one may trap."""
    for stmt in body:
        match stmt:
            case Bind(name, _, value):
                if not defined(value, known):
                    return None
                known = known.bound(name, value)
            case If(condition, then, orelse):
                arms = ((then, True), (orelse, False))
                if not defined(condition, known) or any(
                    _run(arm, known.after(condition, truth)) is None for arm, truth in arms
                ):
                    return None
                known = known.behind((*then, *orelse))
            case For(binder, inner):
                known = known.behind(inner)
                if not binder_defined(binder, known) or _run(inner, known.within(binder)) is None:
                    return None
            case Require(condition) if defined(condition, known):
                known = known.after(condition, True)
            case Choose(binder) if binder_defined(binder, known):
                known = known.within(binder)
            case Assign(place, value) if defined(value, known) and all(
                isinstance(step, Key) and not step.partial and defined(step.key, known)
                for step in place.steps
            ):
                known = known.changed(place.var)
            case _:
                return None
    return known


def has_value(expr: Apply, known: KnownFacts) -> bool:
    """True if the operator itself cannot trap, given defined operands."""
    match expr.op:
        case Op.NARROW:
            return _is_narrow(known.plain(expr.args[0]), expr.type, known)
        case Op.FLOORDIV | Op.MOD:
            kind = expr.args[1].type
            return isinstance(kind, IntType) and not kind.low <= 0 <= kind.high
        case Op.COERCE if expr.label == FITS:
            return True
        case Op.COERCE:
            return fitting(known.plain(expr.args[0]), expr.args[0].type, expr.type, known)
        case Op.CHECK:
            return False
        case Op.GET if dicts.is_item(expr):
            return known.is_of(known.plain(dicts.slot(*expr.args)), "", True)
        case Op.AT:
            return _is_there(known.plain(expr.args[0]), known.plain(expr.args[1]), known)
    return True


def _is_narrow(value: Expr, wanted: Type, known: KnownFacts) -> bool:
    """True if an option is known not to be None, or a union to be the wanted record."""
    if isinstance(value, Apply) and value.op is Op.COERCE and value.args[0].type == wanted:
        return True
    if not isinstance(value.type, UnionType):
        return known.is_of(value, "", True)
    others = [kind.name for kind in value.type.variants if kind != wanted]
    assert isinstance(wanted, RecordType)
    by_elimination = all(known.is_of(value, name, False) for name in others)
    return known.is_of(value, wanted.name, True) or by_elimination


def _is_there(sequence: Expr, index: Expr, known: KnownFacts) -> bool:
    kind = sequence.type
    assert isinstance(kind, SeqType)
    size = Apply(ANY_INT, Op.SIZE, (sequence,))
    if known.at_most(number(0), index):
        return known.at_most(index, size, 1)
    return isinstance(index, Const) and known.at_most(number(-int(index.value or 0)), size)


def fitting(value: Expr, given: Type, wanted: Type, known: KnownFacts) -> bool:
    """True if a plain value provably belongs to the wanted type."""
    match value:
        case Apply(op=Op.IF, args=(test, then, orelse)):
            arms = ((then, True), (orelse, False))
            return all(fitting(a, a.type, wanted, known.after(test, truth)) for a, truth in arms)
        case Do(_, body, result):
            after = _run(body, known)
            return after is not None and fitting(after.plain(result), result.type, wanted, after)
    match given, wanted:
        case IntType(), IntType(low, high):
            if wanted == ANY_INT:
                return True
            return known.at_most(number(low), value) and known.at_most(value, number(high))
        case (OptionType(inner), OptionType(other)):
            return is_subtype(inner, other)
        case _, OptionType(inner):
            return fitting(value, given, inner, known)
    return is_subtype(given, wanted)


def _ordered(op: Op, left: Expr, right: Expr, truth: bool) -> list[tuple[Expr, int, Expr]]:
    """The inequalities that follow from an integer comparison."""
    match op, truth:
        case Op.EQ, True:
            return [(left, 0, right), (right, 0, left)]
        case Op.EQ, False:
            # Another number than the least of its type is above that.
            pairs = ((left, right), (right, left))
            return [(other, 1, one) for one, other in pairs if _is_least(other, one.type)]
        case _, True:
            return [(left, int(op is Op.LT), right)]
    return [(right, int(op is Op.LE), left)]


def _is_least(value: Expr, kind: Type) -> bool:
    return isinstance(kind, IntType) and isinstance(value, Const) and value.value == kind.low


def _offset(expr: Expr) -> tuple[Expr, int]:
    """An int as another one and a constant."""
    match expr:
        case Const(IntType(), int(value)):
            return number(0), value
        case Apply(op=Op.ADD | Op.SUB as op, args=(inner, Const(_, int(value)))):
            start, offset = _offset(inner)
            return start, offset + (value if op is Op.ADD else -value)
        case Apply(op=Op.ADD, args=(Const(_, int(value)), inner)):
            start, offset = _offset(inner)
            return start, offset + value
        case Apply(op=Op.SIZE, args=(inner,)):
            return Apply(IntType(0, max_size(inner.type)), Op.SIZE, (inner,)), 0
    return expr, 0


def number(value: int) -> Const:
    """An int literal."""
    return Const(IntType(value, value), value)


def reads(expr: Expr) -> Reads:
    """The locals and state variables that an expression reads."""
    return frozenset(
        part.name if isinstance(part, Local) else f"self.{part.name}"
        for part in parts_of(expr)
        if isinstance(part, Local | Var)
    )
