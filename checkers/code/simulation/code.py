"""Predicates of a spec as Python source, for values that are not bound by the types of the spec.

A simulation goes on where an instance ends: terms go up, logs grow. So a value that leaves its
declared bound is none here, and what runs over all values of an integer type runs over the keys
that the map has which it reads.
"""

from __future__ import annotations

from quorate.language.evaluation.python import PythonWriter
from quorate.language.ir import types
from quorate.language.ir.nodes import (
    Apply,
    Binder,
    Comprehension,
    Expr,
    Fold,
    For,
    Local,
    Op,
    Stmt,
    Var,
)
from quorate.language.ir.walk import find, locals_read, types_of
from quorate.language.values.core import Value
from quorate.language.values.domains import values_of
from quorate.language.values.universe import Universe
from quorate.traces.claims.hidden_values import require_visible

from .sequences import CommonPrefixCache, UnchangedPrefixes, same


class UntranslatableExpression(Exception):
    """An expression that has no place in generated code; the text says why."""


class PredicateSourceWriter(PythonWriter):
    """Writes predicates over observed states. Raises UntranslatableExpression.

    State variables are the locals `now_x` and `before_x`, which the caller must set. A map over
    nodes is a list, indexed by the node's index.
    """

    def __init__(self, universe: Universe, *, steps: bool) -> None:
        super().__init__(universe)
        self._steps = steps
        self.constants |= {"known": require_visible, "same": same, "slots": _slots}
        self.nodes: dict[str, str] = {}
        """The constants that hold the nodes of a sort, with the sort's name."""
        self.agreements: dict[str, CommonPrefixCache] = {}
        """Common prefixes, for variables whose sequences are compared between nodes."""
        self.kept: dict[str, UnchangedPrefixes] = {}
        """Unchanged prefixes, for variables whose sequences are compared across a step."""
        self.variables: dict[str, tuple[str, bool]] = {}
        """For each local of a state variable: its name, and True if it is the earlier state's."""

    def variable(self, expr: Var) -> str:
        """Read a state variable."""
        before = self._steps and not expr.after
        written = f"{'before' if before else 'now'}_{expr.name}"
        self.variables[written] = (expr.name, before)
        return written

    def domain(self, expr: Apply) -> str:
        """A constant with all values of a type."""
        assert isinstance(expr.type, types.SetType)
        kind = expr.type.element
        if any(isinstance(inner, types.IntType) for inner in types_of(kind)):
            raise UntranslatableExpression("it runs over all values of a type with integers")
        return self._values(kind)

    def _values(self, kind: types.Type) -> str:
        name = self.constant(tuple(values_of(kind, self.universe)))
        if isinstance(kind, types.NodeType):
            self.nodes[name] = kind.sort.name
        return name

    def collected(self, text: str, kind: types.Type) -> str:
        """Convert a new map over nodes to a list."""
        return f"list({text}.values())" if types.is_node_map(kind) else text

    def in_order(self, source: Expr) -> str:
        """Iterate over a sequence, or over a set in the canonical order."""
        if isinstance(source.type, types.BagType):
            raise UntranslatableExpression("it has a loop over a bag")
        text = self.expr(source)
        return f"sorted({text}, key=order_key)" if isinstance(source.type, types.SetType) else text

    def stmt(self, stmt: Stmt) -> None:
        """Translate a binding, a branch or a loop."""
        if isinstance(stmt, For) and _is_over_keys(stmt.binder, stmt):
            binder = stmt.binder
            with self.loop(binder, self._values(binder.type), self.local(binder.name)):
                self.block(stmt.body)
        else:
            super().stmt(stmt)

    def iterated(self, binder: Binder, scope: object) -> str:
        """Iterate over a source; for all integers, over the keys of a map that they index."""
        match binder:
            case _ if _is_over_keys(binder, scope):
                return self._values(binder.type)
            case Binder(name, types.IntType(), Apply(op=Op.DOMAIN)):
                for one in find(scope, Apply):
                    match one:
                        case Apply(_, Op.GET, (Var() as found, Local(_, key))) if key == name:
                            return self.expr(found)
                raise UntranslatableExpression("it runs over all values of an integer type")
        return super().iterated(binder, scope)

    def expr(self, expr: Expr) -> str:
        """Translate an expression, with shortcuts for the usual invariants of logs."""
        match expr:
            case Apply(_, Op.GET, (Apply(args=(whole,)) as held, key)) if _is_slots(held):
                return f"slots({self.expr(whole)}, {self._keys(held.type)})[{self.expr(key)}]"
            case Apply(_, Op.LE, (least, Apply(_, Op.MIN, several))):  # cheaper than min()
                tests = tuple(Apply(expr.type, Op.LE, (least, one)) for one in several)
                return self.expr(Apply(expr.type, Op.AND, tests))
            case Comprehension() if text := self.comparison(expr):
                return text
        return super().expr(expr)

    def operator(self, expr: Apply, args: list[str]) -> str:
        """Apply a strict operator to translated operands."""
        match expr.op:
            case Op.IS | Op.IS_NONE:
                args = [f"known({args[0]})"]
            case Op.EQ if all(isinstance(arg.type, types.NodeType) for arg in expr.args):
                args = [f"{arg}.index" for arg in args]
            case Op.GET if types.is_node_map(expr.args[0].type):
                args = [args[0], f"{args[1]}.index"]
            case Op.AT:
                return f"{args[0]}[{args[1]}]"
            case Op.EQ if isinstance(expr.args[0].type, types.SeqType):  # One may be a list.
                args = [f"tuple({arg})" for arg in args]
            case Op.FIELD if _is_slots(expr):
                return self.collected(f"slots({args[0]}, {self._keys(expr.type)})", expr.type)
            case Op.WITH if types.is_node_map(expr.type):
                old = self.held(args[0])
                at = self.held(f"{args[1]}.index")
                return f"[*{old}[:{at}], {args[2]}, *{old}[{at} + 1 :]]"
            case Op.WITH:
                return f"{{**{args[0]}, {args[1]}: {args[2]}}}"
            case Op.RECORD if isinstance(expr.type, types.DictType) and types.is_node_map(
                expr.args[0].type
            ):
                slots = f"dict(zip({self._keys(expr.args[0].type)}, {args[0]}))"
                return f"{self._class(expr.type.name)}({slots})"
            case Op.EACH if isinstance(expr.args[0].type, types.OptionType):  # the slots of `{}`
                slots = f"dict.fromkeys({self._keys(expr.type)}, {args[0]})"
                return self.collected(slots, expr.type)
            case Op.RECORD if isinstance(expr.type, types.RecordType):
                return f"{self._class(expr.type.name)}({', '.join(args)})"
            case Op.EACH | Op.BAG | Op.COERCE:
                raise UntranslatableExpression(f"it uses {expr.op.value}")
        return super().operator(expr, args)

    def _keys(self, kind: types.Type) -> str:
        assert isinstance(kind, types.MapType)
        return self._values(kind.key)

    def _size(self, expr: Expr) -> str:
        if isinstance(expr, Apply) and expr.op is Op.DOMAIN:
            return f"len({self.domain(expr)})"
        return super()._size(expr)

    def comparison(self, expr: Comprehension) -> str | None:
        """Translate an element-wise comparison of two sequences; None for any other loop."""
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
            ) if one == other == name and name not in locals_read((left, right)):
                return self._compared(left, right, self.expr(first), self.expr(last))
        return None

    def _compared(self, left: Expr, right: Expr, first: str, last: str) -> str:
        """`same`, or what remembers how far it was so: of two nodes, or of one before and now."""
        match left, right:
            case (
                Apply(_, Op.GET, (Var(kind, name, after), one)),
                Apply(_, Op.GET, (Var(_, other_name, other_after), other)),
            ) if name == other_name and first == "0" and types.is_node_map(kind):
                if after is not other_after and one == other:
                    kept = self.kept.setdefault(name, UnchangedPrefixes())
                    self.constants[f"kept_{name}"] = kept.agree
                    return f"kept_{name}({self.expr(one)}.index, {last})"
                if after is other_after is self._steps:
                    agreements = self.agreements.setdefault(name, CommonPrefixCache())
                    self.constants[f"agree_{name}"] = agreements.agree
                    self.constants[f"far_{name}"] = agreements.length
                    pair = f"{self.expr(one)}.index", f"{self.expr(other)}.index"
                    far = f"far_{name}[{pair[0]}][{pair[1]}] >= (upto := {last})"
                    return f"({far} or agree_{name}({', '.join(pair)}, upto))"
        return f"same({self.expr(left)}, {self.expr(right)}, {first}, {last})"


def _is_slots(expr: Expr) -> bool:
    """True for the map that encodes a dict with few possible keys."""
    match expr:
        case Apply(types.MapType(), Op.FIELD, (whole,)):
            return isinstance(whole.type, types.DictType)
    return False


def _is_over_keys(binder: Binder, scope: object) -> bool:
    """True if a binder runs over the possible keys of a dict."""
    own = Local(binder.type, binder.name)
    reads = (one.args for one in find(scope, Apply) if one.op is Op.GET)
    total = isinstance(binder.source, Apply) and binder.source.op is Op.DOMAIN
    return total and any(_is_slots(whole) and key == own for whole, key in reads)


def _slots(whole: Value, keys: tuple[Value, ...]) -> dict[Value, Value]:
    """The slot of each possible key. Raises ValueError if the dict has another key."""
    found = dict.fromkeys(keys)
    found.update(whole.held.items())
    if len(found) > len(keys):
        raise ValueError("a key of a dict is beyond its declared bound")
    return found
