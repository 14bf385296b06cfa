"""The ways to make the search of a module smaller: lower constants, and a constraint."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import replace

from quorate.checkers.growing_parts import LENGTH
from quorate.checkers.specs.growth import VALUES, Place
from quorate.checkers.specs.survey import RandomSurvey, Sizes
from quorate.language.tlaplus.core.printing import shown
from quorate.language.tlaplus.core.terms import (
    Builtin,
    Call,
    Literal,
    Term,
    Variable,
    behind_names,
    reached,
)
from quorate.language.tlaplus.core.values import ModelValue
from quorate.language.tlaplus.instance import ModuleInstance
from quorate.language.tlaplus.modules.finding import text_of
from quorate.support.files import from_here
from quorate.traces.trace import Setting

from ...catalog.modules import ModuleModel

_ORDERS = "<", "<=", ">", ">=", ".."
_LARGEST_SET = 1000
_NAME = "SmallSearch"


def sizes_of(instance: ModuleInstance) -> Iterator[tuple[str, range | list[Setting]]]:
    """Each number or set that is written out and acts as a size, with its smaller settings.

    A number does if it is an upper bound, and not the least size of a set, as a quorum is. A set
    does if the configuration gives it, or if it is a range.
    """
    module = instance.specification.module
    used = _called(module.formulas)
    bounds = _upper_bounds(module.formulas)
    given = _called(it.body for it in module.constants.values() if not it.parameters)
    given.update(module.constants)
    for name, definition in {**module.definitions, **module.constants}.items():
        if name not in used or definition.parameters or not _is_written_out(definition.body):
            continue
        value = instance.module_evaluator.constant_or_none(definition.body, _LARGEST_SET)
        if type(value) is int and name in bounds:
            yield name, range(1, value)
        elif type(value) is not frozenset or not {*map(type, value)} <= {int, str, ModelValue}:
            continue
        elif instance.source.is_sized(name):
            yield name, range(1, len(value))
        elif name in given or _is_builtin(definition.body, ".."):
            members = module.order.sorted(value)
            yield name, [shown(frozenset(members[:n]), module.order) for n in range(1, len(value))]


def _is_written_out(term: Term) -> bool:
    """True if a term uses no variable, and no definition but names for model values and strings."""
    parts = list(reached([term]))
    bodies = (part.definition.body for part in parts if isinstance(part, Call))
    are_names = all(
        isinstance(it, Literal) and type(it.value) in (ModelValue, str) for it in bodies
    )
    return are_names and not any(isinstance(part, Variable) for part in parts)


def _upper_bounds(formulas: Iterable[Term]) -> set[str]:
    uses = [it for it in reached(formulas) if isinstance(it, Builtin) and it.name in _ORDERS]
    pairs = [use.arguments[:: -1 if ">" in use.name else 1] for use in uses]
    quorums = _called(low for low, high in pairs if _is_builtin(behind_names(high), "Cardinality"))
    ends = _called(use.arguments[1] for use in uses if use.name == "..")
    return ends | (_called(high for _, high in pairs) - quorums)


def _is_builtin(term: Term, name: str) -> bool:
    return isinstance(term, Builtin) and term.name == name


def _called(terms: Iterable[Term]) -> set[str]:
    return {term.definition.name for term in reached(terms) if isinstance(term, Call)}


def constraint_for(instance: ModuleInstance, survey: RandomSurvey, sizes: Sizes) -> dict[str, str]:
    """The lines that keep all parts within some sizes, by file. Empty if no run has left them."""
    left = (place for place, size in sizes.items() if survey.largest.get(place, 0) > size)
    bounds = [f"  /\\ {text} <= {sizes[it]}" for it in left if (text := _measure(survey, it))]
    if not bounds:
        return {}
    name = f"{_NAME}{len(instance.specification.module.constraints) or ''}"  # It may be the second.
    lines = [f"{name} ==", *bounds]
    if "Cardinality" in "".join(bounds) and "FiniteSets" not in text_of(instance.source.path):
        lines.insert(0, "INSTANCE FiniteSets")
    return {
        from_here(str(instance.source.path)): "\n".join(lines),
        from_here(str(instance.source.cfg_file)): f"CONSTRAINT {name}",
    }


def _measure(survey: RandomSurvey, place: Place) -> str:
    """A number or a size in TLA+, after its quantifiers, unless that may fail to evaluate.

    Parts of messages and of entries are left out too. They are mostly copies of other parts.
    """
    variable, path = place
    if path[-1].owner == "str":
        return ""
    value = variable
    quantifiers = ""
    for at, step in enumerate(path):
        whole = variable, path[:at]
        is_count = step.template == VALUES and path[at + 1].owner == "int"
        is_entry = step.each and len(survey.lengths[whole]) > 1 and not is_count
        is_sequence = step.owner == "list | tuple"
        is_member = step.each and not (is_sequence or step.template == VALUES)
        if is_entry or is_member or (step is path[-1] and step.template == "abs({})"):
            return ""
        if step.template == LENGTH and survey.classes[whole] <= {"dict", "list | tuple"}:
            value = f"Cardinality(DOMAIN {value})"
        elif len(survey.classes[whole]) > 1 and not is_count:
            return ""
        elif step.template == LENGTH:
            value = f"Cardinality({value})"
        elif step.each:
            quantifiers += f"\\A k_{at} \\in DOMAIN {value} : "
            value += f"[k_{at}]"
        elif step.field:
            value += f".{step.field}"
    return quantifiers + value


def with_constraint(model: ModuleModel, constraint: Mapping[str, str]) -> ModuleModel:
    """The model as it is once the lines of `constraint_for` are pasted."""
    source = model.source
    definition, statement = constraint.values()
    text = text_of(source.path)
    *_, end = re.finditer(r"(?m)^\s*====", text)
    texts = {
        source.path: f"{text[: end.start()]}\n{definition}\n{text[end.start() :]}",
        source.cfg_file: f"{text_of(source.cfg_file)}\n{statement}\n",
    }
    return replace(model, source=replace(source, texts=texts))
