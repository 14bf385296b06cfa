"""The parts of a specification that ask about TLC's search, and not about behaviours.

| a spec uses | meaning |
| --- | --- |
| `TLCGet("level")` | 0 in the initial predicate, 1 in an initial state, 1 more after each step |
| `TLCGet("stats")` | `diameter`, `distinct`, `duration`, `generated`, `queue` and `worker` |
| `TLCGet("config")` | `mode` is `"bfs"` except in random runs of `quorate tlc`; `worker` is 1 |
| `TLCGet(n)`, `TLCSet(n, v)` | a register, whose name is a number or begins with `"s:"` |

A postcondition, an `ASSUME` and a `_PERIODIC` can read the statistics and the registers. So can a
conjunct that is always true, such as `IF l > TLCGet(0) THEN TLCSet(0, l) ELSE TRUE`. If a step, a
claim or a constraint writes a register, the evaluator makes the search. It does not evaluate
formulas as often as TLC does, so a postcondition that reads a count of evaluations is inconclusive.

In a constraint, `"generated"` and `"distinct"` are the counts after the last state that was
expanded, and a replay ignores such a bound. `"diameter"` is the level of the state before the one
that is judged. So a bound on it lets a whole level in, of which TLC takes only the first state.

A spec that validates a log works as under TLC, for example with the postcondition
`TLCGet("stats").diameter = Len(Log) + 1`. A log of more than 10,000 steps needs `--max-depth`.

Each evaluation of a random operator in a step is a new draw, but a definition without parameters or
variables is evaluated once. A definition in a `LET` has one value in a step, whereas TLC may draw
it again for each conjunct. In the initial predicate, a draw that depends on no parameter or bound
variable is made once. A search tries each action once in each state. Random runs draw again when
they return to a state, so each step of their traces has a number in its `choices`, from which a
replay makes the same draws.
"""

from __future__ import annotations

from collections.abc import Callable, Container, Iterable, Iterator
from dataclasses import replace

from ...base.diagnostics import Code, Diagnostic
from ...base.kinds import PropertyKind
from ..core.specification import (
    Claim,
    ConfiguredModule,
    EvaluatorNeed,
    SearchFormula,
    Specification,
    UncheckedFormula,
)
from ..core.structure import parts_of
from ..core.terms import Builtin, Call, Definition, Literal, Term, Variable, listed_variables
from ..core.uses import Level, UseTable
from ..core.warnings import SpecWarning, warning_at
from ..evaluation.evaluator import Evaluator
from ..library.index import FRESH, PRINTS, RANDOM
from .inputs import read_inputs
from .naming import unique
from .possible import with_possible_counts
from .primitives import FIGURES, figure_of, primitives_in, refusal_of
from .registers import (
    counts_evaluations,
    deciding_clock,
    is_constant_read,
    reads_registers,
    sets_registers,
)
from .rewriting import AND, Copier, applied, call_of, unfolded

_NEEDS_SEARCH = "only a complete search without a violation, state by state, evaluates it"
_STOPPED_CLOCK = 'TLCGet("duration") decides a formula here, so it is always 0'
_THROUGHOUT = PropertyKind.ALWAYS, PropertyKind.STEP
_SHARED_DRAW = "a claim or a constant uses this draw too, so steps repeat its value"
_COUNTS = "a register counts evaluations, and TLC makes another number of them"


def with_tlc_statements(
    module: ConfiguredModule,
    evaluator: Evaluator,
    take_apart: Callable[[ConfiguredModule], Specification],
) -> Specification:
    """The specification that `take_apart` makes, and all that is TLC's own. Raises SpecErrors."""
    module = with_possible_counts(module)
    of_queue = {source: _of_queue(source, module) for source in module.properties}
    ordinary = tuple(source for source, formula in of_queue.items() if formula is None)
    checked = replace(module, properties=ordinary)
    if clock := deciding_clock(checked.formulas):  # A trace could not repeat the time.
        evaluator.registers.is_clock_running = False
        warning = Diagnostic(Code.SUBSET, _STOPPED_CLOCK, clock.span)
        checked = replace(checked, warnings=(*module.warnings, warning))
    with evaluator.inputs.opened():
        found = take_apart(checked)
        others = filter(None, (module.alias, module.periodic, *module.postconditions))
        read_inputs((*module.assumptions, *module.formulas), map(call_of, others), evaluator)
    evaluator.registers.keep_as_initial()
    claims = (*found.claims, *_witnesses(found))
    unchecked = [_postcondition(source, module, claims) for source in module.postconditions]
    unchecked += filter(None, of_queue.values())
    found = replace(
        found,
        claims=claims,
        unchecked=(*unchecked, *found.unchecked),
        inputs=evaluator.inputs.read(),
    )
    evaluator.warnings.update(_refresh_draws(found) if draws_in(module) else ())
    found = replace(found, evaluator_need=next(_needs(found, evaluator), None))
    if module.level is not None:
        found = _with_level(found, module.level)
    is_whole = found.view and len(set(listed_variables(found.view))) == len(module.variables)
    if is_whole and (module.level or found.inputs):  # Progress is quicker without a view.
        found = replace(found, view=None)
    return found


def objection_to(term: Term, module: ConfiguredModule, figures: Container[str]) -> str:
    """The reason why a formula beside the checked ones cannot be evaluated, if there is one."""
    for use, _ in primitives_in([term]):
        if reason := refusal_of(use, figures):
            return f"{use.name} is not supported: {reason}"
        if use.name == "ENABLED" and use.span in module.own_variables:
            return "it has an ENABLED about variables that an instance replaces"
    return ""


def draws_in(module: ConfiguredModule) -> list[Builtin]:
    """The uses of random operators on which a verdict rests."""
    roots = (*module.assumptions, *module.formulas, *map(call_of, module.postconditions))
    return [use for use, _ in primitives_in(roots) if use.name in RANDOM]


def _refresh_draws(found: Specification) -> Iterator[SpecWarning]:
    """Make each draw of a step a new one, unless a claim or a constant has to agree with it."""
    uses = UseTable()
    named = (x for x in parts_of((found.init, found.actions)) if isinstance(x, Definition))
    constants = [x for x in named if not (x.parameters or x.is_local or uses.of(x.body).level)]
    fairness = found.fairness if any(claim.kind.of_runs for claim in found.claims) else ()
    judged = found.claims, fairness, found.assumed, found.constraint, found.action_constraint
    shared = {use.span for use in _draws((*constants, *judged, found.view))}
    varying = [use for use in _draws(found.init, constants) if uses.of(use).names]
    for use in (*_draws(found.actions, constants), *varying):
        *values, salt = use.arguments
        if use.span in shared:
            yield warning_at(use, _SHARED_DRAW)
        elif isinstance(salt, Builtin) and salt.name != FRESH:
            use.arguments = (*values, applied(FRESH, salt))


def _draws(root: object, opaque: Iterable[Definition] = ()) -> list[Builtin]:
    return [x for x in parts_of(root, opaque) if isinstance(x, Builtin) and x.name in RANDOM]


def depends_on_order(postcondition: Definition) -> bool:
    """True if it reads a register, or figures that have the time or the generated states."""
    term = call_of(postcondition)
    figures = (figure_of(use) for use, _ in primitives_in([term]))
    return reads_registers(term) or not {"duration", "generated", "stats"}.isdisjoint(figures)


def _postcondition(
    source: Definition, module: ConfiguredModule, claims: Iterable[Claim]
) -> UncheckedFormula:
    term = call_of(source)
    setters = list(filter(_is_setter, claims)) if reads_registers(term) else []
    reason = objection_to(term, module, FIGURES)
    uses = UseTable().of(term)
    but_constraints = replace(module, constraints=(), action_constraints=()).formulas
    if uses.variables or uses.level > Level.STATE:
        reason = "a POSTCONDITION cannot depend on a variable"
    elif reads_registers(term) and counts_evaluations(but_constraints, term):
        reason = _COUNTS
    elif late := next((claim for claim in setters if claim.kind not in _THROUGHOUT), None):
        reason = f"{late.name} sets a register, but is not evaluated throughout the search"
    formula = None if reason else SearchFormula(term, needs=tuple(it.name for it in setters))
    return UncheckedFormula(source.name, reason or _NEEDS_SEARCH, source.span, formula)


def counts_states(module: ConfiguredModule, reader: Term | None = None) -> bool:
    """True if a constraint counts the generated states, in any register or in one of a `reader`."""
    constraints = map(call_of, (*module.constraints, *module.action_constraints))
    return counts_evaluations(constraints, reader)


def _is_setter(claim: Claim) -> bool:
    terms = claim.predicate, claim.when, claim.initially
    return any(sets_registers(term) for term in terms if term)


def _of_queue(source: Definition, module: ConfiguredModule) -> UncheckedFormula | None:
    """A property `[](P => []Q)` that reads the figures of the search, if it is one."""
    match source.body:
        case Builtin("[]", (Builtin("=>", (premise, Builtin("[]", (predicate,)))),)):
            both = applied(AND, premise, predicate)
        case _:
            return None
    if not any(figure_of(use) in FIGURES for use, _ in primitives_in([predicate])):
        return None
    if objection_to(premise, module, ()) or objection_to(predicate, module, FIGURES):
        return None
    if reads_registers(both) or UseTable().of(both).level > Level.STATE:
        return None
    formula = SearchFormula(predicate, premise)
    return UncheckedFormula(source.name, _NEEDS_SEARCH, source.span, formula)


def _witnesses(specification: Specification) -> Iterator[Claim]:
    uses = UseTable()
    names = ["deadlock", *(claim.name for claim in specification.claims)]
    for source in specification.module.possible:
        names = list(unique([*names, source.name]))
        is_action = uses.of_definition(source).level is Level.ACTION
        kind = PropertyKind.SOMETIMES_STEP if is_action else PropertyKind.SOMETIMES
        yield Claim(names[-1], source.name, kind, call_of(source), source.span)


def _needs(specification: Specification, evaluator: Evaluator) -> Iterator[EvaluatorNeed]:
    """The reasons why compiled code cannot take the evaluator's place."""
    uses = UseTable()
    for use, _ in primitives_in(specification.module.formulas):
        if use.name in ("TLCGet", "TLCSet") and not is_constant_read(use, specification.module):
            yield EvaluatorNeed(f"{use.name} depends on the order of the search", use.span)
        elif use.name in RANDOM and (uses.of(use).level or uses.of(use).names):
            yield EvaluatorNeed(f"{use.name} is not drawn once and for all", use.span)
    for use in _stray_prints(specification):
        yield EvaluatorNeed(
            "this formula prints, and is no step, invariant or constraint", use.span
        )
    for part in specification.unchecked:
        if part.of_search and part.of_search.when:
            yield EvaluatorNeed(f"{part.source} depends on the order of the search", part.span)
        elif part.of_search and evaluator.inputs.has_files:
            yield EvaluatorNeed(f"{part.source} may need the longest run along a log", part.span)


def _stray_prints(found: Specification) -> list[Builtin]:
    """The uses of `Print` for which compiled code would not hand a state to the evaluator."""
    if found.module.output is None:
        return []
    safety = [claim.predicate for claim in found.claims if claim.kind in _THROUGHOUT]
    roots = [term for term in (found.init, found.constraint, found.action_constraint) if term]
    roots += [*safety, *(action.body for action in found.actions)]
    known = {use.span for use, _ in primitives_in(roots)}
    fairness = found.fairness if any(claim.kind.of_runs for claim in found.claims) else ()
    parts = parts_of((found.claims, fairness, found.assumed, found.view))
    uses = (part for part in parts if isinstance(part, Builtin) and part.name in PRINTS)
    return [use for use in uses if use.span not in known]


class _BeforeFirstLevel(Copier):
    """Copies an initial predicate with 0 for the level, as TLC has it there."""

    def __init__(self, level: Variable) -> None:
        super().__init__({})
        self._level = level
        self._uses = UseTable()

    def term(self, term: Term) -> Term:
        if term is self._level:
            return Literal(0, term.span)
        if isinstance(term, Call) and self._reads_level(term.definition):
            return self.term(unfolded(term))
        return super().term(term)

    def _reads_level(self, definition: Definition) -> bool:
        if definition.is_local or definition.is_recursive:
            return False
        return self._level.index in self._uses.of_definition(definition).variables


def _with_level(specification: Specification, level: Variable) -> Specification:
    """Count the steps in a variable. A view hides it, so each state keeps its first level."""
    assert specification.init is not None
    start = _BeforeFirstLevel(level).term(specification.init)
    one = Literal(1, level.span)
    counting = applied("=", applied("'", level), applied("+", level, one))
    others = tuple(variable for variable in specification.module.variables if variable is not level)
    return replace(
        specification,
        init=Builtin(AND, (start, applied("=", level, one)), start.span),
        actions=tuple(
            replace(action, body=applied(AND, counting, action.body))
            for action in specification.actions
        ),
        view=specification.view or Builtin("tuple", others, level.span),
    )
