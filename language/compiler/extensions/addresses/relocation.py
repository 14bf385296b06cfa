"""Keeps track of a second name while its list, dict or variable loses or gains an object.

After `del self.jobs[i]`, `job` is either the removed object, which now belongs to the local, or it
is still in the list, perhaps at another index. The statement becomes a branch on that, and the rest
of its block is translated in both arms. Like addresses, this is only tried after a refusal.
"""

from __future__ import annotations

import ast
from collections.abc import Iterator, Sequence
from typing import Any

from quorate.language.base.diagnostics import Code
from quorate.language.ir.nodes import Apply, Expr, Local, Op, Stmt
from quorate.language.ir.types import DictType, SeqType, is_mutable
from quorate.language.syntax.facts import SyntaxFact
from quorate.language.syntax.nodes import WANT, AddressMode
from quorate.language.syntax.scopes import assigned_in
from quorate.language.syntax.templates import edited, located, noted, written

from ...analysis import aliases
from ...analysis.effects import effects_of
from ...changes import loop_sources, path_aliases
from ...checks import sharing
from ...core import ir_paths, symbols
from ...core.alias_facts import ITEM, SAME, UNLINKED, AliasTable, Facts, local_of
from ...core.builder import Builder
from ...dispatch import hooks
from . import requests

# The index of element K after a removal, and after an insertion, at P.
_CLOSED = "K - 1 if P < K else K"
_OPENED = "K + 1 if P <= K else K"

_FOLLOWED = SyntaxFact[set[str]]()
"""The names for which a statement has been given a branch."""
_KEPT = SyntaxFact[dict[str, Facts]]()
"""The facts that these locals get back at a statement."""
_FREED = SyntaxFact[tuple[Local, Expr, set[str]]]()
"""The local that owns the object of a path from here on, and the locals from before that."""


def _linked(body: Builder) -> Iterator[tuple[str, Local, Expr]]:
    """The second names of objects in the state, with their locals and paths."""
    for name, found in list(body.names.items()):
        if isinstance(found, Local) and found.name in body.unit.defined and name[0] != "_":
            path = aliases.link_of(body.unit, found.name)
            if path and aliases.state_path(body, path):
                yield name, found, path


def before(body: Builder, node: ast.stmt) -> list[Stmt]:
    """Read stale second names again, as long as their objects are in place."""
    out = []
    if isinstance(node, ast.Assign) and requests.REREADS.get(node):
        _note_reread(body, node)
    for held, facts in (_KEPT.get(node) or {}).items():  # The change was at another key.
        body.unit[AliasTable].facts[held] = body.unit[AliasTable].facts[held] - {UNLINKED} | facts
    if (freed := _FREED.get(node)) and _is_only_name(body, freed[0].name, freed[2]):
        sharing.note_taken(body.unit, *freed[:2])
    if body.effects and isinstance(node, ast.Expr | ast.Delete | ast.Assign | ast.If):
        roots = {effect.root for effect in effects_of(body, node)}
        for name, local, _ in _linked(body):
            if roots <= {name, None}:  # A change inside an object does not move it.
                continue
            read = located(ast.Name(name, ast.Load()), node)
            stale = local.name in body.unit[AliasTable].stale
            if stale and (value := path_aliases.current(body, local.name, read)):
                facts = body.unit[AliasTable].facts[local.name]
                out.append(body.store_local(local.name, value, read))
                body.unit[AliasTable].facts[local.name] = facts
    return out


def _is_only_name(body: Builder, local: str, among: set[str]) -> bool:
    """True if a local is up to date, and no other has already taken what may be its object.

    `among` are the locals from before the removal, whose own temporary is never read.
    """
    table = body.unit[AliasTable]
    others = among & {*map(local_of, table.facts.get(local, ()))}
    taken = any(one in table.facts and SAME not in table.facts[one] for one in others)
    return local not in table.stale and not taken


def _note_reread(body: Builder, node: ast.Assign) -> None:
    """Refuse to read a stored object back from a place that holds a copy."""
    place = noted(node.value, WANT, AddressMode.OUTER)
    path = aliases.state_path(body, body.peek(place))
    custom = isinstance(place, ast.Subscript) and is_mutable(body.peek(place.value).type)
    if custom or not (path and sharing.own_forms(path.type, declared=True)):
        body.fail(Code.ALIAS, "this stores a copy", node)


@hooks.branch_on_move.register
def branched(body: Builder, node: ast.stmt, rest: Sequence[ast.stmt]) -> ast.If | None:
    """A statement as a branch on what it does to a name that is changed later, if there is one."""
    if isinstance(node, ast.If) and requests.SPLITS.get(node):
        return node
    changed = requests.CHANGED.get(body.node)
    if not changed:
        return None
    used = changed & {getattr(part, "id", "") for one in rest for part in ast.walk(one)}
    used -= _FOLLOWED.get(node) or set()
    for name, local, path in _linked(body):
        if name in used and (made := _AliasRelocation(body, node, name, local, path).branch()):
            return made
    return None


class _AliasRelocation:
    """One statement, and one second name that it may concern."""

    def __init__(self, body: Builder, node: ast.stmt, name: str, local: Local, path: Expr) -> None:
        self.body = body
        self.path = path
        self.node = noted(node, _FOLLOWED, {name, *(_FOLLOWED.get(node) or ())})
        self.name = located(ast.Name(name, ast.Load()), node)
        nothing = located(ast.Pass(), node)
        self.kept = noted(nothing, _KEPT, {local.name: body.unit[AliasTable].facts[local.name]})
        self.freed = [self.node, noted(nothing, _FREED, (local, path, set(body.unit.names)))]

    def branch(self) -> ast.If | None:
        match self.node:
            case ast.If() if any(map(self._resizes, ast.walk(self.node))):
                return self.node
            case ast.Assign([ast.Attribute() as place], value) if self._is_new(value):
                if self._is_at(place, self.path):
                    return self._if(ast.Constant(True), self.freed, [])
            case ast.Assign([ast.Subscript(whole, key)], value) if self._is_new(value):
                return self._element(whole, key, "K")
            case ast.Delete([ast.Subscript(whole, key)]):
                return self._element(whole, key, _CLOSED)
            case ast.Expr(ast.Call(ast.Attribute(whole, method), args, [])):
                return self._method(whole, method, args)
        return None

    def _resizes(self, node: ast.AST) -> bool:
        """True for a statement that may remove or insert an element beside the object."""
        match node:
            case ast.Delete([ast.Subscript(whole)]) | ast.Expr(
                ast.Call(
                    ast.Attribute(whole, "pop" | "popleft" | "remove" | "insert" | "appendleft")
                )
            ):
                return (*symbols.position(self.body, whole), ITEM) in aliases.positions(self.path)
        return False

    def _method(self, whole: ast.expr, method: str, args: list[ast.expr]) -> ast.If | None:
        match method, args:
            case "pop", [key, *_]:
                pass
            case "pop" | "popleft", []:
                key = written("-1" if method == "pop" else "0", whole)
            case "remove", [item]:
                key = written("C.index(X)", whole, C=whole, X=item)
            case "insert", [key, item] if self._is_new(item):
                return self._element(whole, key, _OPENED)
            case "appendleft", [item] if self._is_new(item):
                return self._element(whole, written("0", whole), _OPENED)
            case _:
                return None
        return self._element(whole, key, _CLOSED)

    def _element(self, whole: ast.expr, key: ast.expr, index: str) -> ast.If | None:
        """The branch for a change at a key. `index` is the new place of another in a list."""
        body = self.body
        node = self.node
        path = aliases.path_of(body.unit, body.peek(self.name))  # A test may narrow it.
        while isinstance(path, Apply) and path.op is Op.NARROW:
            path = path.args[0]
        if not (isinstance(path, Apply) and path.op in (Op.AT, Op.GET)):
            return None
        outer, own = path.args
        if isinstance(key, ast.Slice) or effects_of(body, key) or not self._is_at(whole, outer):
            return None
        holes: dict[str, Any] = {"C": whole, "X": self.name, "O": symbols.named(body, own, node)}
        holes |= {"K": body.new_name(key), "P": body.new_name(key), "G": key}
        if isinstance(outer.type, DictType):
            forms = ["K = O", "P = G"]
            index = "K"
        elif isinstance(outer.type, SeqType) and outer.type.spelled and not outer.type.slides:
            forms = ["K = O % len(C)", "P = G + len(C) if G < 0 else G"]
        else:
            return None
        holes["D"] = path_aliases.written(body, outer, whole)
        stays = [node, written(f"X = D[{index}]", node, **holes)]
        if index == "K":
            stays = [node, self.kept]
        hit = written("False" if index == _OPENED else "K == P", node, **holes)
        either = self._if(hit, self.freed, stays)
        first = [written(form, node, **holes) for form in forms]
        return self._if(ast.Constant(True), [*first, noted(either, requests.SPLITS, True)], [])

    def _if(self, test: ast.expr, then: list[ast.stmt], orelse: list[ast.stmt]) -> ast.If:
        return located(ast.If(test, then, orelse), self.node)

    def _is_new(self, node: ast.expr) -> bool:
        """True for a value that shares nothing with the state or a local."""
        if isinstance(node, ast.Constant):
            return True
        body = self.body
        return not (effects_of(body, node) or aliases.variables_shared(body.unit, body.peek(node)))

    def _is_at(self, node: ast.expr, path: Expr) -> bool:
        """True if some syntax certainly is a path, whose keys the statement cannot change."""
        body = self.body
        node = edited(node, ctx=ast.Load())
        if not symbols.position(body, node) or effects_of(body, node):
            return False
        found = aliases.path_of(body.unit, body.peek(node))
        steady = aliases.key_roots(path).isdisjoint(place[0] for place in aliases.positions(path))
        return steady and found is not None and ir_paths.path_of(found) == ir_paths.path_of(path)


def thinning(body: Builder, node: ast.stmt) -> ast.stmt:
    """`for x in list(xs)` with `xs.remove(x)` in it, as a loop over distances from the end.

    `remove` takes `x` or an equal element before it, so later elements keep that distance.
    """
    if not (isinstance(node, ast.For) and isinstance(node.target, ast.Name)):
        return node
    match node.iter:
        case (
            ast.Call(ast.Name("list"), [whole], [])
            | ast.Subscript(whole, ast.Slice(None, None, None))
            | ast.Call(ast.Attribute(whole, "copy"), [], [])
        ) if symbols.position(body, whole) and node.target.id not in assigned_in(node.body):
            removals = _removals(node.body, f"{ast.unparse(whole)}.remove({node.target.id})")
        case _:
            return node
    whole = noted(whole, WANT, AddressMode.OUTER)
    path = aliases.state_path(body, body.peek(whole)) if removals else None
    classes = ("list",) if isinstance(node.iter, ast.Subscript) else ("list", "deque")
    if path is None or getattr(path.type, "spelled", "") not in classes:
        return node
    left = body.new_name(whole, "left")
    index = body.new_name(whole, "index")
    holes = {"C": whole, "L": left, "I": index, "X": node.target}
    first = [written(form, node.target, **holes) for form in ("I = len(C) - L", "X = C[I]")]
    distances = written("range(len(C), 0, -1)", node.iter, C=whole)
    target = edited(left, ctx=ast.Store())
    made = edited(node, target=target, iter=distances, body=[*first, *node.body])
    since = len(body.unit[AliasTable].changes)
    excused = frozenset(map(body.span, removals))
    return noted(made, loop_sources.INDEXED, loop_sources.LoopIndexSource(whole, since, excused))


def _removals(nodes: list[ast.stmt], text: str) -> list[ast.stmt]:
    """Statements with some text, of which one pass through a block runs at most one."""
    for node in nodes:
        if isinstance(node, ast.Expr) and ast.unparse(node) == text:
            return [node]
        if isinstance(node, ast.If) and (
            found := _removals(node.body, text) + _removals(node.orelse, text)
        ):
            return found
    return []
