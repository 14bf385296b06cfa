"""Writes the code that finds the states which satisfy an action or an initial predicate.

The code reads conjuncts from left to right, as TLC does. It fills in a list, the target, and
passes each result to a receiver. A target is copied before a run of assignments, so alternatives
share it and nothing is undone. `Labelled` appends the step's arguments to it.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from contextlib import contextmanager

from ...core import terms
from ...core.terms import Binder, Term
from ...core.values import TRUE
from ...core.warnings import changed_variable
from ..runtime.lazy import Lazy
from .expressions import NO_ARM, ExpressionWriter, built, expanded, later_arms
from .program import Mode
from .scopes import Operand, Phase, Scope
from .writer import listing

_BRANCHING = frozenset({"\\/", "=>", "[]_", "<<>>_", r"\cdot"})


def _target(scope: Scope) -> str:
    return scope.state if scope.phase is Phase.INITIAL else scope.after


def _with_target(scope: Scope, target: str) -> Scope:
    if scope.phase is Phase.INITIAL:
        return scope._replace(state=target)
    return scope._replace(after=target)


class ActionWriter(ExpressionWriter):
    """Writes actions. Each alternative is an iteration of a loop, or the whole function."""

    def action(self, term: Term, scope: Scope, emit: str) -> None:
        """Write code that calls `emit` with each way to extend the target and satisfy a term."""
        if self.is_deep:
            self.line(self.call(term, scope, Mode.ACTION, emit), term)
        else:
            self._conjunction(terms.operands("/\\", term), scope, emit)

    @property
    def _abandon(self) -> str:
        return "continue" if self.loops else "return"

    def _require(self, term: Term, scope: Scope) -> None:
        self.line(f"if not {self.test(term, scope)}: {self._abandon}", term)

    def _conjunction(self, parts: Sequence[Term], scope: Scope, emit: str) -> None:
        is_copied = False
        for position, part in enumerate(parts):
            if self._branches(part, scope):
                rest = parts[position + 1 :]
                if not rest:
                    self._alternatives(part, scope, emit)
                    return
                with self._solutions(part, scope) as inner:
                    self.action(built("/\\", part, *rest), inner, emit)
                return
            if not self._assigns(part, scope):
                self._require(part, scope)
                continue
            if not is_copied:
                scope = _with_target(scope, self.store(f"[*{_target(scope)}]", part))
                is_copied = True
            self._assignment(part, scope)
        self.line(f"{emit}({_target(scope)})", parts[-1] if parts else self._root)

    @contextmanager
    def _solutions(self, term: Term, scope: Scope) -> Iterator[Scope]:
        """Write a loop over the targets that satisfy a term.

        A failure waits for the targets before it, since one of those may end an `ENABLED`.
        """
        found = self.store("[]", term)
        failure = self.store("None", term)
        with self.block("try", term):
            self.action(term, scope, f"{found}.append")
        with self.block("except (Failure, TypeError, LookupError) as error", term):
            self.line(f"if not {found}: raise", term)
            self.line(f"{failure} = error", term)
        target = self.fresh()
        with self.loop(target, found, term):
            yield _with_target(scope, target)
        self.line(f"if {failure}: raise {failure}", term)

    # Assignments

    def _assigned(self, term: Term, scope: Scope) -> terms.Variable | None:
        """The variable of the target that a term stands for."""
        term, scope = self.resolved(term, scope)
        while isinstance(term, terms.Let):
            term, scope = self.resolved(term.body, scope)
        if scope.phase is not Phase.INITIAL:
            if not isinstance(term, terms.Builtin) or term.name != "'":
                return None
            term, _ = self.resolved(term.arguments[0], scope)
        return term if isinstance(term, terms.Variable) else None

    def _assigns(self, term: Term, scope: Scope) -> bool:
        match term:
            case terms.Builtin("=", (left, _)):
                return self._assigned(left, scope) is not None
            case terms.Builtin("UNCHANGED"):
                return scope.phase is not Phase.INITIAL
        return False

    def _assignment(self, term: Term, scope: Scope) -> None:
        assert isinstance(term, terms.Builtin)
        if variable := self._assigned(term.arguments[0], scope):
            self._assign(variable, self.value(term.arguments[-1], scope), scope, term)
            return
        is_open = self.store(f"None in {_target(scope)}", term)  # Otherwise it is a mere test.
        for part, inner in self._components(term.arguments[0], scope):
            if not isinstance(part, terms.Variable):
                self._require(built("UNCHANGED", term, part), inner)
                continue
            is_complete = scope.phase is Phase.CURRENT
            old = f"{scope.state}[{part.index}]" if is_complete else self.variable(part, scope)
            warning = self.program.named(changed_variable(part, term.arguments[0]))
            self._assign(part, old, scope, term, f"{is_open} and warn({warning}); ")

    def _assign(
        self, variable: terms.Variable, value: str, scope: Scope, term: Term, on_conflict: str = ""
    ) -> None:
        slot = f"{_target(scope)}[{variable.index}]"
        self.line(f"if {slot} is None: {slot} = {value}", term)
        self.line(f"elif not equal({slot}, {value}): {on_conflict}{self._abandon}", term)

    def _components(self, term: Term, scope: Scope) -> Iterator[tuple[Term, Scope]]:
        """The parts of a subscript, through nested tuples."""
        inner, inner_scope = self.resolved(term, scope)
        if isinstance(inner, terms.Builtin) and inner.name == "tuple":
            for part in inner.arguments:
                yield from self._components(part, inner_scope)
        else:
            yield inner, inner_scope

    # Alternatives

    def _branches(self, term: Term, scope: Scope) -> bool:
        """True if a conjunct is more than a test or a plain assignment."""
        facts = self.facts(term)
        # PlusCal's `with` and `either` may have nothing but an assertion in an alternative.
        if not (facts.has_label or facts.has_effect or self.reads_target(term, scope)):
            return False
        match term:
            case terms.Builtin(r"\in" | r"\subseteq", (left, _)):
                return self._assigned(left, scope) is not None
            case terms.Builtin("apply", (function, _)):
                return self._indexed_action(function, scope) is not None
            case terms.Builtin(name):
                return name in _BRANCHING
            case terms.Binding(binder):
                return binder in (Binder.EXISTS, Binder.FORALL)
            case terms.Call() | terms.Reference():
                is_entered = facts.has_effect and isinstance(term, terms.Call)
                return is_entered or self.held(term, scope) is None
        return isinstance(term, terms.Let | terms.Case | terms.Labelled)

    def _alternatives(self, term: Term, scope: Scope, emit: str) -> None:
        match term:
            case terms.Call() | terms.Reference() | terms.Let():
                body, inner = self.entered(term, scope, is_action=True)
                with self.within(term):
                    if not isinstance(term, terms.Call) or self.is_small(body):
                        self.action(body, inner, emit)
                    else:
                        self.line(self.call(body, inner, Mode.ACTION, emit), term)
            case terms.Labelled():
                self._labelled(term, scope, emit)
            case terms.Case():
                self._conditional(term, scope, emit)
            case terms.Builtin("=>", (premise, conclusion)):
                true = terms.Literal(TRUE, term.span)
                self._conditional(
                    terms.Case(((premise, conclusion),), true, term.span), scope, emit
                )
            case terms.Builtin("[]_"):
                self.action(expanded(term), scope, emit)
            case terms.Builtin("<<>>_", (action, subscript)):
                with self._solutions(action, scope) as inner:
                    self._if_changed(subscript, inner, emit)
            case terms.Builtin(r"\cdot", (first, second)):
                start = scope.shifted(scope.phase, scope.state, "BLANK")
                with self._solutions(first, start) as mid:
                    self.action(second, scope.shifted(Phase.NEXT, mid.after, scope.after), emit)
            case terms.Builtin(r"\in", (left, values)):
                self._choice(left, values, scope, emit)
            case terms.Builtin(r"\subseteq", (left, values)):
                self._choice(left, built("SUBSET", values, values), scope, emit)
            case terms.Builtin("apply", (function, key)):
                self._applied(function, key, scope, emit)
            case _ if self.facts(term).has_label:
                self._junction(term, scope, emit)
            case _:
                # Once all variables have values, TLC stops at the first disjunct that holds.
                with self.block(f"if None in {_target(scope)}", term):
                    self._junction(term, scope, emit)
                holds = self.call(term, scope, Mode.TEST)
                self.line(f"elif {holds}: {emit}({_target(scope)})", term)

    def _indexed_action(self, term: Term, scope: Scope) -> tuple[terms.Binding, Scope] | None:
        """The function behind a term, if its results are actions."""
        term, scope = self.resolved(term, scope)
        if isinstance(term, terms.Binding) and term.binder is Binder.FUNCTION:
            return (term, scope) if self.facts(term.body).has_prime else None
        return None

    def _applied(self, function: Term, key: Term, scope: Scope, emit: str) -> None:
        found = self._indexed_action(function, scope)
        assert found is not None
        binding, inner = found
        item = self.value(key, scope)
        self.line(f"{self.lazy(binding, inner).code}.check({item})", key)
        inner = self.with_element(binding, inner, item)
        self.line(self.call(binding.body, inner, Mode.ACTION, emit), function)

    def _junction(self, term: Term, scope: Scope, emit: str) -> None:
        match term:
            case terms.Builtin("\\/", parts):
                for part in parts:
                    with self.loop("_", "(None,)", part):
                        self.action(part, scope, emit)
            case terms.Binding(Binder.EXISTS):
                guard = self.guard_of(term, scope, Mode.ACTION)
                with self.each(term, scope, guard=guard) as (_, inner):
                    self.action(term.body, inner, emit)
            case terms.Binding(Binder.FORALL):
                targets = self.store(f"[{_target(scope)}]", term)
                target = self.fresh()
                with self.each(term, scope) as (_, inner):
                    found = self.store("[]", term)
                    with self.loop(target, targets, term):
                        self.action(term.body, _with_target(inner, target), f"{found}.append")
                    # Without repetitions, since each element could double their number.
                    self.line(f"{targets} = dict.fromkeys(map(tuple, {found}))", term)
                self.line(f"for {target} in {targets}: {emit}({target})", term)

    def _conditional(self, term: terms.Case, scope: Scope, emit: str) -> None:
        condition, first = term.arms[0]
        with self.block(f"if {self.test(condition, scope)}", term):
            self.action(first, scope, emit)
        with self.block("else", term):
            if rest := later_arms(term):
                self.action(rest, scope, emit)
            else:
                self.line(self.failure(NO_ARM), term)

    def _choice(self, left: Term, right: Term, scope: Scope, emit: str) -> None:
        variable = self._assigned(left, scope)
        assert variable is not None
        target = _target(scope)
        slot = f"{target}[{variable.index}]"
        values = self.lazy(right, scope).code
        item = self.fresh()
        with self.block(f"if {slot} is None", left), self.loop(item, f"ordered({values})", right):
            copy = self.store(f"[*{target}]", left)
            self.line(f"{copy}[{variable.index}] = {item}", left)
            self.line(f"{emit}({copy})", left)
        self.line(f"elif member({slot}, {values}): {emit}({target})", right)

    def _if_changed(self, subscript: Term, scope: Scope, emit: str) -> None:
        accept = f"{emit}({scope.after}); continue"
        for part, inner in self._components(subscript, scope):
            if isinstance(part, terms.Variable):
                # At the end of an `ENABLED`, a variable that is still open can change.
                is_open = f"{scope.after}[{part.index}] is None and {emit} is stop"
                self.line(f"if {is_open}: {accept}", subscript)
            is_same = self.test(built("UNCHANGED", subscript, part), inner)
            self.line(f"if not {is_same}: {accept}", subscript)
        self.line("continue", subscript)

    def _labelled(self, term: terms.Labelled, scope: Scope, emit: str) -> None:
        outer = self.label
        self.label = self._arguments(term, scope)
        with self._solutions(term.body, scope) as inner:
            self.line(f"{emit}([*{_target(inner)}, {self._arguments(term, inner)}])", term)
        self.label = outer

    def _arguments(self, term: terms.Labelled, scope: Scope) -> str:
        codes = []
        for argument in term.arguments:
            held = self.held(argument, scope)
            if isinstance(held, Operand) and held.kind is not Lazy:
                codes.append(held.code)
            else:
                codes.append(f"argument_of_step({self.callback(argument, scope, Mode.VALUE)})")
        return f"({listing(codes)})"
