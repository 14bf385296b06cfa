"""tree-sitter-tlaplus groups expressions as we do: each of ours is a node of its tree."""

from __future__ import annotations

import os
import re
from collections.abc import Iterator
from pathlib import Path
from random import Random

import pytest
import tree_sitter_tlaplus
from tree_sitter import Language, Parser

from quorate.language.base.diagnostics import SpecErrors
from quorate.language.tlaplus.modules.finding import text_of
from quorate.language.tlaplus.syntax import tree
from quorate.language.tlaplus.syntax.operators import BULLETS, INFIX
from quorate.language.tlaplus.syntax.parsing import parse_module
from quorate.tests.depth import by_depth

pytestmark = pytest.mark.filterwarnings("ignore:int argument support:DeprecationWarning")

EXAMPLES = os.environ.get("QUORATE_TLA_EXAMPLES", "")
FORMS = r"""
    (?); ~ a = ?; - a * ?; DOMAIN a \cup ?; f[?, ?]'; F(?).b; {?, ?}; <<?>>; [b |-> ?]; [(?) -> ?];
    IF ? THEN ? ELSE ?; (CASE a -> ? [] OTHER -> ?); LET d == ? IN ?; \E p, q \in S : ?;
    CHOOSE p \in S : ?; {p \in S : ?}; {F(?) : p \in ?}; [p \in S |-> ?]; [f EXCEPT ![?].b = ?];
    [F(?)]_v; WF_v(?)
"""
# In `~(a + 1) \in S`, tree-sitter applies the prefix first, and TLC's parser does not.
PREFIX_BEFORE_BRACKET = re.compile(r"(?:~|\\lnot|\\neg|-|\[\]|<>|DOMAIN|SUBSET|UNION)\s*\(")


def extended(text: str, chance: Random, depth: int) -> str:
    """A text with a random expression after it."""
    if depth == 0:
        return text + chance.choice(["a", "1", '"s"'])
    draw = chance.random()
    if draw < 0.2:
        margin = " " * len(text.rpartition("\n")[2])
        form = f"\n{margin}".join([f"{chance.choice(BULLETS)} ?"] * chance.randint(2, 3))
    elif draw < 0.6:
        form = f"? {chance.choice([symbol for symbol in INFIX if '?' not in symbol])} ?"
    else:
        form = chance.choice(FORMS.split(";")).strip()
    *pieces, last = form.split("?")
    for piece in pieces:
        text = extended(text + piece, chance, chance.choice([0, depth - 1, depth - 1]))
    return text + last


def compounds(node) -> Iterator[tree.Expression]:
    """The expressions with operands, without those that have no text of their own."""
    match node:
        case tree.Selection(parts):
            inner = [part.arguments for part in parts]
        case tree.Label():
            inner = [node.body]
        case tree.Construct("tuple" | "WF_" | "SF_", arguments):
            inner = arguments[:1] if node.name != "tuple" else arguments
        case tree.Atom() | tree.Use(_, ()):
            return
        case tuple():
            inner = node
            if isinstance(node, tree.Expression | tree.Definition):
                yield node
        case _:
            return
    for part in inner:
        yield from compounds(part)


def their_extents(node, found: set) -> tuple[int, int] | None:
    """Add the extents of all nodes, without the comments at their ends. Returns the node's end."""
    if "comment" in node.type:
        return None
    ends = [their_extents(child, found) for child in node.children]
    end = max(filter(None, ends), default=tuple(node.end_point))
    found.add((*node.start_point, *end))
    return end


def disagreements(text: str) -> list[str] | None:
    """The first lines of our expressions that tree-sitter lacks. None if it cannot parse."""
    ours = parse_module(text, "M.tla").module
    theirs = Parser(Language(tree_sitter_tlaplus.language())).parse(text.encode()).root_node
    if theirs.has_error:
        return None
    extents = set()
    their_extents(theirs, extents)
    lines = text.split("\n")

    def point(line: int, column: int) -> tuple[int, int]:
        return line - 1, len(lines[line - 1][: column - 1].encode())

    return [
        lines[span.line - 1]
        for span in (node.span for node in compounds(ours))
        if point(span.line, span.column) + point(span.end_line, span.end_column) not in extents
    ]


@pytest.mark.slow
def test_generated_expressions_are_grouped_alike():
    count = by_depth(500, 10_000)
    compared = 0
    refusals = []
    for seed in range(count):
        text = extended("---- MODULE M ----\nA == ", Random(seed), 3) + "\n===="
        try:
            found = disagreements(text)
        except SpecErrors as errors:
            refusals.append(str(errors))
            continue
        assert not found, text
        compared += found is not None
    assert compared > count / 2
    assert [refusal for refusal in refusals if "without parentheses" not in refusal] == []


@pytest.mark.slow
@pytest.mark.skipif(not EXAMPLES, reason="set QUORATE_TLA_EXAMPLES to a copy of tlaplus/Examples")
def test_public_specs_are_grouped_alike():
    found = {path: disagreements(text_of(path)) for path in Path(EXAMPLES).rglob("*.tla")}
    compared = {path: lines for path, lines in found.items() if lines is not None}
    assert len(compared) > 0.95 * len(found)
    differing = [(path.name, line) for path, lines in compared.items() for line in lines]
    assert [pair for pair in differing if not PREFIX_BEFORE_BRACKET.search(pair[1])] == []
