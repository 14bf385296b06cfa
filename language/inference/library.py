"""Python's operators, functions and methods on abstract values."""

from __future__ import annotations

import ast
from collections import Counter, defaultdict
from collections.abc import Callable
from dataclasses import replace
from enum import Flag
from typing import Any

from ..values.tuples import field_names, is_record_class
from .values import (
    DEEPEST,
    NONE,
    AbstractBox,
    TypeSlot,
    Values,
    box,
    boxes,
    collection_class,
    elements,
    entries,
    item,
    iterator,
    keyed,
    of_hint,
    present,
    row,
    stored_boxes,
    total,
    union,
)

Named = dict[str, Values]
Apply = Callable[[Values, list[Values]], Values]

_RESULTS = {
    name: cls
    for cls, names in (
        (int, "len ord round ceil floor prod pow gcd lcm isqrt comb index find rfind total"),
        (int, "bisect bisect_left bisect_right bit_length bit_count count factorial perm trunc"),
        (bool, "any all hasattr startswith endswith"),
        (str, "chr repr format bin hex"),
    )
    for name in names.split()
}
_REMOVING = ("remove", "discard", "clear", "sort", "reverse", "rotate", "move_to_end")
_EAGER = "sorted", "nsmallest", "nlargest", "product", "combinations", "permutations"
_HEAPS = {"heappush": "add", "heappop": "pop", "heapify": "sort", "insort_right": "add"}
_HEAPS |= {"insort_left": "add"}


def _scalar(name: str) -> Values:
    return [_RESULTS[name]] if name in _RESULTS else [bool] if name.startswith("is") else []


def copy(one: AbstractBox, more: Values) -> Values:
    """A collection of the same class and any length, with the contents of others too."""
    if one.names:
        return merged([one, *more])
    if one.is_dict:
        return box(one.cls, *entries([one, *more]))
    return box(one.cls if one.slots else tuple, elements([one, *more]))


def binary(operator: ast.operator, left: Values, right: Values) -> Values:
    """The result of an arithmetic or set operator."""
    both = present(union(left, right))
    if found := boxes(left) or boxes(right):
        adds = isinstance(operator, ast.Add | ast.BitOr | ast.BitXor)
        return copy(found[0], [*found[1:], *(boxes(right) if adds else ())])
    flags = (isinstance(one, type) and issubclass(one, bool | Flag) for one in both)
    if isinstance(operator, ast.BitAnd | ast.BitOr | ast.BitXor) and all(flags):
        return both
    if [str] in (present(left), present(right)):
        return [str]
    return [float] if float in both else [int] if left and right else []


def extend(one: AbstractBox, more: Values) -> None:
    """Put the contents of collections into another."""
    one.change(*(entries(more) if one.is_dict and one.cls is not Counter else [elements(more)]))


def method(receiver: Any, name: str, args: list[Values], named: Named) -> Values:
    """Call a method of a collection, string or int."""
    if not isinstance(receiver, AbstractBox):
        if receiver is str and not _scalar(name):
            return box(list, [str]) if "split" in name or "partition" in name else [str]
        return _scalar(name)
    if receiver.is_dict and (found := _of_dict(receiver, name, args)) is not None:
        return found
    match name:
        case "append" | "appendleft" | "add" | "insert":
            receiver.change(*args[-1:])
        case "extend" | "extendleft" | "update" | "subtract" | "symmetric_difference_update":
            extend(receiver, union(*args, _keywords(named)))
        case "pop" | "popleft":
            receiver.change()
            return _removed(elements([receiver]))
        case "union" | "symmetric_difference":
            return copy(receiver, union(*args))
        case "copy" | "intersection" | "difference":
            return copy(receiver, []) if receiver.slots else box(receiver.cls)
        case "_replace":
            return receiver.set_fields(named.items())
        case _ if name in _REMOVING or name.endswith("_update"):
            receiver.change()
    return _scalar(name)


def _removed(values: Values) -> Values:
    """Objects that have left their collection. That matters only for the locals of processes."""
    return values if stored_boxes.get() is None else copied(values, DEEPEST)


def _keywords(named: Named) -> Values:
    return keyed(named) if named else []


def _of_dict(one: AbstractBox, name: str, args: list[Values]) -> Values | None:
    keys, values = entries([one])
    live = not one.library and one.usage is not None and one.usage.is_changed()
    if name in ("pop", "popitem"):
        one.change()
    match name, args:
        case "get" | "pop", [key, *default]:
            one.slots[0].seek(key)
            values = _removed(values) if name == "pop" else values
            return union(values, *default, [NONE] * (name == "get" and not default))
        case "setdefault", [key, *default]:
            one.change(key, default[0] if default else [NONE])
            return one.at()
        case "keys", _:
            return iterator(keys, set, lazy=live)
        case "values" | "elements", _:
            return iterator(values if name == "values" else keys, lazy=live)
        case "items" | "most_common", _:
            return iterator(row(keys, values), lazy=live and name == "items")
        case "popitem", _:
            return row(keys, _removed(values))
    return None


def function(called: Any, args: list[Values], named: Named, apply: Apply) -> Values:
    """Call a class, or a function of Python or of the language."""
    name = getattr(called, "__name__", "")
    first, second, *_ = [*args, Values(), Values()]
    if is_record_class(called):
        fields = [*zip(field_names(called), args, strict=False), *named.items()]
        return AbstractBox(called, []).set_fields(fields)
    if cls := collection_class(called):
        return box(list, [int]) if called is range else _collection(cls, args, named, apply)
    if name in _HEAPS or hasattr(called, "__objclass__"):
        return union(*(method(one, _HEAPS.get(name, name), args[1:], {}) for one in first))
    match name:
        case "min" | "max" if len(args) > 1:
            return present(union(*args))
        case "min" | "max" | "next" | "choose" | "median_low" | "median_high":
            return union(elements(first), second, named.get("default", []))
        case "sum":
            return binary(ast.Add(), second or named.get("start", [int]), elements(first) or [int])
        case "replace":
            copies = (AbstractBox(one.cls, []).set_fields(named.items()) for one in boxes(first))
            return union(*copies)
        case "copy" | "deepcopy":
            return copied(first, 4 if name == "deepcopy" else 1)
        case "abs" | "durable" | "volatile":
            return first
        case "each":
            return total(first)
        case "fromkeys":
            return box(dict, elements(first), second if args[1:] else [NONE])
        case "divmod":
            return row([int], [int])
        case "reduce":
            start = args[2] if args[2:] else elements(second)
            return union(start, apply(first, [start, elements(second)]))
        case "groupby":
            key = second or named.get("key")
            items = elements(first)
            return iterator(row(apply(key, [items]) if key else items, box(list, items)))
        case "map":
            return iterator(apply(first, [elements(one) for one in args[1:]]))
    if (found := _yielded(name, args, named)) is None:
        return of_hint(called, {}) or _scalar(name)
    return iterator(found, lazy=not name.startswith(_EAGER))


def _collection(cls: type, args: list[Values], named: Named, apply: Apply) -> Values:
    first = args[0] if args else []
    if cls is dict:
        return merged(union(first, _keywords(named)))
    if not issubclass(cls, dict):
        return box(cls, elements(first))
    made = box(cls, [], apply(first, [])) if cls is defaultdict else of_hint(cls, {})
    extend(made[0], union(*args, _keywords(named)))
    return made


def merged(parts: Values) -> Values:
    """A dict with the entries of several."""
    found = boxes(parts)
    if not found or not all(one.names and not one.slots[1].held for one in found):
        return box(dict, *entries(parts))
    return keyed({n: union(*(o.at(n) for o in found)) for one in found for n in one.names})


def copied(values: Values, depth: int) -> Values:
    """Copies of the collections and records, to some depth."""
    found = [one for one in values if not (depth and isinstance(one, AbstractBox))]
    for one in boxes(values) if depth else ():
        inner = [copied(slot.held, depth - 1) for slot in one.slots]
        found += [replace(one, slots=list(map(TypeSlot, inner)), usage=None)]
    return found


def _yielded(name: str, args: list[Values], named: Named) -> Values | None:
    """The elements of the result of a function that makes a list or an iterator."""
    inner = [elements(one) for one in args] or [[]]
    match name:
        case "sorted" | "reversed" | "iter" | "islice" | "accumulate" | "chain" | "cycle":
            return union(*inner)
        case "filter" | "filterfalse" | "takewhile" | "dropwhile" | "nsmallest" | "nlargest":
            return present(inner[-1]) if args[:1] == [[NONE]] else inner[-1]
        case "count":
            return [int]
        case "repeat":
            return union(*args[:1])
        case "compress":
            return inner[0]
        case "from_iterable":
            return elements(inner[0])
        case "enumerate":
            return row([int], inner[0])
        case "pairwise":
            return row(inner[0], inner[0])
        case "zip" | "product" if "repeat" not in named:
            return row(*inner)
        case "product" | "combinations" | "permutations" | "combinations_with_replacement":
            return box(tuple, inner[0])
    return None


def subscript(whole: Values, key: Values, literal: object) -> Values:
    """Index a collection. `literal` is the key, if the source spells it out."""
    found = []
    for one in whole:
        if isinstance(one, AbstractBox) and one.is_dict:
            (one.slots[0].add if one.cls is defaultdict else one.slots[0].seek)(present(key))
            found.append(one.at(literal))
        elif isinstance(one, AbstractBox) and isinstance(literal, str):
            found.append(one.field(literal))
        else:
            found.append(item([one], literal))
    return union(*found)
