"""Recognizes the loops in which each round has an object of its own."""

from __future__ import annotations

import ast

from quorate.language.ir.nodes import Expr
from quorate.language.ir.types import DictType, MapType, SetType
from quorate.language.syntax.scopes import assigned_in

from ...analysis import aliases, loop_elements
from ...changes import loop_sources
from ...core import symbols
from ...core.alias_facts import AliasTable
from ...core.builder import Builder
from ...dispatch import hooks


@hooks.loop_element.register
def of_loop(body: Builder, node: ast.For, source: Expr) -> loop_elements.LoopElement | None:
    """The element of a loop that begins by naming it by its key or index."""
    stored = assigned_in(node.body)
    for first in node.body[:2]:
        match first:
            case ast.Assign([ast.Name(name)], ast.Subscript(whole, ast.Name(key))):
                read = {getattr(one, "id", "") for one in ast.walk(whole)}
                varies = stored[name] > 1 or read & {*assigned_in([node])}
                if varies or not symbols.position(body, whole):
                    return None
                path = aliases.path_of(body.unit, body.peek(whole))
                if path is None or aliases.routes_in(body.unit, path.type):
                    return None  # Two addresses may be equal.
                indexed = loop_sources.INDEXED.get(node) and key in body.interim
                keyed = key == ast.unparse(node.target) and key not in stored
                keyed = keyed and isinstance(path.type, DictType | MapType)
                if indexed or (keyed and _is_distinct(body, node, source)):
                    barred = set(body.unit[AliasTable].places)
                    return loop_elements.LoopElement(body, name, aliases.positions(path), barred)
    return None


def _is_distinct(body: Builder, node: ast.For, source: Expr) -> bool:
    """True if a loop meets no key twice."""
    match node.iter:
        case ast.Call(_, [inner]) if any(body.is_call_of(node.iter, f) for f in (list, sorted)):
            source = body.peek(inner) if symbols.position(body, inner) else source
        case ast.Name() | ast.Attribute():
            source = body.peek(node.iter) if symbols.position(body, node.iter) else source
    return isinstance(source.type, SetType | DictType | MapType)
