"""The state graph with rates: a Markov chain, in which some nodes may be left to a scheduler."""

from __future__ import annotations

from dataclasses import dataclass

import numpy as np

from quorate.support.errors import FileError
from quorate.support.limits import Limit, LimitReached

from ..explorer.bfs.expansion import Rows
from .rates import INSTANT, RACE, START
from .solving import clock
from .solving.elimination import Flags, Floats, Ints
from .solving.process import MarkovProcess
from .steps import RowNumbering
from .transitions import RateAndCosts, RateAssigner, RatedTransitions

_BATCH = 4096
_EDGES_A_STATE = 40  # on average, of as many states as may be stored


@dataclass(frozen=True)
class MarkovChain:
    """The nodes are the states, then the start, then choices within steps and ends at a `within`.

    1. Time passes only in `timed` nodes. The edges out of others have weights, and no rates.
    2. A node that `decides` takes any one of its edges, of which it has several.
    3. A `bound` node is outside the constraint or behind a `within`, and has no edges.
    4. `truth` has a column for each method. Within a step, the values are those before it.
    """

    mover: RateAssigner
    rows: Rows
    timed: Flags
    decides: Flags
    bound: Flags
    truth: Flags
    source: Ints
    target: Ints
    effect: Ints
    weight: Floats

    @property
    def start(self) -> int:
        """The node before the initial states."""
        return len(self.rows)

    def process(self, faster: tuple[int, float] = (-1, 1.0)) -> MarkovProcess:
        """The chain with its rates. `faster` is the number of one, and a factor for it."""
        values = np.array([one.value for one in self.mover.rates.rates] + [1.0])
        values[values == INSTANT] = 1
        values[faster[0]] *= faster[1]
        of_effect = values[[one.rule for one in self.mover.effects.items]]
        rate = self.weight * np.where(self.timed[self.source], of_effect[self.effect], 1)
        return MarkovProcess(self.source, self.target, rate, self.decides, self.start)

    def costs(self, counter: int) -> Floats:
        """The cost of each edge."""
        of_effect = [one.costs[counter] if one.costs else 0.0 for one in self.mover.effects.items]
        return np.array(of_effect)[self.effect]

    def effects(self, edges: Flags | Ints) -> list[RateAndCosts]:
        """The distinct effects of some edges."""
        items = self.mover.effects.items
        return [items[at] for at in np.flatnonzero(np.bincount(self.effect[edges]))]

    def open_choice(self, nodes: Flags) -> str:
        """Name a choice among some nodes that has no probabilities, and say how to give them."""
        node = int(np.flatnonzero(nodes & self.decides)[0])
        names = sorted({one.action for one in self.effects(self.source == node)})
        if node == self.start:
            return unweighed(START, names)
        return unweighed(RACE if node < self.start else names[0], names)

    def undecided(self, nodes: Flags, what: str) -> FileError:
        """The error for something that an open choice among some nodes leaves without a value."""
        return FileError(f"{self.mover.rates.file}: {what} {self.open_choice(nodes)}")


def unweighed(key: str, actions: list[str]) -> str:
    """Words for an open choice, whose key under `[choices]` is given."""
    what = {
        START: "among the initial states",
        RACE: f"among instant steps of {' and '.join(actions)}",
    }.get(key, f"in {key}")
    advice = f'give them under [choices], as in {key} = "uniform"'
    return f"the choice {what}, which has no probabilities: {advice}"


class _MarkovChainBuilder:
    """Collects edges. Until all states are counted, the node behind them at `k` is `-1 - k`."""

    def __init__(self, mover: RateAssigner) -> None:
        self.mover = mover
        self.stepper = mover.stepper
        self.numbering = RowNumbering()
        self.rows: list[Rows] = []
        self.flags: list[tuple[Flags, Flags, Flags]] = []  # inside, instant, truth
        self.edges: list[tuple[Ints, Ints, Ints, Floats]] = []
        self.origin = [-1]  # of each further node: the state that it belongs to
        self.deciding = [not mover.rates.is_uniform(START)]
        self.ends: dict[str, int] = {}

    def numbered(self, rows: Rows) -> Ints:
        numbers, new = self.numbering(rows)
        self.rows += [new[at : at + _BATCH] for at in range(0, len(new), _BATCH)]
        return numbers

    def begin(self) -> None:
        initial = self.numbered(self.stepper.canonical(self.stepper.initial()))
        effect = self.mover.effects(RateAndCosts(START, -1, ()))
        same = np.ones(len(initial), np.int32)
        self.edges.append((-same, initial, effect * same, same.astype(float)))

    def expand(self, rows: Rows, first: int) -> None:
        inside, truth = self.stepper.judged(rows)
        moves = self.mover(rows[inside])
        source = np.flatnonzero(inside)[moves.source].astype(np.int32)
        instant = np.zeros(len(rows), bool)
        instant[source[moves.instant]] = True
        self.flags.append((inside, instant, truth))
        target = self.numbered(self.stepper.canonical(moves.rows))
        for number, one in enumerate(self.mover.effects.items):
            if one.cut and (cut := moves.effect == number).any():
                if one.action not in self.ends:
                    self.ends[one.action] = -1 - len(self.origin)
                    self.origin.append(-1)
                    self.deciding.append(False)
                target[cut] = self.ends[one.action]
        source += first
        self._choices_apart(moves, source)
        weight = moves.weight * np.where(source < 0, 1, moves.speed)
        self.edges.append((source, target, moves.effect, weight))

    def _choices_apart(self, moves: RatedTransitions, source: Ints) -> None:
        """Let choices begin at a node of their own, unless they are rates of the state."""
        apart = (moves.open | moves.instant) & (np.bincount(moves.group)[moves.group] > 1)
        if apart.any():
            at = np.flatnonzero(apart)
            _, first, node = np.unique(moves.group[at], return_index=True, return_inverse=True)
            first = at[first]
            nodes = -1 - len(self.origin) - np.arange(len(first), dtype=np.int32)
            effects = self.mover.effects
            free = [effects(one._replace(costs=())) for one in list(effects.items)]
            entering = np.array(free, np.int32)[moves.effect[first]]
            self.edges.append((source[first], nodes, entering, moves.speed[first]))
            self.origin += source[first].tolist()
            self.deciding += moves.open[first].tolist()
            source[at] = nodes[node]

    def chain(self) -> MarkovChain:
        states = len(self.numbering)
        further = len(self.origin)
        inside, instant, truth = map(np.concatenate, zip(*self.flags, strict=True))
        source, target, effect, weight = map(np.concatenate, zip(*self.edges, strict=True))
        self.edges.clear()
        for ends in (source, target):
            ends[ends < 0] = states - 1 - ends[ends < 0]
        bound = np.append(~inside, np.zeros(further, bool))
        bound[[states - 1 - one for one in self.ends.values()]] = True
        racing = instant & (not self.mover.rates.is_uniform(RACE))
        decides = np.append(racing, self.deciding)
        # Options that lead to the same node at the same cost are one.
        options = np.flatnonzero(decides[source])
        kinds: dict[tuple[float, ...], int] = {}
        cost = np.array([kinds.setdefault(e.costs, len(kinds)) for e in self.mover.effects.items])
        keys = np.column_stack([source[options], target[options], cost[effect[options]]])
        distinct = options[np.unique(keys, axis=0, return_index=True)[1]]
        kept = ~decides[source]
        kept[distinct] = True
        decides &= np.bincount(source[distinct], minlength=len(decides)) > 1
        timed = np.append(~instant, np.zeros(further, bool)) | bound
        origin = np.array(self.origin)
        truth = np.concatenate([truth, truth[origin] & (origin >= 0)[:, None]])
        edges = source[kept], target[kept], effect[kept], weight[kept]
        rows = np.concatenate(self.rows)
        return MarkovChain(self.mover, rows, timed, decides, bound, truth, *edges)


def chain_of(mover: RateAssigner, most: int) -> MarkovChain:
    """The chain of all reachable states. Raises FileError, and LimitReached beyond `most`."""
    builder = _MarkovChainBuilder(mover)
    builder.begin()
    if _follows_every_step(mover):
        mover(builder.rows[0])  # a missing rate is better told before a long search
        if (every := mover.stepper.every_state(most, clock.check_deadline())) is not None:
            builder.numbered(every)
    done = batches = edges = 0
    while batches < len(builder.rows):
        clock.check_deadline()
        waiting = builder.rows[batches : batches + _BATCH]
        taken = max(1, int(np.searchsorted(np.cumsum(list(map(len, waiting))), _BATCH, "right")))
        rows = np.concatenate(waiting[:taken])
        builder.expand(rows, done)
        done = done + len(rows)
        batches = batches + taken
        edges = edges + len(builder.edges[-1][0])
        if len(builder.numbering) > most or edges > _EDGES_A_STATE * max(most, 10**6):
            raise LimitReached("the graph is too large to store", Limit.STATES)
    mover.require_all_used()
    return builder.chain()


def _follows_every_step(mover: RateAssigner) -> bool:
    """True if the chain has all states that the explorer's search finds."""
    rates = mover.rates
    actions = mover.stepper.instance.ir.actions
    timed = all(0 < rule.value < INSTANT for one in actions for rule in rates.of_action(one))
    timed = timed and not rates.methods
    return timed and not any(rule.tables != ({},) * len(rule.tables) for rule in rates.choices)
