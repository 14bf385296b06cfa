"""Selects the expressions of a function that yield addresses (see `encoding.py`).

A request starts at the names through which something is changed, and runs backwards through the
forms that hand objects on without looking at them. A form that is not listed here gets values.
"""

from __future__ import annotations

import ast
import builtins
import itertools
from collections import defaultdict
from collections.abc import Iterator
from dataclasses import is_dataclass
from typing import Any

from quorate.language.declare.declarations import choose
from quorate.language.syntax import scopes
from quorate.language.syntax.facts import SyntaxFact
from quorate.language.syntax.forms import keep_text, reread
from quorate.language.syntax.imports import global_named
from quorate.language.syntax.nodes import WANT, AddressMode, want_of
from quorate.language.syntax.scopes import assigned_in, own_statements
from quorate.language.syntax.templates import cloned, edited, located, noted, root_of, written
from quorate.language.values.tuples import as_dataclass

from ...analysis import aliases, effects
from ...analysis.effects import (
    ANYWHERE,
    CHANGING,
    effects_of,
    is_property,
    own_effects,
    record_methods,
)
from ...changes import references
from ...core.builder import Builder
from ...core.context import CrossRoundAnalysis
from ...dispatch import hooks

_RANKING = sorted, min, max
_OF_KEYS = len, list, choose, *_RANKING
_OF_FIRST = (
    list, next, choose, iter, reversed, enumerate, itertools.combinations, itertools.cycle,
    itertools.islice, itertools.pairwise, itertools.permutations,
)  # fmt: skip
_OF_ALL = zip, itertools.chain, itertools.product
_FILTERS = filter, itertools.filterfalse, itertools.takewhile, itertools.dropwhile
_ADDING = {
    "append": AddressMode.ADDRESS,
    "insert": AddressMode.ADDRESS,
    "extend": AddressMode.ELEMENTS,
}
_BLIND = {*_ADDING, "clear", "get", "pop", "reverse", "setdefault", "sort"}
"""The methods that do not compare elements, once `sort` has a key."""

LINKED = SyntaxFact[bool]()
"""A target becomes a plain second name."""
CHANGED = SyntaxFact[set[str]]()
"""The names through which a function changes an object."""
VARYING = SyntaxFact[set[str]]()
"""Those of them that stand for several objects in turn."""
SPLITS = SyntaxFact[bool]()
"""The rest of the block is translated in both arms of this branch."""
_SETTLED = SyntaxFact[bool]()
"""The object that a statement stores is read back already."""
REREADS = SyntaxFact[bool]()
"""A statement reads a stored object back."""


class ByRefFunctions(dict[tuple[ast.FunctionDef, bool], ast.FunctionDef], CrossRoundAnalysis):
    """The functions with their requests, by whether the caller wants an address."""


@hooks.request_addresses.register
def prepare(body: Builder, call: ast.Call | None = None) -> None:
    """Give a body the function with its requests, if the unit is translated with addresses."""
    result = call is not None and {want_of(call), want_of(call.func)} != {AddressMode.VALUE}
    key = body.node, result
    if key not in body.unit[ByRefFunctions]:
        body.unit[ByRefFunctions][key] = _ByRefRewriter(body, result).function()
    body.node = body.unit[ByRefFunctions][key]


def _stores(node: ast.AST) -> Iterator[tuple[ast.expr, ast.expr]]:
    """The targets of an assignment, each with its value."""
    match node:
        case ast.Assign([ast.Tuple(left)], ast.Tuple(right)) if len(left) == len(right):
            yield from zip(left, right, strict=True)
        case ast.Assign(several, value):
            yield from ((target, value) for target in several)
        case ast.AnnAssign(target, value=ast.expr() as value) | ast.NamedExpr(target, value):
            yield target, value


class _ByRefRewriter:
    """Rewrites one function. With `result`, its caller wants an address."""

    def __init__(self, body: Builder, result: bool) -> None:
        self.body = body
        self.result = result
        values = defaultdict(list)
        for target, value in (pair for node in ast.walk(body.node) for pair in _stores(node)):
            for name in scopes.names_in(target):
                values[name].append(value if isinstance(target, ast.Name) else target)
        self.own = {name for name, some in values.items() if all(map(self._is_container, some))}
        self.varying = {name for name, some in values.items() if len(some) > 1}
        self.mixed: set[str] = set()  # the names that may hold a new object
        for loop in own_statements(body.node):
            if isinstance(loop, ast.For) and loop.orelse:  # A `break` carries its names out.
                self.varying.update(scopes.names_in(loop.target))
        changed = effects_of(body, body.node)
        self.names = {
            root for root, depth in changed if isinstance(root, str) and depth > (root in self.own)
        }
        names = (node for node in ast.walk(body.node) if isinstance(node, ast.Name))
        self.names |= {name.id for name in names if body.span(name) in (body.unit.lost or ())}

    def function(self) -> ast.FunctionDef:
        node = self.body.node
        before = -1
        while before != len(self.names) + len(self.mixed):
            before = len(self.names) + len(self.mixed)
            made = self._copied(node.body)
        returns = None if self.result and self._is_live(node.returns) else node.returns
        function = noted(edited(node, body=made, returns=returns), CHANGED, self.names)
        VARYING.set(function, self.varying & self.names)
        return function

    def _called(self, node: ast.expr) -> Any:
        if not isinstance(node, ast.Call):
            return None
        name = getattr(node.func, "id", "")
        function = self.body.function
        if name in function.__code__.co_varnames:
            return None
        return global_named(function, node.func) or getattr(builtins, name, None)

    def _is_container(self, node: ast.expr) -> bool:
        """True for an expression that makes a list or dict."""
        made = isinstance(node, ast.List | ast.ListComp | ast.Dict | ast.DictComp)
        return made or self._called(node) in (list, sorted, dict, defaultdict)

    def _is_made(self, node: ast.expr) -> bool:
        """True for a call of a record's class, or an empty collection."""
        called = self._called(node)
        record = isinstance(called, type) and is_dataclass(as_dataclass(called))
        return record or ast.unparse(node) in ("[]", "{}", "set()", "deque()")

    def _is_live(self, annotation: ast.expr | None) -> bool:
        hint = annotation and ast.unparse(annotation) != "None" and self.body.hint(annotation)
        return bool(hint and aliases.holds_live(hint))

    def _is_path(self, node: ast.expr, *, steady: bool = False) -> bool:
        """True for a name with fields and keys. With `steady`, the keys must not change."""
        match node:
            case ast.Subscript(inner, key):
                fits = self._is_steady(key) if steady else not isinstance(key, ast.Slice)
                return fits and self._is_path(inner, steady=steady)
            case ast.Attribute(inner):
                return not is_property(self.body, node) and self._is_path(inner, steady=steady)
            case ast.Call(ast.Attribute(inner, "get" | "setdefault"), args):
                fits = not steady or all(map(self._is_steady, args[:1]))
                return fits and self._is_path(inner, steady=steady)
        return isinstance(node, ast.Name)

    def _is_steady(self, key: ast.expr) -> bool:
        named = isinstance(key, ast.Name) and key.id not in self.varying
        return named or isinstance(key, ast.Constant)

    def _is_wanted(self, target: ast.expr) -> bool:
        return not self.names.isdisjoint(scopes.names_in(target))

    def _is_kept(self, node: ast.expr) -> bool:
        """True for a path into a list or dict of this function that holds addresses."""
        while isinstance(node := root_of(node), ast.Call):
            node = node.func
        return getattr(node, "id", "") in self.own & self.names

    # --- Statements ---

    def _copied(self, node: Any) -> Any:
        match node:
            case [ast.stmt(), *_]:
                parts = (part for one in self._rereading(node) for part in self._hoisted(one))
                return [self._statement(part) for part in parts]
            case list():
                return [self._copied(one) for one in node]
            case ast.expr():
                return self._as(node, AddressMode.VALUE)
        return self._with(node) if isinstance(node, ast.AST) else node

    def _with(self, node: Any, **new: Any) -> Any:
        rest = {name: self._copied(old) for name, old in ast.iter_fields(node) if name not in new}
        return edited(node, **rest, **new)

    def _rereading(self, nodes: list[ast.stmt]) -> list[ast.stmt]:
        """A block in which a name that is stored and then changed is read back from its place."""
        out: list[ast.stmt] = []
        for node in nodes:
            again = None if _SETTLED.get(node) else reread(node)
            if again is None or not self._goes_on(again):
                out.append(node)
                continue
            out.append(noted(node, _SETTLED, True))
            (name,) = scopes.names_in(again.targets[0])
            self.names.add(name)
            self.own.discard(name)
            inner = own_statements(self.body.node)
            hidden = any(isinstance(one, ast.Try | ast.FunctionDef) for one in inner)
            if name in self.varying and (hidden or not _rename_last_value(out, name)):
                self.varying.remove(name)
            out.append(noted(again, REREADS, True))
        return out

    def _goes_on(self, again: ast.Assign) -> bool:
        """True if the function may change an object after it has stored it in the state."""
        body = self.body
        name = ast.unparse(again.targets[0])
        local = getattr(root_of(again.value), "id", "") in self.own
        nested = hasattr(body.function, "enclosing")
        if local or nested or any(is_property(body, one) for one in ast.walk(again)):
            return False
        for node in (one for one in own_statements(body.node) if isinstance(one, ast.stmt)):
            if (node.lineno, node.col_offset) > (again.lineno, again.col_offset):
                returned = isinstance(node, ast.Return) and getattr(node.value, "id", "") == name
                if (returned and self.result) or effects.is_changed(body, again.targets[0], node):
                    return True
        return False

    def _hoisted(self, node: ast.stmt) -> list[ast.stmt]:
        """Give a name to the computed object that a statement changes, as in `min(...).n += 1`."""
        first: list[ast.stmt] = []

        def named(value: ast.expr, stem: str) -> Any:
            first.append(store := written(f"_{stem} = V", value, V=value))
            return edited(store.targets[0], ctx=ast.Load())

        def rooted(path: ast.expr) -> ast.expr:
            if isinstance(path, ast.Name) or self._called(path) is super:
                return path
            if isinstance(path, ast.Attribute | ast.Subscript) and not is_property(self.body, path):
                return edited(path, value=rooted(path.value))
            made = path if self._is_path(path) else named(path, "object")
            self.names.add(getattr(made, "id", ""))
            return made

        match node:
            case ast.Assign([ast.Attribute(whole) | ast.Subscript(whole) as target], value) if (
                not self._is_path(whole)
            ):
                if any(isinstance(one, ast.Name) for one in ast.walk(value)):
                    value = named(value, "stored")
                node = edited(node, targets=[edited(target, value=rooted(whole))], value=value)
            case ast.Assign([ast.Tuple([ast.Name() as name, place])], ast.Tuple([old, new])):
                read = {getattr(n, "id", "") for one in (place, new) for n in ast.walk(one)}
                if ast.unparse(place) == ast.unparse(old) and name.id not in read:
                    first.append(edited(node, targets=[name], value=old))
                    node = edited(node, targets=[place], value=new)
            case ast.Assign([ast.Name() as name], value) if parts := self._defaulted(name, value):
                return parts
            case ast.AugAssign(ast.Attribute(whole) | ast.Subscript(whole) as target):
                node = edited(node, target=edited(target, value=rooted(whole)))
            case ast.Delete([ast.Subscript(whole) as target]):
                node = edited(node, targets=[edited(target, value=rooted(whole))])
            case ast.Expr(call) | ast.Assign(_, call) | ast.Return(ast.Call() as call):
                if isinstance(call, ast.Call) and own_effects(self.body, call):
                    node = edited(node, value=edited(call, func=rooted(call.func)))
        return [*first, node]

    def _defaulted(self, name: ast.Name, value: ast.expr) -> list[ast.stmt]:
        """`x = d.get(k, Job())` and the like as a branch between the old object and the new."""
        test = value
        match value:
            case ast.Call(ast.Attribute(old, "get"), [test, new], []):
                forms = ["X = N", "if T in O: X = O[T]"]
            case ast.BoolOp(ast.Or(), [old, new]):
                forms = ["X = O", "if not X: X = N"]
            case ast.IfExp(test, old, new):
                forms = ["if T: X = O\nelse: X = N"]
            case _:
                return []
        again = any(getattr(one, "id", "") == name.id for one in ast.walk(value))
        wanted = not again and name.id in self.names and self._is_made(new)
        if not wanted or effects_of(self.body, value):
            return []
        return [written(form, value, X=name, T=test, O=old, N=new) for form in forms]

    def _statement(self, node: ast.stmt) -> Any:
        match node:
            case ast.FunctionDef():
                return node
            case ast.AnnAssign(target, hint, ast.expr() as value) if self._is_wanted(target):
                if self._is_live(hint):
                    return self._statement(located(ast.Assign([target], value), node))
            case ast.If() if self.mixed & {*assigned_in([node])}:
                return noted(self._with(node), SPLITS, True)
            case ast.Assign([target], value):
                target, value = self._assignment(target, value)
                return edited(node, targets=[target], value=value)
            case ast.AugAssign(target, ast.Add(), value) if self._is_kept(target):
                if isinstance(target, ast.Name):
                    target = self._as(target, AddressMode.OUTER)
                    return edited(node, target=target, value=self._as(value, AddressMode.ELEMENTS))
            case ast.For(ast.Name(), ast.Tuple(items) | ast.List(items)) if all(
                isinstance(one, ast.Name) for one in items
            ) and not any(map(scopes.jumps, node.body)):
                self.names.update(map(ast.unparse, items if self._is_wanted(node.target) else ()))
                # It is written out, so locals can take part.
                return noted(self._with(node), references.BY_NAME, True)
            case ast.For(target, source) if self._is_wanted(target):
                if unfiltered := self._unfiltered(node):
                    return self._statement(unfiltered)
                source = self._whole(source) or self._as(source, AddressMode.ELEMENTS)
                return self._with(node, iter=source)
            case ast.Return(ast.expr() as value) if self.result:
                return edited(node, value=self._as(value, AddressMode.ADDRESS))
        return self._with(node)

    def _unfiltered(self, node: ast.For) -> ast.For | None:
        """A loop over a lazy filter, as one that tests each element when its turn has come."""
        each = written("_each", node.iter)
        only = written("[E]", each, E=each)
        test = node.iter
        match node.iter:
            case ast.GeneratorExp(ast.Name(name), [part]) if ast.unparse(part.target) == name:
                source = part.iter
                test = edited(test, generators=[edited(part, iter=only)])
            case ast.Call(_, [ast.Lambda() | ast.Constant() as function, source]) if (
                self._called(node.iter) is filter
            ):
                test = edited(test, args=[function, only])
            case _:
                return None
        turn = written("if [0 for _kept in S]: T = E", each, S=test, T=node.target, E=each)
        turn.body += node.body
        return edited(node, target=edited(each, ctx=ast.Store()), iter=source, body=[turn])

    def _assignment(self, target: ast.expr, value: ast.expr) -> tuple[ast.expr, ast.expr]:
        want = AddressMode.VALUE
        made = self._copied(target)
        match target:
            case ast.Name(name) if name in self.names:
                if name not in self.own and self._is_made(value):
                    self.mixed.add(name)
                    self.varying.discard(name)
                once = name not in self.varying and name not in self.own
                if once and self._is_path(value, steady=True) and not self._is_kept(value):
                    want = AddressMode.OUTER
                else:
                    want = AddressMode.ADDRESS
                    made = noted(made, LINKED, True) if once else made
            case ast.Tuple(parts) | ast.List(parts) if self._is_wanted(target):
                if not any(isinstance(one, ast.Attribute | ast.Subscript) for one in parts):
                    want = AddressMode.ELEMENTS
                    linked = self.names - self.varying - self.own
                    made.elts = [noted(n, LINKED, getattr(n, "id", 0) in linked) for n in made.elts]
            case ast.Subscript(ast.Name(), key) if self._is_kept(target):
                want = AddressMode.ELEMENTS if isinstance(key, ast.Slice) else AddressMode.ADDRESS
        return made, self._as(value, want)

    def _whole(self, node: ast.expr) -> Any:
        """The source of a loop that goes by key or index anyway. None for any other."""
        match node:
            case ast.Call(ast.Attribute(inner, "values" | "items") as view) if self._is_path(inner):
                func = edited(view, value=self._as(inner, AddressMode.OUTER))
                return noted(edited(node, func=func), WANT, AddressMode.OUTER)
            case ast.Call(ast.Name("list"), [ast.Call(ast.Attribute()) as inner]) | ast.Call(
                ast.Name("enumerate"), [ast.Name() | ast.Attribute() | ast.Subscript() as inner]
            ):
                made = self._whole(inner)
                return made and noted(edited(node, args=[made]), WANT, AddressMode.OUTER)
        return self._as(node, AddressMode.OUTER) if self._is_path(node) else None

    # --- Expressions ---

    def _as(self, node: ast.expr, want: AddressMode) -> Any:
        """A copy of an expression that yields what is wanted."""
        made = None if want is AddressMode.VALUE else self._handing_on(node, want)
        return noted(made or self._using(node), WANT, want)

    def _each(self, nodes: list[ast.expr], want: AddressMode) -> list[ast.expr]:
        return [
            self._as(one, AddressMode.VALUE if type(one) is ast.Starred else want) for one in nodes
        ]

    def _using(self, node: ast.expr) -> Any:
        """An expression whose own value is not followed."""
        match node:
            case ast.NamedExpr(name, value):
                target, value = self._assignment(name, value)
                return edited(node, target=target, value=value)
            case ast.Subscript(inner) if getattr(root_of(inner), "id", "") in self.names:
                return self._with(node, value=self._as(inner, AddressMode.OUTER))
            case ast.Compare(left, [ast.Is() | ast.IsNot()], [right]):
                if not isinstance(right, ast.Constant):
                    self.names |= {one.id for one in (left, right) if isinstance(one, ast.Name)}
            case ast.Compare(_, [ast.In() | ast.NotIn()], [ast.Name() as whole]):
                return self._with(node, comparators=[noted(whole, WANT, AddressMode.KEYS)])
            case ast.Call(_, [ast.Name() as whole]) if self._called(node) in _OF_KEYS:
                return self._with(node, args=[noted(whole, WANT, AddressMode.KEYS)])
            case ast.ListComp() | ast.GeneratorExp() | ast.SetComp() | ast.DictComp():
                return self._with(node, generators=self._generators(node.generators))
            case ast.Call(ast.Attribute(inner, name) as method, args) if name in CHANGING | _BLIND:
                if name in _BLIND and self._is_kept(inner) and not isinstance(inner, ast.Attribute):
                    node = _with_key(node) if name == "sort" else node
                    func = edited(method, value=self._as(inner, AddressMode.OUTER))
                    args = self._each(args, _ADDING.get(name, AddressMode.VALUE))
                    return self._with(node, func=func, args=args)
            case ast.Call(func, args) if self._changes_objects(node):
                wants = (
                    AddressMode.OUTER if self._is_path(one) else AddressMode.ADDRESS for one in args
                )
                args = [self._each([one], want)[0] for one, want in zip(args, wants, strict=True)]
                return self._with(node, func=self._receiver(func), args=args)
        return self._with(node)

    def _changes_objects(self, call: ast.Call) -> bool:
        """True for the call of a helper that may change its arguments."""
        builtin = isinstance(self._called(call), type(len))
        return not builtin and any(one.root == ANYWHERE for one in own_effects(self.body, call))

    def _receiver(self, func: ast.expr) -> Any:
        self.names.add(getattr(root_of(func), "id", ""))
        return self._copied(func)

    def _generators(self, parts: list[ast.comprehension]) -> list[ast.comprehension]:
        wants = {True: AddressMode.ELEMENTS, False: AddressMode.VALUE}
        return [
            self._with(p, iter=self._as(p.iter, wants[self._is_wanted(p.target)])) for p in parts
        ]

    def _handing_on(self, node: ast.expr, want: AddressMode) -> Any:
        """An expression that passes a request to its operands. None if it has no such operands."""
        match node:
            case ast.Name(name) | ast.NamedExpr(ast.Name(name)):
                self.names.add(name)
            case ast.Subscript(inner, ast.Slice()):
                return self._with(node, value=self._as(inner, AddressMode.LIST))
            case ast.Subscript(inner) | ast.Attribute(inner):
                return self._with(node, value=self._as(inner, AddressMode.OUTER))
            case ast.Starred(inner):
                return edited(node, value=self._as(inner, AddressMode.ELEMENTS))
            case ast.List(items) | ast.Tuple(items):
                starred = any(isinstance(one, ast.Starred) for one in items)
                if isinstance(node, ast.List) or want is AddressMode.ELEMENTS or not starred:
                    return edited(node, elts=[self._as(one, AddressMode.ADDRESS) for one in items])
            case ast.Dict(keys, values) if all(keys):
                return self._with(node, values=self._each(values, AddressMode.ADDRESS))
            case ast.BinOp(left, ast.Add(), right):
                left = self._as(left, AddressMode.LIST)
                right = self._as(right, AddressMode.LIST)
                return edited(node, left=left, right=right)
            case ast.IfExp(_, then, orelse):
                return self._with(node, body=self._as(then, want), orelse=self._as(orelse, want))
            case ast.BoolOp(ast.Or(), [first, other]) if not effects_of(self.body, first):
                return self._handing_on(located(ast.IfExp(first, first, other), node), want)
            case ast.ListComp(item, parts) | ast.GeneratorExp(item, parts):
                item = self._as(item, AddressMode.ADDRESS)
                return edited(node, elt=item, generators=self._generators(parts))
            case ast.DictComp(_, ast.expr() as item, parts):
                item = self._as(item, AddressMode.ADDRESS)
                return self._with(node, value=item, generators=self._generators(parts))
            case ast.Call():
                return self._call(node, want)
        return None

    def _call(self, node: ast.Call, want: AddressMode) -> Any:
        called = self._called(node)
        args = node.args
        if any(isinstance(one, ast.Starred) for one in args):
            return None
        if called in _RANKING:
            args = self._each(args, AddressMode.ELEMENTS if len(args) == 1 else AddressMode.ADDRESS)
            return self._with(_with_key(node), args=args)
        if called in (*_OF_FIRST, *_OF_ALL) or (called is tuple and want is AddressMode.ELEMENTS):
            later = AddressMode.ELEMENTS if called in _OF_ALL else AddressMode.ADDRESS
            others = self._each(args[1:], later)
            return self._with(node, args=[*self._each(args[:1], AddressMode.ELEMENTS), *others])
        if called in _FILTERS and len(args) == 2:
            test = _identity(node) if ast.unparse(args[0]) == "None" else self._copied(args[0])
            return self._with(node, args=[test, self._as(args[1], AddressMode.ELEMENTS)])
        match node.func:
            case ast.Attribute(inner, "copy") if not args and called is None:
                want = AddressMode.LIST
            case ast.Attribute(inner, "values" | "items") if want is AddressMode.ELEMENTS:
                want = AddressMode.ENTRIES
            case ast.Attribute(inner, name) if (
                name not in vars(list) | vars(dict)
                and record_methods(self.body, name)
                and not self._is_path(inner)
            ):
                want = AddressMode.OUTER
            case _:
                self._receiver(node.func)
                return None
        return self._with(node, func=edited(node.func, value=self._as(inner, want)))


def _rename_last_value(nodes: list[ast.stmt], name: str) -> bool:
    """Rename a local from its last assignment in a block on. False if that could be noticed."""
    for start, node in reversed(list(enumerate(nodes))):
        if scopes.jumps(node):
            break
        if name in assigned_in([node]):
            if not isinstance(node, ast.Assign | ast.AnnAssign):
                break
            if sum(getattr(one, "id", "") == name for one in ast.walk(node)) > 1:
                break
            nodes[start:] = cloned(nodes[start:])
            for one in (one for later in nodes[start:] for one in ast.walk(later)):
                keep_text(one)
                if isinstance(one, ast.Name) and one.id == name:
                    one.id = f"{name}_in_{node.lineno}_{node.col_offset}"
            return True
    return False


def _identity(at: ast.expr) -> Any:
    return written("lambda item: item", at)


def _with_key(call: ast.Call) -> ast.Call:
    """A call that ranks by a key, which is computed from the objects and not their addresses."""
    others = [one for one in call.keywords if ast.unparse(one) != "key=None"]
    if any(one.arg == "key" for one in others):
        return call
    return edited(call, keywords=[*others, located(ast.keyword("key", _identity(call)), call)])
