"""Recognizes the loops over dicts and maps, which the extension `dict_iteration` translates."""

from __future__ import annotations

import ast
import dataclasses

from ...ir.nodes import Expr, SourceSpan
from ...schema.tables import SpecFeature
from ..core import symbols
from ..core.builder import Builder
from ..core.typing_rules import VIEWS
from ..dispatch import hooks
from . import dict_changes


@dataclasses.dataclass(frozen=True)
class IteratedDict:
    """The dict of a loop. `values`: the loop reads them too. `live`: it runs over no copy."""

    whole: Expr
    text: str
    values: bool
    live: bool


class IteratedDicts(dict[SourceSpan | None, list[IteratedDict]]):
    """The dicts that the loops of one round run over, by the place of the loop."""


def by_key(body: Builder, node: ast.For) -> ast.For:
    """A loop over a dict as a loop over its keys. Any other loop stays as it is."""
    source = node.iter
    view = ""
    live = True
    match source:
        case ast.Call(ast.Name("list" | "tuple"), [inner], []):
            source = inner
            live = False
    match source:
        case ast.Call(ast.Attribute(inner, name), [], []) if name in VIEWS:
            source = inner
            view = name
    if not view and SpecFeature.DICTS not in body.shape.resolver.features:
        return node
    if symbols.constant_named(body, source):
        return node
    whole = dict_changes.peek(body, source, optional=True)
    return node if whole is None else hooks.dict_loop(body, node, whole, source, view, live)
