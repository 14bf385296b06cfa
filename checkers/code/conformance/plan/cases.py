"""Lists the cases in some states: a crash within each kind of step, or a step of each kind.

A case has variants, which differ in the spec: in the variables that its steps change, and in what
each does to the other. They get their states in turn, first those in which the order matters.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Collection, Container, Hashable, Iterable, Iterator, Sequence
from dataclasses import replace
from functools import cache, partial
from itertools import chain, islice, product, zip_longest
from operator import ne
from random import Random
from typing import NamedTuple, TypeVar

from quorate.harness.event_loop.schedule import CANCEL, CRASH
from quorate.harness.lockstep.steps import BY_ENVIRONMENT
from quorate.language.ir.nodes import Kind
from quorate.language.values.core import Node
from quorate.language.values.labels import Label, call_of
from quorate.language.values.tla import nodes_of, tla_text
from quorate.traces.formatting import show
from quorate.traces.participants.events import SYSTEM, message_of
from quorate.traces.participants.nodes import guess_behind

from ..runner.cases import LabelFollower, Lanes, OverlapCase
from ..runner.trust import TrustedSteps
from .rounds import Rounds
from .states import SampledStates, SampledStep, in_turn, spread

T = TypeVar("T")
Sways = Callable[[OverlapCase, Label, Label], bool]
"""Tells if, in the state of a case, one step changes the result of another."""

_PAIRS = 100_000  # that are looked at
_TRIED = 12  # states among which the first of a case is chosen
_WIDTH = 40  # steps out of one state that are paired
_DEPENDENT = 200  # states in which steps are paired for a crash or a takeover
_FORCED = 2  # crashes in each kind of step after which the spec has none
_QUERIES = 3  # that are asked at the end of a case
_SHAPES = (1, 2), (1, 2), (1, 3), (2, 2), (1, 1, 1)
_STARTS = Kind.RESTART, Kind.CRASH


class _Choice(NamedTuple):
    """A case, before the way to its state is looked up. The steps `before` follow that way.

    A pair `is_between_nodes` if its steps are of two nodes, and their order matters all the same.
    """

    state: int
    lanes: Lanes
    then: tuple[Label, ...] = ()
    kinds: tuple[Hashable, ...] = ()
    before: tuple[SampledStep, ...] = ()
    is_between_nodes: bool = False


_ByKind = Iterable[tuple[Hashable, _Choice]]


class CasePlanner:
    """Plans the cases in some states.

    A `concurrent` node takes several steps at once. If that is None, it may: the cases that need it
    are tentative. So are those whose steps are only guessed to be of one node.
    Only the `answering` actions serve as queries.
    """

    def __init__(
        self,
        states: SampledStates,
        seed: int,
        trusted: TrustedSteps,
        *,
        concurrent: bool | None = False,
        known: Container[Hashable] = (),
        answering: Collection[str] = (),
    ) -> None:
        self._trusted = trusted
        self._states = states
        self._chance = Random(seed)
        self._concurrent = concurrent
        self._known = known
        self._answering = answering
        self._guess = cache(partial(guess_behind, roles=states.instance.roles))
        self._way = cache(states.way)
        self._paths = LabelFollower(states.instance)
        self._dependent_choices: list[tuple[Hashable, _Choice]] | None = None

    def _some(self, items: Iterable[T], most: int = _WIDTH) -> list[T]:
        found = list(items)
        return found if len(found) <= most else self._chance.sample(found, most)

    def _starts(self, others: int) -> list[int]:
        """The leading states, and so many others in a random order."""
        leading = self._states.leading
        far = [state for state in self._states.starts if state not in leading]
        return [*leading, *self._chance.sample(far, min(others, len(far)))]

    def _working(self, state: int) -> list[SampledStep]:
        return _of_nodes(self._states.steps(state).values())

    def _case(self, choice: _Choice, fault: str = "") -> OverlapCase:
        way = self._way(choice.state)
        states = *way.states, *(self._states.values(step.target) for step in choice.before)
        labels = *way.labels, *(step.label for step in choice.before)
        case = OverlapCase(states, labels, choice.lanes, fault=fault, then=choice.then)
        roles = self._states.instance.roles
        return replace(case, messages=self._states.messages, kinds=choice.kinds, roles=roles)

    def _chosen(self, found: _ByKind, fault: str = "") -> Iterator[OverlapCase]:
        """A state for each variant, then a second one for each, and so on."""
        return (self._case(choice, fault) for choice in self._mixed(found))

    def _mixed(self, found: _ByKind) -> list[_Choice]:
        return spread(found, self._chance)

    def _rounds(
        self,
        choices: Sequence[_Choice],
        made: Callable[[_Choice], OverlapCase],
        is_fit: Callable[[OverlapCase], bool] = lambda _: True,
        further: Iterable[_Choice] | None = None,
        rivalry: Callable[[_Choice], Hashable] = lambda _: None,
    ) -> Rounds:
        """For each case that no earlier instance has had, its first choice that `is_fit`.

        A pair gets one within a node and one between two, since a lock of a node protects only one.
        Each `rivalry` gets one too. The others follow in their order, or in that of `further`.
        """
        cases: dict[Hashable, list[_Choice]] = {}
        for choice in choices:
            if len(choice.kinds) == 2 and choice.kinds not in self._known:
                cases.setdefault((choice.kinds, choice.is_between_nodes), []).append(choice)
        first = [
            next((x for x in own[:_TRIED] if is_fit(self._case(x))), own[-1])
            for own in cases.values()
        ]
        had = {None, *map(rivalry, first)}
        for choice in chain(*cases.values()):
            if (key := rivalry(choice)) not in had:
                had.add(key)
                first.append(choice)
        first.sort(key=lambda x: (x.kinds[0] != x.kinds[1], not x.is_between_nodes))
        taken = set(map(id, first))
        others = (x for x in (choices if further is None else further) if id(x) not in taken)
        return Rounds(list(map(made, first)), map(made, others))

    def _is_admitted(self, choice: _Choice) -> bool:
        lanes = choice.lanes
        if any(label.kind is not Kind.REQUEST for lane in lanes for label in lane[:-1]):
            # The next step of its lane can overtake a step that has no answer.
            lanes = tuple((label,) for lane in lanes for label in lane)
        return self._trusted.admit(self._states.values(choice.state), lanes, choice.then)

    def _after(self, states: Iterable[int], label: Label) -> list[int] | None:
        """The states after a step; None unless each of the states allows it."""
        steps = [self._states.step(state, label) for state in states]
        return None if None in steps else [step.target for step in steps if step]

    def _queried(self, case: OverlapCase, start: int, ends: Sequence[int]) -> OverlapCase:
        """The case with queries about the arguments of its steps. They show what `project` hides.

        A query changes nothing in any of the `ends` in which the steps can leave the spec, whatever
        it chooses.
        """
        later: Sequence[int] | None = ends
        for label in case.recovery:
            later = later and self._after(later, label)
        if not (later and self._answering):
            return case
        states = list(map(self._states.values, later))
        steps = self._working(start)
        reading = {*self._answering} - {step.label.action for step in steps if step.changes}
        arguments = [value for label in case.steps for _, value in label.parameters]

        def is_query(label: Label) -> bool:
            if label.action not in reading or self._after(later, label) != later:
                return False
            return all(self._paths.only_reads(state, label) for state in states)

        def distance(label: Label) -> tuple[int, int]:
            others = sum(value not in arguments for _, value in label.parameters)
            return others, others - len(label.parameters)

        nearest = sorted((step.label for step in steps), key=distance)
        return replace(case, queries=tuple(islice(filter(is_query, nearest), _QUERIES)))

    # -- overlaps ----------------------------------------------------------------------------------

    def pairs(
        self,
        waits: Container[Hashable] | None = None,
        is_fit: Callable[[OverlapCase], bool] = lambda _: True,
        most: int = _PAIRS,
        *,
        with_rivals: bool = False,
    ) -> Rounds:
        """Cases of a step whose kind `waits`, and another that is possible before it or after it.

        If that other step lets time pass, a third may follow it, on which the time has an effect.
        A case begins in a state in which it `is_fit`. At `most` so many pairs are looked at.
        `with_rivals`, the first round also has each way in which one step disables another.
        """
        tiers: list[dict[Hashable, list[tuple[Hashable, _Choice]]]] = [{}, {}, {}]
        found = islice(self._pairs(waits), most)
        for tier, variant, choice in sorted(found, key=self._writers_first):
            actions = tuple(label.action for lane in choice.lanes for label in lane)
            tiers[tier].setdefault(actions, []).append((variant, choice))
        ordered = [list(in_turn(map(self._mixed, tier.values()))) for tier in tiers]
        first, second, third = map(iter, ordered)
        mixed = (x for some in zip_longest(*[first] * 5, *[second] * 2, third) for x in some if x)
        rivalry = self._rivalry if with_rivals else lambda _: None
        return self._rounds([*chain(*ordered)], self._followed, is_fit, mixed, rivalry)

    def _rivalry(self, choice: _Choice) -> Hashable:
        """The actions and the shared arguments of two steps, if the first disables the second."""
        (first,), (second, *later) = choice.lanes
        between = self._after([choice.state], first)
        if later or not between or self._after(between, second):
            return None
        return first.action, second.action, _shared_arguments(choice.lanes)

    def lone(self) -> Iterator[OverlapCase]:
        """Cases of one step, two for each kind and effect. They show whether that kind waits."""
        seen = Counter[Hashable]()
        for state in self._states.starts:
            for step in self._states.firsts(state):
                if step.label.kind in _STARTS or step.label.kind not in BY_ENVIRONMENT:
                    seen[step.kind, step.changes] += 1
                    if seen[step.kind, step.changes] <= 2:
                        yield self._case(_Choice(state, ((step.label,),), kinds=(step.kind,)))

    def _writers_first(self, entry: tuple[int, Hashable, _Choice]) -> tuple[bool, bool, int]:
        """A key for sorting. A lost update is likeliest if both steps write, and share a node."""
        *_, choice = entry
        steps = [self._states.step(choice.state, lane[0]) for lane in choice.lanes]
        nodes = {step.node for step in steps if step} - {SYSTEM}
        return not all(step and step.changes for step in steps), len(nodes) > 1, choice.state

    def takeovers(self) -> Iterator[OverlapCase]:
        """Cases of a step that loses its right to a time-out and a further step."""
        return map(self._followed, self._mixed(islice(self._takeovers(), _PAIRS)))

    def _takeovers(self) -> _ByKind:
        states = self._states
        for state in self._starts(_DEPENDENT):
            ticks = self._some(x for x in states.steps(state, Kind.TIMEOUT).values() if x.changes)
            ways = [(x, y) for x in ticks for y in self._affected(state, x) if y.changes]
            firsts = self._some(_of_nodes(states.firsts(state)))
            for first, (tick, taker) in product(firsts, self._some(ways)):
                lanes = (first.label,), (tick.label, taker.label)
                if self._is_ousted(first, taker) and self._is_admitted(_Choice(state, lanes)):
                    choice = _Choice(state, lanes, kinds=(first.kind, tick.kind, taker.kind))
                    yield (choice.kinds, taker.changes, _shared_arguments(lanes)), choice

    def _is_ousted(self, first: SampledStep, taker: SampledStep) -> bool:
        """True if a step has nothing left to do after another.

        Any other step may rightly store a deadline that it has computed before its pause.
        """
        if first.label.kind is Kind.TIMEOUT:
            return False
        late = self._states.step(taker.target, first.label)
        are_rivals = len({first.node, taker.node, SYSTEM}) == 3  # A renewal changes no variable.
        return late is None or (not late.changes and (bool(first.changes) or are_rivals))

    def _pairs(self, waits: Container[Hashable] | None) -> Iterator[tuple[int, Hashable, _Choice]]:
        """Pairs with their rank and their variant.

        The rank is 0 if their order matters to the state or to their paths, 1 if they may share
        a node, and else 2.
        """
        for state in self._starts(len(self._states.starts)):
            for first in self._some(
                x for x in self._states.firsts(state) if waits is None or x.kind in waits
            ):
                for rank, variant, others in self._beside(state, first):
                    lanes = (first.label,), tuple(other.label for other in others)
                    kinds = first.kind, *(x.kind for x in others)
                    is_between = rank == 0 and not _may_share_node(first, others[-1])
                    choice = _Choice(state, lanes, (), kinds, is_between_nodes=is_between)
                    if self._is_admitted(choice):
                        yield rank, (choice.kinds, first.changes, variant), choice

    def _beside(
        self, state: int, first: SampledStep
    ) -> Iterator[tuple[int, Hashable, tuple[SampledStep, ...]]]:
        """The lanes that can begin within a step, each with its rank and its variant."""
        states = self._states
        before = states.steps(state)
        after = states.steps(first.target)
        for key, second in self._some({**before, **after}.items()):
            if not self._can_meet(first, second, is_later=key in after):
                continue
            if key == call_of(first.label) and key not in after and message_of(first.label):
                continue  # its message arrives once
            early = before.get(key)
            late = after.get(key)
            swapped = early and states.step(early.target, first.label)
            ends = [states.values(step.target) for step in (late, swapped) if step]
            commute = len(ends) == 2 and ends[0] == ends[1]
            together = _may_share_node(first, second)
            effects = (step and step.changes for step in (swapped, early, late))
            variant = together, commute, late and late.kind, *effects
            paths = swapped and swapped.kind, late and late.kind
            rank = 0
            if commute and paths == (first.kind, early and early.kind):
                rank = 1 if together else 2
            yield rank, variant, (early or second,)
            is_tick = second.label.kind is Kind.TIMEOUT and second.node == SYSTEM
            if early and is_tick and first.label.kind not in _STARTS:
                for third in self._affected(state, early):
                    if _may_share_node(first, third) and self._can_meet(
                        first, third, is_later=True
                    ):
                        yield 0, third.changes, (second, third)

    def _affected(self, state: int, tick: SampledStep) -> Iterator[SampledStep]:
        """The steps after a time-out that would change something else without it."""
        for step in self._some(self._working(tick.target)):
            plain = self._states.step(state, step.label)
            if step.label.kind is not Kind.DELIVER and (not plain or plain.changes != step.changes):
                yield step

    def _can_meet(self, first: SampledStep, second: SampledStep, *, is_later: bool) -> bool:
        """True if the second step can begin within the first."""
        if second.label.kind in BY_ENVIRONMENT:
            return False
        is_free = self._are_free(first, second)
        if first.label.kind in _STARTS:
            is_there = _may_share_node(first, second)
            return is_later and is_there and is_free
        if first.label.kind in BY_ENVIRONMENT:
            return False
        # A request may go on after its answer, and the node is free for the next one then.
        return is_free or first.label.kind is Kind.REQUEST

    def _are_free(self, first: SampledStep, second: SampledStep) -> bool:
        """True unless two steps are surely of one node, which takes them in turn."""
        if self._concurrent is not False or not first.node == second.node != SYSTEM:
            return True
        return bool(self._guess(first.label) or self._guess(second.label))

    def _followed(self, choice: _Choice) -> OverlapCase:
        """The case with a further step or a recovery, which show what the adapter hides."""
        (first,), others = choice.lanes
        ends = []
        for order in ((first, *others), (*others, first)):
            end = [choice.state]
            for label in order:
                end = self._after(end, label) or end
            ends += end
        node = self._states.node(first)
        ways = [
            way for way in self._recoveries(ends) if self._states.node(way[0]) in (node, SYSTEM)
        ]
        if not ways or self._chance.random() < 0.5:
            steps = (step for step in self._working(ends[0]) if node in (step.node, SYSTEM))
            ways = [(step.label,) for step in steps if self._after(ends, step.label)] or ways
        then = self._chance.choice(ways) if ways else ()
        followed = choice._replace(then=self._reads(choice)[:1] or then)
        case = self._case(followed if self._is_admitted(followed) else choice)
        return self._queried(case, choice.state, ends)

    def _reads(self, choice: _Choice) -> tuple[Label, ...]:
        """The requests that change nothing. Only asking again shows what they leave in a cache."""
        steps = (self._states.step(choice.state, lane[0]) for lane in choice.lanes)
        return tuple(x.label for x in steps if x and x.label.kind is Kind.REQUEST and not x.changes)

    def longer(self, most: int) -> list[OverlapCase]:
        """Cases of three or four steps."""
        return list(islice(self._chosen(self._longer(5 * most)), most))

    def _longer(self, draws: int) -> _ByKind:
        for _ in range(draws if self._states.starts else 0):
            state = self._chance.choice(self._states.starts)
            busy = set[str]()
            lanes = [self._lane(state, length, busy) for length in self._chance.choice(_SHAPES)]
            choice = _Choice(state, tuple(lanes))
            if all(lanes) and sum(map(len, lanes)) > 2 and self._is_admitted(choice):
                actions = sorted(tuple(label.action for label in lane) for lane in lanes)
                yield tuple(actions), choice

    def _lane(self, state: int, length: int, busy: set[str]) -> tuple[Label, ...]:
        lane: list[SampledStep] = []
        while len(lane) < length:
            if not (free := [step for step in self._working(state) if step.node not in busy]):
                break
            lane.append(self._chance.choice(free))
            state = lane[-1].target
        busy |= {step.node for step in lane if not self._are_free(step, step)}
        return tuple(step.label for step in lane)

    def of_processes(self) -> list[OverlapCase]:
        """All instances of all processes, from states that they have not acted in."""
        states, firsts, must_end = self._states.free_runs()
        lanes = tuple((first,) for first in firsts)
        return [replace(self._case(_Choice(state, lanes)), strict=must_end) for state in states]

    # -- faults ------------------------------------------------------------------------------------

    def crashes(self) -> Rounds:
        """Cases of a step, with a crash and a restart that are possible before it and after it.

        The step may also be that restart. It begins in a state in which it has something to lose.
        """
        return self._rounds(self._mixed(self._crashes()), self._crashed, _has_history)

    def _crashed(self, choice: _Choice) -> OverlapCase:
        case = self._case(choice, CRASH)
        done = None if case.is_of_restart else self._after([choice.state], case.steps[0])
        return self._queried(case, choice.state, [choice.state, *done]) if done else case

    def forced_crashes(self) -> list[OverlapCase]:
        """A few cases for each kind of step that a crash can precede, but never follow."""
        found: dict[Hashable, list[_Choice]] = {}
        followed = set[Hashable]()
        for state in self._states.starts:
            ways = list(self._recoveries([state]))
            for step, way in product(_of_nodes(self._states.firsts(state)), ways):
                kind = step.label.action, step.changes, way[0].action
                if kind in followed or not self._may_strike(step, way[0]):
                    continue
                found.setdefault(kind, []).append(_Choice(state, ((step.label,),), way))
                if self._after([step.target], way[0]):
                    followed.add(kind)
        choices = (x for kind in found if kind not in followed for x in found[kind][:_FORCED])
        return [replace(self._case(choice, CRASH), is_forced=True) for choice in choices]

    def _crashes(self) -> _ByKind:
        states = self._states
        for state in states.starts:
            for way in self._recoveries([state]):
                before = tuple(filter(None, (states.step(state, label) for label in way[:-1])))
                down = before[0].target if before else state
                kept = sum(map(ne, states.values(states.starts[0]), states.values(down)))
                restart = states.step(down, way[-1])
                if restart is not None:
                    kinds: tuple[Hashable, ...] = restart.kind, way[0].action
                    yield (kinds, kept), _Choice(state, (way[-1:],), way, kinds, before)
            for step in _of_nodes(states.firsts(state)):
                for way in self._crashes_of(state, step):
                    node = self._states.node(way[0])
                    is_own = node in (step.node, SYSTEM)
                    is_named = node in (show(value) for _, value in step.label.parameters)
                    lasting = self._lasting(state, step.target, way)
                    kinds = step.kind, (way[0].action, is_own or is_named or node)
                    plain = [x for _, x in step.label.parameters if not isinstance(x, Node)]
                    variant = kinds, step.changes, lasting, is_own or node, *plain
                    yield variant, _Choice(state, ((step.label,),), way, kinds)

    def _crashes_of(self, state: int, step: SampledStep) -> Iterator[tuple[Label, ...]]:
        """The recoveries before and after a step, but for those of its node's peers."""
        ways = self._recoveries([state, step.target])
        return (way for way in ways if self._may_strike(step, way[0]))

    def _may_strike(self, step: SampledStep, crash: Label) -> bool:
        is_own = self._states.node(crash) in (step.node, SYSTEM)
        return is_own or not self._is_peer(step.node, crash)

    def _is_peer(self, node: str, crash: Label) -> bool:
        """True if a node is of the same sort as the one that crashes."""
        nodes = self._states.instance.universe.nodes
        sorts = (value.sort for _, value in crash.parameters if isinstance(value, Node))
        peers = [show(peer) for sort in sorts for peer in nodes.get(sort.name, ())]
        peers += [tla_text(peer) for name, _ in crash.parameters for peer in nodes_of(name)]
        return node in peers

    def crashes_in_overlaps(
        self, waits: Container[Hashable] | None = None
    ) -> Iterator[OverlapCase]:
        """Cases of a step, a second that it enables or changes, and a crash within the first."""
        return self._chosen(self._dependent(waits), CRASH)

    def crashes_after_reads(
        self, sways: Sways, waits: Container[Hashable] | None = None
    ) -> Iterator[OverlapCase]:
        """One such case of each kind whose second step only tells what the first has done."""
        found = set[Hashable]()
        asked = Counter[Hashable]()
        for kind, choice in self._dependent(waits):
            if kind not in found and asked[kind] < _WIDTH:
                asked[kind] += 1
                if self._only_reads(choice, sways):
                    found.add(kind)
                    yield self._case(choice, CRASH)

    def _only_reads(self, choice: _Choice, sways: Sways) -> bool:
        """True if the second step is a request that changes nothing, and relies on the first."""
        (first,), (second,) = choice.lanes
        between = self._states.step(choice.state, first)
        late = between and self._states.step(between.target, second)
        if second.kind is not Kind.REQUEST or not late or late.changes:
            return False
        early = self._states.step(choice.state, second)
        return early is None or bool(early.changes) or sways(self._case(choice), first, second)

    def _dependent(self, waits: Container[Hashable] | None) -> list[tuple[Hashable, _Choice]]:
        """The choices whose first step is of a kind that `waits`, or of any."""
        if self._dependent_choices is None:
            self._dependent_choices = list(islice(self._dependent_steps(waits), _PAIRS))
        return self._dependent_choices

    def _dependent_steps(self, waits: Container[Hashable] | None) -> _ByKind:
        states = self._states
        for state in self._starts(_DEPENDENT):
            for first in _of_nodes(states.firsts(state)):
                if waits is not None and first.kind not in waits:
                    continue
                ways = self._crashes_of(state, first)
                lasting = [x for x in ways if self._lasting(state, first.target, x)]
                for second in self._some(self._working(first.target)) if lasting else ():
                    early = states.step(state, second.label)
                    is_free = self._are_free(first, second)
                    is_free &= bool(early) or second.label.kind is not Kind.DELIVER  # It is sent.
                    is_free &= self._is_admitted(_Choice(state, ((second.label,),)))
                    early_changes = early and early.changes
                    kind = first.kind, first.changes, second.kind, second.changes, early_changes
                    lanes = (first.label,), (second.label,)
                    for way in lasting if is_free else ():
                        is_there = second.node == first.node or not self._is_peer(
                            second.node, way[0]
                        )
                        if is_there and self._after([second.target], way[0]):
                            yield kind, _Choice(state, lanes, way)

    def _lasting(self, before: int, after: int, way: Sequence[Label]) -> tuple[int, ...]:
        """The variables in which a step still shows after a recovery."""
        ends = [before, after]
        for label in way:
            ends = self._after(ends, label) or ends
        both = enumerate(zip(*map(self._states.values, ends), strict=True))
        return tuple(at for at, (old, new) in both if old != new)

    def _recoveries(self, states: Sequence[int]) -> Iterator[tuple[Label, ...]]:
        """The crashes that all states allow, each with the restart that it enables, if any."""
        steps = self._states.steps
        for crash in (step.label for step in steps(states[0], Kind.CRASH).values()):
            if down := self._after(states, crash):
                before = steps(states[0], Kind.RESTART)
                after = steps(down[0], Kind.RESTART)
                new = (step.label for key, step in after.items() if key not in before)
                yield crash, *islice((label for label in new if self._after(down, label)), 1)

    def lone_steps(self, most: int, fault: str) -> list[OverlapCase]:
        """Cases of one step: a few of each kind. Those lead that would show being taken twice."""
        found = []
        for state in self._states.starts:
            for step in _of_nodes(self._states.firsts(state)):
                again = self._states.step(step.target, step.label) if step.changes else None
                effects = sum(bool(x and x.changes) for x in (step, again))
                found.append(((effects, step.kind, step.changes), _Choice(state, ((step.label,),))))
        found.sort(key=lambda entry: -entry[0][0])
        return list(islice(self._chosen(found, fault), most))

    def cancellations(self) -> Rounds:
        """Cases of a request, with a step or a recovery of its node that is possible either way."""
        found = []
        for state in self._states.starts:
            for step in (x for x in self._states.firsts(state) if x.label.kind is Kind.REQUEST):
                steps = (
                    other for other in self._working(state) if step.node in (other.node, SYSTEM)
                )
                thens = [[x.label] for x in steps if self._after([step.target], x.label)]
                ways = self._recoveries([state, step.target])
                for then in (
                    *(thens or [[]]),
                    *(x for x in ways if self._states.node(x[0]) in (step.node, SYSTEM)),
                ):
                    choice = _Choice(state, ((step.label,),), tuple(then), (step.kind, CANCEL))
                    found.append(((step.kind, step.changes, *(x.action for x in then)), choice))
        return self._rounds(self._mixed(found), partial(self._case, fault=CANCEL))


def _of_nodes(steps: Iterable[SampledStep]) -> list[SampledStep]:
    return [step for step in steps if step.label.kind not in BY_ENVIRONMENT]


def _has_history(case: OverlapCase) -> bool:
    """False for a restart before which no node has done anything."""
    is_restart = case.steps[0].kind in _STARTS
    return not is_restart or any(label.kind not in BY_ENVIRONMENT for label in case.labels)


def _shared_arguments(lanes: Lanes) -> tuple[bool, ...]:
    """For each argument of the last step, True if the first step has it too."""
    arguments = [value for _, value in lanes[0][0].parameters]
    return tuple(value in arguments for _, value in lanes[-1][-1].parameters)


def _may_share_node(first: SampledStep, second: SampledStep) -> bool:
    return first.node == second.node or SYSTEM in (first.node, second.node)
