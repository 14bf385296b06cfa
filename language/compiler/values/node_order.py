"""The order of nodes. A plain `Nodes` set gets one as soon as the spec uses it."""

from __future__ import annotations

import ast
from typing import Any

from ...collections.collections import Nodes
from ...ir.capacity import NodeOrder
from ...ir.nodes import Apply, Expr, Op
from ...ir.types import BOOL, NodeSort, NodeType
from ..analysis import ordering
from ..core import construct
from ..core.builder import Builder
from ..dispatch import blocks


def require_order(body: Builder, sort: NodeSort) -> None:
    """Have the spec translated again with ordered nodes, unless they are ordered already."""
    if not sort.ordered:
        body.shape.resolver.capacities.learn(NodeOrder(sort.name))


def rank(block: blocks.PureBlock, member: Expr) -> Expr:
    """The number of nodes before a node."""
    assert isinstance(member.type, NodeType)
    require_order(block.body, member.type.sort)
    binder, other = block.each(construct.domain(member.type))
    return block.count([construct.where(binder, Apply(BOOL, Op.LT, (other, member)))])


def members(body: Builder, nodes: Nodes[Any], node: ast.expr) -> Expr:
    """A node set: a whole sort, or one of its groups."""
    every = construct.domain(NodeType(nodes.sort), body.span(node))
    if not nodes.sort.groups:
        return every
    block = blocks.PureBlock(body, node)
    first = min(one.index for one in nodes)
    binder, member = block.each(every)
    if first:
        binder = construct.where(binder, construct.calculated(Op.LE, first, rank(block, member)))
    if (end := first + len(nodes)) < nodes.sort.size:
        binder = construct.where(binder, construct.calculated(Op.LT, rank(block, member), end))
    return ordering.marked(body.unit, block.gathered([binder], member), loose=False)
