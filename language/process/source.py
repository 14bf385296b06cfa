"""Reads the functions of a process, and gives all their names one scope."""

from __future__ import annotations

import ast
import builtins
import contextlib
import itertools
from collections.abc import Callable, Iterator, Mapping
from dataclasses import dataclass
from typing import Any, TypeVar

from quorate.support.annotations import signature_of, type_parameters
from quorate.support.files import lines_of
from quorate.support.lazy_imports import resolve_lazy_imports

from ..base.attributes import replaced
from ..base.diagnostics import Code, Diagnostic, read_source, syntax_nodes, syntax_tree
from ..base.kinds import SourceSpan
from ..base.source_maps import original_span
from ..declare.members import MISSING

N = TypeVar("N", bound=ast.AST)

SCOPES = ast.FunctionDef, ast.AsyncFunctionDef, ast.Lambda, ast.ClassDef
COMPREHENSIONS = ast.ListComp, ast.SetComp, ast.DictComp, ast.GeneratorExp
MEMBERS = "pc", "at", "ended", "stop", "reset"
"""The names that `self.worker` has besides the locals."""


class Untranslatable(Exception):
    """A piece of a process that cannot be translated with the meaning that CPython gives it."""

    def __init__(self, at: ast.AST | SourceSpan | None, message: str, advice: str = "") -> None:
        super().__init__(message)
        span = origin(at) if isinstance(at, ast.AST) else at
        self.diagnostic = Diagnostic(Code.DECLARATION, message, span, advice)


class MissingSourceError(Untranslatable):
    """The source of a function cannot be had."""


def origin(node: ast.AST) -> SourceSpan | None:
    """The place in the author's files that some syntax comes from."""
    return getattr(node, "origin", None)


def standing_for(made: N, node: ast.AST) -> N:
    """Give new syntax the place of the author's."""
    vars(made)["origin"] = origin(node)
    return made


def span_of(node: Any, path: str, lines: list[str]) -> SourceSpan:
    """The place of a parsed node. `ast` counts columns in UTF-8 bytes."""
    first = len(lines[node.lineno - 1].encode()[: node.col_offset].decode())
    last = len(lines[node.end_lineno - 1].encode()[: node.end_col_offset].decode())
    return SourceSpan(path, node.lineno, first + 1, node.end_lineno, last + 1)


def rebuilt(syntax: Any, change: Callable[[Any], Any] = lambda node: node) -> Any:
    """A deep copy of a node or a list of nodes, in which `change` has seen each new node."""
    if isinstance(syntax, list):
        return [rebuilt(one, change) for one in syntax]
    if not isinstance(syntax, ast.AST):
        return syntax
    made = type(syntax).__new__(type(syntax))
    vars(made).update({name: rebuilt(one, change) for name, one in vars(syntax).items()})
    return change(made)


def code(text: str, **holes: ast.expr) -> list[ast.stmt]:
    """Statements that the author has not written, with some names replaced by expressions."""
    found: list[ast.stmt] = rebuilt(ast.parse(text).body, lambda n: holes.get(name_of(n), n))
    return found


def expression(text: str, **holes: ast.expr) -> ast.expr:
    """An expression that the author has not written."""
    (found,) = code(text, **holes)
    assert isinstance(found, ast.Expr)
    return found.value


def name_of(node: ast.AST | None) -> str:
    """The identifier of a name; empty for other syntax."""
    return node.id if isinstance(node, ast.Name) else ""


def within(node: ast.AST) -> Iterator[ast.AST]:
    """A node and its parts, but not those of inner functions."""
    yield node
    for child in () if isinstance(node, SCOPES) else ast.iter_child_nodes(node):
        yield from within(child)


def binding_field(node: ast.AST) -> str:
    """The field in which a node other than a name holds the identifier that it binds."""
    field = "rest" if isinstance(node, ast.MatchMapping) else "name"
    binds = not isinstance(node, ast.alias) and isinstance(getattr(node, field, None), str)
    return field if binds else ""


def bound_in(node: ast.AST) -> set[str]:
    """The names that some syntax assigns or deletes in its own scope."""
    found = {getattr(node, field)} if (field := binding_field(node)) else set()
    if isinstance(node, ast.Name) and not isinstance(node.ctx, ast.Load):
        found.add(node.id)
    if isinstance(node, SCOPES):
        return found | {n for one in ast.walk(node) if type(one) is ast.Nonlocal for n in one.names}
    own = node.target if isinstance(node, ast.comprehension) else None
    return found.union(*(bound_in(one) for one in ast.iter_child_nodes(node) if one is not own))


@dataclass(frozen=True)
class ParsedFunction:
    """A function, its syntax, and the class that defines it.

    `depth` counts the other calls of its code that have begun and not ended: of a context manager
    that waits at its `yield`, or of the wrapper that a decorator gives several helpers.
    """

    python: Any
    node: ast.AsyncFunctionDef | ast.FunctionDef
    owner: type | None
    depth: int = 0

    @classmethod
    def read(cls, python: Any, owner: type | None, at: ast.AST | None = None) -> ParsedFunction:
        """Find the source of a function that is called `at` some place."""
        own = python.__code__
        resolve_lazy_imports(python.__globals__)
        try:
            text = read_source(own.co_filename)
            tree = syntax_tree(own.co_filename, text)
        except (OSError, SyntaxError, ValueError):
            raise MissingSourceError(at, f"{own.co_name} must be in a file") from None
        lines = lines_of(text)

        def placed(node: Any) -> Any:
            if hasattr(node, "lineno"):
                node.origin = original_span(span_of(node, own.co_filename, lines))
            return node

        for node in syntax_nodes(tree):
            if isinstance(node, ast.AsyncFunctionDef | ast.FunctionDef):
                first = min(one.lineno for one in (node, *node.decorator_list))
                if first == own.co_firstlineno:
                    return cls(python, rebuilt(node, placed), owner)
        raise MissingSourceError(at, f"the source of {own.co_name} is not in {own.co_filename}")

    @property
    def locals(self) -> set[str]:
        """Its parameters and other locals."""
        return set(signature_of(self.python, follow_wrapped=False).parameters) | self.assigned

    @property
    def assigned(self) -> set[str]:
        """The names that its body assigns."""
        return set().union(*map(bound_in, self.node.body))

    def outer(self, name: str) -> Any:
        """The value of a name that is none of its locals; MISSING if there is none yet."""
        cells = zip(self.python.__code__.co_freevars, self.python.__closure__ or (), strict=True)
        if cell := dict(cells).get(name):
            try:
                return cell.cell_contents
            except ValueError:
                return MISSING
        return self.python.__globals__.get(name, getattr(builtins, name, MISSING))


class ProcessScope:
    """The one scope of a process and its helpers.

    Steps run in the module of the process. They get the names of other modules as `enclosed`.
    """

    def __init__(self, main: ParsedFunction) -> None:
        self.main = main
        self.locals: set[str] = set()
        self.enclosed: dict[str, Any] = {}
        self._taken = {*MEMBERS, *map(name_of, ast.walk(main.node)), *main.locals}
        self._given: dict[object, str] = {}
        self._depth = 0
        for name in main.locals:
            self._given[(main.python, name), 0] = (
                self.local(name, name) if name in MEMBERS else name
            )
        self.locals |= set(self._given.values())

    def _fresh(self, wanted: str) -> str:
        numbered = (f"{wanted}_{number}" for number in itertools.count(2))
        name = next(one for one in itertools.chain([wanted], numbered) if one not in self._taken)
        self._taken.add(name)
        return name

    def local(self, key: object, wanted: str) -> str:
        """A local of its own for each key, and for each call that has it at the same time."""
        if (key := (key, self._depth)) not in self._given:
            self._given[key] = self._fresh(wanted)
            self.locals.add(self._given[key])
        return self._given[key]

    def inside(self, function: ParsedFunction) -> contextlib.AbstractContextManager[None]:
        """Within it, new locals belong to a call of this function."""
        return replaced(self, "_depth", function.depth)

    def constant(self, name: str, value: object) -> str:
        """A name under which steps find an object."""
        home = self.main.python.__globals__.get(name, getattr(builtins, name, MISSING))
        if home is value and name not in self.locals and name not in self.enclosed:
            self._taken.add(name)
            return name
        known = (n for n, one in self.enclosed.items() if one is value and n.startswith(name))
        name = next(known, "") or self._fresh(name)
        self.enclosed[name] = value
        return name

    def value(self, node: ast.expr) -> Any:
        """The object that a dotted name outside the locals stands for, or MISSING."""
        match node:
            case ast.Name(name) if name not in self.locals:
                return self.enclosed.get(name, self.main.outer(name))
            case ast.Attribute(inner, name) if (whole := self.value(inner)) is not MISSING:
                return getattr(whole, name, MISSING)
        return MISSING

    def of(self, function: ParsedFunction, name: str) -> str:
        """The name here of a local of a function."""
        with self.inside(function):
            return self.local((function.python, name), f"{function.node.name.strip('_')}_{name}")

    def body(self, function: ParsedFunction, same: Mapping[str, ast.expr]) -> list[ast.stmt]:
        """The statements of a function in this scope. Some parameters are the `same` as others."""
        own = function.locals
        every = list(ast.walk(function.node))
        taken = {o.arg for one in function.node.body for o in ast.walk(one) if type(o) is ast.arg}
        binding = (one for one in every if hasattr(one, "ctx") or binding_field(one))
        inner = taken.union(*map(bound_in, binding)) - own

        def renamed(name: str, at: ast.AST) -> str:
            if name in own:
                return self.of(function, name)
            if name in inner and function.outer(name) is MISSING:
                return name if function is self.main else self.of(function, name)
            return self._outer(function, name, at)

        def change(node: Any) -> Any:
            match node:
                case ast.Global() | ast.Import() | ast.ImportFrom():
                    advice = "import at the top of the file, and keep state in the spec"
                    raise Untranslatable(node, "a process cannot have this statement", advice)
                case ast.Name(name) | ast.arg(name) if name in same:
                    if isinstance(node, ast.arg) or not isinstance(node.ctx, ast.Load):
                        raise Untranslatable(node, f"{name} hides a parameter", "use another name")
                    return standing_for(rebuilt(same[name]), node)
                case ast.Name(name):
                    node.id = renamed(name, node)
                case ast.arg(name):
                    node.arg = renamed(name, node)
                case ast.Call(ast.Name(name), _, keywords) if name in self.locals:
                    for one in (one for one in keywords if one.arg in taken):
                        one.arg = renamed(one.arg or "", one)
                case ast.Nonlocal(names):
                    node.names = [renamed(name, node) for name in names]
                case ast.Attribute(_, name) if name.startswith("__") and not name.endswith("__"):
                    owner = function.owner
                    node.attr = f"_{owner.__name__.lstrip('_')}{name}" if owner else name
                case _ if field := binding_field(node):
                    setattr(node, field, renamed(getattr(node, field), node))
            return node

        found: list[ast.stmt] = rebuilt(function.node.body, change)
        return found

    def _outer(self, function: ParsedFunction, name: str, at: ast.AST) -> str:
        python = function.python
        value = function.outer(name)
        at_home = python.__globals__ is self.main.python.__globals__
        hidden = name in (*self.locals, *self.enclosed, *python.__code__.co_freevars)
        is_parameter = type_parameters(self.main.python, self.main.owner).get(name, at) is value
        if is_parameter or (at_home and not hidden):  # It may be defined below the class.
            self._taken.add(name)
            return name
        if value is MISSING:
            raise Untranslatable(at, f"{name} is not defined yet", "define it above the class")
        return self.constant(name, value)
