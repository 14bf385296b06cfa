"""The judge of histories, beside a brute-force search that knows the spec only as a function."""

import json
import pickle
from itertools import combinations, permutations
from random import Random

import pytest

from quorate.checkers.code.judge import Judge
from quorate.checkers.code.judge.half_steps import finds_harm
from quorate.checkers.code.judge.steps import SpecSteps
from quorate.harness.history import (
    Answer,
    Call,
    CallerVariables,
    Contention,
    Fault,
    History,
    Observation,
    Reboot,
    Refusal,
    SeveralCommits,
)
from quorate.language import Spec, crash, deliver, invariant, request, require
from quorate.language.base.kinds import Kind
from quorate.language.cpython_fallback import under_cpython
from quorate.language.instance import instantiate
from quorate.language.observable import observable
from quorate.language.values.labels import Label
from quorate.tests.depth import by_depth, shallow_cases


class Account(Spec):
    balance: int = 1
    cached: int = 0

    @request
    def double(self) -> int:
        self.balance = 2 * self.balance % 7
        return self.balance

    @request
    def withdraw(self) -> int:
        require(self.balance > 1)
        self.balance -= 2
        return self.balance

    @request
    def deposit(self) -> int:
        self.balance = (self.balance + 1) % 7
        self.cached = self.balance
        return self.balance

    @crash
    def reboot(self) -> None:
        self.cached = 0


def by_hand(action, balance, cached):
    """The next state, whose balance is the result, or None."""
    return {
        "double": (2 * balance % 7, cached),
        "withdraw": (balance - 2, cached) if balance > 1 else None,
        "deposit": ((balance + 1) % 7, (balance + 1) % 7),
    }[action]


def step(action, *arguments):
    kind = {"reboot": Kind.CRASH, "take": Kind.DELIVER}.get(action, Kind.REQUEST)
    return Label(action, kind, tuple(("number", value) for value in arguments))


def drawn(chance):
    """A history of calls that overlap at random. A crash interrupts those that are still open."""
    history = History({"balance": 1, "cached": 0})
    waiting = []
    for _ in range(chance.randint(2, 7)):
        if waiting and chance.random() < 0.5:
            history.add(Answer(waiting.pop(chance.randrange(len(waiting))), chance.randrange(5)))
        elif len(waiting) < 3:
            label = step(chance.choice(["double", "withdraw", "deposit"]))
            waiting.append(history.add(Call(label, CallerVariables())))
    if waiting:
        history.add(Fault(tuple(waiting)))
        history.add(Answer(history.add(Call(step("reboot")))))
    return history


def explained_states(history):
    """Every order of the answered calls and of some others, of which each is tried in full."""
    events = history.events
    calls = [at for at, x in enumerate(events) if type(x) is Call and x.label.action != "reboot"]
    answers = {x.call: (at, x.result) for at, x in enumerate(events) if type(x) is Answer}
    open_calls = [call for call in calls if call not in answers]
    subsets = (x for size in range(len(open_calls) + 1) for x in combinations(open_calls, size))
    for lost in subsets:
        for order in permutations(call for call in calls if call not in lost):
            if any(b in answers and answers[b][0] < a for a, b in combinations(order, 2)):
                continue
            state = 1, 0
            for call in order:
                state = by_hand(events[call].label.action, *state)
                if state is None or (call in answers and answers[call][1] != state[0]):
                    break
            else:
                yield state[0], 0 if open_calls else state[1]


@pytest.mark.slow
@shallow_cases("instantiate")
@pytest.mark.parametrize("make", [instantiate, under_cpython])
def test_it_agrees_with_a_brute_force_search(make):
    judge = Judge(observable(make(Account)))
    verdicts = []
    for seed in range(by_depth(80, 5000)):
        history = drawn(Random(seed))
        right = set(explained_states(history))
        for state in ((balance, cached) for balance in range(7) for cached in (0, balance)):
            seen = history.then(Observation({"balance": state[0], "cached": state[1]}))
            verdicts.append(bool(judge.judge(pickle.loads(pickle.dumps(seen)))))
            assert verdicts[-1] == (state in right), seen
    assert len(verdicts) / 50 < sum(verdicts) < len(verdicts) / 2


@pytest.mark.parametrize(
    ("events", "is_right"),
    [
        ([Call(step("withdraw")), Refusal(0), Call(step("deposit")), Answer(2, 2)], True),
        ([Call(step("deposit")), Answer(0, 2), Call(step("withdraw")), Refusal(2)], False),
        ([Call(step("deposit")), Call(step("withdraw")), Answer(0, 2), Refusal(1)], True),
        ([Call(step("withdraw")), Call(step("deposit")), Answer(1, 2)], False),
    ],
    ids=["refused before", "refused after", "refused meanwhile", "blocked although allowed"],
)
def test_a_refusal_needs_a_moment_at_which_the_spec_forbids_the_step(events, is_right):
    history = History({"balance": 1, "cached": 0}, events=[*events, Observation({"balance": 2})])
    assert bool(Judge(observable(instantiate(Account))).judge(history)) is is_right


class Post(Spec):
    saved: int = 0
    asked: int = 0
    sent: set[int] = set()  # noqa: RUF012 - the initial value of a variable is copied
    network: set[int] = set()  # noqa: RUF012

    @request
    def post(self) -> None:
        require(self.saved < 2)
        self.asked += 1
        self.saved += 1
        self.sent.add(self.saved)
        self.network.add(self.saved)

    @deliver
    def take(self, number: int) -> None:
        require(number in self.network)
        self.network.remove(number)

    @crash
    def reboot(self) -> None:
        pass

    @invariant
    def only_saved_numbers_are_sent(self) -> bool:
        return all(number <= self.saved for number in self.sent)


class PostWithoutGaps(Post):
    @invariant
    def all_are_sent(self) -> bool:
        return len(self.sent) == self.saved


class UncompiledPost(Post):
    @invariant
    def fits_a_packet(self) -> bool:
        return len(json.dumps(self.saved)) < 9


START = {"saved": 0, "asked": 0, "sent": frozenset(), "network": frozenset()}
WHOLE = {"saved": 1, "asked": 1, "sent": {1}, "network": {1}}


def crashed(shown, *, is_answered=False):
    history = History(START, messages=("network",))
    call = history.add(Call(step("post"), CallerVariables(before=frozenset({"asked"}))))
    if is_answered:
        history.add(Answer(call))
    history.add(Fault((call,)))
    history.add(Answer(history.add(Call(step("reboot")))))
    return history.then(Observation(shown))


@pytest.mark.slow
@pytest.mark.parametrize("instance", [instantiate(Post), under_cpython(UncompiledPost)], ids=type)
@pytest.mark.parametrize(
    ("shown", "unanswered", "answered", "excused"),
    [
        (WHOLE, True, True, ()),
        (START, True, False, ()),
        (START | {"asked": 1}, True, False, ("asked",)),
        (WHOLE | {"network": set()}, True, True, ()),
        (WHOLE | {"sent": set()}, True, True, ("sent",)),
        (START | {"network": {1}}, False, False, ()),
        (START | {"sent": {1}}, False, False, ()),
    ],
)
def test_what_a_crash_may_leave(instance, shown, unanswered, answered, excused):
    judge = Judge(observable(instance))
    found = judge.judge(crashed(shown))
    assert (bool(found), found.excused) == (unanswered, excused)
    assert bool(judge.judge(crashed(shown, is_answered=True))) is answered


def test_a_record_may_not_be_missing_if_an_invariant_needs_it():
    judge = Judge(observable(instantiate(PostWithoutGaps)))
    assert not judge.judge(crashed(WHOLE | {"sent": set()}))


@pytest.mark.parametrize(("saved", "is_right"), [(1, True), (0, False)])
def test_a_further_reboot_keeps_what_the_step_has_saved(saved, is_right):
    history = crashed(WHOLE).then(Reboot((step("reboot"),)), Observation(WHOLE | {"saved": saved}))
    assert bool(Judge(observable(instantiate(Post))).judge(history)) is is_right


def test_a_path_that_the_spec_lacks_is_no_failure_of_the_code():
    history = History(START | {"saved": 5}, events=[Observation(START)])
    assert Judge(observable(instantiate(Post))).judge(history).is_undecided


class Tidy(Spec):
    kept: bool = True

    @request
    def keep(self) -> None:
        self.kept = True

    @crash
    def reboot(self) -> None:
        pass

    @invariant
    def is_kept(self) -> bool:
        return self.kept


def test_even_a_step_that_changes_nothing_can_leave_a_half():
    events = [Call(step("keep"), CallerVariables()), Fault((0,)), Call(step("reboot")), Answer(2)]
    history = History({"kept": True}, events=[*events, Observation({"kept": False})])
    judge = Judge(observable(instantiate(Tidy)))
    assert not judge.judge(history)
    assert judge.are_harmful([judge.half(history)])


class Descent(Spec):
    height: int = 5

    @request
    def fall(self) -> None:
        require(self.height not in (0, 10))
        self.height -= 1

    @invariant
    def is_safe(self) -> bool:
        return self.height != 7


def test_a_search_for_harm_expands_no_safe_state_twice(monkeypatch):
    semantics = observable(instantiate(Descent))
    spec = SpecSteps(semantics)
    known = {}
    expanded = []
    real = semantics.successors
    monkeypatch.setattr(semantics, "successors", lambda x: expanded.append(x[0]) or real(x))
    (initial,) = semantics.initial_states()
    halves = [semantics.assigned(initial, {"height": height}) for height in (3, 5, 9, 9, 4)]
    assert [finds_harm(spec, [half], known) for half in halves] == [False, False, True, True, False]
    assert expanded == [3, 2, 1, 0, 5, 4, 9, 8]


@pytest.mark.parametrize(("result", "is_right"), [(2, True), (3, False)])
def test_answers_are_judged_without_an_observation_too(result, is_right):
    history = History({"balance": 1, "cached": 0}, events=[Call(step("double")), Answer(0, result)])
    assert bool(Judge(observable(instantiate(Account))).judge(history)) is is_right


@pytest.mark.parametrize(
    ("end", "is_contended", "overlaps", "is_explained"),
    [
        (Answer(0, None), True, True, True),
        (Refusal(0), True, True, True),
        (Answer(0, None), False, True, False),
        (Answer(0, None), True, False, False),
        (Answer(0, 2), True, True, False),
        (Answer(0), True, True, False),
    ],
)
def test_a_call_that_gives_way_is_no_step_unless_it_claims_one(
    end, is_contended, overlaps, is_explained
):
    call = Call(step("deposit"))
    events = [call, call, end, Answer(1, 2)] if overlaps else [call, end, call, Answer(2, 2)]
    if is_contended:
        events.append(Contention(0))
    history = History({"balance": 1, "cached": 0}).then(*events, Observation({"balance": 2}))
    assert bool(Judge(observable(under_cpython(Account))).judge(history)) is is_explained


class Parcel(Spec):
    stage: int = 0

    @request
    def ship(self) -> None:
        self.stage = 3

    @deliver
    def pack(self) -> None:
        require(self.stage == 0)
        self.stage = 1

    @request
    def track(self) -> int:
        return self.stage


@pytest.mark.parametrize(
    ("seen", "facts", "is_explained"),
    [(1, [SeveralCommits(0)], True), (2, [SeveralCommits(0)], False), (1, [], False)],
)
def test_half_a_step_may_be_seen_if_the_spec_has_that_half(seen, facts, is_explained):
    events = Call(step("ship")), Call(step("track")), Answer(1, seen), Answer(0), *facts
    history = History({"stage": 0}).then(*events, Observation({"stage": 3}))
    assert bool(Judge(observable(under_cpython(Parcel))).judge(history)) is is_explained


class PromptPost(Post):
    @invariant
    def announced(self) -> bool:
        return not self.saved or len(self.network) > 0


def test_a_lost_message_excuses_a_difference_but_no_false_invariant():
    judge = Judge(observable(instantiate(PromptPost)))
    judgement = judge.judge(crashed({**WHOLE, "network": set()}))
    assert (judgement.is_explained, judgement.broken) == (True, ("announced",))
    assert not judge.judge(crashed(WHOLE)).broken
