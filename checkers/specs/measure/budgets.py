"""Tells a budget of faults from lasting damage, by the chain alone.

After either, a fault can never strike again. Damage shows: other steps or the goal are no longer
what they were. A budget leaves a state that behaves like one in which the fault still strikes.
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass

import numpy as np

from quorate.language.ir.nodes import Kind, SpecIR

from .chain import MarkovChain
from .solving import clock
from .solving.elimination import Flags, Ints, sum_at
from .solving.process import MarkovProcess


@dataclass(frozen=True)
class SpentFault:
    """A fault that runs can lose for good before their goal.

    If it `is_damage`, the chain shows that it is no budget. It may be that neither is certain.
    """

    name: str
    is_budget: bool
    is_damage: bool


def steps_of(chain: MarkovChain, actions: set[str]) -> Flags:
    """The edges on which some actions change the state."""
    own = np.array([one.action in actions for one in chain.mover.effects.items])
    steps: Flags = own[chain.effect] & (chain.source != chain.target)
    return steps


def behaviours(chain: MarkovChain, edges: Flags, seen: Flags) -> Ints:
    """Number the nodes so that equal numbers mean equal behaviour along some edges (bisimulation).

    `seen` has a row of visible facts for each node.
    """
    edges = edges & (chain.source != chain.target)
    source = chain.source[edges]
    target = chain.target[edges]
    steps = _mixed(_mixed(chain.effect[edges] + 1) + chain.weight[edges].view(np.uint64))
    facts = np.column_stack([seen, chain.timed, chain.bound])
    classes = facts @ 2 ** np.arange(facts.shape[1])
    count = 0
    while True:
        clock.check_deadline()
        signature = _mixed(classes)
        np.add.at(signature, source, _mixed(steps + signature[target]))
        distinct, classes = np.unique(signature, return_inverse=True)
        if len(distinct) <= count:
            return classes
        count = len(distinct)


def _mixed(numbers: Ints) -> Ints:
    """A hash of each number."""
    found = numbers.astype(np.uint64)
    for _ in range(2):
        found = (found ^ found >> np.uint64(31)) * np.uint64(0x9E3779B97F4A7C15)
    return found


def spent_faults(
    chain: MarkovChain, process: MarkovProcess, ir: SpecIR, before: Flags, goal: Flags
) -> Iterator[SpentFault]:
    """The faults that can never strike again in some of the nodes `before` the goal."""
    faults = [one for one in ir.actions if one.kind.is_fault]
    over = {}
    for one in faults:
        if (own := steps_of(chain, {one.name})).any():
            live = (np.bincount(chain.source[own], minlength=process.size) > 0) | chain.bound
            over[one.name] = before & ~np.isfinite(process.distances(live, back=True))
    on = before[chain.source]
    strikes = on & steps_of(chain, set(over))
    hopeless = ~np.isfinite(process.distances(goal | chain.bound, back=True))
    origin = np.arange(process.size)  # of a choice within a step, the state before the step
    origin[chain.target[chain.target > chain.start]] = chain.source[chain.target > chain.start]
    for fault in faults:
        dead = over.get(fault.name, before & False)
        if not dead.any() or chain.mover.rates.is_start_up(fault):
            continue
        # Faults that share a budget end together.
        together = {name for name, nodes in over.items() if nodes[dead].all()}
        like = behaviours(chain, on & ~steps_of(chain, together), goal)
        own = on & steps_of(chain, {fault.name})
        has_twin = np.isin(like, like[dead])
        harms = (like[origin[chain.source]] != like[chain.target]) & (chain.target < chain.start)
        recovers = (own & harms & has_twin[origin[chain.source]] & before[chain.target]).any()
        # One strike, after which all the others that it could have hit are safe.
        victims = sum_at(chain.source, chain.weight * own, process.size)[origin[chain.source]]
        spares = (
            own & ~harms & (chain.target < chain.start) & dead[chain.target] & (victims > 1.5)
        ).any()
        last = strikes & ~dead[chain.source] & dead[chain.target]
        if recovers or spares or last.any():
            is_budget = bool(recovers or spares or hopeless[chain.start])
            goes_on = (dead[chain.source] & ~strikes & (chain.source != chain.target)).any()
            shows = fault.kind is Kind.CRASH and not has_twin[origin[chain.source[own]]].any()
            unsure = hopeless[chain.target[last]].any() or (goes_on and not shows)
            yield SpentFault(fault.name, is_budget, not (is_budget or unsure))
