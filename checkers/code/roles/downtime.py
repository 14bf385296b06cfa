"""Finds the variables that say if a node is up, since a node that is down can refuse nothing."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass

from quorate.language.base.kinds import Kind
from quorate.language.guards import UnguardedStep
from quorate.language.values.core import Value
from quorate.language.values.labels import Label
from quorate.traces.formatting import record_fields

from .sample import SampledStep


@dataclass(frozen=True)
class Downtime:
    """The `flags` only say who is up. The `modes` say more, such as a role that can be "down"."""

    flags: frozenset[str]
    modes: frozenset[str]

    @classmethod
    def of(cls, names: Sequence[str], sample: Iterable[list[SampledStep]]) -> Downtime:
        """Learn from the steps of each action.

        A flag is changed by every step of some crash, and only by crashes and restarts. It holds no
        number, as an epoch would. If restarts undo a part of a crash, only that part counts.
        A mode is changed by every step of some crash and some restart.
        """
        always: dict[Kind, set[int]] = {Kind.CRASH: set(), Kind.RESTART: set()}
        crashes: list[set[int]] = []
        by_others: set[int] = set()
        counting: set[int] = set()
        for steps in sample:
            changes = [step.changed for step in steps]
            kind = steps[0].label.kind
            if kind not in always:
                by_others = by_others.union(*changes)
                continue
            always[kind] |= set.intersection(*changes)
            if kind is Kind.CRASH:
                crashes.append(set.intersection(*changes))
            counting |= {at for at in changes[0] if _is_count(steps[0].after[at])}
        candidates = (changed - by_others - counting for changed in crashes)
        flags = {at for own in candidates for at in own & always[Kind.RESTART] or own}
        modes = (always[Kind.CRASH] & always[Kind.RESTART]) - flags
        return cls(frozenset(names[at] for at in flags), frozenset(names[at] for at in modes))

    def rules_out(self, step: UnguardedStep, restarts: Iterable[Label]) -> bool:
        """True if a step lacks a guard on the mode of a node that one of some restarts is for."""
        if not any(guard.reads & self.modes for guard in step.dropped):
            return False
        named = list(_named_by(step.label))
        return any(all(node in named for node in _named_by(restart)) for restart in restarts)


def _is_count(value: Value) -> bool:
    parts = value.values() if isinstance(value, Mapping) else [value]
    return any(type(part) is int for part in parts)


def _named_by(label: Label) -> Iterator[Value]:
    for _, argument in label.parameters:
        yield argument
        yield from (value for _, value in record_fields(argument))
