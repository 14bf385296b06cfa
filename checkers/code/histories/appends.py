"""Uses what reads reveal about the order of appends, which a search would have to guess.

Both models here give the verdict of the key-value model for the operations that they were made
from, as long as every answered one takes effect.
"""

from __future__ import annotations

from bisect import bisect_left
from collections import defaultdict
from collections.abc import Iterable, Sequence
from itertools import count
from typing import Any

from .history import NEVER, Operation
from .kernel import ANY, APPEND, IS, IS_NOT, SET
from .limits import HistoryBudget
from .models import (
    NOTHING,
    READS,
    SWAPS,
    Cell,
    KeyValueModel,
    MultiKeyModel,
    Outcome,
    RegisterModel,
    SequentialModel,
    steps,
)

_UNSEEN = object()
"""A value that no operation observes, whatever is appended to it."""
_AMBIGUOUS = -1, None
_CHARACTERS = 0x110000


def revealed(
    model: SequentialModel, operations: Sequence[Operation], budget: HistoryBudget
) -> SequentialModel | None:
    """A model with the same verdict and a shorter search; None if there is none."""
    each = model.each if isinstance(model, MultiKeyModel) else model
    if type(each) is not KeyValueModel:
        return None
    every = (
        operations if each is model else [x for op in budget.each(operations) for x in steps(op)]
    )
    joins = {type(one.value) is str for one in budget.each(every) if one.f == "append"}
    if len(joins) != 1 or len(every) >= _CHARACTERS // 2:
        return None
    try:
        if each is not model:
            return _PrefixModel(each, every, budget).whole()
        if (swaps := _as_swaps(each, operations, budget, joins={True} == joins)) is not None:
            return _SwapModel(each.initial, swaps)
        is_reset = any(one.f != "append" and one.f not in READS for one in every)
        if is_reset and each.cells(operations, budget) is not None:
            return None  # The kernel knows the prefixes of texts too, and is faster.
        return _PrefixModel(each, every, budget)
    except _TooManyItems:
        return None


class _TooManyItems(Exception):
    """The lists have more distinct items than there are characters."""


class _Spelling:
    """Writes lists as texts, with a character for each item, so that they can be sorted."""

    def __init__(self) -> None:
        self._letters: dict[Any, str] = defaultdict(map(chr, count(1)).__next__)

    def __call__(self, value: str | tuple[Any, ...]) -> str:
        try:
            return (
                value if isinstance(value, str) else "".join(map(self._letters.__getitem__, value))
            )
        except ValueError:
            raise _TooManyItems from None


class _SwapModel(RegisterModel):
    """Each append as a compare-and-set of the value that a read shows before it.

    The value after an append is the append itself. One that no read shows writes that blindly.
    """

    def __init__(self, initial: Any, cells: list[Cell]) -> None:
        self.initial = self.cell_initial = initial
        self._cells = cells

    def cells(self, operations: Sequence[Operation], budget: HistoryBudget) -> list[Cell]:
        return self._cells


def _as_swaps(
    model: KeyValueModel, operations: Sequence[Operation], budget: HistoryBudget, *, joins: bool
) -> list[Cell] | None:
    """The cells of a `_SwapModel`; None unless each read can be made of appends in only one way."""
    cells = model.plain_cells(operations, budget)
    kind = str if joins else tuple
    spell = _Spelling()
    written = {model.initial}
    seen = set()
    appends = dict[str, Operation]()
    for one, (test, expected, effect, value) in zip(budget.each(operations), cells, strict=True):
        if effect == APPEND:
            text = value if joins else spell((value,))
            if not text or appends.setdefault(text, one) is not one:
                return None
        elif effect == SET:
            written.add(value)
        if (test == IS_NOT and expected is not None) or (test == IS and one.answered == NEVER):
            return None
        if test == IS and type(expected) is kind:
            seen.add(expected)
    bases = {spell(one or ""): one for one in written if one is None or type(one) is kind}
    if len(bases) < len(written):
        return None
    texts = {one: spell(one) for one in budget.each([*seen]) if one}
    parser = _AppendParser(bases, appends, budget)
    if not parser.parse(texts.values()):
        return None
    states = {value: parser.states[text] for value, text in texts.items()}
    if None in written:
        states |= {"": None, (): None}
    return [
        (test, states.get(expected, expected), effect, value)
        if effect != APPEND
        else (IS, parser.before[one], SET, one)
        if one in parser.before
        else (ANY, None, SET, one)
        for one, (test, expected, effect, value) in zip(budget.each(operations), cells, strict=True)
    ]


class _AppendParser:
    """Takes observed texts apart, each into a written value and the appends behind it."""

    def __init__(
        self, bases: dict[str, Any], appends: dict[str, Operation], budget: HistoryBudget
    ) -> None:
        self._bases = bases
        self._appends = appends
        self._budget = budget
        self._starts = sorted({*map(len, bases)})
        self._sizes = sorted({*map(len, appends)})
        self.states: dict[str, Any] = {}
        """The last append of each text, or its written value; `_UNSEEN` if nothing can give it."""
        self.before: dict[Operation, Any] = {}
        """The state before each append that a text shows."""

    def parse(self, texts: Iterable[str]) -> bool:
        """False if a text is ambiguous. One pass over a text serves all of its prefixes."""
        longest = ""
        ways = dict[int, tuple[int, Any]]()
        done = dict[int, bool]()
        for text in self._budget.each(sorted(texts, reverse=True)):
            if not longest.startswith(text):
                longest = text
                ways = self._ways(text)
                done = {}
            end = len(text)
            path = []
            while end in ways and end not in done:
                if ways[end] is _AMBIGUOUS:
                    return False
                path.append(end)
                end = ways[end][0]
            is_possible = done.get(end, bool(path))
            for end in reversed(path):
                start, state = ways[end]
                if start >= 0:  # An append happens once, so two pasts for it cannot both be true.
                    is_possible &= self.before.setdefault(state, ways[start][1]) == ways[start][1]
                done[end] = is_possible
            self.states[text] = ways[len(text)][1] if is_possible else _UNSEEN
        return True

    def _ways(self, text: str) -> dict[int, tuple[int, Any]]:
        """For the end of each prefix that can be made: the end before it, and the state."""
        self._budget.spend(len(text))
        starts = (text[:end] for end in self._starts if end <= len(text))
        ways = {len(one): (-1, self._bases[one]) for one in starts if one in self._bases}
        ends = [*ways]
        for start in ends:
            for size in self._sizes:
                if (end := start + size) > len(text):
                    break
                if one := self._appends.get(text[start:end]):
                    ends += [end] * (end not in ways)
                    ways[end] = _AMBIGUOUS if end in ways else (start, one)
        return ways


class _PrefixModel(KeyValueModel):
    """Values that begin no observed one are all alike.

    A key that is only appended to must also pass through the longest value that is read of it.
    """

    def __init__(
        self, model: KeyValueModel, every: Sequence[Operation], budget: HistoryBudget
    ) -> None:
        super().__init__(model.name, model.signatures)
        self.initial = model.initial
        self._spell = _Spelling()
        seen: dict[Any, set[str]] = defaultdict(set)
        for one in budget.each(every):
            value = one.value[0] if one.f in SWAPS else one.result if one.f in READS else None
            if isinstance(value, str | tuple):
                seen[one.key].add(self._spell(value))
        self._seen = {key: sorted(texts) for key, texts in seen.items()}
        reset = {one.key for one in every if one.f != "append" and one.f not in READS}
        self._longest = {key: max(x, key=len) for key, x in self._seen.items() if key not in reset}

    def cells(self, operations: Sequence[Operation], budget: HistoryBudget) -> None:
        return None

    def outcomes(self, state: Any, one: Operation) -> Iterable[Outcome]:
        if one.f != "append":
            return super().outcomes(state, one)
        if state is _UNSEEN:
            return [(NOTHING, state)]
        ((_, after),) = super().outcomes(state, one)
        text = self._spell(after)
        seen = self._seen.get(one.key, ())
        at = bisect_left(seen, text)
        if not text or (at < len(seen) and seen[at].startswith(text)):
            return [(NOTHING, after)]
        return [(NOTHING, _UNSEEN)] * text.startswith(self._longest.get(one.key, ""))
