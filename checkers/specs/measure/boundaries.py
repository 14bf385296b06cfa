"""Finds where a chain stops being the system: at a bound, with a budget used up, or in parts."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass

import numpy as np

from quorate.language.ir.bounds import bounds_of
from quorate.language.ir.nodes import Action, Apply, Op, Require, SpecIR
from quorate.language.ir.walk import find, state_read, state_written
from quorate.support.errors import FileError
from quorate.support.omissions import Cause, Omission, OmissionKind, Variant

from .budgets import behaviours, spent_faults, steps_of
from .chain import MarkovChain
from .quantities import state_text
from .rates import START
from .solving import clock
from .solving.elimination import Flags
from .solving.process import MarkovProcess

START_UP = "if the system is like that, list it under [bounds] start_up"
PERMANENT = "if the damage is never repaired, list the fault under [bounds] permanent"
_BATCH = 256


@dataclass(frozen=True)
class MarkovCutoff:
    """Nodes from which on the chain says nothing about the system, and the words for them."""

    nodes: Flags
    text: str


def bound_text(ir: SpecIR, action: str) -> str:
    """Words for the `within` of an action."""
    beyond = {text for one in ir.actions if one.name == action for text in bounds_of(one.body)}
    return f"the bound in {action}" + (f" ({', '.join(sorted(beyond))})" if beyond else "")


def declared(chain: MarkovChain, ir: SpecIR, reached: Flags) -> MarkovCutoff | None:
    """The reached nodes that are behind a `within` or outside the constraint."""
    nodes = chain.bound & reached
    if not nodes.any():
        return None
    cut = {one.action for one in chain.effects(reached[chain.source]) if one.cut}
    names = [bound_text(ir, one) for one in sorted(cut)]
    names += ["the constraint"] if nodes[: chain.start].any() else []
    return MarkovCutoff(nodes, " or ".join(names))


def has_budget(action: Action) -> bool:
    """True if an action compares a number that it changes, as in `crashes < max_crashes`."""
    written = state_written(action.body)
    tests = (one for one in find(action.body, Apply) if one.op in (Op.LT, Op.LE))
    return any(state_read(one) & written for one in tests)


def dying(chain: MarkovChain, process: MarkovProcess, ir: SpecIR) -> list[tuple[Action, Flags]]:
    """The actions that happen only for a while, each with the lasting parts that lack it."""
    found = []
    moving = (chain.source != chain.target) & process.reachable[chain.source]
    early = {one.action for one in chain.effects(moving & ~process.lasting[chain.source])}
    for action in sorted(ir.actions, key=lambda one: not one.kind.is_fault):
        if action.name in early and not chain.mover.rates.is_start_up(action):
            own = moving & steps_of(chain, {action.name})
            lacking = process.lasting & ~np.isin(process.part, process.part[chain.source[own]])
            found += [(action, lacking)] if (lacking & ~chain.bound).any() else []
    return found


def end_of(
    chain: MarkovChain, process: MarkovProcess, ir: SpecIR, omissions: list[Omission]
) -> MarkovCutoff | None:
    """The end that a long-run figure would depend on. Raises FileError for several parts.

    A budget that is written with `require` shows as an action that dies out. An action of start-up
    does too. It is let pass if it comes before all steps that go on, unless it is a fault, counts
    itself, or leaves a measured method constant.
    """
    if end := declared(chain, ir, process.reachable):
        return end
    dead = dying(chain, process, ir)
    for action, nodes in dead:
        if has_budget(action):
            return MarkovCutoff(nodes, _after(f"{action.name} never happens"))
    if len(process.closed(process.reachable)) > 1:
        raise _several_parts(chain, process)
    names = " or ".join(action.name for action, _ in dead)
    late = chain.truth[process.lasting]
    ever = chain.truth[: chain.start]
    frozen = (late.all(axis=0) & ~ever.all(axis=0)) | (~late.any(axis=0) & ever.any(axis=0))
    if not process.lasting[chain.source].any():
        text = f"a state without steps, where it stops ({_state(chain, process.lasting)})"
        return MarkovCutoff(process.lasting, text)
    unread = not chain.mover.stepper.instance.compiled
    faults = any(action.kind.is_fault for action, _ in dead)
    if dead and (unread or frozen.any() or faults or _comes_late(chain, process, dead)):
        return MarkovCutoff(process.lasting, _after(f"{names} never happens"))
    if dead:
        text = f"long-run figures are of the time after the last {names}"
        omissions.append(OmissionKind.OUT_OF_SCOPE.of(text))
    return _used_up(chain, process, ir, ir.actions) or _without_budget(chain, process, ir)


def fault_budget(
    chain: MarkovChain,
    process: MarkovProcess,
    ir: SpecIR,
    among: Flags,
    goal: Flags,
    omissions: list[Omission],
) -> str:
    """Words for a budget of faults that is no `within`, and can be used up among some nodes."""
    spent = list(spent_faults(chain, process, ir, among, goal))
    for one in spent:
        if one.is_budget:
            advice = f"write the budget with `within`; {PERMANENT}"
            return f"a run can first reach {_after(f'{one.name} never happens', advice)}"
    omissions += Variant.GUESSED_DAMAGE.each(one.name for one in spent if not one.is_damage)
    if names := ", ".join(one.name for one in spent if one.is_damage):
        text = f"the damage of {names} is taken to be permanent"
        omissions.append(OmissionKind.OUT_OF_SCOPE.of(text, cause=Cause.GUESSED))
    faults = [one for one in ir.actions if one.kind.is_fault]
    if (process.lasting & among).any():
        end = _used_up(chain, process, ir, faults) or _without_budget(chain, process, ir)
        return f"a run can first reach {end.text}" if end else ""
    # Runs end at the goal. Before it, a fault that goes on may still lose some of its steps.
    inner = process.only(among[chain.source] & among[chain.target])
    going_on = _living(chain, inner) - {one.name for one in spent}
    faults = [one for one in faults if one.name in going_on]
    if (
        faults
        and inner.lasting[: chain.start].any()
        and (end := _used_up(chain, inner, ir, faults))
    ):
        omissions.append(Variant.GUESSED_BUDGET.of(f"a run can first reach {end.text}"))
    return ""


def never_striking(chain: MarkovChain, ir: SpecIR) -> list[Omission]:
    """A doubt for each fault that has a rate, and happens in no state."""
    notes = (f"{one.name} has a rate, but can never happen" for one in _idle_faults(chain, ir))
    return OmissionKind.IDLE_FAULT.each(notes)


def _idle_faults(chain: MarkovChain, ir: SpecIR) -> Iterator[Action]:
    rates = chain.mover.rates
    happen = {one.action for one in chain.effects(chain.effect >= 0)}
    for action in ir.actions:
        has_rate = not rates.is_start_up(action) and any(r.value for r in rates.of_action(action))
        if action.kind.is_fault and action.name not in happen and has_rate:
            yield action


def _after(stop: str, advice: str = f"let the spec forget its budget; {START_UP}") -> str:
    return f"a bound after which {stop} again ({advice})"


def _own(chain: MarkovChain, ir: SpecIR, action: Action) -> list[int]:
    """The variables that an action may both read and change."""
    own = state_written(action.body) & state_read(action.body)
    unread = not chain.mover.stepper.instance.compiled
    return [at for at, one in enumerate(ir.variables) if unread or one.name in own]


def _living(chain: MarkovChain, process: MarkovProcess) -> set[str]:
    return {one.action for one in chain.effects(process.lasting[chain.source])}


def _comes_late(
    chain: MarkovChain, process: MarkovProcess, dead: list[tuple[Action, Flags]]
) -> bool:
    """True if an action that dies out can come after one that goes on."""
    names = {action.name for action, _ in dead}
    steps = steps_of(chain, _living(chain, process) - names) & process.reachable[chain.source]
    running = process.distances(np.bincount(chain.target[steps], minlength=process.size) > 0)
    return bool(np.isfinite(running[chain.source[steps_of(chain, names)]]).any())


def _changes(chain: MarkovChain, nodes: Flags, among: set[int]) -> Iterator[tuple[str, int]]:
    """The action and the variable, for each change by a step from some nodes, while any is sought.

    Steps are taken anew, since symmetry renames the stored states.
    """
    states = np.flatnonzero((nodes & ~chain.bound)[: chain.start])
    mover = chain.mover
    states = np.random.default_rng(0).permutation(states)
    for begin in range(0, len(states) * bool(among), _BATCH):
        clock.check_deadline()
        rows = chain.rows[states[begin : begin + _BATCH]]
        moves = mover(rows)
        before = list(map(mover.stepper.state, rows))
        for source, effect, row in zip(moves.source, moves.effect, moves.rows, strict=True):
            if not among:
                return
            after = mover.stepper.state(row)
            action = mover.effects.items[effect].action
            yield from [(action, at) for at in among if before[source][at] != after[at]]


def _counts(value: object) -> bool:
    if isinstance(value, Mapping):
        return any(map(_counts, value.values()))
    return type(value) is int


def _used_up(
    chain: MarkovChain, process: MarkovProcess, ir: SpecIR, actions: Sequence[Action]
) -> MarkovCutoff | None:
    """The end of a budget that stops only some steps of an action, such as those that lose.

    It shows as a variable that the action changes only for a while: a number, a variable in a
    guard, or any other if the fault strikes in states that behave like none of the long run.
    """
    stepper = chain.mover.stepper
    living = _living(chain, process)
    first = stepper.state(chain.rows[0])
    late = stepper.state(chain.rows[np.flatnonzero(process.lasting & ~chain.bound)[0]])
    suspects = set()
    others = set()
    unread = not stepper.instance.compiled
    for action in actions:
        if action.name in living and not chain.mover.rates.is_start_up(action):
            guarded = state_read(tuple(find(action.body, Require)))
            for at in _own(chain, ir, action):
                if unread or _counts(late[at]) or ir.variables[at].name in guarded:
                    suspects.add((action.name, at))
                elif action.kind.is_fault and first[at] != late[at]:
                    others.add((action.name, at))
    early = process.reachable & ~process.lasting
    if others and early[: chain.start].any():
        like = behaviours(chain, chain.effect >= 0, chain.truth)
        unlike = (early & ~np.isin(like, like[process.lasting]))[chain.source]
        suspects |= {one for one in others if (unlike & steps_of(chain, {one[0]})).any()}
    among = {at for _, at in suspects if first[at] != late[at]}
    for _, at in _changes(chain, process.lasting & early[: chain.start].any(), among):
        among.discard(at)
    for name, at in _changes(chain, early, among):
        if (name, at) in suspects:
            text = _after(f"{name} never changes {ir.variables[at].name}")
            return MarkovCutoff(process.lasting, text)
    return None


def _without_budget(chain: MarkovChain, process: MarkovProcess, ir: SpecIR) -> MarkovCutoff | None:
    """The end of a fault that has a rate, and a budget of 0."""
    for action in _idle_faults(chain, ir):
        if has_budget(action):
            states = process.reachable & (np.arange(process.size) < chain.start)
            advice = 'if that is meant, its rate is "never"'
            return MarkovCutoff(states, f"a bound at which {action.name} never happens ({advice})")
    return None


def _state(chain: MarkovChain, nodes: Flags) -> str:
    stepper = chain.mover.stepper
    return state_text(stepper.instance, stepper.state(chain.rows[np.flatnonzero(nodes)[0]]))


def _several_parts(chain: MarkovChain, process: MarkovProcess) -> FileError:
    rates = chain.mover.rates
    parts = process.closed(process.reachable)
    meaning = "so the long run depends on which one a run enters"
    lines = [f"{rates.file}: the chain has {len(parts):,} parts that are never left, {meaning}"]
    for part in parts[:3]:
        nodes = process.part == part
        effect = chain.effects(nodes[chain.target] & ~nodes[chain.source])[0]
        start = "an initial state is in"
        if effect.action != START:
            start = f"{rates.rates[effect.rule].entry.place}: {effect.action} leads into"
        lines.append(f"  {start} the part with {_state(chain, nodes)}")
    lines.append("  add a step that leads back, or ask with --reach how likely each part is")
    return FileError("\n".join(lines))
