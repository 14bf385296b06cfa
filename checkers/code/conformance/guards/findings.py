"""Puts a missing guard, and the assumptions of an adapter, into the forms of a result."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from dataclasses import replace

from quorate.language.base.kinds import Kind
from quorate.language.guards import Guard
from quorate.language.instance import Instance
from quorate.support.omissions import OmissionKind
from quorate.support.plurals import counted
from quorate.traces.differences import state_differences
from quorate.traces.trace import Outcome, Trace

from ..result import Divergence, DivergenceGroup, MissingGuard, campaign_meta
from ..tested_guards import GuardVerdict, TestedGuard
from .graph import Edge, UnguardedGraph
from .rule import GuardRule


def finding_of(graph: UnguardedGraph, instance: Instance, run: list[Edge]) -> DivergenceGroup:
    """The divergence of code that has taken a run, and has broken a claim at its end."""
    last = run[-1].seen
    assert last is not None
    assert last.broken is not None
    claim = last.broken.name
    at, edge = next((at, edge) for at, edge in enumerate(run) if edge.dropped)
    guards = sorted({guard for step in run for guard in step.dropped}, key=lambda x: x.text)
    names = ", ".join(f"`{guard.action}: {guard.text}`" for guard in guards)
    reason = f"{claim} is false in the code's own state after {counted(len(run), 'step')}"
    variables = tuple(graph.semantics.variables)
    states = tuple(map(graph.forms.state, (*(graph.states[x.source] for x in run), last.values)))
    labels = tuple(graph.forms.label(step.label) for step in run)
    meta = campaign_meta(instance, f"the code lacks {names}")
    attempt = Trace(variables, states[: at + 1], labels[:at], replace(meta, forbidden=labels[at]))
    kind = graph.semantics.safety[claim].value
    trace = Trace(variables, states, labels, replace(meta, property=claim, property_kind=kind))
    if last.target is None and edge is run[-1]:  # No trace can hold the last state.
        trace = attempt
    after = dict(zip(variables, states[at + 1], strict=True))
    first = Divergence(
        state=states[at],
        label=labels[at],
        outcome=Outcome.UNEXPECTED_EFFECT,
        reason=reason,
        differences=state_differences(graph.named(edge.source), after),
        beyond=True,
    )
    place = min(edge.dropped, key=lambda guard: guard.place.line).place
    doubt = OmissionKind.MISSING_GUARD.of(names, reason, place)
    return DivergenceGroup(first, 1, trace, doubt=doubt, guard=MissingGuard(names, claim, attempt))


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
