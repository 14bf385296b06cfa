"""A module as a `ReportedSemantics`: the evaluator runs its claims on reported values."""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterable, Iterator, Mapping, Sequence
from itertools import islice
from typing import NamedTuple

from quorate.support.errors import UsageError
from quorate.support.suggestions import unknown

from ...base.kinds import PropertyKind
from ...observable.reported.live import NotReported
from ...observable.reported.protocol import (
    Culprit,
    DerivationRule,
    Evaluation,
    Gap,
    ReportedClaim,
    ReportedVariable,
    ReportStyle,
    Scenario,
    Values,
)
from ...semantics import SAFETY
from ...values.core import FrozenMap, Value
from ...values.reported import UNKNOWN
from ...values.tla import ModelNode, TlaFunction, TlaSequence, TlaString, entries_of
from ..core.specification import Claim
from ..core.structure import parts_of
from ..core.terms import Definition, Literal, Term
from ..core.uses import Level, UseTable
from ..core.values import State
from ..evaluation.errors import EvaluationError
from ..formulas.rewriting import AND, applied, call_of
from ..formulas.temporal import Form, conjuncts_of
from ..inspection.scopes import Scope
from ..inspection.texts import comment_on
from ..syntax.errors import deep_stack
from .bounds import MOST_GROWTH, Bound, likely_bounds, named_bounds, with_variables_for
from .cluster import MOST_INITIAL_STATES, ModuleCluster
from .completion import initial_terms
from .conversion import Converter, UnknownValue
from .decoding import VariableReader, Vocabulary
from .derivations import in_order
from .growth import Growth, VariableStart
from .inference import variable_shapes
from .truth import PartialEvaluator, gap_of


class _Formula(NamedTuple):
    """A term, with the variables and sets of payloads that it reads, and with its bounds."""

    term: Term
    read: frozenset[str]
    bounds: list[Bound]


class _Result(NamedTuple):
    value: Value
    gap: Gap | None = None


class ReportedModule:
    """See `ReportedSemantics`. The `growing` constants may be raised. Raises UsageError."""

    scenarios: Mapping[str, Scenario] = {}
    conditions: Collection[str] = ()

    @deep_stack()
    def __init__(
        self, cluster: ModuleCluster, style: ReportStyle, growing: Collection[str]
    ) -> None:
        self._cluster = cluster
        self._style = style
        self._names = [str(name) for name in cluster.variables]
        self._uses = UseTable()
        self.actions = cluster.actions
        self._payloads = {
            name: nodes for name, nodes in cluster.node_sets.items() if name in style.fresh
        }
        self._add_variables()
        self._add_readers()
        formulas = dict([*self._claims(), *self._goals(), *self._rules()])
        self._add_formulas(formulas, self._bounds(list(formulas.values()), growing))
        self.begin()

    # Variables

    def _add_variables(self) -> None:
        starts = [dict(zip(self._names, x, strict=True)) for x in self._cluster.first_states]
        if not starts:
            raise UsageError("the spec has no initial state")
        volatile = self._style.volatile
        for name in volatile or ():
            if name not in self._names:
                raise unknown("variable in the nodes' option `volatile`", name, self._names)
        chosen = [name for name in self._names if any(x[name] != starts[0][name] for x in starts)]
        self.initial_choices = [{name: start[name] for name in chosen} for start in starts]
        self._has_all_starts = len(starts) < MOST_INITIAL_STATES
        self.variables: dict[str, ReportedVariable] = {}
        self._defaults: dict[tuple[str, bool], Value] = {}
        for name, initial in starts[0].items():
            whole = self._by_nodes(initial)
            is_certain = self._has_all_starts and name not in chosen
            is_volatile = name in (volatile or ())
            self.variables[name] = ReportedVariable(
                initial=initial if whole is None else whole,
                is_volatile=is_volatile,
                keys=tuple(whole or ()),
                after_crash=(whole or initial) if is_certain else UNKNOWN,
                is_durable=not is_volatile,
                may_be_volatile=volatile is None,
            )
            if is_certain:
                self._defaults[name, False] = initial
                if whole and len(set(whole.values())) == 1:
                    self._defaults[name, True] = next(iter(whole.values()))

    def _by_nodes(self, value: Value) -> FrozenMap[Value, Value] | None:
        """A function whose keys are nodes where they can be; None if no host has an entry."""
        if not isinstance(value, TlaFunction | TlaSequence):
            return None
        entries = entries_of(value)
        hosts = self._style.hosts
        running = [node for nodes in hosts.values() for node in nodes]
        # Some numbers among the keys prove nothing, since any sequence has those.
        partial = {node.sort for node in running if node not in entries}
        nodes = {x: x for x in running if type(x) is ModelNode or x.sort not in partial}
        if not any(key in nodes or repr(key).strip('"') in hosts for key in entries):
            return None
        return FrozenMap((nodes.get(key, key), entry) for key, entry in entries.items())

    def _add_readers(self) -> None:
        cluster = self._cluster
        parts = parts_of(cluster.specification.module.formulas)
        literals = (part.value for part in parts if isinstance(part, Literal))
        known: dict[str, Value] = {x: TlaString(x) for x in literals if type(x) is str}
        known |= {name: ModelNode(name) for name in sorted(cluster.model_values)}
        self._vocabulary = Vocabulary(
            self._style, cluster.form.value, known, self._payloads, cluster.form.no_value
        )
        sets = {cluster.definitions[name]: name for name in self._payloads}
        shapes = variable_shapes(cluster.specification, sets)
        self._readers = {
            name: VariableReader(name, shape, self._vocabulary)
            for name, shape in zip(self._names, shapes, strict=True)
        }

    # Formulas

    def _claims(self) -> Iterator[tuple[str, Term]]:
        specification = self._cluster.specification
        self.claims: dict[str, ReportedClaim] = {}
        design = [part.source for part in specification.unchecked]
        for claim in specification.claims:
            if claim.kind.of_runs or self._is_refinement(claim):
                design.append(claim.name)
                continue
            self.claims[claim.name] = ReportedClaim(claim.kind, False, comment_on(claim.span))
            if claim.initially is None:
                yield claim.name, claim.predicate
            else:  # The property also has an invariant, which the first state must keep.
                yield claim.name, applied(AND, claim.initially, claim.predicate)
        self.design_claims = [
            f"a part of {name}" if name in self.claims else name for name in dict.fromkeys(design)
        ]

    def _is_refinement(self, claim: Claim) -> bool:
        """Nodes need not start in an initial state, and one event may stand for several steps."""
        if claim.kind is not PropertyKind.STEP or claim.initially is None:
            return False
        sources = self._cluster.specification.module.properties
        formulas = (call_of(source) for source in sources if source.name == claim.source)
        conjuncts = (part for formula in formulas for part in conjuncts_of(formula, self._uses))
        return any(conjunct.form is Form.INITIALLY for conjunct in conjuncts)

    def _goals(self) -> Iterator[tuple[str, Term]]:
        self.goals: dict[str, str] = {}
        for name in self._style.recovers:
            definition = self._definition("recovers", name)
            if name in self.claims:
                raise UsageError(f"{name} is under `recovers`, so it cannot be a claim as well")
            self.goals[name] = comment_on(definition.span)
            yield name, call_of(definition)

    def _rules(self) -> Iterator[tuple[str, Term]]:
        self.rules: dict[str, DerivationRule] = {}
        if self._style.derives and not self._has_all_starts:
            raise UsageError(
                f"the option `derives` needs fewer than {MOST_INITIAL_STATES:,} initial states"
            )
        variables = {x.name: x for x in self._cluster.specification.module.variables}
        definitions = {}
        for name, definition in self._style.derives.items():
            if name not in variables:
                raise unknown("variable in the nodes' option `derives`", name, variables)
            if name in (self._style.volatile or ()):
                raise UsageError(
                    f"`{name}` is under `volatile` and `derives`, but a crash only resets what a "
                    "node reports"
                )
            definitions[variables[name]] = self._definition("derives", definition)
        for variable in in_order(definitions, self._uses):
            self.rules[variable.name] = DerivationRule(
                (variable.name,), frozenset(), takes_before=True, follows_all=True
            )
            yield variable.name, call_of(definitions[variable])

    def _definition(self, option: str, name: str) -> Definition:
        definitions = self._cluster.definitions
        if name not in definitions:
            raise unknown(f"definition in the nodes' option `{option}`", name, definitions)
        definition = definitions[name]
        if definition.parameters or self._uses.of_definition(definition).level is not Level.ACTION:
            raise UsageError(
                f"{name} in the nodes' option `{option}` must have no parameters, and must read "
                "the present state as primed variables, without temporal operators"
            )
        return definition

    def _bounds(self, formulas: Sequence[Term], growing: Collection[str]) -> Iterable[Bound]:
        cluster = self._cluster
        if (named := self._style.unbounded) is not None:
            return named_bounds(dict.fromkeys(named), cluster.definitions, cluster.evaluator)
        running = {node.sort.name for nodes in self._style.hosts.values() for node in nodes}
        sets = [cluster.definitions[name] for name in (*self._payloads, *running)]
        return likely_bounds(cluster.specification, cluster.evaluator, formulas, sets, growing)

    def _add_formulas(self, terms: Mapping[str, Term], limits: Iterable[Bound]) -> None:
        specification = self._cluster.specification
        payloads = [self._cluster.definitions[name] for name in self._payloads]
        bounds = [bound for bound in limits if bound.definition not in payloads]
        constants = [*payloads, *(bound.definition for bound in bounds)]
        assert specification.init is not None
        starts = dict(initial_terms(specification.init, self._uses))
        module, copies = with_variables_for(
            specification.module, constants, [*terms.values(), *starts.values()]
        )
        starts = dict(zip(starts, copies[len(terms) :], strict=True))
        variables = [
            VariableStart(name, self._readers[name].whole.shape, starts.get(index))
            for index, name in enumerate(self._names)
        ]
        sets = [self._cluster.evaluator.constant(call_of(payload)) for payload in payloads]
        self._evaluator = PartialEvaluator(module, len(self._names))
        self._growth = Growth(self._evaluator, variables, sets, bounds)
        names = [*self._names, *self._payloads]
        self._formulas = {}
        for name, term in zip(terms, copies, strict=False):
            indices, own = self._growth.needs(term)
            read = frozenset(names[index] for index in indices if index < len(names))
            self._formulas[name] = _Formula(term, read, own)

    # Reports

    def begin(self) -> None:
        """See `ReportedSemantics`."""
        self._converter = Converter()
        self._vocabulary.admitted.clear()
        self._admitted = 0
        self._sets = {name: frozenset(nodes) for name, nodes in self._payloads.items()}

    def decoded(self, variable: str, report: object) -> Value:
        """See `ReportedSemantics`."""
        return self._readers[variable].whole.decode(report, self._defaults.get((variable, False)))

    def decoded_entry(self, variable: str, report: object) -> Value:
        """See `ReportedSemantics`."""
        return self._readers[variable].entry.decode(report, self._defaults.get((variable, True)))

    def decoded_element(
        self, variable: str, report: object, *, of_entry: bool, length: int
    ) -> Value:
        """See `ReportedSemantics`."""
        del length  # The bounds follow the whole state.
        reader = self._readers[variable]
        return (reader.entry if of_entry else reader.whole).last_element(report)

    def take_widened(self) -> Collection[str]:
        """See `ReportedSemantics`."""
        widened = set()
        for name, payload in islice(self._vocabulary.admitted, self._admitted, None):
            self._sets[name] |= {payload}
            widened.add(name)
        self._admitted = len(self._vocabulary.admitted)
        return widened

    # Evaluation

    def truth(self, name: str, states: Sequence[Values]) -> Evaluation:
        """See `ReportedSemantics`."""
        formula = self._formulas[name]
        is_safety = name in self.claims and self.claims[name].kind in SAFETY

        def evaluate(scope: Scope) -> _Result:
            value, gap = self._evaluator.truth(formula.term, scope, is_whole=True)
            if value is False and is_safety and (excuse := self._excuse(formula, scope)):
                return _Result(None, Gap(error=excuse))
            return _Result(value, gap)

        value, gap = self._beyond_bounds(formula, states, evaluate)
        return Evaluation(value, set(formula.read), gap)

    def _excuse(self, formula: _Formula, scope: Scope) -> str:
        """The reason to doubt a false claim; empty if the code is to blame for some part of it."""
        excuse = ""
        for part in self._evaluator.false_parts(formula.term, scope):
            if not (excuse := self._growth.excuse(part)):
                break
        return excuse

    def derived(
        self, rule: str, states: Sequence[Values], action: str, arguments: Mapping[str, object]
    ) -> Evaluation:
        """See `ReportedSemantics`."""
        formula = self._formulas[rule]
        before, after = states
        if all(before[x] is after[x] or before[x] == after[x] for x in before.keys() & after):
            return Evaluation({}, set(formula.read))

        def evaluate(scope: Scope) -> _Result:
            try:
                exact = self._evaluator.parts.value(formula.term, scope)
                kept = self._growth.kept(self._names.index(rule), exact, scope)
                return _Result(self._cluster.form.value(kept))
            except (NotReported, EvaluationError) as error:
                return _Result(None, gap_of(error))

        value, gap = self._beyond_bounds(formula, states, evaluate)
        return Evaluation({} if value == after[rule] else {rule: value}, set(formula.read), gap)

    def _beyond_bounds(
        self, formula: _Formula, states: Sequence[Values], evaluate: Callable[[Scope], _Result]
    ) -> _Result:
        """The result with bounds that cover the states. A guessed bound must not decide it."""
        exact, highest = self._exact(formula, states)
        exceeded = [bound for bound in formula.bounds if bound.highest < highest]
        if far := [bound for bound in exceeded if bound.highest + MOST_GROWTH < highest]:
            name = far[0].definition.name
            return _Result(None, Gap(error=f"it reads a number too large to raise {name} to it"))
        certain = [bound for bound in exceeded if not bound.is_guessed]
        result = evaluate(self._growth.scope(exact, certain, highest))
        if certain == exceeded:
            return result
        wide = evaluate(self._growth.scope(exact, exceeded, highest))
        if wide.value == result.value:
            return result
        names = " or ".join(bound.definition.name for bound in exceeded if bound.is_guessed)
        error = (
            f"it has another result if {names} is raised: list the model's bounds in the nodes' "
            "option `unbounded`, which is empty if the code must keep them all"
        )
        return _Result(None, Gap(error=error))

    def _exact(self, formula: _Formula, states: Sequence[Values]) -> tuple[list[State], int]:
        """The evaluator's form of the states, and a number above all that the formula reads."""
        largest = 0
        found = []
        for state in states:
            values = []
            for name in (*self._names, *self._sets):
                value = state.get(name) if name in formula.read else None
                if name in self._sets:
                    values.append(self._converter.converted(self._sets[name], name).value)
                elif value is None:
                    values.append(UnknownValue(name))
                else:
                    converted = self._converter.converted(value, name)
                    values.append(converted.value)
                    largest = max(largest, converted.largest)
            found.append(tuple(values))
        return found, largest + 1

    def culprit(self, claim: str, states: Sequence[Values]) -> Culprit:
        """See `ReportedSemantics`."""
        formula = self._formulas[claim]
        exact, highest = self._exact(formula, states)
        certain = [bound for bound in formula.bounds if not bound.is_guessed]
        scope = self._growth.scope(exact, certain, highest)
        parts = self._evaluator.false_parts(formula.term, scope)
        return self._evaluator.culprit(min(parts, key=lambda part: bool(self._growth.excuse(part))))

    def applies(self, claim: str) -> bool:
        """See `ReportedSemantics`."""
        return True

    def permits(self, action: str, state: Values, arguments: Mapping[str, object]) -> bool:
        """See `ReportedSemantics`."""
        return True

    def guesses(self) -> Sequence[str]:
        """See `ReportedSemantics`."""
        return [
            f"{name}: {note}"
            for name, reader in self._readers.items()
            for note in reader.ambiguities.notes.values()
        ]

    def doubt(self, claim: str, read: Collection[str]) -> str:
        """See `ReportedSemantics`."""
        readers = (reader for name, reader in self._readers.items() if name in read)
        doubts = (decoder.doubt() for reader in readers for decoder in reader.decoders)
        return next(filter(None, doubts), "")
