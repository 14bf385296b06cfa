"""The steps that stages propose."""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Sequence
from typing import NamedTuple

from quorate.language.values.core import State
from quorate.language.values.labels import Label
from quorate.traces.partial_states import Named


class AllowedStep(NamedTuple):
    """A step of the spec, after which the states must agree.

    With the state `torn_from`, which is `before`, crashes between its effects are tried too.
    """

    label: Label
    before: Named
    after: Named
    torn_from: State | None = None


class ForbiddenStep(NamedTuple):
    """A step that must change nothing, which `refusals` counts, or lead to an allowed state."""

    label: Label
    before: Named
    is_allowed: Callable[[Named], bool]
    refusals: Counter[str]


class KeyedStep(NamedTuple):
    """A step of one key. `before` has the states of all keys, and `judge` gets their new ones."""

    key: int
    label: Label
    before: Sequence[Named]
    after: Named
    judge: Callable[[Sequence[Named], object], None]


ProposedStep = AllowedStep | ForbiddenStep | KeyedStep
