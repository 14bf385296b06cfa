"""A session in a simulation: it hands messages to the scheduler, and can crash mid-step."""

from __future__ import annotations

from collections.abc import Callable, Hashable, Iterable, Mapping
from contextlib import suppress
from typing import Any, NamedTuple, cast

from quorate.language.instance import Instance
from quorate.language.ir.nodes import Kind
from quorate.language.values.labels import Label
from quorate.support.errors import UsageError
from quorate.traces.trace import Setting, stored

from ..adapter import Adapter, StepRefused, model_mismatch
from ..sessions import CoreSession, InProcess, NodeUnderTest
from ..sessions.results import detached, effects_of
from ..user_errors import error_line
from .steps import (
    ClockStep,
    CrashPoint,
    CrashStep,
    DeliveryStep,
    EventStep,
    RequestStep,
    RestartStep,
    Step,
    TimeoutStep,
)


class SentMessage(NamedTuple):
    """A message that a site has sent."""

    sender: str
    to: str
    message: Any


RAISES = "no-exception"
"""The pseudo-property violated when a core raises an unexpected exception."""
SETTLES = "settles-after-faults"
"""In place of a property: work stays open though faults have stopped."""
LINEARIZABLE = "clients-see-linearizable"
"""In place of a property: the history of the clients is not linearizable."""


class MidStepCrash(Exception):
    """A site has crashed between two effects: the rest of the step does not happen."""


class SimulatedSessionMixin(CoreSession[Any]):
    """Mixin that puts an adapter's session under the control of a simulation.

    `sent` collects messages, `started` the (site, key) pairs of new timers, and `touched` the sites
    that acted. The caller clears them.
    """

    def __init__(self, parameters: Mapping[str, Setting], flaws: tuple[str, ...]) -> None:
        """The sites start, as in every session."""
        self.sent: list[SentMessage] = []
        self.started: list[tuple[str, Hashable]] = []
        self.touched: dict[str, None] = {}
        self.fed = ""
        """The site that was given the last event, even if it refused."""
        self.answers: Iterable[Label] = ()
        """The spec's steps by which an application may answer now, the first that fits is taken."""
        self.answered: Label | None = None
        self.crashed: str | None = None
        """The site that has crashed in the last step."""
        self.strikes: Callable[[str, tuple[Any, ...]], CrashPoint | None] | None = None
        """Decides if a site crashes among the effects of an event, in steps that have no cut."""
        self.cut: CrashPoint | None = None
        """The crash within the last step. It counts the effects of all events of the step."""
        self._done = 0
        self.records: set[type] = set()
        """The classes of effects that were written to a log so far."""
        words = self.vocabulary
        timers = self.vocabulary.timers
        self._no_records = {words.send, *((timers.start, timers.stop) if timers else ())}
        kind = type(self)
        self.by_shares = kind.state is CoreSession.state and kind.share is not CoreSession.share
        """True if the adapter defines `share` and not `state`."""
        adapted = kind.__mro__[2:]  # behind this class
        by_itself = next(base for base in adapted if "carry_out_one" in vars(base))
        self._is_plain = self.by_shares and by_itself is CoreSession
        """True if sends can bypass the adapter's hooks and the outbox."""
        self.client_history = self.clients_seen() if self.clients_seen else None
        self._event: Any = None
        self._writing = False
        """True while effects are carried out: an exception there is no refusal of a core."""
        super().__init__(parameters, flaws)
        words.require_known()

    def take(self, step: Step, answers: Iterable[Label] = ()) -> None:
        """Take a step. Raises StepRefused, or the core's error, if it is impossible."""
        self.crashed = self.answered = self.cut = self._event = None
        self._writing = False
        if isinstance(step, CrashStep):
            self.fail(step.site, step.kept)
            return
        self.cut = step.cut
        self._done = 0
        self.answers = (step.answer,) if step.answer else answers
        try:  # noqa: SIM105 - `suppress` is slower, and this runs for every event
            self._take(step)
        except MidStepCrash:
            pass

    def is_refusal(self, step: Step, error: BaseException) -> bool:
        """True for an exception by which a core may refuse a step.

        Every message here was sent by a peer, so a core may accuse only peers with flaws.
        A UsageError is the adapter's mistake and no finding: it is raised again.
        """
        if isinstance(error, UsageError):
            raise error
        if self._writing or isinstance(step, CrashStep | RestartStep):
            return isinstance(error, StepRefused)
        words = self.vocabulary
        if isinstance(step, DeliveryStep) and isinstance(error, words.accusation or ()):
            return bool(self.flaws) or step.foreign
        return isinstance(error, (StepRefused, words.refusal))

    def _take(self, step: EventStep) -> None:
        if type(step) is DeliveryStep:  # most steps are
            self.feed(step.to, self.vocabulary.received(step.sender, detached(step.message)))
            return
        match step:
            case TimeoutStep(site, timer):
                self.run_out(site, timer)
            case RequestStep(label):
                self.label = label
                with suppress(MidStepCrash):
                    self.step(self.given)
                self.taken[label.kind] += 1
            case RestartStep(site):
                self.taken[Kind.RESTART] += 1
                (self.wipe if step.empty else self.restart)(site)
            case ClockStep(site, shows):
                if (ahead := shows - self.clocks.now) > 0:  # the other clocks stay as they are
                    self.clocks.now = shows
                    self.clocks.missed.update(dict.fromkeys(self.sites, ahead))
                self.clocks.missed[site] = self.clocks.now - shows
                if self.vocabulary.clock is not None and self.sites[site].up:
                    self.feed(site, self.vocabulary.clock(shows))

    def fail(self, name: str, kept: int) -> None:
        """Crash a site, keeping its first `kept` unforced writes."""
        log = self.sites[name].log
        lost = self.cut is not None or log.unforced() > 0
        log.crash(kept=min(kept, log.unforced()))
        self.touched[name] = None
        self.taken[Kind.CRASH] += 1
        self.crashed = name
        self.crash(name)
        if lost:
            # Show the state that recovery will find, without the lost writes.
            with suppress(StepRefused):  # without recovery, it stays as it was
                self.sites[name].core = self.recover(name, log)[0]

    def feed(self, name: str, event: Any) -> None:
        """Pass an event to a core; keep no history if the adapter uses `share`."""
        site = self.sites[name]
        self.fed = name
        self._event = event
        if not (self.by_shares and site.up):
            super().feed(name, event)
            return
        self.carry_out(site, effects_of(site.core.handle(event)))
        if site.outbox:
            site.outbox.clear()

    def carry_out(self, site: NodeUnderTest, effects: tuple[Any, ...]) -> None:
        """Each effect completely before the next, unless the site crashes between two."""
        self.touched[site.name] = None
        cut = self._cut_among(site.name, effects)
        no_records = self._no_records
        if cut is not None:
            effects = effects[: cut.effects]
        if self.client_history is not None:
            self.client_history.see(site, self._event, effects)
            self._event = None
        if not self.by_shares:
            site.history.extend(effects)
            self.chronicle.extend((site.name, effect) for effect in effects)
        self._writing = True
        for effect in effects:
            if type(effect) in no_records and not site.log.unforced():  # nothing to write or force
                self.carry_out_one(site, effect)
                continue
            rest = self.persist(site, (effect,))
            if not rest:
                self.records.add(type(effect))
            for remaining in rest:
                self.carry_out_one(site, remaining)
        if cut is not None:
            self.fail(site.name, cut.kept)
            raise MidStepCrash
        self._writing = False
        self.observe(site)
        if self.vocabulary.answers:
            self._answer(site, effects)

    def _cut_among(self, name: str, effects: tuple[Any, ...]) -> CrashPoint | None:
        """The crash among the effects of one event, counted from the first of them."""
        before = self._done
        self._done += len(effects)
        if self.cut is None and self.strikes and (cut := self.strikes(name, effects)):
            self.cut = cut._replace(effects=before + cut.effects)
        if self.cut is None or not before <= self.cut.effects < self._done:
            return None
        return self.cut._replace(effects=self.cut.effects - before)

    def _answer(self, site: NodeUnderTest, effects: tuple[Any, ...]) -> None:
        """Answer a core's questions, each by the first candidate step that has an answer."""
        for effect in effects:
            answer = self.vocabulary.answers.get(type(effect))
            if answer is None:
                continue
            self.answers = tuple(self.answers)  # drawn only now that they are needed
            for label in self.answers:
                self.label = label
                event = None
                with suppress(LookupError):  # the step lacks a parameter that the answer needs
                    event = answer(self, self.given)
                if event is not None:
                    self.answered = label
                    self.feed(site.name, event)
                    break

    def carry_out_one(self, site: NodeUnderTest, effect: Any) -> None:
        """Carry out an effect, and report new timers to the scheduler."""
        if self._is_plain and type(effect) is self.vocabulary.send:  # most effects are
            sent = cast(Any, effect)
            self.sent.append(SentMessage(site.name, sent.to, detached(sent.message)))
            return
        super().carry_out_one(site, effect)
        timers = self.vocabulary.timers
        if timers is not None and isinstance(effect, timers.start):
            self.started.append((site.name, timers.key_of(effect)))

    def send(self, sender: str, to: str, message: Any) -> None:
        """The simulation carries messages, those too that the spec leaves out."""
        self.sent.append(SentMessage(sender, to, message))


def session_of(adapter: Adapter) -> type[CoreSession[Any]]:
    """The session class of an adapter. Raises UsageError where it has no cores."""
    session = (adapter.simulated or adapter.session) if isinstance(adapter, InProcess) else None
    if not (isinstance(session, type) and issubclass(session, CoreSession)):
        raise UsageError(
            "a simulation needs sans-IO cores: an adapter that is `InProcess(...)` of a session "
            "class (quorate.harness.sessions). To run other code under faults, attach it as free "
            "nodes and use `quorate conform`: see `quorate manual own-raft`"
        )
    return session


def settles(adapter: Adapter) -> bool:
    """True if the adapter defines `CoreSession.unsettled`."""
    return session_of(adapter).unsettled is not CoreSession.unsettled


def host(adapter: Adapter, instance: Instance) -> SimulatedSessionMixin:
    """The cluster of an adapter, with the parameters and flaws of an instance of its spec.

    Raises UsageError where it has no cores, or is of another spec.
    """
    session = session_of(adapter)
    if reason := model_mismatch(adapter, [variable.name for variable in instance.ir.variables]):
        raise UsageError(reason)
    kind = type(f"Simulated{session.__name__}", (SimulatedSessionMixin, session), {})
    try:
        return cast(SimulatedSessionMixin, kind(stored(instance.parameters), instance.flaws))
    except (StepRefused, UsageError) as refused:
        raise UsageError(f"the implementation does not start: {refused}") from refused
    except (Exception, SystemExit) as error:
        raise UsageError(f"the implementation does not start: {error_line(error)}") from error
