"""The text of a TLA+ module for pages: its comments, its assumptions and its files."""

from __future__ import annotations

import re

from quorate.language.instance import Instance
from quorate.language.tlaplus.inspection.texts import (
    block_at,
    comment_on,
    opening_comment,
    source_lines,
    text_at,
)
from quorate.language.tlaplus.instance import ModuleInstance
from quorate.reports.contents import SpecGlossary

from .contents import SpecTexts


def module_glossary(instance: Instance) -> SpecGlossary:
    """The comments on the actions and the variables."""
    ir = instance.ir
    return SpecGlossary(
        steps={
            action.name: _as_prose(comment_on(action.span)) for action in ir.actions if action.span
        },
        variables={
            each.name: _as_prose(comment_on(each.span)) for each in ir.variables if each.span
        },
    )


def module_texts(instance: ModuleInstance) -> SpecTexts:
    """The claims, the assumptions and the files of a module."""
    module = instance.specification.module
    defined = {claim.name: claim for claim in module.invariants + module.properties}
    texts = {name: block_at(claim.body.span) for name, claim in defined.items()}
    comments = {name: _as_prose(comment_on(claim.span)) for name, claim in defined.items()}
    claims = instance.specification.claims
    roots = (file for file in module.files if file.name == f"{module.name}.tla")
    return SpecTexts(
        definitions={claim.name: texts.get(claim.source, "") for claim in claims},
        comments={claim.name: comments.get(claim.source, "") for claim in claims},
        about=tuple(filter(None, (_as_prose(opening_comment(str(file))) for file in roots))),
        conditions=tuple(text_at(assumption.span) for assumption in module.assumptions),
        lines_of=lambda file: tuple(source_lines(str(file))),
    )


def _as_prose(comment: str) -> str:
    """A comment without the spacing of TLATeX, and with its formulas between backticks."""
    text = re.sub(r"\\[hv]space\{[^}]*\}|\\@", "", comment)
    return re.sub(r"\$(\S(?:[^$]*\S)??)\$", r"`\1`", text)
