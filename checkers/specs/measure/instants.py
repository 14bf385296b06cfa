"""States that last no time: they begin no outage, end none, and are no goal of `--reach`."""

from __future__ import annotations

from typing import NamedTuple

import numpy as np

from quorate.support.omissions import Omission, OmissionKind

from .chain import MarkovChain
from .solving.elimination import Flags, Ints
from .solving.process import MarkovProcess

NO_TIME = "states that last no time"


class Outages(NamedTuple):
    """A process in which a node without time is `well` if the last node with time was.

    Such a node is there twice, once for each case. `nodes` and `edges` have the chain's numbers.
    """

    process: MarkovProcess
    nodes: Ints
    edges: Ints
    well: Flags

    @classmethod
    def of(cls, chain: MarkovChain, process: MarkovProcess, well: Flags) -> Outages:
        """The outages of a condition. Without an instant step that changes it, nothing is added."""
        nodes = np.arange(process.size)
        edges = np.arange(len(chain.source))
        passing = ~chain.timed[chain.source] & (chain.source != chain.start)
        if not (passing & (well[chain.source] != well[chain.target])).any():
            return cls(process, nodes, edges, well)
        twice = np.flatnonzero(~chain.timed)
        unwell = nodes.copy()
        unwell[twice] = process.size + np.arange(len(twice))
        well = np.append(well | ~chain.timed, np.zeros(len(twice), bool))
        nodes = np.append(nodes, twice)
        edges = np.append(edges, edges[passing])
        source = np.append(chain.source, unwell[chain.source[passing]])
        target = chain.target[edges]
        target = np.where(well[source], target, unwell[target])
        rate = process.rate[edges]
        decides = process.decides[nodes]
        return cls(MarkovProcess(source, target, rate, decides, chain.start), nodes, edges, well)

    @property
    def begin(self) -> Flags:
        """The edges on which an outage begins."""
        found: Flags = self.well[self.process.source] & ~self.well[self.process.target]
        return found


def fleeting(chain: MarkovChain, process: MarkovProcess, true: Flags) -> Flags:
    """The states in which a condition is true, but can be false again before any time passes."""
    false = chain.timed & ~true
    false[chain.start :] = False
    at_once = process.only(~chain.timed[chain.source])
    found: Flags = true & np.isfinite(at_once.distances(false, back=True))
    found[chain.start :] = False
    return found


def is_event(chain: MarkovChain, condition: str, true: Flags) -> bool:
    """True for a method that only states without time make true, such as the end of a round."""
    return not condition.startswith("not ") and not (true & chain.timed)[: chain.start].any()


def without_duration(condition: str, *, counted: bool) -> Omission:
    """The note on a goal that an instant step leaves."""
    if counted:
        return OmissionKind.NO_DURATION.of(f"{condition} is true only in {NO_TIME}, so they count")
    return OmissionKind.NO_DURATION.of(f"{NO_TIME} do not count as {condition}")
