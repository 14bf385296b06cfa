"""The result of a check: its verdict, its evidence and its limits."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import KW_ONLY, dataclass, field, replace
from typing import TYPE_CHECKING, NamedTuple, Self

from quorate.language.base.diagnostics import CompilerObstacle
from quorate.language.declare.processes import ALL_ENDED
from quorate.support import limits
from quorate.support.limits import Limit, Stop, kind_of
from quorate.support.omissions import Omission, OmissionKind, SourceLine, Variant, sentences
from quorate.support.plurals import counted
from quorate.support.results import Status, VerdictEnum
from quorate.traces.trace import Trace

from .explanation import SearchExplanation
from .growing_parts import GrowingPart

if TYPE_CHECKING:
    from quorate.language.progress import ProgressAssumption
    from quorate.language.values.core import State
    from quorate.language.values.labels import Trap


class Verdict(VerdictEnum):
    """The overall answer of a check.

    HOLDS: all requested claims hold, to the extent given in `covered`; there may be none.
    VIOLATED: a claim fails, usually with a trace. INCONCLUSIVE: a limit was reached (see
    `reason`), or random runs found nothing. ERROR: a value left its declared bound.
    """

    HOLDS = "holds", Status.HOLDS
    VIOLATED = "violated", Status.VIOLATED
    INCONCLUSIVE = "inconclusive", Status.INCONCLUSIVE
    ERROR = "error", Status.USAGE


class PropertyVerdict(VerdictEnum):
    """The answer about one claim; REACHED and UNREACHED are for witnesses."""

    HOLDS = "holds", Status.HOLDS
    VIOLATED = "violated", Status.VIOLATED
    REACHED = "reached", Status.HOLDS
    UNREACHED = "unreached", Status.VIOLATED
    INCONCLUSIVE = "inconclusive", Status.INCONCLUSIVE


@dataclass(frozen=True)
class Violation:
    """A failed claim.

    `kind` is `always`, `step`, `refinement`, `always_possible`, `deadlock`, `bounds` (a value out
    of range or an undefined expression) or `sometimes` (an unreachable witness). A failed `assert`
    has the kind `assertion`, and the name of its invariant or else `assertions`. `sometimes`
    and a failing initial state have no trace. A failed proof has the kind `inductive`: see
    `ProofDetails.counterexamples`. A liveness property has its own kind, and a lasso as trace.
    A `postcondition` has a trace only if the search has ended in a state without a step.
    `place` is the line of a trap. `cause` is a trap that is in no step of the trace, as in `start`.
    """

    property: str
    kind: str
    trace: Trace | None
    message: str
    place: SourceLine | None = field(default=None, compare=False)
    cause: Trap | None = field(default=None, compare=False, repr=False)

    def trap(self) -> Trap | None:
        """The trap that the spec has run into, if that is the failure and it is known."""
        if self.trace is not None and self.trace.meta.trap is not None:
            return self.trace.meta.trap.trap
        return self.cause


@dataclass(frozen=True)
class SolverQuery:
    """A solver query: its purpose, its answer (`sat`, `unsat`, `unknown`) and its duration."""

    purpose: str
    answer: str
    seconds: float


@dataclass(frozen=True)
class ProofObligation:
    """A part of a proof: that a conjunct of a property is true at the start, or kept by an action.

    `action` is empty for the start, `place` the conjunct's `file:line`, `conjunct` its text.
    `answer` is `proved`, `failed` or `unknown`.
    """

    property: str
    conjunct: str
    place: str
    action: str
    answer: str


@dataclass(frozen=True)
class OtherSizeCheck:
    """An instance of another size, explored to cross-check a proof.

    `cut` is the reason if the search was incomplete, else empty.
    """

    parameters: Mapping[str, int]
    distinct_states: int
    cut: str = ""


POSTCONDITION = "postcondition"
"""The kind of a claim about a search, and not about its runs."""
PYTHON = "python"
"""The name of the engine that runs a spec under CPython."""
SWARM = "swarm"
"""The name of the engine that takes long random runs."""


@dataclass(frozen=True)
class SecondOpinion:
    """The comparison of a compiled spec with its source under an `interpreter`.

    They agree on the steps out of `states` states: on the first `depth` levels and along `runs`
    random runs or, if it is `whole`, everywhere. `failed`: both met the same failure, and stopped.
    `difference` says where they differ, and `obstacle` why the comparison could not go on.
    `unconfirmed` are the variables in which they may differ beyond the compared states.
    `store` names a store that compiled code may get wrong, and because of which CPython decides.
    They also agree along `shortest_runs` to the actions and branches that a search has taken,
    which number `branches` in all. If it `lacks_starts`, there was no time for all initial states,
    and the levels are those after the others.
    """

    states: int = 0
    whole: bool = False
    depth: int = 0
    runs: int = 0
    failed: bool = False
    difference: str = ""
    obstacle: str = ""
    unconfirmed: tuple[str, ...] = ()
    store: str = ""
    shortest_runs: int = 0
    branches: int = 0
    interpreter: str = "CPython"
    lacks_starts: bool = False

    @property
    def summary(self) -> str:
        """The reach of the opinion, in words."""
        who = self.interpreter
        if self.difference:
            return f"{who} decides, since compiled code differs from it: {self.difference}"
        if self.store:
            return f"{who} decides, since {self.store}"
        states = counted(self.states, "state")
        told = f"confirmed by {who} on {states}" if self.states else f"not confirmed by {who}"
        if self.whole:
            return f"confirmed by {who} on {'all ' * (self.states != 1)}{states}"
        if self.obstacle:
            return f"{told}: {self.obstacle}"
        if self.failed:
            return f"confirmed by {who} up to the failure"
        parts = [counted(self.depth, "level"), counted(self.runs, "random run")]
        if self.lacks_starts:
            parts.insert(0, "only some of the initial states")
        if self.branches:
            some = f"{self.shortest_runs:,} of {self.branches:,} actions and branches"
            goals = "each action and branch" if self.shortest_runs == self.branches else some
            parts.append(f"a shortest run to {goals}")
        return told + f": {', '.join(parts[:-1])} and {parts[-1]}" * bool(self.states)

    @property
    def sharing(self) -> str:
        """The warning about the `unconfirmed` variables."""
        doubt = "may share a mutable object or change its class, where compiled code copies"
        sizes = ", in other sizes" * self.whole
        return f"a store into {', '.join(self.unconfirmed)} {doubt}{sizes}"

    def lines(self) -> list[str]:
        """The opinion in words; the first line alone if no store is in question."""
        stores = self.sharing + ": see --confirm all" * (not self.whole)
        cause = [self.store] * bool(self.store and self.difference)
        return [self.summary, *cause, *[stores] * bool(self.unconfirmed)]

    def doubts(self) -> list[Omission]:
        """The reasons why compiled code may still differ from CPython."""
        cut = [self.summary] * bool(self.obstacle and not (self.whole or self.difference))
        shared = Variant.SHARED_IN_OTHER_SIZES if self.whole else Variant.SHARED_OBJECT
        return [*OmissionKind.UNCONFIRMED.each(cut), *shared.each(self.unconfirmed)]


@dataclass(frozen=True)
class CoroutineOpinion:
    """The comparison of the actions of processes with the author's coroutines.

    They agree on the steps out of `states` states or, if it is `whole`, everywhere. `difference`
    says where they differ, and `obstacle` why they could not be compared.
    """

    states: int = 0
    whole: bool = False
    difference: str = ""
    obstacle: str = ""

    @property
    def summary(self) -> str:
        """The reach of the opinion, in words."""
        if self.difference:
            return f"the processes are not translated as CPython runs them: {self.difference}"
        if self.obstacle:
            return f"not confirmed on the real coroutines: {self.obstacle}"
        every = "all " * (self.whole and self.states != 1)
        return f"the real coroutines take the same steps in {every}{counted(self.states, 'state')}"


MAY_LIE_BEYOND = "a `within` leaves out steps on the way from there: the goal may lie beyond it"
"""The note on a state from which a goal is out of reach inside the bounds."""

NOT_EXPANDED = "states outside the constraint were not expanded"
"""The reason why a property about all that can follow stays undecided."""

NEVER_TRUE = "`when` is never true"
NEVER_ASKED = f"{NEVER_TRUE} on a run that satisfies the assumptions"
"""The remark on a claim of progress that holds because it never applies."""


INTERRUPTED: str = limits.INTERRUPTED
"""The reason given when the user stops a run."""


class SuggestedCommand(str):
    """An entry of `CheckResult.would_help` that is a command to run."""


@dataclass(frozen=True)
class RandomSearchCoverage:
    """Coverage of a random search.

    `states` counts abstract states, and `latest` is the last run that found a new one. `branches`
    counts the arms of conditions in actions; `missed` names those never taken. `warnings` point out
    poor coverage.
    """

    runs: int
    steps: int
    states: int
    latest: int
    branches: int
    missed: tuple[str, ...]
    warnings: tuple[str, ...] = ()


class ShortestRun(NamedTuple):
    """Some states in a row, and the action that is taken in each, the last one included."""

    states: tuple[State, ...]
    actions: tuple[str, ...]


class SymmetryObstacle(NamedTuple):
    """A reason why symmetry reduction leaves nodes as they are, with its place if it has one."""

    text: str
    file: str = ""
    line: int = 0

    def __str__(self) -> str:
        return f"{self.file}:{self.line}: {self.text}" if self.file else self.text


@dataclass(frozen=True)
class AppliedReduction:
    """The work of `--reduce`."""

    left_out: tuple[str, ...] = ()
    """The variables and fields in which states may differ, and still count as one."""
    symmetric: tuple[tuple[str, ...], ...] = ()
    """The sets whose members were permuted, beyond those that the spec declares."""
    obstacles: tuple[str, ...] = ()
    """The claims that have ruled out a further reduction, in words."""

    def phrases(self) -> list[str]:
        """Its parts, in words that follow "a search"."""
        sets = (f"with the symmetry of {{{', '.join(members)}}}" for members in self.symmetric)
        return [*(f"without {name}" for name in self.left_out), *sets]


WITNESSES_REACHED = "a run to each witness was found"
"""The value of `covered` when a random search answers "holds"."""

REACHABLE = "every reachable state was", ""
CONSTRAINED = "every state inside the constraint was", "; the constraint cut the search"
"""Arguments of `searched`."""

EVERY_STATE = f"{REACHABLE[0]} checked"
"""The value of `covered` after an exhaustive search."""

NOTHING_CLAIMED = "nothing was claimed"
"""Prefix of `covered` when no property was checked."""

NO_START: str = Stop("there is no initial state", Limit.NO_START)
"""The reason given when every property would hold vacuously."""


def with_stop_kind(text: str) -> str:
    """Give the fixed text of a stop its kind again, which joining or formatting has dropped."""
    return next((stop for stop in (INTERRUPTED, NO_START) if text == stop), text)


@dataclass(frozen=True, kw_only=True)
class ClaimDetails:
    """The findings on single claims, beyond their verdicts."""

    witnesses: Mapping[str, int] = field(default_factory=dict)
    """For each witness that was reached, the number of states in a shortest run to it."""
    witness_traces: Mapping[str, Trace] = field(default_factory=dict)
    """For each witness that was reached, a run to it, if the engine has kept one."""
    progress_assumptions: Mapping[str, tuple[ProgressAssumption, ...]] = field(default_factory=dict)
    """For each liveness property, its assumptions. Commands add them."""
    fair_runs: Mapping[str, bool] = field(default_factory=dict)
    """For each liveness property, whether any run satisfies its assumptions, if that is known."""
    remarks: tuple[tuple[str, str], ...] = ()
    """Pairs of a claim and a remark of the engine. The result's `assumptions` have them too."""
    undecided: tuple[str, ...] = ()
    """The claims for which the result's `reason` says why they are undecided."""
    stops: tuple[Stop, ...] = ()
    """The limits that have left claims undecided after a complete search."""
    passed_by_tlc: tuple[str, ...] = ()
    """The undecided claims that TLC would pass, since the complete graph has no counterexample."""
    possible_violations: tuple[Violation, ...] = ()
    """Counterexamples that TLC would report, but that may be no runs, and so decide nothing."""


@dataclass(frozen=True, kw_only=True)
class SearchDetails:
    """The course of a search, and its reductions."""

    levels: tuple[int, ...] = ()
    """The number of distinct states at each depth, from depth 1."""
    coverage: Mapping[str, int] = field(default_factory=dict)
    """For each action, the number of its steps out of visited states, skipped steps included."""
    found_by: Mapping[str, int] | None = field(default=None, compare=False, repr=False)
    """For each action, the number of states that it reached first, if the engine knows."""
    switched_off: tuple[str, ...] = ()
    """The actions in `coverage` that the parameters disable, or that only a translator needs."""
    shortest_runs: tuple[ShortestRun | None, ...] = field(default=(), compare=False, repr=False)
    """On request, a run to each action and branch that was taken, or None if time ran out."""
    symmetry_obstacles: tuple[SymmetryObstacle, ...] = ()
    """The reasons why symmetry reduction was requested but not applied."""
    skipped_steps: int | None = None
    """The number of steps that partial order reduction skipped. None without that reduction."""
    partial_order_obstacle: str = ""
    """The reason why partial order reduction was requested but not applied."""
    reduction: AppliedReduction | None = None
    """None without `--reduce`."""
    explanation: SearchExplanation | None = field(default=None, compare=False)
    """The reasons why the search has not ended, if it has not."""
    recounted: str = ""
    """A note on the other reductions with which a second search found the manifest's counts."""
    checkpoint: str = ""
    """The folder of a checkpoint from which the search can go on."""


@dataclass(frozen=True, kw_only=True)
class BoundDetails:
    """The effect of the model's bounds, and the bounds that it lacks."""

    cut_steps: Mapping[str, int] = field(default_factory=dict)
    """For each `within`, the number of steps that it cut off in visited states, if known."""
    proposed: Mapping[str, str] = field(default_factory=dict)
    """Annotations for unbounded variables and fields, after a small and complete search."""
    growing: tuple[str, ...] = ()
    """The variables and fields that kept growing until the search reached a limit."""
    growth_limits: Mapping[str, str] = field(default_factory=dict)
    """For each of those, a condition that would stop it."""
    growth: tuple[GrowingPart, ...] = field(default=(), compare=False, repr=False)
    """The growing parts in detail. Commands remove those that the spec's guards bound already."""


@dataclass(frozen=True, kw_only=True)
class ProofDetails:
    """The work of the engines that use a solver."""

    queries: tuple[SolverQuery, ...] = ()
    """The solver's queries, in order."""
    obligations: tuple[ProofObligation, ...] = ()
    """The parts of the proof."""
    counterexamples: tuple[Violation, ...] = ()
    """A counterexample to induction for each proof that failed. It need not be reachable."""
    any_value: tuple[str, ...] = ()
    """The parameters for all of whose values the proof holds."""
    other_sizes: tuple[OtherSizeCheck, ...] = ()
    """The instances that were explored to cross-check the proof."""


@dataclass(frozen=True, kw_only=True)
class RandomRunDetails:
    """The work of the engines that take random runs."""

    events: int | None = None
    """The number of simulated events."""
    reach: RandomSearchCoverage | None = None
    """The coverage of the random runs."""
    long_walks: RandomSearchCoverage | None = None
    """The coverage of the long walks of `simulate`."""


@dataclass(frozen=True, kw_only=True)
class CompilationDetails:
    """The limits of compiled code, and its cross-checks against the spec's source."""

    refusal: str = ""
    """The reason why the spec was left to the interpreter."""
    obstacles: tuple[CompilerObstacle, ...] = ()
    """All places to rewrite, if the spec is not compiled or an unsafe store has run."""
    at_capacity: bool = False
    """True if a limit of compiled code, such as the length of a list, ended the search."""
    second_opinion: SecondOpinion | None = None
    """The comparison of compiled code with the interpreter, if there was one."""
    coroutines: CoroutineOpinion | None = None
    """The comparison of a spec's processes with the real coroutines."""


@dataclass(frozen=True, kw_only=True)
class ResourceUse:
    """The threads, memory, disk and network that an engine used."""

    workers: int = field(default=1, compare=False)
    """The number of the explorer's threads."""
    engine_bytes: int = 0
    """The peak size of the engine's data."""
    state_bits: int = field(default=0, compare=False)
    """The size of a packed state at the end of the explorer's search."""
    disk_bytes: int = field(default=0, compare=False)
    """The size of the states that went to disk."""
    exchanged_bytes: int = field(default=0, compare=False)
    """The size of the states that went from one actor of a cluster to another."""


@dataclass(frozen=True)
class CheckResult:
    """The result of a check. A part that does not concern the engine is empty."""

    engine: str
    """The name of the engine that answered."""
    verdict: Verdict
    """The overall answer."""
    reason: str
    """The explanation of an error or an inconclusive answer, with figures and advice."""
    depth: int
    """The depth that was reached, counted as in TLC."""
    seconds: float
    """The time of the search, including any code that was compiled on its way."""
    peak_memory_bytes: int
    """The peak memory of the process."""
    properties: Mapping[str, PropertyVerdict]
    """The answer for each requested claim. A violation may leave the others inconclusive."""
    violations: tuple[Violation, ...]
    """The claims that failed, with their counterexamples."""
    distinct_states: int | None = None
    """The number of distinct states, as in TLC. None if the engine counts no states."""
    generated_states: int | None = None
    """The number of generated states, as in TLC. None if the engine counts no states."""
    _: KW_ONLY
    covered: str = EVERY_STATE
    """The evidence for "holds", in words."""
    assumptions: tuple[str, ...] = ()
    """The premises and the method of a proof, and the engine's remarks on claims."""
    omissions: tuple[Omission, ...] = ()
    """The doubts, and the things that were not checked. Commands add those of the settings."""
    stopped_by: str = ""
    """The cause that ended the check early, in words."""
    cut_short: bool = False
    """True if a limit or an interrupt ended a search of all states before it was complete."""
    would_help: tuple[str, ...] = ()
    """Changes that may finish a failed proof, or a command for random runs after a limit."""
    total_seconds: float | None = field(default=None, compare=False)
    """The time of the whole command or call of `check`. None elsewhere."""
    claims: ClaimDetails = field(default_factory=ClaimDetails)
    """The findings on single claims, beyond their verdicts."""
    search: SearchDetails = field(default_factory=SearchDetails)
    """The course of a search, and its reductions."""
    bounds: BoundDetails = field(default_factory=BoundDetails)
    """The effect of the model's bounds, and the bounds that it lacks."""
    proof: ProofDetails = field(default_factory=ProofDetails)
    """The work of the engines that use a solver."""
    random_runs: RandomRunDetails = field(default_factory=RandomRunDetails)
    """The work of the engines that take random runs."""
    compilation: CompilationDetails = field(default_factory=CompilationDetails)
    """The limits of compiled code, and its cross-checks against the spec's source."""
    resources: ResourceUse = field(default_factory=ResourceUse)
    """The threads, memory, disk and network that an engine used."""

    def __post_init__(self) -> None:
        object.__setattr__(self, "stopped_by", with_stop_kind(self.stopped_by))

    @classmethod
    def unanswered(cls, engine: str, cause: str, names: Iterable[str] = ()) -> Self:
        """The result of a check that has ended before an engine had one. `names` are its claims."""
        states = 0 if engine in ("explore", PYTHON) else None
        return cls(
            engine=engine,
            verdict=Verdict.INCONCLUSIVE,
            reason=cause,
            depth=0,
            seconds=0.0,
            peak_memory_bytes=0,
            properties=dict.fromkeys(names, PropertyVerdict.INCONCLUSIVE),
            violations=(),
            distinct_states=states,
            generated_states=states,
            covered="nothing was checked",
            stopped_by=cause,
            cut_short=True,
        )

    @property
    def interrupted(self) -> bool:
        """True if the user has stopped the search."""
        return kind_of(self.stopped_by) is Limit.INTERRUPT

    @property
    def stops(self) -> tuple[Stop, ...]:
        """The stops that have ended the search, or the work on single claims."""
        return Stop.among([self.stopped_by, *self.claims.stops])

    @property
    def is_cancelled(self) -> bool:
        """True if the user or the overall time limit has cut the work off at some point."""
        return any(stop.cancels for stop in self.stops)

    @property
    def stopped_after_search(self) -> bool:
        """True if all states had been visited when the check was stopped."""
        is_complete = self.engine in ("explore", PYTHON) and not self.cut_short
        return bool(is_complete and self.stopped_by and self.distinct_states)

    @property
    def unreduced(self) -> tuple[str, ...]:
        """The `symmetry_obstacles` in words."""
        return tuple(map(str, self.search.symmetry_obstacles))

    @property
    def assumed(self) -> Mapping[str, tuple[str, ...]]:
        """The assumptions of each liveness property, in words."""
        assumed = self.claims.progress_assumptions
        return {name: tuple(map(str, some)) for name, some in assumed.items()}

    @property
    def not_checked(self) -> tuple[str, ...]:
        """The omissions in words."""
        return sentences(self.omissions)

    def omitting(self, *omissions: Omission) -> Self:
        """Return the result with further omissions."""
        return replace(self, omissions=(*self.omissions, *omissions))

    def stopped(self, cause: str) -> Self:
        """Return the result as inconclusive, for this cause alone."""
        return replace(self, verdict=Verdict.INCONCLUSIVE, reason=cause, stopped_by=cause)

    def bounds_felt(self) -> list[str]:
        """The bounds of the model that have left something out, the constraint included."""
        felt = [bound for bound, steps in self.bounds.cut_steps.items() if steps]
        if any(omission.kind is OmissionKind.CONSTRAINT for omission in self.omissions):
            felt.append("the constraint")
        return felt

    def never_taken(self) -> list[str]:
        """The actions without a step; none where the search had no time to reach them."""
        excused = ALL_ENDED, *self.search.switched_off
        idle = [name for name, n in self.search.coverage.items() if not n and name not in excused]
        return [] if self.cut_short else idle

    def has_no_start(self) -> bool:
        """True if the spec has no initial state, so that every claim holds vacuously."""
        if kind_of(self.stopped_by) is Limit.NO_START:
            return True
        if any(violation.kind == "assertion" for violation in self.violations):
            return False
        # Solvers count no states, and search at least one level where there is a start.
        is_solved = self.distinct_states is None and self.random_runs.events is None
        return is_solved and not self.depth and self.verdict in (Verdict.HOLDS, Verdict.VIOLATED)

    def vacuity_doubts(self) -> list[Omission]:
        """The doubts that the check says little: no claim, untaken actions, or a poor sample."""
        doubts = []
        if self.verdict is Verdict.HOLDS and not self.properties:
            doubts.append(OmissionKind.NO_CLAIM.of())
        skipped = self.search.skipped_steps
        idle = OmissionKind.UNSEEN_ACTION if skipped else OmissionKind.UNTAKEN_ACTION
        doubts += idle.each(self.never_taken())
        if reach := self.random_runs.reach or self.random_runs.long_walks:
            doubts += OmissionKind.POOR_SAMPLE.each(reach.warnings)
        return doubts

    def is_open_for(self, names: Iterable[str]) -> bool:
        """True if the reason is about one of these claims, and not a limit of the search."""
        return not self.stopped_by and any(name in self.claims.undecided for name in names)

    def ended(self) -> Self:
        """Return self, or raise KeyboardInterrupt or `Cancelled` if that has ended the run."""
        limits.raise_if_cancelled(self.stopped_by)
        return self


def conclusion(violations: Sequence[Violation], *reasons: str) -> tuple[Verdict, str]:
    """The verdict and the reason of a check. It holds without violations and without `reasons`."""
    if errors := [one.message for one in violations if one.kind == "bounds"]:
        return Verdict.ERROR, "; ".join(errors)
    if violations:
        return Verdict.VIOLATED, ""
    reason = "; ".join(filter(None, reasons))
    return Verdict.INCONCLUSIVE if reason else Verdict.HOLDS, reason


def remark_lines(remarks: Iterable[tuple[str, str]]) -> tuple[str, ...]:
    """A line for each pair of a property and a remark on it."""
    return tuple(f"{name}: {remark}" for name, remark in remarks)


def unreached(name: str, *, of_steps: bool) -> Violation:
    """The violation of a witness that a complete search has not reached."""
    message = f"no reachable {'step' if of_steps else 'state'} is a witness of {name}"
    return Violation(name, "sometimes", None, message)


def searched(states: str, remark: str = "", *, claimed: bool) -> str:
    """The value of `covered` after a complete search: `states`, a participle and a `remark`."""
    if claimed:
        return f"{states} checked{remark}"
    return f"{NOTHING_CLAIMED}: no claim was judged ({states} visited{remark})"


def as_claimed(covered: str) -> str:
    """The text of `searched`, once a claim has been added to a search that had none."""
    before = f"{NOTHING_CLAIMED}: no claim was judged ("
    if not covered.startswith(before):
        return covered
    states, _, remark = covered.removeprefix(before).removesuffix(")").partition(" visited")
    return searched(states, remark, claimed=True)


def bound_felt(bound: str, steps: int, *, at_least: bool = False) -> Omission:
    """The omission for the steps that a bound of the model has cut off."""
    told = counted(steps, "step was left out", "steps were left out")
    return OmissionKind.BOUND.of(bound, "at least " * at_least + told)


def premises(assumed: Iterable[str], fair_run: bool | None) -> list[str]:
    """The lines below the verdict on a claim of progress."""
    told = {
        True: "some run satisfies the assumptions",
        False: "empty: no run satisfies the assumptions, so the claim says nothing",
        None: "it is not known if a run satisfies the assumptions",
    }
    return [*(f"assumes: {one}" for one in assumed), told[fair_run]]


def of_random_runs(answers: Iterable[PropertyVerdict], reason: str) -> tuple[Verdict, str]:
    """Return the verdict and reason for random runs that found no violation.

    The verdict is HOLDS only if all `answers` are reached witnesses. Any other property could fail
    on a run that was not drawn, so it is INCONCLUSIVE for `reason`.
    """
    found = tuple(answers)
    if found and all(answer is PropertyVerdict.REACHED for answer in found):
        return Verdict.HOLDS, ""
    if not found and kind_of(reason) is not Limit.NO_START:
        reason = f"{reason}; {NOTHING_CLAIMED}"
    return Verdict.INCONCLUSIVE, reason
