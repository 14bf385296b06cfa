"""Replays and shrinks schedules."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping
from dataclasses import dataclass, replace

from quorate.language.instance import Instance
from quorate.language.values.core import Node
from quorate.support.shrinking import shrink

from ..adapter import Adapter
from ..sessions import NetworkGuarantee
from .projection import ProjectedState, StepMonitor
from .session import RAISES, SentMessage, host, session_of
from .steps import ClockStep, CrashStep, DeliveryStep, RequestStep, RestartStep, Step, TimeoutStep
from .workload import runs

Resized = Callable[[Mapping[str, int]], Instance]
"""The instance with other sizes of its node sets."""


class ScheduleReplay:
    """A cluster that follows a given schedule and skips impossible steps.

    A message that is not on its way is replaced by the last one of its class between the same two
    sites: with less happening before, it may say something else.
    """

    def __init__(
        self, instance: Instance, adapter: Adapter, watch: StepMonitor | None = None
    ) -> None:
        """A cluster that has just started."""
        self.session = host(adapter, instance)
        self.taken: list[Step] = []
        self.letters: list[SentMessage] = []
        """The messages in flight. They stay until a step delivers them."""
        self.sent: tuple[SentMessage, ...] = ()
        """The messages that the last step sent."""
        self._watch = watch
        self._shown = ProjectedState(self.session, watch.variables if watch else (), instance)
        self.violated: str | None = None
        if watch is not None:
            universe = self.session.translation.shape.universe
            self.violated = watch.begin(self._shown.now, self._shown.before, universe)
        self._collect()

    def take(self, step: Step) -> bool:
        """Take a step; return False if it is impossible."""
        session = self.session
        found = self._fitting(step)
        if found is None:
            return False
        session.touched.clear()
        changes = None
        try:
            session.take(found)
        except (Exception, SystemExit) as error:  # noqa: BLE001 - the user's code raises anything
            if not session.is_refusal(found, error):
                self.taken.append(found)
                self.violated = RAISES
                return True
            if not session.touched and not (changes := self._shown.refresh((session.fed,))):
                return False
        if isinstance(found, DeliveryStep) and not found.foreign:
            self._arrived(found)
        self.taken.append(found)
        self._collect()
        changes = changes or self._shown.refresh(session.touched, found)
        if changes and self._watch is not None:
            self.violated = self._watch.judge(changes)
        return True

    def _arrived(self, step: DeliveryStep) -> None:
        """Take a message off its way. On a link that keeps the order, older ones are lost."""
        at = self.letters.index(SentMessage(step.sender, step.to, step.message))
        if not step.again:
            del self.letters[at]
        if NetworkGuarantee.ORDER in self.session.vocabulary.needs:
            self.letters[:at] = [
                earlier for earlier in self.letters[:at] if earlier[:2] != step[:2]
            ]

    def _fitting(self, step: Step) -> Step | None:
        """The step as it can be taken here; None if it cannot."""
        sites = self.session.sites
        match step:
            case DeliveryStep(sender, to, message):
                if to not in sites or not sites[to].up:
                    return None
                if step.foreign or (sender, to, message) in self.letters:
                    return step
                between = [x for x in self.letters if x[:2] == (sender, to)]
                alike = [x.message for x in between if type(x.message) is type(message)]
                return step._replace(message=alike[-1]) if alike else None
            case TimeoutStep(site, timer):
                return step if site in sites and timer in sites[site].timers else None
            case RestartStep(site):
                return step if site in sites and not sites[site].up else None
            case CrashStep(site) | ClockStep(site):
                return step if site in sites and sites[site].up else None
            case RequestStep():
                return step

    def _collect(self) -> None:
        self.sent = tuple(self.session.sent)
        self.letters += self.sent
        self.session.sent.clear()
        self.session.started.clear()


@dataclass(frozen=True)
class FailingSchedule:
    """A schedule after which a property is violated."""

    instance: Instance
    steps: tuple[Step, ...]
    violated: str


@dataclass(frozen=True)
class ScheduleShrinker:
    """Makes a failure smaller: fewer steps, nodes, values and faults, and the same violation.

    `watch` makes a judge of one property of an instance, None for `RAISES`.
    """

    adapter: Adapter
    resized: Resized
    watch: Callable[[Instance, str], StepMonitor | None]

    def shrink(self, failure: FailingSchedule) -> FailingSchedule:
        """The smallest failure that leaving out one thing after another leads to."""
        found = self.tried(failure) or failure
        needs = session_of(self.adapter).vocabulary.needs
        if NetworkGuarantee.NO_LOSS in needs or NetworkGuarantee.BOUNDED_DELAY in needs:
            return found  # leaving out a delivery would break the contract
        while True:
            before = found
            for shrinker in (self._shrink_steps, self._shrink_nodes, self._shrink_faults):
                found = shrinker(found)
            if _size(found) >= _size(before):
                return found

    def tried(self, failure: FailingSchedule) -> FailingSchedule | None:
        """The failure as it happens here, up to the violation; None if that does not come."""
        judge = self.watch(failure.instance, failure.violated)
        replay = ScheduleReplay(failure.instance, self.adapter, judge)
        for step in failure.steps:
            if replay.violated is not None:
                break
            replay.take(step)
        if replay.violated != failure.violated:
            return None
        return replace(failure, steps=tuple(replay.taken))

    def _shrink_steps(self, failure: FailingSchedule) -> FailingSchedule:
        def tried(steps: tuple[Step, ...]) -> tuple[Step, ...] | None:
            found = self.tried(replace(failure, steps=steps))
            return None if found is None else found.steps

        return replace(failure, steps=shrink(failure.steps, tried))

    def _shrink_nodes(self, failure: FailingSchedule) -> FailingSchedule:
        """Leave out a node with all that it does, or have another stand for it."""
        nodes = failure.instance.universe.nodes
        for sort in nodes:
            for index in reversed(range(len(nodes[sort]))):
                size = len(failure.instance.universe.nodes[sort]) - 1
                if size >= 1 and index <= size:
                    failure = self._without(failure, sort, index, size) or failure
        return failure

    def _without(
        self, failure: FailingSchedule, sort: str, index: int, size: int
    ) -> FailingSchedule | None:
        try:
            instance = self.resized({**_sizes(failure.instance), sort: size})
        except ValueError:
            return None
        before = failure.instance.universe.nodes[sort]
        after = instance.universe.nodes[sort]
        steps = failure.steps
        if runs(session_of(self.adapter).vocabulary, sort):
            steps = tuple(step for step in steps if not _involves(step, before[index].name))
        # The first of its set stands for the node, and those behind it move up.
        successors = dict(zip(before, (*after[:index], after[0], *after[index:]), strict=False))
        steps = tuple(_renamed(step, successors) for step in steps)
        return self.tried(FailingSchedule(instance, steps, failure.violated))

    def _shrink_faults(self, failure: FailingSchedule) -> FailingSchedule:
        """Do without copies, crashes within steps, and writes that survive them."""
        for at, step in reversed(list(enumerate(failure.steps))):
            for simpler in _simpler(step):
                if at < len(failure.steps) and failure.steps[at] == step:
                    steps = (*failure.steps[:at], *simpler, *failure.steps[at + 1 :])
                    failure = self.tried(replace(failure, steps=steps)) or failure
        return failure


def _involves(step: Step, site: str) -> bool:
    return site in _sites(step) or (isinstance(step, DeliveryStep) and step.sender == site)


def _renamed(step: Step, successors: Mapping[Node, Node]) -> Step:
    """A step with other nodes in place of some."""
    names = {old.name: new.name for old, new in successors.items()}
    match step:
        case RequestStep(label):
            values = tuple((name, successors.get(value, value)) for name, value in label.parameters)
            return step._replace(label=replace(label, parameters=values), answer=None)
        case DeliveryStep(sender, to):
            return step._replace(sender=names.get(sender, sender), to=names.get(to, to))
        case CrashStep(site) | RestartStep(site) | TimeoutStep(site) | ClockStep(site):
            return step._replace(site=names.get(site, site))


def _sizes(instance: Instance) -> dict[str, int]:
    return {name: len(nodes) for name, nodes in instance.universe.nodes.items()}


def _size(failure: FailingSchedule) -> tuple[int, int, int]:
    """Faults count first: a crash within a step, which specs lack, is worse than a step more."""
    faults = sum(1 for step in failure.steps for _ in _simpler(step))
    return faults, len(failure.steps), sum(_sizes(failure.instance).values())


def _simpler(step: Step) -> Iterator[tuple[Step, ...]]:
    """Replacements for a step in which less goes wrong."""
    if isinstance(step, CrashStep):
        if step.kept:
            yield (step._replace(kept=0),)
        return
    if step.cut is not None:
        whole = step._replace(cut=None)
        yield (whole,)
        for site in _sites(step):
            crash = CrashStep(site, step.cut.kept)
            for after in ((crash,), (crash, RestartStep(site))):
                yield after
                yield whole, *after
        if step.cut.kept:
            yield (step._replace(cut=step.cut._replace(kept=0)),)
    if isinstance(step, DeliveryStep) and step.again:
        yield (step._replace(again=False),)


def _sites(step: Step) -> list[str]:
    """The sites at which a step may take place."""
    if isinstance(step, RequestStep):
        return [value.name for _, value in step.label.parameters if isinstance(value, Node)]
    return [step.to if isinstance(step, DeliveryStep) else step.site]
