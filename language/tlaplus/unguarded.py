r"""A module whose actions can go on where a guard is false.

Each action is rewritten once. A guard `g` becomes `IF n \in dropped THEN TRUE ELSE g`, and the
label of a step must be `wanted`, so that a failure for some arguments leaves the others alone.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping
from dataclasses import replace
from functools import cache
from typing import NamedTuple

from quorate.support.omissions import SourceLine

from ..base.kinds import Kind
from ..guards import DropRule, Guard, UnguardedStep
from ..values.core import State
from ..values.labels import Label, Trap
from .core import terms
from .core.specification import Action, Specification
from .core.terms import Binder, Binding, Builtin, Call, Case, Labelled, Let, Name, Term, Variable
from .core.values import FALSE, TRUE, Value
from .evaluation.errors import EvaluationError
from .evaluation.evaluator import Evaluator
from .formulas.rewriting import AND, OR, applied, copied, negated, unfolded
from .inspection.comparisons import comparisons_in, constants_in
from .inspection.guards import Arguments, is_statement
from .inspection.scopes import PartEvaluator, Scope, is_transparent
from .inspection.texts import label_guard, text_at
from .observable import ObservableModule
from .public import exact_state, exact_value, trap_of
from .syntax.errors import deep_stack

_MOST_UNFOLDINGS = 2000  # Definitions that call each other twice have exponentially many.
_COMPARISONS = "<", "<=", ">", ">=", "#", "\\notin"


class UnguardedModule(ObservableModule):
    """See `UnguardedSemantics`."""

    def __init__(
        self,
        specification: Specification,
        evaluator: Evaluator,
        kinds: Mapping[str, Kind],
        may_drop: DropRule,
    ) -> None:
        super().__init__(specification, evaluator, kinds)
        parts = PartEvaluator(evaluator, specification.module.order)
        self._rewritten = cache(lambda action: _Rewritten(action, parts, self.variables, may_drop))
        self._function = cache(lambda own: evaluator.steps(copied(own.body), own.names))

    @deep_stack()
    def guard_texts(self, action: str) -> list[str]:
        """See `UnguardedSemantics`."""
        return [guard.text for guard in self._rewritten(self._actions[action]).guards]

    def unguarded_steps(
        self, action: str, state: State, known: Collection[Label]
    ) -> list[UnguardedStep]:
        """See `UnguardedSemantics`. Neither the steps nor the state need be the module's."""
        with self.evaluator.without_warnings():
            return self._unguarded_steps(action, state, known)

    def _unguarded_steps(
        self, action: str, state: State, known: Collection[Label]
    ) -> list[UnguardedStep]:
        allowed, _ = self.steps_of(action, state)
        found = [UnguardedStep(step.label, step.target) for step in allowed]
        own = self._rewritten(self._actions[action])
        exact = exact_state(state)
        rows = [tuple(exact_value(value) for _, value in label.parameters) for label in known]
        for way in dict.fromkeys(own.ways(exact, rows)):
            if way.dropped and way.arguments is not None:
                label = self.form.label(self._actions[action], way.arguments)
                dropped = frozenset(own.guards[number] for number in way.dropped)
                found += (UnguardedStep(label, end, dropped) for end in self._ends(own, exact, way))
        return found

    def _ends(self, own: _Rewritten, state: State, way: _Way) -> list[State | Trap]:
        try:
            steps = self._function(own)(state, way.dropped, way.arguments)
        except EvaluationError as error:
            return [trap_of(error)]
        kept = (self._constrained(state, arguments, after) for arguments, after in steps)
        ends = (step.target for step in kept if not step.is_cut)
        return [end if isinstance(end, Trap) else self.form.state(end) for end in ends]


class _Way(NamedTuple):
    """A way through an action: its arguments so far, and the numbers of its false guards."""

    arguments: Arguments | None = None
    dropped: frozenset[int] = frozenset()


class _Domain(NamedTuple):
    r"""A `\E x \in S` that guards the argument `x` at a `position`, with `S` as it is written."""

    number: int
    position: int
    written: Term


class _Rewritten:
    """An action whose guards can be switched off by their numbers."""

    def __init__(
        self, action: Action, parts: PartEvaluator, variables: tuple[str, ...], may_drop: DropRule
    ) -> None:
        self._action = action
        self._parts = parts
        self._variables = variables
        self._may_drop = may_drop
        self._unfoldings = 0
        self._conditions: dict[Term, tuple[int, Term]] = {}
        self._domains: dict[Term, _Domain] = {}
        self._assigned: set[str] = set()
        self._afterwards: dict[Term, int] = {}
        self._receipts: set[Term] = set()
        self._parsed: dict[Guard, Guard] = {}
        self.guards: list[Guard] = []
        self.names = Name("dropped"), Name("wanted")
        self.body = self._term(action.body, frozenset())

    # Rewriting

    def _term(self, term: Term, drawn: frozenset[str]) -> Term:
        """Rewrite a term. The names around it are `drawn` from some variables."""
        match term:
            case _ if is_statement(term):
                return term
            case Labelled():
                arguments = Builtin("tuple", term.arguments, term.span)
                is_wanted = applied("=", arguments, self._reference(1, term))
                body = Builtin(AND, (is_wanted, self._term(term.body, drawn)), term.span)
                return replace(term, body=body)
            case Builtin(name) if name == AND or (name == OR and self._parts.is_action(term)):
                return replace(term, arguments=tuple(self._term(x, drawn) for x in term.arguments))
            case Call() if (opened := self._opened(term)) is not None:
                return self._term(opened, drawn)
            case Binding(Binder.EXISTS) if self._is_receipt(term):
                opened = self._exists(term, drawn)
                self._receipts.add(opened)
                return opened
            case _ if not self._parts.is_action(term):
                return self._guard(term, drawn)
            case Builtin("=", (Builtin("'", (Variable() as variable,)), _)):
                self._assigned.add(variable.name)
            case Builtin("\\in" | "\\subseteq", (Builtin("'", (Variable() as variable,)), _)):
                if variable.name in self._assigned:
                    return self._guard_on_result(term)
                return self._choice(term, variable) if term.name == "\\in" else term
            case Builtin(name) if name in _COMPARISONS:
                return self._guard_on_result(term)
            case Binding(Binder.EXISTS):
                return self._exists(term, drawn)
            case Let():
                return replace(term, body=self._term(term.body, drawn))
            case Case(((test, result),), other) if other is None or _is_false(other):
                return self._term(applied(AND, test, result), drawn)
            case Case(((test, result),), other) if other is not None and _is_false(result):
                opposite = negated(test)
                guard = self._guard(opposite, drawn, _opposite_text(test))
                return applied(AND, guard, self._term(other, drawn))
            case Case((first, *others), other) if others:
                rest = Case(tuple(others), other, term.span)
                return self._term(Case((first,), rest, term.span), drawn)
            case Case():
                arms = tuple((test, self._term(result, drawn)) for test, result in term.arms)
                return Case(arms, term.other and self._term(term.other, drawn), term.span)
        return term

    def _opened(self, call: Call) -> Term | None:
        """The body of an action or of a conjunction that the author has defined."""
        body = call.definition.body
        has_parts = self._parts.is_action(call) or (isinstance(body, Builtin) and body.name == AND)
        if not (has_parts and is_transparent(call)) or self._unfoldings > _MOST_UNFOLDINGS:
            return None
        self._unfoldings += 1
        return unfolded(call)

    def _is_receipt(self, binding: Binding) -> bool:
        r"""True for `\E x \in S: A /\ B` if `x \in S` has to hold, while `A` and `B` need not."""
        domain = binding.bounds[0].domain
        if domain is None or self._parts.is_action(binding) or not self._reads(domain):
            return False
        whole = self._described(text_at(binding.span), binding, frozenset(), is_negation=False)
        is_fixed = not self._may_drop(whole)
        has_parts = isinstance(binding.body, Builtin) and binding.body.name == AND
        return is_fixed and has_parts and len(binding.bounds) == 1

    def _guard(self, term: Term, drawn: frozenset[str], text: str = "") -> Term:
        if isinstance(term, terms.Literal):
            return term
        is_negation = _is_negation(term)
        text = text or label_guard(term) or text_at(term.span)
        number = self._number(text, term, drawn, is_negation=is_negation)
        if number is None:
            return term
        switch = self._unless_dropped(number, terms.Literal(TRUE, term.span), term)
        self._conditions[switch] = number, term
        return switch

    def _guard_on_result(self, term: Term) -> Term:
        """Rewrite a test of the next state. Its truth is not known beforehand, so it is negated."""
        drawn = frozenset(x.name for x in terms.terms_within(term) if isinstance(x, Variable))
        number = self._number(text_at(term.span), term, drawn, is_negation=False)
        if number is None:
            return term
        switch = self._unless_dropped(number, negated(term), term)
        self._afterwards[switch] = number
        return switch

    def _choice(self, term: Builtin, variable: Variable) -> Term:
        r"""Rewrite `x' \in S`, which demands that `S` is not empty. Without that, `x` stays."""
        primed, options = term.arguments
        if self._parts.is_action(options) or not self._reads(options):
            return term
        text = f"{text_at(options.span)} # {{}}"
        number = self._number(text, options, frozenset(), is_negation=False)
        if number is None:
            return term
        switch = self._unless_dropped(number, applied("=", primed, variable), term)
        self._conditions[switch] = number, applied("#", options, Builtin("set", (), term.span))
        return switch

    def _exists(self, binding: Binding, drawn: frozenset[str]) -> Term:
        r"""Rewrite `\E x, y \in S: A` as one quantifier for each name."""
        bound, *others = binding.bounds
        domain = bound.domain
        if domain is None or self._parts.is_action(domain):
            return binding
        reads = self._reads(domain)
        inner = replace(binding, bounds=tuple(others)) if others else binding.body
        body = self._term(inner, drawn | reads)
        position = None if bound.is_tuple or not reads else _position(bound.names[0], body)
        text = f"{bound.names[0].text} \\in {text_at(domain.span)}"
        number = None if position is None else self._number(text, domain, drawn, is_negation=False)
        if position is None or number is None:
            return replace(binding, bounds=(bound,), body=body)
        argument = applied("apply", self._reference(1, domain), _literal(position + 1, domain))
        wider = self._unless_dropped(number, applied("set", argument), domain)
        rewritten = replace(binding, bounds=(replace(bound, domain=wider),), body=body)
        self._domains[rewritten] = _Domain(number, position, domain)
        return rewritten

    def _number(
        self, text: str, term: Term, drawn: frozenset[str], *, is_negation: bool
    ) -> int | None:
        """The number of a new guard, if it may be dropped."""
        guard = self._described(text, term, drawn, is_negation=is_negation)
        if not self._may_drop(guard):
            return None
        self.guards.append(guard)
        return len(self.guards) - 1

    def _described(
        self, text: str, term: Term, drawn: frozenset[str], *, is_negation: bool
    ) -> Guard:
        named = self._reads(term)
        guard = Guard(
            action=self._action.name,
            text=text,
            place=SourceLine(term.span.file, term.span.line),
            reads=named or drawn,
            is_negation=is_negation,
            is_drawn=not named,
        )
        # A definition that is unfolded with other arguments still has the same guards.
        parsed = guard._replace(
            comparisons=frozenset(comparisons_in(term)), constants=constants_in(term)
        )
        return self._parsed.setdefault(guard, parsed)

    def _reads(self, term: Term) -> frozenset[str]:
        return frozenset(self._variables[index] for index in self._parts.uses.of(term).variables)

    def _reference(self, index: int, at: Term) -> Term:
        return terms.Reference(self.names[index], (), at.span)

    def _unless_dropped(self, number: int, replacement: Term, term: Term) -> Term:
        is_dropped = applied("\\in", _literal(number, term), self._reference(0, term))
        return Case(((is_dropped, replacement),), term, term.span)

    # Walking

    def ways(self, state: State, known: list[Arguments]) -> Iterator[_Way]:
        """Yield the ways through the action. A conjunct about the next state counts as true."""
        return self._through(self.body, Scope(state), _Way(), known)

    def _through(
        self, term: Term, scope: Scope, way: _Way, known: list[Arguments]
    ) -> Iterator[_Way]:
        parts = self._parts
        try:
            match term:
                case _ if term in self._conditions:
                    yield self._past_guard(term, scope, way)
                case _ if term in self._afterwards:
                    yield way
                    yield way._replace(dropped=way.dropped | {self._afterwards[term]})
                case Labelled(body=Builtin(arguments=(_, body))):
                    arguments = tuple(parts.value(argument, scope) for argument in term.arguments)
                    yield from self._through(body, scope, way._replace(arguments=arguments), known)
                case Builtin("/\\"):
                    ways = [way]
                    for conjunct in term.arguments:
                        ends = (
                            x for own in ways for x in self._through(conjunct, scope, own, known)
                        )
                        ways = list(dict.fromkeys(ends))
                    yield from ways
                case _ if not (
                    parts.is_action(term) or is_statement(term) or term in self._receipts
                ):
                    if parts.is_true(term, scope):
                        yield way
                case Builtin("\\/"):
                    for disjunct in term.arguments:
                        yield from self._through(disjunct, scope, way, known)
                case Binding(Binder.EXISTS):
                    for inner, own in self._bindings(term, scope, way, known):
                        yield from self._through(term.body, inner, own, known)
                case Let():
                    inner = replace(scope, lets=(*scope.lets, term))
                    yield from self._through(term.body, inner, way, known)
                case Case() if (result := parts.arm(term, scope)[1]) is not None:
                    yield from self._through(result, scope, way, known)
                case _:
                    yield way
        except EvaluationError:  # It reads the next state, or the step itself will fail.
            yield way

    def _past_guard(self, switch: Term, scope: Scope, way: _Way) -> _Way:
        number, condition = self._conditions[switch]
        try:
            if self._parts.is_true(condition, scope):
                return way
        except EvaluationError:  # It relies on an earlier guard, which is false.
            if not way.dropped:
                raise
        return way._replace(dropped=way.dropped | {number})

    def _bindings(
        self, binding: Binding, scope: Scope, way: _Way, known: list[Arguments]
    ) -> Iterator[tuple[Scope, _Way]]:
        domain = self._domains.get(binding)
        if domain is None:
            yield from ((inner, way) for inner in self._parts.bindings(binding.bounds, scope))
            return
        bound = replace(binding.bounds[0], domain=domain.written)
        members: set[Value] = set()
        for inner in self._parts.bindings([bound], scope):
            members.add(inner.values[-1])
            yield inner, way
        dropped = way._replace(dropped=way.dropped | {domain.number})
        for value in dict.fromkeys(row[domain.position] for row in known):
            if value not in members:
                names = scope.names + bound.names
                yield replace(scope, names=names, values=(*scope.values, value)), dropped


def _is_negation(term: Term) -> bool:
    match term:
        case Builtin("~", (Builtin("="),)):
            return False
        case Builtin("~", (inner,)):
            return not _is_negation(inner)
    return isinstance(term, Builtin) and term.name == "\\notin"


def _is_false(term: Term) -> bool:
    return isinstance(term, terms.Literal) and term.value is FALSE


def _opposite_text(test: Term) -> str:
    opposite = negated(test)
    is_inner = isinstance(test, Builtin) and test.name == "~"
    return text_at(opposite.span) if is_inner else f"~({text_at(test.span)})"


def _literal(number: int, at: Term) -> Term:
    return terms.Literal(number, at.span)


def _position(name: Name, term: Term) -> int | None:
    """The place of a name among the arguments of every label within a term, if it has one."""
    places: set[int | None] = set()
    for part in terms.terms_within(term):
        if isinstance(part, Labelled):
            named = (isinstance(x, terms.Reference) and x.name is name for x in part.arguments)
            places.add(next((at for at, is_it in enumerate(named) if is_it), None))
    return places.pop() if len(places) == 1 else None
