"""Finds the invariants that a property lacks to be proved by induction.

1. Small instances are explored, for samples of the states that every invariant must allow.
2. Clauses are added until the property is inductive with them (`strengthening`).
3. They are written down in Python (`source`), and that is what is proved: for any size where the
   spec allows it, else for the instance. A clause that holds in small sizes only is banned there,
   and the search goes on.

If no clauses suffice, those with "there exists" are tried, and longer ones unless the caller has
fixed their size. `modules/` does the same for a TLA+ module.
"""

from __future__ import annotations

import tempfile
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import Any

from quorate.checkers.result import INTERRUPTED, CheckResult, SolverQuery, Verdict
from quorate.language.instance import Instance
from quorate.language.ir.nodes import PropertyKind
from quorate.support.errors import UsageError
from quorate.support.limits import Deadline, Limit, Stop, kind_of
from quorate.support.omissions import OmissionKind
from quorate.support.plurals import counted
from quorate.support.watchdog import allowing_interrupts, deferring_interrupts

from ...explorer import explore_compiled
from ...explorer.queries.visited import visited_states
from ...second_opinion.aliasing import proof_and_store
from ...second_opinion.entry_points import engine_alone
from .. import induction
from ..prove.engine import prove
from ..prove.generalizing import SizeDependentSpec, SizeGenericSpec, generalize_sizes
from ..queries import SolverGaveUp, timed
from ..unrolling import TransitionUnrolling
from .atoms import AtomGrammar, Tier
from .clauses import MOST_IN_CLAUSE, CandidateClause, ClauseTemplate
from .filtering import InductiveClauseFilter, InductiveClauseSet
from .patterns import InvariantGrammar
from .source import InferredInvariants, module
from .strengthening import Strengthening
from .truth import TruthTable

Lemmas = Mapping[str, Callable[..., Any]]
Build = Callable[[Mapping[str, Any], Lemmas], Instance]
"""The instance with other values of some parameters, and with more properties."""

MOST_STATES = 100_000
"""States of an instance that are visited."""
LEARNT = 1_000
"""States of an instance that are learnt from, spread over all that were visited."""
SECONDS = 300.0
"""The time limit where none is given."""
TRIES = 8
"""The number of retries after dropping candidates that hold only in small sizes."""
UNDECIDABLE_SECONDS = 60.0
"""The time for a proof for any size with lemmas that may lie outside the decidable fragment."""
LARGER = 2
"""The number of larger templates that are tried unasked."""


@dataclass(frozen=True)
class InferenceResult:
    """The answer: `found` defines the invariants, and `result` is of the proof with them.

    Where there is no proof, these are the closest that was found, and the result has a step that is
    left (`unproved`). `instance` has the invariants among its properties. `learnt` says how many
    states and candidates it took.
    """

    found: InferredInvariants
    result: CheckResult
    instance: Instance
    learnt: str


@dataclass
class _InvariantSearch:
    """An inference under way."""

    instance: Instance
    build: Build
    goals: tuple[str, ...]
    template: ClauseTemplate
    command: str
    deadline: Deadline
    progress: Callable[[str], None] | None
    seen: list[TruthTable] = field(default_factory=list)
    search: Strengthening | None = None
    queries: list[SolverQuery] = field(default_factory=list)
    states: int = 0
    samples: int = 0

    def __post_init__(self) -> None:
        self._say = timed(self.progress, self.deadline)

    def run(self, larger: int) -> InferenceResult:
        """Look for clauses until they make a proof for any size, or nothing more can be done."""
        self.lifted = self._lifted()
        self._explore()
        filters = [self._filter(truth.grammar) for truth in self.seen]
        self.search = search = Strengthening(self.seen, filters, self._say)
        attempts = self._attempts(larger)
        self._say("making candidates")
        choice = search.first_enough(attempts, self.deadline)
        (enough,) = (templates for templates in attempts if templates[-1] == search.exhausted)
        small: set[CandidateClause] = set()  # what is kept in small sizes only
        for _ in range(TRIES):
            other = search.attempt(enough, self.deadline, small) if small else choice
            if small and other.open and self.lifted is not None:
                break  # The last choice is enough for the instance at hand.
            choice = other
            answer = self._answer(choice)
            failed = {o.property for o in answer.result.proof.obligations if o.answer != "proved"}
            named = zip(choice.clauses, answer.found.names, strict=True)
            wrong = {clause for clause, name in named if name in failed}
            if choice.open or not wrong or answer.result.interrupted:
                break
            self.deadline.check()
            small |= wrong
        result = answer.result
        broken = {one.property for one in result.violations}
        only_lemmas = result.verdict is Verdict.VIOLATED and broken <= set(answer.found.names)
        if not only_lemmas and (result.verdict is not Verdict.INCONCLUSIVE or result.stopped_by):
            return answer
        if choice.open:
            advice = would_help(search, [one.name for one in self.instance.ir.variables])
            return replace(answer, result=replace(result, would_help=advice))
        if self.lifted is not None:  # The clauses do prove the instance at hand.
            self.lifted = None
            answer = self._answer(choice)
            left = OmissionKind.OUT_OF_SCOPE.of("other sizes, whose proof fails", result.reason)
            return replace(answer, result=answer.result.omitting(left))
        return answer

    def _attempts(self, larger: int) -> list[list[ClauseTemplate]]:
        """The template and `larger` next ones, in all tiers.

        Plain clauses of any length come first, since they may give a proof for any size.
        """
        sizes = [self.template]
        for _ in range(larger):
            sizes.append(sizes[-1].larger(quantified=bool(self.grammar.ranges)))
        richer = [
            sizes[0],
            *(replace(size, tier=tier) for size in sizes for tier in list(Tier)[1:]),
        ]
        plain = [sizes[: count + 1] for count in range(len(sizes))]
        return [*plain, *(richer[: count + 1] for count in range(1, len(richer)))]

    def so_far(self, reason: str, first: CheckResult) -> InferenceResult:
        """The clauses chosen when the search was ended, of which nothing is proved."""
        best = self.search.chosen if self.search else []
        grammar = self.grammar if self.seen else InvariantGrammar(self.instance)
        found = module(grammar, best, f"Not proved: {reason}.\n\nFound by: {self.command}")
        longer = () if kind_of(reason) is Limit.INTERRUPT else ("a higher --time-limit",)
        result = replace(first.stopped(reason), seconds=self.deadline.elapsed, would_help=longer)
        with loaded(found) as lemmas:
            return InferenceResult(found, result, self.build({}, lemmas), self._learnt(len(best)))

    def _learnt(self, chosen: int) -> str:
        tried = len(self.search.tried) if self.search else 0
        return (
            f"{self.samples:,} of {counted(self.states, 'state')},"
            f" of {counted(len(self.seen), 'size')}: {counted(tried, 'candidate')}, {chosen} chosen"
        )

    def _lifted(self) -> SizeGenericSpec | None:
        """The spec without its sizes; None where it has a meaning in one size only."""
        try:
            return generalize_sizes(self.instance, lambda sizes: self.build(sizes, {}))
        except SizeDependentSpec:
            return None

    def _explore(self) -> None:
        """See states of the instance, and of those that are larger by one in some parameter."""
        kinds = None
        sizes = [self.instance]
        if self.lifted is not None:
            kinds = [variable.type for variable in self.lifted.ir.variables]
            parameters = self.instance.parameters
            names = (*self.lifted.nodes, *self.lifted.ordered)
            sizes += [self.build({name: parameters[name] + 1}, {}) for name in names]
        for instance in sizes:
            self._say(f"exploring {shown(instance)}")
            left = self.deadline.check()
            with allowing_interrupts():
                there = visited_states(
                    instance, most=LEARNT, max_states=MOST_STATES, time_limit=left
                )
            self.states += there.number
            grammar = InvariantGrammar(instance, kinds, self.lifted and self.lifted.ir)
            if not self.seen:
                self.grammar = grammar
            self.samples += len(there.states)
            self.seen.append(TruthTable(grammar, there.states, self.deadline))

    def _purpose(self, *, proved: bool) -> str:
        """Describe the purpose of the invariants and the method that found them."""
        goals = ", ".join(self.goals)
        what = f"Invariants with which every step keeps {goals}."
        if not proved:
            what = f"Kept as long as {goals} is, but not enough to prove it."
        return f"{what}\n\nFound by: {self.command}"

    def _filter(self, grammar: AtomGrammar) -> InductiveClauseFilter:
        by_name = {item.name: item for item in grammar.instance.ir.properties}
        goals = [by_name[name] for name in self.goals]
        formulas = TransitionUnrolling(grammar.instance, self.deadline, self.queries)
        return InductiveClauseFilter(grammar, formulas, goals)

    def _answer(self, choice: InductiveClauseSet) -> InferenceResult:
        """The proof with what was found, as it is written."""
        proved = choice.open is None
        found = module(self.grammar, choice.clauses, self._purpose(proved=proved))
        self._say("proving")
        names = (*self.goals, *found.names)
        with loaded(found) as lemmas:
            instance = self.build({}, lemmas)
            tiers = (self.grammar.tier_of(one.literals) for one in choice.clauses)
            is_plain = all(tier is Tier.PLAIN for tier in tiers)
            result = self._proof(instance, names, lemmas, is_plain=is_plain) if proved else None
            if result is None:
                result = engine_alone(induction.prove)(
                    instance,
                    properties=names,
                    time_limit=self.deadline.check(),
                    progress=self.progress,
                )
        queries = (*self.queries, *result.proof.queries)
        proof = replace(result.proof, queries=queries)
        result = replace(result, seconds=self.deadline.elapsed, proof=proof)
        return InferenceResult(found, result, instance, self._learnt(len(choice.clauses)))

    def _proof(
        self, instance: Instance, names: tuple[str, ...], lemmas: Lemmas, *, is_plain: bool
    ) -> CheckResult | None:
        """The proof for any size; None where the spec or a goal has no meaning without sizes.

        Unless the lemmas are plain, Z3 may never answer, so time is kept for the instance.
        """
        if self.lifted is None:
            return None
        deadline = self.deadline
        if not is_plain:
            deadline = deadline.within(min(UNDECIDABLE_SECONDS, deadline.remaining / 2))

        def proof(one: Instance) -> CheckResult:
            trap = one.shape.watched if one.shape else None
            return engine_alone(prove)(
                one,
                lambda sizes: self.build(sizes, lemmas).watched(trap),
                properties=names,
                time_limit=deadline.check(),
                progress=self.progress,
            )

        try:
            result, store = proof_and_store(instance, proof)
        except UsageError:
            self.lifted = None
            return None
        if result.stopped_by and not (is_plain or result.interrupted):
            result = replace(result, stopped_by="")
        return replace(result, verdict=Verdict.INCONCLUSIVE, reason=store) if store else result


@deferring_interrupts()
def infer(
    instance: Instance,
    build: Build,
    *,
    goals: Sequence[str],
    template: ClauseTemplate | None = None,
    command: str = "quorate infer",
    time_limit: float | None = None,
    progress: Callable[[str], None] | None = None,
) -> InferenceResult:
    """Look for invariants with which the goals are inductive, and prove them together.

    The result is VIOLATED where the instance breaks a goal, INCONCLUSIVE where no clauses of the
    template suffice. Without a template, the usual one is tried and then larger ones. Raises
    UsageError for goals that are no invariants.
    """
    require_invariants(instance, goals)
    seconds = time_limit or SECONDS
    deadline = Deadline(seconds)
    with allowing_interrupts():
        first = explore_compiled(
            instance, workers=1, properties=goals, max_states=MOST_STATES, time_limit=seconds
        )
    if first.verdict in (Verdict.VIOLATED, Verdict.ERROR):
        return InferenceResult(InferredInvariants("", (), {}), first, instance, "")
    search = _InvariantSearch(
        instance, build, tuple(goals), template or ClauseTemplate(), command, deadline, progress
    )
    try:
        return search.run(0 if template else LARGER)
    except Limit.TIME.reached():
        reason: str = Stop.at(Limit.TIME, seconds)
    except SolverGaveUp as error:
        reason = f"the solver gave up: {error}"
    except KeyboardInterrupt:
        reason = INTERRUPTED
    return search.so_far(reason, first)


def require_invariants(instance: Instance, goals: Sequence[str]) -> None:
    """Raise UsageError for a goal that is no invariant."""
    kinds = {item.name: item.kind for item in instance.ir.properties}
    wrong = [name for name in goals if kinds.get(name) is not PropertyKind.ALWAYS]
    if wrong:
        known = [name for name, kind in kinds.items() if kind is PropertyKind.ALWAYS]
        raise UsageError(
            f"{wrong[0]} is not an invariant of {instance.name} (invariants: {', '.join(known)})"
        )


def would_help(search: Strengthening, variables: Sequence[str]) -> tuple[str, ...]:
    """The changes that may help where no clauses suffice, for a spec with these `variables`."""
    grammar = search.seen[0].grammar
    defined = set(range(len(grammar.patterns))) - grammar.undefined
    read = {place for number in defined for place in grammar.variables_read(number)}
    own = "an invariant of your own that rules out the step shown, named with --property"
    if unread := [name for place, name in enumerate(variables) if place not in read]:
        own += f"; no candidate can speak of {', '.join(unread)}"
    larger = search.exhausted.larger(quantified=bool(grammar.values))
    found = [own]
    if max(larger.variables, larger.literals) <= MOST_IN_CLAUSE:
        found.append(f"longer clauses: {larger}")
    if search.overruns:
        found.append("a higher --time-limit, since the search for some lemmas was cut short")
    return tuple(found)


def shown(instance: Instance) -> str:
    """The sizes of an instance."""
    return ", ".join(f"{name}={value}" for name, value in instance.parameters.items())


@contextmanager
def loaded(found: InferredInvariants) -> Iterator[dict[str, Callable[..., Any]]]:
    """The invariants of a module, as long as its file is there to be read."""
    with tempfile.TemporaryDirectory() as folder:
        path = Path(folder) / "inferred" / "lemmas.py"  # what is shown of it is the same each time
        path.parent.mkdir()
        path.write_text(found.text, encoding="utf-8")
        names: dict[str, Any] = {"__name__": "lemmas", **found.known}
        exec(compile(found.text, str(path), "exec"), names)
        yield {name: names[name] for name in found.names}
