"""Errors of a bad spec: a code, a place in the source, and what to write instead."""

from __future__ import annotations

import ast
import linecache
from dataclasses import dataclass
from enum import Enum
from functools import lru_cache

from quorate.support.errors import UsageError
from quorate.support.escaping import plain
from quorate.support.files import lines_of, read_python, read_text

from .kinds import SourceSpan

_CONTEXT = 200  # characters on each side of a caret

REDEFINE = "change the definition of "
"""The usual beginning of a `DefinitionAdvice`."""


class DefinitionAdvice(str):
    """The advice for a mistake in a definition, which is reported for only one of its uses."""


class Code(Enum):
    """Every error a spec can have. The numbers are stable; the texts are not."""

    SYNTAX = "Q101"  # the file does not parse
    SOURCE = "Q102"  # the source of a class or function cannot be read
    IMPORT = "Q103"  # the file raises an exception when it is imported
    TRANSLATION = "Q104"  # the translation of a PlusCal algorithm is out of date
    SUBSET = "Q201"  # Python that is outside the language
    EFFECT = "Q202"  # an effect where only a value is allowed, or the other way round
    ALIAS = "Q203"  # a local keeps a collection that changes under it
    ORDER = "Q204"  # depends on the order of interchangeable nodes
    NAME = "Q301"  # a name that is not known
    DECLARATION = "Q302"  # a wrong declaration of a variable, parameter or method
    DEFAULT = "Q303"  # the spec does not allow the defaults of its own parameters
    TYPE = "Q401"  # types that do not fit
    NONE = "Q402"  # a value that may be None, or another variant, here
    CALL = "Q403"  # wrong arguments of a call
    RANGE = "Q404"  # numbers beyond what the engines compute with
    RECURSION = "Q501"  # methods that call themselves
    SIZE = "Q502"  # too large for any engine
    FAILURE = "Q601"  # a step, a claim or the start fails while it runs
    NO_START = "Q602"  # there is no initial state


@dataclass(frozen=True)
class Diagnostic:
    """One error in a spec, with its position and a suggested fix."""

    code: Code
    message: str
    span: SourceSpan | None
    advice: str = ""


@dataclass(frozen=True)
class CompilerObstacle:
    """A place that leaves a spec to CPython, the reason, and what to write instead."""

    place: str
    code: str
    message: str
    advice: str

    def __str__(self) -> str:
        return f"{self.place}: {self.message}" if self.place else self.message


class SpecErrors(Exception):
    """A spec that cannot be checked. Carries all its errors, rendered for a terminal by `str`."""

    def __init__(self, diagnostics: list[Diagnostic]) -> None:
        self.diagnostics = tuple(diagnostics)
        super().__init__("\n\n".join(render(d) for d in self.diagnostics))

    def __reduce__(self) -> tuple[object, ...]:
        return type(self), (list(self.diagnostics),)


class ImportFailure(UsageError):
    """A file of the user's raised an exception when it was imported, at the `diagnostic`."""

    diagnostic: Diagnostic


class MisplacedStatement(UsageError):
    """A statement that may not stand in a class body. The message begins with its place."""

    def __init__(self, problem: str, file: str, line: int) -> None:
        super().__init__(f"{file}:{line}: {problem}")
        self.problem = problem
        self.file = file
        self.line = line

    def __reduce__(self) -> tuple[object, ...]:
        return type(self), (self.problem, self.file, self.line)


class UnusableSpec(UsageError):
    """A mistake that shows only when a spec is used. It is in a `member` of the class `owner`."""

    def __init__(
        self, message: str, code: Code, owner: type | None, member: str | None = None
    ) -> None:
        super().__init__(message)
        self.code = code
        self.owner = owner
        self.member = member

    def __reduce__(self) -> tuple[object, ...]:  # Another process may not know the class.
        return type(self), (str(self), self.code, None)


class DiagnosticSink:
    """A sink: collects errors, each place once for each code."""

    def __init__(self) -> None:
        self._found: dict[tuple[Code, SourceSpan | None, str], Diagnostic] = {}

    def error(self, code: Code, message: str, span: SourceSpan | None, advice: str = "") -> None:
        """Note an error."""
        is_of_definition = isinstance(advice, DefinitionAdvice)
        key = (code, None, advice) if is_of_definition else (code, span, message)
        self._found.setdefault(key, Diagnostic(code, message, span, advice))

    def extend(self, other: DiagnosticSink) -> None:
        """Take over what another sink collected."""
        for diagnostic in other.all():
            self.error(diagnostic.code, diagnostic.message, diagnostic.span, diagnostic.advice)

    def all(self) -> list[Diagnostic]:
        """The errors, by place."""

        def place(diagnostic: Diagnostic) -> tuple[str, int, int]:
            span = diagnostic.span
            return (span.file, span.line, span.column) if span else ("", 0, 0)

        return sorted(self._found.values(), key=place)

    def raise_if_any(self) -> None:
        """Raise SpecErrors where an error was noted."""
        if self._found:
            raise SpecErrors(self.all())


def render(diagnostic: Diagnostic) -> str:
    """A diagnostic as text: code and message, file and line, the line with a caret, help."""
    lines = [f"error[{diagnostic.code.value}]: {diagnostic.message}"]
    span = diagnostic.span
    if span is not None:
        number = str(span.line)
        margin = " " * len(number)
        lines.append(f"{margin}--> {span.file}:{span.line}:{span.column}")
        text = _source_line(span)
        if text is not None:
            lines.append(f"{margin} |")
            shown, carets = _underlined(text, span)
            lines.append(f"{number} | {shown}")
            lines.append(f"{margin} | {carets}")
    if diagnostic.advice:
        lines.append(f"  = help: {diagnostic.advice}")
    return plain("\n".join(lines))


def _underlined(text: str, span: SourceSpan) -> tuple[str, str]:
    """A line, or the part of a very long one around a span, and the carets below it."""
    end = span.end_column if span.end_line == span.line else len(text) + 1
    width = max(1, min(end - span.column, _CONTEXT))
    before = text[: span.column - 1]
    rest = text[span.column - 1 :]
    if len(before) > _CONTEXT:
        before = f"...{before[-_CONTEXT:]}"
    if len(rest) > _CONTEXT:
        rest = f"{rest[:_CONTEXT]}..."
    return (before + rest).rstrip(), _pad(before) + "^" * width


def _pad(text: str) -> str:
    return "".join("\t" if character == "\t" else " " for character in text)


def read_source(path: str) -> str:
    """The text of a source file, or of a cell of a notebook; OSError where there is none."""
    match linecache.cache.get(path):
        case (_, None, list(lines), _) if lines:  # A debugger saves a cell with its magics.
            return "".join(lines)
    try:
        return read_python(path)
    except FileNotFoundError:
        lines = linecache.getlines(path)
        if not lines:
            raise
        return "".join(lines)


@lru_cache(maxsize=64)
def syntax_tree(path: str, text: str) -> ast.Module:
    """The syntax of a file's text, parsed once for all its readers. None of them may change it."""
    return ast.parse(text)


@lru_cache(maxsize=16)
def syntax_nodes(tree: ast.Module) -> tuple[ast.AST, ...]:
    """Every node of a `syntax_tree`, in the order of `ast.walk`."""
    return tuple(ast.walk(tree))


def _source_line(span: SourceSpan) -> str | None:
    try:
        return lines_of(_shown_source(span.file))[span.line - 1]
    except (OSError, UnicodeDecodeError, IndexError):
        return None


def _shown_source(path: str) -> str:
    try:
        return read_source(path)
    except (UnicodeDecodeError, SyntaxError):  # A module of TLA+ need not be what Python reads.
        return read_text(path, keep_stray=True)
