"""Checks a whole IR: types, names, purity. What passes is safe for every engine.

Run after the front end, after parsing text, and in tests. The rules, by number:

1. names of variables, actions, properties, refinements, parameters and sorts are unique;
2. records, enumerations and sorts have one definition each; types are well-formed;
3. every local is bound where it is read, on every way there, with the type it is read at;
4. a name in scope is not bound again, except `Bind` and `Choose` names, always with one type;
5. every operator, fold, change and path follows its type rule (`signatures.py`);
6. `Do` bodies have only `Bind`, `If` and `For`, and bind names of their own;
7. initial values read no variable; `Var.after` occurs in properties and atoms of steps only;
8. `by` names actions, and belongs to ALWAYS_POSSIBLE properties, which need it;
9. a refinement maps each abstract variable at its type, and the abstract spec passes too;
10. a fairness names actions and their parameters, or has a step with at most an int parameter;
    only claims of progress name a fairness;
11. `hidden` names variables;
12. a claim with formulas has one for each case, whose literals name its atoms and their bindings.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator

from ..ltl.formulas import Operator, atoms_of, ignores_stuttering
from . import types
from .atoms import count_of_bindings
from .body_rules import BodyVerifier, IRProblem, ProblemSink
from .nodes import Action, Fairness, Property, PropertyKind, Refinement, SpecIR
from .signatures import INTERMEDIATE_MAX, fits
from .unions import BOOLS
from .walk import types_of

__all__ = ["IRProblem", "verify"]


def verify(spec: SpecIR) -> list[IRProblem]:
    """Everything that is wrong with a spec's IR; empty where nothing is."""
    problems: list[IRProblem] = []
    _unique_names(spec, ProblemSink(problems, f"spec {spec.name}"))
    _type_definitions(spec, ProblemSink(problems, f"types of {spec.name}"))
    if problems:
        return problems  # Types that are not types would only confuse the rules below.
    variables = {variable.name: variable.type for variable in spec.variables}
    for variable in spec.variables:
        report = ProblemSink(problems, f"variable {variable.name}")
        BodyVerifier({}, report).value(variable.initial, variable.type)
    BodyVerifier(variables, ProblemSink(problems, "start")).statements(spec.start, {})
    for action in spec.actions:
        _action(action, variables, problems)
    if spec.constraint is not None:
        BodyVerifier(variables, ProblemSink(problems, "constraint")).value(
            spec.constraint, types.BOOL
        )
    for item in (*spec.properties, *spec.assumed):
        _property(item, spec, variables, problems)
        _formulas(item, variables, ProblemSink(problems, f"property {item.name}"))
    for fairness in spec.fairness:
        _fairness(fairness, spec, problems)
        if fairness.step is not None:
            _action(fairness.step, variables, problems)
    for refinement in spec.refinements:
        _refinement(refinement, spec, variables, problems)
    return problems


def _action(action: Action, variables: dict[str, types.Type], problems: list[IRProblem]) -> None:
    report = ProblemSink(problems, f"action {action.name}")
    names = [parameter.name for parameter in action.parameters]
    _unique(names, "parameters", report)
    rules = BodyVerifier(variables, report)
    parameters = {parameter.name: parameter.type for parameter in action.parameters}
    rules.fixed.update(names)
    rules.statements(action.body, parameters)


def _formulas(item: Property, variables: dict[str, types.Type], report: ProblemSink) -> None:
    if not (item.formulas or item.atoms or item.kind is PropertyKind.TEMPORAL):
        return
    if not item.kind.of_runs or len(item.formulas) != count_of_bindings(item.parameters):
        report("a claim about runs needs one formula for each case", item.span)
    for atom in item.atoms:
        scope = {parameter.name: parameter.type for parameter in atom.parameters}
        rules = BodyVerifier(variables, report, after=atom.of_steps)
        rules.value(atom.predicate, types.BOOL, scope)
    for formula in item.formulas:
        if not ignores_stuttering(formula):
            report("a formula has to ignore steps that change nothing", item.span)
        for (number, case), kind in atoms_of(formula).items():
            if number >= len(item.atoms) or case >= count_of_bindings(
                item.atoms[number].parameters
            ):
                report(f"there is no atom {number} with a case {case}", item.span)
            elif item.atoms[number].of_steps is not (kind is Operator.ACTION):
                report(f"atom {number} is no {kind.value}", item.span)


def _property(
    item: Property, spec: SpecIR, variables: dict[str, types.Type], problems: list[IRProblem]
) -> None:
    report = ProblemSink(problems, f"property {item.name}")
    rules = BodyVerifier(variables, report, after=item.kind.of_steps)
    scope = {parameter.name: parameter.type for parameter in item.parameters}
    rules.value(item.predicate, types.BOOL, dict(scope))
    if item.when is not None:
        BodyVerifier(variables, report).value(item.when, types.BOOL, dict(scope))
        if item.kind not in (PropertyKind.ALWAYS_POSSIBLE, PropertyKind.LEADS_TO):
            report("`when` belongs to always_possible properties and to leads_to", item.span)
    elif item.kind is PropertyKind.LEADS_TO:
        report("leads_to needs `when`", item.span)
    if item.once is not None:
        BodyVerifier(variables, report).value(item.once, types.BOOL)
    for part in item.ranking:
        BodyVerifier(variables, report).value(part, part.type, dict(scope))
        if not (
            item.kind.of_runs
            and isinstance(part.type, types.BoolType | types.IntType | types.SetType)
        ):
            report("a ranking is made of sets, bools and ints, in a claim of progress", item.span)
    if not item.kind.of_runs and (scope or item.fairness or item.faults_stop or item.once):
        report("parameters and assumptions belong to claims of progress", item.span)
    for name, kind in scope.items():
        if not isinstance(kind, types.BoolType | types.EnumType | types.IntType | types.NodeType):
            report(f"a claim cannot range over {name!r}", item.span)
    for name in sorted(set(item.fairness) - {one.name for one in spec.fairness}):
        report(f"there is no fairness {name!r}", item.span)
    actions = {action.name for action in spec.actions}
    for name in item.by:
        if name not in actions:
            report(f"there is no action {name!r}", item.span)
    if (item.kind is PropertyKind.ALWAYS_POSSIBLE) != bool(item.by):
        report("`by` belongs to always_possible properties, which need it", item.span)


def _fairness(item: Fairness, spec: SpecIR, problems: list[IRProblem]) -> None:
    report = ProblemSink(problems, f"fairness {item.name}")
    known = {action.name: {one.name for one in action.parameters} for action in spec.actions}
    for name in item.actions:
        if name not in known:
            report(f"there is no action {name!r}", item.span)
        elif not known[name].issuperset(item.per or ()):
            report(f"{name!r} lacks a parameter of {item.per}", item.span)
    if item.step is None:
        return
    if item.actions:
        report("a fairness has actions or a step, not both", item.span)
    if [type(parameter.type) for parameter in item.step.parameters] not in ([], [types.IntType]):
        report("the step of a fairness has one int parameter, or none", item.span)


def _refinement(
    item: Refinement, spec: SpecIR, variables: dict[str, types.Type], problems: list[IRProblem]
) -> None:
    report = ProblemSink(problems, f"refinement {item.name}")
    for problem in verify(item.abstract):
        report(f"{problem.where}: {problem.message}", problem.span)
    for sort in item.abstract.sorts:
        if sort not in spec.sorts:
            report(f"the abstract spec has nodes of its own: {sort.name!r}", item.span)
    wanted = item.abstract.variables
    if len(item.mapping) != len(wanted):
        report(f"{len(item.mapping)} values for {len(wanted)} abstract variables", item.span)
        return
    for variable, expr in zip(wanted, item.mapping, strict=True):
        BodyVerifier(variables, report).value(expr, variable.type)
        if not fits(expr.type, variable.type):
            report(f"the value of {variable.name!r} has another type than it", item.span)


# --- Names and types -----------------------------------------------------------------------------


def _unique_names(spec: SpecIR, report: ProblemSink) -> None:
    _unique((sort.name for sort in spec.sorts), "sorts", report)
    _unique((variable.name for variable in spec.variables), "variables", report)
    _unique((action.name for action in spec.actions), "actions", report)
    _unique((item.name for item in spec.properties), "properties", report)
    _unique((item.name for item in spec.refinements), "refinements", report)
    _unique((item.name for item in spec.fairness), "fairness conditions", report)
    for name in sorted(set(spec.hidden) - {variable.name for variable in spec.variables}):
        report(f"there is no variable {name!r} to hide")
    for variable in spec.variables:
        if not variable.name.isidentifier():
            report(f"the name of a variable is an identifier, not {variable.name!r}", variable.span)


def _unique(names: Iterable[str], what: str, report: ProblemSink) -> None:
    seen: set[str] = set()
    for name in names:
        if name in seen:
            report(f"two {what} are called {name!r}")
        if not name or '"' in name or "\n" in name:
            report(f"not a name, among the {what}: {name!r}")
        seen.add(name)


def _type_definitions(spec: SpecIR, report: ProblemSink) -> None:
    """Rule 2, over every type that occurs, also in nested abstract specs."""
    named: dict[str, types.Type] = {}
    for kind in types_of(spec):
        for problem in _malformed(kind, spec.sorts):
            report(problem)
        if (
            isinstance(kind, types.EnumType | types.RecordType)
            and kind.name not in types.STRUCTURAL
        ):
            if named.setdefault(kind.name, kind) != kind:
                report(f"two types are called {kind.name!r}")
            if not kind.name.isidentifier() or (kind.name == "bool" and kind != BOOLS):
                report(f"not a name for a type: {kind.name!r}")
    for sort in spec.sorts:
        if sort.size < 1:
            report(f"the sort {sort.name!r} has no nodes")


def _malformed(kind: types.Type, sorts: tuple[types.NodeSort, ...]) -> Iterator[str]:
    match kind:
        case types.IntType(low, high):
            if low > high or low < -INTERMEDIATE_MAX or high > INTERMEDIATE_MAX:
                yield f"not an integer interval within 2**62: {low} .. {high}"
        case types.EnumType(name, members):
            if not members or len(set(members)) != len(members):
                yield f"the members of {name!r} are not distinct, or none"
        case types.NodeType(sort):
            if sort not in sorts:
                yield f"{sort.name!r} with {sort.size} nodes is not a sort of the spec"
        case types.OptionType(inner):
            if isinstance(inner, types.OptionType):
                yield "an option of an option"
        case types.RecordType(name, fields):
            if len({field for field, _ in fields}) != len(fields):
                yield f"two fields of {name!r} have one name"
        case types.UnionType(variants):
            names = [variant.name for variant in variants]
            if len(names) < 2 or names != sorted(set(names)):
                yield f"a union has at least two variants, sorted by name: {names}"
        case types.SetType(_, capacity) | types.SeqType(_, capacity):
            if capacity is not None and capacity < 0:
                yield f"a capacity is not negative: {capacity}"
        case types.BagType(_, copies, capacity):
            if copies < 1 or (capacity is not None and capacity < 0):
                yield f"a bag has at least one copy and no negative capacity: {copies}, {capacity}"
