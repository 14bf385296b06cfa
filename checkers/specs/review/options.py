"""Pairs of options that no instance has together."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from itertools import combinations

from quorate.traces.trace import Setting

from .inputs import Parameters, ReviewedParameter


@dataclass(frozen=True)
class EnabledFeature:
    """A switch away from its default, or a number above 0 (no `value`) that elsewhere is 0."""

    name: str
    value: Setting | None = None

    def is_in(self, setting: Parameters) -> bool:
        """True if an instance has the feature."""
        given = setting[self.name]
        return bool(given) if self.value is None else given == self.value

    def __str__(self) -> str:
        return f"{self.name}>0" if self.value is None else f"{self.name}={str(self.value).lower()}"


@dataclass(frozen=True)
class UntestedFeatures:
    """One feature or two that no instance has. `tries` are parameters that would have them."""

    features: tuple[EnabledFeature, ...]
    tries: tuple[Parameters, ...]


def gaps(
    options: Sequence[ReviewedParameter], settings: Sequence[Parameters]
) -> Iterator[UntestedFeatures]:
    """The features that no instance has, then the pairs of the others that none has."""
    named = {option.name: option for option in options}
    features = [one for option in options for one in _features(option, settings)]
    having = {one: [each for each in settings if one.is_in(each)] for one in features}
    for one in features:
        if not (having[one] or named[one.name].bases or named[one.name].assumed):
            value = 1 if one.value is None else one.value
            yield UntestedFeatures((one,), tuple({**each, one.name: value} for each in settings))
    # A number that is above 0 exactly where a switch is on is only the bound of that switch.
    switches = [having[one] for one in features if one.value is not None]
    used = [
        one
        for one in features
        if having[one] and (one.value is not None or having[one] not in switches)
    ]
    for one, other in combinations(used, 2):
        is_ours = named[one.name].bases.isdisjoint(named[other.name].bases)
        if is_ours and one.name != other.name and not any(map(other.is_in, having[one])):
            tries = (
                {**each, second.name: having[second][0][second.name]}
                for first, second in ((one, other), (other, one))
                for each in having[first]
            )
            yield UntestedFeatures((one, other), tuple(tries))


def _features(option: ReviewedParameter, settings: Sequence[Parameters]) -> list[EnabledFeature]:
    if option.values == (False, True) and option.default is not True:
        return [EnabledFeature(option.name, True)]
    if option.values:
        return [EnabledFeature(option.name, one) for one in option.values if one != option.default]
    return [EnabledFeature(option.name)] if any(not each[option.name] for each in settings) else []
