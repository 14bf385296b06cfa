"""Python source for expressions over shared values (`persistent.py`), with all bounds checked."""

from __future__ import annotations

from quorate.language.evaluation.expressions import EvaluationFrame, ExpressionEvaluator
from quorate.language.evaluation.python import PythonWriter
from quorate.language.ir import types
from quorate.language.ir.capacity import capacity_of
from quorate.language.ir.nodes import Apply, Const, Expr, Op, TrapKind, Var
from quorate.language.ir.signatures import max_size
from quorate.language.ir.unions import family, is_variant
from quorate.language.ir.walk import reads_names
from quorate.language.values.labels import Trapped
from quorate.language.values.universe import Universe

from . import persistent, runtime
from .persistent import shared

LISTED = 4096
"""The largest domain that is listed once and kept."""


class ExpressionSourceWriter(PythonWriter):
    """Writes the expressions of an action. `variables` names the local of each state variable."""

    def __init__(self, universe: Universe) -> None:
        super().__init__(universe)
        self.constants |= runtime.FUNCTIONS
        self.variables: dict[str, str] = {}
        self._meaning = ExpressionEvaluator(universe)

    def variable(self, expr: Var) -> str:
        """Read a state variable."""
        return self.variables[expr.name]

    def domain(self, expr: Apply) -> str:
        """The values of a type, in order; a long list is made anew each time it is needed."""
        assert isinstance(expr.type, types.SetType)
        kind = expr.type.element
        if is_listed(expr.type):
            return self.constant(tuple(runtime.domain(kind, self.universe)))
        return f"domain({self.constant(kind)}, {self.constant(self.universe)})"

    def collected(self, text: str, kind: types.Type) -> str:
        """Convert a new collection to shared form if it can be large."""
        return _settled(f"FrozenMap({text})" if isinstance(kind, types.MapType) else text, kind)

    def in_order(self, source: Expr) -> str:
        """Iterate over a collection in canonical order."""
        return f"ordered({self.expr(source)})"

    def expr(self, expr: Expr) -> str:
        """Translate an expression, folding it if it is constant."""
        return self._known(expr) or super().expr(expr)

    def _known(self, expr: Expr) -> str | None:
        """A constant, where the expression reads nothing; one that traps does so when it runs."""
        if isinstance(expr, Const) or reads_names(expr):
            return None
        if isinstance(expr, Apply) and expr.op is Op.DOMAIN and not is_listed(expr.type):
            return None
        try:
            value = self._meaning.value(expr, EvaluationFrame({}, None, {}))
        except Trapped:
            return None
        return self.constant(shared(value))

    def operator(self, expr: Apply, args: list[str]) -> str:
        """Apply a strict operator to translated operands."""
        match expr.op, expr.type:
            case Op.FIELD, _ if is_variant(expr.args[0].type) and family(expr.type):
                return f"shared({args[0]}.real)"  # A box holds the plain form.
            case Op.RECORD, types.DictType(name):
                return f"{self._class(name)}({args[0]})"
            case Op.RECORD, types.RecordType(name, fields):
                items = ", ".join(f"{n!r}: {a}" for (n, _), a in zip(fields, args, strict=True))
                return f"record({self._class(name)}, {{{items}}})"
            case Op.EACH, types.MapType(key):
                keys = self.constant(tuple(runtime.domain(key, self.universe)))
                return _settled(f"each({keys}, {args[0]})", expr.type)
            case Op.WITH, _:
                return _settled("{}.with_item({}, {})".format(*args), expr.type)
            case Op.BAG, _:
                return _settled(f"FrozenBag(Counter([{', '.join(args)}]))", expr.type)
            case Op.AT, _:
                return f"at({args[0]}, {args[1]}, {self.constant(expr)})"
            case Op.COERCE, _:
                return self._coerced(expr, args[0])
        return super().operator(expr, args)

    def _coerced(self, expr: Apply, text: str) -> str:
        source = expr.args[0].type
        target = expr.type
        if types.is_subtype(source, target):
            return text
        value = self.held(text)
        slowly = f"coerced({value}, {self.constant(expr)}, {self.constant(self._meaning)})"
        match source, target:
            case types.IntType(), types.IntType(low, high):
                wrong = f"not {low} <= {value} <= {high}"
            case (types.SetType(inner), types.SetType(wanted, capacity)) | (
                types.SeqType(inner),
                types.SeqType(wanted, capacity),
            ) if types.is_subtype(inner, wanted):
                wrong = f"len({value}) > {capacity}"
            case _:
                return slowly
        with self.below(f"if {wrong}:"):
            if capacity_of(target):  # raises OutOfCapacity
                self.write(slowly)
            self.write(self.trap(TrapKind.BOUND, expr))
        return value


def _settled(text: str, kind: types.Type) -> str:
    return f"settled({text})" if may_be_large(kind) else text


def may_be_large(kind: types.Type) -> bool:
    """True if a collection of this type can have more than `MANY` elements."""
    match kind:
        case types.SetType() | types.SeqType() | types.BagType():
            return max_size(kind) > persistent.MANY
        case types.MapType(key):
            return types.cardinality(key) > persistent.MANY
    return False


def is_listed(kind: types.Type) -> bool:
    """True if a set's element type is small enough to list once."""
    assert isinstance(kind, types.SetType)
    return types.cardinality(kind.element) <= LISTED
