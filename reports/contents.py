"""What a report shows: protocols, with the instances that were judged and what is known of them."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass

from .counterexample import Counterexample
from .implementations import Implementation
from .judged import Claim, Judged, Standing
from .listing import Listing

GOOD = ("holds", "reached")
_SAID_OF_ALL = ("other parameters than ", "the flaws: ")
"""How notes begin that a search has about itself, and that are not so of all searches together."""


@dataclass(frozen=True)
class Flaw:
    """A mistake that an instance has on purpose: its name in a catalogue, if it has one, the
    switch, what it is, and what it goes against.
    """

    identifier: str
    switch: str
    text: str
    source: str


@dataclass(frozen=True)
class Case:
    """An instance, its flaws, and the counterexample that was found. `control` says why nothing
    breaks where a reader would expect it.
    """

    judged: Judged
    flaws: tuple[Flaw, ...] = ()
    control: str = ""
    shown: Counterexample | None = None

    @property
    def holds(self) -> bool:
        """Whether everything that was asked of it holds."""
        return self.judged.document.get("verdict") == "holds" and not self.judged.claims_nothing

    @property
    def is_broken(self) -> bool:
        """Whether something is expected to break there, or did."""
        return self.judged.expected != "holds" or self.shown is not None

    @property
    def is_proof(self) -> bool:
        """Whether it was proved, and not explored: that is about more than this instance."""
        return bool(self.judged.document.get("obligations"))


@dataclass(frozen=True)
class Fault:
    """What the environment does to a protocol: a kind of step, and the actions that are of it."""

    kind: str
    actions: tuple[str, ...]


@dataclass(frozen=True)
class Conformed:
    """An implementation that was driven through the state graph of an instance: `driven` of its
    `edges` agreed. `answer` is as in `quorate conform`, `notes` say what differs or was left out,
    and `shown` is the shortest run to a difference.
    """

    implementation: str
    instance: str
    answer: str
    edges: int
    driven: int
    notes: tuple[str, ...]
    shown: Counterexample | None = None


@dataclass(frozen=True)
class OutOfReach:
    """A known flaw that no instance shows: why, and what was tried."""

    name: str
    text: str
    source: str
    reason: str
    tried: str


@dataclass(frozen=True)
class Protocol:
    """A model. `about` is what its author says of it and of what it leaves out; `assumptions` are
    the conditions on its parameters.
    """

    name: str
    title: str
    source: str
    about: tuple[str, ...]
    cases: tuple[Case, ...]
    faults: tuple[Fault, ...] = ()
    assumptions: tuple[str, ...] = ()
    conformed: tuple[Conformed, ...] = ()
    out_of_reach: tuple[OutOfReach, ...] = ()
    listing: Listing | None = None
    code: tuple[Implementation, ...] = ()

    @property
    def found(self) -> tuple[Case, ...]:
        """The instances that a counterexample is expected of, or was found in."""
        return tuple(one for one in self.cases if one.is_broken)

    @property
    def clean(self) -> tuple[Case, ...]:
        """The other ones."""
        return tuple(one for one in self.cases if not one.is_broken)

    def count(self, standing: Standing) -> int:
        """How many instances and implementations stand so to what was expected."""
        stand = [one.judged.standing for one in self.cases] + [one.standing for one in self.code]
        return stand.count(standing)

    @property
    def standing(self) -> Standing:
        """The gravest of its instances' and implementations'."""
        order = (Standing.FAILED, Standing.SURPRISING, Standing.INCONCLUSIVE)
        return next((one for one in order if self.count(one)), Standing.EXPECTED)

    @property
    def not_checked(self) -> dict[str, tuple[str, ...]]:
        """What the searches of its instances say nothing about, and of which: none for all."""
        notes: dict[str, list[str]] = {}
        for case in self.clean:
            for note in case.judged.document.get("not_checked", ()):
                if not note.startswith(_SAID_OF_ALL):
                    notes.setdefault(note, []).append(case.judged.instance)
        whole = len(self.clean)
        return {note: () if len(of) == whole else tuple(of) for note, of in notes.items()}

    @property
    def claims(self) -> tuple[Answer, ...]:
        """What was claimed, with the answers."""
        named = {claim.name: claim for one in self.cases for claim in one.judged.claims}
        return tuple(Answer(claim, *self._answers(name)) for name, claim in named.items())

    @property
    def sentences(self) -> dict[str, str]:
        """What each claim says."""
        return {one.claim.name: one.claim.text for one in self.claims if one.claim.text}

    def _answers(self, name: str) -> Iterator[tuple[Case, ...]]:
        asked = [(one, one.judged.document.get("properties", {}).get(name)) for one in self.cases]
        yield tuple(one for one, answer in asked if answer in GOOD)
        yield tuple(one for one, answer in asked if answer in ("violated", "unreached"))


@dataclass(frozen=True)
class Answer:
    """A claim, the instances in which it is so, and those in which it is not."""

    claim: Claim
    holds: tuple[Case, ...]
    broken: tuple[Case, ...]

    @property
    def unflawed(self) -> tuple[Case, ...]:
        """The instances without flaws in which it is so."""
        return tuple(one for one in self.holds if not one.flaws and not one.is_proof)

    @property
    def proofs(self) -> tuple[str, ...]:
        """What was proved of it: for which numbers of nodes, say."""
        return tuple(one.judged.document["covered"] for one in self.holds if one.is_proof)

    @property
    def largest(self) -> Case | None:
        """Of the instances in which it is so, the one with the most states."""
        return max(self.unflawed, key=lambda one: states(one) or 0, default=None)


@dataclass(frozen=True)
class Contents:
    """A report: when and by what command it was made, and of what."""

    made: str
    version: str
    command: str
    protocols: tuple[Protocol, ...]


def states(case: Case) -> int | None:
    """The distinct states of an instance; None where its engine counts none."""
    found: int | None = case.judged.document.get("distinct_states")
    return found
