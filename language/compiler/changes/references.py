"""Elements that are picked from a list or dict, and then changed.

`site = choose(list(self.sites.values()))` is translated as a choice of a key, followed by
`site = self.sites[key]`, which makes `site` a second name. Loops over a selection work alike.
"""

from __future__ import annotations

import ast
from collections.abc import Callable

from ...declare import declarations
from ...ir.types import DictType, MapType, SeqType
from ...syntax import idioms, scopes, templates
from ...syntax.facts import SyntaxFact
from ...syntax.scopes import assigned_names, parents_in
from ...syntax.templates import edited, located, noted
from ..analysis import aliases, effects
from ..analysis.effects import effects_of
from ..core import construct, symbols
from ..core.alias_facts import AliasTable
from ..core.builder import Builder
from ..core.context import SelectedElements
from ..values import dict_reads
from . import loop_sources

BY_NAME = SyntaxFact[bool]()
"""A loop is written out for each name in a display."""


class _LoopsOverSelections(dict[ast.stmt, tuple[SelectedElements, int]]):
    """The loops of a function over picked elements, each with the number of changes at the pick."""


def by_key(body: Builder, node: ast.stmt, emit: Callable[[ast.stmt], None]) -> ast.stmt:
    """A statement that picks keys instead of elements, if the elements are changed later."""
    written = templates.written
    match node:
        case ast.Assign([target], ast.Call(args=[options], keywords=[]) as call) if body.is_call_of(
            call, declarations.choose
        ) or body.is_call_of(call, next):
            if effects.is_changed(body, target, body.node) and (picked := _among(body, options)):
                keys = written("iter(S)", call, S=picked.keys)
                if isinstance(picked.keys, ast.ListComp) and isinstance(options, ast.GeneratorExp):
                    lazy = ast.GeneratorExp(picked.keys.elt, picked.keys.generators)
                    keys = located(lazy, options)
                emit(written("K = F(S)", call, K=picked.key, F=call.func, S=keys))
                return edited(node, value=picked.value)
        case ast.Assign([ast.Name(name)], ast.ListComp() as value):
            users = _loops_over(body, name, node)
            picked = _picked(body, value) if users else None
            variable = getattr(picked.whole, "attr", 0) if picked else None
            if picked and symbols.position(body, picked.whole) == (variable,):
                keys = body.new_name(value, "keys")
                form = "K = set(S)" if picked.of_dict else "K = S"
                emit(written(form, value, K=keys, S=picked.keys))
                entry = picked._replace(keys=keys), len(body.unit[AliasTable].changes)
                body.states[_LoopsOverSelections].update(dict.fromkeys(users, entry))
        case ast.Assign([ast.Tuple(left) | ast.List(left)], ast.IfExp() as either):
            changed = any(
                effects.is_changed(body, n, body.node) or _is_augmented(body, n) for n in left
            )
            if changed and not effects_of(body, either):
                return edited(node, value=_by_item(body, either, emit))
        case ast.Assign(_, ast.Call() as call) if idioms.is_stored_back(body.node, node):
            method = edited(call.func, attr="setdefault")
            return edited(node, value=edited(call, func=method))
        case ast.For(ast.Name() as target, source, orelse=[]) if (
            _is_display(source)
            and effects.is_changed(body, target, node)
            and not any(map(scopes.jumps, node.body))
        ):
            if places := _places(body, source):
                names = [body.new_name(one) for one in places]
                for held, place in zip(names, places, strict=True):
                    emit(written("T = V", place, T=held, V=place))
                rounds = ([written("T = V", target, T=target, V=n), *node.body] for n in names)
                every = [one for turn in rounds for one in turn]
                return located(ast.If(ast.Constant(True), every, []), node)
        case ast.For() if node in body.states[_LoopsOverSelections]:
            return _loop(node, *body.states[_LoopsOverSelections][node])
        case ast.For(target, ast.ListComp() | ast.Call(ast.Name("list"), [ast.Attribute()])):
            if effects.is_changed(body, target, node) and (picked := _picked(body, node.iter)):
                return _loop(node, picked, len(body.unit[AliasTable].changes))
    return node


def chosen(body: Builder, call: ast.Call, emit: Callable[[ast.stmt], None]) -> ast.expr:
    """The receiver of `choose(self.queues).pop()` as a path, if it has one."""
    picked = _among(body, call.args[0]) if len(call.args) == 1 and not call.keywords else None
    if picked is None:
        return call
    emit(templates.written("K = F(iter(S))", call, K=picked.key, F=call.func, S=picked.keys))
    return picked.value


def _is_display(node: ast.expr) -> bool:
    return isinstance(node, ast.List | ast.Tuple) and all(
        isinstance(one, ast.Name | ast.Attribute | ast.Subscript) for one in node.elts
    )


def _by_item(body: Builder, node: ast.IfExp, emit: Callable[[ast.stmt], None]) -> ast.expr:
    """`(a, b) if c else (x, y)` as `(a if c else x, b if c else y)`, if it holds collections."""
    then, orelse = (getattr(arm, "elts", []) for arm in (node.body, node.orelse))
    if not (_is_display(node.body) and _is_display(node.orelse) and len(then) == len(orelse)):
        return node
    if not aliases.holds_live(body.peek(node).type):
        return node
    test = body.new_name(node.test)  # A later change must not alter the selection.
    emit(templates.written("T = True if C else False", node, T=test, C=node.test))
    items = [located(ast.IfExp(test, *pair), node) for pair in zip(then, orelse, strict=True)]
    return located(ast.Tuple([*items], ast.Load()), node)


def _places(body: Builder, node: ast.expr) -> list[ast.expr]:
    """The items of `[self.left, self.right]`, if each names a mutable object and cannot fail."""
    items = getattr(node, "elts", []) if _is_display(node) and not effects_of(body, node) else []
    values = (body.peek(one) for one in items)
    named = all(aliases.path_of(body.unit, v) and not construct.may_trap(v) for v in values)
    return items if named else []


def _among(body: Builder, node: ast.expr) -> SelectedElements | None:
    """Like `_picked`, and for a display of places as well."""
    if not (places := _places(body, node)):
        return _picked(body, node)
    key = body.new_name(node, "key")
    value = places[0]
    for at, one in enumerate(places[1:], 1):
        value = templates.written(f"A if K == {at} else B", node, A=one, K=key, B=value)
    keys = templates.written(f"range({len(places)})", node)
    return SelectedElements(node, keys, key, value, False)


def _loop(node: ast.For, picked: SelectedElements, since: int) -> ast.For:
    first = templates.written("T = V", node.target, T=node.target, V=picked.value)
    key = edited(picked.key, ctx=ast.Store())
    made = edited(node, target=key, iter=picked.keys, body=[first, *node.body])
    return noted(made, loop_sources.INDEXED, loop_sources.LoopIndexSource(picked.whole, since))


def _is_augmented(body: Builder, target: ast.expr) -> bool:
    """True for a name that stands left of `+=` or the like, which may change it in place."""
    stores = (one.target for one in parents_in(body.node) if isinstance(one, ast.AugAssign))
    return isinstance(target, ast.Name) and any(getattr(n, "id", "") == target.id for n in stores)


def _loops_over(body: Builder, name: str, node: ast.Assign) -> list[ast.For]:
    """The loops beside an assignment that change the elements of its list, which stays as it is."""
    once = assigned_names(body.node).get(name) == 1
    if not once or effects.is_changed(body, node.targets[0], body.node):
        return []
    parent = parents_in(body.node).get(node)
    beside = ast.iter_child_nodes(parent) if parent else ()
    loops = (n for n in beside if isinstance(n, ast.For) and getattr(n.iter, "id", "") == name)
    return [one for one in loops if effects.is_changed(body, one.target, one)]


def _picked(body: Builder, node: ast.expr) -> SelectedElements | None:
    written = templates.written
    whole = node
    view = ""
    if effects_of(body, node):
        return None
    match node:
        case ast.Call(ast.Name("list"), [inner], []):
            return _picked(body, inner)
        case ast.ListComp(item, [part]) | ast.GeneratorExp(item, [part]):
            found = ast.unparse(item) == ast.unparse(part.target) and _picked(body, part.iter)
            if not found or not part.ifs:
                return found or None
            test = located(ast.BoolOp(ast.And(), [*part.ifs, ast.Constant(True)]), node)
            holes = {"K": found.key, "S": found.keys, "T": part.target, "V": found.value, "C": test}
            return found._replace(keys=written("[K for K in S for T in [V] if C]", node, **holes))
        case ast.Call(ast.Attribute(inner, "values" | "items" as name), [], []):
            whole = inner
            view = name
        case ast.Call(ast.Name("enumerate"), [inner], []):
            whole = inner
            view = "items"
    if not isinstance(whole, ast.Name | ast.Attribute | ast.Subscript):
        return None
    path = aliases.path_of(body.unit, body.peek(whole))
    keyed = isinstance(getattr(node, "func", None), ast.Attribute)
    match path and path.type:
        case SeqType(element, spelled="list" | "deque") if not keyed:
            keys = written("range(len(D))", node, D=whole)
        case DictType(value=element) | MapType(value=element) if keyed:
            keys = whole
        case _:
            return None
    if not aliases.may_be_live(element):
        return None
    key = body.new_name(node, "key")
    entry = noted(written("D[K]", node, D=whole, K=key), dict_reads.PRESENT, True)
    value = written("K, V", node, K=key, V=entry) if view == "items" else entry
    return SelectedElements(whole, keys, key, value, keyed)
