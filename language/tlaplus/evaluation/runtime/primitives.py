"""The table of the built-in operators that evaluate all their arguments."""

from __future__ import annotations

import operator
from collections.abc import Callable
from itertools import permutations
from typing import NamedTuple

from ...core.order import ValueOrder
from ...core.parts import projected
from ...core.printing import shown
from ...core.values import FALSE, TRUE, Boolean, Value, function_of, nested_values
from ...library.index import FRESH, HAS_VARIABLE, NOT_A_STRING, PROJECTED, UNORDERED, VARIABLE
from . import comparing, functions, lazy, sets
from .draws import Draws
from .failures import FailedAssertion, Failure, TooLarge, expected
from .inputs import Inputs
from .lazy import Elements, Lazy
from .registers import Registers

MIN_INTEGER = -(2**31)
MAX_INTEGER = 2**31 - 1
_MAX_PERMUTED = 9


class Primitive(NamedTuple):
    """An operator as a Python function, which takes lazy values at the positions `lazy`.

    `kind` is the class of the result: `bool` for a predicate, `Lazy` if the result may be lazy, and
    `object` for any other value. `inline` is faster code for a call, in which `{call}` is the call
    itself. It may raise a `TypeError` or a `LookupError` where the function would fail.
    """

    function: Callable[..., Value]
    kind: type = object
    lazy: range = range(0)
    inline: str = "{call}"


def truth(value: Value) -> bool:
    """The meaning of a value that must be `TRUE` or `FALSE`."""
    if type(value) is not Boolean:
        raise expected("TRUE or FALSE", value)
    return value is TRUE


def _on_integers(symbol: str, operation: Callable[[int, int], int]) -> Callable[..., Value]:
    def checked(left: Value, right: Value) -> Value:
        if type(left) is not int or type(right) is not int:
            raise Failure(f"{symbol} needs two integers, but gets {{}} and {{}}", left, right)
        result = operation(left, right)
        if not MIN_INTEGER <= result <= MAX_INTEGER:
            raise Failure(f"{left} {symbol} {right} overflows the 32 bits of an integer")
        return result

    return checked


def _arithmetic(symbol: str, operation: Callable[[int, int], int]) -> Primitive:
    code = "+{0} * +{1}" if symbol == "*" else f"{{0}} {symbol} {{1}}"  # `*` would repeat a tuple.
    inline = f"r if {MIN_INTEGER} <= (r := {code}) <= {MAX_INTEGER} else {{call}}"
    return Primitive(_on_integers(symbol, operation), int, inline=inline)


def _division(symbol: str, in_python: str, operation: Callable[[int, int], int]) -> Primitive:
    def divided(left: int, right: int) -> int:
        if right <= 0:
            raise Failure(f"{{}} {symbol} {{}} needs a positive divisor", left, right)
        return operation(left, right)

    inline = f"+{{0}} {in_python} {{1}} if {{1}} > 0 else {{call}}"
    return Primitive(_on_integers(symbol, divided), int, inline=inline)


def _comparison(symbol: str, operation: Callable[[int, int], bool]) -> Primitive:
    # Of all values, only an integer has a unary plus.
    return Primitive(_on_integers(symbol, operation), bool, inline=f"{{0}} {symbol} +{{1}}")


def _power(base: int, exponent: int) -> int:
    if exponent < 0 or base == exponent == 0:
        raise Failure("{} ^ {} is undefined", base, exponent)
    if abs(base) > 1:
        exponent = min(exponent, 32)  # This overflows already.
    return int(base**exponent)


def _negative(number: Value) -> int:
    if type(number) is not int:
        raise expected("an integer", number)
    if number == MIN_INTEGER:
        raise Failure("-({}) overflows the 32 bits of an integer", number)
    return -number


def _asserted(condition: Value, message: Value) -> bool:
    if not truth(condition):
        raise FailedAssertion("the assertion fails: {}", message)
    return True


def _permutations(values: Value) -> Value:
    items = tuple(lazy.checked_set(values))
    if len(items) > _MAX_PERMUTED:
        raise TooLarge(f"{{}} has more than {lazy.MAX_BUILT:,} permutations", values)
    return frozenset(function_of(zip(items, row, strict=True)) for row in permutations(items))


def _unordered(members: frozenset[Value], values: Value) -> Value:
    if len(lazy.checked_set(values)) > 1 and not members.isdisjoint(nested_values(values)):
        raise Failure("the order of {} matters here", values)
    return values


def _not_a_string(value: Value) -> Value:
    if type(value) is str:
        raise Failure("the letters of {} matter here", value)
    return value


_ALL = range(MAX_INTEGER)
_FIRST = range(1)
_SECOND = range(1, 2)
_EQUAL = "{0} == {1} if type({0}) is type({1}) in SCALARS else {call}"
_APPLY = (
    "{0}[{1}] if type({0}) is Function else "
    "{0}[{1} - 1] if type({0}) is tuple and {1} > 0 else {call}"
)

_PRIMITIVES = {
    "=": Primitive(comparing.equal, bool, inline=_EQUAL),
    "<=>": Primitive(lambda left, right: truth(left) == truth(right), bool),
    "+": _arithmetic("+", operator.add),
    "-": _arithmetic("-", operator.sub),
    "*": _arithmetic("*", operator.mul),
    "^": Primitive(_on_integers("^", _power), int),
    "%": _division("%", "%", operator.mod),
    r"\div": _division(r"\div", "//", operator.floordiv),
    "-.": Primitive(_negative, int),
    "<": _comparison("<", operator.lt),
    ">": _comparison(">", operator.gt),
    "<=": _comparison("<=", operator.le),
    ">=": _comparison(">=", operator.ge),
    "BOOLEAN": Primitive(lambda: frozenset({FALSE, TRUE}), frozenset),
    "STRING": Primitive(lambda: sets.STRINGS, Lazy),
    "Nat": Primitive(lambda: sets.NATURALS, Lazy),
    "Int": Primitive(lambda: sets.INTEGERS, Lazy),
    "..": Primitive(sets.interval, Lazy),
    "set": Primitive(lambda *items: comparing.set_of(items), frozenset),
    "SUBSET": Primitive(sets.subsets, Lazy, _ALL),
    "Seq": Primitive(sets.sequences, Lazy, _ALL),
    "->": Primitive(sets.functions, Lazy, _ALL),
    r"\X": Primitive(sets.tuples, Lazy, _ALL),
    r"\cup": Primitive(sets.union, Lazy, _ALL),
    r"\cap": Primitive(sets.intersection, Lazy, _ALL),
    "\\": Primitive(sets.difference, Lazy, _ALL),
    r"\in": Primitive(lazy.member, bool, _SECOND),
    r"\subseteq": Primitive(sets.is_subset, bool, _ALL),
    "IsFiniteSet": Primitive(lazy.is_finite, bool, _ALL),
    "Cardinality": Primitive(
        lambda values: lazy.checked_size(values, MAX_INTEGER),
        int,
        _ALL,
        "len({0}) if type({0}) is frozenset else {call}",
    ),
    "Permutations": Primitive(_permutations, frozenset),
    "tuple": Primitive(lambda *items: items, tuple),
    "apply": Primitive(functions.apply, Lazy, _FIRST, _APPLY),
    "DOMAIN": Primitive(functions.domain_of, Lazy, _ALL),
    ":>": Primitive(functions.singleton),
    "@@": Primitive(functions.merged),
    "Len": Primitive(functions.length, int, inline="len({0}) if type({0}) is tuple else {call}"),
    "Head": Primitive(functions.head),
    "Tail": Primitive(functions.tail),
    "Append": Primitive(functions.appended, tuple),
    r"\o": Primitive(functions.concatenated),
    "SubSeq": Primitive(functions.subsequence),
    "Assert": Primitive(_asserted, bool, _SECOND),
    "Print": Primitive(lambda _, result: result, Lazy, _ALL),
    "PrintT": Primitive(lambda _: True, bool, _ALL),
    PROJECTED: Primitive(projected),
    UNORDERED: Primitive(_unordered, frozenset),
    NOT_A_STRING: Primitive(_not_a_string),
}


def primitives(order: ValueOrder, ordered: Elements) -> dict[str, Primitive]:
    """All primitives, by their names. Some depend on the order of values."""
    draws = Draws(order, ordered)
    return _PRIMITIVES | {
        "UNION": Primitive(lambda parts: sets.union_of_all(ordered(parts)), frozenset),
        "SetToSeq": Primitive(lambda values: tuple(ordered(values)), tuple),
        "ToString": Primitive(lambda value: shown(value, order), str),
        "RandomElement": Primitive(draws.element, object, _FIRST),
        "RandomSubset": Primitive(draws.subset, frozenset, _SECOND),
        "RandomSetOfSubsets": Primitive(draws.subsets_of_size, frozenset),
        "RandomSubsetSet": Primitive(draws.subsets_by_chance, frozenset),
    }


def outer_primitives(inputs: Inputs, registers: Registers) -> dict[str, Primitive]:
    """The primitives whose values come from outside the module and its state."""
    return {
        "IOEnv": Primitive(inputs.environment),
        VARIABLE: Primitive(inputs.variable, str),
        HAS_VARIABLE: Primitive(inputs.has_variable, bool),
        "JsonDeserialize": Primitive(inputs.json),
        "ndJsonDeserialize": Primitive(inputs.ndjson, tuple),
        "CSVRead": Primitive(inputs.csv, tuple),
        "CSVRecords": Primitive(inputs.csv_records, int),
        FRESH: Primitive(registers.fresh),
        "TLCGet": Primitive(registers.get),
        "TLCSet": Primitive(registers.set, bool),
    }
