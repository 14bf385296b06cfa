"""Finds the lemmas that some invariants of a module lack to be proved by induction.

1. Random runs give samples (`samples`), and the translation gets types that have room for them.
2. Atoms come from those types (`structure`) and from the text of the actions (`quoting`).
3. Clauses are added until every step keeps them, the goals and the types. Where no short clause
   keeps a step within the types, they are widened, and the search begins anew.
4. The clauses are written in TLA+ (`source`). That text is what is proved, with no symmetry, and
   the evaluator reads it once more from a copy of the module into which it is pasted.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass, field, replace
from functools import cache
from pathlib import Path

from quorate.checkers.result import INTERRUPTED, CheckResult, PropertyVerdict, SolverQuery, Verdict
from quorate.language.base.diagnostics import SpecErrors
from quorate.language.base.kinds import PropertyKind
from quorate.language.instance import Instance
from quorate.language.tlaplus.compiled.instance import CompiledModule
from quorate.language.tlaplus.compiled.samples import ExtremeStates
from quorate.language.tlaplus.core.values import State
from quorate.language.tlaplus.instance import ModuleInstance
from quorate.language.translated import TranslatedInstance
from quorate.language.values.labels import Trap
from quorate.support.errors import UsageError
from quorate.support.limits import Deadline, Limit, kind_of
from quorate.support.plurals import counted
from quorate.support.watchdog import allowing_interrupts, deferring_interrupts

from ... import reach
from ...guessed_types import for_solvers, leaves_types, make_room, widen
from ...induction import ENGINE
from ...queries import SolverGaveUp, timed
from ...shapes import TooLargeForFormulas
from ...unrolling import TransitionUnrolling
from ..atoms import Tier
from ..clauses import CandidateClause, ClauseTemplate
from ..engine import SECONDS, InferenceResult, require_invariants, would_help
from ..filtering import InductiveClauseFilter, InductiveClauseSet
from ..source import InferredInvariants
from ..strengthening import Strengthening
from ..truth import TruthTable
from .grammar import ModuleGrammar
from .pasting import objection
from .samples import STEPS, BrokenGoal, RandomSampler
from .scope import ModuleScope
from .source import definitions, formulas_of

LEARNT = 1500
"""States that are learnt from."""
MOST_WIDENINGS = 3
PATIENCE = 2 * reach.PATIENCE
"""The seconds for collections of guessed size, where no time limit is given."""
_SHORT = (
    ClauseTemplate(),
    ClauseTemplate(3, 3, Tier.ONE_WITNESS),
    ClauseTemplate(4, 3, Tier.ONE_WITNESS),
)
_SHARED = ClauseTemplate(3, 3, Tier.SHARED_WITNESS), ClauseTemplate(4, 3, Tier.SHARED_WITNESS)
_LONG = ClauseTemplate(2, 6)  # for processes with a program counter
ATTEMPTS = (
    _SHORT[:1],
    _SHORT[:2],
    _SHORT,
    (*_SHORT, *_SHARED),
    (_SHORT[0], _LONG),
    (*_SHORT, ClauseTemplate(5, 4, Tier.ONE_WITNESS)),
    (*_SHORT, _LONG, ClauseTemplate(5, 5, Tier.ONE_WITNESS)),
)
"""The templates that are tried unasked."""

Prover = Callable[[Instance, TranslatedInstance, Sequence[str], float | None], CheckResult]
"""Proves some invariants of a module through its translation, within some seconds."""
Searcher = Callable[[Instance, bool, float | None], CheckResult]
"""Searches for a violation of the goals, which may be known to exist, within some seconds."""

_QUICK_ATTEMPTS = 3  # after which more runs are taken, since longer clauses fit by chance
_MORE_STEPS = 60_000
_OUTGROWN = 3  # times that runs leave the types, after which a module counts as unbounded


class _Widened(Exception):
    """The types have changed, and with them the atoms."""


@deferring_interrupts()
def infer_for_module(
    instance: Instance,
    *,
    goals: Sequence[str],
    prove: Prover,
    search: Searcher,
    template: ClauseTemplate | None = None,
    command: str = "quorate infer",
    time_limit: float | None = None,
    progress: Callable[[str], None] | None = None,
) -> InferenceResult:
    """See `infer`. Raises UsageError, also for a module that cannot be translated."""
    assert isinstance(instance, ModuleInstance)
    require_invariants(instance, goals)
    if temporal := [name for name in goals if name not in predicates(instance)]:
        raise UsageError(
            f"{temporal[0]} is a temporal formula, which cannot be part of an inductive invariant"
            "\n  help: define the predicate after its `[]`, and name that with --property"
        )
    if instance.specification.module.level is not None:
        raise UsageError(f'{instance.name} reads TLCGet("level"), of which no lemma can speak')
    attempts: Sequence[Sequence[ClauseTemplate]] = ATTEMPTS
    if template is not None:
        tiers = [replace(template, tier=tier) for tier in Tier]
        attempts = [tiers[: tier + 1] for tier in Tier]
    inference = _ModuleInference(
        instance, tuple(goals), prove, search, attempts, command, time_limit, progress
    )
    try:
        return inference.result()
    except SpecErrors as errors:
        error = errors.diagnostics[0]
        place = f"{Path(error.span.file).name}:{error.span.line}: " if error.span else ""
        raise UsageError(
            f"`quorate infer` needs a spec that can be compiled: {place}{error.message}"
            "\n  help: `quorate check` searches it all the same"
        ) from None


def predicates(instance: Instance) -> dict[str, str]:
    """The definition's name for each claim of an `INVARIANT`, unlike a `PROPERTY` with `[]`."""
    assert isinstance(instance, ModuleInstance)
    specification = instance.specification
    defined = {definition.name for definition in specification.module.invariants}
    claims = (claim for claim in specification.claims if claim.kind is PropertyKind.ALWAYS)
    return {claim.name: claim.source for claim in claims if claim.source in defined}


@dataclass
class _ModuleInference:
    instance: ModuleInstance
    goals: tuple[str, ...]
    prove: Prover
    search: Searcher
    attempts: Sequence[Sequence[ClauseTemplate]]
    command: str
    time_limit: float | None
    progress: Callable[[str], None] | None
    queries: list[SolverQuery] = field(default_factory=list)
    states: list[State] = field(default_factory=list)
    strengthening: Strengthening | None = None
    widenings: int = 0
    obstacle: str = ""
    """The reason why the search gets only `PATIENCE`."""

    def __post_init__(self) -> None:
        self._deadline = Deadline(self.time_limit or SECONDS)
        self._say = timed(self.progress, self._deadline)
        self._scope = ModuleScope(self.instance, self.goals)
        self._sampler = RandomSampler(self.instance, self.goals, self._deadline)

    def result(self) -> InferenceResult:
        try:
            return self._decided()
        except TooLargeForFormulas as error:
            return self._refusal(error.reason)
        except SolverGaveUp as why:
            return self._stopped(f"the solver gave up ({why})")
        except KeyboardInterrupt:
            return self._stopped(INTERRUPTED)
        except Limit.TIME.reached():
            if self.obstacle and not self._deadline.is_over:
                return self._refusal(f"{self.obstacle}, and {PATIENCE:g} seconds were not enough")
            return self._stopped(self._deadline.stop)

    def _decided(self) -> InferenceResult:
        self._say("taking random runs")
        try:
            return self._from_samples()
        except BrokenGoal:
            return self._without_lemmas(self._searched(is_broken=True))

    def _from_samples(self) -> InferenceResult:
        self.states = self._sampler.reachable()
        self._say("translating")
        with allowing_interrupts():
            compiled = for_solvers(self.instance, self.goals)
            make_room(
                compiled, ExtremeStates(it for it in self.states if not compiled.admits(it)).states
            )
        assert isinstance(compiled, CompiledModule)
        if not self.states:  # The proof says that there is no initial state.
            result = self.prove(self.instance, compiled, self.goals, self._deadline.check())
            return self._without_lemmas(result)
        if not self.time_limit and (reason := reach.out_of_reach(compiled)):
            return self._refusal(reason)
        if not self.time_limit and self._keeps_growing(compiled):
            found = self._searched(is_broken=False)
            if found.violations:
                return self._without_lemmas(found)
            return self._outgrown(compiled, "long runs outgrow every guess")
        deadline = self._deadline
        if not self.time_limit and reach.guessed_collections(compiled):
            self.obstacle = reach.obstacle(compiled)
            deadline = deadline.within_work(PATIENCE)
        while True:
            try:
                return self._answer(compiled, self._choice(compiled, deadline))
            except _Widened:
                self.widenings += 1

    def _keeps_growing(self, compiled: CompiledModule) -> bool:
        """True if runs leave the guessed types, also after these were widened for earlier ones."""
        if not compiled.proof_terms().open_ends():
            return False
        sampler = RandomSampler(self.instance, self.goals, self._deadline)
        for _ in range(_OUTGROWN):
            if (state := sampler.first_outside(compiled.admits)) is None:
                return False
            with allowing_interrupts():
                make_room(compiled, [state])
        return True

    def _choice(self, compiled: CompiledModule, deadline: Deadline) -> InductiveClauseSet:
        """The clauses for the types as they are. Raises _Widened."""

        def follow(state: State) -> list[State] | None:
            states = self._sampler.following(state)
            return states and list(filter(compiled.admits, states))

        def on_leaving_types(state: State) -> None:
            if self.widenings < MOST_WIDENINGS and widen(compiled, state):
                raise _Widened

        @cache
        def reserve_of(steps: int) -> TruthTable:
            states = list(filter(compiled.admits, self._sampler.reachable(steps)))
            return TruthTable(grammar, states, deadline)

        def reserve(attempt: int) -> TruthTable:
            return reserve_of(STEPS if attempt < _QUICK_ATTEMPTS else _MORE_STEPS)

        self._say("making candidates")
        self.strengthening = None
        samples = list(filter(compiled.admits, self.states))[:LEARNT]
        self._grammar = grammar = ModuleGrammar(compiled, self._scope, samples)
        formulas = TransitionUnrolling(compiled, deadline, self.queries)
        size = InductiveClauseFilter(
            grammar,
            formulas,
            compiled.ir.properties,
            valid=formulas.predicate(compiled.proof_terms().is_valid()).holds,
            leaves_types=leaves_types(formulas),
        )
        truth = TruthTable(grammar, samples, deadline)
        self.strengthening = Strengthening(
            [truth], [size], self._say, follow, on_leaving_types, reserve
        )
        return self.strengthening.first_enough(self.attempts, deadline)

    # --- Answers ---

    def _answer(self, compiled: CompiledModule, choice: InductiveClauseSet) -> InferenceResult:
        """The proof with the clauses as they are written, which shows the step that is left."""
        if choice.open and (found := self._searched(is_broken=False)).violations:
            return self._without_lemmas(found)
        if choice.open and choice.open.after is None and _only_grows(compiled, choice.open.before):
            return self._outgrown(compiled, "no lemma keeps the variables within the guessed types")
        self._say("proving")
        formulas = formulas_of(self._grammar, choice.clauses)
        instance = self.instance.with_invariants(
            {it: " ".join(own) for it, own in formulas.items()}
        )
        names = (*self.goals, *formulas)
        proved = for_solvers(instance, names, like=compiled)
        result = self.prove(instance, proved, names, self._deadline.check())
        if result.verdict is Verdict.INCONCLUSIVE:
            self._deadline.check()  # The proof only knows the time that was left to it.
        assert isinstance(proved, CompiledModule)
        if result.violations and formulas:  # A lemma may be false beyond the types.
            return self._answer(compiled, replace(choice, clauses=()))
        if result.violations:
            return self._without_lemmas(result)
        goals = ", ".join(self.goals)
        purpose = f"Invariants with which every step keeps {goals}."
        if result.verdict is Verdict.HOLDS:
            result = self._confirmed(result, proved, self._written(proved, formulas, purpose))
        if result.proof.counterexamples and choice.open and choice.open.after is not None:
            assert self.strengthening is not None
            variables = [one.name for one in self._scope.module.variables]
            result = replace(result, would_help=would_help(self.strengthening, variables))
            purpose = f"Kept as long as {goals} is, but not enough to prove it."
        elif result.verdict is not Verdict.HOLDS:
            purpose = f"Not proved: {result.reason}."
        return self._finished(result, instance, self._written(proved, formulas, purpose))

    def _written(
        self, compiled: CompiledModule, formulas: dict[str, list[str]], purpose: str
    ) -> InferredInvariants:
        constants = ", ".join(compiled.proof_terms().constants())
        lines = [purpose, f"For: {constants}" if constants else "", f"Found by: {self.command}"]
        comment = "\n".join(filter(None, lines))
        sources = predicates(self.instance)
        goals = [sources[name] for name in self.goals]
        return definitions(self._scope, compiled.translation.shapes, formulas, goals, comment)

    def _confirmed(
        self, result: CheckResult, compiled: CompiledModule, lemmas: InferredInvariants
    ) -> CheckResult:
        """A proof in terms of the printed text, unless the evaluator objects to that."""
        self._say("asking the evaluator")
        with allowing_interrupts():
            why = objection(self.instance, lemmas.text, lemmas.conjunction, self.states[:LEARNT])
        if why:
            return replace(
                result,
                verdict=Verdict.INCONCLUSIVE,
                reason=f"the evaluator does not confirm the printed text: {why}",
                properties=dict.fromkeys(result.properties, PropertyVerdict.INCONCLUSIVE),
            )
        covered = f"{lemmas.conjunction} is inductive"
        if compiled.ir.constraint is not None:
            covered += ", inside the constraint"
        if constants := compiled.proof_terms().constants():
            covered += f", for {', '.join(constants)}"
        return replace(result, covered=covered, assumptions=())  # The text has the types.

    def _searched(self, *, is_broken: bool) -> CheckResult:
        self._say("searching for a violation")
        specification = replace(self.instance.specification, view=None)  # It may hide the state.
        instance = self.instance.with_specification(specification)
        with allowing_interrupts():
            return self.search(instance, is_broken, self._deadline.check())

    def _refusal(self, reason: str, *first_advice: str) -> InferenceResult:
        refusal = reach.refusal(ENGINE, self.goals, reason)
        longer = () if self.time_limit else ("a --time-limit, to try all the same",)
        advice = *first_advice, *refusal.would_help, *longer
        return self._without_lemmas(replace(refusal, would_help=advice))

    def _outgrown(self, compiled: CompiledModule, why: str) -> InferenceResult:
        reason = ", and ".join(filter(None, [reach.obstacle(compiled), why]))
        return self._refusal(reason, "a CONSTRAINT that bounds what grows")

    def _stopped(self, reason: str) -> InferenceResult:
        """The clauses chosen when the search was ended, of which nothing is proved."""
        result = replace(
            CheckResult.unanswered(ENGINE, reason, self.goals),
            would_help=() if kind_of(reason) is Limit.INTERRUPT else ("a higher --time-limit",),
        )
        chosen: Sequence[CandidateClause] = self.strengthening.chosen if self.strengthening else ()
        if not chosen:
            return self._without_lemmas(result)
        compiled = self._grammar.instance
        assert isinstance(compiled, CompiledModule)
        formulas = formulas_of(self._grammar, chosen)
        lemmas = self._written(compiled, formulas, f"Not proved: {reason}.")
        return self._finished(result, self.instance, lemmas)

    def _without_lemmas(self, result: CheckResult) -> InferenceResult:
        return InferenceResult(
            InferredInvariants("", (), {}), self._whole(result), self.instance, ""
        )

    def _finished(
        self, result: CheckResult, instance: Instance, lemmas: InferredInvariants
    ) -> InferenceResult:
        tried = len(self.strengthening.tried) if self.strengthening else 0
        learnt = (
            f"{counted(min(LEARNT, len(self.states)), 'state')} of random runs:"
            f" {counted(tried, 'candidate')}, {len(lemmas.names)} chosen"
        )
        return InferenceResult(lemmas, self._whole(result), instance, learnt)

    def _whole(self, result: CheckResult) -> CheckResult:
        queries = (*self.queries, *result.proof.queries)
        proof = replace(result.proof, queries=queries)
        return replace(result, seconds=self._deadline.elapsed, proof=proof)


def _only_grows(compiled: CompiledModule, state: State) -> bool:
    """True if no step fails in a state of the IR in which the translation traps."""
    steps = compiled.machine.steps(compiled.decoded(state))
    return not any(isinstance(end, Trap) for _, end in steps)
