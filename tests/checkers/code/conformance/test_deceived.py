"""Adapters and code that are wrong in ways that agree with the spec at first sight."""

from __future__ import annotations

import copy
from collections.abc import Iterator, Mapping
from typing import Any

import pytest

from quorate.checkers.code.conformance import Conformance, ConformanceVerdict, conform
from quorate.checkers.specs.stateful.findings import ImplementationUnderTest
from quorate.checkers.specs.stateful.search import RandomSearchLimits, search
from quorate.harness import IGNORE, Control, StepRefused, any_of, check_adapter
from quorate.harness.conformance import walk
from quorate.harness.lockstep.session_run import ALL_EFFECTS
from quorate.harness.replay import ReplayResult, replay
from quorate.language import (
    Map,
    Node,
    Nodes,
    Set,
    Spec,
    UsageError,
    action,
    each,
    empty,
    instantiate,
    request,
    require,
)
from quorate.language.values.labels import Label
from quorate.traces import Outcome, itf
from quorate.traces.itf.document import document_of
from quorate.traces.trace import TraceMeta


class Loan(Spec):
    """A book is lent to one reader at a time."""

    readers: Nodes
    owner: Node | None = None
    past: Set[Node] = empty()

    @request
    def lend(self, reader: Node) -> None:
        require(self.owner is None)
        self.owner = reader
        self.past.add(reader)

    @request
    def give_back(self, reader: Node) -> None:
        require(self.owner == reader)
        self.owner = None


LOAN = instantiate(Loan, {"readers": 2})


class Library:
    """An adapter and its sessions: right, unless a class derived from it is not."""

    control = Control.IN_PROCESS
    variables: tuple[str, ...] = ("owner", "past")

    def __init__(self) -> None:
        self.owner: Any = None
        self.past: set[Any] = set()

    def start(self, parameters: Mapping[str, Any], flaws: tuple[str, ...]) -> Library:
        return type(self)()

    def apply(self, label: Label, before: Any, after: Any) -> Any:
        (reader,) = dict(label.parameters).values()
        getattr(self, label.action)(reader)

    def lend(self, reader: Any) -> None:
        if self.owner is not None:
            raise StepRefused("lent")
        self.owner = reader
        self.past.add(reader)

    def give_back(self, reader: Any) -> None:
        if self.owner != reader:
            raise StepRefused("not yours")
        self.owner = None

    def project(self) -> Mapping[str, Any]:
        return {"owner": self.owner, "past": self.past}

    def fork(self) -> Library:
        return copy.deepcopy(self)

    def close(self) -> None: ...


def driven(library: type[Library], **options: Any) -> Conformance:
    return conform(LOAN, library(), **options)


@pytest.mark.slow
def test_what_is_right_conforms_and_says_what_was_compared() -> None:
    found = driven(Library, beyond=True)
    assert found.agreement is ConformanceVerdict.CONFORMS
    assert found.comparison.variables == dict.fromkeys(
        ("owner", "past"), found.transitions.steps + found.transitions.sessions
    )
    assert found.comparison.hidden == ()
    assert found.comparison.unchecked_effects == (ALL_EFFECTS,)
    assert found.forbidden.refused.keys() == {"lend", "give_back"}
    assert sum(found.forbidden.refused.values()) == found.forbidden.attempts


class Thief(Library):
    """Anybody gives a book back: what comes of it looks as if its reader had."""

    def give_back(self, reader: Any) -> None:
        if self.owner is None:
            raise StepRefused("here already")
        self.owner = None


class Hasty(Library):
    """Changes first, and asks afterwards."""

    def lend(self, reader: Any) -> None:
        before = self.owner
        self.owner = reader
        if before is not None:
            raise StepRefused("lent")
        self.past.add(reader)


class Lost(Library):
    """After a step that it refuses, nobody knows where it is."""

    broken = False

    def lend(self, reader: Any) -> None:
        self.broken = self.owner is not None
        super().lend(reader)

    def project(self) -> Mapping[str, Any]:
        if self.broken:
            raise KeyError("owner")
        return super().project()


class Generous(Library):
    """Sends a second copy of a book that is lent, and stays as it was."""

    sent: tuple[str, ...] = ()

    def lend(self, reader: Any) -> None:
        self.sent = () if self.owner is None else ("a second copy",)
        if self.owner is None:
            super().lend(reader)

    def effects(self) -> tuple[str, ...]:
        return self.sent


@pytest.mark.slow
@pytest.mark.parametrize(
    ("library", "reason"),
    [
        (Thief, "the spec does not allow give_back(reader2) here; it changes owner"),
        (Hasty, "it refuses lend(reader1), and changes owner all the same"),
        (Lost, "it refuses lend(reader1), and then shows no state: project raised KeyError"),
        (Generous, "the spec does not allow lend(reader1) here; it did: a second copy"),
    ],
)
def test_what_code_must_not_do_is_found_beyond_the_spec(
    library: type[Library], reason: str
) -> None:
    found = driven(library, beyond=True)
    assert found.agreement is ConformanceVerdict.DIVERGED
    assert {one.outcome for one in found.divergences} == {Outcome.UNEXPECTED_EFFECT}
    assert any(one.reason.startswith(reason) for one in found.divergences)


class QuietLoan(Loan):
    """Giving back is no request, but a step of no particular kind."""

    @action
    def give_back(self, reader: Node) -> None:
        require(self.owner == reader)
        self.owner = None


@pytest.mark.slow
def test_an_internal_step_does_not_pass_for_another_one() -> None:
    found = conform(instantiate(QuietLoan, {"readers": 2}), Thief(), beyond=True)
    assert found.agreement is ConformanceVerdict.DIVERGED


@pytest.mark.slow
def test_sessions_that_are_counted_were_started() -> None:
    started = []

    class Counted(Library):
        def start(self, parameters, flaws):
            started.append(parameters)
            return Library()

    assert driven(Counted).transitions.sessions == len(started) > 1


def test_who_shows_nothing_does_not_conform() -> None:
    class Closed(Library):
        def project(self) -> Mapping[str, Any]:
            return {"past": IGNORE}

    found = driven(Closed)
    assert found.agreement is ConformanceVerdict.INCONCLUSIVE
    (reason,) = found.reasons
    assert reason == "the adapter shows nothing that a claim reads, so little was compared"
    assert found.comparison.variables == {"owner": 0, "past": 0}


@pytest.mark.slow
def test_where_nothing_can_happen_nothing_conforms() -> None:
    class Still(Loan):
        @request
        def lend(self, reader: Node) -> None:
            require(reader in self.past)

    found = conform(instantiate(Still, {"readers": 2}), Library())
    assert found.agreement is ConformanceVerdict.INCONCLUSIVE
    assert found.reasons == ("the instance has no step that could be tried",)


@pytest.mark.slow
def test_an_adapter_cannot_write_over_what_is_expected() -> None:
    class Template(Library):
        """It forgets to give back, and writes what it knows into the state that it was given."""

        shown: Any = None

        def apply(self, label: Label, before: Any, after: Any) -> None:
            if label.action == "lend":
                super().apply(label, before, after)
            self.shown = after
            self.shown["owner"] = self.owner

        def project(self) -> Mapping[str, Any]:
            return self.shown or super().project()

    found = driven(Template)
    assert found.agreement is ConformanceVerdict.DIVERGED
    assert {one.label.action for one in found.divergences if one.label} == {"give_back"}


class Lazy(Library):
    def apply(self, label: Label, before: Any, after: Any) -> Iterator[None]:
        yield super().apply(label, before, after)


class Unclosed(Library):
    def close(self) -> None:
        raise OSError("still busy")


class Other(Library):
    variables = ("owner", "shelf")


@pytest.mark.parametrize(
    ("library", "reason"),
    [
        (Lazy, "apply lend(reader1) is a generator"),
        (Unclosed, "closing the session: close raised OSError: still busy"),
        (Other, "the adapter is written for a spec with shelf"),
    ],
)
def test_an_adapter_that_cannot_be_right_is_an_error(library: type[Library], reason: str) -> None:
    found = driven(library)
    assert found.agreement is ConformanceVerdict.ERROR
    assert any(one.reason.startswith(reason) for one in found.divergences)


class Shelves(Spec):
    """Shelves that are filled, one for each reader."""

    readers: Nodes
    full: Map[Node, bool] = each(False)

    @request
    def fill(self, reader: Node) -> None:
        require(not self.full[reader])
        self.full[reader] = True


@pytest.mark.slow
def test_parts_that_are_never_shown_are_named() -> None:
    class Half(Library):
        variables = ("full",)

        def begin(self, initial: Mapping[str, Any]) -> None:
            self.full = dict(initial["full"])

        def apply(self, label: Label, before: Any, after: Any) -> None:
            (reader,) = dict(label.parameters).values()
            self.full[reader] = True

        def project(self) -> Mapping[str, Any]:
            if not hasattr(self, "full"):
                return {}
            hidden = min(self.full, key=lambda reader: reader.index)
            return {"full": {**self.full, hidden: IGNORE}}

    found = conform(instantiate(Shelves, {"readers": 2}), Half())
    assert (found.agreement, found.comparison.hidden) == (
        ConformanceVerdict.CONFORMS,
        ("full[reader1]",),
    )


def test_a_step_that_the_spec_does_not_have_stays_a_divergence_until_it_is_refused() -> None:
    (group,) = driven(Thief, beyond=True).groups
    written = itf.encode(group.trace, LOAN.ir, LOAN.universe)
    trace = itf.decode(document_of(written, "thief"), LOAN.ir, LOAN.universe)
    assert trace == group.trace
    assert trace.meta.forbidden == group.first.label

    def replayed(library: type[Library]) -> ReplayResult:
        return replay(trace, LOAN.reference(), library(), ir=LOAN.ir, universe=LOAN.universe)

    found = replayed(Thief)
    assert (found.outcome, found.label) == (Outcome.UNEXPECTED_EFFECT, group.first.label)
    assert replayed(Library).outcome is Outcome.REPRODUCED


def followed(library):
    trace = walk(LOAN.reference(), LOAN.ir, TraceMeta("Loan"), steps=3, seed=0)
    return replay(trace, LOAN.reference(), library(), ir=LOAN.ir, universe=LOAN.universe)


def walked(library):
    return search(
        LOAN,
        budget=RandomSearchLimits(runs=2, length=4),
        against=ImplementationUnderTest(library()),
    )


class Forgetful(Library):
    """Correct asynchronous code, which its adapter does not await."""

    async def lend(self, reader):
        super().lend(reader)


@pytest.mark.parametrize(
    ("library", "reason"), [(Forgetful, "lend' was never awaited"), (Unclosed, "still busy")]
)
def test_every_tool_blames_the_adapter(library, reason):
    assert reason in driven(library).groups[0].first.reason
    assert followed(library).outcome is Outcome.ADAPTER_ERROR
    with pytest.raises(UsageError, match=reason):
        walked(library)


def showing(project):
    return type("Showing", (Library,), {"project": project})


def test_every_tool_says_what_was_never_shown():
    half = showing(lambda self: {"past": self.past})
    blind = showing(lambda self: {})
    assert followed(half).notes == ("variables that were not compared: owner",)
    result = walked(half)
    assert [str(one) for one in result.omissions if one.is_doubt] == [
        "variables that were not compared: owner"
    ]
    assert "were not compared" not in result.reason
    assert followed(blind).outcome is Outcome.INCONCLUSIVE
    assert check_adapter(blind(), LOAN.reference(), ir=LOAN.ir) is not None


@pytest.mark.parametrize(
    "project",
    [
        lambda self: {} if self.past else {"owner": None, "past": set()},
        lambda self: {"owner": any_of(None, *LOAN.universe.nodes["readers"])},
    ],
    ids=["only the start", "any value"],
)
def test_an_adapter_that_cannot_differ_does_not_conform(project):
    assert driven(showing(project)).agreement is ConformanceVerdict.INCONCLUSIVE


@pytest.mark.slow
def test_a_forbidden_step_may_have_a_set_for_a_parameter():
    class Club(Spec):
        readers: Nodes
        past: Set[Node] = empty()

        @request
        def admit(self, some: Set[Node]) -> None:
            require(len(self.past) == 0)
            self.past = some

    class Open(showing(lambda self: {"past": self.past})):
        variables = ()

        def admit(self, some):
            self.past = some

    found = conform(instantiate(Club, {"readers": 2}), Open(), beyond=True)
    assert found.agreement is ConformanceVerdict.DIVERGED
