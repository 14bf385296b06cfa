"""Splits a text into tokens, and drops its comments."""

from __future__ import annotations

import re
from collections.abc import Iterator
from dataclasses import dataclass

from quorate.support.files import STRAY_BYTE, decode

from ...base.diagnostics import Code
from ...base.kinds import SourceSpan
from .errors import error
from .operators import SYMBOLS

NAME = "name"
NUMBER = "number"
STRING = "string"
STEP = "step"
RULE = "rule"
FOOTER = "footer"
END = "end"

_RESERVED = """
    ASSUME ASSUMPTION AXIOM, CONSTANT CONSTANTS, VARIABLE VARIABLES, USE HIDE, OBVIOUS OMITTED,
    THEOREM LEMMA PROPOSITION COROLLARY, DEF DEFS, BY, CASE, CHOOSE, DOMAIN, ELSE, ENABLED, EXCEPT,
    EXTENDS, IF, IN, INSTANCE, LAMBDA, LET, LOCAL, MODULE, OTHER, PROOF, PROVE, QED, RECURSIVE,
    SUBSET, THEN, UNCHANGED, UNION, WITH, WF_, SF_, _
"""
_KINDS = SYMBOLS | {
    word: group[0] for group in map(str.split, _RESERVED.split(",")) for word in group
}
_NUMBER_SETS = {"ℕ": "Nat", "ℤ": "Int", "ℝ": "Real"}
_LONG_SYMBOLS = sorted((symbol for symbol in SYMBOLS if len(symbol) > 1), key=len, reverse=True)
_TOKEN = re.compile(
    rf"""[ \t\f\r]*+(?:
        (?P<name>[WS]F_|\d*+[A-Za-z_]\w*)
      | (?P<newline>\n)
      | (?P<remark>\\\*.*)
      | (?P<comment>\(\*)
      | (?P<number>\d+(?:\.\d+)?|\\[bB][01]+|\\[oO][0-7]+|\\[hH][\da-fA-F]+)
      | (?P<string>"(?:[^"\\\n]|\\.)*+")
      | (?P<rule>----+)
      | (?P<footer>====+)
      | (?P<step><(?:\d+|[*+])>(?!>)\w*\.*)
      | (?P<symbol>{"|".join(map(re.escape, _LONG_SYMBOLS))}|.)
    )""",
    re.VERBOSE | re.ASCII,
)
_COMMENT_MARK = re.compile(r"\(\*|\*\)")
_SAVE_AS_UTF8 = "save the file as UTF-8"
_ADVICE = {
    ";": "TLA+ has no semicolons; PlusCal belongs in a comment",
    **dict.fromkeys("“”‘’`", 'write a string between plain quotes: "text"'),
    "\xa0": "replace this non-breaking space with a space",
}


@dataclass(slots=True, eq=False)
class Token:
    """A token. The `kind` of a keyword or a symbol is its usual spelling.

    `indent` is the column with a tab stop at every eighth, by which bullets are aligned.
    """

    kind: str
    text: str
    line: int
    column: int
    indent: int


def source_text(data: bytes, file: str) -> str:
    """The text in the bytes of a file, with any stray bytes. Raises SpecErrors."""
    try:
        return decode(data, keep_stray=True)
    except UnicodeDecodeError as failure:
        message = f"{file} begins like {failure.encoding.upper()}, but is damaged"
        raise error(Code.SOURCE, message, None, _SAVE_AS_UTF8) from None


def tokenize(text: str, file: str, start: int = 0) -> list[Token]:
    """The tokens from `start` to the end of the module or of the text, and then `END`."""
    tokens = []
    open_modules = 0
    last = Token(END, "", 1, 1, 0)
    for token in scanned(text, file, start):
        tokens.append(token)
        if token.kind == "MODULE" and last.kind == RULE:
            open_modules += 1
        last = token
        if token.kind == FOOTER:
            open_modules -= 1
            if open_modules == 0:
                break
    tokens.append(Token(END, "", last.line, last.column + len(last.text), 0))
    return tokens


def scanned(text: str, file: str, position: int, also: str = "") -> Iterator[Token]:
    """The tokens from a position on. The characters of `also` are tokens too."""
    line = text.count("\n", 0, position) + 1
    last_newline = text.rfind("\n", 0, position)
    has_tabs = "\t" in text
    widening = 0
    while match := _TOKEN.match(text, position):
        group = match.lastgroup or ""
        previous = position
        start, position = match.span(group)
        if group == "newline":
            line += 1
            last_newline = start
            widening = 0
            continue
        column = start - last_newline
        if group == "comment":
            position = _comment_end(text, start, SourceSpan(file, line, column, line, column + 2))
            if lines := text.count("\n", start, position):
                line += lines
                last_newline = text.rfind("\n", start, position)
                previous = last_newline + 1
                widening = 0
        if has_tabs:
            offset = (previous - last_newline - 1 + widening) % 8
            passed = " " * offset + text[previous:position]
            widening += len(passed.expandtabs()) - len(passed)
        if group in ("comment", "remark"):
            continue
        word = text[start:position]
        if not word.isascii():
            _refuse_stray_byte(word, file, line, column)
        kind = _KINDS.get(word, group)
        if kind == "symbol" and word in also:
            kind = word
        elif kind == "symbol":
            word = _number_set(word, SourceSpan(file, line, column, line, column + 1))
            kind = NAME
        yield Token(kind, word, line, column, column + widening)


def _refuse_stray_byte(word: str, file: str, line: int, column: int) -> None:
    """Nothing says which character such a byte is, or which other strings its string equals."""
    if stray := STRAY_BYTE.search(word):
        column += stray.start()
        message = f"the byte 0x{ord(stray[0]) & 0xFF:02X} is not UTF-8"
        span = SourceSpan(file, line, column, line, column + 1)
        raise error(Code.SYNTAX, message, span, _SAVE_AS_UTF8)


def _comment_end(text: str, start: int, span: SourceSpan) -> int:
    depth = 0
    for mark in _COMMENT_MARK.finditer(text, start):
        depth += 1 if mark[0] == "(*" else -1
        if depth == 0:
            return mark.end()
    advice = "comments nest, so each `(*` inside it needs a `*)` too"
    raise error(Code.SYNTAX, "this comment is never closed", span, advice)


def _number_set(character: str, span: SourceSpan) -> str:
    """The name that a character stands for. Any other stray character is an error."""
    if character in _NUMBER_SETS:
        return _NUMBER_SETS[character]
    if character == '"':
        raise error(Code.SYNTAX, "this string is not closed on its line", span)
    message = f"the character {character!r} has no meaning in TLA+"
    raise error(Code.SYNTAX, message, span, _ADVICE.get(character, ""))
