"""Translates IR expressions to Python source, for log validation and for simulation.

An expression becomes a Python expression, preceded by statements if it needs a loop or a check.
Those statements run only when the expression is evaluated, so `and`, `or` and `if` stay lazy.
"""

from __future__ import annotations

from abc import ABC, abstractmethod
from collections.abc import Iterator
from contextlib import AbstractContextManager, contextmanager
from typing import Any

from ..base.attributes import replaced
from ..ir.nodes import (
    Apply,
    Bind,
    Binder,
    Comprehension,
    Const,
    Do,
    Expr,
    Fold,
    For,
    If,
    Local,
    Op,
    Stmt,
    TrapKind,
    Var,
)
from ..ir.types import (
    ANY_INT,
    BagType,
    EnumType,
    IntType,
    NodeType,
    RecordType,
    SetType,
    Type,
    UnionType,
)
from ..ir.unions import holds_member
from ..ir.walk import locals_bound
from ..values.core import order_key
from ..values.labels import Trapped
from ..values.universe import Universe
from .traps import trap_at


class PythonWriter(ABC):
    """Collects the lines of a Python function, its constants and its locals.

    A subclass decides how states and collections are represented, and adds the operators that
    depend on that.
    """

    def __init__(self, universe: Universe) -> None:
        self.universe = universe
        self.constants: dict[str, Any] = {"order_key": order_key, "Trapped": Trapped}
        self.lines: list[str] = []
        self.names: dict[str, str] = {}
        self.locals: list[str] = []
        self._depth = 1

    # Representation

    @abstractmethod
    def variable(self, expr: Var) -> str:
        """Read a state variable."""

    @abstractmethod
    def domain(self, expr: Apply) -> str:
        """Iterate over the values of a DOMAIN, in order."""

    @abstractmethod
    def collected(self, text: str, kind: Type) -> str:
        """Convert a newly built frozenset, tuple or dict to the representation of its type."""

    @abstractmethod
    def in_order(self, source: Expr) -> str:
        """Iterate over a collection in canonical order."""

    # Writing

    def write(self, line: str) -> None:
        """A line at the present depth."""
        self.lines.append("    " * self._depth + line)

    @contextmanager
    def below(self, line: str) -> Iterator[None]:
        """A block under a line that ends in a colon."""
        self.write(line)
        self._depth += 1
        size = len(self.lines)
        yield
        if len(self.lines) == size:
            self.write("pass")
        self._depth -= 1

    def constant(self, value: object) -> str:
        """A name for a value that the source cannot spell."""
        name = f"k{len(self.constants)}"
        self.constants[name] = value
        return name

    def fresh(self) -> str:
        """A local that nothing else uses."""
        self.locals.append(f"t{len(self.locals)}")
        return self.locals[-1]

    def held(self, text: str) -> str:
        """A local with the value of a piece of Python."""
        name = self.fresh()
        self.write(f"{name} = {text}")
        return name

    def trap(self, kind: TrapKind, node: Apply | Comprehension) -> str:
        """The statement that ends the step with a trap."""
        return f"raise Trapped({self.constant(trap_at(kind, node))})"

    # Expressions

    def expr(self, expr: Expr) -> str:
        """Translate an expression, writing the statements that it needs first."""
        match expr:
            case Const(EnumType(name), str(member)):
                return self.constant(self.universe.member(name, member))
            case Const(NodeType(sort), int(position)):
                return self.constant(self.universe.nodes[sort.name][position])
            case Const(_, value):
                return repr(value)
            case Local(_, name):
                return self.names[name]
            case Var():
                return self.variable(expr)
            case Apply():
                return self._apply(expr)
            case Comprehension():
                return self._comprehension(expr)
            case Do():
                return self._do(expr)

    def _apply(self, expr: Apply) -> str:
        match expr.op:
            case Op.AND | Op.OR:
                return self._shortcut(expr)
            case Op.IF:
                return self._choice(expr)
            case Op.SIZE:
                return self._size(expr.args[0])
            case Op.QUORUM:
                return f"(2 * {self._size(expr.args[0])} > {self._size(expr.args[1])})"
            case Op.DOMAIN:
                return self.collected(f"frozenset({self.domain(expr)})", expr.type)
        return self.operator(expr, [self.expr(arg) for arg in expr.args])

    def operator(self, expr: Apply, args: list[str]) -> str:
        """Apply a strict operator to translated operands."""
        match expr.op:
            case Op.FIELD if holds_member(expr.args[0].type):
                return args[0]
            case Op.FIELD:
                return f"{args[0]}.{expr.name}"
            case Op.GET:
                return f"{args[0]}[{args[1]}]"
            case Op.IS:
                return f"(type({args[0]}) is {self._class(expr.name)})"
            case Op.CHECK:
                with self.below(f"if not {args[0]}:"):
                    self.write(self.trap(TrapKind(expr.name), expr))
                return "True"
            case Op.NARROW:
                return self._narrowed(expr, args[0])
            case Op.LT | Op.LE if not isinstance(expr.args[0].type, IntType):
                args = [f"order_key({arg})" for arg in args]
            case Op.FLOORDIV | Op.MOD:
                args = [args[0], self.held(args[1])]
                with self.below(f"if {args[1]} == 0:"):
                    self.write(self.trap(TrapKind.DIVISION, expr))
        text = _TEMPLATES[expr.op].format(*args, all="".join(f"{arg}, " for arg in args))
        return self.collected(text, expr.type)

    def _size(self, expr: Expr) -> str:
        """Count elements, without building a set if none can occur twice."""
        match expr:
            case Comprehension(_, Fold.SET, (binder,), Local(_, name)):
                if name == binder.name and isinstance(binder.source.type, SetType):
                    return self.expr(Comprehension(ANY_INT, Fold.SUM, (binder,), Const(ANY_INT, 1)))
        text = self.expr(expr)
        return f"sum({text}.values())" if isinstance(expr.type, BagType) else f"len({text})"

    def _class(self, name: str) -> str:
        return self.constant(self.universe.records[name])

    def _narrowed(self, expr: Apply, text: str) -> str:
        value = self.held(text)
        wrong = f"{value} is None"
        if isinstance(expr.args[0].type, UnionType):
            assert isinstance(expr.type, RecordType)
            wrong = f"type({value}) is not {self._class(expr.type.name)}"
        with self.below(f"if {wrong}:"):
            self.write(self.trap(TrapKind.NARROW, expr))
        return value

    # What is not always run

    def _apart(self, expr: Expr) -> tuple[list[str], str]:
        """A piece of Python, and the lines that it needs first, which are not written yet."""
        with replaced(self, "lines", []), replaced(self, "_depth", self._depth + 1):
            text = self.expr(expr)
            return self.lines, text

    def _shortcut(self, expr: Apply) -> str:
        word = "and" if expr.op is Op.AND else "or"
        text = self.expr(expr.args[0])
        for arg in expr.args[1:]:
            lines, operand = self._apart(arg)
            if not lines:
                text = f"({text} {word} {operand})"
                continue
            name = self.held(text)
            self.write(f"if {name}:" if expr.op is Op.AND else f"if not {name}:")
            self.lines += [*lines, "    " * (self._depth + 1) + f"{name} = {operand}"]
            text = name
        return text

    def _choice(self, expr: Apply) -> str:
        condition = self.expr(expr.args[0])
        (first, then), (second, orelse) = map(self._apart, expr.args[1:])
        if not first and not second:
            return f"({then} if {condition} else {orelse})"
        name = self.fresh()
        margin = "    " * (self._depth + 1)
        self.write(f"if {condition}:")
        self.lines += [*first, f"{margin}{name} = {then}"]
        self.write("else:")
        self.lines += [*second, f"{margin}{name} = {orelse}"]
        return name

    # Loops

    def _comprehension(self, expr: Comprehension) -> str:
        result = self.fresh()
        begin, step, stop = _FOLDS[expr.fold]
        self.write(f"{result} = {begin}")
        self._nested(expr, 0, result, step, stop)
        match expr.fold:
            case Fold.SET:
                return self.collected(f"frozenset({result})", expr.type)
            case Fold.MAP:
                return self.collected(result, expr.type)
            case Fold.MIN | Fold.MAX:
                with self.below(f"if {result} is None:"):
                    if expr.default is None:
                        self.write(self.trap(TrapKind.EMPTY, expr))
                    else:
                        self.write(f"{result} = {self.expr(expr.default)}")
        return result

    def _nested(self, expr: Comprehension, depth: int, result: str, step: str, stop: str) -> None:
        if depth == len(expr.binders):
            body = self.expr(expr.body)
            key = self.names[expr.binders[0].name]
            if expr.fold in (Fold.MIN, Fold.MAX):
                body = self.held(body)
            for line in step.format(result=result, body=body, key=key).split("\n"):
                self.write(line)
            return
        binder = expr.binders[depth]
        with (
            self.scope(),
            self.loop(binder, self.iterated(binder, (expr.body, expr.binders)), self.fresh()),
        ):
            self._nested(expr, depth + 1, result, step, stop)
            if stop and depth + 1 < len(expr.binders):
                self.write(stop.format(result=result))

    def iterated(self, binder: Binder, scope: object) -> str:
        """Iterate over a binder's source in any order. `scope` is the IR that uses its name."""
        match binder.source:
            case Apply(op=Op.DOMAIN) as source:
                return self.domain(source)
            case Apply(op=Op.RANGE, args=(first, last)):
                return f"range({self.expr(first)}, {self.expr(last)})"
        return self.expr(binder.source)

    def scope(self) -> AbstractContextManager[None]:
        """Names that mean something else inside."""
        return replaced(self, "names", dict(self.names))

    @contextmanager
    def loop(self, binder: Binder, elements: str, name: str) -> Iterator[None]:
        """The block that is run for each element that a binder admits."""
        self.names[binder.name] = name
        with self.below(f"for {name} in {elements}:"):
            if binder.condition is not None:
                condition = self.expr(binder.condition)
                with self.below(f"if not {condition}:"):
                    self.write("continue")
            yield

    def _do(self, expr: Do) -> str:
        with self.scope():
            for name in sorted(locals_bound(expr.body) & self.names.keys()):
                self.names[name] = self.held(self.names[name])  # stores must not show outside
            self.block(expr.body)
            return self.expr(expr.result)

    def stmt(self, stmt: Stmt) -> None:
        """Translate a binding, a branch or a loop."""
        match stmt:
            case Bind(name, _, value):
                text = self.expr(value)
                self.write(f"{self.local(name)} = {text}")
            case If(condition, then, orelse):
                with self.below(f"if {self.expr(condition)}:"):
                    self.block(then)
                if orelse:
                    with self.below("else:"):
                        self.block(orelse)
            case For(binder, body):
                with self.loop(binder, self.in_order(binder.source), self.local(binder.name)):
                    self.block(body)
            case _:
                raise AssertionError(f"not a pure statement: {stmt}")

    def block(self, body: tuple[Stmt, ...]) -> None:
        """Translate statements in order."""
        for stmt in body:
            self.stmt(stmt)

    def local(self, name: str) -> str:
        """The Python local of a name of the spec."""
        if name not in self.names:
            self.names[name] = self.fresh()
        return self.names[name]


_TEMPLATES = {
    Op.EQ: "({0} == {1})",
    Op.LT: "({0} < {1})",
    Op.LE: "({0} <= {1})",
    Op.ADD: "({0} + {1})",
    Op.SUB: "({0} - {1})",
    Op.MUL: "({0} * {1})",
    Op.FLOORDIV: "({0} // {1})",
    Op.MOD: "({0} % {1})",
    Op.UNION: "({0} | {1})",
    Op.INTERSECTION: "({0} & {1})",
    Op.DIFFERENCE: "({0} - {1})",
    Op.SUBSET: "({0} <= {1})",
    Op.NOT: "(not {0})",
    Op.NEG: "(-{0})",
    Op.MIN: "min({0}, {1})",
    Op.MAX: "max({0}, {1})",
    Op.IS_NONE: "({0} is None)",
    Op.SET: "frozenset(({all}))",
    Op.RANGE: "frozenset(range({0}, {1}))",
    Op.CONTAINS: "({1} in {0})",
    Op.SEQ: "({all})",
    Op.TAKE: "{0}[:{1}]",
    Op.DROP: "{0}[{1}:]",
    Op.CONCAT: "(*{0}, *{1})",
    Op.COUNT: "{0}.get({1}, 0)",
}

_FOLDS = {
    Fold.ANY: ("False", "if {body}:\n    {result} = True\n    break", "if {result}: break"),
    Fold.ALL: ("True", "if not {body}:\n    {result} = False\n    break", "if not {result}: break"),
    Fold.SUM: ("0", "{result} += {body}", ""),
    Fold.SET: ("[]", "{result}.append({body})", ""),
    Fold.MAP: ("{}", "{result}[{key}] = {body}", ""),
    Fold.MIN: ("None", "if {result} is None or {body} < {result}: {result} = {body}", ""),
    Fold.MAX: ("None", "if {result} is None or {body} > {result}: {result} = {body}", ""),
}
"""For each fold: the initial value, the update, and the early exit from outer loops."""
