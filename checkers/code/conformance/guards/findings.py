"""Puts a missing guard, and the assumptions of an adapter, into the forms of a result."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace

from quorate.harness.lockstep.stops import ReasonParts, ReplayStopped
from quorate.language.base.kinds import Kind
from quorate.language.guards import Guard
from quorate.support.omissions import OmissionKind
from quorate.support.plurals import counted
from quorate.traces.differences import state_differences
from quorate.traces.formatting import step_text
from quorate.traces.spec_run import SpecRun
from quorate.traces.trace import Outcome

from ...roles.guards import GuardRule
from ..result import Divergence, DivergenceGroup, MissingGuard, campaign_trace, divergence_of
from ..tested_guards import GuardVerdict, TestedGuard
from .graph import Edge, UnguardedGraph, guards_of, spec_steps

_REFUSALS = 3  # that a finding lists


def finding_of(graph: UnguardedGraph, run: list[Edge]) -> DivergenceGroup:
    """The divergence of code that has taken a run, and has broken a claim at its end."""
    run = spec_steps(run)
    last = run[-1]
    assert last.seen is not None
    claim = last.violation
    reason = f"{claim} is false in the code's own state after {counted(len(run), 'step')}"
    sources = (graph.states[step.source] for step in run)
    states = tuple(map(graph.forms.state, (*sources, last.seen.values)))
    labels = tuple(graph.forms.label(step.label) for step in run)
    at, edge = next((at, x) for at, x in enumerate(run) if x.is_surprising)
    right = edge.source if edge.dropped or edge.target is None else edge.target
    after = dict(zip(graph.semantics.variables, states[at + 1], strict=True))
    first = Divergence(
        state=states[at],
        label=labels[at],
        outcome=Outcome.UNEXPECTED_EFFECT if edge.dropped else Outcome.STATE_MISMATCH,
        reason=reason,
        differences=state_differences(graph.named(right), after),
        beyond=bool(edge.dropped),
    )
    instance = graph.rule.instance
    if not edge.dropped:  # The code differs in a run of the spec.
        states = *states[: at + 1], graph.forms.state(graph.states[right])
        expected = SpecRun(states, labels[: at + 1])
        return DivergenceGroup(first, 1, campaign_trace(instance, expected, reason))
    guards = sorted(set(guards_of(run)), key=lambda guard: guard.text)
    names = ", ".join(f"`{guard.name}`" for guard in guards)
    note = f"the code lacks {names}"
    whole = SpecRun(states, labels)
    attempt = campaign_trace(instance, whole.until(at), note, forbidden=labels[at])
    kind = graph.semantics.safety[claim].value
    trace = campaign_trace(instance, whole, note, property=claim, property_kind=kind)
    if (edge is last and not last.seen.can_go_on) or not all(map(graph.forms.can_save, states)):
        trace = attempt
    doubt = OmissionKind.MISSING_GUARD.of(names, reason, next(guards_of(run)).place)
    return DivergenceGroup(first, 1, trace, doubt=doubt, guard=MissingGuard(names, claim, attempt))


def forbidden_change(
    graph: UnguardedGraph, guard: Guard, run: Sequence[Edge], step: Edge
) -> DivergenceGroup:
    """The doubt about a run of the design, whose last `step` changes the state unguarded."""
    assert step.seen is not None
    run = spec_steps(run)
    states = tuple(graph.forms.state(graph.states[edge.source]) for edge in run)
    *labels, label = (graph.forms.label(edge.label) for edge in run)
    after = dict(zip(graph.semantics.variables, step.seen.values, strict=True))
    differences = state_differences(graph.named(step.source), after)
    fields = ", ".join(dict.fromkeys(difference.field for difference in differences))
    reason = f"{step_text(label)} changes {fields} in step {len(run)}"
    first = Divergence(
        states[-1], label, Outcome.UNEXPECTED_EFFECT, reason, differences, beyond=True
    )
    way = SpecRun(states, tuple(labels))
    trace = campaign_trace(graph.rule.instance, way, reason, forbidden=label)
    doubt = OmissionKind.FORBIDDEN_CHANGE.of(f"`{guard.name}`", reason, guard.place)
    return DivergenceGroup(first, 1, trace, doubt=doubt)


def fatal_step(
    graph: UnguardedGraph, run: list[Edge], stopped: ReplayStopped, refused: list[Edge]
) -> DivergenceGroup:
    """The divergence of a program that has failed in the last step of a run.

    The steps that it has `refused` on the way may be the cause, but no trace can have them.
    """
    if refused:
        steps = ", ".join(step_text(step.label) for step in refused[-_REFUSALS:])
        text = f"{stopped.reason}; it has just refused {steps}, which a replay does not ask for"
        stopped = ReplayStopped(stopped.outcome, ReasonParts(text, fate=stopped.reason_parts.fate))
    run = spec_steps(run)
    *way, last = run
    states = [graph.forms.state(graph.states[step.source]) for step in run]
    labels = [graph.forms.label(step.label) for step in run]
    first = replace(divergence_of(stopped, states[-1], labels[-1]), beyond=bool(last.dropped))
    instance = graph.rule.instance
    if not last.dropped and last.target is not None:
        states.append(graph.forms.state(graph.states[last.target]))
        whole = SpecRun(tuple(states), tuple(labels))
        return DivergenceGroup(first, 1, campaign_trace(instance, whole, stopped.reason))
    before = SpecRun(tuple(states), tuple(labels[: len(way)]))
    trace = campaign_trace(instance, before, stopped.reason, forbidden=labels[-1])
    doubt = OmissionKind.UNTESTED_GUARD.of(labels[-1].action, stopped.reason)
    return DivergenceGroup(first, 1, trace, doubt=doubt)


def assumed_guards(rule: GuardRule) -> Iterator[TestedGuard]:
    """An entry for each assumption of the adapter that applies."""
    for entry in filter(rule.applies, rule.assumptions.entries):
        action = entry.action
        name = f"every {action.value} step" if isinstance(action, Kind) else action
        yield TestedGuard(name, entry.condition, GuardVerdict.ASSUMED, because=entry.because)


def waiting_guards(rule: GuardRule, guards: Iterable[Guard]) -> Iterator[TestedGuard]:
    """An entry for each guard that was not tested because it waits for a message."""
    for guard in guards:
        awaited = ", ".join(sorted(guard.reads & rule.network.receipt(guard.action).variables))
        because = f"it waits for a message in {awaited}, and Quorate makes up no message"
        if guard not in rule.waiting:
            because = "it only rules out messages that seem to be for another step or another node"
        verdict = GuardVerdict.WAITING
        yield TestedGuard(guard.action, guard.text, verdict, place=guard.place, because=because)
