"""Says where a wrong answer differs from a right one, and shortens long values around that."""

from __future__ import annotations

import re
import sys
from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import replace
from typing import Any, NamedTuple

from .history import Operation
from .models import READS, steps
from .values import EMPTY, HashableMap, named, shown

_WIDTH = 60
"""Characters of a value that is shown in full."""
_AROUND = 12
_SPOTS = 4


class Difference(NamedTuple):
    """A part of an answer that is wrong, and a test if another answer contradicts it too."""

    words: str
    holds: Callable[[Any], bool]


def differences(one: Operation, right: Any) -> list[Difference]:
    """The elements, items or steps in which an answer is not the right one. None for a scalar."""
    if not has_steps(one):
        return [*_parts(one.result, right)]
    found = []
    for at, step in changed_steps(one, right):
        whole = Difference("", lambda other, step=step: not _same(step.result, other))  # type: ignore[misc]
        for words, holds in [*_parts(step.result, right[at][2])] or [whole]:
            words = words and f"{words} under {shown(step.key)}"
            found.append(Difference(words, lambda other, at=at, holds=holds: holds(other[at][2])))  # type: ignore[misc]
    return found


def has_steps(one: Operation) -> bool:
    """True for a transaction of the key-value model. A spec may have another `txn`."""
    values = (one.value, one.result) if one.outcome == "ok" else (one.value,)
    return one.f == "txn" and all(
        type(value) is tuple
        and len(value) == len(one.value)
        and all(type(step) is tuple and len(step) == 3 for step in value)
        for value in values
    )


def steps_or_whole(one: Operation) -> Sequence[Operation]:
    """The steps of an operation that has some; any other alone, even if it is called `txn`."""
    return steps(one) if has_steps(one) else (one,)


def changed_steps(one: Operation, right: Any) -> Iterator[tuple[int, Operation]]:
    """The reads of a transaction that differ from those of another answer, with their places."""
    for at, step in enumerate(steps(one)):
        if step.f in READS and not _same(step.result, right[at][2]):
            yield at, step


def _same(given: Any, right: Any) -> bool:
    return bool(given == right or (right is None and given in EMPTY))


def _elements(value: Any) -> frozenset[Any]:
    if isinstance(value, HashableMap):
        return frozenset(HashableMap(frozenset([pair])) for pair in value.pairs)
    return frozenset(value if isinstance(value, tuple | frozenset) else ())


def _parts(given: Any, right: Any) -> Iterator[Difference]:
    if isinstance(right, frozenset | HashableMap):
        ours = _elements(given)
        theirs = _elements(right)
        for item in sorted(ours ^ theirs, key=shown)[:100]:
            words = f"{'has' if item in ours else 'lacks'} {shown(item)}"
            yield Difference(words, lambda x, item=item: (item in _elements(x)) != (item in ours))  # type: ignore[misc]
        return
    kind = type(right or given)
    if kind not in (tuple, str):
        return
    given, right = (kind() if one in EMPTY else one for one in (given, right))
    if type(given) is not type(right) or given == right:
        return
    at = _common(given, right)
    words = ""
    if kind is tuple and at == len(given):
        words = f"ends before {shown(right[at])}"
    elif kind is tuple:
        lacks = [x for x in right[at : at + 1] if right.count(x) > given.count(x)]
        has = [x for x in given[at : at + 1] if given.count(x) > right.count(x)]
        said = [*(f"lacks {shown(x)}" for x in lacks), *(f"has {shown(x)}" for x in has)]
        words = " and ".join(said) or f"has {shown(given[at])} in the place of {shown(right[at])}"
    yield Difference(words, lambda x: bool(x) and (type(x) is not kind or given[: len(x)] != x))


def _common(one: Sequence[Any], other: Sequence[Any]) -> int:
    """The length of the common prefix."""
    unequal = (at for at, (x, y) in enumerate(zip(one, other, strict=False)) if x != y)
    return next(unequal, min(len(one), len(other)))


def client(one: Operation) -> str:
    """The `client_name` of an operation, as a sentence has it."""
    return f"process {client_name(one)}"


def client_name(operation: Operation) -> str:
    """The process of an operation, and the node that answered if the history knows it."""
    process = named(operation.process)
    return process if operation.node is None else f"{process} via {named(operation.node)}"


class OperationLabels:
    """Writes operations with all their steps. Of a long value it keeps what the others bear on."""

    def __init__(self, operations: Iterable[Operation] = ()) -> None:
        every = [x for one in operations for x in steps_or_whole(one)]
        values = [x for one in every for x in (one.value, one.result) if x is not None]
        parts = [x for one in values if type(one) is tuple and len(one) == 2 for x in one]
        self._texts = [*dict.fromkeys(shown(one, sys.maxsize) for one in (*values, *parts))]

    def __call__(self, one: Operation) -> str:
        """An operation, as `str` writes it where its values are short."""
        if has_steps(one):
            return f"txn[{', '.join(map(self._plain, steps(one)))}]"
        return self._plain(one)

    def _plain(self, one: Operation) -> str:
        return one.written(self.value)

    def answer(self, one: Operation, other: Any) -> str:
        """Another answer to an operation. Of a transaction, only the steps that differ."""
        if not has_steps(one):
            return self.value(other)
        changed = (replace(step, result=other[at][2]) for at, step in changed_steps(one, other))
        return " and ".join(map(self._plain, changed))

    def value(self, value: Any) -> str:
        """A value, with its ends, the other values within it, and where the closest one differs."""
        text = shown(value, sys.maxsize)
        if len(text) <= _WIDTH:
            return text
        if type(value) is tuple and len(value) == 2:
            return f"[{', '.join(map(self.value, value))}]"
        others = [one for one in self._texts if one != text]
        same = max((_common(text, one) for one in others), default=0)
        spots = [(same, same)] if same > _AROUND else []
        for one in (one for one in others if len(one) <= _WIDTH):
            token = re.escape(one[1:-1] if isinstance(value, str) and one[0] == '"' else one)
            bounded = token if isinstance(value, str) else rf"(?<=[\[ ]){token}(?=[,\]}}])"
            spots += [found.span()] if token and (found := re.search(bounded, text)) else []
        return _excerpt(text, sorted([(0, 0), *spots[:_SPOTS], (len(text), len(text))]))


def _excerpt(text: str, spots: Sequence[tuple[int, int]]) -> str:
    """A text without what is far from all spots. Where it can, it cuts between items."""
    found = ""
    end = 0
    for first, last in spots:
        start = max(0, first - _AROUND)
        stop = last + _AROUND
        if (comma := text.rfind(", ", max(0, start - _AROUND), start + 2)) >= 0:
            start = comma
        if (comma := text.find(", ", stop - 2, stop + _AROUND)) >= 0:
            stop = comma + 2
        found += text[end:stop] if start <= end + 3 else f"…{text[start:stop]}"
        end = max(end, stop)
    return found
