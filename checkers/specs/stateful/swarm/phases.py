"""Draws the phases of runs: which actions are likely, and which nodes are paused.

Some steps undo the progress of others, so leaving them out for a while exposes more bugs (Groce et
al., 'Swarm testing', ISSTA 2012).
"""

from __future__ import annotations

import random
from collections.abc import Sequence
from typing import NamedTuple

from quorate.language.base.kinds import Kind

# The shares of phases that favour deliveries, hold messages back, and pause nodes.
_CALM = 0.5
_HOLDING_BACK = 0.35
_PAUSING = 0.5
# Weights. An action that is switched off is still taken if no other is enabled.
_OFF = 1
_USUAL = 1 << 16


class Phase(NamedTuple):
    """The rules for up to `length` steps. A run that begins with them takes `run_length` steps.

    `weights` are by action. Of 256 arguments of steps, such as messages, `held_back` have to wait.
    """

    run_length: int
    length: int
    held_back: int
    weights: list[int]


def draw_phase(kinds: Sequence[Kind], chance: random.Random) -> Phase:
    """Draw a phase for actions of these kinds."""
    share_off = chance.random() * 0.5
    spread = chance.random() * 6
    factors = dict.fromkeys(kinds, 1.0)
    if chance.random() < _CALM:
        # A protocol gets far only while its messages outrun its timeouts and faults.
        share_off /= 4
        factors |= {kind: 1 / 8 for kind in kinds if kind.is_fault or kind is Kind.TIMEOUT}
        factors[Kind.DELIVER] = 8
    weights = [int(_USUAL * factors[kind] * 2 ** (spread * chance.random())) for kind in kinds]
    run_length = 1 << chance.randint(3, 6)
    length = 1 << chance.randint(2, 7)
    while chance.random() < 1 / 8 and run_length < 1 << 20:
        run_length *= 4
        length *= 4
    return Phase(
        run_length=run_length,
        length=length,
        held_back=chance.randrange(128) if chance.random() < _HOLDING_BACK else 0,
        weights=[_OFF if chance.random() < share_off else weight for weight in weights],
    )


def draw_paused(node_sets: Sequence[Sequence[int]], chance: random.Random) -> tuple[int, int]:
    """Choose nodes to pause, given the bits of each. Return their bits, and those of the others.

    They are neighbours, and often the largest minority, so that quorums overlap in few nodes.
    """
    if not node_sets or chance.random() >= _PAUSING:
        return 0, 0
    (nodes,) = chance.choices(node_sets, [len(nodes) ** 2 for nodes in node_sets])
    count = chance.choice((len(nodes) // 2, (len(nodes) - 1) // 2, chance.randrange(len(nodes))))
    first = chance.randrange(len(nodes))
    paused = sum([*nodes, *nodes][first : first + count])
    return paused, sum(nodes) - paused
