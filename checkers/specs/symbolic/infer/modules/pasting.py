"""Puts the text of some lemmas beside a module, and has the evaluator read it there."""

from __future__ import annotations

import tempfile
from collections.abc import Sequence
from dataclasses import replace
from pathlib import Path

from quorate.language.base.diagnostics import SpecErrors
from quorate.language.instance import Instance
from quorate.language.tlaplus.core.values import State
from quorate.language.tlaplus.evaluation.errors import EvaluationError
from quorate.language.tlaplus.instance import ModuleInstance
from quorate.language.tlaplus.modules.finding import printable_text_of
from quorate.language.tlaplus.syntax.parsing import parse_module


def pasted(module: str, text: str) -> str:
    """The text of a file, with some definitions at the end of its first module."""
    footer = parse_module(module, "").tokens[-2]
    lines = module.split("\n")
    end = sum(len(line) + 1 for line in lines[: footer.line - 1]) + footer.column - 1
    return f"{module[:end]}\n{text}{module[end:]}"


def extension(instance: Instance, name: str, text: str) -> str:
    """A module of a name that adds some definitions to that of an instance."""
    return f"---- MODULE {name} ----\nEXTENDS {instance.name}\n\n{text}====\n"


def objection(instance: ModuleInstance, text: str, formula: str, states: Sequence[State]) -> str:
    """The reason why a text cannot be pasted, or why its formula is false in some states."""
    path = instance.source.path
    return _objection(instance, path.name, pasted(printable_text_of(path), text), formula, states)


def objection_to_extension(instance: Instance, name: str, text: str) -> str:
    """The reason why the `extension` cannot be read, which sees nothing that is `LOCAL`."""
    assert isinstance(instance, ModuleInstance)
    return _objection(instance, f"{name}.tla", extension(instance, name, text), "TRUE", ())


def _objection(
    instance: ModuleInstance, file: str, module: str, formula: str, states: Sequence[State]
) -> str:
    source = instance.source
    with tempfile.TemporaryDirectory() as folder:
        path = Path(folder) / file
        path.write_text(module, encoding="utf-8")
        search_path = (source.path.parent, *source.search_path)
        copy = replace(source, path=path, cfg=source.cfg_file, search_path=search_path)
        try:
            read = copy.instance(instance.parameters)
            term = read.specification.module.term_of(formula)
            holds = all(map(read.module_evaluator.predicate(term), states))
        except SpecErrors as errors:
            return errors.diagnostics[0].message
        except EvaluationError as error:
            return error.diagnostic().message
    return "" if holds else "it is false in a reachable state"
