"""The spec language: write a protocol as a typed Python class, get its meaning and its IR."""

from typing import TYPE_CHECKING

from quorate.support.errors import UsageError

from .base.diagnostics import SpecErrors
from .collections.collections import Bag
from .declare.code_rules import derives, for_nodes, recovers
from .declare.declarations import (
    action,
    always_possible,
    assume,
    at_most,
    between,
    choose,
    choosing,
    constraint,
    crash,
    deliver,
    drop,
    duplicate,
    durable,
    each,
    empty,
    flaw,
    heal,
    invariant,
    is_quorum,
    named,
    parameter,
    partition,
    record,
    refines,
    request,
    require,
    restart,
    start,
    step_property,
    step_witness,
    timeout,
    volatile,
    within,
    witness,
)
from .declare.parts import part
from .declare.temporal import (
    always_eventually,
    eventually,
    eventually_always,
    leads_to,
    strong_fairness,
    weak_fairness,
)
from .process.declaration import point, process
from .spec import Spec
from .values.core import Node
from .values.reported import CannotJudge, from_client

if TYPE_CHECKING:
    from .collections.author_types import Map, Nodes, OrderedNodes, Seq, Set
    from .instance import Instance, instantiate
else:
    from .collections.collections import Map, Nodes, OrderedNodes, Seq, Set

    def __getattr__(name):
        """Import the compiler only for those who ask for it."""
        if name not in ("Instance", "instantiate"):
            raise AttributeError(f"module {__name__!r} has no attribute {name!r}")
        from . import instance

        return getattr(instance, name)


__all__ = [
    "Bag",
    "Instance",
    "Map",
    "Node",
    "Nodes",
    "OrderedNodes",
    "Seq",
    "Set",
    "Spec",
    "SpecErrors",
    "UsageError",
    "action",
    "always_possible",
    "assume",
    "at_most",
    "between",
    "choose",
    "choosing",
    "constraint",
    "crash",
    "deliver",
    "derives",
    "drop",
    "duplicate",
    "durable",
    "each",
    "empty",
    "flaw",
    "for_nodes",
    "from_client",
    "CannotJudge",
    "heal",
    "instantiate",
    "invariant",
    "is_quorum",
    "named",
    "parameter",
    "part",
    "partition",
    "point",
    "process",
    "record",
    "recovers",
    "refines",
    "request",
    "require",
    "restart",
    "start",
    "step_property",
    "step_witness",
    "timeout",
    "volatile",
    "within",
    "witness",
    "always_eventually",
    "eventually",
    "eventually_always",
    "leads_to",
    "strong_fairness",
    "weak_fairness",
]
