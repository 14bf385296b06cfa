"""Decides for all sessions of a server who waits, who goes on first, and whose time is up."""

from __future__ import annotations

import math
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field

from quorate.language.base.graphs import depth_first
from quorate.support.limits import Deadline
from quorate.support.stalls import excused

from ..contract import RunClock, Unschedulable
from . import autocommit, pausing, sleeps, timeouts
from .backend import STALL
from .conversation import Conversation
from .monitor import PREPARED
from .queries import Trait

# These are real seconds.
_FIRST_LOOK = 0.001  # after which the server is asked why it does not answer
_LAST_LOOK = 0.05
_SIGNAL = 0.5  # in which a backend that waits reacts to the program's signal
PATIENCE = 10.0  # with a lock of a stranger, and with work beyond a statement_timeout

_SLEEP = "sleep"
_PINNED = "BufferPin", "BufferCleanup"
_RACE = "the order of statements that wake together"


@dataclass(eq=False)
class Wait:
    """One wait of a statement. `ends` has the virtual times of all that can end it."""

    lock: str
    pids: set[int]
    ends: dict[str, float] = field(default_factory=dict)
    is_in_cycle: bool = False


class Waits:
    """Between two calls no backend works: each is idle, or waits for another or for a time."""

    def __init__(self, clock: RunClock) -> None:
        self._clock = clock
        self.conversations: dict[int, Conversation] = {}
        """By the process of their backend."""
        self.waiting: dict[Conversation, Wait] = {}
        """In the order in which their waits have begun."""
        self.woken: list[Conversation] = []
        """Those with an answer that has not been collected, in the order of the answers."""
        self.deadline = math.inf

    def blockers(self, waiter: Conversation) -> list[Conversation]:
        """Those for which a statement waits."""
        pids = self.waiting[waiter].pids if waiter in self.waiting else ()
        return [other for pid, other in self.conversations.items() if pid in pids]

    def act(self, actor: Conversation, action: Callable[[], object]) -> None:
        """Let one backend work, and then one after another those that it has woken."""
        if self.waiting or Trait.SIGNALS in actor.traits:
            self._act_beside_others(actor, action)
        else:
            action()
            self._follow(actor, self._patience(actor))
        if self.waiting or actor.timeouts.are_used or self.deadline < math.inf:
            self.plan()

    def _patience(self, actor: Conversation) -> float:
        """A look costs more than most statements, so it comes early only if a wait is likely."""
        for other in self.conversations.values():
            if other is not actor and other.may_hold_locks:
                return _FIRST_LOOK
        return _FIRST_LOOK if actor.statement.query.sleep_edits else _LAST_LOOK

    def _act_beside_others(self, actor: Conversation, action: Callable[[], object]) -> None:
        pids = actor.pid, PREPARED
        may_wake = any(not wait.pids.isdisjoint(pids) for wait in self.waiting.values())
        signals = Trait.SIGNALS in actor.traits and actor not in self.waiting
        pauses = may_wake and not signals and len(self.waiting) > 1
        try:
            if pauses:
                for waiter in self.waiting:
                    if waiter is not actor:
                        _pause(waiter)
            action()
            self._follow(actor, _FIRST_LOOK)
            if pauses and actor in self.waiting:
                _pause(actor)
            if signals:
                self._await_signals(actor)
            if self.waiting and (may_wake or signals or self._has_news(actor)):
                self._review()
        finally:
            pausing.resume_all()

    def remove(self, conversation: Conversation) -> None:
        """Close a conversation, and let those go on that have waited for it."""
        try:
            self.act(conversation, lambda: conversation.close(is_awaited=bool(self.waiting)))
        finally:
            del self.conversations[conversation.pid]
            self.waiting.pop(conversation, None)
            if conversation in self.woken:
                self.woken.remove(conversation)

    def _has_news(self, actor: Conversation) -> bool:
        if actor in self.waiting:
            return len(self.waiting) > 1
        return any(waiter.backend.has_message(0) for waiter in self.waiting)

    def _await_signals(self, actor: Conversation) -> None:
        """A backend handles a signal before its next request. One that waits cannot be asked."""
        actor.traits -= {Trait.SIGNALS}
        for other in self.conversations.values():
            other.listen()
        deadline = Deadline(_SIGNAL)
        for waiter in self.waiting:
            waiter.backend.has_message(max(deadline.remaining, 0))

    def _follow(self, runner: Conversation, patience: float) -> bool:
        """Read until a statement is answered or waits. Return False if it waits as before."""
        silence = None
        while runner.is_waiting:
            if runner.backend.has_message(patience):
                runner.receive()
                continue
            pids, lock = runner.monitor.look(runner.pid)
            if runner.backend.has_message(0):
                continue
            if self._are_ours(runner, pids):
                return self._note_wait(runner, pids, lock)
            silence = silence or Deadline()
            self._bear(runner, pids, silence.elapsed)
            patience = min(max(2 * patience, _FIRST_LOOK), _LAST_LOOK)
        if self.waiting.pop(runner, None) is not None:
            self.woken.append(runner)
        runner.finish()
        return True

    def _are_ours(self, waiter: Conversation, pids: set[int]) -> bool:
        is_prepared = PREPARED in pids and any(waiter.shared.prepared.values())
        return is_prepared or waiter.monitor.pid in pids or not pids.isdisjoint(self.conversations)

    def _bear(self, runner: Conversation, strangers: set[int], seconds: float) -> None:
        """Wait in real time for work, or for a stranger such as autovacuum, but not for ever."""
        if seconds > STALL:
            pausing.resume_all()
            if runner.monitor.activity(runner.pid, "wait_event") in _PINNED:
                raise Unschedulable(
                    "it waits in PostgreSQL for a page that an open cursor has pinned, and the "
                    "server does not tell whose; close that cursor first"
                )
        if strangers and seconds > PATIENCE:
            holder = "a prepared transaction" if PREPARED in strangers else "a connection"
            raise Unschedulable(
                f"it waits in PostgreSQL for a lock of {holder} from outside the run; "
                "end that transaction first"
            )
        if strangers:
            with excused():
                runner.backend.has_message(10 * _LAST_LOOK)
        if seconds > PATIENCE + runner.timeouts.seconds(timeouts.STATEMENT):
            runner.statement.name("a statement that works for longer than its statement_timeout")
            runner.interrupt(timeouts.STATEMENT)

    def _note_wait(self, waiter: Conversation, pids: set[int], lock: str) -> bool:
        before = self.waiting.get(waiter)
        if before is not None and before.lock == lock:
            before.pids = pids
            return False
        now = self._clock.now
        wait = Wait(lock, pids)
        is_asleep = waiter.monitor.pid in pids
        seconds, place = waiter.monitor.sleep_of(waiter.pid) if is_asleep else (0.0, "")
        if place and waiter.waits and waiter.waits[-1] not in ("", place):
            waiter.since = now  # Each statement of a query has the whole timeout.
            waiter.waits.clear()
        waiter.waits.append(place)
        wait.ends[timeouts.STATEMENT] = waiter.since + waiter.timeouts.seconds(timeouts.STATEMENT)
        if autocommit.only_commits(waiter.statement):
            wait.ends[timeouts.STATEMENT] = math.inf
        if is_asleep:
            wait.ends[_SLEEP] = now + seconds
        elif lock:
            for name in (timeouts.DEADLOCK, timeouts.LOCK):
                wait.ends[name] = now + waiter.timeouts.seconds(name)
            if waiter.may_within(Trait.NAMES_LOCK_TIMEOUT):
                waiter.statement.name("a lock_timeout that a function sets")
        self.waiting.pop(waiter, None)
        self.waiting[waiter] = wait
        return True

    def _review(self) -> None:
        """Let each waiter go as far as it can, the earliest first, until none moves."""
        unchecked = [*self.waiting]
        unpaused: list[Conversation] = []
        while unchecked:
            waiter = unchecked.pop(0)
            was_paused = pausing.resume(waiter.pid)
            if self._follow(waiter, 0):
                unchecked = [other for other in self.waiting if other is not waiter]
                if not was_paused:
                    self._check_order(waiter, unpaused)
                    unpaused.append(waiter)
            if was_paused and unchecked and waiter in self.waiting:
                _pause(waiter)
        graph = {waiter.pid: [*wait.pids] for waiter, wait in self.waiting.items() if wait.lock}
        for waiter, wait in self.waiting.items():
            if not wait.is_in_cycle and wait.ends.get(timeouts.DEADLOCK, 0) < self._clock.now:
                wait.ends.pop(timeouts.DEADLOCK, None)  # The server looks only once in a wait.
            wait.is_in_cycle = _is_in_cycle(waiter.pid, graph)

    def _check_order(self, mover: Conversation, earlier: Sequence[Conversation]) -> None:
        """Name it if a statement may have overtaken one that ran at the same time."""
        rivals = [
            other for other in earlier if other is not mover and not other.statement.has_failed
        ]
        if rivals and mover not in self.waiting:
            mover.statement.name(_RACE)

    def plan(self) -> None:
        """Find the next deadline."""
        self.deadline = min((time for time, _, _ in self._ends()), default=math.inf)

    def _ends(self) -> list[tuple[float, Conversation, str]]:
        found = [
            (time, waiter, name)
            for waiter, wait in self.waiting.items()
            for name, time in wait.ends.items()
            if name != timeouts.DEADLOCK or wait.is_in_cycle
        ]
        for other in self.conversations.values():
            if other.timeouts.are_used and not other.has_ended:
                found += [(time, other, name) for name, time in other.session_ends().items()]
        return found

    def expire(self) -> None:
        """Do all that is due. Of equal times, the earlier wait ends first."""
        while self.deadline <= self._clock.now:
            _, due, name = min(self._ends(), key=lambda end: end[0])
            if name == _SLEEP:
                self._wake(due)
            elif name == timeouts.DEADLOCK:
                self._end_deadlock(due)
            else:
                self._time_out(due, name)

    def _wake(self, sleeper: Conversation) -> None:
        self.waiting[sleeper].lock = _SLEEP  # Its next sleep is another wait.
        self.act(sleeper, lambda: sleeper.monitor.query(sleeps.waking(sleeper.pid)))

    def _time_out(self, due: Conversation, name: str) -> None:
        if name == timeouts.LOCK and due.may_within(Trait.CATCHES):
            due.statement.name("a lock_timeout that a handler in PL/pgSQL may catch")
        may_be_shared = len(due.statement.query.commands) > 1 and len(due.waits) > 1
        if name == timeouts.STATEMENT and may_be_shared and "" in due.waits:
            due.statement.name("a statement_timeout that the statements of one query had to share")
        if name == timeouts.STATEMENT and due.may_be_committing:
            due.statement.name("a statement_timeout of a request that may have been committing")
        self.interrupt(due, name)

    def interrupt(self, target: Conversation, timeout: str = "") -> None:
        """Cancel a statement, for the client or because a timeout has ended."""

        def action() -> None:
            target.interrupt(timeout)
            if (wait := self.waiting.get(target)) is not None:
                self._await_reaction(target, wait)

        self.act(target, action)

    def _await_reaction(self, target: Conversation, wait: Wait) -> None:
        """A handler may catch the error, and then wait again without a word."""
        deadline = Deadline(PATIENCE)
        while target.is_waiting and not target.backend.has_message(_LAST_LOOK):
            if deadline.is_over or target.monitor.look(target.pid)[1] != wait.lock:
                break
        wait.lock = "interrupted"
        if wait.ends[timeouts.STATEMENT] <= self._clock.now:
            target.since = math.inf  # It ends once in a statement.

    def _end_deadlock(self, victim: Conversation) -> None:
        """Abort the waiter whose deadlock_timeout has ended, as the server would.

        Only the server can reorder a queue, or raise an error that a handler catches. In those
        cases we wait for its own timer.
        """
        del self.waiting[victim].ends[timeouts.DEADLOCK]
        is_hard = _is_in_cycle(victim.pid, victim.monitor.holders())
        if is_hard and not victim.may_within(Trait.CATCHES):
            self.interrupt(victim, timeouts.DEADLOCK)
            return
        victim.timeout = timeouts.DEADLOCK
        wait = self.waiting[victim]
        deadline = Deadline(PATIENCE + victim.timeouts.seconds(timeouts.DEADLOCK))

        def await_server() -> None:
            while not (victim.backend.has_message(_LAST_LOOK) or deadline.is_over):
                looks = {other.pid: victim.monitor.look(other.pid) for other in self.waiting}
                graph = {pid: [*pids] for pid, (pids, _) in looks.items()}
                if looks[victim.pid][1] != wait.lock or not _is_in_cycle(victim.pid, graph):
                    return
                if deadline.remaining < PATIENCE - STALL:  # Its timer ended before the cycle began.
                    victim.statement.name("the victim of a deadlock")
                    pausing.resume_all()

        with excused():
            self.act(victim, await_server)
        victim.timeout = ""


def _pause(waiter: Conversation) -> None:
    if waiter.backend.can_pause:
        pausing.pause(waiter.pid)


def _is_in_cycle(start: int, graph: Mapping[int, Sequence[int]]) -> bool:
    return start in depth_first(graph.get(start, ()), lambda pid: graph.get(pid, ()))
