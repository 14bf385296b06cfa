"""A group of permutations of model values."""

from __future__ import annotations

import math
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from itertools import chain, islice, permutations, product
from random import Random

from .values import Function, Value

Renaming = Mapping[Value, Value]


@dataclass(frozen=True)
class Symmetry:
    """Permutations within some `sets`: all of them, unless some are `listed`.

    Each set has at least two members, in the module's order. The identity is not listed.
    """

    sets: tuple[tuple[Value, ...], ...] = ()
    listed: tuple[Function, ...] = ()

    def __bool__(self) -> bool:
        return bool(self.sets)

    @property
    def members(self) -> tuple[Value, ...]:
        """The values that it permutes."""
        return tuple(chain.from_iterable(self.sets))

    @property
    def size(self) -> int:
        """The number of its permutations, with the identity."""
        if self.listed:
            return len(self.listed) + 1
        return math.prod(math.factorial(len(members)) for members in self.sets)

    def renamings(self) -> Iterator[Renaming]:
        """All its permutations but the identity."""
        if self.listed:
            return iter(self.listed)
        rows = islice(product(*map(permutations, self.sets)), 1, None)
        return (dict(zip(self.members, chain(*row), strict=True)) for row in rows)

    def drawn(self, chance: Random) -> Renaming:
        """One of its permutations."""
        if self.listed:
            return chance.choice(self.listed)
        images = (chance.sample(members, len(members)) for members in self.sets)
        return dict(zip(self.members, chain(*images), strict=True))
