"""Finds the variables that a session keeps by itself, beside the code that it calls.

After `self.till.redeem(); self.paid += 1`, the value of `self.paid` is right whatever the code did.
The search marks each attribute, local and function on which the code may have an influence. A
variable that is shown without any of those is the session's own.
"""

from __future__ import annotations

import ast
from collections.abc import Collection, Iterable, Iterator
from functools import cache

from .syntax import (
    CHANGING,
    PASSING,
    Definition,
    called_name,
    imported_names,
    named_entries,
    nodes_in,
)

_SETUP = "__init__", "start", "begin", "setup", "fork"
_COPYING = "list", "set", "dict", "sorted", "copy", "deepcopy", "deque", "Counter"


class CopySearch:
    """The influence of the code on those `functions` of an adapter's files that have run.

    The names that their `trees` import may be objects of the code. Quorate calls the `steps`.
    """

    def __init__(
        self,
        functions: Collection[Definition],
        trees: Collection[ast.Module],
        steps: Collection[str] = ("apply",),
    ) -> None:
        self._functions = functions
        self._places = cache(self._places_in)  # The search comes to a node in each of its rounds.
        self._parts = cache(_parts)
        self._calls = cache(_calls)
        self._names = {function.name for function in functions}
        self._handlers = set(_handlers(trees))
        applies = (function for function in functions if function.name == "apply")
        self._labels = {f"apply.{label.arg}" for step in applies for label in step.args.args[1:2]}
        called = {name for node in nodes_in(functions) for name in self._own_callees(node)}
        imported = {name for tree in trees for name in imported_names(tree)} - PASSING
        # The code calls the others back.
        self._influenced = self._names - {*called, *_SETUP, *steps, "project"}
        self._influenced.update(f"{scope}.{name}" for scope in self._names for name in imported)
        self._stored: set[str] = set()  # in steps
        self._scope = ""
        nodes = list(nodes_in(functions))
        # A value stays a copy although the code is given it, or has supplied the first one.
        self._values = {ast.unparse(x) for node in nodes for x in _recomputed(node)}
        # So does a collection that is a copy at first, unless it holds objects.
        changed = {ast.unparse(x) for node in nodes for x in _changed_in_place(node)}
        self._collections = changed - {ast.unparse(x) for node in nodes for x in _with_fields(node)}
        known = -1
        while known < len(self._influenced) + len(self._stored):
            known = len(self._influenced) + len(self._stored)
            for function in functions:
                self._scope = function.name
                self._follow(function.body, is_decided=function.name in self._influenced)

    def kept(self, variables: set[str]) -> set[str]:
        """The variables that steps write, and that `project` shows without the code."""
        self._scope = "project"
        projections = [function for function in self._functions if function.name == "project"]
        entries = [entry for function in projections for entry in named_entries(function)]
        # A variable without an entry comes from `**state`, or else from all that is returned.
        rest: list[ast.AST] = [value for name, value in entries if not name]
        if not entries:
            rest = [node for node in nodes_in(projections) if isinstance(node, ast.Return)]
        unnamed = variables.difference(name for name, _ in entries)
        shown = [*entries, *((name, value) for name in unnamed for value in rest)]
        stored = {name for name, value in shown if self._places(value) & self._stored}
        return (variables & stored) - {name for name, value in shown if self._is_influenced(value)}

    def _follow(self, nodes: Iterable[ast.AST], *, is_decided: bool) -> None:
        """Follow some nodes in order. `is_decided` is true if the code decides that they run."""
        for node in nodes:
            self._note_effect(node, is_decided=is_decided)
            branches = self._branches_on_code(node)
            self._follow(self._parts(node), is_decided=is_decided or branches)
            if branches:
                is_decided |= any(isinstance(x, ast.Return | ast.Continue) for x in ast.walk(node))

    def _branches_on_code(self, node: ast.AST) -> bool:
        match node:
            case ast.If(value) | ast.While(value) | ast.Match(value) | ast.For(iter=value):
                return self._is_influenced(value)
            case ast.Try(handlers=handlers):
                return not all(isinstance(handler.body[0], ast.Raise) for handler in handlers)
        return isinstance(node, ast.Lambda | ast.AsyncFor | Definition)

    def _note_effect(self, node: ast.AST, *, is_decided: bool) -> None:
        match node:
            case ast.Assign(targets):
                places = set[str]().union(*map(self._owners, targets))
            case ast.AugAssign() | ast.AnnAssign() | ast.NamedExpr() | ast.comprehension():
                places = self._owners(node.target)
            case ast.withitem(_, ast.expr() as target):
                places = self._owners(target)
            case ast.Return():
                places = {f"{self._scope}()"}
            case ast.Call() if callees := self._own_callees(node):
                if is_decided or any(map(self._is_influenced, (*node.args, *node.keywords))):
                    self._influenced |= callees
                return
            case ast.Call(ast.Attribute(target, method)) if not self._may_call_code(node):
                if method not in CHANGING:
                    return
                places = self._owners(target)
            case ast.Call() if self._may_call_code(node):
                given = set[str]().union(*map(self._places, (*node.args, *node.keywords)))
                given -= self._values
                self._influenced.update(place for place in given if place.startswith("self."))
                return
            case _:
                return
        is_influenced = is_decided or self._is_influenced(node)
        if self._scope in _SETUP:
            if is_influenced:
                copies = self._collections if _is_copy(getattr(node, "value", node)) else set()
                self._influenced |= places - self._values - copies
        elif is_influenced:
            self._influenced |= places
        elif self._places(node) & self._stored:
            self._stored |= places
        else:
            self._stored.update(place for place in places if place.startswith("self."))

    def _own_callees(self, node: ast.AST) -> set[str]:
        match node:
            case ast.Call(ast.Name(name) | ast.Attribute(ast.Name("self"), name)):
                return {name} & self._names
            case ast.Call(function) if _is_lookup(function):
                return self._handlers
        return set()

    def _may_call_code(self, node: ast.AST) -> bool:
        if not isinstance(node, ast.Call) or self._own_callees(node):
            return False
        if (places := self._places(node.func)) and places <= self._labels:
            return False
        is_builtin = called_name(node) in PASSING or called_name(node) in CHANGING
        return not is_builtin or bool(self._places(node.func) & self._influenced)

    def _is_influenced(self, value: ast.AST) -> bool:
        calls_code = any(map(self._may_call_code, self._calls(value)))
        return calls_code or bool(self._places(value) & self._influenced)

    def _owners(self, target: ast.expr) -> set[str]:
        """The places that a store changes."""
        match target:
            case ast.Tuple(parts) | ast.List(parts):
                return set[str]().union(*map(self._owners, parts))
            case ast.Subscript(value):
                return self._owners(value)
        return self._places(target)

    def _places_in(self, value: ast.AST) -> set[str]:
        """Each `self.attribute`, `function.local` and `function()` in a value."""
        found: set[str] = set()
        enumerations: set[ast.AST] = set()
        for node in ast.walk(value):
            match node:
                case ast.Attribute(owner, name) if name.isupper() and _is_class(owner):
                    enumerations.update(ast.walk(owner))
                case ast.Call() if _is_lookup(node):
                    found.update(f"{name}()" for name in self._handlers)
                case ast.Attribute(ast.Name("self"), name) | ast.Name(name) if name in self._names:
                    found.add(f"{name}()")
                case ast.Attribute(ast.Name("self"), name):
                    found.add(f"self.{name}")
                case ast.Name(name) if name != "self" and node not in enumerations:
                    found.add(f"{self._scope}.{name}")
        return found


def _parts(node: ast.AST) -> list[ast.AST]:
    """The children of a node that may have an effect."""
    leaves = ast.Name | ast.Constant | ast.expr_context
    return [part for part in ast.iter_child_nodes(node) if not isinstance(part, leaves)]


def _calls(node: ast.AST) -> list[ast.Call]:
    return [part for part in ast.walk(node) if isinstance(part, ast.Call)]


def _recomputed(node: ast.AST) -> Iterator[ast.expr]:
    """Yield the place that a statement replaces by a new value, made from its old one."""
    match node:
        case ast.AugAssign(target, ast.Add() | ast.Sub()):
            yield target
        case ast.Assign([target], ast.BinOp(old)) if ast.unparse(old) == ast.unparse(target):
            yield target


def _changed_in_place(node: ast.AST) -> Iterator[ast.expr]:
    match node:
        case ast.Call(ast.Attribute(place, method)) if method in CHANGING:
            yield _outermost(place)
        case ast.AugAssign(place) | ast.Subscript(place, ctx=ast.Store() | ast.Del()):
            yield _outermost(place)


def _with_fields(node: ast.AST) -> Iterator[ast.expr]:
    if isinstance(node, ast.Attribute) and node.attr not in PASSING | CHANGING:
        yield _outermost(node.value)


def _outermost(place: ast.expr) -> ast.expr:
    return _outermost(place.value) if isinstance(place, ast.Subscript) else place


def _is_copy(value: ast.AST | None) -> bool:
    """True for a new collection of things that are only read, and not made."""
    match value:
        case ast.Call() if called_name(value) in _COPYING:
            parts = value.args
        case ast.Subscript(slice=ast.Slice()):
            return True
        case ast.ListComp() | ast.SetComp() | ast.DictComp() | ast.List() | ast.Set() | ast.Dict():
            parts = [value]
        case _:
            return False
    calls = (node for node in nodes_in(parts) if isinstance(node, ast.Call))
    return all(call in parts or called_name(call) in PASSING for call in calls)


def _is_class(value: ast.expr) -> bool:
    return ast.unparse(value).rpartition(".")[2][:1].isupper()


def _is_lookup(node: ast.AST) -> bool:
    match node:
        case ast.Call(ast.Name("getattr"), [ast.Name("self"), *_]):
            return True
    return False


def _handlers(trees: Iterable[ast.Module]) -> Iterator[str]:
    """Yield the methods that only `getattr(self, ...)` reaches, as the code is not given them."""
    for owner in (node for node in nodes_in(trees) if isinstance(node, ast.ClassDef)):
        nodes = list(ast.walk(owner))
        if not any(map(_is_lookup, nodes)):
            continue
        uses = [
            node
            for node in nodes
            if any(isinstance(x, ast.Name) and x.id == "self" for x in ast.iter_child_nodes(node))
        ]
        named = {use.attr for use in uses if isinstance(use, ast.Attribute)}
        others = [use for use in uses if not isinstance(use, ast.Attribute)]
        if others and all(map(_is_lookup, others)):
            methods = {member.name for member in owner.body if isinstance(member, Definition)}
            yield from methods - {*named, *_SETUP, "apply", "project"}
