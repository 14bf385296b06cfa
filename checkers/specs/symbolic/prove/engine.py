"""Proofs by induction for instances of any size, from the spec that the explorer runs.

1. The spec's IR without its sizes (`lifting`), as first-order logic (`theory`).
2. The verification conditions are built: that each conjunct holds at the start, and that each
   action keeps it where all hold. What keeps one out of the decidable fragment is said first.
3. The instance at hand is explored: it has to be a model of the axioms in which the conjuncts hold,
   every action is taken and the witnesses are reached. A proof about nothing would show here.
4. Conjuncts that follow from the others need no more; the conditions of the others are put to Z3.
5. Where something can go against one, it is looked for in small instances.
6. Where nothing can, claims of `progress` are proved from the conjuncts.
7. Instances of other sizes are explored before anything is called proved (`opinion`).
8. A proof is about the steps that return. Those that may raise are named.
"""

from __future__ import annotations

import contextlib
import itertools
from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import dataclass, replace

from quorate.checkers.errors import InternalDisagreement
from quorate.checkers.result import (
    CheckResult,
    ClaimDetails,
    OtherSizeCheck,
    ProofDetails,
    ProofObligation,
    PropertyVerdict,
    Verdict,
    Violation,
    conclusion,
    remark_lines,
)
from quorate.language.base.diagnostics import SpecErrors
from quorate.language.evaluation.traps import HIDDEN, has_assertions
from quorate.language.instance import Instance
from quorate.language.ir.bounds import bounds
from quorate.language.ir.capacity import is_wide
from quorate.language.ir.nodes import Apply, Const, Op, Property, PropertyKind, SpecIR
from quorate.language.ir.types import BOOL
from quorate.language.ir.walk import find, types_of
from quorate.support.errors import UsageError
from quorate.support.limits import INTERRUPTED, Deadline, Limit, kind_of, search_deadline
from quorate.support.omissions import Omission, OmissionKind
from quorate.support.system import peak_memory
from quorate.support.watchdog import deferring_interrupts

from ... import assertions
from ...second_opinion.entry_points import entry_point
from ...string_coverage import untried_strings
from ..conjuncts import PropertyConjunct, conjuncts, place_of
from ..queries import SolverAnswer, timed
from .asserted import has_all_keys, passes, returns
from .crosscheck import CrossCheckCrashed, second_opinion, shown
from .evidence import VacuityCheck, evidence
from .examples import SmallCounterexampleFinder
from .generalizing import Build, generalize_sizes
from .obligations import ProofGoal, ProofGoals
from .progress import LivenessProver, provable
from .queries import PATIENT, QUICK, ProofQuery, ProofQueryRunner
from .structures import counterexample
from .theory import LogicTransitionSystem
from .values import NotFirstOrder

ENGINE = "prove"
_LARGER = (1, 2)
"""Amounts by which all sizes are raised to find an instance that takes every action."""
_NAMED = 3
"""Questions that are named where many are meant."""
_FAILS = {"failed": "does not keep", "unknown": "may not keep"}


@entry_point
@deferring_interrupts()
def prove(
    instance: Instance,
    build: Build,
    *,
    properties: Sequence[str],
    time_limit: float | None = None,
    progress: Callable[[str], None] | None = None,
    announce: Callable[[str], None] | None = None,
) -> CheckResult:
    """Prove that invariants hold in instances of any size.

    `properties` are conjuncts: those not implied by others must be inductive together. `build`
    makes the instance with other parameter values. `progress` receives the current activity;
    `announce` learns before any proof if all queries are decidable. Claims of progress among
    `properties` are proved by their rankings, from the conjuncts.

    The verdict is HOLDS where all is proved, VIOLATED where an instance breaks a conjunct, ERROR
    where a run of one raises, else INCONCLUSIVE: the reason names conjunct and action.

    Raises UsageError for properties that are no invariants, SizeDependentSpec for a spec that
    depends on its sizes, and where an invariant or an action cannot be said in first-order logic;
    InternalDisagreement where the explorer breaks in some size what is proved for all.
    """
    ranked = provable(instance.ir, properties)
    others = [name for name in properties if name not in ranked]
    items = _invariants(instance, others) if others or not ranked else ()
    _refuse_checks(instance, instance.ir, items)
    deadline = search_deadline(time_limit)
    found = generalize_sizes(instance, build, [*(item.name for item in items), *ranked])
    provable(found.ir, ranked)
    _refuse_checks(instance, found.ir, found.ir.properties)  # those that these sizes fold away
    by_name = {item.name: item for item in found.ir.properties}
    parts = tuple(part for item in items for part in conjuncts(_asserting(by_name[item.name])))
    try:
        claims = ProofGoals(LogicTransitionSystem(found), parts)
        proof = _ProofForAllSizes(instance, build, items, claims, deadline, progress, announce)
        return proof.run()
    except NotFirstOrder as outside:
        where = place_of(outside.span)
        raise UsageError(
            f"{instance.name} cannot be proved for any number: first-order logic cannot express"
            f" {outside}" + (f" ({where})" if where else "") + "; --engine induction may prove it"
            " for the given sizes"
            + "".join(f"; {name} is a fixed number: {why}" for name, why in found.reasons.items())
        ) from None


def _asserting(item: Property) -> Property:
    """An invariant that also says that its assertions hold."""
    if not has_assertions(item):
        return item
    return replace(item, predicate=Apply(BOOL, Op.AND, (passes(item.predicate), item.predicate)))


def _refuse_checks(instance: Instance, ir: SpecIR, items: tuple[Property, ...]) -> None:
    """Raise UsageError for `while`, recursion, and assertions in the constraint."""
    limits = (one for one in find((ir.actions, ir.start, items), Apply) if one.name == "limit")
    claims = (one for one in find(ir.constraint, Apply) if one.name == "assert")
    for one in (*limits, *claims):
        if one.op is Op.CHECK and not one.label.endswith(HIDDEN):
            what = "`while` or recursion"
            if one.name != "limit":
                what = f"`{one.label}` in a constraint"
            raise UsageError(
                f"{instance.name} cannot be proved for any number: --engine {ENGINE} does not "
                f"take {what} ({place_of(one.span)}); --engine induction does, for the given sizes"
            )


def _invariants(instance: Instance, names: Sequence[str]) -> tuple[Property, ...]:
    if not names and not assertions.asserts(instance.ir):
        raise UsageError(f"{instance.name}: there is no invariant to prove")
    by_name = {item.name: item for item in instance.ir.properties}
    for name in names:
        if name not in by_name or by_name[name].kind is not PropertyKind.ALWAYS:
            known = [p.name for p in instance.ir.properties if p.kind is PropertyKind.ALWAYS]
            raise UsageError(
                f"--engine {ENGINE} proves invariants, and {name} is not one"
                f" (invariants: {', '.join(known) or 'none'})"
            )
    return tuple(by_name[name] for name in names)


@dataclass
class _ProofForAllSizes:
    """A proof under way."""

    instance: Instance
    build: Build
    items: tuple[Property, ...]
    claims: ProofGoals
    deadline: Deadline
    progress: Callable[[str], None] | None
    announce: Callable[[str], None] | None

    def __post_init__(self) -> None:
        instance = self.instance
        claims = self.claims
        self._say = timed(self.progress, self.deadline)
        self.found = claims.theory.lifted
        self.asked = ProofQueryRunner(self.deadline)
        self.conditions: list[list[ProofQuery]] = []  # of each conjunct, and last of the assertions
        self.left = set(range(len(claims.items)))  # the places of those that follow from no others
        self.answers: dict[ProofQuery, SolverAnswer] = {}
        self.fragment: list[str] = []
        self.evidence = VacuityCheck()
        self.sizes = {name: instance.parameters[name] for name in self._any_value}
        self.examples = SmallCounterexampleFinder(
            self.build, self.sizes, claims.items, ENGINE, self.deadline, self.asked.queries
        )
        self.examples.counted = claims.theory.meanings.most_counted
        self.ranked = LivenessProver(instance, claims, self._ask)
        self.others: tuple[OtherSizeCheck, ...] | None = None  # before they were explored
        self.raised: tuple[Violation, ...] = ()  # in other sizes
        self.may_raise: list[str] = []
        self.partial: list[str] = []  # invariants that may raise
        self.states: dict[str, Violation] = {}  # by property, where no instance shows the failure

    def run(self) -> CheckResult:
        """From the conditions to the answer."""
        reason = ""
        try:
            self._prepare()
            self._say("exploring the instance at hand")
            self.evidence = evidence(self.instance, self.items, self.deadline.check())
            self._prove()
            if not (self._open() or self.evidence.violations):
                self.ranked.prove(self.deadline)
            self._show_states()
            self._doubt()
            self._enlarge()
        except CrossCheckCrashed as raised:
            self.raised = raised.violations
        except Limit.TIME.reached():
            reason = self.deadline.stop
        except KeyboardInterrupt:
            reason = INTERRUPTED
        return self._result(reason)

    def _prepare(self) -> None:
        """Build the conditions, and say whether Z3 can decide them all."""
        self.partial = list(self._assume_values())
        items = self.claims.items
        for item in items:
            self._say(f"proof obligations of {item.item.name}")
            self.deadline.check()
            initial = ProofQuery(self.claims.initial(item), "the initial states")
            kept = [ProofQuery(one, one.action) for one in self.claims.kept(item, items)]
            self.conditions.append([initial, *kept])
        asserted = self.claims.asserted()
        self.conditions.append([ProofQuery(one, one.action or "the start") for one in asserted])
        self.fragment = self._fragment()
        if self.announce is not None:
            for line in self.fragment:
                self.announce(line)

    def _fragment(self) -> list[str]:
        """Report if the conditions are in the decidable fragment, with a reason for any outside."""
        asked = [q for questions in self.conditions for q in questions if q.form is not None]
        outside: dict[frozenset[tuple[str, str]], list[ProofQuery]] = {}
        for question in asked:
            if question.circle:
                sorts = frozenset((step.source, step.target) for step in question.circle)
                outside.setdefault(sorts, []).append(question)
        if not outside and any(map(is_wide, types_of(self.found.ir.variables))):
            return ["ints without bounds are outside the decidable fragment: Z3 may not answer"]
        if not outside:
            about = " about invariants" if self.ranked.verdicts() else ""
            return [f"every question{about} is in the decidable fragment (EPR, stratified)"]
        return [
            f"{len(questions)} of {len(asked)} questions are outside the decidable fragment (EPR,"
            f" stratified): {'; '.join(step.words for step in questions[0].circle)}"
            f" ({_shortened([question.name for question in questions])})"
            for questions in outside.values()
        ]

    # --- Asking ---

    def _prove(self) -> None:
        """Ask about every conjunct that does not follow from the others; raises LimitReached."""
        for place in range(len(self.claims.items)):
            self._follows(place, QUICK)
        for place in (*sorted(self.left), -1):
            for question in self.conditions[place]:
                self._ask(question, QUICK)
        doubtful = [] if self.evidence.violations else self._open()
        for question in itertools.takewhile(self.asked.holds_with_functions, doubtful):
            self.answers[question] = SolverAnswer.UNSAT
        # One failure is enough: do not wait for the answers to all other queries.
        self._exemplify()
        for number in PATIENT:
            open_ = self._open()
            if self.evidence.violations or SolverAnswer.SAT in map(self.answers.get, open_):
                return
            for question in open_:
                if question in self.conditions[-1]:
                    self._ask(question, [number])
                    continue
                place = self.claims.items.index(question.claim.item)
                if question in self.conditions[place] and not self._follows(place, [number]):
                    self._ask(question, [number])

    def _follows(self, place: int, rounds: Iterable[int]) -> bool:
        """Check if the remaining conjuncts imply this one, which then needs no induction."""
        item = self.claims.items[place]
        others = [one for at, one in enumerate(self.claims.items) if at in self.left - {place}]
        question = ProofQuery(self.claims.following(item, others), f"{item.item.name} follows")
        if self._ask(question, rounds) is not SolverAnswer.UNSAT:
            return False
        self.left.remove(place)
        self.conditions[place] = [question]
        return True

    def _ask(self, question: ProofQuery, rounds: Iterable[int]) -> SolverAnswer:
        self._say(question.purpose)
        self.answers[question] = self.asked.ask(question, rounds)
        return self.answers[question]

    def _open(self) -> list[ProofQuery]:
        """Conditions of which it is not known that nothing goes against them."""
        asked = [one for questions in self.conditions for one in questions if one in self.answers]
        return [one for one in asked if self.answers[one] is not SolverAnswer.UNSAT]

    def _exemplify(self) -> None:
        """Look for what goes wrong, where that is not known from the instance at hand."""
        claims = {question.claim: question for question in self._open()}
        if claims and not self.evidence.violations:
            self._say("looking for a small counterexample")
            self.examples.find(list(claims))
        for claim in (*self.examples.shown, *filter(self._refuted, claims)):
            self.answers[claims[claim]] = SolverAnswer.SAT

    def _refuted(self, claim: ProofGoal) -> bool:
        """True if a run of the instance at hand refutes a condition, whatever Z3 had time for.

        All conjuncts hold before the last step of a shortest run that breaks one. A run does not
        say which part of a property it breaks.
        """
        name = claim.item.item.name
        traces = [(one, one.trace) for one in self.evidence.violations if one.trace is not None]
        return sum(one.item.name == name for one in self.claims.items) == 1 and any(
            (one.kind, one.property) == ("always", name)
            and len(trace) == min(len(other) for _, other in traces)
            and [label.action for label in trace.labels[-1:]] == [claim.action]
            for one, trace in traces
        )

    def _show_states(self) -> None:
        """Find a state for each failed property that has no counterexample in an instance."""
        if self.evidence.violations:
            return
        failed = {
            one.claim: f"{one.claim.action or 'the start'} does not keep {one.claim.item.text}"
            for one in self._open()
            if self.answers[one] is SolverAnswer.SAT
        }
        shown = {one.property for some in self._findings() for one in some}
        for claim, what in (failed | self.ranked.failed()).items():
            name = claim.item.item.name
            if name not in shown | self.states.keys():
                self._say("looking for a state")
                found = counterexample(self.claims, claim, what, self.deadline, self.asked.queries)
                self.states |= {name: found} if found else {}
        for one in self._open():  # Without a state, the encoding may be to blame.
            if one.claim.item.item.name not in shown | self.states.keys():
                self.answers[one] = SolverAnswer.UNKNOWN

    def _assume_values(self) -> Iterator[str]:
        """Let the steps know that dicts have all keys and invariants a value, where that is so.

        Yields the invariants of which it is not proved that they raise nothing.
        """
        ir = self.found.ir
        for variable in ir.variables:
            if (condition := has_all_keys(variable)) is not None:
                self._assume(Property(variable.name, PropertyKind.ALWAYS, condition))
        for item in ir.properties:
            condition = returns(item.predicate, sufficient=True)
            may_raise = item.kind is PropertyKind.ALWAYS and condition != Const(BOOL, True)
            if may_raise and not self._assume(replace(item, predicate=condition)):
                yield item.name

    def _assume(self, item: Property) -> bool:
        """Make a condition a premise if it is inductive. False if it is not known to hold."""
        claims = self.claims
        own = PropertyConjunct(item, item.predicate, None)
        try:
            more = ProofGoals(claims.theory, (*claims.items, own))
        except NotFirstOrder:
            return False
        more.before = claims.before
        if not self._holds([more.initial(own)]):
            return False
        if self._holds([more.following(own, claims.items)]):
            return True
        if is_kept := self._holds(more.kept(own, more.items)):
            claims.assume(item.predicate)
        return is_kept

    def _raising(self) -> list[str]:
        """The actions and invariants of which it is not proved that they raise nothing."""
        steps = (one for one in self.claims.returning() if not self._holds([one]))
        return [*(one.action or "the start" for one in steps), *self.partial]

    def _holds(self, claims: Iterable[ProofGoal]) -> bool:
        """True if Z3 quickly proves some claims on which the verdict does not depend."""
        questions = (ProofQuery(one, f"{one.action or 'a state'} raises nothing") for one in claims)
        try:
            return all(self.asked.ask(one, QUICK) is SolverAnswer.UNSAT for one in questions)
        except Limit.TIME.reached():
            return False

    def _doubt(self) -> None:
        """Have the explorer look at other sizes, if all is proved; raises InternalDisagreement."""
        if self._open():
            return
        self._require_unbroken(self.evidence, "the instance at hand")
        if self.ranked.violations or self.evidence.violations:
            return
        if self.sizes:
            self._say("exploring other sizes")
            names = [item.name for item in self.items] + self.ranked.proved
            self.others = second_opinion(self.examples.build, self.sizes, names, self.deadline)
        if self.sizes or not self.evidence.complete:
            self.may_raise = self._raising()

    def _enlarge(self) -> None:
        """Look for the actions that the instance at hand never takes in larger instances."""
        proved = self.others is not None
        for more in _LARGER if proved and self.evidence.complete else ():
            if not self.evidence.empty:
                return
            self._say("exploring a larger instance")
            with contextlib.suppress(UsageError, SpecErrors):  # The spec does not allow the sizes.
                larger = self.build({name: size + more for name, size in self.sizes.items()})
                found = evidence(larger, self.items, self.deadline.check())
                self._require_unbroken(found, "a larger instance")
                if not (found.empty or found.violations):
                    self.evidence = found
                elif not found.complete:
                    return

    def _require_unbroken(self, found: VacuityCheck, where: str) -> None:
        """Raise InternalDisagreement if a search has broken what is proved."""
        for one in found.violations:
            if one.kind != "bounds":
                raise InternalDisagreement(
                    f"{one.property} of {self.instance.name} is proved for any number, and the"
                    f" explorer breaks it in {where}: do not trust the proof"
                )

    # --- The answer ---

    def _result(self, reason: str) -> CheckResult:
        violations, unproved = self._findings()
        obligations = tuple(self._obligations())
        proved = not reason and all(one.answer == "proved" for one in obligations)
        stop = "" if violations else reason
        if violations or reason:
            verdict, reason = conclusion(violations, reason)
        elif proved and not (self.evidence.empty or self.ranked.reasons):
            verdict = Verdict.HOLDS
        else:
            verdict = Verdict.INCONCLUSIVE
            reason = self._why_not(obligations)
        # A conjunct stands or falls with all that its proof uses.
        each = PropertyVerdict.HOLDS if proved else PropertyVerdict.INCONCLUSIVE
        broken = {violation.property for violation in violations}
        return CheckResult(
            engine=ENGINE,
            verdict=verdict,
            reason=reason,
            stopped_by=stop,
            depth=self.evidence.depth,
            seconds=self.deadline.elapsed,
            peak_memory_bytes=peak_memory(),
            properties={
                item.name: PropertyVerdict.VIOLATED if item.name in broken else each
                for item in self.items
            }
            | self.ranked.verdicts()
            | assertions.answers(self.instance.ir, violations, complete=proved),
            violations=violations,
            omissions=tuple(self._omissions()),
            covered=self._covered(),
            assumptions=tuple(self._assumptions()),
            would_help=tuple(self._would_help(stop)) if verdict is Verdict.INCONCLUSIVE else (),
            claims=ClaimDetails(
                remarks=self.ranked.remarks(),
                witnesses=self.evidence.witnesses,
                fair_runs=self.ranked.fair_runs,
            ),
            proof=ProofDetails(
                queries=tuple(self.asked.queries),
                obligations=(*obligations, *self.ranked.obligations),
                counterexamples=unproved,
                any_value=self._any_value,
                other_sizes=self.others or (),
            ),
        )

    def _would_help(self, stop: str) -> Iterator[str]:
        """Name the changes that may finish the proof. Commands add the search for invariants."""
        if stop:
            yield from ["a higher --time-limit"] * (kind_of(stop) is not Limit.INTERRUPT)
            return
        yield from self.ranked.would_help
        unshown = [
            q.claim for q in self._open() if q.claim.item.item.name not in self.examples.found
        ]
        actions = {claim.action for claim in unshown}
        moves = (move for move in self.claims.moves if move.name in actions)
        left_out = dict.fromkeys((one.what, one.span) for move in moves for one in move.left_out)
        for what, span in left_out:
            yield f"a rewrite of {place_of(span)}, where the logic cannot express {what}"
        if not left_out and any(claim.item.item.name in self.states for claim in unshown):
            yield "an invariant that rules out the state shown"
        if unshown:
            yield "--engine induction, which is exact, for the given sizes only"
        if self.evidence.empty and self.evidence.complete and self.evidence.depth:
            yield "values of --set with which every action is taken"

    def _omissions(self) -> Iterator[Omission]:
        yield OmissionKind.DEADLOCK.of()
        yield from OmissionKind.BOUND.each(bounds(self.instance.ir))
        yield from untried_strings(self.instance)
        yield from self.ranked.omissions()
        yield OmissionKind.OUT_OF_SCOPE.of("that values stay in their bounds in other sizes")
        if self.may_raise:
            yield OmissionKind.UNPROVED_SAFETY.of(f"steps may raise in {', '.join(self.may_raise)}")

    def _covered(self) -> str:
        sizes = ", ".join(self._any_value)
        covered = f"proved for any number of {sizes}" if sizes else "proved"
        if not self.may_raise:
            return covered
        where = "in other sizes" if sizes else "beyond the explored states"
        return f"{covered}; steps may raise {where} (in {_shortened(self.may_raise)})"

    @property
    def _any_value(self) -> tuple[str, ...]:
        return (*self.found.nodes, *self.found.ordered)

    def _findings(self) -> tuple[tuple[Violation, ...], tuple[Violation, ...]]:
        """Runs that break something, and steps that only show why a proof fails."""
        found = self.examples.found.values()
        runs = tuple(one for one in found if one.kind != "inductive")
        steps = tuple(one for one in found if one not in runs)
        violations = (*self.evidence.violations, *runs, *self.ranked.violations, *self.raised)
        return violations, (*steps, *self.states.values())

    def _obligations(self) -> Iterator[ProofObligation]:
        for question in itertools.chain(*self.conditions):
            if question in self.answers:
                claim = question.claim
                answer = self.answers[question].of_a_proof
                one = claim.item
                yield ProofObligation(one.item.name, one.text, one.place, claim.action, answer)

    def _why_not(self, obligations: Sequence[ProofObligation]) -> str:
        """The claims that failed, and what the instance does not show."""
        failed = [
            f"{o.action or 'the start'} {_FAILS[o.answer]} {o.property}"
            for o in obligations
            if o.answer != "proved"
        ]
        return "; ".join([*dict.fromkeys(failed), *self.evidence.empty, *self.ranked.reasons])

    def _assumptions(self) -> Iterator[str]:
        """Describe the proof's assumptions and method."""
        for axiom in self.claims.theory.logic.axioms():
            yield f"axiom: {axiom.sentence}"
        for name, value in self.found.fixed.items():
            reason = self.found.reasons.get(name)
            if value or reason:
                yield f"{name} is {value}" + (f": {reason}" if reason else "")
        for move in (self.claims.start, *self.claims.moves):
            for left in move.left_out:
                yield (
                    f"{move.name}: {left.what} is not in the logic: {left.instead}, so that more"
                    f" can happen ({place_of(left.span)})"
                )
        yield from self.fragment
        yield from remark_lines(self.ranked.remarks())
        yield from self.evidence.lines
        if self.others is not None:
            yield from shown(self.others)
        yield from self.examples.lines()


def _shortened(names: list[str]) -> str:
    """The first of many names."""
    more = len(names) - _NAMED
    return ", ".join(names[:_NAMED]) + (f" and {more} more" if more > 0 else "")
