"""Chooses larger instances: more nodes in each node set, and higher bounds."""

from __future__ import annotations

import copy
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import suppress
from typing import NamedTuple

from quorate.language.base.diagnostics import SpecErrors
from quorate.language.bound_parameters import lists_combinations
from quorate.language.cpython_fallback import under_cpython
from quorate.language.instance import Instance
from quorate.language.instance_bounds import InstanceBounds
from quorate.language.roles.switches import loss_switches
from quorate.language.roles.words import LOSS_SWITCH
from quorate.support.errors import UsageError
from quorate.traces.trace import Setting, stored

Parameters = Mapping[str, Setting]
_Instances = dict[frozenset[tuple[str, Setting]], Instance | None]


class Growth(NamedTuple):
    """The increase of each node set, each bound and each other number, and the longest run.

    The best runs of a size that `is_reused` serve the stages with crashes and overlaps. With a
    name in `only`, the others of its sort stay as they are. In a size that `is_aimed`, the
    compiled spec is also searched for runs.
    """

    nodes: int
    bounds: int
    length: int
    numbers: int = 0
    is_reused: bool = False
    only: str = ""
    is_aimed: bool = False


GROWTHS = (
    Growth(0, 1, 40),
    Growth(1, 1, 40, is_reused=True),
    Growth(0, 2, 50, numbers=1),
    Growth(0, 4, 100, numbers=4, is_reused=True),
    Growth(1, 2, 60, is_aimed=True),
    Growth(2, 2, 60),
    Growth(0, 12, 200),
    Growth(4, 12, 160),
)
"""Most mistakes show best in an instance that is only a little larger: its steps meet more often.
The long ones reach numbers of two digits, and the sizes of batches.
"""
_ALONE = Growth(0, 4, 80, numbers=8)
_MOST_ALONE = 3
"""The first few numbers also grow alone: a pool lasts no longer if its portions grow too."""
_TWO_DIGITS = Growth(0, 12, 200)
"""So do the first few declared sizes and counts, up to two digits, which together they cannot."""
_OUTNUMBERING = Growth(2, 1, 60)
"""And so do the first few sets of nodes: nobody waits if there is a seat for each client."""
_LOSSY = Growth(1, 1, 60)
"""With losses: a set of messages shows that one is sent again only if the first has gone."""
_MORE_VALUES = 6
"""The most that a declared size or a count grows: it multiplies the steps out of each state."""
_MOST_PAST = 4  # sizes past the code's threshold
_STEPS_EACH = 6  # steps of a run for each thing that it is to add
_BESIDE = 4  # the growth of what a size past the threshold is not about


class Size(NamedTuple):
    """The parameters of a larger instance, those of the small one, and the length of its runs.

    With a `threshold`, the runs are to pile up more than so many things.
    """

    parameters: Parameters
    small: Parameters
    length: int
    is_reused: bool = False
    threshold: int = 0
    is_aimed: bool = False

    @property
    def raised(self) -> dict[str, range]:
        """For each parameter that was raised, its lower values from that of the small instance."""
        pairs = ((name, self.small[name], value) for name, value in self.parameters.items())
        return {name: range(int(low), int(high)) for name, low, high in pairs if low != high}

    def with_value(self, name: str, value: int) -> Size:
        """The same with one parameter changed."""
        return self._replace(parameters={**self.parameters, name: value})


class InstanceSizes:
    """Builds the instances of a spec in any size. `ceilings` are the most that the code is for.

    `threshold` is the highest count that the code compares with, or 0. A plain attribute is a
    variable until it is given a value, so it only grows if the adapter `can_start` without it.
    """

    def __init__(
        self,
        make: Callable[[Parameters], Instance],
        small: Sequence[Parameters],
        threshold: int = 0,
        can_start: Callable[[Instance], bool] = lambda _: True,
    ) -> None:
        self._make = make
        self.threshold = threshold
        instances = [make(parameters) for parameters in small]
        self.example = instances[0]
        spec = instances[0].spec
        self._made: _Instances = {frozenset(stored(i.parameters).items()): i for i in instances}
        self._used: _Instances = {}
        self._valid: dict[frozenset[tuple[str, Setting]], bool] = {}
        self._typed = {
            setting: instance.parameters[setting[0]]
            for instance in instances
            for setting in stored(instance.parameters).items()
        }
        self._declared = self.example.declared_sizes()
        self.node_sets, bounds, plain, names = InstanceBounds(self.example).sizes
        plain = {
            name: value
            for name, value in plain.items()
            if self._is_valid({**small[0], name: value})
            if (given := self.fresh({**small[0], name: value})) and can_start(given)
        }
        self._small = [{**plain, **stored(instance.parameters)} for instance in instances]
        numbers = {name for name, value in self._small[0].items() if type(value) is int}
        self._bounds = {
            name: GROWTHS[-1].bounds if names.cuts_steps(name) else _MORE_VALUES
            for name in bounds
            if name in numbers
        }
        self._counts = [name for name, most in self._bounds.items() if most == _MORE_VALUES]
        self.numbers = [] if self._declared else sorted(numbers - {*self.node_sets, *self._bounds})
        """The numbers that belong to the protocol, such as a quorum or a balance."""
        self.ceilings: dict[str, int] = {}
        known = loss_switches(spec)
        named = (name for name in self._small[0] if spec and LOSS_SWITCH.fullmatch(name))
        self._guessed = [name for name in named if name not in known]
        switches = *known, *self._guessed
        self.losses = [name for name in switches if all(x.get(name) is False for x in self._small)]
        """The switches for lost messages that no small instance has on."""

    def instance(self, parameters: Parameters) -> Instance | None:
        """The instance; None if a range or an assumption forbids it, or if it is too large."""
        key = frozenset(parameters.items())
        if key not in self._used:
            self._used[key] = self.fresh(parameters)
        return self._used[key]

    def fresh(self, parameters: Parameters) -> Instance | None:
        """The same, with a capacity that does not depend on what this process has done before."""
        key = frozenset(parameters.items())
        if key not in self._made:
            self._made[key] = None
            with suppress(UsageError, SpecErrors):
                self._made[key] = self._make(parameters)
        return copy.copy(self._made[key])

    def _is_valid(self, parameters: Parameters) -> bool:
        """True if ranges and assumptions allow some parameters. Nothing is translated for it."""
        key = frozenset(parameters.items())
        if key not in self._valid:
            self._valid[key] = self._can_build(parameters)
        return self._valid[key]

    def _can_build(self, parameters: Parameters) -> bool:
        if self.example.spec is None:
            return self.fresh(parameters) is not None
        typed = {name: self._typed.get((name, value), value) for name, value in parameters.items()}
        try:
            with suppress(SpecErrors):
                under_cpython(self.example.spec, typed, self.example.flaws)
        except UsageError:
            return False
        return True

    def chosen(self) -> list[Size]:
        """A size for each growth, from the small instances in turn; some may be the same."""
        small = sorted(self._small, key=lambda parameters: repr(sorted(parameters.items())))
        alone = [_ALONE._replace(only=name) for name in self.numbers[:_MOST_ALONE]]
        counts = [_TWO_DIGITS._replace(only=name) for name in self._counts[:_MOST_ALONE]]
        if self._declared:  # Such a count may be that of the nodes, whose subsets a step lists.
            counts = []
        sets = [_OUTNUMBERING._replace(only=name) for name in self.node_sets[:_MOST_ALONE]]
        growths = *GROWTHS, *(alone if alone[1:] else ()), *counts, *(sets if sets[1:] else ())
        found = [self._grown(small[at % len(small)], growth) for at, growth in enumerate(growths)]
        return [*found, *self._with_losses(small[0]), *self._past_threshold(small[0])]

    def _with_losses(self, small: Parameters) -> list[Size]:
        lossy = {**small, **dict.fromkeys(self.losses, True)}
        return [self._grown(lossy, _LOSSY)] if self.losses and self._is_valid(lossy) else []

    def _past_threshold(self, small: Parameters) -> Iterator[Size]:
        """A size in which the bounds pass the code's threshold, and one for each other parameter.

        Amounts never pass it together with their bounds: the spec may have left out a cap on them.
        """
        if not self.threshold:
            return
        past = max(self.threshold + 1, _TWO_DIGITS.bounds)
        bounds = {name: past for name in self._bounds if name not in self._counts}
        growths = [bounds | dict.fromkeys(self.numbers, _BESIDE)]
        if self.example.spec and not lists_combinations(self.example.spec):
            growths += [bounds | {name: past} for name in (*self.node_sets, *self._counts)]
            for name in self.numbers:  # An amount may be used up in portions.
                amount = past * max(abs(int(small[name])), 1)
                growths.append(dict.fromkeys(bounds, _BESIDE) | {name: amount})
        start = Size(small, small, _STEPS_EACH * past + 30, threshold=past - 1)
        seen = [small]
        for more in growths[:_MOST_PAST]:
            size = self._raised(start, more)
            if size.parameters not in seen:
                seen.append(size.parameters)
                yield size

    def is_unusual(self, size: Size) -> bool:
        """True if only the sizes past the code's threshold have some parameter so high."""
        usual = [other.parameters for other in self.chosen() if not other.threshold]
        highest = {name: max(int(other[name]) for other in usual) for name in size.raised}
        return any(int(size.parameters[name]) > value for name, value in highest.items())

    def has_losses(self, parameters: Parameters) -> bool:
        """True if messages may be lost, which the small instances rule out."""
        return any(parameters[name] for name in self.losses)

    def guessed_losses(self, parameters: Parameters) -> list[str]:
        """The switches that are on only because of their names."""
        return [name for name in self.losses if name in self._guessed and parameters[name]]

    def _grown(self, small: Parameters, growth: Growth) -> Size:
        more = dict.fromkeys(self.node_sets, growth.nodes)
        more |= {name: min(growth.bounds, most) for name, most in self._bounds.items()}
        if self._declared:
            more |= dict.fromkeys(self._counts, growth.nodes)
        if growth.only in self._counts:
            more |= {**dict.fromkeys(self._counts, 0), growth.only: growth.bounds}
        if growth.only in self.node_sets:
            more |= {
                **dict.fromkeys((*self.node_sets, *self._counts), 0),
                growth.only: growth.nodes,
            }
        numbers = [growth.only] if growth.only else self.numbers
        more |= dict.fromkeys(numbers if growth.numbers else (), growth.numbers)
        start = Size(small, small, growth.length, growth.is_reused, is_aimed=growth.is_aimed)
        return self._raised(start, more)

    def _raised(self, start: Size, more: Mapping[str, int]) -> Size:
        """Raise all parameters or, if that is not allowed, each as nearly as it is."""
        small = start.small
        # Each parameter starts from its highest value in any small instance.
        wanted = {
            n: max(int(parameters[n]) for parameters in self._small) + step
            for n, step in more.items()
        }
        for name, ceiling in self.ceilings.items():
            wanted[name] = max(int(small[name]), min(wanted.get(name, 0), ceiling))
        size = start._replace(parameters={**small, **wanted})
        if not wanted or self._is_valid(size.parameters):
            return size
        size = start
        for name, value in [*wanted.items()] * 2:  # One parameter may make room for another.
            low = int(small[name])
            # An assumption may ask for an odd number.
            above = [value + 1] if low < value and name not in self.ceilings else []
            values = value, *above, *range(value - 1, low, -1)
            allowed = (
                value for value in values if self._is_valid({**size.parameters, name: value})
            )
            size = size.with_value(name, next(allowed, int(size.parameters[name])))
        return size
