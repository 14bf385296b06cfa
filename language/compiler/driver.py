"""The one list of the passes over a unit, and of the retries of its translation.

A unit is an action, a property or an initial value, with all that is inlined into it. One walk
over its syntax, a round, builds its IR; `PASSES` then finish that. The retries, innermost first:

1. A round starts again when a handler has learnt a type or rewritten a function: `RESTARTS`.
2. Rounds repeat until the type of no local grows: `ROUNDS`.
3. If one still grows, one round follows the values instead (`widening.py`), and 2 runs again.
4. A step that was refused is translated once more from 1, with the extension `addresses`.
5. `instance.py` translates the whole spec again when a handler asks for more capacity, or learns a
   fact about the spec (`OutOfRoom`). `ir/capacity.py` has the limits.
"""

from __future__ import annotations

import ast
import contextlib
import dataclasses
from collections.abc import Callable, Iterator
from typing import Any, NamedTuple, TypeVar

from ..base.diagnostics import Code, Diagnostic, Diagnostics
from ..base.hooks import MissingExtension, load
from ..schema.shape import Shape
from ..schema.tables import Feature
from ..spec import Spec
from ..syntax.source import Sources
from ..syntax.wrappers import is_helper
from .analysis.ordering import Orders
from .build.visitor import Declared
from .checks import class_uses, identity
from .checks.class_uses import Uses
from .core.builder import Builder
from .core.context import Doubts, Restart, Skip, TooLarge, Unit
from .dispatch import hooks
from .passes import dict_encoding, early_stops, set_loops
from .values import key_orders

R = TypeVar("R")
Build = Callable[[Unit, Diagnostics], R]

RESTARTS = 1000
ROUNDS = 8


@dataclasses.dataclass
class Work:
    """A unit on its way through the passes: its IR as `translated`, and the `result` so far."""

    body: Builder
    needs: key_orders.Needs
    translated: Any
    result: Any
    doubts: Doubts = dataclasses.field(default_factory=Doubts)
    encoded: bool = False


def _encode_ordered_dicts(work: Work) -> None:
    if dict_encoding.changes_ordered_dict(work.body, work.result):
        work.result = dict_encoding.encoded(work.body, work.result, remember=False)
        work.encoded = True


def _judge_set_loops(work: Work) -> None:
    if work.body.unit[Orders].loose_loops:
        work.result = set_loops.judged(work.body, work.result, work.doubts)


def _note_key_orders(work: Work) -> None:
    doubted = bool(work.doubts.orders or work.body.unit[Orders].drained)
    work.needs.note(work.body, work.translated, work.result, doubted=doubted)


def _judge_classes(work: Work) -> None:
    if work.body.unit[Uses].checks and work.translated is not None:
        class_uses.judge(work.body.unit, work.translated)


def _check_early_stops(work: Work) -> None:
    orders = work.body.unit[Orders]
    if orders.loose_binders or orders.ahead:
        work.result = early_stops.checked(work.body.unit, work.result)


def _encode_dicts(work: Work) -> None:
    if Feature.DICTS in work.body.shape.resolver.features and not work.encoded:
        work.result = dict_encoding.encoded(work.body, work.result)


def _try_orders(work: Work) -> None:
    if work.doubts.orders or work.doubts.guards or work.body.unit[Orders].picks:
        work.result = hooks.try_orders(work.body, work.result, work.doubts)


class Pass(NamedTuple):
    """A pass, and whether it also runs on a unit that has errors."""

    run: Callable[[Work], None]
    despite_errors: bool = False


PASSES = (
    Pass(_encode_ordered_dicts),
    Pass(_judge_set_loops),
    Pass(_note_key_orders, despite_errors=True),
    Pass(_judge_classes, despite_errors=True),
    Pass(_check_early_stops),
    Pass(_encode_dicts),
    Pass(_try_orders),
)


class Driver:
    """Runs the units of one shaped spec through the retries and the passes."""

    def __init__(
        self, shape: Shape, sources: Sources, sink: Diagnostics, followed: bool = False
    ) -> None:
        self.followed = followed
        self.shape = shape
        self.sources = sources
        self.sink = sink
        self.ledger = identity.Ledger(shape)
        self.needs = key_orders.Needs(shape)
        plain = sorted({*dir(shape.spec)} - {*dir(Spec), *(one.name for one in shape.methods)})
        self.helpers = tuple(name for name in plain if is_helper(getattr(shape.spec, name, None)))
        self.ruled_out: frozenset[ast.stmt] = frozenset()  # as in `Unit`

    def attempt(self, build: Build[R]) -> R | None:
        """Translate a unit; None where there was an error."""
        numbers = (name for name, one in self.shape.parameters.items() if isinstance(one, int))
        self.sources.variables = (*self.shape.variables, *numbers)
        self.sources.helpers, self.sources.spec = self.helpers, self.shape.spec
        unit = Unit(self.ruled_out)
        result, sink = self._built(unit, build)
        if unit.is_step and sink.all() and not unit.too_large and load("addresses"):
            again = Unit(self.ruled_out)
            again.lost = {error.span for error in sink.all()}
            other, left = self._built(again, build)
            if _is_further(again, set(left.all()), set(sink.all())):
                unit, result, sink = again, other, left
        self.sink.extend(sink)
        if sink.all():
            return None
        self.ledger.note(Declared(self.shape, self.sources, sink, unit, unit.place))
        self.ruled_out = frozenset(unit.ruled_out)
        return result

    def _built(self, unit: Unit, build: Build[R]) -> tuple[R | None, Diagnostics]:
        result, sink = _settled(unit, build)
        if unit.grown or any(error.code is Code.RANGE for error in sink.all()):
            unit.follow()
            result, sink = _round(unit, build)
            if not sink.all():
                unit.settle()
                result, sink = _settled(unit, build)
        work = Work(
            Declared(self.shape, self.sources, sink, unit, unit.place),
            self.needs,
            result,
            result,
        )
        with _refusing(unit, sink):
            for one in PASSES:
                if one.despite_errors or not sink.all():
                    one.run(work)
        return work.result, sink


def _is_further(unit: Unit, errors: set[Diagnostic], before: set[Diagnostic]) -> bool:
    """True if the errors of a translation with addresses are the better ones to report.

    New errors about types, sharing or the compiler's own syntax may be due to the addresses.
    """
    return all(
        one.code in (Code.SUBSET, Code.EFFECT, Code.ORDER)
        and not before <= errors
        and one.span not in unit.obscure
        for one in errors - before
    )


def _settled(unit: Unit, build: Build[R]) -> tuple[R | None, Diagnostics]:
    """Build until no type of a local grows, or there is an error, or it has been tried enough."""
    for _ in range(ROUNDS):
        result, sink = _round(unit, build)
        if sink.all() or not unit.grown or unit.endless:
            break
    return result, sink


def _round(unit: Unit, build: Build[R]) -> tuple[R | None, Diagnostics]:
    """Walk a unit to its end. What was built, and the errors."""
    for _ in range(RESTARTS):
        unit.begin()
        result, sink = None, Diagnostics()
        try:
            with _refusing(unit, sink):
                result = build(unit, sink)
        except Restart:
            unit.types, unit.hints, unit.followed = {}, {}, {}
        else:
            return result, sink
    sink = Diagnostics()
    sink.error(Code.SIZE, "the types of this do not settle", unit.place, "annotate its locals")
    return None, sink


@contextlib.contextmanager
def _refusing(unit: Unit, sink: Diagnostics) -> Iterator[None]:
    """Turn the reasons for giving up on a unit into errors."""
    try:
        yield
    except Skip:
        pass  # Its error is in the sink.
    except TooLarge as error:
        message, span = error.args
        sink.error(Code.SIZE, message, span, "call a helper in one place, in a loop if need be")
        unit.too_large, unit.grown = True, []  # no further round
    except MissingExtension as error:
        sink.error(Code.SUBSET, f"this needs the compiler's extension `{error}`", unit.place)
    except RecursionError:
        advice = "split it: use locals and helpers"
        sink.error(Code.SIZE, "this is nested too deeply", unit.place, advice)
