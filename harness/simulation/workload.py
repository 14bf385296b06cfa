"""The workload: the spec's requests, with random parameters."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from random import Random
from typing import Any

from quorate.language.ir import types
from quorate.language.ir.nodes import Action, Kind, Parameter, SpecIR
from quorate.language.values.core import Value
from quorate.language.values.labels import Label
from quorate.language.values.universe import Universe

from ..sessions import Vocabulary

Pick = Callable[[Random], Value]
"""A value of a type, at random."""
_ASKED = Kind.REQUEST, Kind.INTERNAL


class RequestGenerator:
    """Generates requests, and the application's answers to a core.

    It draws from the spec's requests and internal steps that the vocabulary has an action for. The
    scheduler produces deliveries, time-outs, crashes and restarts.
    """

    def __init__(self, ir: SpecIR, universe: Universe, words: Vocabulary) -> None:
        self._universe = universe
        self._once = words.once
        actions = [action for action in ir.actions if action.name in words.actions]
        mine = [
            action for action in actions if action.kind in _ASKED or action.name in words.unprompted
        ]
        unprompted = _ASKED if words.timers else (*_ASKED, Kind.TIMEOUT)
        self.never = {action.name for action in ir.actions if action.kind in unprompted}
        """The steps that do not happen by themselves, and that no site has taken yet."""
        self.never.update(words.unprompted)
        self.timed = {
            action.name for action in ir.actions if action.kind is Kind.TIMEOUT
        } - self.never
        """The time-outs that are left to timers. They are in `never` until a core sets one."""
        self.never |= self.timed
        self._asked = [
            (action, picks) for action in mine if (picks := self._picks(action)) is not None
        ]
        self._last = ir.actions[0]
        """The action drawn last."""
        arriving = [
            action for action in ir.actions if action.kind is Kind.DELIVER and words.answers
        ]
        self._answers = [(action, self._picks(action, messages=True) or []) for action in arriving]
        self._sites = {s: list(nodes) for s, nodes in universe.nodes.items() if runs(words, s)}

    def ask(self, random: Random) -> Iterator[tuple[str, Label]]:
        """One step, as it may be asked of one site after another, each with the site's name.

        The site that served the last request comes first, three times out of four.
        """
        if not self._asked:
            return
        action, picks = random.choice(self._asked)
        self._last = action
        values = [pick(random) for pick in picks]
        first = next(
            (at for at, parameter in enumerate(action.parameters) if self._is_site(parameter)), None
        )
        if first is None:
            yield "", _label(action, values)
            return
        sites = self._sites[values[first].sort.name]
        if random.random() < 0.25:
            random.shuffle(sites)
        for site in tuple(sites):
            yield site.name, _label(action, [*values[:first], site, *values[first + 1 :]])

    def _is_site(self, parameter: Parameter) -> bool:
        return (
            isinstance(parameter.type, types.NodeType) and parameter.type.sort.name in self._sites
        )

    def served(self, name: str) -> None:
        """Record that a site accepted the last request."""
        self.never.discard(self._last.name)
        if self._last.name in self._once:
            self._asked = [asked for asked in self._asked if asked[0] is not self._last]
        for sites in self._sites.values():
            sites.sort(key=lambda site: site.name != name)

    def answers(self, random: Random) -> Iterator[Label]:
        """The steps that an application may answer by, in the order in which it tries them."""
        labels = [
            _label(action, [pick(random) for pick in picks]) for action, picks in self._answers
        ]
        random.shuffle(labels)
        yield from labels

    def _picks(self, action: Action, *, messages: bool = False) -> list[Pick] | None:
        """A generator for each parameter; None if one has an unsupported type."""
        picks = [self._pick(parameter.type, messages=messages) for parameter in action.parameters]
        known = [pick for pick in picks if pick is not None]
        return known if len(known) == len(picks) else None

    def _pick(self, kind: types.Type, *, messages: bool = False) -> Pick | None:
        match kind:
            case types.BoolType():
                return lambda random: random.random() < 0.5
            case types.IntType(low, high):
                return lambda random: random.randint(low, high)
            case types.EnumType(name, names):
                members = [self._universe.member(name, site) for site in names]
                return lambda random: random.choice(members)
            case types.NodeType(sort):
                nodes = self._universe.nodes[sort.name]
                return lambda random: random.choice(nodes)
            case types.OptionType(inner):
                some = self._pick(inner)
                return some and (lambda random: some(random) if random.random() < 0.5 else None)
            case types.SetType(types.NodeType(sort)):
                every = self._universe.nodes[sort.name]
                return lambda random: frozenset(n for n in every if random.random() < 0.5)
            case types.RecordType() | types.UnionType() if messages:
                return lambda random: None  # the message itself, which no answer reads
        return None


def fault_targets(kind: Kind, ir: SpecIR, universe: Universe, words: Vocabulary) -> set[str]:
    """The sites that the spec crashes, or restarts."""
    faults = (action for action in ir.actions if action.kind is kind)
    return {site for action in faults for site in targets_of(action, universe, words)}


def targets_of(fault: Action, universe: Universe, words: Vocabulary) -> set[str]:
    """The sites that a crash or restart of the spec may mean: see `CoreSession.concerned`.

    A step that names no site and has an action of the adapter may mean any of the `others`; or any
    site at all, if there are no others.
    """
    sorts = [p.type.sort.name for p in fault.parameters if isinstance(p.type, types.NodeType)]
    if sort := next((sort for sort in sorts if runs(words, sort)), None):
        return {node.name for node in universe.nodes[sort]}
    if words.others:
        return set(words.others if fault.name in words.actions else words.others[:1])
    sets = (nodes for name, nodes in universe.nodes.items() if runs(words, name))
    return {node.name for nodes in sets for node in nodes}


def runs(words: Vocabulary, node_set: str) -> bool:
    """True if the nodes of a node set run cores."""
    return not words.sites or node_set in words.sites


def _label(action: Action, values: list[Any]) -> Label:
    names = (parameter.name for parameter in action.parameters)
    return Label(action.name, action.kind, tuple(zip(names, values, strict=True)))
