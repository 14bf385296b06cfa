r"""The bounds of an instance: numbers that only keep it small, and claims that end at them.

With `sold < MaxSeats` as a guard and `sold \in 0..MaxSeats` in `TypeOK`, code that sells more is
right if the model has to stop somewhere, and wrong if the hall is full. The spec behaves alike in
both cases, so only its owner knows.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator
from dataclasses import replace

from quorate.support.omissions import Cause, Omission, OmissionKind

from .bound_parameters import size_attributes
from .guards import Guard
from .instance import Instance
from .roles.table import Role


class InstanceBounds:
    """Joins an instance's roles with its `within`, declared sizes, constraints and `grow`."""

    def __init__(self, instance: Instance) -> None:
        self._roles = roles = instance.roles
        self.sizes = sizes = instance.declared_sizes() or size_attributes(instance.spec, roles)
        self._constants = [*instance.parameters, *sizes.plain, *roles.declared.get(Role.BOUNDS, ())]
        self._derived = (sizes.names.in_guards | sizes.names.in_sizes) & {*self._constants}
        self._every = self._derived.union(roles.names(Role.BOUNDS, self._constants))
        claims = (claim.name for claim in instance.ir.properties)
        self.type_invariants = roles.names(Role.TYPE_INVARIANTS, claims)

    def limits(self, guard: Guard) -> bool:
        """True for a guard that names a bound, or keeps a variable below a fixed number."""
        return guard.is_fixed_limit or not self._every.isdisjoint(guard.constants)

    def reads_counter(self, guard: Guard) -> bool:
        """True for a guard that is no limit, but reads a number which a bound keeps small."""
        return not (self.limits(guard) or guard.reads.isdisjoint(self.sizes.plain))

    def doubts_at(self, guard: Guard, excused: Collection[str], effect: str) -> Iterator[Omission]:
        """The guesses by which a guard is a mere limit, and some claims are `excused` past it."""
        if self._derived.isdisjoint(guard.constants):
            yield from self._doubts(guard.constants & self._every, effect)
        for name in self._roles.guesses(Role.TYPE_INVARIANTS, excused):
            yield self._roles.doubt(Role.TYPE_INVARIANTS, name, effect, self.type_invariants)
        if excused and not self._only_limits(guard):
            doubt = OmissionKind.GUESSED_ROLE.of(f"`{guard.name}` is taken to be a bound", effect)
            remedy = "repair the code, or give a declared bound a guard of its own, as in `n < Max`"
            yield replace(doubt, own_remedy=remedy)

    def _only_limits(self, guard: Guard) -> bool:
        if guard.is_fixed_limit:
            return self._roles.declared.get(Role.BOUNDS) != ()
        return guard.is_upper_limit

    def doubts_if_raised(self, guards: Iterable[str]) -> Iterator[Omission]:
        """The guesses by which parameters were raised to excuse steps without some guards."""
        effect = f"the code lacks `{'`, `'.join(sorted(guards))}`"
        names = self.sizes.names
        return self._doubts((names.named & self._every) - names.in_guards, effect)

    def _doubts(self, names: Iterable[str], effect: str) -> Iterator[Omission]:
        for name in self._roles.guesses(Role.BOUNDS, sorted(names)):
            yield self._roles.doubt(Role.BOUNDS, name, effect, self._constants)


def lacked_guard_limit(guard: Guard, excused: Collection[str]) -> Omission:
    """Name a guard that the code lacks, and that only the `excused` type invariants need."""
    if not excused:
        return OmissionKind.IGNORED_GUARD.of(f"`{guard.name}`")
    subject = f"{', '.join(sorted(excused))} past the bound `{guard.name}`, which the code lacks"
    return excused_claims_limit(subject)


def excused_claims_limit(subject: str) -> Omission:
    """Name type invariants that have not counted past a bound."""
    limit = OmissionKind.OTHER_GUARDS.of(subject, cause=Cause.CHOSEN)
    return replace(limit, own_remedy="leave the claim out of `type_invariants` under [roles]")
