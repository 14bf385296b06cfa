"""Cuts SQL into tokens, and groups them into phrases: conditions, assignments and list items."""

from __future__ import annotations

import re
from collections.abc import Iterator
from dataclasses import dataclass, field
from typing import NamedTuple

from ..sql import masked

_TOKEN = re.compile(r"""'+|"[^"]*"|\w[\w$]*|::|:=|[-#]>>?|=>|<>|<<|>>|[<>!]=|@>|<@|\S""")
_DOLLAR_QUOTED = re.compile(r"(\$\w*\$).*\1", re.DOTALL)
_CLAUSES = frozenset(
    {"select", "from", "join", "where", "on", "group", "having", "order", "limit", "union"}
    | {"insert", "update", "delete", "values", "set", "using", "returning", "begin", ";"}
)
_CONNECTIVES = frozenset({"and", "or", "when", "then", "else", "loop"})


class Token(NamedTuple):
    """A word, a sign or a literal with its quotes, in lower case. `tag` is a dollar quote."""

    text: str
    start: int = 0
    end: int = 0
    tag: str = ""

    @property
    def name(self) -> str:
        """The text without the quotes of an identifier."""
        return self.text.strip('"')

    @property
    def is_string(self) -> bool:
        """True for a string constant."""
        return bool(self.tag) or self.text.endswith("'")


@dataclass
class Phrase:
    """The tokens from a keyword or a comma to the next, in a clause at some depth of brackets."""

    clause: str
    depth: int
    tokens: list[Token] = field(default_factory=list)

    def text(self, index: int) -> str:
        """The text of a token, or nothing outside the phrase."""
        return self.tokens[index].text if 0 <= index < len(self.tokens) else ""


def tokens(sql: str) -> Iterator[Token]:
    """The tokens, without comments."""
    for match in _TOKEN.finditer(masked(sql)):
        text = sql[match.start() : match.end()]
        quoted = _DOLLAR_QUOTED.fullmatch(text)
        yield Token(text.lower(), match.start(), match.end(), quoted[1] if quoted else "")


def phrases(sql: str) -> list[Phrase]:
    """The phrases in order. Each begins with the token that has ended the one before."""
    found = [Phrase(";", 0, [Token(";")])]
    clauses = [";"]  # one for each open bracket; empty among the arguments of a function
    is_in_between = False
    for token in tokens(sql):
        text = token.text
        previous = found[-1].tokens[-1].text
        is_operand = text == "from" and (not clauses[-1] or previous == "distinct")
        begins = False
        if text in ("(", "["):
            clauses.append("")
        elif text in (")", "]"):
            clauses = clauses[:-1] or clauses
        elif text == "between" or (text == "and" and is_in_between):
            is_in_between = text == "between"
        elif text in _CLAUSES and not is_operand and previous != ".":
            clauses[-1] = text
            begins = True
        else:
            begins = text in _CONNECTIVES or (text == "," and bool(clauses[-1]))
        if begins:
            found.append(Phrase(clauses[-1], len(clauses) - 1))
        found[-1].tokens.append(token)
    return found


def body(sql: str, phrase: Phrase, index: int) -> str | None:
    """The code in a token that is the body of a function or of DO."""
    token = phrase.tokens[index]
    if token.tag and phrase.text(index - 1) in ("as", "do", "plpgsql"):
        return sql[token.start + len(token.tag) : token.end - len(token.tag)]
    return None
