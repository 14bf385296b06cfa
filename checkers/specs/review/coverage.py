"""Guards that are never false, and branches that are never taken, in the states of an instance.

A branch sets a flag, as for line coverage. A guard becomes a bound, whose failures are counted.
"""

from __future__ import annotations

import linecache
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, field, replace

from quorate.language.inspection import CoverPoint, Site
from quorate.language.instance import Instance
from quorate.language.ir.nodes import Action, Const, For, If, Require, SourceSpan, Stmt
from quorate.language.ir.types import BOOL
from quorate.language.ir.walk import conjuncts

from ..explorer.bfs.expansion import StateExpander
from ..explorer.queries.variants import ReachableStates
from ..line_coverage import compile_with_flags, count_flags, set_flag
from ..mutation.schema import supplying_guards

_PART = 1 << 12  # states that are expanded at once


@dataclass
class CoverageProbes:
    """The actions of an instance with a probe at each site. Raises SpecErrors."""

    instance: Instance
    names: dict[Site, str] = field(default_factory=dict)

    def __post_init__(self) -> None:
        self._actions = tuple(map(self._action, self.instance.ir.actions))

    def seen(self, *, symmetry: bool) -> set[Site]:
        """The sites at which the event happens in some reachable state."""
        ir = self.instance.ir
        states = ReachableStates.of(self.instance, symmetry).states
        flags = [name for (_, event), name in self.names.items() if event is not CoverPoint.REFUSES]
        spec = ir.with_only(self._actions)
        native = compile_with_flags(spec, flags, self.instance.universe)
        expand = StateExpander(native)
        steps = (expand(states[at : at + _PART])[0] for at in range(0, len(states), _PART))
        counts = count_flags(native, flags, steps) + expand.left_out
        return {site for site, name in self.names.items() if counts[name]}

    def _action(self, action: Action) -> Action:
        # A guard that supplies values is a loop in compiled code, which never finds it false.
        kept = frozenset(map(id, supplying_guards(action)))
        return replace(action, body=tuple(self._body(action.body, kept)))

    def _body(self, body: Iterable[Stmt], kept: frozenset[int]) -> Iterator[Stmt]:
        for stmt in body:
            match stmt:
                case Require(condition, beyond=""):
                    for part in conjuncts(condition):
                        name = "" if id(part) in kept else self._name(part.span, CoverPoint.REFUSES)
                        yield Require(part, stmt.span, name)
                case If(condition, then, orelse):
                    span = condition.span
                    is_last_case = not orelse and _is_case(span)
                    yield replace(
                        stmt,
                        then=self._block(then, span, CoverPoint.THEN),
                        orelse=() if is_last_case else self._block(orelse, span, CoverPoint.ELSE),
                    )
                case For(binder, inner):
                    block = self._block(inner, binder.source.span, CoverPoint.LOOP)
                    yield replace(stmt, body=block)
                case _:
                    yield stmt

    def _block(
        self, body: Sequence[Stmt], span: SourceSpan | None, event: CoverPoint
    ) -> tuple[Stmt, ...]:
        if any(isinstance(one, Require) and one.condition == Const(BOOL, False) for one in body):
            return tuple(body)  # it is written to be in no step
        name = self._name(span, event)
        return (*([set_flag(name)] if name else []), *self._body(body, frozenset()))

    def _name(self, span: SourceSpan | None, event: CoverPoint) -> str:
        if span is None or span.is_empty:
            return ""
        return self.names.setdefault((span, event), f"probe {len(self.names)}")


def _is_case(span: SourceSpan | None) -> bool:
    return span is not None and linecache.getline(span.file, span.line).lstrip().startswith("case ")
