"""Replaces constants and definitions as a configuration says, and finds what it names.

`Reboot <- FALSE` switches an action off, even one with parameters.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence

from quorate.support.suggestions import brief, suggestion

from ...base.diagnostics import Code, Diagnostic, SpecErrors
from ..core import terms
from ..core.terms import Definition, Name, Term
from ..core.values import ModelValue
from ..syntax.configuration import KEYWORDS, Assignment
from ..syntax.errors import error
from ..syntax.tree import Declared
from .expressions import fresh_names, passed_on
from .resolving import Resolution
from .scope import Defined, Meaning, NamedInstance, Primitive, arguments_text, arities_of


def meaning_in(scope: Mapping[str, Meaning], name: str) -> Meaning | None:
    """The meaning of a name such as `Op` or `I!Op`."""
    first, _, rest = name.partition("!")
    meaning = scope.get(first)
    if rest:
        return meaning_in(meaning.members, rest) if isinstance(meaning, NamedInstance) else None
    if isinstance(meaning, Primitive) and meaning.wrapper is not None:
        return meaning.wrapper
    return meaning


def named_definition(resolution: Resolution, head: Declared) -> Definition:
    """The definition that a configuration names. A variable or a builtin is wrapped in one."""
    scope = resolution.root.scope
    match meaning_in(scope, head.name):
        case Defined(definition):
            return definition
        case terms.Variable() as variable:
            return Definition(head.name, (), variable, variable.span)
        case Primitive(name, arities):
            parameters = fresh_names(arities)
            arguments = tuple(passed_on(parameter, head.span) for parameter in parameters)
            body = resolution.root.applied(Primitive(name, arities), arguments, {}, head.span)
            return Definition(name, parameters, body, head.span)
    message = f"the module {resolution.root.source.name} has no definition `{head.name}`"
    raise error(Code.NAME, message, head.span, suggestion(head.name, [*scope, *KEYWORDS]))


def apply_assignments(resolution: Resolution, assignments: Sequence[Assignment]) -> None:
    """Set the bodies of constants, and of replaced definitions. Every constant must get one."""
    tables: dict[Definition, list[Assignment]] = {}
    # Under TLC, `<-` wins over `=`, and an entry for the root over one for a module.
    for entry in sorted(assignments, key=lambda entry: (not entry.module, bool(entry.replacement))):
        for target in _targets(resolution, entry):
            definition = target.definition
            parameters = definition.parameters[len(target.hidden) :]
            rows = tables.setdefault(definition, [])
            if entry.replacement is not None:
                definition.body = _replacement(resolution, entry.replacement, target)
                resolution.cycle_candidates.append(definition)
            elif entry.arguments:
                rows.append(entry)
                definition.body = _table(parameters, rows)
            else:
                definition.body = terms.Literal(entry.value, entry.span)
            definition.library = ""
    missing = [constant for constant in resolution.constants.values() if constant not in tables]
    if missing:
        raise SpecErrors([_without_value(constant) for constant in missing])


def _without_value(constant: Definition) -> Diagnostic:
    name = brief(constant.name)
    advice = f"add `CONSTANT {name} = ...` to the configuration, or use `--set {name}=...`"
    if constant.parameters:
        advice = f"add `CONSTANT {name} <- Definition` to the configuration"
    return Diagnostic(
        Code.DECLARATION, f"the constant `{name}` has no value", constant.span, advice
    )


def _targets(resolution: Resolution, entry: Assignment) -> list[Defined]:
    module = resolution.root
    if entry.module is not None:
        modules = {resolver.source.name: resolver for resolver in resolution.modules}
        if entry.module.name not in modules:
            message = f"the spec uses no module {entry.module.name}"
            raise error(
                Code.NAME, message, entry.module.span, suggestion(entry.module.name, modules)
            )
        module = modules[entry.module.name]
    meaning = meaning_in(module.scope, entry.name)
    if meaning is None and entry.replacement is None:
        if not isinstance(entry.value, ModelValue):  # `a = a` only declares a model value.
            message = f"this has no effect: {module.source.name} has no constant `{entry.name}`"
            advice = suggestion(entry.name, module.scope)
            resolution.warnings.append(Diagnostic(Code.NAME, message, entry.span, advice))
        return []
    if not isinstance(meaning, Defined):
        message = f"{module.source.name} has no constant or definition `{entry.name}`"
        advice = suggestion(entry.name, module.scope.keys() - {entry.name})
        raise error(Code.NAME, message, entry.span, advice)
    if entry.module is not None:
        return [other for other in resolution.defined if other.origin[0] == meaning.origin[0]]
    return [other for other in resolution.defined if other.origin == meaning.origin]


def _replacement(resolution: Resolution, head: Declared, target: Defined) -> Term:
    definition = named_definition(resolution, head)
    if head.name in ("TRUE", "FALSE"):  # They stand for an operator with any parameters.
        return definition.body
    if definition is target.definition:
        advice = f"for a model value, write `{head.name} = {head.name}`"
        raise error(Code.RECURSION, f"`{head.name}` is replaced with itself", head.span, advice)
    arities = arities_of(target)
    if tuple(name.arity for name in definition.parameters) != arities:
        wanted = arguments_text(len(arities))
        message = f"`{head.name}` must take {wanted}, just as `{target.definition.name}` does"
        raise error(Code.CALL, message, head.span)
    parameters = target.definition.parameters[len(target.hidden) :]
    arguments = tuple(passed_on(name, head.span) for name in parameters)
    return terms.Call(definition, arguments, head.span)


def _table(parameters: tuple[Name, ...], rows: Sequence[Assignment]) -> Term:
    """The body of an operator that is given by entries such as `Op(1, 2) = 3`."""
    arms = []
    for row in rows:
        if len(row.arguments) != len(parameters):
            raise error(
                Code.CALL, f"`{row.name}` takes {arguments_text(len(parameters))}", row.span
            )
        given = terms.Builtin(
            "tuple", tuple(passed_on(name, row.span) for name in parameters), row.span
        )
        condition = terms.Builtin("=", (given, terms.Literal(row.arguments, row.span)), row.span)
        arms.append((condition, terms.Literal(row.value, row.span)))
    return terms.Case(tuple(arms), None, rows[0].span)
