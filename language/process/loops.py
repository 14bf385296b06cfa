"""Rewrites loops: one with a point into a `while`, one without into a loop that nothing leaves."""

from __future__ import annotations

import ast
import re
from collections import Counter, deque
from collections.abc import Callable, Collection, Iterable, Iterator, Sequence
from itertools import islice
from typing import NamedTuple

from ..base.failures import UnfollowedChange
from ..declare.class_tests import Source, fits, is_other_source
from ..declare.members import MISSING
from ..declare.processes import has_fixed_keys
from .awaits import assignment, has_effects, limit, waits
from .nodes import NotedElements
from .places import VIEWS, WRAPPERS, Mentions, Places
from .source import (
    SCOPES,
    ProcessScope,
    Untranslatable,
    bound_in,
    code,
    expression,
    name_of,
    origin,
    rebuilt,
    standing_for,
    within,
)

NO_POINT = "this loop never reaches a point, so its step would not end"
_LAZY = {"map", "filter", "iter", "count", "cycle", "repeat", "takewhile", "dropwhile", "groupby"}
_BY_POSITION = {"enumerate", "zip", *VIEWS}
"""Iterators whose next element is the one at that position in a new iterator."""
ADD_POINT = "put `await point()` into it, or wait with `await point(until=lambda: ...)`"


def jumps(node: ast.AST, *, in_loop: bool = False, nested: bool = False) -> list[ast.stmt]:
    """The jumps out of a statement that the graph has to follow.

    An exception finds its handler by itself, so a `raise` counts only if it is the whole statement,
    or if it needs an exception that was caught outside.
    """
    match node:
        case ast.Return():
            return [node]
        case ast.Raise(raised):
            return [] if nested and raised else [node]
        case ast.Break() | ast.Continue():
            return [] if in_loop else [node]
    found: list[ast.stmt] = []
    for child in () if isinstance(node, (*SCOPES, ast.expr)) else ast.iter_child_nodes(node):
        inside = isinstance(node, ast.For | ast.While) and child in node.body
        found += jumps(child, in_loop=in_loop or inside, nested=True)
    handled = isinstance(node, ast.ExceptHandler)
    return [one for one in found if not (handled and isinstance(one, ast.Raise))]


def require_end(node: ast.stmt) -> None:
    """Refuse a `while True` that nothing can leave."""
    for loop in (one for one in within(node) if isinstance(one, ast.While)):
        leaving = ast.Break | ast.Return | ast.Raise | ast.Assert | ast.Call | ast.Subscript
        endless = isinstance(loop.test, ast.Constant) and loop.test.value
        if endless and not any(isinstance(one, leaving) for one in within(loop)):
            raise Untranslatable(loop, NO_POINT, ADD_POINT)


def returning(node: ast.Return, names: ProcessScope, result: str) -> ast.stmt:
    """The statement that evaluates the value of a `return`, into the local `result` if any."""
    value = node.value or ast.Constant(None)
    if not (result or isinstance(value, ast.Constant | ast.Call | ast.Await)):
        result = names.local((origin(node), "unused"), "unused")  # A bare value is not compiled.
    return standing_for(assignment(result, value) if result else ast.Expr(value), node)


def without_jumps(node: ast.For | ast.While, names: ProcessScope, result: str) -> list[ast.stmt]:
    """A loop without a point that notes how it ends, and then the statements that act on it."""
    outcome = names.local((origin(node), "way"), "way")
    loop = rebuilt(node)
    later = [ast.If(expression(f"{outcome} == 1"), loop.orelse, [])] if loop.orelse else []
    loop.orelse = code(f"{outcome} = 1") if loop.orelse else []
    leaving = [one for part in loop.body for one in jumps(part, in_loop=True, nested=True)]
    for one in (one for one in leaving if isinstance(one, ast.Raise)):
        raise Untranslatable(one, "a bare `raise` inside a loop", "move it below the loop")

    def rewritten(block: list[ast.stmt]) -> Iterator[ast.stmt]:
        for one in block:
            inner_loop = isinstance(one, ast.For | ast.While) and jumps(one, in_loop=True)
            if isinstance(one, ast.Return):
                yield returning(one, names, result)
                yield from (*code(f"{outcome} = 2"), ast.Break())
                continue
            parts = [one, *getattr(one, "handlers", ()), *getattr(one, "cases", ())]
            for part in () if isinstance(one, SCOPES) else parts:
                for field in {"body", "orelse", "finalbody"} & vars(part).keys():
                    setattr(part, field, list(rewritten(getattr(part, field))))
            yield one
            if inner_loop:
                yield ast.If(expression(f"{outcome} == 2"), [ast.Break()], [])

    loop.body = list(rewritten(loop.body))
    first = code(f"{outcome} = 0")
    if leaving:
        first += code(f"{result} = None" if result else "")
        returned = ast.Return(expression(result or "None"))
        later.append(ast.If(expression(f"{outcome} == 2"), [returned], []))
    return [*first, loop, *later]


class LoweredLoop(NamedTuple):
    """A loop as the statements before it, a test, and the statements that begin each round."""

    first: list[ast.stmt]
    test: ast.expr
    taking: list[ast.stmt]
    rounds: ast.expr | None = None  # a constant that bounds their number
    checks: Sequence[ast.stmt] = ()  # before each test
    limits: Sequence[ast.stmt] = ()  # before the checks; no handler catches their failure
    entry: Sequence[ast.stmt] = ()  # limits that come once, after `first`


class LoopLowering:
    """Makes a loop's progress a value. `body` and `calls` are those of `Places.is_settled`."""

    def __init__(
        self,
        node: ast.For,
        names: ProcessScope,
        places: Places,
        body: Sequence[ast.stmt],
        calls: Collection[object],
    ) -> None:
        self._node = node
        self._names = names
        self._places = places
        self._body = body
        self._around = (node, body, calls)
        self._word = next(filter(None, map(name_of, ast.walk(node.target))), "").strip("_")
        self._word = self._word or "round"
        self.held: set[str] = set()  # the locals that only the loop has, with what it runs over
        self.noted: list[NotedElements] = []

    def _local(self, role: str) -> str:
        return self._names.local((origin(self._node), role), f"{self._word}_{role}")

    def lowered(self, is_stable: Callable[[ast.expr], bool], cursor: type | None) -> LoweredLoop:
        """Count through a `range`, or keep what is left of a copy, a position, or a `cursor`."""
        node = self._node
        names = self._names
        if waits(node.target):
            raise Untranslatable(node.target, "`await` cannot stand in the target of a loop")
        at, end, rest, item = map(self._local, ("next", "end", "left", "item"))
        target = ast.Assign([node.target], expression(item), lineno=0)
        if counted := _range(node.iter, names):
            low, high, step = counted
            length = expression(f"{names.constant('abs', abs)}(A - B)", A=high, B=low)
            rounds = length if is_stable(low) and is_stable(high) else None
            first = [assignment(at, low)]
            if not is_stable(high):
                first = [*first, assignment(end, high)]
                high = expression(end)
            test = expression(f"{at} {'<' if step > 0 else '>'} HIGH", HIGH=high)
            taking = [*code(f"{item} = {at}; {at} = {at} + {step}"), target]
            return LoweredLoop(first, test, taking, rounds)
        sources = [
            one for one, is_source in self._places.operands(node.iter, self._body) if is_source
        ]
        for one in sources:
            if _called(one) in _LAZY or isinstance(one, ast.GeneratorExp):
                advice = f"loop over `list({ast.unparse(node.iter)})`, or write a `while`"
                raise Untranslatable(one, "an iterator cannot be kept across a point", advice)
        kinds = [*map(self._assumed, sources)]
        is_settled = all(self._places.is_settled(one, *self._around) for one in sources)
        if cursor and any(kinds):
            classes = (self._places.class_of(one, self._body) for one in sources)
            has_keys = any(one is not MISSING and issubclass(one, dict | set) for one in classes)
            inner = {part for one in sources for part in ast.walk(one)}
            outer = {_called(one) for one in ast.walk(node.iter) if one not in inner}
            if not has_keys and outer.isdisjoint({"reversed", *VIEWS}):
                return self._with_cursors(cursor, at, item, target)
            is_settled &= not any(self._places.class_of(o, self._body) is tuple for o in sources)
        if not is_settled:
            return self._by_position(at, item, target)
        taking = [*code(f"{item} = {rest}[0]; {rest} = {rest}[1:]"), target]
        first, entry = self._copied(rest, kinds)
        return LoweredLoop(first, expression(rest), taking, entry=entry)

    def _assumed(self, source: ast.expr) -> Source | None:
        """The kind of source of which a copy means the same; None if that is certain."""
        certain = self._places.certain()
        if not certain.is_settled(source, *self._around):
            cls = self._places.class_of(source, self._body)
            is_field = isinstance(source, ast.Attribute) and name_of(source.value) != certain.own
            is_value = is_field or (cls is not MISSING and fits(cls, Source.VALUE))
            return Source.VALUE if is_value else Source.UNSHARED
        return None if certain.is_out_of_reach(source, self._body) else Source.PASSIVE

    def _confirming(self, source: ast.expr, kind: Source) -> ast.stmt:
        """The limit for a source that is of another kind."""
        test = f"{self._names.constant('is_other', is_other_source)}(lambda: ONE, {kind.name!r})"
        return limit(test, self._names, self._node.iter, ONE=rebuilt(source))

    def _copied(
        self, rest: str, kinds: list[Source | None]
    ) -> tuple[list[ast.stmt], list[ast.stmt]]:
        """Statements that make the copy, and the limits for sources that are not of their kinds."""
        whole = rebuilt(self._node.iter)
        left = iter(kinds)
        first = list[ast.stmt]()
        entry = list[ast.stmt]()
        for number, (one, is_source) in enumerate([*self._places.operands(whole, self._body)]):
            kind = next(left) if is_source else None
            if kind is Source.UNSHARED or (any(kinds) and has_effects(one)):
                first.append(assignment(kept := self._local(f"source{number}"), rebuilt(one)))
                vars(one)["place"] = standing_for(expression(kept), one)
            if kind:
                entry.append(self._confirming(vars(one).get("place", one), kind))
        whole = rebuilt(whole, lambda one: vars(one).get("place", one))
        return [*first, assignment(rest, _listed(whole))], entry

    def _with_cursors(self, cursor: type, at: str, item: str, target: ast.stmt) -> LoweredLoop:
        """Keep the iterator of each source, and take the next element as Python does."""
        whole = rebuilt(self._node.iter)
        name = self._names.constant
        first = code(f"{at} = 0")
        line = getattr(origin(self._node), "line", 0)
        for number, (one, is_source) in enumerate([*self._places.operands(whole, self._body)]):
            kept = self._local(f"cursor{number or ''}")
            value = f"{name('Cursor', cursor)}(ONE, {line})" if is_source else "ONE"
            first += code(f"{kept} = {value}", ONE=rebuilt(one))
            vars(one)["place"] = expression(kept)
        whole = rebuilt(whole, lambda one: vars(one).get("place", one))
        (step,) = code(f"{item} = [*{name('islice', islice)}(ALL, {at}, {at} + 1)]", ALL=whole)
        taking = [*code(f"{item} = {item}[0]; {at} = {at} + 1"), target]
        return LoweredLoop(first, expression(item), taking, checks=[standing_for(step, whole)])

    def _by_position(self, at: str, item: str, target: ast.stmt) -> LoweredLoop:
        """Look at the objects again in every round, as Python's iterators do."""
        backwards = _called(self._node.iter) == "reversed"
        whole = rebuilt(self._node.iter.args[0] if backwards else self._node.iter)  # type: ignore[attr-defined]
        assigned = set().union(*map(bound_in, (self._node.target, *self._node.body)))
        found = dict(self._places.operands(whole, self._body))
        entry = list[ast.stmt]()
        first = list[ast.stmt]()
        checks = list[ast.stmt]()
        limits = list[ast.stmt]()
        inner = {part for one in found for part in ast.walk(one)}
        wrappers = {_called(one) for one in ast.walk(whole) if one not in inner} & WRAPPERS
        # A local that is read nowhere else need not be kept: the loop keeps its object.
        assigned |= self._read_once(found)
        always = bool(wrappers - _BY_POSITION - {"islice"})
        has_own = any(found[one] and self._places.is_of_own_class(one, self._body) for one in found)
        asked = [one for one in found if found[one]][:1]  # `zip` may end before it asks the others.
        for number, (one, is_source) in enumerate(found.items()):
            if isinstance(one, ast.Constant):
                continue
            if not is_source:
                first.append(assignment(option := self._local(f"option{number}"), rebuilt(one)))
                vars(one)["place"] = expression(option)
                continue
            before, place = self._places.pinned(rebuilt(one), self._body, assigned, self._word)
            first += before
            self.held |= {name_of(place)} if before else set()
            cls = self._places.class_of(one, self._body)
            kind = Source.LIST if cls is list else Source.COLLECTION
            entry += [] if has_own else [self._confirming(place, kind)]
            if not has_own and (always or cls is not list):
                keys = self._local(f"keys{number or ''}")
                certain = "elements" if cls is deque and self._places.keeps_items(one) else "size"
                certain = certain if wrappers <= _BY_POSITION and one in asked else ""
                noting, check, own = self._unchanged(place, keys, always=always, certain=certain)
                first += noting
                checks += check
                limits += own
                if cls is not list:
                    self._note(keys, place)
            vars(one)["place"] = place
        items = _listed(rebuilt(whole, lambda one: vars(one).get("place", one)))
        if has_own:  # Nothing is known of its iterator, so any change of the items counts.
            noting, _, limits = self._unchanged(items, self._local("keys"), always=True, certain="")
            first += noting
            self._note(self._local("keys"), items)
            if any(found[o] and self._places.iteration_has_effects(o, self._body) for o in found):
                entry.append(limit("True", self._names, self._node.iter))  # It is asked too often.
        size = expression(f"{self._names.constant('len', len)}(ALL)", ALL=items)
        first += code(f"{at} = SIZE - 1" if backwards else f"{at} = 0", SIZE=size)
        test = expression(f"{'0 <= ' * backwards}{at} < SIZE", SIZE=rebuilt(size))
        taking = code(f"{item} = ALL[{at}]; {at} = {at} {'+-'[backwards]} 1", ALL=rebuilt(items))
        return LoweredLoop(first, test, [*taking, target], None, checks, limits, entry)

    def _read_once(self, operands: Iterable[ast.expr]) -> set[str]:
        """The operands that are names which the process reads in one place only."""
        nodes = (node for part in self._body for node in ast.walk(part))
        names = (node for node in nodes if isinstance(node, ast.Name))
        reads = Counter(name.id for name in names if isinstance(name.ctx, ast.Load))
        return {name for name in map(name_of, operands) if reads[name] == 1}

    def _unchanged(
        self, place: ast.expr, keys: str, *, always: bool, certain: str
    ) -> tuple[list[ast.stmt], list[ast.stmt], list[ast.stmt]]:
        """Statements that note the keys of a dict, a set or a deque, and the checks and limits.

        Python surely raises for a change of what is `certain`: the "size", the "elements", or "".
        """
        name = self._names.constant
        text = ast.unparse(self._node.iter)
        fixed = "True" if always else f"{name('has_fixed_keys', has_fixed_keys)}(PLACE)"
        noting = code(f"{keys} = ALL if {fixed} else []", ALL=_listed(place), PLACE=place)

        def failing(test: str, raised: str) -> list[ast.stmt]:
            line = f"if {fixed} and {test}: raise {raised}"
            (check,) = code(line, ALL=_listed(place), PLACE=place)
            standing_for(check.body[0], self._node.iter)  # type: ignore[attr-defined]
            return [standing_for(check, self._node.iter)]

        message = f"what `{text}` runs over has changed during the loop"
        changed = f"ALL != {keys}"
        size = name("len", len)
        checks = failing(changed, f"{name('RuntimeError', RuntimeError)}({message!r})")
        unknown = f"{size}(ALL) == {size}({keys}) and {changed}" if certain else changed
        raised = name("UnfollowedChange", UnfollowedChange)
        limits = [] if certain == "elements" else failing(unknown, raised)
        if certain and (end := self._unchecked_end(keys, is_deque=certain == "elements")):
            limits += failing(f"{self._local('next')} == {end} and {changed}", raised)
        return noting, checks if certain else [], limits

    def _unchecked_end(self, keys: str, *, is_deque: bool) -> str:
        """The position after the last element, if the iterator may end there without a check."""
        if _called(self._node.iter) == "reversed":
            return "-1"
        may_be_ordered = self._places.has_ordered_dict and not is_deque
        return f"{self._names.constant('len', len)}({keys})" if may_be_ordered else ""

    def _note(self, keys: str, place: ast.expr) -> None:
        """Have the steps watched for a change that the comparison with `keys` cannot see."""
        body = Mentions(part for one in self._node.body for part in ast.walk(one))
        own = self._places.own
        names = {name_of(one) for one in ast.walk(self._node.iter)} - {"", own}
        uses = (use for name in names for use in body.of_local(name))
        parts = (one for one in ast.walk(place) if isinstance(one, ast.Attribute))
        variables = frozenset(one.attr for one in parts if name_of(one.value) == own)
        is_edited = not variables and not all(map(body.only_reads, uses))
        noted = NotedElements(keys, _listed(place), self._node, variables, is_edited, place)
        self.noted.append(noted)


def _listed(node: ast.expr) -> ast.expr:
    return standing_for(expression("[*ALL]", ALL=node), node)


def _called(node: ast.AST) -> str:
    """The last name of the function, if some syntax is a call."""
    called = getattr(node, "func", None)
    return getattr(called, "attr", name_of(called))


def _range(node: ast.expr, names: ProcessScope) -> tuple[ast.expr, ast.expr, int] | None:
    """The ends and the step of a `range` whose step is a literal."""
    match node:
        case ast.Call(called, [_, *_] as given, []) if names.value(called) is range:
            step = ", ".join(map(ast.unparse, given[2:])) or "1"
            if re.fullmatch(r"-?[1-9]\d*", step) and ast.Starred not in map(type, given):
                low, high = given[:2] if given[1:] else (ast.Constant(0), given[0])
                return low, high, int(step)
    return None
