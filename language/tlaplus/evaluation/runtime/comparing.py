"""Refuses to compare values of different kinds, such as `1 = "a"`, which TLA+ leaves open.

TLC stops at the first difference, so it finds some of these only by the luck of its order. The
checks here fail if every order would, and usually look at just one pair of values.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Sequence
from functools import lru_cache
from itertools import pairwise

from ...core.values import Boolean, Function, ModelValue, Value, is_untyped
from .failures import Failure

SCALARS = frozenset({int, str, Boolean, ModelValue})
_PLAIN = frozenset({int, str, Boolean})
_FUNCTIONS = (tuple, Function)
_MIXED = "cannot compare the elements of {} with each other"


def are_incomparable(left: Value, right: Value) -> bool:
    """True if it is an error to compare two values."""
    kind = type(left)
    other = type(right)
    if kind is not other:
        if kind in _FUNCTIONS and other in _FUNCTIONS:
            keys = left if kind is Function else right
            return len(left) == len(right) and all_incomparable((1,), keys)
        return not (is_untyped(left) or is_untyped(right))
    if kind is ModelValue:
        return left.type_letter != right.type_letter and not (is_untyped(left) or is_untyped(right))
    if kind in SCALARS or len(left) != len(right):
        return False
    if kind is Function:
        return _are_incomparable_functions(left, right)
    if kind is frozenset:
        return all_incomparable(left, right)
    for index, item in enumerate(left):
        if item != right[index]:
            return are_incomparable(item, right[index])
    return False


def _are_incomparable_functions(left: Function, right: Function) -> bool:
    if left.keys() != right.keys():
        return all_incomparable(left, right)
    for key, result in left.items():
        other = right[key]
        if result is not other and result != other and not are_incomparable(result, other):
            return False
    return left != right


def all_incomparable(lefts: Iterable[Value], rights: Collection[Value]) -> bool:
    """True if there are pairs without an untyped model value, and all are incomparable."""
    has_pair = False
    for left in lefts:
        if is_untyped(left):
            continue
        for right in rights:
            if not is_untyped(right):
                if not are_incomparable(left, right):
                    return False
                has_pair = True
        if not has_pair:
            break
    return has_pair


def equal(left: Value, right: Value) -> bool:
    """`left = right`."""
    if left is right or left == right:
        return True
    if type(left) is Function is type(right):  # Records usually differ in a number or a string.
        for key, ours in left.items():
            theirs = right.get(key)
            if type(ours) is type(theirs) in _PLAIN and ours != theirs and type(key) is str:
                return False
    if are_incomparable(left, right):
        raise Failure("cannot compare {} with {}", left, right)
    return False


@lru_cache(maxsize=4096)
def _is_comparable_pair(left: Value, right: Value) -> bool:
    return not (is_untyped(left) or is_untyped(right) or are_incomparable(left, right))


def check_elements(left: frozenset[Value], right: frozenset[Value]) -> None:
    """Fail if two sets hold different kinds of values."""
    if not left or not right or _is_comparable_pair(next(iter(left)), next(iter(right))):
        return
    if all_incomparable(left, right):
        raise Failure("cannot compare the elements of {} with those of {}", left, right)


def check_kinds(values: frozenset[Value]) -> None:
    """Fail if the elements of a set are of different kinds."""
    kinds: set[type | str] = set(map(type, values))
    if len(kinds) == 1 and ModelValue not in kinds:
        return
    if ModelValue in kinds:
        kinds |= {value.type_letter for value in values if type(value) is ModelValue}
        kinds -= {ModelValue, ""}
    if len(kinds) > 1 and not kinds.issubset(_FUNCTIONS):
        raise Failure(_MIXED, values)


def check_neighbours(listed: Sequence[Value]) -> None:
    """Fail if TLC cannot sort some values. They are in order, and any sort compares neighbours."""
    if listed and type(listed[-1]) not in SCALARS:
        for pair in pairwise(listed):
            if not _is_comparable_pair(*pair) and are_incomparable(*pair):
                raise Failure("cannot compare {} with {}, which are in one set", *pair)


def set_of(items: Sequence[Value]) -> frozenset[Value]:
    """The set of some values, which must be comparable."""
    result = frozenset(items)
    if len(result) > 1:
        check_kinds(result)
        first = items[0]
        if type(first) in SCALARS or _is_comparable_pair(first, items[1]):
            return result
        if all_incomparable(items[:1], items[1:]):
            raise Failure(_MIXED, result)
    return result
