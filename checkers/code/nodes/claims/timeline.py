"""The states of a run, as far back as a crash can undo them."""

from __future__ import annotations

from collections.abc import Sequence
from itertools import takewhile
from typing import NamedTuple

from quorate.language.observable.reported.history import (
    DerivedHistory,
    Observation,
    ObservedState,
    Occurrence,
)
from quorate.language.observable.reported.protocol import Gap
from quorate.language.values.core import Value
from quorate.traces.partial_states import Named

from .shares import ClusterShares

_UNCERTAIN = Gap(error="a crash in the middle of an event has hidden which changes were saved")


class _Unsynced(NamedTuple):
    """The share of a host in `memory`, and the values on `disk` that differ from it."""

    memory: Named
    disk: Named

    def durable(self, name: str) -> Value:
        return self.disk.get(name, self.memory.get(name))


class _Moment(NamedTuple):
    state: ObservedState
    unsynced: dict[str, _Unsynced]


class Timeline:
    """The state `now`, and those since the last one in which everything was known and durable."""

    def __init__(self, cluster: ClusterShares, history: DerivedHistory) -> None:
        self._cluster = cluster
        self._history = history
        self.now = history.start(Observation(cluster.reported, (), cluster.awaited))
        self._past = [_Moment(self.now, {})]
        self._cuts: dict[str, tuple[Named, Named]] = {}
        self._uncertain: set[str] = set()
        """The derived variables that may lack something, so that the run cannot judge them."""

    def advance(self, occurrences: Sequence[Occurrence], restarted: str) -> None:
        """Add the state that the cluster reports after some steps, and perhaps a restart."""
        cluster = self._cluster
        awaited = cluster.awaited | self._history.chosen if cluster.silent else cluster.awaited
        observation = Observation(cluster.reported, occurrences, awaited)
        self.now = self._history.after(self.now, observation)
        if restarted in self._cuts:
            self._review_cut(restarted)
        if self._uncertain:
            self.now.give_up(self._uncertain, _UNCERTAIN)
        unsynced = {
            host: _Unsynced(share.values, share.durable)
            for host, share in cluster.shares.items()
            if share.durable
        }
        if not unsynced and not cluster.silent:
            self._past.clear()
        self._past.append(_Moment(self.now, unsynced))

    def backdate(self, host: str, *, is_untouched: bool) -> None:
        """Derive the history again, with a host's first report in place of the provisional values.

        If others have reached it before, only a choice among initial values is that old.
        """
        cluster = self._cluster
        chosen = self._history.chosen
        names = cluster.reported.keys() if is_untouched else chosen
        first, *moments = self._past
        seen = first.state.observation
        reported = cluster.with_present_share(seen.reported, host, chosen)
        unreported = chosen - cluster.reported.keys()
        reported = {name: value for name, value in reported.items() if name not in unreported}
        self.now = self._history.start(seen._replace(reported=reported))
        self._past = [_Moment(self.now, {})]
        for moment in moments:
            earlier = moment.state.observation.reported
            self._repeat(moment, cluster.with_present_share(earlier, host, names))

    def _repeat(self, moment: _Moment, reported: Named) -> None:
        observation = moment.state.observation._replace(reported=reported)
        self.now = self._history.after(self._past[-1].state, observation)
        self._past.append(_Moment(self.now, moment.unsynced))

    def _review_cut(self, host: str) -> None:
        """If more has survived than was durable, the cut event may have acknowledged all of it."""
        durable, undone = self._cuts.pop(host)
        if not durable.items() <= self._cluster.shares[host].values.items():
            self._uncertain.update(
                name for name in undone if undone[name] != self.now.values.get(name)
            )

    def crash(self, host: str, *, is_cut: bool) -> None:
        """Undo the changes of a host that are not durable."""
        old = self.now.values
        self._roll_back(host)
        if is_cut:
            derived = old.keys() - self._cluster.reported.keys()
            undone = {name: old[name] for name in derived if old[name] != self.now.values.get(name)}
            self._cuts[host] = self._cluster.shares[host].durable, undone

    def _roll_back(self, host: str) -> None:
        """Derive the history again, as if a host had never made the changes that are not durable.

        A step property then sees its crash start from the durable values. No rule sees those
        beside newer volatile ones, such as a leader's role beside the term before its own.
        """
        moments = list(takewhile(lambda moment: host in moment.unsynced, reversed(self._past)))
        moments.reverse()
        shares = [moment.unsynced[host] for moment in moments]
        kept = {name: shares[-1].durable(name) for share in shares for name in share.disk}
        first = _after_last_with(shares, kept)
        lost_from = {name: _first_lost(shares, name) for name in kept}
        del self._past[len(self._past) - len(moments) + first :]
        for position, moment in enumerate(moments[first:], first):
            names = kept.keys() & shares[position].memory.keys()
            values = {name: kept[name] for name in names if position >= lost_from[name]}
            memory = shares[position].memory
            mixed = self._history.read_with([n for n in values if values[n] != memory[n]])
            wiped = self._cluster.wiped(host, {n: memory[n] for n in mixed & memory.keys()})
            reported = moment.state.observation.reported
            self._repeat(moment, self._cluster.with_share(reported, host, {**wiped, **values}))


def _after_last_with(shares: Sequence[_Unsynced], values: Named) -> int:
    """The position after the last share with these values in memory; 0 if none has them."""
    matches = (at for at, share in enumerate(shares) if values.items() <= share.memory.items())
    return max(matches, default=-1) + 1


def _first_lost(shares: Sequence[_Unsynced], name: str) -> int:
    """The position from which a variable's changes are lost. Its last write covers the others."""
    kept = shares[-1].durable(name)
    earlier = (at for at, share in enumerate(shares) if share.durable(name) != kept)
    written = max(earlier, default=-1) + 1
    return _after_last_with(shares[: written + 1], {name: kept}) or written
