"""The truth about a server, by a plain search that runs its text. It uses nothing of Quorate.

Any step may be asked for at any time, but a message arrives only if it has been sent, and a crash
comes only where the design allows one. Work in the background is done in place, since a step holds
its lock until that work is done, and a crash ends all of it.
"""

from __future__ import annotations

from asyncio import Lock
from collections import Counter
from collections.abc import Collection, Iterable, Iterator
from dataclasses import dataclass, replace
from functools import cache
from types import SimpleNamespace, coroutine
from typing import NamedTuple

from .designs import CRASH, LOSE, NETWORK, Claim, Condition, Design
from .networks import QUEUE
from .servers import Style, condition_text, server_text

REFUSED = "refused"
RESULTS = "results"
"""Stands for the results of all steps, among the names of what an adapter reports."""

_AS_DESIGNED = Style()

State = tuple
"""The value of each variable, in the order of the design."""


class Move(NamedTuple):
    step: str
    item: str | None = None


Run = tuple[Move, ...]


@coroutine
def _wait(seconds):
    yield


@cache
def predicate_of(condition: Condition):
    return eval(f"lambda self, item: {condition_text(condition)}")


class Machine:
    """A server that can be put into any state. In the default style, it is the design itself."""

    def __init__(self, design: Design, style: Style = _AS_DESIGNED) -> None:
        module = {}
        exec(server_text(design, replace(style, background=None, patrol=None)), module)
        module["sleep"] = _wait
        self.design = design
        self.is_async = style.is_async
        self.refusal = module["Refused"]
        self.server = module["Server"]()
        self.variables = design.variables
        self.initial = self._state()
        self.steps = {step.name: step for step in design.steps}

    def _state(self) -> State:
        return tuple([getattr(self.server, name) for name in self.variables])

    def _enter(self, state: State) -> None:
        vars(self.server).update(zip(self.variables, state, strict=True))

    def shown(self, state: State, reported: Collection[str]) -> dict:
        pairs = zip(self.variables, state, strict=True)
        return {name: value for name, value in pairs if name in reported}

    def holds(self, state: State, condition: Condition) -> bool:
        """True if a condition holds for every item."""
        values = SimpleNamespace(**self.shown(state, self.variables))
        return all(predicate_of(condition)(values, item) for item in self.design.items)

    def moves(self, state: State) -> Iterator[Move]:
        """The steps that the world can ask for."""
        for step in self.design.steps:
            if step.kind == "crash":
                if all(self.holds(state, condition) for condition in step.conditions):
                    yield Move(step.name)
                continue
            sent = self._arriving(state) if step.takes_message else self.design.items
            yield from (Move(step.name, item) for item in self.design.items if item in sent)

    def _arriving(self, state: State) -> Collection[str]:
        sent = state[self.variables.index(NETWORK)]
        return sent[:1] if self.design.network is QUEUE else sent

    def take(self, state: State, move: Move) -> tuple[State, object]:
        """The state after a whole step, and its result or `REFUSED`."""
        self._enter(state)
        result = self._call(move)
        return self._state(), result

    def allowed(self, state: State) -> Iterator[tuple[Move, State, object]]:
        """The steps that are not refused, each with its state and result."""
        for move in self.moves(state):
            after, result = self.take(state, move)
            if result != REFUSED:
                yield move, after, result

    def _call(self, move: Move) -> object:
        method = getattr(self.server, move.step)
        if move.item is None:
            return method()
        if self.is_async:
            return self._finish(method(move.item))
        try:
            return method(move.item)
        except self.refusal:
            return REFUSED

    def _finish(self, call) -> object:
        try:
            while True:
                call.send(None)
        except StopIteration as end:
            return end.value
        except self.refusal:
            return REFUSED

    def _begin(self, state: State, move: Move):
        """Run a split step to its inner wait, and return its call. None if it is refused."""
        self._enter(state)
        self.server.lock = Lock()
        call = getattr(self.server, move.step)(move.item)
        try:
            call.send(None)
            call.send(None)
        except (StopIteration, self.refusal):
            return None
        return call

    def torn(self, state: State) -> Iterator[tuple[Move, State]]:
        """Each state that a crash between two effects leaves."""
        moves = list(self.moves(state))
        if Move(CRASH) not in moves:
            return
        for move in moves:
            if self.steps[move.step].pause and (call := self._begin(state, move)):
                call.close()
                self._call(Move(CRASH))
                yield move, self._state()

    def overlapped(self, state: State) -> Iterator[tuple[Move, Move, State, tuple]]:
        """Each second step between the guards and the effects of a first one, and the outcome."""
        moves = [move for move in self.moves(state) if move.step not in (CRASH, LOSE)]
        for first in moves:
            if self.steps[first.step].pause != 0:
                continue
            for second in moves:
                if self._share_a_message(first, second):
                    continue
                if call := self._begin(state, first):
                    inner = self._call(second)
                    results = self._finish(call), inner
                    yield first, second, self._state(), results

    def _share_a_message(self, first: Move, second: Move) -> bool:
        kinds = {self.steps[first.step].kind, self.steps[second.step].kind}
        return kinds == {"deliver"} and first.item == second.item

    def reachable(self) -> Iterator[tuple[State, Run]]:
        """Each of the code's own states, with a shortest run."""
        runs = {self.initial: ()}
        queue = [self.initial]
        for state in queue:
            yield state, runs[state]
            for moves, after in self._successors(state):
                if after not in runs:
                    runs[after] = (*runs[state], *moves)
                    queue.append(after)

    def _successors(self, state: State) -> Iterator[tuple[Run, State]]:
        for move in self.moves(state):  # Code may remember a step that it refuses.
            yield (move,), self.take(state, move)[0]
        if self.is_async:
            for move, after in self.torn(state):
                if not self._is_forbidden_crash(state, move, after):
                    yield (move, Move(CRASH)), after
            for first, second, after, _ in self.overlapped(state):
                yield (first, second), after

    def _is_forbidden_crash(self, state: State, move: Move, left: State) -> bool:
        """True if a crash has left the whole step, after which the design allows none.

        Atomic code that crashes before it answers leaves the same, and no claim is about that.
        """
        done, _ = self.take(state, move)
        is_whole = _is_whole(self, left, self, [done], self.variables)
        return is_whole and Move(CRASH) not in self.moves(done)

    def counterexample(self, claims: Collection[Claim]) -> Run | None:
        for state, run in self.reachable():
            if not all(self.holds(state, claim.condition) for claim in claims):
                return run
        return None

    def along(self, run: Iterable[Move], reported: Collection[str]) -> list[tuple[dict, object]]:
        """The reports after each step of a run. A step that cannot come is skipped."""
        state = self.initial
        seen = []
        for move in run:
            result = REFUSED
            if move in self.moves(state):
                state, result = self.take(state, move)
            seen.append((self.shown(state, reported), result if RESULTS in reported else None))
        return seen


@dataclass(frozen=True)
class Truth:
    """A run on which the code breaks a claim, and one on which an allowed step visibly differs."""

    violation: Run | None
    difference: Run | None

    @property
    def is_harmful(self) -> bool:
        return self.violation is not None or self.difference is not None


def truth_about(code: Machine, spec: Machine, reported: Collection[str]) -> Truth:
    return Truth(code.counterexample(spec.design.claims), _difference(code, spec, reported))


def unexplained_wipe(spec: Machine, variable: str, reported: Collection[str]) -> Run | None:
    """A run after which no steps of time or of the system itself could empty just one variable."""
    by_itself = {step.name for step in spec.design.own_steps if step.kind != "request"} | {LOSE}
    empty = spec.shown(spec.initial, [variable])
    for start, run in spec.reachable():
        states = [start]
        for state in states:
            ends = {after for move, after, _ in spec.allowed(state) if move.step in by_itself}
            states += ends.difference(states)
        wiped = spec.shown(start, reported) | empty
        if all(spec.shown(state, reported) != wiped for state in states):
            return run
    return None


def is_atomic(code: Machine) -> bool:
    """True if no crash leaves half a step, and no step falsifies a guard that another waits on."""
    waiting = {step.name for step in code.design.steps if step.pause == 0}
    if any(code.steps[name].kind == "deliver" for name in waiting):
        return False  # Two steps could take the same message.
    design = Machine(code.design)  # It refuses a step that the code may just ignore.
    for state, _ in code.reachable() if code.is_async else ():
        afters = {move: after for move, after, _ in code.allowed(state)}
        for move, left in code.torn(state):
            if not _is_whole(code, left, code, (state, afters[move]), code.variables):
                return False
        begun = {move for move, _, _ in design.allowed(state) if move.step in waiting}
        for after in afters.values():
            if begun and not begun <= {move for move, _, _ in design.allowed(after)}:
                return False
    return True


def _difference(code: Machine, spec: Machine, reported: Collection[str]) -> Run | None:
    """Take both through all runs of the spec. They may part unseen, so states come in pairs."""
    runs = {(spec.initial, code.initial): ()}
    queue = list(runs)
    for pair in queue:
        wanted, actual = pair
        possible = list(code.moves(actual))
        for move, wanted_after, wanted_result in spec.allowed(wanted):
            run = (*runs[pair], move)
            if move.item and move not in possible:
                return run
            after, result = code.take(actual, move)
            if result == REFUSED or (RESULTS in reported and result != wanted_result):
                return run
            if code.shown(after, reported) != spec.shown(wanted_after, reported):
                return run
            if (wanted_after, after) not in runs:
                runs[wanted_after, after] = run
                queue.append((wanted_after, after))
        if code.is_async and actual == wanted:
            moves = _torn(code, spec, actual, reported) or _raced(code, spec, actual, reported)
            if moves:
                return (*runs[pair], *moves)
    return None


def _torn(code: Machine, spec: Machine, state: State, reported: Collection[str]) -> Run | None:
    """A crash inside an allowed step that looks like no crash before or after an allowed step."""
    afters = {move: after for move, after, _ in spec.allowed(state)}
    for move, left in code.torn(state):
        if move not in afters or Move(CRASH) not in spec.moves(afters[move]):
            continue
        if not _is_whole(code, left, spec, (state, *afters.values()), reported):
            return move, Move(CRASH)
    return None


def _is_whole(
    code: Machine, left: State, spec: Machine, states: Iterable[State], reported: Collection[str]
) -> bool:
    """True if a crash has left what it leaves in one of some states, apart from lost messages."""
    ends = [spec.take(state, Move(CRASH))[0] for state in states]
    seen = code.shown(left, reported)
    return any(_has_lost_only_messages(seen, spec.shown(end, reported)) for end in ends)


def _has_lost_only_messages(seen: dict, wanted: dict) -> bool:
    return all(
        Counter(value) <= Counter(wanted[name]) if name == NETWORK else value == wanted[name]
        for name, value in seen.items()
    )


def _raced(code: Machine, spec: Machine, state: State, reported: Collection[str]) -> Run | None:
    """Two allowed steps whose overlap ends as neither of their orders does."""

    def outcome(end: State, results: Iterable[object]) -> tuple:
        told = [None if result == REFUSED else result for result in results]
        return spec.shown(end, set(reported) - {NETWORK}), told if RESULTS in reported else None

    allowed = {move for move, _, _ in spec.allowed(state)}
    for first, second, end, results in code.overlapped(state):
        if not {first, second} <= allowed:
            continue
        serial = []
        for order in 1, -1:
            earlier, later = (first, second)[::order]
            between, earlier_result = spec.take(state, earlier)
            after, later_result = spec.take(between, later)
            serial.append(outcome(after, (earlier_result, later_result)[::order]))
        if outcome(end, results) not in serial:
            return first, second
    return None
