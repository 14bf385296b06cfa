"""The seeded scheduler that picks a cluster's events and faults in virtual time."""

from __future__ import annotations

from collections import Counter
from collections.abc import Hashable
from dataclasses import dataclass, field
from heapq import heappop, heappush
from random import Random
from typing import Any, NamedTuple

from quorate.language.instance import Instance
from quorate.language.ir.nodes import Kind
from quorate.support.errors import UsageError
from quorate.support.limits import Deadline
from quorate.support.memory import without_collector

from ..adapter import Adapter
from ..sessions.clients import ClientHistory
from ..sessions.results import require_run
from ..user_errors import error_line
from .faults import ALL_FAULTS, NO_FAULTS, Faults
from .links import SimulatedLinks
from .operator import SimulatedOperator
from .projection import Change, ProjectedState, StepMonitor
from .session import RAISES, SETTLES, SentMessage, host, settles
from .steps import (
    WORDS,
    ClockStep,
    CrashPoint,
    CrashStep,
    DeliveryStep,
    RequestStep,
    RestartStep,
    Step,
    TimeoutStep,
)
from .workload import RequestGenerator, fault_targets

SHORTEST = 100
"""The shortest default duration of a timer; the longest is twice that."""
ASKED_EVERY = 25
DISTURBED_EVERY = 50
"""The interval between chances of a crash or partition."""
PIECE = 1000
"""The number of events between checks of the time limit."""
QUIET = 5000
"""A run ends after this much time without activity."""
FAULT_FREE = 100_000
FAULT_FREE_EVENTS = 100_000
"""The time and the events that a cluster has to settle in, once faults have stopped."""
LULL = 2000
"""The time without faults after which clients first rest, and the length of that rest."""
RARE = 0.2
"""The chance of a crash in the first step of its kind, as a share of `Faults.within`."""


class ScheduledTimeout(NamedTuple):
    """A scheduled expiry. It is outdated if the timer was restarted with another `number`."""

    site: str
    key: Hashable
    number: int


@dataclass
class SimulationResult:
    """The result of a simulation. A violation, if any, follows the last step."""

    seed: int
    steps: list[tuple[int, Step]] = field(default_factory=list)
    """The steps, with the time of each."""
    violated: str | None = None
    """The violated claim; `RAISES` for an unexpected exception."""
    raised: str = ""
    """A description of that exception."""
    happened: Counter[str] = field(default_factory=Counter)
    """Counts of steps and faults, by kind."""
    never: set[str] = field(default_factory=set)
    """The steps of the spec that have to be asked for, and were not taken."""
    fault_free_from: int | None = None
    """The number of steps before faults stopped; None if they did not."""
    unsettled: str = ""
    """The work that stayed open after that, with `SETTLES`."""
    clients: ClientHistory | None = None
    """The history of the clients, if the session records one."""

    def log(self) -> str:
        """One line for each event. The same seed gives the same bytes."""
        return "".join(f"{time:>8}  {step}\n" for time, step in self.steps)


class ClusterSimulator:
    """A cluster with its network and its queue of future events."""

    def __init__(
        self,
        instance: Instance,
        adapter: Adapter,
        seed: int,
        faults: Faults,
        watch: StepMonitor | None,
    ) -> None:
        """A cluster that has just started. Raises UsageError where the adapter has no cores."""
        self.run = SimulationResult(seed)
        self._random = Random(seed)
        self._session = session = host(adapter, instance)
        self.run.clients = session.client_history
        words = session.vocabulary
        faults = faults.keeping(words.needs)
        self._links = SimulatedLinks(session, faults, self._random, self._plan_at, self._count)
        universe = session.translation.shape.universe
        self._asking = RequestGenerator(instance.ir, universe, words)
        self.run.never = self._asking.never
        if getattr(adapter, "simulated", None):  # its cores take the other steps by themselves
            self.run.never &= set(words.actions)
        self._crashing = fault_targets(Kind.CRASH, instance.ir, universe, words)
        self._returning = fault_targets(Kind.RESTART, instance.ir, universe, words)
        self._watch = watch
        self._shown = ProjectedState(self._session, watch.variables if watch else (), instance)
        if watch is not None:
            self.run.violated = watch.begin(self._shown.now, self._shown.before, universe)
        self._now = self._number = self._fault_free_since = 0
        self._until = QUIET
        self._agenda: list[tuple[int, int, Any]] = []
        self._timers: dict[tuple[str, Hashable], int] = {}
        self._doomed: set[str] = set()
        self._restarting: set[str] = set()
        self._refusals: Counter[object] = Counter()
        self._shapes: Counter[tuple[type, ...]] = Counter()
        if faults.crash and faults.within:
            self._session.strikes = self._strikes
        self._rates = {s: 1 + faults.skew * (2 * self._random.random() - 1) for s in session.sites}
        self._plan(DISTURBED_EVERY, self._disturb)
        self._plan(ASKED_EVERY, self._ask)
        self._follow()

    def go_on(self, events: int) -> SimulationResult:
        """Run until there are `events` steps in total, or a property is violated.

        It ends earlier where nothing happens any more for a long time.
        """
        run = self.run
        agenda = self._agenda
        with without_collector():  # A run creates no cycles, and scans get slower as it grows.
            # The agenda is never empty: requests and faults reschedule themselves.
            while len(run.steps) < events and run.violated is None and agenda[0][0] < self._until:
                self._next()
        return run

    def settle(self) -> None:
        """Stop all faults, and go on until no work is open. Sites that are down restart."""
        run = self.run
        run.fault_free_from = len(run.steps)
        until = self._now + FAULT_FREE
        self._links.faults = NO_FAULTS
        self._session.strikes = None
        self._links.severed.clear()
        self._fault_free_since = self._now
        while run.violated is None and (work := self._open_work()):
            # A restart that the adapter refuses is no step, but ends the wait for that site.
            before = len(run.steps), len(self._restarting)
            while (len(run.steps), len(self._restarting)) == before and self._now < until:
                self._next()
            stuck = (len(run.steps), len(self._restarting)) == before
            if stuck or before[0] - run.fault_free_from >= FAULT_FREE_EVENTS:
                if down := [name for name, site in self._session.sites.items() if not site.up]:
                    work += f" (down for good: {', '.join(down)})"
                run.violated = run.violated or SETTLES
                run.unsettled = work

    def close(self) -> None:
        """Close the session. A failure raises UsageError, unless that would hide a violation."""
        try:
            require_run(self._session.close())  # type: ignore[func-returns-value]
        except (Exception, SystemExit) as error:
            if self.run.violated is None:
                raise UsageError(f"closing the session: {error_line(error)}") from error

    def _open_work(self) -> str:
        if self._restarting:
            return f"{min(self._restarting)} is down"
        try:
            return self._session.unsettled()
        except (Exception, SystemExit) as error:
            raise UsageError(f"the adapter's `unsettled` fails: {error_line(error)}") from error

    def _next(self) -> None:
        due, _, what = heappop(self._agenda)
        if due > self._now:
            self._now = due
        if type(what) is SentMessage:
            self._arrive(what)
        elif type(what) is ScheduledTimeout:
            self._run_out(what)
        else:
            what()

    # Scheduled events

    def _arrive(self, letter: SentMessage) -> None:
        if self._links.passes(letter) and self._session.sites[letter.to].up:
            self._take(letter.to, DeliveryStep(*letter, self._links.copy(letter, self._now)))

    def _run_out(self, timer: ScheduledTimeout) -> None:
        site, key, number = timer
        if self._timers[site, key] == number and key in self._session.sites[site].timers:
            self._take(site, TimeoutStep(site, key))

    def _ask(self) -> None:
        """Offer a random request to one site after another, until one accepts it."""
        # Requests that keep interrupting each other (two proposers) get a pause in the end.
        pause = 1 if self.run.fault_free_from is None else self._random.choice((1, 1, 8))
        idle = self._now - (self._until - QUIET)  # ask less often while all is refused
        self._plan(max(pause * ASKED_EVERY, min(idle, QUIET) // 16), self._ask)
        fault_free = 0 if self.run.fault_free_from is None else self._now - self._fault_free_since
        # A core may only wait for its clock.
        if fault_free >= LULL and self._session.vocabulary.clock:
            self._read_clock(self._random.choice(list(self._session.sites)))
        # Under steady load some work is always open. So clients rest, each time for longer.
        rest = (fault_free // LULL).bit_length() % 2
        for site, label in self._asking.ask(self._random):
            if self.run.violated or (rest and label.kind is Kind.REQUEST):
                return
            if (not site or self._session.sites[site].up) and self._take(site, RequestStep(label)):
                self._asking.served(site)
                return

    def _restart(self, site: str) -> None:
        self._restarting.discard(site)
        self._take(site, RestartStep(site))

    # Faults

    def add_operator(self, other: ClusterSimulator) -> None:
        """From now on, an operator mixes this cluster up with another, until faults stop."""
        random = Random(f"operator of {self.run.seed}")
        operator = SimulatedOperator(
            self._session, lambda events: other.go_on(events).steps, random, self._count
        )

        def turn() -> None:
            if self.run.fault_free_from is None:
                self._plan(DISTURBED_EVERY, turn)
                for step in operator.turn(self.run.steps, sorted(self._restarting)):
                    if self.run.violated is None:
                        self._take(step.to if isinstance(step, DeliveryStep) else step.site, step)

        self._plan(DISTURBED_EVERY, turn)

    def _disturb(self) -> None:
        """Maybe a site crashes; maybe some links are severed, in both directions or in one."""
        self._plan(DISTURBED_EVERY, self._disturb)
        chance = self._random.random
        faults = self._links.faults
        names = list(self._session.sites)
        mortal = [name for name in names if name in self._crashing]
        if chance() < faults.crash * DISTURBED_EVERY / 1000 and mortal:
            site = self._random.choice(mortal)
            if chance() < faults.within:
                self._doomed.add(site)
            elif self._session.sites[site].up:
                self._take(site, CrashStep(site, self._kept()))
        self._links.disturb(self._now, DISTURBED_EVERY)

    def _strikes(self, site: str, effects: tuple[Any, ...]) -> CrashPoint | None:
        """The crash between two effects, if there is one.

        Crashes by the clock hit heartbeats. So steps are also struck by how rare their effects are,
        most of all between two records.
        """
        if len(effects) < 2 or site not in self._crashing:
            return None
        shape = tuple(map(type, effects))
        self._shapes[shape] += 1
        chance = self._links.faults.within / self._shapes[shape]
        later = [at for at, kind in enumerate(shape) if kind in self._session.records][1:]
        if later and self._random.random() < chance:
            return CrashPoint(self._random.choice(later), self._kept())
        if site not in self._doomed and self._random.random() >= RARE * chance:
            return None
        self._doomed.discard(site)
        return CrashPoint(self._random.randrange(1, len(effects)), self._kept())

    def _kept(self) -> int:
        return self._random.randint(1, 3) if self._random.random() < self._links.faults.torn else 0

    def _count(self, what: str) -> None:
        self.run.happened[what] += 1

    # Steps and time

    def _plan(self, delay: float, what: Any) -> None:
        self._plan_at(self._now + int(delay), what)

    def _plan_at(self, due: int, what: Any) -> None:
        self._number += 1
        heappush(self._agenda, (due, self._number, what))

    def _take(self, site: str, step: Step) -> bool:
        """Take a step and judge the new state. Returns False if a core refuses it."""
        session = self._session
        words = session.vocabulary
        if words.clock is not None and site and not isinstance(step, ClockStep | CrashStep):
            self._read_clock(site)
            if self.run.violated is not None:
                return False
        session.touched.clear()
        changes = None
        answers = self._asking.answers(self._random) if words.answers else ()
        try:
            session.take(step, answers)
        except (Exception, SystemExit) as error:  # noqa: BLE001 - the user's code raises anything
            if not session.is_refusal(step, error):
                self._record(step)
                self.run.violated = RAISES
                self.run.raised = error_line(error)
                return True
            # A core that changes its state and then refuses has taken a step.
            if not session.touched and not (changes := self._despite_refusal(step)):
                self._count("messages refused" if type(step) is DeliveryStep else "steps refused")
                return False
        self._record(step)
        self._follow()
        changes = changes or self._shown.refresh(session.touched, step)
        if changes and self._watch is not None:
            self.run.violated = self._watch.judge(changes)
        return True

    def _despite_refusal(self, step: Step) -> list[Change]:
        """The changes that a refusal has left, at the 1st, 2nd, 4th... refusal of its kind.

        Most requests are refused, and a look after each doubles the time of a run. A change that
        is passed over here is judged with the site's next step.
        """
        cause = getattr(step, "message", step)
        kind = step.label.action if type(step) is RequestStep else type(cause)
        self._refusals[kind] += 1
        if self._refusals[kind].bit_count() > 1:
            return []
        return self._shown.refresh((self._session.fed,))

    def _record(self, step: Step) -> None:
        """Keep a step as it can be taken again."""
        session = self._session
        run = self.run
        run.happened[WORDS[type(step)]] += 1
        if not isinstance(step, CrashStep):
            if session.cut is not None:
                step = step._replace(cut=session.cut)
                self._count("crashes within a step")
            if session.answered is not None:
                step = step._replace(answer=session.answered)
        if session.crashed is not None and session.crashed in self._returning:
            site = session.crashed
            self._restarting.add(site)
            self._plan(self._random.randint(10, 500), lambda: self._restart(site))
        run.steps.append((self._now, step))
        # Idle sites may crash for ever.
        if session.sent or not isinstance(step, CrashStep | RestartStep):
            self._until = self._now + QUIET

    def _read_clock(self, site: str) -> None:
        shows = int(self._now * self._rates[site])
        if shows > self._session.clocks.shows(site):
            self._take(site, ClockStep(site, shows))

    def _follow(self) -> None:
        """Schedule the messages and timers of the last step."""
        session = self._session
        chance = self._random.random
        for letter in session.sent:
            self._links.send(letter, self._now)
        session.sent.clear()
        words = session.vocabulary.timers
        for site, key in session.started:
            assert words is not None
            self.run.never -= self._asking.timed
            length = words.lasts.get(key) or SHORTEST + int(chance() * SHORTEST)
            self._plan(length / self._rates[site], ScheduledTimeout(site, key, self._number + 1))
            self._timers[site, key] = self._number
        session.started.clear()


def simulate(
    instance: Instance,
    adapter: Adapter,
    *,
    seed: int,
    events: int,
    faults: Faults | None = None,
    watch: StepMonitor | None = None,
    time_limit: float | None = None,
    settle: bool = False,
    operator: bool = False,
) -> SimulationResult:
    """Simulate the cluster of an adapter, with the parameters and flaws of an instance of its spec.

    The run ends after `events` steps, at a violation found by `watch`, or soon after `time_limit`
    seconds. Without `faults`, the seed picks them: see `Faults.some`. With `settle`, faults then
    stop and the run continues until the adapter reports no open work. With `operator`, addresses
    and folders are mixed up with those of a second cluster.

    Raises UsageError where the adapter has no sans-IO cores, or does not show their state.
    """
    chosen = ALL_FAULTS.some(Random(f"faults of {seed}")) if faults is None else faults
    world = ClusterSimulator(instance, adapter, seed, chosen, watch)
    other = ClusterSimulator(instance, adapter, ~seed << 32, chosen, None) if operator else None
    if other is not None:
        world.add_operator(other)
    deadline = Deadline(time_limit)
    length = 0
    while length < events and length <= len(world.run.steps) and not deadline.is_over:
        length = min(length + PIECE, events)
        world.go_on(length)
    if settle and world.run.violated is None and settles(adapter):
        world.settle()
    world.close()
    if other is not None:
        other.close()
    return world.run
