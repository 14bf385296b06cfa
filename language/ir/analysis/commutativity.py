"""Proves that the iterations (rounds) of a loop commute.

Each variable or local that a round changes is considered separately. Either every round has its own
entry in it, or no round reads it and all changes commute: adding to a set, summing, or storing the
same value.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable, Sequence
from dataclasses import dataclass, field, replace

from ...base.attributes import replaced
from ..dicts import has
from ..nodes import (
    Apply,
    Assign,
    Bind,
    Binder,
    Change,
    Choose,
    Comprehension,
    Const,
    Do,
    Expr,
    Fold,
    For,
    If,
    Index,
    Key,
    Local,
    Mutate,
    Op,
    Path,
    Require,
    SourceSpan,
    Stmt,
    Var,
)
from ..types import ANY_INT, INT, BagType, IntType, SeqType, SetType, is_mutable, is_string, strings
from ..walk import bare, conjuncts, locals_bound, locals_read, state_read, state_written
from .definedness import KnownFacts, binder_defined, defined, has_value, number

Keys = tuple[Expr, ...]

_GATHERED = {
    Op.ADD: "sum",
    Op.SUB: "sum",
    Op.UNION: "grow",
    Op.INTERSECTION: "narrow",
    Op.DIFFERENCE: "discard",
    Op.MIN: "min",
    Op.MAX: "max",
    Op.AND: "and",
    Op.OR: "or",
}
_CHANGED = {Change.ADD: "grow", Change.UNITE: "grow"}
_COMMUTING = {*_GATHERED.values(), "remove"}


@dataclass(frozen=True)
class LoopWrite:
    """A change of a place. `form` names what is done to it, `value` is with what.

    `steps` says which steps of the place are keys. `guards` are the conditions under which it
    happens. `below`: the variable has been found to have room for one more, up to this number.
    `steady`: no order makes it fail. `start`: the old value of a key that a dict lacks.
    """

    keys: Keys
    form: str
    value: Expr | None
    guards: tuple[Expr, ...]
    span: SourceSpan | None
    steps: tuple[bool, ...] = ()
    below: Expr | None = None
    steady: bool = True
    start: Expr | None = None


@dataclass
class IterationAccesses:
    """The accesses of a round to one variable or local."""

    reads: list[tuple[Keys, SourceSpan | None]] = field(default_factory=list)
    writes: list[LoopWrite] = field(default_factory=list)

    def by_field(self) -> list[IterationAccesses]:
        """Split the accesses into groups that are disjoint, because they name different fields."""
        keys = [*(keys for keys, _ in self.reads), *(write.keys for write in self.writes)]
        for column in () if any(w.below for w in self.writes) else zip(*keys, strict=False):
            names = [key.value for key in column if isinstance(key, Const) and is_string(key.type)]
            if len(names) == len(keys) and len(set(names)) > 1:
                groups = {name: IterationAccesses() for name in names}
                for name, read in zip(names, self.reads, strict=False):
                    groups[name].reads.append(read)
                for name, write in zip(names[len(self.reads) :], self.writes, strict=True):
                    groups[name].writes.append(write)
                return list(groups.values())
        return [self]


@dataclass(frozen=True)
class LoopOrderHazard:
    """An access to `name` that may make the order of rounds matter, with its position.

    `kept`: it gets the element of one round, in preference to those of others, or the elements in
    their order. `surely`: in every run of the loop.
    """

    name: str
    span: SourceSpan | None
    kept: bool = False
    surely: bool = False


class LoopOrderAnalysis:
    """The rounds of one loop. `carried`: locals that a round leaves to the next, or behind."""

    def __init__(self, loop: For, carried: frozenset[str], known: KnownFacts) -> None:
        self.loop = loop
        self.element = Local(loop.binder.type, loop.binder.name)
        self.carried = carried
        self.known = known
        self.inner = locals_bound(loop.body) | {loop.binder.name}
        self._changed = state_written(loop.body)
        self.touched: dict[str, IterationAccesses] = defaultdict(IterationAccesses)
        self._guards: tuple[Expr, ...] = ()
        self._cuts = False  # a round may end the whole step
        self._fails: list[SourceSpan | None] = []  # where one round may fail, and another not
        self._always = loop.binder.condition is None  # every round comes here, or fails before
        start = known.behind(loop.body)
        if loop.binder.condition is not None:
            unfiltered = start.within(replace(loop.binder, condition=None))
            self._read(loop.binder.condition, unfiltered)
            self._guards = (unfiltered.plain(loop.binder.condition),)
        self._block(loop.body, start.within(loop.binder))

    def trouble(self) -> LoopOrderHazard | None:
        """The obstacle to reordering the rounds, or None if they commute."""
        found = [
            self._named(name, touched)
            for name, whole in self.touched.items()
            for touched in whole.by_field()
            if touched.writes and not self._is_own(touched) and not self._commutes(touched)
        ]
        if found:
            # Where an element is kept, there is something to write instead.
            return max(found, key=lambda trouble: (trouble.surely, trouble.kept))
        if self._cuts and self._fails:
            return LoopOrderHazard("", self._fails[0])
        return None

    def may_fail(self) -> bool:
        """True if one round may trap where another does not."""
        return bool(self._fails)

    # --- The verdict ---

    def _is_own(self, touched: IterationAccesses) -> bool:
        """True if different rounds access disjoint entries."""
        limits = {write.below for write in touched.writes}
        if len(limits) > 1:
            return False
        keys = [*(keys for keys, _ in touched.reads), *(write.keys for write in touched.writes)]
        return any(
            is_key_of(first, self.element) and all(other == first for other in others)
            for first, *others in zip(*keys, strict=False)
        )

    def _commutes(self, touched: IterationAccesses) -> bool:
        writes = touched.writes
        if touched.reads or len({(write.below, write.start) for write in writes}) > 1:
            return False
        first = writes[0]
        if all(self._same(first, write) for write in writes):
            return True
        if any(write.form != first.form for write in writes) or first.form not in _COMMUTING:
            return False
        return all(write.steady for write in writes) and (
            first.form != "sum" or _is_monotonic([write.value for write in writes])
        )

    def _same(self, one: LoopWrite, other: LoopWrite) -> bool:
        """True if two changes are identical in every round, except perhaps for their keys."""
        alike = (one.form, one.value, one.steps) == (other.form, other.value, other.steps)
        return alike and (one.value is None or self._is_fixed(one.value))

    def _is_fixed(self, expr: Expr) -> bool:
        """True if a plain expression is loop-invariant."""
        changing = self.inner - locals_bound((expr,))
        return changing.isdisjoint(locals_read(expr)) and self._changed.isdisjoint(state_read(expr))

    def _named(self, name: str, touched: IterationAccesses) -> LoopOrderHazard:
        kept = [write for write in touched.writes if self._keeps_one(write)]
        if not kept:
            return LoopOrderHazard(name, touched.writes[0].span)
        whole = self.loop.binder.source
        everybody = isinstance(whole, Apply) and whole.op is Op.DOMAIN
        write = next((one for one in kept if self._happens(one, name)), None)
        if write is None or not everybody:
            return LoopOrderHazard(name, kept[0].span, kept=True)
        return LoopOrderHazard(name, write.span, kept=True, surely=True)

    def _keeps_one(self, write: LoopWrite) -> bool:
        """True if a change stores the element itself, other than in the element's own entry."""
        if self.element in write.keys:
            return False
        return write.form in ("store", "append") and _tells(write.value, self.element)

    def _happens(self, write: LoopWrite, name: str) -> bool:
        """True if a change happens regardless of the element."""
        return locals_read(write.guards).isdisjoint(self.inner - {name})

    # --- What a round does ---

    def _block(self, body: Sequence[Stmt], known: KnownFacts) -> KnownFacts:
        position = 0
        while position < len(body):
            stmt = body[position]
            following = body[position + 1] if position + 1 < len(body) else None
            if isinstance(stmt, Require) and isinstance(following, Mutate):
                below = self._guarded_size(stmt.condition, following, known)
                if below is not None:
                    self._cuts = True
                    known = self._mutate(following, known, below)
                    position += 2
                    continue
            known = self._statement(stmt, known)
            position += 1
        return known

    def _statement(self, stmt: Stmt, known: KnownFacts) -> KnownFacts:
        match stmt:
            case Assign(place, value):
                keys = self._place(place, known)
                self._store(f"self.{place.var}", keys, value, known, stmt.span, _steps(place))
                return known.changed(place.var)
            case Mutate():
                return self._mutate(stmt, known, None)
            case Bind(name, _, value):
                if name in self.carried:
                    self._store(name, (), value, known, stmt.span, ())
                    return known.without([name])
                self._read(value, known)
                return known.bound(name, value)
            case Require(condition):
                self._read(condition, known)
                self._cuts = True
                return known.after(condition, True)
            case If():
                return self._if(stmt, known)
            case For(binder, inner):
                return self._for(binder, inner, known)
            case Choose(binder):
                self._binder(binder, known)
                self._cuts = True
                if binder.name in self.carried:
                    chosen = Local(binder.type, binder.name)
                    self._note(binder.name, LoopWrite((), "store", chosen, self._guards, stmt.span))
                return known.without([binder.name])

    def _if(self, stmt: If, known: KnownFacts) -> KnownFacts:
        if self._extreme(stmt, known):
            return known.behind(stmt.then)
        self._read(stmt.condition, known)
        answer = known.decides(stmt.condition)
        if answer is not None:
            return self._block(stmt.then if answer else stmt.orelse, known)
        guards = (*self._guards, known.plain(stmt.condition))
        with replaced(self, "_guards", guards), replaced(self, "_always", False):
            for arm, truth in ((stmt.then, True), (stmt.orelse, False)):
                self._block(arm, known.after(stmt.condition, truth))
        return known.behind((*stmt.then, *stmt.orelse))

    def _extreme(self, stmt: If, known: KnownFacts) -> bool:
        """`if ... and value > best: best = value` keeps the largest: note that, if it is one."""
        keys: Keys = ()
        kept: Assign | Bind
        match stmt:
            case If(condition, (Assign(place, value) as kept,), ()) if _is_entry(place):
                name = f"self.{place.var}"
                keys = tuple(known.plain(key) for key in _keys(place))
            case If(condition, (Bind(name, _, value) as kept,), ()) if name in self.carried:
                pass
            case _:
                return False
        *others, last = conjuncts(condition)
        if not (isinstance(last, Apply) and last.op in (Op.LT, Op.LE)):
            return False
        left, right = last.args
        rises = self._is_old(left, name, keys, known)
        old, new = (left, right) if rises else (right, left)
        same = known.plain(new) == known.plain(value)
        if not (same and isinstance(old.type, IntType) and self._is_old(old, name, keys, known)):
            return False
        for part in (*others, value, *keys):
            self._read(part, known)
        steps = (True,) * len(keys)
        form = "max" if rises else "min"
        self._note(name, LoopWrite(keys, form, known.plain(value), self._guards, kept.span, steps))
        return True

    def _for(self, binder: Binder, body: tuple[Stmt, ...], known: KnownFacts) -> KnownFacts:
        self._binder(binder, known)
        known = known.behind(body)
        with replaced(self, "_always", False):
            self._block(body, known.within(binder))
        return known

    def _mutate(self, stmt: Mutate, known: KnownFacts, below: Expr | None) -> KnownFacts:
        keys = self._place(stmt.place, known)
        for arg in stmt.args:
            self._read(arg, known)
        form = _CHANGED.get(stmt.change, stmt.change.value)
        value = known.plain(stmt.args[0]) if stmt.args else None
        if not _fits(stmt, below, known):
            self._fails.append(stmt.span)
        steps = _steps(stmt.place)
        write = LoopWrite(keys, form, value, self._guards, stmt.span, steps, below)
        self._note(f"self.{stmt.place.var}", write)
        return known.changed(stmt.place.var)

    def _store(
        self,
        name: str,
        keys: Keys,
        value: Expr,
        known: KnownFacts,
        span: SourceSpan | None,
        steps: tuple[bool, ...],
    ) -> None:
        """A value is stored: a new one, or the old one with something more."""
        stored = value
        bounded = False
        while isinstance(stored, Apply) and stored.op is Op.COERCE:
            bounded = bounded or stored.type not in (ANY_INT, INT)
            stored = stored.args[0]
        if not self._is_sure(value, known):
            self._fails.append(span)
        entry = isinstance(stored, Apply) and stored.op is Op.WITH and all(steps)
        if entry and isinstance(stored, Apply) and self._is_old(stored.args[0], name, keys, known):
            _, key, inner = stored.args
            self._note_reads(key, known)
            self._store(name, (*keys, known.plain(key)), inner, known, span, (*steps, True))
            return
        stored, start = _defaulted(stored)
        more = self._gathered(stored, name, keys, known) if all(steps) else None
        if more is None or not isinstance(stored, Apply):
            self._note_reads(value, known)
            write = LoopWrite(keys, "store", known.plain(value), self._guards, span, steps)
        else:
            self._note_reads(more, known)
            # Of `old or more`, the rest is looked at only where the rounds before have not decided.
            steady = stored.op not in (Op.AND, Op.OR) or defined(more, known)
            step = _step(stored.op, known.plain(more), bounded)
            write = LoopWrite(keys, _GATHERED[stored.op], step, self._guards, span, steps)
            write = replace(write, steady=steady, start=start)
        self._note(name, write)

    def _gathered(self, value: Expr, name: str, keys: Keys, known: KnownFacts) -> Expr | None:
        """The operand that a value accumulates onto the place's old value, if it has that form."""
        if not (isinstance(value, Apply) and value.op in _GATHERED):
            return None
        first, *others = value.args
        if not self._is_old(first, name, keys, known):
            *others, last = value.args
            if value.op in (Op.SUB, Op.DIFFERENCE) or not self._is_old(last, name, keys, known):
                return None
        return replace(value, args=tuple(others)) if len(others) > 1 else others[0]

    def _is_old(self, expr: Expr, name: str, keys: Keys, known: KnownFacts) -> bool:
        """True if an expression is the old value of the place."""
        root, found = _entry(bare(expr))
        return _name(root) == name and tuple(map(known.plain, found)) == keys

    def _place(self, place: Path, known: KnownFacts) -> Keys:
        """The keys of a place, up to where it enters a sequence."""
        for step in place.steps:
            self._read(step.key if isinstance(step, Key) else step.index, known)
            if isinstance(step, Index) or step.partial:
                self._fails.append(place.span)
        depth = len(place.steps) if _is_entry(place) else _steps(place).index(False)
        return tuple(map(known.plain, _keys(place)[:depth]))

    # --- What a round reads ---

    def _read(self, expr: Expr, known: KnownFacts) -> None:
        if not self._is_sure(expr, known):
            self._fails.append(expr.span)
        self._note_reads(expr, known)

    def _is_sure(self, expr: Expr, known: KnownFacts) -> bool:
        """True if an expression cannot trap, or traps in all rounds alike."""
        if defined(expr, known):
            return True
        if not self._always or self._cuts:
            return False
        if self._is_fixed(known.plain(expr)):
            return True
        short = (Op.AND, Op.OR, Op.IF)
        return (
            isinstance(expr, Apply)
            and expr.op not in short
            and has_value(expr, known)
            and all(self._is_sure(arg, known) for arg in expr.args)
        )

    def _note_reads(self, expr: Expr, known: KnownFacts) -> None:
        match expr:
            case _ if isinstance(expr, Var | Local) or _is_step(expr):
                root, keys = _entry(expr)
                for key in keys:
                    self._note_reads(key, known)
                name = _name(root)
                if name is None:
                    self._note_reads(root, known)
                elif isinstance(root, Var) or name in self.carried:
                    plain = tuple(map(known.plain, keys))
                    self.touched[name].reads.append((plain, expr.span))
            case Apply(args=args):
                for arg in args:
                    self._note_reads(arg, known)
            case Comprehension(binders=binders, body=body, default=default):
                if default is not None:
                    self._note_reads(default, known)
                for binder in binders:
                    self._note_reads(binder.source, known)
                    known = known.without([binder.name])
                    if binder.condition is not None:
                        self._note_reads(binder.condition, known)
                self._note_reads(body, known)
            case Do(_, body, result):
                self._note_reads(result, self._pure(body, known))

    def _pure(self, body: Iterable[Stmt], known: KnownFacts) -> KnownFacts:
        for stmt in body:
            match stmt:
                case Bind(name, _, value):
                    self._note_reads(value, known)
                    known = known.bound(name, value)
                case If(condition, then, orelse):
                    self._note_reads(condition, known)
                    for arm in (then, orelse):
                        self._pure(arm, known)
                    known = known.behind((*then, *orelse))
                case For(binder, inner):
                    self._note_reads(binder.source, known)
                    known = known.behind(inner).without([binder.name])
                    if binder.condition is not None:
                        self._note_reads(binder.condition, known)
                    self._pure(inner, known)
        return known

    def _binder(self, binder: Binder, known: KnownFacts) -> None:
        if not binder_defined(binder, known):
            self._fails.append(binder.source.span)
        self._note_reads(binder.source, known)
        if binder.condition is not None:
            self._note_reads(binder.condition, known.without([binder.name]))

    def _note(self, name: str, write: LoopWrite) -> None:
        self.touched[name].writes.append(write)

    # --- Room for one more ---

    def _guarded_size(self, test: Expr, stmt: Mutate, known: KnownFacts) -> Expr | None:
        """The limit, where a guard asks for room for what is put in next.

        Then the order does not matter: either all that is put in has room, or some has not. What is
        in a set already needs no room, so the guard has to say that too.
        """
        if isinstance(stmt.place.type, SetType):
            match test:
                case Apply(op=Op.OR, args=(one, other)) if _asks_for(one, stmt, known):
                    test = other
                case Apply(op=Op.OR, args=(one, other)) if _asks_for(other, stmt, known):
                    test = one
                case _:
                    return None
        match stmt.change, test:
            case ((Change.ADD | Change.APPEND), Apply(op=Op.LT, args=(measure, limit))):
                most = known.plain(limit)
                if self._is_fixed(most) and _counts(measure, stmt.place, known):
                    return most
        return None


# --- Shapes ---------------------------------------------------------------------------------------


def _is_step(expr: Expr) -> bool:
    """True for an entry of a map, or a field that can be assigned. Such a field counts as a key."""
    if not isinstance(expr, Apply):
        return False
    return expr.op is Op.GET or (expr.op is Op.FIELD and is_mutable(expr.args[0].type))


def _entry(expr: Expr) -> tuple[Expr, Keys]:
    """The map that an expression reads an entry of, however deep, and the keys."""
    keys: list[Expr] = []
    while isinstance(expr, Apply) and _is_step(expr):
        key = expr.args[1] if expr.op is Op.GET else Const(strings([expr.name]), expr.name)
        keys.insert(0, key)
        expr = expr.args[0]
    return expr, tuple(keys)


def _defaulted(value: Expr) -> tuple[Expr, Expr | None]:
    """Split `d.get(k, 0) + more` into `d[k] + more` and the constant."""
    match value:
        case Apply(args=(Apply(op=Op.IF, args=(test, old, Const() as start)), more)):
            match old := bare(old):
                case Apply(op=Op.GET, args=(whole, key)) if test == has(whole, key):
                    return replace(value, args=(old, more)), start
    return value, None


def _name(expr: Expr) -> str | None:
    """The name as it is written: a local may be called like a variable."""
    if isinstance(expr, Var):
        return f"self.{expr.name}"
    return expr.name if isinstance(expr, Local) else None


def _steps(place: Path) -> tuple[bool, ...]:
    return tuple(isinstance(step, Key) for step in place.steps)


def _is_entry(place: Path) -> bool:
    return all(_steps(place))


def _keys(place: Path) -> list[Expr]:
    return [step.key for step in place.steps if isinstance(step, Key)]


def is_key_of(key: Expr, element: Expr) -> bool:
    """True if a key differs between elements: it is the element, or a tuple with all of it."""
    match key:
        case Apply(op=Op.COERCE | Op.RECORD, args=args):
            fields = getattr(element.type, "fields", ())
            if fields and all(Apply(k, Op.FIELD, (element,), name) in args for name, k in fields):
                return True
            return any(is_key_of(arg, element) for arg in args)
    return key == element


def _tells(value: Expr | None, element: Expr) -> bool:
    """True if a value identifies the element."""
    match value:
        case Apply(op=Op.COERCE | Op.RECORD | Op.SEQ | Op.SET, args=args):
            return any(_tells(arg, element) for arg in args)
    return value == element


def _step(op: Op, value: Expr, bounded: bool) -> Expr:
    """By how much a sum changes, as an int whose type shows the sign; other values as they are.

    Without a bound the sign does not matter, and is given up.
    """
    if op not in (Op.ADD, Op.SUB) or not isinstance(value.type, IntType):
        return value
    if not bounded:
        return Const(IntType(0, 0), 0)
    if op is Op.ADD:
        return value
    return Apply(IntType(-value.type.high, -value.type.low), Op.NEG, (value,))


def _is_monotonic(steps: Iterable[Expr | None]) -> bool:
    """True if a sum is monotonic, so that its final value shows any overflow."""
    kinds = [step.type for step in steps if step is not None]
    ints = [kind for kind in kinds if isinstance(kind, IntType)]
    return all(kind.low >= 0 for kind in ints) or all(kind.high <= 0 for kind in ints)


def _asks_for(test: Expr, stmt: Mutate, known: KnownFacts) -> bool:
    """True if a test checks membership of the element that is about to be added."""
    match test:
        case Apply(op=Op.CONTAINS, args=(place, element)):
            same = known.plain(element) == known.plain(stmt.args[0])
            return same and _is_at(place, stmt.place, known)
    return False


def _is_at(expr: Expr, place: Path, known: KnownFacts) -> bool:
    root, keys = _entry(expr)
    if not (isinstance(root, Var) and root.name == place.var and _is_entry(place)):
        return False
    return list(map(known.plain, keys)) == list(map(known.plain, _keys(place)))


def _counts(measure: Expr, place: Path, known: KnownFacts) -> bool:
    """True if a number grows by one for each element added to a place."""
    match known.plain(measure):
        case Apply(op=Op.SIZE, args=(inner,)):
            return not place.steps and _is_at(inner, place, known)
        case Comprehension(fold=Fold.SUM, binders=binders, body=Apply(op=Op.SIZE, args=(inner,))):
            root, keys = _entry(inner)
            whole = all(
                isinstance(b.source, Apply) and b.source.op is Op.DOMAIN and b.condition is None
                for b in binders
            )
            names = tuple(Local(binder.type, binder.name) for binder in binders)
            every = isinstance(root, Var) and root.name == place.var and keys == names
            return whole and every and len(place.steps) == len(keys) and _is_entry(place)
    return False


def _fits(stmt: Mutate, below: Expr | None, known: KnownFacts) -> bool:
    """True if an in-place change cannot trap."""
    kind = stmt.place.type
    limit = kind.capacity if isinstance(kind, SetType | SeqType | BagType) else None
    match stmt.change:
        case Change.DISCARD | Change.CLEAR:
            return True
        case Change.ADD | Change.APPEND if not isinstance(kind, BagType):
            return limit is None or (below is not None and known.at_most(below, number(limit)))
        case Change.UNITE:
            return limit is None
    return False
