"""Terms as text, in lines that a person reads.

A term is one line where that fits. Else it is a block whose lines all begin right of where the
first one does: TLA+ reads the bullets of a list by their columns, and a block can stand behind any
of them.
"""

from __future__ import annotations

import textwrap
from collections.abc import Iterator, Sequence
from itertools import groupby

from . import terms

WIDTH = 100
_OPEN = 0  # binds least: it ends where its surroundings do
_ATOM = 200  # binds most
_BINDS = {
    "->": (5, 5), "=>": (10, 10), "<=>": (20, 20), "\\/": (30, 30), "/\\": (30, 30),
    "~": (40, 40), "UNCHANGED": (40, 150),
    "~>": (20, 150), "[]": (40, 150), "<>": (40, 150), "[]<>": (40, 150), "<>[]": (40, 150),
    "=": (50, 50), "#": (50, 50), "<": (50, 50), "<=": (50, 50), ">": (50, 50), ">=": (50, 50),
    "\\in": (50, 50), "\\notin": (50, 50), "\\subseteq": (50, 50),
    "\\cup": (80, 80), "\\cap": (80, 80), "\\": (80, 80), "..": (90, 90),
    "+": (100, 100), "(+)": (100, 100), "%": (100, 110), "-": (110, 110), "(-)": (110, 110),
    "SUBSET": (80, 130), "UNION": (80, 130), "DOMAIN": (90, 130),
    "*": (130, 130), "\\div": (130, 130), "\\o": (130, 130), "\\X": (100, 130),
}  # fmt: skip
"""The precedence range of each operator in the parser SANY.

An operand without brackets binds more tightly than its operator, whatever is taken of both ranges.
The range of `~>` is wider than in SANY, since its operands read better in brackets.
Those of `SUBSET`, `UNION` and `DOMAIN` span the ranges in old and new versions of SANY.
"""
# In brackets beside arithmetic, though `-` alone binds more tightly than `+` and `%`.
_NEGATIVE = 95
_CHAINS = {"\\cup", "\\cap", "+", "*", "(+)", "\\o", "\\X"}  # several of one need no brackets


def lines(term: terms.Term, columns: int = WIDTH) -> list[str]:
    """A term as a block, at most `columns` wide where it can be."""
    flat = text(term)
    if len(flat) <= columns and not _listed(term):
        return [flat]
    return _broken(term, columns)


def _listed(term: terms.Term) -> bool:
    """True if a bulleted list reads better, even though the term fits on a line."""
    match term:
        case terms.TlaJunction(_, items):
            return any(isinstance(item, _LONG) for item in items)
        case terms.TlaLet() | terms.Quantifier(_, _, terms.TlaJunction("/\\", _)):
            return True
        case terms.IfThenElse(_, then, orelse):
            return _listed(then) or _listed(orelse)
    return False


_LONG = terms.TlaAssignment | terms.TlaJunction | terms.IfThenElse | terms.Quantifier


def behind(start: str, block: Sequence[str], end: str = "") -> list[str]:
    """A block that begins behind some text, in its column."""
    first, *rest = block
    made = [start + first, *(" " * len(start) + line if line else line for line in rest)]
    made[-1] += end
    return made


# --- In one line ---------------------------------------------------------------------------------


def text(term: terms.Term) -> str:
    """A term in one line."""
    match term:
        case terms.TlaName(word):
            return word
        case terms.PrefixOp(operator, operand):
            between = " " if operator.isalpha() else ""
            return f"{operator}{between}{_operand(operand, _ATOM)}"
        case terms.InfixOp(operator, left, right):
            first, second = _wanted(term)
            return f"{_operand(left, first)} {operator} {_operand(right, second)}"
        case terms.TlaJunction(operator, items):
            return f" {operator} ".join(_operand(item, _above(operator)) for item in items)
        case terms.IfThenElse(condition, then, orelse):
            return f"IF {text(condition)} THEN {text(then)} ELSE {text(orelse)}"
        case terms.TlaLet(definitions, body):
            given = " ".join(f"{name} == {text(value)}" for name, value in definitions)
            return f"LET {given} IN {text(body)}"
        case terms.Quantifier(quantifier):
            bounds, body = _together(term)
            return f"{quantifier} {bounds} : {text(body)}"
        case terms.TlaLambda(parameters, body):
            return f"LAMBDA {', '.join(parameters)} : {text(body)}"
        case terms.TlaAssignment(variable, value):
            return f"{variable} = {_operand(value, _above('='), last=True)}"
        case terms.TlaAlways(step, variables):
            return f"[][{text(_shielded(step))}]_{variables}"
        case terms.FieldAccess(record, field):
            return f"{_operand(record, _ATOM)}.{field}"
        case terms.TlaApply(function, key):
            return f"{_operand(function, _ATOM)}[{text(_shielded(key))}]"
        case _:
            opening, items_, closing = _bracketed(term)
            inside = ", ".join(start + text(item) for start, item in items_)
            return f"{opening}{inside}{closing}"


def _together(term: terms.Quantifier) -> tuple[str, terms.Term]:
    """The variables of quantifiers that follow each other, and what is said of them."""
    bounds = [term.bound]
    body = term.body
    while isinstance(body, terms.Quantifier) and body.quantifier == term.quantifier != "CHOOSE":
        if any(terms.occurrences(body.bound.source)[bound.name] for bound in bounds):
            break
        bounds.append(body.bound)
        body = body.body
    together = [
        terms.BoundVariable(", ".join(bound.name for bound in same), source)
        for source, same in groupby(bounds, key=lambda bound: bound.source)
    ]
    return ", ".join(map(_bound, together)), body


def _bound(bound: terms.BoundVariable) -> str:
    return f"{bound.name} \\in {_operand(bound.source, _OPEN + 1)}"


def _above(operator: str) -> int:
    """The lowest precedence at which an operand needs no parentheses."""
    return _BINDS[operator][1] + 1


def _wanted(term: terms.InfixOp) -> tuple[int, int]:
    """The precedence required of both operands."""
    least = _above(term.operator)
    match term.left:
        case terms.InfixOp(other) if other == term.operator and other in _CHAINS:
            return _BINDS[other][0], least
    return least, least


def _level(term: terms.Term) -> int:
    """The precedence of a term."""
    match term:
        case terms.PrefixOp("-"):
            return _NEGATIVE
        case terms.TlaName(word) if word.startswith("-"):
            return _NEGATIVE
        case terms.InfixOp(operator) | terms.TlaJunction(operator) | terms.PrefixOp(operator):
            return _BINDS[operator][0]
        case (
            terms.IfThenElse()
            | terms.TlaLet()
            | terms.Quantifier()
            | terms.TlaLambda()
            | terms.TlaAssignment()
        ):
            return _OPEN
    return _ATOM


def _operand(term: terms.Term, least: int, *, last: bool = False) -> str:
    """A term as a part of another that wants it to hold together that well."""
    free = last and _level(term) == _OPEN
    return text(term) if free or _level(term) >= least else f"({text(term)})"


def _shielded(term: terms.Term) -> terms.Term:
    """Parenthesise a term after `{` or `[` if a leading `x \\in S` would bind `x`."""
    first = term
    while isinstance(first, terms.InfixOp | terms.TlaJunction):
        if isinstance(first, terms.InfixOp) and first.operator == "\\in":
            return terms.SetOrTuple("(", (term,), ")")
        first = first.left if isinstance(first, terms.InfixOp) else first.items[0]
    return term


def _bracketed(term: terms.Term) -> tuple[str, list[tuple[str, terms.Term]], str]:
    """Terms that are lists of others in brackets: how they begin, the items, how they end."""
    match term:
        case terms.TlaCall(operator, arguments):
            return f"{operator}(", [("", item) for item in arguments], ")"
        case terms.SetOrTuple("{", (first, *others), closing):
            return "{", [("", item) for item in (_shielded(first), *others)], closing
        case terms.SetOrTuple(opening, items, closing):
            return opening, [("", item) for item in items], closing
        case terms.TlaRecord(fields, between):
            return "[", [(f"{name}{between} ", value) for name, value in fields], "]"
        case terms.TlaExcept(function, updates):
            opening = f"[{_operand(function, _ATOM)} EXCEPT "
            return opening, list(_updates(function, updates)), "]"
        case terms.SetFilter(bound, condition):
            return "{", [(f"{_bound(bound)} : ", condition)], "}"
        case terms.SetImage(bound, body):
            return "{", [("", _shielded(body))], f" : {_bound(bound)}}}"
        case terms.TlaFunction(bound, body):
            return "[", [(f"{_bound(bound)} |-> ", body)], "]"
        case _:
            raise AssertionError(f"not in brackets: {term}")


def _updates(
    function: terms.Term, updates: Sequence[terms.Update]
) -> Iterator[tuple[str, terms.Term]]:
    """The changes of an EXCEPT, in which `@` is what was there."""
    for position, (path, value) in enumerate(updates):
        place: terms.Term = (
            terms.TlaExcept(function, tuple(updates[:position])) if position else function
        )
        for step in path:
            place = terms.TlaApply(place, step)
        steps = "".join(f"[{text(_shielded(step))}]" for step in path)
        yield f"!{steps} = ", _with_old(value, place)


def _with_old(value: terms.Term, place: terms.Term) -> terms.Term:
    if value == place:
        return terms.OLD
    if isinstance(value, terms.TlaExcept):  # in whose changes `@` is something else
        return terms.TlaExcept(_with_old(value.function, place), value.updates)
    return terms.rebuilt(value, lambda inner: _with_old(inner, place))


# --- In several lines ----------------------------------------------------------------------------


def _broken(term: terms.Term, columns: int) -> list[str]:
    match term:
        case terms.TlaName():
            return [term.text]
        case terms.TlaJunction(operator, items):
            start = f"{operator} "
            blocks = [behind(start, lines(item, columns - len(start))) for item in items]
            return [line for block in blocks for line in block]
        case terms.IfThenElse(condition, then, orelse):
            parts = (("IF ", condition), ("THEN ", then), ("ELSE ", orelse))
            blocks = [behind(start, lines(part, columns - len(start))) for start, part in parts]
            return [line for block in blocks for line in block]
        case terms.TlaLet(definitions, body):
            made = []
            for position, (name, value) in enumerate(definitions):
                start = "LET " if position == 0 else "    "
                made += behind(start, _led(f"{name} == ", value, columns - len(start)))
            return [*made, *behind("IN  ", lines(body, columns - 4))]
        case terms.Quantifier(quantifier):
            bounds, body = _together(term)
            return [f"{quantifier} {bounds} :", *_indented(body, columns)]
        case terms.TlaLambda(parameters, body):
            return [f"LAMBDA {', '.join(parameters)} :", *_indented(body, columns)]
        case terms.TlaAssignment(variable, value):
            if _OPEN < _level(value) < _above("="):
                return behind(f"{variable} = (", lines(value, columns - len(variable) - 5), ")")
            return _led(f"{variable} = ", value, columns)
        case terms.InfixOp():
            return _operation(term, columns)
        case terms.PrefixOp(operator, operand):
            start = f"{operator} " if operator.isalpha() else operator
            return behind(start, _fenced(operand, _ATOM, columns - len(start)))
        case terms.TlaAlways(step, variables):
            whole = step if isinstance(step, terms.TlaJunction) else _shielded(step)
            return behind("[][", lines(whole, columns - 3), f"]_{variables}")
        case terms.FieldAccess(record, field):
            return behind("", _fenced(record, _ATOM, columns), f".{field}")
        case terms.TlaApply(function, key):
            return behind("", _fenced(function, _ATOM, columns), f"[{text(_shielded(key))}]")
    return _items(term, columns)


def _indented(body: terms.Term, columns: int) -> list[str]:
    return behind("    ", lines(body, columns - 4))


def _fenced(term: terms.Term, least: int, columns: int) -> list[str]:
    """The block of an operand, in brackets where it needs some."""
    if _level(term) >= least:
        return lines(term, columns)
    return behind("(", lines(term, columns - 2), ")")


def _operation(term: terms.InfixOp, columns: int) -> list[str]:
    """Both operands in a line each, or the second behind the first where that is short."""
    first, second = _wanted(term)
    left = _fenced(term.left, first, columns)
    start = f"{left[0]} {term.operator} "
    if len(left) == 1 and len(start) <= columns // 3:
        return behind(start, _fenced(term.right, second, columns - len(start)))
    start = f"{term.operator} "
    return [*left, *behind(start, _fenced(term.right, second, columns - len(start)))]


def _items(term: terms.Term, columns: int) -> list[str]:
    """Lay out bracketed items, one a line. Plain names share lines."""
    opening, items, closing = _bracketed(term)
    if not items:
        return [opening + closing]
    is_word = (isinstance(item, terms.TlaName) and " " not in item.text for _, item in items)
    if all(is_word) and not any(start for start, _ in items):
        width = max(columns - len(opening) - 2, WIDTH // 4)
        listed = ", ".join(text(item) for _, item in items)
        words = textwrap.wrap(listed, width, break_long_words=False, break_on_hyphens=False)
        return behind(opening, words, closing)
    if isinstance(term, terms.SetImage):
        body = behind(opening, lines(items[0][1], columns - len(opening)))
        return [*body, f"{' ' * (len(opening) - 1)}{closing}"]
    if len(opening) > columns // 3:
        return [opening.rstrip(), *behind("    ", _stacked(items, closing, columns - 4))]
    return behind(opening, _stacked(items, closing, columns - len(opening)))


def _stacked(items: Sequence[tuple[str, terms.Term]], closing: str, columns: int) -> list[str]:
    made: list[str] = []
    for position, (start, item) in enumerate(items):
        end = "," if position < len(items) - 1 else closing
        made += _led(start, item, columns, end)
    return made


def _led(start: str, term: terms.Term, columns: int, end: str = "") -> list[str]:
    """A term behind some text, or below it where that takes fewer lines."""
    beside = behind(start, lines(term, columns - len(start) - len(end)), end)
    if len(beside) == 1 or len(start) <= 4:
        return beside
    below = [start.rstrip(), *behind("    ", lines(term, columns - 4 - len(end)), end)]
    fits = max(map(len, beside)) <= columns
    return beside if fits and len(beside) <= len(below) else below
