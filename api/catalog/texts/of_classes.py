"""The text of a spec in Python: its docstrings, its comments and the source of its claims."""

from __future__ import annotations

import ast
import inspect
import textwrap
from collections.abc import Callable, Mapping
from functools import partial
from typing import Any

from quorate.language.base.graphs import depth_first
from quorate.language.base.sources import nested
from quorate.language.declare.flaws import with_flaws
from quorate.language.instance import Instance
from quorate.language.spec import Spec
from quorate.models import environment
from quorate.reports.contents import SpecGlossary
from quorate.traces.display.glossary import attribute_meanings, record_meanings
from quorate.traces.participants.actors import step_kinds, step_meanings, summary

from .contents import SpecTexts


def class_texts(spec: type[Spec], claims: Mapping[str, Callable[..., Any]]) -> SpecTexts:
    """What a report quotes of a class."""
    return SpecTexts(
        definitions={name: _source(function) for name, function in claims.items()},
        about=_about(spec),
        meanings=attribute_meanings(spec),
    )


def class_glossary(spec: type[Spec], instance: Instance) -> SpecGlossary:
    """The author's words on a class. An action that a flaw overrides keeps its own."""
    flawed = with_flaws(spec)
    meanings = attribute_meanings(flawed)
    steps = step_meanings(flawed) | step_meanings(spec)
    for process in instance.processes:
        about = summary(getattr(spec, process.name).__doc__ or "")
        steps |= dict.fromkeys(process.actions, about)
        meanings |= {
            process.variable(local): f"a local of {process.name}" for local in process.locals
        }
        meanings[process.variable()] = f"the point at which {process.name} waits"
    variables = {
        variable.name: meanings.get(variable.name, "") for variable in instance.ir.variables
    }
    return SpecGlossary(steps, variables, record_meanings(instance.universe.records.values()))


def _source(function: Callable[..., Any]) -> str:
    """The code of a function without its layout and comments."""
    try:
        return ast.unparse(ast.parse(textwrap.dedent(inspect.getsource(function))))
    except (OSError, TypeError, SyntaxError):
        return ""


def _about(spec: type[Spec]) -> tuple[str, ...]:
    """The paragraphs of a spec's docstring, unless it is that of `Spec` or of the environment."""
    owner = next(owner for owner in spec.__mro__ if owner.__doc__)
    if owner in Spec.__mro__ or owner.__module__.startswith(environment.__name__):
        return ()
    text = inspect.getdoc(owner) or ""
    return tuple(" ".join(part.split()) for part in text.split("\n\n") if part.strip())


def fault_steps(spec: type) -> dict[str, set[str]]:
    """The names that each fault of a spec mentions, also in the methods that it calls."""
    faults = [name for name, kind in step_kinds(spec).items() if kind and kind.is_fault]
    return {name: set(depth_first([name], partial(_names_in, spec))) for name in faults}


def _names_in(spec: type, method: str) -> set[str]:
    members = (vars(owner).get(method) for owner in spec.__mro__)
    functions = (member.fget if isinstance(member, property) else member for member in members)
    codes = (inspect.unwrap(member).__code__ for member in functions if inspect.isfunction(member))
    return {name for code in codes for part in nested(code) for name in part.co_names}
