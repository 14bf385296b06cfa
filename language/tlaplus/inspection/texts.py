"""Quotes the text of modules."""

from __future__ import annotations

import re
import textwrap
from itertools import takewhile
from pathlib import Path

from quorate.support.files import lines_of

from ...base.diagnostics import SpecErrors
from ...base.kinds import SourceSpan
from ..core.terms import Builtin, Literal, Reference, Term, Variable
from ..modules.finding import printable_text_of

_NAME_BEFORE_ACTION = re.compile(r"[\w!]+(?=\s*\()")
_COMMENT_LINE = re.compile(r"\s*(\\\*.*|\(\*.*\*\))\s*")
_OPENING_COMMENT = re.compile(
    r"^-{4,}\s*MODULE\b[^\n]*\n\s*((?:(?:\\\*[^\n]*|\(\*.*?\*\))[ \t]*\n[ \t]*)+)",
    re.DOTALL | re.MULTILINE,
)
_LONGEST = 120  # characters of a quoted formula
_STRING_OR_COMMENT = re.compile(r'("(?:[^"\\\n]|\\.)*")|\\\*[^\n]*|\(\*.*?\*\)', re.DOTALL)


def source_lines(file: str) -> list[str]:
    """The lines of a module; none if it cannot be read any more."""
    try:
        return lines_of(printable_text_of(Path(file)))
    except SpecErrors:
        return []


def block_at(span: SourceSpan) -> str:
    """A piece of a module without its comments. It keeps the columns, which nest its lists."""
    whole = source_lines(span.file)
    piece = span.cut_from(whole)
    if not piece:
        return ""
    piece[0] = _blanked(whole[span.line - 1][: span.column - 1]) + piece[0]
    code = _STRING_OR_COMMENT.sub(lambda found: found[1] or _blanked(found[0]), "\n".join(piece))
    lines = (line.rstrip() for line in code.expandtabs().split("\n"))
    return textwrap.dedent("\n".join(filter(None, lines)))


def _blanked(text: str) -> str:
    return re.sub(r"\S", " ", text)


def text_at(span: SourceSpan) -> str:
    """A piece of a module on one line, without its comments."""
    return " ".join(block_at(span).split())


def quoted(span: SourceSpan) -> str:
    """The same, cut off if it is long."""
    return textwrap.shorten(text_at(span), _LONGEST, placeholder=" ...")


def label_guard(term: Term) -> str:
    """The test of `pc` that a label of PlusCal stands for, or "" for any other term.

    It cannot be quoted, since all its parts have the place of the label.
    """
    match term:
        case Builtin("=", (place, Literal(str(label)))) if place.span == term.span:
            match place:
                case Variable(name="pc"):
                    return f'pc = "{label}"'
                case Builtin("apply", (Variable(name="pc"), Reference(name))):
                    return f'pc[{name.text}] = "{label}"'
                case Builtin("apply", (Variable(name="pc"), process)):
                    return f'pc[{text_at(process.span)}] = "{label}"'
    return ""


def text_of_term(term: Term) -> str:
    """A quoted term, of which the outer operators may not be the author's."""
    match term:
        case Builtin("<<>>_", (action, subscript)):
            # The span of the name in `WF_vars(A)` takes in the action.
            bare = _NAME_BEFORE_ACTION.match(written := quoted(subscript.span))
            return f"<<{text_of_term(action)}>>_{bare[0] if bare else written}"
        case Builtin(name, parts) if any(part.span == term.span for part in parts):
            texts = [f"({text_of_term(part)})" for part in parts]
            if name == "ENABLED":
                return f"ENABLED {text_of_term(parts[0])}"
            return f" {name} ".join(texts) if len(texts) > 1 else name + texts[0]
    return quoted(term.span)


def comment_on(span: SourceSpan) -> str:
    """The first paragraph of the comment at a declaration: beside it, above it, or after `==`."""
    lines = source_lines(span.file)
    own = "".join(lines[span.line - 1 : span.line])
    above = list(takewhile(_COMMENT_LINE.fullmatch, reversed(lines[: span.line - 1])))
    below = list(takewhile(_COMMENT_LINE.fullmatch, lines[span.line :]))
    code, _, beside = own.partition("\\*")
    if beside or (below and code.rstrip().endswith("==")):
        return _first_paragraph([beside, *below])
    return _first_paragraph(above[::-1])


def opening_comment(file: str) -> str:
    """The first paragraph of the comment right below a module's name, unless that is PlusCal."""
    found = _OPENING_COMMENT.search("\n".join(source_lines(file)))
    if found is None or re.search(r"--\s*(fair|algorithm)\b", found[1]):
        return ""
    return _first_paragraph(found[1].splitlines())


def _first_paragraph(lines: list[str]) -> str:
    words = (re.sub(r"^\s*[(\\]\*+\)?|\*+\)\s*$", "", line).strip() for line in lines)
    return " ".join("\n".join(words).strip().partition("\n\n")[0].split())
