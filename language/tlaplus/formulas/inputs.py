"""Reads all files and variables of the environment that formulas can reach, before any search.

So each use of a reader must lie within a constant expression. A saved trace does not hold the
inputs, so a replay needs them again. Nothing is cached of a module that reads a variable which is
set. Messages show `$NAME` in place of its value, unless that is very short.
"""

from __future__ import annotations

from collections.abc import Iterable

from ...base.diagnostics import Code, DiagnosticSink
from ..core.terms import Builtin, Call, Definition, Lambda, Term, subterms
from ..core.uses import Level, UseTable
from ..evaluation.evaluator import Evaluator
from ..library.index import FILE_READERS, READERS
from .primitives import primitives_in

_NOT_CONSTANT = "files and the environment are read only in constant expressions"
_ADVICE = "read all that a step may need in a definition without parameters, and index that"


def reads_files(term: Term) -> bool:
    """True if a term can reach a file."""
    return any(use.name in FILE_READERS for use, _ in primitives_in([term]))


def _reads_inputs(term: Term) -> bool:
    return any(use.name in READERS for use, _ in primitives_in([term]))


def read_inputs(checked: Iterable[Term], others: Iterable[Term], evaluator: Evaluator) -> None:
    """Evaluate the smallest constant expression around each read.

    Raises SpecErrors if a read in one of the `checked` formulas has none.
    """
    reader = _InputReader(evaluator)
    sink = DiagnosticSink()
    for read in dict.fromkeys(filter(None, map(reader.pending, filter(_reads_inputs, checked)))):
        sink.error(Code.SUBSET, _NOT_CONSTANT, read.span, _ADVICE)
    sink.raise_if_any()
    for formula in filter(_reads_inputs, others):
        reader.pending(formula)


class _InputReader:
    def __init__(self, evaluator: Evaluator) -> None:
        self._evaluator = evaluator
        self._uses = UseTable()
        self._of_bodies: dict[Definition, Builtin | None] = {}

    def pending(self, term: Term) -> Builtin | None:
        """Make the reads of a term. Return one whose arguments are not known yet, if any."""
        reads = [self.pending(part) for part in subterms(term)]
        if isinstance(term, Call):
            reads.append(self._of_body(term.definition))
        elif isinstance(term, Builtin) and term.name in READERS:
            reads.append(term)
        read = next(filter(None, reads), None)
        if read is None or isinstance(term, Lambda):
            return read
        uses = self._uses.of(term)
        if uses.names or uses.level is not Level.CONSTANT:
            return read
        self._evaluator.constant_or_none(term)  # An error comes again if a search gets there.
        return None

    def _of_body(self, definition: Definition) -> Builtin | None:
        if definition not in self._of_bodies:
            self._of_bodies[definition] = None  # for a recursive call
            self._of_bodies[definition] = self.pending(definition.body)
        return self._of_bodies[definition]
