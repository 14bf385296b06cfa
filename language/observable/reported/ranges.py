"""Widens the ranges of an instance, so that its claims cover all that code has reported."""

from __future__ import annotations

import dis
import inspect
import operator
import re
from collections.abc import Callable, Collection, Iterable, Iterator, Mapping
from dataclasses import dataclass
from itertools import pairwise
from types import CodeType
from typing import Any

from ...base.sources import nested
from ...collections.collections import Nodes
from ...values.core import Node, Value

MOST_WIDENING = 500
"""The growth of a range, at most. Claims nest such loops, so a timestamp would never end."""


class RangeTooWide(BaseException):
    """A claim loops over a range that cannot cover the reports. A spec cannot catch it."""


@dataclass
class Comparisons:
    """The value that widened parameters have in comparisons."""

    are_wide: bool = False
    deciding: str = ""
    """The last parameter whose two values have compared differently."""


class WidenedInt:
    """An int parameter that reports have exceeded, or the result of arithmetic on one.

    As the end of a range it is `wide`. In a comparison it is as `given`, since a claim such as
    `len(queue) <= capacity` must not become true by widening.
    """

    def __init__(self, name: str, given: Any, wide: Any, comparisons: Comparisons) -> None:
        self.comparisons = comparisons
        self.name = name
        self.given = given
        self.wide = wide

    def __index__(self) -> int:
        if self.wide - self.given > MOST_WIDENING:
            raise RangeTooWide(
                f"it ranges over `{self.name}`, which the reports exceed by more than "
                f"{MOST_WIDENING}: report smaller numbers in the same order"
            )
        return operator.index(self.wide)

    def __int__(self) -> int:
        return int(self.given)

    def __bool__(self) -> bool:
        return bool(self.given)

    def __neg__(self) -> WidenedInt:
        return WidenedInt(self.name, -self.given, -self.wide, self.comparisons)

    def __hash__(self) -> int:
        return hash(self.given)


def _comparison(compare: Callable[[Any, Any], Any]) -> Callable[[WidenedInt, Any], Any]:
    def method(self: WidenedInt, other: Any) -> Any:
        given = compare(self.given, other)
        wide = compare(self.wide, other)
        if given != wide:
            self.comparisons.deciding = self.name
        return wide if self.comparisons.are_wide else given

    return method


def _arithmetic(apply: Callable[[Any, Any], Any]) -> Callable[[WidenedInt, Any], Any]:
    def method(self: WidenedInt, other: Any) -> Any:
        given = apply(self.given, getattr(other, "given", other))
        if type(given) is not int:
            return given
        wide = apply(self.wide, getattr(other, "wide", other))
        return WidenedInt(self.name, given, wide, self.comparisons)

    return method


def _reflected(apply: Callable[[Any, Any], Any]) -> Callable[[Any, Any], Any]:
    return lambda left, right: apply(right, left)


for _name in ("eq", "ne", "lt", "le", "gt", "ge"):
    setattr(WidenedInt, f"__{_name}__", _comparison(getattr(operator, _name)))
for _name in ("add", "sub", "mul", "floordiv", "truediv", "mod"):
    setattr(WidenedInt, f"__{_name}__", _arithmetic(getattr(operator, _name)))
    setattr(WidenedInt, f"__r{_name}__", _arithmetic(_reflected(getattr(operator, _name))))


class _SortedNodes(Nodes[Any]):
    """A node set that is sorted once, since claims loop over it all the time."""

    def __init__(self, like: Nodes[Any], members: Iterable[Node]) -> None:
        self.sort = like.sort
        self._order = sorted(members, key=operator.attrgetter("index"))
        self._items = set(self._order)

    def __iter__(self) -> Iterator[Any]:
        return iter(self._order)


class Ranges:
    """The `parameters` of the present run, and the values that no run's ranges have covered."""

    def __init__(self, given: Mapping[str, Any]) -> None:
        self.given: dict[str, Any] = {
            name: _SortedNodes(value, value) if isinstance(value, Nodes) else value
            for name, value in given.items()
        }
        self.parameters = dict(self.given)
        self.widened: set[str] = set()
        self.comparisons = Comparisons()
        self._ever_exceeded: set[str] = set()
        self.outside: dict[str, str] = {}
        """For a variable, a sentence on a value beyond a bound that no parameter sets."""
        self.greatest: dict[str, int] = {}
        """For a variable, the greatest of its ints that have no declared bound."""

    def begin(self) -> None:
        """Go back to the instance's ranges."""
        self.parameters = dict(self.given)
        self.widened = set()

    def slopes(self, bound: int | str | None) -> dict[str, int]:
        """The int parameters that raise a written bound, each with the gain from one more."""
        if not isinstance(bound, str):
            return {}
        names = [name for name in re.findall(r"\w+", bound) if type(self.given.get(name)) is int]
        base = eval(bound, dict(self.given))  # `AnnotationReader` has found it to be arithmetic.
        gains = {n: eval(bound, self.given | {n: self.given[n] + 1}) - base for n in names}
        return {name: gain for name, gain in gains.items() if gain > 0}

    def widen(self, slopes: Mapping[str, int], excess: int) -> None:
        """Make room for a value that exceeds a bound."""
        for name, slope in slopes.items():
            given = self.given[name]
            wide = given + (excess + slope - 1) // slope
            if wide > getattr(self.parameters[name], "wide", given):
                self.parameters[name] = WidenedInt(name, given, wide, self.comparisons)
                self.widened.add(name)
                self._ever_exceeded.add(name)

    def admit(self, node_set: str, payload: Value) -> None:
        """Add a payload to a node set."""
        members = self.parameters[node_set]
        if payload not in members._items:
            self.parameters[node_set] = _SortedNodes(members, [*members, payload])
            self.widened.add(node_set)

    def doubt(self, claim: Callable[..., Any], spec: type, read: Collection[str]) -> str:
        """A reason why the ranges in a claim may not have fitted the values that it has read."""
        codes = list(_code_with_ranges(claim, spec))
        if not codes:
            return ""
        limits = [name for name in sorted(read) if type(self.given.get(name)) is int]
        for limit in filter(self._ever_exceeded.__contains__, limits):
            if any(limit in code.co_names and _tests_membership(code) for code in codes):
                return f"`in range(...)` grows with `{limit}`: write the limit as a comparison"
        for variable in sorted(read):
            if variable in self.outside:
                return f"it loops over a range, and {self.outside[variable]}"
            for limit in limits if variable in self.greatest else ():
                if self.greatest[variable] >= self.given[limit]:
                    return (
                        f"it may range over `{limit}`, and `{variable}` has held "
                        f"{self.greatest[variable]}: declare that int with `between`"
                    )
        return ""


def _code_with_ranges(function: Callable[..., Any], spec: type) -> Iterator[CodeType]:
    """The code that names a range, in a function and in the functions and methods that it names."""
    reached = [inspect.unwrap(function)]
    for caller in reached:
        for code in nested(caller.__code__):
            members = [caller.__globals__.get(name) for name in code.co_names]
            members += [getattr(spec, name, None) for name in code.co_names]
            if "range" in code.co_names or range in map(type, members):
                yield code
            callees = (
                member.fget if isinstance(member, property) else member for member in members
            )
            reached += [x for x in callees if inspect.isfunction(x) and x not in reached]


def _tests_membership(code: CodeType) -> bool:
    """True if `in` is applied to the result of a call."""
    operations = (instruction.opname for instruction in dis.get_instructions(code))
    return ("CALL", "CONTAINS_OP") in pairwise(operations)
