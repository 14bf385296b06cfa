"""Lists everything that keeps a spec from running as compiled code, each with its replacement.

A translation gives up on a block whose first line fails, and on all methods if a variable has no
type. A survey translates once more and goes on past such errors. Its IR is thrown away.
"""

from __future__ import annotations

import contextlib
import linecache
import re
from collections.abc import Iterator, Sequence
from dataclasses import replace

from quorate.support.escaping import plain
from quorate.support.files import from_here

from .base.diagnostics import Code, CompilerObstacle, Diagnostic, DiagnosticSink
from .base.kinds import SourceSpan
from .base.stack import on_large_stack
from .declare.members import DeclarationError
from .instance import Instance, build_ir, properties_of
from .ir.capacity import CapacityTable, OutOfCapacity
from .outline import SpecOutline
from .schema.shape import SpecSchema, shape_of
from .syntax.source import SourceCache

_USUAL_ADVICE = {
    Code.EFFECT: "change the state, and call `require` or `choose`, only in a step",
    Code.ALIAS: "take a copy, as with `list(...)`, or read the variable again",
    Code.ORDER: "use `choose(...)` or `sorted(...)`",
    Code.NAME: "declare the name, or correct its spelling",
    Code.DECLARATION: "declare it as in docs/language.md",
    Code.NONE: "test it first: `if ... is not None:`",
    Code.CALL: "write out exactly the arguments that it takes, without `*` or `**`",
    Code.RANGE: "use smaller numbers",
}
_OTHER_ADVICE = "write it with the forms that docs/reference/semantics.md lists"


def obstacles_of(instance: Instance) -> tuple[CompilerObstacle, ...]:
    """The errors of an instance that is not compiled, and its unsafe stores, in order of lines."""
    found = DiagnosticSink()
    if instance.shape is not None:
        _note_stores(instance.shape, found)
    elif isinstance(instance.ir, SpecOutline) and instance.ir.errors:
        for error in instance.ir.errors:
            found.error(error.code, error.message, error.span, error.advice)
        # The compiler's passes count on complete IR. If one fails, the check still has a verdict.
        with contextlib.suppress(Exception):
            found.extend(on_large_stack(survey, instance, CapacityTable()))
    return tuple(dict.fromkeys(map(_obstacle, found.all())))


def obstacle_lines(obstacles: Sequence[CompilerObstacle]) -> Iterator[str]:
    """A heading, and each obstacle with its replacement."""
    places = f"these {len(obstacles)} places" if len(obstacles) > 1 else "this place"
    yield f"to get it compiled, rewrite {places}:"
    for obstacle in obstacles:
        yield f"  {obstacle}"
        yield f"    instead: {obstacle.advice}"


def survey(instance: Instance, capacities: CapacityTable) -> DiagnosticSink:
    """The errors and unsafe stores in the methods of a spec, but for uses of untyped variables."""
    assert instance.spec is not None
    assert instance.arguments is not None
    given = {**instance.arguments.parameters, **dict.fromkeys(instance.flaws, True)}
    wrong: list[DeclarationError] = []
    sink = DiagnosticSink()
    try:
        shape = replace(shape_of(instance.spec, given, capacities, wrong), is_survey=True)
        build_ir(shape, properties_of(shape, instance.arguments.properties), SourceCache(), sink)
    except OutOfCapacity as short:
        return survey(instance, capacities.grown(short, followed=False))
    untyped = {error.attribute for error in wrong}
    found = DiagnosticSink()
    for error in sink.all():
        if untyped.isdisjoint(_attributes_at(error.span)):
            found.error(error.code, error.message, error.span, error.advice)
    _note_stores(shape, found)
    return found


def _attributes_at(span: SourceSpan | None) -> list[str]:
    return re.findall(r"\.(\w+)", linecache.getline(span.file, span.line)) if span else []


def _note_stores(shape: SpecSchema, sink: DiagnosticSink) -> None:
    for store in shape.unsafe:
        sink.error(Code.ALIAS, f"this {store.what}", store.span, store.advice)


def _obstacle(error: Diagnostic) -> CompilerObstacle:
    place = from_here(f"{error.span.file}:{error.span.line}") if error.span else ""
    message = " ".join(error.message.split())
    advice = error.advice or _USUAL_ADVICE.get(error.code, _OTHER_ADVICE)
    return CompilerObstacle(plain(place), error.code.value, plain(message), plain(str(advice)))
