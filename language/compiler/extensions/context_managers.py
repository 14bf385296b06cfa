"""`with self.locked(n):` for a method under `@contextmanager`.

The method's statements replace the `with`, under new names, and its block replaces the `yield`.
"""

from __future__ import annotations

import ast
import inspect
from collections.abc import Callable, Iterator
from itertools import takewhile
from typing import Any

from quorate.support.annotations import signature_of

from ...syntax import imports, rewrites, wrappers
from ...syntax.facts import SyntaxFact
from ...syntax.forms import keep_text
from ...syntax.scopes import assigned_in
from ...syntax.templates import cloned
from ...syntax.wrappers import ENTRY
from ..dispatch import refusals

_NO_METHOD = "it needs a @contextmanager method of the spec, in the same file"
_JUMPS = ast.Return, ast.Break, ast.Continue

_MANAGERS = SyntaxFact[list[Any]]()
"""The context managers that were written out in a function."""


@rewrites.with_managers_opened.register
def opened(
    node: ast.FunctionDef, function: Any, spec: type, source: Callable[[Any], ast.FunctionDef]
) -> ast.FunctionDef:
    """A method with its managers written out. A `with` that stays is refused when it is met."""
    members = (one for owner in spec.__mro__ for one in vars(owner).values())
    if not any(function is one or function is wrappers.generator_of(one) for one in members):
        return node
    opener = _WithInliner(function, spec, source)
    made = cloned(node)
    opener.generic_visit(made)
    _MANAGERS.set(made, opener.used)
    return ast.fix_missing_locations(made)


class _WithInliner(ast.NodeTransformer):
    def __init__(self, function: Any, spec: type, source: Callable[[Any], ast.FunctionDef]) -> None:
        self.code = function.__code__
        self.spec = spec
        self.source = source
        self.used: list[Any] = []
        self.loops = 0  # around the node at hand

    def generic_visit(self, node: ast.AST) -> ast.AST:
        self.loops += isinstance(node, ast.For | ast.While)
        made = super().generic_visit(node)
        self.loops -= isinstance(node, ast.For | ast.While)
        return made

    def visit_FunctionDef(self, node: ast.FunctionDef) -> ast.stmt:
        return node

    def visit_For(self, node: ast.For) -> ast.AST:
        # `iteration.Watch` goes by lines, and could not tell two copies of a manager apart.
        before = len(self.used)
        made = self.generic_visit(cloned(node))
        twice = len(set(used := self.used[before:])) < len(used)
        return node if twice and any(map(_leaves, node.body)) else made

    def visit_With(self, node: ast.With) -> list[ast.stmt]:
        self.generic_visit(node)
        block = node.body
        for item in reversed(node.items):
            if isinstance(made := self._around(item, block), str):
                refusals.OBJECTION.set(node, made)
                return [node]
            block = made
        return block

    def _around(self, item: ast.withitem, block: list[ast.stmt]) -> list[ast.stmt] | str:
        """The statements of a manager around a block, or the reason why there are none."""
        match call := item.context_expr:
            case ast.Call(ast.Attribute(ast.Name("self"), name)):
                manager = wrappers.generator_of(inspect.getattr_static(self.spec, name, None))
            case _:
                return _NO_METHOD
        if manager is None or manager.__code__.co_filename != self.code.co_filename:
            return _NO_METHOD
        tree = cloned(self.source(manager))
        # In a loop, a local that is not set would have its value of the round before.
        unset = set(assigned_in(cloned(tree.body))) - {*signature_of(manager).parameters}
        if imports.names_of(manager):
            return f"{name} has an import"
        if self.loops and _may_read_unset(tree.body, unset):
            return f"it is in a loop, where the locals of {name} need a value on every path"
        self.used += [manager, *(_MANAGERS.get(tree) or ())]
        suffix = f"_in_{call.lineno}_{call.col_offset}"
        stores = _arguments(manager, call, suffix)
        place = _place(tree)
        if not _renamed(tree, suffix, {*self.code.co_varnames, *self.code.co_cellvars}):
            return f"{name} has a `match`, an inner function, `super`, or a global hidden here"
        if stores is None:
            return f"the arguments do not fit {name}, or are starred"
        if place is None:
            return f"{name} needs one `yield`, outside branches and loops, and no `return`"
        around, at, value = place
        _note_entries(tree)
        if any(map(_leaves, block)) and tree.body[-1] is not around[at]:
            return f"a jump leaves the block, and {name} has code after its `yield`"
        target = item.optional_vars or (value and ast.Name(f"yielded{suffix}", ast.Store()))
        if target:
            store = ast.Assign([target], value or ast.Constant(None))
            block = [ast.copy_location(store, call), *block]
        around[at : at + 1] = block
        return [*stores, *tree.body]


def _arguments(manager: Any, call: ast.Call, suffix: str) -> list[ast.stmt] | None:
    """An assignment for each parameter, in the order of evaluation."""
    signature = signature_of(manager)
    try:
        given = signature.bind(None, *call.args, **{k.arg or "": k.value for k in call.keywords})
    except TypeError:
        return None
    given.apply_defaults()
    stores: list[ast.stmt] = []
    for name, value in list(given.arguments.items())[1:]:
        if value is None or type(value) in (bool, int, str):
            value = ast.copy_location(ast.Constant(value), call)
        if not isinstance(value, ast.expr) or isinstance(value, ast.Starred):
            return None
        store = ast.Assign([ast.Name(name + suffix, ast.Store())], value)
        stores.append(ast.copy_location(store, value))
    return sorted(stores, key=lambda one: (one.lineno, one.col_offset))


def _place(node: ast.FunctionDef | ast.Try) -> tuple[list[ast.stmt], int, ast.expr | None] | None:
    """The block, index and value of the only `yield`, if it is in no branch or loop."""
    ends = [n for n in ast.walk(node) if isinstance(n, ast.Yield | ast.YieldFrom | ast.Return)]
    for at, one in enumerate(node.body if len(ends) == 1 else ()):
        match one:
            case ast.Expr(ast.Yield(value)):
                return node.body, at, value
            case ast.Try() if found := _place(one):
                return found
    return None


def _note_entries(tree: ast.FunctionDef) -> None:
    """Give each `try` around the `yield` the code that it runs before the block."""
    for node in ast.walk(tree):
        if isinstance(node, ast.Try) and node.handlers and _place(node):
            inside = (one for part in node.body for one in _until_yield(part))
            early = list(takewhile(lambda one: not isinstance(one, ast.Yield), inside))
            ENTRY.set(node, [*(ENTRY.get(node) or ()), *early])


def _until_yield(node: ast.stmt) -> Iterator[ast.AST]:
    """The parts of a statement as they run, split only on the way to the `yield`."""
    match node:
        case ast.Expr(ast.Yield(value) as pause):
            yield from filter(None, (value, pause))
        case ast.Try() if _place(node):
            yield from (one for part in node.body for one in _until_yield(part))
        case _:
            yield node


def _may_read_unset(block: list[ast.stmt], unset: set[str]) -> bool:
    """False if statements surely set some names before they read them. Removes those they set."""
    for statement in block:
        head: list[ast.AST | None] = [statement]
        arms: list[tuple[list[ast.stmt], set[str]]] = []
        match statement:
            case ast.If(test, then, orelse):
                head = [test]
                arms = [(then, {*unset}), (orelse, {*unset})]
            case ast.While(test, inner, orelse):
                head = [test]
                arms = [(inner, {*unset}), (orelse, {*unset}), ([], {*unset})]
            case ast.For(target, source, inner, orelse):
                head = [source]
                arms = [(inner, unset - _names(target, ast.Store)), (orelse, {*unset})]
                arms.append(([], {*unset}))
            case ast.Try(inner, handlers, orelse, last):
                head = []
                arms = [([*inner, *orelse], {*unset}), *((one.body, {*unset}) for one in handlers)]
        read = {name for one in filter(None, head) for name in _names(one, ast.Load)}
        read |= _names(statement.target, ast.Store) if type(statement) is ast.AugAssign else set()
        if read & unset or any(_may_read_unset(*arm) for arm in arms):
            return True
        if arms:
            unset &= set().union(*(left for _, left in arms))
        elif isinstance(statement, ast.Raise):
            unset.clear()
        elif isinstance(statement, ast.Assign | ast.AnnAssign) and statement.value:
            targets = getattr(statement, "targets", None) or [vars(statement)["target"]]
            unset -= {name for one in targets for name in _names(one, ast.Store)}
        if isinstance(statement, ast.Try) and _may_read_unset(last, unset):
            return True
    return False


def _names(node: ast.AST, use: type) -> set[str]:
    return {one.id for one in ast.walk(node) if isinstance(one, ast.Name) and type(one.ctx) is use}


def _renamed(tree: ast.FunctionDef, suffix: str, taken: set[str]) -> bool:
    """Give the locals a suffix. False if a name would change its meaning."""
    parts = [one for statement in tree.body for one in ast.walk(statement)]
    given = {one.arg for one in ast.walk(tree.args) if isinstance(one, ast.arg)}
    own = {*given, *assigned_in(cloned(tree.body))} - {"self"}  # It caches by node.
    bound = {one.id for one in parts if isinstance(one, ast.Name) and type(one.ctx) is ast.Store}
    for one in parts:
        match one:
            case ast.Assert() | ast.Raise():
                keep_text(one)
            case ast.Name(name) if name in own | bound:
                one.id += suffix
            case ast.Name(name) if name == "super" or name in taken - {"self"}:
                return False
            case ast.FunctionDef() | ast.Lambda() | ast.Match():
                return False
    return "self" in given


def _leaves(node: ast.AST, kinds: tuple[type, ...] = _JUMPS) -> bool:
    """True if a statement may jump out of its block."""
    if isinstance(node, ast.For | ast.While):  # A jump in its `else` belongs to an outer loop.
        returns = any(_leaves(one, (ast.Return,)) for one in node.body)
        return returns or any(_leaves(one, kinds) for one in node.orelse)
    return isinstance(node, kinds) or any(_leaves(one, kinds) for one in ast.iter_child_nodes(node))
