"""The text of a TLA+ module for pages: its comments, its assumptions and its files."""

from __future__ import annotations

from contextlib import suppress
from dataclasses import replace

from quorate.language.base.diagnostics import SpecErrors
from quorate.language.instance import Instance
from quorate.language.tlaplus.inspection.texts import comment_on, source_lines, text_at
from quorate.language.tlaplus.instance import ModuleInstance
from quorate.reports.contents import ModelAssumption, ProtocolReport, SpecGlossary
from quorate.support.errors import UsageError

from ..catalog.locations import relative
from ..catalog.model import Model


def module_glossary(instance: Instance) -> SpecGlossary:
    """The comments on the actions and the variables."""
    ir = instance.ir
    return SpecGlossary(
        steps={action.name: comment_on(action.span) for action in ir.actions if action.span},
        variables={each.name: comment_on(each.span) for each in ir.variables if each.span},
    )


def with_module_text(report: ProtocolReport, model: Model, instance: Instance) -> ProtocolReport:
    """A report with the assumptions, the claims and the files of its module."""
    assert isinstance(instance, ModuleInstance)
    module = instance.specification.module
    files = list(module.files)
    for case in report.cases:
        with suppress(UsageError, SpecErrors):  # The instance's verdict has the error.
            files += model.for_instance(case.judged.instance).files
    texts = {
        claim.name: text_at(claim.body.span) for claim in module.invariants + module.properties
    }
    conditions = tuple(text_at(assumption.span) for assumption in module.assumptions)
    told = "Not tried: constants that make it false are refused."
    premises = (
        ModelAssumption(text, "a condition on the constants", told=told) for text in conditions
    )
    return replace(
        report,
        assumptions=conditions,
        premises=(*report.premises, *premises),
        definitions={
            claim.name: texts.get(claim.source, "") for claim in instance.specification.claims
        },
        files={relative(str(file)): tuple(source_lines(str(file))) for file in files},
    )
