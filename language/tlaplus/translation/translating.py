"""Translates a whole specification, again and again until the shapes of its variables settle."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import cached_property, partial
from itertools import chain
from pathlib import Path
from typing import TypeVar

from ...base.diagnostics import Code, Diagnostic, SpecErrors
from ...base.kinds import Kind, PropertyKind, SourceSpan
from ...base.stack import on_large_stack
from ...ir import nodes
from ...ir.nodes import Expr, SpecIR, Stmt
from ...ir.types import BOOL
from ...ir.walk import children, has_choice
from ...ltl import formulas as ltl
from ...ltl.formulas import Formula, Operator
from ...symmetry.patterns import Pattern, pattern_of
from ...values.universe import Universe
from ..core import terms
from ..core.specification import Atom, Cases, Claim, Fairness, Specification
from ..core.terms import Term
from ..core.values import TRUE, State, Value, function_of
from ..core.warnings import SpecWarning
from ..evaluation.errors import EvaluationError
from ..evaluation.evaluator import Evaluator
from ..syntax.errors import deep_stack
from .building import loops
from .building.builder import Builder, NotTranslatable, TooLarge, Undefined
from .building.context import Context
from .building.literals import any_value, literal
from .building.symbolic import Symbolic
from .constants import MOST_ROWS, Constants
from .hints import Hints
from .inference import encoding, shapes
from .inference.encoding import sort_of, type_of
from .inference.lattice import ValueShapes, join, widened, with_whole_sets
from .inference.nesting import NestingLimit
from .inference.shapes import BOOLEANS, BY_NAME, NOTHING, Nodes, Shape, admits, integers
from .inlining import Environment, Thunk, components
from .operations.arithmetic import plus
from .operations.conversion import Converter
from .operations.functions import applied
from .operations.stores import Place, store_all
from .stated import stated_shapes
from .steps import Frame, StepTranslator

T = TypeVar("T")

_UNUSED = nodes.Const(BOOL, True)  # the predicate of a temporal formula
_DEEPEST_GUESSES = 10, 4, 2  # levels of recursion, in successive attempts
_USUAL_NODES = 15_000  # of the IR of an action or claim, beyond which less recursion is tried
_MOST_NODES = 150_000
_SPARE_BITS = 0, 6, 12, 18, 32
"""For each slack. They cost a solver little, and after a wide choice no hint shows a number."""
_MOST_ROUNDS = 10  # Shapes that still grow then are left to traps.


@dataclass(frozen=True)
class Translation:
    """The IR of a specification, and the shapes of the module's variables, which come first."""

    ir: SpecIR
    shapes: tuple[Shape, ...]
    unwatched: frozenset[SpecWarning] = frozenset()

    @cached_property
    def universe(self) -> Universe:
        """The classes and nodes of the IR."""
        return Universe.of(self.ir)

    def __reduce__(self) -> tuple[object, ...]:
        return Translation, (self.ir, self.shapes)  # The universe's classes have no module.

    def decoded(self, state: State) -> State:
        """The evaluator's state for one of the IR."""
        return tuple(map(encoding.decoded, self.shapes, state))

    def admits(self, state: State) -> bool:
        """True if a state of the evaluator fits the types."""
        return all(map(admits, self.shapes, state))

    def encoded(self, state: State) -> State:
        """The values of the module's variables in the IR, for a state that it `admits`."""
        return tuple(map(partial(encoding.encoded, universe=self.universe), self.shapes, state))


def translate(specification: Specification, evaluator: Evaluator, hints: Hints) -> Translation:
    """The IR of a specification that has an initial predicate. Raises SpecErrors."""
    with deep_stack():
        return on_large_stack(_Translator(specification, evaluator, hints).translation)


def predicate_translator(
    specification: Specification, evaluator: Evaluator, hints: Hints, known: Sequence[Shape]
) -> Callable[[Term, Mapping[terms.Name, Value]], Expr]:
    """A function that translates further predicates for the `known` shapes of a translation.

    It takes a value for each free name, and raises SpecErrors.
    """
    translator = _Translator(specification, evaluator, hints)

    def translated(term: Term, values: Mapping[terms.Name, Value]) -> Expr:
        with deep_stack():
            return on_large_stack(partial(translator.predicate_over, known, term, values))

    return translated


@dataclass
class _Body:
    """The code of an action, with the shapes that it has relied on and those that it stores."""

    statements: tuple[Stmt, ...] = ()
    used: dict[int, Shape] = field(default_factory=dict)
    stored: dict[int, Shape] = field(default_factory=dict)
    is_complete: bool = False
    """True if some way through it gives all variables a value."""


class _Translator:
    """Behind the module's variables, the IR has one for each part of the view that is no variable.

    If actions have cases, the next one says which case they take. The caller has to set it.
    The last says if the step to the state has met the action constraint, where there is one.
    """

    def __init__(self, specification: Specification, evaluator: Evaluator, hints: Hints) -> None:
        self._specification = specification
        self._module = specification.module
        self._hints = hints
        self._constants = Constants(evaluator)
        self._guesses: dict[Term, tuple[int, ...]] = {}
        self._unwatched: dict[Term, set[SpecWarning]] = {}
        self._unjoined: set[Term] = set()
        self._sorts = _symmetric_sets(specification)
        self._values = ValueShapes(self._sorts)
        self._view = components(specification.view, {}) if specification.view else []
        self._derived = [part for part in self._view if not isinstance(part.term, terms.Variable)]
        self._names = [variable.name for variable in self._module.variables]
        self._shapes = [
            self._values.of_all(state[index] for state in hints.states)
            for index in range(len(self._names))
        ]
        if hints.is_generous:
            stated = stated_shapes(specification.claims, self._constants, self._values)
            for index, shape in stated.items():
                self._shapes[index] = join(self._shapes[index], shape)
        seen = map(self._values.of, chain.from_iterable(hints.states))
        self._nesting = NestingLimit(seen, hints.depth)
        for part in self._derived:
            self._add_variable("view", self._shape_in_hints(evaluator, part))
        self._case = len(self._names)
        if counts := [len(it.cases.values) for it in specification.actions if it.cases.names]:
            self._add_variable("case", integers(0, max(counts) - 1))
        if specification.action_constraint:
            self._add_variable("allowed", BOOLEANS)

    def _add_variable(self, name: str, shape: Shape) -> None:
        while name in self._names:
            name += "_"
        self._names.append(name)
        self._shapes.append(shape)

    def _shape_in_hints(self, evaluator: Evaluator, part: Thunk) -> Shape:
        if self._constants.uses.of(part.term).names:
            return NOTHING
        function = evaluator.function(part.term)
        try:
            return self._values.of_all(function(state, None) for state in self._hints.states)
        except EvaluationError:
            return NOTHING

    def translation(self) -> Translation:
        specification = self._specification
        start, *bodies = self._settled_bodies()
        actions = (
            nodes.Action(action.name, Kind.INTERNAL, (), body.statements, action.span)
            for action, body in zip(specification.actions, bodies, strict=True)
        )
        has_progress = any(claim.kind.of_runs for claim in specification.claims)
        ir = SpecIR(
            self._module.name,
            tuple(map(sort_of, self._sorts)),
            tuple(map(self._variable, range(len(self._names)))),
            tuple(actions),
            start.statements,
            constraint=self._constraint(),
            properties=tuple(map(self._property, specification.claims)),
            fairness=tuple(map(self._fairness, specification.fairness)) if has_progress else (),
            hidden=self._hidden(),
            trusts_symmetry=bool(self._sorts),
            assumed=self._assumed(),
            is_confidential=specification.is_confidential,
            is_symmetry_tested=bool(self._sorts) and specification.is_symmetry_tested,
        )
        own = tuple(self._shapes[: len(self._module.variables)])
        return Translation(ir, own, frozenset().union(*self._unwatched.values()))

    def _settled_bodies(self) -> list[_Body]:
        """The code of the start and of each action."""
        init = self._specification.init
        assert init is not None
        units = [
            (init, Frame.START, Cases()),
            *((a.body, Frame.ACTION, a.cases) for a in self._specification.actions),
        ]
        bodies: dict[int, _Body] = {}
        for rounds in range(_MOST_ROUNDS + 1):
            for number, unit in enumerate(units):
                if number not in bodies or self._is_outdated(bodies[number]):
                    bodies[number] = self._body(*unit)
                    if rounds < _MOST_ROUNDS:
                        self._widen(bodies[number].stored)
        return list(bodies.values())

    def _is_outdated(self, body: _Body) -> bool:
        return any(self._shapes[index] is not shape for index, shape in body.used.items())

    def _widen(self, stored: Mapping[int, Shape]) -> None:
        hints = self._hints
        spare_bits = _SPARE_BITS[hints.slack] if hints.is_for_solver else 0
        for index, shape in stored.items():
            known = self._shapes[index]
            whole = join(known, self._nesting.pruned(join(known, shape)))
            wider = widened(whole, hints.slack, hints.is_roomy, spare_bits)
            self._shapes[index] = with_whole_sets(wider) if hints.is_generous else wider

    # Actions

    def _unit(self, term: Term, frame: Frame, write: Callable[[StepTranslator, _Body], T]) -> T:
        """Translate one action or claim, with less recursion if it is too large otherwise."""
        code = Converter(self._values, self._module.order, self._hints)
        self._unwatched[term] = code.unwatched
        body = _Body()
        read = partial(self._read, code, body)
        guesses = self._guesses.get(term, _DEEPEST_GUESSES)
        joins = term not in self._unjoined
        translator = StepTranslator(code, self._constants, read, frame, guesses, joins=joins)
        try:
            result = write(translator, body)
            most = _USUAL_NODES if translator.has_guessed and translator.may_save else _MOST_NODES
            if _lowered_size(body.statements or result) > most:
                raise TooLarge
            return result
        except NotTranslatable as refusal:
            if isinstance(refusal, TooLarge) and translator.has_guessed and guesses[1:]:
                smaller = tuple(guess for guess in guesses if guess < translator.deepest_used)
                self._guesses[term] = smaller or guesses[-1:]
                return self._unit(term, frame, write)
            # In a branch of its own, a variable may be a constant that the rest needs.
            if translator.has_joined and not isinstance(refusal, TooLarge):
                self._unjoined.add(term)
                return self._unit(term, frame, write)
            spans = (span for span in refusal.spans if Path(span.file) in self._module.files)
            raise _refused(str(refusal), next(spans, term.span)) from None
        except RecursionError:
            raise _refused("its definitions are nested too deeply", term.span) from None

    def _read(self, code: Context, body: _Body, index: int, after: bool) -> Symbolic:
        shape = body.used[index] = self._shapes[index]
        if shape is NOTHING:
            raise Undefined
        return code.computed(code.variable(type_of(shape), self._names[index], after=after), shape)

    def _body(self, term: Term, frame: Frame, cases: Cases, *, of_fairness: bool = False) -> _Body:
        def write(translator: StepTranslator, body: _Body) -> _Body:
            end = partial(self._end_step, translator, body)

            def whole() -> None:
                code = translator.code
                code.block.is_of_step = True
                is_given = cases.names and not of_fairness
                case = self._read(code, body, self._case, False) if is_given else None
                translator.step(term, _case_environment(code, cases, case), end)

            block, _ = translator.code.nested(whole)
            # If other ways are complete, that one is most likely never taken, and is left to trap.
            if of_fairness and translator.open_variable and not body.is_complete:
                name = translator.open_variable
                raise NotTranslatable(f"the action of this fairness leaves `{name}` open")
            body.statements = tuple(block.statements)
            return body

        return self._unit(term, frame, write)

    def _end_step(self, translator: StepTranslator, body: _Body) -> None:
        code = translator.code
        changes = []
        for index, value in self._new_values(translator).items():
            shape = body.used[index] = self._shapes[index]
            body.stored[index] = join(body.stored.get(index, NOTHING), value.shape)
            has_old = translator.frame is not Frame.START and shape is not NOTHING
            old = self._read(code, body, index, False) if has_old else None
            changes.append((Place(self._names[index], shape, old), value))
        body.is_complete = True
        store_all(code, changes)

    def _new_values(self, translator: StepTranslator) -> dict[int, Symbolic]:
        code = translator.code
        is_start = translator.frame is Frame.START
        values = {}
        for index in range(len(self._module.variables)):
            value = translator.assigned(index)
            if value is None:
                translator.open_variable = self._names[index]
                raise Undefined
            if isinstance(value, Symbolic):
                values[index] = value
        later = translator.value if is_start else translator.primed
        for index, part in enumerate(self._derived, len(self._module.variables)):
            uses = self._constants.uses.of(part.term)
            if is_start or uses.names or not uses.variables.isdisjoint(values):
                values[index] = later(part.term, part.environment)
        if constraint := self._specification.action_constraint:
            is_allowed = code.known(TRUE) if is_start else translator.value(constraint, {})
            values[len(self._names) - 1] = code.of_kind(is_allowed, shapes.Kind.BOOLEAN)
        return values

    def _fairness(self, fairness: Fairness) -> nodes.Fairness:
        body = self._body(fairness.step, Frame.ACTION, fairness.cases, of_fairness=True)
        parameters = _case_parameters(fairness.cases)
        step = nodes.Action(fairness.name, Kind.INTERNAL, parameters, body.statements)
        return nodes.Fairness(
            fairness.name,
            fairness.is_strong,
            (),
            span=fairness.span,
            step=step,
            patterns=self._patterns(fairness.cases),
        )

    def _patterns(self, cases: Cases) -> tuple[Pattern, ...]:
        members = (member for sort in self._sorts for member in sort.members)
        positions = {member: position for position, member in enumerate(members)}
        return tuple(pattern_of(values, positions) for values in cases.values if positions)

    # Variables and claims

    def _variable(self, index: int) -> nodes.Variable:
        shape = BOOLEANS if self._shapes[index] is NOTHING else self._shapes[index]
        declared = self._module.variables
        span = declared[index].span if index < len(declared) else None
        initial = literal(Builder(), shape, any_value(shape))
        return nodes.Variable(self._names[index], type_of(shape), initial, span=span)

    def _hidden(self) -> tuple[str, ...]:
        if self._specification.view is None:
            return ()
        shown = {part.term.index for part in self._view if isinstance(part.term, terms.Variable)}
        return tuple(var.name for var in self._module.variables if var.index not in shown)

    def _condition(self, term: Term, names: Callable[[Context], Environment]) -> Expr:
        def write(translator: StepTranslator, _: _Body) -> Expr:
            code = translator.code
            return loops.exists(code, lambda: translator.truth(term, names(code)))

        return self._unit(term, Frame.CLAIM, write)

    def _predicate(self, term: Term, cases: Cases) -> Expr:
        predicate = self._condition(term, partial(_case_environment, cases=cases))
        return self._reading_all(predicate) if self._constants.prints(term) else predicate

    def _reading_all(self, predicate: Expr) -> Expr:
        """The same condition, whose value in another state no search will take in its place."""
        variables = map(self._variable, range(len(self._names)))
        reads = (nodes.Var(variable.type, variable.name) for variable in variables)
        tests = (nodes.Apply(BOOL, nodes.Op.EQ, (read, read)) for read in reads)
        return nodes.Apply(BOOL, nodes.Op.AND, (predicate, *tests))

    def predicate_over(
        self, known: Sequence[Shape], term: Term, values: Mapping[terms.Name, Value]
    ) -> Expr:
        self._shapes[: len(known)] = known
        return self._condition(term, lambda code: {n: code.known(values[n]) for n in values})

    def _constraint(self) -> Expr | None:
        tests = []
        if self._specification.constraint:
            tests.append(self._predicate(self._specification.constraint, Cases()))
        if self._specification.action_constraint:
            tests.append(nodes.Var(type_of(BOOLEANS), self._names[-1]))
        return Builder().junction(nodes.Op.AND, tests) if tests else None

    def _property(self, claim: Claim) -> nodes.Property:
        fairness = self._specification.fairness if claim.kind.of_runs else ()
        is_formula = claim.kind is PropertyKind.TEMPORAL
        atoms, formulas = self._formulas(claim.formulas)
        return nodes.Property(
            claim.name,
            claim.kind,
            _UNUSED if is_formula else self._predicate(claim.predicate, claim.cases),
            span=claim.span,
            when=self._predicate(claim.when, claim.cases) if claim.when else None,
            parameters=_case_parameters(claim.cases),
            fairness=tuple(formula.name for formula in fairness),
            atoms=atoms,
            formulas=formulas,
            patterns=self._patterns(claim.cases),
        )

    def _assumed(self) -> tuple[nodes.Property, ...]:
        conjuncts = [conjunct.formula for conjunct in self._specification.assumed]
        if not conjuncts:
            return ()
        atoms, formulas = self._formulas([ltl.all_of(conjuncts)])
        kind = PropertyKind.TEMPORAL
        return (nodes.Property("the specification", kind, _UNUSED, atoms=atoms, formulas=formulas),)

    def _formulas(
        self, formulas: Sequence[Formula]
    ) -> tuple[tuple[nodes.Atom, ...], tuple[Formula, ...]]:
        """The atoms of some formulas, one for each term, and the same formulas about those."""
        kinds: dict[Term, tuple[Atom, Operator]] = {}
        rows: dict[Term, dict[tuple[Value, ...], int]] = {}
        for formula in formulas:
            for atom, kind in ltl.atoms_of(formula).items():
                kinds[atom.term] = atom, kind
                known = rows.setdefault(atom.term, {})
                known.setdefault(atom.values, len(known))
        numbers = {term: number for number, term in enumerate(kinds)}

        def numbered(atom: Atom) -> nodes.AtomCase:
            return nodes.AtomCase(numbers[atom.term], rows[atom.term][atom.values])

        atoms = []
        for term, (atom, kind) in kinds.items():
            cases = Cases(atom.names, tuple(rows[term]))
            predicate = self._predicate(term, cases)
            of_steps = kind is Operator.ACTION
            own = nodes.Atom(predicate, _case_parameters(cases), of_steps, span=term.span)
            atoms.append(replace(own, patterns=self._patterns(cases)))
        return tuple(atoms), tuple(ltl.with_atoms(formula, numbered) for formula in formulas)


def _lowered_size(root: object) -> int:
    """The nodes of some code with all its copies.

    The explorer writes what follows an `If` with a choice in it once for each arm.
    """
    sizes: dict[int, int] = {}

    def size(node: object) -> int:
        if id(node) not in sizes:
            sizes[id(node)] = 1 + sum(map(size, children(node)))
        return sizes[id(node)]

    def with_rest(statements: tuple[Stmt, ...], rest: int) -> int:
        for statement in reversed(statements):
            if isinstance(statement, nodes.If) and has_choice([statement]):
                arms = statement.then, statement.orelse
                rest = size(statement.condition) + sum(with_rest(arm, rest) for arm in arms)
            else:
                rest += size(statement)
        return rest

    return with_rest(root, 0) if isinstance(root, tuple) else size(root)


def _case_parameters(cases: Cases) -> tuple[nodes.Parameter, ...]:
    numbers = type_of(integers(0, len(cases.values) - 1))
    return (nodes.Parameter("case", numbers),) if cases.names else ()


def _case_environment(code: Context, cases: Cases, case: Symbolic | None = None) -> Environment:
    """The values of some names in a case, by default the one that the parameter says."""
    if not cases.values:
        raise NotTranslatable("the formula ranges over an empty set")
    numbers = integers(0, len(cases.values) - 1)
    case = case or code.computed(code.parameter(type_of(numbers), "case"), numbers)
    columns = zip(cases.names, zip(*cases.values, strict=True), strict=True)
    return {name: applied(code, *_table_of(code, column, case)) for name, column in columns}


def _table_of(code: Context, column: Sequence[Value], case: Symbolic) -> tuple[Symbolic, Symbolic]:
    """A table, and the key of a case. The literal of a long one would be nested too deeply."""
    if len(column) <= MOST_ROWS:
        return code.known(function_of(enumerate(column))), case
    shape = shapes.Sequences(code.shapes.of_all(column), shapes.Extent.exactly(0, len(column)))
    return code.computed(literal(code, shape, column), shape), plus(code, case, 1)


def _symmetric_sets(specification: Specification) -> list[Nodes]:
    """The orbits of the symmetry, which has to permute each of them freely."""
    if specification.symmetry.listed:
        definition = specification.module.symmetry
        raise _refused(
            "the symmetry is not that of whole sets", definition.span if definition else None
        )
    order = specification.module.order
    orbits = map(frozenset, specification.symmetry.sets)
    return [Nodes(tuple(order.sorted(orbit))) for orbit in BY_NAME.sorted(orbits)]


def _refused(reason: str, span: SourceSpan | None) -> SpecErrors:
    return SpecErrors([Diagnostic(Code.SUBSET, reason, span)])
