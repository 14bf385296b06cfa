"""Induction for a translation, which proves the guessed types together with the claims.

The invariants are inductive by themselves if they also imply those types. That is known only where
they state a finite type for each variable, and the step is proved for all values of these.

Such a type is a conjunct that puts the variable in, or makes it a subset of, a finite and constant
set. The proof ignores `SYMMETRY` and `VIEW`, and takes no step from outside a constraint. A
liveness property stays inconclusive.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from contextlib import suppress
from dataclasses import dataclass, replace

from quorate.checkers.result import (
    CheckResult,
    ProofDetails,
    ProofObligation,
    PropertyVerdict,
    SolverQuery,
    Verdict,
    Violation,
    conclusion,
)
from quorate.language.base.diagnostics import SpecErrors
from quorate.language.base.kinds import ASSERTIONS
from quorate.language.ir.capacity import OutOfCapacity
from quorate.language.ir.nodes import PropertyKind
from quorate.language.translated import TranslatedInstance
from quorate.support.errors import UsageError
from quorate.support.limits import INTERRUPTED, Deadline, Limit, search_deadline
from quorate.support.omissions import OmissionKind
from quorate.support.plurals import counted
from quorate.support.system import peak_memory

from .. import bmc, crosscheck, reach
from ..guessed_types import make_room
from ..queries import SolverGaveUp, without_flattening
from ..selection import PropertySelection, select
from ..shapes import TooLargeForFormulas
from .steps import DEADLOCK, Cause, StepFailure, TranslatedSteps

MOST_WIDENINGS = 8
_WIDENING_SECONDS = 5.0  # of a processor, after which no further widening begins
_SEARCHED_STATES = 1_000_000  # in which the explorer looks for what is not proved
_SEARCHED_LEVELS = 5  # in which a solver does, after a wide choice
_BY_ITSELF_SECONDS = 30.0  # of a processor
_TOO_LARGE = "nothing is proved: the stated types are too large"
_NO_VALUE = "nothing is proved: an invariant may have no value within the stated types"


@dataclass
class TranslatedProof:
    """A proof under way. Without a `time_limit`, it has so many `seconds`."""

    engine: str
    instance: TranslatedInstance
    properties: Sequence[str] | None
    named: Sequence[str]
    k: int
    deadlock: bool
    time_limit: float | None
    seconds: float
    progress: Callable[[str], None] | None

    def __post_init__(self) -> None:
        kinds = PropertyKind.ALWAYS, PropertyKind.STEP
        self._selection: PropertySelection = select(
            self.instance.ir, self.properties, self.named, kinds, self.engine
        )
        self._names = [claim.name for claim in self._selection.chosen]
        self._limit = search_deadline(self.time_limit or self.seconds)
        self._patience = self._limit.within_work(reach.PATIENCE)
        self._deadline = self._limit
        self._queries: list[SolverQuery] = []
        self._obligations: list[ProofObligation] = []
        self._failures: list[StepFailure] = []
        self._evidence: list[str] = []
        self._covered = "the proof is not complete"

    def result(self) -> CheckResult:
        """The verdict. Raises Unforeseen if a reachable state does not fit the types."""
        if not (self._names or self.deadlock or self.instance.machine.has_assertions()):
            name = self.instance.name
            raise UsageError(f"{name}: there is no invariant to prove among what is checked")
        if not self.time_limit and (reason := reach.out_of_reach(self.instance)):
            return self._refusal(reason)
        try:
            with without_flattening():
                return self._decided()
        except TooLargeForFormulas as error:
            return self._refusal(error.reason)
        except SolverGaveUp as why:
            return self._stopped(f"the solver gave up ({why})")
        except KeyboardInterrupt:
            return self._stopped(INTERRUPTED)
        except Limit.TIME.reached():
            return self._out_of_time()

    def _out_of_time(self) -> CheckResult:
        if self._failures:
            return self._unproved()
        if not self._limit.is_over:
            seconds = counted(reach.PATIENCE, "second")
            return self._refusal(f"{reach.obstacle(self.instance)}, and {seconds} were not enough")
        result = self._stopped(self._limit.stop)
        return replace(result, would_help=reach.after_time_limit(self.instance))

    def _decided(self) -> CheckResult:
        widening = self._limit if self.time_limit else self._limit.within_work(_WIDENING_SECONDS)
        for widenings in range(MOST_WIDENINGS + 1):
            if not self.time_limit and reach.is_hard(self.instance):
                self._deadline = self._patience
            steps = self._steps(self.instance, self._deadline)
            self._obligations = steps.obligations
            if found := self._failing_base(steps):
                return found
            earlier = self._failures
            self._failures = []
            try:
                self._failures.extend(steps.failures())
            except Limit.TIME.reached():
                self._failures = self._failures or earlier
                raise
            if not self._failures:
                return self._proved(steps)
            is_last = widenings == MOST_WIDENINGS or (widenings and widening.is_over)
            if is_last or not self._widen(self.instance, self._failures):
                break
        return self._unproved()

    def _steps(self, instance: TranslatedInstance, deadline: Deadline) -> TranslatedSteps:
        if self.progress is not None:
            self.progress(f"proving, {self._deadline.elapsed:.0f} s")
        claims = [claim for claim in instance.ir.properties if claim.name in self._names]
        return TranslatedSteps(instance, claims, deadline, self._queries, self.k)

    def _widen(self, instance: TranslatedInstance, failures: Sequence[StepFailure]) -> bool:
        if any(failure.cause is not Cause.OUTGROWN for failure in failures):
            return False
        return make_room(instance, [state for failure in failures for state in failure.states])

    def _failing_base(self, steps: TranslatedSteps) -> CheckResult | None:
        """The result of a search of the first k levels, unless all is well in them."""
        starts_well = steps.starts_well()
        if starts_well and self.k == 1:
            return None
        found = self._bounded_search(self.k, self._limit.check())
        is_searched = found.verdict is Verdict.HOLDS or found.depth == self.k
        if starts_well and is_searched and not found.violations:
            return None
        result = self._result(found.reason or "the start is not proved", found.violations)
        return replace(result, depth=found.depth, stopped_by=found.stopped_by)

    def _bounded_search(self, levels: int, seconds: float | None) -> CheckResult:
        found = bmc.search_levels(self.instance, self._names, levels, seconds)
        self._queries += found.proof.queries
        return found

    # A step that is proved

    def _proved(self, steps: TranslatedSteps) -> CheckResult:
        self._covered = self._coverage(steps)
        try:
            stuck = steps.deadlock() if self.deadlock else None
        except SolverGaveUp:
            return self._searched_for_deadlock(None)
        except Limit.TIME.reached():
            if self._limit.is_over:
                raise
            return self._searched_for_deadlock(None)
        if stuck is not None:
            return self._searched_for_deadlock(stuck)
        return crosscheck.cross_checked(self.instance, self._result(""), self._limit)

    def _searched_for_deadlock(self, stuck: StepFailure | None) -> CheckResult:
        """The result if all else is proved. Without a `stuck` state, the solver has given up."""
        found = self._search()
        if found is not None and found.violations:
            return self._violated(found)
        if found is not None and found.verdict is Verdict.HOLDS:
            states = counted(found.distinct_states or 0, "state")
            allow = "allow" if stuck else "may allow"
            self._evidence.append(
                f"the invariants {allow} a deadlock, but the explorer finds none in all {states}"
            )
            return self._result("").omitting(*OmissionKind.UNTAKEN_ACTION.each(found.never_taken()))
        result = self._result("it is not proved that there is no deadlock; all else holds")
        advice = "an invariant that rules out this state, or " if stuck else ""
        return replace(
            result,
            properties={**result.properties, **dict.fromkeys(self._names, PropertyVerdict.HOLDS)},
            would_help=(f"{advice}--no-deadlock",),
            claims=replace(result.claims, undecided=(DEADLOCK,)),
            proof=replace(result.proof, counterexamples=(stuck.unproved,) if stuck else ()),
        )

    def _coverage(self, steps: TranslatedSteps) -> str:
        """The sentence on what is proved. It notes the types that belong to it."""
        terms = self.instance.proof_terms()
        claims = self._selection.chosen
        invariants = [claim.name for claim in claims if not claim.kind.of_steps]
        inductive = "inductive" if self.k == 1 else f"{self.k}-inductive"
        several = len(invariants) > 1
        subject = f"{', '.join(invariants)} {'are' if several else 'is'} {inductive}"
        doubt = self._need_of_types(steps) if invariants else "there is no invariant"
        if not doubt:
            told = f"{subject} by {'themselves' if several else 'itself'}"
        else:
            told = f"{subject} together with the guessed types"
            types = terms.assumed_types()
            self._evidence += [f"guessed, and proved too: {formula}" for formula in types]
            if invariants:
                self._evidence.append(f"without the guessed types, {doubt}")
        if not invariants:
            told = f"the guessed types are {inductive}"
        if self.instance.ir.constraint is not None:
            told += ", inside the constraint"
        constants = ", ".join(terms.constants())
        return f"{told}, for {constants}" if constants else told

    def _need_of_types(self, steps: TranslatedSteps) -> str:
        """The reason why the invariants are not known to be inductive by themselves, or nothing."""
        terms = self.instance.proof_terms()
        if untyped := ", ".join(terms.untyped()):
            return f"nothing is proved: no invariant states a finite type of {untyped}"
        half = self._deadline.within(self._deadline.remaining / 2)
        deadline = half.within_work(_BY_ITSELF_SECONDS)
        with Limit.TIME.suppressed(), suppress(SpecErrors, TooLargeForFormulas, SolverGaveUp):
            if terms.assumed_types():
                wider = self.instance.widened()
                steps = self._steps(wider, deadline)
                failure = next(steps.failures(), None)
                if failure is not None and failure.cause is not Cause.OUTGROWN:
                    return failure.unproved.message
                if failure is not None or wider.proof_terms().assumed_types():
                    return _TOO_LARGE
            return "" if steps.have_values() else _NO_VALUE
        return _TOO_LARGE

    # A step that is not

    def _unproved(self) -> CheckResult:
        """The result of a proof that has failed, or of a search that finds a real violation."""
        found = self._search()
        if found is not None and found.violations:
            return self._violated(found)
        lemma = "an invariant that rules out the first state"
        if found is not None and found.verdict is Verdict.HOLDS:
            states = counted(found.distinct_states or 0, "state")
            lemma += f", since the explorer finds no violation in all {states}"
        broken = [failure for failure in self._failures if failure.cause is Cause.BROKEN]
        errors = [failure for failure in self._failures if failure.cause is Cause.FAILS]
        shown = {it.unproved.property: it.unproved for it in broken or errors[:1] or self._failures}
        advice: tuple[str, ...] = (lemma,)
        if broken:
            inductive = "inductive" if self.k == 1 else f"{self.k}-inductive"
            reason = f"not {inductive}: {', '.join(shown)}"
        elif errors:
            reason = "the invariants allow a step that fails"
        else:
            reason = "the invariants do not keep the variables within any types that were guessed"
            obstacle = reach.obstacle(self.instance)
            reason = f"a proof is out of reach: {obstacle}, and {reason}" if obstacle else reason
            advice = ("an invariant or a CONSTRAINT that bounds what grows", *reach.INSTEAD)
        result = self._result(reason)
        proof = replace(result.proof, counterexamples=tuple(shown.values()))
        return replace(result, would_help=advice, proof=proof)

    def _search(self) -> CheckResult | None:
        """A short search for a violation, if one can run on these types."""
        seconds = min(crosscheck.SECONDS, max(self._limit.remaining, 0.1))
        with suppress(SpecErrors, OutOfCapacity):
            if not self.instance.has_wide_choice:
                return crosscheck.explore_within(
                    self.instance, self._names, seconds, _SEARCHED_STATES, deadlock=self.deadlock
                )
            found = self._bounded_search(_SEARCHED_LEVELS, seconds).ended()
            return found if found.violations else None
        return None

    def _violated(self, found: CheckResult) -> CheckResult:
        self._evidence = []
        self._obligations = []
        return replace(self._result("", found.violations), depth=found.depth)

    # Results

    def _refusal(self, reason: str) -> CheckResult:
        refusal = reach.refusal(self.engine, self._result(reason).properties, reason)
        longer = () if self.time_limit else ("a --time-limit, to try all the same",)
        return replace(
            refusal,
            seconds=self._deadline.elapsed,
            would_help=(*refusal.would_help, *longer),
            proof=replace(refusal.proof, queries=tuple(self._queries)),
        )

    def _stopped(self, cause: str) -> CheckResult:
        return replace(self._result(cause), stopped_by=cause)

    def _result(self, reason: str, violations: Sequence[Violation] = ()) -> CheckResult:
        verdict, reason = conclusion(violations, reason)
        usual = PropertyVerdict.HOLDS if verdict is Verdict.HOLDS else PropertyVerdict.INCONCLUSIVE
        verdicts = dict.fromkeys([*self._names, DEADLOCK] if self.deadlock else self._names, usual)
        broken = (found.property for found in violations if found.kind != "bounds")
        verdicts |= dict.fromkeys(broken, PropertyVerdict.VIOLATED)
        if self.instance.machine.has_assertions():
            verdicts.setdefault(ASSERTIONS, usual)
        outdated = OmissionKind.DEADLOCK if self.deadlock else None
        return CheckResult(
            engine=self.engine,
            verdict=verdict,
            reason=reason,
            depth=self.k,
            seconds=self._deadline.elapsed,
            peak_memory_bytes=peak_memory(),
            properties=verdicts,
            violations=tuple(violations),
            omissions=tuple(it for it in self._selection.omissions() if it.kind is not outdated),
            covered=self._covered,
            assumptions=tuple(self._evidence),
            proof=ProofDetails(queries=tuple(self._queries), obligations=tuple(self._obligations)),
        )
