"""Builds the `Trap` for an IR node, so that every engine reports the same one.

A message names the place and never the values: compiled code does not carry them to the report,
and the trace shows them anyway.
"""

from __future__ import annotations

from dataclasses import replace

from quorate.support.omissions import SourceLine

from ..base.failures import UNDECLARED, UNFOLLOWED, UNFOLLOWED_TRAPS
from ..base.kinds import ASSERTIONS as ASSERTIONS
from ..ir.nodes import (
    UNTESTED,
    Apply,
    Assign,
    Comprehension,
    Const,
    Expr,
    Index,
    Key,
    Mutate,
    Op,
    Path,
    TrapKind,
    Var,
)
from ..ir.types import INT, IntType, is_subtype
from ..ir.walk import find
from ..values.labels import Trap

# Beginnings of the label of a NARROW that stands for a look-up in a collection.
NO_KEY = "key of "
NO_ELEMENT = "element of "

UNBOUND = "value of "
"""Starts the label of a NARROW that reads a local which may have no value."""

CALLS = " calls of "
"""Stands between the limit and the helper in the label of a check on recursion."""

UNSAFE = "an unsafe store: "
"""Starts the label of the check that no store has run which compiled code may get wrong."""

TIE = "a tie in "
"""Starts the label of a check that the order of a set makes no difference."""

HIDDEN = "another order"
"""The label of a trap in `any` or `all` that only some orders of a set reach."""

CAUSED = f", in this or {HIDDEN}"
"""Ends the label of a trap in a trial of a loop over a set. Its usual message comes first."""

ORDER_MATTERS = "the order of a loop"
TOO_MANY_ORDERS = "the number of orders"

# The most elements that a loop is tried with in every order, and the number of their orders.
MOST_ORDERED = 7
MOST_ORDERS = 5040

PAIR_ORDER = "the order of a pair"
"""The label of a check on each pair of a set, which may fail although all its orders agree."""

AHEAD = f"a generator in {HIDDEN}"
"""The label of a trap in a generator whose caller may stop before it."""

_TIES = {
    "next": "take any of them with `choose(x for x in ... if ...)`, or the least with `min(...)`",
    "[...]": "take any of them with `choose(...)`, or index `sorted(...)`",
    "for": "take any of them with `choose(x for x in ... if ...)`, or loop over `sorted(...)`",
    "dict": "give each key one value, or run over `sorted(...)`",
    "sorted": "break the tie in the key: `key=lambda x: (x.first, x.second)`",
}
_ANY_BEST = (
    "take any of them: `best = {}(key(x) for x in s)`, `choose(x for x in s if key(x) == best)`"
)

_MESSAGES = {
    TrapKind.BOUND: "a value of {} leaves its declared bound",
    TrapKind.INDEX: "{} has no element at this index",
    TrapKind.EMPTY: "the {} of no elements",
    TrapKind.NARROW: "{} is not of the kind needed here",
    TrapKind.DIVISION: "{} by zero",
    TrapKind.MISSING: "{} has no such element to take out",
}


EMPTY_HEAP = "the heap "
OVERFLOW = "a 64-bit int"
NEGATIVE = "an exponent or a shift count"
INFINITE = "an infinite number"
OTHER_TYPE = "a value of another type"
NO_METHOD = "a name without a method"
ARGUMENTS = "the number of arguments"
ENDLESS = "an endless iterator"
NO_NUMBER = "an argument out of range"
LIMITS = (
    *(NO_NUMBER, ENDLESS, ARGUMENTS, OTHER_TYPE, NO_METHOD, OVERFLOW, NEGATIVE),
    *(HIDDEN, ORDER_MATTERS, PAIR_ORDER, TOO_MANY_ORDERS, INFINITE),
    *(TIE + word for word in (*_TIES, "min", "max")),
)
"""The subjects of the traps at the limits of the engines, which CPython does not have."""
_OF_ORDERS = HIDDEN, ORDER_MATTERS, PAIR_ORDER, TOO_MANY_ORDERS
_EXPLAINED = {
    PAIR_ORDER: "the result may depend on the order of a set; take the pairs with "
    "`permutations(...)`, or those of `sorted(...)`",
    ORDER_MATTERS: "the result depends on the order of a set or dict; "
    "run over `sorted(...)`, or take any element with `choose(...)`",
    TOO_MANY_ORDERS: f"the order of a set or dict may matter, and over {MOST_ORDERS:,} orders "
    "are too many to try; loop over `sorted(...)`",
    NO_NUMBER: "a divisor is 0, or a function has no result for its arguments within 64 bits",
    **dict(UNFOLLOWED_TRAPS.values()),
    ENDLESS: "an endless iterator is read too far; if that does end, raise `while_limit`",
    OTHER_TYPE: "a value has another type than its use needs; test its tag or its type first",
    ARGUMENTS: "`*` gives a helper too many or too few arguments (TypeError)",
    NO_METHOD: "getattr() or setattr() finds no helper or variable of this name",
}


def is_limit(trap: Trap) -> bool:
    """True if the engines give up on a step that CPython may complete."""
    return trap.kind is TrapKind.LIMIT or trap.subject in LIMITS


def is_unfollowed(trap: Trap) -> bool:
    """True if the translation of a process cannot follow what its coroutine does."""
    return trap.subject in (UNFOLLOWED, UNDECLARED)


def unsafe_store(trap: Trap) -> str:
    """The unsafe store for which a watched instance has trapped; empty for any other trap."""
    return trap.subject.removeprefix(UNSAFE) if trap.subject.startswith(UNSAFE) else ""


def is_about_order(subject: str) -> bool:
    """True for the subject of a trap that CPython may avoid by its one order of a set."""
    return subject in _OF_ORDERS or subject.startswith(TIE)


def may_overflow(expr: Expr) -> bool:
    """True if the exact result of an operation may be beyond `INT`."""
    return isinstance(expr.type, IntType) and not is_subtype(expr.type, INT)


def nothing_to_pop(kind: TrapKind, subject: str, line: int | None) -> Trap:
    """The trap of a `pop` from an empty list, deque or heap."""
    return Trap(kind, subject, f"{subject} is empty: there is nothing to pop", line)


def no_such_key(subject: str, line: int | None) -> Trap:
    """The trap of a look-up in a dict that lacks the key."""
    return Trap(TrapKind.MISSING, subject, f"{subject} has no such key", line)


def trap_at(kind: TrapKind, node: Apply | Comprehension | Assign | Mutate) -> Trap:
    """The trap of a kind raised at a node."""
    place = None if node.span is None else SourceLine(node.span.file, node.span.line)
    return replace(_described(kind, node), place=place)


def _described(kind: TrapKind, node: Apply | Comprehension | Assign | Mutate) -> Trap:
    subject = _subject(kind, node)
    line = None if node.span is None else node.span.line
    in_line = "" if line is None else f" in line {line}"
    if isinstance(node, Apply) and node.label.endswith(AHEAD):
        message = f"line {line} fails or does not end, and a check runs this generator to its end"
        return Trap(kind, HIDDEN, f"{message}; `list(...)` around its call shows why", line)
    if isinstance(node, Apply) and node.label.endswith(HIDDEN):
        where = "a test" if line is None else f"line {line}"
        message = (
            f"{where} fails for an element that the order of a set or dict may put first; "
            "make the test safe for every element, or run over `sorted(...)`"
        )
        if node.label.endswith(CAUSED):
            cause = node.label.removesuffix(CAUSED)
            message = f"{where} fails in at least one order of a set or dict: {cause}"
        return Trap(kind, HIDDEN, message, line)
    if subject.startswith(TIE):
        word = subject.removeprefix(TIE)
        advice = _TIES.get(word, _ANY_BEST.format(word))
        message = f"`{word}` in line {line} finds several elements, and a set has no first"
        return Trap(kind, subject, f"{message}; {advice}", line)
    if subject in _EXPLAINED:
        return Trap(kind, subject, f"in line {line}, {_EXPLAINED[subject]}", line)
    if subject == INFINITE:
        message = f"line {line} uses infinity as an int, or compares it with one of over 30 bits"
        return Trap(kind, subject, f"{message}; test for infinity first", line)
    if kind in (TrapKind.ASSERT, TrapKind.LIMIT):
        return failed_check(kind, subject, line)
    if kind is TrapKind.NARROW and subject.startswith(UNBOUND):
        return unbound(subject.removeprefix(UNBOUND), line)
    if kind is TrapKind.NARROW and subject.startswith(UNTESTED):
        return Trap(kind, "None", subject.removeprefix(UNTESTED) + in_line, line)
    if kind is TrapKind.NARROW and subject.startswith(NO_KEY):
        return no_such_key(subject.removeprefix(NO_KEY), line)
    if kind is TrapKind.INDEX and subject.startswith(EMPTY_HEAP):
        return nothing_to_pop(kind, subject.removeprefix(EMPTY_HEAP), line)
    if kind is TrapKind.NARROW and subject.startswith(NO_ELEMENT):
        kind = TrapKind.MISSING
        subject = subject.removeprefix(NO_ELEMENT)
    if isinstance(node, Apply) and node.op is Op.COERCE:
        if subject == NEGATIVE:
            return Trap(kind, NEGATIVE, f"{NEGATIVE}{in_line} is negative", line)
        if may_overflow(node.args[0]):
            what = f"arithmetic on {name}" if (name := _name(node)) else "arithmetic"
            return Trap(kind, OVERFLOW, f"{what}{in_line} leaves 64 bits", line)
    return Trap(kind, subject, _MESSAGES[kind].format(subject), line)


def may_be_unbound(node: object) -> bool:
    """True for the read of a local that may have no value."""
    return isinstance(node, Apply) and node.op is Op.NARROW and node.label.startswith(UNBOUND)


def unbound(name: str, line: int | None = None) -> Trap:
    """The trap for Python's UnboundLocalError."""
    return Trap(TrapKind.NARROW, name, f"{name} is read before it has a value", line)


def failed_check(kind: TrapKind, label: str, line: int | None) -> Trap:
    """The trap of a CHECK, whose label is the source of a claim or the limit of a loop."""
    where = "" if line is None else f" in line {line}"
    if label.startswith(UNSAFE):
        return Trap(kind, label, label, line)
    if kind is TrapKind.ASSERT:
        return Trap(kind, label, f"`{label}`{where}", line)
    if CALLS in label:
        depth, _, name = label.partition(CALLS)
        deeper = int(depth) + (1 if int(depth) < 6 else 2)  # Each level may multiply the code.
        advice = f"if it does end, write `recursion_limit = {deeper}` in the class"
        return Trap(kind, name, f"{name}(){where} is over {depth} calls deep; {advice}", line)
    more = 2 * int(label) if label.isdecimal() else "..."
    advice = f"if it does end, write `while_limit = {more}` in the class"
    return Trap(kind, "while", f"the `while`{where} goes on after {label} rounds; {advice}", line)


def has_assertions(root: object) -> bool:
    """True if a piece of IR has an `assert` or a `raise`."""
    return any(one.op is Op.CHECK and one.name == "assert" for one in find(root, Apply))


def _subject(kind: TrapKind, node: Apply | Comprehension | Assign | Mutate) -> str:
    match node:
        case Assign() | Mutate() if kind is TrapKind.INDEX:
            steps = node.place.steps
            last = max((i for i, step in enumerate(steps) if isinstance(step, Index)), default=0)
            return place_name(Path(node.place.var, steps[:last], node.place.type))
        case Assign() | Mutate():
            return place_name(node.place)
        case Comprehension():
            return node.fold.value
        case Apply(_, Op.FLOORDIV | Op.MOD):
            return "division"
        case Apply():
            return node.label or (_name(node.args[0]) if node.args else "") or node.op.value


def place_name(place: Path) -> str:
    """The variable, with a mark for each step: `inbox[]`, `log[][]`."""
    name = place.var
    for step in place.steps:
        match step:
            case Key(Const(value=field), record=record) if record:
                name = f"{record}.{field}"
            case _:
                name += "[]" if isinstance(step, Key) else "[.]"
    return name


def _name(expr: Expr) -> str:
    """The variable or local that an expression reads from, empty where there is no single one."""
    match expr:
        case Var(_, name):
            return name
        case Apply() if expr.name and expr.args:
            inner = _name(expr.args[0])
            return f"{inner}.{expr.name}" if inner else expr.name
        case Apply() if expr.args:
            return _name(expr.args[0])
    return ""
