"""Repeats the translation of a loop body until the types of its locals cover every iteration.

While values are followed (`CompileUnit.follow`), each pass is a round.  The rest of a long loop is
calculated by the extension `long_loops`.
"""

from __future__ import annotations

import ast
from collections.abc import Callable, Iterator, Mapping

from ...base.diagnostics import Code
from ...ir.types import Type
from ..core.alias_facts import AliasTable, is_link
from ..core.builder import Builder
from ..core.context import CompileUnit, Meaning
from ..dispatch import hooks

SHORT = 32
"""Rounds of a loop that is followed to its end."""

STEADY = 8
"""Passes through a longer one before its growth is taken to be steady."""

MOST_PASSES = 10_000
"""Passes through all loops of one action, at most."""

Types = dict[str, Type]


def passes(body: Builder, loop: ast.For, most: int, names: Mapping[str, Meaning]) -> Iterator[None]:
    """One for each pass; `most` are the rounds, `names` what was known before the loop.

    A second pass is needed unless the first leaves nothing behind that the next round would meet.
    """
    unit = body.unit
    still: Callable[[Types], bool] | None = None
    before: Types | None = None
    done = 0
    outer = set(unit.names)  # locals of the loop itself are bound anew in each pass
    entry = _carried(body, names, outer)
    shared: object = None
    while done < 2 or (done < most and (unit.flow != before or _shared(unit, outer) != shared)):
        shared = _shared(unit, outer) if done else None
        if unit.passes == MOST_PASSES:
            message = f"a local may grow in each of {most:,} rounds, too many to follow"
            advice = "bound it, as in `t = min(t + 1, 99)`, or use sum(...) or len(...)"
            body.fail(Code.RANGE, message, loop, advice)
        if done == STEADY and most > SHORT and still is None and before and unit.flow:
            still = hooks.extrapolate(unit, loop, names, before, most - done)
        before = None if unit.flow is None else dict(unit.flow)
        yield
        if done == 0 and unit.flow is None and _carried(body, names, outer) == entry:
            return
        done += 1
        unit.passes += unit.flow is not None
        if still is not None and before is not None and not still(before):
            done = STEADY


def _shared(unit: CompileUnit, outer: set[str]) -> object:
    """The roots and orders of outer locals. In `c = b; b = a`, they move one name a pass."""
    known = unit[AliasTable]
    facts = ((local, fact) for local in outer for fact in known.facts.get(local, ()))
    roots = {(local, fact) for local, fact in facts if not is_link(fact)}
    return roots, _of(known.orders, outer), {token: at for token, at in known.places.items() if at}


def _carried(body: Builder, names: Mapping[str, Meaning], outer: set[str]) -> object:
    """A snapshot of the facts that one pass hands to the next: types, names, shared collections."""
    unit = body.unit
    known = unit[AliasTable]
    shared = [_of(one, outer) for one in (known.facts, known.orders, known.stale)]
    return len(unit.grown), dict(names), shared, dict(known.places), dict(body.narrowed)


def _of(known: Mapping[str, object], some: set[str]) -> dict[str, object]:
    return {local: facts for local, facts in known.items() if local in some}
