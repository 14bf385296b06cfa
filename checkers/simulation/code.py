"""Predicates of a spec as Python source, for values that are not bound by the types of the spec.

A simulation goes on where an instance ends: terms go up, logs grow. So a value that leaves its
declared bound is none here, and what runs over all values of an integer type runs over the keys
that the map has which it reads.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from typing import Any

from ...language.domains import values_of
from ...language.ir.nodes import (
    Apply,
    Bind,
    Binder,
    Comprehension,
    Const,
    Do,
    Expr,
    Fold,
    Local,
    Op,
    TrapKind,
    Var,
)
from ...language.ir.types import BagType, EnumType, IntType, MapType, NodeType, SetType, Type
from ...language.labels import Trap, Trapped
from ...language.values import Universe, Value, order_key
from ...traces.unseen import known
from .plain import locals_of, parts
from .sequences import Agreements, Kept, same

MOST_VALUES = 4096
"""Of a type whose values are all listed."""


class NotPython(Exception):
    """An expression that has no place in generated code; the text says why."""


class Code:
    """Writes expressions, and keeps the names that they use.

    Variables of the state are `now_x` and `before_x`: whoever uses an expression sets them. Locals
    of the IR are `v_x`. Maps of nodes are lists, by the index of the node.
    """

    def __init__(self, universe: Universe, *, steps: bool) -> None:
        self._universe = universe
        self._steps = steps
        self.names: dict[str, Any] = {
            "order_key": order_key,
            "known": known,
            "size": size,
            "some": some,
            "same": same,
            **{f"R_{name}": record for name, record in universe.records.items()},
        }
        self.nodes: dict[str, str] = {}
        """Names that stand for the nodes of a sort."""
        self.agreements: dict[str, Agreements] = {}
        """Of the variables whose sequences are compared with each other."""
        self.kept: dict[str, Kept] = {}
        """Of those whose sequences are compared with what they were before."""
        self.variables: dict[str, tuple[str, bool]] = {}
        """The variables that were written: name in the code -> variable, and whether before."""

    def expr(self, expr: Expr) -> str:
        """Raises NotPython."""
        match expr:
            case Const(kind, value):
                return self._constant(kind, value)
            case Local(_, name):
                return local(name)
            case Var(_, name, after):
                before = self._steps and not after
                written = f"{'before' if before else 'now'}_{name}"
                self.variables[written] = (name, before)
                return written
            case Apply():
                return self._apply(expr)
            case Comprehension():
                return self._comprehension(expr)
            case Do(_, body, result):
                text = self.expr(result)
                for stmt in reversed(body):
                    if not isinstance(stmt, Bind):
                        raise NotPython("it has a loop or a branch of statements")
                    text = f"(lambda {local(stmt.name)}: {text})({self.expr(stmt.value)})"
                return text
        raise AssertionError(f"no expression: {expr!r}")

    def _constant(self, kind: Any, value: Any) -> str:
        if isinstance(kind, EnumType) and value is not None:
            name = f"E_{kind.name}_{value}"
            self.names[name] = self._universe.enums[kind.name][value]
            return name
        return repr(value)

    def _apply(self, expr: Apply) -> str:
        if expr.op is Op.DOMAIN:
            return f"frozenset({self.domain(expr)})"
        match expr:
            case Apply(_, Op.LE, (least, Apply(_, Op.MIN, several))):  # cheaper than min()
                return (
                    "("
                    + " and ".join(f"{self.expr(least)} <= {self.expr(o)}" for o in several)
                    + ")"
                )
        ordered = all(isinstance(arg.type, IntType) for arg in expr.args)
        args = [self.expr(arg) for arg in expr.args]
        if expr.op in (Op.LT, Op.LE) and not ordered:
            args = [f"order_key({arg})" for arg in args]
        if expr.op in _INFIX:
            return "(" + f" {_INFIX[expr.op]} ".join(args) + ")"
        if expr.op in _CALLS:
            return _CALLS[expr.op].format(*args, all=", ".join(args))
        match expr.op:
            case Op.AND | Op.OR:
                return "(" + f" {expr.op.value} ".join(args) + ")"
            case Op.FIELD:
                return f"{args[0]}.{expr.name}"
            case Op.IS:
                return f"(type(known({args[0]})) is R_{expr.name})"
            case Op.NARROW:
                return f"some({args[0]}, {getattr(expr.type, 'name', None)!r})"
            case Op.RECORD:
                return f"R_{expr.type.name}({', '.join(args)})"  # type: ignore[union-attr]
            case Op.SET:
                return f"frozenset(({', '.join(args)},))" if args else "frozenset()"
            case Op.SEQ:
                return f"({', '.join(args)},)" if args else "()"
            case Op.EQ:
                nodes = all(isinstance(arg.type, NodeType) for arg in expr.args)
                return "(" + " == ".join(f"{arg}.index" if nodes else arg for arg in args) + ")"
            case Op.GET:
                return (
                    f"{args[0]}[{args[1]}.index]"
                    if _of_nodes(expr.args[0].type)
                    else f"{args[0]}[{args[1]}]"
                )
            case Op.SIZE | Op.QUORUM:
                sizes = [_size(arg, text) for arg, text in zip(expr.args, args, strict=True)]
                return sizes[0] if expr.op is Op.SIZE else f"(2 * {sizes[0]} > {sizes[1]})"
        raise NotPython(f"it uses {expr.op.value}")

    def domain(self, expr: Apply) -> str:
        """All values of a type: a name in the code."""
        assert isinstance(expr.type, SetType)
        kind = expr.type.element
        if isinstance(kind, NodeType):
            name = f"D_{kind.sort.name}"
            self.nodes[name] = kind.sort.name
            self.names[name] = tuple(self._universe.nodes[kind.sort.name])
            return name
        if "int" in str(kind).lower():
            raise NotPython("it runs over all values of a type with integers")
        name = f"D_{len(self.names)}"
        self.names[name] = tuple(values_of(kind, self._universe))
        return name

    # Collections

    def source(self, binder: Binder, within: tuple[Expr, ...]) -> str:
        """What a binder runs over, in any order; `within`: where its name is used."""
        source = binder.source
        if isinstance(source, Apply) and source.op is Op.RANGE:
            first, last = map(self.expr, source.args)
            return f"range({first}, {last})"
        if isinstance(source, Apply) and source.op is Op.DOMAIN:
            if isinstance(binder.type, IntType):
                return self._keys(binder, within)
            return self.domain(source)
        return self.expr(source)

    def _keys(self, binder: Binder, within: tuple[Expr, ...]) -> str:
        for one in parts(within):
            match one:
                case Apply(_, Op.GET, (Var() as found, Local(_, name))) if name == binder.name:
                    return self.expr(found)
        raise NotPython("it runs over all values of an integer type")

    def _comprehension(self, expr: Comprehension) -> str:
        if (text := self._same(expr)) is not None:
            return text
        body = self.expr(expr.body)
        clauses = []
        for at, binder in enumerate(expr.binders):
            later = expr.binders[at + 1 :]
            within = (expr.body, *(part for one in (binder, *later) for part in conditions(one)))
            clauses.append(f"for {local(binder.name)} in {self.source(binder, within)}")
            if binder.condition is not None:
                clauses.append(f"if {self.expr(binder.condition)}")
        loops = " ".join(clauses)
        match expr.fold:
            case Fold.ALL | Fold.ANY | Fold.SUM:
                return f"{expr.fold.value}({body} {loops})"
            case Fold.SET:
                return f"frozenset([{body} {loops}])"
            case Fold.MIN | Fold.MAX:
                if expr.default is None:
                    return f"{expr.fold.value}([{body} {loops}])"
                return f"{expr.fold.value}([{body} {loops}], default={self.expr(expr.default)})"
            case Fold.MAP if _of_nodes(expr.type):
                return f"[{body} {loops}]"
            case Fold.MAP:
                return f"{{{local(expr.binders[0].name)}: {body} {loops}}}"

    def _same(self, expr: Comprehension) -> str | None:
        """Two sequences compared element by element: done at once."""
        match expr:
            case Comprehension(
                fold=Fold.ALL,
                binders=(Binder(name, _, Apply(_, Op.RANGE, (first, last)), None),),
                body=Apply(
                    _,
                    Op.EQ,
                    (
                        Apply(_, Op.AT, (left, Local(_, one))),
                        Apply(_, Op.AT, (right, Local(_, other))),
                    ),
                ),
            ) if one == other == name and name not in locals_of((left, right)):
                return self._compared(left, right, self.expr(first), self.expr(last))
        return None

    def _compared(self, left: Expr, right: Expr, first: str, last: str) -> str:
        """`same`, or what remembers how far it was so: of two nodes, or of one before and now."""
        match left, right:
            case (
                Apply(_, Op.GET, (Var(kind, name, after), one)),
                Apply(_, Op.GET, (Var(_, other_name, other_after), other)),
            ) if name == other_name and first == "0" and _of_nodes(kind):
                if after is not other_after and one == other:
                    self.names[f"kept_{name}"] = self.kept.setdefault(name, Kept()).agree
                    return f"kept_{name}({self.expr(one)}.index, {last})"
                if after is other_after is self._steps:
                    agreements = self.agreements.setdefault(name, Agreements())
                    self.names |= {
                        f"agree_{name}": agreements.agree,
                        f"far_{name}": agreements.length,
                    }
                    pair = f"{self.expr(one)}.index", f"{self.expr(other)}.index"
                    far = f"far_{name}[{pair[0]}][{pair[1]}] >= (upto := {last})"
                    return f"({far} or agree_{name}({', '.join(pair)}, upto))"
        return f"same({self.expr(left)}, {self.expr(right)}, {first}, {last})"


def _of_nodes(kind: Type) -> bool:
    return isinstance(kind, MapType) and isinstance(kind.key, NodeType)


def local(name: str) -> str:
    """What a local of the IR is called in the code."""
    return "v_" + "".join(c if c.isalnum() else f"_{ord(c)}_" for c in name)


def conditions(binder: Binder) -> Iterator[Expr]:
    """What a binder evaluates for each of its values."""
    if binder.condition is not None:
        yield binder.condition


def size(bag: Mapping[Value, int]) -> int:
    """The elements of a bag, each as often as it is there."""
    return sum(bag.values())


def some(value: Value, record: str | None) -> Value:
    """An option that is not None, a union's value of the record named. Raises Trapped."""
    if value is None or (record is not None and type(value).__name__ != record):
        raise Trapped(Trap(TrapKind.NARROW, str(record), f"{value!r} is not of the kind needed"))
    return value


def _size(expr: Expr, text: str) -> str:
    """How many elements a collection has; a set is not made if no element can come twice."""
    if isinstance(expr.type, BagType):
        return f"size({text})"
    match expr:
        case Apply(_, Op.DOMAIN):
            text = text.removeprefix("frozenset(").removesuffix(")")
        case Comprehension(_, Fold.SET, (Binder(name, _, source),), Local(_, element)):
            if name == element and isinstance(source.type, SetType):
                text = text.removeprefix("frozenset(").removesuffix(")")
    return f"len({text})"


_INFIX = {
    Op.LT: "<",
    Op.LE: "<=",
    Op.ADD: "+",
    Op.SUB: "-",
    Op.MUL: "*",
    Op.FLOORDIV: "//",
    Op.MOD: "%",
    Op.UNION: "|",
    Op.INTERSECTION: "&",
    Op.DIFFERENCE: "-",
    Op.SUBSET: "<=",
    Op.CONCAT: "+",
}
_CALLS = {
    Op.NOT: "(not {0})",
    Op.NEG: "(-{0})",
    Op.MIN: "min({all})",
    Op.MAX: "max({all})",
    Op.IF: "({1} if {0} else {2})",
    Op.IS_NONE: "(known({0}) is None)",
    Op.CONTAINS: "({1} in {0})",
    Op.AT: "{0}[{1}]",
    Op.TAKE: "{0}[:{1}]",
    Op.DROP: "{0}[{1}:]",
    Op.COUNT: "{0}.get({1}, 0)",
}
