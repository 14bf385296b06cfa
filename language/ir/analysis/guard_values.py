"""Finds the values of a parameter whose type has no bounds, in the guards of its action.

Such a type cannot be enumerated, so the supply has to contain every value for which the action is
enabled or traps. The guards stay in the action: values beyond those do no harm.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, replace

from .. import dicts
from ..capacity import is_open
from ..nodes import (
    Action,
    Apply,
    Bind,
    Binder,
    Comprehension,
    Const,
    Do,
    Expr,
    Fold,
    Local,
    Op,
    Parameter,
    Require,
    Stmt,
)
from ..signatures import comparable, element_type, hull
from ..types import (
    BOOL,
    INT,
    IntType,
    OptionType,
    RecordType,
    SetType,
    UnionType,
    cardinality,
    is_subtype,
)
from ..walk import conjuncts, locals_read, substituted
from .definedness import KnownFacts, defined, number

_FEW = 64
"""Values of a later parameter, at most, that a supply may depend on."""

Step = Expr | Bind
"""A condition that must hold, or a local that is set."""


@dataclass(frozen=True)
class ParameterCandidates:
    """The candidates for a parameter. If `values` traps, the action does so for `probe`.

    Without a probe, or if that traps too, the action traps for any value.
    """

    values: Expr
    probe: Expr | None = None


def candidates_of(action: Action, depth: int) -> ParameterCandidates | None:
    """The supply of a parameter, in terms of the state and earlier parameters; None if none."""
    parameter, *later = action.parameters[depth:]
    found = _GuardScanner(parameter, later).through(action)
    few = [one for one in later if not is_open(one.type) and cardinality(one.type) <= _FEW]
    if found is not None or not few:
        return found
    found = _GuardScanner(parameter, [one for one in later if one not in few]).through(action)
    if found is None or not defined(found.values, KnownFacts()):
        return None
    return ParameterCandidates(_for_any(found.values, few))


def drawing_keys(action: Action, parameters: Iterable[Parameter]) -> Action:
    """Turn `k in d` and `d.get(k) == v` on some parameters into tests on the keys.

    The dicts of the action must not be encoded yet.
    """
    names = {one.name for one in parameters}

    def drawing(test: Expr) -> Expr:
        match test:
            case Apply(op=Op.AND):
                return replace(test, args=tuple(map(drawing, test.args)))
            case Apply(
                op=Op.NOT, args=(Apply(op=Op.IS_NONE, args=(Apply(name=dicts.SLOT) as get,)),)
            ):
                if get.op is Op.GET and names & locals_read(key := get.args[1]):
                    keys = dicts.keys(get.args[0])
                    if comparable(element_type(keys.type), key.type):
                        return Apply(BOOL, Op.CONTAINS, (keys, key), span=test.span)
            case Apply(op=Op.EQ, args=(Apply(op=Op.IF, args=(has, _, Const(value=None))), other)):
                if _is_present(other) and (drawn := drawing(has)) is not has:
                    return Apply(BOOL, Op.AND, (drawn, test), span=test.span)
        return test

    def guard(one: Stmt) -> Stmt:
        return replace(one, condition=drawing(one.condition)) if isinstance(one, Require) else one

    return replace(action, body=tuple(map(guard, action.body))) if names else action


def _is_present(value: Expr) -> bool:
    """True for an optional value that is never None, and never fails."""
    match value:
        case Apply(op=Op.COERCE, args=(inner,)) if not isinstance(inner.type, OptionType):
            return defined(value, KnownFacts())
    return isinstance(value, Const) and value.value is not None


def _for_any(values: Expr, others: Sequence[Parameter]) -> Expr:
    """A supply that covers all values of other parameters."""
    binders = tuple(
        Binder(one.name, one.type, Apply(SetType(one.type), Op.DOMAIN))
        for one in others
        if one.name in locals_read(values)
    )
    if isinstance(values, Apply) and values.op is Op.RANGE:
        folds = zip((Fold.MIN, Fold.MAX), values.args, strict=True)
        return _range(*(Comprehension(end.type, fold, binders, end) for fold, end in folds))
    element = Local(element_type(values.type), "_supplied")
    binders += (Binder(element.name, element.type, values),)
    return Comprehension(SetType(element.type), Fold.SET, binders, element)


def _of_variants(values: Expr, wanted: UnionType) -> Expr:
    """The elements of a collection that belong to a smaller union."""
    element = Local(element_type(values.type), "_variant")
    tests = tuple(Apply(BOOL, Op.IS, (element,), variant.name) for variant in wanted.variants)
    records = (Apply(variant, Op.NARROW, (element,)) for variant in wanted.variants)
    *others, converted = (Apply(wanted, Op.COERCE, (record,)) for record in records)
    for test, other in zip(tests[:-1], others, strict=True):
        converted = Apply(wanted, Op.IF, (test, other, converted))
    binder = Binder(element.name, element.type, values, Apply(BOOL, Op.OR, tests))
    return Comprehension(SetType(wanted), Fold.SET, (binder,), converted)


class _GuardScanner:
    """Reads the guards in order. `before` has those that can run before the parameter is bound."""

    def __init__(self, parameter: Parameter, later: Sequence[Parameter]) -> None:
        self.parameter = parameter
        self.unbound = {parameter.name, *(one.name for one in later)}
        self.before: list[Step] = []
        self.ends: dict[bool, Expr] = {}  # the first value, and under True the last
        self.probe: Expr | None = None
        self.skipped = 0  # other guards: after one of them, a trap may be out of reach
        self.known = KnownFacts()  # from `before` alone

    def through(self, action: Action) -> ParameterCandidates | None:
        passed = KnownFacts()
        for step in _steps(action):
            value = step.value if isinstance(step, Bind) else step
            if self._is_free(value) and self._is_exact(value):
                self.before.append(step)
                self.known = _after(self.known, step)
            elif not isinstance(step, Bind) and (values := self._listed(step)) is not None:
                return ParameterCandidates(self._guarded_set(values), self.probe)
            elif not isinstance(step, Bind) and self._note_end(step):
                if len(self.ends) == 2:
                    return ParameterCandidates(self._guarded_range(), self.probe)
            elif defined(value, passed):
                self.skipped += 1
                self.unbound |= {step.name} if isinstance(step, Bind) else set()
            else:
                return None
            passed = _after(passed, step)
        return None

    def _is_free(self, value: Expr) -> bool:
        return self.unbound.isdisjoint(locals_read(value))

    def _is_exact(self, value: Expr) -> bool:
        """True if a value traps here only where the action does."""
        return not self.skipped or defined(value, self.known)

    def _is_it(self, value: Expr) -> bool:
        return _bare(value) == Local(self.parameter.type, self.parameter.name)

    def _listed(self, condition: Expr) -> Expr | None:
        values = self._members(condition)
        if values is None or not (self._is_free(values) and self._is_exact(values)):
            return None
        match self.parameter.type, element_type(values.type):
            case IntType(), IntType():
                return values
            case RecordType() as record, UnionType(variants) if record in variants:
                return values
            case wanted, element if wanted == element:
                return values
            case wanted, element if is_subtype(element, wanted):
                one = Local(element, "_narrow")
                binders = (Binder(one.name, element, values),)
                wide = Apply(wanted, Op.COERCE, (one,))
                return Comprehension(SetType(wanted), Fold.SET, binders, wide)
            case UnionType() as wanted, UnionType() as element if is_subtype(wanted, element):
                return _of_variants(values, wanted)
        return None

    def _members(self, condition: Expr) -> Expr | None:
        """A collection with each value of the parameter for which a condition is true."""
        match condition:
            case Apply(op=Op.CONTAINS, args=(source, wanted)) if self._is_it(wanted):
                return source
            case Apply(op=Op.CONTAINS, args=(source, wanted)):
                return self._fields(source, _bare(wanted))
            case Apply(op=Op.EQ) if (value := self._equal(condition)) is not None:
                return self._present(Apply(SetType(value.type, 1), Op.SET, (value,)))
            case Apply(op=Op.OR, args=tests) if defined(condition, self.known):
                items = [self._equal(test) for test in tests]
                kind = self.parameter.type
                if all(one is not None and is_subtype(one.type, kind) for one in items):
                    args = tuple(Apply(kind, Op.COERCE, (one,)) for one in items if one)
                    return Apply(SetType(kind, len(args)), Op.SET, args)
            case Do(body=(Bind(name, _, wanted),), result=test) if self._is_it(wanted):
                return self._members(substituted(test, name, wanted))
            case Comprehension(fold=Fold.ANY, body=test) if defined(condition, self.known):
                if (value := self._equal(next(iter(conjuncts(test))))) is not None:
                    return replace(condition, type=SetType(value.type), fold=Fold.SET, body=value)
        return None

    def _fields(self, source: Expr, wanted: Expr) -> Expr | None:
        """The values of a field in a collection, for `Vote(n, term) in self.network`."""
        match wanted:
            case Apply(RecordType(name, fields), Op.RECORD, args) if defined(wanted, self.known):
                at = next((at for at, one in enumerate(args) if self._is_it(one)), None)
            case _:
                return None
        binder = Binder("_record", element_type(source.type), source)
        record: Expr = Local(binder.type, binder.name)
        if isinstance(binder.type, UnionType):
            binder = replace(binder, condition=Apply(BOOL, Op.IS, (record,), name))
            record = Apply(wanted.type, Op.NARROW, (record,))
        if at is None or not isinstance(record.type, RecordType):
            return None
        field = Apply(record.type.fields[at][1], Op.FIELD, (record,), fields[at][0])
        return Comprehension(SetType(field.type), Fold.SET, (binder,), field)

    def _present(self, values: Expr) -> Expr:
        """Leave out None, unless the parameter can be it."""
        kind = element_type(values.type)
        if not isinstance(kind, OptionType) or isinstance(self.parameter.type, OptionType):
            return values
        one = Local(kind, "_optional")
        there = Apply(BOOL, Op.NOT, (Apply(BOOL, Op.IS_NONE, (one,)),))
        binders = (Binder(one.name, kind, values, there),)
        inner = Apply(kind.inner, Op.NARROW, (one,))
        return Comprehension(SetType(kind.inner), Fold.SET, binders, inner)

    def _equal(self, condition: Expr) -> Expr | None:
        match condition:
            case Apply(op=Op.EQ, args=(left, right)):
                return right if self._is_it(left) else left if self._is_it(right) else None
        return None

    def _note_end(self, condition: Expr) -> bool:
        """Note a lower or an upper bound, if the condition is the first of its kind."""
        match condition:
            case Apply(op=Op.LT | Op.LE, args=(left, right)) if self.parameter.type == INT:
                upper = self._is_it(left)
                end = _bare(right if upper else left)
                usable = self._is_free(end) and self._is_exact(end) and upper not in self.ends
                if usable and (upper or self._is_it(right)):
                    strict = condition.op is Op.LT
                    end = _moved(end, -1 if upper else 1) if strict else end
                    if not self.ends:
                        self.probe = self._guarded(end, number(0))
                    self.ends[upper] = end
                    if len(self.ends) == 1 and not defined(end, self.known):
                        self.before.append(Bind("_end", end.type, end))  # traps at its turn
                    return True
        return False

    def _guarded_range(self) -> Expr:
        first = self.ends[False]
        last = _moved(self.ends[True], 1)
        return _range(*(self._guarded(end, number(0)) for end in (first, last)))

    def _guarded_set(self, values: Expr) -> Expr:
        if not isinstance(values.type, SetType):
            one = Local(element_type(values.type), "_element")
            binders = (Binder(one.name, one.type, values),)
            values = Comprehension(SetType(one.type), Fold.SET, binders, one)
        return self._guarded(values, Apply(values.type, Op.SET))

    def _guarded(self, value: Expr, other: Expr) -> Expr:
        """A value after the steps before it."""
        for step in reversed(self.before):
            if isinstance(step, Bind):
                value = Do(value.type, (step,), value)
                continue
            kind = value.type
            if isinstance(kind, IntType) and isinstance(other.type, IntType):
                kind = hull(kind, other.type)
            value = Apply(kind, Op.IF, (step, value, other))
        return value


def _steps(action: Action) -> Iterator[Step]:
    """The steps before an action does anything, up to a local that is set twice."""
    names: set[str] = set()
    for statement in action.body:
        if isinstance(statement, Bind) and statement.name not in names:
            names.add(statement.name)
            yield statement
        elif isinstance(statement, Require) and not statement.beyond:
            yield from conjuncts(statement.condition)
        else:
            return


def _after(known: KnownFacts, step: Step) -> KnownFacts:
    return known.bound(step.name, step.value) if isinstance(step, Bind) else known.after(step, True)


def _bare(value: Expr) -> Expr:
    """A value without the conversions that cannot fail."""
    match value:
        case Const(IntType(), int(known)):
            return number(known)
        case Apply(kind, Op.COERCE, (inner,)) if is_subtype(inner.type, kind):
            return _bare(inner)
    return value


def _moved(end: Expr, by: int) -> Expr:
    """The next number up or down."""
    match end:
        case Const(value=int(value)):
            return number(value + by)
        case Apply(op=Op.ADD, args=(inner, Const(value=value))) if value == -by:
            return inner
    assert isinstance(end.type, IntType)
    kind = IntType(end.type.low + by, end.type.high + by)
    return Apply(kind, Op.ADD, (end, number(by)))


def _range(first: Expr, last: Expr) -> Expr:
    return Apply(SetType(INT), Op.RANGE, (first, last))
