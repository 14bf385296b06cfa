"""Implementations that follow a spec, and those that do not: each in its own way."""

from __future__ import annotations

import copy
import threading
from collections.abc import Callable, Mapping
from typing import Annotated, Any

import pytest

from quorate.checkers.code.conformance import ConformanceVerdict, CoverageGoal, conform
from quorate.harness import Control, NondeterministicStep, StepRefused
from quorate.harness.replay import follow
from quorate.language import (
    Spec,
    between,
    choose,
    instantiate,
    parameter,
    request,
    require,
    start,
    timeout,
)
from quorate.language.ir.nodes import Kind
from quorate.language.values.labels import Label
from quorate.support.errors import UsageError
from quorate.support.limits import Limit, kind_of
from quorate.traces import Outcome


class Lift(Spec):
    """Two ways up to the middle floor, and two from there to the top; and down again."""

    floor: Annotated[int, between(0, 2)] = 0

    @request
    def stairs(self) -> None:
        require(self.floor < 2)
        self.floor += 1

    @request
    def ride(self) -> None:
        require(self.floor < 2)
        self.floor += 1

    @timeout
    def home(self) -> None:
        require(self.floor == 2)
        self.floor = 0


LIFT = instantiate(Lift)
Refuses = Callable[["Building", str], None]


class Building:
    """An adapter and its sessions; `at` is called before each step, with its action."""

    control = Control.IN_PROCESS

    def __init__(self, at: Refuses | None = None) -> None:
        self.at = at
        self.floor = 0
        self.past = [""]
        self.begun: list[int] = []
        self.open: list[Building] = []

    def start(self, parameters: Mapping[str, Any], flaws: tuple[str, ...]) -> Building:
        session = copy.copy(self)
        session.past = [""]
        self.open.append(session)
        return session

    def apply(self, label: Label, before: Mapping[str, Any], after: Mapping[str, Any]) -> None:
        if self.at is not None:
            self.at(self, label.action)
        self.floor = 0 if label.action == "home" else self.floor + 1
        self.past.append(label.action)

    def project(self) -> Mapping[str, Any]:
        return {"floor": self.floor}

    def close(self) -> None:
        self.open.remove(self)


class Copied(Building):
    """Its sessions can be copied."""

    def fork(self) -> Copied:
        copied = copy.copy(self)
        copied.past = list(self.past)
        self.open.append(copied)
        return copied


@pytest.mark.slow
@pytest.mark.parametrize("kind", [Building, Copied])
@pytest.mark.parametrize(
    ("cover", "wanted"),
    [(CoverageGoal.EDGES, 5), (CoverageGoal.ACTIONS, 3), (CoverageGoal.PATHS, 2 + 4 + 2 + 2)],
)
def test_all_is_driven_and_every_session_is_closed(
    kind: type[Building], cover: CoverageGoal, wanted: int
) -> None:
    building = kind()
    found = conform(LIFT, building, cover=cover)
    assert found.agreement is ConformanceVerdict.CONFORMS
    assert (found.transitions.covered, found.transitions.wanted) == (wanted, wanted)
    assert (found.transitions.states, found.transitions.edges, found.divergences) == (3, 5, ())
    assert 3 <= found.transitions.steps <= 15
    assert not building.open


class Found(Lift):
    """A lift that starts on any floor, including one that it never leaves."""

    stuck: bool = False

    @start
    def anywhere(self) -> None:
        floor = choose({0, 1, 2})
        self.floor = floor
        self.stuck = floor == 2

    @timeout
    def home(self) -> None:
        require(self.floor == 2 and not self.stuck)
        self.floor = 0


class Sent(Building):
    """It is told where it begins."""

    def begin(self, initial: Mapping[str, Any]) -> None:
        self.begun.append(initial["floor"])
        self.floor = initial["floor"]


@pytest.mark.slow
@pytest.mark.parametrize("cover", CoverageGoal)
def test_every_initial_state_is_begun_in(cover: CoverageGoal) -> None:
    lift = Sent()
    found = conform(instantiate(Found), lift, cover=cover)
    assert found.agreement is ConformanceVerdict.CONFORMS
    assert set(lift.begun) == {0, 1, 2}
    assert (found.transitions.states, found.transitions.driven >= 3) == (4, True)
    own = conform(instantiate(Found), Building(), cover=cover)
    assert own.agreement is ConformanceVerdict.CONFORMS
    assert "begins in 1 of the 3 initial ones" in str(own.left_out)


def refuse(building: Building, action: str) -> None:
    if action == "ride" and building.floor == 1:
        raise StepRefused("out of order")


def miss(building: Building, action: str) -> None:
    if action == "home":
        building.floor = 1


@pytest.mark.slow
def test_a_refused_step_is_one_finding_and_the_rest_is_driven() -> None:
    found = conform(LIFT, Building(refuse))
    assert found.agreement is ConformanceVerdict.DIVERGED
    assert (found.transitions.driven, found.transitions.actions) == (
        4,
        {"stairs": (2, 2), "ride": (1, 2), "home": (1, 1)},
    )
    (group,) = found.groups
    assert (group.count, group.first.outcome) == (1, Outcome.STEP_REFUSED)
    assert group.first.reason == "out of order"
    assert [label.action for label in group.trace.labels][1:] == ["ride"]
    shown = follow(group.trace, Building(refuse), ir=LIFT.ir)
    assert (shown.outcome, shown.step) == (Outcome.STEP_REFUSED, 2)


@pytest.mark.slow
def test_another_state_is_shown_with_its_diff() -> None:
    class Wrong(Building):
        def project(self) -> Mapping[str, Any]:
            return {"floor": 1 if self.past[-1] == "home" else self.floor}

    found = conform(LIFT, Wrong())
    (group,) = found.groups
    assert (group.first.outcome, group.first.fields) == (Outcome.STATE_MISMATCH, ("floor",))
    assert group.first.diff == ("--- spec", "+++ implementation", "@@ floor @@", "- 0", "+ 1")
    assert len(group.trace) == 4


@pytest.mark.slow
def test_a_difference_at_the_start_leaves_nothing_to_drive() -> None:
    class Upstairs(Building):
        def project(self) -> Mapping[str, Any]:
            return {"floor": self.floor + 1}

    found = conform(LIFT, Upstairs())
    assert (found.agreement, found.transitions.driven) == (ConformanceVerdict.DIVERGED, 0)
    (one,) = found.divergences
    assert (one.label, one.outcome) == (None, Outcome.STATE_MISMATCH)
    assert len(found.groups[0].trace) == 1


@pytest.mark.slow
@pytest.mark.parametrize("second", ["stairs", "ride"])
@pytest.mark.parametrize("first", ["stairs", "ride"])
def test_what_code_remembers_of_the_way_is_found_by_paths(first: str, second: str) -> None:
    def remembers(building: Building, action: str) -> None:
        if (building.past[-1], action) == (first, second):
            raise StepRefused("not this way")

    found = conform(LIFT, Building(remembers), cover=CoverageGoal.PATHS)
    assert found.agreement is ConformanceVerdict.DIVERGED
    (group,) = found.groups
    assert [label.action for label in group.trace.labels] == [first, second]
    assert (found.transitions.driven, found.transitions.covered) == (
        found.transitions.edges,
        found.transitions.wanted - 1,
    )


@pytest.mark.slow
def test_edges_need_not_find_it() -> None:
    pairs = [(one, two) for one in ("stairs", "ride") for two in ("stairs", "ride")]
    seen: list[tuple[str, str]] = []
    conform(LIFT, Building(lambda building, action: seen.append((building.past[-1], action))))
    assert set(pairs) - set(seen)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("error", "agreement"),
    [
        (NondeterministicStep("who knows"), ConformanceVerdict.INCONCLUSIVE),
        (ValueError("oh"), ConformanceVerdict.ERROR),
    ],
)
def test_what_is_no_divergence(error: Exception, agreement: ConformanceVerdict) -> None:
    def fails(_: Building, action: str) -> None:
        if action == "home":
            raise error

    found = conform(LIFT, Building(fails))
    assert (found.agreement, found.transitions.driven) == (agreement, 4)


def test_a_call_that_never_returns_keeps_nothing_else_from_being_driven(manual_clock) -> None:
    pauses = []
    over = threading.Event()

    def hangs(building: Building, action: str) -> None:
        if action == "home":
            pauses.extend([1, 0])  # time passes once the call has been noticed
            over.wait()

    def tick(_: str) -> None:
        manual_clock.advance(pauses.pop() if pauses else 0)

    found = conform(LIFT, Building(hangs), step_limit=0.3, progress=tick)
    over.set()
    assert (found.agreement, found.transitions.driven) == (ConformanceVerdict.INCONCLUSIVE, 4)
    (one,) = found.divergences
    assert one.reason == "apply home() did not return within 0.3 seconds"


def held_until(stop: Callable[[], None], **options: float):
    """Conform, with a first step that returns only after `stop` has been called and noticed."""
    begun = threading.Event()
    noticed = threading.Event()
    ticks = iter([stop])

    def tick(_: str) -> None:
        if begun.is_set():
            next(ticks, noticed.set)()

    held = Building(lambda *_: (begun.set(), noticed.wait()))
    return conform(LIFT, held, progress=tick, **options)


def test_limits_say_what_was_driven(manual_clock) -> None:
    found = conform(LIFT, Building(), max_states=1)
    assert (found.agreement, found.transitions.driven, found.transitions.states) == (
        ConformanceVerdict.INCONCLUSIVE,
        2,
        2,
    )
    assert found.reasons == ("the limit of 1 state was reached",)
    late = held_until(lambda: manual_clock.advance(1), time_limit=0.5)
    assert late.agreement is ConformanceVerdict.INCONCLUSIVE
    assert 0 < late.transitions.driven < 5
    assert late.reasons == ("the limit of 0.5 seconds was reached",)
    assert kind_of(late.reasons[0]) is Limit.TIME
    for wrong in ({"max_states": 0}, {"time_limit": -1.0}, {"workers": 0}):
        with pytest.raises(UsageError, match=next(iter(wrong))):
            conform(LIFT, Building(), **wrong)


@pytest.mark.slow
def test_an_interrupt_leaves_what_was_driven() -> None:
    def interrupt() -> None:
        raise KeyboardInterrupt

    found = held_until(interrupt)
    assert found.reasons == ("interrupted",)
    assert kind_of(found.reasons[0]) is Limit.INTERRUPT
    assert found.agreement is ConformanceVerdict.INCONCLUSIVE
    assert found.transitions.driven < 5


@pytest.mark.slow
def test_steps_beyond_the_spec_are_refused_or_told() -> None:
    def strict(building: Building, action: str) -> None:
        if (action == "home") is not (building.floor == 2):
            raise StepRefused("no")

    found = conform(LIFT, Copied(strict), beyond=True)
    assert (found.agreement, found.forbidden.attempts) == (ConformanceVerdict.CONFORMS, 2 + 2)
    found = conform(LIFT, Copied(), beyond=True)
    assert found.transitions.driven == 5
    assert all(one.beyond for one in found.divergences)
    # On the first floor, what goes home is where it was; on the top, two lead to a fourth floor.
    assert sorted(one.label.action for one in found.divergences if one.label) == [
        "home",
        "ride",
        "stairs",
    ]
    again = conform(LIFT, Building(), beyond=True)  # its sessions have no `fork`
    assert (again.forbidden.attempts, again.divergences) == (
        found.forbidden.attempts,
        found.divergences,
    )


class Trusting(Copied):
    """Nobody asks it to go home from below."""

    trusted = ("home",)


@pytest.mark.slow
def test_steps_that_others_answer_for_are_not_tried() -> None:
    found = conform(LIFT, Trusting(), beyond=True)
    assert {one.label.action for one in found.divergences if one.label} == {"ride", "stairs"}
    trusted = type("AllTrusted", (Trusting,), {"trusted": ("home", Kind.REQUEST)})
    assert conform(LIFT, trusted(), beyond=True).forbidden.attempts == 0


class Shaft(Spec):
    """As a lift, of any height, which stands still for good at the top."""

    top: int = parameter(1)
    floor: Annotated[int, between(0, 99)] = 0
    closed: bool = False

    @request
    def ride(self) -> None:
        require(self.floor < self.top)
        require(not self.closed)
        self.floor += 1

    @request
    def close(self) -> None:
        require(not self.closed)
        self.closed = True


def test_a_step_that_only_a_bound_forbids_is_no_divergence() -> None:
    """A shaft of two floors that goes on to the third, and one that rides when it is closed."""

    class Endless(Copied):
        closed = False

        def apply(self, label: Label, before: object, after: object) -> None:
            if self.closed and label.action == "close":
                raise StepRefused("closed")
            if label.action == "close":
                self.closed = True
            else:
                self.floor += 1

        def project(self) -> Mapping[str, Any]:
            return {"floor": self.floor, "closed": self.closed}

    small, high = (instantiate(Shaft, {"top": top}) for top in (1, 9))
    found = conform(small, Endless(), beyond=True)
    assert (len(found.divergences), found.forbidden.bounded) == (3, 0)
    found = conform(small, Endless(), beyond=True, roomy=high)
    assert found.forbidden.bounded == 1
    assert {one.state for one in found.divergences} == {(0, True), (1, True)}


class Kettle(Spec):
    """A kettle that is switched off when it boils, or earlier by a timer."""

    on: bool = True
    boils: bool = False

    @request
    def boil(self) -> None:
        require(self.on and not self.boils)
        self.boils = True

    @request
    def switch_off(self) -> None:
        require(self.on and self.boils)
        self.on = False

    @timeout
    def give_up(self) -> None:
        require(self.on and not self.boils)
        self.on = False


@pytest.mark.slow
def test_what_a_timer_may_do_is_no_answer_to_a_request() -> None:
    class Obedient(Copied):
        on = True
        boils = False

        def apply(self, label: Label, before: object, after: object) -> None:
            if not self.on or (self.boils and label.action != "switch_off"):
                raise StepRefused("no")
            if label.action == "boil":
                self.boils = True
            else:
                self.on = False

        def project(self) -> Mapping[str, Any]:
            return {"on": self.on, "boils": self.boils}

    (found,) = conform(instantiate(Kettle), Obedient(), beyond=True).divergences
    assert (found.beyond, found.state) == (True, (True, False))


class Tower(Spec):
    """Enough to be shared out."""

    floor: Annotated[int, between(0, 9)] = 0
    room: Annotated[int, between(0, 9)] = 0

    @start
    def anywhere(self) -> None:
        pass

    @request
    def go(self, floor: Annotated[int, between(0, 9)]) -> None:
        require(self.floor != floor)
        self.floor = floor

    @request
    def enter(self, room: Annotated[int, between(0, 9)]) -> None:
        require(self.room != room)
        self.room = room


class Rooms(Building):
    """Refuses one room on one floor."""

    def apply(self, label: Label, before: Mapping[str, Any], after: Mapping[str, Any]) -> None:
        if after == {"floor": 7, "room": 3}:
            raise StepRefused("closed")
        self.state = dict(after)

    def project(self) -> Mapping[str, Any]:
        return getattr(self, "state", {})


@pytest.mark.slow
@pytest.mark.parametrize("workers", [1, 3])
def test_several_workers_find_the_same(workers: int) -> None:
    found = conform(instantiate(Tower), Rooms(), workers=workers)
    assert (found.transitions.states, found.transitions.edges, found.transitions.driven) == (
        100,
        1800,
        1800 - 18 - 18,
    )
    assert [
        (group.first.label.action, group.count) for group in found.groups if group.first.label
    ] == [
        ("go", 9),
        ("enter", 9),
    ]
    assert all(len(group.trace) == 3 for group in found.groups)


@pytest.mark.slow
def test_a_run_to_what_code_remembers_has_no_step_too_many() -> None:
    """The shortest run to a state does not show what depends on the way."""

    class Jammed(Rooms):
        been = False

        def apply(self, label: Label, before: Mapping[str, Any], after: Mapping[str, Any]) -> None:
            self.been = self.been or after["floor"] == 5
            if self.been and label == Label("enter", Kind.REQUEST, (("room", 9),)):
                raise StepRefused("jammed")
            self.state = dict(after)

    (group,) = conform(instantiate(Tower), Jammed()).groups
    assert [str(label) for label in group.trace.labels] == ["go(5)", "enter(9)"]
