"""Finds where a chain stops being the system: at a bound, with a budget used up, or in parts."""

from __future__ import annotations

from dataclasses import dataclass

import numpy as np

from ...language.base.failures import FileError, abridged
from ...language.ir.bounds import bounds_of
from ...language.ir.nodes import Action, Apply, Op, SpecIR
from ...language.ir.walk import find, state_read, state_written
from ...traces.formatting import show
from .chain import Chain
from .rates import START
from .solving.elimination import Flags
from .solving.process import Process

_START_UP = "if that is meant, list it under [bounds] start_up"


@dataclass(frozen=True)
class End:
    """Nodes from which on the chain says nothing about the system, and the words for them."""

    nodes: Flags
    text: str


def bound_text(ir: SpecIR, action: str) -> str:
    """Words for the `within` of an action."""
    beyond = {text for one in ir.actions if one.name == action for text in bounds_of(one.body)}
    return f"the bound in {action}" + (f" ({', '.join(sorted(beyond))})" if beyond else "")


def declared(chain: Chain, ir: SpecIR, reached: Flags) -> End | None:
    """The reached nodes that are behind a `within` or outside the constraint."""
    nodes = chain.bound & reached
    if not nodes.any():
        return None
    cut = {one.action for one in chain.effects(reached[chain.source]) if one.cut}
    names = [bound_text(ir, one) for one in sorted(cut)]
    names += ["the constraint"] if nodes[: chain.start].any() else []
    return End(nodes, " or ".join(names))


def has_budget(action: Action) -> bool:
    """True if an action compares a number that it changes, as in `crashes < max_crashes`."""
    written = state_written(action.body)
    tests = (one for one in find(action.body, Apply) if one.op in (Op.LT, Op.LE))
    return any(state_read(one) & written for one in tests)


def dying(chain: Chain, process: Process, ir: SpecIR) -> list[tuple[Action, Flags]]:
    """The actions that happen only for a while, each with the lasting parts that lack it."""
    effects, found = chain.mover.effects.items, []
    moving = (chain.source != chain.target) & process.reachable[chain.source]
    early = {one.action for one in chain.effects(moving & ~process.lasting[chain.source])}
    for action in sorted(ir.actions, key=lambda one: not one.kind.is_fault):
        meant = any(one.covers(action.name, action.kind) for one in chain.mover.rates.start_up)
        if action.name in early and not meant:
            own = moving & np.array([one.action == action.name for one in effects])[chain.effect]
            lacking = process.lasting & ~np.isin(process.part, process.part[chain.source[own]])
            found += [(action, lacking)] if (lacking & ~chain.bound).any() else []
    return found


def end_of(chain: Chain, process: Process, ir: SpecIR, notes: list[str]) -> End | None:
    """The end that a long-run figure would depend on. Raises FileError for several parts.

    A budget that is written with `require` shows as an action that dies out. An action of start-up
    does too, so it must also be a fault, count itself, or leave a measured method constant.
    """
    if end := declared(chain, ir, process.reachable):
        return end
    dead = dying(chain, process, ir)
    for action, nodes in dead:
        if has_budget(action):
            return End(
                nodes, f"a bound after which {action.name} never happens again ({_START_UP})"
            )
    if len(process.closed(process.reachable)) > 1:
        raise _several_parts(chain, process)
    names = " or ".join(action.name for action, _ in dead)
    late, ever = chain.truth[process.lasting], chain.truth[: chain.start]
    frozen = (late.all(axis=0) & ~ever.all(axis=0)) | (~late.any(axis=0) & ever.any(axis=0))
    if not process.lasting[chain.source].any():
        return End(
            process.lasting,
            f"a state without steps, where it stops ({_state(chain, process.lasting)})",
        )
    unread = not chain.mover.stepper.instance.compiled
    if dead and (unread or frozen.any() or any(action.kind.is_fault for action, _ in dead)):
        return End(
            process.lasting, f"a bound after which {names} never happens again ({_START_UP})"
        )
    if dead:
        notes.append(f"long-run figures are of the time after the last {names}")
    return None


def _state(chain: Chain, nodes: Flags) -> str:
    stepper = chain.mover.stepper
    state = stepper.state(chain.rows[np.flatnonzero(nodes)[0]])
    both = zip(stepper.instance.ir.variables, state, strict=True)
    return abridged(", ".join(f"{one.name}={show(value)}" for one, value in both), 200)


def _several_parts(chain: Chain, process: Process) -> FileError:
    rates, parts = chain.mover.rates, process.closed(process.reachable)
    meaning = "so the long run depends on which one a run enters"
    lines = [f"{rates.file}: the chain has {len(parts):,} parts that are never left, {meaning}"]
    for part in parts[:3]:
        nodes = process.part == part
        effect = chain.effects(nodes[chain.target] & ~nodes[chain.source])[0]
        way = "an initial state is in"
        if effect.action != START:
            way = f"{rates.rates[effect.rule].entry.place}: {effect.action} leads into"
        lines.append(f"  {way} the part with {_state(chain, nodes)}")
    lines.append("  add a step that leads back, or ask with --reach how likely each part is")
    return FileError("\n".join(lines))
