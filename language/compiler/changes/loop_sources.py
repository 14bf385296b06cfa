"""Loops over a list or set that the loop can also reach by name.

An IR loop runs over a snapshot, and Python's over the object itself. `for row in rows` becomes
`for i in range(len(rows)): row = rows[i]` where that shows, which also makes `row` a second name. A
loop that resizes its collection and goes on is refused.
"""

from __future__ import annotations

import ast
from collections.abc import Callable, Iterator
from typing import NamedTuple, cast

from ...base.diagnostics import Code
from ...declare.late_guards import names_read
from ...ir.capacity import parts
from ...ir.nodes import Apply, Bind, Do, Expr, For, Local, Op, SourceSpan, Stmt
from ...ir.types import DictType, SeqType, SetType
from ...ir.walk import bare, locals_read, state_read, statements_of
from ...schema.tables import SpecFeature
from ...syntax import scopes
from ...syntax.facts import SyntaxFact
from ...syntax.nodes import AddressMode, want_of
from ...syntax.templates import edited, located, noted
from ..analysis import aliases, ordering
from ..analysis.effects import CHOICE, effects_of
from ..analysis.ordering import OrderTracker
from ..checks import sharing
from ..core import alias_facts, construct, symbols
from ..core.alias_facts import GROWS, RESIZES, VIEW, AliasTable, Fact, LocalRoot, Position, Root
from ..core.builder import Builder
from ..core.context import loop_key
from ..core.typing_rules import VIEWS
from ..dispatch import blocks, hooks
from ..values import none_checks
from . import path_aliases
from .dict_loops import IteratedDicts


class LoopChecks(dict[int, Callable[[ast.For | ast.While], list[Stmt]]]):
    """The checks that loops of a function need once translated. Each returns code to run first."""


class LoopIndexSource(NamedTuple):
    """The collection whose keys or indexes a loop runs over."""

    whole: ast.expr
    since: int | None = None  # the number of changes when those were taken
    excused: frozenset[SourceSpan] = frozenset()  # the changes of it that the loop allows for


INDEXED = SyntaxFact[LoopIndexSource]()


def _live_path(body: Builder, value: Expr) -> Expr | None:
    """The path of a list or set that CPython iterates without a snapshot."""
    path = aliases.path_of(body.unit, value)
    if path is None or not isinstance(path.type, SeqType | SetType):
        return None
    local = any(not alias_facts.in_variable(at) for at in aliases.positions(path))
    return path if local or path.type.spelled else None


def _unfollowed(body: Builder, value: Expr) -> Iterator[Root]:
    """The roots through which a list may change, if it is not known where in them it is."""
    unit = body.unit
    path = aliases.path_of(unit, value) or value
    facts = aliases.facts_of(unit, path)
    facts -= aliases.itself(path.name) if isinstance(path, Local) else frozenset()
    if VIEW in facts:
        yield from aliases.roots_in(facts)
    if not isinstance(value.type, SeqType) or not alias_facts.has_other_name(facts):
        return
    known = {at[0] for at in aliases.positions(path)} if aliases.path_of(unit, value) else set()
    for root in aliases.roots_in(facts) - known:
        variable = body.shape.variables.get(root) if isinstance(root, str) else None
        if variable is None or any(getattr(one, "spelled", "") for one in parts(variable.type)):
            yield root


def _live_paths(body: Builder, value: Expr) -> Iterator[Expr]:
    """The paths that a source may be, as `d.get(k, [])` may be `d[k]`."""
    if aliases.mark_of(body.unit, value) is not None:
        return
    if isinstance(value.type, DictType) and (path := aliases.path_of(body.unit, value)):
        yield path
    elif live := _live_path(body, value):
        yield live
    elif isinstance(value, Do):
        yield from _live_paths(body, value.result)
    elif isinstance(value, Apply) and value.op in (Op.IF, Op.COERCE, Op.NARROW):
        for arm in value.args:
            yield from _live_paths(body, arm)


def by_index(body: Builder, node: ast.For) -> ast.For:
    """A loop over a list as a loop over its indexes, if elements may change meanwhile."""
    source = node.iter
    start = None
    if isinstance(source, ast.Call) and body.is_call_of(source, enumerate):
        match [*source.args, *(keyword.value for keyword in source.keywords)]:
            case [source]:
                start = 0
            case [source, ast.Constant(int(given))]:
                start = given
    if not isinstance(source, ast.Name | ast.Attribute | ast.Subscript):
        return node
    if not _changes_parts(body, node) and want_of(source) is AddressMode.VALUE:
        return node
    items = body.peek(source)
    path = _live_path(body, items)
    if path is None or not isinstance(items.type, SeqType) or ordering.is_loose(body.unit, items):
        return node
    if start is None and not aliases.may_be_live(items.type.element):
        return node
    index = body.new_name(source, "index")
    whole = path_aliases.written(body, path, source)
    first: list[ast.stmt] = []
    target = node.target
    value = ast.Subscript(whole, index, ast.Load())
    if start is not None:
        if not (isinstance(target, ast.Tuple) and len(target.elts) == 2):
            return node
        number = ast.BinOp(index, ast.Add(), ast.Constant(start)) if start else index
        first = [ast.Assign([target.elts[0]], number)]
        target = target.elts[1]
    first = [located(one, node.target) for one in (*first, ast.Assign([target], value))]
    count = blocks.PureBlock(body, source).below(construct.size(path))[0].source
    counter = edited(index, ctx=ast.Store())
    indexes = symbols.named(body, count, node.iter)
    made = edited(node, target=counter, iter=indexes, body=[*first, *node.body])
    return noted(made, INDEXED, LoopIndexSource(source))


def _changes_parts(body: Builder, node: ast.For) -> bool:
    if any(effect.root for effect in effects_of(body, node)):
        return True
    return any(isinstance(one, ast.AugAssign | ast.Expr) for one in ast.walk(node))


class LoopMutationCheck:
    """Checks what the body of a loop does to its source, and records an accidental order."""

    def __init__(self, body: Builder, node: ast.For, source: Expr) -> None:
        self.body = body
        self.node = node
        known = INDEXED.get(node)
        self.indexed: ast.expr | None = known.whole if known else None
        self.since: int | None = known.since if known else None
        self.excused = known.excused if known else frozenset()
        self.kind = source.type
        self.outer = set(body.unit.names)
        self.loose = ordering.is_loose(body.unit, source)
        self.visits = self.loose and hooks.visits_in_any_order(body, node, source)
        self.lazy: set[Fact] = set()  # the roots that the source reads while the loop runs
        values = [source]
        if self.indexed or body.is_lazy(node.iter):
            values = list(self._operands(self.indexed or node.iter, source))
        elif (
            SpecFeature.DICTS in body.shape.resolver.features
            and body.span(node) not in body.unit[IteratedDicts]
        ):
            match node.iter:  # a dict that is not written as a path
                case ast.Call(ast.Attribute(ast.Call() | ast.IfExp() as whole, view)) if (
                    view in VIEWS
                ):
                    values = [body.peek(whole)]
                case ast.Call() | ast.IfExp() | ast.BoolOp():
                    values = [body.peek(node.iter)]
        values = [none_checks.present(body, value, node.iter) for value in values]
        self.paths = [path for value in values for path in _live_paths(body, value)]
        self.shared = {root for value in values for root in _unfollowed(body, value)}
        self.owners = aliases.elements_of(body.unit, source)  # the roots of the elements
        if self.indexed:
            self.paths = [aliases.path_of(body.unit, values[0]) or values[0]]
            self.lazy = {root for path in self.paths for root in aliases.key_roots(path)}
        # Last, since a look at a helper notes the changes with which it builds its result.
        self.first = len(body.unit[AliasTable].changes) if self.since is None else self.since

    def _operands(self, node: ast.expr, source: Expr) -> Iterator[Expr]:
        body = self.body
        name = ast.unparse(node.func).rpartition(".")[2] if isinstance(node, ast.Call) else ""
        if not body.is_lazy(node):
            yield body.peek(node.value if isinstance(node, ast.Starred) else node)
            match node:
                case ast.Call(ast.Attribute(whole, view)) if view in VIEWS:
                    if isinstance(body.meaning(whole), Expr | None):
                        yield body.peek(whole)
        elif name in ("zip", "enumerate", "reversed", "iter", "pairwise", "chain") and not any(
            isinstance(one, ast.Starred) for one in getattr(node, "args", ())
        ):
            for argument in getattr(node, "args", ()):
                yield from self._operands(argument, source)
        elif name not in ("product", "combinations", "permutations"):  # These take a snapshot.
            read = locals_read(source)
            self.lazy |= {*state_read(source), *(LocalRoot(one) for one in read)}
            self.lazy.update(*(body.unit[AliasTable].facts.get(one, ()) for one in read))

    def finish(self, loop: For) -> None:
        """Judge the translated loop."""
        body = self.body
        node = self.node
        unit = self.body.unit
        bound = [one for one in statements_of(loop.body) if isinstance(one, Bind)]
        bound = [one for one in bound if one.name in self.outer]
        if self.loose:
            self._note_order(loop, bound)
        if not (self.paths or self.lazy or self.shared or self.owners or unit.routes):
            return
        since = unit[AliasTable].changes[self.first :]
        changes = [(at, site[len(body.site)]) for at, site in since]
        in_place = {site[-1] for _, site in since}
        rebound = (one for one in bound if one.span not in in_place)
        changes += [((LocalRoot(one.name),), one.span) for one in rebound if one.span]
        changes = [one for one in changes if one[1] not in self.excused]
        last = set(scopes.last_lines(node.body, ast.Break | ast.Return))
        if any(span.line not in last and self._disturbs(at) for at, span in changes):
            text = ast.unparse(self.indexed or node.iter)
            message = "the loop changes what it runs over, and goes on"
            advice = f"run over a copy: `list({text})`"
            if self.since is not None:
                advice = f"change the elements in one loop, and {text} itself after it"
            body.fail(Code.ALIAS, message, node.iter, advice)
        forms = sharing.forms_in(loop.binder.type)
        for at, span in changes if loop.binder.name in locals_read(loop.body) else ():
            shares = span.line not in last and at[0] in self.owners
            if shares and sharing.forms_changed(body, at) & forms:
                message = f"line {span.line} may change an element that this loop has yet to reach"
                advice = "run over the keys or indexes, and look each element up in its round"
                body.fail(Code.ALIAS, message, node.iter, advice)

    def _note_order(self, loop: For, bound: list[Bind]) -> None:
        """Have the loop judged. Lists that it appends to are loose, except for a worklist."""
        body = self.body
        node = self.node
        unit = self.body.unit
        lists = [one for one in bound if isinstance(one.type, SeqType)]
        filled = {one.name for one in lists if one.name in locals_read(one.value)}
        if not (hooks.computes_closure(body, node) or self.visits):
            filled -= {one.name for one in lists if not _is_appending(one)}
            filled -= around(body, node)
            unit[OrderTracker].loose_loops[loop_key(loop)] = node.iter, body.span(node.iter)
            unit[OrderTracker].filled_loosely[loop_key(loop)] = frozenset(filled)
        for name in filled:
            ordering.loosen(unit, name)

    def _disturbs(self, at: Position) -> bool:
        if aliases.is_moved(self.body.unit, self.kind, at):
            return True
        resized = at[-1] in (GROWS, RESIZES)
        whole = at[:-1] if resized else at
        table = self.body.unit[AliasTable]
        popped = len(at) > 1 and alias_facts.local_of(at[0]) in table.removed
        for path in self.paths:
            if (
                isinstance(path, Local)
                and path.name in table.stale
                and sharing.holds(self.body, path.name, at)
            ):
                return True
            for place in aliases.positions(path):
                moved = self.indexed and place[: len(whole)] == whole
                if moved or (at[:-1] == place and (not self.indexed or self.since is not None)):
                    return True
                # A list that is popped from its container is still the one that the loop reads.
                if popped and len(place) > 1:
                    return True
        return at[0] in self.lazy or (len(at) > 1 and at[0] in self.shared)


def _is_appending(store: Bind) -> bool:
    """True if a statement adds items at one end of a local list."""
    new = bare(store.value)
    if not (isinstance(new, Apply) and new.op is Op.CONCAT):
        return False
    halves = map(bare, new.args)
    return any(isinstance(one, Local) and one.name == store.name for one in halves)


def around(body: Builder, node: ast.For) -> set[str]:
    """The locals in the tests of the `while` loops around a loop."""
    loops = symbols.whiles(body, node)
    tested = (body.names.get(name) for loop in loops for name in names_read(loop.test))
    return {one.name for one in tested if isinstance(one, Local)}


def draining(body: Builder, pop: ast.Call) -> SourceSpan | None:
    """The place of a `while` that tests the collection of a `pop`, and makes no choice."""
    whole = ast.unparse(cast(ast.Attribute, pop.func).value)
    for loop in symbols.whiles(body, pop):
        if whole in map(ast.unparse, ast.walk(loop.test)) and CHOICE not in effects_of(body, loop):
            return body.span(loop)
    return None
