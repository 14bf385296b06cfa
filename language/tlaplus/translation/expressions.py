"""Translates terms to values and conditions."""

from __future__ import annotations

from abc import ABC, abstractmethod
from collections.abc import Callable, Hashable, Sequence
from contextlib import AbstractContextManager, suppress
from dataclasses import replace
from functools import partial
from typing import TypeVar

from ...base.attributes import replaced
from ...ir.nodes import Const, Expr
from ...ir.types import BOOL
from ..core import terms
from ..core.terms import Binder, Bound, Term
from ..core.uses import Level
from ..core.warnings import missing_key
from ..library.index import OF_STRINGS, REFUSED
from .building import loops
from .building.builder import YES, NotTranslatable, TooLarge, Undefined
from .building.context import Context, identity
from .building.symbolic import Generated, Known, Space, Symbolic, Tabulated
from .constants import SPACES, Constants, suits_table
from .inference.shapes import BOOLEANS, Extent, Kind, Sets, bits, kinds_of, sets_of
from .inlining import (
    Environment,
    Thunk,
    components,
    expanded,
    is_recursion,
    level_of,
    measure,
    resolved,
    tested_names,
)
from .operations import functions, ordering, sequences, sets, spaces
from .operations.equality import compared, equal
from .operations.primitives import TESTS, VALUES
from .tail_calls import with_one_tail_call

T = TypeVar("T")

_LOGIC = frozenset(
    {"/\\", "\\/", "~", "=>", "<=>", "UNCHANGED", "ENABLED", "[]_", "<<>>_", "Assert", "PrintT"}
)
_FOLD_THEMSELVES = {"apply", "tuple", "set", "+", "-", *SPACES}
_MOST_LISTED = 256  # elements of a union of spaces
_MOST_BITS = 1 << 14  # of the result of a recursion, beyond which less of it is tried
_USUAL_NODES = 12_000  # the same for the nodes that are visited or written
_LEAST_GUESS = 3  # levels of a recursion
_CONSTANT_LEVELS = 24  # further ones, where all arguments are constants


class ExpressionTranslator(ABC):
    """Translates the expressions of one action or claim. `steps.py` knows the variables."""

    def __init__(self, code: Context, constants: Constants, guesses: Sequence[int]) -> None:
        """A recursion is unfolded at most the first guess of levels, and those of the hints."""
        self.deepest_guess = guesses[0]
        self._has_smaller_guess = len(guesses) > 1
        # Once a recursion has proved too shallow, a smaller guess would undo the hint.
        self.may_save = self._has_smaller_guess and not code.hints.depth
        self.has_guessed = False
        self.deepest_used = 0
        """A guess of at least so many levels would have given the same code."""
        self.code = code
        self.constants = constants
        self.is_primed = False
        self.frame: Hashable = None
        """Tells the next states of an `ENABLED` from those of the step around it."""
        self._levels_left: dict[Hashable, int] = {}

    @abstractmethod
    def variable(self, term: terms.Variable) -> Symbolic:
        """The value of a variable."""

    @abstractmethod
    def settled_level(self) -> Level:
        """The highest level of terms that read no variable which may still be assigned."""

    @abstractmethod
    def enabled(self, term: Term, environment: Environment) -> Expr:
        """`ENABLED term`."""

    def value(self, term: Term, environment: Environment) -> Symbolic:
        """The value of a term."""
        self.code.count_node()
        if not self.constants.is_space(term) and (constant := self.constants.of(term)) is not None:
            return self.code.known(constant)
        try:
            value = self._value(term, environment)
        except NotTranslatable as refusal:
            refusal.spans.append(term.span)
            raise
        if isinstance(value, Space) and _is_union(resolved(term, environment).term):
            return replace(value, draw=partial(self._drawn_from_union, term, value))
        return value

    def _drawn_from_union(self, term: Term, members: Space) -> Symbolic:
        """Choose from a table of the elements if they are few, since each takes loops to make."""
        constant = self.constants.of(term)
        if constant is None or len(constant) > _MOST_LISTED:
            return members.draw()
        return sets.drawn(self.code, self.code.known(constant))

    def _value(self, term: Term, environment: Environment) -> Symbolic:
        code = self.code
        match term:
            case terms.Variable():
                return code.refined(self.variable(term))
            case terms.Reference(name, ()):
                return self._forced(environment[name])
            case terms.Call(definition, ()):
                return self._forced(environment.get(definition) or Thunk(definition.body, {}))
            case terms.Call() if result := self._from_table(term, environment):
                return result
            case terms.Builtin():
                return self._builtin(term, environment)
            case terms.Binding():
                return self._binding(term, environment)
            case terms.Record(fields, is_set):
                values = {name: self.value(field, environment) for name, field in fields}
                return spaces.product(code, values) if is_set else code.record(values)
            case terms.Except():
                function = self.value(term.function, environment)
                return self._except(term, environment, term.path, function)
            case terms.Case():
                return self.case(term, environment, self.value, code.branch)
        value = self.inlined(term, environment, self.value)
        if not is_recursion(term) or sets.is_space(value):
            return value
        if self.has_guessed and self._has_smaller_guess and bits(value.shape) > _MOST_BITS:
            raise TooLarge
        return code.built(value)  # Each use of an unbuilt result would copy the levels below it.

    def truth(self, term: Term, environment: Environment) -> Expr:
        """The condition that a term, which has to be Boolean, is true."""
        code = self.code
        match term:
            case _ if self.constants.of(term) is not None:
                pass
            case terms.Builtin(name) if name in _LOGIC:
                return self._logic(term, environment)
            case terms.Builtin(name, arguments) if name in TESTS:
                return TESTS[name](code, *[self.value(part, environment) for part in arguments])
            case terms.Binding(Binder.EXISTS):
                return self._exists(term, environment, lambda test: test)
            case terms.Binding(Binder.FORALL):
                return code.negation(self._exists(term, environment, code.negation))
            case terms.Case():
                return self.case(
                    term, environment, self.truth, lambda *arm: code.select(BOOL, *arm)
                )
            case terms.Let() | terms.Call(arguments=[_, *_]) if not is_recursion(term):
                return self.inlined(term, environment, self.truth)
        return code.converted(self.value(term, environment), BOOLEANS)

    # Names and calls

    def _forced(self, meaning: Symbolic | Thunk) -> Symbolic:
        if isinstance(meaning, Thunk):
            translate = partial(self.value, meaning.term, meaning.environment)
            meaning = self.code.once(self._key(meaning), translate)
        return self.code.refined(meaning)

    def _key(self, thunk: Thunk) -> Hashable:
        return thunk if thunk.environment else thunk.term, self.is_primed, self.frame

    def inlined(
        self, term: Term, environment: Environment, translate: Callable[[Term, Environment], T]
    ) -> T:
        """Translate what a call, a parameter or a `LET` stands for."""
        inner = expanded(term, environment)
        assert inner is not None
        if not isinstance(term, terms.Call):
            return translate(inner.term, inner.environment)
        if not is_recursion(term):
            # The loops of a library would evaluate an argument in every round.
            if term.definition.library and not self.code.hints.is_lazy:
                for name in filter(lambda name: not name.arity, term.definition.parameters):
                    self._passed(inner.environment[name], (Generated, Tabulated))
            return translate(inner.term, inner.environment)
        # Otherwise each level would repeat the work of all levels before it.
        names = (name for name in term.definition.parameters if not name.arity)
        given = {name: self._passed(inner.environment[name], (Symbolic,)) for name in names}
        tested = tested_names(self.constants.uses, term.definition.body) & given.keys()
        arguments = [value for name in tested or given if (value := given[name])]
        # An action could prime a parameter, and with it the conditions that move into it.
        is_value = translate == self.value and not self.constants.uses.is_action(inner.term)
        body = with_one_tail_call(term.definition) if is_value else inner.term
        with self._recursion(term.definition, arguments):
            return translate(body, inner.environment)

    def _passed(self, meaning: Symbolic | Thunk, built: tuple[type, ...]) -> Symbolic | None:
        """Evaluate an argument before its call, and build it if it is of some classes."""
        if isinstance(meaning, Symbolic):
            return meaning
        if level_of(self.constants.uses, meaning) > Level.STATE:
            return None
        value = self._forced(meaning)
        if isinstance(value, built) and not sets.is_space(value):
            value = self.code.block.facts[self._key(meaning)] = self.code.built(value)
        return value

    def _recursion(
        self, key: Hashable, arguments: Sequence[Symbolic]
    ) -> AbstractContextManager[None]:
        """Count one level of a recursion that some arguments end. It traps below the last."""
        before = self._levels_left
        measures = [measure(value.shape) for value in arguments]
        is_over_set = len(arguments) == 1 and isinstance(arguments[0].shape, Sets)
        steps = max(measures if is_over_set else [_LEAST_GUESS, *measures])
        if key not in before:
            self.deepest_used = max(self.deepest_used, min(steps, self.deepest_guess))
        left = before.get(key, min(steps, self.deepest_guess) + 1 + self.code.hints.depth)
        # Constant arguments end the recursion while it is translated, or else it is too large.
        are_constant = all(isinstance(value, Known) for value in arguments)
        if left <= (-_CONSTANT_LEVELS if are_constant else 0):
            self.has_guessed = True
            if self.may_save and self.code.size > _USUAL_NODES:
                raise TooLarge
            raise Undefined
        return replaced(self, "_levels_left", before | {key: left - 1})

    def _from_table(self, term: terms.Call, environment: Environment) -> Symbolic | None:
        """The result of a recursion or a `CHOOSE` that reads no variable, for few arguments."""
        definition = term.definition
        uses = self.constants.uses.of_definition(definition)
        if uses.level > Level.CONSTANT or uses.names:
            return None
        is_entered = definition in self._levels_left
        takes_operator = any(parameter.arity for parameter in definition.parameters)
        if is_entered or takes_operator or self.constants.prints(term):
            return None
        if not definition.is_recursive:
            return self._chosen_from_table(term, environment)

        def look_up() -> Symbolic | None:
            arguments = [self.value(argument, environment) for argument in term.arguments]
            return self.constants.looked_up(self.code, term, arguments)

        block, result = self.code.nested(look_up)
        if result is not None:
            self.code.include(block)
        return result

    def _chosen_from_table(self, term: terms.Call, environment: Environment) -> Symbolic | None:
        r"""The result of an operator like `Rank(s) == CHOOSE i \in DOMAIN order : order[i] = s`.

        `CHOOSE` is how TLA+ inverts a function, and its loop would run at each call. The evaluator
        fills a table instead. An argument for which it fails has no row, and so still traps.
        A `CHOOSE` that is not the whole body of an operator stays a loop.
        """
        code = self.code
        choices = self.constants.choices_of(term.definition)
        if not isinstance(choices, frozenset):
            return None
        block, arguments = code.nested(
            lambda: [self.value(argument, environment) for argument in term.arguments]
        )
        # An argument that may fail has to wait until the body needs it.
        if arguments is None or loops.checks_in(block.statements):
            return None
        result = sets.shape_of(code.known(choices)).element
        if not suits_table([value.shape for value in arguments], result):
            return None
        code.include(block)
        return self.constants.looked_up(code, term, arguments)

    def _operator(
        self, term: Term, environment: Environment, translate: Callable[[Term, Environment], T]
    ) -> Callable[..., T]:
        assert isinstance(term, terms.Lambda)
        return lambda *values: translate(
            term.body, {**environment, **dict(zip(term.parameters, values, strict=True))}
        )

    # Operators

    def priming(self, is_primed: bool) -> AbstractContextManager[None]:
        """Within it, variables are those of the next state, or those of this one."""
        return replaced(self, "is_primed", is_primed)

    def primed(self, term: Term, environment: Environment) -> Symbolic:
        """The value of a term in the next state."""
        with self.priming(True):
            return self.value(term, environment)

    def is_unchanged(self, term: Term, environment: Environment) -> Expr:
        """`UNCHANGED term`, as a test."""
        return compared(self.code, self.primed(term, environment), self.value(term, environment))

    def _logic(self, term: terms.Builtin, environment: Environment) -> Expr:
        code = self.code
        truth = partial(self.truth, environment=environment)
        unchanged = partial(self.is_unchanged, environment=environment)
        match term.name, term.arguments:
            case "/\\", parts:
                return code.every(parts, truth)
            case "\\/", parts:
                return code.some(parts, truth)
            case "~", (inner,):
                return code.negation(truth(inner))
            case "=>", (left, right):
                return code.select(BOOL, truth(left), partial(truth, right), lambda: YES)
            case "<=>", (left, right):
                return equal(code, code.boolean(truth(left)), code.boolean(truth(right)))
            case "UNCHANGED", (inner,):
                return unchanged(inner)
            case "[]_", (action, subscript):
                return code.select(BOOL, truth(action), lambda: YES, partial(unchanged, subscript))
            case "<<>>_", (action, subscript):
                return code.both(truth(action), lambda: code.negation(unchanged(subscript)))
            case "ENABLED", (action,):
                return self.enabled(action, environment)
            case "Assert", (condition, _):
                code.check(truth(condition))
            case "PrintT", (output,):
                self._print(term, output, environment)
        return YES

    def _print(self, term: Term, output: Term, environment: Environment) -> None:
        """Report the effect, and look for errors in what is printed, as far as that is compiled."""
        if self.constants.prints(term):
            self.code.report_effect()
        for part in components(output, environment):
            with suppress(NotTranslatable):
                block, _ = self.code.nested(partial(self.value, part.term, part.environment))
                loops.emit_loop(self.code, loops.checks_in(block.statements))

    def _builtin(self, term: terms.Builtin, environment: Environment) -> Symbolic:
        code = self.code
        value = partial(self.value, environment=environment)
        match term.name, term.arguments:
            case name, _ if name in _LOGIC or name in TESTS:
                return code.boolean(self.truth(term, environment))
            case name, _ if name in REFUSED:
                raise Undefined
            case "'", (inner,):
                return self.primed(inner, environment)
            case r"\cdot", _:
                raise NotTranslatable("the composition of actions is not compiled as a test")
            case "Print", (output, result):
                self._print(term, output, environment)
                return value(result)
            case "apply", (function, argument) if rule := self._rule(function, environment):
                return self._by_rule(rule, value(argument))
            case "->", (domain, results):
                return spaces.function_space(code, self.listed(domain, environment), value(results))
            case "UNION", (terms.Binding(Binder.IMAGE) as family,) if self.constants.is_space(term):
                return self._union_of_spaces(family, environment)
            case "SelectSeq", (items, test):
                passes = self._operator(test, environment, self.truth)
                return sequences.selected(code, value(items), passes)
            case "FoldLeft", (operator, base, items):
                combine = self._operator(operator, environment, self.value)
                return ordering.folded(code, combine, value(base), value(items))
        return self._primitive(term, [value(argument) for argument in term.arguments])

    def _primitive(self, term: terms.Builtin, arguments: list[Symbolic]) -> Symbolic:
        name = term.name
        values = tuple(argument.value for argument in arguments if isinstance(argument, Known))
        if len(values) == len(arguments) and name not in _FOLD_THEMSELVES:
            constant = self.constants.result(term, values)
            if constant is not None:
                return self.code.known(constant)
        is_of_string = name in OF_STRINGS and kinds_of(arguments[0].shape) == {Kind.STRING}
        if name in VALUES and not is_of_string:
            return VALUES[name](self.code, *arguments)
        result = self.constants.looked_up(self.code, term, arguments)
        if result is None:
            raise NotTranslatable(f"`{name}` is compiled only for arguments with few values")
        return result

    def _rule(self, function: Term, environment: Environment) -> Thunk | None:
        """The definition of a function, if it is better applied than built."""
        is_name = isinstance(function, terms.Call) and not function.arguments
        if self.constants.of(function) is not None or not is_name:
            return None
        rule = resolved(function, environment)
        return rule if _is_function(rule.term) else None

    def _by_rule(self, rule: Thunk, argument: Symbolic) -> Symbolic:
        term = rule.term
        assert isinstance(term, terms.Binding)

        def write() -> Symbolic:
            key = self.code.built(argument)
            domain = self._domain(term, rule.environment)
            self.code.check(sets.is_member(self.code, key, domain))
            environment = self._with_key(term, rule.environment, key)
            parts = [environment[name] for name in term.names]
            with self._recursion(self._key(rule), [self._forced(part) for part in parts]):
                return self.value(term.body, environment)

        return self.code.once((self._key(rule), identity(argument)), write)

    def case(
        self,
        term: terms.Case,
        environment: Environment,
        translate: Callable[[Term, Environment], T],
        branch: Callable[[Expr, Callable[[], T], Callable[[], T]], T],
    ) -> T:
        """Translate the first arm whose condition holds."""

        def from_arm(index: int) -> T:
            if index < len(term.arms):
                condition, result = term.arms[index]
                test = self.truth(condition, environment)
                if not isinstance(self.code.decided(test), Const):
                    self._evaluate_early(term, index, environment)
                then = partial(translate, result, environment)
                return branch(test, then, partial(from_arm, index + 1))
            if term.other is None:
                raise Undefined
            return translate(term.other, environment)

        return from_arm(0)

    def _evaluate_early(self, term: terms.Case, index: int, environment: Environment) -> None:
        """Evaluate what all arms from an index on need, unless it may read a new value."""
        for use in self.constants.strictness.of_all_arms(term, index).values():
            if level_of(self.constants.uses, Thunk(use, environment)) > self.settled_level():
                continue
            meaning = resolved(use, environment) if isinstance(use, terms.Call) else None
            if meaning is None or not _is_function(meaning.term):
                self.value(use, environment)

    def _except(
        self, term: terms.Except, environment: Environment, path: Sequence[Term], old: Symbolic
    ) -> Symbolic:
        if not path:
            return self.value(term.value, {**environment, term.old: old})
        change = partial(self._except, term, environment, path[1:])
        key = self.value(path[0], environment)
        return functions.changed(self.code, old, key, change, missing_key(term))

    # Bound variables

    def listed(self, term: Term | None, environment: Environment) -> Symbolic:
        """A set whose elements will be needed."""
        if term is None:
            raise Undefined
        constant = self.constants.of(resolved(term, environment).term)
        members = self.value(term, environment) if constant is None else self.code.known(constant)
        return sets.prepared(self.code, members)

    def _exists(
        self, term: terms.Binding, environment: Environment, wanted: Callable[[Expr], Expr]
    ) -> Expr:
        """The condition that the body of a quantifier is as `wanted` for some elements."""
        code = self.code
        domains = [self.listed(bound.domain, environment) for bound in term.bounds]

        def write() -> Expr:
            elements = [sets.drawn(code, domain) for domain in domains]
            return wanted(self.truth(term.body, self.bound(term.bounds, environment, elements)))

        is_in_order = len(domains) == 1 and ordering.is_drawn_in_order(code, domains[0])
        return (loops.exists if is_in_order else loops.exists_in_any_order)(code, write)

    def choices(
        self, bounds: Sequence[Bound], environment: Environment
    ) -> Callable[[], Environment]:
        """Evaluate the sets of some bounds. The result chooses an element of each."""
        domains = [self.listed(bound.domain, environment) for bound in bounds]

        def choose() -> Environment:
            elements = [sets.drawn(self.code, domain) for domain in domains]
            return self.bound(bounds, environment, elements)

        return choose

    def bound(
        self, bounds: Sequence[Bound], environment: Environment, elements: Sequence[Symbolic]
    ) -> Environment:
        """An environment with an element for each of some bounds."""
        inner = dict(environment)
        for bound, element in zip(bounds, elements, strict=True):
            parts = self._items(element, len(bound.names)) if bound.is_tuple else [element]
            inner.update(zip(bound.names, parts, strict=True))
        return inner

    def _items(self, whole: Symbolic, length: int) -> list[Symbolic]:
        code = self.code
        code.check(equal(code, VALUES["Len"](code, whole), code.known(length)))
        return [functions.applied(code, whole, code.known(at + 1)) for at in range(length)]

    def _domain(self, term: terms.Binding, environment: Environment) -> Symbolic:
        domains = [self.listed(bound.domain, environment) for bound in term.bounds]
        if len(domains) == 1:
            return domains[0]
        values = tuple(domain.value for domain in domains if isinstance(domain, Known))
        if len(values) == len(domains):
            pairs = self.constants.result(terms.Builtin(r"\X", (), term.span), values)
            if pairs is not None:
                return self.code.known(pairs)
        return spaces.product(self.code, dict(enumerate(domains, 1)))

    def _with_key(
        self, term: terms.Binding, environment: Environment, key: Symbolic
    ) -> Environment:
        parts = [key] if len(term.bounds) == 1 else self._items(key, len(term.bounds))
        return self.bound(term.bounds, environment, parts)

    def _binding(self, term: terms.Binding, environment: Environment) -> Symbolic:
        code = self.code
        is_primed = self.is_primed

        def body(translate: Callable[[Term, Environment], T], key: Symbolic) -> T:
            with self.priming(is_primed):  # A filter may be applied outside its prime.
                return translate(term.body, self._with_key(term, environment, key))

        match term.binder:
            case Binder.IMAGE:
                choose = self.choices(term.bounds, environment)
                return sets.generated(code, lambda: self.value(term.body, choose()))
            case Binder.FILTER:
                domain = term.bounds[0].domain
                assert domain is not None
                members = self.value(domain, environment)
                return spaces.filtered(code, members, partial(body, self.truth))
            case Binder.CHOOSE:
                members = self._domain(term, environment)
                return ordering.least(code, members, partial(body, self.truth))
            case Binder.FUNCTION:
                members = self._domain(term, environment)
                return sequences.tabulated(code, members, partial(body, self.value))
        return code.boolean(self.truth(term, environment))

    def _union_of_spaces(self, family: terms.Binding, environment: Environment) -> Symbolic:
        r"""`UNION {[1..n -> S] : n \in 0..N}` and its like."""
        code = self.code
        is_primed = self.is_primed
        choose = self.choices(family.bounds, environment)

        def member() -> Symbolic:
            with self.priming(is_primed):
                return self.value(family.body, choose())

        def contains(value: Symbolic) -> Expr:
            return loops.exists(code, lambda: sets.is_member(code, value, member()))

        def draw() -> Symbolic:
            return sets.drawn(code, member())

        block, example = code.nested(lambda: sets.shape_of(code.of_kind(member(), Kind.SET)))
        if example is None:
            return sets.generated(code, draw)
        size = Extent(0, loops.most_rounds(block.statements) * example.size.high)
        return Space(sets_of(example.element, size), contains, draw)


def _is_function(term: Term) -> bool:
    return isinstance(term, terms.Binding) and term.binder is Binder.FUNCTION


def _is_union(term: Term) -> bool:
    return isinstance(term, terms.Builtin) and term.name == "UNION"
