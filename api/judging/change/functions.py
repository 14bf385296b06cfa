"""Rewrites the source of a function so that it names everything outside itself by a symbol."""

from __future__ import annotations

import ast
import contextlib
import copy
import dis
import inspect
from collections.abc import Collection, Sequence
from enum import Enum
from types import CodeType, FunctionType, ModuleType
from typing import Any, Protocol

from quorate.language.base.diagnostics import read_source, syntax_nodes, syntax_tree
from quorate.language.base.sources import nested
from quorate.language.declare.declarations import mark_of
from quorate.language.declare.parts import NamedMixin
from quorate.support.annotations import annotations_of
from quorate.support.lazy_imports import resolve_lazy_imports

from .definitions import Definition, DefinitionKind

_Function = ast.FunctionDef | ast.AsyncFunctionDef
_UNKNOWN: Any = object()


class SymbolTable(Protocol):
    """The part of `DefinitionReader` that gives symbols to the things that a function uses."""

    spec: type
    state: dict[str, Any]

    def symbol(self, value: object, name: str = "") -> str: ...
    def attribute(self, name: str, *, of_spec: bool, is_called: bool) -> str | None: ...
    def declaration(self, name: str) -> str: ...
    def described(self, name: str, form: str, text: str = "") -> str: ...
    def helpers(self) -> list[str]: ...
    def is_own(self, scope: object) -> bool: ...


def read_function(function: FunctionType, symbol: str, table: SymbolTable) -> Definition:
    """The definition of a function. One without source is described by its bytecode."""
    resolve_lazy_imports(function.__globals__)
    rewriter = _Rewriter(function, table)
    found = rewriter.definition
    node = _syntax(function.__code__)
    if node is None:
        codes = [
            (code.co_code, code.co_names, [x for x in code.co_consts if not inspect.iscode(x)])
            for code in nested(function.__code__)
        ]
        used = [table.symbol(value, name) for name, value in rewriter.scope.items()]
        found.form = f"{codes} {used}"
        return found
    found.kind = DefinitionKind.FUNCTION
    found.text = ast.unparse(node)
    rewriter.rewrite(node)
    node.name = symbol
    found.code = ast.unparse(node)
    found.form = without_names(node, rewriter.locals)
    return found


def _syntax(code: CodeType) -> _Function | None:
    """A copy of the syntax of some code. A lambda becomes a `def`."""
    try:
        nodes = syntax_nodes(syntax_tree(code.co_filename, read_source(code.co_filename)))
    except (OSError, SyntaxError, ValueError):
        return None
    for node in reversed(nodes):  # Inner lambdas come first.
        if isinstance(node, _Function) and node.name == code.co_name:
            if [*node.decorator_list, node][0].lineno == code.co_firstlineno:
                return copy.deepcopy(node)
        elif isinstance(node, ast.Lambda) and _is_source_of(node, code):
            source = f"def _({ast.unparse(node.args)}): return {ast.unparse(node.body)}"
            (made,) = ast.parse(source).body
            assert isinstance(made, ast.FunctionDef)
            return made
    return None


def _is_source_of(node: ast.Lambda, code: CodeType) -> bool:
    if code.co_name != "<lambda>" or node.lineno != code.co_firstlineno:
        return False
    start = node.lineno, node.col_offset
    end = node.end_lineno or 0, node.end_col_offset or 0
    places = ((line, column) for line, _, column, _ in code.co_positions() if line and column)
    return all(start <= place <= end for place in places)


def without_names(tree: ast.AST, names: Collection[str], fixed: Sequence[str] = ()) -> str:
    """Some code with numbers in place of these names. A `fixed` name gets its position."""
    tree = copy.deepcopy(tree)
    numbers = {name: f"${at}" for at, name in enumerate(fixed)}
    names = {*names, *fixed}
    for node in ast.walk(tree):
        if isinstance(node, ast.Name) and node.id in names:
            node.id = numbers.setdefault(node.id, f"${len(numbers)}")
        elif isinstance(node, ast.arg) and node.arg in names:
            node.arg = numbers.setdefault(node.arg, f"${len(numbers)}")
    return ast.unparse(tree)


def _outer_names(function: FunctionType) -> dict[str, Any]:
    """The values of the globals and of the closure that a function uses."""
    steps = (step for code in nested(function.__code__) for step in dis.get_instructions(code))
    names = (step.argval for step in steps if step.opname == "LOAD_GLOBAL")
    found = {name: function.__globals__[name] for name in names if name in function.__globals__}
    for name, cell in zip(function.__code__.co_freevars, function.__closure__ or (), strict=True):
        with contextlib.suppress(ValueError):  # It is empty.
            found[name] = cell.cell_contents
    return found


class _Rewriter(ast.NodeTransformer):
    """Puts symbols into the syntax of a function, and notes in `definition` what else it uses."""

    def __init__(self, function: FunctionType, table: SymbolTable) -> None:
        self._function = function
        self._table = table
        code = function.__code__
        self.definition = Definition(code.co_qualname)
        self.scope = _outer_names(function)
        self.locals: set[str] = set()
        self._parameters = code.co_varnames[: code.co_argcount]
        self._called: set[ast.expr] = set()
        members = (member for owner in table.spec.__mro__ for member in vars(owner).values())
        is_method = any(member is function for member in members)
        self._self = self._parameters[0] if is_method and self._parameters else None

    def rewrite(self, node: _Function) -> None:
        """Change the syntax in place. A wrapper has its function in its closure."""
        names = [name for name in ast.walk(node) if isinstance(name, ast.Name)]
        self.locals = {name.id for name in names if isinstance(name.ctx, ast.Store)}
        # A helper's parameters may be passed by keyword.
        self.locals.update(self._parameters if mark_of(self._function) else ())
        body = ast.Module(node.body, [])
        self.generic_visit(body)
        node.body = body.body or [ast.Pass()]
        node.decorator_list = []
        node.returns = None
        self._signature(node.args)

    def _signature(self, arguments: ast.arguments) -> None:
        function = self._function
        mark = mark_of(function)
        has_ranges = inspect.iscoroutinefunction(function) or (
            mark is not None and (mark.role != "property" or getattr(mark.kind, "of_runs", False))
        )
        hints = annotations_of(function) if has_ranges else {}
        for argument in ast.iter_child_nodes(arguments):
            if isinstance(argument, ast.arg):
                argument.annotation = None
                if argument.arg in hints and argument.arg in self._parameters[1:]:
                    argument.annotation = self._name(self._evaluated(hints[argument.arg]))
        keywords = function.__kwdefaults__ or {}
        default = f"a default of {function.__name__}"
        arguments.defaults = [self._name(value, default) for value in function.__defaults__ or ()]
        arguments.kw_defaults = [
            self._name(keywords[argument.arg], default) if argument.arg in keywords else None
            for argument in arguments.kwonlyargs
        ]

    def _evaluated(self, hint: object) -> object:
        if isinstance(hint, str):
            with contextlib.suppress(Exception):  # It may name something of its class.
                return eval(hint, self._function.__globals__)
        return hint

    def _name(self, value: object, name: str = "") -> ast.expr:
        return ast.Name(self._table.symbol(value, name), ast.Load())

    def _value(self, node: ast.expr) -> Any:
        """The value of a global, or of a path through the author's modules and classes."""
        if isinstance(node, ast.Name):
            return self.scope.get(node.id, _UNKNOWN)
        if isinstance(node, ast.Attribute):
            owner = self._value(node.value)
            if isinstance(owner, ModuleType | Enum) or self._table.is_own(owner):
                return getattr(owner, node.attr, _UNKNOWN)
        return _UNKNOWN

    def visit_Name(self, node: ast.Name) -> ast.expr:
        return self._name(self.scope[node.id], node.id) if node.id in self.scope else node

    def visit_arg(self, node: ast.arg) -> ast.arg:
        """Rename a parameter of an inner function along with the global that it hides."""
        name = node.arg
        return ast.arg(self._table.symbol(self.scope[name], name) if name in self.scope else name)

    def visit_Expr(self, node: ast.Expr) -> ast.AST | None:
        is_docstring = isinstance(node.value, ast.Constant) and isinstance(node.value.value, str)
        return None if is_docstring else self.generic_visit(node)

    def visit_AnnAssign(self, node: ast.AnnAssign) -> ast.AST:
        if node.value is None:
            return ast.Pass()
        return self.visit_Assign(ast.copy_location(ast.Assign([node.target], node.value), node))

    def visit_Assign(self, node: ast.Assign) -> ast.AST:
        self.generic_visit(node)
        match node:
            case ast.Assign([ast.Attribute(attr=name)], ast.Constant() | ast.Name()):
                if getattr(mark_of(self._function), "role", "") == "start":
                    setting = self._table.described(name, ast.unparse(node))
                    self.definition.settings[name] = setting
        return node

    def visit_Import(self, node: ast.Import | ast.ImportFrom) -> ast.AST:
        with contextlib.suppress(ImportError):
            exec(ast.unparse(node), self._function.__globals__, self.scope)
            return ast.Pass()
        return node

    def visit_ImportFrom(self, node: ast.ImportFrom) -> ast.AST:
        return self.visit_Import(node)

    def visit_Call(self, node: ast.Call) -> ast.AST:
        self._called.add(node.func)
        match node:
            case ast.Call(ast.Attribute(ast.Call(ast.Name("super")), name)):
                if inspect.isfunction(inherited := self._inherited(name)):
                    node.func = self._name(inherited)
                    node.args.insert(0, ast.Name(self._parameters[0], ast.Load()))
            case ast.Call(ast.Name("getattr")):
                self.definition.implicit += self._table.helpers()
        return self.generic_visit(node)

    def _inherited(self, name: str) -> object:
        owner = self.scope.get("__class__", object)
        order = self._table.spec.__mro__ if owner in self._table.spec.__mro__ else owner.__mro__
        later = order[order.index(owner) + 1 :]
        return next((vars(base)[name] for base in later if name in vars(base)), None)

    def visit_Attribute(self, node: ast.Attribute) -> ast.AST:
        table = self._table
        if (value := self._value(node)) is not _UNKNOWN:
            return self._name(value, ast.unparse(node))
        match node.value:
            case ast.Attribute(spec, part) if isinstance(getattr(table.spec, part, 0), NamedMixin):
                node.attr = f"{part}_{node.attr}"
                node.value = spec
        receiver = node.value.id if isinstance(node.value, ast.Name) else ""
        if node.attr in table.state and receiver in self._parameters:
            self.definition.reads.add(node.attr)
            self.definition.types.append(table.declaration(node.attr))
        if not isinstance(node.ctx, ast.Load):
            self.definition.assigns.add(node.attr)
        of_spec = receiver == self._self
        is_called = of_spec or node in self._called or receiver in self._parameters[:1]
        node.attr = table.attribute(node.attr, of_spec=of_spec, is_called=is_called) or node.attr
        return self.generic_visit(node)
