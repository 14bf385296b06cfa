"""Writes the lines of one function, and its calls of others."""

from __future__ import annotations

import itertools
from collections.abc import Iterable, Iterator
from contextlib import contextmanager

from ...core import terms
from ...core.terms import Term
from .program import Line, Mode, Program, Unit
from .scopes import Captured, Closure, Scope, renamed

_MAX_DEPTH = 12
"""A term that is nested deeper gets a function of its own, since CPython allows 20 nested loops."""


def listing(codes: Iterable[str]) -> str:
    """The inside of a Python tuple."""
    return "".join(f"{code}, " for code in codes)


class Writer:
    """The lines of a function so far."""

    def __init__(self, program: Program) -> None:
        self.program = program
        self.facts = program.facts.of
        self.lines: list[Line] = []
        self.label = ""
        self.loops = 0
        self._calls: list[terms.Call] = []
        self._depth = 0
        self._numbers = itertools.count()

    @property
    def is_deep(self) -> bool:
        """True if no further construct may be nested here."""
        return self._depth > _MAX_DEPTH

    def fresh(self) -> str:
        """A new local name."""
        return f"v{next(self._numbers)}"

    def line(self, text: str, term: Term, check: str = "") -> None:
        """Write a statement whose failure is that of a term."""
        indented = " " * self._depth + text
        self.lines.append(Line(indented, term.span, tuple(self._calls), check, self.label))

    def store(self, code: str, term: Term, check: str = "") -> str:
        """Evaluate an expression into a new local name."""
        name = self.fresh()
        self.line(f"{name} = {code}", term, check)
        return name

    def failure(self, template: str, *values: str) -> str:
        """A statement that fails."""
        return f"raise Failure({listing([self.program.named(template), *values])})"

    @contextmanager
    def block(self, header: str, term: Term) -> Iterator[None]:
        """Write a compound statement."""
        self.line(f"{header}:", term)
        self._depth += 1
        yield
        self._depth -= 1

    @contextmanager
    def loop(self, target: str, items: str, term: Term) -> Iterator[None]:
        """Write a `for` statement."""
        self.loops += 1
        with self.block(f"for {target} in {items}", term):
            yield
        self.loops -= 1

    @contextmanager
    def within(self, term: Term) -> Iterator[None]:
        """Note that the next lines belong to a term, if it is a call."""
        depth = len(self._calls)
        if isinstance(term, terms.Call):
            self._calls.append(term)
        yield
        del self._calls[depth:]

    def captured(self, term: Term, scope: Scope) -> Captured:
        """The part of a scope that a term needs."""
        free = self.facts(term).free
        return tuple(pair for pair in scope.meanings.items() if pair[0] in free)

    def closures(self, term: Term, scope: Scope) -> Iterator[Term]:
        """A term, and the terms of all closures that it can reach."""
        yield term
        for _, meaning in self.captured(term, scope):
            if isinstance(meaning, Closure):
                yield from self.closures(meaning.term, scope.inside(meaning))

    def function_for(self, term: Term, scope: Scope, mode: Mode) -> tuple[str, list[str]]:
        """The name of a function for a term, and the arguments to call it with."""
        parameters: dict[str, str] = {}
        captured = renamed(
            self.captured(term, scope),
            lambda code: parameters.setdefault(code, f"p{len(parameters)}"),
        )
        unit = Unit(term, mode, scope.phase, captured, tuple(parameters.values()))
        return self.program.function(unit), [scope.state, scope.after, *parameters]

    def call(self, term: Term, scope: Scope, mode: Mode, *more: str) -> str:
        """An expression that evaluates a term in a function of its own."""
        function, arguments = self.function_for(term, scope, mode)
        return f"{function}({', '.join([*arguments, *more])})"

    def callback(self, term: Term, scope: Scope, mode: Mode, parameter: str = "") -> str:
        """A `lambda` for a term. Its parameter is in the scope, or is an action's receiver."""
        function, arguments = self.function_for(term, scope, mode)
        # Defaults keep the present values, and spare this function the slower cell variables.
        kept = [code for code in dict.fromkeys(arguments) if code.isidentifier()]
        parameters = [f"{code}={code}" for code in kept if code != parameter]
        if parameter:
            parameters.insert(0, parameter)
        if mode is Mode.ACTION:
            arguments.append(parameter)
        return f"lambda {', '.join(parameters)}: {function}({', '.join(arguments)})"
