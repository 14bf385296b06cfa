"""Runs the IR on a symbolic state. Both arms of a branch run, and their results are merged."""

from __future__ import annotations

import operator
from collections.abc import Callable, Sequence
from functools import partial
from typing import assert_never

from quorate.language.evaluation.expressions import EvaluationFrame
from quorate.language.ir import nodes
from quorate.language.ir.types import BagType, MapType, SeqType, SetType
from quorate.language.ir.walk import (
    locals_bound,
    locals_read,
    state_read,
    state_written,
    statements_of,
)
from quorate.language.values.core import FrozenBag
from quorate.language.values.universe import Universe

from ..lowering.safety import cannot_trap
from .collections import Elements
from .formulas import FALSE, NOTHING, TRUE, Formula, FormulaKind, ReadSet, StateCell
from .operators import OperatorTermBuilder
from .places import AccessPath, PathStep
from .terms import OpaqueTerm, Term, arbitrary, constant, fixed

_CLEARED: dict[type, object] = {SetType: frozenset(), SeqType: (), BagType: FrozenBag()}


class SymbolicExecutor(OperatorTermBuilder):
    """Runs the bodies of one spec, each after a call of `begin`.

    A run ends at a guard that asks for an element which is `absent`. That is then `awaited`.
    """

    def __init__(self, spec: nodes.SpecIR, universe: Universe) -> None:
        super().__init__(universe)
        self.places = {
            v.name: AccessPath(((PathStep.VARIABLE, v.name),), v.type) for v in spec.variables
        }
        self.variables: dict[str, Term] = {}
        self.locals: dict[str, Term] = {}
        self.absent: Callable[[AccessPath], bool] = lambda _: False
        self.awaited: AccessPath | None = None

    def begin(self, arguments: dict[str, Term], assumed: Formula = TRUE) -> None:
        """Start in any state in which `assumed` is true. That is the first of the guards."""
        self.variables = {name: {place: TRUE} for name, place in self.places.items()}
        self.locals = arguments
        self.awaited = None
        self.guards = [assumed]
        self.traps = []
        self.safe = []

    def holds(self, expr: nodes.Expr | None) -> Formula:
        """The formula of a condition; true if there is none."""
        return TRUE if expr is None else self.truth(self.value(expr))

    def value(self, expr: nodes.Expr) -> Term:
        """The term of an expression."""
        self.spend(2)
        match expr:
            case nodes.Local():
                return self.locals.get(expr.name) or arbitrary()  # unset only in dead branches
            case nodes.Var():
                return self.variables[expr.name]
            case nodes.Const():
                return fixed(self.concrete.value(expr, EvaluationFrame({}, None, {})))
            case nodes.Apply(op=nodes.Op.AND | nodes.Op.OR):
                return self._connected(expr)
            case nodes.Apply(op=nodes.Op.IF, args=(test, then, orelse)):
                arms = partial(self.value, then), partial(self.value, orelse)
                return self._selected(self.holds(test), *arms)
            case nodes.Apply():
                return self.applied(expr, list(map(self.value, expr.args)))
            case nodes.Comprehension() | nodes.Do():
                outer = self.locals
                self.locals = dict(self.locals)
                if isinstance(expr, nodes.Do):
                    self.run(expr.body)
                result = self.value(expr.result) if isinstance(expr, nodes.Do) else self._fold(expr)
                self.locals = outer
                return result
        assert_never(expr)

    def _connected(self, expr: nodes.Apply) -> Term:
        undecided: list[Formula] = []
        for arg in expr.args:
            with self.under(*undecided):
                found = self.holds(arg)
            undecided.append(found if expr.op is nodes.Op.AND else self.no(found))
            if undecided[-1] is FALSE:
                break
        through = self.all(undecided)
        return self.boolean(through if expr.op is nodes.Op.AND else self.no(through))

    def _selected(self, test: Formula, *arms: Callable[[], Term]) -> Term:
        cases = []
        for condition, arm in zip((test, self.no(test)), arms, strict=True):
            if condition is not FALSE:
                with self.under(condition):
                    cases.append((condition, arm()))
        return self.merged(cases)

    def _inputs(self, source: Term, code: object, written: frozenset[str] = frozenset()) -> ReadSet:
        """Everything that a loop over a source may depend on."""
        names = sorted((locals_read(code) | locals_bound(code)) & self.locals.keys())
        variables = (self.variables[name] for name in sorted(state_read(code) | written))
        return self.basis(source, *variables, *(self.locals[name] for name in names))

    # Comprehensions

    def _fold(self, expr: nodes.Comprehension) -> Term:
        first, *others = expr.binders
        source = self.value(first.source)
        outer = dict(self.locals)
        bodies: Elements = []
        vague: list[Formula] = []
        with self.under():
            self._bodies(expr, 0, source, TRUE, bodies, vague)
        self.locals = outer

        def blurred() -> Term:
            basis = self._inputs(source, (first.condition, *others, expr.body, expr.default))
            if not cannot_trap(expr):
                self.trap(self.unknown(basis))
            return {OpaqueTerm(basis, expr.type): TRUE}

        return self._selected(self.any(vague), blurred, partial(self._folded, expr, bodies))

    def _bodies(
        self,
        expr: nodes.Comprehension,
        depth: int,
        source: Term,
        outer: Formula,
        bodies: Elements,
        vague: list[Formula],
    ) -> None:
        """Collect the bodies, and the conditions under which a source cannot be listed.

        `here` grows by the conditions under which the fold goes on.
        """
        binder = expr.binders[depth]
        elements, unlisted = self.elements(source, binder.source.type)
        if unlisted is not FALSE:
            lazy = expr.fold in (nodes.Fold.ANY, nodes.Fold.ALL)
            decided = self.any(condition for condition, _ in bodies if lazy)
            vague.append(self.all((self.no(decided), outer, unlisted)))
            self.here.append(self.no(self.both(outer, unlisted)))
        scope = self.locals
        for there, element in elements:
            self.locals = scope | {binder.name: element}
            with self.under(outer, there):
                admitted = self.all((outer, there, self.holds(binder.condition)))
            if admitted is FALSE:
                continue
            last = depth + 1 == len(expr.binders)
            with self.under(admitted):
                inner = self.value(expr.body if last else expr.binders[depth + 1].source)
            if not last:
                self._bodies(expr, depth + 1, inner, admitted, bodies, vague)
                continue
            if expr.fold in (nodes.Fold.ANY, nodes.Fold.ALL):
                true = self.truth(inner)
                admitted = self.both(
                    admitted, true if expr.fold is nodes.Fold.ANY else self.no(true)
                )
                self.here.append(self.no(admitted))
            bodies.append((admitted, inner))

    def _folded(self, expr: nodes.Comprehension, bodies: Elements) -> Term:
        some = self.any(condition for condition, _ in bodies)
        match expr.fold:
            case nodes.Fold.ANY | nodes.Fold.ALL:  # the conditions are those of a decisive body
                return self.boolean(some if expr.fold is nodes.Fold.ANY else self.no(some))
            case nodes.Fold.SET:
                return self.set_of(bodies)
            case nodes.Fold.MAP:
                assert isinstance(expr.type, MapType)
                return self.table(expr.type, [body for _, body in bodies])
            case nodes.Fold.SUM:
                return self._sum(bodies)
            case nodes.Fold.MIN | nodes.Fold.MAX:
                pick = min if expr.fold is nodes.Fold.MIN else max
                best = arbitrary()
                seen = FALSE
                for condition, body in bodies:
                    better = self.either(seen, self.computed(pick, best, body), body)
                    best = body if seen is FALSE else self.either(condition, better, best)
                    seen = self.any((seen, condition))
                if expr.default is not None:
                    return self._selected(some, lambda: best, partial(self.value, expr.default))
                self.trap(self.no(some))
                return best
        assert_never(expr.fold)

    def _sum(self, bodies: Elements) -> Term:
        terms = [self.listed(self.either(c, body, fixed(0))) for c, body in bodies]
        if all(term.keys() <= {constant(0), constant(1)} for term in terms):
            return self.count(list(map(self.truth, terms)))
        total = fixed(0)
        for term in terms:
            total = self.computed(operator.add, total, term)
        return total

    # Statements

    def run(self, body: Sequence[nodes.Stmt]) -> None:
        """Run statements."""
        for stmt in body:
            if self.guards[-1] is FALSE:
                return
            match stmt:
                case nodes.Require():
                    self._require(self.holds(stmt.condition))
                case nodes.Bind():
                    self.locals[stmt.name] = self.value(stmt.value)
                case nodes.If(test, then, orelse):
                    self._fork(self.holds(test), partial(self.run, then), partial(self.run, orelse))
                case nodes.For(binder):
                    source = self.value(binder.source)
                    elements, vague = self.elements(source, binder.source.type)
                    rounds = partial(self._rounds, stmt, elements)
                    self._fork(vague, partial(self._blur, stmt, source), rounds)
                case nodes.Choose():
                    self._choose(stmt.binder)
                case nodes.Assign() | nodes.Mutate():
                    self._store(stmt)
                case _:
                    assert_never(stmt)

    def _require(self, condition: Formula) -> None:
        if self.guards[-1] is FALSE:  # the run has ended, and must keep what it awaits
            return
        guard = self.any((self.no(self.all(self.here)), condition))
        for test in guard.operands(FormulaKind.ALL):
            if (place := test.cell.place) and not test.mask & 1 and self.absent(place):
                self.awaited = place
                guard = FALSE
        self.guards.append(guard)

    def _fork(
        self, test: Formula, then: Callable[[], None], orelse: Callable[[], None] = lambda: None
    ) -> None:
        if test in (TRUE, FALSE):
            (then if test is TRUE else orelse)()
            return
        before = dict(self.variables), dict(self.locals)
        with self.under(test):
            then()
        first = self.variables, self.locals
        self.variables, self.locals = before
        with self.under(self.no(test)):
            orelse()
        for ours, theirs in zip(first, (self.variables, self.locals), strict=True):
            for name, term in ours.items():
                if theirs.setdefault(name, term) is not term:
                    theirs[name] = self.either(test, term, theirs[name])

    def _rounds(self, loop: nodes.For, elements: Elements) -> None:
        for there, element in elements:
            self.locals[loop.binder.name] = element
            with self.under(there):
                admitted = self.both(there, self.holds(loop.binder.condition))
            self._fork(admitted, partial(self.run, loop.body))
        self.locals.pop(loop.binder.name, None)

    def _blur(self, loop: nodes.For, source: Term) -> None:
        """Run a loop whose rounds cannot be listed: it may do anything to what it names."""
        written = state_written(loop.body)
        basis = self._inputs(source, (loop.binder.condition, loop.body), written)
        self.trap(self.unknown(basis))
        if any(isinstance(stmt, nodes.Require | nodes.Choose) for stmt in statements_of(loop.body)):
            self._require(self.unknown(basis))
        for scope, names in ((self.variables, written), (self.locals, locals_bound(loop.body))):
            for name in sorted(names):
                scope[name] = {OpaqueTerm(basis): TRUE}

    def _choose(self, binder: nodes.Binder) -> None:
        source = self.value(binder.source)
        elements, vague = self.elements(source, binder.source.type)
        if vague is FALSE:
            choice = StateCell(len(elements))
            picks = [(self.test(choice, 1 << n), *one) for n, one in enumerate(elements)]
            self._require(self.any(self.both(picked, there) for picked, there, _ in picks))
            self.locals[binder.name] = self.merged((picked, one) for picked, _, one in picks)
        else:
            self._require(self.unknown(self.basis(source)))
            self.locals[binder.name] = {OpaqueTerm(NOTHING, binder.type): TRUE}
        self._require(self.holds(binder.condition))

    def _store(self, stmt: nodes.Assign | nodes.Mutate) -> None:
        current = self.variables[stmt.place.var]
        holders = []
        for step in stmt.place.steps:
            if isinstance(step, nodes.Key):
                via = PathStep.KEY
                key = self.value(step.key)
            else:
                via = PathStep.ITEM
                key = self.position(current, self.value(step.index))
            holders.append((current, via, key))
            current = self.look_up(current, via, key, None)
        if isinstance(stmt, nodes.Assign):
            new = self.value(stmt.value)
        elif stmt.change is nodes.Change.CLEAR:
            new = fixed(_CLEARED[type(stmt.place.type)])
        else:
            args = list(map(self.value, stmt.args))
            new = self.changed(stmt.change, stmt.place.type, current, args)
        for holder, via, key in reversed(holders):
            new = self.stored(holder, via, key, new)
        self.variables[stmt.place.var] = new
