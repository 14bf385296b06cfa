"""Separates the checks in a step, its assertions and its calls of `within`, from its design.

A check includes the branches and loops that hold nothing else, and the locals that only checks use.
"""

from __future__ import annotations

import ast
from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass
from enum import Enum, auto
from functools import cached_property

from quorate.language.declare.declarations import choose, require, within

from .definitions import SYMBOL, DefinitionKind, Definitions, readable, symbols_in
from .functions import without_names

_MUTATORS = {*dir(list), *dir(set), *dir(dict), "appendleft", "popleft", "rotate", "move_to_end"}
_MUTATORS -= {*dir(tuple), *dir(frozenset), "get", "items", "keys", "values"}


class CheckKind(Enum):
    """The kinds of check. A `raise` counts as an assertion."""

    ASSERTION = auto()
    BOUND = auto()


class StepFunction:
    """The syntax of a step or of one of its helpers, and its `checks`."""

    def __init__(self, table: Definitions, symbol: str) -> None:
        self.table = table
        self.symbol = symbol
        self.name = table[symbol].name
        (self.node,) = ast.parse(table[symbol].code).body
        self.private = _locals_of(self.node) - set(_arguments(self.node))
        """The locals that serve nothing but checks."""
        while used := self.private.intersection(self._names_in_design()):
            self.private -= used
        self.checks = [
            StepCheck(self, statement, kind)
            for statement in self.statements
            if (kind := self.kind_of(statement))
        ]

    def _names_in_design(self) -> Iterator[str]:
        for statement in filter(self.is_design, self._outermost(self.node)):
            yield from names_in(*_head(statement))

    @cached_property
    def statements(self) -> list[ast.stmt]:
        """The statements at any depth in order, except those inside a check."""
        return list(self._outermost(self.node))

    @cached_property
    def shared(self) -> list[str]:
        """The parameters, and the locals of the design in the order of their first use."""
        local = _locals_of(self.node)
        used = (name for name in self._names_in_design() if name in local)
        return list(dict.fromkeys([*_arguments(self.node), *used]))

    def _outermost(self, parent: ast.stmt) -> Iterator[ast.stmt]:
        for block in blocks_of(parent):
            for statement in block:
                yield statement
                if self.is_design(statement):
                    yield from self._outermost(statement)

    def is_design(self, statement: ast.stmt) -> bool:
        """False for a check, and for a statement that only prepares one."""
        match statement:
            case ast.Assert() | ast.Raise() | ast.Pass():
                return False
            case ast.Expr():
                return not self._calls(statement, within)
            case ast.Assign([ast.Name(name)]):
                return name not in self.private or self.has_effects(statement)
            case ast.If() | ast.For():
                inner = [*statement.body, *statement.orelse]
                return any(map(self.is_design, inner)) or len(self._kinds_in(statement)) > 1
        return True

    def kind_of(self, statement: ast.stmt) -> CheckKind | None:
        """The kind of a check; None for any other statement."""
        return None if self.is_design(statement) else next(iter(self._kinds_in(statement)), None)

    def _kinds_in(self, statement: ast.stmt) -> list[CheckKind]:
        kinds = [CheckKind.BOUND] if self._calls(statement, within) else []
        if any(isinstance(node, ast.Assert | ast.Raise) for node in ast.walk(statement)):
            kinds.append(CheckKind.ASSERTION)
        return kinds

    def _calls(self, tree: ast.AST, function: Callable[..., object]) -> bool:
        paths = (self.table[name].code for name in names_in(tree) if name in self.table)
        return f"{function.__module__}:{function.__name__}" in paths

    def has_effects(self, statement: ast.stmt) -> bool:
        """True if a statement or one of its helpers may change the state, choose or block."""
        used = (self.table[key] for key in self.table.used_by(_symbols(self.table, statement)))
        helpers = (ast.parse(code.code) for code in used if code.kind is DefinitionKind.FUNCTION)
        return any(
            self._calls(tree, choose)
            or self._calls(tree, require)
            or any(map(_is_effect, ast.walk(tree)))
            for tree in (statement, *helpers)
        )


@dataclass(eq=False)
class StepCheck:
    """An assertion or a bound in a function."""

    function: StepFunction
    statement: ast.stmt
    kind: CheckKind

    @cached_property
    def parts(self) -> list[ast.stmt]:
        """The statement, and those that give its own locals their values, in order."""
        function = self.function
        found = [self.statement]
        for part in found:
            needed = function.private.intersection(names_in(part)) - loop_variables(part)
            found += [
                other
                for other in function.statements
                if other not in found and not function.is_design(other)
                if needed & (_locals_of(other) - loop_variables(other))
            ]
        return sorted(found, key=function.statements.index)

    @cached_property
    def _tree(self) -> ast.Module:
        """A copy of the parts without their messages."""
        tree = ast.parse("\n".join(map(ast.unparse, self.parts)))
        for node in ast.walk(tree):
            match node:
                case ast.Assert():
                    node.msg = None
                case ast.Raise(ast.Call(error)):
                    node.exc = error
                case ast.Expr(ast.Call(args=[condition, *_]) as call):
                    call.args = [condition]
                    call.keywords = []
        return tree

    @property
    def text(self) -> str:
        """The code in one line, with the numbers that it names."""
        table = self.function.table
        lines = map(str.strip, readable(ast.unparse(self._tree)).splitlines())
        code = "; ".join(lines).replace(":; ", ": ")
        used = (table[symbol] for symbol in table.used_by(_symbols(table, self._tree)))
        numbers = [f"{value.name} = {value.text}" for value in used if value.text.isdigit()]
        return f"{code} with {', '.join(numbers)}" if numbers else code

    def is_same(self, other: StepCheck) -> bool:
        """True if another revision makes this check, and not across another statement."""
        ahead, behind = self._neighbours()
        their_ahead, their_behind = other._neighbours()
        has_moved = ahead & their_behind or behind & their_ahead
        return not has_moved and not self._forms.isdisjoint(other._forms)

    @cached_property
    def _forms(self) -> set[str]:
        """The code with the names of the design's locals, and with their positions."""
        table = self.function.table
        own = _locals_of(self._tree) | self.function.private
        shared = self.function.shared
        return {
            SYMBOL.sub(
                lambda found: table.digest(found[0]) if found[0] in table else found[0], form
            )
            for form in (without_names(self._tree, own), without_names(self._tree, own, shared))
        }

    def _neighbours(self) -> tuple[set[str], set[str]]:
        """The design's statements that stand only ahead of the check, and only behind it."""
        statements = self.function.statements
        at = statements.index(self.statement)
        ahead, behind = (
            set(map(heading, filter(self.function.is_design, side)))
            for side in (statements[:at], statements[at:])
        )
        return ahead - behind, behind - ahead


@dataclass(frozen=True, eq=False)
class CheckChange:
    """The checks of one kind that a step has lost and gained, and its `functions` of today."""

    step: str
    gone: list[StepCheck]
    added: list[StepCheck]
    functions: list[StepFunction]


def unmatched(checks: Iterable[StepCheck], others: Iterable[StepCheck]) -> list[StepCheck]:
    """The checks that are left after each of the others has been paired with an equal one."""
    left = list(checks)
    for other in others:
        if same := next(filter(other.is_same, left), None):
            left.remove(same)
    return left


def blocks_of(statement: ast.stmt) -> list[list[ast.stmt]]:
    """The lists of statements right inside a statement."""
    owners = [statement, *getattr(statement, "cases", ()), *getattr(statement, "handlers", ())]
    fields = "body", "orelse", "finalbody"
    return [getattr(owner, name) for owner in owners for name in fields if hasattr(owner, name)]


def heading(statement: ast.stmt) -> str:
    """The first line of a statement, with the author's names."""
    return readable(ast.unparse(statement).partition("\n")[0])


def names_in(*trees: ast.AST) -> list[str]:
    """The plain names in some code."""
    return [node.id for tree in trees for node in ast.walk(tree) if isinstance(node, ast.Name)]


def _head(node: ast.AST) -> Iterator[ast.AST]:
    """Yield the expressions of a statement that are outside its blocks."""
    for child in ast.iter_child_nodes(node):
        if isinstance(child, ast.expr):
            yield child
        elif not isinstance(child, ast.stmt):
            yield from _head(child)


def _symbols(table: Definitions, tree: ast.AST) -> list[str]:
    return [symbol for symbol in symbols_in(ast.unparse(tree)) if symbol in table]


def _arguments(function: ast.AST) -> list[str]:
    return [node.arg for node in ast.walk(function) if isinstance(node, ast.arg)]


def _locals_of(tree: ast.AST) -> set[str]:
    names = (node for node in ast.walk(tree) if isinstance(node, ast.Name))
    return {name.id for name in names if isinstance(name.ctx, ast.Store)}


def loop_variables(tree: ast.AST) -> set[str]:
    """The names that the loops and comprehensions in some code bind."""
    loops = (node for node in ast.walk(tree) if isinstance(node, ast.For | ast.comprehension))
    return set(names_in(*(loop.target for loop in loops)))


def _is_effect(node: ast.AST) -> bool:
    match node:
        case ast.Call(ast.Attribute(attr=method)):
            return method in _MUTATORS
        case ast.Attribute(ctx=context) | ast.Subscript(ctx=context):
            return not isinstance(context, ast.Load)
    return isinstance(node, ast.Await | ast.NamedExpr)
