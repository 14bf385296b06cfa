"""The source of a spec, annotated with line coverage."""

from __future__ import annotations

import ast
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

from quorate.checkers.specs.line_coverage import LineCoverage
from quorate.language.base.diagnostics import read_source
from quorate.support.files import lines_of

# Line marks: executed; never executed; a branch that is not counted separately; used only by
# properties; part of a disabled option or flaw.
RAN = "ran"
NEVER = "never"
EITHER = "either"
JUDGED = "judged"
OFF = "off"


@dataclass(frozen=True)
class CoveredLine:
    """A source line. `mark` is empty if it is not executable; `times` counts the steps that ran
    it.
    """

    text: str
    mark: str
    times: int = 0


@dataclass(frozen=True)
class CoverageListing:
    """The line coverage of a spec's file in one instance."""

    file: str
    instance: str
    lines: tuple[CoveredLine, ...]
    states: int
    steps: int
    complete: bool

    def count(self, mark: str) -> int:
        """The number of lines with this mark."""
        return sum(line.mark == mark for line in self.lines)

    @property
    def share(self) -> int | None:
        """Per cent of the lines that can run in a step and did, rounded down; None of no lines."""
        ran = self.count(RAN)
        never = self.count(NEVER)
        return 100 * ran // (ran + never) if ran + never else None


def listing(path: Path, shown: str, instance: str, lines: LineCoverage) -> CoverageListing:
    """Annotate a file with coverage. `shown` is its display name."""
    text = read_source(str(path))
    known = lines.ran.keys() | lines.either | lines.judged
    # Of a statement over several lines, some have nothing that runs by itself.
    off = {
        number
        for statement in _statements(ast.parse(text))
        if not any((str(path), number) in known for number in statement)
        for number in statement
    }
    found = []
    for number, line in enumerate(lines_of(text), start=1):
        place = (str(path), number)
        times = lines.ran.get(place, 0)
        if place in lines.ran and place not in lines.either:
            mark = RAN if times else NEVER
        elif place in lines.either:
            mark = EITHER
        elif place in lines.judged:
            mark = JUDGED
        else:
            mark = OFF if number in off else ""
        found.append(CoveredLine(line, mark, times if mark == RAN else 0))
    return CoverageListing(shown, instance, tuple(found), lines.states, lines.steps, lines.complete)


def _statements(tree: ast.AST) -> Iterator[range]:
    """Yield the line ranges of simple statements and of `if` and `for` headers in methods."""
    for function in (node for node in ast.walk(tree) if isinstance(node, ast.FunctionDef)):
        for node in ast.walk(function):
            if isinstance(node, ast.Return | ast.Assign | ast.AugAssign | ast.AnnAssign | ast.Expr):
                if isinstance(node, ast.Expr) and isinstance(node.value, ast.Constant):
                    continue
                yield range(node.lineno, (node.end_lineno or node.lineno) + 1)
            elif isinstance(node, ast.If | ast.For):
                yield range(node.lineno, node.body[0].lineno)
