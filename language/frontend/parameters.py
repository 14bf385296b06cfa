"""Refuses actions whose parameters have too many values to try."""

from __future__ import annotations

from ..diagnostics import Code
from ..ir.drawing import drawn_from, to_try
from ..ir.nodes import Action, Apply, Op, Parameter
from ..ir.room import is_open, is_wide
from ..ir.types import INT, BagType, SeqType, SetType, is_subtype
from .arithmetic import ends
from .context import Body

MOST_TRIED = 2**20
"""Values of an action's parameters that engines run through in each state, at most."""


def require_few_values(body: Body, action: Action) -> None:
    """Note an error unless types and guards leave few enough values of the parameters."""
    count = to_try(action)
    for depth, parameter in enumerate(action.parameters):
        if not is_open(parameter.type):
            continue
        match drawn_from(action, depth):
            case None:
                argument = body.node.args.args[depth + 1]
                message = f"{argument.arg!r} has no bounds, and no guard gives its values"
                body.fail(Code.SIZE, message, argument, _advice(body, parameter))
            case Apply(op=Op.RANGE, args=(first, last)):
                if not (is_wide(first.type) or is_wide(last.type)):
                    count *= max(1, ends(last)[0] - ends(first)[1])
    if count > MOST_TRIED:
        advice = "use narrower types, or begin with `require(x in self....)` or `x == ...`"
        body.fail(Code.SIZE, f"{count:,} values of the parameters", body.node, advice)


def _advice(body: Body, parameter: Parameter) -> str:
    name = parameter.name
    if parameter.type == INT:
        return (
            f"begin with `require(0 <= {name} <= 3)` or `require({name} in self....)`, "
            f"or write `{name}: Annotated[int, between(0, 3)]`"
        )
    holders = (
        one.name
        for one in body.shape.variables.values()
        if isinstance(one.type, SetType | SeqType | BagType)
        and is_subtype(parameter.type, one.type.element)
    )
    return (
        f"begin with `require({name} in self.{next(holders, '...')})`, "
        "and list the parameters that this guard reads first"
    )
