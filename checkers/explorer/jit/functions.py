"""The interface between a compiled spec and the search."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field


@dataclass(frozen=True)
class AbstractFunctions:
    """A refinement: the address of its mapping, and the abstract spec's functions."""

    abstract: int
    expand: int
    initial: int
    words: int
    counters: int


@dataclass(frozen=True)
class Functions:
    """A compiled spec: addresses of C functions of the native ABI, 0 where there is none.

    `expand_only` is by the number of an action, `conditions` by that of a batch. `actions`,
    `predicates` and `steps` are counts; `counters` is how many words `expand` counts in.
    It may use `scratch` more words behind those. `unbounded` is `expand` without the `within`s.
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
    refinements: tuple[AbstractFunctions, ...] = ()
    scratch: int = 0
    unbounded: int = 0
