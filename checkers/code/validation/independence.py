"""Events whose order does not matter: they touch different parts of the state.

Orders that differ only in independent events are equivalent, so one of them is enough. An enabled
event may go first if it is independent of every concurrent event. This makes it feasible to cover
all orders that clocks or times allow, even in long logs.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Iterable, Iterator, Mapping
from dataclasses import dataclass
from enum import Enum
from functools import cache

from quorate.language.ir import nodes
from quorate.language.ir.types import RecordType
from quorate.language.ir.walk import children, find, parts_of, state_read, state_written
from quorate.language.values.tuples import field_value
from quorate.language.values.universe import Universe

from .log import CandidateAction, LogEvent, LoggedValue
from .order import Cut, PerNodeEvents
from .patterns import ExactPattern, FieldsPattern, Pattern

_PUTS = (nodes.Change.ADD, nodes.Change.UNITE)


class _AccessKind(Enum):
    """The kind of a step's access to a part of the state.

    The last four are about sets that never keep anything from happening by having more elements
    (`unlogged.rooms`). DRAWS: which elements are there decides which steps an event may be.
    """

    READS = "reads"
    WRITES = "writes"
    HAS = "has"
    DRAWS = "draws"
    PUTS = "puts"
    TAKES = "takes"


_FREE = {
    _AccessKind.READS: {_AccessKind.READS},
    _AccessKind.HAS: {_AccessKind.HAS, _AccessKind.DRAWS, _AccessKind.PUTS, _AccessKind.TAKES},
    _AccessKind.DRAWS: {_AccessKind.HAS, _AccessKind.DRAWS, _AccessKind.TAKES},
    _AccessKind.PUTS: {_AccessKind.HAS, _AccessKind.DRAWS, _AccessKind.PUTS},
    _AccessKind.TAKES: {_AccessKind.PUTS},
}
"""Uses of the same thing: by an event that is possible, and by one that it may come before as well
as after. What is put there later stays, and what is there already need not wait for more."""


@dataclass(frozen=True)
class _VariableAccess:
    """A use of a variable: at some keys, or of one element, as far as they are known."""

    variable: str
    use: _AccessKind
    where: tuple[Pattern | None, ...] = ()

    def allows(self, other: _VariableAccess) -> bool:
        """True if an event with this use may be moved before another use of the same variable."""
        return other.use in _FREE.get(self.use, ()) or any(map(_differ, self.where, other.where))


Touches = frozenset[_VariableAccess]
_Found = tuple[str, _AccessKind, tuple[nodes.Expr, ...]]
"""A use of a variable, before anything is known of the expressions that say where."""


class EventIndependence:
    """Finds events that can go first without loss of generality."""

    def __init__(
        self,
        runs: PerNodeEvents,
        actions: Mapping[str, nodes.Action],
        universe: Universe,
        growing: Collection[str],
        unlogged: Iterable[CandidateAction],
        claims: Collection[nodes.Property],
    ) -> None:
        self._runs = runs
        self._growing = growing
        self._uses = cache(lambda name: _ActionFootprint(actions[name], universe, growing, claims))
        changes = find(tuple(actions.values()), nodes.Mutate)
        self._kept = set(growing) - {one.place.var for one in changes if one.change not in _PUTS}
        self._unlogged = frozenset(t for one in unlogged for t in self._of_step(one, True))
        self._touches: dict[int, Touches] = {}
        self._same: dict[Touches, Touches] = {}  # few are different
        self._allows = cache(_allows)
        self._next: dict[tuple[Touches, int], tuple[int, int]] = {}

    def waits(self, event: LogEvent) -> bool:
        """True if other events may enable this one by adding to a set."""
        return any(touch.use in (_AccessKind.HAS, _AccessKind.DRAWS) for touch in self._of(event))

    def may_be_first(self, event: LogEvent, cut: Cut) -> bool:
        """True if no behaviour is lost when an enabled event goes next at a cut."""
        touches = self._of(event)
        if not self._allows(touches, self._unlogged):
            return False
        for number, row in enumerate(self._runs.rows):
            if cut[number] < len(row) and row[cut[number]] is event:
                continue
            place = self._next_in_the_way(touches, number, cut[number])
            if place < len(row) and not self._runs.before(event, row[place]):
                return False
        return True

    def _next_in_the_way(self, touches: Touches, number: int, begin: int) -> int:
        """The first event of a row, from a place on, that does not allow another to come first."""
        row = self._runs.rows[number]
        since, place = self._next.get((touches, number), (0, -1))
        if not since <= begin <= place:
            place = begin
            while place < len(row) and self._allows(touches, self._of(row[place])):
                place += 1
            self._next[touches, number] = begin, place
        return place

    def _of(self, event: LogEvent) -> Touches:
        if event.line not in self._touches:
            unseen = bool(event.before) or len(event.candidates) > 1
            steps = (*event.candidates, *event.before)
            found = {touch for one in steps for touch in self._of_step(one, unseen)}
            is_open = unseen or any(map(self._is_open, steps))
            found.update(self._of_told(one, is_open) for one in event.told)
            touches = frozenset(found)
            self._touches[event.line] = self._same.setdefault(touches, touches)
        return self._touches[event.line]

    def _of_told(self, told: LoggedValue, is_open: bool) -> _VariableAccess:
        asks = _AccessKind.DRAWS if is_open else _AccessKind.HAS
        use = asks if told.variable in self._growing else _AccessKind.READS
        return _VariableAccess(told.variable, use, tuple(map(ExactPattern, told.at)))

    def _is_open(self, step: CandidateAction) -> bool:
        return not step.is_whole or self._uses(step.action.name).chooses

    def _of_step(self, step: CandidateAction, is_open: bool) -> Iterator[_VariableAccess]:
        """The accesses of a step. `is_open`: the event may also be another step."""
        is_open |= self._is_open(step)
        for touch in self._uses(step.action.name).touches(step.parameters):
            if touch.use is not _AccessKind.HAS:
                yield touch
            elif is_open:
                yield _VariableAccess(touch.variable, _AccessKind.DRAWS, touch.where)
            else:  # which element it is matters only where one can be taken
                kept = touch.variable in self._kept
                yield _VariableAccess(touch.variable, _AccessKind.HAS, () if kept else touch.where)


def _allows(touches: Touches, others: Touches) -> bool:
    return all(a.allows(b) for a in touches for b in others if a.variable == b.variable)


class _ActionFootprint:
    """The accesses of an action to the state, for arbitrary parameters.

    A claim that the action may break counts as one of its guards.
    """

    def __init__(
        self,
        action: nodes.Action,
        universe: Universe,
        growing: Collection[str],
        claims: Iterable[nodes.Property],
    ) -> None:
        parts = list(parts_of(action.body))
        bound = [part for part in parts if isinstance(part, nodes.Bind | nodes.Binder)]
        self._names = [one.name for one in action.parameters]
        times = Counter([*self._names, *(one.name for one in bound)])
        self._once = {name for name, count in times.items() if count == 1}
        self._bound = {
            one.name: one.value
            for one in bound
            if isinstance(one, nodes.Bind) and one.name in self._once
        }
        self._universe = universe
        self._growing = growing
        self.chooses = any(isinstance(part, nodes.Choose) for part in parts)
        self._found = tuple(dict.fromkeys(self._in(action.body)))
        for claim in claims:
            read = state_read(claim.predicate)
            if claim.kind.of_steps or read & state_written(action.body):
                self._found += tuple((name, _AccessKind.READS, ()) for name in read)

    def touches(self, told: Iterable[Pattern | None]) -> Iterator[_VariableAccess]:
        """The accesses, refined by the logged parameters."""
        given = {n: one for n, one in zip(self._names, told, strict=True) if n in self._once}
        for variable, use, where in self._found:
            yield _VariableAccess(variable, use, tuple(self._known(one, given) for one in where))

    def _in(self, node: object) -> Iterator[_Found]:
        """Uses in statements or in an expression."""
        match node:
            case nodes.Var(name=name):
                yield name, _AccessKind.HAS if name in self._growing else _AccessKind.READS, ()
            case nodes.Apply(op=nodes.Op.CONTAINS, args=(nodes.Var(name=name), element)) if (
                name in self._growing
            ):
                yield name, _AccessKind.HAS, (element,)
                yield from self._in(element)
                return
            case nodes.Apply(op=nodes.Op.GET):
                yield from self._place(node)
                return
            case nodes.Mutate(change, nodes.Path(var=name), args) if name in self._growing:
                puts = change in _PUTS
                where = () if change is nodes.Change.UNITE else args
                yield name, _AccessKind.PUTS if puts else _AccessKind.TAKES, where
                if change is nodes.Change.REMOVE:
                    yield name, _AccessKind.HAS, where
            case nodes.Assign(place) | nodes.Mutate(_, place):
                yield place.var, _AccessKind.WRITES, tuple(_keys(place))
        for child in children(node):
            yield from self._in(child)

    def _place(self, expr: nodes.Expr) -> Iterator[_Found]:
        """The accesses of a lookup in a map, or in nested maps."""
        keys: list[nodes.Expr] = []
        while isinstance(expr, nodes.Apply) and expr.op is nodes.Op.GET:
            expr, key = expr.args
            keys.insert(0, key)
        if isinstance(expr, nodes.Var):
            yield expr.name, _AccessKind.READS, tuple(keys)
        else:
            yield from self._in(expr)
        yield from self._in(tuple(keys))

    def _known(self, expr: nodes.Expr, given: Mapping[str, Pattern | None]) -> Pattern | None:
        """The state-independent knowledge about a value."""
        match expr:
            case nodes.Local(name=name) if name in self._bound:
                return self._known(self._bound[name], given)
            case nodes.Local(name=name):
                return given.get(name)
            case nodes.Apply(op=nodes.Op.COERCE | nodes.Op.NARROW, args=(inner,)):
                return self._known(inner, given)
            case nodes.Apply(op=nodes.Op.FIELD, args=(inner,), name=name):
                return _field(self._known(inner, given), name)
            case nodes.Apply(type=RecordType(name, fields), op=nodes.Op.RECORD, args=args):
                values = [
                    (n, self._known(a, given)) for (n, _), a in zip(fields, args, strict=True)
                ]
                known = tuple((n, value) for n, value in values if value is not None)
                return FieldsPattern(known, self._universe.records[name])
        return None


def _keys(place: nodes.Path) -> Iterator[nodes.Expr]:
    """The keys on the way to a place, up to the first sequence."""
    for step in place.steps:
        if not isinstance(step, nodes.Key):
            return
        yield step.key


def _field(told: Pattern | None, name: str) -> Pattern | None:
    match told:
        case ExactPattern(value) if hasattr(value, name):  # Another variant never comes to read it.
            return ExactPattern(getattr(value, name))
        case FieldsPattern(parts, kind) if kind is not None:
            return dict(parts).get(name)
    return None


def _differ(one: Pattern | None, other: Pattern | None) -> bool:
    """True if two values certainly differ."""
    match one, other:
        case ExactPattern(value), ExactPattern(another):
            return bool(value != another)
        case FieldsPattern(), ExactPattern():
            return _differ(other, one)
        case ExactPattern(value), FieldsPattern(parts, kind) if kind is not None:
            return type(value) is not kind or any(
                _differ(ExactPattern(field_value(value, name)), part) for name, part in parts
            )
        case FieldsPattern(parts, kind), FieldsPattern(others, another) if kind is not None:
            known = dict(others)
            return kind is not another or any(_differ(p, known.get(n)) for n, p in parts)
    return False
