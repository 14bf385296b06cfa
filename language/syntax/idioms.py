"""Recognizes by their syntax some common uses of constructs that are refused in general."""

from __future__ import annotations

import ast
from collections.abc import Callable
from functools import lru_cache
from itertools import permutations
from typing import Any, cast

from .scopes import is_none, parents_in

Blind = Callable[[ast.AST], bool]
"""False for a call or comprehension that sees an order, though its syntax does not say so."""

_ORDERLESS = ("set", "frozenset", "Set", "sum", "min", "max", "any", "all", "sorted")
_SET_METHODS = "union", "intersection", "difference", "issubset", "issuperset", "isdisjoint"


def _uses(within: ast.AST, target: ast.Name) -> list[ast.AST]:
    return [n for n in ast.walk(within) if getattr(n, "id", "") == target.id and n is not target]


def following(function: ast.FunctionDef, node: ast.AST) -> list[ast.stmt]:
    """The statements after one in its block."""
    parent = parents_in(function).get(node)
    for block in (getattr(parent, "body", []), getattr(parent, "orelse", [])):
        if node in block:
            return list(block[block.index(node) + 1 :])
    return []


def is_consumed_at_once(function: ast.FunctionDef, iterator: ast.expr) -> bool:
    """True for `found = (x for ...)` if the next statement begins with its only use, a fold."""
    match parents_in(function).get(iterator):
        case ast.Assign([ast.Name() as target]) as node if later := following(function, node):
            first = getattr(later[0], "value", None)
            match first.left if isinstance(first, ast.Compare) else first:
                case ast.Call(ast.Name(name), [use]) if name in (*_ORDERLESS, "list", "tuple"):
                    return _uses(function, target) == [use]
    return False


def is_stored_back(function: ast.FunctionDef, node: ast.stmt) -> bool:
    """True for `x = d.get(k, [])` if `x.append(...)` and `d[k] = x` follow."""
    match node:
        case ast.Assign([ast.Name(name)], ast.Call(ast.Attribute(whole, "get"), [key, empty])):
            pass
        case _:
            return False
    match following(function, node):
        case [
            ast.Expr(ast.Call(ast.Attribute(ast.Name(changed), "append" | "add"), [item])),
            ast.Assign([ast.Subscript(same, at)], ast.Name(stored)),
            *_,
        ] if name == changed == stored and ast.unparse(empty) in ("[]", "set()"):
            parts = (part for one in (key, item) for part in ast.walk(one))
            simple = ast.Name | ast.Constant | ast.Attribute | ast.Tuple | ast.Load
            plain = all(isinstance(part, simple) for part in parts)
            return plain and (ast.dump(whole), ast.dump(key)) == (ast.dump(same), ast.dump(at))
    return False


def ignores_inner_order(function: ast.FunctionDef, source: ast.expr, blind: Blind) -> bool:
    """True if the order within each tuple from `combinations(...)` or `zip(*...)` cannot show."""
    parents = parents_in(function)
    match user := parents.get(source := _as_written(function, source)):
        case ast.Call(ast.Name("map"), [ast.Name(name) as mapped, _]):
            return name in _ORDERLESS and blind(ast.Call(mapped, [], []))
        case ast.Call(ast.Name("list" | "tuple"), [_]):
            return ignores_inner_order(function, user, blind)
        case ast.GeneratorExp() if isinstance(outer := parents[user], ast.Call):
            chained = ast.unparse(outer.func).endswith("chain.from_iterable")
            return chained and ignores_inner_order(function, outer, blind)
        case ast.Call(ast.Name("choose")):
            match parents[user]:
                case ast.Assign([ast.Name() as chosen]):
                    uses = _uses(function, chosen)
                    return all(_is_orderless(parents, use, blind) for use in uses)
            return _is_orderless(parents, user, blind)
        case ast.comprehension(target) as part:
            scope = parents[part]
        case ast.For(target, orelse=[]) as scope:
            pass
        case _:
            return False
    match target:
        case ast.Name():
            return all(_is_orderless(parents, use, blind) for use in _uses(scope, target))
        case ast.Tuple([left, right]) if swapped := _swapped(left, right):
            tested = getattr(getattr(parents[scope], "func", None), "id", "") in ("any", "all")
            if tested and isinstance(scope, ast.GeneratorExp) and isinstance(scope.elt, ast.BoolOp):
                # Only the truth of each operand counts, as for a comparison.
                tests: list[ast.expr] = [ast.Compare(one, [], []) for one in scope.elt.values]
                scope = ast.GeneratorExp(ast.BoolOp(scope.elt.op, tests), scope.generators)
            parts = getattr(scope, "generators", [])[1:2]
            zipped = {x: y for one in parts for x, y in permutations(_zipped(one), 2)}
            others = (_form(scope, target, names) for names in (swapped, zipped | swapped))
            return _form(scope, target, {}) in others
    return False


def _swapped(left: ast.expr, right: ast.expr) -> dict[str, str]:
    """The renaming that exchanges two targets of one shape; empty if there is none."""
    ours, theirs = ([getattr(n, "id", "") for n in getattr(t, "elts", [t])] for t in (left, right))
    names = {*ours, *theirs} - {""}
    if type(left) is not type(right) or not len(names) == 2 * len(ours) == 2 * len(theirs):
        return {}
    return dict(zip(ours + theirs, theirs + ours, strict=True))


def _as_written(function: ast.FunctionDef, node: ast.expr) -> ast.expr:
    """The author's expression of which a node is a copy, or else the node."""

    def place(one: ast.AST) -> list[object]:
        return [type(one), *(getattr(one, name, None) for name in one._attributes)]

    parents = parents_in(function)
    same = [] if node in parents else [one for one in parents if place(one) == place(node)]
    return cast(ast.expr, same[0]) if len(same) == 1 else node


def _zipped(node: ast.AST) -> dict[str, ast.expr]:
    """The names and sources of `for x, y in zip(xs, ys)`."""
    match getattr(node, "target", None), getattr(node, "iter", None):
        case ast.Tuple([ast.Name(x), ast.Name(y)]), ast.Call(ast.Name("zip"), [xs, ys], []):
            return {x: xs, y: ys} if x != y else {}
    return {}


def only_tests_agreement(function: ast.FunctionDef, node: ast.expr) -> bool:
    """True for the subscripts in `all(x.f == xs[0].f for x in xs)`, or `in xs[1:]`.

    Also for the target `first, *rest`, if such a test is the only use of both names.
    """
    for call in parents_in(function):
        match call:
            case ast.Call(
                ast.Name("all"),
                [
                    ast.GeneratorExp(
                        ast.Compare(left, [ast.Eq()], [right]),
                        [ast.comprehension(ast.Name(each), source, [])],
                    )
                ],
            ):
                roots = _roots(left, right)
            case _:
                continue
        texts = {ast.unparse(one) for one in roots}
        if len(_uses(call, ast.Name(each))) != 2:
            continue
        match node:
            case ast.Subscript(ast.Name(whole)) if node in (*roots, source):
                sources = whole, f"{whole}[1:]"
                return texts == {each, f"{whole}[0]"} and ast.unparse(source) in sources
            case ast.Tuple([ast.Name() as first, ast.Starred(ast.Name() as rest)]):
                alone = _uses(function, rest) == [source] and len(_uses(function, first)) == 1
                if alone and texts == {each, first.id}:
                    return True
    return False


def _roots(left: ast.expr, right: ast.expr) -> tuple[ast.expr, ast.expr]:
    """Two expressions without the fields that both end in."""
    match left, right:
        case ast.Attribute(one, name), ast.Attribute(other, same) if name == same:
            return _roots(one, other)
    return left, right


def separate_stores(function: ast.FunctionDef, node: ast.Assign) -> list[tuple[ast.Name, ast.expr]]:
    """The parts of `seen, todo = set(), [root]`, if it makes collections one by one."""
    match node:
        case ast.Assign([ast.Tuple(targets)], ast.Tuple(values)) if len(targets) == len(values):
            names = [one for one in targets if isinstance(one, ast.Name)]
            inner = [one for one in parents_in(function) if isinstance(one, ast.FunctionDef)]
            read = any(_uses(scope, name) for scope in (*values, *inner) for name in names)
            starred = any(isinstance(one, ast.Starred) for one in values)
            if names == targets and not (read or starred) and any(map(_is_collection, values)):
                return list(zip(names, values, strict=True))
    return []


def _is_collection(node: ast.expr) -> bool:
    if isinstance(node, ast.Call):
        return getattr(node.func, "id", "") in ("set", "list", "dict", "deque")
    return isinstance(
        node, ast.List | ast.Set | ast.Dict | ast.ListComp | ast.SetComp | ast.DictComp
    )


def _is_orderless(parents: dict[ast.AST, ast.AST], use: ast.AST, blind: Blind) -> bool:
    match parents[use]:
        case ast.Call(ast.Name(name), [_], []) as call:
            return name in (*_ORDERLESS, "len") and blind(call)
        case ast.Compare(_, [ast.In() | ast.NotIn()], [whole]):
            return whole is use
        case ast.comprehension() as part:
            scope = parents[part]
            unordered = isinstance(scope, ast.SetComp) or _is_orderless(parents, scope, blind)
            return unordered and blind(scope)
        case ast.Starred() as items:
            return isinstance(parents[items], ast.Set) or _is_set_operand(parents, items)
    return _is_set_operand(parents, use)


def _is_set_operand(parents: dict[ast.AST, ast.AST], use: ast.AST) -> bool:
    """True for an argument of a method of a new set, as in `set().union(*rows)`."""
    match parents[use]:
        case ast.Call(ast.Attribute(ast.Call(ast.Name("set" | "frozenset")), name), operands, []):
            return name in _SET_METHODS and use in operands
    return False


def _form(node: Any, skipped: ast.AST, names: dict[str, str]) -> str:
    """Syntax with names replaced, and with the operands of commutative operators sorted."""

    def unordered(kind: object, *operands: ast.expr) -> str:
        return f"{kind}{sorted(_form(one, skipped, names) for one in operands)}"

    match node:
        case _ if node is skipped:
            return ""
        case ast.Name(name):
            return names.get(name, name)
        case ast.Compare(left, [ast.Eq() | ast.NotEq() | ast.Is() | ast.IsNot() as same], [right]):
            return unordered(type(same), left, right)
        case ast.Compare(left, [ast.Eq(), ast.Eq()], others):
            return unordered("==", left, *others)
        case ast.BinOp(left, ast.BitAnd() | ast.BitXor() as op, right):
            return unordered(type(op), left, right)
        case ast.Call(ast.Attribute(left, "isdisjoint" | "intersection" as name), [right]):
            return unordered(name, left, right)
        case ast.Call(
            ast.Name("min" | "max" as name),
            [ast.Call(ast.Name("len")), ast.Call(ast.Name("len"))] as sizes,
            [],
        ):
            return unordered(name, *sizes)
        case ast.Set(items) | ast.Call(ast.Name("frozenset"), [ast.Tuple(items) | ast.List(items)]):
            return unordered(type(node), *items)
        case ast.comprehension() if pairs := _zipped(node):
            bound = (ast.Tuple([ast.Name(name), source]) for name, source in pairs.items())
            return unordered("zip", *bound) + _form(node.ifs, skipped, names)
        case ast.Call(ast.Name("abs"), [ast.BinOp(left, ast.Sub(), right)]):
            return unordered("abs", left, right)
        case ast.BoolOp(junction, values) if all(isinstance(one, ast.Compare) for one in values):
            return unordered(type(junction), *values)
        case list():
            return str([_form(one, skipped, names) for one in node])
    if not isinstance(node, ast.AST):
        return repr(node)
    return f"{type(node)}{[_form(value, skipped, names) for _, value in ast.iter_fields(node)]}"


def is_only_iterated(function: ast.FunctionDef, name: str) -> bool:
    """True if a name is read only as the source of loops and comprehensions."""
    names = (one for one in parents_in(function) if isinstance(one, ast.Name) and one.id == name)
    reads = (one for one in names if isinstance(one.ctx, ast.Load))
    return all(getattr(parents_in(function)[one], "iter", None) is one for one in reads)


def is_only_searched(function: ast.FunctionDef, node: ast.expr) -> bool:
    """True if the class of a collection cannot show, as in `for x in d.get(k, ())`."""
    parents = parents_in(function)
    node = _as_written(function, node)
    return node in parents and (
        getattr(parents[node], "iter", None) is node or _is_orderless(parents, node, lambda _: True)
    )


def needs_hint(node: ast.expr) -> bool:
    """True for a display or a call that takes its type from its context."""
    match node:
        case ast.Set() | ast.List() | ast.Call(func=ast.Name(id="each")):
            return True
        case ast.BinOp(ast.List([item]), ast.Mult()):
            return is_none(item)
        case ast.Tuple(elts=items):
            return not items or any(is_none(item) or needs_hint(item) for item in items)
        case ast.Call(func=ast.Name(id="empty" | "set" | "Set"), args=arguments):
            return not arguments or isinstance(arguments[0], ast.Constant)
    return False


@lru_cache(maxsize=1024)
def is_only_tested(function: ast.FunctionDef, name: str) -> bool:
    """True if a function stores to a local once, and uses nothing but its truth value."""
    tests: set[ast.AST] = set()
    others = 0
    for node in ast.walk(function):  # Parents come before their children.
        match node:
            case ast.If() | ast.While() | ast.IfExp() | ast.Assert():
                tests.add(node.test)
            case ast.UnaryOp(op=ast.Not()):
                tests.add(node.operand)
            case ast.Call(func=ast.Name(id="require" | "bool")):
                tests.update(node.args)
            case ast.BoolOp() if node in tests:
                tests.update(node.values)
            case ast.Name(id=used) | ast.arg(arg=used) if used == name:
                others += node not in tests
    return others == 1
