"""Finds the variables that a session keeps by itself, beside the code that it calls.

After `self.till.redeem(); self.paid += 1`, the value of `self.paid` is right whatever the code did.
The search marks each attribute, local and function on which the code may have an influence. A
variable that is shown without any of those is the session's own.
"""

from __future__ import annotations

import ast
from collections.abc import Collection, Iterable

from .syntax import CHANGING, PASSING, Definition, called_name, named_entries, nodes_in

_SETUP = "__init__", "start", "begin", "fork"


class CopySearch:
    """The influence of the code on those `functions` of an adapter's files that have run.

    The `imported` names may be objects of the code.
    """

    def __init__(self, functions: Collection[Definition], imported: Collection[str]) -> None:
        self._functions = functions
        self._names = {function.name for function in functions}
        calls = [node for node in nodes_in(functions) if self._is_own_call(node)]
        # The code calls the others back.
        self._influenced = self._names - {*map(called_name, calls), *_SETUP, "apply", "project"}
        self._influenced.update(f"{scope}.{name}" for scope in self._names for name in imported)
        self._stored: set[str] = set()  # in steps
        self._scope = ""
        known = -1
        while known < len(self._influenced):
            known = len(self._influenced)
            for function in functions:
                self._scope = function.name
                self._follow(function.body, is_decided=function.name in self._influenced)

    def kept(self) -> set[str]:
        """The variables that steps write, and that `project` shows without the code."""
        self._scope = "project"
        entries = [
            x for one in self._functions if one.name == "project" for x in named_entries(one)
        ]
        stored = {name for name, value in entries if self._places(value) & self._stored}
        return stored - {name for name, value in entries if self._is_influenced(value)}

    def _follow(self, nodes: Iterable[ast.AST], *, is_decided: bool) -> None:
        """Follow some nodes in order. `is_decided` is true if the code decides that they run."""
        for node in nodes:
            self._note_effect(node, is_decided=is_decided)
            branches = self._branches_on_code(node)
            self._follow(ast.iter_child_nodes(node), is_decided=is_decided or branches)
            exits = (isinstance(part, ast.Return | ast.Continue) for part in ast.walk(node))
            is_decided |= branches and any(exits)

    def _branches_on_code(self, node: ast.AST) -> bool:
        match node:
            case ast.If(value) | ast.While(value) | ast.Match(value) | ast.For(iter=value):
                return self._is_influenced(value)
        return isinstance(node, ast.Try | ast.Lambda | ast.AsyncFor | Definition)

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
            case ast.Call() if self._is_own_call(node):
                if is_decided or any(map(self._is_influenced, (*node.args, *node.keywords))):
                    self._influenced.add(called_name(node))
                return
            case ast.Call(ast.Attribute(target, method)) if not self._may_call_code(node):
                if method not in CHANGING:
                    return
                places = self._owners(target)
            case ast.Call() if self._may_call_code(node):
                given = set[str]().union(*map(self._places, (*node.args, *node.keywords)))
                self._influenced.update(place for place in given if place.startswith("self."))
                return
            case _:
                return
        if is_decided or self._is_influenced(node):
            self._influenced |= places
        elif self._scope not in _SETUP:
            self._stored.update(place for place in places if place.startswith("self."))

    def _is_own_call(self, node: ast.AST) -> bool:
        match node:
            case ast.Call(ast.Name(name) | ast.Attribute(ast.Name("self"), name)):
                return name in self._names
        return False

    def _may_call_code(self, node: ast.AST) -> bool:
        if not isinstance(node, ast.Call) or self._is_own_call(node):
            return False
        is_builtin = called_name(node) in PASSING or called_name(node) in CHANGING
        return not is_builtin or bool(self._places(node.func) & self._influenced)

    def _is_influenced(self, value: ast.AST) -> bool:
        calls_code = any(map(self._may_call_code, ast.walk(value)))
        return calls_code or bool(self._places(value) & self._influenced)

    def _owners(self, target: ast.expr) -> set[str]:
        """The places that a store changes."""
        match target:
            case ast.Tuple(parts) | ast.List(parts):
                return set[str]().union(*map(self._owners, parts))
            case ast.Subscript(value):
                return self._owners(value)
        return self._places(target)

    def _places(self, value: ast.AST) -> set[str]:
        """Each `self.attribute`, `function.local` and `function()` in a value."""
        found = set()
        for node in ast.walk(value):
            match node:
                case ast.Attribute(ast.Name("self"), name) | ast.Name(name) if name in self._names:
                    found.add(f"{name}()")
                case ast.Attribute(ast.Name("self"), name):
                    found.add(f"self.{name}")
                case ast.Name(name) if name != "self":
                    found.add(f"{self._scope}.{name}")
        return found
