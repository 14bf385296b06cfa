"""The one list of the passes over a unit, and of the retries of its translation.

A unit is an action, a property or an initial value, with all that is inlined into it. One walk
over its syntax, a round, builds its IR; `PASSES` then finish that. The retries, innermost first:

1. A round starts again when a handler has learnt a type or rewritten a function: `RESTARTS`.
2. Rounds repeat until the type of no local grows: `ROUNDS`.
3. If one still grows, one round follows the values instead (`widening.py`), and 2 runs again.
4. A step that was refused is translated once more from 1, with the extension `addresses`.
5. A step whose parameter has a late guard is translated once more from 1: `early_guards.py`.
6. `instance.py` translates the whole spec again when a handler asks for more capacity, or learns a
   fact about the spec (`OutOfCapacity`). `ir/capacity.py` has the limits.
"""

from __future__ import annotations

import ast
import contextlib
import dataclasses
from collections.abc import Callable, Iterator
from typing import Any, NamedTuple, TypeVar

from ..base.diagnostics import Code, Diagnostic, DiagnosticSink
from ..base.hooks import MissingExtension, load
from ..schema.shape import SpecSchema
from ..schema.tables import SpecFeature
from ..spec import Spec
from ..syntax.source import SourceCache
from ..syntax.wrappers import is_helper
from .analysis.ordering import OrderTracker
from .build.visitor import DeclarationBuilder
from .checks import class_uses, identity, unsafe_stores
from .checks.class_uses import CollectionUses
from .core.builder import Builder
from .core.context import CompileUnit, InliningOverflow, OrderRiskLoops, Retranslate, SkipStatement
from .dispatch import hooks
from .passes import dict_encoding, early_stops, set_loops
from .values import key_orders

R = TypeVar("R")
Build = Callable[[CompileUnit, DiagnosticSink], R]

RESTARTS = 1000
ROUNDS = 8


@dataclasses.dataclass
class UnitBeingCompiled:
    """A unit on its way through the passes: its IR as `translated`, and the `result` so far."""

    body: Builder
    needs: key_orders.DictsNeedingOrder
    translated: Any
    result: Any
    doubts: OrderRiskLoops = dataclasses.field(default_factory=OrderRiskLoops)
    encoded: bool = False


def _find_sharing(work: UnitBeingCompiled) -> None:
    unsafe_stores.find_sharing(work.body, work.translated)


def _encode_ordered_dicts(work: UnitBeingCompiled) -> None:
    if dict_encoding.changes_ordered_dict(work.body, work.result):
        work.result = dict_encoding.encoded(work.body, work.result, remember=False)
        work.encoded = True


def _judge_set_loops(work: UnitBeingCompiled) -> None:
    if work.body.unit[OrderTracker].loose_loops:
        work.result = set_loops.judged(work.body, work.result, work.doubts)


def _note_key_orders(work: UnitBeingCompiled) -> None:
    doubted = bool(work.doubts.orders or work.body.unit[OrderTracker].drained)
    work.needs.note(work.body, work.translated, work.result, doubted=doubted)


def _judge_classes(work: UnitBeingCompiled) -> None:
    if work.body.unit[CollectionUses].checks and work.translated is not None:
        class_uses.judge(work.body.unit, work.translated)


def _check_early_stops(work: UnitBeingCompiled) -> None:
    orders = work.body.unit[OrderTracker]
    if orders.loose_binders or orders.ahead:
        work.result = early_stops.checked(work.body.unit, work.result)


def _encode_dicts(work: UnitBeingCompiled) -> None:
    if SpecFeature.DICTS in work.body.shape.resolver.features and not work.encoded:
        work.result = dict_encoding.encoded(work.body, work.result)


def _try_orders(work: UnitBeingCompiled) -> None:
    if work.doubts.orders or work.doubts.guards or work.body.unit[OrderTracker].picks:
        work.result = hooks.try_orders(work.body, work.result, work.doubts)


class CompilerPass(NamedTuple):
    """A pass, and whether it also runs on a unit that has errors."""

    run: Callable[[UnitBeingCompiled], None]
    despite_errors: bool = False


PASSES = (
    CompilerPass(_find_sharing),
    CompilerPass(_encode_ordered_dicts),
    CompilerPass(_judge_set_loops),
    CompilerPass(_note_key_orders, despite_errors=True),
    CompilerPass(_judge_classes, despite_errors=True),
    CompilerPass(_check_early_stops),
    CompilerPass(_encode_dicts),
    CompilerPass(_try_orders),
)


class PassManager:
    """Runs the units of one shaped spec through the retries and the passes."""

    def __init__(
        self, shape: SpecSchema, sources: SourceCache, sink: DiagnosticSink, followed: bool = False
    ) -> None:
        self.followed = followed
        self.is_partial = False  # The last unit had errors. Only a survey gets its IR.
        self.shape = shape
        self.sources = sources
        self.sink = sink
        self.ledger = identity.AliasingReport(shape)
        self.stores = unsafe_stores.UnsafeStoreReport(shape)
        self.needs = key_orders.DictsNeedingOrder(shape)
        plain = sorted({*dir(shape.spec)} - {*dir(Spec), *(one.name for one in shape.methods)})
        self.helpers = tuple(name for name in plain if is_helper(getattr(shape.spec, name, None)))
        self.ruled_out: frozenset[ast.stmt] = frozenset()  # as in `CompileUnit`

    def attempt(self, build: Build[R], *, quietly: bool = False) -> R | None:
        """Translate a unit; None where there was an error, which is noted unless `quietly`."""
        numbers = (name for name, one in self.shape.parameters.items() if isinstance(one, int))
        self.sources.variables = (*self.shape.variables, *numbers)
        self.sources.helpers = self.helpers
        self.sources.spec = self.shape.spec
        unit = CompileUnit(self.ruled_out)
        result, sink = self._built(unit, build)
        if unit.is_step and sink.all() and not unit.too_large and load("addresses"):
            again = CompileUnit(self.ruled_out)
            again.lost = {error.span for error in sink.all()}
            other, left = self._built(again, build)
            if _is_further(again, set(left.all()), set(sink.all())):
                unit = again
                result = other
                sink = left
        self.is_partial = bool(sink.all())
        if not quietly:
            self.sink.extend(sink)
        if sink.all() and (quietly or result is None or not self.shape.is_survey):
            return None
        body = DeclarationBuilder(self.shape, self.sources, sink, unit, unit.place)
        self.ledger.note(body)
        self.stores.note(body, result)
        self.ruled_out = frozenset(unit.ruled_out)
        return result

    def _built(self, unit: CompileUnit, build: Build[R]) -> tuple[R | None, DiagnosticSink]:
        result, sink = _settled(unit, build)
        if unit.grown or any(error.code is Code.RANGE for error in sink.all()):
            unit.follow()
            result, sink = _round(unit, build)
            if not sink.all():
                unit.settle()
                result, sink = _settled(unit, build)
        body = DeclarationBuilder(self.shape, self.sources, sink, unit, unit.place)
        work = UnitBeingCompiled(body, self.needs, result, result)
        goes_on = self.shape.is_survey and result is not None
        with _refusing(unit, sink):
            for one in PASSES:
                if one.despite_errors or goes_on or not sink.all():
                    one.run(work)
        return work.result, sink


def _is_further(unit: CompileUnit, errors: set[Diagnostic], before: set[Diagnostic]) -> bool:
    """True if the errors of a translation with addresses are the better ones to report.

    New errors about types, sharing or the compiler's own syntax may be due to the addresses.
    """
    return all(
        one.code in (Code.SUBSET, Code.EFFECT, Code.ORDER)
        and not before <= errors
        and one.span not in unit.obscure
        for one in errors - before
    )


def _settled(unit: CompileUnit, build: Build[R]) -> tuple[R | None, DiagnosticSink]:
    """Build until no type of a local grows, or there is an error, or it has been tried enough."""
    for _ in range(ROUNDS):
        result, sink = _round(unit, build)
        if sink.all() or not unit.grown or unit.endless:
            break
    return result, sink


def _round(unit: CompileUnit, build: Build[R]) -> tuple[R | None, DiagnosticSink]:
    """Walk a unit to its end. What was built, and the errors."""
    for _ in range(RESTARTS):
        unit.begin()
        result = None
        sink = DiagnosticSink()
        try:
            with _refusing(unit, sink):
                result = build(unit, sink)
        except Retranslate:
            unit.types = {}
            unit.hints = {}
            unit.followed = {}
        else:
            return result, sink
    sink = DiagnosticSink()
    sink.error(Code.SIZE, "the types of this do not settle", unit.place, "annotate its locals")
    return None, sink


@contextlib.contextmanager
def _refusing(unit: CompileUnit, sink: DiagnosticSink) -> Iterator[None]:
    """Turn the reasons for giving up on a unit into errors."""
    try:
        yield
    except SkipStatement:
        pass  # Its error is in the sink.
    except InliningOverflow as error:
        message, span = error.args
        sink.error(Code.SIZE, message, span, "call a helper in one place, in a loop if need be")
        unit.too_large = True
        unit.grown = []  # no further round
    except MissingExtension as error:
        sink.error(Code.SUBSET, f"this needs the compiler's extension `{error}`", unit.place)
    except RecursionError:
        advice = "split it: use locals and helpers"
        sink.error(Code.SIZE, "this is nested too deeply", unit.place, advice)
