"""Instances that run under CPython: on request, or because the compiler has refused the spec."""

from __future__ import annotations

import contextlib
from collections.abc import Callable, Iterator, Mapping
from functools import partial
from typing import TYPE_CHECKING, Any

from quorate.support.escaping import plain
from quorate.support.files import from_here

from .base.diagnostics import Code, Diagnostic, DiagnosticSink, SpecErrors
from .base.kinds import SourceSpan
from .declare.declarations import property_mark
from .declare.members import assumptions_among, spec_classes
from .declare.processes import CURSOR, UNWINDING
from .declare.temporal import refined_claims
from .implicit_parameters import with_parameters
from .instance import Instance, SpecArguments, check_flaws, declaration_errors
from .mistakes import SpecMistakes, require_no_mistakes, with_causes
from .outline import SLOWER, outline_of, universe_of
from .schema.shape import flaws_of
from .spec import Spec, inferred_hint, sizes
from .syntax.source import SourceCache

if TYPE_CHECKING:  # A check that holds may never need the plain engine.
    from .cpython.machine import SpecMachine

_UNWINDS = "not compiled: an uncaught exception leads into a `finally`"
_KEEPS_ITERATORS = (
    "not compiled: a waiting process meets a changed collection or an undeclared class"
)


class NotCompiled(SpecErrors):
    """The refusal of a spec that CPython can run, by a command that needs it compiled."""

    def __str__(self) -> str:
        needs = "but this command needs it compiled"
        return f"{reason_of(self)}; {needs}\n\n{super().__str__()}"


def reason_of(errors: SpecErrors) -> str:
    """The line that says why a spec is not compiled, and what follows from that."""
    return f"{_refusal(errors)}; {SLOWER}"


def _refusal(errors: SpecErrors) -> str:
    first = errors.diagnostics[0]
    place = f"{from_here(f'{first.span.file}:{first.span.line}')}: " if first.span else ""
    return plain(f"not compiled: {place}{' '.join(first.message.split())}")


def under_cpython(
    spec: type[Spec],
    parameters: Mapping[str, Any] | None = None,
    flaws: tuple[str, ...] = (),
    properties: Mapping[str, Callable[..., Any]] | None = None,
    *,
    refused: SpecErrors | None = None,
) -> Instance:
    """An instance that is not compiled. The arguments are those of `instantiate`.

    `refused` are the compiler's errors, if it has some. Raises UsageError for parameters or flaws
    that are not allowed, and SpecErrors for a class that has no meaning as a spec.
    """
    from .cpython.machine import SpecMachine
    from .cpython.program import program_of
    from .cpython.semantics import CPythonSemantics

    require_no_mistakes(spec)
    if isinstance(refused, SpecMistakes):
        raise refused
    arguments = SpecArguments(spec, dict(parameters or {}), dict(properties or {}))
    guard = partial(_refusing, spec, refused)
    for function in (properties or {}).values():
        property_mark(function)
    with guard():
        spec = with_parameters(spec, parameters or {})
        known = flaws_of(spec)
        check_flaws(spec, known, flaws)
        given = {**(parameters or {}), **dict.fromkeys(flaws, True)}
        program = program_of(spec, given, inferred_hint)
        machine = SpecMachine(program, {**(properties or {}), **refined_claims(spec)})
        _require_meaning(machine)
    refusal = _UNWINDS if hasattr(spec, UNWINDING) else _refusal(refused) if refused else ""
    refusal = _KEEPS_ITERATORS if hasattr(spec, CURSOR) else refusal
    return Instance(
        spec,
        spec.__name__,
        {name: value for name, value in sizes(program.parameters).items() if name not in known},
        flaws,
        outline_of(
            CPythonSemantics(machine, guard), refusal, refused.diagnostics if refused else ()
        ),
        universe_of(machine),
        assumptions_among(program.methods),
        arguments=arguments,
    )


def uncompiled(instance: Instance, variant: type[Spec] | None = None) -> Instance:
    """An instance with the same arguments under CPython, of its class or of a variant of it."""
    given = instance.arguments
    assert given is not None, "IR from text has no class"
    made = under_cpython(variant or given.spec, given.parameters, instance.flaws, given.properties)
    return made.declaring(instance.roles)


def machine_of(
    spec: type[Spec], parameters: Mapping[str, Any], flaws: tuple[str, ...]
) -> SpecMachine:
    """The steps of a spec under CPython, for a caller that gives the arguments of each.

    Raises UsageError, SpecErrors.
    """
    from .cpython.machine import SpecMachine
    from .cpython.program import program_of

    require_no_mistakes(spec)
    with _refusing(spec, None):
        spec = with_parameters(spec, parameters)
        check_flaws(spec, flaws_of(spec), flaws)
        given = {**parameters, **dict.fromkeys(flaws, True)}
        machine = SpecMachine(program_of(spec, given, inferred_hint), {})
        _require_meaning(machine)
        with machine.entered():
            machine.initial_states()
    return machine


def _require_meaning(machine: SpecMachine) -> None:
    from .compiler.declarations.methods import check_methods
    from .cpython.guards import mutating_names
    from .cpython.reachable_code import COLLECTOR, span_in

    sources = SourceCache()
    sink = DiagnosticSink()
    for owner in spec_classes(machine.program.spec):
        check_methods(owner, sources, sink)
    found = [one for one in sink.all() if one.code is Code.DECLARATION]
    for name, place in machine.program.undeclared():
        advice = "declare it in the class body, or set it in `__init__`"
        found.append(Diagnostic(Code.NAME, f"{name!r} is not a variable", place, advice))
    for message, at, advice in machine.reach.refusals:
        span = at if isinstance(at, SourceSpan) else sources.attribute(*at)
        found.append(Diagnostic(Code.SUBSET, message, span, advice))
    if "__del__" in mutating_names(machine.reach.functions):
        span = next(span_in(one) for one in machine.reach.codes() if one.co_name == "__del__")
        message = f"__del__ would let {COLLECTOR[0]} change the state"
        found.append(Diagnostic(Code.SUBSET, message, span, COLLECTOR[1]))
    if found:
        raise SpecErrors(list(dict.fromkeys(found)))


@contextlib.contextmanager
def _refusing(spec: type, refused: SpecErrors | None) -> Iterator[None]:
    """Within it, mistakes are SpecErrors. The compiler's words for a line are preferred."""
    try:
        with declaration_errors(None, DiagnosticSink()):
            yield
    except SpecErrors as errors:
        theirs = refused.diagnostics if refused else ()
        found: list[Diagnostic] = []
        for one in errors.diagnostics:
            found += [other for other in theirs if _line(other) == _line(one)] or [one]
        raise with_causes(spec, SpecErrors(list(dict.fromkeys(found)))) from None


def _line(one: Diagnostic) -> object:
    return (one.span.file, one.span.line) if one.span else one
