"""Finds the end of a proof without parsing it."""

from __future__ import annotations

from .cursor import TokenCursor
from .operators import INFIX, POSTFIX
from .tokens import END, FOOTER, NAME, RULE, STEP, Token

_BEYOND_PROOF = {END, FOOTER, "THEOREM"}
_BEYOND_FACTS = _BEYOND_PROOF | {RULE, "ASSUME", "CONSTANT", "VARIABLE", "LOCAL", "USE"}
_BEFORE_FACT = {"BY", "USE", ",", "(", *INFIX}
_BRACKETS = {"(": 1, "[": 1, ")": -1, "]": -1, "]_": -1}


def skip_proof(cursor: TokenCursor) -> None:
    """Pass the proof of a theorem, if it has one. It ends with a `QED` that no step follows."""
    while True:
        cursor.accept("PROOF")
        if cursor.token.kind == "BY":
            skip_facts(cursor)
        cursor.accept("OBVIOUS")
        first = cursor.token
        if first.kind != STEP:
            return
        while cursor.token.kind != "QED" and cursor.token.kind not in _BEYOND_PROOF:
            cursor.take()
        cursor.expect("QED", first)


def skip_premises(cursor: TokenCursor) -> None:
    """Pass `ASSUME ... PROVE`."""
    openers = [cursor.take()]
    while openers:
        if cursor.token.kind == "PROVE" or cursor.token.kind in _BEYOND_PROOF:
            cursor.expect("PROVE", openers.pop())
        elif (token := cursor.take()).kind == "ASSUME":
            openers.append(token)


def skip_facts(cursor: TokenCursor) -> None:
    """Pass `BY`, `USE` or `HIDE`, up to the next step or the next unit of the module."""
    before = cursor.take()
    start = cursor.position
    open_lets = 0
    names_definitions = False
    while (kind := cursor.token.kind) not in _BEYOND_FACTS:
        if kind == STEP:
            is_cited = before.kind in _BEFORE_FACT or before.text == "ONLY"
            if names_definitions or not is_cited:
                return
        elif kind == "DEF":
            names_definitions = True
        elif kind in ("LET", "IN"):
            open_lets += 1 if kind == "LET" else -1
        elif kind in ("INSTANCE", "RECURSIVE") and not open_lets:
            return
        elif kind == "==" and not open_lets:
            cursor.move_to(max(start, _head_start(cursor.tokens, cursor.position - 1)))
            return
        before = cursor.take()


def _head_start(tokens: list[Token], last: int) -> int:
    """The position of the first token of a definition, from the last before its `==`."""
    if depth := _BRACKETS.get(tokens[last].kind, 0):
        while depth and last > 0:
            last -= 1
            depth += _BRACKETS.get(tokens[last].kind, 0)
        return last - 1
    if tokens[last].kind in POSTFIX or tokens[last - 1].kind == "-.":
        return last - 1
    if tokens[last - 1].kind in INFIX and tokens[last - 2].kind == NAME:
        return last - 2
    return last
