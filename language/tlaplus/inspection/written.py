"""A module's file as its author has written it, and changes of its lines."""

from __future__ import annotations

import re
from bisect import bisect_left, bisect_right
from collections.abc import Iterator, Sequence
from contextlib import suppress
from functools import cached_property, lru_cache
from pathlib import Path
from typing import Any, NamedTuple

from ...base.diagnostics import SpecErrors
from ...base.kinds import SourceSpan
from ...inspection import MutationSite, SourceChange
from ..modules.finding import printable_text_of
from ..pluscal.algorithm import Algorithm, Block, Statement, statements_in
from ..pluscal.parsing import algorithm_tokens, parse_algorithm
from ..pluscal.places import markers_in
from ..pluscal.reading import reconciled
from ..syntax import tree
from ..syntax.algorithms import ALGORITHM, TranslationStatus
from ..syntax.errors import deep_stack
from ..syntax.operators import BULLETS
from ..syntax.parsing import HEADER, ParsedModule, parse_module
from ..syntax.tokens import Token
from .texts import quoted

_Position = tuple[int, int]
_SIGN = r"[-+*/\\<>=|~#&^@!:.$%?]"
_ONE_TOKEN = re.compile(rf"\w\w|{_SIGN}{_SIGN}")


class Replacement(NamedTuple):
    """A new text for a place."""

    span: SourceSpan
    text: str


class WrittenFile:
    """The `units` of all modules in a file, and its `algorithm` if that is what a check runs.

    The translation of such an algorithm is not among the units.
    """

    def __init__(self, file: str, text: str) -> None:
        self.file = file
        self.lines = text.split("\n")
        self.units: list[tree.Unit] = []
        self.algorithm: Algorithm | None = None
        self.translation = TranslationStatus()
        self._tokens: list[Token] = []
        for header in HEADER.finditer(text):
            with suppress(SpecErrors), deep_stack():  # Text around a module may look like one.
                self._add(parse_module(text, file, header.start()), text, header.start())
        self._tokens.sort(key=_start)

    def _add(self, parsed: ParsedModule, text: str, start: int) -> None:
        units = parsed.module.units
        self._tokens += parsed.tokens
        if self.algorithm is None and (found := ALGORITHM.search(text, start)):
            _, status = reconciled(parsed, text, self.file, found.start(), translates=False)
            if not (status.staleness or status.is_ignored):
                with suppress(SpecErrors):  # Without a translation, it may be a mere comment.
                    self.algorithm = parse_algorithm(text, self.file, found.start())
                    self.translation = status
                    self._tokens += algorithm_tokens(text, self.file, found.start())[0]
                    begin, end = markers_in(text, self.file, parsed.tokens[0].line) or (0, 0)
                    units = tuple(unit for unit in units if not begin < _line_of(unit) < end)
        self.units += units

    @cached_property
    def statements(self) -> list[Statement]:
        """The statements of the algorithm, also those of its macros."""
        if self.algorithm is None:
            return []
        bodies = [macro.body for macro in self.algorithm.macros]
        bodies += [routine.body for routine in self.algorithm.routines]
        return [statement for body in bodies for statement in statements_in(body)]

    @cached_property
    def declarations(self) -> list[Any]:
        """The syntax outside of statements."""
        if self.algorithm is None:
            return list(self.units)
        variables = [routine.locals for routine in self.algorithm.routines]
        return [*self.units, *self.algorithm.defined, *self.algorithm.variables, *variables]

    @cached_property
    def _heads(self) -> list[tuple[_Position, str]]:
        """The names of definitions, macros, processes and labels, each where it begins."""
        found = []
        units = [*self.units, *(self.algorithm.defined if self.algorithm else ())]
        for unit in (unit.unit if isinstance(unit, tree.Local) else unit for unit in units):
            if isinstance(unit, tree.Definition):
                found.append((_start(unit.span), unit.head.name))
            elif isinstance(unit, tree.Instance):
                head = unit.head or unit.module
                found.append((_start(head.span), head.name))
        if (algorithm := self.algorithm) is not None:
            heads = [algorithm.head, *(macro.head for macro in algorithm.macros)]
            heads += [routine.head for routine in algorithm.routines if routine.name]
            found += [(_start(head.span), head.name) for head in heads]
            for routine in algorithm.routines:
                found += _steps_in(routine.body, routine.name or algorithm.head.name)
        return sorted(found)

    def site(self, span: SourceSpan) -> MutationSite:
        """A place with the name of the definition or the label that it belongs to."""
        count = bisect_right(self._heads, _start(span), key=lambda head: head[0])
        within = self._heads[count - 1][1] if count else ""
        source = "".join(self.lines[span.line - 1 : span.line]).strip()
        return MutationSite(span.file, span.line, within, quoted(span), source)

    def token_at(self, span: SourceSpan) -> Token:
        """The first token of a place."""
        return self._tokens[bisect_left(self._tokens, _start(span), key=_start)]

    def token_before(self, span: SourceSpan) -> Token:
        """The token before a place, and before the parentheses around it."""
        index = bisect_left(self._tokens, _start(span), key=_start) - 1
        while self._tokens[index].kind == "(":
            index -= 1
        return self._tokens[index]

    def span_of(self, token: Token) -> SourceSpan:
        """The place of a token."""
        end = token.column + len(token.text)
        return SourceSpan(self.file, token.line, token.column, token.line, end)

    def text_of(self, span: SourceSpan) -> str:
        """The exact text of a place."""
        return "\n".join(span.cut_from(self.lines))

    def change(self, replacements: Sequence[Replacement], then: str = "") -> SourceChange:
        """The change of whole lines that makes some replacements, which are in order."""
        first = replacements[0].span.line
        last = replacements[-1].span.end_line
        new = ""
        position = first, 1
        for span, text in replacements:
            new += self.text_of(SourceSpan(self.file, *position, span.line, span.column))
            rest = self.lines[span.end_line - 1][span.end_column - 1 :]
            new += _gap(new, text) + text + _gap(text, rest)
            new += self._alignment(new, span)
            position = span.end_line, span.end_column
        new += self.lines[last - 1][position[1] - 1 :]
        return SourceChange(self.file, first, "\n".join(self.lines[first - 1 : last]), new, then)

    def _alignment(self, before: str, replaced: SourceSpan) -> str:
        """The blanks that keep a list of bullets in its column, if one follows in the line."""
        if self._last_bullets.get(replaced.end_line, 0) < replaced.end_column:
            return ""
        wanted = len(self.lines[replaced.end_line - 1][: replaced.end_column - 1].expandtabs())
        reached = len(before.rpartition("\n")[2].expandtabs())
        return " " * (wanted - reached) if reached <= wanted else "\n" + " " * wanted

    @cached_property
    def _last_bullets(self) -> dict[int, int]:
        """For each line, the column of the last list that begins there."""
        columns: dict[int, int] = {}
        expressions = [statement.expressions for statement in self.statements]
        for node in nodes_in([*self.declarations, *expressions]):
            match node:
                case tree.Construct(name, _, span, False) if name in BULLETS:
                    columns[span.line] = max(span.column, columns.get(span.line, 0))
        return columns


def _gap(before: str, after: str) -> str:
    """A blank, if two texts might else run into one token, as `<` and `-1` do."""
    return " " if _ONE_TOKEN.fullmatch(before[-1:] + after[:1]) else ""


def nodes_in(roots: Sequence[Any]) -> Iterator[Any]:
    """All nodes of some syntax trees."""
    waiting = list(roots)
    while waiting:
        node = waiting.pop()
        if isinstance(node, tuple):
            yield node
            waiting += node


def _steps_in(block: Block, label: str) -> Iterator[tuple[_Position, str]]:
    """Yield the beginning of each statement, with the label of its step."""
    for statement in block:
        label = statement.label.name if statement.label else label
        yield _start(statement.span), label
        for inner in statement.blocks:
            yield from _steps_in(inner, label)


def _line_of(unit: tree.Unit) -> int:
    spans: list[SourceSpan] = [node.span for node in nodes_in([unit]) if hasattr(node, "span")]
    return min(span.line for span in spans)


def _start(place: SourceSpan | Token) -> _Position:
    return place.line, place.column


_parsed = lru_cache(maxsize=16)(WrittenFile)


def written_file(file: str) -> WrittenFile:
    """A file as it is now. It is empty if it cannot be read any more."""
    try:
        return _parsed(file, printable_text_of(Path(file)))
    except SpecErrors:
        return _parsed(file, "")
