"""Claims about every position of a sequence, as in `all(a[k] == b[k] for k in range(n))`.

A long sequence shares its elements with the states before, so the positions that have passed such
a test need not be looked at again. Otherwise each event would cost as much as the whole sequence.
"""

from __future__ import annotations

from collections.abc import Hashable, Iterator
from typing import TypeGuard

from quorate.language.ir.nodes import (
    Apply,
    Binder,
    Comprehension,
    Const,
    Expr,
    Fold,
    Local,
    Op,
    Var,
)
from quorate.language.values.core import Value

from .persistent import LongSeq

REMEMBERED = 1000
"""The combinations of sequences that one test remembers, at most."""


def sequences_tested(test: Comprehension) -> tuple[Expr, ...]:
    """The sequences of a test that reads nothing but their elements at `k` and `k - 1`, if any."""
    match test.fold, test.binders[-1]:
        case Fold.ALL, Binder(name, _, Apply(op=Op.RANGE, args=(Const(value=0), _)), condition):
            found: list[Expr] = []
            parts = (test.body,) if condition is None else (test.body, condition)
            if all(_reads_only_elements(part, name, found) for part in parts):
                return tuple(dict.fromkeys(found))
    return ()


def _reads_only_elements(expr: Expr, index: str, sequences: list[Expr]) -> bool:
    match expr:
        case Const():
            return True
        case Local(name=name):
            return name == index
        case Apply(op=Op.AT, args=(sequence, position)):
            sequences.append(sequence)
            return _is_place(sequence, index) and _is_at(position, index)
        case Apply(args=args):
            return all(_reads_only_elements(arg, index, sequences) for arg in args)
    return False


def _is_at(position: Expr, index: str) -> bool:
    match position:
        case Local(name=name) | Apply(op=Op.SUB, args=(Local(name=name), Const(value=1))):
            return name == index
    return False


def _is_place(expr: Expr, index: str) -> bool:
    """True for a lookup that cannot fail, and is the same at every position."""
    match expr:
        case Apply(op=Op.GET, args=args):
            return all(_is_place(arg, index) for arg in args)
        case Local(name=name):
            return name != index
    return isinstance(expr, Var)


class PassedPrefixes:
    """The number of positions that have passed one test, for each combination of sequences."""

    def __init__(self) -> None:
        self._passed: dict[Hashable, int] = {}

    def positions(self, count: int, *sequences: Value) -> Iterator[int]:
        """The positions that are left to test. They have passed if the caller takes them all."""
        if not _are_long(sequences) or not 0 < count <= min(map(len, sequences)):
            yield from range(count)
            return
        key = tuple(sequence.lineage for sequence in sequences)
        passed = self._passed.get(key, 1)
        yield 0  # The position before it is the last one.
        yield from range(passed, count)
        if len(self._passed) >= REMEMBERED:
            self._passed.clear()
        self._passed[key] = max(passed, count)


def _are_long(sequences: tuple[Value, ...]) -> TypeGuard[tuple[LongSeq, ...]]:
    return all(isinstance(sequence, LongSeq) for sequence in sequences)
