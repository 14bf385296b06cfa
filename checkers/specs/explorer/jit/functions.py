"""The interface between a compiled spec and the search."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field, replace
from typing import TypeVar

T = TypeVar("T", "SpecEntryPoints", "RefinementEntryPoints")


@dataclass(frozen=True)
class RefinementEntryPoints:
    """A refinement: the address of its mapping, and the abstract spec's functions."""

    abstract: int
    expand: int
    initial: int
    words: int
    counters: int


@dataclass(frozen=True)
class SpecEntryPoints:
    """A compiled spec: addresses of C functions of the native ABI, 0 where there is none.

    `expand_only` is by the number of an action, `conditions` by that of a batch. `actions`,
    `predicates` and `steps` are counts; `counters` is how many words `expand` counts in.
    It may use `scratch` more words behind those. `unbounded` is `expand` without the `within`s.
    `step_reads` are a word and a mask with all that step properties and refinements read, if one
    word has that; otherwise the mask is 0. The counters of branches begin at `first_branch`.
    The last `hidden_words` of a state do not tell it from others. `atoms` evaluates those of
    temporal formulas: 0 is for states, 1 for steps, and 2 for the conditions of simple claims.
    """

    words: int
    actions: int
    counters: int
    expand: int
    initial: int
    predicates: int = 0
    predicate_count: int = 0
    steps: int = 0
    step_count: int = 0
    constraint: int = 0
    canonical: int = 0
    expand_only: Mapping[int, int] = field(default_factory=dict)
    conditions: Mapping[int, int] = field(default_factory=dict)
    refinements: tuple[RefinementEntryPoints, ...] = ()
    scratch: int = 0
    unbounded: int = 0
    step_reads: tuple[int, int] = (0, 0)
    first_branch: int = 0
    hidden_words: int = 0
    atoms: Mapping[int, int] = field(default_factory=dict)
    renaming: int = 0

    def moved(self, addresses: Mapping[int, int]) -> SpecEntryPoints:
        """The functions that a search calls, at other addresses."""

        def move(item: T, *names: str) -> T:
            new = {name: addresses.get(getattr(item, name), 0) for name in names}
            return replace(item, **new)  # type: ignore[arg-type]

        abstract = tuple(move(one, "abstract", "expand", "initial") for one in self.refinements)
        own = ("expand", "initial", "predicates", "steps", "constraint", "canonical", "unbounded")
        return replace(
            move(self, *own),
            refinements=abstract,
            expand_only={},
            conditions={},
            atoms={},
            renaming=0,
        )
