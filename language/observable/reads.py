"""Finds the variables that a method of a spec may read, in its source and that of its helpers.

A statement does not read the variable that it changes, so `self.seen.add(x)` only writes. Code
that cannot be followed, such as `vars(self)`, counts as reading everything.
"""

from __future__ import annotations

import ast
import inspect
from collections.abc import Callable, Iterable
from dataclasses import dataclass, field
from typing import Any

from ..cpython.program import SpecProgram
from ..declare.members import spec_classes
from ..syntax.source import SourceCache, SourceError


@dataclass
class Reads:
    """The variables that some code reads, and those of them that it reads in a `require`."""

    variables: set[str] = field(default_factory=set)
    in_guards: set[str] = field(default_factory=set)


class ReadAnalysis:
    """The reads of the functions of one instance."""

    def __init__(self, program: SpecProgram) -> None:
        self.program = program
        self._sources = SourceCache()
        self._known: dict[tuple[object, frozenset[int | str]], Reads] = {}

    def of(self, function: Callable[..., Any], *, specs: int) -> Reads:
        """The reads of a function whose first parameters are the spec."""
        return self.of_call(function, frozenset(range(specs)))

    def of_call(self, function: Any, places: frozenset[int | str]) -> Reads:
        """The reads of a function that gets the spec at some positions, or by some keywords."""
        function = inspect.unwrap(function)
        if (function, places) not in self._known:
            reads = self._known[function, places] = Reads()  # A recursive call adds nothing.
            if (syntax := self._syntax(function)) is None:
                reads.variables.update(self.program.names)
                return reads
            parameters = [x.arg for x in (*syntax.args.posonlyargs, *syntax.args.args)]
            names = {name for at, name in enumerate(parameters) if at in places}
            names |= {place for place in places if isinstance(place, str)}
            if len(names) < len(places):  # It arrives in `*args`.
                reads.variables.update(self.program.names)
            _BodyReader(self, function, names, reads).statements(syntax.body)
        return self._known[function, places]

    def _syntax(self, function: Any) -> ast.FunctionDef | None:
        if not inspect.isfunction(function):
            return None
        try:
            return self._sources.written(function.__code__)
        except SourceError:
            return None

    def methods(self, name: str) -> list[Any]:
        """The functions behind a method or property of the spec, the effective one first."""
        members = [vars(cls).get(name) for cls in spec_classes(self.program.spec)]
        members.sort(key=lambda x: x is not inspect.getattr_static(self.program.spec, name, None))
        functions = (getattr(x, "fget", None) or getattr(x, "func", x) for x in members)
        return [function for function in functions if inspect.isfunction(function)]


class _BodyReader(ast.NodeVisitor):
    """Adds the reads of one body to `reads`. `specs` are the names that stand for the spec."""

    def __init__(self, analysis: ReadAnalysis, function: Any, specs: set[str], reads: Reads):
        self._analysis = analysis
        self._function = function
        self._specs = specs
        self._reads = reads
        self._changed: set[str] = set()
        self._is_in_guard = False

    def statements(self, body: Iterable[ast.stmt]) -> None:
        for statement in body:
            self.visit(statement)

    def _add(self, names: Iterable[str]) -> None:
        read = set(names) - self._changed
        self._reads.variables |= read
        if self._is_in_guard:
            self._reads.in_guards |= read

    def _follow(self, function: Any, places: Iterable[int | str]) -> None:
        reads = self._analysis.of_call(function, frozenset(places))
        self._add(reads.variables)
        self._reads.in_guards |= reads.in_guards

    def _is_spec(self, node: ast.AST) -> bool:
        return isinstance(node, ast.Name) and node.id in self._specs

    def _root(self, node: ast.expr) -> str | None:
        """The variable that a place lies in, as `log` for `self.log[node].append`."""
        while isinstance(node, ast.Attribute | ast.Subscript | ast.Call):
            if isinstance(node, ast.Attribute) and self._is_spec(node.value):
                return node.attr if node.attr in self._analysis.program.names else None
            node = node.func if isinstance(node, ast.Call) else node.value
        return None

    def _change(self, statement: ast.stmt, places: list[ast.expr]) -> None:
        roots = {self._root(place) for place in places}
        self._changed = set(filter(None, roots)) if len(roots) == 1 else set()
        self.generic_visit(statement)
        self._changed = set()

    def visit(self, node: ast.AST) -> None:
        match node:
            case ast.Assign(targets=places) | ast.Delete(targets=places):
                self._change(node, places)
            case ast.AugAssign(target=place) | ast.AnnAssign(target=place):
                self._change(node, [place])
            case ast.Expr(value=call):
                self._change(node, [call])
            case _:
                super().visit(node)

    def visit_If(self, node: ast.If) -> None:
        """Leave out the branch that the instance's parameters exclude, such as that of a flaw."""
        truth = self._truth(node.test)
        if truth is None:
            self.visit(node.test)
        if truth is not False:
            self.statements(node.body)
        if truth is not True:
            self.statements(node.orelse)

    def _truth(self, test: ast.expr) -> bool | None:
        parameters = self._analysis.program.parameters
        match test:
            case ast.Attribute(value=owner, attr=name) if self._is_spec(owner):
                return bool(parameters[name]) if name in parameters else None
            case ast.UnaryOp(op=ast.Not(), operand=operand):
                truth = self._truth(operand)
                return None if truth is None else not truth
            case ast.BoolOp(op=operator, values=values):
                deciding = isinstance(operator, ast.Or)
                truths = set(map(self._truth, values))
                if deciding in truths:
                    return deciding
                return None if None in truths else not deciding
        return None

    def visit_Attribute(self, node: ast.Attribute) -> None:
        match node.value:
            case ast.Call(func=ast.Name(id="super")):
                for method in self._analysis.methods(node.attr):
                    self._follow(method, [0])
            case owner if not self._is_spec(owner):
                self.visit(owner)
            case _ if node.attr in self._analysis.program.names:
                if isinstance(node.ctx, ast.Load):
                    self._add([node.attr])
            case _:
                for method in self._analysis.methods(node.attr)[:1]:
                    self._follow(method, [0])

    def visit_Name(self, node: ast.Name) -> None:
        if self._is_spec(node):
            self._add(self._analysis.program.names)

    def visit_Call(self, node: ast.Call) -> None:
        was_in_guard = self._is_in_guard
        callee = self._resolved(node.func)
        self._is_in_guard |= getattr(callee, "__name__", "") == "require"
        self.visit(node.func)
        given: dict[int | str, ast.expr] = dict(enumerate(node.args))
        given |= {keyword.arg or "**": keyword.value for keyword in node.keywords}
        places = [place for place, value in given.items() if self._is_spec(value)]
        if places:
            self._follow(callee, places)
        for place, value in given.items():
            if place not in places:
                self.visit(value)
        self._is_in_guard = was_in_guard

    def _resolved(self, node: ast.expr) -> Any:
        """The object that a global name or a dotted one stands for, or None."""
        match node:
            case ast.Name(id=name):
                return self._function.__globals__.get(name)
            case ast.Attribute(value=owner, attr=name):
                return inspect.getattr_static(self._resolved(owner), name, None)
        return None
