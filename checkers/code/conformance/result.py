"""The result of a conformance check."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field, replace
from typing import TYPE_CHECKING, Any

from quorate.harness.adapter import Control
from quorate.harness.evidence.record import StepRecord
from quorate.harness.evidence.summary import Evidence
from quorate.harness.evidence.verdict import NO_CODE, RecordReader
from quorate.harness.lockstep.coverage import pending_work
from quorate.harness.lockstep.result_record import WrongResult
from quorate.harness.lockstep.session_run import ALL_EFFECTS
from quorate.harness.lockstep.stops import ReasonParts, ReplayStopped
from quorate.harness.replay import IMPLEMENTATION, SPEC
from quorate.language.instance import Instance
from quorate.language.values.core import State
from quorate.language.values.labels import Label
from quorate.support.omissions import Omission, OmissionKind, SourceLine, Variant, sentences
from quorate.support.omissions.interfaces import Interface
from quorate.support.omissions.lists import stopped
from quorate.support.plurals import counted
from quorate.support.results import Status, VerdictEnum
from quorate.traces.differences import FieldDiff, unified
from quorate.traces.partial_states import Named
from quorate.traces.spec_run import SpecRun
from quorate.traces.trace import Outcome, Trace, TraceMeta, stored

from ..result_parts import (
    FaultCoverage,
    ForbiddenSteps,
    PlannedCases,
    StateComparison,
    TransitionCoverage,
)
from ..stages import CampaignStage
from ..switches import SwitchedOff
from .tested_guards import GuardVerdict, TestedGuard

if TYPE_CHECKING:
    from ..interleaving import Interleaving

_SLOW_DOWN = (
    "if the background work passes the states that enable them, let a fake that it calls sleep"
    " for a second, and end that sleep with `fire`"
)
_EXPLAINING = OmissionKind.BLOCKED_CALL, Variant.UNREACHED_SERVER
"""The doubts that tell more exactly why a step has no verdict."""
REMARKED = (
    OmissionKind.UNSELECTED_STAGE,
    OmissionKind.UNSCHEDULED,
    OmissionKind.UNSTARTED_INSTANCE,
    OmissionKind.NO_GROWTH,
    OmissionKind.FIXED_SIZE,
    OmissionKind.ONE_KEY,
    OmissionKind.NO_CRASH,
    OmissionKind.NO_CRASH_KIND,
    OmissionKind.INFERRED_NODE,
    OmissionKind.NO_LOSS,
    OmissionKind.UNSENT_MESSAGE,
    OmissionKind.ASSUMED_GUARD,
    OmissionKind.UNUSED_ASSUMPTION,
    OmissionKind.NETWORK_GUARD,
    OmissionKind.DOWNTIME_GUARD,
)
"""The kinds of omission that `Conformance.remarks` has."""


class ConformanceVerdict(VerdictEnum):
    """The verdict of a conformance check.

    CONFORMS: coverage is complete and all states agreed. DIVERGED: a step was refused, reached
    another state or had extra effects, or a task or thread raised. INCONCLUSIVE: no divergence, but
    coverage is incomplete. ERROR: the adapter failed.
    """

    CONFORMS = "conforms", Status.HOLDS
    DIVERGED = "diverged", Status.VIOLATED
    INCONCLUSIVE = "inconclusive", Status.INCONCLUSIVE
    ERROR = "error", Status.USAGE


@dataclass(frozen=True)
class Divergence:
    """A step on which spec and implementation disagree.

    1. `label` is the step out of `state`, None where they differ at the start.
    2. With `beyond`, the spec has no such step there; the implementation takes one all the same.
    3. `reason_parts` are those of `reason`, if it has several.
    """

    state: State
    label: Label | None
    outcome: Outcome
    reason: str
    differences: tuple[FieldDiff, ...] = ()
    beyond: bool = False
    reason_parts: ReasonParts | None = None

    @property
    def is_untried(self) -> bool:
        """True for a forbidden step on which the adapter failed or hung."""
        return self.beyond and self.outcome in (Outcome.ADAPTER_ERROR, Outcome.INCONCLUSIVE)

    @property
    def fields(self) -> tuple[str, ...]:
        """The variables that differ."""
        names = (re.split(r"[\[.]", difference.field)[0] for difference in self.differences)
        return tuple(dict.fromkeys(names))

    @property
    def diff(self) -> tuple[str, ...]:
        """Unified diff of the fields, `-` the spec, `+` the implementation."""
        return unified(self.differences, SPEC, IMPLEMENTATION)


@dataclass(frozen=True)
class MissingGuard:
    """The guards that code lacks, by their `names`, and the `claim` that it breaks for that.

    `attempt` is the spec's own run up to the first step that it forbids.
    """

    names: str
    claim: str
    attempt: Trace


@dataclass(frozen=True)
class DivergenceGroup:
    """Divergences of the same action, outcome and variables: how many, and one of them.

    `trace` is a run to it: the shortest that shows it. A step beyond the spec is not in it, but
    comes after its last state. If steps overlapped, `race` has their delays and their table,
    and `shown` is the code's state in place of the trace's last. A finding that the verdict
    does not rest on has the `doubt` that stands for it. The trace of a missing
    `guard` is the code's own run, with the forbidden steps, up to the violation.
    """

    first: Divergence
    count: int
    trace: Trace
    race: Interleaving | None = None
    shown: Named | None = field(default=None, compare=False, repr=False)
    doubt: Omission | None = None
    guard: MissingGuard | None = None


@dataclass(frozen=True)
class OverlapCoverage:
    """The search through schedules of overlapping steps, in a sample of `cases`.

    `left_out` counts the cases that the code fails even one step at a time, because one step
    disables another and the adapter relies on that guard. In `blind` of the `cases`, an order
    of the steps leaves the spec's types. `unjudged` are the pairs of actions with only such cases.
    `same_node` is true if steps of one node overlapped as well. `doubts` name the steps of the
    cases left out, and failures that the code may not be to blame for. `blind_actions` are those of
    the blind cases.
    """

    search: Interleaving
    cases: int
    left_out: int
    blind: int = 0
    unjudged: tuple[str, ...] = ()
    same_node: bool = False
    doubts: tuple[Omission, ...] = ()
    blind_actions: tuple[str, ...] = ()
    on_two_keys: int = 0
    pairs: PlannedCases = field(default_factory=PlannedCases)
    """The pairs of kinds of step that can meet."""
    should_wait: bool = True
    """False if the adapter's options say that a step which never waits cannot be interrupted."""


@dataclass(frozen=True)
class LargerCoverage:
    """The random runs in larger instances.

    `reached` has the highest value of each parameter that was raised, and `node_sets` names those
    that count nodes. `actions` counts the steps of each action on which the code agreed.
    `keys` is the most keys that a run had, or 0 if the adapter follows only one.
    """

    runs: int
    steps: int
    reached: Mapping[str, int]
    node_sets: tuple[str, ...]
    actions: Mapping[str, int]
    keys: int = 0

    def __str__(self) -> str:
        nodes = " and ".join(f"{self.reached[name]} {name}" for name in self.node_sets)
        bounds = ", ".join(f"{name}={value}" for name, value in self.reached.items())
        sizes = f" with up to {nodes}" if nodes else f" (up to {bounds})"
        keys = f", and up to {self.keys} keys at once" if self.keys else ""
        return counted(self.runs, "run") + (sizes if bounds else "") + keys


@dataclass(frozen=True)
class CrashCoverage:
    """The crashes and the cancellations that were judged inside steps, and what was left out.

    `striking` has the crash actions that have struck some step.
    """

    crashes: int = 0
    cancellations: int = 0
    omissions: tuple[Omission, ...] = ()
    striking: frozenset[str] = frozenset()
    can_leave_unsent: bool = False
    """True if a crash has struck within a step that sends a message."""
    nodes: tuple[Omission, ...] = ()
    """The guesses for the node of each crash, if the adapter declares no hosts."""
    points: Mapping[str, int] = field(default_factory=dict)
    """The number of crashes at each kind of point."""
    struck: frozenset[str] = frozenset()
    """The actions that a crash has struck."""


@dataclass(frozen=True, kw_only=True)
class Conformance:
    """Coverage and divergences of a conformance check."""

    control: Control
    """The degree of control that the adapter has over the code."""
    divergences: tuple[Divergence, ...]
    """Every step on which the code and the spec disagreed."""
    groups: tuple[DivergenceGroup, ...]
    """The divergences, grouped by action, outcome and variables."""
    doubted: tuple[DivergenceGroup, ...] = ()
    """The findings that are shown as doubts: further bugs, and runs that right code might take."""
    reasons: tuple[str, ...]
    """The reasons why coverage is incomplete."""
    stages: tuple[CampaignStage, ...] = (CampaignStage.TRANSITIONS,)
    """The stages that ran."""
    ruled_out: tuple[CampaignStage, ...] = ()
    """The stages that were left out, wholly or in part, because the code had already failed."""
    failed_stage: CampaignStage | None = None
    """The stage that found the divergences."""
    transitions: TransitionCoverage = field(default_factory=TransitionCoverage)
    """The transitions that were driven, and their cost."""
    forbidden: ForbiddenSteps = field(default_factory=ForbiddenSteps)
    """The forbidden steps that were tried with `beyond`."""
    comparison: StateComparison = field(default_factory=StateComparison)
    """The variables and effects that were compared, and those that were not."""
    faults: FaultCoverage = field(default_factory=FaultCoverage)
    """The crashes, cancellations and lost acknowledgements inside steps."""
    overlaps: OverlapCoverage | None = None
    """The overlapping steps. None unless the adapter allows them and single steps agreed."""
    larger: LargerCoverage | None = None
    """The random runs in larger instances. None unless that stage ran."""
    guards: tuple[TestedGuard, ...] = ()
    """The guards that claims need, and those that are assumed."""
    guard_steps: int = 0
    """The number of steps in which guards were tested."""
    evidence: Evidence = field(default_factory=Evidence, compare=False)
    """The lines of the code that ran, and the tests of each action."""
    never_ran: tuple[SourceLine, ...] = ()
    """The functions of the code that no stage called."""
    unjudged: tuple[Omission, ...] = ()
    """The claims that agreement does not carry over, and overlaps that the spec cannot judge."""
    left_out: tuple[Omission, ...] = ()
    """The other omissions of the campaign, such as work that was cut short."""
    switched_off: tuple[SwitchedOff, ...] = ()
    """The settings with which the user has narrowed the campaign."""
    progress: Mapping[str, tuple[str, ...]] = field(default_factory=dict)
    """Each liveness property, with the fair actions by which it was tested; none if it was not."""
    recovery_actions: tuple[str, ...] = ()
    """The background actions that the code can only take after a crash inside a step."""
    has_background: bool = False
    interface: Interface = Interface.SESSION
    """The way in which the code is attached, for which remedies are worded."""
    saved_failures: int = 0
    """The failures of earlier campaigns that were repeated first."""
    further_seeds: int = 0
    """The seeds with which a soak has gone on."""
    seconds_needed: float = field(default=0.0, compare=False)
    """A guess at the time for the whole campaign, if its limit has cut it short."""

    @property
    def is_program(self) -> bool:
        """True if the code is a program that speaks JSON lines."""
        return self.interface is Interface.PROGRAM

    @property
    def tried(self) -> str:
        """The work of the stages, in words."""
        schedules = self.overlaps.search.schedules if self.overlaps else 0
        needed = sum(guard.verdict is not GuardVerdict.UNTRIED for guard in self.needed_guards)
        keyed = self.overlaps.on_two_keys if self.overlaps else 0
        driven = self.transitions.driven
        faults = self.faults
        crashes = counted(faults.crashes, "crash inside a step", "crashes inside steps")
        crashes += faults.cases.words("case", "cases")
        pairs = self.overlaps.pairs.words("pair", "pairs") if self.overlaps else ""
        parts = [
            (driven, f"{driven:,} of {counted(self.transitions.edges, 'transition')}"),
            (self.larger and self.larger.runs, str(self.larger)),
            (faults.crashes, crashes),
            (faults.cancellations, counted(faults.cancellations, "cancellation")),
            (faults.lost_answers, counted(faults.lost_answers, "lost answer")),
            (schedules, counted(schedules, "schedule") + pairs),
            (keyed, f"{keyed:,} of them on two keys"),
            (needed or (self.guard_steps and not driven), counted(needed, "needed guard")),
            (self.saved_failures, counted(self.saved_failures, "saved failure")),
            (self.further_seeds, f"a soak with {counted(self.further_seeds, 'further seed')}"),
        ]
        for claim, actions in self.progress.items():
            parts.append((len(actions), f"progress towards {claim} by {' and '.join(actions)}"))
        return ", ".join(text for number, text in parts if number) or "nothing was tried"

    @property
    def needed_guards(self) -> tuple[TestedGuard, ...]:
        """The `guards` without the assumptions."""
        return tuple(guard for guard in self.guards if not guard.verdict.is_of_world)

    @property
    def is_untried(self) -> bool:
        """True if no stage has done any work."""
        runs = self.larger.runs if self.larger else 0
        schedules = self.overlaps.search.schedules if self.overlaps else 0
        faults = self.faults.crashes + self.faults.cancellations + self.faults.lost_answers
        return not (self.transitions.driven or runs or faults or schedules or self.guard_steps)

    @property
    def remarks(self) -> tuple[str, ...]:
        """The main things that were not checked, in words. `omissions` has all."""
        found = [limit for limit in self.omissions(beyond=False) if limit.kind in REMARKED]
        if self.failed_stage is CampaignStage.GUARDS:  # A misspelt assumption may be its cause.
            return sentences(x for x in found if x.kind is OmissionKind.UNUSED_ASSUMPTION)
        return () if self.failed_stage else sentences(found)

    @property
    def fault_inside_steps(self) -> str:
        """The words for a divergence that has a timeline, after the name of the code."""
        if self.agreement is ConformanceVerdict.ERROR:
            return "could not be judged"
        return "fails inside a step" if self.failed_stage is CampaignStage.CRASHES else "has a race"

    @property
    def is_cut_short(self) -> bool:
        """True if time ran out for some work."""
        return any(omission.kind is OmissionKind.UNFINISHED_WORK for omission in self.left_out)

    @property
    def never_shown(self) -> tuple[str, ...]:
        """The variables, and the parts of others, that the adapter hid in every state."""
        compared = self.comparison.variables
        return (*(name for name, times in compared.items() if not times), *self.comparison.hidden)

    @property
    def not_checked(self) -> tuple[str, ...]:
        """The `unjudged` claims and overlaps, in words."""
        return sentences(self.unjudged)

    def _hidden_state(self, part: str) -> Omission:
        """The doubt about a hidden variable or part, which names the steps that it leaves open."""
        variable = re.split(r"\W", part)[0]
        steps = tuple(action for name, action in self.comparison.hidden_changes if name == variable)
        return replace(OmissionKind.HIDDEN_STATE.of(part), steps=steps)

    def omissions(self, *, beyond: bool) -> Iterator[Omission]:
        """List the omissions. `beyond` is true if forbidden steps were to be tried."""
        yield from (group.doubt for group in self.doubted if group.doubt)
        undecided = list(self._undecided())
        if self.transitions.sessions or not undecided:  # Otherwise nothing was asked of `project`.
            yield from map(self._hidden_state, self.never_shown)
        for effect in self.comparison.unchecked_effects:
            is_all = effect == ALL_EFFECTS
            yield OmissionKind.EFFECTS.of() if is_all else OmissionKind.UNCOMPARED_EFFECT.of(effect)
        taken = self.larger.actions if self.larger else {}
        actions = self.transitions.actions
        undriven = [n for n, (driven, _) in actions.items() if not (driven or taken.get(n))]
        if self.faults.crashes:
            undriven = [name for name in undriven if name not in self.recovery_actions]
        if not any(omission.variant in _EXPLAINING for omission in self.left_out):
            yield from undecided
        if undecided:  # They are why the code has not taken the actions that are enabled.
            undriven = [name for name in undriven if not actions[name][1]]
        if {CampaignStage.TRANSITIONS, CampaignStage.LARGER}.intersection(self.stages):
            yield from map(self._undriven, undriven)
        yield from OmissionKind.PARTIAL_REFUSAL.each(self.forbidden.halfway)
        yield from pending_work(self.comparison.pending)
        if not {CampaignStage.CRASHES, CampaignStage.OVERLAPS}.issubset(self.stages):
            yield from OmissionKind.EARLY_ANSWER.each(self.comparison.early_answers)
        yield from self._of_guards(beyond=beyond)
        if self.control is not Control.SCHEDULED and not self.is_program:
            crashes = "" if self.faults.can_tear else "crashes inside steps and "
            yield OmissionKind.UNSCHEDULED.of(crashes)
        overlaps = self.overlaps
        if overlaps is not None and overlaps.search.trivial and not overlaps.search.schedules:
            is_explained = any(x.variant is Variant.BLOCKING_REQUEST for x in self.left_out)
            if overlaps.should_wait and not is_explained:
                yield Variant.UNINTERRUPTED.of()
        elif overlaps is None or not overlaps.cases:
            never = OmissionKind.NO_OVERLAP.of()
            is_unselected = overlaps is None and self.control is Control.SCHEDULED
            yield replace(never, own_remedy="run the stage `overlaps`") if is_unselected else never
        else:
            yield OmissionKind.SAMPLE.of("other schedules of overlapping steps")
            if self.is_program:
                yield OmissionKind.SAMPLE.of("races without a file call, which show only by luck")
            else:
                yield OmissionKind.FIXED_SLEEPS.of()
        is_named = any(x.kind is OmissionKind.SAME_NODE_OVERLAP for x in self.left_out)
        if overlaps is not None and not (overlaps.same_node or is_named):
            yield OmissionKind.SAME_NODE_OVERLAP.of()
        yield from overlaps.doubts if overlaps else ()
        yield from self.unjudged
        yield from self.left_out
        yield from OmissionKind.BOUND.each(self.transitions.bounds)
        yield from map(stopped, self.reasons)

    def _undriven(self, action: str) -> Omission:
        """Background work may pass all states that enable an action."""
        doubt = OmissionKind.UNDRIVEN_ACTION.of(action)
        _, enabled = self.transitions.actions[action]
        return replace(doubt, own_remedy=_SLOW_DOWN) if enabled and self.has_background else doubt

    def _of_guards(self, *, beyond: bool) -> Iterator[Omission]:
        if beyond:
            bounded = {step.partition("(")[0] for step in self.forbidden.excused}
            refused = self.forbidden.refused
            unrefused = (name for name in refused if not (refused[name] or name in bounded))
            yield from OmissionKind.UNREFUSED_ACTION.each(unrefused)
        else:
            yield OmissionKind.FORBIDDEN_STEP.of()
        for guard in self.guards:
            yield from guard.omissions()

    def _undecided(self) -> Iterator[Omission]:
        """A doubt for each reason for which steps have no verdict."""
        steps: dict[str, dict[str, None]] = {}
        for first in (group.first for group in self.groups):
            if first.outcome is Outcome.INCONCLUSIVE:
                reason = first.reason_parts.happened if first.reason_parts else first.reason
                name = first.label.action if first.label else "the start"
                steps.setdefault(reason, {})[name] = None
        for reason, names in steps.items():
            yield OmissionKind.UNDECIDED_STEP.of(f"{', '.join(names)} had no verdict: {reason}")

    @property
    def agreement(self) -> ConformanceVerdict:
        """The verdict. An adapter error takes precedence, since it makes divergences unreliable.

        One on a forbidden step does not: it had a session to itself.
        """
        outcomes = {
            divergence.outcome for divergence in self.divergences if not divergence.is_untried
        }
        if outcomes <= {Outcome.INCONCLUSIVE}:
            outcomes = {divergence.outcome for divergence in self.divergences}
        if Outcome.ADAPTER_ERROR in outcomes:
            return ConformanceVerdict.ERROR
        if outcomes - {Outcome.INCONCLUSIVE}:
            return ConformanceVerdict.DIVERGED
        is_partial = self.transitions.covered < self.transitions.wanted
        if outcomes or self.reasons or is_partial:
            return ConformanceVerdict.INCONCLUSIVE
        return ConformanceVerdict.CONFORMS


def with_evidence(result: Conformance, record: StepRecord, instance: Instance) -> Conformance:
    """Add what the record shows. Doubts about evidence concern only a campaign that has passed."""
    reader = RecordReader(record, {action.name: action.kind for action in instance.ir.actions})
    result = replace(result, evidence=reader.evidence)
    if result.divergences or result.reasons:
        return result
    return replace(
        result,
        left_out=(*result.left_out, *reader.omissions()),
        never_ran=reader.never_ran(),
        reasons=(NO_CODE,) if reader.ran_no_code else (),
    )


def campaign_meta(instance: Instance, note: str) -> TraceMeta:
    """The header of a trace that a campaign has found in an instance."""
    return TraceMeta(
        model=instance.name,
        parameters=stored(instance.parameters),
        flaws=instance.flaws,
        engine="conform",
        processes=instance.processes,
        note=note,
    )


def campaign_trace(instance: Instance, run: SpecRun, note: str, **meta: Any) -> Trace:
    """A run with that header, and further fields of it."""
    names = tuple(variable.name for variable in instance.ir.variables)
    return Trace(names, run.states, run.labels, replace(campaign_meta(instance, note), **meta))


def divergence_of(stopped: ReplayStopped, state: State, label: Label | None) -> Divergence:
    """The divergence of a run that was stopped in a step out of a state, or at its start."""
    return Divergence(
        state=state,
        label=label,
        outcome=stopped.outcome,
        reason=stopped.reason,
        differences=stopped.differences,
        reason_parts=stopped.reason_parts,
    )


def result_group(wrong: WrongResult, instance: Instance) -> DivergenceGroup:
    """The divergence of a wrong result. `instance` is the spec in any size."""
    run = wrong.run
    own = SpecRun(run.states, run.labels)
    trace = campaign_trace(
        instance, own, wrong.reason, parameters=run.parameters, keys=run.keys, needs_result=True
    )
    parts = ReasonParts(wrong.reason, only_states=True)
    stopped = ReplayStopped(Outcome.STATE_MISMATCH, parts, wrong.differences)
    return DivergenceGroup(divergence_of(stopped, run.states[-2], wrong.label), 1, trace)
