"""Decides always-possible properties and claims of progress after a complete search."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Collection, Iterator, Mapping, Sequence
from contextlib import closing
from typing import NamedTuple

from quorate.checkers.errors import InternalDisagreement
from quorate.checkers.result import NEVER_ASKED, NOT_EXPANDED, Violation
from quorate.language.instance import Instance
from quorate.language.ir.nodes import Property, PropertyKind
from quorate.language.machine import OF_CLASSES
from quorate.language.translated import TranslatedInstance
from quorate.support.limits import CANCELLATIONS, Limit, Stop

from ...automaton_products import EMPTY_CLAIM, ONLY_VIEWS, FormulaVerdict
from ..bfs.paths import path_to
from ..bfs.search import BreadthFirstSearch
from ..compiled import CompiledCheck
from ..counterexamples import TraceBuilder
from ..lowering.claims import AtomBits, Batch, batches, roles, simple_claims_as_formulas
from ..store.interface import StateStoreError
from ..symmetry_reduction import SymmetryUnsound, Unfollowed
from ..threads.workers import Words
from .followed import FollowedClaim
from .labelled_graph import CompiledGraph
from .possible import out_of_reach
from .progress import WAITING_KINDS, LivenessBatchCheck, LivenessFinding
from .quotient import QuotientGraph
from .stored_graph import LivenessGraph, UndefinedConditionError

_RAISE = "raise the bound, let the goal also be met at the bound"


class LivenessAnswer(NamedTuple):
    """A property holds unless it has a violation, or a reason why it is `open`.

    The graph may have no counterexample to an open claim, or one that is `unconfirmed`.
    """

    name: str
    violation: Violation | None = None
    open: str = ""
    fair_run: bool | None = None
    remark: str = ""
    is_unrefuted: bool = False
    unconfirmed: Violation | None = None


def judge_graph_properties(
    compiled: CompiledCheck, search: BreadthFirstSearch, witness: TraceBuilder
) -> Iterator[LivenessAnswer]:
    """Yield an answer for each such property. Raises SymmetryUnsound, UndefinedConditionError."""
    spec = compiled.native.spec
    left = [item.name for item in spec.properties if item.kind.of_runs]
    for item in spec.properties:
        if item.kind is PropertyKind.ALWAYS_POSSIBLE and search.figures.cut:
            yield LivenessAnswer(item.name, open=NOT_EXPANDED)
        elif item.kind is PropertyKind.ALWAYS_POSSIBLE:
            left.append(item.name)
    if not left:
        return
    try:
        with closing(LivenessGraph(search, roles(spec))) as graph:
            for answer in _decided(graph, compiled, witness):
                left.remove(answer.name)
                yield answer
    except Limit.TIME.reached() as late:
        why: str = Stop.of(late)
    except StateStoreError:
        why = "its states could not be read or written"
    except (MemoryError, *CANCELLATIONS) as error:
        why = Stop.of(error)
    else:
        why = "its parameters have no values, so it says nothing"
    yield from (LivenessAnswer(name, open=why) for name in left)


def _decided(
    graph: LivenessGraph, compiled: CompiledCheck, witness: TraceBuilder
) -> Iterator[LivenessAnswer]:
    spec = compiled.native.spec
    every = batches(spec)
    last = {claim.name: number for number, batch in enumerate(every) for claim, _ in batch}
    findings: dict[str, LivenessFinding] = defaultdict(LivenessFinding)
    for number, batch in enumerate(every):
        if batch[0][0].kind.of_runs:
            trial = LivenessBatchCheck(graph, compiled, number, batch)
            for name, claim in {claim.name: claim for claim, _ in batch}.items():
                trial.judge(claim, findings[name])
                if last[name] == number and not _is_open(findings[name]):
                    answer = _answer(claim, findings[name], witness, compiled.instance)
                    yield answer._replace(is_unrefuted=True)
        elif not graph.search.figures.cut:
            for item, found in out_of_reach(graph, spec, number, batch):
                if found is None:
                    yield LivenessAnswer(item.name)
                    continue
                level, state = found
                trace = witness.out_of_reach(path_to(graph.search.space, state, level), item)
                violation = Violation(item.name, item.kind.value, trace, trace.claim)
                yield LivenessAnswer(item.name, violation)
    for claim, followed in _followed(graph, compiled, findings):
        facts = findings[claim.name]
        followed.find_lasso(facts)
        if not (facts.lasso or facts.cut):
            followed.find_fair_run(facts)
        (own,) = (item for item in spec.properties if item.name == claim.name)
        yield _answer(own, facts, witness, compiled.instance)._replace(is_unrefuted=True)
    for claim, verdict in _of_formulas(graph, compiled, [item.name for item in spec.properties]):
        yield _formula_answer(claim, verdict, witness, has_view=bool(spec.hidden))


def _is_open(found: LivenessFinding) -> bool:
    return found.needs_renamings and not found.lasso


def _followed(
    graph: LivenessGraph, compiled: CompiledCheck, findings: Mapping[str, LivenessFinding]
) -> Iterator[tuple[Property, FollowedClaim]]:
    """Yield the simple claims that only the annotated quotient can decide, with their judges."""
    names = [name for name, found in findings.items() if _is_open(found)]
    bits = AtomBits(simple_claims_as_formulas(compiled.native.spec))
    for claim, labelled in _with_edges(graph, compiled, bits, names):
        assert isinstance(labelled, QuotientGraph)
        yield claim, FollowedClaim(graph, labelled, compiled, bits, claim)


def _of_formulas(
    graph: LivenessGraph, compiled: CompiledCheck, names: Collection[str]
) -> Iterator[tuple[Property, FormulaVerdict[Words]]]:
    """Yield the verdicts on the named claims with formulas."""
    bits = AtomBits(compiled.native.spec)
    try:
        for claim, labelled in _with_edges(graph, compiled, bits, names):
            if labelled.is_undefined_beyond:
                _require_own_atoms(compiled)
            needs_lasso = claim.kind is not PropertyKind.TEMPORAL
            formulas = bits.formulas(claim)
            yield claim, labelled.verdict(formulas, bits.assumed(claim), needs_lasso=needs_lasso)
    except UndefinedConditionError:
        _require_own_atoms(compiled)
        raise


def _require_own_atoms(compiled: CompiledCheck) -> None:
    """Raise SymmetryUnsound if an atom without a value may be a renaming that no claim has."""
    written = {claim.name: len(claim.atoms) for claim in compiled.instance.ir.properties}
    for claim in compiled.properties:
        if len(claim.atoms) > written[claim.name]:
            why = f"{claim.name} names some nodes, and has no value for some names"
            sorts = frozenset(sort.name for sort in compiled.native.spec.sorts)
            raise SymmetryUnsound(Unfollowed(why, sorts, claim.span))


def _with_edges(
    graph: LivenessGraph, compiled: CompiledCheck, bits: AtomBits, names: Collection[str]
) -> Iterator[tuple[Property, CompiledGraph]]:
    """Yield the named claims, each with the stored edges. Equal fairness shares them."""
    groups = defaultdict[object, list[Property]](list)
    for claim in bits.claims:
        if claim.name in names:
            groups[claim.fairness, claim.faults_stop].append(claim)
    for claims in groups.values():
        graph.stage = f"atoms of {', '.join(claim.name for claim in claims)}"
        graph.is_in_product = False
        kind = QuotientGraph if compiled.symmetric else CompiledGraph
        labelled = kind(graph, compiled, bits, claims[0])
        graph.is_in_product = True
        for claim in claims:
            graph.stage = claim.name
            labelled.claim = claim
            yield claim, labelled


def _formula_answer(
    claim: Property, found: FormulaVerdict[Words], witness: TraceBuilder, *, has_view: bool
) -> LivenessAnswer:
    name = claim.name
    if found.states:
        try:
            violation = witness.lasso(found.states, found.loop, claim)
            return LivenessAnswer(name, violation, fair_run=found.fair_run)
        except InternalDisagreement:
            if not has_view:
                raise
    if found.states or found.open == ONLY_VIEWS:
        trace = witness.of_views(found.states or found.views, found.loop, claim)
        unconfirmed = Violation(name, claim.kind.value, trace, ONLY_VIEWS)
        return LivenessAnswer(
            name, open=ONLY_VIEWS, fair_run=found.fair_run, unconfirmed=unconfirmed
        )
    return LivenessAnswer(name, open=found.open, fair_run=found.fair_run, is_unrefuted=True)


def violated_properties(
    compiled: CompiledCheck,
    search: BreadthFirstSearch,
    every: Sequence[Batch],
    names: Collection[str],
) -> Iterator[str]:
    """Yield the named properties that are violated, without the cost of a trace.

    `every` are the spec's `batches`. Raises SymmetryUnsound, UndefinedConditionError, and all that
    the graph does.
    """
    spec = compiled.native.spec
    findings: dict[str, LivenessFinding] = defaultdict(LivenessFinding)
    with closing(LivenessGraph(search, roles(spec))) as graph:
        for number, batch in enumerate(every):
            claims = {claim.name: claim for claim, _ in batch if claim.name in names}
            if claims and batch[0][0].kind.of_runs:
                trial = LivenessBatchCheck(graph, compiled, number, batch)
                for name, claim in claims.items():
                    if trial.refutation(claim, findings[name]):
                        del findings[name]
                        yield name
            elif claims and not search.figures.cut:
                found = out_of_reach(graph, spec, number, batch)
                yield from (item.name for item, state in found if state and item.name in claims)
        for claim, followed in _followed(graph, compiled, findings):
            followed.find_lasso(findings[claim.name])
            if findings[claim.name].lasso:
                yield claim.name
        for claim, verdict in _of_formulas(graph, compiled, names):
            if verdict.states:
                yield claim.name


def _answer(
    claim: Property, found: LivenessFinding, witness: TraceBuilder, instance: Instance
) -> LivenessAnswer:
    name = claim.name
    words = instance.machine.conventions if isinstance(instance, TranslatedInstance) else OF_CLASSES
    instead = f"or write {words.guard} if the protocol itself stops there"
    if found.lasso:
        return LivenessAnswer(name, witness.lasso(*found.lasso, claim), fair_run=True)
    if found.cut:
        if claim.kind in WAITING_KINDS:
            why = f"while the claim is waiting; {_RAISE}"
        else:
            why = f"and the claim is about all that follows; use {words.waiting_claims}"
        return LivenessAnswer(name, open=f"{found.cut} {why}, {instead}")
    if found.arises_outside or (found.arises_beyond and not found.arises):
        where = "at the constraint" if found.arises_outside else "just beyond a `within`"
        why = f"the claim starts waiting {where}, and the search cannot see what follows"
        return LivenessAnswer(name, open=f"{why}; {_RAISE}, {instead}")
    if not found.fair_run:
        advice = "weaken `once`, or leave the fairness that contradicts them out of `assuming`"
        advice = "weaken the fairness" if instance.is_translation else advice
        return LivenessAnswer(name, open=f"{EMPTY_CLAIM}; {advice}", fair_run=False)
    return LivenessAnswer(name, fair_run=True, remark="" if found.asked else NEVER_ASKED)
