"""Chooses sizes well above those of an instance, as far as its spec allows them."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from itertools import combinations, product

from .inputs import ReviewedInstance

Sizes = dict[str, int]
_MOST_TRIED = 12  # values of one size


def wanted_sizes(case: ReviewedInstance) -> tuple[Sizes, Sizes]:
    """Sizes at which runs still see much, and far larger ones.

    The numbers of nodes are odd in the first and even in the second, since quorums differ.
    """
    most = max((case.sizes[name] for name in case.node_sets), default=0)
    large = {}
    larger = {}
    for name, value in case.sizes.items():
        if name in case.node_sets:
            large[name] = max(5, value + 2) | 1 if value == most else value + 1
            larger[name] = max(8, 2 * value)
        else:
            large[name] = max(value + 3, 2 * value)
            larger[name] = max(value + 10, 4 * value)
    return large, larger


def nearest_allowed(
    own: Mapping[str, int], wanted: Sizes, allows: Callable[[Sizes], bool]
) -> Sizes:
    """Raise each size as nearly to its wanted value as is allowed. Some may stay as they are."""
    if allows(wanted):
        return wanted
    raised: Sizes = {}

    def values(name: str) -> list[int]:
        stride = max(1, (wanted[name] - own[name]) // _MOST_TRIED)
        return [wanted[name], wanted[name] + 1, *range(wanted[name] - 1, own[name], -stride)]

    def raise_together(*names: str) -> None:
        tries = (dict(zip(names, some, strict=True)) for some in product(*map(values, names)))
        raised.update(next((sizes for sizes in tries if allows(raised | sizes)), {}))

    for name in [*wanted, *wanted]:  # Twice, since a later size may make way for an earlier one.
        if raised.get(name) != wanted[name]:
            raise_together(name)
    for pair in combinations(wanted, 2):  # An assumption may tie two sizes, as in n = 2f + 1.
        if raised.keys().isdisjoint(pair):
            raise_together(*pair)
    return {name: raised[name] for name in wanted if name in raised}
