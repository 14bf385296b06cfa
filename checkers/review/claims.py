"""Decides the worth of the claims of one instance, by looking for versions that violate them."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field

from ...language.base.files import from_here
from ...language.base.plurals import counted
from ..mutation.sites import place_of
from .bench import Baseline, Bench, Mutant, Version
from .hunting import Catch
from .result import Kind, Rating, Worth
from .session import NO_TIME, Session
from .subject import Case

_GLANCE = 3_000
"""States of the first search of each mutant. Most violations are that near."""
_MORE = 8
"""The factor from the limit of one search of a version to that of the next."""
_ENDLESS = 2_000_000
"""States beyond which a version is given up, unless the instance itself is nearly as large."""


@dataclass
class Claims:
    """The review of the claims of one instance.

    `hints` is shared by all instances: the versions that have violated each claim somewhere.
    `empty` has the kind of finding and the reason.
    """

    session: Session
    case: Case
    hints: dict[str, list[Version]]
    base: Baseline = field(default_factory=lambda: Baseline(reason=NO_TIME))
    tested: dict[str, Version] = field(default_factory=dict)
    empty: dict[str, tuple[Kind, str]] = field(default_factory=dict)
    _idle: set[str] = field(default_factory=set)  # flaws that change nothing here
    _caught: set[tuple[str, Version]] = field(default_factory=set)
    _checked: bool = False
    _kept: dict[Version, set[str]] = field(default_factory=dict)
    _searched: dict[tuple[Version, str], int] = field(default_factory=dict)

    def check(self) -> Iterator[None]:
        """Check the instance itself, unless that has been tried."""
        if not self._checked:
            self._checked = True
            self.base = self.session.baseline(self.case)
            self.empty = {name: (Kind.PREMISE, why) for name, why in self.base.idle.items()}
            yield

    def run(self) -> Iterator[None]:
        """Do the work, the cheapest and most telling first. Yields between steps."""
        session = self.session
        yield from self.check()
        whole = 2 * self.base.states + _GLANCE
        yield from self._follow_hints(whole)
        for mutant in self._cheap():
            yield from self._try(mutant, self._open(safety=True), _GLANCE)
        yield from self._try_known_flaws(self._open(), _MORE * whole)
        yield from self._follow_hints(whole)
        for name in self._open():
            if session.ask(Bench.follows_from_types, self.case, name):
                self.empty[name] = Kind.TYPES, "it is true of all values of its variables"
            elif self.base.states > _GLANCE:
                for mutant in session.ask(Bench.keeping, self.case, name) or ():
                    self._note(mutant, Catch(kept=frozenset({name})))
            yield
        yield from self._round(whole, proving=False)
        yield from self._try_known_flaws(self.base.holding, _MORE * whole)
        limit = _MORE * whole
        while self._open() and limit <= max(_ENDLESS, _MORE * _MORE * whole):
            yield from self._round(limit, proving=limit == _MORE * whole)
            limit *= _MORE

    def _round(self, limit: int, *, proving: bool) -> Iterator[None]:
        """Search all versions that are not done, and conclude what follows."""
        for mutant in self._cheap():
            yield from self._try(mutant, self._open(safety=True), limit)
        for version in self._versions():
            yield from self._try(version, self._open(), limit)
            if proving and (left := self._left(version, self._open(safety=True))):
                self._note(version, self.session.ask(Bench.prove, self.case, version, left))
                yield
        for name in self._open():
            if not self._undone(name):
                self.empty[name] = Kind.UNTESTED, "no flaw and no mutant violates it"

    def _follow_hints(self, limit: int) -> Iterator[None]:
        for name in self.base.holding:
            for version in list(self.hints.get(name, ())):
                if name in self._open() and version in self.base.mutants:
                    alike = self._open(safety=name in self.base.safety)
                    yield from self._try(version, alike, limit)

    def _try_known_flaws(self, claims: Sequence[str], limit: int) -> Iterator[None]:
        """Try the flaws that violate these claims in some instance."""
        for flaw in dict.fromkeys(flaw for name, flaw in self.unasked if name in claims):
            known = [name for name, other in self.unasked if other == flaw]
            if self.session.ask(Bench.changes, self.case, flaw) is False:
                self._idle.add(flaw)
            yield from self._try(flaw, known, limit)

    @property
    def _known(self) -> list[tuple[str, str]]:
        """Each claim that is not empty, with each flaw that violates it in some instance."""
        flaws = self.session.subject.flaws
        claims = [name for name in self.base.holding if name not in self.empty]
        wanted = [one for one in flaws if one not in self._idle and one not in self.case.flaws]
        return [(name, flaw) for name in claims for flaw in wanted if name in flaws[flaw]]

    @property
    def blind(self) -> list[tuple[str, str]]:
        """The claims that hold with such a flaw, although it changes the code."""
        return [(name, flaw) for name, flaw in self._known if name in self._kept.get(flaw, ())]

    @property
    def unasked(self) -> list[tuple[str, str]]:
        """The claims that have not been decided with such a flaw."""
        blind = self.blind
        return [one for one in self._known if one not in blind and one not in self._caught]

    def _try(self, version: Version, claims: Sequence[str], limit: int) -> Iterator[None]:
        left = self._left(version, claims)
        left = [name for name in left if self._searched.get((version, name), 0) < limit]
        if left:
            effort = self.session.effort(limit)
            catch = self.session.ask(Bench.hunt, self.case, version, left, effort)
            # A search that had to be ended by force is not begun again.
            self._searched |= {(version, name): limit if catch else 1 << 62 for name in left}
            self._note(version, catch)
            yield

    def _note(self, version: Version, catch: Catch | None) -> None:
        if catch is None:
            return
        self._kept.setdefault(version, set()).update(catch.kept)
        for name in catch.violated:
            self.tested[name] = version
            self._caught.add((name, version))
            if version not in self.hints.setdefault(name, []):
                self.hints[name].append(version)

    def _open(self, *, safety: bool | None = None) -> list[str]:
        """The claims that hold and are not decided: all, or only the safety claims, or the rest."""
        left = (
            one for one in self.base.holding if one not in self.tested and one not in self.empty
        )
        return [name for name in left if safety in (None, name in self.base.safety)]

    def _left(self, version: Version, claims: Sequence[str]) -> list[str]:
        return [name for name in claims if name not in self._kept.get(version, ())]

    def _cheap(self) -> list[Mutant]:
        return [one for one in self.base.mutants if one in self.base.cheap]

    def _versions(self) -> list[Version]:
        flaws = (one for one in self.session.subject.flaws if one not in self.case.flaws)
        return [*self.base.mutants, *flaws]

    def _undone(self, name: str) -> list[Version]:
        return [one for one in self._versions() if name not in self._kept.get(one, ())]

    def rating(self, name: str) -> Rating:
        """The worth of a claim, as far as it is known."""
        worth, why = Worth.UNDECIDED, self.base.reason
        if name in self.base.failed:
            worth, why = Worth.VIOLATED, self.base.failed[name]
        elif name in self.empty and name in self.case.accepted:
            worth, why = Worth.ACCEPTED, self.case.accepted[name]
        elif name in self.empty:
            worth, why = Worth.EMPTY, self.empty[name][1]
        elif name in self.tested:
            worth, why = Worth.TESTED, described(self.tested[name])
        elif name in self.base.holding:
            every = counted(len(self._versions()), "flaw or mutant", "flaws and mutants")
            why = f"{len(self._undone(name))} of {every} not searched to the end"
        return Rating(name, self.case.name, worth, why)


def described(version: Version) -> str:
    """A version in words."""
    if isinstance(version, str):
        return f"the flaw {version}"
    place = place_of(version.span)
    return f"{from_here(place.file)}:{place.line}: {version.kind}: {place.text}"
